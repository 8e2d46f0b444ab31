#!/usr/bin/env bash
# Nodes on small disks that are filled by their own data or by another program: deletes, revocations,
# commits and restarts succeed, and writes are accepted again without a restart.
# DISK_RESERVE_MIB sets the size of the disks, DISK_RESERVE_ONLY=regexp selects checks.

# Keep the mounts private: a copy in another test's mount namespace would outlive umount.
[ -n "${VXC_PRIVATE_MOUNTS:-}" ] || VXC_PRIVATE_MOUNTS=yes exec unshare --mount "$0" "$@"
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
python3 "$(dirname "$0")/disk_reserve.py" "$VXC_BIN/vxcd" "$work"
