#!/usr/bin/env bats
# The layout of the help, and its examples run against a node.
load helper

setup_file() {
    cli_setup
    cli_start_node
    cat >shop.jsonl <<'END'
{"map":"config","key":"color","value":"blue"}
{"set":"tags","value":"urgent"}
{"multimap":"owners","key":"billing","value":"ann"}
{"counter":"orders","value":10}
{"end":true}
END
    cp shop.jsonl initial.jsonl
    vxc -q namespace import '' initial.jsonl
    vxc -q namespace import shop initial.jsonl
    vxc -q snapshot save backup.snap
    vxc map export config >config.jsonl
    vxc set export tags >tags.jsonl
    vxc multimap export owners >owners.jsonl
    vxc counter export >counters.jsonl
    echo '{"then":[{"op":"counter add","counter":"orders","delta":-1}]}' >transfer.json
    random_bytes 100 >logo.png
    printf '#!/bin/sh\n' >deploy.sh
    chmod +x deploy.sh
}

setup() {
    cd "$BATS_FILE_TMPDIR" || return 1
}

teardown_file() {
    cli_stop_node
}

families() {
    vxc help | sed -n '/^usage/,/^options/s/^  \([a-z]*\) .*/\1/p'
}

# commands FAMILY…: prints "map get", "map put", …, or the name of a family that is one command.
commands() {
    local family list
    for family in "$@"; do
        list=$(vxc help "$family" | sed -n "/^usage/q; s/^  vxc \($family [a-z-]*\) .*/\1/p")
        echo "${list:-$family}"
    done
}

examples() { # COMMAND
    local words
    read -ra words <<<"$1"
    vxc help "${words[@]}" | sed -n '/^examples:/,/^$/s/^  //p' | grep .
}

@test "the commands are grouped under headings" {
    exits 0 vxc help
    [ "$(sed -n '/^usage/,/^options/p' <<<"$output" | grep -c '^[a-z ]*:$')" -eq 6 ]
    [[ $output == *$'\ndata:\n  map '* && $output == *$'\nsecurity:\n  user '* ]]
    [ "$(families | sort -u | wc -l)" -eq 32 ]
}

@test "all help fits 100 columns, and the overview 80" {
    [ "$(vxc help | wc -L)" -le 80 ]
    mapfile -t all < <(families)
    while read -ra words; do
        [ "$(vxc help "${words[@]}" | wc -L)" -le 100 ] || { echo "too wide: ${words[*]}" >&2; false; }
    done < <(families && commands "${all[@]}")
}

@test "a command describes its own options and points to the global ones" {
    exits 0 vxc help member add
    [[ $output == *'--no-wait '*'exit after printing the command'* && $output == *$'examples:\n  vxc member add '* ]]
    [[ $output != *lock* && $output != *--no-color* && $output != *SIGINT* ]]
    [ "${output##*$'\n'}" = 'For the global options and exit statuses, run: vxc help' ]
    exits 0 vxc help lock acquire
    [[ $output == *'--no-wait '*'if the lock is held'* ]]
}

@test "the exit statuses are those of vxc explain" {
    meaning=$(vxc help | sed -n 's/^  7  *//p')
    [ -n "$meaning" ]
    vxc explain 7 | grep -qF "$meaning"
}

@test "the examples of the data commands run" {
    count=0
    while read -r command; do
        vxc -q namespace import '' initial.jsonl --replace --yes </dev/null
        script=$(examples "$command")
        case $command in
        'lock info') exits 0 vxc lock run deploy -- bash -ec "$script" </dev/null ;;
        'lock destroy') exits 1 bash -ec "$script" </dev/null ;; # vxc cannot create a free lock
        *) exits 0 bash -euo pipefail -c "$script" </dev/null ;;
        esac
        count=$((count + 1))
    done < <(commands map set multimap counter lock txn namespace)
    [ "$count" -ge 64 ]
}

@test "the examples that run until they are interrupted start" {
    scripts=$(examples watch && examples 'node join')
    while read -r line; do
        : >started
        bash -c "exec $line" </dev/null >/dev/null 2>started 3>&- &
        pid=$!
        cli_wait_until grep -qE '^vxc: (watching|joined) ' started
        kill "$pid"
        wait "$pid" || [ $? -eq 143 ]
    done <<<"$scripts"
}

@test "every command that a message, a script, the web UI or the manual names exists" {
    exits 0 python3 "$BATS_TEST_DIRNAME/named_commands.py"
    [ "${output% commands checked}" -ge 900 ]
}

@test "that check finds wrong families, commands and options in each kind of file" {
    printf '%s\n' 'puts("run: vxc lock "' '     "get NAME");' >wrong.c
    printf '%s\n' 'fail("see vxc -n shop map get m k" + " --ttl 1s");' >Wrong.java
    printf '%s\n' 'vxc backup FILE' 'vxc help member join' >wrong.sh
    # shellcheck disable=SC2016 # Markdown
    printf '%s\n' 'Run `vxc status' '--all`, or `vxc lock run l -- ls -l`.' >wrong.md
    exits 1 python3 "$BATS_TEST_DIRNAME/named_commands.py" wrong.c Wrong.java wrong.sh wrong.md
    prints 'wrong.c:1: vxc lock get does not exist
Wrong.java:1: vxc map get has no option --ttl
wrong.sh:1: vxc backup does not exist
wrong.sh:2: vxc member join does not exist
wrong.md:1: vxc status has no option --all
6 commands checked'
}
