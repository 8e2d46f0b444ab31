#!/usr/bin/env bash
# `vxc snapshot save` beside other saves, and across a restart of the node.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout

port=$(free_port)
node_start "$work/data" --port "$port"
vxc -q bench --op map-put --keys 400 --value-size 100000 --count 1 >/dev/null || give_up 'the state is written'

begun() {
    grep -c 'what=snapshot_begin' "$node_log"
}

savers=()
for i in 1 2 3 4 5 6; do
    vxc -q snapshot save --compression none "$work/$i.snap" &
    savers+=($!)
done
for i in 1 2 3 4 5 6; do
    check "save $i of six at once succeeds" wait "${savers[i - 1]}"
done
equal 'the node has queued them, and refused none' 6 "$(begun)"

# interrupted_save ARGUMENT: the node restarts while the save is stopped in the middle. Sets `status`.
interrupted_save() {
    local saver ready
    for _ in 1 2 3 4 5; do # if this script stalls, the save completes first
        ready=$(grep -c snapshot_ready "$node_log")
        vxc snapshot save --compression none "$1" >"$work/out" 2>"$work/err" &
        saver=$!
        until has_written "$saver" || process_has_exited "$saver"; do :; done
        kill -STOP "$saver"
        [ "$(grep -c snapshot_ready "$node_log")" != "$ready" ] || break
        kill -CONT "$saver"
        wait "$saver"
    done
    node_kill
    node_start "$work/data" --port "$port"
    kill -CONT "$saver"
    status=0
    wait "$saver" || status=$?
}

# Over a megabyte, without starting a process.
has_written() {
    local name bytes
    while read -r name bytes; do
        [ "$name" != wchar: ] || [ "$bytes" -lt 1000000 ] || return 0
    done 2>/dev/null <"/proc/$1/io"
    return 1
}

interrupted_save "$work/again.snap"
equal 'a save to a file outlasts a restart of the node' 0 "$status"
check 'by starting again' grep 'starting the snapshot again' "$work/err"
check 'the file is valid' vxc snapshot verify "$work/again.snap"

interrupted_save -
equal 'a save to a stream cannot' 5 "$status"
check 'and reports that its output is incomplete' grep 'standard output is incomplete' "$work/err"
finish
