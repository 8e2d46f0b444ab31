#!/usr/bin/env bats
# vxc doctor: quiet on a machine that is well, and one finding for each thing that is made wrong here.
load helper
load doctor

says_unknown() { # CHECK PATTERN
    jq -e --arg check "$1" --arg what "$2" \
        'any(.unknown[]; .check == $check and (.what | test($what)))' <<<"$report" >/dev/null ||
        { echo "$report" >&2; return 1; }
}

# Ignores findings about the machine that runs the tests; doctor_system.bats is stricter.
finds_nothing() {
    finds_only 'file system' room 'open files' 'address space' 'file size'
}

is_empty() { # FOLDER
    [ -z "$(ls -A "$1")" ]
}

# slowly MS COMMAND…: each of its flushes takes so much longer while the file `slow` is there
slowly() {
    local ms=$1
    shift
    touch slow
    LD_PRELOAD=slow_flush.so SLOW_FLUSH_MS=$ms SLOW_FLUSH_WHILE=$PWD/slow "$@"
}

@test "without a server it looks at the machine, says so, and leaves nothing behind" {
    unset VERTX_CLUSTER_ENDPOINTS
    mkdir here
    cd here
    examined
    finds_nothing
    says_unknown server '^not found'
    jq -e '.well[], .findings[] | select(.check == "room")' <<<"$report"
    is_empty .
}

@test "next to a node that is well it finds nothing, and the node goes on" {
    cli_wait_until answered
    finds_nothing
    jq -e --arg data "$BATS_FILE_TMPDIR/data" 'all(.findings[], .well[]; .check != "flushes" or
        (.what | contains($data)))' <<<"$report" # measured where the node has its log
    cli_wait_until test ! -e "$BATS_FILE_TMPDIR/data/doctor.tmp"
    exits 0 vxc map put m k v
    vxc doctor | grep -q '^well '
}

skips_host() {
    says_unknown host 'pass --data' &&
        jq -e 'all(.[][]; IN(.check; "file system", "room", "flushes", "open files", "memory") | not)' <<<"$report"
}

@test "a client's disk, limits and memory are checked only with --data" {
    start_another remote
    local endpoint
    endpoint=$(cat remote/endpoint)
    rm remote/endpoint # the node now appears to run on another machine
    ulimit -n 1000
    cli_wait_until answered -e "$endpoint"
    skips_host
    jq -e 'any(.well[]; .check == "versions")' <<<"$report"
    examined -e "$endpoint" --data .
    finds 'open files' 'only 1000'
    kill -STOP "$another"
    examined -e "$endpoint" --timeout 200ms
    skips_host
    finds node 'no node is serving' critical
}

reports_memory_and_slow_disk() {
    slowly 130 vxc doctor --data big >text
    [ $? -eq 1 ] && grep '^critical  memory' text && grep '^warning   flushes' text
}

# bats test_tags=preload
@test "findings come first, the heaviest before all others, each with a command" {
    start_another big --memory 1000G
    unset VERTX_CLUSTER_ENDPOINTS
    cli_wait_until reports_memory_and_slow_disk
    end_another "$another"
    grep -A 2 '^critical  memory: the node may use 1000 GiB' text | sed -n 3p | grep -q '/proc/'
    [ "$(grep -n '^critical  memory' text | cut -d: -f1)" -lt "$(grep -n '^warning   flushes' text | cut -d: -f1)" ]
    p50_ms=$(sed -n 's/^warning   flushes: .*p50 \([0-9]*\).*/\1/p' text)
    [ "$p50_ms" -ge 130 ]
    measure doctor.slow_flush_p50_ms "$p50_ms"
    [ "$(grep -n '^warning   flushes' text | cut -d: -f1)" -lt "$(grep -n '^well' text | head -n 1 | cut -d: -f1)" ]
}

# bats test_tags=preload
@test "a disk that hangs is told of in time, and the file is removed when it answers" {
    mkdir disk
    touch slow
    began=$(now_ms)
    slowly 600000 examined --data disk --timeout 4s 3>&-
    measure doctor.hung_disk_ms $(($(now_ms) - began))
    finds flushes 'is unresponsive' critical
    rm slow
    cli_wait_until is_empty disk
}

# bats test_tags=preload
@test "killed while it measures, it leaves no file" {
    mkdir disk
    touch slow
    LD_PRELOAD=slow_flush.so SLOW_FLUSH_MS=4000 SLOW_FLUSH_WHILE=$PWD/slow \
        vxc doctor --data disk >/dev/null 2>&1 3>&- &
    local doctor=$!
    cli_wait_until test -e disk/doctor.tmp
    kill -9 "$doctor"
    cli_wait_until is_empty disk
}

# bats test_tags=preload
@test "it says how long the room lasts, once the data are some days old" {
    report=$(LD_PRELOAD=wrong_clock.so WRONG_CLOCK_S=300000 vxc -o json doctor) || true
    jq -e '.well[], .findings[] | select(.check == "room") | .what | test("enough for .* at the average growth rate")' <<<"$report"
}

@test "retained log counts as free space" {
    mkdir -p disk/log
    truncate -s 10T disk/log/segment
    report=$(vxc -o json doctor --data disk) || true
    jq -e '.well[] | select(.check == "room") | .what | test("^[0-9]{2,} TiB free")' <<<"$report"
}

@test "limits of the shell, and of the process where one runs" {
    mkdir disk
    (ulimit -n 1000 && ulimit -f 2000000 && ulimit -v 40000000 && vxc -o json doctor --data disk >one) || true
    report=$(cat one)
    finds 'open files' 'only 1000, .* at most 808 connections'
    finds 'address space' '38 GiB'
    finds 'file size' '1.9 GiB'
    (ulimit -n 700 && exec vxcd --data bound >bound.log 2>&1 3>&-) &
    local bound=$!
    cli_wait_until grep -qw ready bound.log
    cli_wait_until answered --data bound
    end_another "$bound"
    finds 'open files' 'only 700'
}

@test "a node that hangs, and one that is down" {
    start_another still --port "$(free_ports 1)"
    kill -STOP "$another"
    unset VERTX_CLUSTER_ENDPOINTS
    examined --data still --timeout 1s
    finds node "process $another is running .* is not responding" critical
    end_another "$another"
    examined --data still
    finds_nothing
    says_unknown server 'cannot reach'
}

names_lost_member() {
    examined --data one && finds members 'member 1 at' warning
}

# bats test_tags=preload
@test "two members, clocks that differ, and one member that is lost" {
    local ports initial preload=wrong_clock.so
    ports=$(free_ports 2 | paste -sd ' ')
    initial=1=127.0.0.1:${ports% *},2=127.0.0.1:${ports#* }
    LD_PRELOAD=$preload WRONG_CLOCK_S=90 start_another one --node-id 1 --initial-cluster "$initial"
    local one=$another
    start_another two --node-id 2 --initial-cluster "$initial"
    unset VERTX_CLUSTER_ENDPOINTS
    cli_wait_until vxc -e "127.0.0.1:${ports% *}" map put m k v
    cli_wait_until answered --data one
    finds voters 'has two voters' notice
    finds clocks 'member 2 is (8[7-9]|9[0-2])\.[0-9] s behind that of member 1' warning
    end_another "$one"
    cli_wait_until names_lost_member # the other one is known from there
    # the command works anywhere
    cli_wait_until bash -c "vxc doctor --data one | grep -q 'vxc -e 127.0.0.1:.* member list$'"
    end_another "$another"
}

is_asked_for_tls() {
    examined --data sure && says_unknown server 'TLS'
}

@test "certificates that end soon" {
    vxc -q cert init certs --days 10
    start_another sure --tls certs/node
    unset VERTX_CLUSTER_ENDPOINTS
    cli_wait_until answered --data sure --tls certs/admin
    finds certificates 'member 1 at .*: the certificate .*expires in (9|10) days' warning
    finds certificates 'the client certificate \(admin.vxc.internal\)' warning
    finds certificates 'the CA certificate' warning
    cli_wait_until is_asked_for_tls # without a certificate: the machine alone
    end_another "$another"
    finds_nothing
}

@test "a reader that holds up the state is named" {
    start_another read
    export VERTX_CLUSTER_ENDPOINTS
    VERTX_CLUSTER_ENDPOINTS=$(cat read/endpoint)
    random_bytes 8000000 >big
    vxc map put m k --file big
    mkfifo pipe
    cli_wait_until dumps_whole read
    vxc dump --data read >pipe 2>/dev/null 3>&- &
    local reader=$!
    exec 7<pipe
    head -c 1 <&7 >/dev/null
    for _ in 1 2 3 4 5 6; do
        vxc map put m k --file big
        cli_wait_until state_has_all
    done
    cli_wait_until answered
    exec 7<&-
    end_another "$reader" "$another"
    finds readers "process $reader .* holds an old read transaction" warning
}

dumps_whole() { # DATA: is the value in LMDB?
    [ "$(vxc dump --data "$1" | wc -c)" -gt 1000000 ]
}

state_has_all() {
    vxc -o json status | jq -e '.lmdb_applied_index == .applied_index' >/dev/null
}

@test "bad input" {
    exits 2 vxc doctor --data nowhere
    says "No such file or directory"
    touch file
    exits 2 vxc doctor --data file
    says "not a directory"
    exits 2 vxc doctor -e 'x y'
    says "not a valid endpoint list"
    exits 2 vxc doctor more
}
