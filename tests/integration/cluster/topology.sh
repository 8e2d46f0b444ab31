#!/usr/bin/env bash
# The intended topology as an operator sees it, and empty nodes whose options name only the first site.
# tests/procedures covers the recommended options.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/discover.sh
. "$(dirname "$0")/../../lib/discover.sh"

declare -A index=([a]=0 [b]=1 [c]=2 [d]=3 [e]=4 [admin]=5)
mapfile -t ports < <(free_ports 6 | sort -n)
address_of() { echo "127.0.0.1:${ports[${index[$1]}]}"; }
list() { for label; do address_of "$label"; done | paste -sd ,; }
(umask 077 && echo "the secret of $work" >"$work/secret")
common=(--secret-file "$work/secret" --memory 128M)
all='a b c d e'

member() { # LABEL FIELD
    at "$all" member list -o json | jq -r --arg at "$(address_of "$1")" ".[] | select(.address == \$at) | .$2"
}
says() { # TEXT ARGUMENT…: whatever the exit status
    at "$all" "${@:2}" >"$work/out" 2>&1
    cat "$work/out"
    grep -qF -- "$1" "$work/out"
}
has_metric() { curl -s --noproxy '*' "http://$(address_of admin)/metrics" | grep -x "$1"; }
eventually() { wait_until "$hang_seconds" "$@"; }
is_follower() { [ "$(member "$1" role)" = backup ] || { at "$all" member transfer; false; }; }
demotes() { is_follower "$1" && at "$all" member demote "$(member "$1" id)"; }
fails_over() { at "$1" site failover "$2" --yes || [ "$(at "$1" --timeout 2s status -o json | jq .epoch)" = 2 ]; }

# ---- three nearby sites and a distant one ----
options=(--discover "$(list a b c d)" --expect 3 "${common[@]}")
start a --site zone-a --admin "$(address_of admin)"
start b --site zone-b
start c --site zone-c
start d --site distant
check 'the first three nodes of the list vote' has_members "$all" 3 1
equal 'the last one is a standby' standby "$(member d role)"
check 'no voter is missing' eventually has_metric 'vxc_voters_missing 0'
old=$(member c id)
wipe c
eventually at "$all" member remove "$old" --yes >/dev/null 2>&1
check 'vxc check names the site that lacks a voter' says 'only 2 of 3 expected voters have joined: start the others in site zone-c' check
check 'a metric counts it' eventually has_metric 'vxc_voters_missing 1'
start e --site zone-c
check 'a replacement at another address joins' has_members "$all" 3 1
equal 'the distant standby has not taken its place' standby "$(member d role)"

check 'a voter is demoted' eventually demotes e
check 'vxc check does not mistake that for a switchover' eval '! says switchover check'
check 'the record excludes it from discovery' eventually says "\"demoted\":[{\"member\":$(member e id)}]" dump
check 'a demotion never leaves one voter' says 'cannot shrink to one voter' member demote \
    "$(at "$all" member list -o json | jq '.[] | select(.role == "backup") | .id')"
check 'an operator can promote it' eventually at "$all" member promote "$(member e id)"
crash b
start b --site zone-b --expect 5
check 'a different --expect is reported' eventually says 'a new value takes effect when all have it' check
check 'and changes nothing' has_metric 'vxc_voters_intended 3'
wipe a b d e

# ---- the options name only the first site ----
options=(--discover "$(list a b)" --expect 2 "${common[@]}")
for label in a b; do start $label --site east; done
has_members "$all" 2 0 >/dev/null || give_up 'a cluster is founded'
start d --site west
has_members "$all" 2 1 >/dev/null || give_up 'a standby joins'
eventually at "$all" site switchover west --yes >/dev/null 2>&1 || give_up 'the switchover'
check 'a switchover to a smaller site leaves a shortfall' says 'only 1 of 2 expected voters' check
wipe a b
for label in a b; do
    start $label --site east
    check "rebuilt node $label learns of the cluster, and names the step" logs $label 'vxc member remove'
done
check 'they found no second cluster' is_empty a b
for id in 1 2; do at d member remove $id --yes >/dev/null; done
check 'they join as standbys' has_members d 1 2

eventually at "$all" site switchover east >/dev/null 2>&1 || give_up 'the second switchover'
start e --site west
has_members "$all" 2 2 >/dev/null || give_up 'a second standby joins'
is_current() { [ "$(at "$all" member list -o json | jq 'map(.match_index) | unique | length')" = 1 ]; }
eventually is_current
id=$(cluster_id d)
wipe a b
eventually fails_over d west >/dev/null 2>&1 || give_up 'the failover'
check 'vxc check reports the outdated list' eventually says '--discover leads to no member' check
start a --site east
check 'a site that the failover removed is found by the members' has_members d 2 1
wipe a e
start e --site west
check 'a replacement that --discover leads nowhere learns of the cluster' logs e "cluster $id"
wipe d e

# ---- the same with --initial-cluster ----
options=("${common[@]}")
founders=(--site east --initial-cluster "1=$(address_of a),2=$(address_of b)")
start a --node-id 1 "${founders[@]}"
start b --node-id 2 "${founders[@]}"
start d --node-id 3 --site west --join "$(list a b)"
at 'a b' member add --standby --id 3 "$(address_of d)" >/dev/null 2>&1 || give_up 'a standby is added'
eventually at "$all" site switchover west --yes >/dev/null 2>&1 || give_up 'the third switchover'
wipe a b
start a --node-id 1 "${founders[@]}"
check 'a wiped founder learns that its cluster exists' logs a 'is a member of an existing cluster'
wait "${pids[a]}"
equal 'and exits' 6 $?
finish
