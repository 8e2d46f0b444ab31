# shellcheck shell=sh
# For tools/up 3: a cluster of three nodes on loopback, in ./vxc-cluster. sites.sh builds on it.

: "${root:?}" "${logs=}" "${bold=}" "${plain=}" # of tools/up
cluster=./vxc-cluster
first_port=7401
port_count=3
web_ui='' # of node 1; every node has one
examples='vxc member list ; vxc member transfer ; vxc status --checkpoint ; vxc --help'

data_of() {
    printf '%s/%s\n' "$cluster" "$1"
}

# The ports of a cluster stay as they were when it began: they are in its members' addresses.
choose_ports() {
    mkdir -p "$cluster"
    if [ -s "$cluster/ports" ]; then
        read -r ports <"$cluster/ports"
        port=$(first_taken_port)
        [ -z "$port" ] || die 2 "port $port of the cluster in $cluster is in use: is the cluster already running?"
        return 0
    fi
    for base in $(seq "$first_port" 10 8399); do
        ports=$(seq -s ' ' "$base" $((base + port_count - 1)))
        [ -z "$(first_taken_port)" ] || continue
        printf '%s\n' "$ports" >"$cluster/ports"
        return 0
    done
    die 2 "cannot find $port_count consecutive free ports between $first_port and 8399"
}

first_taken_port() {
    for port in $ports; do
        ! port_is_taken "$port" || { printf '%s\n' "$port" && break; }
    done
}

nth_port() {
    printf '%s\n' "$ports" | cut -d ' ' -f "$1"
}

port_of() {
    nth_port "$1"
}

# endpoints_of NUMBER…
endpoints_of() {
    for endpoint_node in "$@"; do
        printf '127.0.0.1:%s\n' "$(port_of "$endpoint_node")"
    done | paste -s -d , -
}

# show_start NUMBER OPTION…: prints the command and starts the node.
show_start() {
    shown_node=$1
    shift
    admin=$(admin_address $(($(port_of "$shown_node") + 80)))
    [ "$shown_node" != 1 ] || web_ui=http://$admin/
    set -- --node-id "$shown_node" --port "$(port_of "$shown_node")" --admin "$admin" "$@"
    printf '%s$ vxcd --data %s %s &%s\n' "$bold" "$(data_of "$shown_node")" "$*" "$plain"
    start_node "$shown_node" "$@"
}

# start_member NUMBER OPTION…: one of the three initial members.
start_member() {
    show_start "$@" --initial-cluster "1=$(endpoints_of 1),2=$(endpoints_of 2),3=$(endpoints_of 3)"
}

# start_cluster OPTION…
# shellcheck disable=SC2120 # sites.sh passes options
start_cluster() {
    choose_ports
    VERTX_CLUSTER_ENDPOINTS=$(endpoints_of 1 2 3)
    export VERTX_CLUSTER_ENDPOINTS
    for member in 1 2 3; do
        start_member "$member" "$@"
    done
    for member in 1 2 3; do
        await_node "$member"
    done
    say "web UI: $web_ui"
}

# primary: its number, waited for.
primary() {
    waited=0
    # shellcheck disable=SC2034 # status_field reads it
    until status_json=$(vxc status -o json 2>/dev/null) && primary_id=$(status_field primary_id) &&
        [ "${primary_id:-0}" -gt 0 ]; do
        waited=$((waited + 1))
        [ "$waited" -lt 1200 ] || die 1 "the cluster has no primary after 60 s"
        sleep 0.05
    done
    printf '%s\n' "$primary_id"
}

# show_members OPTION…
show_members() {
    if [ -t 1 ]; then
        show vxc status "$@" || true # a finding does not end the demo
    else
        show vxc status -o table "$@" 2>&1 | awk '/^$/ { rest = 1 } !rest || /^vxc:/'
    fi
}

demonstrate_cluster() {
    step "starting a three-node cluster"
    start_cluster
    show vxc map put greetings hello world
    show vxc counter add visits 1
    show_members
    first=$(primary) || exit
    step "kill -9 of the primary (node $first): the other two elect a new one"
    kill_node "$first"
    show vxc map put greetings again 'written after the kill'
    show vxc map get greetings hello
    show vxc map get greetings again
    show vxc counter get visits
    show_members
    step "node $first restarts, catches up and reaches the same state"
    start_member "$first"
    await_node "$first"
    show_members --checkpoint
}

follow_cluster() {
    step "running; stop with Ctrl-C (the data is kept in $cluster)"
    say "in another terminal:  export PATH=$root/build/release:\$PATH" \
        "VERTX_CLUSTER_ENDPOINTS=$VERTX_CLUSTER_ENDPOINTS"
    say "then, for example:  $examples"
    say "web UI: $web_ui"
    trap 'printf "\n"; stop_nodes; say "stopped; the data is kept in $cluster"; exit 0' INT TERM HUP
    while :; do
        for number in $(running_nodes); do
            kill -0 "$(pid_of "$number")" 2>/dev/null || {
                tail -n 20 "$logs/vxcd-$number.log" >&2
                die 1 "node $number exited"
            }
        done
        sleep 1
    done
}
