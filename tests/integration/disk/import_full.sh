#!/usr/bin/env bash
# import --replace on a full disk: it removes nothing unless that frees enough space. Needs root, for a tmpfs.

# Keep the mounts private: a copy in another test's mount namespace would outlive umount.
[ -n "${VXC_PRIVATE_MOUNTS:-}" ] || VXC_PRIVATE_MOUNTS=yes exec unshare --mount "$0" "$@"
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout

# entries COUNT: of 100 kB each.
entries() {
    awk -v count="$1" 'BEGIN { for (i = 0; i < count; i++) printf "{\"key\":\"%d\",\"value\":\"%0100000d\"}\n", i, i }'
}

# is_refused MAP COUNT
is_refused() {
    local size
    size=$(vxc map size "$1")
    entries "$2" | vxc map import "$1" - --replace --yes 2>"$work/err"
    grep 'does not fit.*disk space' "$work/err" && [ "$(vxc map size "$1")" = "$size" ]
}

# The node deletes old log segments once the disk is full, so the last fill must come after that.
fill() {
    local segments=("$disk"/data/log/*.log)
    cat /dev/zero >>"$disk/balloon" 2>/dev/null
    [ "${#segments[@]}" = 1 ] && [ "$(status_value disk_headroom_bytes)" = 0 ]
}

disk=$work/disk
mkdir "$disk"
mount -t tmpfs -o size=400m none "$disk" || give_up 'a small disk' 'cannot mount a tmpfs: this test needs root'
at_exit "umount '$disk' 2>/dev/null"
node_start "$disk/data"
entries 5 | vxc -q map import small - || give_up 'a small map is written'
entries 100 | vxc -q map import medium - || give_up 'a medium map is written'
entries 800 | vxc -q map import large - || give_up 'a large map is written'
vxc -q status --checkpoint >/dev/null
wait_until "$hang_seconds" fill || give_up 'the disk is full'

check 'a larger replacement is refused' is_refused medium 150
check 'so is one that frees too little for writes to resume' is_refused small 5
check 'or no more than the Raft log claims' is_refused medium 5
check 'one that frees enough succeeds' vxc map import large - --replace --yes < <(entries 5)
finish
