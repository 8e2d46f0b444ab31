#!/usr/bin/env bash
# --discover with one DNS name for all nodes, with TLS and --require-auth, in a network namespace of
# this test. Needs root.
if [ "${1-}" != inside ]; then
    exec unshare --mount --net -- "$0" inside
fi
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/discover.sh
. "$(dirname "$0")/../../lib/discover.sh"

network=1
address_of() { echo "10.7.$network.$1:7400"; }

# publish LABEL…: the addresses of the name. It also has an IPv6 address on which no node listens.
publish() {
    local label
    { echo '::1 nodes'; for label; do echo "10.7.$network.$label nodes"; done; } >"$work/hosts"
}

ip link set lo up
ip route add local 10.7.0.0/16 dev lo
echo 'hosts: files' >"$work/nsswitch.conf"
echo 'multi on' >"$work/host.conf"
: >"$work/hosts"
for file in hosts host.conf nsswitch.conf; do
    mount --bind "$work/$file" "/etc/$file" || give_up "/etc/$file is replaced"
    at_exit "umount /etc/$file"
done
vxc cert init "$work/certs" >/dev/null 2>&1
(umask 077 && echo "the secret of $work" >"$work/secret")
export VERTX_CLUSTER_CLIENT_TLS=$work/certs/admin
options=(--discover nodes --expect 3 --tls "$work/certs/node" --secret-file "$work/secret" --require-auth)

mkdir "$work/full"
mount -t tmpfs -o size=4k tmpfs "$work/full" || give_up 'a small file system is mounted'
at_exit "umount '$work/full'"
head -c 4096 /dev/zero >"$work/full/filler"
timeout "$hang_seconds" vxcd --data "$work/full/data" "${options[@]}" 2>"$work/err"
equal 'a node that cannot record its promise exits' 5 $?
check 'and names the full disk' grep -q 'discovery: No space left' "$work/err"

for label in 1 2 3 4; do start $label; done
check 'a name that does not resolve is reported' logs 1 'found 0 of 3 nodes; nodes:7400'
publish 1 2
check 'too few addresses: the nodes wait' logs 1 'leads to 2 empty nodes, but --expect is 3'
check 'a node that the name omits says so' logs 3 'no address of --discover leads to this node'
publish 1 2 3 4
check 'too many addresses: the nodes wait' logs 1 'leads to 4 empty nodes, but --expect is 3'
crash 4
check 'also if the fourth does not respond' logs 1 'found 3 of 3 nodes; 10.7.1.4:7400'
check 'no cluster was created' is_empty 1 2 3 4
publish 1 2 3
check 'three addresses form the cluster' has_members '1 2 3' 3 0
at '1 2 3' map put m k v

crash 1 2 3
network=2
publish 1 2 3
for label in 1 2 3; do start $label; done
equal 'the members find each other after all addresses have changed' v "$(at '1 2 3' map get m k)"

primary=$(at '1 2 3' member list -o json | jq '.[] | select(.role == "primary") | .id')
publish $((primary % 3 + 1))
cp -p "$work/secret" "$work/secret.other"
(umask 077 && echo "the next secret of $work" >"$work/secret")
start 4
check 'a node that reaches only a follower joins, during a secret rotation' has_members '1 2 3' 3 1

connections() { awk '$1 == "Tcp:" && $7 ~ /^[0-9]/ { print $7 }' /proc/net/snmp; } # PassiveOpens
quiet_count=0 quiet_since=0
is_quiet() { # for longer than the pause between the rounds of a voter
    [ "$(connections)" = "$quiet_count" ] || quiet_count=$(connections) quiet_since=$(now_ms)
    [ $(($(now_ms) - quiet_since)) -gt 5500 ]
}
publish 1 2 3 4 9
check 'a complete cluster with a standby opens no connections' wait_until "$hang_seconds" is_quiet
start 9 --discover 10.7.2.9 --expect 1
check 'but a node at an unused address is contacted' has_members '1 2 3' 3 2
crash 9
at '1 2 3' member remove "$(at '1 2 3' member list -o json | jq 'map(.id) | max')" --yes
wipe 9

hang_seconds=$((4 * hang_seconds)) # the handshakes of 17 nodes share this machine's processors
publish 1 2 3
for label in $(seq 5 17); do start "$label"; done
limit_is_reported() { grep -q 'limit of 16 members' "$work"/*.log; }
check 'of 17 nodes, one reports the member limit' wait_until "$hang_seconds" limit_is_reported
all_have_started() { [ "$(cat "$work"/*.log | grep -c '^listening on')" = 16 ]; }
check 'the others join concurrently' wait_until "$hang_seconds" all_have_started
equal 'as standbys' 13 "$(at '1 2 3' member list -o json | jq 'map(select(.role == "standby")) | length')"

# shellcheck disable=SC2046 # a list of words
wipe $(seq 17)
# shellcheck disable=SC2046
publish $(seq 15)
for label in $(seq 15); do start "$label" --expect 15 --election-timeout 2s; done
check '15 founders form a cluster' has_members '1 2 3' 15 0
kill_all

# Debian maps a machine's own name to 127.0.1.1, beside its real address or instead of it.
# shellcheck disable=SC2046
wipe $(seq 15)
printf '%s\n' '127.0.1.1 app1' '10.7.2.1 app1' '127.0.1.1 app2' '10.7.2.3 app3' >"$work/own-hosts"
printf '10.7.2.%s app%s\n' 1 1 2 2 3 3 >"$work/hosts"
for label in 1 3; do start $label --discover app1,app2,app3; done
# shellcheck disable=SC2016 # expanded by the inner shell
unshare --mount sh -c 'mount --bind "$0" /etc/hosts && exec "$@"' "$work/own-hosts" \
    vxcd --data "$work/2" --host 10.7.2.2 "${options[@]:2}" --discover app1,app2,app3 >"$work/2.log" 2>&1 &
pids[2]=$!
check 'loopback addresses of a name do not hold up the founders' has_members '1 2 3' 3 0
kill_all

for name in 1 2 3 4; do seq -f "10.7.$((name + 10)).%g many$name" 16; done >"$work/hosts"
start 20 --discover many1,many2,many3,many4
check '64 addresses are over the limit' logs 20 'has 64 or more addresses'
finish
