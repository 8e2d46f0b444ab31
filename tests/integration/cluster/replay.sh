#!/bin/bash
# vxc snapshot replay with the files of real members: running, deposed, restarted and restored.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck source=../../cluster/patient.sh
. "$(dirname "$0")/../../cluster/patient.sh"
cd "$work" || exit

fails() { # STATUS TEXT COMMAND…
    local expected=$1 text=$2 status=0
    shift 2
    "$@" >out 2>&1 || status=$?
    cat out
    [ "$status" -eq "$expected" ] && grep -qF -- "$text" out
}

field() { # SNAPSHOT FIELD
    vxc snapshot inspect "$1" -o json | jq -r ".$2"
}

keys() { # SNAPSHOT
    vxc map export m --snapshot "$1" | jq -r .key | xargs
}

unix_ms() {
    date -d "$1" +%s%3N
}

is_logged() { # ID KEY
    vxc dump --data "$1" --log | grep -F "\"key\":\"$2\"" >/dev/null
}

members_begin 3
vxc map put m a 1
vxc -q snapshot save backup.snap

# ---- a running follower, across a change of the primary ----

vxc map put m b 1
eventually member_is_or_becomes_primary "$(member_beside "$primary")" || give_up 'the primary changes'
members_elect
follower=$(member_beside "$primary")
writer_begin
before_c=$(now_ms)
index_c=$(vxc map put m c 1 -o json | jq .index)
after_c=$(now_ms)
vxc -q snapshot save middle.snap
vxc map put m d 1
vxc -q status --checkpoint >/dev/null
replay=(vxc snapshot replay backup.snap out.snap --data "$follower")

check 'a running follower is replayed' "${replay[@]}" --until "$(field middle.snap index)"
equal 'to the digest that the cluster had there' "$(field middle.snap digest)" "$(field out.snap digest)"
check 'the result is an ordinary snapshot' vxc snapshot verify out.snap
check 'it says how far the log reaches' fails 0 'and the committed log at index' "${replay[@]}"
equal 'by default, it replays all' 'a b c d' "$(keys out.snap)"
check 'it stops before an entry' "${replay[@]}" --before "$index_c"
equal 'which is left out' 'a b' "$(keys out.snap)"
vxc snapshot replay - - --data "$follower" --until "$index_c" --compression zlib < <(cat backup.snap) | cat >piped.snap
equal 'pipes carry both snapshots' 'a b c zlib' "$(keys piped.snap) $(field piped.snap compression)"
writer_end

# ---- time ----

for id in "$primary" "$follower"; do
    json=$(vxc -q snapshot replay backup.snap out.snap --data "$id" --until "$index_c" -o json)
    equal "member $id: JSON has the indexes" "$index_c 0 $(field backup.snap index) true" \
        "$(jq -r '"\(.index) \(.position) \(.backup_index) \(.committed_index > .index)"' <<<"$json")"
    time=$(jq -r .time <<<"$json")
    latest=$(unix_ms "$time")
    earliest=$((latest - $(jq .time_uncertainty_ms <<<"$json")))
    check 'the time of a write is within the reported range' \
        test $((latest + 2)) -ge "$before_c" -a $((earliest - 2)) -le "$after_c" # three clocks are rounded
done
vxc -q snapshot replay backup.snap out.snap --data "$primary" --until "$(date -u -d "@${before_c::-3}.${before_c: -3}" +%FT%T.%NZ)"
check 'a time includes the earlier writes' grep -Eq '^a b( c)?$' <(keys out.snap)
check 'and not the last one' test "$(field out.snap index)" -le "$index_c"
check 'a time before the backup is refused' fails 2 'use an earlier backup' "${replay[@]}" --until 2001-01-01T00:00:00Z
check 'so is a time after the log' fails 2 'vxc status --checkpoint' "${replay[@]}" --until 2201-01-01T00:00:00Z

# ---- several commands in one entry ----

seq 1000 1999 | jq -Rc '{key: ., value: ""}' | vxc -q map import many -
vxc -q status --checkpoint >/dev/null
read -r point key < <(vxc dump --data "$follower" --log |
    jq -r 'select(.name == "many" and .position > 0) | "\(.index).\(.position) \(.key)"' | tail -n 1)
check 'it stops within an entry' fails 0 'before position' "${replay[@]}" --before "$point"
equal 'after the previous command' $((key - 1)) "$(vxc map export many --snapshot out.snap | tail -n 1 | jq -r .key)"
check 'that snapshot can be replayed further' vxc snapshot replay out.snap further.snap --data "$primary"
check 'and restored' vxc snapshot restore out.snap --data restored
node_log=restored.log endpoints=$VERTX_CLUSTER_ENDPOINTS
node_start restored
equal 'with the same entries' $((key - 1000)) "$(vxc map size many)"

# ---- a restored cluster ----

vxc -q snapshot save restored.snap && vxc map put m restored 1 && node_stop
VERTX_CLUSTER_ENDPOINTS=$endpoints
check 'its log does not continue the snapshot that it came from' fails 6 'made after the restore' \
    vxc snapshot replay out.snap no.snap --data restored
check 'but its own backup' vxc snapshot replay restored.snap out.snap --data restored
equal 'also when the node is stopped' 'a b c d restored' "$(keys out.snap)"
rm restored/clock
check 'without its time record, a time is refused' fails 2 'give --until an index' \
    vxc snapshot replay restored.snap no.snap --data restored --until 2001-01-01T00:00:00Z
equal 'and none is reported' null "$(vxc -q snapshot replay restored.snap out.snap --data restored -o json | jq .time)"

# ---- mistakes ----

replay=(vxc snapshot replay backup.snap no.snap --data "$follower")
head -c -100 backup.snap >cut.snap
check 'no --data' fails 2 '--data DIR' vxc snapshot replay backup.snap no.snap
check 'no data directory' fails 2 'not a vxcd data directory' vxc snapshot replay backup.snap no.snap --data .
check 'no backup' fails 2 absent.snap vxc snapshot replay absent.snap no.snap --data 1
check 'a truncated backup' fails 6 cut.snap vxc snapshot replay cut.snap no.snap --data 1
check 'the backup as the output' fails 2 'is the backup' vxc snapshot replay backup.snap ./backup.snap --data 1
check 'also from standard input' fails 2 'is the backup' vxc snapshot replay - "$PWD/backup.snap" --data 1 <backup.snap
check 'a time without a zone' fails 2 'with its zone' "${replay[@]}" --until 2030-01-31T02:40:00
check 'both limits' fails 2 'not both' "${replay[@]}" --until 9 --before 9
check 'an invalid position' fails 2 INDEX.POSITION "${replay[@]}" --before 9.x
check 'a position that does not exist' fails 2 'no command at position' "${replay[@]}" --before "$index_c.5000"
check 'JSON and the snapshot in one stream' fails 2 'JSON output' vxc snapshot replay backup.snap - --data 1 -o json
check 'none of them writes a file' test ! -e no.snap

# ---- a primary that has lost its quorum ----

members_elect
for id in 1 2 3; do [ "$id" = "$primary" ] || kill -STOP "${member_pids[$id]}"; done
"$VXC_BIN/vxc" -e "127.0.0.1:${member_ports[$primary]}" map put m uncommitted 1 --yes 2>/dev/null &
at_exit "kill $! 2>/dev/null"
eventually is_logged "$primary" uncommitted || give_up 'the primary appends an entry'
check 'a primary without a quorum is replayed' vxc snapshot replay backup.snap out.snap --data "$primary"
equal 'without its uncommitted entry' 'a b c d' "$(keys out.snap)"
member_kill "$primary"
check 'so is a killed one' vxc snapshot replay backup.snap out.snap --data "$primary"
equal 'likewise' 'a b c d' "$(keys out.snap)"
vxc -q snapshot save all.snap --data "$primary"
equal 'although its log has that entry' 'a b c d uncommitted' "$(keys all.snap)"

finish
