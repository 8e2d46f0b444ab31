# shellcheck shell=bash
# Nodes with sites on loopback. Node N has the directory $BATS_FILE_TMPDIR/dN.

address() { # ID
    echo "127.0.0.1:$(sed -n "$1p" "$BATS_FILE_TMPDIR/ports")"
}

addresses() { # ID…
    local id list=
    for id in "$@"; do
        list+=${list:+,}$(address "$id")
    done
    echo "$list"
}

start_node() { # ID SITE OPTION…
    local own
    own=$(address "$1")
    vxcd --data "$BATS_FILE_TMPDIR/d$1" --node-id "$1" --port "${own##*:}" --site "$2" "${@:3}" \
        >>"$BATS_FILE_TMPDIR/node$1.log" 2>&1 3>&- &
    echo $! >"$BATS_FILE_TMPDIR/pid$1"
}

add_standby() { # ID SITE VIA-ID
    start_node "$1" "$2" --join "$(address "$3")"
    exits 0 vxc -e "$(address "$3")" --timeout 60s member add "$(address "$1")" --id "$1" --standby --site "$2"
}

signal_nodes() { # SIGNAL ID…
    local id
    for id in "${@:2}"; do
        kill -"$1" "$(cat "$BATS_FILE_TMPDIR/pid$id")"
    done
}

node_has_exited() { # ID
    has_exited "$(cat "$BATS_FILE_TMPDIR/pid$1")"
}

kill_nodes() { # ID…
    local id
    for id in "$@"; do
        node_has_exited "$id" || signal_nodes KILL "$id"
        cli_wait_until node_has_exited "$id"
    done
}

kill_all_nodes() {
    local file
    for file in "$BATS_FILE_TMPDIR"/pid*; do
        kill_nodes "${file##*/pid}"
    done
}

# await_sites JQ-CONDITION [OPTION…]
await_sites() {
    eventually_prints 0 "$1" vxc site status -o json "${@:2}"
}

# Every member is reachable, and has committed everything to LMDB, so that it knows the sites after a crash.
await_synchronized() {
    await_sites '.primary_id > 0 and all(.sites[]; .reachable == .members and .lag_entries == 0 and (.lag_ms // 1e9) < 500)' "$@"
    eventually_prints 0 '.members | all(.lag_ms != null) and (map(.applied_index, .lmdb_applied_index) | unique | length == 1)' \
        vxc status -o json "$@"
}

start_isolated() { # ID SITE: with a secret that the other sites do not have
    (umask 077 && echo "the secret of site $2 alone" >"$BATS_FILE_TMPDIR/secret$1")
    start_node "$1" "$2" --secret-file "$BATS_FILE_TMPDIR/secret$1"
}
