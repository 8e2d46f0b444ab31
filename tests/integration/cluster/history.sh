#!/usr/bin/env bash
# What clients see of one node that is killed again and again can be explained by one order of all
# operations (tests/porcupine), and the checker sees what cannot.
#
# HISTORY_SECONDS (default 4) of work, a kill each one or two seconds. CLUSTER_RATE limits the
# operations per second (default 1000; 0 = no limit).
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
seconds=${HISTORY_SECONDS:-4}
seed=${VXC_TEST_SEED:-1}
echo "# seed $seed"
port=$(free_port)
checker=$repository/tests/porcupine

# ---- bad input ----
status_of() {
    "$@" >/dev/null 2>&1
    echo $?
}
equal 'without endpoints, or with what is no number: 2' '2 2 2 2' "$(status_of vxc-history --out /dev/null) $(
    status_of vxc-history -e "127.0.0.1:$port" --out /dev/null --clients 0) $(
    status_of vxc-history -e "127.0.0.1:$port" --out /dev/null --mix map=1,cup=2) $(
    status_of vxc-history -e "127.0.0.1:$port" --out "$work/no/such/folder")"
equal 'a cluster that is not there: 1' 1 "$(status_of vxc-history -e "127.0.0.1:$port" --seconds 0.5 \
    --final-seconds 0 --out /dev/null)"
printf '{"f":"map_get"}\n' >"$work/odd.jsonl"
equal 'lines that are no record: 2' 2 "$(status_of "$checker/check" "$work/odd.jsonl")"

# ---- a node that is killed ----
node_start "$work/data" --port "$port"
: >"$work/h.jsonl"
vxc-history -e "$VERTX_CLUSTER_ENDPOINTS" --clients 8 --seconds 1000000 --keys 20 --session-ms 3000 \
    --seed "$seed" --rate "${CLUSTER_RATE:-1000}" --final-seconds "$hang_seconds" \
    --out "$work/h.jsonl" 2>"$work/h.err" &
history=$!
at_exit "kill -9 $history 2>/dev/null"
has_values() { # the control below needs them
    [ "$(grep -c '"st":"ok","v":"' "$work/h.jsonl")" -ge 50 ]
}
wait_until "$hang_seconds" has_values || give_up 'the clients work'
RANDOM=$seed
kills=0
end=$(($(now_ms) + seconds * 1000))
while [ "$kills" -lt 2 ] || [ "$(now_ms)" -lt "$end" ]; do
    nap "$((RANDOM % 2)).$((RANDOM % 10))5" # the moment is what is random here
    node_kill
    kills=$((kills + 1))
    node_start "$work/data" --port "$port"
done
kill -TERM "$history"
history_status=0
wait "$history" || history_status=$?
equal "vxc-history ends well beside $kills kills, and reads every key at the end" 0 "$history_status"
sed 's/^/# /' "$work/h.err"
verdict=$("$checker/check" -html "$work/violation.html" "$work/h.jsonl" 2>&1)
equal "a node that is killed: $verdict" 0 "$?"
if [ -n "${VXC_KEEP:-}" ]; then cp "$work/h.jsonl" "$work"/*.html "$VXC_KEEP/" 2>/dev/null; fi

# ---- the control: what the node has forgotten is found ----
sed 's/"st":"ok","v":"[^"]*"/"st":"ok","v":null/; t' "$work/h.jsonl" | head -n 5000 >"$work/forgotten.jsonl"
verdict=$("$checker/check" -html "$work/violation.html" "$work/forgotten.jsonl" 2>&1)
equal 'control: values that were read as nothing are found' 1 "$?"
node_stop
finish
