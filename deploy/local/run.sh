#!/usr/bin/env bash
# Runs a node with generated prices and trades a symbol on it. A new node gets limits and some other strategies too.
# Usage: deploy/local/run.sh [SYMBOL]. Ctrl-C stops the node. Its data is kept in
# DATA_DIR (.hedgehog) for the next run.
set -euo pipefail

hedgehog=${HEDGEHOG:-bin/hedgehog}
symbol=${1:-XRPUSDT}
data=${DATA_DIR:-.hedgehog}
address=${HTTP:-127.0.0.1:8080}
export HEDGEHOG_NODE=http://$address
export HEDGEHOG_CONFIG= # without the configuration file of this machine

# shellcheck source=deploy/local/demo.sh
. "$(dirname "$0")/demo.sh"

fresh=true
[ ! -e "$data/hedgehog.db" ] || fresh=false
mkdir -p "$data"
log=$data/node.log
"$hedgehog" node --data-dir "$data" --http "$address" --log-format text >>"$log" 2>&1 &
node=$!
stop() {
    trap - INT TERM EXIT
    kill -TERM "$node" 2>/dev/null || true
    wait "$node" || true
    echo
    echo "Stopped. The data is in $data. Delete it with: make clean"
}
trap stop EXIT
trap 'exit 0' INT TERM

if ! "$hedgehog" status --wait 30s >/dev/null || ! kill -0 "$node" 2>/dev/null; then
    echo "The node did not start. Last lines of $log:" >&2
    tail -n 3 "$log" >&2
    exit 1
fi
if $fresh; then
    set_limits
    for other in BTCUSDT ETHUSDT BNBUSDT SOLUSDT DOGEUSDT; do
        [ "$other" = "$symbol" ] || start_strategy "$other"
    done
fi
start_busy "$symbol" --stop-loss 5%
! $fresh || download_past "$symbol" BTCUSDT ETHUSDT

# Wait up to 30 s for the first order, which the node places after the first trade.
for _ in $(seq 150); do
    [ "$("$hedgehog" orders "$symbol" --json | tr -d '[:space:]')" = "[]" ] || break
    sleep 0.2
done

cat <<EOF
The node is trading on generated prices, with play money. To see it in a
browser, open $HEDGEHOG_NODE. Its log is $log.

The latest trades on the exchange:
EOF
"$hedgehog" trades "$symbol" --limit 5
echo
echo "The node's orders:"
"$hedgehog" orders "$symbol" --limit 5
cat <<EOF

Try in another terminal (the first candle is complete after a minute):

  $hedgehog status
  $hedgehog watch TRADE_EVENTS:$symbol
  $hedgehog orders $symbol
  $hedgehog trade positions $symbol
  $hedgehog candles $symbol
  $hedgehog trade start $symbol --strategy grid --budget 500
  $hedgehog trade stop $symbol

Press Ctrl-C to stop the node.
EOF
wait "$node"
