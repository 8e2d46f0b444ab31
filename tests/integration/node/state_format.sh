#!/usr/bin/env bash
# A new cluster has the latest state format from its first write, and --state-format is never ignored.
# tests/fixtures covers the migration of old data.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$repository/tests/lib/cluster.sh"
use_hang_timeout

logs_no_migration() { # LOG…
    ! grep state_format_migrated "$@"
}

format_of() { # SNAPSHOT
    vxc snapshot inspect "$1" -o json | jq -r '"\(.state_format) \(.oldest_release)"'
}

writes_under_a_lock() {
    # shellcheck disable=SC2016 # the command expands it
    vxc -q lock run l -- sh -c 'echo "{\"if\": [{\"lock\": \"l\", \"token\": $VERTX_CLUSTER_FENCING_TOKEN}],
        \"then\": [{\"op\": \"counter add\", \"counter\": \"c\", \"delta\": 1}]}" | vxc -q txn'
}

# ---- a single node ----

node_start "$work/new"
vxc -q map put m k v
check 'a new node logs no migration' logs_no_migration "$node_log"
node_kill
rm -r "$work/new/state" # as if it was killed before the first commit
node_start "$work/new" --state-format 8
equal 'it replays its log, and accepts a hold of its format' v "$(vxc map get m k)"
check 'which is no migration either' logs_no_migration "$node_log"
vxc -q snapshot save "$work/new.snap" >/dev/null
equal 'a snapshot shows its format' '8 0.6.0' "$(format_of "$work/new.snap")"
node_stop

node_start "$work/held" --state-format 7
vxc -q map put m k v
vxc -q snapshot save "$work/held.snap" >/dev/null
equal 'a new node with a hold has that format' '7 0.5.0' "$(format_of "$work/held.snap")"
node_stop
node_start "$work/held"
check 'without the hold, it migrates' \
    wait_until "$hang_seconds" grep -q 'state_format_migrated.* from=7 to=8' "$node_log"
equal 'with its data' v "$(vxc map get m k)"
equal 'and leaves a snapshot for a downgrade' '7 0.5.0' "$(format_of "$work/held/before-migration.snap")"
node_stop
node_try "$work/held" --state-format 7
equal 'a hold cannot undo the migration' 2 "$node_status"

node_try "$work/absent" --state-format 99
equal 'an unknown format is a configuration error' 2 "$node_status"
for format in 1 6; do
    VERTX_CLUSTER_STATE_FORMAT=$format node_try "$work/absent"
    equal "so is a hold of format $format" 2 "$node_status"
    check 'which names the remedy' grep -q 'remove the option' "$node_log"
done
check 'and creates no directory' test ! -e "$work/absent"

# ---- a new cluster ----

mapfile -t ports < <(free_ports 3)
initial=''
for id in 1 2 3; do
    member_ports[id]=${ports[id - 1]}
    initial+=${initial:+,}$id=127.0.0.1:${member_ports[id]}
done
export VERTX_CLUSTER_ENDPOINTS=127.0.0.1:${member_ports[1]},127.0.0.1:${member_ports[2]}
for id in 1 2 3; do member_start "$id" --initial-cluster "$initial"; done
check 'a new cluster accepts a user as its first write' vxc user add shop --grant write:shop
check 'and a limit' vxc limit set namespace-bytes shop 1MiB
check 'and a lock condition' writes_under_a_lock
vxc -q map put m k v --ttl 1h
check 'and --keep-ttl' vxc map replace m k w --keep-ttl
members_are_alike 'the founders'
check 'no founder logs a migration' logs_no_migration "$work"/[123].log
finish
