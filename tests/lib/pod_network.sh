# shellcheck shell=bash
# The network and DNS of simulated Kubernetes pods, in which every start gets a new address. Source it after node.sh, in
# a test with its own network and mount namespaces. The file `hosts` in the working directory stands for the DNS.
declare -a address_of # by ordinal
started=0
family=4

create_pod_network() {
    echo '127.0.0.1 localhost' >hosts
    chmod 644 hosts
    {
        mount -t tmpfs none /run && mount --bind hosts /etc/hosts && ip link set lo up &&
            ip link add pods type bridge && ip address add 10.0.0.1/24 dev pods &&
            ip address add fd00::1/64 dev pods nodad && ip link set pods address 02:00:00:00:00:01 up
    } || give_up 'the test has its own network' 'it needs root and ip'
}

# connect ORDINAL NAME: creates the network namespace pod$started, and points NAME to its address.
connect() {
    local network=pod$((++started)) address others
    ip netns add "$network"
    ip link add "$network" master pods up type veth peer name eth0 netns "$network"
    if [ "$family" = 4 ]; then
        address=10.0.0.$((10 + started)) address_of[$1]=$address
        ip -n "$network" address add "$address/24" dev eth0
    else
        address=fd00::$((10 + started)) address_of[$1]=[$address]
        ip -n "$network" address add "$address/64" dev eth0 nodad
    fi
    ip -n "$network" link set lo up
    ip -n "$network" link set eth0 up
    others=$(grep -vF " $2" hosts)
    printf '%s\n' "$others" "$address $2" >hosts # in place, because it is mounted
}

# probe ORDINAL startup|liveness|readiness: requests that probe of StatefulSet.json, with the response in probe.out.
probe() {
    curl --noproxy '*' -gsk --fail-with-body --max-time 5 -o probe.out \
        "$(jq -r --arg probe "$2Probe" --arg host "${address_of[$1]}" '
            .containers[0] | .[$probe].httpGet as $get | .ports[] | select(.name == $get.port) |
            "\($get.scheme)://\($host):\(.containerPort)\($get.path)"' StatefulSet.json)"
}
