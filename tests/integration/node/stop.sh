#!/bin/bash
# A node that is told to stop, stops: at the second signal, or when its shutdown has made no progress for 50 s, which
# hurry_stop.so shortens to 5 s. A slow shutdown completes. The nodes run at the same time to share the wait.
# shellcheck source=helper.bash
. "$(dirname "$0")/helper.bash"

declare -A pids
at_exit end_nodes

# shellcheck disable=SC2317 # called at the end of the test
end_nodes() {
    local pid
    for pid in "${pids[@]}"; do { kill -9 "$pid" && wait "$pid"; } 2>/dev/null; done
}

# start NAME PRELOADED [OPTION…]: a node with one entry. The files NAME.loop, .flush and .slow cause its faults.
start() {
    node_log=$work/$1.log
    LD_PRELOAD="stand_still.so stall_state.so $2" STAND_STILL=$work/$1.loop STALL_STATE=$work/$1 \
        node_start "$work/$1" "${@:3}"
    pids[$1]=$node node=''
    vxc -q map put m k v
}

# shellcheck disable=SC2317 # called by wait_until
is_unresponsive() {
    ! vxc -q --timeout 200ms ping >/dev/null 2>&1
}

hang_loop() {
    touch "$work/$1.loop"
    wait_until "$hang_seconds" is_unresponsive || give_up "the event loop of $1 hangs"
}

# shellcheck disable=SC2317 # called by wait_until
exits_at_a_signal() {
    kill -TERM "${pids[$1]}" 2>/dev/null
    process_has_exited "${pids[$1]}"
}

# ends NAME DESCRIPTION STATUS [PATTERN]: the pattern matches a line of its log.
ends() {
    local status=0
    wait_until "$hang_seconds" process_has_exited "${pids[$1]}" || give_up "$2" "$(tail -n 5 "$work/$1.log")"
    wait "${pids[$1]}" || status=$?
    unset "pids[$1]"
    equal "$2" "$3" "$status"
    [ $# -lt 4 ] || check 'and logs why' grep -q "$4" "$work/$1.log"
}

# ---- one signal ----

start slow hurry_stop.so
touch "$work/slow.slow"
head -c 8000000 /dev/zero | vxc -q map put m large -
kill -TERM "${pids[slow]}"

start disk hurry_stop.so
touch "$work/disk.flush"
vxc -q map put m last acknowledged
kill -TERM "${pids[disk]}"

start loop hurry_stop.so
hang_loop loop
kill -TERM "${pids[loop]}"

touch "$work/owners"
start_owner "$work/owners" 0
start orphan hurry_stop.so --owner-lock "$work/owners"
hang_loop orphan
{ kill -9 "$owner" && wait "$owner"; } 2>/dev/null

# ---- a second signal, with the watchdog's real limit ----

start twice ''
hang_loop twice
wait_until "$hang_seconds" exits_at_a_signal twice
ends twice 'a second signal ends a node whose event loop hangs' 0 'stopped .*signal=SIGTERM during=shutdown'

start closing ''
touch "$work/closing.flush"
vxc -q map put m k w
wait_until "$hang_seconds" exits_at_a_signal closing
ends closing 'and one whose disk hangs' 0 'stopped .*during=shutdown'

# A FIFO in the place of the configuration file blocks the reload, as a hung disk does.
echo '# defaults' >"$work/vxcd.conf"
start reloading '' --config "$work/vxcd.conf"
rm "$work/vxcd.conf" && mkfifo "$work/vxcd.conf"
kill -HUP "${pids[reloading]}"
wait_until "$hang_seconds" grep -q SIGHUP "$node_log"
kill -TERM "${pids[reloading]}"
ends reloading 'a reload that hangs does not prevent a shutdown' 0
check 'which is clean' test -e "$work/reloading/clean"

# ---- the outcome of one signal ----

ends loop 'a node whose event loop hangs exits' 70 'shutdown_stalled .*during=event_loop'
ends orphan 'also when its owners are gone' 70
ends disk 'a node whose disk hangs exits' 70 'shutdown_stalled .*during=close'
node_start "$work/disk"
equal 'and has lost no write' acknowledged "$(vxc map get m last)"
node_stop

check 'a slow shutdown outlasts those' kill -0 "${pids[slow]}"
rm "$work/slow.slow"
ends slow 'and completes' 0
check 'cleanly' test -e "$work/slow/clean"
finish
