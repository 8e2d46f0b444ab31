# shellcheck shell=bash
# The function `docker` runs the docker commands of the manual with image.sh, because tests have no container engine.
# Docker Compose itself parses and validates compose.yaml. Any other command or option fails the test.
#
# Source it after image.sh, in a private network and mount namespace, which stands for the host. Containers are on a
# bridge and get a new address each time they are created. /etc/hosts lists the running ones, and socat forwards their
# published ports. Restart policies and memory limits are not applied, and vxc gets the tests' hang timeout.
: "${work:?}" "${hang_seconds:?}" "${image_version:?source image.sh first}"
declare -A docker_forwarders=()
docker_subnet=10.74.0
# shellcheck disable=SC2016 # expanded at exit
at_exit '[ "${#docker_forwarders[@]}" -eq 0 ] || kill "${docker_forwarders[@]}"'

docker_unsupported() {
    give_up "docker.sh does not support: $*" >&2
}

# docker_connect NAME: creates the network namespace /run/netns/NAME, and sets docker_address.
docker_connect() {
    local host=$(($(cat "$work/docker-last-host") + 1)) # a file, because commands also run in subshells
    echo "$host" >"$work/docker-last-host"
    docker_address=$docker_subnet.$host
    ip netns add "$1" &&
        ip link add "veth$host" master docker0 up type veth peer name eth0 netns "$1" &&
        ip -n "$1" -batch - <<<"link set lo up
            link set eth0 up
            address add $docker_address/24 dev eth0
            route add default via $docker_subnet.1"
}

docker_create_network() {
    echo 1 >"$work/docker-last-host"
    : >"$work/docker-hosts"
    mount -t tmpfs tmpfs /run && ip -batch - <<<"link set lo up
        link add docker0 up type bridge
        address add $docker_subnet.1/24 dev docker0" && docker_connect one-off
}

docker_is_listening() {
    [ -n "$(ss -Hltn "src $1")" ]
}

# docker_start NAME ADDRESS:PORT:CONTAINER_PORT OPTION… -- ARG…
docker_start() {
    local name=$1 address port target
    IFS=: read -r address port target <<<"$2"
    shift 2
    docker_connect "$name" || give_up "$name gets a network"
    echo "$docker_address $name" >>"$work/docker-hosts"
    image_start "$name" --network "/run/netns/$name" --volume "$work/docker-hosts:/etc/hosts:ro" "$@"
    socat "TCP-LISTEN:$port,bind=$address,reuseaddr,fork" "TCP:$docker_address:$target" >/dev/null 2>&1 &
    docker_forwarders[$name]=$!
    wait_until "$hang_seconds" docker_is_listening "$address:$port"
}

# docker_remove NAME [SIGNAL]: returns the container's exit status.
docker_remove() {
    local status=0 hosts
    image_stop "$@" || status=$?
    kill "${docker_forwarders[$1]}" && wait "${docker_forwarders[$1]}"
    unset "docker_forwarders[$1]"
    ip netns delete "$1"
    hosts=$(grep -v " $1\$" "$work/docker-hosts")
    echo "$hosts" >"$work/docker-hosts" # in place, because it is mounted
    return "$status"
}

docker_run() {
    local name published options=()
    while [ "$1" != "vertx-cluster:$image_version" ]; do
        case $1 in
        lmdb-utils) image_run_tool "$2" "${options[@]}" -- "${@:3}"; return ;;
        -d | --rm) shift && continue ;;
        --log-driver) ;;
        --user) options+=("$1" "$2") ;;
        --name) name=$2 ;;
        -p) published=$2 ;;
        -v) options+=(--volume "$2") ;;
        *) docker_unsupported "docker run $1" ;;
        esac
        shift 2
    done
    docker_start "$name" "$published" "${options[@]}" -- "${@:2}"
}

# ---- Compose ----

# compose_services: the services of ./compose.yaml as JSON. Compose 1 prints the short syntax, later versions the long.
compose_services() {
    local key
    key=$work/compose-$(cat compose.yaml .env 2>/dev/null | sha256sum | cut -d' ' -f1) # Compose 1 is slow to start
    [ -s "$key" ] || docker-compose --profile tools config | /usr/bin/python3 -c '
import json, sys, yaml
json.dump(yaml.safe_load(sys.stdin)["services"], sys.stdout)' | jq 'map_values(
        .volumes |= map(strings // "\(.source):\(.target):\(if .read_only then "ro" else "rw" end)") |
        .ports |= (. // [] | map((strings | rtrimstr("/tcp")) // "\(.host_ip):\(.published):\(.target)")))' >"$key"
    [ -s "$key" ] && cat "$key"
}

# compose_get ARRAY SERVICE FILTER: stores the results of a jq filter on the service.
compose_get() {
    mapfile -t "$1" < <(compose_services | jq -r --arg service "$2" ".[\$service] | $3")
}

# compose_options SERVICE: sets `options` for image.sh.
compose_options() {
    local image
    compose_get image "$1" .image
    [ "${image[*]}" = "vertx-cluster:$image_version" ] || docker_unsupported "the image '${image[*]}' of $1"
    # shellcheck disable=SC2016 # jq's variable
    compose_get options "$1" '(.volumes[] | "--volume", "\($ENV.PWD | sub(".*/"; ""))_\(.)"),
        (.environment | to_entries[] | select(.value != null) | "--env", "\(.key)=\(.value)"),
        (.entrypoint // empty | "--entrypoint", .[0])'
}

compose_nodes() {
    compose_services | jq -r 'to_entries[] | select(.value.profiles == null) | .key'
}

compose_is_healthy() {
    local test
    compose_get test "$1" '.healthcheck.test | select(.[0] == "CMD") | .[1:][]'
    image_exec "$1" "${test[@]}" >"$work/health.log" 2>&1 || image_has_exited "$1"
}

# compose_up [SERVICE…]: recreates the services, and waits until they are healthy.
compose_up() {
    local services=("$@") service options command ports
    [ $# -gt 0 ] || mapfile -t services < <(compose_nodes)
    for service in "${services[@]}"; do
        [ -z "${docker_forwarders[$service]:-}" ] || docker_remove "$service" || return
        compose_options "$service"
        compose_get command "$service" '.command[]'
        compose_get ports "$service" '.ports[]'
        docker_start "$service" "${ports[0]}" "${options[@]}" -- "${command[@]}"
    done
    for service in "${services[@]}"; do
        if ! wait_until "$hang_seconds" compose_is_healthy "$service" || image_has_exited "$service"; then
            tail "$work/health.log" "$work/$service.log" >&2
            return 1
        fi
    done
}

compose_down() {
    local service status=0
    for service in $(compose_nodes); do
        docker_remove "$service" || status=$?
    done
    return "$status"
}

# compose_run [OPTION…] SERVICE ARG…: runs vxc. A named container leaves the list of its volumes for `docker cp`.
compose_run() {
    local options entrypoint=() name=''
    while [[ $1 = -* ]]; do
        case $1 in
        --rm | -T) ;;
        --name) name=$2 && shift ;;
        --entrypoint) entrypoint=("$1" "$2") && shift ;;
        *) docker_unsupported "docker compose run $1" ;;
        esac
        shift
    done
    compose_options "$1"
    [ -z "$name" ] || printf '%s\n' "${options[@]}" | sed -n '/^--volume$/{n;p}' >"$work/exited-$name"
    image_run --network /run/netns/one-off --volume "$work/docker-hosts:/etc/hosts:ro" "${options[@]}" \
        "${entrypoint[@]}" -- --timeout "${hang_seconds}s" "${@:2}"
}

# docker_cp CONTAINER:PATH DESTINATION
docker_cp() {
    local path=${1#*:} volume target
    while IFS=: read -r volume target _; do
        [[ $path != "$target"/* ]] || { cp -r "$work/volumes/$volume${path#"$target"}" "$2"; return; }
    done <"$work/exited-${1%%:*}"
    return 1
}

docker() {
    case "$*" in
    'run '*) docker_run "${@:2}" ;;
    'exec '*' vxc '*) image_exec "$2" vxc --timeout "${hang_seconds}s" "${@:4}" ;;
    'cp '*) docker_cp "${@:2}" ;;
    'rm -v '*) rm "$work/exited-$3" ;;
    'volume rm '*) (cd "$work/volumes" && rm -r "${@:3}") ;;
    'compose run '*) compose_run "${@:3}" ;;
    'compose up --wait') compose_up ;;
    'compose up --wait --no-deps '*) compose_up "${@:5}" ;;
    'compose rm --stop --force '*) docker_remove "$5" ;;
    'compose down') compose_down ;;
    *) docker_unsupported "docker $*" ;;
    esac
}
