# shellcheck shell=bash disable=SC2154 # needs node.sh and cluster.sh
# Takes three members through everything that needs its own system calls, for the tests of a sandbox. Such a test may
# redefine member_start and member_stop.

# logs ID EVENT
logs() {
    check "member $1 logs $2" wait_until "$hang_seconds" member_said " $2 " "$1"
}

# stops ID…
stops() {
    local id
    for id; do
        member_stop "$id"
        equal "member $id stops" 0 "$member_status"
    done
}

# log_starts_after INDEX: on the primary.
log_starts_after() {
    members_find_primary && [ "$(member_value "$primary" log_first_index)" -gt "$1" ]
}

# Leaves the members running, and large values for `vxc map import` in $work/large.jsonl.
life_cycle() {
    local options=(--tls "$work/certs/node" --secret-file "$work/secret" --election-timeout 5s) last
    use_hang_timeout
    vxc -q cert init "$work/certs" || give_up 'the certificates are created'
    (umask 077 && echo 'the secret of this test' >"$work/secret")
    export VERTX_CLUSTER_CLIENT_TLS=$work/certs/admin

    members_begin 3 "${options[@]}"
    seq 100 | awk '{ printf "{\"key\":\"%d\",\"value\":\"%020000d\"}\n", $1, $1 }' >"$work/large.jsonl"
    check 'values of several pages are written' vxc map import large "$work/large.jsonl"
    members_are_alike 'a new cluster'

    # The members verify their state, and start with an empty row cache.
    stops 1 2 3
    mkdir "$work/backups"
    options+=(--backup "$work/backups" --log-retention 0) # so that member 3 will need a snapshot
    member_start 1 "${options[@]}" --admin "127.0.0.1:${member_ports[4]}"
    member_start 2 "${options[@]}"
    member_start 3 "${options[@]}"
    equal 'the values are read from the state file' "$(sort "$work/large.jsonl" | cksum)" \
        "$(vxc map export large | sort | cksum)"
    check 'the admin port responds' curl -fsS "http://127.0.0.1:${member_ports[4]}/metrics"
    check 'a snapshot is saved' vxc snapshot save "$work/saved.snap"
    [ "$checks_failed" -eq 0 ] || finish
    check 'and is valid' vxc snapshot verify "$work/saved.snap"
    check 'a scheduled backup is saved' wait_until "$hang_seconds" compgen -G "$work/backups/*.snap"

    last=$(member_value 3 last_index)
    stops 3
    check 'more is written than the log retains' \
        vxc bench --op map-put --pipeline 8 --keys 200 --count 200 --value-size 1000000 --no-fill
    check 'the log is compacted' wait_until "$hang_seconds" log_starts_after $((last + 1))
    check 'most of the state is removed' vxc map clear bench --yes
    logs 1 state_compacted
    logs 2 state_compacted
    member_start 3 "${options[@]}"
    logs 3 image_installed
    members_are_alike 'after the catch-up'
}
