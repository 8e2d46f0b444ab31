#!/usr/bin/env bats
# Keys and values in the encoding of Vert.x: display, --type, --prefix, TTLs, and the check of writes.
# shellcheck disable=SC2154 # exits() sets $errors
load helper

# typed STATUS COMMAND…: runs it on a terminal; both streams are in $output.
typed() {
    local expected=$1
    shift
    # shellcheck disable=SC2016 # the inner shell expands them
    "$BATS_TEST_DIRNAME/../lib/terminal.py" 400 bash -c '"$@"; echo $? >status' - "$@" >shown
    output=$(tr -d '\r' <shown)
    [ "$(cat status)" = "$expected" ] || { printf 'status %s: %s\n%s\n' "$(cat status)" "$*" "$output" >&2; return 1; }
}

shows() {
    [[ $output == *"$1"* ]] || { printf 'expected: %s\nshown: %s\n' "$1" "$output" >&2; return 1; }
}

# Runs the command that the last message suggests, on a terminal.
follow_suggestion() {
    typed 0 bash -c "$(sed -n 's/.*use: vxc/vxc/p' <<<"$output")"
}

# vector NAME: prints the stored bytes of an object that Java has written.
vector() {
    local line
    line=$(grep -P "^object\t.*\t$1\$" "$BATS_TEST_DIRNAME/../vectors/values.txt" | cut -f 2)
    line=${line//\\/\\\\}
    printf '%b' "${line//%/\\x}"
}

ttl_ms() { # MAP KEY
    vxc map get "$1" "$2" --type auto -o json | jq '.ttl_ms // 0'
}

# The number of requests that the node has received.
requests() {
    vxc status -o json | jq -e .requests_total
}

@test "get on a terminal finds the tagged key, and reports its type and TTL" {
    vxc map put get s:color s:green
    vxc map put get l:17 'j:{"n":12345678901234567890123,"s":"a\"b"}' --ttl 100h
    typed 0 vxc map get get color
    prints $'vxc: key s:color, type String, no TTL\ngreen'
    typed 0 vxc map get get 17
    prints $'vxc: key l:17, type JsonObject, expires in 4d3h\n{"n":12345678901234567890123,"s":"a\\"b"}'
    typed 1 vxc map get get 18
    vxc multimap put get s:k i:5
    typed 0 vxc multimap get get k
    prints $'vxc: key s:k\nTYPE    VALUE\nInteger 5'
}

@test "pipes and explicit formats keep the stored bytes" {
    vxc map put piped s:color s:green --ttl 1h
    exits 1 vxc map get piped color
    says_nothing
    exits 0 vxc map get piped s:color -o json
    prints '{"value":"s:green"}'
    exits 0 vxc map entries piped -o table
    prints $'KEY     VALUE\ns:color s:green'
    typed 0 vxc map entries piped -o raw
    prints $'s:color\ts:green'
    typed 1 vxc map get piped color -o raw
    shows 'use: vxc map get piped s:color'
}

@test "a listing has columns for types and TTLs only where there are some" {
    vxc map put plain a b
    typed 0 vxc map entries plain
    prints $'KEY VALUE\na   b'
    typed 0 vxc map keys plain
    prints $'KEY\na'
    vxc map put listed l:1 'j:{"a":"\n"}' --ttl 100h
    vxc map put listed s:b c:65
    typed 0 vxc map entries listed
    prints $'KEY TTL  TYPE       VALUE\nl:1 4d3h JsonObject {"a":"\\n"}\ns:b      Character  A'
    typed 0 vxc map keys listed --limit 1
    prints $'KEY TYPE\nl:1 Long'
    vxc set add listed --value64 "$(vector enum | base64 -w0)"
    typed 0 vxc set values listed
    shows "--value64 $(vector enum | base64 -w0) java.util.concurrent.TimeUnit"
}

@test "web sessions and Java objects are readable in get, listings, dump and watch" {
    vector session | vxc map put sessions s:abc -
    vector enum | vxc map put sessions s:id -
    typed 0 vxc map get sessions abc
    shows 'type web session'
    shows '{"data":{"cart":{"tea":2}'
    typed 0 vxc map values sessions
    shows 'java.util.concurrent.TimeUnit (86 bytes)'
    typed 0 vxc dump
    shows '"value_type":"web session","value_display":{"data":{"cart"'
    exits 0 vxc dump -o table
    [[ $output != *value_display* ]]
    vector session >value
    "$BATS_TEST_DIRNAME/../lib/terminal.py" 400 vxc watch map sessions new --count 1 >watched 3>&- &
    until_watched() { vxc map put sessions s:new --file value && grep -q value_display watched; }
    cli_wait_until until_watched
    wait $!
    grep -q 'using the key s:new' watched
}

@test "an unreadable write is refused on a terminal, with a command that keeps the type and TTL" {
    vxc map put fix l:17 'j:{"a":1}' --ttl 1h
    typed 7 vxc map put fix 17 $'{"a": "it\'s $HOME"}'
    shows 'the key has no type tag'
    follow_suggestion
    exits 0 vxc map entries fix
    prints $'l:17\tj:{"a":"it\'s $HOME"}'
    [ "$(ttl_ms fix 17)" -gt 0 ]
    printf '{\n"b":2}\n' >value.json
    typed 7 vxc map replace fix l:17 --file value.json
    shows '--type Long,JsonObject'
    follow_suggestion
    typed 7 vxc map replace-if fix 17 '{"b":2}' '{"b":3}'
    follow_suggestion
    exits 0 vxc map entries fix
    prints $'l:17\tj:{"b":3}'
    typed 7 vxc map put-if-absent fix 18 '{}'
    shows "use: vxc map put-if-absent fix l:18 'j:{}'"
    typed 7 vxc map put fix l:17 'j:{"b":'
    shows 'the value has the tag j: but is not a JSON object'
    [[ $output != *use:* ]]
    vxc map put fix-text s:a 'j:{}'
    typed 7 vxc map put fix-text $'\e[0m' '{}'
    shows 'add --type auto'
    typed 7 vxc map put fix s:17 'j:{}'
    shows 'the key already exists with the type Long'
    typed 0 vxc map put fix l:19 'j:{}'
    prints ''
    typed 0 vxc map put fix 20 x --yes
    prints ''
    exits 0 vxc map get fix 20
}

@test "writes to sets and multimaps are checked, and their JSON is sorted" {
    vxc set add elements 'j:{"a":1}'
    typed 7 vxc set add elements 'j:{"z":1,"b":2}'
    shows "use: vxc set add elements 'j:{\"b\":2,\"z\":1}'"
    vxc multimap put elements s:k i:1
    typed 7 vxc multimap put elements k 2
    shows 'use: vxc multimap put elements s:k i:2'
    exits 0 vxc set add elements '{"y":1.50,"x":0}' --type auto
    exits 0 vxc set contains elements 'j:{"x":0,"y":1.5}'
}

@test "plain collections accept any write without a message" {
    typed 0 vxc map put ordinary a b
    prints ''
    typed 0 vxc map put ordinary s:x c
    prints ''
    exits 0 vxc map put ordinary d e
    says_nothing
    exits 0 vxc map put first s:x plain
    says_nothing
}

@test "a script gets the refusals that a terminal gets" {
    vxc map put scripted s:color s:green
    vxc set add scripted 'j:{"a":1,"b":2}'
    exits 7 vxc map put scripted s:color red
    says 'the value has no type tag'
    exits 7 vxc -q map put scripted color red
    says 'use: vxc map put scripted s:color s:red'
    exits 7 vxc shell <<<'map put scripted color red'
    exits 7 vxc set add scripted 'j:{"b":2,"a":1}'
    exits 7 vxc map import scripted - <<<'{"key":"color","value":"red"}'
    exits 0 vxc map entries scripted
    prints $'s:color\ts:green'
    exits 0 vxc map put scripted color red --yes
    says_nothing
}

@test "reads and writes with --yes make no extra request, and a write to a plain map makes one" {
    vxc map put counted s:a s:b
    vxc map put plain a b
    count() { # COMMAND…: prints the number of requests of a shell that runs them
        local before
        before=$(requests)
        printf '%s\n' "$@" | vxc shell --keep-going >/dev/null 2>&1 || true
        echo $(($(requests) - before))
    }
    base=$(count 'map size counted' 'map size counted' 'map size counted')
    [ "$(count 'map get counted a' 'map get counted s:a -o json' 'map put counted s:c s:d --yes')" -eq "$base" ]
    [ "$(count 'map put plain x 1' 'map put plain y 2' 'map put plain z 3')" -eq $((base + 3)) ]
}

@test "the sample of a map without type tags transfers no value" {
    head -c 1000000 /dev/zero | vxc -n raw map put blobs large -
    mkfifo commands
    vxc -n raw shell <commands >results 3>&- &
    exec 4>commands
    printf '%s\n' 'map put blobs small v' 'map get blobs small' >&4
    cli_wait_until grep -q v results
    eventually_prints 0 '.clients | length == 1' vxc top -n raw --once -o json --every 100ms
    exec 4>&-
    holds '.clients[0].sent_bytes < 10000'
}

@test "a miss on a terminal names the command that would match" {
    vxc map put missed i:7 s:v
    vxc set add missed s:member
    vxc multimap put missed s:k l:1
    typed 1 vxc map contains missed 7
    shows 'use: vxc map contains missed i:7'
    typed 4 vxc map remove-if missed i:7 v
    shows 'use: vxc map remove-if missed i:7 s:v'
    typed 1 vxc set remove missed member
    shows 'use: vxc set remove missed s:member'
    typed 1 vxc multimap remove missed k 1
    shows 'use: vxc multimap remove missed s:k l:1'
    typed 0 vxc multimap remove-key missed k
    shows 'use: vxc multimap remove-key missed s:k'
    typed 1 vxc map remove missed 8
    [[ $output != *use:* ]]
    exits 1 vxc map remove missed 7
    says_nothing
}

@test "--keep-ttl keeps the expiry, and a terminal reports its removal" {
    vxc map put ttl k 1 --ttl 1h
    before=$(ttl_ms ttl k)
    vxc map put ttl k 2 --keep-ttl
    vxc map replace ttl k 3 --keep-ttl
    vxc map replace-if ttl k 3 4 --keep-ttl
    vxc txn <<<'{"then":[{"op":"map put","map":"ttl","key":"k","value":"5","keep_ttl":true}]}'
    after=$(ttl_ms ttl k)
    [ "$after" -gt 0 ]
    [ "$after" -le "$before" ]
    exits 2 vxc map put ttl k 6 --keep-ttl --ttl 1s
    exits 2 vxc txn <<<'{"then":[{"op":"map put","map":"ttl","key":"k","value":"5","keep_ttl":true,"ttl_ms":5}]}'
    typed 0 vxc map put ttl k 6
    shows 'no longer expires'
    [ "$(ttl_ms ttl k)" -eq 0 ]
    vxc map put ttl k 7 --ttl 1h
    echo '{"then":[{"op":"map replace-if","map":"ttl","key":"k","expected":"8","value":"9"}]}' >txn.json
    typed 0 vxc txn txn.json
    [[ $output != *'no longer expires'* ]]
    vxc map put ttl k 8 --keep-ttl
    typed 0 vxc txn txn.json
    shows 'no longer expires'
}

@test "--type encodes with the named, the existing or the shared type" {
    vxc map put types 1 5 --type Integer,Long
    vxc map put types 1 +6 --type auto
    vxc map put types 2 7 --type auto
    vxc map put types 3 true --type boolean
    vxc map put untyped 1 '{ "a": 1 }' --type auto
    exits 0 vxc map entries types
    prints $'i:1\tl:6\ni:2\tl:7\ni:3\tt:true'
    exits 0 vxc map entries untyped
    prints $'s:1\tj:{"a":1}'
    exits 0 vxc map entries types --type auto --limit 1
    prints $'1\t6'
    exits 0 vxc map get types 3 --type auto -o json
    prints '{"key":3,"key_type":"Integer","value":true,"value_type":"Boolean"}'
    exits 2 vxc map put types 1 six --type auto
    says 'the value is not a valid Long, unlike the current one'
    exits 2 vxc map put types 1 six --type Long
    exits 2 vxc map put types 1 6 --type Number
    exits 2 vxc map entries types --type Long
    vxc map put types s:1 s:other --yes
    typed 0 vxc map get types 1
    shows 'key s:1, type String, no TTL; --type Integer selects another key with this text'
    exits 2 vxc map remove types 1 --type auto
    says 'both as String and as Integer'
    exits 0 vxc map remove types 1 --type String
    exits 3 vxc -e "$NOWHERE" --timeout 100ms map put types 1 6 --type auto
}

@test "--type auto does not add a type to a collection" {
    vxc map put strict l:1 'j:{}'
    exits 2 vxc map put strict two '{}' --type auto
    says 'the key is not a valid Long, unlike the existing ones; to store another type, name it with --type'
    exits 2 vxc map put strict 2 '{"a":' --type auto
    says 'the value is not a valid JsonObject'
    exits 2 vxc txn --type auto <<<'{"then":[{"op":"map put","map":"strict","key":"two","value":"{}"}]}'
    exits 2 vxc map import strict - --type auto <<<'{"key":"two","value":{}}'
    says '"key" is not a valid Long; to store another type, name it in "key_type"'
    typed 7 vxc map put strict two '{}'
    [[ $output != *use:* ]]
    exits 1 vxc map get strict two --type auto
    exits 4 vxc map replace-if strict 1 other '{}' --type auto
    exits 0 vxc map size strict
    prints 1
    vxc map put strict two text --type String,String
    exits 2 vxc map put fresh a '{"a":' --type auto
    vxc set add strict --value64 "$(vector enum | base64 -w0)"
    exits 2 vxc set add strict DAYS --type auto
    says 'only Java can write'
}

@test "one very long key does not widen the other rows" {
    vxc map put wide a 1
    vxc map put wide "$(printf 'k%.0s' {1..500})" 2
    typed 0 vxc map entries wide
    shows $'KEY VALUE\na   1\nkkk'
    shows 'kkk 2'
}

@test "a UUID key is shown, found and corrected by its text" {
    id=01234567-89ab-cdef-fedc-ba9876543210
    vxc map put orders "$(vector uuid | base64 -w0)" 'j:{"n":1}' --key64 --ttl 100h
    typed 0 vxc map keys orders --prefix $id
    shows "$id java.util.UUID"
    typed 0 vxc map get orders $id
    prints "vxc: key $id, type JsonObject, expires in 4d3h"$'\n{"n":1}'
    typed 7 vxc map put orders $id '{"n":2}'
    follow_suggestion
    vxc map put orders "${id/0/f}" '{"n":3}' --type auto
    vxc map export orders --type auto >orders.jsonl
    jq -se 'map([.key[:2], .key_type, .value.n, .ttl_ms > 0]) ==
        [["01", "java.util.UUID", 2, true], ["f1", "java.util.UUID", 3, false]]' orders.jsonl
    typed 1 vxc map remove orders $id
    follow_suggestion
    exits 0 vxc map contains orders "${id/0/f}" --type UUID
    exits 0 vxc map size orders
    prints 1
}

@test "an export with --type is readable, and its import restores every byte" {
    n=0
    while IFS=$'\t' read -r _ bytes _; do
        [ "$bytes" != % ] || bytes=
        bytes=${bytes//\\/\\\\}
        printf '{"key":"l:%s","value64":"%s"}\n' $((++n)) "$(printf '%b' "${bytes//%/\\x}" | base64 -w0)"
    done < <(grep -E '^(decode|object)' "$BATS_TEST_DIRNAME/../vectors/values.txt") | vxc map import all -
    vxc map export all --type auto >typed.jsonl
    grep -qF '"value":{"b":1,"a":[true,null,1.0E10]},"value_type":"JsonObject"' typed.jsonl
    vxc map import copy typed.jsonl --type auto
    cmp <(vxc map export all) <(vxc map export copy)
    vxc snapshot save all.snap
    vxc map export all --type auto --snapshot all.snap | cmp - typed.jsonl
}

@test "an import of plain JSON is refused, reported, or encoded" {
    vxc map put imported i:1 'j:{}'
    printf '%s\n' '{"key":"i:2","value":"j:{}"}' '{"key":"3","value":"{}"}' '{"key":"4","value":"{}"}' >plain.jsonl
    typed 7 vxc map import imported plain.jsonl
    shows 'line 2: the key has no type tag'
    exits 1 vxc map contains imported 3
    exits 0 vxc map import imported plain.jsonl --replace --yes
    [ "$(grep -c warning <<<"$errors")" -eq 1 ]
    vxc map put encoded i:1 'j:{}'
    printf '%s\n' '{"key":"2","value":"{\"a\":1}"}' '{"key":3,"value":[1],"ttl_ms":0}' | vxc map import encoded - --type auto
    exits 0 vxc map entries encoded
    prints $'i:1\tj:{}\ni:2\tj:{"a":1}\ni:3\ta:[1]'
    exits 2 vxc map import encoded - --type auto <<<'{"key":"x","key_type":"Long","value":1}'
    says 'line 1: "key" is not a valid Long'
    exits 2 vxc map import encoded - --type auto <<<'{"key":1,"value":null}'
    says 'line 1: "value" is null'
    vxc set import encoded - --type auto <<<'{"value":{"b":1,"a":2}}'
    exits 0 vxc set contains encoded 'j:{"a":2,"b":1}'
}

@test "a transaction is checked, or encoded with --type" {
    vxc map put txn s:color s:green --ttl 1h
    echo '{"if":[{"map":"txn","key":"color","equal":"green"}],
           "then":[{"op":"map put","map":"txn","key":"color","value":"red"},
                   {"op":"map get","map":"txn","key":"color"},{"op":"counter add","counter":"c","delta":1}]}' >txn.json
    typed 7 vxc txn txn.json
    shows '"key":"s:color","value":"s:red","keep_ttl":true'
    exits 0 vxc txn txn.json --type auto
    holds '.replies[1] == {found: true, value: "red", value_type: "String"}'
    exits 4 vxc txn txn.json --yes
    says_nothing
    exits 7 vxc txn <<<'{"then":[{"op":"map put","map":"txn","key":"a","value":"b"}]}'
    says 'the key has no type tag'
}

@test "--prefix filters keys and names, and on a terminal also matches after a tag" {
    for key in cold s:color s:size l:170; do
        vxc -q map put prefixed "$key" "s:$key" 2>/dev/null
        vxc set add prefixed "$key" 2>/dev/null
        vxc multimap put prefixed "$key" s:v 2>/dev/null
    done
    vxc counter add prefixed 1
    for command in 'map keys' 'set values' 'multimap keys'; do
        read -ra words <<<"$command"
        exits 0 vxc "${words[@]}" prefixed --prefix col
        prints cold
        typed 0 vxc "${words[@]}" prefixed --prefix col -o raw
        prints $'cold\ns:color'
    done
    typed 0 vxc map keys prefixed --prefix s -o raw
    prints $'s:color\ns:size'
    typed 0 vxc map entries prefixed --prefix col --limit 1
    [[ $output == *cold* && $output != *color* ]]
    exits 0 vxc map values prefixed --prefix 17 --type auto
    prints l:170
    for family in map set multimap counter; do
        exits 0 vxc "$family" list --prefix prefix -o json
        holds 'map(.name) == ["prefixed"]'
    done
    vxc snapshot save prefixed.snap
    exits 0 vxc map export prefixed --prefix s:s --snapshot prefixed.snap
    prints '{"key":"s:size","value":"s:s:size"}'
    exits 0 vxc set export prefixed --prefix l:
    prints '{"value":"l:170"}'
}

@test "a denied write is reported as such, after one denied read" {
    vxc user add narrow --grant write:shop --token-file token
    vxc map put private s:a s:b
    denials() { grep -c "audit .*user=narrow .*what=$1 .*result=" "$BATS_FILE_TMPDIR/node.log" || true; }
    put_is_logged() { [ "$(denials map_put)" -gt 0 ]; }
    exits 5 vxc --token-file token map put private a b
    cli_wait_until put_is_logged
    [ "$(denials map_scan)" -le 1 ]
    typed 5 vxc --token-file token map put private a b
    [[ $output != *Vert.x* ]]
    [ "$(denials '\(map_contains\|map_get\)')" -eq 0 ]
}
