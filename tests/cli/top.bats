#!/usr/bin/env bats
# vxc top: a cluster of three on loopback, at once, live and for programs. The last test kills the primary.
load helper

talk=$BATS_TEST_DIRNAME/../lib/talk.py

port() { # NUMBER
    sed -n "$1p" "$BATS_FILE_TMPDIR/ports"
}

member_is_ready() { # NUMBER
    grep -qw ready "$BATS_FILE_TMPDIR/node$1.log"
}

setup_file() {
    local number initial endpoints
    cli_setup
    cli_tolerate_stalls
    free_ports 3 >ports
    endpoints=127.0.0.1:$(port 1),127.0.0.1:$(port 2),127.0.0.1:$(port 3)
    initial=1=${endpoints//,127/,N=127}
    initial=${initial/N=/2=}
    initial=${initial/N=/3=}
    for number in 1 2 3; do
        vxcd --data "d$number" --node-id "$number" --port "$(port "$number")" --initial-cluster "$initial" \
            >"node$number.log" 2>&1 3>&- &
        echo $! >"pid$number"
    done
    export VERTX_CLUSTER_ENDPOINTS=$endpoints
    for number in 1 2 3; do
        cli_wait_until member_is_ready "$number"
    done
    cli_wait_until vxc map put m k v 2>/dev/null
}

teardown_file() {
    local number pid
    for number in 1 2 3; do
        pid=$(cat "$BATS_FILE_TMPDIR/pid$number")
        kill -9 "$pid" 2>/dev/null || true
        wait "$pid" 2>/dev/null || true
    done
}

teardown() {
    local pid
    [ ! -e background ] || while read -r pid; do kill "$pid" 2>/dev/null || true; done <background
}

in_background() { # COMMAND…
    "$@" </dev/null >/dev/null 2>&1 3>&- &
    echo $! >>background
}

primary() {
    vxc member list -o json | jq -e '.[] | select(.role == "primary") | .id'
}

@test "one object for programs, with all members and their rates" {
    in_background vxc bench --op mixed --connections 2 --pipeline 4 --seconds 600 --keys 100
    cli_wait_until bash -c 'vxc map size bench | grep -qx 100'
    eventually_prints 0 'all(.members[]; .answers and .commit_index > 0 and .flush_p99_us > 0) and
        any(.members[]; .role == "primary" and .writes_per_second > 0 and .reads_per_second > 0) and
        all(.members[]; .lag_entries < 10000 and (.trouble | test("^$|slow disk|little room")))' \
        vxc top --once -o json --every 300ms
    [ "$(wc -l <<<"$output")" -eq 1 ]
    holds '[.members[].id] == [1, 2, 3]'
    holds '[.members[] | select(.role == "primary") | .id] == [.primary_id]'
    measure top.writes_per_s "$(jq '[.members[].writes_per_second] | max' <<<"$output")"
    measure top.reads_per_s "$(jq '[.members[].reads_per_second] | max' <<<"$output")"
    holds 'all(.members[] | select(.role == "backup"); .writes_per_second == 0)'
}

@test "the busiest process comes first, with all its connections" {
    in_background vxc -n quiet node join idle
    in_background vxc -n busy bench --op map-get --connections 3 --seconds 600 --keys 10
    bench=$!
    eventually_prints 0 "(.clients[0] | .pid == $bench and .connections >= 3 and .namespace == \"busy\" and
        .requests_per_second > 0 and .bytes_per_second > .requests_per_second) and
        ([.clients[].namespace] == [\"busy\", \"quiet\"])" vxc top --once -o json --every 100ms
    eventually_prints 0 '[.clients[].namespace] == ["quiet"]' vxc top -n quiet --once -o json --every 100ms
    exits 0 "$talk" "(pid $bench)" 'c' 'clients by traffic' 'q' -- vxc top --every 100ms
    exits 0 vxc top --once --every 100ms
    [[ $output != *CLIENT* && $output != *PROCESS* ]]
    vxc -q user add ann --grant read:busy --token-out ann.token
    eventually_prints 0 "[.clients[].pid] == [$bench]" vxc --token-file ann.token top -n busy --once -o json
}

@test "a contended lock is found behind 300 namespaces" {
    seq -f '-n a-%g counter add c 1' 300 | vxc shell >/dev/null
    in_background vxc -n z lock run last -- sleep 600
    in_background vxc -n z lock run last -- sleep 600
    eventually_prints 0 '[.locks[] | [.namespace, .name, .program]] == [["z", "last", "vxc"]]' \
        vxc top --once -o json --every 100ms
    for session in $(vxc session list | cut -f 1); do vxc session expire "$session" --yes || true; done
}

@test "a cluster at rest has no load: what top asks does not count" {
    eventually_prints 0 'all(.members[]; .writes_per_second == 0 and .reads_per_second <= 2)' \
        vxc top --once -o json --every 1s
}

@test "locks that are waited for, in each namespace, and names that stay text" {
    lock=$'l\e]0;title\a'
    in_background vxc -n elsewhere lock run "$lock" -- sleep 600
    cli_wait_until bash -c 'vxc -n elsewhere lock list 2>/dev/null | grep -q title'
    in_background vxc -n elsewhere lock run "$lock" -- sleep 600
    cli_wait_until bash -c 'vxc top --once -o json --every 100ms | jq -e ".locks_waiting == 1"'
    eventually_prints 0 '.locks == [.locks[0]] and .locks[0].namespace == "elsewhere" and .locks[0].waiting == 1' \
        vxc top --once -o json
    holds '.locks[0].name == "l\u001b]0;title\u0007" and (.locks[0].owner | startswith("vxc lock"))'
    holds '.sessions[0].locks_waiting == 1 and .sessions[1].locks_held == 1'
    exits 0 vxc top --once
    [[ $output == *'l\1b]0;title\07'*elsewhere* ]]
    [[ $output != *$'\e'* ]]
    exits 0 "$talk" 'title' 'q' -- vxc top
    [[ $output == *'l\1b]0;title\07'* && $output != *$'\e]0;'* ]]
}

# Fails if top draws a second frame before it reads the key.
draws_four_lines() {
    exits 0 "$talk" 'ROLE' 'q' -- sh -c 'stty cols 30 rows 4; exec vxc top' || return 1
    # shellcheck disable=SC2001 # a pattern with repetition
    sed 's/\x1b\[[0-9;?]*[a-zA-Z]//g' <<<"$output" | tr -d '\r' >lines
    [ "$(wc -l <lines)" -eq 4 ]
}

@test "keys, sizes and colours of a terminal" {
    exits 0 "$talk" 'q quit' ' ' 'paused' 's' 'by idle time' ' ' 'space pause' 'q' -- vxc top --every 100ms
    [[ $output == *$'\e[1m'* ]]
    exits 0 "$talk" 'q quit' 'q' -- vxc top --no-color
    [[ $output != *$'\e[1m'* && $output != *$'\e[31m'* ]]
    cli_wait_until draws_four_lines
    [ "$(wc -L <lines)" -le 30 ]
    exits 254 env TERM=dumb "$talk" 'ROLE' '' 'ROLE' '\x03' -- vxc top --every 100ms # ended by SIGINT
    [[ $output != *$'\e'* ]]
}

@test "the terminal is as it was after q, Ctrl-C and a crash" {
    # The outer shell tells what the terminal is like afterwards.
    outer='sh -c "echo \$\$ >pid; exec vxc top"; echo "status $?"; stty -a'
    exits 0 "$talk" 'q quit' 'q' -- sh -c "trap : INT; $outer"
    [[ $output == *$'\e[?1049l'*'status 0'*' icanon'*' echo '* ]]
    exits 0 "$talk" 'q quit' '\x03' -- sh -c "trap : INT; $outer"
    [[ $output == *$'\e[?1049l'*'status 130'*' icanon'*' echo '* ]]
    for signal in SEGV ABRT TERM; do
        rm -f pid shown
        "$talk" 'q quit' '' 'status' '' -- sh -c "$outer" >shown 3>&- &
        talking=$!
        cli_wait_until grep -qs 'q quit' shown
        kill "-$signal" "$(cat pid)"
        wait "$talking"
        output=$(cat shown)
        [[ $output == *$'\e[?1049l'*"status $((128 + $(kill -l "$signal")))"*' icanon'*' echo '* ]]
    done
}

@test "mistakes are told, and a cluster that is not there" {
    exits 2 vxc top --every 1ms
    says 'expected 100ms to 1h'
    eventually_exits 3 refused "$VXC_BIN/vxc" -e "$NOWHERE" top
}

@test "a member that hangs holds nobody up, and top goes on when the primary is killed" {
    old=$(primary)
    "$talk" "primary $old " '' "primary [^$old] " '' 'unreachable' 'q' -- vxc top --every 200ms >shown 3>&- &
    talking=$!
    cli_wait_until grep -q "primary $old " shown
    kill -9 "$(cat "$BATS_FILE_TMPDIR/pid$old")"
    wait "$talking"
    eventually_prints 0 ".primary_id != $old and .members_answering == 2" \
        vxc top --once -o json
    holds ".members[$old - 1] | (.answers | not) and .role == \"unreachable\" and (.trouble | test(\"refused\"))"
    kill -STOP "$(cat "$BATS_FILE_TMPDIR/pid$(primary)")"
    eventually_prints 3 '.primary_id == null and .members_answering == 1' \
        vxc top --once -o json
    says 'has no primary'
}
