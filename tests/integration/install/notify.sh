#!/bin/bash
# What a service manager hears of a node, over a socket of this test's own: that it is ready, which role it
# has, that it reloads and stops. The watchdog is fed while the node's loop answers, and not when that
# alone stands still.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"

# Writes each message to a file, and a line "--" behind it.
cat >"$work/manager.py" <<'END'
import socket, sys
name, path = sys.argv[1:]
manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
manager.bind("\0" + name[1:] if name.startswith("@") else name)
with open(path, "ab", buffering=0) as out:
    out.write(b"bound\n")
    while True:
        out.write(manager.recv(4096).rstrip() + b"\n--\n")
END

# listen NAME: a manager hears what comes to this socket, and puts it into $heard.
listen() {
    heard=$work/heard-$((++managers))
    python3 "$work/manager.py" "$1" "$heard" &
    at_exit "kill $! 2>/dev/null"
    wait_until "$hang_seconds" grep -qs bound "$heard" || give_up 'a manager listens'
    export NOTIFY_SOCKET=$1
}
managers=0

count() {
    grep -c "^$1" "$heard" || true
}

# more_than N PATTERN: lines that were heard.
more_than() {
    [ "$(count "$2")" -gt "$1" ]
}

listen "$work/manager"
export WATCHDOG_USEC=200000
node_start "$work/data"
check 'it is ready' wait_until "$hang_seconds" more_than 0 'READY=1$'
check 'and says what it is' wait_until "$hang_seconds" \
    grep -q "^STATUS=primary, node 1 of 1, $VERTX_CLUSTER_ENDPOINTS\$" "$heard"
check 'the watchdog is fed again and again' wait_until "$hang_seconds" more_than 5 'WATCHDOG=1$'

# The thread that runs the loop is the process's first one; a tracer stops it alone.
cat >"$work/hold.py" <<'END'
import ctypes, os, signal, sys
libc = ctypes.CDLL(None, use_errno=True)
libc.ptrace.argtypes = [ctypes.c_long, ctypes.c_long, ctypes.c_void_p, ctypes.c_void_p]
ATTACH, DETACH = 16, 17
thread = int(sys.argv[1])
if libc.ptrace(ATTACH, thread, None, None) != 0:
    sys.exit(os.strerror(ctypes.get_errno()))
os.waitpid(thread, 0x40000000)
print("held", flush=True)
sys.stdin.read(1)
libc.ptrace(DETACH, thread, None, None)
END
coproc hold { python3 "$work/hold.py" "$node" 2>&1; }
read -r answer <&"${hold[0]}"
equal 'the loop stands still, and other threads go on' held "$answer"
# A notification may still be in flight. Succeeds if none arrives for five watchdog intervals.
watchdog_is_idle() {
    before=$(count 'WATCHDOG=1$')
    nap 1
    ! more_than "$before" 'WATCHDOG=1$'
}
check 'nobody feeds the watchdog then' wait_until "$hang_seconds" watchdog_is_idle
echo >&"${hold[1]}"
check 'when the loop goes on, it is fed' wait_until "$hang_seconds" more_than "$before" 'WATCHDOG=1$'

kill -HUP "$node"
check 'SIGHUP: it reloads' wait_until "$hang_seconds" more_than 0 'RELOADING=1$'
check 'and says when' wait_until "$hang_seconds" more_than 0 'MONOTONIC_USEC=[0-9]'
check 'and is ready again' wait_until "$hang_seconds" more_than 1 'READY=1$'
node_stop
wait_until "$hang_seconds" more_than 0 'STOPPING=1$'
equal 'a stop is told' 1 "$(count 'STOPPING=1$')"

# ---- a start that waits for something external ----

mapfile -t ports < <(free_ports 2)
first=127.0.0.1:${ports[0]} second=127.0.0.1:${ports[1]}

launch() { # NAME OPTION…: with a new manager, and without waiting
    listen "$work/manager-$managers"
    vxcd --data "$work/$1" --port "${ports[0]}" "${@:2}" >"$work/$1.log" 2>&1 &
    node=$!
}

has_status() {
    grep '^STATUS=' "$heard" | tail -n 1 | grep -q "^STATUS=$1"
}

reports() { # PATTERN: the start job has completed, and this is the current status
    wait_until "$hang_seconds" has_status "$1" && more_than 0 'READY=1$' && return
    grep '^STATUS=' "$heard"
    return 1
}

fails_start() { # PATTERN OPTION…
    local node
    launch "${@:2}"
    ! wait "$node" && wait_until "$hang_seconds" has_status ".*$1" && more_than 0 ERRNO= && ! more_than 0 READY=
}

discover=(--discover "$first,$second" --expect 2)
launch founder "${discover[@]}"
check 'discovery completes the start job' reports "waiting for discovery: found 1 of 2 nodes; $second"
check 'a waiting node notifies the watchdog' wait_until "$hang_seconds" more_than 3 'WATCHDOG=1$'
kill -HUP "$node"
check 'and reloads' wait_until "$hang_seconds" more_than 1 'READY=1$'
check 'a locked directory fails the start job' fails_start 'in use by another node' founder "${discover[@]}"
check 'so does a port in use' fails_start 'in use' other "${discover[@]}"
check 'and a missing secret' fails_start missing other "${discover[@]}" --secret-file "$work/missing"
node_stop
equal 'a waiting node stops' 0 "$node_status"

launch founder "${discover[@]}"
NOTIFY_SOCKET='' vxcd --data "$work/peer" --port "${ports[1]}" "${discover[@]}" >"$work/peer.log" 2>&1 &
peer=$!
check 'the status follows the formation' reports '[a-z]*, node [12] of 2'
kill -9 "$peer"
wait "$peer" 2>/dev/null
check 'and the loss of the quorum' reports 'waiting for a primary: connected to 0 of 1 other'
node_stop

launch joiner --node-id 3 --join "$second"
check '--join names its wait' reports 'waiting to be added'
node_stop

# Like a pending write of a killed process, this locks a segment.
coproc locker {
    python3 -c 'import fcntl, sys
segment = open(sys.argv[1])
fcntl.lockf(segment, fcntl.LOCK_SH)
print(flush=True)
input()' "$work"/data/log/*.log
}
read -r <&"${locker[0]}"
launch data
check 'so does a wait that blocks the event loop' reports 'waiting for an earlier process'
check 'with watchdog notifications' wait_until "$hang_seconds" more_than 3 'WATCHDOG=1$'
echo >&"${locker[1]}"
check 'the node serves afterwards' reports 'primary, node 1 of 1'
node_stop

# ---- other surroundings ----

listen "@vxc-test-$$"
export WATCHDOG_PID=1
node_start "$work/data"
check 'a socket in no folder is as good' wait_until "$hang_seconds" more_than 0 'READY=1$'
node_stop
equal "a watchdog of another process isn't fed" 0 "$(count 'WATCHDOG=1$')"

# Two machines were written to before they got the cluster's configuration.
listen "$work/conflict"
mapfile -t ports < <(free_ports 2)
for port in "${ports[@]}"; do
    node_start "$work/used-$port" --port "$port"
    vxc -q --timeout "${hang_seconds}s" map put m k v
    node_stop
    vxcd --data "$work/used-$port" --port "$port" --expect 3 \
        --discover "127.0.0.1:${ports[0]},127.0.0.1:${ports[1]}" >"$work/used-$port.log" 2>&1 &
    at_exit "{ kill -9 $! && wait $!; } 2>/dev/null"
done
check 'the status reports a cluster conflict' wait_until "$hang_seconds" more_than 0 'STATUS=cluster conflict'

export NOTIFY_SOCKET=$work/nobody
node_start "$work/data"
check 'without a listener the node runs, and says once that nobody listens' \
    wait_until "$hang_seconds" grep -q "manager_not_told .*socket=\"$work/nobody\" .*No such file" "$node_log"
node_stop
NOTIFY_SOCKET=relative node_start "$work/data"
check 'so it does with a socket that cannot be one' \
    wait_until "$hang_seconds" grep -q 'manager_not_told .*socket="relative" .*Invalid' "$node_log"
node_stop
finish
