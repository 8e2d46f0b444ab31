#!/bin/bash
# The static programs of the other architecture, under qemu-user: data directories and snapshots move in both
# directions, and a cluster of both architectures has one state. qemu does not emulate Arm's weaker memory order.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$repository/tests/lib/cluster.sh"
cd "$work" || exit 1

static=$repository/build/packages/static
other=aarch64
[ "$(uname -m)" != aarch64 ] || other=x86_64
mkdir emulated
for program in vxcd vxc; do
    # The variable keeps vxcd from executing itself again, which would leave the emulator.
    printf '#!/bin/bash\nGLIBC_TUNABLES= exec qemu-%s-static %q "$@"\n' "$other" "$static/$other/$program" \
        >emulated/$program
    chmod +x emulated/$program
done
declare -A programs=([native]=$static/$(uname -m) [emulated]=$work/emulated [dynamic]=$VXC_BIN)
export VERTX_CLUSTER_ELECTION_TIMEOUT=3s VERTX_CLUSTER_HEARTBEAT=100ms # emulation is slow

on() { # KIND COMMAND…: with the vxcd and vxc of that kind
    PATH=${programs[$1]}:$PATH "${@:2}"
}
client() {
    vxc --timeout "${hang_seconds}s" "$@"
}

# fill NAME: small and compressible large values, bytes that are not text, and a counter beyond 32 bits.
fill() {
    seq 300 | jq -c '{key: "k\(.)", value: ("v\(.)" * .)}' | client -q map import "$1" - &&
        seq 100000 | client map put "$1" large - &&
        printf '\x80\xff\x00\x7f' | client map put "$1" $'\xff' - &&
        client counter add "$1" -- -5000000000 &&
        client multimap put "$1" k v
}
contents() { # NAME
    client map export "$1" && client counter get "$1" && client multimap get "$1" k
}

moves() { # FROM TO
    local from=$1 to=$2
    on "$from" node_start "$from.data"
    on "$from" check "$from programs store data" fill "$from"
    on "$from" check "and save a snapshot" client snapshot save "$from.snap"
    on "$from" contents "$from" >expected
    on "$from" client map put late k v
    node_kill

    on "$to" node_start "$from.data"
    check "after kill -9, the $to node opens the $from directory" cmp expected <(on "$to" contents "$from")
    equal 'and has the last write' v "$(on "$to" client map get late k)"
    node_stop
    on "$to" check "the $to vxc restores the $from snapshot" vxc snapshot restore "$from.snap" --data "$from.restored"
    on "$to" node_start "$from.restored"
    check 'with the same contents' cmp expected <(on "$to" contents "$from")
    node_stop
}
moves native emulated
moves emulated native

# ---- a mixed cluster, over TLS ----

on emulated check 'the emulated vxc creates certificates' vxc cert init certs
export VERTX_CLUSTER_CLIENT_TLS=$work/certs/admin
mapfile -t ports < <(free_ports 3)
member_ports=('' "${ports[@]}")
kinds=('' dynamic native emulated)
initial=1=127.0.0.1:${ports[0]},2=127.0.0.1:${ports[1]},3=127.0.0.1:${ports[2]}
export VERTX_CLUSTER_ENDPOINTS=127.0.0.1:${ports[0]},127.0.0.1:${ports[1]},127.0.0.1:${ports[2]}
for id in 1 2 3; do
    on "${kinds[id]}" member_start "$id" --initial-cluster "$initial" --tls certs/node
done
check 'member 3 runs in the emulator' grep -q "qemu-$other" <<<"$(readlink "/proc/${member_pids[3]}/exe")"
is_primary() { # ID
    members_find_primary && [ "$primary" = "$1" ] && return
    client member transfer "$1"
    return 1
}
for id in 3 2; do
    check "the ${kinds[id]} node becomes the primary" wait_until "$hang_seconds" is_primary "$id"
    check 'and accepts writes' fill "mixed$id"
    members_are_alike "${kinds[id]} primary"
done
equal 'all three members were compared' 3 "$(for id in 1 2 3; do member_is_up "$id" && echo; done | wc -l)"
finish
