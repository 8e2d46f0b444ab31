#!/bin/bash
# Three members, vxc and an embedded node work in one gVisor sandbox, with their data on the host's file system. Copying
# a state passes addresses in its map to write(), which fails there if the map is large. Needs root.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$repository/tests/lib/cluster.sh"
# shellcheck source=../../lib/life_cycle.sh
. "$repository/tests/lib/life_cycle.sh"

if [ "${1:-}" != inside ]; then
    TMPDIR=$work timeout 800 unshare --mount --net runsc --root="$work/sandboxes" --network=none --ignore-cgroups \
        'do' -force-overlay=false "$(command -v env)" "PATH=$PATH" "VXC_BIN=$VXC_BIN" "TMPDIR=$work" \
        "$repository/tests/integration/install/gvisor.sh" inside 2>&1 </dev/null | cat ||
        not_ok 'the test in the sandbox passes'
    finish
fi

life_cycle
stops 1 2 3
unset "${!VERTX_CLUSTER_@}"

node_start "$work/alone"
check 'a single node gets large values' vxc map import large "$work/large.jsonl"
node_stop
check 'vxc dumps its state' vxc dump --data "$work/alone"
check 'and saves a snapshot of it' vxc snapshot save "$work/offline.snap" --data "$work/alone"
check 'and restores that' vxc snapshot restore "$work/offline.snap" --data "$work/restored"
check 'an embedded node saves a snapshot of it' example_node_snapshot "$work/alone"
finish
