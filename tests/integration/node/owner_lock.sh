#!/bin/bash
# --owner-lock: the node runs for as long as any process holds a lock on the file.
# shellcheck source=helper.bash
. "$(dirname "$0")/helper.bash"

lock=$work/owners

kill_owner() {
    kill -9 "$1"
    wait "$1" 2>/dev/null
}

vxcd --data "$work/data" --owner-lock "$lock" 2>"$work/err"
equal 'a missing file is a configuration error' 2 $?
check 'the error names the file' grep -q "cannot lock $lock: No such file" "$work/err"
check 'no data directory is created' test ! -e "$work/data"

start_owner "$lock" 0
first=$owner
node_start "$work/data" --owner-lock "$lock"
equal 'the node leads its own session' "$node" "$(cut -d ' ' -f 6 "/proc/$node/stat")"
start_owner "$lock" 1
kill_owner "$first"
check 'the node serves the second owner after the first is killed' vxc map put m k v
kill_owner "$owner"
wait_until "$hang_seconds" grep -q 'owners gone' "$node_log" || give_up 'the node outlives its owners'

start_owner "$lock" 0
check 'a new owner gets its lock only after a clean shutdown' test -e "$work/data/clean"
wait "$node"
equal 'the exit status is 0' 0 $?
node_start "$work/data" --owner-lock "$lock"
equal 'the next node has the data' v "$(vxc map get m k)"
node_stop
equal 'SIGTERM stops a node that has an owner' 0 "$node_status"

kill_owner "$owner"
timeout "$hang_seconds" vxcd --data "$work/data" --owner-lock "$lock" >/dev/null 2>&1
equal 'a node whose owner died before it started exits' 0 $?
finish
