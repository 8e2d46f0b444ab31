#!/bin/bash
# A node refuses a full or read-only disk with one clear message. Needs root, to mount a tmpfs.
# shellcheck source=helper.bash
. "$(dirname "$0")/helper.bash"

data=$work/data
node_start "$data"
vxc map put m k v || give_up "a value can be put"
node_stop

if mkdir "$work/small" && mount -t tmpfs -o size=6m none "$work/small"; then
    at_exit "umount '$work/small' 2>/dev/null"
    refused 5 'a full disk' "$work/small.*(space|full)|(space|full).*$work/small" \
        vxcd --data "$work/small/data"
    umount "$work/small"
else
    not_ok 'a full disk' 'cannot mount a tmpfs: this test needs root'
fi
if mkdir "$work/ro" && mount -t tmpfs -o size=512m none "$work/ro"; then
    at_exit "umount '$work/ro' 2>/dev/null"
    cp -a --sparse=always "$data" "$work/ro/data"
    mount -o remount,ro "$work/ro"
    refused 5 'a read-only disk' "$work/ro/data.*[Rr]ead-only|[Rr]ead-only.*$work/ro/data" \
        vxcd --data "$work/ro/data"
    umount "$work/ro"
else
    not_ok 'a read-only disk' 'cannot mount a tmpfs: this test needs root'
fi
finish
