# shellcheck shell=bash disable=SC2034 # the tests read $relay

# through_relay MODE [COMMAND]: sets $relay to a relay to the node; see relay.py.
through_relay() {
    [ -z "${relay_pid-}" ] || kill "$relay_pid" 2>/dev/null || true
    exec 5< <(exec python3 -I -S "$BATS_TEST_DIRNAME/relay.py" "$VERTX_CLUSTER_ENDPOINTS" "$@" 3>&-)
    relay_pid=$!
    read -r relay <&5
}

teardown() {
    [ -z "${relay_pid-}" ] || kill "$relay_pid"
}
