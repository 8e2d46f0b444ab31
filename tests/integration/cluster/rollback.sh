#!/usr/bin/env bash
# The rollback of docs/operators/upgrade.md, for each release in tests/lib/releases.txt: three members are upgraded with
# --state-format, used, and rolled back. Nothing is lost, and the release reads all that this build has written.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$repository/tests/lib/cluster.sh"

sessions=$repository/tests/integration/cluster/rollback_sessions.py
namespaces=(before held)

client() {
    vxc --timeout "${hang_seconds}s" -q "$@"
}

eventually() {
    wait_until "$hang_seconds" "$@"
}

as_release() {
    PATH=$programs:$PATH "$@"
}

# on_primary COMMAND…
on_primary() {
    members_elect && VERTX_CLUSTER_ENDPOINTS=127.0.0.1:${member_ports[primary]} "$@"
}

# populate NAMESPACE: every kind of data. Its sessions stay open.
populate() {
    seq 500 | jq -Rc '{key: "key\(.)", value: "value\(.)"}' | client -n "$1" map import map - &&
        seq 50000 | client -n "$1" map put map large - &&
        client -n "$1" map put map expiring value --ttl 24h &&
        client -n "$1" map remove map key7 &&
        client -n "$1" set add set element &&
        client -n "$1" multimap put multimap key value &&
        client -n "$1" counter add counter 42 &&
        on_primary "$sessions" create "$1" >>"$work/sessions" &&
        client user add "$1" --grant "write:$1" &&
        client limit set namespace-bytes "$1" 1GiB &&
        client -n "$1" lock acquire lock --lease 1h
} >/dev/null

contents() {
    local namespace
    for namespace in "${namespaces[@]}"; do
        client -n "$namespace" map export map | jq -cS 'del(.ttl_ms)' &&
            client -n "$namespace" set values set &&
            client -n "$namespace" multimap entries multimap &&
            client -n "$namespace" counter get counter &&
            client -n "$namespace" lock list -o jsonl | jq -c '{name, token, session}' &&
            client -n "$namespace" node list -o jsonl &&
            client -n "$namespace" registration list -o jsonl || return
    done
    client user list && client limit list
}

# restart STOP ID COMMAND…: one step of a rolling upgrade or downgrade.
restart() {
    "$1" "$2"
    "${@:3}" member_start "$2"
    member_is_up "$2" || give_up "$release: member $2 starts" "$(tail -n 5 "$work/$2.log")"
    eventually members_agree || give_up "$release: member $2 catches up"
}

is_log_truncated() {
    client bench --op map-put --value-size 1000000 --keys 2 --pipeline 4 --count 40 --no-fill >/dev/null &&
        members_elect && [ "$(member_value "$primary" log_first_index)" -gt "$1" ]
}

has_expired() {
    [ "$(client map size expiring)" = 0 ]
}

# expire_under PRIMARY: more entries expire than one log entry removes.
expire_under() {
    eventually member_is_or_becomes_primary "$1" >/dev/null 2>&1 || give_up "$release: member $1 becomes the primary"
    seq 5000 | jq -Rc '{key: ., value: "v", ttl_ms: 500}' | client map import expiring - >/dev/null ||
        give_up "$release: the import succeeds"
    check "$release: entries expire in a mixed cluster under primary $1" eventually has_expired
    members_are_alike "$release, after the expiry under primary $1"
}

try_release() {
    local id last_index
    as_release members_begin 3
    as_release populate before || give_up "$release: it writes data"

    export VERTX_CLUSTER_STATE_FORMAT=$format # also during the rollback
    for id in 1 2 3; do restart member_stop "$id"; done
    populate held || give_up "$release: this build writes data"
    for id in 1 2 3; do
        client member transfer "$id" >/dev/null 2>&1
        client -n held counter add counter 1 >/dev/null
        equal "$release: the format is held under primary $id" "$format" "$(member_value "$id" state_format)"
    done

    last_index=$(member_value 1 last_index)
    member_kill 1
    eventually is_log_truncated "$((last_index + 1))" || give_up "$release: the log is truncated"
    member_start 1
    check "$release: a member installs a snapshot of this build" eventually member_said image_installed 1
    client -n held counter add counter 1 >/dev/null
    contents >"$work/expected" || give_up "$release: this build reads the data"
    client snapshot save "$work/held.snap" >/dev/null

    restart member_stop 1 as_release
    restart member_kill 2 as_release
    expire_under 1
    expire_under 3
    restart member_kill 3 as_release
    check "$release: nothing is lost" diff "$work/expected" <(contents)
    members_are_alike "$release"
    check "$release: the sessions resume" on_primary "$sessions" close <"$work/sessions"
    members_end
    unset VERTX_CLUSTER_STATE_FORMAT

    check "$release: it restores a snapshot of this build" \
        as_release vxc snapshot restore "$work/held.snap" --data "$work/restored"
    as_release node_start "$work/restored"
    equal "$release: with its data" 46 "$(client -n held counter get counter)"
    node_stop
    rm -r "${work:?}"/{1,2,3,restored,sessions,held.snap}
}

mapfile -t releases < <(releases)
for line in "${releases[@]}"; do
    read -r commit _ format _ <<<"$line"
    release=${commit:0:7} programs=$repository/build/releases/$commit/programs
    [ -x "$programs/vxcd" ] || give_up "$release is built in $programs"
    try_release
done
finish
