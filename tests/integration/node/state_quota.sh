#!/bin/bash
# --state-quota: exact at its value, also for pipelined writes; raised, lowered below the current use, and different
# between the members of a cluster.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
use_hang_timeout

MIB=1048576

put_bytes() { # KEY SIZE
    head -c "$2" /dev/zero >"$work/value" && vxc -q map put m "$1" --file "$work/value"
}

is_refused() { # COMMAND…
    "$@" 2>"$work/err"
    [ $? = 5 ] && grep -q 'state quota.*--state-quota' "$work/err"
}

data=$work/data
node_start "$data" --state-quota 1M
equal 'the status shows the quota' $MIB "$(status_value bounds.quota.limit)"
vxc -q counter add c 1 >/dev/null
exact=$((MIB - 9 - 2)) # beside the counter, the name of the map and the key
check 'one byte over the quota is refused, with the remedy' is_refused put_bytes k $((exact + 1))
equal 'and without advice about disk space' 0 "$(grep -c 'disk space' "$work/err")"
check 'a write up to the quota is accepted' put_bytes k $exact
equal 'and uses all of it' $MIB "$(status_value bounds.quota.used)"
check 'a new element is refused' is_refused vxc set add s x
check 'a value can be replaced' put_bytes k $exact
equal 'a counter can be changed' 2 "$(vxc counter add c 1)"
check 'a lock can be taken' vxc lock run l -- true
equal 'the refusals are counted' 2 "$(status_value quota_refusals_total)"
equal 'the disk is not reported as full' false "$(status_value no_space)"
node_stop

VERTX_CLUSTER_STATE_QUOTA=3M node_start "$data"
awk 'BEGIN { for (i = 0; i < 4000; i++) printf "{\"key\":\"%04d\",\"value\":\"%0996d\"}\n", i, i }' >"$work/records"
check 'an import stops at a raised quota' is_refused vxc -q map import m "$work/records"
equal 'with every record that fits' $((MIB + 2 * MIB / 1000 * 1000)) "$(status_value bounds.quota.used)"
node_stop

echo 'state-quota = 1M' >"$work/vxcd.conf"
node_start "$data" --config "$work/vxcd.conf"
check 'below the current use, growth is refused' is_refused put_bytes new 1
check 'a Vert.x node can write its HA entry' vxc -q map put __vertx.haInfo node '{}'
head -c $MIB /dev/zero >"$work/value"
check 'but only within an allowance' is_refused vxc -q map put __vertx.haInfo large --file "$work/value"
check 'a value can become smaller' put_bytes k 10
check 'data can be deleted' vxc -q --yes map clear m
check 'and then writes are accepted' put_bytes new 1
node_stop

for size in 0 513G; do
    node_try "$data" --state-quota $size
    equal "a quota of $size is a configuration error" 2 "$node_status"
done

members_begin 3 --state-quota 1M
large=$(member_beside "$primary")
member_stop "$large"
member_start "$large" --state-quota 4M
check 'the quota of the primary counts' is_refused put_bytes k $((2 * MIB))
check 'another member becomes the primary' wait_until "$hang_seconds" member_is_or_becomes_primary "$large"
check 'then its quota counts' put_bytes k $((2 * MIB))
members_are_alike 'different quotas'
finish
