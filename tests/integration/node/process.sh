#!/bin/bash
# vxcd as a process among others: whatever its parent hands down, whoever reads its log, and whichever signal
# comes, it serves, and SIGTERM stops it with status 0.
# shellcheck source=helper.bash
. "$(dirname "$0")/helper.bash"

# ---- a node whose standard streams the test decides on ----

port=$(free_port) # reserved: a stale endpoint file must not lead to another test's node
pid='' # of it
at_exit end_program

# shellcheck disable=SC2317 # called at the end of the test too
end_program() {
    [ -z "$pid" ] || { kill -9 "$pid" && wait "$pid"; } 2>/dev/null
    pid=''
}

answers() {
    [ -s "$1/endpoint" ] && vxc -q -e "$(cat "$1/endpoint")" --timeout 5s map put m k v >/dev/null 2>&1
}

is_gone() {
    ! kill -0 "$pid" 2>/dev/null
}

# works NAME DATA: it takes a write and stops cleanly; it was just started as $pid.
works() {
    local status=0
    if ! wait_until "$hang_seconds" answers "$2"; then
        not_ok "$1" "it does not answer"
        end_program
        return
    fi
    kill -TERM "$pid"
    if ! wait_until "$hang_seconds" is_gone; then
        not_ok "$1" "SIGTERM does not end it"
        end_program
        return
    fi
    wait "$pid" 2>/dev/null || status=$?
    pid=''
    equal "$1" 0 "$status"
}

# ---- closed streams: their numbers are nothing else's ----

for closed in 0 1 2 01 12 012; do
    (
        [[ $closed != *0* ]] || exec 0<&-
        [[ $closed != *1* ]] || exec 1>&-
        [[ $closed != *2* ]] || exec 2>&-
        exec vxcd --data "$work/closed" --port "$port"
    ) >"$work/log" 2>&1 &
    pid=$!
    works "streams $closed are closed" "$work/closed"
done
node_start "$work/closed" --port "$port"
equal 'nothing was printed into its data' v "$(vxc map get m k)"

# ---- signals ----

log_says() {
    grep -q -- "$1" "$node_log"
}

for signal in HUP USR1 USR2; do
    kill "-$signal" "$node"
    check "SIG$signal is logged" wait_until "$hang_seconds" log_says "signal=SIG$signal"
done
check 'and the node goes on' vxc map put m k v
node_stop
equal 'SIGTERM ends it' 0 "$node_status"

env --ignore-signal --block-signal vxcd --data "$work/blocked" --port "$port" >"$work/log" 2>&1 &
pid=$!
works 'a parent that blocks and ignores all signals' "$work/blocked"

# ---- process 1, which gets only signals that it waits for; a file that nobody writes makes its start long ----

child_of() {
    read -r init <"/proc/$1/task/$1/children" # fails: the line has no newline
    [ -n "$init" ]
}

is_waiting() { # its second start is over, and it opens the file
    [ "$(cat "/proc/$init/comm" 2>/dev/null)" = vxcd ] && grep -q vxcd-signals /proc/"$init"/task/*/comm
}

mkfifo "$work/endless"
if unshare --pid --fork true 2>/dev/null; then
    unshare --pid --fork --kill-child vxcd --config "$work/endless" >"$work/log" 2>&1 &
    pid=$! init=''
    wait_until "$hang_seconds" child_of "$pid"
    wait_until "$hang_seconds" is_waiting
    kill -TERM "$init"
    check 'SIGTERM ends process 1 during its start' wait_until "$hang_seconds" is_gone
    status=0
    wait "$pid" 2>/dev/null || status=$?
    pid=''
    equal 'which is no failure' 0 "$status"
else
    not_ok 'SIGTERM ends process 1 during its start' 'cannot make a namespace: this test needs root'
fi

# ---- a loader that takes GLIBC_TUNABLES away ----

check 'no tunables, and no endless start' \
    env LD_PRELOAD=forget_tunables.so timeout -k 1 "$hang_seconds" vxcd --version
check 'started by naming the loader' timeout -k 1 "$hang_seconds" "$(ldd "$VXC_BIN/vxcd" | grep -o '/[^ ]*ld-linux[^ ]*')" \
    "$VXC_BIN/vxcd" --version

# ---- a log that nobody reads ----

mkfifo "$work/fifo"
exec {reader}<>"$work/fifo"
head -c 65000 /dev/zero >&"$reader" # no room for a page more
vxcd --data "$work/unread" --port "$port" --log-level debug >"$work/fifo" 2>&1 &
pid=$!
wait_until "$hang_seconds" answers "$work/unread"
VERTX_CLUSTER_ENDPOINTS=$(cat "$work/unread/endpoint")
export VERTX_CLUSTER_ENDPOINTS
check 'it serves while nobody reads its log' vxc -q bench --op map-put --count 2000 --keys 100
for i in {1..20}; do
    vxc -q ping >/dev/null || break # a line each
done
equal 'and goes on doing so' 20 "$i"
timeout "$hang_seconds" cat <&"$reader" >"$work/read" &
cat=$!
check 'who reads it later finds the first line' wait_until "$hang_seconds" grep -qa 'ready in' "$work/read"
works 'and then it stops' "$work/unread"
kill "$cat" 2>/dev/null
exec {reader}<&-

mkfifo "$work/stuck"
exec {reader}<>"$work/stuck"
head -c 65000 /dev/zero >&"$reader"
vxcd --data "$work/unread" --port "$port" >"$work/stuck" 2>&1 &
pid=$!
works 'it stops while nobody reads its log' "$work/unread"
exec {reader}<&-

vxcd --data "$work/full" --port "$port" >/dev/full 2>&1 &
pid=$!
works 'the disk of its log is full' "$work/full"

# ---- the calendar jumps by ten years, there and back: only time that has passed counts ----

echo 0 >"$work/clock"
VXC_NODE_WRAPPER="env LD_PRELOAD=jump_clock.so JUMP_CLOCK=$work/clock" \
    node_start "$work/jumps"
vxc -q map put m long v --ttl 10m
vxc -q lock run held --lease 10m -- sleep 600 &
holder=$!
at_exit "kill $holder 2>/dev/null"
is_held() {
    vxc lock info held 2>/dev/null | grep -q yes
}
has_ended() {
    ! vxc -q map contains m short >/dev/null
}
jumped() {
    log_says "^$(date -u -d "$1" +%Y)-.*signal=SIGUSR1"
}
check 'a lock is taken' wait_until "$hang_seconds" is_held
for jump in 315360000 -315360000 0; do
    echo "$jump" >"$work/clock"
    kill -USR1 "$node" # a line of the log, with the time
    wait_until "$hang_seconds" jumped "$jump seconds" || not_ok "the clock jumps by $jump s"
    vxc -q map put m short v --ttl 500ms
    check "$jump s: an entry ends in its time" wait_until "$hang_seconds" has_ended
    check "$jump s: another one does not end early" vxc -q map contains m long
    check "$jump s: nor does a lock" is_held
done
kill "$holder"
wait "$holder" 2>/dev/null
node_stop

# ---- clients have taken all connections ----

node_start "$work/busy" --connections-max 3
watchers=()
# shellcheck disable=SC2317 # called at the end of the test too
end_watchers() {
    local watcher
    for watcher in "${watchers[@]}"; do { kill "$watcher" && wait "$watcher"; } 2>/dev/null; done
    watchers=()
}
at_exit end_watchers
for _ in 1 2 3; do
    vxc -q watch map m >/dev/null 2>&1 &
    watchers+=($!)
done
sessions() {
    [ "$(vxc -q session list 2>/dev/null | wc -l)" -eq 3 ]
}
check 'an operator sees who has them' wait_until "$hang_seconds" sessions
check 'and the status' vxc -q status
is_busy() {
    vxc -q --timeout 500ms map get m k
    [ $? -eq 5 ]
}
check 'others are told that the node is busy' wait_until "$hang_seconds" is_busy
end_watchers
check 'and served when there is room' vxc -q map put m k v
node_stop

# ---- writes without a session while the node is stopped ----

node_start "$work/writes" --port "$port"
stop_client "$VERTX_CLUSTER_ENDPOINTS" "$work/enough" >"$work/outcome" &
client=$!
at_exit "kill $client 2>/dev/null"
counted() {
    [ "$(vxc -q counter get c 2>/dev/null || echo 0)" -gt "$1" ]
}
for round in 1 2 3 4 5; do
    wait_until "$hang_seconds" counted "$(vxc -q counter get c 2>/dev/null || echo 0)"
    kill -TERM "$node" # and once more, as those do who signal the process and then its group
    node_stop
    [ "$node_status" -eq 0 ] || not_ok "stop $round" "status $node_status"
    node_start "$work/writes" --port "$port"
done
: >"$work/enough"
wait "$client"
read -r took refused unknown <"$work/outcome"
equal 'the outcome of every write is known' '0 0' "$refused $unknown"
equal 'and true' "$took" "$(vxc counter get c)"
node_stop
finish
