#!/bin/bash
# The recipes of docs/operators/load-balancers.md, with HAProxy and ssh. The clients run in a second network namespace,
# which silently drops their packets to the members.
[ "${1:-}" = alone ] || exec unshare --net --mount "$0" alone
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$repository/tests/lib/cluster.sh"
# shellcheck source=../../lib/balancer.sh
. "$repository/tests/lib/balancer.sh"
cd "$work" || exit

# prints STATUS TEXT ARGUMENT…: of vxc on the outside.
# shellcheck disable=SC2317 # called by wait_until
prints() {
    "${outside[@]}" vxc "${@:3}" >output 2>&1
    [ $? = "$1" ] && grep -qE -- "$2" output
}

# reports NAME STATUS TEXT ARGUMENT…
reports() {
    if wait_until "$hang_seconds" prints "${@:2}"; then ok "$1"; else not_ok "$1" "$(head -c 3000 output)"; fi
}

create_hidden_cluster --election-timeout 2s
equal 'only the primary passes /primaryz' "$primary" "$(vxc -e 10.0.0.1:7400 status -o json | jq .primary_id)"

# ---- HAProxy ----

balancer_start 10.1.0.1:7400 "$work/certs/node/ca.crt" 's/roundrobin/leastconn/'
mkfifo release
"${outside[@]}" vxc lock run job -- sh -c 'touch held; exec cat release' >holder.log 2>&1 &
holder=$!
at_exit "process_has_exited $holder || kill $holder"
check 'a lock is acquired through the load balancer' wait_until "$hang_seconds" test -e held

serves() {
    check "$1: a write succeeds" "${outside[@]}" vxc map put m k "$1"
    check "$1: the lock is still held" prints 0 job lock list
}

for victim in 1 2 3; do
    member_stop $victim
    start $victim
    settle
done
serves 'rolling restart'
member_kill "$primary"
serves 'kill -9'
reports 'the killed member is down, and the other follower only unreachable from here' 1 \
    "member $primary: unreachable; member .: unreachable from this host" check
start "$primary"
settle
check 'a transfer succeeds' "${outside[@]}" vxc member transfer "$follower"
serves transfer
check 'a snapshot is saved' "${outside[@]}" vxc snapshot save saved
timeout "$hang_seconds" sh -c ': >release'
check 'the holder never lost its lock' wait $holder
reports 'one digest is no comparison' 0 'no digests were compared' status --checkpoint
reports 'which a program can see too' 0 '"responses":1' status --checkpoint -o json
reports 'doctor vouches only for the members that it has polled' 1 'on the responding members' doctor -o json

balancer_stop
balancer_start 10.1.0.1:7400 "$work/certs/node/ca.crt" '/server vxcd/d'
reports 'a load balancer without a backend is named as a cause' 124 'load balancer' --timeout 1s map get m k
reports 'and is a finding of doctor' 1 'no node is serving clients' doctor
balancer_stop
balancer_start 10.1.0.1:7400 "$work/certs/node/ca.crt"

# ---- port forwards ----

mkdir -m 700 .ssh
echo "root:x:0:0::$work:/bin/sh" >passwd
printf '%s\n' 'Host bastion' 'HostName 10.1.0.1' 'StrictHostKeyChecking no' 'BatchMode yes' >.ssh/config
{
    mount --bind passwd /etc/passwd && ssh-keygen -qt ed25519 -N '' -f .ssh/id_ed25519 &&
        cp .ssh/id_ed25519.pub .ssh/authorized_keys && dropbearkey -t ed25519 -f host.key
} >ssh.log 2>&1 || give_up 'ssh has keys' "$(cat ssh.log)"
dropbear -EFs -r host.key -p 10.1.0.1:22 2>>ssh.log &
at_exit "kill $!"
wait_until "$hang_seconds" balancer_listens 10.1.0.1:22
2>>ssh.log "${outside[@]}" ssh -N -L 7401:10.0.0.1:7400 -L 7402:10.0.0.2:7400 -L 7403:10.0.0.3:7400 bastion &
at_exit "kill $!"
forwards=127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403
check 'with a port for each member, the cluster is healthy' wait_until "$hang_seconds" \
    "${outside[@]}" vxc -e 127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403 --tls certs/admin check

# top_shows COUNT: of unreachable members in the latest frame.
# shellcheck disable=SC2317 # called by wait_until
top_shows() {
    [ "$(tail -n 1 top.json | jq "[.members[].role | select(. == \"unreachable\")] | length")" = "$1" ]
}

"${outside[@]}" vxc -e $forwards top -o jsonl >top.json &
at_exit "kill $!"
check 'top reaches every member' wait_until "$hang_seconds" top_shows 0
settle
member_kill "$primary"
check 'a client follows a failover' "${outside[@]}" vxc -e $forwards map put m k v
check 'top shows the failure' wait_until "$hang_seconds" top_shows 1
start "$primary"
check 'top finds the member at its forwarded port again' wait_until "$hang_seconds" top_shows 0
settle

one=(-e "127.0.0.1:740$follower")
reports 'a write to a follower names the remedy' 3 'port forward at the primary' "${one[@]}" --timeout 2s map put m k v
reports 'so does a lock' 3 'port forward at the primary' "${one[@]}" --timeout 2s lock run job -- true
reports 'so does bench' 3 'port forward at the primary' "${one[@]}" --timeout 2s bench --seconds 1
reports 'check reports no outage' 1 'WARNING: .*unreachable from this host.*silent=0' "${one[@]}" check
check 'but that this endpoint serves no requests' grep -q "member $primary: [^;]*requests from here fail" output
reports 'status names the primary' 0 "10.0.0.$primary:7400 +primary .*from this host" "${one[@]}" status -o table
reports 'so does member list' 3 'primary .*unreachable from this host' "${one[@]}" --timeout 2s member list -o table
check 'which names the remedy too' grep -q 'may be stale: the primary at .* is unreachable' output
reports 'site status explains its count' 0 'unreachable from this host' "${one[@]}" site status
reports 'top knows that there is a primary' 0 'PRIMARY UNREACHABLE' "${one[@]}" top --once -o table
reports 'doctor only warns' 1 'unreachable from this host' "${one[@]}" doctor
check 'and gives no advice for an outage' test -z "$(grep -iE 'no primary|quorum' output)"

member_kill "$other"
reports 'a follower reports a member that is down' 1 "member $other: unreachable;" "${one[@]}" check
member_kill "$primary"
reports 'and a real outage' 2 'no primary.*1 of 3 voters' "${one[@]}" check
reports 'which is also visible through the load balancer' 2 'no primary.*1 of 3 voters' check
finish
