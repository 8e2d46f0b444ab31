#!/bin/bash
# What a state needs no more goes back to the disk, while the node runs and at a start, and nothing
# else goes with it.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout

data=$work/data
awk 'BEGIN { for (i = 0; i < 1500; i++) printf "{\"key\":\"%04d\",\"value\":\"%0100000d\"}\n", i, i }' \
    >"$work/large.jsonl"
seq 5000 | awk '{ printf "{\"key\":\"%05d\",\"value\":\"%d\"}\n", $1, $1 }' >"$work/small.jsonl"

store() { # MEMBER
    vxc status -o json | jq ".store.$1"
}
holds_much() {
    [ "$(store file_bytes)" -gt 150000000 ]
}
is_small() {
    [ "$(stat -c %s "$data/state/data.mdb")" -lt 5000000 ]
}
was_compacted() {
    [ "$(store compactions_total)" = 1 ]
}
compactions_told() { # TIMES
    [ "$(grep -c ' state_compacted ' "$node_log")" = "$1" ]
}

node_start "$data"
check 'small entries are put' vxc map import small "$work/small.jsonl"
check 'large entries are put' vxc map import large "$work/large.jsonl"
check 'the state has grown' wait_until "$hang_seconds" holds_much
check 'the large ones are removed' vxc map clear large --yes
check 'the file becomes small while the node runs' wait_until "$hang_seconds" is_small
check 'its status says so' wait_until "$hang_seconds" was_compacted
check 'the log says so once' wait_until "$hang_seconds" compactions_told 1
check 'little is free in it' test "$(store free_bytes)" -lt 5000000
check 'writes go on' vxc map put small 00001 again

node_kill
node_start "$data"
vxc map export small | sort >"$work/there"
{
    echo '{"key":"00001","value":"again"}'
    sed 1d "$work/small.jsonl"
} | sort >"$work/expected"
check 'all else is there after kill -9' cmp "$work/expected" "$work/there"

# Killed before it could do so, the next start does.
vxc map import large "$work/large.jsonl" >/dev/null || not_ok 'large entries are put again'
check 'the state has grown again' wait_until "$hang_seconds" holds_much
vxc map clear large --yes >/dev/null || not_ok 'and removed'
node_kill
node_start "$data"
check 'the file becomes small again' wait_until "$hang_seconds" is_small
vxc map export small | sort >"$work/there"
check 'all else is there' cmp "$work/expected" "$work/there"
check 'nothing half is left' test ! -e "$data/state/compact.part"
check 'others read the state' mdb_stat -a "$data/state"
node_stop
finish
