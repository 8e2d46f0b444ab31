#!/bin/bash
# Three members whose state exceeds their memory, on disks with 500 IOPS. No use of uncached rows causes an election,
# or a failed request or a lost lock for a tenant whose rows are cached.
# shellcheck disable=SC2317 # the loads are called by beside_tenant
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck source=../../lib/cgroup.sh
. "$(dirname "$0")/../../lib/cgroup.sh"

KEYS=80000 EXPIRING=3000 VALUES=30000 MEMORY_MIB=64
seconds=${COLD_SECONDS:-4}
patient=(vxc -q --timeout "${hang_seconds}s")

random_keys() { # SEED COUNT FORMAT
    awk -v seed="$1" -v count="$2" -v format="$3\n" -v keys="$KEYS" \
        'BEGIN { srand(seed); while (count--) printf format, sprintf("key:%012d", int(rand() * keys)) }'
}

load() {
    "${patient[@]}" -o json bench --no-fill --keys "$KEYS" --value-size 900 --seconds "$seconds" "$@" >"$work/load"
}

export_part() {
    [ "$("${patient[@]}" map export bench | head -n 5000 | sort -u | wc -l)" = 5000 ]
}

transaction() {
    random_keys 1 1000 '{"op":"map put","map":"bench","key":"%s","value":"v"}' | jq -s '{"then": .}' |
        "${patient[@]}" txn >/dev/null
}

import() {
    random_keys 2 2000 '{"key":"%s","value":"v"}' | "${patient[@]}" map import --pipeline 4000 bench -
}

all_have_expired() {
    [ "$("${patient[@]}" map size expiring)" = 0 ]
}

# beside_tenant NAME COMMAND…
beside_tenant() {
    local name=$1 tenant
    shift
    vxc -q --namespace other -o json bench --op mixed --keys 10 --pipeline 1 --seconds "$seconds" >"$work/tenant" &
    tenant=$!
    check "$name" "$@"
    check "$name: no request of the other tenant fails" wait $tenant
    measure "cold.$name.tenant_max_us" "$(jq .max_us "$work/tenant")"
    equal "$name: no election" "$term" "$(member_value "$primary" term)"
}

members_begin 3 --election-timeout 5s
members_elect
fill_randomly $KEYS
seq $VALUES | awk '{ printf "{\"key\":\"k\",\"value\":\"%0300d\"}\n", $1 }' | "${patient[@]}" multimap import wide -
members_are_alike 'the filled state'
# Each of these has a page of its own. They expire during the loads, which have evicted them by then.
seq $EXPIRING | awk -v ttl=$((seconds * 7 + 15))000 '{ printf "{\"key\":\"%d\",\"value\":\"%03000d\",\"ttl_ms\":%d}\n", $1, 0, ttl }' |
    "${patient[@]}" map import expiring -
for id in 1 2 3; do member_stop $id; done
for id in 1 2 3; do
    cgroup_create $id
    cgroup_limit_memory $id $MEMORY_MIB
    evict "$work/$id"
    in_cgroup $id member_start $id
done
members_elect
for id in 1 2 3; do cgroup_limit_reads $id 500; done
term=$(member_value "$primary" term)
touch "$work/hold"
# shellcheck disable=SC2016 # the inner shell expands it
vxc -q --namespace other lock run held -- sh -c 'while [ -e "$0" ]; do sleep 0.2; done' "$work/hold" &
holder=$!
vxc -q watch map expiring >"$work/events" &
at_exit "kill $!"

beside_tenant pipelined_gets load --op map-get --pipeline 2000
beside_tenant many_readers load --op map-get --connections 200 --pipeline 4
beside_tenant many_writers load --op map-put --connections 50 --pipeline 16
beside_tenant mixed load --op mixed --connections 4 --pipeline 256
beside_tenant export export_part
beside_tenant transaction transaction
beside_tenant import import
beside_tenant expiry wait_until "$hang_seconds" all_have_expired
beside_tenant remove_key "${patient[@]}" multimap remove-key wide k

rm "$work/hold"
check 'the lock was held throughout' wait $holder
for id in 1 2 3; do cgroup_limit_reads $id 0; done
members_are_alike 'the final state'
finish
