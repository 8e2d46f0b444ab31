#!/bin/bash
# The log as JSON, for the journal, and changed while the node runs; requests that take long; a cluster without primary.
# shellcheck source=helper.bash
. "$(dirname "$0")/helper.bash"

slow=slow_flush.so
log_says() { # TEXT [LOG]
    grep -q -- "$1" "${2:-$node_log}"
}
has_event() { # JQ-CONDITION: an object of the log for which it holds
    jq -es "any(.[]; $1)" "$node_log"
}

# ---- JSON ----

printf 'log-level = info\nslow-request = 1s\n' >"$work/conf"
VXC_NODE_WRAPPER="env LD_PRELOAD=$slow SLOW_FLUSH_MS=300 SLOW_FLUSH_WHILE=$work/slow" \
    node_start "$work/data" --log-format json --config "$work/conf"
check 'the start is an event with its values' has_event '.event == "ready" and .node == 1 and .ready_ms >= 0 and
    .address == "'"$VERTX_CLUSTER_ENDPOINTS"'"'

echo 'memory = 300M' >>"$work/conf"
sed -i 's/1s/100ms/' "$work/conf"
kill -HUP "$node"
check 'SIGHUP reads the file: what counts now, what needs a restart' wait_until "$hang_seconds" has_event \
    '.event == "options_read" and .slow_request_ms == 100 and .at_restart == "memory"'
echo 'no-such = 1' >>"$work/conf"
kill -HUP "$node"
check 'a mistake in it is told with its line' wait_until "$hang_seconds" has_event \
    '.event == "options_refused" and (.why | contains("conf:4"))'

touch "$work/slow"
name=$'q"uo\\te\e[2J\n"} code=OK €'
slow_write_is_told() { # of the slow requests of a second one is told, and now and then it waits for LMDB's flush
    vxc -n 'sh"op' map put "$name" k v # under the bound that counts now
    has_event '.event == "slow_request" and .kind == "map_put" and .ms >= 100 and .waited_for == "flush" and
        (.object | startswith("q?uo")) and .namespace == "sh?op" and (has("code") | not)'
}
check 'a slow write is told, with what it waited for' wait_until "$hang_seconds" slow_write_is_told
rm "$work/slow"
check 'and counted' test "$(status_value slow_requests_total)" -gt 0

vxc ping >"$work/ping" 2>&1
kill -USR1 "$node"
check 'SIGUSR1 makes it debug' wait_until "$hang_seconds" has_event '.event == "signal" and .signal == "SIGUSR1"'
vxc status >"$work/ping" 2>&1
check 'so closed connections are told' wait_until "$hang_seconds" has_event '.level == "debug" and .event == "conn_closed"'
kill -USR1 "$node"
check 'the next one takes it back' wait_until "$hang_seconds" has_event '.message == "the log level is back to its configured value"'
closed=$(grep -c conn_closed "$node_log")
vxc status >"$work/ping" 2>&1
vxc status >"$work/ping" 2>&1
equal 'and they are told no more' "$closed" "$(grep -c conn_closed "$node_log")"
printf 'log-level = error\n' >"$work/conf"
kill -HUP "$node"
is_quiet() {
    local before
    before=$(grep -c SIGUSR2 "$node_log")
    kill -USR2 "$node"
    vxc -q --yes map clear "after-$before"
    wait_until "$hang_seconds" log_says "after-$before" && [ "$(grep -c SIGUSR2 "$node_log")" = "$before" ]
}
check 'the level error leaves out all but the audit log' wait_until "$hang_seconds" is_quiet
vxc -q user add 7 --grant write:8 --token-out "$work/token"
check 'its fields are members' wait_until "$hang_seconds" has_event '.event == "audit" and .what == "user_set" and
    .name == "7" and .index > 0 and .tokens_issued == 1 and .grants == "write:8"'
vxc --token-file "$work/token" -n 9 map get m k 2>"$work/ping"
check 'so are those of a denial' wait_until "$hang_seconds" has_event \
    '.event == "audit" and .level == "warn" and .user == "7" and .name == "m" and .namespace == "9" and .left_out == 0'
node_stop
check 'every line is one object' test "$(wc -l <"$node_log")" = "$(jq -c 'select(.time and .level and .event)' "$node_log" | wc -l)"
check 'and none has a control character' test "$(tr -d '\n' <"$node_log" | LC_ALL=C tr -dc '\000-\037\177' | wc -c)" = 0

node_try "$work/data" --log-format json --node-id 9
check 'a failed start is an object, too' has_event '.event == "ended" and .status == 6 and .code == "EFOREIGN"'

touch "$work/after"
VXC_NODE_WRAPPER="env LD_PRELOAD=fail_io.so FAIL_IO_FOLDER=$work/fatal/log FAIL_IO_CLASS=flush
    FAIL_IO_AT=1 FAIL_IO_WITH=EIO FAIL_IO_AFTER=$work/now" node_start "$work/fatal" --port "$(free_port)" --log-format json
touch "$work/now"
vxc map put m k v >"$work/ping" 2>&1 &
client=$!
wait "$node"
{ kill "$client" && wait "$client"; } 2>/dev/null
node=''
check 'so are last words' has_event '.event == "fatal" and .level == "error" and (.reason | startswith("vxc: fatal: "))'

mkdir "$work/backups"
node_start "$work/saved" --log-format json --backup "$work/backups" --backup-every 1s
check 'a scheduled backup is audited' wait_until "$hang_seconds" has_event \
    '.event == "audit" and .what == "snapshot_begin" and .result == "ok" and .source == "backup"'
node_stop

# ---- the journal ----

# JOURNAL_STREAM names the file that stderr is, as systemd does it.
journal() { # INODE-OFFSET: 0 = that file
    local is
    : >"$work/journal"
    : >"$work/out"
    is=$(stat -c '%d %i' "$work/journal")
    JOURNAL_STREAM="${is% *}:$((${is#* } + $1))" vxcd --data "$work/data" --port 0 \
        >"$work/out" 2>"$work/journal" &
    node=$!
    wait_until "$hang_seconds" grep -qw ready "$work/out"
    kill -USR2 "$node"
    wait_until "$hang_seconds" log_says SIGUSR2 "$work/journal"
    vxc -q --yes -e "$(cat "$work/data/endpoint")" map clear m
    node_stop
}
journal 0
check 'for the journal a line has its priority, and no time' log_says '^<6>info signal node=1 signal=SIGUSR2' "$work/journal"
check 'so has an audit line' log_says '^<6>info audit node=1 .* what=map_clear name=m ' "$work/journal"
journal 1
check 'elsewhere it has its time' log_says '^2.*Z info signal node=1 signal=SIGUSR2' "$work/journal"
stream=$(stat -c %d:%i "$work/journal")
JOURNAL_STREAM=$stream vxcd --port x 2>"$work/journal"
check 'why it ends is an error there' log_says '^<3>vxcd: --port: ' "$work/journal"

# ---- three nodes ----

ports=('' "$(free_port)" "$(free_port)" "$(free_port)")
members=1=127.0.0.1:${ports[1]},2=127.0.0.1:${ports[2]},3=127.0.0.1:${ports[3]}
pids=('')
for id in 1 2 3; do
    LD_PRELOAD=$slow SLOW_FLUSH_MS=500 SLOW_FLUSH_WHILE=$work/slow$id vxcd --data "$work/$id" --node-id $id \
        --port "${ports[id]}" --initial-cluster "$members" "${stable[@]}" --slow-request 300 >"$work/log$id" 2>&1 &
    pids[id]=$!
    at_exit "kill -9 ${pids[id]} 2>/dev/null"
done
export VERTX_CLUSTER_ENDPOINTS=127.0.0.1:${ports[1]},127.0.0.1:${ports[2]},127.0.0.1:${ports[3]}
vxc map put m k v || give_up 'a cluster of three takes a value'
primary=$(primary_id)
others=("$((primary % 3 + 1))" "$(((primary + 1) % 3 + 1))")
touch "$work/slow${others[0]}" "$work/slow${others[1]}"
waits_for_majority() { # fails if the primary's own disk was slower still
    vxc map put m k v
    log_says 'slow_request .*kind=map_put .*object="m" .*waited_for=majority' "$work/log$primary"
}
check 'a write that waited for the others says so' wait_until "$hang_seconds" waits_for_majority
rm "$work/slow${others[0]}" "$work/slow${others[1]}"

kill -9 "${pids[primary]}" "${pids[others[0]]}"
wait "${pids[primary]}" "${pids[others[0]]}" 2>/dev/null
check 'one that is left says that nobody leads' wait_until "$hang_seconds" \
    last_event_is "$work/log${others[1]}" 'warn no_primary' 'info primary_found'
vxcd --data "$work/$primary" --node-id "$primary" --port "${ports[primary]}" --initial-cluster "$members" "${stable[@]}" \
    >"$work/log$primary" 2>&1 &
at_exit "kill -9 $! 2>/dev/null"
check 'and that there is a primary again' wait_until "$hang_seconds" \
    last_event_is "$work/log${others[1]}" 'info primary_found' 'warn no_primary'
check 'each once' events_alternate "$work/log${others[1]}" no_primary primary_found
finish
