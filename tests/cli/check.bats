#!/usr/bin/env bats
# vxc check, as monitoring systems and containers run it: one line, numbers, and the exit statuses of
# plugins. The tests build on one another, in this order: members of a cluster of three fall silent.
load helper

port() { # NUMBER
    sed -n "$1p" "$BATS_FILE_TMPDIR/ports"
}

place() { # NUMBER
    echo "127.0.0.1:$(port "$1")"
}

signal() { # NAME NUMBER
    kill -"$1" "$(cat "$BATS_FILE_TMPDIR/pid$2")"
}

setup_file() {
    local number initial
    cli_setup
    cli_tolerate_stalls
    free_ports 4 >ports
    initial=1=$(place 1),2=$(place 2),3=$(place 3)
    VERTX_CLUSTER_ENDPOINTS=$(place 1),$(place 2),$(place 3)
    export VERTX_CLUSTER_ENDPOINTS
    for number in 1 2 3; do
        vxcd --data "d$number" --node-id "$number" --port "$(port "$number")" --initial-cluster "$initial" \
            >"node$number.log" 2>&1 3>&- &
        echo $! >"pid$number"
    done
    vxc map put m k v
}

teardown_file() {
    local number
    for number in 1 2 3; do
        kill -9 "$(cat "$BATS_FILE_TMPDIR/pid$number")" 2>/dev/null || true
        cli_wait_until has_exited "$(cat "$BATS_FILE_TMPDIR/pid$number")"
    done
}

# Free space and flush latency depend on the machine.
check=("${VXC_BIN:-}/vxc" check --exclude disk_room --exclude disk_flushes)

# judged STATUS TEXT ARGUMENT…: vxc check ends so, and says that.
judged() {
    local expected=$1 text=$2 status=0
    shift 2
    output=$(timeout "$hang_seconds" "${check[@]}" "$@") || status=$?
    [[ $status = "$expected" && $output = *"$text"* ]] || { echo "$status: $output" >&2; return 1; }
}

# becomes STATUS TEXT ARGUMENT…: the same, soon.
becomes() {
    cli_wait_until judged "$@"
}

@test "a cluster that is well: one line, numbers, 0" {
    # The cluster is OK before its last member has all entries.
    becomes 0 ' behind=0;'
    [[ $output = 'vertx-cluster OK: 3 members'* ]]
    [ "$(wc -l <<<"$output")" = 1 ]
    [[ $output = *' | members=3;;;0 silent=0;0;;0 behind=0;10000;;0 disk_free='*'%;10:;;0;100 sessions=0;;;0' ]]
}

@test "JSON and -v name what was looked at" {
    eventually_prints 0 '[.status, .exit, .members, .findings] == ["ok", 0, 3, []]' "${check[@]}" -o json
    becomes 0 '[+] versions: ' -v
    cli_wait_until bash -c 'vxc check -v | grep -q "^\[.\] disk_flushes: "'
}

@test "one node alone" {
    becomes 0 'the node is ready' ready -e "$(place 2)"
    becomes 0 'the node is alive' live -e "$(place 2)"
    judged 3 'several endpoints are set' ready
    becomes 2 'is not responding' live -e "$(place 4)"
}

@test "what cannot be asked is unknown" {
    judged 3 'expected one of primary, caught_up, ' --exclude typo
    judged 3 'expected "ready", "live"' raedy
    unset VERTX_CLUSTER_ENDPOINTS
    judged 3 UNKNOWN 2>/dev/null
    becomes 2 'no node is reachable' -e "$(place 4)"
    [ "$(vxc check --exclude typo -o json | jq -r .status)" = unknown ]
}

@test "a silent member is a warning: no other one may be lost" {
    local primary
    primary=$(vxc member list -o json | jq -e '.[] | select(.role == "primary") | .id')
    echo $((primary % 3 + 1)) >"$BATS_FILE_TMPDIR/first"
    echo $(((primary + 1) % 3 + 1)) >"$BATS_FILE_TMPDIR/second"
    signal STOP "$(cat "$BATS_FILE_TMPDIR/first")"
    becomes 1 "member $(cat "$BATS_FILE_TMPDIR/first"): unreachable; only 2 of 3 voters are reachable"
    becomes 0 OK --exclude members
    becomes 0 ready ready -e "$(place "$primary")" # no reason to restart a container
}

@test "without a majority it is critical" {
    signal STOP "$(cat "$BATS_FILE_TMPDIR/second")"
    becomes 2 'the cluster has no primary: writes are rejected'
    eventually_prints 2 '.findings[0].check == "primary"' "${check[@]}" -o json
}

@test "and well when they are back" {
    signal CONT "$(cat "$BATS_FILE_TMPDIR/first")"
    signal CONT "$(cat "$BATS_FILE_TMPDIR/second")"
    becomes 0 'vertx-cluster OK: 3 members'
}

@test "help has these exit statuses, and not those of other commands" {
    vxc help check | grep -q '0 OK, 1 warning, 2 critical, 3 unknown'
    ! vxc help check | grep -qE '124|exit statuses, run'
}
