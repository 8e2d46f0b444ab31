#!/bin/bash
# The commands of docs/operators/containers.md, with the Docker client and Compose on Podman.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/engine.sh
. "$repository/tests/lib/engine.sh"
engine_start
use_hang_timeout

# fails STATUS TEXT COMMAND…: the command exits with STATUS and prints TEXT.
fails() {
    local status=0
    "${@:3}" >"$work/fails.out" 2>&1 || status=$?
    cat "$work/fails.out"
    [ "$status" -eq "$1" ] && grep -qF -e "$2" "$work/fails.out"
}

# manual COMMAND: repeated while vxc finds no primary within its default timeout, which a busy machine can exceed.
manual() {
    local command=${1//0.6.0/$image_version} status
    eventually eval "{ $command; } >${work@Q}/manual.out 2>&1; (((status = \$?) != 3))"
    [ "$status" = 0 ] || give_up "$command" "$(cat "$work/manual.out" && recent_logs)"
    ok "$command"
}

eventually() {
    wait_until "$hang_seconds" "$@"
}

skopeo() {
    in_engine skopeo "$@"
}

image=vertx-cluster:$image_version
data=/var/lib/vertx-cluster
volumes=$work/engine/var/lib/containers/storage/volumes
load_image
load_debian
manual 'skopeo copy --all oci:build/packages/image/oci:0.6.0 docker://registry.example/vertx-cluster:0.6.0'
manual "printf 'FROM debian:12-slim\nRUN apt-get update && apt-get install -y lmdb-utils\n' | docker build -t lmdb-utils -"

# ---- a single node ----

check 'the node refuses the network without TLS' fails 2 'without TLS' docker run --rm "$image" --host 0.0.0.0
step "docker run -d --name plain $image"
check 'without options it is ready' eventually docker exec plain vxc check ready
equal 'and listens only on loopback' 127.0.0.1:7400 \
    "$(nsenter --target "$(inspect plain State.Pid)" --net ss -Hltn | awk '{ print $4 }')"
check 'and exits with status 0 on SIGTERM' stop_container plain

run_single_node() {
    manual 'docker run -d --name vertx-cluster -p 127.0.0.1:7400:7400 -v vertx-cluster:/var/lib/vertx-cluster vertx-cluster:0.6.0 --host 0.0.0.0 --i-accept-plaintext-on 0.0.0.0 --advertise 127.0.0.1:7400'
}
run_single_node
manual 'docker exec vertx-cluster vxc map put greetings en hello'
pid=$(inspect vertx-cluster State.Pid)
equal 'vxcd is process 1, with user 7400, no capabilities and a seccomp filter' '7400 1 0000000000000000 2' \
    "$(awk '/^(Uid|NSpid|CapEff|Seccomp):/ { print $NF }' "/proc/$pid/status" | paste -sd' ')"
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

step 'docker kill vertx-cluster && docker rm vertx-cluster'
chmod 700 "$volumes/vertx-cluster/_data" # as images before 0.4.0 created it
run_single_node
equal 'a new container has the data of a killed one' hello "$(vxc -e 127.0.0.1:7400 map get greetings en)"
manual 'docker stop vertx-cluster && docker rm vertx-cluster'

# The emulator is the entrypoint, because registering it with the kernel would affect the machine.
foreign=arm64:aarch64
[ "$(uname -m)" != aarch64 ] || foreign=amd64:x86_64
cp "$(command -v "qemu-${foreign#*:}-static")" qemu
step "docker pull --platform linux/${foreign%:*} registry.example/$image"
step "podman run -d --name foreign --arch ${foreign%:*} -v ./qemu:/qemu:ro -v vertx-cluster:$data --entrypoint /qemu \
registry.example/$image /usr/bin/vxcd"
equal "the ${foreign%:*} image serves the same volume" hello \
    "$(docker exec foreign /qemu /usr/bin/vxc --timeout "${hang_seconds}s" map get greetings en)"
check 'and exits with status 0 on SIGTERM' stop_container foreign

# ---- Compose ----

admin() {
    docker compose run --rm vxc --timeout "${hang_seconds}s" "$@"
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
step 'docker compose --profile tools config --format json | jq .services >../services.json'
check 'every service is read-only and has no capabilities' jq -e \
    'all(.read_only and .cap_drop == ["ALL"] and .user == null)' "$work/services.json"
check 'the nodes have the same command, restart, publish only on loopback and cannot read the CA key' jq -e \
    'del(.vxc) | (map(.command) | unique | length) == 1 and all(.restart == "unless-stopped" and
        all(.ports[]; .host_ip == "127.0.0.1") and all(.volumes[]; .source != "certs"))' "$work/services.json"

check 'a node does not start before the initialization' fails 2 /etc/vertx-cluster/certs/node \
    docker compose run --rm vxcd-1
manual 'docker compose run --rm vxc cert init /etc/vertx-cluster/certs'
check 'a second initialization is refused' fails 4 'nothing was changed' admin cert init /etc/vertx-cluster/certs
manual 'docker compose up --wait'
manual 'docker compose run --rm vxc member list'
check 'the services form one cluster' eventually has_voters
check_confined vertx-cluster-vxcd-1-1 7400
docker compose run --rm vxc doctor >doctor.txt 2>&1
check "vxc doctor skips the client container's disk" grep 'no local node' doctor.txt
# shellcheck disable=SC2016 # expanded when it is run
manual 'echo "VERTX_CLUSTER_CLUSTER_ID=$(docker compose run --rm -T vxc status -o json | jq -r .cluster_id)" >>.env'

manual 'docker compose run --rm vxc user add shop --grant write:shop'
manual 'docker compose run --name issue vxc cert issue /etc/vertx-cluster/certs shop'
manual 'docker cp issue:/etc/vertx-cluster/certs/shop . && docker rm -v issue'
manual 'vxc -e 127.0.0.1:7411,127.0.0.1:7412,127.0.0.1:7413 --tls shop -n shop map put m k v'
check 'a certificate without a user is denied' fails 5 'lacks write permission' \
    admin --tls /etc/vertx-cluster/certs/client map put m k v
has_backup() {
    compgen -G "$volumes/vertx-cluster_backups/_data/vxc-*.snap"
}
check 'a scheduled backup is in the volume' eventually has_backup
manual 'docker compose cp vxcd-1:/var/lib/vertx-cluster-backups - >backups.tar'
check 'and is copied to the host' grep 'vxc-.*snap$' <(tar -tf backups.tar)

manual 'docker compose run --rm vxc cert issue /etc/vertx-cluster/certs node --new-key'
check 'the running nodes adopt the new secret' eventually has_logged vertx-cluster-vxcd-2-1 'secret changed'
manual 'docker compose up --wait --no-deps vxcd-1'
check 'a recreated node rejoins the others' eventually is_healthy
kill -9 "$(inspect vertx-cluster-vxcd-2-1 State.Pid)"
check 'the engine restarts a killed node' eventually is_healthy

manual 'docker compose down'
manual 'docker compose up --wait'
equal 'the cluster keeps its data in new containers' v "$(shop map get m k)"
equal 'and its id is pinned' true "$(admin status -o json | jq .cluster_id_pinned)"

manual 'docker compose rm --stop --force vxcd-3 && docker volume rm vertx-cluster_data-3'
check 'the host writes while a node is down' shop map put m k w
manual 'docker compose run --rm vxc member remove 3 --yes'
manual 'docker compose up --wait --no-deps vxcd-3'
check 'the replacement becomes a voter' eventually has_voters

manual 'docker compose run --rm -T vxc snapshot save - >backup.snap'
check 'the host writes after the backup' shop map put m k lost
manual 'docker compose stop'
manual 'docker compose cp vxcd-1:/var/lib/vertx-cluster - >old-1.tar'
step 'mkdir old-1 && tar -xf old-1.tar -C old-1'
check 'the copy of a stopped node has that write' grep lost <(vxc dump --data old-1)
equal 'the kernel has limited its memory' 2048Mi "$(limits_of vertx-cluster-vxcd-1-1)"
restore() {
    manual 'docker compose run --rm -T vxc snapshot verify - <backup.snap'
    manual 'docker compose down && docker volume rm vertx-cluster_data-1 vertx-cluster_data-2 vertx-cluster_data-3'
    manual 'sed -i.old /^VERTX_CLUSTER_CLUSTER_ID=/d .env'
    manual 'docker compose run --rm -T --entrypoint vxc vxcd-1 snapshot restore - --data /var/lib/vertx-cluster <backup.snap'
    manual 'docker compose up --wait'
}
restore
equal 'the restored cluster has the data and the user' w "$(shop map get m k)"
check 'and three voters' eventually has_voters
check 'and passes the check of an upgrade' eventually \
    docker compose run --rm vxc check --exclude versions --exclude disk_room --exclude disk_flushes

# ---- other user ids, on new volumes ----

for user in 12345:0 12345 12345:12345; do
    manual 'docker compose --profile tools down --volumes'
    sed "/^x-container:/a\  user: \"$user\"" ../tools/packaging/compose/compose.yaml >compose.yaml
    manual 'docker compose run --rm vxc cert init /etc/vertx-cluster/certs'
    restore
    check_confined vertx-cluster-vxcd-3-1 12345
    equal "$user: the cluster has the restored data" w "$(admin -n shop map get m k)"
    check "$user: it writes a backup" eventually has_backup
    equal "$user: other users can read no data or key, and replace no file" '' "$(
        find "$volumes"/vertx-cluster_*/_data -type d ! -perm /077 -prune -o -perm /022 ! -perm -1000 -ls -o \
            -type f -perm /077 ! -name '*.crt' -ls)"
done

equal 'nothing was OOM-killed' 0 "$(count_oom_kills)"
docker run --rm --memory 16m --memory-swap 16m debian:12-slim dd if=/dev/zero of=/dev/null bs=64M count=1
equal 'except a control that exceeds its limit' 1 "$(count_oom_kills)"
finish
