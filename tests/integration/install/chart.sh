#!/bin/bash
# The Helm chart on a real Kubernetes control plane (API server, controllers and scheduler), in namespaces that enforce
# the Pod Security level "restricted". There is no kubelet, so no container runs; pods.sh runs them.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/helm.sh
. "$repository/tests/lib/helm.sh"
# shellcheck source=../../lib/control_plane.sh
. "$repository/tests/lib/control_plane.sh"
# shellcheck source=../../lib/chart.sh
. "$repository/tests/lib/chart.sh"
here=$(cd "$(dirname "$0")" && pwd)

from_pypi() {
    python3 -m venv "$1" && "$1/bin/pip" install --quiet "${@:2}"
}

install_control_plane
install_helm
install_once models from_pypi cloudcoil-models-prometheus-operator==0.80.1.0 cloudcoil==0.6.0 pydantic==2.14.4
cd "$work" || exit

start_control_plane >start.log 2>&1 || give_up 'the control plane starts' "$(tail start.log kube-apiserver.log)"

# set_phase POD PHASE: as a kubelet would.
set_phase() {
    quiet kubectl patch "$1" --subresource status -p "{\"status\": {\"phase\": \"$2\"}}"
}

# bind_claim CLAIM: gives a claim of the namespace "main" a volume.
bind_claim() {
    kubectl create -f - <<VOLUME
{apiVersion: v1, kind: PersistentVolume, metadata: {name: $1}, spec: {claimRef: {namespace: main, name: $1},
 capacity: {storage: 20Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /unused}}}
VOLUME
    kubectl wait "pvc/$1" --for 'jsonpath={.status.phase}=Bound' --timeout "${hang_seconds}s"
} >/dev/null

# ---- values ----

use_namespace values
check 'helm lint accepts the chart' helm lint --strict "$chart" --set image.repository=vertx-cluster
rejected 'the image repository is required' 'image.repository is not set' helm install a "$chart"
while read -r setting text; do
    rejected "$setting is rejected" "$text" deploy a --set "$setting"
done <<'CASES'
replica=3 replica
replicas=2 replicas
backup.keeps=3 keeps
backup.every=3600 every
storage.size=20 size
image.repository=registry.example/vertx-cluster:1 repository
clusterId=abc clusterId
config.election_timeout=1s election_timeout
config.require-auth=false require-auth
resources.limits.memory=null memory
resources.limits.memory=512m memory
users.shop.grant={write:shop} grant
users.shop.grants={shop} grants
users.Shop.grants={write:shop} Shop
users.a.grants={monitor},users.a.certificate=admin.vxc.internal occurs twice
tls.node.secret=mine set all or none
tls.node.secret=mine,tls.admin.secret=mine,prometheus.enabled=true set all or none
restore.file=a.snap set both
restore.claim=a set both
restore.dataClaim=a,restore.file=- choose one source
enabled=false condition: vertx-cluster.enabled
site=-west site
expect=2 expect
expect=5 list the other sites
discover={https://a} discover
advertise=west.example.org:7400 its own address
advertise=$(POD_NAME).example.org advertise
config.log-retention=much log-retention
CASES

standby=(site=west 'discover={east.example.org,west.example.org}' clusterId=abcdef78901234567890123456789012
    clusterSecret=east tls.node.secret=east-node)
for missing in "${!standby[@]}"; do
    options=(--set standby=true --set tls.admin.secret=east-admin)
    for i in "${!standby[@]}"; do
        [ "$i" = "$missing" ] || options+=(--set "${standby[i]}")
    done
    rejected "a standby site needs ${standby[missing]%%=*}" "needs the value ${standby[missing]%%=*}" \
        deploy a "${options[@]}"
done

cat >all.yaml <<'VALUES'
image: {tag: "1", pullSecrets: [registry]}
replicas: 7
clusterId: "12345678901234567890123456789012"
config: {election-timeout: 1s, memory: 1000000, log-retention: 16G}
users: {shop: {grants: ["write:shop", "read:a b"]}, web: {grants: ["read:"], certificate: "spiffe://example/web"}}
clusterSecret: my-secret
tls: {node: {secret: my-node, name: vxc.example.com}, admin: {secret: my-admin, name: ops.example.com}}
storage: {class: fast}
backup: {sharedClaim: shared}
antiAffinity: preferred
nodeSelector: {disk: ssd}
tolerations: [{key: dedicated, operator: Exists}]
priorityClassName: system-cluster-critical
podAnnotations: {example.com/note: "true"}
podLabels: {team: "1", app.kubernetes.io/component: other}
podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
host: 0.0.0.0
site: west
standby: true
discover: [east.example.org, "west.example.org:7400", "[fd00::1]:7400"]
expect: 3
advertise: $(POD_NAME).west.example.org:7400
VALUES
validate() {
    kubectl create --dry-run=server --validate=strict -f -
}
for options in '--set backup.enabled=false' '-f all.yaml' '--set restore.file=-' '--set restore.dataClaim=a' \
    '--set restore.file=a.snap,restore.claim=a'; do
    # shellcheck disable=SC2086 # two words
    check "strict validation accepts $options" validate < <(render a $options)
done
rejected 'and rejects a misspelled field' 'unknown field' validate < <(render a | sed s/readinessProbe/readyProbe/)
check 'a release with all values is installed' deploy all -f all.yaml
eventually 'its members are admitted' has_pods all member 7
equal 'with existing Secrets, it generates none' '' "$(kubectl get secrets -l app.kubernetes.io/instance=all -o name)"

helm package "$chart" >/dev/null 2>&1
check 'the packaged chart contains the alert rules' \
    cmp "$repository/tools/packaging/monitoring/alerts.yml" <(tar -xOzf vertx-cluster-*.tgz vertx-cluster/alerts.yml)
render a --namespace shop --set prometheus.enabled=true,prometheus.labels.release=main >prometheus.yaml
check "the Prometheus resources match the operator's schemas" \
    python3 "$here/chart_prometheus.py" prometheus.yaml "$here/../node/alerts_test.yml" shop/a-vertx-cluster
check 'their alerts fire for this release and not for another' promtool test rules own_job.yml other_job.yml

# ---- sizes ----

# Prints the memory limit, the state quota and the size of the data volume.
sizes() {
    kubectl get statefulset sized-vertx-cluster -o json | jq -r '.spec | [(.template.spec.containers[0] |
        .resources.limits.memory, (.args[] | select(startswith("--state-quota=")) | ltrimstr("--state-quota="))),
        .volumeClaimTemplates[0].spec.resources.requests.storage] | join(" ")'
}
advised=$(awk -F ' *[|] *' '/^[|].*Helm chart/ { print $3, $4, $5 }' "$repository/docs/operators/tuning.md")
quiet deploy sized
equal 'the default memory, quota and volume are those of the sizing page' "$advised" "$(sizes)"
keep_min() { kubectl get statefulset sized-vertx-cluster -o json | grep -oP -- '"--backup-keep-min=\K[0-9]+'; }
equal 'a new release thins out its backups' 2 "$(keep_min)"
read -r _ quota _ <<<"$advised"
volume=$(kubectl get statefulset sized-vertx-cluster -o json |
    jq -r '.spec.volumeClaimTemplates[1].spec.resources.requests.storage')
check 'those that stay and a new one fit the volume, each a quarter larger than the quota' \
    [ $((($(keep_min) + 1) * ${quota%G} * 5 / 4)) -lt "${volume%Gi}" ]
eventually 'the members have claims' has_pods sized member 3
quiet kubectl delete statefulset sized-vertx-cluster --cascade=orphan
quiet deploy sized
equal 'an upgrade keeps the quota' "$advised" "$(sizes)"
quiet deploy sized --set config.state-quota=3G,backup.keepMin=3
equal 'the thinning can be set' 3 "$(keep_min)"
equal 'a configured quota replaces it' '1Gi 3G 20Gi' "$(sizes)"
quiet kubectl annotate service sized-vertx-cluster vertx-cluster/default-quota- # as in release 0.3.0
check 'an upgrade of a release without the default quota advises one' \
    grep 'Set config.state-quota' <(deploy sized --reset-values 2>&1)
equal 'and does not impose it' '1Gi 20Gi' "$(sizes)"
quiet helm uninstall sized
quiet deploy sized
equal 'nor does a reinstallation on its volumes' '1Gi 20Gi' "$(sizes)"
equal 'without an API server, the defaults have the quota' 1 "$(render a | grep -c -e --state-quota)"
for setting in storage.size=100Gi resources.limits.memory=8Gi; do
    equal "and $setting has none" 0 "$(render a --set $setting | grep -c -e --state-quota)"
done
equal 'backup.keepMin=0 disables the thinning' 1 \
    "$(render a --set backup.keepMin=0 | grep -c -e --backup-keep-min=0)"

# ---- as a dependency ----

mkdir -p shop/charts
cp vertx-cluster-*.tgz shop/charts
cat >shop/Chart.yaml <<'CHART'
apiVersion: v2
name: shop
version: 1.0.0
dependencies:
- {name: vertx-cluster, version: ">=0.0.0", condition: vertx-cluster.enabled}
- {name: vertx-cluster, version: ">=0.0.0", alias: lock_Service, condition: lock_Service.enabled}
CHART
cat >shop/values.yaml <<'VALUES'
global: {team: shop}
vertx-cluster: &cluster {enabled: true, image: {repository: vertx-cluster}}
lock_Service: *cluster
VALUES
check 'a parent chart installs it twice, once with an alias' helm install shop ./shop
eventually 'as two clusters' has_pods shop member 6
check 'which are also valid without an API server' validate < <(helm template other ./shop --kube-version 1.34.3)
check 'one is disabled' helm upgrade shop ./shop --set lock_Service.enabled=false
eventually 'and the other remains' has_pods shop member 3

# ---- install, upgrade, uninstall ----

use_namespace main
shop=(--set 'users.shop.grants={write:shop}')
check 'the chart is installed' deploy vertx-cluster "${shop[@]}"
eventually 'the members are admitted' has_pods vertx-cluster member 3
eventually 'the users Job is admitted' has_pods vertx-cluster users 1
equal "a pod's DNS name is the one that it advertises" vertx-cluster-2.vertx-cluster \
    "$(kubectl get pod vertx-cluster-2 -o 'jsonpath={.spec.hostname}.{.spec.subdomain}')"
echo '{"volumeMounts": [{"name": "data-1", "mountPath": "/data"}]}' >mount.json
check "the manual's container for mdb_dump is admitted" \
    kubectl debug vertx-cluster-0 -c lmdb --image registry.example/lmdb-utils --profile restricted --custom mount.json -- sleep infinity
equal 'with the data volume' data-1 \
    "$(kubectl get pod vertx-cluster-0 -o 'jsonpath={.spec.ephemeralContainers[0].volumeMounts[0].name}')"
has_violation() {
    kubectl get events --field-selector involvedObject.name=root-vertx-cluster | grep 'violates PodSecurity "restricted'
}
quiet deploy root --set podSecurityContext.runAsNonRoot=false
eventually 'pods that may run as root are rejected' has_violation
check 'and do not exist' has_pods root member 0

installed=$(secrets)
equal 'five Secrets are generated' 5 "$(wc -l <<<"$installed")"
check 'an upgrade changes the image and a grant' \
    deploy vertx-cluster --set 'image.tag=next,users.shop.grants={read:shop}'
equal 'and no Secret' "$installed" "$(secrets)"
check 'the upgrade is rolled back' helm rollback vertx-cluster 1
check 'an upgrade without the user warns that it keeps its access' \
    grep 'WARNING: user shop' <(deploy vertx-cluster 2>&1)
check 'the release is uninstalled' helm uninstall vertx-cluster
eventually 'its pods are deleted' has_pods vertx-cluster member 0
equal 'its volume claims remain' 6 "$(kubectl get pvc -l app.kubernetes.io/instance=vertx-cluster -o name | wc -l)"
bind_claim data-1-vertx-cluster-2
rejected 'a reinstallation with fewer members is rejected' 'would stop the member' deploy vertx-cluster --set replicas=1
check 'it is reinstalled' deploy vertx-cluster "${shop[@]}"
equal 'with the same Secrets' "$installed" "$(secrets)"

long=a-release-name-with-the-53-characters-that-helm-has-
for release in "${long}1" "${long}2" 1.starts-with-a-digit; do
    check "the release $release shares the namespace" deploy "$release" "${shop[@]}"
    eventually 'its members are admitted' has_pods "$release" member 3
    eventually 'and its Job' has_pods "$release" users 1
done
equal 'a Service selects only the members of its release' 3 "$(kubectl get pods -o name -l "$(kubectl get service \
    vertx-cluster -o json | jq -r '.spec.selector | to_entries | map("\(.key)=\(.value)") | join(",")')" | wc -l)"

# ---- scale ----

check 'the cluster is scaled up' deploy vertx-cluster "${shop[@]}" --set replicas=7
eventually 'to seven pods' has_pods vertx-cluster member 7
bind_claim data-1-vertx-cluster-3
check 'pods that never had a volume can be dropped' deploy vertx-cluster "${shop[@]}" --set replicas=5
rejected 'otherwise, scaling down is rejected' 'first remove the member' deploy vertx-cluster "${shop[@]}"
quiet kubectl delete pvc --wait=false data-1-vertx-cluster-{3,4}
check 'until the claims are deleted' deploy vertx-cluster "${shop[@]}"
eventually 'three pods remain' has_pods vertx-cluster member 3

rejected 'Kubernetes rejects a new volume size' Forbidden deploy vertx-cluster "${shop[@]}" --set storage.size=30Gi
pod=$(kubectl get pod vertx-cluster-0 -o 'jsonpath={.metadata.uid}')
quiet kubectl delete statefulset vertx-cluster --cascade=orphan
check 'until the StatefulSet is deleted' deploy vertx-cluster "${shop[@]}" --set storage.size=30Gi
equal 'which leaves its pods' "$pod" "$(kubectl get pod vertx-cluster-0 -o 'jsonpath={.metadata.uid}')"
shop+=(--set storage.size=30Gi)

# ---- rotate the CA ----

save_secret vertx-cluster-user-shop first
rejected 'replacing the CA in one step is rejected' 'one step at a time' \
    deploy vertx-cluster --set 'tls.authorities={b}'
rejected 'and in two steps' 'one step at a time' deploy vertx-cluster --set 'tls.authorities={b,a}'
for authorities in a,b b,a b; do
    save_secret vertx-cluster-user-shop before
    check "tls.authorities becomes $authorities" \
        deploy vertx-cluster "${shop[@]}" --set "tls.authorities={$authorities}"
    save_secret vertx-cluster-node node
    check "the nodes and an application with the previous step's files trust each other" trust_each_other node before
done
rejected 'the first certificate is no longer trusted' 'verification failed' \
    openssl verify -CAfile node/ca.crt first/tls.crt
rejected 'an upgrade that forgets the new CA is rejected' 'one step at a time' deploy vertx-cluster
quiet kubectl delete secret vertx-cluster-user-shop
check "a user's deleted Secret is issued again" deploy vertx-cluster --reuse-values
save_secret vertx-cluster-user-shop reissued
check 'by the same CA' trust_each_other node reissued
rejected 'with a new key' differ cmp before/tls.key reissued/tls.key

quiet kubectl delete secret vertx-cluster-ca-b
rejected 'a lost CA is not replaced unnoticed' 'do not trust each other' deploy vertx-cluster --reuse-values
quiet kubectl delete secret vertx-cluster-node
check "but after the nodes' Secret is deleted" deploy vertx-cluster --reuse-values
save_secret vertx-cluster-node node
save_secret vertx-cluster-user-shop reissued
check 'with all certificates' trust_each_other node reissued

kubectl patch secret vertx-cluster-cluster \
    -p '{"stringData": {"secret": "a new cluster secret", "secret.other": "the old one"}}' >/dev/null
rotated=$(secrets)
check 'an upgrade follows a change of the cluster secret' deploy vertx-cluster --reuse-values
equal 'and keeps it' "$rotated" "$(secrets)"

# ---- restore ----

restore=(--reuse-values --set 'restore.claim=backups-1-vertx-cluster-1,restore.file=a.snap')
rejected 'a restore over existing volumes is rejected' 'raise storage.generation' deploy vertx-cluster "${restore[@]}"
restore+=(--set storage.generation=2)
members=$(uid statefulset/vertx-cluster)
rejected 'a mistyped claim is rejected' 'backups-1-typo, which does not exist' \
    deploy vertx-cluster "${restore[@]}" --set restore.claim=backups-1-typo
rejected 'also for a survivor' 'data-1-typo, which does not exist' \
    deploy vertx-cluster --reuse-values --set storage.generation=2,restore.dataClaim=data-1-typo

# restore_with_check PHASE [OPTION…]: upgrades, and reports that the pod that checks the source has ended in PHASE.
restore_with_check() {
    local upgrade pending=(--field-selector status.phase=Pending)
    deploy vertx-cluster "${restore[@]}" --timeout "${hang_seconds}s" "${@:2}" &
    upgrade=$!
    wait_until "$hang_seconds" has_pods vertx-cluster restore-check 1 "${pending[@]}" &&
        set_phase "$(kubectl get pods -o name -l app.kubernetes.io/component=restore-check "${pending[@]}")" "$1"
    wait "$upgrade"
}
set_phase pod/vertx-cluster-1 Running
rejected 'a source that fails its check stops the upgrade' vertx-cluster-check- \
    restore_with_check Failed --set restore.file=typo.snap
equal 'and the StatefulSet remains' "$members" "$(uid statefulset/vertx-cluster)"
check 'a restore into new volumes starts' restore_with_check Succeeded
check 'the notes name its Job' kubectl get "$(helm get notes vertx-cluster | grep -o 'job/.*')"
eventually 'the members stop' has_pods vertx-cluster member 0
eventually 'the Job is admitted' has_pods vertx-cluster restore 1
check 'it is repeated with another source' \
    deploy vertx-cluster --reuse-values --set restore.claim=,restore.file=,restore.dataClaim=data-1-vertx-cluster-2
has_init_container() {
    kubectl get pods -o 'jsonpath={.items[*].spec.initContainers[*].name}' | grep save
}
eventually 'that Job is admitted too' has_init_container
claim=$(kubectl get pvc data-2-vertx-cluster-0 -o 'jsonpath={.metadata.uid}')
check 'the restore is finished' \
    deploy vertx-cluster --reuse-values --set restore.dataClaim= --set-string clusterId=12345678901234567890123456789012
eventually 'the members return' has_pods vertx-cluster member 3
mounted=$(kubectl get pod vertx-cluster-0 -o 'jsonpath={.spec.volumes[?(@.name=="data-2")].*.claimName}')
equal 'the first has the restored volume' "$claim" "$(kubectl get pvc "$mounted" -o 'jsonpath={.metadata.uid}')"
check 'the old volumes remain' kubectl get pvc {data,backups}-1-vertx-cluster-{0,1,2}

# ---- anti-affinity and the disruption budget ----

is_unschedulable() {
    kubectl get pods -o 'jsonpath={.items[*].status.conditions[*].message}' | grep "2 node(s) didn't match pod anti-aff"
}

use_namespace placement
for i in 0 1 2; do add_volume "volume-$i" local; done
add_node one
add_node two
quiet deploy vertx-cluster --set storage.class=local,backup.enabled=false
eventually 'two Kubernetes nodes cannot hold three members' is_unschedulable
add_node three
eventually 'three can' has_pods vertx-cluster member 3 --field-selector spec.nodeName!=
for i in 0 1 2; do set_ready "vertx-cluster-$i" True; done
eventually 'one member can be evicted' evict placement vertx-cluster-0
rejected 'a second one cannot' 'disruption budget' evict placement vertx-cluster-1
finish
