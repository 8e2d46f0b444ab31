#!/usr/bin/env bats
# snapshot save -: into a pipe, whose reader may be slow or gone, while the node may end.
load helper

setup_file() {
    cli_setup
    cli_start_node
    random_bytes $((12 << 20)) | base64 -w 65536 | jq -Rc '{key: "\(input_line_number)", value: .}' >"$BATS_FILE_TMPDIR/in.jsonl"
    vxc map import m "$BATS_FILE_TMPDIR/in.jsonl"
}

@test "what comes out of the pipe is a whole snapshot" {
    vxc snapshot save - 2>said | cat >s.snap
    exits 0 vxc snapshot verify s.snap
    grep -q "standard output: $(stat -c %s s.snap) bytes, index" said
    exits 0 vxc snapshot save f.snap --compression none
    vxc snapshot save - --compression none >o.snap
    [ -z "$(vxc snapshot diff f.snap o.snap)" ]
}

@test "a reader that is slow gets all of it, and the node serves others meanwhile" {
    vxc snapshot save - | { read -r -N 1000 -t 5 _ || true; cli_wait_until test -e go; cat; } | wc -c >size &
    exits 0 vxc map put slow k v
    touch go
    wait
    [ "$(cat size)" -gt 10000000 ]
}

@test "a reader that ends is told by the exit status" {
    local status=0
    set -o pipefail
    vxc snapshot save - 2>said | head -c 100000 >cut.snap || status=$?
    [ "$status" -eq 141 ]
    grep -q 'the reader closed the pipe after [0-9]* bytes; the snapshot is incomplete' said
    exits 6 vxc snapshot verify cut.snap
    status=0
    vxc snapshot save - 2>said >/dev/full || status=$?
    [ "$status" -eq 5 ]
    grep -q 'No space left on device' said
}

@test "a terminal is refused" {
    exits 2 "$BATS_TEST_DIRNAME/../lib/terminal.py" 80 vxc snapshot save -
    [[ $output == *'standard output is a terminal'* ]]
    [ "${#output}" -lt 400 ]
}

@test "what a store gives is checked, shown and restored through a pipe" {
    export TMPDIR=$PWD
    exits 0 vxc snapshot save s.snap
    exits 0 vxc snapshot verify - -o json <s.snap
    jq -e '.file == "standard input"' <<<"$output"
    exits 0 vxc snapshot diff s.snap - <s.snap
    prints ''
    exits 0 vxc snapshot restore - --data restored < <(cat s.snap)
    [ -s restored/node ]
    exits 6 vxc snapshot verify - < <(head -c 100000 s.snap)
    says 'standard input: offset 100000: unexpected end of file'
    exits 2 "$BATS_TEST_DIRNAME/../lib/terminal.py" 80 vxc snapshot verify -
    [ -z "$(find "$TMPDIR" -maxdepth 1 -name 'vxc-input.*')" ]
}

@test "the files of a stopped node go into a pipe, too" {
    cli_stop_node
    vxc snapshot save - --data "$BATS_FILE_TMPDIR/data" | cat >s.snap
    cli_start_node
    exits 0 vxc snapshot verify s.snap
}

@test "when the node ends in between, the exit status says so, and verify finds it" {
    mkfifo pipe
    vxc --timeout 5s snapshot save - >pipe 2>said &
    local save=$! status=0
    { head -c 100000; cli_kill_node; cat; } <pipe >cut.snap
    wait "$save" || status=$?
    [ "$status" -ne 0 ]
    grep -q 'snapshot.* is incomplete' said
    exits 6 vxc snapshot verify cut.snap
    cli_start_node
}
