#!/bin/bash
# mdb_dump, run by root on the state of a node that has another account, never harms that node.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout

[ "$(id -u)" = 0 ] || give_up 'another account' 'this test needs root'
chmod 755 "$work"
mkdir "$work/bin"
cp "$VXC_BIN/vxcd" "$work/bin" # the build directory may be closed to that account
install -d -o 65534 -g 65534 "$work/data"
cd "$work/data" || give_up 'the data directory is made'
state=$work/data/state
VXC_NODE_WRAPPER="setpriv --reuid 65534 --regid 65534 --clear-groups env PATH=../bin"

lock_owner() {
    stat -c %u "$state/lock.mdb"
}

# A dump that has begun and blocks on its output; its process id is in `dump`.
start_paused_dump() {
    local _
    exec 8< <(exec mdb_dump -s maps "$state")
    dump=$!
    at_exit "kill -9 $dump 2>/dev/null"
    read -r -u 8 _
}

kill_dump() {
    kill -9 "$dump"
    exec 8<&-
}

commits() { # KEY
    vxc -q map put m "$1" v && vxc -q status --checkpoint >/dev/null
}

pins_nothing() {
    [ "$(status_value store.pinned_bytes)" = 0 ]
}

node_start .
head -c 200000 /dev/zero >"$work/value"
vxc -q map put m large --file "$work/value" || give_up 'a value can be put'
node_stop

rm "$state/lock.mdb" # as during a compaction, or in a copied directory
start_paused_dump
equal 'the dump of a stopped node creates a lock file of root' 0 "$(lock_owner)"
node_start .
equal 'the node starts with one of its own' 65534 "$(lock_owner)"
check 'and commits' commits a
kill_dump

start_paused_dump
check 'it commits beside a paused dump' commits b
node_kill
node_start .
check 'also after a restart' commits c
kill_dump
check 'a killed dump pins no pages' wait_until "$hang_seconds" pins_nothing
node_stop

# LMDB holds this lock while it initializes the file.
exec 8< <(exec python3 -c '
import fcntl, signal, sys
file = open(sys.argv[1], "r+b")
fcntl.lockf(file, fcntl.LOCK_EX, 1)
print(flush=True)
signal.pause()' "$state/lock.mdb")
dump=$!
at_exit "kill -9 $dump 2>/dev/null"
read -r -u 8 _
node_start .
check 'a dump that is suspended while it opens the state does not block the node' commits d
kill_dump

# A large commit makes the node reopen its environment some seconds later.
vxc -q bench --op map-put --keys 70 --value-size 1000000 --count 1 >/dev/null
vxc -q status --checkpoint >/dev/null
rm "$state/lock.mdb"
mdb_dump -s names "$state" >/dev/null
vxc -q --yes map destroy bench
has_reopened() {
    [ "$(lock_owner 2>/dev/null)" = 65534 ]
}
check 'a running node replaces the lock file of root when it reopens the state' \
    wait_until "$hang_seconds" has_reopened
check 'and commits' commits e
finish
