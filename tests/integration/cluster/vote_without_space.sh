#!/bin/bash
# A member that has no space to store a vote: its file system writes what is overwritten somewhere else (XFS
# after a copy by reference, btrfs after a snapshot, ZFS). It says so, answers, ends when told to, and votes once
# there is room.
if [ "${1-}" != inside ]; then # concurrent tests must not inherit the mount
    exec unshare --mount -- "$0" inside
fi
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck source=../../cluster/patient.sh
. "$(dirname "$0")/../../cluster/patient.sh"

VOLUME_MIB=640
disk=$work/disk
mkdir "$disk"
truncate -s ${VOLUME_MIB}M "$work/image"
if ! mkfs.xfs -q -m reflink=1 "$work/image" >"$work/mkfs" 2>&1 || ! mount -o loop "$work/image" "$disk" 2>>"$work/mkfs"; then
    give_up 'a volume with XFS' 'this test needs root, loop devices and xfsprogs' "$(cat "$work/mkfs")"
fi
at_exit "umount '$disk' 2>/dev/null"
mkdir "$disk/data"
ln -s "$disk/data" "$work/3"

# Members 1 and 2 outlive the election, so that the primary is one of them.
members_begin 3
[ "$primary" != 3 ] || vxc member transfer 1 || give_up 'member 1 becomes the primary'
eventually members_find_primary
equal 'another member is the primary' true "$([ "$primary" != 3 ] && echo true)"
vxc map put kept first value || give_up 'a value can be put'
eventually members_agree || give_up 'all members have it'

# Pause the member while the disk fills. Otherwise it deletes a log segment as soon as space is low,
# and the file system may free those blocks only after the last write below.
kill -STOP "${member_pids[3]}"
sync -f "$disk"
cp -r --reflink=always "$disk/data" "$disk/copy"
fallocate -l $(($(df --output=avail -B 1M "$disk" | tail -n 1) - 1))M "$disk/balloon"
dd if=/dev/zero of="$disk/rest" bs=4k status=none 2>/dev/null
kill -CONT "${member_pids[3]}"
member_kill "$primary"

# Two of three are left, and one of them cannot vote.
says_full() {
    member_said ' disk_full ' 3
}
check 'its log says that the disk is full' eventually says_full
check 'it answers' eventually member_reports 3 trouble 'no space'
check 'there is no primary without its vote' eval '! members_find_primary'
member_stop 3
equal 'it ends when told to' 0 "$member_status"

member_start 3
says_why() {
    grep -qi '^vxcd: .*no space' "$work/3.log"
}
check 'a start without room ends with the reason' eventually says_why
member_kill 3
rm "$disk/balloon" "$disk/rest"
member_start 3
check 'it votes when there is room' members_elect
equal 'and nothing is lost' value "$(vxc map get kept first)"
member_kill 3 # it uses the volume
finish
