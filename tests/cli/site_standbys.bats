#!/usr/bin/env bats
# The active site a and the standby sites b to e, with one node each.
load helper
load site

setup_file() {
    cli_setup
    free_ports 5 >ports
    VERTX_CLUSTER_ENDPOINTS=$(addresses 1 2 3 4 5)
    export VERTX_CLUSTER_ENDPOINTS
    start_node 1 a --initial-cluster "1=$(address 1)"
    BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR add_standby 2 b 1
    BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR add_standby 3 c 1
    BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR add_standby 4 d 1
    BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR add_standby 5 e 1
}

teardown_file() {
    kill_all_nodes
}

has_key() { # ID KEY
    vxc dump --data "$BATS_FILE_TMPDIR/d$1" | grep -q "\"$2\""
}

has_logged() { # ID EVENT
    grep -q "$2" "$BATS_FILE_TMPDIR/node$1.log"
}

lists_lost_write() { # ID OPTION…
    exits 0 vxc site lost-writes --data "$BATS_FILE_TMPDIR/d$1" -o json "${@:2}"
    holds 'map(select(.op == "map put") | [.key, .namespace_name]) == [["only-in-d-and-e", "shop"]]'
    says "d$1/lost-writes/epoch-2-after-"
}

@test "a failover adopts the more recent log of a reachable site" {
    vxc -n shop map put m everywhere 1
    await_synchronized
    kill_nodes 2
    vxc map put m not-in-b 1
    cli_wait_until has_key 3 not-in-b
    kill_nodes 3
    vxc -n shop map put m only-in-d-and-e 1
    cli_wait_until has_key 4 only-in-d-and-e
    eventually_prints 0 '[.members[] | select(.id == 1).applied_index, select(.id == 5).lmdb_applied_index] | .[0] == .[1]' \
        vxc status -o json
    kill_nodes 1 4 5
    start_node 2 b
    start_node 3 c
    await_sites '.sites[1].reachable == 1 and .sites[2].reachable == 1' --timeout 500ms
    eventually_exits 0 'next steps' vxc site failover b --yes
    exits 0 vxc map get m not-in-b
    prints 1
}

@test "a standby that missed the failover saves the writes that it discards" {
    start_node 4 d
    vxc map put m after 1
    cli_wait_until has_key 4 after
    has_logged 4 lost_writes_saved
    lists_lost_write 4
    lists_lost_write 4 --after "$(vxc site status -o json | jq .last_failover.index)"
    rm -r "$BATS_FILE_TMPDIR/d4/lost-writes"
    exits 2 vxc site lost-writes --data "$BATS_FILE_TMPDIR/d4"
}

@test "a standby that cannot save those writes keeps its state until it can" {
    touch "$BATS_FILE_TMPDIR/d5/lost-writes"
    start_node 5 e
    cli_wait_until has_logged 5 lost_writes_not_saved
    cli_wait_until has_key 5 only-in-d-and-e
    rm "$BATS_FILE_TMPDIR/d5/lost-writes"
    cli_wait_until has_key 5 after
    has_logged 5 epoch_diverged
    lists_lost_write 5
}
