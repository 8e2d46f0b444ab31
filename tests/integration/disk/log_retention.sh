#!/bin/bash
# The log since the last backup: on a small node, on followers, across restarts and on a disk that fills up.
# Also the thinning of a full backup directory.
[ -n "${VXC_PRIVATE_MOUNTS:-}" ] || VXC_PRIVATE_MOUNTS=yes exec unshare --mount "$0" "$@"
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
use_hang_timeout

mount_disk() { # NAME SIZE
    mkdir "$work/$1"
    mount -t tmpfs -o "size=$2" none "$work/$1" || give_up 'a small disk' 'this test needs root'
    at_exit "umount -l '$work/$1'"
}
holds() { vxc -o json status | jq -e "$1" >/dev/null; }
soon() { check "$1" wait_until "$hang_seconds" holds "$2"; }
overwrite() { # COUNT BYTES
    vxc -q bench --op map-put --keys 1 --connections 1 --pipeline 1 --no-fill --count "$1" --value-size "$2" \
        >/dev/null || give_up "$1 values are written"
}

# ---- a single node ----

mount_disk disk 800m
mkdir "$work/backups"
free_bytes() { df -B1 --output=avail "$work/disk" | tail -n 1 | tr -d ' '; }
start() { node_start "$work/disk/data" --backup "$work/backups" --backup-every 1d; }
start
soon 'the log reaches the first backup' '.recovery.reaches_backup and .recovery.since_unix_ms == .backup.last_unix_ms'
check 'vxc status shows the window' grep -E '^recovery.window +[0-9]+[mh]' <(vxc -o table status)

# A node stays small if it restarts with a segment that is more than half full.
overwrite 12 100000
node_stop
start
overwrite 12 100000
soon 'a small node retains its first segment' '.log.retained_bytes == 2097152 and .recovery.reaches_backup'
node_stop
start
overwrite 1 10
soon 'it syncs the state after a start' '.synced_index > 0 and .lmdb_applied_index == .applied_index'
vxc -q status --checkpoint >/dev/null
synced=$(status_value synced_index)
for _ in 1 2 3; do
    overwrite 1 10
    vxc -q status --checkpoint >/dev/null
done
equal 'but not after every commit' "$synced" "$(status_value synced_index)"

overwrite 170 1000000
soon 'a larger log is retained' '.log.retained_bytes > 0 and .recovery.reaches_backup and .wan.log_retained_bytes == 0'
node_kill
start
soon 'also after a crash' '.log.retained_bytes > 0 and .recovery.reaches_backup'
soon 'it counts as free space' ".disk_free_bytes - .log.retained_bytes >= $(free_bytes)"
fallocate -l "$(free_bytes)" "$work/disk/balloon"
overwrite 20 1000000
soon 'a full disk takes it, and rejects no write' \
    '.log.retained_bytes == 0 and (.write_rejections_total | add) == 0 and .recovery.since_unix_ms == null'
check 'vxc status shows that' grep -E '^recovery.window +none' <(vxc -o table status)

rm "$work/disk/balloon"
overwrite 170 1000000
vxc map put m k last
soon 'the log is retained again' '.log.retained_bytes > 0'
node_kill
# A dropped segment keeps its name until it is recycled, so the first file need not belong to the log.
first_index=$(vxc dump --log --limit 1 --data "$work/disk/data" | jq .index)
for file in "$work"/disk/data/log/*.log; do
    [ "$((10#$(basename "${file##*-}" .log)))" -gt "$first_index" ] || segment=$file
done
dd if=/dev/zero of="$segment" bs=4096 seek=1 count=1 conv=notrunc status=none
vxc snapshot save "$work/offline.snap" --data "$work/disk/data" >/dev/null 2>"$work/err"
check 'an offline save warns of a corrupt retained log' grep -F "$segment: offset 4096" "$work/err"
check 'and has the last write' grep -q last <(vxc map export m --snapshot "$work/offline.snap")
start
equal 'a node starts although its retained log is corrupt' last "$(vxc map get m k)"
check 'and logs the file' grep -F "retained_log_dropped node=1 why=\"$segment: offset 4096" "$node_log"
check 'which it has deleted' [ ! -e "$segment" ]
check 'and counts the corruption' holds '.corruption.log_total == 1'
node_stop
rm -r "$work"/disk/* "$work"/backups/*

# ---- a cluster whose members have a directory each ----

members_begin 3
mkdir "$work"/backups/{1,2,3}
restart_members() { # INTERVAL
    for id in 1 2 3; do member_stop "$id"; done
    for id in 1 2 3; do member_start "$id" --backup "$work/backups/$id" --backup-every "$1"; done
    members_elect || give_up 'a primary is elected'
}
restart_members 1d
member_holds() { [ "$(member_value "$1" "node_id and $2")" = true ]; }
wait_until "$hang_seconds" grep -q ' backup_saved ' "$work"/[123].log || give_up 'a backup is made'
index=$(status_value last_index)
overwrite 240 1000000
for id in 1 2 3; do
    check "member $id retains the log since the backup" wait_until "$hang_seconds" \
        member_holds "$id" ".log.retained_bytes > 0 and .recovery.log_first_index <= $index"
done
follower=$(member_beside "$primary")
member_stop "$follower"
member_start "$follower"
check 'without --backup, it is released' wait_until "$hang_seconds" \
    member_holds "$follower" '.log.retained_bytes == 0 and .recovery == null'
restart_members 1s
for id in 1 2 3; do
    check "a new backup releases it on member $id" wait_until "$hang_seconds" \
        member_holds "$id" ".log.retained_bytes == 0 and .recovery.reaches_backup and .log_first_index > $index"
done
for id in 1 2 3; do member_stop "$id"; done

# ---- a backup directory with space for three backups ----

mount_disk small 4m
node_start "$work/alone"
python3 -c 'import random, sys; sys.stdout.buffer.write(random.Random(1).randbytes(1100000))' | vxc map put m k -
node_stop
node_start "$work/alone" --backup "$work/small" --backup-every 1s
soon 'backups continue in a full directory' '.backup | .made_total >= 5 and .failed_total == 0'
check 'the removal is logged' grep ' backups_thinned .*files=1 ' "$node_log"
soon 'a finding warns of it' 'any(.findings[]; .name == "backup_space")'
node_stop
check 'at least two stay' [ "$(find "$work/small" -name '*.snap' | wc -l)" -ge 2 ]
node_start "$work/alone" --backup "$work/small" --backup-every 1s --backup-keep-min 3
soon 'they fail if the minimum fills it' '.backup.failed_total > 0'
equal 'and the minimum stays' 3 "$(find "$work/small" -name '*.snap' | wc -l)"
finish
