#!/bin/bash
# A full disk whose file system writes what is overwritten somewhere else: btrfs, also after a snapshot and below a
# container's overlay, and XFS after a copy by reference. What was reserved is of no use then. The node refuses, lives, and goes on when there is room.

# Keep the mounts private: a copy in another test's mount namespace would outlive umount.
[ -n "${VXC_PRIVATE_MOUNTS:-}" ] || VXC_PRIVATE_MOUNTS=yes exec unshare --mount "$0" "$@"
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout

VOLUME_MIB=640
awk 'BEGIN { for (i = 0; i < 32; i++) printf "{\"key\":\"%03d\",\"value\":\"%01000000d\"}\n", i, i }' >"$work/block.jsonl"

make_volume() { # FILESYSTEM: mounted at $disk
    local make=(mkfs.btrfs -q)
    [ "$1" != xfs ] || make=(mkfs.xfs -q -m reflink=1)
    disk=$work/$1
    mkdir -p "$disk"
    rm -f "$work/image"
    truncate -s ${VOLUME_MIB}M "$work/image"
    if ! "${make[@]}" "$work/image" >"$work/mkfs" 2>&1 || ! mount -o loop "$work/image" "$disk" 2>>"$work/mkfs"; then
        give_up "a volume with $1" "this test needs root, loop devices, btrfs-progs and xfsprogs" "$(cat "$work/mkfs")"
    fi
    at_exit "umount '$disk' 2>/dev/null"
    place=$disk
    if [ "$1" = btrfs-overlay ]; then # as a container has its own files
        mkdir "$disk/lower" "$disk/upper" "$disk/work" "$work/overlay"
        place=$work/overlay
        mount -t overlay -o "lowerdir=$disk/lower,upperdir=$disk/upper,workdir=$disk/work" none "$place" ||
            give_up 'an overlay on btrfs'
        at_exit "umount '$place' 2>/dev/null"
    fi
}

share_blocks() { # FILESYSTEM: from now on no block of the node is its own
    case $1 in
    btrfs-snapshot) btrfs -q subvolume snapshot "$disk" "$disk/snapshot" ;;
    xfs) cp -r --reflink=always "$disk/data" "$disk/copy" ;;
    esac
}

fill_up() { # to the last block, but for what the node gets to first
    fallocate -l $(($(df --output=avail -B 1M "$disk" | tail -n 1) - 60))M "$disk/balloon"
    vxc --timeout 2s map import bulk "$work/block.jsonl" --acked "$work/acked" >/dev/null 2>&1
    dd if=/dev/urandom of="$disk/rest" bs=64k status=none 2>/dev/null
}

is_refused() {
    vxc --timeout 2s map put m large --file "$work/large" >"$work/out" 2>&1
    [ $? = 5 ]
}

accepts_writes() {
    vxc map put kept second "after the flood" >/dev/null 2>&1
}

head -c 2000000 /dev/urandom >"$work/large"
for filesystem in btrfs btrfs-snapshot btrfs-overlay xfs; do
    make_volume $filesystem
    node_start "$place/data"
    vxc map put kept first value || give_up "$filesystem: a value can be put"
    sync -f "$disk"
    share_blocks $filesystem
    rm -f "$work/acked"
    fill_up
    check "$filesystem: a write is refused with status 5" wait_until "$hang_seconds" is_refused
    check "$filesystem: the node lives" kill -0 "$node"
    equal "$filesystem: it answers reads" value "$(vxc map get kept first)"
    check "$filesystem: its log says that the disk is full" wait_until "$hang_seconds" grep -q ' disk_full ' "$node_log"
    rm "$disk/balloon" "$disk/rest"
    check "$filesystem: writes go on when there is room again" wait_until "$hang_seconds" accepts_writes
    node_kill
    node_start "$place/data"
    vxc map export bulk 2>/dev/null | cut -d '"' -f 4 | sort >"$work/there"
    touch "$work/acked"
    equal "$filesystem: all that was acknowledged is there after kill -9" '' \
        "$(sort "$work/acked" | comm -23 - "$work/there")"
    node_stop
    [ "$place" = "$disk" ] || umount "$place"
    umount "$disk"
done
finish
