#!/bin/bash
# Under a real memory limit, the finding memory_short appears while the working set exceeds memory, and only then.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cgroup.sh
. "$repository/tests/lib/cgroup.sh"
use_hang_timeout

KEYS=120000 # a state file of over twice the limit
LIMIT_MIB=96

# shellcheck disable=SC2317 # called by wait_until
is_reported() {
    vxc check -o json >"$work/check.json"
    jq -e 'any(.findings[]; .name == "memory_short")' "$work/check.json"
}

# shellcheck disable=SC2317 # called by wait_until
is_quiet() {
    [ "$(status_value paging_ms)" = 0 ]
}

start_gets() { # KEYS
    vxc -q bench --op map-get --no-fill --keys "$1" --value-size 900 --pipeline 4 --seconds 600 &>"$work/load" &
    load=$!
    at_exit "kill $load 2>/dev/null"
}

node_start "$work/data"
fill_randomly $KEYS
node_stop
evict "$work/data"
cgroup_create node
cgroup_limit_memory node $LIMIT_MIB
admin=127.0.0.1:$(free_port)
in_cgroup node node_start "$work/data" --admin "$admin"

check 'a snapshot is saved' vxc -q snapshot save "$work/snapshot"
check 'neither it nor the start counts as paging' is_quiet
start_gets 5000
check 'a hot set is read' vxc -q bench --op map-get --no-fill --keys 5000 --value-size 900 --seconds 2
check 'it fits, so there is no paging' wait_until "$hang_seconds" is_quiet
kill $load

start_gets $KEYS
check 'vxc check reports gets of the whole state' wait_until $((2 * hang_seconds)) is_reported
check 'with the remedy' grep 'raise its memory limit' "$work/check.json"
equal 'vxc doctor reports it, and does not list memory as well' '[["memory_short"],[]]' \
    "$(vxc doctor -o json | jq -c '[.findings, .well | map(select(.check == "memory") | .name)]')"
equal 'the metrics show it' 3 "$(curl -s "http://$admin/metrics" |
    awk '/^vxc_(paging_seconds|cache_stalls_total|cache_stall_seconds_total) / && $2 > 0' | wc -l)"

cgroup_limit_reads node 200 # the warm-up outlasts the test
cgroup_limit_memory node 1024
check 'it clears when the limit is raised' wait_until "$hang_seconds" is_quiet
check 'while the gets continue' kill -0 $load
finish
