#!/bin/bash
# A node restarts with correct endpoint, port and lock files while another program holds all free blocks and inodes.
[ -n "${VXC_PRIVATE_MOUNTS:-}" ] || VXC_PRIVATE_MOUNTS=yes exec unshare --mount "$0" "$@"
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout

disk=$work/disk
data=$disk/data
mkdir "$disk"
mount -t tmpfs -o size=112m,nr_inodes=64 none "$disk" || give_up 'a small disk' 'this test needs root'
at_exit "umount '$disk'"

files=0
fill() {
    cat /dev/zero >>"$disk/balloon"
    while true >"$disk/balloon$files"; do files=$((files + 1)); done
} 2>/dev/null

restart() {
    fill
    port=$(free_port)
    node_start "$data" --port "$port"
}

check_restart() { # WHEN
    restart
    equal "the endpoint is correct $1" "127.0.0.1:$port" "$VERTX_CLUSTER_ENDPOINTS"
    equal 'so are the port and the process id' "$port $node" "$(cat "$data/port") $(cat "$data/lock")"
    equal 'the data is readable' v "$(vxc -e "127.0.0.1:$port" map get m k)"
    fill
}

node_start "$data"
vxc map put m k v || give_up 'a write'
node_stop
check_restart 'after a clean stop'
node_kill
check_restart 'after a kill'
node_stop
check 'a stop on the full disk is clean' test -e "$data/clean" -a ! -e "$data/endpoint"

fill
vxcd --data "$data" --port 0 --cluster-id 0123456789abcdef0123456789abcdef >"$node_log" 2>&1
equal 'a start with a wrong option fails' 6 $?
check_restart 'after a failed start'
[ "$checks_failed" = 0 ] || finish

node_kill
rm "$data/endpoint"
restart 2>/dev/null
check 'without reserved space, the node starts and warns' grep -q endpoint_delayed "$node_log"
rm "$disk"/balloon*
check 'it writes the endpoint when there is space' \
    wait_until "$hang_seconds" grep -qsx "127.0.0.1:$port" "$data/endpoint"
finish
