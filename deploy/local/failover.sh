#!/usr/bin/env bash
# Measures how long symbols are not traded after a Raft follower is killed, after the
# leader is killed, and while a node is drained. It starts its own cluster with
# cluster.sh, in a temporary directory and on its own ports, and restores it after each
# step.
#
#   KILLS=20 DRAINS=20 deploy/local/failover.sh
#
# For a kill it measures the time from the signal until
# - the traders of all the node's symbols have started on other nodes, and
# - the exchange has accepted the first order or cancellation for one of these symbols
#   from another node, if there is one within 5 s.
# For a drain it measures for each symbol the time from when the old trader stopped until
# the new one started. At the end it checks the exchange's journal for duplicate
# orders and the stored trades for gaps.
#
# If RELEASE is the path of another hedgehog program, a second cluster runs that, on ports that are 10 higher. The two
# take turns, so that the machine's load affects both alike, and their medians are compared. DISTANCE, such as 250ms,
# is the round trip to both exchanges.
set -euo pipefail
[ -n "${EPOCHREALTIME:-}" ] || { echo "failover.sh: needs bash 5" >&2; exit 1; }

kills=${KILLS:-20}
drains=${DRAINS:-20}
programs=("${HEDGEHOG:-bin/hedgehog}" ${RELEASE:+"$RELEASE"})
ports=("${EXCHANGE_PORT:-19090}" "${HTTP_PORT:-18080}" "${GOSSIP_PORT:-17939}")
export HEDGEHOG_CONFIG= # without the configuration file of this machine
export TZ=UTC # the times in the logs then end with Z, as events expects
here=$(dirname "$0")
root=$(mktemp -d)

# each COMMAND… runs a command for the cluster of each program. Its measurements are in $work.
each() {
    local c
    for c in "${!programs[@]}"; do
        work=$root/$c
        export HEDGEHOG=${programs[c]} CLUSTER_DIR=$work/cluster
        export EXCHANGE_PORT=$((ports[0] + 10 * c)) HTTP_PORT=$((ports[1] + 10 * c)) GOSSIP_PORT=$((ports[2] + 10 * c))
        "$@"
    done
}

finish() {
    local code=$?
    trap - EXIT
    [ $code -eq 0 ] || echo "failover.sh: failed; logs and journal are in $CLUSTER_DIR" >&2
    each "$here/cluster.sh" stop || true
    [ $code -ne 0 ] || rm -rf "$root"
    exit $code
}
trap finish EXIT
trap 'exit 130' INT TERM

fail() {
    echo "failover.sh: $*" >&2
    exit 1
}

url() { echo "http://127.0.0.1:$((HTTP_PORT + $1))"; }

now_us() { echo "${EPOCHREALTIME/[.,]/}"; }

# cluster N ARGUMENTS… runs hedgehog cluster against node N.
cluster() {
    local n=$1
    shift
    "$HEDGEHOG" cluster "$@" --node "$(url "$n")"
}

# owners N prints "SYMBOL NODE" for each assigned symbol, according to node N.
owners() { cluster "$1" symbols --json | awk -F'"' '$2 == "symbol" { s = $4 } $2 == "node" { print s, $4 }'; }

leader() { cluster "$1" status --json | awk -F'"' '$2 == "leader" { print $4; exit }'; }

# owned_by NODE prints the symbols of a node on one line.
owned_by() { owners 1 | awk -v node="$1" '$2 == node { printf "%s ", $1 }'; }

# events prints recent events of traders, one a line: the time in µs since 1970; started,
# stopped or acted; the symbol; the node. "acted" is an accepted order or cancellation.
events() {
    local n
    for n in 1 2 3; do
        tail -n 2000 "$CLUSTER_DIR/n$n.log" | awk -v node="n$n" '
            function field(name) {
                if (!match($0, "\"" name "\":\"[^\"]*\"")) return ""
                return substr($0, RSTART + length(name) + 4, RLENGTH - length(name) - 5)
            }
            # us converts 2006-01-02T15:04:05.999999999Z to µs since 1970.
            function us(text,    p, y, m, days) {
                split(text, p, /[-T:Z]/)
                y = p[1]; m = p[2]
                if (m < 3) { y--; m += 12 }
                days = 365 * y + int(y / 4) - int(y / 100) + int(y / 400) + int((153 * (m - 3) + 2) / 5) + p[3] - 719469
                return ((days * 24 + p[4]) * 60 + p[5]) * 60000000 + p[6] * 1000000
            }
            /"msg":"trader started"/ { printf "%.0f started %s %s\n", us(field("time")), field("symbol"), node }
            /"msg":"part stopped"/ && field("part") ~ /^trade / { printf "%.0f stopped %s %s\n", us(field("time")), field("symbol"), node }'
    done
    tail -n 2000 "$CLUSTER_DIR/journal.jsonl" | awk -F'"' '
        /"event":"(order|cancel)"/ {
            match($0, /"time_us":[0-9]+/); time = substr($0, RSTART + 10, RLENGTH - 10)
            match($0, /"symbol":"[^"]*"/); symbol = substr($0, RSTART + 10, RLENGTH - 11)
            match($0, /\([^)]*\)"/); print time, "acted", symbol, substr($0, RSTART + 1, RLENGTH - 3)
        }'
}

# after SINCE filters the output of events for events after SINCE.
after() { awk -v since="$1" '$1 > since'; }

# settle waits until all three nodes are alive, see the same cluster state and trade
# symbols.
settle() {
    local deadline=$((SECONDS + 60))
    until agreed && traded && spread; do
        [ $SECONDS -lt $deadline ] || fail "the cluster has not become stable within a minute"
        sleep 0.2
    done
}

# spread succeeds if each node owns a symbol. Otherwise it rebalances the cluster.
spread() {
    local n
    for n in n1 n2 n3; do
        [ -n "$(owned_by $n)" ] && continue
        cluster 1 rebalance >/dev/null || true # settle retries
        return 1
    done
}

# agreed succeeds if all nodes see the same cluster state, with all three nodes alive.
agreed() {
    local n view first=""
    for n in 1 2 3; do
        view=$(cluster "$n" status --json 2>/dev/null | grep -E '"(leader|term|quorum|name|state)"' &&
            cluster "$n" symbols --json 2>/dev/null | grep -E '"(symbol|node|epoch)"') || return 1
        [ -n "$first" ] || first=$view
        [ "$view" = "$first" ] || return 1
    done
    [ "$(grep -cE '"quorum": true|"leader": "n|"state": "alive"' <<<"$first")" = 5 ] && ! grep -q '"node": ""' <<<"$first"
}

# traded succeeds if a trader runs for each symbol on its owner.
traded() {
    local symbol node
    while read -r symbol node; do
        "$HEDGEHOG" status --json --node "$(url "${node#n}")" | awk -F'"' -v want="$symbol" '
            $2 == "symbol" { s = $4 } $2 == "name" && $4 ~ /^trade / && s == want { found = 1 } END { exit !found }' || return 1
    done <<<"$(owners 1)"
}

# kill_node NODE KIND kills a node, appends the measured times to $work/KIND.started and
# $work/KIND.acted, and starts the node again.
kill_node() {
    local victim=$1 kind=$2 symbols since seen deadline=$((SECONDS + 30)) started acted
    symbols=$(owned_by "$victim")
    since=$(now_us)
    kill -KILL "$(cat "$CLUSTER_DIR/$victim.pid")"
    while :; do
        seen=$(events | after "$since" | sort -n | awk -v victim="$victim" -v symbols="$symbols" '
            BEGIN { wanted = split(symbols, list); for (i in list) ours[list[i]] = 1 }
            $4 == victim || !($3 in ours) { next }
            $2 == "acted" && !acted { acted = $1 }
            $2 != "stopped" && !($3 in done) { done[$3]; got++; last = $1 } # one without positions only acts
            END { if (got == wanted) printf "%.0f %.0f\n", last, acted }')
        read -r started acted <<<"${seen:-0 0}"
        [ "$acted" = 0 ] && { [ "$started" = 0 ] || [ $(($(now_us) - started)) -lt 5000000 ]; } || break
        [ $SECONDS -lt $deadline ] || fail "30 s after $victim was killed, not all of its symbols are traded: $symbols"
        sleep 0.2
    done
    echo $((started - since)) >>"$work/$kind.started"
    if [ "$acted" = 0 ]; then
        acted="no order within 5 s"
    else
        echo $((acted - since)) >>"$work/$kind.acted"
        acted="first order after $(((acted - since) / 1000)) ms"
    fi
    echo "  ${RELEASE:+$HEDGEHOG: }$kind $victim killed: all symbols traded after $(((started - since) / 1000)) ms, $acted"
    "$here/cluster.sh" start "${victim#n}" >/dev/null
    settle
}

# drain NODE drains a node, appends the time without a trader of each of its symbols to
# $work/drain.gap, and undrains the node.
drain() {
    local since symbols
    symbols=$(owned_by "$1")
    since=$(now_us)
    cluster 1 drain "$1" --wait >/dev/null 2>>"$work/waits"
    local deadline=$((SECONDS + 30)) gaps
    while :; do
        gaps=$(events | after "$since" | sort -n | awk -v from="$1" '
            $2 == "stopped" && $4 == from { end[$3] = $1 }
            $2 == "started" && $4 != from && ($3 in end) { printf "%.0f\n", $1 - end[$3]; delete end[$3] }')
        [ "$(wc -w <<<"$gaps")" -lt "$(wc -w <<<"$symbols")" ] || break
        [ $SECONDS -lt $deadline ] || fail "30 s after $1 was drained, not all of its symbols are traded: $symbols"
        sleep 0.2
    done
    echo "$gaps" >>"$work/drain.gap"
    cluster 1 undrain "$1" --wait >/dev/null 2>>"$work/waits"
    settle
}

# line LABEL FILE prints the count, minimum, median, 99th percentile and maximum of the
# times in a file.
line() {
    [ -s "$work/$2" ] || return 0
    sort -n "$work/$2" | awk -v label="$1" '
        { v[NR] = $1 / 1000 }
        function rank(share,    i) { i = int(share * NR); if (i < share * NR) i++; return v[i < 1 ? 1 : i] }
        END { printf "%-46s %5d %8.0f %8.0f %8.0f %8.0f\n", label, NR, v[1], rank(0.5), rank(0.99), v[NR] }'
}

# check_journal fails if the exchange accepted a client order id more than once.
check_journal() {
    local duplicates
    duplicates=$(grep '"event":"order"' "$CLUSTER_DIR/journal.jsonl" | grep -o '"client_order_id":"[^"]*"' | sort | uniq -d)
    [ -z "$duplicates" ] || fail "the exchange accepted these orders more than once: $duplicates"
    echo "The exchange accepted $(grep -c '"event":"order"' "$CLUSTER_DIR/journal.jsonl") orders and no duplicates."
}

# check_trades fails if an id is missing among the latest stored trades of a symbol, over
# all nodes.
check_trades() {
    local symbol node gaps
    while read -r symbol node; do
        gaps=$("$HEDGEHOG" trades "$symbol" --limit 10000 --json --node "$(url 1)" | awk -F'[:,]' '
            /"trade_id"/ { id = $2 + 0; if (last && id != last + 1) print last "-" id; last = id } END { if (!last) print "no trades" }')
        [ -z "$gaps" ] || fail "$symbol: gaps in the stored trades: $gaps"
    done <<<"$(owners 1)"
    echo "The stored trades of all symbols have no gaps."
}

boot() {
    BUSY=true "$here/cluster.sh" boot
    settle
}

kill_follower() { kill_node "$(owners 1 | awk -v leader="$(leader 1)" '$2 != leader { print $2; exit }')" follower; }

kill_leader() { kill_node "$(leader 1)" leader; }

report() {
    echo
    [ -z "${RELEASE:-}" ] || "$HEDGEHOG" version
    printf '%-46s %5s %8s %8s %8s %8s\n' 'milliseconds' n min median p99 max
    {
        line 'follower killed: all its symbols traded again' follower.started
        line 'follower killed: first order accepted' follower.acted
        line 'leader killed: all its symbols traded again' leader.started
        line 'leader killed: first order accepted' leader.acted
        line 'node drained: time without a trader per symbol' drain.gap
    } | tee "$work/table"
    echo
    check_journal
    check_trades
}

# compare prints the ratio of the medians for each line that both tables have.
compare() {
    echo
    echo "Median as a multiple of the release's:"
    awk '{ label = substr($0, 1, 46); median = $(NF - 2) }
        FILENAME == ARGV[1] { released[label] = median; next }
        released[label] > 0 { printf "%s %5.2f\n", label, median / released[label] }' "$root/1/table" "$root/0/table"
}

each boot
for ((i = 1; i <= kills; i++)); do
    echo "kill $i of $kills"
    each kill_follower
    each kill_leader
done
for ((i = 1; i <= drains; i++)); do
    echo "drain $i of $drains"
    each drain "n$((i % 3 + 1))"
done
each report
[ -z "${RELEASE:-}" ] || compare
