#!/usr/bin/env bash
# A mass expiry leaves the same state on each release and on this build, and TTLs continue across the migration.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$repository/tests/lib/cluster.sh"
use_hang_timeout

eventually() {
    wait_until "$hang_seconds" "$@"
}

upgrade() {
    member_stop "$1"
    member_start "$1"
    eventually members_agree || give_up "$release: member $1 catches up"
}

# More entries than one log entry removes in any format.
import_expiring() {
    seq 5000 | jq -Rc '{key: ., value: "v", ttl_ms: 2000}' | vxc -q map import m - >/dev/null ||
        give_up "$release: the import succeeds"
}

has_expired() {
    [ "$(vxc map size m)" = 1 ]
}

is_removed() {
    [ "$(member_value 1 state_format)" -ge 6 ] && has_expired && [ "$(member_value 1 expiry_backlog)" = 0 ]
}

mapfile -t releases < <(releases)
for line in "${releases[@]}"; do
    read -r commit _ <<<"$line"
    release=${commit:0:7} programs=$repository/build/releases/$commit/programs
    [ -x "$programs/vxcd" ] || give_up "$release is built in $programs"
    PATH=$programs:$PATH members_begin 3
    vxc -q map put m stays v --ttl 24h
    upgrade 1
    upgrade 2
    for id in 3 1; do
        vxc -q member transfer "$id" >/dev/null 2>&1
        import_expiring
        check "$release: the entries expire under primary $id" eventually has_expired
        members_are_alike "$release, primary $id"
    done
    import_expiring
    upgrade 3
    check "$release: they are removed after the migration" eventually is_removed
    equal "$release: a longer TTL continues" stays "$(vxc map export m | jq -r 'select(.ttl_ms > 0) | .key')"
    members_are_alike "$release, migrated"
    members_end
    rm -r "${work:?}"/{1,2,3}
done
finish
