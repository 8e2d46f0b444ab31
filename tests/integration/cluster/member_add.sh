#!/bin/bash
# Off loopback: what `vxc member add` prints starts the new node as it stands, one after the other, with
# a secret whose name has a blank; the last one is known by a name. A member that is lost is removed by a script, which nobody is asked for.
if [ "${MEMBER_ADD_INSIDE:-}" != yes ]; then
    MEMBER_ADD_INSIDE=yes exec unshare --net --mount "$0" "$@"
fi
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../cluster/patient.sh
. "$(dirname "$0")/../../cluster/patient.sh"

ip link set lo up || give_up 'a network of its own' 'this test needs root and ip'
for id in 1 2 3 5; do ip address add "10.0.0.$id/32" dev lo; done
printf '127.0.0.1 localhost\n10.0.0.5 node-b\n' >"$work/hosts"
mount --bind "$work/hosts" /etc/hosts || give_up 'names of its own'
cd "$work" || give_up 'the work folder'
(umask 077 && head -c 32 /dev/urandom | base64 >'our secret')
export VERTX_CLUSTER_SECRET_FILE='our secret' VERTX_CLUSTER_ENDPOINTS=10.0.0.1:7400

pids=()
# shellcheck disable=SC2016 # at the end they are known
at_exit 'kill -9 "${pids[@]}" 2>/dev/null; wait'

vxcd --data ./vxc-data-1 --host 10.0.0.1 --i-accept-plaintext-on 10.0.0.1 --port 7400 >log1 2>&1 &
pids[1]=$!
check 'the first node answers' vxc map put kept k v

status=0
vxc member add 127.0.0.1:7401 --no-wait >refused 2>&1 || status=$?
equal 'a place on loopback, where no other member finds it, is refused' 5 "$status"
check 'and the message says what to name' grep -q 'is a loopback address' refused

places=([2]=10.0.0.2:7400 [3]=10.0.0.3:7400 [4]=node-b:7500)
for id in 2 3 4; do
    vxc member add "${places[id]}" --wait "${hang_seconds}s" >"printed$id" 2>"said$id" &
    add=$!
    eventually test -s "printed$id" || give_up "a command is printed for node $id" "$(cat "said$id")"
    bash -c "exec $(cat "printed$id")" >"log$id" 2>&1 & # as somebody who copies the line
    pids[id]=$!
    status=0
    wait "$add" || status=$?
    [ "$status" -eq 0 ] || cat "printed$id" "said$id" "log$id"
    equal "node $id becomes a voter by the command that was printed" 0 "$status"
done
check 'the command names the secret' grep -qF -- "--secret-file 'our secret'" printed2

kill -9 "${pids[4]}"
table_says_silent() { vxc member list -o table | grep -qE 'node-b:7500.*silent for [0-9]+ s'; }
check 'the table says that the lost member is silent' eventually table_says_silent
check 'a script removes it' vxc member remove 4 --yes </dev/null
check 'three are left' test "$(vxc member list -o json | jq length)" = 3
vxc member remove 3 --yes </dev/null 2>said
check 'and a script is told what is left' grep -q 'now: 2 voters, failure tolerance 0' said
finish
