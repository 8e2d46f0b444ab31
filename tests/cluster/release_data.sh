#!/usr/bin/env bash
# The data directories and snapshots written by each release (tests/lib/releases.txt) open in this
# build with all of their contents. Run by cluster_upgrade.sh.
# shellcheck source=../lib/node.sh
. "$(dirname "$0")/../lib/node.sh"

compressions=(lz4 zlib none)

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

# write_data PROGRAMS DIRECTORY: the release writes snapshots and the data directories `killed` and
# `stopped`. Sets has_users and old_token.
write_data() {
    local PATH=$1:$PATH directory=$2 compression
    mkdir "$directory"
    node_start "$directory/stopped"
    populate first || give_up "$release writes data"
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
}

# opens_complete WHAT DATA: this build serves DATA with the contents that the release read from it.
opens_complete() {
    node_start "$2"
    contents >"$work/actual"
    check "$release, $1: the contents are complete" cmp "$work/$release/expected" "$work/actual"
    equal "$release, $1: the TTL is kept" expiring \
        "$(client -n second map export map | jq -r 'select(.ttl_ms > 23 * 3600000) | .key')"
    check "$release, $1: fencing tokens rise" test "$(token)" -gt "$old_token"
    equal "$release, $1: writes succeed" 43 "$(client -n first counter add counter 1)"
    node_stop
    equal "$release, $1: the node stops cleanly" 0 "$node_status"
    rm -r "$2"
}

python3 "$repository/tests/cluster/old_build.py" || exit
mapfile -t commits < <(grep -o '^[0-9a-f]\+' "$repository/tests/lib/releases.txt")
for commit in "${commits[@]}"; do
    release=${commit:0:7}
    programs=$repository/build/releases/$commit/programs
    [ -x "$programs/vxcd" ] || give_up "$release is built in $programs"
    write_data "$programs" "$work/$release"
    opens_complete 'data directory after a clean stop' "$work/$release/stopped"
    opens_complete 'data directory after kill -9' "$work/$release/killed"
    for compression in "${compressions[@]}"; do
        snapshot=$work/$release/$compression.snap
        check "$release, snapshot ($compression): it verifies" vxc snapshot verify "$snapshot"
        check "$release, snapshot ($compression): it restores" vxc snapshot restore "$snapshot" --data "$work/restored"
        opens_complete "snapshot ($compression)" "$work/restored"
    done
done
finish
