#!/usr/bin/env bash
# --discover with a list: founding, joining, replacing a member, restore, and operator mistakes.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/discover.sh
. "$(dirname "$0")/../../lib/discover.sh"

declare -A index=([a]=0 [b]=1 [c]=2 [d]=3 [e]=4)
mapfile -t ports < <(free_ports 5 | sort -n)
address_of() { echo "127.0.0.1:${ports[${index[$1]}]}"; }
list() { for label; do address_of "$label"; done | paste -sd ,; }
(umask 077 && echo "the secret of $work" >"$work/secret" && echo "another secret $work" >"$work/other")
options=(--discover "$(list a b c)" --expect 3 --secret-file "$work/secret")

# exits STATUS TEXT COMMAND…
exits() {
    local expected=$1 text=$2 status=0
    shift 2
    timeout "$hang_seconds" "$@" >"$work/out" 2>&1 || status=$?
    echo "status $status: $(tail -n 5 "$work/out")"
    [ "$status" -eq "$expected" ] && grep -qF -- "$text" "$work/out"
}

invalid() { # TEXT OPTION…
    local text=$1
    shift
    check "rejected: $*" exits 2 "$text" vxcd --data "$work/never" "$@"
}

invalid 'needs --expect' --discover 127.0.0.1
invalid 'needs --discover' --expect 3
invalid 'from 0 to 16' --discover 127.0.0.1 --expect 17
invalid 'remove --node-id' --discover 127.0.0.1 --expect 3 --node-id 1
invalid 'remove --join' --discover 127.0.0.1 --expect 3 --join 127.0.0.1:1
invalid 'remove --initial-cluster' --discover 127.0.0.1 --expect 3 --initial-cluster 1=127.0.0.1:1
invalid 'invalid host' --discover 'a b' --expect 3
invalid 'not a URL' --discover http://127.0.0.1:7400 --expect 3
invalid 'duplicate address' --discover 127.0.0.1,127.0.0.1:7400 --expect 3
invalid '--secret-file' --discover nodes.example --expect 3
check 'none of them created a data directory' test ! -e "$work/never"

# ---- founding ----
start a
start b
check 'two of three founders wait, and name the third' logs a "found 2 of 3 nodes; $(address_of c)"
check 'a client is told why' exits 124 'has not joined a cluster' vxc --timeout 2s -e "$(address_of a)" map get m k
start c --secret-file "$work/other"
check 'a different secret is reported' logs a 'secrets differ'
crash c
start c --expect 5
check 'a different --expect is reported' logs a 'has --expect 5, but this node has 3'
crash c
check 'the directory of a waiting node is locked' exits 5 'in use by another node' vxcd --data "$work/a" "${options[@]}"
wipe c
cp -r "$work/b" "$work/c"
start c
check 'a copied directory is reported' logs a 'copies of one data directory'
wipe c
check 'none of this created a cluster' is_empty a b
kill "${pids[b]}"
wait "${pids[b]}"
equal 'SIGTERM stops a waiting node' 0 $?
start b
start c
check 'the third founder completes the cluster' has_members 'a b c' 3 0
check 'it takes a write' at 'a b c' map put m k v
equal 'ids follow the addresses' "$(list a b c)" "$(at a member list -o json | jq -r 'map(.address) | join(",")')"
id=$(cluster_id a)
check 'the record of discovery is deleted' wait_until "$hang_seconds" test ! -e "$work/a/discovery"

# ---- authentication ----
auth=$repository/tests/integration/cluster/discover_auth.py
for label in a b c; do
    check "node $label rejects requests without a valid proof" python3 "$auth" member "$(address_of $label)" "$work/secret" "$id"
done
check 'they added no member' members_are 'a b c' 3 0
python3 "$auth" responder "${ports[4]}" "$work/secret" &
pids[e]=$!
start d --discover "$(list e)"
check 'a replayed response is rejected' logs d 'secrets differ'
wipe d e

# ---- joining ----
start d
check 'a fourth node becomes a standby' has_members 'a b c' 3 1
check 'it is not a founder' logs d "cluster_id=$id founder=false"
crash a b c d
for label in a b c d; do start $label; done
equal 'the cluster restarts with the same options' v "$(at 'a b c' map get m k)"

wipe c
start c
check 'a wiped member names its old id' logs c 'remove it first with vxc member remove 3'
equal 'a client moves on from the waiting node' v "$(at 'c a b' map get m k)"
start e
check 'so does a new node at another address' logs e 'remove it first with vxc member remove 3'
wipe e
check 'nothing is removed automatically' members_are 'a b' 3 1
crash c
at 'a b' member remove 3 --yes
check 'the standby takes the vacant place' has_members 'a b' 3 0
start c
check 'the wiped node joins with a new id' has_members 'a b' 3 1
has_caught_up() { [ "$(at 'a b' member list -o json | jq 'map(.match_index) | unique | length')" = 1 ]; }
check 'and catches up' wait_until "$hang_seconds" has_caught_up
crash c
at 'a b' member remove "$(at 'a b' member list -o json | jq 'map(.id) | max')" --yes
check 'a removed member exits and says how to rejoin' exits 6 'once its data directory is empty' \
    vxcd --data "$work/c" --port "${ports[2]}" "${options[@]}"
at 'a b d' snapshot save "$work/snapshot" >/dev/null

# ---- lost disks never create a second cluster ----
crash a d
wipe b c
start b
start c
check 'two wiped founders wait for the third' logs b 'found 2 of 3 nodes'
start a
check 'and then for a primary' logs b "cluster $id (node 1 at $(address_of a)) has no primary"
logs c 'has no primary'
wipe a
start a
check 'nodes that have seen a cluster do not found another' logs b 'no longer respond'
check 'all three are still empty' is_empty a b c
wipe a b c d
for label in a b c; do start $label --cluster-id "$id"; done
check 'three empty nodes with a pinned id wait' logs a '--cluster-id prevents creating a new cluster'
check 'and stay empty' is_empty a b c
wipe a b c

# ---- restore on one node ----
printf '%s\n' "data = $work/b" "discover = $(list a b c)" 'expect = 3' "secret-file = $work/secret" >"$work/conf"
check 'a restore with this configuration is for one node' \
    exits 0 'do not restore the other nodes' vxc snapshot restore "$work/snapshot" --config "$work/conf"
for label in a b c; do start $label; done
check 'the empty nodes join the restored one as voters' has_members 'a b c' 3 0
crash b
equal 'they have its data' v "$(at 'a c' map get m k)"

# ---- other clusters ----
wipe a b c d
options=(--secret-file "$work/secret")
start a
start b
logs a 'listening on' && logs b 'listening on'
id=$(cluster_id b)
at b map put m k v # an unused cluster would be discarded
start c --discover "$(list a b c)" --expect 3
check 'an empty node between two clusters waits' logs c 'belong to different clusters'
crash c
start c --discover "$(list a b c)" --expect 3 --cluster-id "$id"
check 'a cluster without --discover adds no member' logs c 'its primary runs without --discover'
crash b
start b --discover "$(list a b c)" --expect 3
check 'it does once it has the option' has_members b 2 0
check 'vxc check warns of the missing voter' exits 1 'only 2 of 3 expected voters' \
    vxc -e "$(list b)" check --exclude one_cluster --exclude disk_flushes
check 'and reports the second cluster' logs b "cluster_conflict"
check 'which is left alone' members_are a 1 0

both=(--discover "$(list d e)" --expect 1)
start d "${both[@]}"
start e "${both[@]}"
check 'more nodes than expected do not found a cluster' logs d 'leads to 2 empty nodes, but --expect is 1'
crash d e
printf x >>"$work/d/discovery"
check 'a corrupt record is reported' exits 6 'discovery is corrupt' vxcd --data "$work/d" "${options[@]}" "${both[@]}"
start e --discover "$(list e)" --expect 1
check 'one expected node is a cluster' has_members e 1 0
finish
