#!/usr/bin/env bats
# A healthy cluster of two whose primary advertises an address that the client cannot use: the
# follower keeps its connection through a tunnel, whose port is then closed and later taken by an
# unrelated node. The tests build on one another, in this order.
load helper

start() { # NAME COMMAND…
    "${@:2}" >"$BATS_FILE_TMPDIR/$1.log" 2>&1 3>&- &
    echo $! >"$BATS_FILE_TMPDIR/$1.pid"
    cli_wait_until grep -qw ready "$BATS_FILE_TMPDIR/$1.log"
}

start_node() { # NAME ADDRESS OPTION…
    start "$1" vxcd --data "$BATS_FILE_TMPDIR/$1" --port "${2##*:}" "${@:3}"
}

first_is_primary() {
    vxc -q -e "$PRIMARY" member transfer 1 >/dev/null 2>&1
    vxc -e "$FOLLOWER" status -o json | jq -e '.primary_id == 1' >/dev/null
}

setup_file() {
    cli_setup
    cli_tolerate_stalls
    { read -r PRIMARY && read -r ADVERTISED && read -r FOLLOWER; } < <(free_ports 3 | sed 's/^/127.0.0.1:/')
    export PRIMARY ADVERTISED FOLLOWER
    start tunnel python3 -I "$BATS_TEST_DIRNAME/tunnel.py" "${ADVERTISED##*:}" "${PRIMARY##*:}"
    start_node primary "$PRIMARY" --node-id 1 --initial-cluster "1=$ADVERTISED,2=$FOLLOWER" --advertise "$ADVERTISED"
    start_node follower "$FOLLOWER" --node-id 2 --initial-cluster "1=$ADVERTISED,2=$FOLLOWER"
    cli_wait_until first_is_primary
    vxc -e "$PRIMARY" user add shop --grant write:shop --token-file shop.token
    cli_wait_until vxc -e "$FOLLOWER" -n shop --token-file shop.token map put orders first 1
    kill -USR1 "$(<tunnel.pid)"
    cli_wait_until grep -q released tunnel.log
}

teardown_file() {
    local file
    for file in "$BATS_FILE_TMPDIR"/*.pid; do
        kill -9 "$(<"$file")"
        cli_wait_until has_exited "$(<"$file")"
    done
}

@test "an unreachable primary is reported with the remedy" {
    eventually_exits 3 "the primary at $ADVERTISED is unreachable (Connection refused), but $FOLLOWER redirects" \
        vxc -e "$FOLLOWER" --timeout 300ms map put orders k v
    says 'list an endpoint for every member'
    eventually_exits 3 "the primary at $ADVERTISED is unreachable" vxc -e "$FOLLOWER" --timeout 300ms watch map orders
    exits 0 vxc -e "$FOLLOWER,$PRIMARY" map put orders k v
}

@test "a redirect into another cluster is rejected and leaves no trace there" {
    start_node unrelated "$ADVERTISED" --node-id 7
    exits 0 vxc -e "$ADVERTISED" map put own k v
    for namespace in '' shop; do
        eventually_exits 3 'leads to a different cluster' \
            vxc -e "$FOLLOWER" -n "$namespace" --timeout 300ms map put orders stray v
    done
    exits 0 vxc -e "$ADVERTISED" map size orders
    prints 0
    exits 0 vxc -e "$ADVERTISED" namespace list
    [[ $output != *shop* ]]
}

@test "status and top do not show a node of another cluster as a member" {
    vxc -e "$FOLLOWER" status -o json >status.json 2>errors || true
    jq -e '[.members[].id] == [1, 2] and .members[0].role == "unreachable"' status.json
    grep "$ADVERTISED, the address of member 1, belongs to a different cluster" errors
    vxc -e "$FOLLOWER" top --once -o json >top.json || true
    jq -e '[.members[].id] == [1, 2] and .members[0].role == "unreachable"' top.json
}
