#!/usr/bin/env bats
# The active site a and the standby sites b and c, with one node each.
load helper
load site

setup_file() {
    cli_setup
    free_ports 3 >ports
    VERTX_CLUSTER_ENDPOINTS=$(addresses 1 2 3)
    export VERTX_CLUSTER_ENDPOINTS
    start_node 1 a --initial-cluster "1=$(address 1)"
    BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR add_standby 2 b 1
    BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR add_standby 3 c 1
}

teardown_file() {
    kill_all_nodes
}

@test "a failover warns of a more recent log in another site, and the advice keeps its writes" {
    await_synchronized
    kill_nodes 2
    vxc map put m only-in-c 1
    await_sites '.sites[2].lag_entries == 0'
    signal_nodes STOP 1
    start_node 2 b --join "$(address 1)"
    await_sites '.sites[1].reachable == 1' --timeout 500ms
    eventually_exits 0 'site c has a more recent log than site b' vxc site failover b --dry-run --timeout 1h
    says 'fail over to site c, and then switch over to site b'
    kill_nodes 1
    eventually_exits 0 'next steps' vxc site failover c --yes
    # shellcheck disable=SC2154 # exits() sets $errors
    [[ $errors != *'more recent log'* ]]
    eventually_exits 0 'the active site' vxc site switchover b
    exits 0 vxc map get m only-in-c
    prints 1
}
