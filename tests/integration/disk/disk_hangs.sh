#!/usr/bin/env bash
# The disk of the primary stops answering, without any error: another member takes over, clients are
# answered, and both sides say so. When the disk answers again the node follows, without an election.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

# A stalled process must not cause an election. A disk counts as hung after two election timeouts.
ELECTION_MS=3000
HANG_MS=25000

# Whoever is primary then hangs: each member has a file of its own that makes its flushes wait.
begin() {
    local id list='' ports
    mapfile -t ports < <(free_ports 3)
    for id in 1 2 3; do
        member_ports[id]=${ports[id - 1]}
        list+=${list:+,}$id=127.0.0.1:${member_ports[id]}
        VERTX_CLUSTER_ENDPOINTS=${VERTX_CLUSTER_ENDPOINTS:+$VERTX_CLUSTER_ENDPOINTS,}127.0.0.1:${member_ports[id]}
    done
    export VERTX_CLUSTER_ENDPOINTS
    for id in 1 2 3; do
        LD_PRELOAD=slow_flush.so SLOW_FLUSH_MS=$HANG_MS SLOW_FLUSH_WHILE=$work/hang.$id \
            member_start "$id" --initial-cluster "$list" --election-timeout "$ELECTION_MS"
    done
    members_elect || give_up 'a new cluster elects a primary'
}

another_leads() {
    members_find_primary && [ "$primary" != "$hung" ]
}

VERTX_CLUSTER_ENDPOINTS=''
begin
vxc map put m k before || give_up 'a value can be put'
members_elect || give_up 'the cluster has a primary'
hung=$primary
touch "$work/hang.$hung"
# vxc does not show the node's own answer, so a second client waits for it.
put_at_hung_primary() {
    PYTHONPATH=$repository/tests/lib python3 -c '
import sys, wire
print(wire.Connection(sys.argv[1]).ask("map_put", map="m", key="k", value="after").get("code"))
' "127.0.0.1:${member_ports[hung]}"
}
put_at_hung_primary >"$work/code" &
direct=$!
status=0
timeout -s KILL "$hang_seconds" vxc --timeout 10m map put m k after --yes 2>"$work/error" || status=$?
equal 'a write that the hang holds up is answered' 124 "$status"
check 'its outcome is told as unknown' grep -E 'outcome (is )?unknown' "$work/error"
wait "$direct"
equal 'the node answers a client that keeps waiting with EUNKNOWN' -9 "$(cat "$work/code")"
check 'another member is the primary' wait_until "$hang_seconds" another_leads
took_over=$primary
equal 'which has stored that write' after "$(vxc map get m k)"
check 'and takes others' vxc map put m k later
check 'the hanging node says that its disk hangs' \
    wait_until "$hang_seconds" member_said 'warn disk_hangs .*since_ms=' "$hung"
check 'and that it gives up' member_said 'warn primary_gives_up ' "$hung"
check 'the new one says that it is the primary' member_said "role=primary .*primary=$took_over" "$took_over"
check 'the hanging node lives' member_is_up "$hung"

rm "$work/hang.$hung"
check 'it says when its disk answers again' wait_until "$hang_seconds" member_said 'info disk_answers .*after_ms=' "$hung"
equal 'each is said once' '1 1' \
    "$(grep -c ' disk_hangs ' "$work/$hung.log") $(grep -c ' disk_answers ' "$work/$hung.log")"
members_are_alike 'after the hang'
equal 'and the primary is still the one that took over' "$took_over" "$primary"
finish
