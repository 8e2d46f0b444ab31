#!/usr/bin/env bash
# Snapshots between each release in tests/lib/releases.txt and this build, in both directions: saved by a client, and
# sent to a member. The state is several times as large as the buffer of a stream.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$repository/tests/lib/cluster.sh"
# shellcheck source=../../cluster/patient.sh
. "$repository/tests/cluster/patient.sh"

old() {
    PATH=$programs:$PATH "$@"
}

new() {
    "$@"
}

is_left_behind() {
    python3 -c 'import base64, random
random.seed(1)
for i in range(300):
    print("{\"key\":\"%d\",\"value\":\"%s\"}" % (i, base64.b64encode(random.randbytes(75000)).decode()))' |
        vxc -q map import m - && [ "$(member_value 1 log_first_index)" -gt 100 ] &&
        [ "$(member_value 2 log_first_index)" -gt 100 ]
}

# try SENDER RECEIVER: old or new. Member 3 is old until it receives, which keeps the release's state format.
try() {
    local what="$release, $1 to $2" id
    old members_begin 3
    eventually members_agree || give_up "$what: all members have started"
    member_kill 3
    for id in 1 2; do
        member_stop "$id"
        "$1" member_start "$id"
    done
    eventually is_left_behind || give_up "$what: the log is compacted"
    "$2" member_start 3
    check "$what: a member that is behind gets a snapshot" eventually member_said image_installed 3
    members_are_alike "$what"

    member_kill 3
    rm -r "$work/3/state"
    "$2" member_start 3
    check "$what: so does one that has lost its state" eventually member_said state_repaired 3

    check "$what: a client saves a snapshot" "$2" vxc --timeout "${hang_seconds}s" snapshot save "$work/saved.snap"
    check "$what: the release restores it" old vxc snapshot restore "$work/saved.snap" --data "$work/restored"
    members_end
    rm -r "${work:?}"/{1,2,3,restored}
}

mapfile -t releases < <(releases)
for line in "${releases[@]}"; do
    commit=${line%% *}
    release=${commit:0:7} programs=$repository/build/releases/$commit/programs
    try new old
    try old new
done
finish
