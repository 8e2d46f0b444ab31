#!/usr/bin/env bash
# A first node destroys many ephemeral objects. They are absent at once, and the cluster removes their rows in the
# background without further writes, also after a failover and after a restore.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$repository/tests/lib/cluster.sh"
use_hang_timeout

names=6000 # of each kind; on the slow disks, they outlast the checks several times over
kinds=(map set multimap counter)
lasting=3 # objects: "kept" and "order-1" in the namespace shop, and "order-1" in the namespace other

eventually() {
    wait_until "$hang_seconds" "$@"
}

# While $work/slow exists, the reclamation advances by only one small window per commit.
with_slow_disks() {
    LD_PRELOAD=slow_flush.so SLOW_FLUSH_MS=150 SLOW_FLUSH_WHILE=$work/slow "$@"
}

import_objects() { # PREFIX NAMES
    awk -v prefix="$1" -v names="$2" 'BEGIN {
        for (i = 1; i <= names; i++) {
            printf "{\"map\":\"%s%d\",\"key\":\"old\",\"value\":\"v\",\"ttl_ms\":86400000}\n", prefix, i
            printf "{\"set\":\"%s%d\",\"value\":\"v\"}\n", prefix, i
            printf "{\"multimap\":\"%s%d\",\"key\":\"old\",\"value\":\"v\"}\n", prefix, i
            printf "{\"counter\":\"%s%d\",\"value\":7}\n", prefix, i
        }
        print "{\"end\":true}"
    }' | vxc -q namespace import shop - >/dev/null || give_up "import the objects $1*"
}

# start_first_node PATTERN: as the Vert.x manager does with "ephemeral": [PATTERN]. The node leaves again.
start_first_node() {
    members_elect && PYTHONPATH=$repository/tests/lib python3 -B -c 'import sys, wire
connection = wire.Connection(sys.argv[1], namespace="shop")
connection.open_session()
reply = connection.ask("node_start", node_id="first", ephemeral=[sys.argv[2]])
assert reply.kind_name == "members_reply", reply
connection.ask("session_close")' "127.0.0.1:${member_ports[$primary]}" "$1"
}

# stored ID: the objects and counters that this member has rows of, including destroyed ones.
stored() {
    member_value "$1" 'objects + .counters'
}

is_reclaiming() {
    members_elect && [ "$(stored "$primary" | tee "$work/stored")" -gt "$lasting" ]
}

# all_store COUNT: on every member that is up. This writes nothing.
all_store() {
    local id
    for id in "${!member_pids[@]}"; do
        ! member_is_up "$id" || [ "$(stored "$id")" = "$1" ] || return 1
    done
}

listed() {
    local kind
    for kind in "${kinds[@]}"; do
        vxc -n shop "$kind" list -o json | jq -r '.[:3][].name'
    done | xargs
}

# The names that are reclaimed last.
sizes_and_value() { # PREFIX
    local kind
    for kind in map set multimap; do
        vxc -n shop "$kind" size "${1}999"
    done | xargs
    vxc -n shop counter get "${1}999"
}

check_absence() { # WHEN PREFIX REMAINING-NAMES
    equal "$1: the destroyed objects are empty" '0 0 0 0' "$(sizes_and_value "$2" | xargs)"
    equal "$1: they are not listed" "$3" "$(listed)"
}

check_lasting_data() { # WHEN
    equal "$1: a name that was used again has only its new entry" new \
        "$(vxc -n shop map export order-1 | jq -r .key | xargs)"
    equal "$1: other names and namespaces keep their data" 'v v' \
        "$(vxc -n shop map get kept k) $(vxc -n other map get order-1 k)"
}

with_slow_disks members_begin 3
vxc -q -n shop map put kept k v

# ---- without a fault ----

import_objects cart- 1000
equal 'the objects exist' '1 1 1 7' "$(sizes_and_value cart- | xargs)"
check 'a first node starts' start_first_node 'cart-*'
check_absence 'after the start' cart- kept
check 'the rows are reclaimed without further writes' eventually all_store 1

# ---- a backup and a failover during the reclamation ----

import_objects order- "$names"
touch "$work/slow"
check 'a first node starts on slow disks' start_first_node 'order-*'
check_absence 'during the reclamation' order- kept
check 'another tenant writes' vxc -q -n other map put order-1 k v
check 'a destroyed name is used again' vxc -q -n shop map put order-1 new v
check 'a backup is saved' vxc -q snapshot save "$work/backup.snap"
check 'all of that precedes the end of the reclamation' is_reclaiming

killed=$primary
member_kill "$killed"
check 'the new primary inherits the reclamation' is_reclaiming
echo "# $(<"$work/stored") of $((4 * names)) are left"
check_absence 'after the failover' order- 'kept order-1'
rm "$work/slow"
check 'it reclaims the rows without further writes' eventually all_store "$lasting"
member_start "$killed"
check 'so does the killed member' eventually all_store "$lasting"
check_lasting_data 'after the failover'
members_are_alike 'after the failover'

# ---- a new cluster from that backup ----

for id in 1 2 3; do
    member_kill "$id"
    rm -r "${work:?}/$id"
    vxc -q snapshot restore "$work/backup.snap" --data "$work/$id" --node-id "$id" --initial-cluster "$initial" \
        >"$work/restore.out" 2>&1 || give_up "restore member $id" "$(<"$work/restore.out")"
done
member_start 1 # which has no quorum yet
check 'the backup has rows to reclaim' test "$(stored 1)" -gt "$lasting"
member_start 2
member_start 3
check_absence 'after the restore' order- 'kept order-1'
check 'the restored cluster reclaims the rows without any write' eventually all_store "$lasting"
check_lasting_data 'after the restore'
members_are_alike 'after the restore'
finish
