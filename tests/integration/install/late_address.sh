#!/usr/bin/env bash
# A listen address that is assigned after vxcd has been started. Needs root, for a network namespace.
if [ "${1-}" != inside ]; then
    exec unshare --net -- "$0" inside
fi
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout

ip link set lo up
vxc cert init "$work/certs" >/dev/null 2>&1 || give_up 'certificates are created'
options=(--data "$work/data" --port 7400 --host 10.0.0.1 --i-accept-plaintext-on 10.0.0.1
    --tls "$work/certs/node" --admin 10.0.0.2:7402)
final=$(sed -n 's/^RestartPreventExitStatus=//p' "$repository/tools/packaging/system/vertx-cluster.service.in")

is_retried() { # TEXT OPTION…: vxcd prints the text and exits with a status after which the unit restarts it
    local status=0
    vxcd "${options[@]}" "${@:2}" >"$work/log" 2>&1 || status=$?
    cat "$work/log"
    [[ " 0 $final " != *" $status "* ]] && grep -qF -- "$1" "$work/log"
}

check 'a missing address is retried by the unit' is_retried 'correct --host'
check 'also after address-wait has expired' is_retried address_awaited --address-wait 200ms
check 'the data directory is not touched' test ! -e "$work/data"

vxcd "${options[@]}" --address-wait 1h >"$work/waiting.log" 2>&1 &
node=$!
check 'address-wait waits for host' wait_until "$hang_seconds" grep -qs 'address_awaited.*option=host' "$work/waiting.log"
ip address add 10.0.0.1/32 dev lo
check 'and for admin' wait_until "$hang_seconds" grep -q 'address_awaited.*option=admin' "$work/waiting.log"
check 'a missing admin address is retried by the unit' is_retried 'correct --admin' --admin 10.0.0.2:7403
ip address add 10.0.0.2/32 dev lo
check 'the node starts when both are assigned' wait_until "$hang_seconds" grep -q 'listening on' "$work/waiting.log"
node_stop

vxcd "${options[@]}" --host 10.0.0.4 --i-accept-plaintext-on 10.0.0.4 --admin 127.0.0.1:7402 --address-wait 1h \
    >"$work/probed.log" 2>&1 &
node=$!
wait_until "$hang_seconds" grep -qs address_awaited "$work/probed.log" || give_up 'the node waits'
equal 'a waiting node is alive' alive "$(curl -fsS http://127.0.0.1:7402/livez)"
equal 'and /readyz names its state' 'state: awaiting_address' "$(curl -sS http://127.0.0.1:7402/readyz | sed -n 1p)"
node_stop

vxcd "${options[@]}" --admin 10.0.0.3:7402 --address-wait 1h >"$work/stopped.log" 2>&1 &
node=$!
wait_until "$hang_seconds" grep -qs address_awaited "$work/stopped.log" || give_up 'the node waits'
node_stop
equal 'SIGTERM stops a waiting node' 0 "$node_status"
finish
