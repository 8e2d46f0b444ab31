# shellcheck shell=bash
# Shared by the tests in this directory. Their vxc uses the hang timeout unless --timeout is given.
# shellcheck source=../../lib/node.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../lib/node.sh"
use_hang_timeout

# Options of vxcd that keep a short stall of the machine from causing an election.
# shellcheck disable=SC2034 # used by the tests
stable=(--election-timeout 3s --heartbeat 100ms)

primary_id() {
    vxc member list -o json | jq '.[] | select(.role == "primary") | .id'
}

# last_event_is LOG EVENT OPPOSITE: of the two events, EVENT was logged last.
last_event_is() {
    [ "$(grep -oE " ($2|$3) " "$1" | tail -n 1)" = " $2 " ]
}

# events_alternate LOG EVENT OPPOSITE: neither is logged twice in a row. Counting them would fail on
# a loaded machine, which causes episodes of its own.
events_alternate() {
    [ -z "$(grep -oE " ($2|$3) " "$1" | uniq -d)" ]
}

# refused STATUS[|STATUS] NAME PATTERN COMMAND…: ends by itself with the status, says at most a few lines on
# stderr of which one matches PATTERN (an extended regular expression), and nothing on stdout.
refused() {
    local expected=$1 name=$2 pattern=$3 status=0
    shift 3
    timeout -k 2 "$hang_seconds" "$@" >"$work/out" 2>"$work/err" </dev/null || status=$?
    if [[ "|$expected|" != *"|$status|"* ]]; then
        not_ok "$name" "exit status $status instead of $expected: $*" "$(tail -n 5 "$work/err" "$work/out")"
    elif ! grep -qE -- "$pattern" "$work/err"; then
        not_ok "$name" "stderr does not match /$pattern/:" "$(cat "$work/err")"
    elif [ "$(grep -c . "$work/err")" -gt 4 ]; then
        not_ok "$name" "more than four lines for one mistake:" "$(cat "$work/err")"
    elif grep -qw ready "$work/out"; then
        not_ok "$name" "it says ready all the same"
    else
        ok "$name: $(grep -m 1 -E -- "$pattern" "$work/err")"
    fi
}
