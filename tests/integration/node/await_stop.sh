#!/bin/bash
# vxc member await-stop, the preStop hook on Kubernetes: when it waits, and when it must not.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$repository/tests/lib/cluster.sh"
# shellcheck source=../../lib/sites.sh
. "$repository/tests/lib/sites.sh"
hooks=() # process ids by member id
# shellcheck disable=SC2016 # expanded at the end
at_exit '{ kill "${hooks[@]}" && wait "${hooks[@]}"; } 2>/dev/null'

# hook_start ID [OPTION…]
hook_start() {
    : >"$work/hook-$1.log"
    vxc -e "$(sites_endpoints "$1")" member await-stop "${@:2}" 2>>"$work/hook-$1.log" &
    hooks[$1]=$!
}

# waits ID PATTERN: its latest reason matches.
has_reason() {
    tail -n 1 "$work/hook-$1.log" | grep -e "waiting for $2"
}
waits() {
    wait_until "$hang_seconds" has_reason "$@" && ! process_has_exited "${hooks[$1]}" && return
    cat "$work/hook-$1.log"
    false
}

# exits ID STATUS
exits() {
    local pid=${hooks[$1]} status=0
    wait_until "$hang_seconds" process_has_exited "$pid" || kill "$pid"
    unset "hooks[$1]"
    wait "$pid" || status=$?
    cat "$work/hook-$1.log"
    [ "$status" = "$2" ]
}

# may_stop ID [OPTION…]
may_stop() {
    hook_start "$@"
    exits "$1" 0
}

restart() {
    member_is_gone "$1" || member_stop "$1"
    member_start "$1"
    wait_until "$hang_seconds" site_says "$1" '.catching_up == false' || give_up "member $1 catches up"
}

# ---- a single node ----

node_start "$work/single"
check 'the only voter may stop' vxc member await-stop --wait 1ms
equal 'without an announcement' 0 "$(status_value sessions)"
node_stop

# ---- a healthy cluster ----

members_begin 3
sites_add 1 remote 4
vxc member await-stop 2>"$work/usage.log"
equal 'several endpoints are rejected' '2 1' "$? $(grep -c 'select the member' "$work/usage.log")"
member_stop 4
check 'a voter may stop, although a standby is down' may_stop 1
hook_start 2
check 'the next one waits for its turn' waits 2 'member 1 .*being stopped first'
member_stop 1
check 'then for the first to return' waits 2 'member 1 .*not responding'
restart 1
check 'and then it may stop' exits 2 0
restart 2
restart 4

# ---- a voter is down ----

check 'member 1 is the primary' wait_until "$hang_seconds" member_is_or_becomes_primary 1
member_kill 1
hook_start 2
check 'a voter waits beside a failed primary' waits 2 'member 1 .*not responding'
check 'a standby does not' may_stop 4
hook_start 1
check 'the failed member is reported as unreachable' exits 1 3
check 'the voter still waits, after the election' waits 2 'member 1 .*not responding'
vxc -e "$(sites_endpoints 2)" member await-stop --wait 1s 2>"$work/limit.log"
equal '--wait limits the time' '124 1' "$? $(grep -c 'still waiting for member 1' "$work/limit.log")"
hook_start 3 -n other --wait 2s
check 'announcements in another namespace do not count' exits 3 124

# ---- a command that gives up withdraws its announcement ----

kill "${hooks[2]}"
check 'the waiting command is interrupted' exits 2 143
hook_start 3 --wait 1s
check 'so the last voter waits' exits 3 124
hook_start 2
check 'and its timeout does not release the other one' waits 2 'member 1 .*not responding'

# ---- all that are up are stopped ----

check 'the last voter to be asked may stop' may_stop 3
check 'and so may the one that waited' exits 2 0
for id in 2 3; do member_stop "$id"; done
member_start 2
check 'a voter may stop if all others are down' may_stop 2 --wait 1ms
member_start 3
for id in 1 2 3; do restart "$id"; done

# ---- a voter is catching up ----

member_stop 3
LD_PRELOAD=slow_flush.so SLOW_FLUSH_MS=4000 SLOW_FLUSH_WHILE=$work/slow restart 3
check 'member 1 is the primary again' wait_until "$hang_seconds" member_is_or_becomes_primary 1
touch "$work/slow"
writer_begin
check 'a voter falls behind' wait_until "$hang_seconds" site_says 3 '.lag_ms > 3000'
hook_start 2
check 'another one waits for it' waits 2 'member 3 .*\(not caught up\|not applied\)'
check 'but it may stop itself' may_stop 3
writer_end
rm "$work/slow"
restart 3
check 'once it has caught up, the other may stop' exits 2 0

# ---- no quorum ----

restart 2
member_start 5 --join "$(sites_endpoints 1)"
vxc -q --timeout "${hang_seconds}s" member add --id 5 "$(sites_endpoints 5)" >/dev/null || give_up 'a voter is added'
for id in 1 5; do member_kill "$id"; done
check 'a voter may stop if two of four are down' may_stop 2
finish
