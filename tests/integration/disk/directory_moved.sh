#!/usr/bin/env bash
# A node whose data directory is moved or deleted stops, and does not touch a new directory at the same path.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout

data=$work/data

# stops_by_itself NAME PID LOG
stops_by_itself() {
    local status=0
    wait_until "$hang_seconds" process_has_exited "$2" || kill -9 "$2"
    wait "$2" || status=$?
    equal "$1" '1 yes' "$status $(grep -q 'was moved or deleted' "$3" && echo yes)"
}

node_start "$data"
vxc map put m k before
kill -STOP "$node" # so that it finds the second node's files
first=$node first_log=$node_log node_log=$work/second.log
at_exit "kill -9 $first 2>/dev/null"
mv "$data" "$work/moved"
node_start "$data"
kill -CONT "$first"
stops_by_itself 'a node stops after its directory was replaced' "$first" "$first_log"
check "it leaves the new node's files alone" test -e "$data/endpoint" -a ! -e "$data/clean"

rm -r "$data"
stops_by_itself 'a node stops after its directory was deleted' "$node" "$node_log"
node=''

node_start "$work/moved"
equal 'the moved directory has its data' before "$(vxc map get m k)"
rm "$work/moved/lock"
uptime_ms=$(status_value uptime_ms)
has_looked_twice() {
    [ "$(status_value uptime_ms)" -gt $((uptime_ms + 2500)) ]
}
check 'a node continues if only its lock file is deleted' wait_until "$hang_seconds" has_looked_twice
node_stop
check 'and stops cleanly' test "$node_status" = 0 -a -e "$work/moved/clean"
finish
