#!/usr/bin/env bash
# Snapshots on disks that cannot hold them beside the state: saves, backups, slow readers and transfers to members.
# Needs root, for tmpfs.

# Keep the mounts private: a copy in another test's mount namespace would outlive umount.
[ -n "${VXC_PRIVATE_MOUNTS:-}" ] || VXC_PRIVATE_MOUNTS=yes exec unshare --mount "$0" "$@"
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck source=../../cluster/patient.sh
. "$(dirname "$0")/../../cluster/patient.sh"

state_mb=100

# disk NAME MEGABYTES
disk() {
    mkdir "$work/$1"
    mount -t tmpfs -o "size=$2m,mode=700" none "$work/$1" || give_up 'a small disk' 'this test needs root'
    at_exit "umount -l '$work/$1' 2>/dev/null"
}

# leave_free NAME MEGABYTES
leave_free() {
    rm -f "$work/$1/filler"
    fallocate -l $(($(stat -fc '%a * %S' "$work/$1") - $2 * 1000000)) "$work/$1/filler" || give_up "disk $1 is filled"
}

# load MAP MEGABYTES: values that do not compress.
load() {
    python3 -c 'import base64, random, sys
random.seed(1)
for i in range(int(sys.argv[1]) * 10):
    print("{\"key\":\"%d\",\"value\":\"%s\"}" % (i, base64.b64encode(random.randbytes(75000)).decode()))' "$2" |
        vxc -q map import "$1" - && vxc -q status --checkpoint >/dev/null 2>&1
}

# Each call frees and rewrites 2 MB of pages.
churn() {
    load churn 2 || writes_failed=$((writes_failed + 1))
}

# Starts a save whose reader waits for the file "go".
begin_stalled_save() {
    rm -f "$work/go" "$work/stalled"
    writes_failed=0
    {
        vxc snapshot save - 2>"$work/err"
        echo $? >"$work/status"
    } | {
        dd bs=1 count=1 status=none && touch "$work/stalled"
        wait_until 600 test -e "$work/go"
        cat
    } >"$work/slow.snap" &
    saver=$!
    at_exit "touch '$work/go'"
    eventually test -e "$work/stalled" || give_up 'the save starts'
}

# churn_until EVENT: until the node logs it once more.
churn_until() {
    local before i
    before=$(grep -c "$1" "$node_log")
    for ((i = 0; i < 2 * state_mb; i++)); do
        churn
        nap 0.02 # the node checks its snapshots ten times per second
        [ "$(grep -c "$1" "$node_log")" = "$before" ] || return 0
    done
    return 1
}

# ---- one node ----

disk single 500
VXC_NODE_WRAPPER='env LD_PRELOAD=slow_zlib.so' node_start "$work/single/data"
load m "$state_mb" || give_up 'the state is written'
leave_free single 70
check 'a snapshot larger than the free space is saved to a file' vxc snapshot save "$work/file.snap"
vxc -q snapshot save - | cat >"$work/pipe.snap"
check 'and to a pipe' vxc snapshot verify "$work/pipe.snap"

begin_stalled_save
check 'a stalled reader loses its snapshot before the disk is full' churn_until 'snapshot_failed.*read too slowly'
equal 'no write was refused' 0 "$writes_failed"
touch "$work/go"
wait "$saver"
equal 'that save fails' 5 "$(cat "$work/status")"
check 'and names the cause' grep 'incomplete.*read too slowly' "$work/err"

vxc -q snapshot save "$work/file.snap" --compression zlib 2>"$work/err" &
saver=$!
check 'a slow writer gives up its pages too' churn_until 'snapshot_failed.*have filled the data disk'
wait "$saver"
equal 'that save fails, and no write was refused' '5 0' "$? $writes_failed"

node_stop
rm -f "$work/single/data/endpoint"
LD_PRELOAD=slow_zlib.so save_embedded "$work/single/data" "$work/embedded.snap" >"$work/out" 2>"$node_log" &
node=$!
eventually test -s "$work/single/data/endpoint" || give_up 'an embedded node starts'
VERTX_CLUSTER_ENDPOINTS=$(cat "$work/single/data/endpoint")
check 'so does the save of an embedded node' churn_until 'snapshot_failed.*have filled the data disk'
check 'it reports no space' eventually grep -q ENOSPC "$work/out"
equal 'and leaves no file' '' "$(find "$work" -maxdepth 1 -name '*embedded*')"
equal 'no write was refused' 0 "$writes_failed"
node_kill
node_start "$work/single/data"

rm "$work/single/filler"
mount -o remount,size=800m "$work/single"
begin_stalled_save
check 'with enough space, the writer stops waiting for a stalled reader' churn_until snapshot_ready
touch "$work/go"
wait "$saver"
equal 'that save succeeds' 0 "$(cat "$work/status")"
check 'its snapshot is valid' vxc snapshot verify "$work/slow.snap"

is_full() {
    cat /dev/zero >>"$work/single/filler" 2>/dev/null
    ! load "more$SECONDS" 10 2>/dev/null && [ "$(status_value disk_headroom_bytes)" = 0 ]
}
eventually is_full || give_up 'the disk is full'
node_stop
mkdir "$work/backups"
node_start "$work/single/data" --backup "$work/backups"
check 'scheduled backups start on a full data disk' eventually grep -q backup_saved "$node_log"
node_stop
umount "$work/single"
rm -r "$work"/*.snap "$work/backups"

# ---- members ----

for id in 1 2 3 4; do disk "$id" 400; done
members_begin 3
load m "$state_mb" || give_up 'the state is written'
behind=$(member_beside "$primary")
members_are_alike 'the first state'
last=$(member_value "$behind" last_index)
member_stop "$behind"
for id in 1 2 3; do leave_free "$id" 80; done

is_left_behind() {
    load churn 10 && [ "$(member_value "$primary" log_first_index)" -gt $((last + 1)) ]
}
eventually is_left_behind || give_up 'the log is compacted'
leave_free "$behind" 20 # it frees some of its log
member_start "$behind"
has_discarded() {
    member_said 'state_discarded.*why=outdated' "$behind"
}
check 'a member without space for two states deletes its outdated one' eventually has_discarded
member_kill "$behind" # usually before it has the new one
member_start "$behind"
members_are_alike 'the outdated member'
equal 'a restart meanwhile reports no corruption' '' "$(grep state_damaged "$work/$behind.log")"

member_stop "$behind"
for seed in 1 2 3 4 5 6 7 8; do damage_file "$work/$behind/state/data.mdb" garbage "$seed" >/dev/null; done
leave_free "$behind" 50
member_start "$behind"
check 'a corrupt state is replaced too' eventually member_said 'state_repaired.*damaged_state=none' "$behind"
members_are_alike 'the repaired member'

member_kill "$behind"
unset "member_pids[behind]"
check 'a lost member is removed' vxc member remove "$behind" --yes
leave_free 4 $((state_mb + 80))
vxc member add "127.0.0.1:${member_ports[4]}" --id 4 --wait "${hang_seconds}s" >"$work/add.log" 2>&1 &
adder=$!
is_added() {
    vxc member list -o json | grep -q '"id": *4'
}
eventually is_added || give_up 'a member is added'
member_start 4 --join "127.0.0.1:${member_ports[primary]}"
check 'its replacement needs space for the state once' wait "$adder"
members_are_alike 'the new member'
equal 'no sender has failed' '' "$(grep -h snapshot_failed "$work"/[123].log)"
finish
