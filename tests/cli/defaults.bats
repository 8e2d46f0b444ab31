#!/usr/bin/env bats
# What vxc does in the environment of a Vert.x application: its embedded server and its namespace.
load helper

terminal=$BATS_TEST_DIRNAME/../lib/terminal.py

# start_embedded STATE-DIRECTORY: sets $pid, $data and $address.
start_embedded() {
    data=$1/vertx-cluster/node
    mkdir -p "${data%/*}"
    vxcd --data "$data" >log 2>&1 3>&- &
    pid=$!
    cli_wait_until grep -qsw ready log
    address=$(cat "$data/endpoint")
}

teardown() {
    [ -z "${pid-}" ] || { kill -9 "$pid" && wait "$pid"; } || true
}

@test "the embedded server is the last resort, and is named on a terminal or with -v" {
    configured=$VERTX_CLUSTER_ENDPOINTS
    export HOME=$PWD XDG_STATE_HOME=relative
    start_embedded "$HOME/.local/state"
    exits 0 vxc ping -o json
    holds ".endpoint == \"$configured\""
    unset VERTX_CLUSTER_ENDPOINTS
    exits 0 vxc ping -o json
    holds ".endpoint == \"$address\""
    says_nothing
    exits 0 vxc ping -v
    says "using the embedded server at $address ($data)"
    exits 0 "$terminal" 200 vxc -n shop map list
    [ "$(grep -c "using the embedded server at $address" <<<"$output")" -eq 1 ]
    mkdir vxc-data
    echo "$configured" >vxc-data/endpoint
    exits 0 vxc ping -o json
    holds ".endpoint == \"$configured\""
    echo "$NOWHERE" >vxc-data/endpoint
    eventually_exits 3 "to use it, add: -e $address" "$VXC_BIN/vxc" --timeout 100ms map put m k v
}

@test "the endpoint file of a killed embedded server is ignored" {
    unrelated=$VERTX_CLUSTER_ENDPOINTS
    unset VERTX_CLUSTER_ENDPOINTS
    export XDG_STATE_HOME="$PWD/my state"
    start_embedded "$XDG_STATE_HOME"
    exits 0 vxc ping
    teardown
    pid=
    echo "$unrelated" >"$data/endpoint" # as if that server had taken the port
    exits 2 vxc ping
    says "the embedded server is not running; start a Vert.x application, or run: vxcd --data '$data'"
}

@test "VERTX_CLUSTER_NAMESPACE is the default for -n, with the precedence of the other variables" {
    vxc map put carts k default
    vxc -n 'my shop' map put carts k shop
    vxc -n other map put carts k other
    export VERTX_CLUSTER_NAMESPACE='my shop'
    vxc context add other -e "$VERTX_CLUSTER_ENDPOINTS" -n other
    exits 0 vxc map get carts k
    prints shop
    says_nothing
    exits 0 vxc shell <<<'map get carts k'
    prints shop
    exits 4 vxc -n 'my shop' lock run billing -- vxc lock run billing --no-wait -- true
    exits 0 vxc -n '' map get carts k
    prints default
    VERTX_CLUSTER_NAMESPACE='' exits 0 vxc map get carts k
    prints default
    exits 0 vxc --context other lock run l -- vxc map get carts k
    prints other
    VERTX_CLUSTER_ENDPOINTS='' VERTX_CLUSTER_CONTEXT=other exits 0 vxc map get carts k
    prints shop
    exits 0 vxc ping
    says_nothing
}

@test "while VERTX_CLUSTER_NAMESPACE is set, a removal in bulk needs -n" {
    export VERTX_CLUSTER_NAMESPACE='my shop'
    vxc map put bulk k v
    for command in {map,set,multimap}\ {clear\ bulk,destroy\ bulk,import\ bulk\ -\ --replace}; do
        exits 2 vxc shell <<<"$command --yes"
        says "add -n 'my shop', or -n '' for the default one"
    done
    exits 2 vxc txn <<<'{"then":[{"op":"map clear","map":"bulk"}]}'
    exits 0 vxc map remove bulk k
    exits 0 vxc -n 'my shop' shell <<<'map destroy bulk --yes'
}
