#!/usr/bin/env bats
# Changes of the members that meet one another, or a place that is taken under another name.
load helper

free_places() { # COUNT
    free_ports "$1" | sed 's/^/127.0.0.1:/'
}

@test "changes at the same time wait for one another" {
    local place adds=()
    for place in $(free_places 6); do
        vxc member add "$place" --standby --no-wait >/dev/null 3>&- &
        adds+=($!)
    done
    for add in "${adds[@]}"; do wait "$add"; done
    exits 0 vxc member list -o json
    jq -e 'length == 7' <<<"$output"
}

@test "a member is found under another name of its address" {
    exits 4 vxc member add "127.1:${VERTX_CLUSTER_ENDPOINTS##*:}" --no-wait
    says 'member 1 '
    says 'member remove 1'
}

@test "a member that finds no other one says what helps when they have moved" {
    local places
    mapfile -t places < <(free_places 2)
    vxcd --data alone --port "${places[0]##*:}" --initial-cluster "1=${places[0]},2=${places[1]}" >log 2>&1 3>&- &
    local member=$! status=0
    cli_wait_until grep -q 'peer not reached.*new addresses with --initial-cluster' log || status=$?
    kill "$member"
    wait "$member" || true
    [ "$status" -eq 0 ]
}
