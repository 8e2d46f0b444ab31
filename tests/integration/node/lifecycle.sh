#!/bin/bash
# The health checks of vxcd in the states of its life cycle. node.lifecycle has the states that end by themselves.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$repository/tests/lib/cluster.sh"
# shellcheck source=../../lib/sites.sh
. "$repository/tests/lib/sites.sh"
use_hang_timeout

mapfile -t spare < <(free_ports 3)
admin=127.0.0.1:${spare[0]}

# answers PATH STATUS TEXT [OPTION…]
answers() {
    local http
    http=$(curl -sS --max-time "$hang_seconds" -o "$work/body" -w '%{http_code}' "${@:4}" "http://$admin$1") &&
        cat "$work/body" && [ "$http" = "$2" ] && grep -qF -- "$3" "$work/body"
}

# is_unready_in STATE: three checks.
is_unready_in() {
    check "$1: /readyz names the state" wait_until "$hang_seconds" answers /readyz 503 "state: $1"
    check "$1: also in JSON" wait_until "$hang_seconds" names_in_json "$1"
    check "$1: /livez succeeds" wait_until "$hang_seconds" answers /livez 200 alive
}

names_in_json() {
    answers /readyz 503 '{' -H 'Accept: application/json' &&
        jq -e --arg state "$1" '.state == $state and .ok == false and (.checks | type) == "array"' "$work/body"
}

launch() { # DATA [OPTION…]: does not wait
    vxcd --data "$1" --admin "$admin" "${@:2}" >"$node_log" 2>&1 &
    node=$!
}

# ---- a single node ----

node_start "$work/data" --admin "$admin"
check 'a ready node answers as it always has' wait_until "$hang_seconds" answers /readyz 200 ready
equal 'with one line' ready "$(cat "$work/body")"
check 'the verbose report names the state' wait_until "$hang_seconds" answers '/readyz?verbose' 200 'state: serving'
equal 'and so does the status' serving "$(vxc status -o json | jq -r .state)"
status=0
vxcd --data "$work/data" --port 0 --admin "$admin" 2>"$work/second.log" || status=$?
equal 'a second start reports the locked directory, not the admin port' 5 "$status"
status=0
vxcd --data "$work/other" --port 0 --admin "$admin" 2>"$work/second.log" || status=$?
equal 'with another directory it reports the admin port' '2 1' "$status $(grep -c -- '--admin' "$work/second.log")"
node_stop

# A FIFO in the place of a file blocks the start, as a hung disk does.
for blocked in opening:fenced recovering:corruption; do
    mkfifo "$work/data/${blocked#*:}"
    launch "$work/data" --port 0
    is_unready_in "${blocked%:*}"
    check "${blocked%:*}: the metrics say that it is not up" answers /metrics 200 'vxc_up 0'
    check "${blocked%:*}: the status names the state" answers /v1/status 503 "state: ${blocked%:*}"
    node_stop
    equal "${blocked%:*}: SIGTERM stops it" 0 "$node_status"
    rm "$work/data/${blocked#*:}"
done

status=0
vxcd --data "$work/same" --port "${spare[0]}" --admin "$admin" 2>"$work/second.log" || status=$?
equal '--admin with the port of --port is rejected' '2 1' "$status $(grep -c 'same port' "$work/second.log")"

launch "$work/candidate" --port "${spare[1]}" --discover "127.0.0.1:${spare[1]},127.0.0.1:${spare[2]}" --expect 2
is_unready_in discovering
check 'discovering: /startupz fails' answers /startupz 503 discovering
check 'discovering: /primaryz fails' answers /primaryz 503 discovering
candidate=127.0.0.1:${spare[1]}
check 'discovering: vxc check live succeeds' wait_until "$hang_seconds" vxc -e "$candidate" check live
equal 'discovering: vxc check ready says why it fails' 1 "$(vxc -e "$candidate" check ready | grep -c 'not joined')"
status=0
timeout "$hang_seconds" vxcd --data "$work/late" --port "${spare[2]}" --admin "$admin" --discover "$candidate" \
    --expect 2 2>"$work/second.log" || status=$?
equal 'an admin port in use fails the start before discovery' '2 0' "$status $(grep -c discovery "$work/second.log")"
node_stop
equal 'vxc doctor reports endpoints that do not respond' critical \
    "$(vxc -e "$candidate" doctor --data /proc -o json | jq -r '.findings[] | select(.check == "node") | .weight')"

# ---- a member ----

members_begin 3
vxc map put m k v
check 'all members have the entry' wait_until "$hang_seconds" members_agree
member_stop 3
truncate -s 5000 "$work/3/state/data.mdb"

# All members that node 3 knows are replaced while it is down.
for id in 4 5; do
    member_start "$id" --join "$(sites_endpoints 1)"
    VERTX_CLUSTER_ENDPOINTS+=,$(sites_endpoints "$id")
    check "member $id is added" vxc --timeout "${hang_seconds}s" member add --id "$id" "$(sites_endpoints "$id")"
done
check 'member 4 becomes the primary' wait_until "$hang_seconds" member_is_or_becomes_primary 4
for id in 1 2; do
    check "member $id is removed" wait_until "$hang_seconds" vxc member remove "$id" --yes
    member_kill "$id"
done
for id in 4 5; do member_stop "$id"; done
member_start 3 --initial-cluster "$initial" --admin "$admin"
is_unready_in repairing
for id in 4 5; do member_start "$id"; done
check 'it gets a state from a member that it did not know' wait_until "$hang_seconds" member_said state_repaired 3
check 'and then serves' wait_until "$hang_seconds" answers '/readyz?verbose' 200 'state: serving'

# ---- a member whose disk keeps it from catching up ----

member_stop 3
vxc map put m missed v
members_elect
missed=$(member_value "$primary" commit_index)
touch "$work/slow"
LD_PRELOAD=slow_flush.so SLOW_FLUSH_MS=1000 SLOW_FLUSH_WHILE=$work/slow member_start 3 --admin "$admin"
check 'it has started only' wait_until "$hang_seconds" answers /startupz 200 started
check 'when it has the writes that it missed' site_says 3 ".applied_index >= $missed"
rm "$work/slow"

# ---- a member that falls behind later ----

member_stop 3
LD_PRELOAD=slow_flush.so SLOW_FLUSH_MS=4000 SLOW_FLUSH_WHILE=$work/slow member_start 3 --admin "$admin"
check 'a member that has caught up is in sync' wait_until "$hang_seconds" answers '/readyz?in_sync' 200 ready
touch "$work/slow"
writer_begin
check 'but not once it lags' wait_until "$hang_seconds" \
    answers '/readyz?in_sync&exclude=disk_flushes' 503 'caught_up: the node has not caught up'
check 'although it may serve clients' wait_until "$hang_seconds" answers '/readyz?exclude=disk_flushes' 200 ready
writer_end
rm "$work/slow"
check 'until it has caught up again' wait_until "$hang_seconds" answers '/readyz?in_sync' 200 ready

# ---- a cluster that a failover has reduced to one member ----

sites_add 4 b 6
for id in 3 4 5; do member_kill "$id"; done
VERTX_CLUSTER_ENDPOINTS=$(sites_endpoints 6)
check 'the standby takes over' wait_until "$hang_seconds" vxc site failover b --yes
vxc map put m k w
member_stop 6
member_start 6 --site b --join "$(sites_endpoints 4)"
equal 'it restarts with its original options' w "$(vxc map get m k)"
finish
