#!/bin/bash
# The life of a two-site cluster on loopback: switchover, failover with a member that is ahead of the new history,
# fencing, failback and restore. tests/cluster has the same under load and with slow links.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck source=../../lib/sites.sh
. "$(dirname "$0")/../../lib/sites.sh"
# shellcheck source=../../cluster/patient.sh
. "$(dirname "$0")/../../cluster/patient.sh"

# at ID ARGUMENT…: vxc with that node as its only endpoint.
at() {
    local id=$1
    shift
    vxc -e "$(sites_endpoints "$id")" "$@"
}

roles() {
    member_value "$1" 'sites | map("\(.name):\(.role):\(.voters)/\(.members)") | join(" ")'
}

has_roles() {
    [ "$(roles "$1")" = "$2" ]
}

token() {
    at "$1" lock run fence -- printenv VERTX_CLUSTER_FENCING_TOKEN
}

# start_by_discovery ID SITE
start_by_discovery() {
    vxcd --data "$work/$1" --port "${member_ports[$1]}" --site "$2" --discover "$(sites_endpoints 12 13 14)" \
        --expect 3 >"$work/$1.log" 2>&1 &
    member_pids[$1]=$!
    eventually member_is_settled "$1" || give_up "member $1 starts" "$(cat "$work/$1.log")"
    member_is_up "$1" || give_up "member $1 runs" "$(cat "$work/$1.log")"
}

switch_over() {
    check "switchover to $2" eventually at "$1" site switchover "$2" --yes
}

check "an invalid site name is refused" \
    grep -q 'not a valid site name' <(vxcd --data "$work/bad" --site 'a b' 2>&1)
check "and so is one of 64 bytes" \
    grep -q 'not a valid site name' <(vxcd --data "$work/bad" --site "$(printf 'x%.0s' {1..64})" 2>&1)

sites_found a 1 2 3
members_elect || give_up "a new cluster elects a primary"
for id in 4 5 6; do
    sites_add 1 b "$id"
done
equal "site a is active" "a:active:3/3 b:standby:0/3" "$(roles 1)"
check "a standby knows its lag" eventually site_says 4 '.lag_ms != null'
at 1 map put m before 1

member_stop 6
member_start 6
check "a member restarted without --site keeps its site" eventually site_says 6 '.site == "b"'

switch_over 1 b
check "site b is active" eventually has_roles 1 "a:standby:0/3 b:active:3/3"
switch_over 1 a
check "a switchover starts no epoch" site_says 4 '.epoch == 1 and .last_failover == null'

# Only member 6 receives the last write, and it misses the failover.
members_are_alike "before the disaster"
member_kill 4
member_kill 5
at 1 map put m lost 1
old_token=$(token 1)
check "member 6 has the last write" eventually members_agree
member_stop 6
for id in 1 2 3; do
    member_kill "$id"
done
member_start 4
at 4 site failover b --yes >"$work/out" 2>&1
check "a failover needs a majority of the site" grep -q 'only 1 of the 3' "$work/out"
check "the refusal has changed nothing" site_says 4 '.term < 1000 and (.failover_incomplete | not)'
member_start 5
check "failover to b" at 4 site failover b --yes
check "the old members are gone" eventually has_roles 5 "b:active:3/3"
check "both nodes log it" eventually member_said 'failover.*epoch=2 site=b' 5
equal "replicated writes are kept" 1 "$(at 4 map get m before)"
check "fencing tokens jump" test "$(token 4)" -gt $((old_token + (1 << 39)))

member_start 6
check "a member with a longer history notices it" eventually member_said epoch_diverged 6
check "and enters the new epoch" eventually site_says 6 '.epoch == 2'
members_are_alike "after the failover"

member_start 1 --site a
member_wait 1
equal "an old member exits at its first contact" 6 "$member_status"
check "its unreplicated write can be listed" grep -q '"key":"lost"' <(vxc site lost-writes --data "$work/1" 2>&1)
for id in 4 5 6; do
    member_stop "$id"
done
member_start 1 --site a
member_wait 1
equal "it does not start again without contact either" 6 "$member_status"
check "and says why" member_said 'removed by the failover to site b' 1

for id in 4 5 6; do
    member_start "$id" --site b
done
check "the epoch survives a restart" eventually site_says 4 '.last_failover.site == "b" and .primary_id != 0'

# Failback, to a site of one member, whose name has the maximum length.
long=$(printf 'c%.0s' {1..63})
sites_add 4 "$long" 7
switch_over 4 "$long"
check "a site of one member can be active" eventually has_roles 4 "b:standby:0/3 $long:active:1/1"
check "and accepts writes" at 4 map put m after 1
member_kill 7
member_start 7
check "also after a crash" at 7 map put m after 2
members_are_alike "after the failback"

check "a snapshot is saved" at 7 snapshot save "$work/snapshot"
old_token=$(token 7)
member_kill 7
check "a second failover" at 5 site failover b --yes
check "starts epoch 3" eventually site_says 4 '.epoch == 3'
check "with higher tokens again" test "$(token 4)" -gt "$old_token"

# The restored cluster has none of the old members, so their ids are free.
check "the snapshot is restored" vxc snapshot restore "$work/snapshot" --data "$work/restored"
node_start "$work/restored"
equal "the restored node has the data" 2 "$(vxc map get m after)"
equal "and no sites or failovers" "default null" "$(vxc status -o json | jq -r '"\(.site) \(.last_failover)"')"
check "its tokens are above those in the snapshot" \
    test "$(vxc lock run fence -- printenv VERTX_CLUSTER_FENCING_TOKEN)" -gt "$old_token"

# Two sites have a voter, so each failover removes the other. They meet through the standby of a third site.
sites_found d 8
sites_add 8 e 9
sites_add 8 f 10
check "a second site gets a voter" eventually at 8 member promote 9
check "which knows it" eventually has_roles 9 "d:voting:1/1 e:voting:1/1 f:standby:0/1"
member_kill 8
check "one side fails over" at 9 site failover e --yes
check "and the standby follows" eventually site_says 10 '.epoch == 2'
member_stop 9
member_stop 10
member_start 8
check "the other side fails over too" at 8 site failover d --yes
member_start 10
check "it reports the rival epoch" eventually member_said cluster_conflict 8
check "and is not fenced by it" at 8 map put m rival 1

# A forgotten --site, corrected too late. Then --discover, which must cope with the terms of a later epoch.
sites_found g 11
sites_add 11 h 12
for id in 13 14; do
    member_ports[id]=$(free_port)
    member_start "$id" --join "$(sites_endpoints 11)"
    at 11 member add --standby --site h --id "$id" "$(sites_endpoints "$id")" >"$work/out" 2>&1
    check "member add notices a node without --site" grep -q 'in site default instead of h' "$work/out"
done
member_kill 11
for id in 12 13 14; do
    member_stop "$id"
    start_by_discovery "$id" h
done
check "without a primary, the recorded sites count" \
    eventually has_roles 13 "default:standby:0/2 g:active:1/1 h:standby:0/1"
check "so the failover has one voter" at 13 site failover h --yes
check "and then the new sites are recorded" eventually site_says 12 '.sites | map(.name) == ["h"]'
check "a switchover to the same site promotes the rest" eventually at 12 site switchover h
member_ports[15]=$(free_port)
start_by_discovery 15 g
check "a node of the lost site returns by --discover" eventually has_roles 12 "g:standby:0/1 h:active:3/3"
finish
