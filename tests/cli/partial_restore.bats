#!/usr/bin/env bats
# One object or one namespace from a snapshot into a running cluster.
# shellcheck disable=SC2016 # inner shells expand these
load helper

setup_file() {
    cli_setup
    cli_start_node
    {
        printf '%s\n' '{"map":"empty"}' '{"map":"m"}' '{"map":"m","key":"","value":""}' \
            '{"map":"m","key64":"/wA=","value64":"AAH/"}' '{"map":"pages"}'
        seq -w 10001 | sed 's/.*/{"map":"pages","key":"&","value":"v"}/' # more than one page
        printf '%s\n' '{"set64":"/w=="}' '{"set64":"/w==","value":"a"}' '{"multimap":"m"}' \
            '{"multimap":"m","key":"k","value":"1"}' '{"multimap":"m","key":"k","value":"2"}' \
            '{"counter":"m","value":-9223372036854775808}' '{"counter":"zero","value":0}' '{"end":true}'
    } >shop.jsonl
    vxc namespace import shop shop.jsonl
    vxc -n shop map put __vertx.haInfo old node
    vxc map put timed k v --ttl 10h
    vxc map put timed forever v
    vxc snapshot save s.snap
    export SNAPSHOT=$PWD/s.snap SHOP=$PWD/shop.jsonl
}

@test "a namespace is exported alike from the cluster and from a snapshot" {
    vxc namespace export shop | cmp - "$SHOP"
    vxc -e "$NOWHERE" namespace export shop --snapshot - <"$SNAPSHOT" | cmp - "$SHOP"
    exits 0 vxc -e "$NOWHERE" -n shop set export /w== --name64 --snapshot "$SNAPSHOT"
    prints '{"value":"a"}'
    exits 0 vxc -n shop multimap export m --snapshot "$SNAPSHOT" --limit 1
    prints '{"key":"k","value":"1"}'
    [ "$(vxc -n shop counter export --snapshot "$SNAPSHOT")" = "$(vxc -n shop counter export)" ]
    exits 1 vxc namespace export shpo --snapshot "$SNAPSHOT"
    says 'the snapshot has no namespace "shpo"'
    exits 1 vxc namespace export shpo
    exits 2 vxc -n other namespace export shop
}

@test "a map comes back with its TTLs; other keys stay unless --replace is given" {
    vxc map put timed k changed
    vxc map put timed newer v
    exits 0 bash -o pipefail -c 'vxc map export timed --snapshot "$SNAPSHOT" | vxc map import timed -'
    exits 0 vxc map export timed
    jq -es 'map(.key) == ["forever", "k", "newer"] and .[0].ttl_ms == null and
        .[1].value == "v" and .[1].ttl_ms > 32400000 and .[1].ttl_ms <= 36000000' <<<"$output"
    exits 7 vxc map import timed - --replace </dev/null
    exits 2 bash -c 'vxc map export tmied --snapshot "$SNAPSHOT" | vxc map import timed - --replace --yes'
    says 'the snapshot has no map "tmied"'
    says 'nothing was changed'
    exits 0 vxc map get timed newer
    exits 0 bash -c 'vxc map export timed --snapshot "$SNAPSHOT" | vxc map import timed - --replace --yes'
    exits 1 vxc map get timed newer
}

@test "a namespace is replaced, except for the state of running Vert.x nodes" {
    vxc -n copy map put m newer v
    vxc -n copy set add newer v
    vxc -n copy counter add newer 1
    vxc -n copy map put __vertx.haInfo live node
    exits 0 bash -c 'vxc namespace export shop --snapshot "$SNAPSHOT" | vxc namespace import copy - --replace --yes'
    says '10008 entries imported'
    vxc namespace export copy | cmp - "$SHOP"
    exits 0 vxc -n copy map keys __vertx.haInfo
    prints live
}

@test "a truncated or interrupted import says how far it came" {
    local status=0 import
    exits 6 vxc namespace import cut - < <(head -n 4 "$SHOP")
    says 'the input is truncated'
    says 'nothing was changed'
    mkfifo fifo
    vxc map import interrupted - --acked acked <fifo 2>said 3>&- &
    import=$!
    exec 7>fifo
    echo '{"key":"k","value":"v"}' >&7
    cli_wait_until vxc map get interrupted k
    kill -TERM "$import"
    wait "$import" || status=$?
    [ "$status" -eq 143 ]
    grep -q 'the import stopped after 1 entries; it is safe to run the import again' said
}

@test "an array on one line is refused without being read to its end" {
    exits 2 vxc map import array - < <(printf '[' && yes '{"key":"k","value":"v"},' | tr -d '\n')
    says "jq -c '.[]' | vxc map import array -"
}
