#!/usr/bin/env bash
# Operator mistakes that could split a cluster: founders with different lists, data directories that
# contradict the configuration, wiped members, and endpoints of several clusters.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck source=../../cluster/patient.sh
. "$(dirname "$0")/../../cluster/patient.sh"

unset VERTX_CLUSTER_ELECTION_TIMEOUT # many cold starts, and no check depends on which member leads
mapfile -t -O 1 member_ports < <(free_ports 5)
# A secret of its own keeps the nodes of other tests from being taken for a conflicting cluster.
(umask 077 && echo "the secret of $work" >"$work/secret")
export VERTX_CLUSTER_SECRET_FILE=$work/secret

list() { # ID…: for --initial-cluster
    local id all=''
    for id; do all+=,$id=127.0.0.1:${member_ports[$id]}; done
    echo "${all:1}"
}

at() { # 'ID…' ARGUMENT…: vxc with these members as its endpoints
    local id all=''
    for id in $1; do all+=,127.0.0.1:${member_ports[$id]}; done
    shift
    vxc -e "${all:1}" "$@"
}

wipe() { # ID…
    local id
    for id; do
        [ -z "${member_pids[$id]-}" ] || member_kill "$id"
        unset "member_pids[$id]"
        rm -rf "${work:?}/$id"
    done
}

# exits STATUS TEXT COMMAND…
exits() {
    local expected=$1 text=$2 status=0
    shift 2
    "$@" >"$work/out" 2>&1 || status=$?
    echo "status $status: $(tail -n 5 "$work/out")"
    [ "$status" -eq "$expected" ] && grep -qF -- "$text" "$work/out"
}

# rejected STATUS TEXT ID [OPTION…]: the member exits with this status and message.
rejected() {
    local expected=$1 text=$2 id=$3
    shift 3
    exits "$expected" "$text" timeout "$hang_seconds" \
        vxcd --data "$work/$id" --node-id "$id" --port "${member_ports[$id]}" "$@"
}

has_conflict() { [ "$(member_value "$1" cluster_conflicts)" -gt 0 ]; }
takes_no_write() { ! at "$1" --timeout 2s map put m k split; } # two election timeouts at least
has_id() { member_reports "$1" cluster_id "$2"; }

three=$(list 1 2 3)
five=$(list 1 2 3 4 5)

# ---- a client that connects during the first election ----

# Slow flushes extend the time between that election and the commit of the cluster id.
first_primary_has_id() {
    touch "$work/slow"
    PYTHONPATH=$repository/tests/lib python3 - "$VXC_BIN/vxcd" "$work/client" "${member_ports[@]:1:3}" <<'END'
import sys, daemon, wire
nodes = [wire.Connection(f"127.0.0.1:{port}") for port in sys.argv[3:]]
def primaries():
    hellos = [node.ask("hello", version_min=1, version_max=1) for node in nodes]
    return [hello for hello in hellos if hello.primary]
assert any(daemon.until(primaries, what="no primary is elected")[0].cluster_id), "the id is all zeros"
END
}
for id in 1 2 3; do
    LD_PRELOAD=slow_flush.so SLOW_FLUSH_MS=100 SLOW_FLUSH_WHILE=$work/slow member_start "$id" --initial-cluster "$three"
done
check 'the first primary reports the cluster id, which a client needs to fail over' first_primary_has_id
wipe 1 2 3

# ---- founders with different lists, none of which has begun ----

member_start 1 --initial-cluster "$three"
member_start 3 --initial-cluster "$five"
for id in 1 3; do check "founder $id reports the conflict" eventually has_conflict "$id"; done
check 'the error shows both lists' member_said 'error cluster_conflict .*members 1,2,3[ ,].* lists 1,2,3[;,]' 3
member_start 2 --initial-cluster "$three"
for id in 4 5; do member_start "$id" --initial-cluster "$five"; done
check 'neither majority founds a cluster' takes_no_write '1 2 3 4 5'
check 'vxc check is critical' exits 2 'has a different --initial-cluster' at '1 2' check
check 'vxc status shows the reason' exits 3 '--initial-cluster differs' at '1 2' status

# Order and spelling of the addresses do not matter, and no directory has to be emptied.
wipe 4 5
member_kill 3
member_start 3 --initial-cluster "$(list 3 2 1 | sed 's/=127.0.0.1/=localhost/2g')"
# The conflicts with nodes 4 and 5 would expire by themselves; a restart is quicker.
for id in 1 2; do
    member_kill "$id"
    member_start "$id" --initial-cluster "$three"
done
check 'with the corrected list the cluster is founded' eventually at '1 2 3' map put m k v
has_any_id() { cluster_id=$(member_value 1 cluster_id) && [[ $cluster_id = *[1-9a-f]* ]]; }
eventually has_any_id || give_up 'the cluster has an id'
for id in 1 2 3; do check "member $id is in it" eventually has_id "$id" "$cluster_id"; done
knows_all() { vxc dump --data "$work/$1" | grep '"db":"cluster"' | grep -c "127.0.0.1:\|localhost:" | grep -qx 3; }
for id in 1 2 3; do check "member $id has recorded all members" eventually knows_all "$id"; done
at '1 2 3' -q snapshot save "$work/s.snap"

# ---- other lists than that of an existing cluster ----

check 'a late founder with a longer list exits' \
    rejected 2 'node 4 lists the members 1,2,3,4,5, but the cluster of node' 4 --initial-cluster "$five"
check 'so does one with an overlapping list' rejected 2 'already exists with 1,2,3' 4 --initial-cluster "$(list 3 4 5)"
check 'the cluster reports it' member_said 'error cluster_conflict .*peer=4' 3
member_start 4 --join "127.0.0.1:${member_ports[1]}"
check 'the same directory can join instead' eventually member_said 'is not a member yet' 4
wipe 4
member_stop 3
check 'a list that is edited after founding is rejected' \
    rejected 2 'lists the members 1,2,3,4,5, but' 3 --initial-cluster "$five"
mv "$work/3" "$work/kept"
check 'a wiped member cannot found a cluster with another list' \
    rejected 2 'node 3 lists the members 3,4,5' 3 --initial-cluster "$(list 3 4 5)"

# ---- directories that contradict the configuration ----

wipe 3
vxc -q snapshot restore "$work/s.snap" --data "$work/3" --node-id 3 >/dev/null
for attempt in 1 2; do
    check "a member that was restored alone is rejected, attempt $attempt" \
        rejected 2 "restore FILE --data $work/3 --node-id 3 --initial-cluster $three" 3 --initial-cluster "$three"
done
check 'also with --join' rejected 2 'needs an empty --data' 3 --join "127.0.0.1:${member_ports[1]}"
check 'and with the pin of the old cluster' rejected 6 'a restore creates a new cluster' 3 --cluster-id "$cluster_id"
wipe 3
vxc -q snapshot restore "$work/s.snap" --data "$work/3" --node-id 3 --initial-cluster "$(list 3 4 5)" >/dev/null
check 'so is one that was restored with other members' \
    rejected 2 'restored with the members 3,4,5, but --initial-cluster lists 1,2,3' 3 --initial-cluster "$three"
wipe 3
VERTX_CLUSTER_SECRET_FILE='' member_start 5
eventually at 5 map put m k v
member_stop 5
check 'and one that was created alone and has data' rejected 2 'run vxc member add' 5 --initial-cluster "$five"
wipe 5

# ---- a pinned cluster id ----

check 'an invalid id is an error' rejected 2 '32 hexadecimal digits' 4 --cluster-id "${cluster_id}0"
check 'so are the zeros of a node without one' rejected 2 'all zeros' 4 --cluster-id "${cluster_id//?/0}"
check 'an empty node that is alone founds nothing' rejected 6 'prevents creating' 4 --cluster-id "$cluster_id"
other=0123456789ABCDEF0123456789abcdef
member_start 4 --join "127.0.0.1:${member_ports[1]}" --cluster-id "$other"
check 'a node does not join another cluster than it is pinned to' eventually has_conflict 4
wipe 4
mv "$work/kept" "$work/3"
check 'a directory of another cluster is rejected' rejected 6 "belongs to cluster $cluster_id" 3 --cluster-id "$other"

for id in 1 2; do
    member_stop "$id"
    mv "$work/$id" "$work/kept$id"
done
for id in 1 2; do member_start "$id" --initial-cluster "$three" --cluster-id "$cluster_id"; done
check 'two wiped members with a pin found nothing' takes_no_write '1 2'
check 'and log why' member_said awaiting_cluster 1
member_start 3 --initial-cluster "$three" --cluster-id "$cluster_id"
for id in 1 2; do
    member_wait "$id"
    equal "wiped member $id exits when the third returns" 6 "$member_status"
done

# ---- the same without a pin ----

member_stop 3
wipe 1 2
for id in 1 2; do member_start "$id" --initial-cluster "$three"; done
for id in 1 2; do
    check "wiped member $id waits for the third founder" eventually member_said 'founder_awaited .*member=3' "$id"
done
check 'and they serve nothing' takes_no_write '1 2'
mv "$work/3" "$work/kept"
member_start 3 --initial-cluster "$three"
check 'three wiped members found a new cluster' eventually at '1 2 3' map put m k new
wipe 3
mv "$work/kept" "$work/3"
admin=127.0.0.1:${member_ports[5]}
member_start 3 --initial-cluster "$three" --admin "$admin"
for id in 1 2 3; do
    check "member $id reports the conflict when the third returns" eventually has_conflict "$id"
    check 'as an error with the ids' member_said "error cluster_conflict .*$cluster_id" "$id"
done
has_metric() { curl -fsS "http://$admin/metrics" | grep -x "$1"; }
check 'a metric counts the conflicts' eventually has_metric 'vxc_cluster_conflicts 2'
check 'another has the cluster id' eventually has_metric "vxc_cluster_info{cluster_id=\"$cluster_id\"} 1"
check 'vxc check notices it through one side alone' exits 2 'another cluster' at '1 2' check
check 'vxc status fails' exits 6 'different cluster' at '1 2 3' status
wipe 1 2
for id in 1 2; do
    mv "$work/kept$id" "$work/$id"
    member_start "$id" --initial-cluster "$three" --cluster-id "$cluster_id"
done
check 'the conflict clears when the right disks are back' eventually member_reports 3 cluster_conflicts 0
equal 'and the data are there' v "$(at '1 2 3' map get m k)"

# ---- a restore that has reached one member only ----

wipe 1 2 3
restored=$(vxc snapshot restore "$work/s.snap" --data "$work/1" --node-id 1 --initial-cluster "$three" \
    -o json 2>/dev/null | jq -r .cluster_id)
member_start 1 --initial-cluster "$three" --cluster-id "$restored"
member_start 2 --initial-cluster "$three"
member_start 3 --initial-cluster "$three" --cluster-id "$restored"
for id in 2 3; do check "empty member $id gets the restored data" eventually has_id "$id" "$restored"; done
equal 'which clients read' v "$(at '1 2 3' map get m k)"

# ---- the same restore again, on two members of three ----

has_recorded_all() {
    [ "$(member_value "$1" applied_index)" -ge "$(member_value "$1" last_index)" ] && members_digests_agree
}
check 'the first restore is complete on all members' eventually has_recorded_all 3
member_stop 3
wipe 1 2
for id in 1 2; do
    vxc -q snapshot restore "$work/s.snap" --data "$work/$id" --node-id "$id" --initial-cluster "$three" >/dev/null
    member_start "$id" --initial-cluster "$three"
done
check 'the second restore takes a write' eventually at '1 2' map put m k new
check 'on both members' eventually members_digests_agree
member_start 3 --initial-cluster "$three"
for id in 1 2 3; do check "member $id reports the stale one" eventually member_said 'was restored again' "$id"; done
check 'the majority keeps running' eventually at '1 2' map put m other v
equal 'with its data' new "$(at '1 2' map get m k)"

# ---- lone nodes ----

wipe 1 2 3
unset VERTX_CLUSTER_SECRET_FILE
lone() { # ID: with node id 1, as on a machine of its own
    member_start "$1" --node-id 1
}
for id in 1 2; do
    vxc -q snapshot restore "$work/s.snap" --data "$work/$id" --initial-cluster 1=localhost:7400 >/dev/null
done
cp -a "$work/1" "$work/3"
for id in 1 2 3; do lone "$id"; done
check 'vxc check finds two restores of one snapshot' exits 2 'belong to different clusters' at '1 2' check
check 'so does vxc status' exits 6 'belong to different clusters' at '1 2' status -o json
equal 'which lists both' 2 "$(grep '^{' "$work/out" | jq '[.members[].cluster_id] | unique | length')"
check 'and a copy of a directory' exits 2 'was copied' at '1 3' check
check 'one node under two names is one cluster' \
    vxc -e "127.0.0.1:${member_ports[1]},localhost:${member_ports[1]}" status
finish
