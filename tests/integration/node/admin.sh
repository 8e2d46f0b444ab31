#!/bin/bash
# The HTTP side of a node: what it tells monitoring systems, that it tells of a loop that stands still, and that nothing
# which arrives there holds up the node or the next one who asks. And docs/operators/monitoring.md has each metric and alert.
# shellcheck source=helper.bash
. "$(dirname "$0")/helper.bash"

port=$(free_port)

# get PATH [OPTION…]: the body is in $body, the status of HTTP in $http.
# The node reports a stalled machine as a fault, so ask again unless the test has stopped the loop.
get() {
    wait_until "$hang_seconds" get_once "$@"
}

get_once() {
    local path=$1
    shift
    : >"$work/body"
    http=$(curl -sS --max-time "$hang_seconds" -o "$work/body" -w '%{http_code}' "$@" "http://127.0.0.1:$port$path")
    body=$(cat "$work/body")
    [[ -e $STAND_STILL || ($http != 503 && $body != *$'\nvxc_up 0'*) ]]
}

# answers PATH STATUS PART-OF-THE-BODY [OPTION…]
answers() {
    local path=$1 expected=$2 part=$3
    shift 3
    get "$path" "$@"
    [[ $http = "$expected" && $body = *"$part"* ]] || { echo "$http: $body"; return 1; }
}

export STAND_STILL=$work/stand
libevent='EVENT_NOEPOLL=1 EVENT_NOPOLL=1 EVENT_NOSELECT=1 EVENT_SHOW_METHOD=1' # meant for another program
VXC_NODE_WRAPPER="env LD_PRELOAD=stand_still.so $libevent" node_start "$work/data" --admin "127.0.0.1:$port"

# ---- metrics ----

get /metrics
equal 'metrics are there' 200 "$http"
cp "$work/body" "$work/metrics"
series=$(grep -vc '^#' "$work/metrics")
check "a fresh node has fewer than 170 series: $series" test "$series" -lt 170
metric() { # NAME: its value now
    get /metrics
    awk -v name="$1" '$1 == name { print $2 }' "$work/body"
}
before=$(metric vxc_write_duration_seconds_count)
vxc map put m k v
vxc map put m k w
nap 0.2 # an answer may be so old
equal 'a write is counted and measured' $((before + 2)) "$(metric vxc_write_duration_seconds_count)"
stores() { # OBJECTS COUNTERS
    [ "$(metric vxc_objects) $(metric vxc_counters) $(metric vxc_reclaimable_rows)" = "$1 $2 0" ]
}
vxc -n piles set create s >/dev/null
vxc -n piles counter add c 1 >/dev/null
check 'objects and counters are counted' wait_until "$hang_seconds" stores 2 1
vxc namespace remove piles --yes
check 'the rows of a removed namespace are reclaimed' wait_until "$hang_seconds" stores 1 0

# ---- health ----

check 'it is alive' answers /livez 200 alive
check 'it is ready' answers /readyz 200 ready
check 'it has started' answers /startupz 200 started
check 'verbose names each check' answers '/readyz?verbose' 200 '[+] disk_room ok'
left_out() {
    get '/readyz?verbose&exclude=disk_room&exclude=primary'
    [[ $http = 200 && $body != *disk_room* && $body != *primary* && $body = *caught_up* ]]
}
check 'checks can be left out' left_out
get /readyz -H 'Accept: application/json'
equal 'JSON is for programs' 'true primary' "$(jq -r '"\(.ok) \(.checks[0].name)"' <<<"$body")"
get /v1/status
equal 'the status is that of vxc status' "$(vxc status -o json | jq -r .cluster_id)" "$(jq -r .cluster_id <<<"$body")"
check 'other paths are told what there is' answers /metric 404 /metrics

# ---- credentials, where none are required ----

vxc -q user add shop --grant write:shop --token-out "$work/shop"
check 'a token is not widened to implicit access' answers /metrics 403 'lacks the monitor' -u "any:$(cat "$work/shop")"
check 'nor is an empty one' answers /metrics 401 'empty or malformed' -H 'Authorization: Bearer'
check 'nor a wrong one' answers /metrics 401 'unknown or revoked token' -H "Authorization: Bearer shop.$(printf %043d 0)"
check "a reverse proxy's own login is ignored" answers /metrics 200 vxc_up -u proxy:password
check 'so is its bearer token' answers /metrics 200 vxc_up -H "Authorization: Bearer eyJhbGc.eyJzdWI.$(printf %043d 0)"

# ---- a loop that stands still ----

touch "$STAND_STILL" # what the loop said before is good for 0.2 s
check 'a stalled event loop fails the liveness probe' wait_until "$hang_seconds" answers /livez 503 'has been stalled'
check 'nor is it ready' answers /readyz 503 'has been stalled'
equal 'metrics say so as well' 0 "$(metric vxc_up)"
rm "$STAND_STILL"
vxc ping >/dev/null
nap 0.3 # the answer that nobody waited for is old by now
touch "$STAND_STILL"
check 'an old answer is no sign of life' answers /livez 503 'has been stalled'
rm "$STAND_STILL"
check 'it is alive when it goes on' wait_until "$hang_seconds" answers /livez 200 alive

# ---- bad input ----

vxc counter add c 0 >/dev/null
(while [ ! -e "$work/enough" ]; do vxc counter add c 1 || echo failed; done) >"$work/adds" 2>&1 &
client=$!
python3 "$(dirname "$0")/admin.py" "$port" || checks_failed=$((checks_failed + 1))
touch "$work/enough"
wait "$client"
equal 'a client noticed nothing of it' '' "$(grep -v '^[0-9]*$' "$work/adds")"

# ---- addresses ----

# refuses ADDRESS PART-OF-THE-MESSAGE: a second node does not start there.
refuses() {
    local status=0
    timeout "$hang_seconds" vxcd --data "$work/other" --port 0 --admin "$1" >"$work/other.log" 2>&1 || status=$?
    [[ $status = 2 && $(tail -n 1 "$work/other.log") = *"$2"* ]] || { echo "$status"; cat "$work/other.log"; return 1; }
}
check 'a port that is in use is named' refuses "127.0.0.1:$port" "--admin 127.0.0.1:$port: the port is in use"
check 'clear text stays on this machine' refuses "192.0.2.1:$port" 'add --tls DIR'
check 'an address needs a port' refuses 127.0.0.1 '--admin "127.0.0.1"'
equal 'libevent logs nothing' '' "$(grep -E '^\[(msg|warn|err)\]' "$node_log")"
node_stop
equal 'it stops cleanly' 0 "$node_status"
finish
