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

@test "VERTX_CLUSTER_NAMESPACE is not used, and causes a warning where it would matter" {
    vxc map put carts k default
    vxc -n 'my shop' map put carts k shop
    export VERTX_CLUSTER_NAMESPACE='my shop'
    exits 0 vxc -q map get carts k
    prints default
    says "warning: vxc does not use VERTX_CLUSTER_NAMESPACE; to select that namespace, add -n 'my shop'"
    exits 7 vxc map clear carts </dev/null
    says 'does not use VERTX_CLUSTER_NAMESPACE' # before the confirmation
    vxc context add shop -e "$VERTX_CLUSTER_ENDPOINTS" -n 'my shop'
    for choice in --namespace= '--namespace=my shop' --context=shop; do
        exits 0 vxc "$choice" map get carts k
        says_nothing
    done
    exits 0 vxc ping
    says_nothing
    VERTX_CLUSTER_NAMESPACE='' exits 0 vxc map get carts k
    says_nothing
}
