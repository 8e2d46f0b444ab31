# shellcheck shell=sh disable=SC2034 # cluster.sh reads the settings
# For tools/up sites: two sites of three nodes on loopback, in ./vxc-sites. Source it after cluster.sh.
#
# The demo ends as it starts, with site a active and site b on standby, so it can be repeated on the same data.
# Site a has the nodes 1 to 3. Each failover removes the nodes of site b, which return with new ids on the same
# ports: 4 to 6 in epoch 1, 7 to 9 in epoch 2, and so on.

: "${logs=}" "${bold=}" "${plain=}" # of tools/up
cluster=./vxc-sites
first_port=7501
port_count=6
examples='vxc site status ; vxc site switchover b ; vxc member list ; vxc --help'
site_a='1 2 3'
site_b=''

port_of() {
    if [ "$1" -le 3 ]; then nth_port "$1"; else nth_port $((4 + ($1 - 1) % 3)); fi
}

# start_site_b NODE…
start_site_b() {
    for member in "$@"; do
        show_start "$member" --site b --join "$(endpoints_of 1 2 3)"
    done
}

# signal_site SIGNAL NODE…
signal_site() {
    signal=$1
    shift
    # shellcheck disable=SC2046 # one word for each process
    show kill "-$signal" $(for member in "$@"; do pid_of "$member"; done)
}

# The ids in the data directories of site b.
nodes_of_site_b() {
    for directory in "$cluster"/[0-9]*; do
        [ ! -d "$directory" ] || [ "${directory##*/}" -le 3 ] || printf '%s\n' "${directory##*/}"
    done
}

# Gives site b the three standbys of the current epoch. Does only what is missing, so it also completes an
# interrupted run.
join_site_b() {
    primary >/dev/null # also sets status_json
    epoch=$(status_field epoch)
    site_b="$((3 * epoch + 1)) $((3 * epoch + 2)) $((3 * epoch + 3))"
    for member in $(nodes_of_site_b); do
        [ "$member" -le $((3 * epoch)) ] || continue
        [ -z "$(pid_of "$member")" ] || await_fencing "$member"
        show rm -r "$(data_of "$member")"
    done
    members=$(vxc member list -o json)
    for member in $site_b; do
        address=127.0.0.1:$(port_of "$member")
        [ -n "$(pid_of "$member")" ] || start_site_b "$member"
        case $members in
        *"\"$address\""*) ;;
        *) show vxc member add --standby --id "$member" --wait 60s "$address" >"$logs/vxc.log" 2>&1 ||
            { cat "$logs/vxc.log" >&2 && die 1 "cannot add node $member"; }
            head -n 1 "$logs/vxc.log" ;; # the rest tells how to start the node
        esac
        await_node "$member"
    done
    await_standby_site
}

# Waits until the primary knows the lag of every site.
await_standby_site() {
    waited=0
    until sites=$(vxc site status -o json 2>/dev/null | tr -d ' \n') && sites=${sites%%\"last_failover\"*} &&
        case $sites in *'"lag_ms":null'* | *'"name":"default"'* | '') false ;; esac; do
        waited=$((waited + 1))
        [ "$waited" -lt 1200 ] || die 1 "the standby site has not caught up after 60 s"
        sleep 0.05
    done
}

# await_fencing NODE: waits until it has exited because a failover removed it.
await_fencing() {
    node_pid=$(pid_of "$1")
    waited=0
    while kill -0 "$node_pid" 2>/dev/null; do
        waited=$((waited + 1))
        [ "$waited" -lt 1200 ] || die 1 "node $1 is still running 60 s after the failover; see $logs/vxcd-$1.log"
        sleep 0.05
    done
    status=0
    wait "$node_pid" || status=$?
    forget_node "$1"
    [ -s "$(data_of "$1")/fenced" ] || die 1 "node $1 exited with status $status; see $logs/vxcd-$1.log"
    say "node $1 is fenced and exited with status $status"
}

start_sites() {
    [ ! -e "$(data_of 1)/fenced" ] ||
        die 2 "a failover to site b has fenced site a, which the demo needs: move $cluster away to start again"
    start_cluster --site a
    # shellcheck disable=SC2046 # one word for each node
    start_site_b $(nodes_of_site_b)
    join_site_b
    quietly "$logs/vxc.log" vxc site switchover a # an earlier run may have left site b active
    await_standby_site
    VERTX_CLUSTER_ENDPOINTS=$(endpoints_of 1 2 3 4 5 6)
}

# shellcheck disable=SC2016,SC2086 # the child of vxc expands the token; $site_a and $site_b are lists
demonstrate_cluster() {
    step "starting two sites: a is active, and b follows it as a standby"
    start_sites
    show vxc map put greetings hello world
    show vxc counter add visits 1
    show vxc site status -o table

    step "planned switchover to site b while a lock is held: the lock and the data are kept"
    show vxc lock run deploy -- \
        sh -c 'vxc lock list -o table && vxc site switchover b && vxc lock list -o table'
    show vxc map get greetings hello
    await_standby_site
    show vxc site status -o table

    step "disaster: the active site b is lost, and site a takes over with a failover"
    for member in $site_b; do
        kill_node "$member"
    done
    show vxc site failover a --yes
    show vxc map get greetings hello
    show vxc lock run deploy -- sh -c 'echo "fencing token $VERTX_CLUSTER_FENCING_TOKEN: above any of site b"'

    step "site b returns while the link is down (here: site a is paused), and accepts a write"
    signal_site STOP $site_a
    start_site_b $site_b
    for member in $site_b; do
        await_node "$member"
    done
    show vxc -e "$(endpoints_of $site_b)" --timeout 60s map put greetings hello 'only in site b'

    step "the link is back: site b is fenced on first contact, and its lost writes can be listed"
    signal_site CONT $site_a
    for member in $site_b; do
        await_fencing "$member"
    done
    for member in $site_b; do # only a majority is sure to have the write
        [ -z "$(vxc site lost-writes --data "$(data_of "$member")" 2>/dev/null)" ] || break
    done
    show vxc site lost-writes --data "$(data_of "$member")"
    show vxc map get greetings hello

    step "failback: site b joins again as a standby, with empty directories and new ids"
    join_site_b
    show vxc site status -o table
}
