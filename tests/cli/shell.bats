#!/usr/bin/env bats
# vxc shell: the commands one after the other, typed on a terminal or from a script.
load helper

talk=$BATS_TEST_DIRNAME/../lib/talk.py

setup() {
    cd "$BATS_TEST_TMPDIR" || return 1
    export XDG_STATE_HOME=$PWD/state
}

teardown() {
    [ -z "${shell:-}" ] || kill "$shell" 2>/dev/null || true # when a test has failed
}

# script STATUS [OPTION…]: runs what it reads.
script() {
    local status=$1
    shift
    cat >script
    exits "$status" bash -c 'vxc shell "$@" <script' -- "$@"
}

typed() { # STATUS [EXPECTED TYPED]…
    local status=$1
    shift
    exits "$status" "$talk" "$@" -- vxc shell
}

@test "a script runs commands and ends with the first that fails" {
    script 1 <<'SCRIPT'
# what a release needs
map put script a 1
vxc map put script b 2

map entries script
map get script none
map put script c 3
SCRIPT
    prints $'a\t1\nb\t2'
    says 'standard input, line 6: exit status 1'
    exits 1 vxc map get script c
    script 1 --keep-going <<<$'map get script none\ncounter add script x\nmap get script a'
    prints 1
    says 'line 2: exit status 2'
    script 9 <<<$'exit 9\nmap put script c 3'
    exits 1 vxc map get script c
    script 0 <<<''
}

@test "a script by its name leaves standard input to the commands" {
    echo 'map put named k -' >named.vxc
    exits 0 bash -c 'printf typed | vxc shell named.vxc'
    exits 0 vxc map get named k
    prints typed
    script 2 <<<$'map put named k -\nmap put named lost 1'
    exits 0 vxc map get named k
    prints typed
    exits 2 vxc shell none.vxc
    says 'No such file'
}

@test "quotes are those of sh, and what sh would expand is refused" {
    script 0 <<'SCRIPT'
map put quotes 'a b' "c \"d\" \$e" # and so on
map put quotes two\ words 'first
second'
map put quotes e'm'"p"ty ''
map put quotes glob *
SCRIPT
    exits 0 vxc map get quotes 'a b'
    # shellcheck disable=SC2016 # nothing is to be expanded
    prints 'c "d" $e'
    exits 0 vxc map get quotes 'two words'
    prints $'first\nsecond'
    exits 0 vxc map get quotes empty
    prints ''
    exits 0 vxc map get quotes glob
    prints '*'
    # shellcheck disable=SC2016 # the same
    script 2 <<<'map put quotes k $HOME'
    # shellcheck disable=SC2016 # the same
    says 'expansion of $H is not supported'
    script 2 <<<'map put quotes k v > file'
    says 'the operator ">" is not supported'
    script 2 <<<"map put quotes k 'v"
    says 'unterminated quote'
    exits 1 vxc map contains quotes k
}

@test "options of the shell are those of each command, unless it has its own" {
    script 0 -n other -o json <<<$'map put options k v -o raw\nmap list\nmap get options k -o raw'
    prints $'[{"name":"options","size":1,"bytes":2}]\nv'
    exits 1 vxc map get options k
}

@test "what cannot be undone is asked for, or needs --yes" {
    vxc map put asked k v
    script 7 <<<'map clear asked'
    says '--yes'
    typed 0 'vxc> ' 'map clear asked\n' 'y/N' 'n\n' 'canceled' '' 'vxc \[7\]> ' 'map clear asked\n' \
        'y/N' 'y\n' 'vxc> ' '\x04'
    exits 0 vxc map size asked
    prints 0
}

@test "a command after a restart of the node takes effect once" {
    mkfifo lines
    vxc shell <lines >numbers 3>&- &
    shell=$!
    exec 4>lines
    echo 'counter add restarted 1' >&4
    cli_wait_until grep -q 1 numbers
    cli_kill_node
    cli_start_node 4>&-
    echo 'counter add restarted 1' >&4
    exec 4>&-
    wait "$shell"
    [ "$(tr '\n' ' ' <numbers)" = '1 2 ' ]
}

@test "Ctrl-C ends the command and not the shell, Ctrl-D ends the shell" {
    typed 0 'vxc> ' 'lock run held -- sh -c "echo begun; exec sleep 100"\n' '\nbegun' '\x03' \
        'vxc \[130\]> ' 'map put dropped' 'dropped' '\x03' 'vxc \[130\]> ' 'counter add kept 5\n' \
        '\n5' '' 'vxc> ' '\x04'
    exits 0 vxc lock run held --no-wait -- true
}

@test "a command that crashes ends a script, and none outlives the shell" {
    echo 'watch map crashed' >watch.vxc
    for victim in worker shell; do
        : >said
        vxc shell watch.vxc 2>said 3>&- &
        shell=$!
        cli_wait_until grep -q watching said
        worker=$(first_child "$shell")
        kill -9 "${!victim}"
        status=0
        wait "$shell" || status=$?
        [ "$status" -eq 137 ]
        cli_wait_until has_exited "$worker"
    done
}

# completes [EXPECTED TYPED]…: repeats the dialog, because Tab waits only 500 ms for the server.
completes() {
    TALK_SECONDS=10 cli_wait_until typed 0 "$@"
}

@test "Tab completes commands, options and names that the cluster has" {
    vxc map put 'tab one' key1 v
    vxc map put 'tab one' key2 w
    mkdir in
    echo '{"key":"one","value":"2"}' >in/lines
    typed 0 'vxc> ' 'coun\tad\ttabbed 5\n' '\n5' '' 'vxc> ' '\x04'
    completes 'vxc> ' 'map g\ttab\tkey\t2\n' '\nw' '' 'vxc> ' \
        'map g\ttab\tk\t\t' 'key1 +key2' '\x15map keys tab\t--li\t1\n' '\nkey1' '' 'vxc> ' \
        'map import tab\ti\tl\t\n' 'imported' '' 'vxc> ' 'map get tab\tone\n' '\n2' '' 'vxc> ' \
        'map put ' 'MAP KEY VALUE' '\x03' 'vxc \[130\]> ' '\x04' # what is still to be typed
}

@test "the history is for its owner alone, without secrets, and comes back" {
    typed 0 'vxc> ' 'counter add history 1\n' 'vxc> ' 'map put config password hunter2\n' 'vxc> ' \
        ' map put config hidden 1\n' 'vxc> ' '\x04'
    [ "$(stat -c %a state/vxc/history)" = 600 ]
    [ "$(cat state/vxc/history)" = 'counter add history 1' ]
    typed 0 'vxc> ' '\x1b[A\n' '\n2' '' 'vxc> ' '\x04'
    exits 0 vxc counter get history
    prints 2
}

@test "names stay text at the prompt and below it" {
    bad=$'\e]0;title\a'
    vxc map put "bad$bad" k v
    vxc map put bad2 k v
    completes 'vxc> ' 'map keys bad\t\n' '\nk' '' 'vxc> ' 'map list\n' 'title' '' 'vxc> ' '\x04'
    [[ $output != *$'\e]0;title'* ]]
}

@test "a command is limited to 32 MiB" {
    comment() { printf '#' && head -c $(($1 - 1)) /dev/zero | tr '\0' x && printf '\nexit 9\n'; }
    comment 33554432 >script
    exits 9 vxc shell script
    comment 33554433 >script
    exits 2 vxc shell --keep-going script
    says 'line 1: the command is longer than 33554432 bytes'
}

@test "a command is limited to 262144 words" {
    { echo exit && yes 0 | head -n 262143; } | tr '\n' ' ' >script
    exits 2 vxc shell script
    says 'exit: expected no argument'
    echo 0 >>script
    exits 2 vxc shell script
    says 'more than 262144 words'
}

@test "a quote that is never closed is reported in a long script" {
    { echo "map put m k 'v" && yes "map put m k 'v'" | head -n 100000; } >script
    exits 2 vxc shell script
    says 'unterminated quote'
}

@test "a script that is binary or unreadable is an error" {
    printf 'exit 0\0 1\n' >script
    exits 2 vxc shell script
    says 'line 1: contains a NUL byte'
    exits 2 vxc shell .
    says 'Is a directory'
}
