# shellcheck shell=bash
# Runs the container image without a container engine. Source it after node.sh; it needs root.
#
# A container has its own mount and PID namespaces, and its command is process 1. It runs as the image's user, with the
# image's environment, a read-only root and no capabilities. It has no cgroup limits and no seccomp filter.
#
#   image_build [OUT_DIR]            builds the image from $image_programs; default: $work/image
#   image_unpack [ARCH]              selects the image (amd64 or arm64; default: this machine's) for new containers
#   image_run [OPTION…] -- [ARG…]    runs a container in the foreground and returns its exit status
#   image_run_tool PROGRAM [OPTION…] -- [ARG…]   the same for an image with only this program of the host
#   image_start NAME [OPTION…] -- [ARG…]   starts one in the background, with its output in $work/NAME.log
#   image_exec NAME COMMAND…         runs a command in a started container, with that container's environment
#   image_pid NAME                   prints the process id that its process 1 has outside
#   image_stop NAME [SIGNAL]         sends SIGNAL (default: TERM), waits, and returns the container's exit status
#
# Options:
#   --network FILE                   network namespace, such as /run/netns/NAME; default: the caller's
#   --volume SOURCE:PATH[:ro]        mounts an absolute path, or the named volume $work/volumes/SOURCE. An empty named
#                                    volume gets the contents, owner and mode of PATH in the image, as with Docker.
#   --tmpfs PATH                     mounts an empty, writable file system
#   --env NAME=VALUE
#   --entrypoint PROGRAM
#   --hostname NAME
#   --user UID:GID
: "${work:?source node.sh first}" "${repository:?}" "${hang_seconds:?}"
image_programs=$repository/build/packages/static
image_version=$(sed -n 's|.*<revision>\(.*\)</revision>.*|\1|p' "$repository/src/vertx/pom.xml")
image_root=''   # the unpacked file system
image_config='' # the image's configuration, a JSON file
declare -A image_jobs=()

# shellcheck disable=SC2120 # the argument is optional
image_build() {
    "$repository/tools/packaging/image/build" "$image_programs" "${1:-$work/image}" "$image_version" \
        >"$work/image.log" 2>&1 || give_up 'the image is built' "$(cat "$work/image.log")"
}

# shellcheck disable=SC2120 # the argument is optional
image_unpack() {
    local architecture=${1:-$(dpkg --print-architecture)}
    local unpacked=$work/unpacked-$architecture
    image_root=$unpacked/rootfs image_config=$unpacked/config.json
    [ ! -d "$unpacked" ] || return 0
    mkdir "$unpacked"
    {
        skopeo --insecure-policy --override-arch "$architecture" copy "oci:$work/image/oci:$image_version" \
            "oci:$unpacked/oci:image" &&
            skopeo inspect --config "oci:$unpacked/oci:image" >"$image_config" &&
            umoci raw unpack --image "$unpacked/oci:image" "$image_root"
    } >"$work/image.log" 2>&1 || give_up "the $architecture image is unpacked" "$(cat "$work/image.log")"
}

# image_add_mount SOURCE PATH MODE: for image_create. SOURCE may be "tmpfs".
image_add_mount() {
    printf '%s\t%s\t%s\n' "$2" "$1" "$3" >>"$container/mounts"
}

# image_add_volume SOURCE:PATH[:ro]: for image_create.
image_add_volume() {
    local source path mode
    IFS=: read -r source path mode <<<"$1"
    if [[ $source != /* ]]; then
        source=$work/volumes/$source
        mkdir -p "$source"
        [ -n "$(ls -A "$source")" ] || [ ! -d "$image_root$path" ] || cp -a "$image_root$path/." "$source"
    fi
    image_add_mount "$source" "$path" "${mode:-rw}"
}

# image_create DIRECTORY [OPTION…] -- [ARG…]: describes a container, and sets image_command to start it.
image_create() {
    local container=$1 network=/proc/self/ns/net hostname=container user entrypoint
    shift
    rm -rf "$container" && mkdir -p "$container" && : >"$container/mounts"
    cp -al "$image_root" "$container/root" # mount points are created in this copy
    user=$(jq -r .config.User "$image_config")
    entrypoint=$(jq -r '.config.Entrypoint[0]' "$image_config")
    jq -j '.config.Env[] + "\u0000"' "$image_config" >"$container/environment"
    while [ "${1?image.sh: the options must end with --}" != -- ]; do
        case $1 in
        --network) network=$2 ;;
        --volume) image_add_volume "$2" ;;
        --tmpfs) image_add_mount tmpfs "$2" rw ;;
        --env) printf '%s\0' "$2" >>"$container/environment" ;;
        --entrypoint) entrypoint=$2 ;;
        --hostname) hostname=$2 ;;
        --user) user=$2 ;;
        *) give_up "image.sh: unknown option $1" >&2 ;;
        esac
        shift 2
    done
    shift
    printf 'HOSTNAME=%s\0' "$hostname" >>"$container/environment"
    echo "$user" >"$container/user"
    image_command=(nsenter "--net=$network" unshare --mount --uts --pid --fork
        bash -ec "$(declare -f image_init image_enter); image_init \"\$@\"" image.sh
        "$container" "$hostname" "$entrypoint" "$@")
}

# image_init DIRECTORY HOSTNAME COMMAND…: process 1 of the new namespaces.
image_init() {
    local container=$1 root=$1/root pid path source mode device
    read -r pid _ </proc/self/stat # still the caller's /proc
    echo "$pid" >"$container/pid"
    echo "$2" >/proc/sys/kernel/hostname
    shift 2
    mount --bind "$root" "$root"
    mkdir "$root"/{proc,sys,dev}
    mount -t proc proc "$root/proc"
    mount -t sysfs -o ro sysfs "$root/sys"
    mount -t tmpfs -o mode=755 tmpfs "$root/dev"
    for device in null zero random urandom fd stdin stdout stderr; do
        cp -a "/dev/$device" "$root/dev"
    done
    while IFS=$'\t' read -r path source mode; do
        if [ "$source" = tmpfs ]; then
            mkdir -p "$root$path"
            mount -t tmpfs tmpfs "$root$path"
        else
            [ -d "$source" ] || [ -e "$root$path" ] || install -D /dev/null "$root$path"
            [ -e "$root$path" ] || mkdir -p "$root$path"
            mount --bind -o "$mode" "$source" "$root$path"
        fi
    done < <(sort "$container/mounts") # parents first
    wait
    mount -o remount,bind,ro "$root"
    image_enter "$container" "$@"
}

# image_enter DIRECTORY COMMAND…: executes the command in the container's root. Changing the user drops the three
# capabilities that this step needs, and no_new_privs prevents regaining them.
image_enter() {
    local container=$1 environment uid gid
    shift
    mapfile -d '' environment <"$container/environment"
    IFS=: read -r uid gid <"$container/user"
    exec setpriv --no-new-privs --inh-caps=-all --bounding-set=-all,+setuid,+setgid,+sys_chroot \
        env -i "${environment[@]}" "$(command -v unshare)" --root "$container/root" --wd / \
        --setgid "$gid" --setuid "$uid" -- "$@"
}

image_run() {
    local container status=0
    container=$(mktemp -d "$work/container.XXXXXX")
    image_create "$container" "$@"
    "${image_command[@]}" || status=$?
    rm -rf "$container"
    return "$status"
}

image_run_tool() {
    local image_root=$work/tool-$1 program
    program=$(command -v "$1") && mkdir -p "$image_root" &&
        ldd "$program" | grep -o '/[^ ]*' | xargs cp --parents -t "$image_root" "$program" &&
        image_run --entrypoint "$program" "${@:2}"
}

image_start() {
    local name=$1
    shift
    image_create "$work/containers/$name" "$@"
    "${image_command[@]}" >"$work/$name.log" 2>&1 </dev/null &
    image_jobs[$name]=$!
    at_exit "[ -z \"\${image_jobs[$name]:-}\" ] || image_stop $name KILL"
    wait_until "$hang_seconds" image_has_started "$name" ||
        give_up "the container $name starts" "$(cat "$work/$name.log")"
}

# image_has_started NAME: its process 1 is in the container's root, or has exited.
image_has_started() {
    kill -0 "${image_jobs[$1]}" 2>/dev/null || return 0
    [ -s "$work/containers/$1/pid" ] && [ "/proc/$(image_pid "$1")/root" -ef "$work/containers/$1/root" ]
}

image_pid() {
    cat "$work/containers/$1/pid"
}

image_exec() {
    nsenter --target "$(image_pid "$1")" --mount --uts --pid --net \
        bash -ec "$(declare -f image_enter); image_enter \"\$@\"" image.sh "$work/containers/$1" "${@:2}"
}

image_has_exited() {
    ! kill -0 "${image_jobs[$1]}" 2>/dev/null
}

image_stop() {
    local name=$1 status=0
    image_has_exited "$name" || kill "-${2:-TERM}" "$(image_pid "$name")"
    wait_until "$hang_seconds" image_has_exited "$name" || kill -KILL "$(image_pid "$name")"
    wait "${image_jobs[$name]}" || status=$?
    unset "image_jobs[$name]"
    return "$status"
} 2>/dev/null
