#!/bin/bash
# After a rollback on a full disk, release 0.2.0, which needs log segments of the full size, can still delete data in a
# directory that this build created.
[ -n "${VXC_PRIVATE_MOUNTS:-}" ] || VXC_PRIVATE_MOUNTS=yes exec unshare --mount "$0" "$@"
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout

KEYS=600 # deleted one at a time, they take more log than a small segment holds
SEGMENT_MIB=24

read -r commit _ format _ < <(releases | grep ' 0[.]2[.]0$')
programs=$repository/build/releases/$commit/programs
[ -x "$programs/vxcd" ] || give_up "the release is built in $programs"

disk=$work/disk
data=$disk/data
mkdir "$disk"
mount -t tmpfs -o size=$((16 * SEGMENT_MIB))m none "$disk" || give_up 'a small disk' 'this test needs root'
at_exit "umount '$disk'"

has_two_full_segments() {
    [ "$(find "$data/log" -type f -size "$SEGMENT_MIB"M | wc -l)" -ge 2 ]
}

remove_keys() {
    local key
    for key in $(seq "$KEYS"); do vxc map remove m "$key" >/dev/null || return; done
}

roll_back() { # DIRECTORY
    check "$1 gets segments of the full size" wait_until "$hang_seconds" has_two_full_segments
    node_stop
    cat /dev/zero >"$disk/balloon" 2>/dev/null
    PATH=$programs:$PATH node_start "$data"
    cat /dev/zero >>"$disk/balloon" 2>/dev/null
    check 'the release deletes all keys on the full disk' remove_keys
    check 'and keeps both segments' has_two_full_segments
    node_stop
    rm -r "$data" "$disk/balloon"
}

node_start "$data" --state-format "$format"
seq "$KEYS" | jq -Rc '{key: ., value: "v"}' | vxc -q map import m - || give_up 'an import'
vxc -q snapshot save "$work/held.snap"
roll_back 'a new directory'

vxc -q snapshot restore "$work/held.snap" --data "$data"
node_start "$data" --state-format "$format"
roll_back 'a restored directory'
finish
