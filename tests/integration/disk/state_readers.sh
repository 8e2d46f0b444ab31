#!/bin/bash
# The state of a running node is read from another container, where processes have the same ids, and under a limit of
# address space; the node starts and reads beside such a reader.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout

# contained COMMAND…: as process 1 of a container of its own
contained() {
    unshare --pid --fork --kill-child --mount-proc "$@"
}
# Kills vxcd rather than unshare, so that the data directory is unlocked when this returns.
contained_node_kill() {
    kill -9 "$(pgrep -P "$node")"
    wait "$node" 2>/dev/null
    node=''
}
contained true 2>/dev/null || give_up 'a container' 'unshare fails: this test needs root'

VXC_NODE_WRAPPER='unshare --pid --fork --kill-child' node_start "$work/data"
check 'a node that is process 1 takes a value' vxc map put m first value
has_first() { # OPTION…: of the state, beside the node
    "$@" vxc dump --data "$work/data" | grep first >/dev/null
}
check 'process 1 of another container reads its state' wait_until "$hang_seconds" has_first contained
check 'so does an ordinary process' has_first env
# Any process id may be the same as that of another reader.
mkfifo "$work/pipe"
exec 8<>"$work/pipe"
awk 'BEGIN { for (i = 0; i < 20000; i++) printf "{\"key\":\"%d\",\"value\":\"%0100d\"}\n", i, i }' | vxc -q map import m - >/dev/null
unshare --pid --fork --kill-child --mount-proc vxc dump --data "$work/data" >"$work/pipe" 2>"$work/err" &
reader=$! # stands still, because nobody reads it
at_exit "kill -9 $reader 2>/dev/null"
reads() { # the reader has begun
    dd bs=100 count=1 status=none <&8 >"$work/part" 2>/dev/null && [ -s "$work/part" ]
}
check 'one that stands still has begun' wait_until "$hang_seconds" reads
check 'beside it another one of the same id reads' has_first contained
check 'the node reads on' vxc map get m first
check 'the node writes on' vxc map put m second value

# A node whose address space is limited, and a reader that has little.
limited() { # KIB COMMAND…
    (ulimit -v "$1" && shift && exec "$@")
}
if limited 1048576 vxc version >/dev/null 2>&1; then # one with a sanitizer begins with terabytes
    check 'a reader with 1 GiB of address space reads' has_first limited 1048576
fi
contained_node_kill
VXC_NODE_WRAPPER='unshare --pid --fork --kill-child' node_start "$work/data"
check 'a node starts beside a reader of its own process id' test "$(vxc map get m second)" = value
kill -9 "$reader" 2>/dev/null
contained_node_kill
check 'the state is whole' has_first env

# LMDB's own tools cannot change their id, and with the system's LMDB neither can the node.
if ! ldd "$VXC_BIN/vxcd" | grep liblmdb >/dev/null; then
    for parent in env "timeout $hang_seconds"; do # process 1, and process 2 below an init or a shell
        VXC_NODE_WRAPPER="unshare --pid --fork --kill-child $parent" node_start "$work/data"
        vxc -q status --checkpoint >/dev/null
        # shellcheck disable=SC2086 # a command with arguments
        check "mdb_dump reads with the node's process id ($parent)" \
            grep -c second <(contained $parent mdb_dump -p -s maps "$work/data/state")
        check 'the node keeps its reader slot' vxc -q map export m --limit 1
        contained_node_kill
    done
fi
finish
