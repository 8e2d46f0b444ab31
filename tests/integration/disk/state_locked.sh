#!/bin/bash
# An LMDB tool holds the write transaction of the state: the node says so, serves and can be stopped.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout

# mdb_load begins its transaction after the header, and then waits for the rest of its input. A pipe
# holds less than this line, so it has begun when the write returns.
start_writer() {
    exec 8> >(exec mdb_load "$work/data/state")
    writer=$!
    at_exit "kill -9 $writer 2>/dev/null"
    printf 'VERSION=3\nformat=bytevalue\ntype=btree\nHEADER=END\n 00\n %02000000d' 0 >&8
}

node_start "$work/data" --memory 1G
start_writer
check 'the node accepts a write' vxc -q map put m k v
check 'it logs the process that blocks the commit' \
    wait_until "$hang_seconds" grep -q "state_stalled.* pid=$writer; .*lock.mdb" "$node_log"
check 'it accepts 16 MiB, which a smaller node replays in several commits' \
    vxc bench --op map-put --no-fill --count 256 --value-size 65536 --pipeline 4
check 'an offline dump works' vxc dump --data "$work/data"
node_stop
equal 'SIGTERM stops the node' 0 "$node_status"

node_try "$work/data"
equal 'it does not start beside the writer' 1 "$node_status"
check 'and says why' grep -q 'another process holds a lock in lock.mdb' "$node_log"

kill -9 "$writer"
touch "$work/fault.start"
LD_PRELOAD=stall_state.so STALL_STATE=$work/fault start_embedded "$work/data" 64M >"$node_log" 2>&1 &
node=$!
wait_until "$hang_seconds" grep -q '^State:.*stopped' "/proc/$node/status" || give_up 'the node pauses before its replay'
start_writer
kill -CONT "$node"
check 'a replay logs the process that blocks it' wait_until "$hang_seconds" grep -q "state_stalled.* pid=$writer;" "$node_log"
kill -TERM "$node"
check 'vxc_node_stop() interrupts the replay' wait_until "$hang_seconds" grep -q 'ECANCELED: .*holds lock.mdb' "$node_log"
node_kill

kill -9 "$writer"
node_start "$work/data"
equal 'without the writer, it starts and has the value' v "$(vxc map get m k)"
node_stop
finish
