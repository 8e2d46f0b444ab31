#!/bin/bash
# The pods of the Helm chart, run from the unpacked image with their rendered commands, variables, volumes and probes.
# Each member has its own network namespace, and a new address after every start. chart.sh tests the Kubernetes side.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/helm.sh
. "$repository/tests/lib/helm.sh"
# shellcheck source=../../lib/image.sh
. "$repository/tests/lib/image.sh"
# shellcheck source=../../lib/pod_network.sh
. "$repository/tests/lib/pod_network.sh"

if [ "${PODS_INSIDE:-}" != yes ]; then
    install_helm # while there is a network
    rm -r "$work"
    PODS_INSIDE=yes exec unshare --net --mount "$0" "$@"
fi
here=$(cd "$(dirname "$0")" && pwd)
cd "$work" || exit
name=main-vertx-cluster
volumes=$work/volumes
create_pod_network

# ---- the kubelet ----

# render [OPTION…]: new values for the pods that start from now on.
render() {
    helm template "${release:-main}" "$chart" --kube-version 1.34.3 --namespace shop --values values.yaml "$@" \
        >manifests.yaml 2>helm.log || give_up 'the chart is rendered' "$(cat helm.log)"
}

# describe KIND[/COMPONENT] ORDINAL: writes KIND.json.
describe() {
    /usr/bin/python3 "$here/pods.py" manifests.yaml "$1" "$2" "$volumes" >"${1%/*}.json" || give_up "the $1 has a pod"
}

# start_pod NUMBER [DNS-NAME]: the last digit of NUMBER is its ordinal.
start_pod() {
    local run
    describe StatefulSet $(($1 % 10))
    connect "$1" "${2:-$(jq -r .dns StatefulSet.json)}"
    mapfile -t run < <(jq -r '.containers[0].run[]' StatefulSet.json)
    image_start "pod-$1" --network "/run/netns/pod$started" --volume "$work/hosts:/etc/hosts:ro" "${run[@]}"
}

# run_job COMPONENT
run_job() {
    local container run
    describe "Job/$1" 0
    for container in $(jq -r '(.initContainers[]?, .containers[]).name' Job.json); do
        mapfile -t run < <(jq -r --arg name "$container" \
            '(.initContainers[]?, .containers[]) | select(.name == $name).run[]' Job.json)
        image_run --volume "$work/hosts:/etc/hosts:ro" "${run[@]}" || return
    done
}

await_pods() {
    local pod kind
    for pod in "$@"; do
        for kind in startup liveness readiness; do
            wait_until "$hang_seconds" probe "$pod" "$kind" ||
                give_up "pod $pod passes its $kind probe" "$(tail pod-*.log)"
        done
        ok "pod $pod passes its probes"
    done
}

# ---- the clients ----

eventually() {
    check "$1" wait_until "$hang_seconds" "${@:2}"
}

fails() {
    ! "$@"
}

# As with kubectl exec.
admin() {
    image_exec pod-0 vxc --timeout "${hang_seconds}s" "$@"
}

application() {
    local endpoints
    endpoints=$(jq -r '.containers[0].env[] | select(.name == "VERTX_CLUSTER_ENDPOINTS").value' StatefulSet.json)
    vxc --timeout "${hang_seconds}s" -e "$endpoints" --tls "$volumes/Secret/$name-user-shop" "$@"
}

# scrape [CURL-OPTION…]: prints the HTTP status of /metrics.
scrape() {
    local server
    server=$(monitor_setting .serverName)
    curl --noproxy '*' -s -o metrics -w '%{http_code}' --cacert "$(monitor_file .ca.secret)" \
        --resolve "$server:7402:${address_of[1]}" "$@" "https://$server:7402/metrics"
}

monitor_setting() {
    jq -r ".monitor[0].tlsConfig | $1" StatefulSet.json
}

monitor_file() {
    echo "$volumes/Secret/$(monitor_setting "$1 | .name + \"/\" + .key")"
}

# has_voters COUNT: there are no other members, and each has the name of a pod as its address.
has_voters() {
    admin member list -o json >members.json && jq -e --argjson count "$1" '
        length == $count and all(.role == "primary" or .role == "backup") and
        all(.address | endswith(".shop.svc.cluster.local:7400"))' members.json
}

member_id() {
    admin member list -o json | jq -r --arg pod "$name-$1." '.[] | select(.address | startswith($pod)).id'
}

cluster_id() {
    admin status -o json | jq -r .cluster_id
}

# ---- the chart matches the programs ----

equal "the chart has the product's version" "appVersion: $image_version version: $image_version" \
    "$(helm show chart "$chart" 2>/dev/null | grep -E '^(appVersion|version):' | xargs)"
equal 'every key of the value config is an option of vxcd' '' "$(comm -23 \
    <(jq -r '.properties.config.properties | keys[]' "$chart/values.schema.json") \
    <(vxc config default | sed -n 's/^#\([a-z-]*\) =.*/\1/p' | sort))"

# ---- a new cluster ----

image_build
image_unpack
cat >values.yaml <<'VALUES'
image: {repository: vertx-cluster}
users: {shop: {grants: ["write:shop", 'read:a "b" #c\/d']}}
config: {election-timeout: 1s}
backup: {every: 1s, keep: 1000}
prometheus: {enabled: true}
VALUES
# These Secrets need an API server; chart_gitops.sh runs a node with the generated ones.
vxc -q cert init certs
mkdir -p "$volumes/Secret/$name-cluster"
openssl rand -hex 32 >"$volumes/Secret/$name-cluster/secret"
for pair in node:node admin:admin monitor:monitor.vxc.internal user-shop:shop; do
    vxc -q cert issue certs "${pair#*:}"
    cp -r "certs/${pair#*:}" "$volumes/Secret/$name-${pair%:*}"
done
render
start_pod 0
start_pod 1
eventually 'two of three pods wait' grep -q 'discovery waiting' pod-0.log
check 'they pass the startup probe' probe 0 startup
check 'and the liveness probe' probe 0 liveness
check 'but are not ready' fails probe 0 readiness
start_pod 2
await_pods 0 1 2
eventually 'they are three voters' has_voters 3

check 'the Job creates the users' run_job users
check 'with the grants as written' grep -F 'read:a \"b\" #c\\/d' <(admin user list -o json)
check 'the application writes' application -n shop map put m k v
check 'but not in another namespace' grep 'lacks write permission' <(application -n stock map put m k v 2>&1)
mdb_dump_has_the_namespace() {
    image_run_tool mdb_dump --volume "$volumes/data-1-$name-0:/data" -- -p -a /data/state >state.txt &&
        grep -q shop state.txt
}
eventually "mdb_dump reads a member's volume from a second container" mdb_dump_has_the_namespace
equal 'Prometheus can read the metrics' 200 \
    "$(scrape --cert "$(monitor_file .cert.secret)" --key "$(monitor_file .keySecret)")"
equal 'but not without its certificate' 401 "$(scrape)"

# ---- an upgrade that pins the cluster id, changes a grant and adds two members ----

id=$(cluster_id)
pinned=(--set-string "clusterId=$id" --set 'users.shop.grants={write:shop,write:stock}')
render "${pinned[@]}" --set replicas=5
start_pod 3
start_pod 4
await_pods 3 4
for pod in 2 1 0; do
    check "pod $pod stops cleanly" image_stop "pod-$pod"
    check 'the application writes meanwhile' application -n shop counter add restarts 1
    start_pod "$pod"
    await_pods "$pod"
done
eventually 'there are five voters' has_voters 5
equal 'the cluster id is pinned' "$id true" "$(admin status -o json | jq -r '"\(.cluster_id) \(.cluster_id_pinned)"')"
check 'the Job runs again' run_job users
check 'and has changed the grants' application -n stock map put m k v

is_or_becomes_primary() { # MEMBER; a transfer to the primary is an error
    [ "$(admin status -o json | jq .primary_id)" = "$1" ] || admin member transfer "$1"
}
eventually 'a pod that is to be removed is the primary' is_or_becomes_primary "$(member_id 4)"
check 'the primary role moves to the first pod' admin member transfer "$(member_id 0)"
for pod in 4 3; do
    check "the member of pod $pod is removed" admin member remove "$(member_id "$pod")"
done
image_stop pod-4
image_stop pod-3
render "${pinned[@]}"
for pod in 2 1 0; do
    image_stop "pod-$pod"
    start_pod "$pod"
    await_pods "$pod"
done
eventually 'three voters remain' has_voters 3

# ---- a pod loses its volume ----

lost=$(member_id 2)
image_stop pod-2 KILL
rm -r "$volumes/data-1-$name-2"
start_pod 2
wait_until "$hang_seconds" grep -q "discovery waiting.*member remove $lost" pod-2.log ||
    give_up 'a pod without its data names the member to remove' "$(tail pod-*.log)"
check 'the member that a pod without its data names is removed' admin member remove "$lost"
await_pods 2
eventually 'the pod is a voter again' has_voters 3
eventually 'the cluster is healthy' admin check --exclude disk_room --exclude disk_flushes

# ---- backup and restore ----

# Sets `backup` to a scheduled backup that has the application's last write.
find_backup() {
    backup=$(find "$volumes"/backups-1-* -name '*.snap' -printf '%f\t%p\n' | sort | tail -n 1 | cut -f 2)
    vxc -n shop map export m --snapshot "$backup" | grep last
}

# restore SOURCE GENERATION VALUES: sets `id`.
restore() {
    render --set "storage.generation=$2,$3"
    run_job restore >restore.json 2>restore.log || give_up "the Job restores $1" "$(cat restore.log)"
    id=$(tail -n 1 restore.json | jq -r .cluster_id)
    check "the Job restores $1" grep last <(vxc dump --data "$volumes/data-$2-$name-0")
}

application -n shop map put m k last
eventually 'a scheduled backup has the last write' find_backup
check 'a snapshot is saved through kubectl exec' eval 'admin snapshot save - >saved.snap'
source_claim=restore.claim=$(basename "${backup%/*}")
for source in "$source_claim,restore.file=${backup##*/}" "restore.dataClaim=data-1-$name-1"; do
    render --set "storage.generation=2,$source"
    check "${source%%=*} is checked while the members run" run_job restore-check
done
render --set "storage.generation=2,$source_claim,restore.file=typo.snap"
check 'a mistyped file fails the check' fails run_job restore-check
for pod in 0 1 2; do image_stop "pod-$pod" KILL; done

restore 'standard input' 2 restore.file=- <saved.snap
restore "a survivor's data" 3 "restore.dataClaim=data-1-$name-1"
restore 'a scheduled backup' 4 "$source_claim,restore.file=${backup##*/}"
check 'and refuses to overwrite the result' fails run_job restore

family=6
render --set storage.generation=4 --set-string "clusterId=$id"
for pod in 2 1 0; do start_pod "$pod"; done
await_pods 0 1 2
eventually 'the restored cluster has three voters, on IPv6' has_voters 3
equal 'and the id that the Job printed' "$id" "$(cluster_id)"
equal 'the application reads its data' last "$(application -n shop map get m k)"

# ---- a standby site ----

cat >west.yaml <<VALUES
site: west
standby: true
replicas: 2
expect: 3
discover: [$name-0.$name.shop.svc.cluster.local, west-vertx-cluster-0.west.example, west-vertx-cluster-1.west.example]
advertise: \$(POD_NAME).west.example:7400
clusterId: "$id"
clusterSecret: $name-cluster
tls: {node: {secret: $name-node}, admin: {secret: $name-admin}}
prometheus: {enabled: false}
config: {log-retention: 1G}
VALUES
has_standbys() {
    admin member list -o json | jq -e 'map(select(.role == "standby" and .site == "west").address) | sort ==
        ["west-vertx-cluster-0.west.example:7400", "west-vertx-cluster-1.west.example:7400"]'
}
release=west render --values west.yaml --set 'replicas=1,expect=1,discover={alone.example},advertise=alone.example:7400'
start_pod 20 alone.example
eventually 'a standby site that finds no member creates no cluster' grep -q 'discovery waiting.*cluster.id' pod-20.log
image_stop pod-20
release=west render --values west.yaml
for pod in 0 1; do start_pod "1$pod" "west-vertx-cluster-$pod.west.example"; done
await_pods 10 11
eventually 'otherwise its pods join as standbys, with their external addresses' has_standbys
finish
