#!/usr/bin/env bats
# vxc status of three members: a summary on a terminal, and everything in a pipe.
load helper
load site

setup_file() {
    cli_setup
    cli_tolerate_stalls
    free_ports 3 >ports
    mkdir backups
    for id in 1 2 3; do
        start_node "$id" default --initial-cluster "1=$(address 1),2=$(address 2),3=$(address 3)" --backup backups
    done
    VERTX_CLUSTER_ENDPOINTS=$(addresses 1 2 3)
    export VERTX_CLUSTER_ENDPOINTS
    random_bytes 2000000 | vxc --timeout 60s map put m k -
}

teardown_file() {
    kill_all_nodes
}

# displays PATTERN COMMAND…: on a terminal of 80 columns; all of its lines are in $output.
displays() {
    output=$("$BATS_TEST_DIRNAME/../lib/terminal.py" 80 "${@:2}" | tr -d '\r')
    grep -qE -- "$1" <<<"$output"
}

@test "a terminal gets the verdict, the members, the data size and the last backup" {
    is_summary() {
        displays '^The cluster is healthy\.$' vxc status &&
            [ "$(grep -cE '^[123] +127.0.0.1:[0-9]+ +(primary|follower) ' <<<"$output")" -eq 3 ] &&
            grep -q '^Data: *2.0 MB, of a quota of 68.7 GB$' <<<"$output" &&
            grep -qE '^Last backup: [0-9]+m[0-9]+s ago$' <<<"$output"
    }
    cli_wait_until is_summary || { echo "$output" && false; }
    [ "$(grep -cv '^vxc: \|^  ' <<<"$output")" -eq 11 ]
    grep -x "Cluster id:  $(vxc status -o json | jq -r .cluster_id)" <<<"$output"
    [ "$(grep -v '^vxc: \|^  ' <<<"$output" | wc -L)" -le 80 ]
}

@test "-v adds the details, and --checkpoint the digests" {
    displays '^lmdb_applied_index ' vxc status -v
    displays 'STATE DIGEST' vxc status --checkpoint
    [[ $output != *lmdb_applied_index* ]]
}

@test "a pipe gets all details and no summary" {
    exits 0 vxc status -o table
    [[ $output == 'ID ADDRESS '*'STATE DIGEST'*lmdb_applied_index*BOUND* && $output != *'Last backup'* ]]
}

@test "a follower is a backup only in pipes and JSON" {
    for command in status 'status -v' 'member list' 'top --once'; do
        read -ra words <<<"$command"
        cli_wait_until displays ' follower ' vxc "${words[@]}"
        exits 0 vxc "${words[@]}" -o table
        [[ $output != *follower* ]]
    done
    cli_wait_until displays '"role":"backup"' vxc status -o json
}

@test "the verdict names the most severe findings" {
    kill_nodes 3
    cli_wait_until displays '^The cluster needs attention: .*unreachable \(member 3\); one more failure' vxc status
    kill_nodes 2
    cli_wait_until displays '^The cluster has a critical problem: .+\.$' vxc status
}
