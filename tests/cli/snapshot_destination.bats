#!/usr/bin/env bats
# Snapshots reach every kind of destination, and no exit path leaves a temporary file.
# shellcheck disable=SC2016 # inner shells expand these
load helper

setup_file() {
    cli_setup
    cli_start_node
    seq 3000 | awk '{ printf "{\"key\":\"%d\",\"value\":\"%0100d\"}\n", $1, $1 }' | vxc map import m -
    vxc snapshot save s.snap
    vxc snapshot restore s.snap --data stopped
    export SNAPSHOT=$PWD/s.snap STOPPED=$PWD/stopped
}

setup() {
    cd "$BATS_TEST_TMPDIR" || return 1
    mkdir scratch
    export TMPDIR=$PWD/scratch
}

teardown() {
    [ -z "${pid:-}" ] || kill -9 "$pid" 2>/dev/null || true
    kill -CONT "$(cli_node)"
}

@test "a symbolic link stays, and its target gets the snapshot" {
    mkdir links files
    ln -s ../files/s.snap links/dangling
    ln -s dangling links/latest
    exits 0 vxc snapshot save links/latest
    exits 0 vxc snapshot verify files/s.snap
    echo old >files/s.snap
    exits 0 vxc snapshot save links/latest --data "$STOPPED"
    exits 0 vxc snapshot verify files/s.snap
    [ "$(find links -type l | wc -l)" -eq 2 ]
    ln -s loop loop
    exits 2 vxc snapshot save loop
    ln -s absent/s.snap nowhere
    exits 2 vxc snapshot save nowhere
}

@test "an inherited descriptor, a FIFO and a device are written as streams" {
    ln -s /proc/self/fd/1 stdout # like /dev/stdout
    vxc snapshot save stdout >out.snap
    [ -L stdout ]
    exits 0 vxc snapshot verify out.snap
    vxc snapshot save /dev/fd/7 --data "$STOPPED" 7>seven.snap
    exits 0 vxc snapshot verify seven.snap
    exits 5 vxc snapshot save /dev/fd/7 7<seven.snap
    says 'is not open for writing'
    exits 5 vxc snapshot save /dev/fd/77
    says 'is not open for writing'
    mkfifo fifo
    vxc snapshot save fifo 3>&- &
    pid=$!
    exits 0 vxc snapshot verify fifo
    wait "$pid"
    pid=''
    [ -p fifo ]
    exits 5 vxc snapshot save /dev/fd/7 7>/dev/full
    says 'No space left on device'
    exits 5 bash -c 'vxc map export m --snapshot "$SNAPSHOT" >/dev/full'
    says 'No space left on device'
}

@test "a reader that exits early fails the save, even if the pipe could hold the snapshot" {
    [ "$(vxc snapshot save - --compression zlib | wc -c)" -lt 65536 ]
    exits 141 bash -o pipefail -c 'vxc snapshot save - --compression zlib | head -c 1000 >/dev/null'
}

@test "an export that is cut off or killed leaves nothing in TMPDIR" {
    local signal status
    exits 141 bash -o pipefail -c 'vxc snapshot export "$SNAPSHOT" | head -n 1'
    mkfifo fifo
    for signal in TERM HUP KILL; do
        env --default-signal vxc snapshot export "$SNAPSHOT" >fifo 3>&- &
        pid=$!
        exec 7<fifo
        read -r -u 7
        kill "-$signal" "$pid"
        status=0
        wait "$pid" || status=$?
        exec 7<&-
        [ "$(kill -l "$status")" = "$signal" ]
    done
    pid=''
    [ -z "$(ls -A scratch)" ]
}

@test "a killed save or debug leaves nothing" {
    local command
    mkdir out
    kill -STOP "$(cli_node)"
    for command in 'snapshot save' debug; do
        # shellcheck disable=SC2086 # one or two words
        vxc --timeout 1h $command out/file 3>&- &
        pid=$!
        cli_wait_until has_open_file "$pid" out
        kill -9 "$pid"
        wait "$pid" || true
    done
    mkfifo fifo
    vxc snapshot save fifo --data "$STOPPED" --compression none 3>&- &
    pid=$!
    exec 7<fifo
    head -c 1 <&7 >/dev/null
    kill -9 "$pid"
    wait "$pid" || true
    pid=''
    [ -z "$(find out scratch -mindepth 1)" ]
}

@test "a file size limit is an error that leaves nothing" {
    local command
    mkdir out
    for command in 'verify "$SNAPSHOT"' 'inspect - <"$SNAPSHOT"' 'export "$SNAPSHOT"' 'extract "$SNAPSHOT" out/d' \
        'restore "$SNAPSHOT" --data out/d' 'save out/s --data "$STOPPED"'; do
        exits 5 bash -c "ulimit -f 8; exec vxc snapshot $command"
        says 'File too large'
    done
    [ -z "$(find out scratch -mindepth 1)" ]
}
