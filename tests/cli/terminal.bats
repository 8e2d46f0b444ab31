#!/usr/bin/env bats
# What a terminal is sent: nothing of what others wrote is obeyed there; files and pipes get the bytes.
load helper

# Not script(1): it ends 10 ms after its command, and on a busy machine not everything has reached it by then.
terminal=$BATS_TEST_DIRNAME/../lib/terminal.py

# on_terminal COLUMNS COMMAND…: what a terminal of that width gets is in $shown.
on_terminal() {
    "$terminal" "$@" >shown || true
    shown=$(tr -d '\r' <shown)
}

shows() {
    [[ $shown == *"$1"* ]] || { printf 'expected: %q\nshown: %q\n' "$1" "$shown" >&2; return 1; }
}

# A terminal obeys ESC, BEL and the like, and U+0080 to U+009F; U+202E turns the text round.
shows_only_text() {
    ! LC_ALL=C grep -aqP '[\x00-\x08\x0b-\x1f\x7f]|\xc2[\x80-\x9f]|\xe2\x80[\xa8-\xae]' <<<"$shown" ||
        { printf 'obeyed: %q\n' "$shown" >&2; return 1; }
}

# in_background COMMAND…: its process id is in $!; it ends with the test.
in_background() {
    "$@" </dev/null 3>&- &
    echo $! >>background
}

teardown() {
    local pid
    [ ! -e background ] || while read -r pid; do kill "$pid" 2>/dev/null || true; done <background
}

bad=$'\e]0;title\a\u009b31m\u202eabc'

@test "values, names and messages are shown, not obeyed" {
    vxc map put "m$bad" "k$bad" "v$bad"
    for mode in raw json jsonl table; do
        for what in "get m$bad k$bad" "keys m$bad" "entries m$bad" "list"; do
            read -ra words <<<"$what"
            on_terminal 200 vxc -o "$mode" map "${words[@]}"
            shows title
            shows_only_text
        done
    done
    on_terminal 200 vxc map export "m$bad"
    shows '"key":"k\u001b]0;title'
    shows_only_text
    jq -e . <<<"$shown"
    on_terminal 200 vxc dump -o json
    shows title
    shows_only_text
    jq -e . <<<"$shown"
    on_terminal 200 vxc dump
    shows title
    shows_only_text
    on_terminal 200 vxc map "no$bad"
    shows 'unknown command'
    shows_only_text
    on_terminal 200 vxc counter add c "$bad"
    shows 'is not a 64-bit integer'
    shows_only_text
    on_terminal 200 vxc map import m "no$bad"
    shows 'No such file'
    shows_only_text
}

@test "sessions and events are shown, not obeyed" {
    in_background vxc node join "n$bad" --info "i$bad" >/dev/null 2>&1
    join=$!
    cli_wait_until bash -c 'vxc node list | grep -q title'
    on_terminal 300 vxc node list
    shows title
    shows_only_text
    on_terminal 300 vxc session list
    shows title
    shows_only_text
    kill "$join"
    wait "$join" || true
    : >shown
    in_background "$terminal" 300 vxc watch map events --count 1 >shown
    watch=$!
    cli_wait_until grep -q watching shown
    vxc map put events k "v$bad"
    wait "$watch"
    shown=$(tr -d '\r' <shown)
    shows '"value":"v\u001b]0;title'
    shows_only_text
}

@test "files and pipes get the bytes" {
    vxc map put bytes k "$bad"
    exits 0 vxc map get bytes k
    prints "$bad"
    exits 0 vxc map get bytes k --file out
    [ "$(cat out)" = "$bad" ]
    exits 0 vxc map values bytes
    prints "$bad"
}

@test "text of several lines stays readable, and a backslash can be told from an escape" {
    vxc map put text lines $'a\tb\nc\\d'
    on_terminal 80 vxc map get text lines
    [ "$shown" = "$(printf 'a%*sb\nc\\d' 7 '')" ] || [ "$shown" = $'a\tb\nc\\d' ]
    vxc map put text escaped $'\\\e'
    on_terminal 80 vxc map get text escaped
    [ "$shown" = '\5c\1b' ]
}

@test "a table cuts long texts and says so, but never a name or an id" {
    long=$(printf 'x%.0s' {1..200})
    vxc map put wide "$long" "$long"
    on_terminal 60 vxc map entries wide
    shows "$long"
    shows 'x…'
    on_terminal 60 vxc map keys wide
    shows "$long"
    vxc map put "$long" k v
    on_terminal 60 vxc map list
    shows "$long"
    on_terminal 30 vxc status -v
    shows "$(vxc status -o json | jq -r .cluster_id)"
    on_terminal 60 vxc lock acquire cut --lease 1h
    handle=$(grep -o '[^ ]*\.[^ ]*' <<<"$shown" | tail -n 1)
    exits 0 vxc lock release cut "$handle"
}

@test "the bar of an import is drawn over, and gone at the end" {
    seq 20000 | awk '{ printf "{\"key\":\"%d\",\"value\":\"v\"}\n", $1 }' >in.jsonl
    "$terminal" 100 vxc map import bar in.jsonl --pipeline 100 >shown
    tail -n 1 shown | grep -q '20000 entries imported'
    [ "$(wc -l <shown)" -eq 1 ]
}

@test "closed standard streams: what is opened later does not get what was meant for them" {
    echo '{"key":"a","value":1}' >in.jsonl
    vxc map import closed in.jsonl --acked keys >&- 2>&- || [ $? -eq 2 ]
    [ ! -s keys ]
    vxc map put closed k v
    exits 5 bash -c 'vxc map get closed k >&-'
    says 'standard output'
    exits 2 bash -c 'vxc map import closed - <&-'
    says 'standard input'
    exits 2 bash -c 'vxc map put closed k - <&-'
    exits 2 bash -c 'vxc txn <&-'
    exits 0 vxc map get closed k 2>&-
    prints v
}

@test "what is typed ends with one Ctrl-D" {
    exits 0 "$BATS_TEST_DIRNAME/../lib/talk.py" '' 'typed\n\x04' -- vxc map put typed k -
    exits 0 vxc map get typed k
    prints typed
}

@test "nor is what vxcd says of its options" {
    exits 2 vxcd --config "c$bad"
    says 'c?]0;title'
    shown=$errors
    shows_only_text
    exits 2 vxcd --data d --port "$bad"
    shown=$errors
    shows_only_text
}

@test "snapshots show the names of namespaces on a terminal, and their ids in a pipe" {
    vxc snapshot save before.snap
    random_bytes 3000000 | vxc -n "shop$bad" map put carts k -
    random_bytes 2000000 | vxc map put plain k -
    vxc snapshot save after.snap
    for command in 'inspect after.snap' 'diff before.snap after.snap'; do
        read -ra words <<<"$command"
        on_terminal 200 vxc -q snapshot "${words[@]}"
        grep -E '^maps +carts +shop' <<<"$shown"
        grep -E '^maps +plain +\(default\) ' <<<"$shown"
        shows_only_text
        vxc snapshot "${words[@]}" -o table | grep -E '^maps +plain +0 '
    done
    exits 0 vxc snapshot inspect after.snap -o json
    holds '.largest | (.[0].namespace_name | startswith("shop")) and .[1].namespace_name == "" and .[1].namespace == 0'
}
