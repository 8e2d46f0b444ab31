#!/bin/bash
# image.sh [full]: the container image and the Compose file: what is built, and the commands of docs/operators/containers.md.
# With "full", the image has both architectures, and otherwise only this machine's.
if [ "${IMAGE_INSIDE:-}" != yes ]; then
    IMAGE_INSIDE=yes exec unshare --net --mount "$0" "$@"
fi
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/image.sh
. "$repository/tests/lib/image.sh"
# shellcheck source=../../lib/docker.sh
. "$repository/tests/lib/docker.sh"

size_max=15000000 # bytes to download, for each architecture
use_hang_timeout
unset VXC_IMAGE
docker_create_network || give_up 'the test has a private network' 'it needs root and ip'
cd "$work" || exit

# fails STATUS TEXT COMMAND…: the command exits with STATUS and prints TEXT.
fails() {
    local status=0
    "${@:3}" >"$work/fails.out" 2>&1 || status=$?
    cat "$work/fails.out"
    [ "$status" -eq "$1" ] && grep -qF -e "$2" "$work/fails.out"
}

# manual COMMAND: a command of the manual, on which the rest of the test depends.
manual() {
    eval "$1" >"$work/manual.out" 2>&1 || give_up "$1" "$(cat "$work/manual.out")"
    ok "$1"
}

eventually() {
    wait_until "$hang_seconds" "$@"
}

# ---- the build ----

pairs='amd64:x86_64 arm64:aarch64' platforms='linux/amd64 linux/arm64' foreign=''
if [ "${1:-}" != full ]; then
    pairs=$(dpkg --print-architecture):$(uname -m) platforms=linux/$(dpkg --print-architecture)
    mkdir native && cp -r "$image_programs/$(uname -m)" native
    image_programs=$work/native
fi
image_build
equal 'the index has each architecture' "$platforms" \
    "$(skopeo inspect --raw "oci:image/oci:$image_version" |
        jq -r '[.manifests[].platform | "\(.os)/\(.architecture)"] | join(" ")')"
for pair in $pairs; do
    architecture=${pair%:*} programs=$image_programs/${pair#*:}
    image_unpack "$architecture"
    size=$(skopeo inspect --raw "oci:unpacked-$architecture/oci:image" | jq '[.config, .layers[] | .size] | add')
    echo "# $architecture: $size bytes compressed, $(du -sb "$image_root" | cut -f1) unpacked"
    check "$architecture: the image is smaller than 15 MB" [ "$size" -lt "$size_max" ]
    equal "$architecture: platform, user and version" "$architecture 7400:7400 $image_version" "$(jq -r \
        '"\(.architecture) \(.config.User) \(.config.Labels["org.opencontainers.image.version"])"' "$image_config")"
    equal "$architecture: its only programs are the static ones" "$(cd "$programs" && sha256sum vxc vxcd)" \
        "$(find "$image_root" -type f -perm /111 -printf '%f\n' | sort | (cd "$image_root/usr/bin" && xargs sha256sum))"
    for file in "$programs/THIRD-PARTY-NOTICES" "$repository"/LICENSE-*; do
        check "$architecture: it has ${file##*/}" cmp "$file" "$image_root/usr/share/doc/vertx-cluster/${file##*/}"
    done
    archive=image/vertx-cluster-$image_version-$architecture.tar
    equal "$architecture: the archive has the same image" "$(jq -cS '.rootfs, .config' "$image_config")" \
        "$(skopeo inspect --config "docker-archive:$archive:vertx-cluster:$image_version" | jq -cS '.rootfs, .config')"
    [ "$architecture" = "$(dpkg --print-architecture)" ] || foreign=$pair
done

# A copy of the sources in /run, which another user can reach. Its two builds differ in user, umask and file times.
copy='/run/a copy:2'
mkdir -p "$copy/tools/packaging" && cp -r "$image_programs" "$copy/static" && cp "$repository"/LICENSE-* "$copy"
cp -r "$repository/tools/lib" "$copy/tools"
cp -r "$repository"/tools/packaging/{image,licenses,NOTICE} "$copy/tools/packaging"
check 'the image builds without git' "$copy/tools/packaging/image/build" "$copy/static" reference "$image_version"
chown -R 65534:65534 "$copy" && find "$copy" -exec touch -d 2001-02-03 {} +
build_copy() (
    cd "$copy" && umask 077 && HOME=$copy TMPDIR=$copy \
        setpriv --reuid 65534 --regid 65534 --clear-groups tools/packaging/image/build static "${2:-out}" "$1"
)
check 'an ordinary user builds the image' build_copy "$image_version"
check 'the build is reproducible' diff -r reference "$copy/out"

check 'another version is rejected' fails 2 'is not version 9.9.9' build_copy 9.9.9
check 'an invalid tag is rejected' fails 2 'not a valid image tag' build_copy 1+2
mkdir "$copy/full" && mount -t tmpfs -o size=1m tmpfs "$copy/full" && echo previous >"$copy/full/oci"
check 'a full disk fails the build' fails 1 'No space left' build_copy "$image_version" full
equal 'and leaves only the previous result' 'oci previous' "$(ls -A "$copy/full") $(cat "$copy/full/oci")"
programs=$copy/static/$(uname -m)
# replace_vxc FILE: with a matching checksum.
replace_vxc() {
    cp "$1" "$programs/vxc" && (cd "$programs" && sha256sum vxcd vxc >SHA256SUMS)
}
echo >>"$programs/vxc"
check 'a changed program is rejected' fails 2 '/vxc does not match its checksum' build_copy "$image_version"
if [ -n "$foreign" ]; then
    replace_vxc "$copy/static/${foreign#*:}/vxc"
    check 'the wrong architecture is rejected' fails 2 "is not a program for $(uname -m)" build_copy "$image_version"
fi
replace_vxc /bin/true
check 'a dynamic program is rejected' fails 2 'vxc is linked dynamically' build_copy "$image_version"
rm "$programs/THIRD-PARTY-NOTICES"
check 'missing notices are rejected' fails 2 'THIRD-PARTY-NOTICES is missing' build_copy "$image_version"
check 'failed builds keep the previous image' diff -r reference "$copy/out"
umount "$copy/full" && rm -r "$copy"

equal 'the manual and the Compose file name this version' "$image_version" \
    "$(cd "$repository" && grep -ohP '(vertx-cluster[:-]|oci:)\K\d+\.\d+\.\d+' docs/operators/containers.md \
        tools/packaging/compose/compose.yaml | sort -u)"

# ---- a single node ----

image_unpack
data=/var/lib/vertx-cluster
check 'the node refuses the network without TLS' fails 2 'without TLS' \
    image_run --volume "plain:$data" -- --host 0.0.0.0
image_start plain --network /run/netns/one-off --volume "plain:$data" --
check 'without options it is ready' eventually image_exec plain vxc check ready
equal 'and listens only on loopback' 127.0.0.1:7400 "$(ip netns exec one-off ss -Hltn | awk '{ print $4 }')"
check 'and exits with status 0 on SIGTERM' image_stop plain

run_single_node() {
    local command='docker run -d --name vertx-cluster -p 127.0.0.1:7400:7400 -v vertx-cluster:/var/lib/vertx-cluster vertx-cluster:0.4.0 --host 0.0.0.0 --i-accept-plaintext-on 0.0.0.0 --advertise 127.0.0.1:7400'
    manual "${command/0.4.0/$image_version}"
}
run_single_node
manual 'docker exec vertx-cluster vxc map put greetings en hello'
pid=$(image_pid vertx-cluster)
equal 'vxcd is process 1, with user 7400 and no capabilities' '7400 1 0000000000000000' \
    "$(awk '/^(Uid|NSpid|CapEff):/ { print $NF }' "/proc/$pid/status" | paste -sd' ')"
equal 'the host reads the value' hello "$(vxc -e 127.0.0.1:7400 map get greetings en)"
equal 'and learns an address that it can reach' 127.0.0.1:7400 "$(vxc -e 127.0.0.1:7400 member list | cut -f2)"
manual 'docker exec vertx-cluster vxc snapshot save - >backup.snap'
check 'the snapshot is valid' vxc snapshot verify backup.snap
manual 'docker exec vertx-cluster vxc status --checkpoint'
manual 'docker run --rm --log-driver none --user 7400:7400 -v vertx-cluster:/data lmdb-utils mdb_dump -p -a /data/state >state.txt'
check 'mdb_dump reads the value as process 1 of a second container' grep hello state.txt

# The shell exits, so process 1 inherits its child.
nsenter --target "$pid" --pid sh -c 'sleep 600 &'
orphan=$(pgrep -P "$pid" -x sleep) || give_up 'process 1 inherits an orphan'
kill "$orphan"
check 'vxcd reaps orphans' eventually test ! -e "/proc/$orphan"

docker_remove vertx-cluster KILL
run_single_node
equal 'a new container has the data of a killed one' hello "$(vxc -e 127.0.0.1:7400 map get greetings en)"
check 'it exits with status 0 on SIGTERM' docker_remove vertx-cluster

if [ -n "$foreign" ]; then
    image_unpack "${foreign%:*}"
    qemu=(--volume "$(realpath "$(command -v "qemu-${foreign#*:}-static")"):/qemu:ro" --entrypoint /qemu)
    image_start foreign "${qemu[@]}" --volume "vertx-cluster:$data" -- /usr/bin/vxcd
    equal "the ${foreign%:*} image serves the same volume" hello \
        "$(image_exec foreign /qemu /usr/bin/vxc --timeout "${hang_seconds}s" map get greetings en)"
    check 'and exits with status 0 on SIGTERM' image_stop foreign
fi
rm -r volumes
image_unpack

# ---- Compose ----

admin() {
    docker compose run --rm vxc "$@"
}

# The host's disk may be slow or nearly full.
is_healthy() {
    admin check --exclude disk_room --exclude disk_flushes
}

# The voters are the three services, with their names as addresses. Followers have the role "backup".
has_voters() {
    [ "$(admin member list | awk '$3 == "primary" || $3 == "backup" { print $2 }' | sort | paste -sd' ')" = \
        'vxcd-1:7400 vxcd-2:7400 vxcd-3:7400' ]
}

shop() {
    vxc -e 127.0.0.1:7411,127.0.0.1:7412,127.0.0.1:7413 --tls shop -n shop "$@"
}

ln -s "$repository/tools" tools
manual 'mkdir vertx-cluster && cp tools/packaging/compose/compose.yaml vertx-cluster && cd vertx-cluster'
compose_services >"$work/services.json" || give_up 'Docker Compose accepts the file'
check 'every service is read-only and has no capabilities' jq -e \
    'all(.read_only and .cap_drop == ["ALL"] and .user == null)' "$work/services.json"
check 'the nodes have the same command, restart, publish only on loopback and cannot read the CA key' jq -e \
    'del(.vxc) | (map(.command) | unique | length) == 1 and all(.restart == "unless-stopped" and
        all(.ports[]; startswith("127.0.0.1:")) and all(.volumes[]; startswith("certs:") | not))' "$work/services.json"

check 'a node does not start before the initialization' fails 1 /etc/vertx-cluster/certs/node compose_up vxcd-1
docker_remove vxcd-1
manual 'docker compose run --rm vxc cert init /etc/vertx-cluster/certs'
check 'a second initialization is refused' fails 4 'nothing was changed' admin cert init /etc/vertx-cluster/certs
manual 'docker compose up --wait'
manual 'docker compose run --rm vxc member list'
check 'the services form one cluster' eventually has_voters
# shellcheck disable=SC2016 # expanded when it is run
manual 'echo "VERTX_CLUSTER_CLUSTER_ID=$(docker compose run --rm -T vxc status -o json | jq -r .cluster_id)" >>.env'

manual 'docker compose run --rm vxc user add shop --grant write:shop'
manual 'docker compose run --name issue vxc cert issue /etc/vertx-cluster/certs shop'
manual 'docker cp issue:/etc/vertx-cluster/certs/shop . && docker rm -v issue'
manual 'vxc -e 127.0.0.1:7411,127.0.0.1:7412,127.0.0.1:7413 --tls shop -n shop map put m k v'
check 'a certificate without a user is denied' fails 5 'lacks write permission' \
    admin --tls /etc/vertx-cluster/certs/client map put m k v
has_backup() {
    compgen -G "$work/volumes/vertx-cluster_backups/vxc-*.snap"
}
check 'a scheduled backup is in the volume' eventually has_backup

manual 'docker compose run --rm vxc cert issue /etc/vertx-cluster/certs node --new-key'
check 'the running nodes adopt the new secret' eventually grep -q 'secret changed' "$work/vxcd-2.log"
manual 'docker compose up --wait --no-deps vxcd-1'
check 'a recreated node rejoins the others' eventually is_healthy

manual 'docker compose down'
manual 'docker compose up --wait'
equal 'the cluster keeps its data when all addresses change' v "$(shop map get m k)"
equal 'and its id is pinned' true "$(admin status -o json | jq .cluster_id_pinned)"

manual 'docker compose rm --stop --force vxcd-3 && docker volume rm vertx-cluster_data-3'
check 'the host writes while a node is down' shop map put m k w
manual 'docker compose run --rm vxc member remove 3 --yes'
manual 'docker compose up --wait --no-deps vxcd-3'
check 'the replacement becomes a voter' eventually has_voters

manual 'docker compose run --rm -T vxc snapshot save - >backup.snap'
check 'the host writes after the backup' shop map put m k lost
manual 'docker compose run --rm -T vxc snapshot verify - <backup.snap'
manual 'docker compose down && docker volume rm vertx-cluster_data-1 vertx-cluster_data-2 vertx-cluster_data-3'
manual 'sed -i.old /^VERTX_CLUSTER_CLUSTER_ID=/d .env'
manual 'docker compose run --rm -T --entrypoint vxc vxcd-1 snapshot restore - --data /var/lib/vertx-cluster <backup.snap'
manual 'docker compose up --wait'
equal 'the restored cluster has the data and the user' w "$(shop map get m k)"
check 'and three voters' eventually has_voters
check 'and passes the check of an upgrade' eventually \
    docker compose run --rm vxc check --exclude versions --exclude disk_room --exclude disk_flushes
finish
