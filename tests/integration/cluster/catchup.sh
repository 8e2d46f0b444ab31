#!/bin/bash
# Images between nodes: a backup that is too far behind gets one while writes go on, also when it is
# killed in the middle, and so does an empty new member; a damaged or missing state is repaired from a
# peer, a damaged log or vote is not, and says how to come back. Afterwards all members have the same
# digest.
#
# CATCHUP_MB of log behind which the backup is left (default 200; the log keeps 64 for slow ones)
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck source=../../cluster/patient.sh
. "$(dirname "$0")/../../cluster/patient.sh"

megabytes=${CATCHUP_MB:-200}
leave_behind() {
    vxc bench --op map-put --pipeline 8 --keys 50 --value-size 1000000 --count "$megabytes" \
        --no-fill >"$work/bench.log" 2>&1
}

is_empty() {
    [ -z "$(ls -A "$1" 2>/dev/null)" ]
}

is_gone() {
    [ ! -e "$1" ]
}

damage_state() {
    local seed
    for seed in 1 2 3 4 5 6 7 8 9 10 11 12; do
        damage_file "$work/$1/state/data.mdb" garbage "$seed" >/dev/null
    done
}

members_begin 3
backup=$(member_beside "$primary")
vxc map put m k v || give_up "a write"
eventually vxc limit set namespace-bytes '' 1T || give_up "a limit, whose usage is part of the digest"

# ---- too far behind ----

is_cut() {
    [ "$(member_value "$primary" log_first_index)" -gt $((last + 1)) ]
}
arrived() {
    stat -c %s "$work/$backup/incoming/image.part" 2>/dev/null || echo 0
}
has_some() {
    [ "$(arrived)" -gt 4000000 ] || member_said image_fetched "$backup"
}
# If this script stalls, the transfer completes before the kill, and the backup is left behind again.
for attempt in 1 2 3 4 5; do
    last=$(vxc -e "127.0.0.1:${member_ports[backup]}" status -o json | jq .last_index)
    member_kill "$backup"
    leave_behind || give_up "writes without one backup" "$(tail -n 3 "$work/bench.log")"
    check 'the log no longer has what it lacks' eventually is_cut
    writer_begin
    member_start "$backup"
    check 'a backup that is far behind is sent an image' eventually member_said image_fetch_begun "$backup"
    check 'some of it arrives' eventually has_some
    member_kill "$backup"
    had=$(arrived) # a write that was under way has ended
    if [ "$had" -gt 0 ] && [ -e "$work/$backup/incoming/image.source" ] && ! member_said image_fetched "$backup"; then
        break
    fi
    [ "$attempt" -lt 5 ] || give_up 'the transfer is interrupted'
    writer_end
    member_start "$backup"
    eventually members_agree || give_up 'the backup catches up'
done
ok 'not all of it'
member_start "$backup"
check 'killed in the middle, it goes on where it was' eventually member_said image_fetch_resumed "$backup"
check 'and installs the image' wait_until 90 member_said image_installed "$backup"
check 'from the interrupted transfer' member_said 'image_fetched .* resumed_at=[1-9]' "$backup"
check 'the writer was served all the time' kill -0 "$writer"
writer_end
members_are_alike 'after the image'
check 'nothing of the image is left with the backup' eventually is_gone "$work/$backup/incoming"
check 'nor with the primary' eventually is_empty "$work/$primary/outgoing"
member_kill "$backup"
member_start "$backup"
check 'started again it needs no image' eventually members_agree
if member_said image_ "$backup"; then not_ok 'and asks for none'; else ok 'and asks for none'; fi

# ---- a new member ----

# The log no longer begins with entry 1, so it cannot be brought up to date by the log alone.
vxc member add "127.0.0.1:${member_ports[4]}" --id 4 --wait 90s >"$work/add.log" 2>&1 &
at_exit "kill $! 2>/dev/null"
is_added() {
    vxc member list -o json 2>/dev/null | grep -q '"id": *4'
}
check 'a new member is added' eventually is_added
member_start 4 --join "${VERTX_CLUSTER_ENDPOINTS//,*/}"
check 'an empty node gets an image' eventually member_said image_installed 4
check 'and becomes a voter' eventually grep -q 'caught up and is a voter' "$work/add.log"
members_are_alike 'a new member'
check 'and is removed again' vxc member remove 4 --yes
member_kill 4
unset 'member_pids[4]'

# ---- a damaged state ----

repaired() {
    local what=$1 number=$2
    check "$what: it says so" eventually member_said state_damaged "$backup"
    check "$what: it gets another one" eventually member_said state_repaired "$backup"
    check "$what: the damaged one is kept" test -d "$work/$backup/state.damaged-$number"
    members_are_alike "$what"
}

member_stop "$backup"
damage_state "$backup"
member_start "$backup"
repaired 'a damaged state' 1
member_stop "$backup"
damage_state "$backup"
vxc map put m k2 v2
member_start "$backup"
repaired 'damaged again' 2
check 'the older one is gone' is_gone "$work/$backup/state.damaged-1"
member_kill "$backup"
damage_state "$backup"
writer_begin
member_start "$backup"
check 'damaged while writes go on: it gets another one' \
    eventually member_said state_repaired "$backup"
writer_end
members_are_alike 'damaged while writes go on'

member_kill "$backup"
rm -rf "$work/$backup/state"
member_start "$backup"
check 'a missing state: it gets another one' eventually member_said state_repaired "$backup"
members_are_alike 'a missing state'

# Without anybody who could help it waits. One peer is enough, which need not be primary, and cannot
# become it before: there is no majority without the one that waits.
mapfile -t others < <(printf '%s\n' 1 2 3 | grep -vx "$backup") # one of them may not be primary any more
for id in 1 2 3; do
    member_kill "$id"
done
damage_state "$backup"
member_start "$backup"
check 'alone with a damaged state a member waits' eventually member_reports "$backup" role repairing
member_start "${others[0]}"
check 'a peer that is no primary helps it' eventually member_said state_repaired "$backup"
check 'then the two are a majority' members_elect
member_start "${others[1]}"
members_are_alike 'after all were down'
equal 'what was written is there' v "$(vxc map get m k)"

# ---- what peers cannot give back ----

# refused_with FILE…: damages files of the stopped backup, which then ends with 6 and says what to do.
refused_with() {
    local what=$1 file seed
    shift
    member_stop "$backup"
    cp -a "$work/$backup" "$work/kept"
    for file in "$@"; do
        for seed in 1 2 3 4; do
            damage_file "$work/$backup/$file" garbage "$seed" >/dev/null
        done
    done
    member_start "$backup"
    member_wait "$backup"
    equal "$what: it does not start" 6 "$member_status"
    check "$what: it says how to come back" member_said "vxc member remove $backup" "$backup"
    rm -rf "${work:?}/$backup"
    mv "$work/kept" "$work/$backup"
    member_start "$backup"
}

backup=$(member_beside "$primary")
refused_with 'a damaged vote' vote/vote-a vote/vote-b
refused_with 'a damaged log' log/base-a log/base-b
finish
