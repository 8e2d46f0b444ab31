#!/usr/bin/env bash
# A node that first ran alone, as after the installation of a package, and is then configured for a cluster.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/discover.sh
. "$(dirname "$0")/../../lib/discover.sh"

declare -A index=([a]=0 [b]=1 [c]=2)
mapfile -t ports < <(free_ports 3)
address_of() { echo "127.0.0.1:${ports[${index[$1]}]}"; }
discover=(--discover "$(address_of a),$(address_of b),$(address_of c)" --expect 3)

run_alone() { # LABEL COMMAND…: a new single node executes the command and is killed
    wipe "$1"
    start "$1"
    { logs "$1" 'listening on' && id=$(cluster_id "$1") && at "$@" >/dev/null; } || give_up "a single node runs ${*:2}"
    crash "$1"
}

discards() { # LABEL OPTION…
    start "$@" && logs "$1" unused_cluster_discarded
}

keeps() { # OPTION…: node a still has the cluster $id
    start a "${discover[@]}" "$@" && logs a 'listening on' && [ "$(cluster_id a)" = "$id" ]
}

copy_unused() { # LABEL
    wipe "$1"
    cp -r "$work/unused" "$work/$1"
}

run_alone a status --checkpoint
cp -r "$work/a" "$work/unused"
check 'a pinned cluster is kept' keeps --cluster-id "$id"
copy_unused a
run_alone b -n shop map list
run_alone c snapshot save "$work/snapshot"
for label in a b c; do
    check "unused node $label starts empty" discards "$label" "${discover[@]}"
done
check 'the three form one cluster' has_members 'a b c' 3 0
id=$(cluster_id a)
at a status --checkpoint >/dev/null # without a quorum, a restarted node applies nothing beyond its checkpoint
crash a b c
check 'which is kept although it is unused' keeps

run_alone a lock run job -- true
check 'a cluster that has only issued a fencing token is kept' keeps
wipe a
id=$(vxc snapshot restore "$work/snapshot" --data "$work/a" -o json | jq -r .cluster_id)
check 'so is a restored one' keeps

run_alone a map put m k v
check 'and one with data' keeps
for label in b c; do
    copy_unused "$label"
    start "$label" "${discover[@]}" --cluster-id "$id"
done
check 'unused nodes join it, also with its id pinned' has_members a 3 0
crash a
equal 'and have its data' v "$(at 'b c' map get m k)"
crash b c

# The log is an older copy, and the write is only in the state.
copy_unused a
start a
at a map put m k v && at a status --checkpoint >/dev/null
crash a
rm -r "$work/a/log"
cp -r "$work/unused/log" "$work/a"
start a "${discover[@]}"
wait_until "$hang_seconds" grep -qE 'listening on|vxcd: |discarded' "$work/a.log"
crash a
check 'a state that is ahead of its log is kept' grep -q '"db":"maps"' <(vxc dump --data "$work/a")

copy_unused a
check '--join discards an unused cluster, and its node id' discards a --node-id 2 --join "$(address_of b)"
check 'and the node starts' logs a 'listening on'

removed=()
for name in state log vote node; do
    copy_unused a
    rm -rf "${removed[@]}"
    mv "$work/a/$name" "$work/a/discarded"
    removed+=("$work/a/$name")
    start a --node-id 2 --initial-cluster "1=$(address_of b),2=$(address_of a)"
    check "a discard that was interrupted at $name is completed" logs a 'cluster: 2 members'
done
finish
