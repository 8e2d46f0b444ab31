#!/usr/bin/env bats
# Files as people have them: exports of others, and what Windows and spreadsheets save.
load helper

users='{"key":"user:1","value":"Zoë"}
{"key":"user:2","value":"\u00e9 😀"}'

is_imported() { # FILE
    exits 0 vxc map import "$BATS_TEST_NUMBER" "$1"
    says '2 entries imported'
    exits 0 vxc map get "$BATS_TEST_NUMBER" user:1
    prints Zoë
    exits 0 vxc map get "$BATS_TEST_NUMBER" user:2
    prints 'é 😀'
    exits 0 vxc --yes map destroy "$BATS_TEST_NUMBER"
}

# What the message says to do, done.
follow_the_advice() {
    local command
    command=$(tail -n 1 <<<"$errors")
    echo "advice: $command"
    eval "$command"
}

@test "byte order marks, UTF-16 and CRLF are read" {
    printf '\ufeff%s\n' "$users" >mark
    is_imported mark
    printf '\ufeff%s\r\n\r\n' "${users/$'\n'/$'\r\n'}" >crlf
    is_imported crlf
    for encoding in UTF-16 UTF-16LE UTF-16BE; do
        iconv -f UTF-8 -t "$encoding" mark >wide
        is_imported wide
        iconv -f UTF-8 -t "$encoding" <<<"$users" >bare
        is_imported bare
    done
    printf '\xff\xfe\x00\xd8x\x00' >broken
    exits 2 vxc map import broken broken
    says 'line 1: invalid UTF-16'
    for encoding in UTF-8 UTF-16; do
        printf '\ufeff{"then":[{"op":"map put","map":"tw","key":"k","value":"Zoë"}]}\r\n' |
            iconv -f UTF-8 -t "$encoding" >txn
        exits 0 vxc txn txn
        exits 0 vxc map get tw k
        prints Zoë
    done
}

@test "other files: the message names the cause and the command that helps" {
    local file="it's a file"
    try() { # CAUSE
        exits 2 vxc map import other "$file"
        says "$1"
        follow_the_advice
        exits 0 vxc map get other user:1
        prints Zoë
        exits 0 vxc --yes map destroy other
    }
    gzip <<<"$users" >"$file" && try gzip
    jq -s . <<<"$users" >"$file" && try 'a JSON array'
    jq -cs . <<<"$users" >"$file" && try 'a JSON array'
    jq -cs . <<<"$users" | iconv -f UTF-8 -t UTF-16 >"$file" && try 'a JSON array'
    jq . <<<"$users" >"$file" && try 'several lines'
    tr '\n' '\r' <<<"$users" >"$file" && try 'CR line endings'
    printf '%s\n' "${users%%$'\n'*}" | iconv -f UTF-8 -t WINDOWS-1252 >"$file" && try UTF-8
    printf 'user:1,Zoë\nuser:2,"a, b"\n' >"$file" && try CSV
    printf '\ufeffKey;Value\r\nuser:1;Zoë\r\n' >"$file" && try CSV
    printf 'Key;Value\r\nuser:1;Zoë\r\n' | iconv -f UTF-8 -t WINDOWS-1252 >"$file" && try CSV
    printf 'key\tvalue\r\nuser:1\tZoë\r\n' | iconv -f UTF-8 -t UTF-16 >"$file" && try CSV
    exits 2 bash -c 'gzip <<<"{}" | vxc map import other -'
    says 'gzip -dc | vxc map import other -'
    exits 2 bash -c 'gzip <<<"{}" | vxc txn'
    says 'gzip -dc | vxc txn -'
}

# As `etcdctl get --prefix "" -w json` and `consul kv export` write them; docs/reference/cli.md has the commands.
@test "exports of etcd and Consul come in as docs/reference/cli.md says" {
    local docs=$BATS_TEST_DIRNAME/../../docs/reference/cli.md
    cat >etcd.json <<'JSON'
{"header":{"cluster_id":14841639068965178418,"member_id":10276657743932975437,"revision":7,"raft_term":2},"kvs":[{"key":"L2FwcC91cmw=","create_revision":2,"mod_revision":5,"version":2,"value":"aHR0cDovL3g="},{"key":"/w==","create_revision":3,"mod_revision":3,"version":1,"value":"AA=="},{"key":"ZW1wdHk=","create_revision":6,"mod_revision":6,"version":1}],"count":3}
JSON
    printf '[\n\t{\n\t\t"key": "app/url",\n\t\t"flags": 0,\n\t\t"value": "aHR0cDovL3g="\n\t},\n\t{\n\t\t"key": "empty",\n\t\t"flags": 0,\n\t\t"value": ""\n\t}\n]\n' >consul.json
    etcd=$(grep -o "^jq .* etcd.json | vxc map import .*" "$docs")
    consul=$(grep -o "^jq .* consul.json | vxc map import .*" "$docs")
    eval "$etcd"
    exits 0 vxc map get etcd /app/url
    prints http://x
    exits 0 vxc map get etcd /w== --key64 -o json
    prints '{"value":"\u0000"}'
    exits 0 vxc map get etcd empty
    prints ''
    eval "$consul"
    exits 0 vxc map get consul app/url
    prints http://x
    exits 0 vxc map size consul
    prints 2
    eval "$(grep -A 1 '^jq .*@base64d' "$docs")"
    exits 0 vxc map entries config
    prints $'s:app/url\ts:http://x\ns:empty\ts:'
    exits 2 vxc map import advised etcd.json
    says etcdctl
    follow_the_advice
    exits 0 vxc map size advised
    prints 3
    exits 0 vxc --yes map clear advised
    exits 2 vxc map import advised consul.json
    says consul
    follow_the_advice
    exits 0 vxc map get advised app/url
    prints http://x
}
