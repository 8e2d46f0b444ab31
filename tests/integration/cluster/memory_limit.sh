#!/bin/bash
# Members stay within 1.1 times --memory with a state that is MEMORY_STATE_TIMES that size: under
# random puts, values that become larger, a snapshot, a replay and a catch-up.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck source=../../lib/memory.sh
. "$(dirname "$0")/../../lib/memory.sh"

MEMORY_MIB=128
times=${MEMORY_STATE_TIMES:-1}
# Snapshots run at low priority, and the commits of a larger state stall a shared disk for longer.
hang_seconds=$((hang_seconds * times))
# An entry of 1,000 bytes takes a third of a page.
keys=$((times * MEMORY_MIB * 256 * 3))
options=(--election-timeout "$((3 + 2 * times))s")
limited=("${options[@]}" --memory "${MEMORY_MIB}M")

# within WHAT IDS COMMAND…: the command succeeds, and those members keep to the limit meanwhile.
within() {
    local id pids=()
    for id in $2; do pids+=("${member_pids[$id]}"); done
    check_within_memory "$1" $MEMORY_MIB "${pids[*]}" "${@:3}"
}

# shellcheck disable=SC2317 # called by within
load() {
    vxc -q --timeout "${hang_seconds}s" -o json bench --seconds 3600 "$@" >"$work/load"
}

# restart ID OPTION…: without waiting, so that its start is measured.
restart() {
    local id=$1
    shift
    member_kill "$id"
    vxcd --data "$work/$id" --node-id "$id" --port "${member_ports[$id]}" --initial-cluster "$initial" "$@" \
        >"$work/$id.log" 2>&1 &
    member_pids[id]=$!
}

members_begin 3 "${limited[@]}"
late=$((primary % 3 + 1))
other=$((late % 3 + 1))
member_kill $late
running="$primary $other"
within 'the state is filled and read' "$running" \
    load --op map-get --keys $keys --value-size 1000 --connections 4 --pipeline 256 --count 100000
within 'random puts' "$running" \
    load --op map-put --keys $keys --no-fill --connections 50 --pipeline 256 --count $((keys / 2))
within 'values a hundred times as large' "$running" \
    load --op map-put --keys 800 --value-size 100000 --no-fill --connections 8 --pipeline 16 --count 800
within 'a snapshot' "$running" vxc -q --timeout "${hang_seconds}s" snapshot save "$work/snapshot"
rm -f "$work/snapshot"
restart $late "${limited[@]}"
within 'a catch-up from a snapshot' '1 2 3' wait_until $((hang_seconds * 5)) members_agree

# With ample memory, members commit rarely and send without restraint.
member_kill $late
for id in $running; do restart "$id" "${options[@]}" --memory 8G; done
members_elect || give_up 'the cluster elects a primary'
check 'more random puts' load --op map-put --keys $keys --no-fill --connections 4 --pipeline 1024 --count $((keys / 2))
for id in $running; do [ "$id" = "$primary" ] || other=$id; done
restart "$other" "${limited[@]}"
restart $late "${limited[@]}"
within 'a replay, and a catch-up from the log' "$other $late" wait_until $((hang_seconds * 5)) members_agree
check 'all members have the same state' wait_until "$hang_seconds" members_digests_agree
finish
