#!/bin/bash
# Backups that nodes make by themselves: by one member at a time, also when that is killed in the middle;
# folders that are full, missing, read-only or on the disk of the data; restarts.
# BACKUPS_MIB is the size of the data.
# shellcheck source=helper.bash
. "$(dirname "$0")/helper.bash"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

small=$work/small
mkdir "$small" "$work/shared"
mount -t tmpfs -o size=40m none "$small" || give_up 'a small disk' 'cannot mount a tmpfs: this test needs root'
at_exit "umount -l '$small' 2>/dev/null"

files() { # FOLDER PATTERN: names, the newest last
    find "$1" -maxdepth 1 -name "$2" -printf '%f\n' | sort
}

backups() { # FOLDER
    files "$1" '*.snap'
}

has_backups() { # FOLDER COUNT
    [ "$(backups "$1" | wc -l)" -ge "$2" ]
}

says() { # LOG EVENT TIMES
    [ "$(grep -c " $2 " "$1")" -eq "$3" ]
}

said() { # LOG TEXT
    grep -qF -- "$2" "$1"
}

backup_value() { # FIELD: of the node that runs now
    vxc status -o json | jq -r ".backup.$1"
}

all_verify() { # FOLDER
    local file
    for file in "$1"/*.snap; do
        vxc snapshot verify "$file" || return 1
    done
}

# ---- a folder that three members share ----

others=("$work/shared/notes.txt" "$work/shared/vxc-2020-01-01T00-00-00Z-cluster-00000000-index-1.snap"
    "$work/shared/mine.snap")
touch "${others[@]}"
members_begin 3 --backup "$work/shared" --backup-every 1s --backup-keep 3
seed=${VXC_TEST_SEED:-1}
echo "# seed $seed (VXC_TEST_SEED)"
python3 -c "import random, sys; sys.stdout.buffer.write(random.Random($seed).randbytes(${BACKUPS_MIB:-6} << 20))" |
    base64 -w 65536 | jq -Rc '{key: "\(input_line_number)", value: .}' >"$work/in.jsonl"
vxc map import m "$work/in.jsonl" || give_up 'entries are written'
tag=$(member_value "$primary" cluster_id | cut -c 1-8)
ours() { files "$work/shared" "vxc-*-cluster-$tag-*.snap"; }
has_kept() { [ "$(ours | wc -l)" -eq 3 ] && [ "$(ours | head -n 1)" != "$first" ]; }
first=$(ours | head -n 1)
check 'the newest three stay' wait_until "$hang_seconds" has_kept
check 'files of others stay' ls "${others[@]}"
rm "${others[@]}"
# "END MS" of all members' backups → when one began before the one before it had ended
# Both figures are truncated to milliseconds.
overlaps() {
    sed -n 's/^[^T]*T\(..\):\(..\):\([0-9.]*\)Z .* backup_saved .* ms=\([0-9]*\)$/\1 \2 \3 \4/p' "$work"/[123].log |
        awk '{ end = ($1 * 60 + $2) * 60 + $3; printf "%.3f %.3f\n", end - $4 / 1000, end }' | sort -n |
        awk '$1 + 0.002 < last { print "begun at", $1, "before", last } { last = $2 } END { if (NR < 3) print NR, "backups" }'
}
equal 'one is made at a time' '' "$(overlaps)"
knows_it() { [ "$(member_value "$1" backup.last_unix_ms)" -gt 0 ]; }
for id in 1 2 3; do
    check "member $id knows of the last one" wait_until "$hang_seconds" knows_it "$id"
done

part() { files "$work/shared" '*.part'; }
is_stopped() { ! grep -qsP '^State:\t[^T]' "/proc/$1"/task/*/status; }
is_writing() { [ -n "$(find "/proc/$1/fd" -lname "*/shared/*.part" 2>/dev/null)" ]; }
stop_writer() { # so that its backup cannot finish before the kill; its id is in $dead
    local pid
    for dead in 1 2 3; do
        pid=${member_pids[dead]}
        is_writing "$pid" || continue
        kill -STOP "$pid"
        wait_until "$hang_seconds" is_stopped "$pid"
        is_writing "$pid" && return
        kill -CONT "$pid"
    done
    return 1
}
wait_until "$hang_seconds" stop_writer || give_up 'a backup is being written'
flock --shared --nonblock "$work/shared/.vxc-$tag.lock" true
equal 'the writer holds the lock' 1 $?
left=$(part)
last=$(ours | tail -n 1)
member_kill "$dead"
members_elect || give_up 'another member is elected'
is_newer() { [[ $(ours | tail -n 1) > $last ]]; }
check 'killed in the middle, another member goes on' wait_until "$hang_seconds" is_newer
check 'which says so' wait_until "$hang_seconds" \
    grep -q " backup_saved .*file=$(ours | tail -n 1) " "$work"/[123].log
is_tidy() { [ -n "$left" ] && [ ! -e "$work/shared/$left" ]; }
check 'nothing is left of the one that was not finished' wait_until "$hang_seconds" is_tidy
for id in 1 2 3; do [ "$id" -eq "$dead" ] || member_stop "$id"; done
check 'all of them are whole' all_verify "$work/shared"
check 'the newest can be restored' \
    vxc snapshot restore "$work/shared/$(ours | tail -n 1)" --data "$work/restored"
node_start "$work/restored"
equal 'and has what was written' "$(wc -l <"$work/in.jsonl")" "$(vxc map size m)"
node_stop
rm -rf "$work/shared"/* "$work/restored" "$work"/[123]

# ---- a folder of its own for each, and the primary has none ----

members_begin 2
backup=$((3 - primary))
member_stop "$backup"
mkdir "$work/own"
member_start "$backup" --backup "$work/own" --backup-every 1s
members_elect
if [ "$primary" -eq "$backup" ]; then
    vxc member transfer "$((3 - backup))"
    members_elect
fi
check 'a backup makes them when the primary does not' wait_until "$hang_seconds" has_backups "$work/own" 2
for id in 1 2; do member_stop "$id"; done

# ---- restarts ----

mkdir "$work/hourly"
node_start "$work/alone" --backup "$work/hourly"
check 'the first one is made at once' wait_until "$hang_seconds" has_backups "$work/hourly" 1
file=$(backups "$work/hourly")
node_stop
equal 'the node ends well' 0 "$node_status"
node_start "$work/alone" --backup "$work/hourly"
has_looked() { [ "$(backup_value last_unix_ms)" -gt 0 ]; }
check 'after a restart its age counts' wait_until "$hang_seconds" has_looked
equal 'and there is no other one' "$file 0" "$(backups "$work/hourly") $(backup_value made_total)"
node_stop
mv "$work/hourly/$file" "$work/hourly/vxc-2025${file#vxc-????}"
node_start "$work/alone" --backup "$work/hourly"
check 'one that was missed is made up for' wait_until "$hang_seconds" has_backups "$work/hourly" 2
node_stop

# ---- folders that cannot be used ----

touch "$work/file"
node_try "$work/alone" --backup "$work/file"
equal 'a file is no folder' 2 "$node_status"
mkdir "$work/alone/backups"
node_try "$work/alone" --backup "$work/alone/backups"
equal 'the data directory is no place' 2 "$node_status"
check 'which is said' said "$node_log" 'is inside the data directory'
rmdir "$work/alone/backups"

dd if=/dev/zero of="$small/balloon" bs=1M 2>/dev/null
node_start "$work/alone" --backup "$small" --backup-every 1s
fails() { [ "$(backup_value failed_total)" -ge "$1" ]; }
check 'a full folder fails' wait_until "$hang_seconds" fails 3
check 'which is logged once' says "$node_log" backup_failed 1
has_trouble() { [[ $(status_value 'members[0].trouble') = *'no backups' ]]; }
check 'the status has it as a trouble' wait_until "$hang_seconds" has_trouble
check 'the node goes on' vxc map put after full yes
rm "$small/balloon"
check 'with room it works again' wait_until "$hang_seconds" says "$node_log" backup_works 1
check 'and nothing troubles the node' [ -z "$(backup_value trouble)" ]
wait_until "$hang_seconds" mount -o remount,ro "$small" 2>/dev/null # busy during a backup
check 'a folder that became read-only is logged once' wait_until "$hang_seconds" says "$node_log" backup_failed 2
mount -o remount,rw "$small"
check 'until it can be written' wait_until "$hang_seconds" says "$node_log" backup_works 2
wait_until "$hang_seconds" umount "$small" 2>/dev/null # busy during a backup
wait_until "$hang_seconds" rm -r "$small" # a backup may have been written since
check 'a folder that is gone is logged once' wait_until "$hang_seconds" said "$node_log" 'the directory does not exist'
mkdir "$small"
check 'until it is there' wait_until "$hang_seconds" says "$node_log" backup_works 3
equal 'three troubles, three lines' 3 "$(grep -c ' backup_failed ' "$node_log")"
node_stop
equal 'the node ends well after all' 0 "$node_status"

# ---- a directory that the backups have filled ----

mount -t tmpfs -o size=5m none "$small"
node_start "$work/filler"
head -c 1400000 "$work/in.jsonl" | vxc map put m k -
node_stop
node_start "$work/filler" --backup "$small" --backup-every 1s --backup-keep-min 0
check 'backups fail when those that are to be kept fill the directory' wait_until "$hang_seconds" fails 1
node_stop
count=$(backups "$small" | wc -l)
last=$(backups "$small" | tail -n 1)
node_start "$work/filler" --backup "$small" --backup-every 1s --backup-keep-min 0 --backup-keep "$count"
has_newer() { [[ $(backups "$small" | tail -n 1) > $last ]]; }
check 'they continue if exactly that many are kept' wait_until "$hang_seconds" has_newer
node_stop
umount "$small"

# ---- the disk of the data ----

mkdir -p "$work/shared"
mount -t tmpfs -o size=200m none "$small"
node_start "$small/data" --backup "$work/shared" --backup-every 1s
wait_until "$hang_seconds" has_backups "$work/shared" 1 || give_up 'a backup is made'
leave_12_mib() { # fails if the log preallocates a segment in between
    rm -f "$small/balloon"
    fallocate -l "$(($(df --output=avail -k "$small" | tail -n 1) - 12 * 1024))K" "$small/balloon"
}
wait_until "$hang_seconds" leave_12_mib || give_up 'the disk is filled'
count=$(backups "$work/shared" | wc -l)
check 'a nearly full data disk stops no backup' wait_until "$hang_seconds" has_backups "$work/shared" $((count + 2))
node_stop
mkdir "$small/backups"
node_start "$small/data" --backup "$small/backups" --backup-every 1s
wait_until "$hang_seconds" leave_12_mib || give_up 'the disk is filled'
check 'but a backup on that disk leaves its reserve' \
    wait_until "$hang_seconds" said "$node_log" 'not enough disk space for a backup'
count=$(backups "$small/backups" | wc -l)
rm "$small/balloon"
check 'until there is space' wait_until "$hang_seconds" has_backups "$small/backups" $((count + 1))
node_stop
umount "$small"

# ---- a shared directory that was full for all members ----

members_end
rm -rf "${work:?}"/[123]
mount -t tmpfs -o size=5m none "$small"
dd if=/dev/zero of="$small/balloon" bs=1M 2>/dev/null
members_begin 3 --backup "$small" --backup-every 1s
has_failed() { [ -n "$(member_value "$1" 'backup.trouble // ""')" ]; }
works() { ! has_failed "$1"; }
for id in 1 2 3; do wait_until "$hang_seconds" has_failed "$id" || give_up "member $id fails"; done
rm "$small/balloon"
for id in 1 2 3; do
    check "member $id reports no failure once any member has succeeded" wait_until "$hang_seconds" works "$id"
done
finish
