#!/bin/bash
# The pods and Jobs of the Helm chart, run by Podman with their rendered commands, volumes, limits and probes.
# chart.sh tests the Kubernetes side.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/helm.sh
. "$repository/tests/lib/helm.sh"
# shellcheck source=../../lib/control_plane.sh
. "$repository/tests/lib/control_plane.sh"
# shellcheck source=../../lib/engine.sh
. "$repository/tests/lib/engine.sh"
# shellcheck source=../../lib/kubelet.sh
. "$repository/tests/lib/kubelet.sh"

install_helm
install_control_plane
engine_start
name=main-vertx-cluster

# render [OPTION…]: new values for the pods that start from now on.
render() {
    helm template "${release:-main}" "$chart" --kube-version 1.34.3 --namespace shop --values values.yaml "$@" \
        >manifests.yaml 2>helm.log || give_up 'the chart is rendered' "$(cat helm.log)"
}

await_pods() {
    local pod kind
    for pod in "$@"; do
        for kind in liveness readiness; do
            wait_until "$hang_seconds" probe "$pod" "$kind" ||
                give_up "pod $pod passes its $kind probe" "$(recent_logs)"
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
    podman exec pod-0 vxc --timeout "${hang_seconds}s" "$@"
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

load_image
cat >values.yaml <<'VALUES'
image: {repository: vertx-cluster}
users: {shop: {grants: ["write:shop", 'read:a "b" #c\/d']}}
config: {election-timeout: 1s}
backup: {every: 1s, keep: 1000}
prometheus: {enabled: true}
VALUES
render

# The Job creates the Secrets on an API server, which listens on the test's loopback interface.
step 'start_control_plane && use_namespace shop'
kubectl create --dry-run=client -o json -f manifests.yaml 2>/dev/null |
    jq 'select(.kind | test("^(ServiceAccount|Role)"))' | quiet kubectl create -f -
mkdir account && cp api/apiserver.crt account/ca.crt && kubectl create token "$name-secrets" >account/token
chmod -R a+rX account
network=host check 'the Job creates the Secrets' run_job secrets --env KUBERNETES_SERVICE_HOST=127.0.0.1 \
    --env "KUBERNETES_SERVICE_PORT=$(sed -n 's/.*server:.*://p' "$KUBECONFIG")" \
    --volume ./account:/var/run/secrets/kubernetes.io/serviceaccount:ro
kubectl get secrets -o json | jq -r '.items[] | "---", tojson' >>manifests.yaml

use_network 4
start_pod 0
start_pod 1
eventually 'two of three pods wait' has_logged pod-0 'discovery waiting'
check 'they pass the liveness probe' probe 0 liveness
check 'but are not ready' fails probe 0 readiness
start_pod 2
await_pods 0 1 2
eventually 'they are three voters' has_voters 3
check_confined pod-0 7400

check 'the Job creates the users' run_job users
check 'with the grants as written' grep -F 'read:a \"b\" #c\\/d' <(admin user list -o json)
check 'the application writes' application -n shop map put m k v
check 'but not in another namespace' grep 'lacks write permission' <(application -n stock map put m k v 2>&1)
load_debian
step "printf 'FROM debian:12-slim\nRUN apt-get update && apt-get install -y lmdb-utils\n' | docker build -t lmdb-utils -"
mdb_dump_has_the_namespace() {
    podman run --rm --user 7400:7400 -v "$volumes/data-1-$name-0:/data" lmdb-utils mdb_dump -p -a /data/state >state.txt &&
        grep -q shop state.txt
}
eventually "mdb_dump reads a member's volume from a second container" mdb_dump_has_the_namespace
equal 'Prometheus can read the metrics' 200 \
    "$(scrape --cert "$(monitor_file .cert.secret)" --key "$(monitor_file .keySecret)")"
equal 'but not without its certificate' 401 "$(scrape)"

# ---- an upgrade that pins the cluster id, changes a grant, limits the CPU and adds two members ----

id=$(cluster_id)
pinned=(--set-string "clusterId=$id" --set 'users.shop.grants={write:shop,write:stock}' --set resources.limits.cpu=500m)
render "${pinned[@]}" --set replicas=5
start_pod 3
start_pod 4
await_pods 3 4
for pod in 2 1 0; do
    check "the hook of pod $pod lets it stop" pre_stop "$pod"
    check "pod $pod stops cleanly" stop_container "pod-$pod"
    equal 'the kernel has limited its memory' 1024Mi "$(limits_of "pod-$pod")"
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
    check "the member of pod $pod is removed" admin member remove "$(member_id "$pod")" --yes
done
stop_container pod-4
stop_container pod-3
equal 'the kernel has limited their memory and CPU' '1024Mi 500m' "$(limits_of pod-3)"
render "${pinned[@]}"
for pod in 2 1 0; do
    stop_container "pod-$pod"
    start_pod "$pod"
    await_pods "$pod"
done
eventually 'three voters remain' has_voters 3

# ---- a pod is deleted beside a failed one ----

step 'podman kill pod-0'
pre_stop 2 &
hook=$!
eventually 'its hook waits' hook_waits 2
check 'the application writes meanwhile' application -n shop counter add restarts 1
check 'and the hook is still waiting' fails process_has_exited "$hook"
start_pod 0
check 'until the failed pod is back' wait "$hook"
stop_container pod-2
check 'the application writes with that one' application -n shop counter add restarts 1
start_pod 2
await_pods 0 1 2

# ---- a pod loses its volume ----

lost=$(member_id 2)
step 'podman kill pod-2'
rm -r "$volumes/data-1-$name-2"
start_pod 2
wait_until "$hang_seconds" has_logged pod-2 "discovery waiting.*member remove $lost" ||
    give_up 'a pod without its data names the member to remove' "$(recent_logs)"
check 'the member that a pod without its data names is removed' admin member remove "$lost" --yes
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
step 'podman kill pod-0'
pre_stop 1 &
hook=$!
check 'when a restore deletes all pods, no hook waits for a failed one' eval "pre_stop 2 && wait $hook"
step 'podman kill pod-2'
eventually 'without a quorum, no pod is ready' fails probe 1 readiness
step 'podman kill pod-1'

restore 'standard input' 2 restore.file=- < <(
    wait_until "$hang_seconds" quiet podman exec job-restore vxc version
    check_confined job-restore 7400 >confined.txt
    cat saved.snap
)
equal 'it was confined like a member' ok "$(sed 's,^ok .*,ok,' confined.txt)"
restore "a survivor's data" 3 "restore.dataClaim=data-1-$name-1"
restore 'a scheduled backup' 4 "$source_claim,restore.file=${backup##*/}"
check 'and refuses to overwrite the result' fails run_job restore
equal "the kernel has limited each Job's memory" '128Mi 64Mi 1024Mi 1024Mi' \
    "$(for job in secrets users restore-check restore; do limits_of "job-$job"; done | xargs)"

use_network 6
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
eventually 'a standby site that finds no member creates no cluster' has_logged pod-20 'discovery waiting.*cluster.id'
stop_container pod-20
release=west render --values west.yaml
for pod in 0 1; do start_pod "1$pod" "west-vertx-cluster-$pod.west.example"; done
await_pods 10 11
eventually 'otherwise its pods join as standbys, with their external addresses' has_standbys
check "a standby's hook lets it stop" pre_stop 11
equal 'nothing was OOM-killed' 0 "$(count_oom_kills)"
finish
