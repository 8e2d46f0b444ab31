#!/usr/bin/env bats
# Snapshots: saved from a node under load, looked at, restored, and what happens when it goes wrong.
load helper

# start_restored DATA: a second node; its endpoint in $restored, its process id in $restored_pid.
start_restored() {
    : >restored.log # here, for the child may get there later than the first look
    vxcd --data "$1" --port 0 >restored.log 2>&1 3>&- &
    restored_pid=$!
    cli_wait_until grep -qw ready restored.log
    restored=$(cat "$1/endpoint")
}

end_restored() { # SIGNAL
    kill "-$1" "$restored_pid"
    wait "$restored_pid" 2>/dev/null || true
    restored_pid=''
}

# Whatever a test started and did not end.
teardown() {
    [ -z "${restored_pid:-}" ] || kill -9 "$restored_pid" 2>/dev/null || true
    [ -z "${load_pid:-}" ] || kill "$load_pid" 2>/dev/null || true
}

token_of() { # LOCK [OPTION…]
    # shellcheck disable=SC2016 # the command expands it
    vxc lock run "$@" -- sh -c 'echo "$VERTX_CLUSTER_FENCING_TOKEN"'
}

node_has_no_image() {
    [ -z "$(ls "$BATS_FILE_TMPDIR/data/snapshots" 2>/dev/null)" ]
}

nothing_is_left() { # FILE
    [ ! -e "$1" ] && [ ! -e "$1.part" ]
}

@test "saved under load it holds every write acknowledged before, and is a node again" {
    local token index
    vxc bench --op map-put --connections 2 --pipeline 2 --seconds 600 --keys 20000 >/dev/null 2>&1 3>&- &
    load_pid=$!
    seq 3000 | awk '{ printf "{\"key\":\"key%07d\",\"value\":\"value %d\"}\n", $1, $1 }' >in.jsonl
    exits 0 vxc map import kept in.jsonl
    exits 0 vxc counter add kept 41
    token=$(token_of kept)
    for i in 1 2 3; do
        exits 0 vxc map put last "$i" acknowledged -o json
        index=$(jq .index <<<"$output")
        exits 0 vxc snapshot save "s$i.snap"
        [ "$(stat -c %a "s$i.snap")" = 600 ]
        exits 0 vxc snapshot inspect "s$i.snap" -o json
        jq -e ".index >= $index" <<<"$output"
        exits 0 vxc snapshot export "s$i.snap"
        grep -q acknowledged <<<"$output"
    done
    kill -0 "$load_pid" # it went on all the time
    kill "$load_pid"
    load_pid=''
    exits 0 vxc snapshot verify s3.snap

    exits 0 vxc snapshot restore s3.snap --data d2 -o json
    jq -e ".node == 1 and .next_token > $token" <<<"$output"
    start_restored d2
    vxc -e "$restored" map export kept >out.jsonl
    cmp in.jsonl out.jsonl
    exits 0 vxc -e "$restored" map get last 3
    prints acknowledged
    exits 0 vxc -e "$restored" counter get kept
    prints 41
    [ "$(token_of kept -e "$restored")" -gt "$token" ]
    token=$(token_of kept -e "$restored")
    exits 0 vxc -e "$restored" map put after restore yes

    end_restored KILL
    start_restored d2
    exits 0 vxc -e "$restored" map get after restore
    prints yes
    exits 0 vxc -e "$restored" map get last 1
    [ "$(token_of kept -e "$restored")" -gt "$token" ]
    end_restored TERM
}

@test "all compressions hold the same state; an older file is replaced" {
    exits 0 vxc map put compressed key value
    echo old >s.snap
    for word in none lz4 zlib; do
        exits 0 vxc snapshot save s.snap --compression "$word"
        says "s.snap: $(stat -c %s s.snap) bytes, index "
        exits 0 vxc snapshot inspect s.snap -o json
        jq -e ".compression == \"$word\"" <<<"$output"
        cp s.snap "$word.snap"
    done
    exits 0 vxc snapshot diff none.snap zlib.snap
    prints ''
    exits 2 vxc snapshot save s.snap --compression brotli
    says 'expected lz4, zlib or none'
    [ ! -e s.snap.part ]
}

flip() { # FILE OFFSET
    local byte
    byte=$(od -An -tu1 -j "$2" -N 1 "$1")
    # shellcheck disable=SC2059 # the format is the byte
    printf "\\x$(printf %02x $((255 - byte)))" | dd of="$1" bs=1 seek="$2" conv=notrunc status=none
}

@test "damage is 6, a folder that is not empty 7, another node id is taken" {
    exits 0 vxc snapshot save s.snap
    cp s.snap bad.snap
    flip bad.snap 300
    exits 6 vxc snapshot verify bad.snap
    says 'bad.snap'
    exits 6 vxc snapshot restore bad.snap --data d2
    [ ! -e d2 ]
    mkdir d2 && touch d2/something
    exits 7 vxc snapshot restore s.snap --data d2
    [ "$(ls d2)" = something ]
    exits 2 vxc snapshot restore s.snap --data d3 --node-id 0
    exits 0 vxc snapshot restore s.snap --data d3 --node-id 7
    says 'vxcd --data d3 --node-id 7'
    exits 6 vxcd --data d3 --port 0
    exits 2 vxc snapshot restore s.snap
}

@test "a new volume is empty, whatever its file system keeps there" {
    exits 0 vxc snapshot save s.snap
    mkdir -p volume/lost+found volume/.snapshot
    exits 0 vxc snapshot restore s.snap --data volume
    start_restored volume
    end_restored TERM
    mkdir -p other/lost+found other/mine
    exits 7 vxc snapshot restore s.snap --data other
    says 'the directory is not empty (it contains mine)'
}

# started_as_printed: runs the line of the last restore, as a shell reads it.
started_as_printed() {
    local line
    # shellcheck disable=SC2154 # exits() sets it
    line=$(sed -n 's/^vxc: start it: //p' <<<"$errors")
    : >restored.log
    eval "exec $line" >restored.log 2>&1 3>&- &
    restored_pid=$!
    cli_wait_until grep -qw 'ready\|vxcd:' restored.log
    grep -w ready restored.log || { cat restored.log >&2 && return 1; }
}

@test "the line that restore prints requires authentication if the snapshot has users" {
    exits 0 vxc snapshot save open.snap
    exits 0 vxc snapshot restore open.snap --data open
    [[ $(grep 'start it' <<<"$errors") != *--require-auth* ]]
    exits 0 vxc user add root --grant operator --token-out root.token
    exits 0 vxc snapshot save users.snap
    exits 0 vxc user remove root --yes
    VERTX_CLUSTER_TLS=node-certs exits 0 vxc snapshot restore users.snap --data member \
        --initial-cluster 1=127.0.0.1:1,2=127.0.0.1:2
    says ' --tls node-certs --secret-file secret --require-auth'
    exits 0 vxc snapshot restore users.snap --data users
    started_as_printed
    exits 5 vxc -e "$(cat users/endpoint)" user list
    exits 0 vxc -e "$(cat users/endpoint)" --token-file root.token user list
    end_restored TERM
}

@test "the line that restore prints starts the node" {
    local port data="a folder; it's \$HOME"
    exits 0 vxc snapshot save s.snap
    port=$(free_ports 1)
    exits 0 vxc snapshot restore s.snap --data "$data" --initial-cluster "1=localhost:$port"
    says "--host 127.0.0.1 --port $port"
    started_as_printed
    end_restored TERM
    exits 0 vxc snapshot restore s.snap --data six --initial-cluster "1=[::1]:$port"
    says "--host ::1 --port $port" # address_system.bats starts it
}

@test "off loopback the line names the secret and accepts plaintext" {
    local list=1=10.0.0.1:7400,2=node-b.example:7400
    exits 0 vxc snapshot save s.snap
    exits 0 vxc snapshot restore s.snap --data r1 --initial-cluster "$list"
    says 'openssl rand -hex 32 >secret'
    says "--host 10.0.0.1 --port 7400 --initial-cluster $list --i-accept-plaintext-on 10.0.0.1 --secret-file secret"
    VERTX_CLUSTER_SECRET_FILE='/etc/my secret' exits 0 vxc snapshot restore s.snap --data r2 --node-id 2 --initial-cluster "$list"
    says "--host 0.0.0.0 --port 7400 --initial-cluster $list --i-accept-plaintext-on 0.0.0.0 --secret-file '/etc/my secret'"
}

@test "a cluster of three is restored on each of its nodes, and all begin alike" {
    list=1=127.0.0.1:7401,2=node-b.example:7402,3=[::1]:7403
    exits 0 vxc map put m k v
    exits 0 vxc snapshot save s.snap
    for id in 1 2 3; do
        exits 0 vxc snapshot restore s.snap --data "r$id" --node-id "$id" --initial-cluster "$list"
        vxc dump --data "r$id" >"r$id.jsonl"
    done
    says 'vxcd --data r3 --node-id 3 --host ::1 --port 7403 --initial-cluster 1=127.0.0.1:7401,2='
    says 'the same file with the same member list'
    cmp r1.jsonl r2.jsonl
    cmp r1.jsonl r3.jsonl
    grep -q '"member":2,"address":"node-b.example:7402"' r1.jsonl
    exits 0 vxc snapshot restore s.snap --data r9 --initial-cluster "$list,4=d:1" -o json
    [ "$(jq -r .cluster_id <<<"$output")" != "$(jq -r 'select(.db == "meta").cluster_id' r1.jsonl)" ]
    exits 2 vxc snapshot restore s.snap --data r4 --node-id 4 --initial-cluster "$list"
    says 'node 4 is not listed in the initial cluster'
    exits 2 vxc snapshot restore s.snap --data r4 --initial-cluster 1=a:0
    says 'the port must be a number'
    exits 2 vxc snapshot restore s.snap --data r4 --initial-cluster ''
    [ ! -e r4 ]
}

@test "a full disk leaves nothing, and an older file as it was" {
    random_bytes 300000 | base64 -w 0 >value
    exits 0 vxc map put large key --file value
    exits 5 bash -c 'ulimit -f 64; exec vxc snapshot save s.snap'
    says ': write: File too large'
    nothing_is_left s.snap
    echo old >s.snap
    exits 5 bash -c 'ulimit -f 64; exec vxc snapshot save s.snap'
    [ "$(cat s.snap)" = old ]
    exits 2 vxc snapshot save nosuchfolder/s.snap
    mkdir folder
    exits 2 vxc snapshot save folder
    cli_wait_until node_has_no_image
    exits 0 vxc map destroy large --yes
}

@test "a node that goes away while it saves leaves nothing, here and there" {
    random_bytes 6000000 | base64 -w 0 >value
    for i in 1 2 3 4; do exits 0 vxc map put large "$i" --file value; done
    kill -STOP "$(cli_node)"
    vxc snapshot save s.snap --compression none 3>&- &
    load_pid=$!
    cli_wait_until has_open_file "$load_pid" .
    cli_kill_node
    cli_start_node # it went on trying: from the new node, it is a save like any other
    wait "$load_pid"
    load_pid=''
    exits 0 vxc snapshot verify s.snap
    rm s.snap

    kill -STOP "$(cli_node)"
    eventually_exits 124 '' vxc snapshot save s.snap --timeout 300ms
    nothing_is_left s.snap
    kill -CONT "$(cli_node)"
    cli_kill_node
    mkdir -p "$BATS_FILE_TMPDIR/data/snapshots"
    echo left >"$BATS_FILE_TMPDIR/data/snapshots/image.part"
    eventually_exits 3 '--data DIR' vxc snapshot save s.snap --timeout 300ms
    nothing_is_left s.snap
    cli_start_node
    node_has_no_image
}

@test "an interrupted save leaves nothing" {
    local status=0
    kill -STOP "$(cli_node)"
    vxc snapshot save s.snap --timeout 1h 2>"$BATS_FILE_TMPDIR/errors" 3>&- &
    load_pid=$!
    cli_wait_until has_open_file "$load_pid" .
    kill -INT "$load_pid"
    cli_wait_until has_exited "$load_pid"
    wait "$load_pid" || status=$? # without a word from the node
    load_pid=''
    kill -CONT "$(cli_node)"
    [ "$status" -eq 130 ]
    grep -q interrupted "$BATS_FILE_TMPDIR/errors"
    nothing_is_left s.snap
    cli_wait_until node_has_no_image
}

@test "a watch tells that the node behind its address was restored" {
    local port other=0 watch
    port=$(free_ports 1)
    exits 0 vxc snapshot save s.snap
    exits 0 vxc snapshot restore s.snap --data d1
    exits 0 vxc snapshot restore s.snap --data d2
    vxcd --data d1 --port "$port" >restored.log 2>&1 3>&- &
    restored_pid=$!
    cli_wait_until grep -qw ready restored.log
    vxc -e "127.0.0.1:$port" watch map watched >events 2>messages 3>&- &
    watch=$!
    cli_wait_until grep -q watching messages
    exits 0 vxc -e "127.0.0.1:$port" map put watched k 1
    cli_wait_until grep -q '"value":"1"' events
    end_restored TERM
    : >restored.log
    vxcd --data d2 --port "$port" >restored.log 2>&1 3>&- &
    restored_pid=$!
    cli_wait_until grep -qw ready restored.log
    # its first session has the same id as that of the watch
    exits 0 vxc -e "127.0.0.1:$port" lock acquire another --no-wait
    wait "$watch" || other=$?
    [ "$other" -eq 5 ]
    grep -q 'later events are not delivered' messages
    end_restored TERM
}

files_of() { # FOLDER: what is in it, to the byte
    (cd "$1" && find . -type f -exec sha256sum {} + | sort)
}

@test "a stopped node is saved by its files, which stay as they are" {
    local before
    for i in 1 2 3; do exits 0 vxc map put offline "$i" "value $i"; done
    exits 5 vxc snapshot save s.snap --data "$BATS_FILE_TMPDIR/data"
    says "is in use by a node (pid $(cli_node))"
    nothing_is_left s.snap
    cli_kill_node # its last entries are in the log alone
    cp -r "$BATS_FILE_TMPDIR/data" copy
    cli_start_node
    before=$(files_of copy)
    exits 0 vxc snapshot save s.snap --data copy --compression zlib
    says "s.snap: $(stat -c %s s.snap) bytes, index "
    [ "$before" = "$(files_of copy)" ]
    exits 0 vxc snapshot verify s.snap
    exits 0 vxc snapshot restore s.snap --data d2
    start_restored d2
    exits 0 vxc -e "$restored" map get offline 3
    prints 'value 3'
    end_restored TERM

    cp -r d2 clean # a clean stop leaves all in the state
    before=$(files_of clean)
    # The limit fits the snapshot, but not a copy of the state.
    (ulimit -f $(($(stat -c %s clean/state/data.mdb) / 1024 - 1)) && exits 0 vxc snapshot save clean.snap --data clean)
    [ "$before" = "$(files_of clean)" ]
    rm -r clean/log
    exits 0 vxc snapshot save without.snap --data clean
    says 'clean has no Raft log'
    exits 0 vxc snapshot diff clean.snap without.snap
    prints ''
}

@test "files that give no snapshot say why" {
    local file
    export TMPDIR=$PWD/scratch
    mkdir scratch
    exits 2 vxc snapshot save s.snap --data absent
    says 'absent: open: No such file'
    mkdir empty
    exits 2 vxc snapshot save s.snap --data empty
    says 'neither a state nor a Raft log'
    cli_kill_node
    cp -r "$BATS_FILE_TMPDIR/data" bad
    cli_start_node
    cp -r bad newer
    cp -r bad young
    python3 -c 'import sys; f = open(sys.argv[1], "r+b"); n = f.seek(0, 2); f.seek(8192); f.write(b"?" * (n - 8192))' young/state/data.mdb
    exits 0 vxc snapshot save young.snap --data young
    says 'young/state is corrupt; rebuilding the state from the Raft log'
    exits 0 vxc snapshot save whole.snap --data newer
    exits 0 vxc snapshot diff young.snap whole.snap
    prints ''
    file=$(find bad/log -name '*.log' | sort | tail -n 1) # earlier segments may not be needed
    flip "$file" 100
    exits 6 vxc snapshot save s.snap --data bad
    says "$file"
    says 'use a copy of bad without log/'
    python3 - newer/node <<'END'
import struct, sys, zlib
raw = bytearray(open(sys.argv[1], "rb").read())
raw[8:12] = struct.pack("<I", 99)
raw[-4:] = struct.pack("<I", zlib.crc32(raw[:-4]))
open(sys.argv[1], "wb").write(raw)
END
    exits 2 vxc snapshot save s.snap --data newer
    says 'written by a newer version (format 99)'
    touch bad/install
    exits 5 vxc snapshot save s.snap --data bad
    says 'start vxcd on this directory'
    nothing_is_left s.snap
    [ -z "$(ls "$TMPDIR")" ]
}
