#!/usr/bin/env bats
# Tests that need localhost in /etc/hosts and IPv6 on loopback, which a container may lack.
load helper

teardown() {
    [ -z "${restored:-}" ] || { kill "$restored" && wait "$restored"; }
}

@test "a member is found under its host name" {
    exits 4 vxc member add "localhost:${VERTX_CLUSTER_ENDPOINTS##*:}" --no-wait
    says 'member 1 '
    says 'member remove 1'
}

@test "the line that restore prints starts a node on IPv6" {
    exits 0 vxc snapshot save s.snap
    exits 0 vxc snapshot restore s.snap --data six --initial-cluster "1=[::1]:$(free_ports 1)"
    # shellcheck disable=SC2154 # exits() sets it
    eval "exec $(sed -n 's/^vxc: start it: //p' <<<"$errors")" >log 2>&1 3>&- &
    restored=$!
    cli_wait_until grep -qw 'ready\|vxcd:' log
    grep -w ready log || { cat log >&2 && false; }
}
