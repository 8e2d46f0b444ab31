#!/bin/bash
# A new node occupies little disk space, and grows when it is used.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout

SMALL_KIB=$((16 * 1024))
VALUE_SIZE_MAX=$((16 * 1024 * 1024 - 128 * 1024))

is_small() {
    local allocated apparent
    allocated=$(du -sk "$work/data" | cut -f 1)
    apparent=$(du -sk --apparent-size "$work/data" | cut -f 1)
    echo "$allocated KiB allocated, $apparent KiB apparent"
    ((allocated <= SMALL_KIB && apparent <= SMALL_KIB))
}

node_start "$work/data"
vxc map put m k v --ttl 1h
check 'a new data directory takes at most 16 MiB' is_small
node_stop
node_start "$work/data"
check 'also after a restart' is_small
vxc snapshot save "$work/small.snap"
node_stop
rm -r "$work/data"
vxc snapshot restore "$work/small.snap" --data "$work/data"
node_start "$work/data"
vxc map put m k w
check 'and after a restore' is_small

head -c $VALUE_SIZE_MAX /dev/urandom >"$work/value"
check 'a new node accepts the largest value' vxc map put m large --file "$work/value"
equal 'which waits once for larger segments' 1 "$(status_value write_stalls_total.log_growth)"
node_kill
node_start "$work/data"
equal 'both entries survive a crash' 2 "$(vxc map size m)"
finish
