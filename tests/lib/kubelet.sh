# shellcheck shell=bash
# Takes the place of the kubelet: runs the pods of manifests.yaml with Podman. Source it after engine.sh.
: "${work:?}" "${repository:?}"
declare -a address_of # by pod number; every start gets a new address
started=0
volumes=$work/volumes

# use_network 4|6: for the pods that start from now on. The test resolves their names too.
use_network() {
    network=ipv$1 prefix=10.0.0.
    local length=24
    [ "$1" = 4 ] || prefix=fd00:: length=64
    step "podman network create --internal --subnet ${prefix}0/$length --ip-range ${prefix}200-${prefix}250 $network"
    echo "nameserver ${prefix}1" >"$network.conf"
    mount --bind "$network.conf" /etc/resolv.conf
}

# describe KIND[/COMPONENT] ORDINAL [ADDRESS]: writes KIND.json.
describe() {
    /usr/bin/python3 "$repository/tests/integration/install/pods.py" manifests.yaml "$1" "$2" "$volumes" "${@:3}" \
        >"${1%/*}.json" || give_up "the $1 has a pod"
}

# start_pod NUMBER [DNS-NAME]: starts the container pod-NUMBER. The last digit of NUMBER is its ordinal.
start_pod() {
    local run address=$prefix$((10 + ++started))
    address_of[$1]=${address/*:*/[$address]}
    describe StatefulSet $(($1 % 10)) "$address"
    mapfile -t run < <(jq -r '.containers[0].run[]' StatefulSet.json)
    podman run --detach --replace --name "pod-$1" \
        --network "$network:ip=$address,alias=${2:-$(jq -r .dns StatefulSet.json)}" "${run[@]}" >/dev/null ||
        give_up "pod $1 starts"
}

# run_job COMPONENT [PODMAN-OPTION…]: its last container remains as job-COMPONENT.
run_job() {
    local container run
    describe "Job/$1" 0
    for container in $(jq -r '(.initContainers[]?, .containers[]).name' Job.json); do
        mapfile -t run < <(jq -r --arg name "$container" \
            '(.initContainers[]?, .containers[]) | select(.name == $name).run[]' Job.json)
        podman run --replace --name "job-$1" --network "$network" "${@:2}" "${run[@]}" || return
    done
}

# probe ORDINAL startup|liveness|readiness: requests that probe of StatefulSet.json, with the response in probe.out.
probe() {
    curl --noproxy '*' -gsk --fail-with-body --max-time 5 -o probe.out \
        "$(jq -r --arg probe "$2Probe" --arg host "${address_of[$1]}" '
            .containers[0] | .[$probe].httpGet as $get | .ports[] | select(.name == $get.port) |
            "\($get.scheme)://\($host):\(.containerPort)\($get.path)"' StatefulSet.json)"
}

# pre_stop NUMBER: runs the preStop hook of StatefulSet.json in that pod, with its output in hook-NUMBER.log.
pre_stop() {
    local words
    mapfile -t words < <(jq -r '.containers[0].lifecycle.preStop.exec.command[]?' StatefulSet.json)
    [ "${#words[@]}" -eq 0 ] || podman exec "pod-$1" "${words[@]}" >"hook-$1.log" 2>&1
}

# hook_waits NUMBER: for a member that is down.
hook_waits() {
    grep -qs 'waiting for member .*not responding' "hook-$1.log"
}
