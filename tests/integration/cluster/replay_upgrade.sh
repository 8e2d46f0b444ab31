#!/usr/bin/env bash
# The backup and the log of each release can be replayed, also across the upgrade and the migration of the state.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout
cd "$work" || exit

summary() {
    vxc snapshot inspect "$1" -o json | jq -c '{index, digest, state_format}'
}

is_migrated() {
    [ "$(status_value state_format)" = "$latest_format" ]
}

node_start new
vxc -q map put m k v
latest_format=$(status_value state_format)
node_stop

mapfile -t releases < <(releases)
for line in "${releases[@]}"; do
    read -r commit _ <<<"$line"
    release=${commit:0:7} programs=$repository/build/releases/$commit/programs
    [ -x "$programs/vxcd" ] || give_up "$release is built in $programs"
    PATH=$programs:$PATH node_start "$release"
    vxc -q map put m first v --ttl 24h
    "$programs/vxc" -q snapshot save backup.snap
    vxc -q counter add c 1 >/dev/null && vxc -q lock run l -- true && vxc -q map put m second v --ttl 1ms
    "$programs/vxc" -q snapshot save old.snap
    node_stop
    node_start "$release"
    wait_until "$hang_seconds" is_migrated || give_up "$release: the state is migrated"
    vxc -q map put m third v && vxc -q snapshot save new.snap
    for expected in old.snap new.snap; do
        check "$release: the log is replayed to $expected" \
            vxc snapshot replay backup.snap out.snap --data "$release" --until "$(summary $expected | jq .index)"
        equal "$release: the result is the same" "$(summary $expected)" "$(summary out.snap)"
    done
    node_stop
done
finish
