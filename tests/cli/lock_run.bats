#!/usr/bin/env bats
# vxc lock run: no process that it started goes on without the lock, whoever is killed, stopped or cut
# off, and on a terminal the command has its place as if it ran alone.
load helper

# A command that leaves processes behind: in the background, in a session of their own, and deaf.
leaving() { # then COMMAND…, for a shell
    cat <<SH
sleep 1000 & echo \$! >>left
setsid sleep 1001 & echo \$! >>left
setsid sh -c 'trap "" TERM HUP INT; echo \$\$ >>left; while :; do sleep 0.1; done' &
until [ "\$(wc -l <left)" = 3 ]; do sleep 0.02; done
touch begun
$1
SH
}

all_are_gone() { # FILE with process ids
    local id
    while read -r id; do
        [ "$(cut -d ' ' -f 3 "/proc/$id/stat" 2>/dev/null || echo Z)" = Z ] || return 1
    done <"$1"
}

child_called() { # PID NAME
    local child children
    read -r -a children <"/proc/$1/task/$1/children"
    for child in "${children[@]}"; do
        [ "$(cat "/proc/$child/comm")" != "$2" ] || { echo "$child" && return; }
    done
    return 1
}

ends_with() { # STATUS PID
    local status=0
    wait "$2" || status=$?
    [ "$status" -eq "$1" ] || { echo "exit status $status instead of $1" >&2; return 1; }
}

lock_is_free() { # LOCK
    vxc -q lock run "$1" --no-wait -- true 2>/dev/null
}

@test "what the command leaves behind ends before the lock is given back" {
    exits 3 vxc lock run ends -- sh -c "$(leaving 'exit 3')"
    says 'terminating the processes that it left running'
    all_are_gone left
    lock_is_free ends
}

@test "all ends when the lock is lost" {
    vxc lock run lost -- sh -c "$(leaving wait)" 2>said 3>&- &
    run=$!
    cli_wait_until test -e begun
    exits 0 vxc --yes session expire "$(vxc lock info lost -o json | jq .session)"
    ends_with 4 "$run"
    grep -q 'the lock is lost' said
    all_are_gone left
}

@test "a command that exits with 0 on SIGTERM does not hide the loss of its lock" {
    vxc lock run polite -- sh -c 'trap "exit 0" TERM; touch begun; sleep 1000 & wait' 3>&- &
    run=$!
    cli_wait_until test -e begun
    exits 0 vxc --yes session expire "$(vxc lock info polite -o json | jq .session)"
    ends_with 4 "$run"
}

@test "a loss that is noticed only after the command has ended is a failure" {
    # shellcheck disable=SC2016 # for the inner shell
    vxc lock run late --lease 1h -- sh -c 'echo $$ >command; until [ -e go ]; do sleep 0.02; done' 2>said 3>&- &
    run=$!
    cli_wait_until test -s command
    keeper=$(child_called "$run" 'lock keeper')
    kill -STOP "$keeper"
    exits 0 vxc --yes session expire "$(vxc lock info late -o json | jq .session)"
    touch go
    cli_wait_until has_exited "$(cat command)"
    kill -CONT "$keeper"
    ends_with 4 "$run"
    grep -q 'the lock is lost' said
}

@test "a release that fails within the lease keeps the status of the command" {
    vxc lock run unreleased --lease 1h --timeout 1s -- kill -STOP "$(cli_node)" 2>said 3>&- &
    cli_wait_until has_exited $!
    kill -CONT "$(cli_node)"
    ends_with 0 $!
    grep -q 'cannot release the lock' said
}

@test "all ends when vxc is told to end, after the command had its time" {
    vxc lock run told --kill-after 10m -- sh -c "$(leaving 'trap "touch cleaned; exit 9" TERM
        touch careful
        while :; do sleep 0.02; done')" 3>&- &
    run=$!
    cli_wait_until test -e careful
    kill -TERM "$run"
    ends_with 9 "$run"
    [ -e cleaned ]
    all_are_gone left
}

@test "a command that does not end when it is told is killed" {
    vxc lock run deaf --kill-after 500ms -- sh -c 'trap "" TERM; echo $$ >left; touch begun
        while :; do sleep 0.02; done' 3>&- &
    run=$!
    cli_wait_until test -e begun
    kill -TERM "$run"
    ends_with 137 "$run"
    all_are_gone left
    lock_is_free deaf
}

@test "vxc is killed: all ends, then the lock is free" {
    vxc lock run killed --lease 1h -- sh -c "$(leaving wait)" 2>said 3>&- &
    run=$!
    cli_wait_until test -e begun
    kill -KILL "$run"
    exits 0 vxc lock run killed -- true
    all_are_gone left
    grep -q 'vxc was killed' said
}

@test "the keeper of the lock is killed: all ends at once" {
    vxc lock run keeper -- sh -c "$(leaving wait)" 3>&- &
    run=$!
    cli_wait_until test -e begun
    kill -KILL "$(child_called "$run" 'lock keeper')"
    ends_with 137 "$run"
    all_are_gone left
    lock_is_free keeper
}

@test "what ran before vxc took its place is left alone" {
    bash -c 'sleep 1002 & echo $! >before; exec vxc lock run exec -- sh -c "sleep 1003 & echo \$! >left; touch begun; wait"' 3>&- &
    run=$!
    cli_wait_until test -e begun
    kill -KILL "$(child_called "$run" 'lock keeper')"
    ends_with 137 "$run"
    all_are_gone left
    kill "$(cat before)"
}

@test "the keeper of the lock stands still: all ends with the lease" {
    vxc lock run stopped --lease 5s -- sh -c "$(leaving wait)" 2>said 3>&- &
    run=$!
    cli_wait_until test -e begun
    kill -STOP "$(child_called "$run" 'lock keeper')"
    ends_with 4 "$run"
    grep -q 'the lock keeper process is not responding' said
    all_are_gone left
}

@test "the status is the command's also when SIGCHLD is ignored" {
    exits 42 env --ignore-signal=CHLD "$VXC_BIN/vxc" --timeout 60s lock run ignored -- sh -c 'sleep 0.05; exit 42'
    exits 143 env --ignore-signal=CHLD "$VXC_BIN/vxc" --timeout 60s lock run ignored -- sh -c 'kill -TERM $$'
}

@test "a signal ends the wait for a server that does not answer" {
    python3 -c 'import socket, time
s = socket.create_server(("127.0.0.1", 0))
print(s.getsockname()[1], flush=True)
time.sleep(600)' >port 3>&- &
    silent=$!
    cli_wait_until test -s port
    vxc -e "127.0.0.1:$(cat port)" --timeout 1h lock run l -- true 3>&- &
    run=$!
    cli_wait_until child_called "$run" 'lock keeper'
    began=$(now_ms)
    kill -TERM "$run"
    cli_wait_until has_exited "$run"
    ends_with 143 "$run"
    measure lock_run.interrupted_wait_ms $(($(now_ms) - began))
    kill "$silent"
}

@test "messages that nobody reads cost nothing" {
    exits 4 bash -c 'vxc lock run unread -- sh -c "sleep 1000 & echo \$! >left; sleep 0.3; exit 4" 2> >(exec true)'
    all_are_gone left
}

@test "signals with a meaning go to the command, and do not end it" {
    vxc lock run meaning -- bash -c 'trap "echo hup >>got" HUP; trap "echo usr1 >>got" USR1; trap "exit 5" USR2
        touch begun; while :; do sleep 0.02; done' 3>&- &
    run=$!
    cli_wait_until test -e begun
    kill -HUP "$run"
    cli_wait_until grep -q hup got
    kill -USR1 "$run"
    cli_wait_until grep -q usr1 got
    kill -USR2 "$run"
    ends_with 5 "$run"
}

@test "one lock within another" {
    exits 6 vxc lock run outer -- vxc lock run inner -- sh -c 'vxc lock list -o raw | cut -f 1,2 >held; exit 6'
    [ "$(grep -v free <held | tr '\t\n' '  ')" = 'inner yes outer yes ' ]
    vxc lock run outer --lease 1h -- vxc lock run inner -- sh -c "$(leaving wait)" 3>&- &
    run=$!
    cli_wait_until test -e begun
    kill -KILL "$run"
    exits 0 vxc lock run outer -- true
    all_are_gone left
}

@test "without a terminal, and with nothing open but the output" {
    exits 0 setsid -w vxc lock run cron -- sh -c 'cut -d " " -f 7 /proc/$$/stat' <&-
    prints 0 # no controlling terminal
}

@test "nohup: what holds a session outlives its terminal" {
    nohup vxc node join hung-up 2>said 3>&- &
    node=$!
    nohup vxc lock run hung-up -- sh -c 'touch begun; until [ -e go ]; do sleep 0.02; done; exit 8' 3>&- &
    run=$!
    cli_wait_until grep -q joined said
    cli_wait_until test -e begun
    kill -HUP "$node" "$run"
    kill -TERM "$node" # comes after the other one
    ends_with 143 "$node"
    touch go
    ends_with 8 "$run"
}

# One process that reads: a second one may still take what is typed when the first has stopped.
@test "a terminal's job: Ctrl-Z stops it, and it keeps the lock until fg" {
    local echoes="while read -r line; do echo \$line; done"
    on_a_terminal "vxc lock run job --lease 5s -- sh -c 'echo begun; $echoes; echo after'\n" 'begun\r' 'one\n' \
        'one\r\none\r' '\x1a' 'Stopped[^>]*ready> ' 'sleep 7; vxc lock run job --no-wait -- true || echo still held\n' \
        '\nstill held[^>]*ready> ' 'fg\n' 'lock run.*\n' 'typed\n' 'typed\r\ntyped' '\x04' \
        '\nafter[^>]*ready> ' 'exit\n'
}

@test "a terminal's job: Ctrl-C ends it" {
    on_a_terminal "vxc lock run job -- sh -c 'echo begun; cat'\n" 'begun\r' 'typed\n' \
        'typed\r\ntyped\r' '\x03' 'ready> ' 'echo status $?\n' 'status 130[^>]*ready> ' 'exit\n'
}

@test "a terminal's job: Ctrl-Z while it waits for the lock" {
    vxc lock run busy -- sh -c 'touch held; until [ -e go ]; do sleep 0.02; done' 3>&- &
    holder=$!
    cli_wait_until test -e held
    on_a_terminal "vxc lock run busy -- sh -c 'echo begun >>log; cat'\n" 'position 1 in the queue' '\x1a' \
        'Stopped.*\s+ready> ' 'touch go; sleep 1; ls log\n' 'No such file[^>]*ready> ' 'fg\n' 'lock run.*\n' 'typed\n' \
        'typed\r\ntyped' '\x04' 'ready> ' 'cat log; exit\n'
    wait "$holder"
    [ "$(cat log)" = begun ]
}

@test "a terminal's job: Ctrl-C ends a script, too" {
    printf '%s\n' "vxc lock run job -- bash -c 'echo begun; exec cat'" 'echo went on' >script
    on_a_terminal 'bash script\n' 'begun\r' 'typed\n' 'typed\r\ntyped\r' '\x03' 'ready> ' \
        'echo status $?\n' 'status 130[^>]*ready> ' 'exit\n'
    [ "$(grep -c 'went on' shown)" = 0 ]
}
