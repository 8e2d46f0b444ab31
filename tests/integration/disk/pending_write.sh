#!/bin/bash
# A node is killed while a cgroup's I/O limit delays its write to the Raft log. The next node and the offline commands
# wait for that write. PREDECESSOR names another vxcd to kill, such as that of a release.
[ -n "${VXC_PRIVATE_MOUNTS:-}" ] || VXC_PRIVATE_MOUNTS=yes exec unshare --mount "$0" "$@"
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout

disk=$work/disk
data=$disk/data
mkdir "$disk"
truncate -s 320M "$work/image"
{ mkfs.ext4 -q -F "$work/image" && mount -o loop,noatime "$work/image" "$disk"; } ||
    give_up 'a private disk' 'this test needs root and a loop device'
at_exit "umount -l '$disk'"
device=$(mountpoint -d "$disk")
group=/sys/fs/cgroup/blkio/vxc-test-$$
[ -d "${group%/*}" ] || group=/sys/fs/cgroup/vxc-test-$$
mkdir "$group" || give_up 'a cgroup'
at_exit "limit_writes 0; rmdir '$group'"

limit_writes() { # BYTES per second; 0 = no limit
    if [ -e "$group/io.max" ]; then
        echo "$device wbps=${1/#0/max}" >"$group/io.max"
    else
        echo "$device $1" >"$group/blkio.throttle.write_bps_device"
    fi
}

waits_or_proceeds() {
    grep -q 'can still write' "$node_log" || node_said_ready
}

start_waiting() { # NAME COMMAND…
    : >"$node_log"
    "${@:2}" >"$node_log" 2>&1 &
    node=$!
    wait_until "$hang_seconds" waits_or_proceeds
    check "$1 waits and names the segment" grep -q "$data/log/.*can still write" "$node_log"
}

is_writing() {
    [ "$(status_value 'last_index > .durable_index')" = true ]
}

# Fails if the limit has delayed a background write too. The process then exits only after all of its writes.
kill_during_write() {
    vxc -q status --checkpoint >/dev/null # no commit is due afterwards
    { limit_writes 20 && echo "$node" >"$group/cgroup.procs"; } || give_up 'an I/O limit'
    ! "$VXC_BIN/vxc" --timeout 1s map put m unacknowledged v 2>/dev/null || give_up 'the write is delayed'
    local pending=yes
    is_writing && kill -9 "$node" && wait_until 10 process_has_exited "$node" 2>/dev/null || pending=''
    [ -n "$pending" ] || limit_writes 0
    node_kill
    [ -n "$pending" ]
}

for ((attempt = 1; ; attempt++)); do
    PATH=${PREDECESSOR:+${PREDECESSOR%/*}:}$PATH node_start "$data"
    vxc map put m before v || give_up 'a write'
    check 'a dump does not wait for a running node' vxc dump --data "$data"
    kill_during_write && break
    [ "$attempt" -lt 5 ] || give_up 'only the write to the log outlives the node'
done

start_waiting 'a dump' vxc dump --data "$data"
node_stop
equal 'SIGTERM interrupts it' 143 "$node_status"
start_waiting 'an offline snapshot' vxc snapshot save "$work/s.snap" --data "$data"
node_stop
equal 'SIGTERM interrupts it' 143 "$node_status"
start_waiting 'a node' vxcd --data "$data" --port 0
node_stop
equal 'SIGTERM stops it' 0 "$node_status"

start_waiting 'the next node' vxcd --data "$data" --port 0
limit_writes 0
wait_until "$hang_seconds" node_said_ready
check 'it starts when the write has completed' vxc -e "$(cat "$data/endpoint")" map put m after v
node_stop
node_start "$data"
equal 'the acknowledged writes survive a restart' 'v v' "$(vxc map get m before) $(vxc map get m after)"
finish
