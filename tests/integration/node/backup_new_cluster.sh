#!/bin/bash
# A new cluster on slow disks has a primary before its cluster id is committed. Backups wait for the id:
# a file named after the id 0 would escape both retention and the cluster's backup lock.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

mkdir "$work/backups"
(wait_until "$hang_seconds" member_said 'ready in' 3 && touch "$work/slow") &
LD_PRELOAD=slow_flush.so SLOW_FLUSH_MS=700 SLOW_FLUSH_WHILE=$work/slow \
    members_begin 3 --backup "$work/backups" --backup-every 1s --election-timeout 4s
check 'the cluster saves a backup' wait_until "$hang_seconds" grep -q ' backup_saved ' "$work"/[123].log
equal 'no file is named after the cluster id 0' '' "$(find "$work/backups" -name '*-00000000[-.]*')"
finish
