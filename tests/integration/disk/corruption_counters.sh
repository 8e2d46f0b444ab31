#!/bin/bash
# Corruption of the vote, the log, a snapshot and the state is counted, and the counters survive restarts.
# (A member that repairs its state from a peer: cluster/repair.sh.)
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout
data=$work/data

counters() { # state, log, snapshot
    status_value 'corruption | "\(.state_total) \(.log_total) \(.snapshot_total)"'
}

flip() { # FILE OFFSET|TEXT: inverts the byte at the offset, or the last byte of each occurrence of the text
    python3 - "$@" <<'PY'
import re
import sys
place = sys.argv[2].encode()
with open(sys.argv[1], "r+b", buffering=0) as file:
    data = file.read()
    for at in [int(place)] if place.isdigit() else [found.end() - 1 for found in re.finditer(place, data)]:
        file.seek(at)
        file.write(bytes([data[at] ^ 0xFF]))
PY
}

is_committed() {
    [ "$(status_value 'lmdb_applied_index == .applied_index')" = true ]
}

node_start "$data"
vxc -q map put m k a-value-to-corrupt
node_kill
node_start "$data"
equal 'a crash is not corruption' '0 0 0' "$(counters)"
node_stop

flip "$data/vote/vote-a" 20
flip "$data/log/base-b" 20
node_start "$data"
equal 'repaired copies of the vote and the base record are counted' '0 2 0' "$(counters)"
node_stop

flip "$data/vote/vote-a" 20
flip "$data/vote/vote-b" 20
node_try "$data"
equal 'without a valid vote the node does not start' 6 "$node_status"
flip "$data/vote/vote-a" 20
flip "$data/vote/vote-b" 20
node_start "$data"
equal 'the failed start is counted' '0 3 0' "$(counters)"

wait_until "$hang_seconds" is_committed || give_up 'the state is committed'
cp "$data/state/data.mdb" "$work/good.mdb"
flip "$data/state/data.mdb" a-value-to-corrupt
check 'a snapshot of a corrupt state fails' eval "! vxc snapshot save '$work/bad.snap'"
equal 'and is counted' '0 3 1' "$(counters)"
node_kill
node_try "$data"
equal 'with a corrupt state a single node does not start' 6 "$node_status"

cp "$work/good.mdb" "$data/state/data.mdb"
port=$(free_port)
node_start "$data" --admin "127.0.0.1:$port"
equal 'the state is counted once' '1 3 1' "$(counters)"
scrape() {
    curl -fsS -o "$work/metrics" "http://127.0.0.1:$port/metrics" && grep -qx 'vxc_up 1' "$work/metrics"
}
check 'the node serves metrics' wait_until "$hang_seconds" scrape
check 'with the counters' grep -x 'vxc_corruption_log_total 3' "$work/metrics"
check 'and the time' grep '^vxc_corruption_last_timestamp_seconds [1-9]' "$work/metrics"
node_stop

echo nonsense >"$data/corruption"
node_start "$data"
equal 'an invalid file resets the counters' '0 0 0' "$(counters)"
node_stop

mkdir "$work/backups"
node_start "$data" --backup "$work/backups" --backup-every 1s --backup-keep 2
corrupts_a_backup() { # the newest, so that retention verifies it before it expires an older one
    local newest
    kill -STOP "$node" # or retention could remove the file first
    newest=$(find "$work/backups" -name '*.snap' | sort | tail -n 1)
    [ -z "$newest" ] || [ "$newest" = "${corrupted-}" ] || flip "$newest" $(($(stat -c %s "$newest") / 2))
    kill -CONT "$node"
    corrupted=$newest
    [ "$(status_value corruption.snapshot_total)" -gt 0 ]
}
check 'a corrupt scheduled backup is counted' wait_until "$hang_seconds" corrupts_a_backup
node_stop
finish
