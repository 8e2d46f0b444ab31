#!/bin/bash
# Members keep using their directories when the symbolic links to them are removed or retargeted.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
use_hang_timeout

has_backup() { # DIRECTORY
    vxc -q counter add changes 1 >/dev/null && compgen -G "$1/*.snap"
}

# A relative path with a link in the middle.
cd "$work" || exit
mkdir -p volume/backups second/backups other
ln -s volume link
node_start link/data --backup link/backups --backup-every 1s
rm link
check 'a snapshot is saved without the link' vxc snapshot save s.snap
equal 'free space is measured' true "$(status_value 'disk_free_bytes > 0 and .disk_total_bytes > 0')"
[ "$checks_failed" = 0 ] || finish
rm -f volume/backups/*.snap
check 'backups continue' wait_until "$hang_seconds" has_backup volume/backups
ln -s second link
check 'backups follow a new link' wait_until "$hang_seconds" has_backup second/backups
node_stop
check 'the stop is recorded in the original directory' test -e volume/data/clean -a ! -e volume/data/endpoint

# A member with a corrupt state installs a snapshot after all links have been retargeted.
for id in 1 2 3; do mkdir "real$id" && ln -s "real$id" "$id"; done
members_begin 3
vxc map put m k v || give_up 'a write'
members_are_alike 'before the change'
for id in 1 2 3; do member_kill "$id"; done
dd if=/dev/zero of=3/state/data.mdb bs=4096 seek=2 count=64 conv=notrunc status=none
for id in 3 2 1; do
    member_start "$id"
    ln -sfn other "$id"
done
check 'a snapshot is installed' wait_until "$hang_seconds" member_said image_installed 3
check 'writes continue' vxc map put m k w
members_are_alike 'after the change'
equal 'the new target is untouched' '' "$(ls -A other)"
finish
