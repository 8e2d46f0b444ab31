#!/usr/bin/env bash
# The state file hangs while the log works. Clients are served, the primary hands over and fails its
# health check, and recovers with its disk. A single node keeps serving. A slow commit is no hang.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

ELECTION_MS=3000 # a stalled process must not cause an election
SINGLE=4 SLOW=5  # single nodes, tested at the same time to share the wait

mapfile -t ports < <(free_ports 5)
list='' VERTX_CLUSTER_ENDPOINTS=''
for id in 1 2 3 4 5; do
    member_ports[id]=${ports[id - 1]}
done
for id in 1 2 3; do
    list+=${list:+,}$id=127.0.0.1:${member_ports[id]}
    VERTX_CLUSTER_ENDPOINTS+=${VERTX_CLUSTER_ENDPOINTS:+,}127.0.0.1:${member_ports[id]}
done
export VERTX_CLUSTER_ENDPOINTS

start() {
    LD_PRELOAD=stall_state.so STALL_STATE=$work/fault.$1 member_start "$@"
}
at() {
    vxc -e "127.0.0.1:${member_ports[$1]}" "${@:2}"
}
reports_hang() {
    [[ "$(member_value "$1" trouble)" = *'state file hangs'* ]]
}
recovered() {
    [[ "$(member_value "$1" trouble)" != *'state file hangs'* ]]
}
fails_readiness() {
    local report
    ! report=$(at "$1" check ready -v) && grep '^\[-\] disk_flushes' <<<"$report"
}
another_leads() {
    case $(member_value "$hung" primary_id) in "$hung" | 0 | '') return 1 ;; esac
}
has_committed() {
    [ "$(member_value "$1" digest_index)" -ge "$2" ]
}

for id in 1 2 3; do
    start "$id" --initial-cluster "$list" --election-timeout "$ELECTION_MS"
done
members_elect || give_up 'a new cluster elects a primary'
hung=$primary
start "$SINGLE"
start "$SLOW"

touch "$work/fault.$SLOW.slow"
head -c 4000000 /dev/zero | at "$SLOW" map put m k - || give_up 'a large value can be put'
slow_index=$(member_value "$SLOW" applied_index)
sleep 1 # its commit starts before those that hang, so it would be reported before them
touch "$work/fault.$hung.flush" "$work/fault.$SINGLE.write"
check 'a single node takes a write' at "$SINGLE" map put m k 1
check 'and so does the primary' vxc map put m k 1
sleep 0.5 # the commit has started
vxc --timeout 1s status --checkpoint >/dev/null 2>&1
check 'a write behind a checkpoint is answered' vxc map put m k 2

check 'another member becomes the primary' wait_until "$hang_seconds" another_leads
check 'the old one logs the hang' wait_until "$hang_seconds" member_said 'warn state_stalled ' "$hung"
check 'and the hand-over' member_said 'warn primary_gives_up ' "$hung"
check 'its status reports the hang' wait_until "$hang_seconds" reports_hang "$hung"
check 'it fails its health check' fails_readiness "$hung"
check 'the cluster takes writes' vxc map put m k 3

check 'the single node reports the hang' wait_until "$hang_seconds" reports_hang "$SINGLE"
check 'it fails its health check' fails_readiness "$SINGLE"
check 'but still takes writes' at "$SINGLE" map put m k 2

equal 'the slow commit is still running' 1 "$(($(member_value "$SLOW" digest_index) < slow_index))"
equal 'and is not reported as a hang' 0 "$(grep -c state_stalled "$work/$SLOW.log")"

rm "$work"/fault.*
check 'the slow commit finishes' wait_until "$hang_seconds" has_committed "$SLOW" "$slow_index"
check 'the single node recovers' wait_until "$hang_seconds" recovered "$SINGLE"
check 'the old primary recovers' wait_until "$hang_seconds" recovered "$hung"
check 'all members have the same state' vxc status --checkpoint
equal 'and no digest differed' 0 "$(cat "$work"/[123].log | grep -c divergence)"
finish
