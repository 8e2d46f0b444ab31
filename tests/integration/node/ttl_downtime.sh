#!/bin/bash
# TTLs count the time in which vxcd is stopped, killed or paused, if a clock proves it.
# shellcheck source=helper.bash
. "$(dirname "$0")/helper.bash"
# shellcheck source=../../lib/cluster.sh
. "$repository/tests/lib/cluster.sh"

TTL_MS=2000
HOUR_S=3600
ENTRIES=5000 # more than one log entry expires

# shellcheck disable=SC2317 # called by wait_until
has_passed() {
    [ "$(now_ms)" -gt "$1" ]
}

# outlast_ttl COMMAND…: writes entries with a TTL, runs the command, and waits until they are due. A
# killed follower may forget 100 ms.
outlast_ttl() {
    vxc -q map import short "$work/short.jsonl" >/dev/null || give_up 'the entries are imported'
    local due=$(($(now_ms) + TTL_MS + 200))
    "$@"
    wait_until "$hang_seconds" has_passed "$due"
}

# fake_reboot SECONDS: makes the record one of another boot, that much older by the wall clock.
fake_reboot() {
    python3 - "$work/data/clock" "$1" <<'END'
import struct, sys, zlib
with open(sys.argv[1], "r+b") as file:
    raw = bytearray(file.read())
    raw[28] ^= 1
    struct.pack_into("<Q", raw, 52, struct.unpack_from("<Q", raw, 52)[0] - int(sys.argv[2]) * 10**6)
    struct.pack_into("<I", raw, len(raw) - 4, zlib.crc32(raw[:-4]))
    file.seek(0)
    file.write(raw)
END
}

# shellcheck disable=SC2317 # called by outlast_ttl
kill_members() {
    kill -9 "${member_pids[@]}"
    wait "${member_pids[@]}" 2>/dev/null
}

seq $ENTRIES | awk -v ttl=$TTL_MS '{ printf "{\"key\":\"%d\",\"value\":\"v\",\"ttl_ms\":%d}\n", $1, ttl }' \
    >"$work/short.jsonl"

node_start "$work/data"
vxc -q map put long k v --ttl ${HOUR_S}s
for end in node_stop node_kill; do
    outlast_ttl $end
    node_start "$work/data"
    equal "after $end, the first read sees no expired entry" 0 "$(vxc map size short)"
done
outlast_ttl kill -STOP "$node"
kill -CONT "$node"
equal 'nor after a pause' 0 "$(vxc map size short)"
equal 'a longer TTL has not expired' 1 "$(vxc map size long)"

vxc -q snapshot save "$work/snapshot" >/dev/null
saved_ms=$(status_value cluster_time_ms)
node_stop
fake_reboot $((2 * HOUR_S))
node_start "$work/data" --trust-wall-clock=false
equal 'a reboot does not count without trust-wall-clock' 1 "$(vxc map size long)"
node_kill
node_start "$work/data"
equal 'nor when the option is removed afterward' 1 "$(vxc map size long)"
node_kill
fake_reboot $((-2 * HOUR_S))
node_start "$work/data"
equal 'a wall clock that went backward expires nothing' 1 "$(vxc map size long)"
node_stop
fake_reboot $((31 * 24 * HOUR_S))
node_start "$work/data"
equal 'nor does one that is implausibly far ahead' 1 "$(vxc map size long)"
node_stop
fake_reboot $((2 * HOUR_S))
cp "$work/data/clock" "$work/old-clock"
node_start "$work/data"
equal 'by default, a reboot counts' 0 "$(vxc map size long)"
node_stop

vxc -q snapshot restore "$work/snapshot" --data "$work/restored" >/dev/null 2>&1
cp "$work/old-clock" "$work/restored/clock"
node_start "$work/restored"
equal 'a restore continues with the time that remained' 1 "$(vxc map size long)"
node_stop

members_begin 3
outlast_ttl kill_members
for id in 1 2 3; do
    [ "$id" = "$primary" ] || member_start "$id"
done
equal 'the followers of a killed cluster count the downtime' 0 "$(vxc map size short)"
members_end

for id in 1 2 3; do
    rm -rf "${work:?}/$id"
    vxc -q snapshot restore "$work/snapshot" --data "$work/$id" --node-id "$id" --initial-cluster "$initial" \
        >/dev/null 2>&1 || give_up "member $id is restored"
done
member_start 3 # its log is the most recent, so it is elected
wait_until "$hang_seconds" has_passed $(($(now_ms) + TTL_MS))
quorum_ms=$(now_ms)
member_start 2
equal 'a restored cluster has the entry' 1 "$(vxc map size long)"
counted_ms=$(($(member_value 3 cluster_time_ms) - saved_ms))
check 'and does not count the wait for its first quorum' test "$counted_ms" -le $(($(now_ms) - quorum_ms))
finish
