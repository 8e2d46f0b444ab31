#!/usr/bin/env bats
# Site a (nodes 1 to 3) and site b (nodes 4 to 6): status, local reads, switchover and failover.
# The tests depend on each other, in this order.
# shellcheck disable=SC2154 # exits() sets $errors
load helper
load site

setup_file() {
    cli_setup
    free_ports 8 >ports
    export VERTX_CLUSTER_ELECTION_TIMEOUT=1s VERTX_CLUSTER_HEARTBEAT=100ms
    VERTX_CLUSTER_ENDPOINTS=$(addresses 1 2 3 4 5 6)
    export VERTX_CLUSTER_ENDPOINTS
    for id in 1 2 3; do
        start_node "$id" a --initial-cluster "1=$(address 1),2=$(address 2),3=$(address 3)"
    done
    for id in 4 5 6; do
        BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR add_standby "$id" b 1
    done
}

teardown_file() {
    kill_all_nodes
}

restart_b() { # ID…
    for id in "$@"; do
        start_node "$id" b --join "$(address 1)"
    done
}

@test "status shows every site from any one endpoint" {
    await_synchronized
    await_sites '.epoch == 1 and .last_failover == null and (.primary_id | IN(1, 2, 3)) and
        (.sites | map(del(.lag_ms, .lag_entries))) == [
            {name: "a", role: "active", members: 3, voters: 3, reachable: 3, member_ids: [1, 2, 3]},
            {name: "b", role: "standby", members: 3, voters: 0, reachable: 3, member_ids: [4, 5, 6]}] and
        .sites[0].lag_ms == 0 and .sites[1].lag_ms != null' -e "$(address 5)"
    says_nothing
    exits 0 vxc site status -o table
    [[ $output == 'SITE ROLE '*$'\nb    standby 3 '*' 4,5,6'$'\n\nepoch 1, primary '[123] ]]
    exits 0 vxc site status
    [ "$(cut -f 1,2 <<<"$output")" = $'a\tactive\nb\tstandby' ]
}

@test "member list, status and top show the site" {
    exits 0 vxc member list -o json
    holds 'map(.site) == ["a", "a", "a", "b", "b", "b"] and all(has("lag_ms"))'
    for command in status 'top --once --every 100ms'; do
        read -ra words <<<"$command"
        eventually_prints 0 '.members | map(.site) == ["a", "a", "a", "b", "b", "b"] and all(.epoch == 1)' \
            vxc "${words[@]}" -o json
    done
    for command in 'member list' status 'top --once --every 100ms'; do
        read -ra words <<<"$command"
        exits 0 vxc "${words[@]}" -o table
        [[ $output == *' SITE '* ]]
        grep -qE "$(address 4) .*\bb\b" <<<"$output"
    done
}

@test "site names are completed" {
    cli_wait_until completes $'a\nb' site switchover ''
    cli_wait_until completes b site failover b
    cli_wait_until completes $'a\nb' member add x --site ''
}

completes() { # EXPECTED WORD…
    exits 0 vxc completion words -- "${@:2}" && prints "$1"
}

@test "invalid and unknown sites are refused" {
    for command in switchover failover; do
        exits 2 vxc site "$command"
        exits 2 vxc site "$command" $'b\e[2J' --yes
        says 'invalid site name'
        [[ $errors != *$'\e'* ]]
        exits 1 vxc site "$command" c --yes
        says 'unknown site "c"'
        says 'a, b'
        says 'nothing was changed'
    done
    exits 2 vxc member add "$(address 7)" --site 'b;c'
    exits 2 vxc site switchover b --dry-run
    for command in status 'switchover b' 'failover b'; do
        read -ra words <<<"$command"
        exits 3 vxc -e "$NOWHERE" --timeout 500ms site "${words[@]}"
        says 'refused'
    done
}

served_by() { # ID COMMAND…: the command's last response came from that node
    exits 0 vxc -v -e "$(address "$1")" "${@:2}" &&
        [[ $(grep 'responded at index' <<<"$errors" | tail -n 1) == "vxc: $(address "$1") "* ]]
}

@test "--max-staleness reads from a standby" {
    vxc -n shop map put prices tea 3
    vxc -n shop counter add orders 1
    await_synchronized
    for command in 'map get prices tea' 'map entries prices' 'map export prices' 'counter list' 'lock list' \
        'node list' 'registration list' 'namespace export shop' 'dump'; do
        read -ra words <<<"$command"
        served_by 4 -n shop --max-staleness 1m "${words[@]}"
    done
    served_by 4 -n shop map get prices tea --max-staleness 1m
    prints 3
    exits 0 vxc -v -e "$(address 4)" -n shop map get prices tea
    [[ $errors != *"$(address 4) responded"* ]]
    printf '%s\n' 'map put m k v' 'map size other' >script
    served_by 4 shell script --max-staleness 1m
}

@test "--max-staleness is an error where it would have no effect" {
    for command in 'map put m k v' 'lock acquire l' 'watch map m' 'site status' 'member list' 'version' \
        'dump --data d' 'map export m --snapshot s' 'context add c'; do
        read -ra words <<<"$command"
        exits 2 vxc "${words[@]}" --max-staleness 1s
        says '--max-staleness applies only to'
    done
    for value in 0s 5 soon 50d; do
        exits 2 vxc map get m k --max-staleness "$value"
        says "--max-staleness \"$value\""
    done
}

@test "member add puts the site into the command" {
    exits 0 vxc member add "$(address 7)" --id 7 --no-wait
    [[ $output == *' --site a '* ]]
    exits 0 vxc member remove 7
    exits 0 vxc member add "$(address 7)" --id 8 --no-wait --standby
    [[ $output != *--site* ]]
    says 'started with --site SITE'
    exits 0 vxc member remove 8
    exits 0 vxc member add "$(address 7)" --id 9 --no-wait --site b
    [[ $output == *' --site b '* ]]
    says 'site b is not the active site'
    exits 0 vxc member remove 9
}

@test "a switchover goes there and back, and keeps a lock" {
    handle=$(vxc -q lock acquire kept --lease 5m -o json | jq -r .handle)
    await_synchronized
    exits 0 vxc site switchover b -e "$(address 1)" --timeout 30s -o json
    holds '.site == "b" and .steps >= 7'
    says 'step 1 of 7'
    says 'site b is now the active site'
    await_sites '.epoch == 1 and (.sites | map(.role)) == ["standby", "active"] and .primary_id > 3'
    exits 0 vxc site switchover b -o json
    holds '.steps == 0'
    says 'already the active site'
    await_synchronized
    exits 0 vxc site switchover a --timeout 30s
    prints ''
    exits 0 vxc lock release kept "$handle"
}

@test "split voters are reported, and a switchover reverses the split" {
    await_synchronized
    exits 0 vxc member promote 4
    says 'site b is not the active site'
    await_sites '.sites | map(.role) == ["voting", "voting"]'
    says 'as in an incomplete switchover'
    eventually_prints 1 'any(.findings[]; .check == "sites" and .level == "warning")' vxc check -o json
    eventually_prints 1 '(.findings | map(.check) | index("voters") == null) and
        any(.findings[]; .check == "sites" and (.command | endswith("site switchover SITE")))' vxc doctor -o json
    exits 0 vxc site switchover a --timeout 30s -o json --yes
    await_sites '.sites | map(.role) == ["active", "standby"]'
}

@test "a switchover to an unreachable site is refused, and the others report that site" {
    kill_nodes 5 6
    eventually_prints 0 'map(select(.id > 4) | .silent_ms > 2500) | all' vxc member list -o json
    exits 5 vxc site switchover b --timeout 1h
    says 'of site b is unreachable'
    says 'nothing was changed'
    await_sites '.sites[1] | .reachable == 1 and .lag_ms > 2000'
    eventually_prints 1 'any(.findings[]; .advice | contains("a standby does not affect the quorum"))' \
        vxc doctor -o json
    eventually_prints 1 'any(.findings[]; .check == "sites" and (.why | startswith("site b lags")))' vxc check -o json
    restart_b 5 6
}

@test "a failover is refused while the active site is reachable" {
    await_synchronized
    exits 4 vxc site failover b --yes
    says 'the active site is reachable'
    says 'otherwise restore its quorum'
    says 'nothing was changed'
    exits 4 vxc site failover a --yes
    says 'already the active site'
    exits 0 vxc site failover b --dry-run --ignore-active --yes
    await_sites '.epoch == 1 and .sites[0].role == "active"'
}

@test "a failover needs a reachable node, and a majority of the site" {
    kill_nodes 4 5 6
    exits 3 vxc site failover b --yes
    says 'no member of site b is reachable'
    says "$(address 5)"
    vxc member list -o json | jq '.[] | select(.role == "primary") | .id' >"$BATS_FILE_TMPDIR/old-primary"
    # These writes never reach site b.
    vxc -n shop map put prices coffee 4 --ttl 1h
    vxc -n created-later counter add visits 7
    vxc map put m lost yes
    signal_nodes STOP 1 2 3
    restart_b 4
    await_sites '.primary_id == 0' -e "$(address 4)" --timeout 500ms
    exits 5 vxc site failover b --yes
    says '--without-majority'
    says 'nothing was changed'
    exits 0 vxc site failover b --dry-run --without-majority
    [[ $output == *'the possible loss is unknown'*$'\n1 voter;'* ]]
    restart_b 5 6
}

@test "without a primary, status works and the other commands point to a failover" {
    await_sites '.primary_id == 0 and (.sites | map(.reachable)) == [0, 3] and .sites[1].lag_entries == null' \
        --timeout 500ms
    says 'vxc site failover b'
    eventually_exits 3 'vxc site failover b' vxc site switchover b -e "$(addresses 4 5 6)" --timeout 1s
    exits 3 vxc -e "$(address 4)" --timeout 1s -n shop map get prices tea --max-staleness 1h
    eventually_prints 1 'any(.findings[]; .command | endswith("site failover b --dry-run"))' \
        vxc doctor -o json -e "$(address 4)"
}

@test "a failover needs confirmation" {
    exits 7 vxc site failover b </dev/null
    prints ''
    says 'site b would become the active site in epoch 2'
    says 'add --yes'
    status=0
    "$BATS_TEST_DIRNAME/../lib/talk.py" 'Continue\? \[y/N\] ' 'n\n' -- vxc site failover b >shown || status=$?
    [ "$status" -eq 7 ]
    await_sites '.epoch == 1' --timeout 500ms
}

@test "a failover skips endpoints that hang, and reports where it continues" {
    exits 0 vxc site failover b --yes -o json --timeout 1h
    holds '(keys_unsorted == ["epoch", "site", "index", "term", "unix_ms", "lag_ms", "silent_ms", "voters", "removed"])
        and .epoch == 2 and .site == "b" and .voters == 3 and .removed == 3'
    index=$(jq .index <<<"$output")
    says "--after $index"
    says '--standby --site SITE'
    echo "$index" >"$BATS_FILE_TMPDIR/index"
    await_sites ".epoch == 2 and .last_failover.index == $index and (.sites | map(.name)) == [\"b\"]" -e "$(address 4)"
    exits 1 vxc -e "$(address 4)" map get m lost
    exits 0 vxc status -e "$(address 4)" -o json
    term=$(jq .term <<<"$output")
    [ "$term" -gt $((1 << 44)) ]
    for command in status 'top --once --every 100ms'; do
        read -ra words <<<"$command"
        exits 0 vxc -e "$(address 4)" "${words[@]}" -o table
        [[ $output == *" ${term:0:12}"[0-9][0-9]' '* ]]
    done
}

lists_lost_writes() {
    holds '[., inputs] | map(select(.op | IN("map put", "counter add")) | [.namespace_name, .name, .key, .value, .a]) ==
        [["shop", "prices", "coffee", "4", 3600000], ["created-later", "visits", null, null, 7], ["", "m", "lost", "yes", null]]'
}

# With another secret, the old nodes cannot contact the new site, as behind a partition.
@test "nodes of the old epoch are never presented as current" {
    kill_nodes 1 2 3
    for id in 1 2 3; do
        start_isolated "$id" a
    done
    await_sites '.epoch == 2 and (.sites | map(.name)) == ["b"] and .primary_id > 3' -e "$(addresses 1 4)"
    cli_wait_until warns 'node 1 is still in epoch 1, but epoch 2 has removed it' vxc site status
    cli_wait_until warns 'node 1 is still in epoch 1' vxc status
    eventually_prints 2 '.primary_id > 3 and any(.findings[]; .check == "sites" and .level == "critical")' vxc check -o json
    kill_nodes 1 2 3
}

warns() { # TEXT COMMAND…: whatever its exit status
    errors=$("${@:2}" 2>&1 >/dev/null) || true
    says "$1"
}

@test "lost-writes needs --after until the node is fenced" {
    exits 2 vxc site lost-writes --data "$BATS_FILE_TMPDIR/d1"
    says 'is not fenced'
    says '--after INDEX'
    exits 0 vxc site lost-writes --data "$BATS_FILE_TMPDIR/d1" --after "$(cat "$BATS_FILE_TMPDIR/index")"
    exits 2 vxc site lost-writes --data "$BATS_FILE_TMPDIR/d1" --after -1
    exits 2 vxc site lost-writes
    says '--data DIR'
    exits 2 vxc site lost-writes --data absent
    exits 2 vxc site lost-writes --data .
    says 'not a vxcd data directory'
}

checksums() { # DIRECTORY: LMDB's lock file is its table of readers
    find "$1" -type f ! -name lock.mdb -exec cksum {} + | sort
}

@test "lost-writes lists the writes of a fenced node with their namespaces" {
    id=$(cat "$BATS_FILE_TMPDIR/old-primary")
    start_node "$id" a
    cli_wait_until node_has_exited "$id"
    mv "$BATS_FILE_TMPDIR/d$id" "$BATS_FILE_TMPDIR/old"
    before=$(checksums "$BATS_FILE_TMPDIR/old")
    exits 0 vxc site lost-writes --data "$BATS_FILE_TMPDIR/old" -o json
    holds "all(.type == \"command\" and .index > $(cat "$BATS_FILE_TMPDIR/index"))"
    exits 0 vxc site lost-writes --data "$BATS_FILE_TMPDIR/old"
    says 'site b started epoch 2'
    says 'may never have been committed or acknowledged'
    lists_lost_writes
    [ "$(checksums "$BATS_FILE_TMPDIR/old")" = "$before" ]
}

@test "lost-writes fails if the logs diverged earlier, and survives corrupt files" {
    cp -r --sparse=always "$BATS_FILE_TMPDIR/old" copy
    sed -i 's/term=.*/term=999/' copy/fenced
    exits 6 vxc site lost-writes --data copy
    says 'THE LIST IS INCOMPLETE'
    says 'term 999 in the new epoch'
    lists_lost_writes
    # A shorter log that ends in a later term is not a prefix of the kept log.
    sed -i 's/term=[0-9]*/term=1/; s/index=[0-9]*/index=999999/' copy/fenced
    exits 6 vxc site lost-writes --data copy
    says 'so the logs diverged earlier'
    echo garbage >copy/fenced
    exits 6 vxc site lost-writes --data copy
    says 'fenced is corrupt'
    echo garbage >copy/state/data.mdb
    exits 0 vxc site lost-writes --data copy --after "$(cat "$BATS_FILE_TMPDIR/index")"
    says 'namespaces are shown only by id'
    [[ $output == *'"key":"coffee"'* && $output != *namespace_name* ]]
}

@test "doctor recognizes a fenced directory, and its snapshot can be saved and restored" {
    eventually_prints 1 'any(.findings[]; .check == "fenced" and .weight == "critical" and
        (.command | startswith("vxc site lost-writes --data ")))' \
        vxc doctor --data "$BATS_FILE_TMPDIR/old" -e "$(address 4)" -o json
    exits 0 vxc snapshot save old.snap --data "$BATS_FILE_TMPDIR/old"
    says 'is fenced'
    exits 0 vxc map export m --snapshot old.snap
    [[ $output == *'"lost"'* ]]
    exits 0 vxc snapshot restore old.snap --data restored
    [ ! -e restored/fenced ]
    # A restored log starts after the snapshot, like a compacted one.
    exits 6 vxc site lost-writes --data restored --after "$(cat "$BATS_FILE_TMPDIR/index")"
    says 'THE LIST IS INCOMPLETE'
    says 'were compacted'
}
