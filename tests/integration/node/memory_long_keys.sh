#!/bin/bash
# A node stays within 1.1 times --memory during a snapshot, although the keys that bound its scattered leaf pages would
# take more memory than that.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/memory.sh
. "$(dirname "$0")/../../lib/memory.sh"

MEMORY_MIB=64
ENTRIES=300000 # at most two per leaf page

# Keys of 480 bytes, in an order that scatters the pages.
entries() {
    awk -v count=$ENTRIES 'BEGIN {
        for (i = 0; i < count; i++) printf "{\"key\":\"s:%0480d\",\"value\":\"s:%01000d\"}\n", i * 7919 % count, i
    }'
}

node_start "$work/data"
entries | vxc -q --timeout "${hang_seconds}s" map import m - >/dev/null || give_up 'the entries are imported'
node_stop

node_start "$work/data" --memory "${MEMORY_MIB}M"
check_within_memory 'a snapshot' $MEMORY_MIB "$node" vxc -q --timeout "${hang_seconds}s" snapshot save "$work/snapshot"
finish
