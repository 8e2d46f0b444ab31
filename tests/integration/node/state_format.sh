#!/usr/bin/env bash
# --state-format: one member holds the cluster, migrations are logged, and a hold is never ignored.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$repository/tests/lib/cluster.sh"
use_hang_timeout

eventually() {
    wait_until "$hang_seconds" "$@"
}

# has_format FORMAT ID…
has_format() {
    local id
    for id in "${@:2}"; do
        [ "$(member_value "$id" state_format)" = "$1" ] || return
    done
}

# says TEXT COMMAND…: whatever its exit status is.
says() {
    grep -F -- "$1" <<<"$("${@:2}" 2>&1)"
}

# A migration would be proposed before the write, and applied before it.
format_after_write() {
    vxc -q counter add writes 1 >/dev/null && members_elect && member_value "$primary" state_format
}

logs_no_migration() { # LOG…
    ! grep state_format_migrated "$@"
}

# ---- a single node ----

node_start "$work/new"
vxc -q map put m k v
check 'a new node logs no migration' logs_no_migration "$node_log"
node_kill
rm -r "$work/new/state" # as if it was killed before the first commit
node_start "$work/new"
equal 'it replays its log' v "$(vxc map get m k)"
check 'which is no migration either' logs_no_migration "$node_log"
node_stop

node_try "$work/single" --state-format 99
equal 'an unknown format is a configuration error' 2 "$node_status"
node_start "$work/single" --state-format 1
check 'the hold is logged' grep -q 'state_format_held .*held=1' "$node_log"
check 'a feature of a later format names the hold' says --state-format vxc limit set namespace-bytes shop 1MiB
node_stop
VERTX_CLUSTER_STATE_FORMAT=4 node_start "$work/single"
vxc -q map put m k v
check 'a higher hold migrates that far' grep -q 'state_format_migrated .*from=1 to=4' "$node_log"
vxc -q snapshot save "$work/held.snap" >/dev/null
equal 'a snapshot shows its format' '4 0.2.0' \
    "$(vxc snapshot inspect "$work/held.snap" -o json | jq -r '"\(.state_format) \(.oldest_release)"')"
check 'also as text' grep -E '^state_format\s+4$' <(vxc snapshot inspect "$work/held.snap")
check 'a restore names the hold that keeps it readable' \
    says VERTX_CLUSTER_STATE_FORMAT=4 vxc snapshot restore "$work/held.snap" --data "$work/restored"
node_stop
node_start "$work/restored" --state-format 4 --admin-name root.example
vxc -q map put m k w
equal 'a restored node keeps the format' 4 "$(status_value state_format)"
check 'vxc member add passes on the hold, and the name of the administrator' \
    says '--admin-name root.example --state-format 4' vxc member add "127.0.0.1:$(free_port)" --no-wait
node_stop
node_try "$work/single" --state-format 3
equal 'a format below that of the data is a configuration error' 2 "$node_status"
check 'that names the format of the data' grep -q 'already has state format 4' "$node_log"

# ---- a standby holds a single voter, which is the primary from its first turn ----

members_begin 1 --state-format 4
member_start 2 --join "$VERTX_CLUSTER_ENDPOINTS" --state-format 4
vxc -q member add "127.0.0.1:${member_ports[2]}" --id 2 --standby --wait 60s >/dev/null || give_up 'a standby joins'
member_kill 2
member_stop 1
member_start 1
equal 'a standby that is down holds the format' 4 "$(format_after_write)"
member_kill 1
rm -r "${work:?}"/{1,2}

# ---- new members beside one that holds the first format ----

members_begin 1 --state-format 1
member_start 2 --join "$VERTX_CLUSTER_ENDPOINTS"
vxc -q member add "127.0.0.1:${member_ports[2]}" --id 2 --standby --wait 60s >/dev/null || give_up 'a standby joins'
member_stop 1
member_start 1
check 'a new member logs a real migration from format 1' eventually member_said 'state_format_migrated .*from=1 to=7' 2
for id in 1 2; do member_kill "$id"; done
rm -r "${work:?}"/{1,2}

# ---- one member holds a cluster ----

VERTX_CLUSTER_STATE_FORMAT=4 members_begin 3
check 'a new cluster migrates to the held format' eventually has_format 4 1 2 3
check 'and logs no migration' logs_no_migration "$work"/[123].log
for id in 1 2; do
    member_stop "$id"
    member_start "$id"
    eventually members_agree || give_up "member $id catches up"
done
for id in 3 1 2; do
    vxc -q member transfer "$id" >/dev/null 2>&1
    equal "member 3 holds the format under primary $id" 4 "$(format_after_write)"
done
check 'vxc status shows the hold' says 'holds state format 4' vxc status
check 'vxc check shows the hold' says 'the state format is held at 4' vxc check
member_kill 3
equal 'it holds while it is down' 4 "$(format_after_write)"
for id in 1 2; do member_kill "$id"; done
for id in 1 2; do member_start "$id"; done
equal 'and when no member has heard from it' 4 "$(format_after_write)"
check 'the format proves that the missing member supports users' vxc user add shop --grant write:shop

member_start 3
check 'without the option, the cluster migrates' eventually has_format 7 1 2 3
for id in 1 2 3; do
    check "member $id logs the migration" eventually member_said 'state_format_migrated .*from=4 to=7' "$id"
done

# ---- a hold that comes too late ----

member_start 4 --join "$VERTX_CLUSTER_ENDPOINTS" --state-format 4
check 'a node with a lower hold joins' vxc member add "127.0.0.1:${member_ports[4]}" --id 4 --standby --wait 60s
check 'and warns of it' eventually member_said 'state_format_not_held .*held=4 format=7' 4
check 'as does vxc check' says 'the cluster already has format 7' vxc check
finish
