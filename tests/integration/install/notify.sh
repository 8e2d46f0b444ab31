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
        out.write(manager.recv(4096) + b"--\n")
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

# ---- other surroundings ----

listen "@vxc-test-$$"
export WATCHDOG_PID=1
node_start "$work/data"
check 'a socket in no folder is as good' wait_until "$hang_seconds" more_than 0 'READY=1$'
node_stop
equal "a watchdog of another process isn't fed" 0 "$(count 'WATCHDOG=1$')"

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
