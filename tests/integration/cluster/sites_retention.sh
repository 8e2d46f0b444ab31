#!/bin/bash
# A remote site during and after an outage: the log that is retained for it, its bounds, and one snapshot per site.
# Site a has the voters 1 to 3, and site b the standbys 4 to 6. A log segment has at most 64 MiB.
# shellcheck source=tests/lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=tests/lib/cluster.sh
. "$repository/tests/lib/cluster.sh"
# shellcheck source=tests/lib/sites.sh
. "$repository/tests/lib/sites.sh"

retention_mib=${VXC_RETENTION_MIB:-256}
hang_seconds=$((hang_seconds * ((retention_mib + 255) / 256))) # a catch-up takes time in proportion to its size
options=(--log-retention "${retention_mib}M" --election-timeout 2s)
outage_mib=$((retention_mib - 56)) # more than a cluster keeps without retention, and less than the limit
# Beyond the retained log: the segment of the compaction point, the current one, the spare, and one awaiting a sync.
log_mib_max=$((retention_mib + 4 * 64))

start() {
    local id
    for id in "$@"; do
        member_start "$id" "${options[@]}"
    done
}

stop() {
    local id
    for id in "$@"; do
        member_kill "$id"
    done
}

# write MIB: much log, and little state. Every write must succeed.
write() {
    vxc -e "$(sites_endpoints 1 2 3)" --timeout "${hang_seconds}s" bench --op map-put --no-fill --keys 16 \
        --value-size 262144 --pipeline 8 --count $(($1 * 4)) >"$work/bench.log" 2>&1 ||
        give_up "site a accepts $1 MiB of writes" "$(cat "$work/bench.log")"
}

# shellcheck disable=SC2317 # called through check
voters_say() {
    site_says 1 "$1" && site_says 2 "$1" && site_says 3 "$1"
}

# shellcheck disable=SC2317
logs_are_bounded() {
    local id
    for id in 1 2 3; do
        [ "$(du -sm --apparent-size "$work/$id/log" | cut -f1)" -le "$log_mib_max" ] || return 1
    done
}

# fetched_from IDS ID…: how many snapshots these members have fetched from one of IDS, a set of digits.
fetched_from() {
    local from=$1 id
    shift
    for id in "$@"; do cat "$work/$id.log"; done | grep -c "image_fetched .*peer=[$from] "
}

# ---- a new site ----

sites_found a 1 2 3 -- "${options[@]}"
members_elect || give_up "site a elects a primary"
# Compaction needs a sync past two segments. One is due every 32 MiB, but covers only what the member has applied.
write 136
members_are_alike "two segments"
write 34
check "without remote standbys, the log is compacted and nothing is retained" wait_until "$hang_seconds" \
    voters_say '.log_first_index > 1 and .wan.log_retained_bytes == 0 and .wan.append_raw_bytes_total == 0'
sites_add 1 b 4 "${options[@]}"
sites_add 1 b 5 "${options[@]}"
sites_add 1 b 6 "${options[@]}"
members_are_alike "new site"
equal "the first member of a new site fetches from the primary" 1 "$(fetched_from 123 4)"
equal "the others fetch within the site" 2 "$(fetched_from 45 5 6)"

head -c 100000 /dev/zero | tr '\0' x >"$work/value"
members_find_primary
saved='.wan | .append_raw_bytes_total - .append_sent_bytes_total'
before=$(member_value "$primary" " | $saved")
vxc -e "$(sites_endpoints 1 2 3)" --timeout "${hang_seconds}s" map put m text "$(cat "$work/value")" >/dev/null
members_are_alike "compressible value"
check "appends to the three remote standbys are compressed" site_says "$primary" "$saved - $before > 290000"

# ---- an outage below the limit ----

stored=$(member_value 4 last_index)
stop 4 5 6
write "$outage_mib"
check "every voter retains the log of the stopped site" wait_until "$hang_seconds" \
    voters_say ".log_first_index <= $stored and .wan.log_retained_bytes > 0"
member_stop 1
stop 2 3
start 1 2 3
members_elect || give_up "site a elects a primary after its restart"
write 40 # the log is compacted again
check "the log survives a restart of all voters" voters_say ".log_first_index <= $stored"
start 4 5 6
members_are_alike "short outage"
equal "the site resumes from the log" 0 "$(fetched_from 1-6 4 5 6)"
check "an idle cluster releases the retained log" wait_until "$hang_seconds" \
    voters_say ".log_first_index > $stored and .wan.log_retained_bytes == 0"

# ---- an outage above the limit ----

members_find_primary
stop 4 5 6
write $((retention_mib + 192))
check "the log stays within its bound" wait_until "$hang_seconds" logs_are_bounded
check "the primary warns that the limit is exceeded" wait_until "$hang_seconds" \
    member_said 'log_retention_exceeded .*member=4 .*limited_by=log_retention' "$primary"
kill -STOP "${member_pids[$primary]}" # so that the whole site is offered the snapshot at once
start 4 5 6
kill -CONT "${member_pids[$primary]}"
members_are_alike "long outage"
equal "the site fetches one snapshot from the active site" 1 "$(fetched_from 123 4 5 6)"
equal "its other members fetch theirs within the site" 2 "$(fetched_from 456 4 5 6)"

# ---- a removed standby, and retention that is off ----

stop 6
write "$outage_mib"
check "the log is retained for one standby too" wait_until "$hang_seconds" voters_say '.wan.log_retained_bytes > 0'
members_find_primary
follower=$((primary % 3 + 1))
member_stop "$follower"
member_start "$follower" --log-retention 0 --election-timeout 2s
check "--log-retention 0 releases it" wait_until "$hang_seconds" site_says "$follower" '.wan.log_retained_bytes == 0'
check "the standby is removed" vxc -e "$(sites_endpoints 1 2 3)" --timeout "${hang_seconds}s" member remove 6
check "its removal releases the log" wait_until "$hang_seconds" voters_say '.wan.log_retained_bytes == 0'

finish
