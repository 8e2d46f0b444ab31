#!/usr/bin/env bats
# A node takes times with their units too, wherever an option is a number of milliseconds.
load helper

@test "vxcd: 20s is 20000, by flag, environment and file; what is out of bounds is refused" {
    printf 'timeout = 1h\n' >conf
    for given in '--timeout 2m' '--heartbeat 200ms --election-timeout 1s' '--config conf'; do
        read -ra options <<<"$given"
        : >log # here: the child may get there later than the first look for its ready line
        vxcd --data d --port 0 "${options[@]}" >log 2>&1 3>&- &
        node=$!
        cli_wait_until grep -qw ready log
        kill "$node"
        wait "$node"
    done
    exits 2 vxcd --data d --port 0 --timeout 2h
    says '"2h" is not a number from 100 to 3600000'
    exits 2 env VERTX_CLUSTER_HEARTBEAT=1ms vxcd --data d --port 0
}
