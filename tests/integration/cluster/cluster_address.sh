#!/usr/bin/env bash
# Members move: to other ports, to other machines behind the same names, one, two or all of them, with and
# without a list. They find each other, and nobody else is taken for one of them. An empty disk in the
# place of a member's begins no cluster. All in a network of its own, whose names are in a file here.
if [ "${1-}" != inside ]; then
    exec unshare --mount --net -- "$0" inside
fi
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck source=../../cluster/patient.sh
. "$(dirname "$0")/../../cluster/patient.sh"

unset VERTX_CLUSTER_ELECTION_TIMEOUT # many cold starts, and no check depends on which member leads
ip link set lo up
echo '127.0.0.1 localhost' >"$work/hosts"
mount --bind "$work/hosts" /etc/hosts || give_up 'names of its own'
at_exit 'umount /etc/hosts'
(umask 077 && echo 'a secret of this test alone' >"$work/secret")
options=() # of every member

# again ID [OPTION…]: starts a member with nothing but its directory and its id.
again() {
    local id=$1
    shift
    : >"$work/$id.log"
    vxcd --data "$work/$id" --node-id "$id" "${options[@]}" "$@" >"$work/$id.log" 2>&1 &
    member_pids[id]=$!
    eventually member_is_settled "$id" || give_up "member $id is ready in $hang_seconds s" "$(cat "$work/$id.log")"
}

# anew COUNT [OPTION…]: another cluster than before; value v under k.
anew() {
    members_end
    rm -rf "${work:?}"/[0-9]*
    member_pids=()
    members_begin "$@"
    check 'a cluster takes writes' eventually vxc map put m k v
}

stop() {
    local id
    for id; do member_stop "$id"; done
}

# places ID…: for --endpoints
places() {
    local id all=''
    for id; do all+=,127.0.0.1:${member_ports[$id]}; done
    echo "${all:1}"
}

reads() { # ID…: does one of them lead to the primary?
    vxc -e "$(places "$@")" map get m k
}

# knows ID ADDRESS: is that where the cluster says that it is?
knows() {
    [ "$(vxc -o raw member list | awk -F '\t' -v "id=$1" '$1 == id { print $2 }')" = "$2" ]
}

each_has_its_own() {
    [ -z "$(vxc -o raw member list | cut -f 2 | sort | uniq -d)" ]
}

# ---- without a list ----

anew 3
stop 1 2 3
for id in 1 2 3; do again "$id"; done
equal 'members without a list are at their ports again' v "$(reads 1 2 3)"
for id in 1 2 3; do member_kill "$id"; done
again 1 --port "${member_ports[4]}"
again 2 --port "${member_ports[5]}"
again 3
member_ports[1]=${member_ports[4]} member_ports[2]=${member_ports[5]}
VERTX_CLUSTER_ENDPOINTS=$(places 1 2 3)
equal 'two of three have moved' v "$(reads 1 2 3)"
for id in 1 2 3; do
    check "the cluster knows where member $id is" eventually knows "$id" "127.0.0.1:${member_ports[$id]}"
done

anew 3
for id in 1 2 3; do member_kill "$id"; done
for id in 1 2 3; do again "$id"; done
equal 'killed right after their first start they find each other' v "$(reads 1 2 3)"

# ---- while another one is down, and to each other's places ----

member_stop 3
member_stop 2
again 2 --port "${member_ports[4]}"
member_ports[2]=${member_ports[4]}
equal 'one moves while another is down' v "$(reads 1 2)"
member_stop 1
again 1 --port "${member_ports[5]}"
member_ports[1]=${member_ports[5]}
VERTX_CLUSTER_ENDPOINTS=$(places 1 2 3)
equal 'then the other one that is up' v "$(reads 1 2)"
again 3
check 'the one that was down finds both' eventually members_agree
stop 2 3
port=${member_ports[2]} member_ports[2]=${member_ports[3]} member_ports[3]=$port
again 2 --port "${member_ports[2]}"
again 3 --port "${member_ports[3]}"
check 'two change places' eventually members_agree
check 'which everybody learns' eventually knows 2 "127.0.0.1:${member_ports[2]}"
check 'and no two members have one address' eventually each_has_its_own

# ---- a list says where to look ----

stop 1 2 3
mapfile -t ports < <(free_ports 3)
list=1=127.0.0.1:${ports[0]},2=127.0.0.1:${ports[1]},3=127.0.0.1:${ports[2]}
for id in 1 2 3; do member_ports[id]=${ports[id - 1]}; done
VERTX_CLUSTER_ENDPOINTS=$(places 1 2 3)
again 2 --port "${ports[1]}"
again 3 --port "${ports[2]}"
again 1 --initial-cluster "$list"
equal 'all have moved, and one has a list' v "$(reads 1 2 3)"
check 'all of them take part' eventually members_agree

# ---- one address, one member ----

check 'a member can be added' vxc -q member add "127.0.0.1:${member_ports[6]}" --no-wait
for address in "127.0.0.1:${member_ports[6]}" "localhost:${member_ports[1]}"; do
    vxc member add "$address" --no-wait >"$work/added" 2>&1
    equal "$address is not given again" 1 $(($? != 0))
    check 'and the message says who has it' grep -q 'member [0-9]* \(already has this address\|is already running at\)' "$work/added"
done

# ---- the disk of a member is not there ----

for secret in '' "$work/secret"; do
    options=(${secret:+--secret-file "$secret"})
    anew 3 "${options[@]}"
    member_stop 2
    mv "$work/2" "$work/unmounted"
    again 2 --port "${member_ports[2]}"
    if [ -z "$secret" ]; then
        check 'anonymous members cannot stop a node on an empty disk, which reports them' \
            eventually member_said 'cluster_conflict ' 2
        member_stop 2
    else
        member_wait 2
        equal 'an empty disk in the place of a member begins no cluster' 6 "$member_status"
        check 'which says why' member_said 'check that its disk is mounted' 2
        check 'and has served nobody' eval '! member_said "ready in" 2'
        again 2 --port "${member_ports[2]}"
        member_wait 2
        equal 'nor when it is tried again' 6 "$member_status"
    fi
    rm -r "$work/2"
    mv "$work/unmounted" "$work/2"
    again 2
    check 'with its disk it is a member as before' eventually members_agree
done

# ---- names, and nodes that listen on all addresses ----

echo '127.0.0.1 localhost node-a node-b' >"$work/hosts"
members_end
rm -rf "${work:?}"/[0-9]*
member_pids=()
options=(--host 0.0.0.0 --i-accept-plaintext-on 0.0.0.0 --secret-file "$work/secret")
VERTX_CLUSTER_ENDPOINTS=node-a:${member_ports[1]},node-b:${member_ports[2]}
again 1 --port "${member_ports[1]}"
check 'one on all addresses is a cluster' eventually vxc map put m k v
vxc member add "node-b:${member_ports[2]}" --wait "${hang_seconds}s" >"$work/added" 2>&1 &
adds=$!
again 2 --port "${member_ports[2]}" --join "node-a:${member_ports[1]}"
status=0
wait "$adds" || status=$?
equal "and gets a second member" 0 "$status"
stop 1 2
for id in 1 2; do again "$id"; done
equal 'both find each other after a restart' v "$(vxc map get m k)"
stop 1 2
ip address add 10.7.0.1/32 dev lo
echo '10.7.0.1 node-a node-b' >"$work/hosts"
for id in 1 2; do again "$id"; done
equal 'and when their names lead elsewhere' v "$(vxc map get m k)"
member_stop 2
again 2 --advertise "10.7.0.1:${member_ports[2]}"
check 'one that is told its address says it' eventually vxc map put m k w

# ---- names that lead to other numbers, again and again ----

# net NUMBER [OPTION…]: all three begin there.
net() {
    local id number=$1
    shift
    { echo '127.0.0.1 localhost' && for id in 1 2 3; do echo "127.0.$number.$id node-$id"; done; } >"$work/hosts"
    for id in 1 2 3; do
        options=(--host "127.0.$number.$id" --i-accept-plaintext-on "127.0.$number.$id" --secret-file "$work/secret")
        again "$id" --port "${member_ports[1]}" "$@"
    done
}

names_are_known() {
    [ "$(vxc -o raw member list 2>/dev/null | cut -f 2 | grep -c '^node-[123]:')" -eq 3 ]
}

members_end
rm -rf "${work:?}"/[0-9]*
member_pids=()
port=${member_ports[1]}
VERTX_CLUSTER_ENDPOINTS=node-1:$port,node-2:$port,node-3:$port
net 1 --initial-cluster "1=node-1:$port,2=node-2:$port,3=node-3:$port"
check 'three are known by names' eventually vxc map put m k v
for number in 2 3 4; do
    stop 1 2 3
    net "$number"
    equal "all have other numbers, number $((number - 1))" v "$(vxc map get m k)"
    check 'and the names stay' eventually names_are_known
done

# ---- a name server that is silent ----

# Two of five members have names that nobody tells. The three others are found beside them, and when
# their names are gone too, at their last numbers.
printf '%s\n' 'nameserver 127.0.0.1' 'options timeout:30 attempts:5' >"$work/resolv.conf"
echo 'hosts: files dns' >"$work/nsswitch.conf"
for file in resolv.conf nsswitch.conf; do
    mount --bind "$work/$file" "/etc/$file" || give_up 'a name server of its own'
    at_exit "umount /etc/$file"
done
python3 -c '
import socket
server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind(("127.0.0.1", 53))
print("bound", flush=True)
while True:
    server.recv(4096)' >"$work/server" &
server=$!
at_exit "kill $server"
eventually test -s "$work/server" || give_up 'the silent name server is there'
members_end
rm -rf "${work:?}"/[0-9]*
member_pids=()
options=(--host 10.7.0.1 --i-accept-plaintext-on 10.7.0.1 --secret-file "$work/secret")
list='' VERTX_CLUSTER_ENDPOINTS=''
for id in 5 4 3 2 1; do
    list+=${list:+,}$id=node-$id:${member_ports[$id]}
    [ "$id" -gt 3 ] || VERTX_CLUSTER_ENDPOINTS+=${VERTX_CLUSTER_ENDPOINTS:+,}10.7.0.1:${member_ports[$id]}
done
echo '10.7.0.1 node-1 node-2 node-3 node-4 node-5' >"$work/hosts"
for id in 1 2 3 4 5; do again "$id" --initial-cluster "$list"; done
check 'five are known by names' eventually vxc map put m k founded
stop 1 2 3 4 5
rm -f "$work"/[123]/peers # with the numbers that they have learned
echo '10.7.0.1 node-1 node-2 node-3' >"$work/hosts"
for id in 1 2 3; do again "$id" --initial-cluster "$list"; done
check 'names that nobody tells delay no other member' eventually vxc map put m k v
numbers_are_kept() {
    [ "$(cat "$work"/[123]/peers | grep -o '=10\.7\.0\.1:' | wc -l)" -eq 6 ]
}
check 'each keeps the numbers of the two others' eventually numbers_are_kept
stop 1 2 3
: >"$work/hosts"
for id in 1 2 3; do again "$id"; done
equal 'without any name they find each other' v "$(vxc map get m k)"
finish
