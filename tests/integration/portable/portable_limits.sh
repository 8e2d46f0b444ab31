#!/usr/bin/env bash
# The limits of the portable node (docs/developers/portable.md), at their documented values.
# shellcheck source=helper.bash
. "$(dirname "$0")/helper.bash"
use_hang_timeout

: "${PORTABLE_CONNECTIONS:=4990}" # vxc bench needs a few more
data=$work/data
state=$data/state/data.mdb

portable node_start "$data"
equal 'it uses 256 MiB of memory, half of it as cache' $((128 << 20)) "$(status_value bounds.clean_rows.limit)"
check "it serves $PORTABLE_CONNECTIONS connections" \
    vxc bench --op map-get --keys 10 --connections "$PORTABLE_CONNECTIONS" --count 10000
head -c $((16 * 1048576 - 128 * 1024)) /dev/urandom >"$work/largest"
vxc map put m largest - <"$work/largest"
check 'it stores the largest value' cmp -n "$(stat -c %s "$work/largest")" "$work/largest" <(vxc map get m largest)

awk 'BEGIN { for (i = 0; i < 320; i++) printf "{\"key\":\"%03d\",\"value\":\"%0100000d\"}\n", i, i }' >"$work/block"
status=0
for ((blocks = 0; blocks < 20 && status == 0; blocks++)); do
    vxc map import "block$blocks" "$work/block" >/dev/null 2>"$work/err" || status=$?
done
size_mib=$(($(stat -c %s "$state") >> 20))
equal "writes are rejected at $size_mib MiB as on a full disk" 5 "$status"
check 'that is near 512 MiB, less the reserve for deletes' test "$size_mib" -ge 448 -a "$size_mib" -le 496
check 'the log explains it' wait_until "$hang_seconds" grep -q 'disk_full .*fills its address space' "$node_log"

node_kill
portable node_start "$data"
equal 'after a crash, it opens the full state' 320 "$(map_lines block0 | wc -l)"
node_stop
cp -r "$data" "$work/large"

portable node_start "$data"
for ((i = 1; i < blocks; i++)); do
    vxc map clear "block$i" --yes >/dev/null || not_ok "block$i is deleted"
done
check 'deleting data lets it write again' wait_until "$hang_seconds" vxc map put m key "$(printf '%0100000d' 1)"
is_compacted() {
    [ "$(stat -c %s "$state")" -lt $((128 << 20)) ]
}
check 'the state is compacted' wait_until "$hang_seconds" is_compacted
equal 'which keeps the rest' 320 "$(map_lines block0 | wc -l)"
node_stop

node_start "$work/large"
for ((i = 0; i < 4; i++)); do
    vxc map import "more$i" "$work/block" >/dev/null 2>&1 || not_ok "the native node stores more$i"
done
node_stop
portable refuses 'a larger state is refused' 2 'cannot open a state file of more than 512 MiB.*native vxcd' \
    vxcd --data "$work/large"
finish
