#!/usr/bin/env bats
# Sites a, b and c with one node each. The tests depend on each other, in this order.
load helper
load site

setup_file() {
    cli_setup
    free_ports 3 >ports
    export VERTX_CLUSTER_ELECTION_TIMEOUT=1s VERTX_CLUSTER_HEARTBEAT=100ms
    VERTX_CLUSTER_ENDPOINTS=$(addresses 1 2 3)
    export VERTX_CLUSTER_ENDPOINTS
    sites=(- a b c)
    for id in 1 2 3; do
        start_node "$id" "${sites[id]}" --initial-cluster "1=$(address 1),2=$(address 2),3=$(address 3)"
    done
}

teardown_file() {
    kill_all_nodes
}

@test "a voter is not removed just after another one has failed" {
    await_synchronized
    primary=$(vxc site status -o json | jq .primary_id)
    failed=$((primary % 3 + 1))
    signal_nodes STOP "$failed"
    exits 5 vxc -e "$(address "$primary")" --timeout 30s member remove "$((failed % 3 + 1))" --yes
    exits 0 vxc -e "$(address "$primary")" map put m available yes
    signal_nodes CONT "$failed"
}

@test "three voting sites are healthy, and collapsing them needs confirmation" {
    await_synchronized
    await_sites '.sites | map(.role) == ["voting", "voting", "voting"]'
    says_nothing
    exits 7 vxc site switchover a </dev/null
    says 'the voters are in 3 sites'
    says 'nothing was changed'
    await_sites '.sites | map(.voters) == [1, 1, 1]'
    "$BATS_TEST_DIRNAME/../lib/talk.py" 'Continue\? \[y/N\] ' 'y\n' -- vxc site switchover a --timeout 30s >shown
    grep -q 'warning: site a has 1 member, so the cluster goes from 3 voters to 1' shown
    await_sites '.sites | map(.role) == ["active", "standby", "standby"]'
}

@test "a member that has just failed is not made a voter" {
    for command in 'site switchover b' 'member promote 2'; do
        read -ra words <<<"$command"
        await_synchronized
        signal_nodes STOP 2
        eventually_exits 5 'member 2' vxc -e "$(address 1)" --timeout 3s "${words[@]}"
        exits 0 vxc -e "$(address 1)" map put m available yes
        signal_nodes CONT 2
    done
}

audited_steps() {
    grep -cE 'what=site_switchover .*result=(ok|ELIMIT)' "$BATS_FILE_TMPDIR/node1.log" || true
}

has_more_steps_than() { # COUNT
    [ "$(audited_steps)" -gt "$1" ]
}

# A full pipe blocks vxc when it reports the first step. After a stall of the machine the switchover
# is refused instead, and the caller tries again.
interrupt_switchover() {
    local pid steps status=0
    await_synchronized || return 1
    steps=$(audited_steps)
    [ -p pipe ] || mkfifo pipe
    exec 7<>pipe
    exec 8<pipe
    dd if=/dev/zero of=pipe bs=4096 oflag=nonblock 2>/dev/null || true
    vxc site switchover b --yes --timeout 1h -e "$(address 1)" 2>pipe 3>&- &
    pid=$!
    exec 7>&-
    cli_wait_until has_more_steps_than "$steps"
    kill -TERM "$pid"
    tr -d '\0' <&8 >errors
    exec 8<&-
    wait "$pid" || status=$?
    [ "$status" -eq 143 ]
}

@test "an interrupted switchover says how to continue, and can be reversed" {
    cli_wait_until interrupt_switchover
    grep -q 'to resume it, run: vxc site switchover b' errors
    grep -q 'to reverse it, run: vxc site switchover a' errors
    exits 0 vxc site switchover a --timeout 30s --yes
    await_sites '.sites | map(.role) == ["active", "standby", "standby"]'
}

@test "a failover reports the time after which writes may be lost" {
    vxc map put m kept yes
    written=$(date -u +%Y-%m-%dT%H:%M:%S.%3NZ)
    cli_wait_until has_confirmed_since "$(now_ms)"
    kill_nodes 1 3
    killed=$(date -u +%Y-%m-%dT%H:%M:%S.%3NZ)
    "$BATS_TEST_DIRNAME/../lib/talk.py" 'Continue\? \[y/N\] ' 'y\n' -- vxc site failover b >shown
    grep -q 'site b is now the active site in epoch 2, continuing from index [0-9]' shown
    grep -q '1 voter; 1 member removed permanently' shown
    exits 0 vxc site status -o table
    [[ $output == *'last failover: to site b at '* ]]
    [[ $output =~ 'acknowledged after '([^ ]*)' may be lost (replication lag at most '[0-9]+' ms, of which '[0-9]+' ms before' ]]
    [[ $written < ${BASH_REMATCH[1]} && ${BASH_REMATCH[1]} < $killed ]]
}

has_confirmed_since() { # UNIX-MS, with a margin for the failover's own survey
    vxc site status -o json | jq -e --argjson since "$1" '(.sites[1].lag_ms // 1e9) + 500 < now * 1000 - $since' >/dev/null
}

@test "two failovers on both sides of a partition are reported" {
    start_isolated 3 c
    eventually_exits 0 'next steps' vxc site failover c --yes -e "$(address 3)"
    eventually_exits 6 'both started epoch 2 and have diverged' vxc site status
}
