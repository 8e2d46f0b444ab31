#!/usr/bin/env bats
# An invalid import changes nothing, nor does a restore that is forbidden or too large. An interrupted one says how to
# complete it.
# shellcheck disable=SC2154 # exits() sets errors
load helper

setup_file() {
    cli_setup
    VERTX_CLUSTER_STATE_QUOTA=4M cli_start_node
}

# Each test has a namespace of its own, with one object of each type.
populate() {
    space=space$BATS_TEST_NUMBER
    printf '%s\n' '{"map":"m"}' '{"map":"m","key":"old","value":"v"}' '{"set":"s"}' '{"set":"s","value":"old"}' \
        '{"multimap":"mm"}' '{"multimap":"mm","key":"old","value":"v"}' '{"counter":"c","value":7}' '{"end":true}' >before
    exits 0 vxc namespace import "$space" before
}

is_unchanged() {
    says 'nothing was changed'
    vxc namespace export "$space" | cmp - before
    [ "$(vxc session list -o json | jq length)" = 0 ]
}

# entries COUNT SIZE [FIELDS]: map entries with values of SIZE bytes.
entries() {
    awk -v count="$1" -v size="$2" -v fields="${3:-}" \
        'BEGIN { for (i = 0; i < count; i++) printf "{%s\"key\":\"%05d\",\"value\":\"%0" size "d\"}\n", fields, i, 0 }'
}

# refuses STATUS FILE COMMAND…: from the file and from a pipe.
refuses() {
    exits "$1" vxc -n "$space" "${@:3}" "$2"
    is_unchanged
    exits "$1" vxc -n "$space" "${@:3}" - < <(cat "$2")
    is_unchanged
}

usage() {
    vxc limit list -o json | jq --arg name "$space" '.[] | select(.name == $name) | .used'
}

@test "invalid input changes nothing" {
    populate
    { entries 3 1 && echo '{"key":'; } >bad
    refuses 2 bad map import m --replace --yes
    refuses 2 bad multimap import mm --replace --yes
    refuses 2 bad map import m
    refuses 2 bad multimap import mm
    printf '{"name":"c","value":1}\n{"name":"d","value":2' >counters
    refuses 2 counters counter import
    printf '{"value":"a"}\n{"value":"%065537d"}\n' 0 >large
    refuses 2 large set import s --replace --yes
    says 'line 2: the value has 65537 bytes'
    entries 3 1 '"map":"m",' >truncated
    refuses 6 truncated namespace import "$space"
    refuses 6 truncated namespace import "$space" --replace --yes
    exits 2 vxc -n "$space" map import m - --replace --yes < <(entries 3 1 && sleep 0.7 && echo late)
    is_unchanged
}

# interrupted_export VICTIM ARGUMENT…: prints an export during which the export or the node is killed. The export
# cannot finish earlier, because it blocks on the pipe until then.
interrupted_export() {
    local exporter
    rm -f fifo && mkfifo fifo
    vxc -n large --timeout 1s "${@:2}" >fifo 3>&- &
    exporter=$!
    {
        head -c 1
        if [ "$1" = node ]; then cli_kill_node; else kill -KILL "$exporter"; fi
        cat
    } <fifo
    ! wait "$exporter"
}

@test "the output of an export that failed or was killed changes nothing" {
    populate
    # Lines of 256 bytes end exactly where the buffers of stdio and of a pipe do.
    entries 10000 229 | vxc -q -n large map import m -
    interrupted_export node map export m >failed
    VERTX_CLUSTER_STATE_QUOTA=4M cli_start_node
    interrupted_export export map export m >killed
    exits 0 vxc namespace remove large --yes
    for input in failed killed; do
        refuses 2 "$input" map import m --replace --yes
        says 'did the export fail?'
        refuses 2 "$input" map import m --type auto
    done
}

@test "input beyond the namespace limit or the state quota changes nothing" {
    populate
    { entries 5000 1000 '"map":"m",' && echo '{"end":true}'; } >huge
    refuses 5 huge namespace import "$space" --replace --yes
    says 'raise --state-quota'
    exits 0 vxc limit set namespace-bytes "$space" 10KiB
    entries 100 100 >large
    refuses 5 large map import m --replace --yes
    says 'vxc limit set namespace-bytes'
    exits 5 vxc -n "$space" map import m large
    says "to complete it, fix the cause and run: vxc map import m large --timeout 60s --namespace $space"
    [ "$(vxc session list -o json | jq length)" = 0 ]
}

# fits_exactly COMMAND…: the import is refused one byte below the usage that it results in, and succeeds at it.
fits_exactly() {
    local used
    exits 0 vxc limit set namespace-bytes "$space" 1MiB
    exits 0 vxc -n "$space" "$@"
    used=$(usage)
    exits 0 vxc namespace import "$space" before --replace --yes
    exits 0 vxc limit set namespace-bytes "$space" "$((used - 1))"
    exits 5 vxc -n "$space" "$@"
    is_unchanged
    exits 0 vxc limit set namespace-bytes "$space" "$used"
    exits 0 vxc -n "$space" "$@"
    exits 0 vxc -n "$space" "$@" # again, in a full namespace
    exits 0 vxc namespace import "$space" before --replace --yes
}

@test "the check agrees with the server to the byte, with replaced, overwritten and repeated entries" {
    populate
    { entries 2000 5 && entries 2000 5 && echo '{"key":"old","value":"longer"}'; } >pairs
    fits_exactly map import new pairs --replace --yes
    fits_exactly map import m pairs --replace --yes
    fits_exactly multimap import mm pairs --replace --yes
    printf '{"value":"%s"}\n' old new new >values
    fits_exactly set import s values --replace --yes
    { entries 20 5 '"map":"other",' && entries 20 5 '"map":"m",' && echo '{"set":"empty"}' && cat before; } >all
    fits_exactly namespace import "$space" all
    fits_exactly namespace import "$space" all --replace --yes
}

@test "an object that the user may not write changes nothing" {
    populate
    exits 0 vxc user add narrow --grant "read:$space" --grant "write:$space/m" --token-out token
    refuses 5 before --token-file token namespace import "$space" --replace --yes
    says 'cannot write "s": user narrow lacks write permission'
    printf '%s\n' '{"map":"m","key":"new","value":"v"}' '{"end":true}' >permitted
    refuses 5 permitted --token-file token namespace import "$space" --replace --yes
    exits 0 vxc --token-file token namespace import "$space" permitted
}

@test "an interrupted replacement prints the command that completes it" {
    local import status=0
    populate
    entries 100 1 >"my input"
    mkfifo acked
    exec 7<>acked
    head -c 65536 /dev/zero >&7 # the pipe is full, so the import blocks after its first entry
    vxc -q -n "$space" map import m "my input" --replace --yes --pipeline 1 --acked acked 2>said 3>&- &
    import=$!
    cli_wait_until vxc -n "$space" map get m 00000
    kill -TERM "$import"
    head -c 65536 <&7 >/dev/null
    wait "$import" || status=$?
    [ "$status" -eq 143 ]
    grep 'entries, and the previous data was removed' said
    [ "$(vxc session list -o json | jq length)" = 0 ]
    eval "$(sed -n 's/.*fix the cause and run: //p' said)"
    exits 0 vxc -n "$space" map size m
    prints 100
}

@test "the command that converts the input keeps the namespace and the other options" {
    populate
    entries 2 1 | gzip >input.gz
    exits 2 vxc -n "$space" map import m input.gz --replace --yes
    eval "$(grep '^  gzip -dc' <<<"$errors")"
    exits 0 vxc -n "$space" map size m
    prints 2
    exits 1 vxc map get m 00000
}

@test "a pipe leaves no temporary file, and a small one needs no temporary directory" {
    populate
    mkdir temporary
    TMPDIR=temporary exits 0 vxc namespace import "$space" - --replace --yes < <(cat before)
    rmdir temporary
    TMPDIR=temporary exits 0 vxc namespace import "$space" - --replace --yes < <(cat before)
}

@test "with --acked, a pipe is streamed, also from the middle of a line" {
    local import
    populate
    mkfifo fifo
    vxc -n "$space" map import m - --acked acked <fifo 3>&- &
    import=$!
    exec 7>fifo
    printf '{"key":"a","value":"1"}\n{"key":"b",' >&7
    cli_wait_until vxc -n "$space" map get m a
    echo '"value":"2"}' >&7
    exec 7>&-
    wait "$import"
    exits 0 vxc -n "$space" map get m b
}
