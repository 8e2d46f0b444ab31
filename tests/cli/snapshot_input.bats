#!/usr/bin/env bats
# A snapshot from standard input or a FIFO is read once, without a temporary copy.
load helper

setup_file() {
    cli_setup
    cli_start_node
    export SNAPSHOT=$BATS_FILE_TMPDIR/s.snap
    random_bytes $((1 << 20)) | base64 -w 65536 | jq -Rc '{key: "\(input_line_number)", value: .}' | vxc map import m -
    vxc snapshot save "$SNAPSHOT"
}

@test "a restore and an extract from a stream need no temporary directory" {
    export TMPDIR=$PWD/missing
    exits 0 vxc snapshot restore - --data restored < <(cat "$SNAPSHOT")
    [ -s restored/node ]
    exits 0 vxc snapshot extract "$SNAPSHOT" from-file
    mkfifo fifo
    vxc snapshot extract fifo from-fifo 3>&- &
    cat "$SNAPSHOT" >fifo
    wait $!
    cmp from-file/data.mdb from-fifo/data.mdb
}

@test "a stream gives the cluster id of its file, also in a dry run" {
    local options=(--initial-cluster '1=a:7400,2=b:7400' -o json) id
    id=$(vxc snapshot restore "$SNAPSHOT" --data from-file "${options[@]}" | jq -er .cluster_id)
    [ "$(vxc snapshot restore - --data d --dry-run "${options[@]}" < <(cat "$SNAPSHOT") | jq -r .cluster_id)" = "$id" ]
    [ ! -e d ]
    [ "$(vxc snapshot restore - --data d "${options[@]}" < <(cat "$SNAPSHOT") | jq -r .cluster_id)" = "$id" ]
}

@test "a truncated, corrupt or overlong stream leaves nothing" {
    exits 6 vxc snapshot restore - --data d </dev/null
    says 'standard input: offset 0: unexpected end of file'
    exits 6 vxc snapshot restore - --data d < <(head -c -1 "$SNAPSHOT")
    says 'unexpected end of file'
    exits 6 vxc snapshot restore - --data d < <(head -c 500000 "$SNAPSHOT" && tail -c +500002 "$SNAPSHOT")
    says 'standard input: offset '
    exits 6 vxc snapshot restore - --data d < <(cat "$SNAPSHOT" && echo)
    says 'unexpected data after the end of the snapshot'
    [ ! -e d ]
}

@test "a signal ends the wait for a stalled stream, and leaves nothing" {
    local status=0 pid
    mkfifo fifo
    vxc snapshot restore fifo --data d 3>&- &
    pid=$!
    exec 7>fifo
    head -c 1000 "$SNAPSHOT" >&7
    cli_wait_until test -e d/state/data.mdb.part
    kill -TERM $pid
    wait $pid || status=$?
    exec 7>&-
    [ "$status" -eq 143 ]
    [ ! -e d ]
}
