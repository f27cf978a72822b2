#!/usr/bin/env bash
# Builds the files of a release in DIR. For each PLATFORM, such as linux/amd64, that is an archive
# with the program, the manual, man pages and completions; for Linux also a Debian package.
#
#   deploy/release.sh DIR PLATFORM...
#
# The same commit gives the same bytes with the same version of Go: programs contain no paths, and
# all times are that of the commit.
set -euo pipefail
cd "$(dirname "$0")/.."
umask 022
export LC_ALL=C TZ=UTC SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
out=$1
shift
rm -rf "$out"
mkdir -p "$out"

# The program for this machine prints the version, manual pages and completions.
here=$(go env GOHOSTOS)/$(go env GOHOSTARCH)
for platform in $(printf '%s\n' "$here" "$@" | sort -u); do
  echo "build $platform" >&2
  CGO_ENABLED=0 GOFLAGS='' GOOS=${platform%/*} GOARCH=${platform#*/} \
    go build -buildvcs=true -trimpath -tags=arrow_json_stdlib -gcflags=all=-dwarf=false -ldflags='-s -w' -o "$work/$platform/hedgehog" ./cmd/hedgehog
done
version=$("$work/$here/hedgehog" version | cut -d' ' -f2)

for platform in "$@"; do
  os=${platform%/*} arch=${platform#*/}
  name=hedgehog-$version-$os-$arch
  MAKEFLAGS="" make --silent install BIN="$work/$platform/hedgehog" RUN="$work/$here/hedgehog" DESTDIR="$work" PREFIX="/$name" >&2
  deploy/manual.sh "$work/$name/share/doc/hedgehog"
  tar --directory "$work" --create --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner "$name" |
    gzip -9n >"$out/$name.tar.gz"
  if [ "$os" = linux ]; then
    gzip -9n "$work/$name"/share/man/man1/*
    VERSION=$version ARCH=$arch ROOT=$work/$name \
      go run github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.48.0 package --config deploy/debian/nfpm.yaml --packager deb --target "$out" >&2
  fi
done
cd "$out"
sha256sum -- * >SHA256SUMS
cat SHA256SUMS
