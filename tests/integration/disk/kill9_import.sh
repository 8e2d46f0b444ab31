#!/bin/bash
# kill -9 during imports of generated records that resemble a package index (package_records.py).
#
# In each round a part of the records is imported into a map of its own while the node is killed at a
# random moment and started again at once, on the same port. After the restart every entry that had
# been acknowledged is there with its value, nothing is there that was not sent, and the maps of the
# rounds before are unchanged. At the end all records are imported, with kills before and after the
# last acknowledgement, and the export equals the input.
#
# KILL9_ROUNDS (default 4), KILL9_RECORDS (default 10000), VXC_TEST_SEED
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout

rounds=${KILL9_ROUNDS:-4}
record_count=${KILL9_RECORDS:-10000}
part_count=$((record_count / 4))
seed=${VXC_TEST_SEED:-1}
RANDOM=$seed
echo "# seed $seed, $rounds rounds"
data=$work/data

python3 "$(dirname "$0")/package_records.py" "$seed" "$record_count" | jq -cS . >"$work/records.jsonl" ||
    give_up 'the records are generated'
ok "$record_count records of $(wc -c <"$work/records.jsonl") bytes are generated"

# lines_of KEYS: the records whose keys are in the file KEYS, sorted.
lines_of() {
    awk -F '"' 'FILENAME == ARGV[1] { wanted[$0]; next } $4 in wanted' "$1" "$2" | sort
}

# acknowledged_are_there MAP ACKED SENT: prints what is wrong.
acknowledged_are_there() {
    map_lines "$1" | sort >"$work/there" || return 1
    lines_of "$2" "$3" >"$work/acknowledged"
    sort "$3" >"$work/sent"
    comm -23 "$work/acknowledged" "$work/there" >"$work/lost"
    comm -13 "$work/sent" "$work/there" >"$work/alien"
    [ ! -s "$work/lost" ] && [ ! -s "$work/alien" ] && return 0
    echo "lost: $(wc -l <"$work/lost"), never sent: $(wc -l <"$work/alien"), such as:"
    head -qn 1 "$work/lost" "$work/alien" | cut -c 1-200
    cp "$work/acknowledged" "$work/there" "${VXC_KEEP:-$work}" 2>/dev/null
    return 1
}

fingerprint() {
    vxc map export "$1" | sha256sum
}

# kill_and_restart: at once, while the dead process may still be going away: a lock or a port that it
# held must not stop the new one. The port stays, as clients expect.
kill_and_restart() {
    local dead=$node killed_ms
    killed_ms=$(now_ms)
    {
        kill -9 "$dead"
        node_try "$data" --port "$port"
        wait "$dead"
    } 2>/dev/null # bash tells of each killed child
    # A node waits one second for the lock. A process killed during a slow flush can hold it longer.
    if [ "$node_status" = 5 ] && [ $(($(now_ms) - killed_ms)) -ge 1000 ]; then
        lock_timeouts=$((lock_timeouts + 1))
        node_try "$data" --port "$port"
    fi
    [ -z "$node_status" ] || give_up "a restart right after kill -9" "exit status $node_status"
    restarts=$((restarts + 1))
}

acked_at_least() {
    [ "$(stat -c %s "$work/acked")" -ge "$1" ]
}

# acked_size RECORDS: the size of the --acked file after a complete import.
acked_size() {
    awk -F '"' '{ size += length($4) + 1 } END { print size }' "$1"
}

# dump_shows TEXT: leaves the output of mdb_dump in $work/dump.
dump_shows() {
    mdb_dump -p -s maps "$data/state" >"$work/dump" && grep -q "$1" "$work/dump"
}

lmdb_has_index() {
    [ "$(status_value lmdb_applied_index)" -ge "$1" ]
}

# check_live_dump SIZE: a new value becomes visible to mdb_dump while the node runs. The measurement
# ends before the dump, which takes seconds for a large state.
check_live_dump() {
    local index put_ms
    index=$(vxc map put live "$1" "visible-in-the-$1-state" -o json | jq -e .index) || give_up 'a value can be put'
    put_ms=$(now_ms)
    wait_until "$hang_seconds" lmdb_has_index "$index"
    measure "kill9_import.$1_state_visible_ms" $(($(now_ms) - put_ms))
    check "mdb_dump shows a new value in the $1 state of a running node" dump_shows "visible-in-the-$1-state"
}

restarts=0 lock_timeouts=0
port=$(free_port)
node_start "$data" --port "$port"

# ---- readable by Debian's tools while the node runs ----
check_live_dump small
check 'mdb_stat reads the state of the running node' mdb_stat -a "$data/state"

# ---- rounds: killed during the import ----
prints=()
cut_short=0
# If this script stalls, the import finishes before the kill. Add rounds until one is interrupted.
for ((round = 1; round <= rounds || (cut_short == 0 && round <= rounds + 40); round++)); do
    map=round$round
    shuf -n "$part_count" --random-source=<(yes "$seed.$round") "$work/records.jsonl" >"$work/part.jsonl"
    whole=$(acked_size "$work/part.jsonl")
    : >"$work/acked"
    vxc map import "$map" "$work/part.jsonl" --acked "$work/acked" >/dev/null 2>"$work/import.err" &
    import=$!
    wait_until "$hang_seconds" acked_at_least $(((RANDOM * 32768 + RANDOM) % whole))
    [ "$(wc -l <"$work/acked")" -ge "$part_count" ] || cut_short=$((cut_short + 1))
    # In every second round the client dies too; else it goes on with the new node.
    [ $((round % 2)) -eq 0 ] || kill -9 "$import" 2>/dev/null
    kill_and_restart
    wait "$import" 2>/dev/null
    acked_count=$(wc -l <"$work/acked")
    check "round $round: all $acked_count acknowledged entries survive kill -9" \
        acknowledged_are_there "$map" "$work/acked" "$work/part.jsonl"
    prints[round]=$(fingerprint "$map")
done
rounds=${#prints[@]}
changed=''
for ((round = 1; round <= rounds; round++)); do
    [ "${prints[round]}" = "$(fingerprint "round$round")" ] || changed="$changed round$round"
done
equal 'the maps of earlier rounds are unchanged after all kills' '' "$changed"
if [ "$cut_short" -gt 0 ]; then
    ok "$cut_short of $rounds kills came before the last acknowledgement"
else
    not_ok 'some kills come before the last acknowledgement, or they prove nothing'
fi

# ---- all records, killed again and again until everything is acknowledged ----
: >"$work/acked"
whole=$(acked_size "$work/records.jsonl")
cp "$work/records.jsonl" "$work/rest.jsonl"
for ((attempt = 1; attempt <= 40; attempt++)); do
    vxc map import packages "$work/rest.jsonl" --acked "$work/acked" >/dev/null 2>"$work/import.err" &
    import=$!
    if [ "$attempt" -le 3 ]; then
        wait_until "$hang_seconds" acked_at_least $(((RANDOM * 32768 + RANDOM) % whole))
        kill_and_restart
    fi
    if wait "$import"; then break; fi
    awk -F '"' 'FILENAME == ARGV[1] { done[$0]; next } !($4 in done)' "$work/acked" "$work/records.jsonl" >"$work/rest.jsonl"
done
check "all $record_count records are acknowledged after $attempt attempts" \
    test "$(sort -u "$work/acked" | wc -l)" -eq "$record_count"
kill_and_restart
export_equals_input() {
    map_lines packages | sort | cmp - <(sort "$work/records.jsonl")
}
check 'the export after kill -9 equals what was acknowledged' export_equals_input
equal 'the size of the map' "$record_count" "$(vxc map size packages)"

# ---- the same with a large state, and the restart itself ----
check_live_dump large
mv "$work/dump" "$work/dump.live"
node_kill
check 'mdb_dump reads the state after kill -9' dump_shows visible-in-the-large-state
check 'its output equals that of the running node' cmp "$work/dump.live" "$work/dump"
package_names() {
    grep -o 'Package: [a-z0-9+.-]*' "$1" | sort -u
}
check 'its output contains every record' cmp <(package_names "$work/records.jsonl") <(package_names "$work/dump")
node_start "$data" --port "$port"
for ((i = 0; i < 10; i++)); do
    kill_and_restart
done
check 'the export is the same after ten more kills' export_equals_input
measure kill9_import.lock_timeout_count "$lock_timeouts"
ok "$restarts restarts right after kill -9; slowest ready in $ready_ms_max ms"
node_stop
equal 'SIGTERM ends the node with status 0' 0 "$node_status"
finish
