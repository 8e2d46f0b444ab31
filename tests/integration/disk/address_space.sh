#!/usr/bin/env bash
# Under ulimit -v, LMDB's map is small. A state that fills it behaves like one on a full disk.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout

VXC_NODE_WRAPPER="env MALLOC_ARENA_MAX=1 prlimit --as=$((480 << 20))" node_start "$work/data" --memory 64M
awk 'BEGIN { for (i = 0; i < 200; i++) printf "{\"key\":\"%03d\",\"value\":\"%0100000d\"}\n", i, i }' >"$work/block"
status=0
for ((i = 0; i < 20 && status == 0; i++)); do
    vxc map import "block$i" "$work/block" >/dev/null 2>&1 || status=$?
done
equal 'a write that does not fit is rejected' 5 "$status"
check 'the log names the cause' wait_until "$hang_seconds" grep -q 'disk_full .*address space' "$node_log"
for i in 0 1 2; do
    check "block$i is deleted" vxc map clear "block$i" --yes
done
check 'writes are then accepted again' wait_until "$hang_seconds" vxc map import again "$work/block"
node_stop
finish
