#!/bin/bash
# A node that may take little memory keeps to it while a million lines are imported, and loses nothing.
# shellcheck source=helper.bash
. "$(dirname "$0")/helper.bash"

MEMORY_MIB=128
LINES=1000000

# Anonymous memory of the node in KiB: what a container's limit counts and cannot take back.
highest=0
look() {
    local now
    now=$(awk '/^RssAnon/ { print $2 }' "/proc/$node/status")
    [ "${now:-0}" -le "$highest" ] || highest=$now
}

seq $LINES | awk '{ printf "{\"key\":\"key%07d\",\"value\":\"%064d\"}\n", $1, $1 }' >"$work/in.jsonl"
node_start "$work/data" --memory ${MEMORY_MIB}M
vxc map import m "$work/in.jsonl" >/dev/null 2>"$work/err" &
import=$!
while kill -0 $import 2>/dev/null; do
    look
    nap 0.1
done
wait $import
equal 'a million lines are imported' 0 $?
equal 'all of them are there' $LINES "$(vxc map size m)"
check "the node took at most $MEMORY_MIB MiB ($highest KiB)" test "$highest" -le $((MEMORY_MIB * 1024))
equal 'its cache of rows has half of that' $((MEMORY_MIB * 1024 * 1024 / 2)) \
    "$(vxc status -o json | jq '.bounds.clean_rows.limit')"
node_stop
finish
