#!/bin/bash
# Metrics, readiness, log events and the web UI's data for two sites: healthy, with a stalled standby site, without
# the active site, and after a failover. Site a has the only voter, 1; site b has the standbys 2 and 3.
# shellcheck source=helper.bash
. "$(dirname "$0")/helper.bash"
# shellcheck source=../../lib/cluster.sh
. "$repository/tests/lib/cluster.sh"
# shellcheck source=../../lib/sites.sh
. "$repository/tests/lib/sites.sh"

mapfile -t -O 1 admin_ports < <(free_ports 3)

# get ID PATH
get() {
    curl -fsS --max-time "$hang_seconds" "http://127.0.0.1:${admin_ports[$1]}$2"
}

# has_metric ID SERIES CONDITION: the series exists, and its value v meets the awk condition.
has_metric() {
    get "$1" /metrics | awk -v series="vxc_$2" \
        '$1 == series { v = $2 == "+Inf" ? "unknown" : $2 + 0; ok = '"$3"' } END { exit !ok }'
}

# metric NAME ID SERIES CONDITION
metric() {
    wait_until "$hang_seconds" has_metric "${@:2}" && ok "$1" && return
    not_ok "$1" "expected $4 of vxc_$3" "$(get "$2" /metrics | grep "^vxc_${3%%\{*}")"
}

# has_page ID FILTER
has_page() {
    get "$1" /v1/page | jq -e "$2"
}

eventually() {
    check "$1" wait_until "$hang_seconds" "${@:2}"
}

sites_found a 1 -- --admin "127.0.0.1:${admin_ports[1]}"
for id in 2 3; do
    sites_add 1 b $id --admin "127.0.0.1:${admin_ports[id]}"
done
a='{site_name="a"}' b='{site_name="b"}'
low='v != "unknown" && v < 10' high='v != "unknown" && v > 10'

# ---- healthy ----

metric 'a node reports its site' 2 "site_info$b" 'v == 1'
metric 'and its epoch' 2 epoch 'v == 1'
metric 'and its own lag' 2 replication_lag_seconds "$low && v > 0"
metric 'site a is active' 2 "site_active$a" 'v == 1'
metric 'site b has two members' 1 "site_members$b" 'v == 2'
metric 'and no voter' 1 "site_voters$b" 'v == 0'
metric 'the primary reports the lag of site b' 1 "site_lag_seconds$b" "$low && v > 0"
metric 'and of its members' 1 'member_lag_seconds{member="3"}' "$low && v > 0"
vxc -e "$(sites_endpoints 1)" map put m k "$(printf '%050000d' 0)"
metric 'it counts the data for the other site' 1 wan_raw_bytes_total 'v > 100000'
metric 'which is smaller on the wire' 1 wan_sent_bytes_total 'v > 0 && v < 50000'
metric 'the default log retention is reported' 1 log_retention_bytes 'v == 2 ^ 32'
eventually 'a standby is ready' get 2 /readyz
eventually "a standby's web UI has the sites, and the lag of another standby" has_page 2 \
    '[.sites[] | .name, .role] == ["a", "active", "b", "standby"] and .epoch == 1 and .last_failover == null
     and (.members[] | select(.id == 3) | .site == "b" and .figures.lag_ms > 0)'

# ---- the standby site stalls ----

kill -STOP "${member_pids[2]}" "${member_pids[3]}"
metric 'the lag of a stalled site grows' 1 "site_lag_seconds$b" "$high"
eventually 'the primary logs it' member_said ' site_behind .* site="b"' 1
eventually 'the active site stays ready' get 1 /readyz
metric 'and tolerates as many failures as before' 1 voters_to_lose 'v == 0'
metric 'because the unreachable member is a standby' 1 'member_voter{member="2"}' 'v == 0'
kill -CONT "${member_pids[2]}" "${member_pids[3]}"
eventually 'the primary logs the recovery' last_event_is "$work/1.log" site_behind site_caught_up
check 'each once' events_alternate "$work/1.log" site_behind site_caught_up
metric 'the lag is low again' 1 "site_lag_seconds$b" "$low"

# ---- a restarted node does not know its lag ----

member_kill 3
member_kill 1
member_start 1 --admin "127.0.0.1:${admin_ports[1]}"
metric 'a new primary reports an unknown lag for a site without a majority' 1 "site_lag_seconds$b" 'v == "unknown"'
member_kill 1
member_start 3 --admin "127.0.0.1:${admin_ports[3]}"
metric 'a standby that restarts without a primary reports an unknown lag' 3 replication_lag_seconds 'v == "unknown"'
metric 'and still knows that its site is a standby site' 3 "site_voters$b" 'v == 0'
metric 'the other standby notices the loss of the primary' 2 has_primary 'v == 0'

# ---- failover ----

check 'site b takes over' vxc -e "$(sites_endpoints 2 3)" site failover b --yes
for id in 2 3; do
    metric "node $id is in epoch 2" $id epoch 'v == 2'
    metric 'its failover is complete' $id failover_incomplete 'v == 0'
    metric 'site b is active' $id "site_active$b" 'v == 1'
    metric 'the epoch in the term does not count as elections' $id elections_total 'v >= 1 && v < 1000'
done
eventually 'the web UI has the failover' has_page 3 '.epoch == 2 and .last_failover.site == "b"'
finish
