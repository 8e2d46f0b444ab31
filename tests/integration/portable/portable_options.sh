#!/usr/bin/env bash
# The portable node refuses what it lacks, however it is asked for, and the rest works as on the native node.
# shellcheck source=helper.bash
. "$(dirname "$0")/helper.bash"
use_hang_timeout

remedy='portable node does not support .*run the native vxcd'
data=$work/data

for option in --initial-cluster=1=127.0.0.1:7411,2=127.0.0.1:7412 --join=127.0.0.1:7411 --discover=localhost --expect=3 \
    "--secret-file=$work/secret" "--tls=$work/tls" --admin-name=root --require-auth --host=0.0.0.0 \
    --advertise=192.0.2.1 --admin=127.0.0.1:7480 "--backup=$work/backups" \
    --backup-every=5m --backup-keep=3 --backup-keep-daily=2 --backup-keep-weekly=2 --backup-keep-min=3 \
    --clean-cache-mib=257 --connections-max=5001; do
    portable refuses "${option%%=*} is refused" 2 "${option%%=*} .*$remedy" vxcd --data "$data" "$option"
done
VERTX_CLUSTER_HOST=192.0.2.1 portable refuses 'so is a variable' 2 "VERTX_CLUSTER_HOST.*$remedy" vxcd --data "$data"
echo 'require-auth = true' >"$work/vxcd.conf"
portable refuses 'so is a key in a file' 2 "$remedy" vxcd --data "$data" --config "$work/vxcd.conf"
check 'a refusal creates no directory' test ! -e "$data"

echo 'log-level = info' >"$work/vxcd.conf"
portable node_start "$data" --config "$work/vxcd.conf" --memory 4G --clean-cache-mib 256
check 'the log says what the node is for' grep -q 'warn portable_node .*development and tests' "$node_log"
equal 'vxc status shows the primary' primary "$(status_value role)"
check 'vxc check finds nothing wrong' vxc check
equal 'the data directory is private' '700 600' "$(stat -c %a "$data" "$data/state/data.mdb" | xargs)"
portable refuses 'a port that is in use is an error' 2 'port is in use' \
    vxcd --data "$work/other" --port "${VERTX_CLUSTER_ENDPOINTS##*:}"

# A key beyond LMDB's limit is stored under its SHA-256.
long_key=$(printf 'k%.0s' {1..2000})
vxc map put m "$long_key" long && vxc set add s member >/dev/null && vxc counter add c 5 >/dev/null
equal 'the data commands work' 'long 5 held' "$(vxc map get m "$long_key") $(vxc counter get c) $(vxc lock run l -- echo held)"
for compression in lz4 zlib; do
    check "it makes a snapshot with $compression" vxc snapshot save --compression $compression "$work/$compression.snap"
done

vxcd --data "$work/joiner" --node-id 2 --port "$(free_port)" --join "$VERTX_CLUSTER_ENDPOINTS" >"$work/joiner.log" 2>&1 &
joiner=$!
at_exit "kill -9 $joiner 2>/dev/null"
check 'a node that tries to join is disconnected' wait_until "$hang_seconds" grep -q 'does not accept peers' "$node_log"
equal 'and does not become a member' 1 "$(status_value 'members | length')"
kill "$joiner" && wait "$joiner"
refuses 'no member can be added' 5 "$remedy" vxc member add 127.0.0.1:7412

vxc cert init "$work/tls" >/dev/null 2>&1
refuses 'a client with TLS is refused' '[1-9]' 'TLS' vxc --tls "$work/tls/admin" --timeout 5s status
vxc user add reader --grant read: --token-out "$work/token" >/dev/null 2>&1
equal 'a token authenticates' 5 "$(vxc --token-file "$work/token" counter get c)"
refuses 'its permissions apply' '[1-9]' 'permission' vxc --token-file "$work/token" counter add c 1

echo 'log-level = debug' >"$work/vxcd.conf"
kill -HUP "$node"
check 'SIGHUP reloads the options, and finds no other change' \
    wait_until "$hang_seconds" grep -q 'log_level=debug .*at_restart=-' "$node_log"
node_stop
equal 'SIGTERM stops it cleanly' '0 clean' "$node_status $(basename "$(ls "$data/clean")")"

for compression in lz4 zlib; do
    vxc snapshot restore "$work/$compression.snap" --data "$work/$compression" >/dev/null 2>&1
    node_start "$work/$compression"
    equal "the native node restores the $compression snapshot" long "$(vxc map get m "$long_key")"
    node_stop
done
portable node_start "$work/lz4"
equal 'the portable node opens a restored directory' 5 "$(vxc counter get c)"
equal 'it accepts 5000 connections' 5000 "$(status_value bounds.connections.limit)"
vxc map put m expiring value --ttl 1h
cluster_ms=$(status_value cluster_time_ms) stopped_ms=$(now_ms)
node_stop
has_been_down() {
    [ $(($(now_ms) - stopped_ms)) -gt 3000 ]
}
wait_until "$hang_seconds" has_been_down
portable node_start "$work/lz4"
check 'its downtime counts toward TTLs' \
    test "$(status_value cluster_time_ms)" -ge $((cluster_ms + 2500))
node_stop

PATH=$portable_bin/node:$PATH node_start "$work/lz4"
refuses 'by default, it needs credentials' 5 'the file "token" in its data directory' vxc counter get c
equal 'its token is private' 600 "$(stat -c %a "$work/lz4/token")"
check "and has an operator's permissions" vxc --token-file "$work/lz4/token" user list
node_stop

mapfile -t ports < <(free_ports 2)
node_start "$work/member" --port "${ports[0]}" --initial-cluster "1=127.0.0.1:${ports[0]},2=127.0.0.1:${ports[1]}"
node_stop
portable refuses "the directory of a cluster's member is refused" 2 "several members.*$remedy" vxcd --data "$work/member"

# Ctrl-C in the terminal of the application that has started the node.
start_owner "$work/owners" 0
VXCD_TEMPORARY_DIRECTORY=$work/other VXC_NODE_WRAPPER='env --default-signal' \
    portable node_start "$data" --owner-lock "$work/owners"
kill -INT "$node" && kill -HUP "$node" && kill -TSTP "$node" && kill -USR1 "$node"
wait_until "$hang_seconds" grep -q SIGUSR1 "$node_log"
check "with --owner-lock, it ignores the terminal's signals" vxc counter add c 1
kill "$owner"
wait "$node"
equal 'and stops after its last owner' '0 1' "$? $(grep -c 'owners gone' "$node_log")"
node=''
check 'it does not remove the directory of a lock file that is not temporary' test -e "$work/owners"
finish
