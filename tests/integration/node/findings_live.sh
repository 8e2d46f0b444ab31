#!/usr/bin/env bash
# When real nodes reject or delay writes, or are not one cluster, no consumer reports that all is well, even if it asks
# only a follower. findings.sh covers the rules themselves.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

mapfile -t ports < <(free_ports 12)
for id in 1 2 3 4 5 6; do
    member_ports[id]=${ports[id - 1]}
done
at() { echo "127.0.0.1:${member_ports[$1]}"; }
admin() { echo "127.0.0.1:${ports[$1 + 5]}"; }
get() { curl -fsS --noproxy '*' "http://$(admin "$1")$2"; }
eventually() { check "$1" wait_until "$hang_seconds" "${@:2}"; }
call() { vxc -q -e "$(at 1),$(at 2),$(at 3)" --timeout "${hang_seconds}s" "$@"; }

# The findings of CONSUMER, which is given only these endpoints or the admin port of member ID.
findings() { # CONSUMER ID ENDPOINTS
    case $1 in
    page) get "$2" /v1/page ;;
    top) vxc -e "$3" top --once --every 100ms -o json ;;
    doctor) vxc -e "$3" doctor --data /proc -o json ;;
    *) vxc -e "$3" "$1" -o json ;;
    esac 2>/dev/null | jq -c '.findings[]? | [.name, .level // .weight, .why // .what]'
}
finds() { grep -E -- "$1" <<<"$(findings "${@:2}")"; }
all_find() { # NAME PATTERN [CONSUMER…]: when they ask the follower
    local consumer consumers=("${@:3}")
    [ $# -gt 2 ] || consumers=(check doctor status top page)
    for consumer in "${consumers[@]}"; do
        eventually "$1: $consumer" finds "$2" "$consumer" "$follower" "$(at "$follower")"
    done
}
start() { # ID LIST OPTION…
    LD_PRELOAD=slow_flush.so SLOW_FLUSH_MS=5000 SLOW_FLUSH_WHILE=$work/slow$1 \
        member_start "$1" --initial-cluster "$2" --admin "$(admin "$1")" --secret-file "$work/secret" "${@:3}"
}

(umask 077 && echo "the secret of $work" >"$work/secret")
for id in 1 2 3; do
    start "$id" "1=$(at 1),2=$(at 2),3=$(at 3)" --state-quota 1M --connections-max 90 --election-timeout 2s
done
call map put m k v
members_elect
follower=$((primary % 3 + 1))
equal 'a few connections are not near a small limit' '' \
    "$(findings doctor "$follower" "$(at "$follower")" | grep connections)"

# ---- limits ----

call -n shop map put m k "$(printf '%02000d' 0)"
eventually 'a tenant has a limit' call limit set namespace-bytes shop 1000
all_find 'a tenant at its limit' '"tenant_limit","warning"'
equal "the status does not reveal the tenant's name" '' "$(vxc -e "$(at "$primary")" status -o json | grep shop)"
call -n shop map clear m --yes >/dev/null

count=0
for size in 65536 4096 256 16; do
    while [ $((count += 1)) -lt 200 ] && call map put m "k$count" "$(printf "%0${size}d" 0)" 2>"$work/error"; do :; done
done
check 'writes fail at the quota' grep quota "$work/error"
all_find 'a full quota' '"bound_reached","critical".*quota'
check "the primary reports its decision" grep quota <(member_value "$primary" write_rejection)
eventually 'it remains ready, because it serves reads and deletes' get "$primary" /readyz
call map clear m --yes >/dev/null
has_no_limit_finding() { ! finds 'bound_|writes_rejected|tenant_limit' check "$follower" "$(at "$follower")"; }
eventually 'the findings end with their causes' has_no_limit_finding

# ---- the connection limit ----

members_elect
follower=$((primary % 3 + 1))
PYTHONPATH=$repository/tests/lib python3 - "$(at "$primary")" <<'END' &
import sys, time, wire
held = []
while len(held) < 900:  # never reached, although the node closes the connections of expired sessions
    held.append(wire.Connection(sys.argv[1]))
    try:
        held[-1].open_session()
    except Exception:  # rejected; poll, to take the place of any connection that closes
        held.pop().close()
        time.sleep(0.05)
END
holder=$!
at_exit "kill $holder 2>/dev/null"
all_find 'no connection is left' '"bound_reached","critical".*connections' page check doctor status top
kill "$holder"
eventually 'until they close' has_no_limit_finding

# ---- the disks of the majority stall ----

members_elect
follower=$((primary % 3 + 1))
touch "$work/slow$follower" "$work/slow$((follower % 3 + 1))"
is_delayed() {
    vxc -q -e "$(at "$primary")" --timeout 100ms map put m k v --yes 2>/dev/null
    finds '"(writes_delayed|no_primary)"' check "$follower" "$(at "$follower")"
}
eventually 'writes that are not committed are reported' is_delayed
rm "$work"/slow?

# ---- two clusters ----

start 4 "4=$(at 4)"
for consumer in check doctor status top; do
    eventually "endpoints in two clusters: $consumer" finds '"split_brain","critical"' "$consumer" 1 "$(at 1),$(at 4)"
done

member_kill 1
for id in 5 6; do
    start "$id" "1=$(at 1),5=$(at 5),6=$(at 6)"
done
vxc -q -e "$(at 5),$(at 6)" --timeout "${hang_seconds}s" map put m k w
start 1 "1=$(at 1),2=$(at 2),3=$(at 3)"
follower=2
all_find 'a peer of another cluster' '"cluster_conflict","critical"'
finish
