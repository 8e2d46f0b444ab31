#!/usr/bin/env bash
# The data directories and snapshots written by each release (tests/lib/releases.txt) open in this
# build with all of their contents. Run by cluster_upgrade.sh.
# shellcheck source=../lib/node.sh
. "$(dirname "$0")/../lib/node.sh"

compressions=(lz4 zlib none)
sessions=$repository/tests/cluster/release_sessions.py

client() {
    vxc --timeout "${hang_seconds}s" -q "$@"
}

token() {
    # shellcheck disable=SC2016 # the command expands it
    client lock run lock -- sh -c 'echo "$VERTX_CLUSTER_FENCING_TOKEN"'
}

# populate NAMESPACE: writes every persistent data type.
populate() {
    seq 1000 | jq -Rc '{key: "key\(.)", value: "value\(.)"}' | client -n "$1" map import map - &&
        seq 50000 | client -n "$1" map put map large - &&
        printf '\0\377' | client -n "$1" map put map binary - &&
        client -n "$1" map put map "$(printf 'long%02000d' 1)" value &&
        client -n "$1" map put map expiring value --ttl 24h &&
        client -n "$1" map remove map key7 &&
        client -n "$1" map create empty &&
        client -n "$1" set add set element &&
        client -n "$1" multimap put multimap key one &&
        client -n "$1" multimap put multimap key two &&
        client -n "$1" counter add counter 42
} >/dev/null

# Prints what clients can read from the running node.
contents() {
    local namespace
    for namespace in first second; do
        client -n "$namespace" map export map | jq -cS 'del(.ttl_ms)' &&
            client -n "$namespace" map list &&
            client -n "$namespace" set values set &&
            client -n "$namespace" multimap entries multimap &&
            client -n "$namespace" counter get counter || return
    done
    [ "$has_users" = no ] || client user list
}

# Prints the node entries and registered addresses, which belong to sessions.
session_contents() {
    local namespace
    for namespace in first second; do
        client -n "$namespace" node list -o jsonl && client -n "$namespace" registration list -o jsonl || return
    done
}

# session_rows COMMAND…: the session, node and registration rows in the output of dump or snapshot export.
session_rows() {
    vxc "$@" | jq -cS 'select(.db | IN("sessions", "nodes", "registrations"))'
}

# write_data PROGRAMS DIRECTORY: the release writes snapshots and the data directories `killed` and
# `stopped`. Sets has_users and old_token.
write_data() {
    local PATH=$1:$PATH directory=$2 compression
    mkdir "$directory"
    node_start "$directory/stopped"
    populate first || give_up "$release writes data"
    "$sessions" create first >"$directory/sessions" || give_up "$release opens sessions"
    has_users=no
    if vxc help user >/dev/null 2>&1; then
        has_users=yes
        client user add app --grant write:first --token-file "$directory/token" || give_up "$release adds a user"
    fi
    old_token=$(token) || give_up "$release grants a lock"
    node_stop
    # The log must be replayed after a crash: pair it with the state from before the next writes.
    cp -a "$directory/stopped/state" "$directory/earlier-state"
    node_start "$directory/stopped"
    populate second || give_up "$release writes more data"
    "$sessions" create second >>"$directory/sessions" || give_up "$release opens more sessions"
    session_contents >"$directory/expected-live" || give_up "$release reads its sessions"
    equal "$release: all nodes and addresses are written" 12 "$(wc -l <"$directory/expected-live")"
    contents >"$directory/expected" || give_up "$release reads its data"
    equal "$release: all map entries are written" 2006 "$(grep -c '^{"key' "$directory/expected")"
    node_kill
    cp -a "$directory/stopped" "$directory/killed"
    rm -r "$directory/killed/state"
    mv "$directory/earlier-state" "$directory/killed/state"
    node_start "$directory/stopped"
    for compression in "${compressions[@]}"; do
        client snapshot save "$directory/$compression.snap" --compression "$compression" >/dev/null ||
            give_up "$release saves a snapshot"
    done
    node_stop
    session_rows dump --data "$directory/stopped" >"$directory/expected-rows"
    check "$release: the dump has registrations" grep -q '"db":"registrations"' "$directory/expected-rows"
}

# reads_unmigrated WHAT COMMAND…: this build reads the same rows as the release, in its state format.
reads_unmigrated() {
    check "$release, $1: sessions are complete before the migration" \
        diff "$work/$release/expected-rows" <(session_rows "${@:2}")
}

is_migrated() {
    [ "$(status_value state_format)" = 7 ]
}

# keeps_sessions WHAT: the sessions of the release work on the running node, and closing them removes what they own.
keeps_sessions() {
    check "$release, $1: nodes and registrations are complete" diff "$work/$release/expected-live" <(session_contents)
    check "$release, $1: sessions resume and own their registrations" "$sessions" close <"$work/$release/sessions"
}

# opens_complete WHAT DATA [CHECK]: this build serves DATA with the contents that the release read from it. CHECK
# closes the sessions of a data directory; a restore removes them.
opens_complete() {
    node_start "$2"
    check "$release, $1: the state has the current format" wait_until "$hang_seconds" is_migrated
    [ $# -lt 3 ] || "$3" "$1"
    equal "$release, $1: no node or registration is left" '' "$(session_contents || echo failed)"
    contents >"$work/actual"
    check "$release, $1: the contents are complete" cmp "$work/$release/expected" "$work/actual"
    equal "$release, $1: the TTL is kept" expiring \
        "$(client -n second map export map | jq -r 'select(.ttl_ms > 23 * 3600000) | .key')"
    check "$release, $1: fencing tokens rise" test "$(token)" -gt "$old_token"
    equal "$release, $1: writes succeed" 43 "$(client -n first counter add counter 1)"
    client limit set namespace-bytes first 1 || give_up "$release, $1: a limit is set"
    equal "$release, $1: the existing data counts against a limit" 369462 "$(client limit list -o json | jq '.[].used')"
    node_stop
    equal "$release, $1: the node stops cleanly" 0 "$node_status"
    rm -r "$2"
}

python3 "$repository/tests/cluster/old_build.py" || exit
mapfile -t commits < <(releases | cut -d ' ' -f 1)
for commit in "${commits[@]}"; do
    release=${commit:0:7}
    programs=$repository/build/releases/$commit/programs
    [ -x "$programs/vxcd" ] || give_up "$release is built in $programs"
    write_data "$programs" "$work/$release"
    reads_unmigrated 'data directory' dump --data "$work/$release/stopped"
    reads_unmigrated 'data directory after kill -9' dump --data "$work/$release/killed"
    reads_unmigrated snapshot snapshot export "$work/$release/lz4.snap"
    opens_complete 'data directory after a clean stop' "$work/$release/stopped" keeps_sessions
    opens_complete 'data directory after kill -9' "$work/$release/killed" keeps_sessions
    for compression in "${compressions[@]}"; do
        snapshot=$work/$release/$compression.snap
        check "$release, snapshot ($compression): it verifies" vxc snapshot verify "$snapshot"
        check "$release, snapshot ($compression): it restores" vxc snapshot restore "$snapshot" --data "$work/restored"
        opens_complete "snapshot ($compression)" "$work/restored"
    done
done
finish
