#!/usr/bin/env bash
# Members are lost for good, one after the other, and the living replace them: removed first or added first,
# also when the primary ends right behind a change.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck source=../../cluster/patient.sh
. "$(dirname "$0")/../../cluster/patient.sh"

# lose ID: with all that it had.
lose() {
    member_kill "$1"
    rm -rf "${work:?}/$1"
}

# change COMMAND…: asks until the primary is willing; a refusal names the reason.
tries() {
    vxc -q --yes "$@" >"$work/change" 2>&1
}

change() {
    eventually tries "$@"
}

voters() {
    vxc -o raw member list | awk -F '\t' '$3 != "standby" { print $1 }' | xargs
}

members_begin 5
members_find_primary
mapfile -t others < <(seq 5 | grep -vx "$primary")
vxc -q map put m k first

lose "${others[0]}"
lose "${others[1]}"
check 'three of five remove the first that is lost' change member remove "${others[0]}"
check 'and the second' change member remove "${others[1]}"
equal 'the living are the members' "$(printf '%s\n' "$primary" "${others[@]:2}" | sort -n | xargs)" "$(voters)"

lose "${others[2]}"
member_start 6 --join "$VERTX_CLUSTER_ENDPOINTS"
check 'two of three add a new one first' vxc -q member add "127.0.0.1:${member_ports[6]}" --wait "${hang_seconds}s"
check 'then remove the one that is lost' change member remove "${others[2]}"
equal 'there are three again' "$(printf '%s\n' "$primary" "${others[3]}" 6 | sort -n | xargs)" "$(voters)"

former=$primary
member_kill "$former"
another_leads() {
    members_find_primary && [ "$primary" != "$former" ]
}
check 'the primary ends, and the others elect one' eventually another_leads
check 'which takes writes' eventually vxc -q map put m k second

nap "$election_seconds" # a member counts as up until it has been silent for this long
living=$([ "$primary" = 6 ] && echo "${others[3]}" || echo 6)
counts_voters() { # a new primary may say first that it is not ready for changes
    ! tries member remove "$living" &&
        grep -q 'only 1 of 2 voters would be reachable, but a quorum requires 2' "$work/change"
}
check 'a living one is not removed where the lost one would be half, and the refusal says so' \
    eventually counts_voters
equal 'there are three still' "$(printf '%s\n' "$former" "${others[3]}" 6 | sort -n | xargs)" "$(voters)"
check 'but the lost one is' change member remove "$former"
equal 'and all is as it was' second "$(vxc map get m k)"
finish
