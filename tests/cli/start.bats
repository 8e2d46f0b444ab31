#!/usr/bin/env bats
# What vxcd prints at its first start, and the directories that it refuses.
load helper

# start DIRECTORY OPTION…: until it is ready; sets $pid and $address, and logs to the file "log".
start() {
    : >log
    vxcd --data "$@" >log 2>&1 3>&- &
    pid=$!
    cli_wait_until grep -qw ready log
    address=$(cat "$1/endpoint")
}

stop() {
    kill "$pid"
    wait "$pid"
    pid=
}

teardown() {
    [ -z "${pid-}" ] || stop
}

# refuses DIRECTORY: without creating a file in the working directory.
refuses() {
    local before
    before=$(find . ! -name errors | sort)
    exits 2 vxcd --data "$1"
    [ "$(find . ! -name errors | sort)" = "$before" ]
}

@test "a new node recovers nothing, and names its web UI" {
    port=$(free_ports 1)
    start d --admin "127.0.0.1:$port"
    grep -x 'state: empty, role primary' log
    grep -x "web UI: http://127.0.0.1:$port/" log
    stop
    start d
    grep '^state: [1-9][0-9]* entries recovered' log
}

@test "an extracted snapshot is refused, with a remedy that works" {
    vxc map put fruit apple red
    vxc snapshot save s.snap
    vxc snapshot extract s.snap lmdb
    refuses lmdb
    says 'lmdb is an LMDB database, not a data directory'
    says 'run: vxc snapshot restore FILE --data NEW_DIRECTORY'
    vxc snapshot restore s.snap --data new
    start new
    exits 0 vxc -e "$address" map get fruit apple
    prints red
}

@test "a part of a data directory is refused, and the directory is named" {
    start d
    stop
    mkdir -p d/state.damaged-1 d/lost-writes/epoch
    ln -s d/state link
    for part in d/state d/state/ d/state/new link d/log d/vote d/incoming d/state.damaged-1 d/lost-writes/epoch; do
        refuses "$part"
        says 'is part of another data directory: set --data to '
        [ "${errors##* }" -ef d ]
    done
}

@test "other directories in or beside a data directory are accepted" {
    start node
    stop
    for directory in node/other state; do
        start "$directory"
        stop
    done
}

@test "a node that was created beside an LMDB file still opens" {
    start d
    vxc -e "$address" map put m k v
    stop
    vxc snapshot save s.snap
    vxc snapshot extract s.snap lmdb
    mv lmdb/data.mdb d
    start d
    exits 0 vxc -e "$address" map get m k
}
