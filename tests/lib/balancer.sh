# shellcheck shell=bash
# HAProxy with the configuration of docs/operators/load-balancers.md. Source it after node.sh, in a test with its own
# network namespace. The members are 10.0.0.1 to 10.0.0.3, with TLS, on port 7400 and admin port 7480.
: "${work:?source node.sh first}" "${repository:?}" "${hang_seconds:?}"
balancer='' # the process id of HAProxy's master; SIGUSR2 reloads it

# balancer_start ADDRESS:PORT CA_FILE [SED_SCRIPT]: the script changes the configuration.
balancer_start() {
    # shellcheck disable=SC2016 # Markdown's fences
    sed -n '/```haproxy/,/```$/{/```/!p}' "$repository/docs/operators/load-balancers.md" |
        sed -e "s|bind :7400|bind $1|" -e "s|/etc/haproxy/ca.crt|$2|" -e "${3:-}" >"$work/haproxy.cfg"
    haproxy -W -db -n 1000 -f "$work/haproxy.cfg" >>"$work/haproxy.log" 2>&1 &
    balancer=$!
    wait_until "$hang_seconds" balancer_listens "$1" || give_up 'HAProxy starts' "$(cat "$work/haproxy.log")"
}

balancer_listens() {
    [ -n "$(ss -Hltn "src $1")" ]
}

balancer_stop() {
    [ -z "$balancer" ] || { kill "$balancer" && wait "$balancer"; } 2>/dev/null
    balancer=''
}
at_exit balancer_stop
