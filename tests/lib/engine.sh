# shellcheck shell=bash
# A private container engine: Podman, with the Docker client and Compose. Source it after node.sh. It needs root and
# the fixture build.engine. The test stands for the engine's host: it sees the containers' processes and networks, and
# shares $work with the engine.
: "${work:?source node.sh first}" "${repository:?}" "${hang_seconds:?}"
image_version=$(sed -n 's|.*<revision>\(.*\)</revision>.*|\1|p' "$repository/src/vertx/pom.xml")
engine_environment=(env -i HOME=/root PATH=/usr/sbin:/usr/bin DOCKER_HOST=unix:///run/podman.sock
    PODMAN_IGNORE_CGROUPSV1_WARNING=yes)

# Restarts the test in isolation, so call it right after any downloads. Changes to $work.
engine_start() {
    if [ -z "${VXC_ISOLATED:-}" ]; then
        rm -r "$work"
        VXC_ISOLATED=yes exec "$repository/tests/engine/isolate" "$0"
    fi
    cd "$work" || exit
    [ -e "$repository/build/engine/built-by" ] || give_up 'the engine is installed' 'run tests/engine/build'
    "${engine_environment[@]}" unshare --mount "$repository/tests/engine/serve" "$repository/build/engine/root" "$work" \
        >engine.log 2>&1 &
    engine=$!
    wait_until "$hang_seconds" test -S "/proc/$engine/root/run/podman.sock" -a -e engine/var/registry.log ||
        give_up 'the engine starts' "$(cat engine.log)"
    trap - EXIT # isolate cleans up
}

# in_engine COMMAND…: some commands wait forever for a broken container, hence the timeout.
in_engine() {
    timeout --foreground -k 5 $((5 * hang_seconds)) \
        nsenter --target "$engine" --mount env -C "$PWD" "${engine_environment[@]}" "$@"
}

podman() {
    in_engine podman "$@"
}

# Podman leaves the scheduling of health checks to systemd, so a loop runs them while a command waits.
docker() {
    [[ " $* " = *' --wait '* ]] || { in_engine docker "$@"; return; }
    in_engine docker "$@" &
    local client=$! container
    while nap 1 && ! process_has_exited "$client"; do
        for container in $(podman ps --quiet --filter health=starting); do
            podman healthcheck run "$container"
        done
    done
    wait "$client"
}

# step COMMAND: a shell command on which the rest of the test depends.
step() {
    eval "$1" >"$work/step.out" 2>&1 || give_up "$1" "$(tail -n 30 "$work/step.out" && recent_logs)"
    ok "$1"
}

# ---- images ----

# Builds the image from the static programs, and loads this machine's.
load_image() {
    step "${repository@Q}/tools/packaging/image/build ${repository@Q}/build/packages/static build/packages/image $image_version"
    step "docker load -i build/packages/image/vertx-cluster-$image_version-$(dpkg --print-architecture).tar"
}

load_debian() {
    step "podman import - docker.io/library/debian:12-slim <${repository@Q}/build/engine/debian.tar"
}

# ---- containers ----

# inspect CONTAINER FIELD
inspect() {
    podman container inspect --format "{{.$2}}" "$1"
}

# has_logged CONTAINER PATTERN
has_logged() {
    podman logs "$1" 2>&1 | grep -e "$2"
}

recent_logs() {
    in_engine sh -c 'podman ps --all --quiet | xargs -rn 1 podman logs --names --tail 10' 2>&1
}

# stop_container CONTAINER: returns its exit status.
stop_container() {
    podman stop --time "$hang_seconds" "$1" >/dev/null && return "$(inspect "$1" State.ExitCode)"
}

# check_confined CONTAINER USER: what the kernel reports about its running command.
check_confined() {
    local process
    process=/proc/$(inspect "$1" State.Pid)
    equal "$1 is process 1 of user $2, with a seccomp filter, no privileges and a read-only root" \
        "Uid:$2 NSpid:1 CapBnd:0000000000000000 NoNewPrivs:1 Seccomp:2 ro" \
        "$(awk '/^(Uid|NSpid|CapBnd|NoNewPrivs|Seccomp):/ { printf "%s ", $1 $NF }
            $2 == "/" { print substr($4, 1, 2) }' "$process/status" "$process/mounts")"
}

# limits_of CONTAINER: the memory and CPU limits that the cgroup of an exited container had, such as "64Mi 500m".
limits_of() {
    podman container cleanup "$1" >/dev/null
    awk -F '[: ]' '/^memory.(max|limit_in_bytes):/ { memory = $2 / 2 ^ 20 "Mi" }
        /^cpu.(max|cfs_quota_us):[0-9]/ { cpu = " " $2 / 100 "m" }
        END { print memory cpu }' "$work/engine/var/exited/$(inspect "$1" Id)"
}

# Removes all containers, and prints how many processes the kernel has OOM-killed in any container of the test.
count_oom_kills() {
    podman rm --all --force --time 0 >/dev/null
    awk '/:oom_kill / { count += $2 } END { print count }' "$work"/engine/var/exited/*
}
