#!/bin/bash
# Retention of scheduled backups on running clusters: across members, with wrong dates, and after a second
# restore of one snapshot, which gives two clusters with the same id.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

shared=$work/backups
mkdir "$shared"
backups() { find "$shared" -name '*.snap' -printf '%f\n' | sort; }
has_saved() { [ "$(cat "$work"/[12].log | grep -c ' backup_saved ')" -ge "$1" ]; }
reports() { grep -qF -- "$1" <(vxc check -v); }

members_begin 2
check 'vxc check reports that there are no scheduled backups' reports '[ ] backup: not configured'
vxc snapshot save "$work/s.snap" || give_up 'a snapshot is saved'
for id in 1 2; do member_kill "$id"; done

restore_and_start() {
    local id
    for id in 1 2; do
        rm -r "${work:?}/$id"
        vxc -q snapshot restore "$work/s.snap" --data "$work/$id" --node-id "$id" --initial-cluster "$initial" \
            >/dev/null || give_up "member $id is restored"
    done
    for id in 1 2; do member_start "$id" --backup "$shared" --backup-every 1s; done
    members_elect || give_up 'the restored cluster elects a primary'
}

restore_and_start
wait_until "$hang_seconds" has_saved 2 || give_up 'the first restore makes backups'
for id in 1 2; do member_kill "$id"; done
first=$(backups)

restore_and_start
second() { comm -13 <(echo "$first") <(backups); }
wait_until "$hang_seconds" has_saved 1 || give_up 'the second restore makes backups'
can_recover() { [ "$(member_value "$1" recovery.reaches_backup)" = true ]; }
for id in 1 2; do check "the log of member $id reaches them" wait_until "$hang_seconds" can_recover "$id"; done
check 'vxc check reports them' wait_until "$hang_seconds" reports '[+] backup: '
for id in 1 2; do member_kill "$id"; done
newest=$(second | tail -n 1)
for day in 2020-01-06 2020-01-13 2020-01-20 2020-01-21; do # Mondays, and a Tuesday
    cp "$shared/$newest" "$shared/vxc-${day}T${newest#*T}"
done
cp "$shared/$newest" "$shared/vxc-2999-01-01T${newest#*T}"

# Only the other member makes backups now, and it expires those of the first.
maker=$(grep -l " backup_saved .*file=$newest " "$work"/[12].log || echo "$work/$primary.log")
maker=$(basename "$maker" .log)
member_start "$maker"
member_start "$((3 - maker))" --backup "$shared" --backup-every 1s --backup-keep 1 \
    --backup-keep-daily 2 --backup-keep-weekly 3
is_gone() { ! grep -q "^vxc-$1" <(second); }
for day in 2020-01-06 2020-01-20 2999-01-01; do
    check "the backup of $day expires" wait_until "$hang_seconds" is_gone "$day"
done
check 'the last backup of a day or week stays' ls "$shared"/vxc-2020-01-21T*
equal 'all backups of the first restore stay' "$first" "$(comm -12 <(echo "$first") <(backups))"
finish
