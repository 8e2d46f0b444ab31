# shellcheck shell=bash disable=SC2034 # the tests read the variables
# The cluster and the HAProxy configuration of docs/operators/load-balancers.md. Source it after cluster.sh, in a test
# with its own network and mount namespaces whose working directory is $work.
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

# create_hidden_cluster [OPTION…]: starts the members 10.0.0.1 to 10.0.0.3. A command behind "${outside[@]}" reaches only
# 10.1.0.1; its packets to the members are silently dropped.
# shellcheck disable=SC2120 # the options are optional
create_hidden_cluster() {
    member_options=("$@")
    {
        mount -t tmpfs tmpfs /run && ip -batch - <<<'link set lo up
            address add 10.0.0.1/24 dev lo
            netns add outside
            link add front up type veth peer name eth0 netns outside
            address add 10.1.0.1/24 dev front' && ip -n outside -batch - <<<'link set lo up
            link set eth0 up
            address add 10.1.0.2/24 dev eth0
            neighbor add 10.1.0.9 lladdr 02:00:00:00:00:09 dev eth0
            route add 10.0.0.0/24 via 10.1.0.9'
    } || give_up 'the test has its own network' 'it needs root and ip'
    outside=(nsenter --net=/run/netns/outside)
    (umask 077 && openssl rand -hex 32 >secret)
    vxc -q cert init certs || give_up 'the certificates are created'
    export VERTX_CLUSTER_CLIENT_TLS=$work/certs/admin VERTX_CLUSTER_ENDPOINTS=10.1.0.1:7400
    use_hang_timeout
    for id in 1 2 3; do start $id; done
    settle
}

start() {
    member_ports[$1]=7400
    member_start "$1" --host "10.0.0.$1" --admin "10.0.0.$1:7480" --secret-file secret --tls certs/node --require-auth \
        --initial-cluster 1=10.0.0.1:7400,2=10.0.0.2:7400,3=10.0.0.3:7400 "${member_options[@]}"
}

# passes ID PATH
passes() {
    curl --noproxy '*' -fsk --max-time 2 -o /dev/null "https://10.0.0.$1:7480/$2"
}

# shellcheck disable=SC2317 # called by wait_until
has_one_primary() {
    primary=$(for id in 1 2 3; do ! passes "$id" primaryz || echo "$id"; done)
    [[ $primary = [123] ]] && follower=$((primary % 3 + 1)) other=$(((primary + 1) % 3 + 1))
}

# Waits until all members have caught up, and sets primary, follower and other.
settle() {
    for id in 1 2 3; do wait_until "$hang_seconds" passes $id startupz; done
    wait_until "$hang_seconds" has_one_primary || give_up 'one member passes /primaryz'
}
