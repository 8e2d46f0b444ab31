#!/usr/bin/env bash
# Endpoints that are names, in a network of this test's own: every address of a name is tried, blanks in
# lists mean nothing, and a name server that does not answer delays neither a deadline, nor another
# endpoint, nor the end of a lock. Needs root, for namespaces.
if [ "${1-}" != inside ]; then
    exec unshare --mount --net -- "$0" inside
fi
# shellcheck source=helper.bash
. "$(dirname "$0")/helper.bash"

# names LINE…: what /etc/hosts says from now on.
names() {
    printf '%s\n' "$@" >"$work/hosts"
}

# Anything else is asked of a name server that takes 150 s to be given up.
ip link set lo up
names '127.0.0.1 localhost'
printf '%s\n' 'nameserver 127.0.0.1' 'options timeout:30 attempts:5' >"$work/resolv.conf"
echo 'hosts: files dns' >"$work/nsswitch.conf"
for file in hosts resolv.conf nsswitch.conf; do
    mount --bind "$work/$file" "/etc/$file" || give_up "files of this test's own are mounted"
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
wait_until "$hang_seconds" test -s "$work/server" || give_up "the silent name server is there"

port=$(free_port)
node_start "$work/data" --port "$port"

# timed STATUS MEASUREMENT COMMAND…: it exits with that status without waiting for the name server.
timed() {
    local began status=0 expected=$1 name=$2
    shift 2
    began=$(now_ms)
    timeout "$hang_seconds" "$@" || status=$?
    measure "$name" $(($(now_ms) - began))
    [ "$status" = "$expected" ] || { echo "ended with $status" && return 1; }
}

names '::1 localhost' '127.0.0.1 localhost'
check "the second address of a name is used" vxc -e "localhost:$port" ping
check "for a load, too" vxc -e "localhost:$port" bench --op ping --seconds 1 --connections 2
check "blanks around the commas of a list mean nothing" vxc -e " 127.0.0.1:1 , 127.0.0.1:$port " ping

check "a timeout holds while the name server is silent" \
    timed 3 names.lookup_timeout_ms vxc --timeout 1s -e "nowhere:$port" ping
equal "and the message tells why" 1 "$(vxc --timeout 1s -e "nowhere:$port" ping 2>&1 | grep -c 'nowhere.*name')"
check "another endpoint is used meanwhile" \
    timed 0 names.other_endpoint_ms vxc -e "nowhere:$port,nohow:$port,127.0.0.1:$port" ping

# The holder of a lock loses its node, and nobody tells where that is now.
names '127.0.0.1 localhost node-a'
# shellcheck disable=SC2016 # sh expands it
vxc -e "node-a:$port" lock run job --lease 5s --timeout 5s -- \
    sh -c 'echo >"$0"; exec sleep 600' "$work/running" 2>"$work/holder" &
holder=$!
at_exit "kill $holder 2>/dev/null"
wait_until "$hang_seconds" test -e "$work/running" || give_up "the lock is held"
names '127.0.0.1 localhost'
node_kill
began=$(now_ms)
holder_has_ended() { ! kill -0 "$holder" 2>/dev/null; }
check "the command of a lock ends with its lease although a name is looked up" wait_until "$hang_seconds" holder_has_ended
measure names.lost_lock_ms $(($(now_ms) - began))
check "and says that the lock is lost" grep -q 'lock is lost' "$work/holder"

# A name that is known again is found although the look-up from before still waits.
vxc --timeout 60s -e "node-a:$port" map put m k v 2>"$work/waits" &
waits=$!
nap 1
names '127.0.0.1 localhost node-a'
node_start "$work/data" --port "$port"
status=0
wait "$waits" || status=$?
equal "a name that is known again is found" 0 "$status"
equal "and what waited for it was done" v "$(vxc map get m k)"
finish
