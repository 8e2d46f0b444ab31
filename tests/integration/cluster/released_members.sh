#!/usr/bin/env bash
# Members of release 0.5.0 beside this build: they found a cluster together. With --state-format 6, 0.5.0 speaks only
# the peer protocol of 0.4.0, so it is refused, and its cluster is upgraded by stopping all members.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$repository/tests/lib/cluster.sh"
# shellcheck source=../../cluster/patient.sh
. "$repository/tests/cluster/patient.sh"

read -r commit _ < <(releases | grep ' 0[.]5[.]0$')
programs=$repository/build/releases/$commit/programs
[ -x "$programs/vxcd" ] || give_up "release 0.5.0 is built in $programs"

old() {
    PATH=$programs:$PATH "$@"
}

new() {
    "$@"
}

all_have_format() {
    member_reports 1 state_format "$1" && member_reports 2 state_format "$1" && member_reports 3 state_format "$1"
}

# found FIRST SECOND THIRD: each founder is old or new. The third starts after the others have elected a primary.
found() {
    local what="founders $*" initial
    mapfile -t -O 1 member_ports < <(free_ports 3)
    initial=1=127.0.0.1:${member_ports[1]},2=127.0.0.1:${member_ports[2]},3=127.0.0.1:${member_ports[3]}
    export VERTX_CLUSTER_ENDPOINTS=127.0.0.1:${member_ports[1]},127.0.0.1:${member_ports[2]}
    "$1" member_start 1 --initial-cluster "$initial"
    "$2" member_start 2 --initial-cluster "$initial"
    check "$what: two of them serve a client of 0.5.0" old vxc --timeout "${hang_seconds}s" map put m k v --ttl 24h
    "$3" member_start 3 --initial-cluster "$initial"
    check "$what: all have the format of 0.5.0" eventually all_have_format 7
    check "$what: its features work" vxc map put m k kept --keep-ttl
    equal "$what: the entry has its TTL" kept "$(vxc map export m | jq -r 'select(.ttl_ms > 0) | .value')"
    members_are_alike "$what"
    members_end
    rm -r "${work:?}"/{1,2,3}
}

# Prints the state and the log of member 3.
stored() {
    vxc dump --data "$work/3" && vxc dump --data "$work/3" --log
}

# contents COMMAND: what the client of that release reads.
contents() {
    "$1" vxc --timeout "${hang_seconds}s" namespace export '' | jq -cS 'del(.ttl_ms)' &&
        "$1" vxc --timeout "${hang_seconds}s" user list &&
        "$1" vxc --timeout "${hang_seconds}s" lock list -o jsonl | jq -c '{name, token, session}'
}

# says_unsupported COMMAND…: whatever its exit status is.
says_unsupported() {
    grep 'is not supported.*remove --state-format' <<<"$("$@" 2>&1)"
}

upgrade_held_cluster() {
    local id remedy='code=EVERSION .*remove a --state-format below 7.*stop all members'
    old members_begin 3 --state-format 6
    old eventually all_have_format 6 || give_up 'the cluster has format 6'
    {
        old vxc -q map put m before v --ttl 24h && old vxc -q counter add c 42 &&
            old vxc -q user add app --grant write:shop && old vxc -q lock acquire l --lease 1h
    } >/dev/null || give_up 'the held cluster accepts writes'
    old eventually members_agree || give_up 'all members have the writes'

    member_stop 3
    stored >"$work/stored" || give_up 'the data of member 3 is readable'
    member_start 3
    check 'this build refuses the held members, and logs the remedy' eventually member_said "$remedy" 3
    check 'they continue without it' old vxc --timeout "${hang_seconds}s" map put m meanwhile v
    check 'vxc status says why the others count as unreachable' eventually says_unsupported vxc status
    check 'so does vxc check' eventually says_unsupported vxc check
    check 'and the check of one node' eventually says_unsupported vxc -e "127.0.0.1:${member_ports[1]}" check ready
    equal 'it follows no primary' 0 "$(member_value 3 primary_id)"
    member_stop 3
    equal 'it stops cleanly' 0 "$member_status"
    check 'its data is unchanged' diff "$work/stored" <(stored)
    check 'and so is the format of the others' old member_reports 1 state_format 6

    contents old >"$work/expected" || give_up 'the held cluster is readable'
    for id in 1 2; do member_stop "$id"; done
    for id in 1 2 3; do member_start "$id"; done
    check 'after a stop of all members, this build has their data' diff "$work/expected" <(contents new)
    check 'in the current format' eventually all_have_format 8
    members_are_alike 'after the upgrade'
}

found old new new
found new old old
upgrade_held_cluster
finish
