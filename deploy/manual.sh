#!/usr/bin/env bash
# Copies the manual to DIR, with the files that its readers need. Links to other sources become plain text with the path.
#
#   deploy/manual.sh DIR
set -euo pipefail
umask 022
mkdir -p "$1"
out=$(cd "$1" && pwd)
cd "$(dirname "$0")/.."

find LICENSE README.md CHANGELOG.md CONTRIBUTING.md docs strategy/script/examples/*.star \
  deploy/prometheus/{prometheus,alerts}.yml deploy/grafana/hedgehog.json deploy/systemd/hedgehog.service node/api/openapi.yaml -type f | while read -r file; do
  mkdir -p "$out/$(dirname "$file")"
  install -m 644 "$file" "$out/$file"
done

cd "$out"
find . -name '*.md' | while read -r page; do
  { grep -oE '\]\([^):#]+\)' "$page" || true; } | sed -E 's/^..(.*).$/\1/' | sort -u | while read -r target; do
    if [ ! -e "$(dirname "$page")/$target" ]; then
      text=$(sed -E "s|\[([^]]*)\]\($target\)|\1 (\`${target##*../}\` in the sources)|g" "$page")
      printf '%s\n' "$text" >"$page"
    fi
  done
done
