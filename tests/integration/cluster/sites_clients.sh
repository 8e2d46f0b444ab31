#!/bin/bash
# C clients that are given only the addresses of site a follow a switchover and a failover to site b,
# never return to the old epoch, and keep to their staleness limit. They use TLS and a token.
# Site a is members 1 to 3, site b is 4 to 6, and member 7 of site c is an embedded node.
# shellcheck disable=SC2317 # functions are called through check, wait_until and at_exit
. "$(dirname "$0")/../../lib/node.sh"
. "$repository/tests/lib/cluster.sh"
use_hang_timeout

hang_ms=$((hang_seconds * 1000))
lock_lost=52 session_expired=50 counter_changed=1 # enum vxc_notice_type

# ---- programs (sites_client.c) ----

declare -A program_pids program_input program_output

# program_start NAME ARGUMENT…
program_start() {
    local name=$1 input output
    shift
    mkfifo "$work/$name.in" "$work/$name.out"
    VERTX_CLUSTER_CLIENT_TLS=$work/certs/client VERTX_CLUSTER_TOKEN_FILE=$work/token \
        sites_client "$@" <"$work/$name.in" >"$work/$name.out" 2>"$work/$name.notices" &
    program_pids[$name]=$!
    exec {input}>"$work/$name.in" {output}<"$work/$name.out"
    program_input[$name]=$input program_output[$name]=$output
}

program_kill() {
    { kill -9 "${program_pids[$1]}" && wait "${program_pids[$1]}"; } 2>/dev/null
    unset "program_pids[$1]"
}

programs_end() {
    local name
    for name in "${!program_pids[@]}"; do program_kill "$name"; done
}
at_exit programs_end

# send NAME COMMAND OBJECT [TIMEOUT_MS]
send() {
    echo "$2 $3 ${4:-$hang_ms}" >&"${program_input[$1]}"
}

# receive NAME: sets code, value, epoch, endpoint and message.
receive() {
    read -r -t $((hang_seconds + 5)) -u "${program_output[$1]}" code value epoch endpoint message ||
        give_up "program $1 responds" "$(tail -n 5 "$work/$1.notices")"
}

ask() {
    send "$@"
    receive "$1"
}

# gives PATTERN NAME COMMAND OBJECT [TIMEOUT_MS]: the pattern matches "CODE VALUE EPOCH ENDPOINT MESSAGE".
gives() {
    local pattern=$1
    shift
    ask "$@"
    echo "$code $value $epoch $endpoint $message"
    [[ "$code $value $epoch $endpoint $message" =~ ^$pattern ]]
}

# notices NAME TYPE: how many it has received.
notices() {
    grep -c "^$2 " "$work/$1.notices"
}

# ---- the cluster ----

address() {
    echo "127.0.0.1:${member_ports[$1]}"
}

signal_members() {
    local signal=$1 id
    shift
    for id in "$@"; do kill "-$signal" "${member_pids[$id]}"; done
}

lag_is_known() {
    [[ $(member_value "$1" lag_ms) =~ ^[0-9]+$ ]]
}

vxc cert init "$work/certs" >"$work/setup.log" 2>&1 || give_up "certificates are created" "$(cat "$work/setup.log")"
export VERTX_CLUSTER_CLIENT_TLS=$work/certs/admin
secure=(--tls "$work/certs/node" --require-auth)
members_begin 3 --site a "${secure[@]}"
member_ports[7]=$(free_port)
site_a=$VERTX_CLUSTER_ENDPOINTS site_b=$(address 4),$(address 5),$(address 6)
in_b="(${site_b//,/|})"
vxc user add app --grant write: --token-out "$work/token" >/dev/null || give_up "a user is added"

program_start idle 0 "$site_a"
program_start holder 0 "$site_a"
check "a client writes before site b exists" gives 'OK 1 1' idle add idle
ask holder session holder
session=$value
check "a session adds a watch" gives OK holder watch watched
check "a session acquires a lock" gives OK holder lock leader
token=$value

for id in 4 5 6 7; do
    vxc member add "$(address "$id")" --id "$id" --standby --no-wait >"$work/setup.log" 2>&1 ||
        give_up "member $id is added" "$(cat "$work/setup.log")"
done
for id in 4 5 6; do member_start "$id" --site b --join "$site_a" "${secure[@]}"; done
program_start embedded 1000 --data "$work/7" --node-id 7 --port "${member_ports[7]}" --site c --join "$site_a" \
    "${secure[@]}"
for id in 4 5 6 7; do
    wait_until "$hang_seconds" lag_is_known "$id" || give_up "member $id catches up"
done

# ---- switchover ----

mkfifo "$work/load.in"
failover_client "$site_a" load 5 "$hang_ms" <"$work/load.in" >"$work/load.out" &
program_pids[load]=$!
exec {load_input}>"$work/load.in"
wait_until "$hang_seconds" grep -q '^ack' "$work/load.out" || give_up "the load starts"

check "switchover to site b" vxc site switchover b --yes
check "the session writes in site b" gives "OK 1 1 $in_b" holder add watched
check "it still holds its lock" gives 'OK 1' holder held leader
check "switchover back to site a" vxc site switchover a --yes
check "the session writes in site a again" gives "OK 2 1 (${site_a//,/|})" holder add watched
equal "the lock has kept its session and token" "$session $token" \
    "$(vxc lock info leader -o json | jq -r '"\(.session) \(.token)"')"
equal "the watch has delivered each event once" 2 "$(notices holder "$counter_changed")"

exec {load_input}>&-
wait_until "$hang_seconds" grep -q '^end' "$work/load.out" || give_up "the load ends"
equal "no write under load has failed" '' "$(grep '^fail' "$work/load.out")"
equal "each took effect once" "$(grep -c '^ack' "$work/load.out")" "$(vxc counter get load)"

# ---- local reads ----

program_start reader 1000 "$(address 4)"
check "a standby serves a read within the limit" \
    wait_until "$hang_seconds" gives "OK 1 1 $(address 4)" reader stale idle
check "an embedded standby does too" wait_until "$hang_seconds" gives 'OK 1' embedded stale idle
program_start strict 1 "$(address 4)"
check "the primary serves a read that the standby is too stale for" \
    wait_until "$hang_seconds" gives "OK 1 1 (${site_a//,/|})" strict stale idle
program_kill strict

member_kill 4
check "another member serves the reads while the local one is down" gives 'OK 1' reader stale idle
member_start 4 --site b "${secure[@]}"
check "the client returns to its local standby" \
    wait_until "$hang_seconds" gives "OK 1 1 $(address 4)" reader stale idle

program_start unlimited 0 "$(address 5)"
check "a client without a limit connects to a standby" gives "OK 1 1 $(address 5)" unlimited stale idle

# ---- failover: site a stops responding ----

signal_members STOP 1 2 3
send holder add in-flight
check "an embedded standby rejects reads above the limit" \
    wait_until "$hang_seconds" gives ENOTPRIMARY embedded stale idle
check "a client fails them, and names the limit" \
    wait_until "$hang_seconds" gives 'ENOTPRIMARY .*staleness limit of 1000 ms' reader stale idle 500
check "reads without a limit continue" gives 'OK 1 1' unlimited stale idle

program_start newcomer 0 "$site_a,$(address 6)"
send newcomer add newcomer
send idle add idle-before
started_ms=$(now_ms)
check "failover to site b" vxc -e "$site_b" site failover b --yes
receive idle
equal "a write without a session that was sent to site a is unknown" EUNKNOWN "$code"
check "a client that was idle while site b was added writes there" gives "OK 2 2 $in_b" idle add idle
measure sites_clients.failover_to_write_ms $(($(now_ms) - started_ms))
receive newcomer
equal "a client that started during the outage writes in the new epoch" 'OK 1 2' "$code $value $epoch"

receive holder
equal "the write in flight of a session is unknown" EUNKNOWN "$code"
equal "neither was repeated in site b" '0 0' \
    "$(vxc -e "$site_b" counter get in-flight) $(vxc -e "$site_b" counter get idle-before)"
check "the lock is no longer held" gives 'OK 0 2' holder held leader
check "further writes report the lost session" gives ESESSION holder add watched
check "a new session opens" gives OK holder session holder
equal "the lost lock and session were reported once" '1 1' \
    "$(notices holder "$lock_lost") $(notices holder "$session_expired")"
check "the notice has the server's reason" grep -q "^$lock_lost leader .*failed over to site b" "$work/holder.notices"
check "the lock can be acquired again" gives OK holder lock leader
check "its fencing token has jumped" test "$value" -gt $((token + (1 << 39)))
ask holder watch watched
ask holder add watched
equal "a new watch delivers events" 3 "$(notices holder "$counter_changed")"

check "a client that was connected to a standby learns the epoch" \
    wait_until "$hang_seconds" gives "OK 2 2 $in_b" unlimited stale idle
check "reads within the limit work again" wait_until "$hang_seconds" gives 'OK 2 2' reader stale idle
check "the embedded standby follows site b" wait_until "$hang_seconds" gives 'OK 2' embedded stale idle

# ---- site a restarts in the old epoch, and no member of the new one runs ----

program_kill embedded
for id in 1 2 3 4 5 6; do member_kill "$id"; done
for id in 1 2 3; do member_start "$id" --site a "${secure[@]}"; done
equal "site a serves a new client" 1 "$(vxc counter get idle)"
old='ENOTPRIMARY .*epoch 2.*older epoch 1'
check "a stale read does not go back" wait_until "$hang_seconds" gives "$old" idle stale idle 500
check "a write does not go back" wait_until "$hang_seconds" gives "$old" idle add idle 500
check "a session does not go back" wait_until "$hang_seconds" gives "$old" holder add idle 500
equal "site a has received no write" 1 "$(vxc counter get idle)"

for id in 4 5 6; do member_start "$id" --site b "${secure[@]}"; done
check "the client writes in site b after its restart" gives "OK 3 2 $in_b" idle add idle
finish
