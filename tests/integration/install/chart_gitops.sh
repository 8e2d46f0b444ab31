#!/bin/bash
# The Helm chart through `helm template | kubectl apply`, and upgrades from the released chart, on a real Kubernetes
# control plane. There is no kubelet: the Job that creates the Secrets runs here, with its service account's token.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/helm.sh
. "$repository/tests/lib/helm.sh"
# shellcheck source=../../lib/control_plane.sh
. "$repository/tests/lib/control_plane.sh"
# shellcheck source=../../lib/chart.sh
. "$repository/tests/lib/chart.sh"

install_control_plane
install_helm
cd "$work" || exit
git -C "$repository" archive "$(releases | cut -d ' ' -f 1)" tools/packaging | tar -x ||
    give_up 'the released chart is in the git history'
released=$work/tools/packaging/helm/vertx-cluster
start_control_plane >start.log 2>&1 || give_up 'the control plane starts' "$(tail start.log kube-apiserver.log)"
api_port=$(kubectl config view -o 'jsonpath={.clusters[0].cluster.server}' | sed 's/.*://')
mkdir account
cp api/apiserver.crt account/ca.crt

# ---- helpers ----

enter() {
    namespace=$1
    use_namespace "$1"
}

# apply [OPTION…]: the release vertx-cluster, with values.yaml.
apply() {
    render vertx-cluster --namespace "$namespace" --values values.yaml "$@" >manifests.yaml &&
        kubectl apply -f manifests.yaml "${prune[@]}"
}
prune=()

provision() {
    KUBERNETES_SERVICE_HOST=${api_host:-127.0.0.1} KUBERNETES_SERVICE_PORT=$api_port vxc cert provision "$@"
}

# Runs the command of the Job that was applied last, and sets `plan`.
run_job() {
    local command
    kubectl get job "$(kubectl get service vertx-cluster -o json |
        jq -r '.metadata.annotations["vertx-cluster/secrets-job"]')" -o json | jq .spec.template.spec >pod.json
    jq -e .automountServiceAccountToken pod.json >/dev/null || return
    kubectl create token "$(jq -r .serviceAccountName pod.json)" >account/token
    mapfile -t command < <(jq -r '.containers[0] | .command[], .args[]' pod.json)
    [ "${command[*]:0:4}" = 'vxc cert provision /var/run/secrets/kubernetes.io/serviceaccount' ] || return
    plan=${command[4]}
    provision account "$plan"
}

sync() {
    apply "$@" && run_job
}

# works USER: a node with the release's Secrets accepts the administrator, and that user's certificate.
works() {
    local port node status=0 secret
    for secret in cluster node admin "user-$1"; do save_secret "vertx-cluster-$secret" "files/$secret"; done
    chmod 600 files/cluster/secret files/*/tls.key
    port=$(free_port)
    vxcd --data "data-$port" --port "$port" --tls files/node --secret-file files/cluster/secret --require-auth &
    node=$!
    local client=(vxc --timeout "${hang_seconds}s" -e "127.0.0.1:$port")
    "${client[@]}" --tls files/admin user add "$1" --certificate "$1" --grant write:shop &&
        "${client[@]}" --tls "files/user-$1" -n shop map put m k v || status=1
    kill "$node"
    wait "$node"
    return "$status"
}

versions() {
    kubectl get secrets -o 'jsonpath={.items[*].metadata.resourceVersion}'
}

echo 'users: {shop: {grants: ["write:shop"]}}' >values.yaml

# ---- the Secrets are created once ----

enter gitops
equal 'rendering is deterministic' "$(render a --values values.yaml)" "$(render a --values values.yaml)"
check 'the chart is applied' sync
eventually 'the Job is admitted' has_pods vertx-cluster secrets 1
installed=$(secrets) written=$(versions)
equal 'five Secrets are created' 5 "$(wc -l <<<"$installed")"
check 'a node and its clients work with them' works shop
check 'it is applied again' sync
equal 'which writes no Secret' "$written" "$(versions)"
equal 'Argo CD may not prune them' 5 "$(kubectl get secrets -o json |
    jq '[.items[].metadata.annotations["argocd.argoproj.io/sync-options"] | select(test("Prune=false"))] | length')"
check 'the manifests are deleted' kubectl delete -f manifests.yaml
check 'and applied again' sync
equal 'with the same Secrets' "$installed" "$(secrets)"

quiet kubectl create secret generic unrelated
account=--as=system:serviceaccount:gitops:vertx-cluster-secrets
rejected 'the Job cannot read other Secrets' forbidden kubectl "$account" get secret unrelated
rejected 'or delete its own' forbidden kubectl "$account" delete secret vertx-cluster-node
rejected 'a missing permission is reported' 'cannot read the Secret unrelated' \
    provision account "${plan/vertx-cluster-cluster/unrelated}"
rejected 'so is an invalid name' 'not a Kubernetes name' provision account "${plan/vertx-cluster-cluster/../pods}"
rejected 'a truncated plan' 'invalid plan' provision account "${plan:0:40}"
rejected 'a missing token' 'cannot read the service account token' provision files "$plan"
cp account/token files/node
rejected 'an API server with another CA' 'not trusted' provision files/node "$plan"
api_host=127.1 rejected 'or another name' 'is not valid for' provision account "$plan"

# `vxc cert issue` would give this user the name client.vxc.internal.
check 'a user is added' sync --set 'users.client.grants={write:shop}'
check 'and gets a certificate for its own name' works client
check 'the user is dropped from the values' sync
quiet kubectl delete secret vertx-cluster-user-client
equal 'no other Secret has changed' "$installed" "$(secrets)"
quiet kubectl create secret generic vertx-cluster-user-web --from-literal=a=b
rejected "a Secret that is not the chart's is not replaced" 'was not created by the chart' \
    sync --set 'users.web.grants={write:shop}'

save_secret vertx-cluster-user-shop first
quiet kubectl delete secret vertx-cluster-user-shop
check 'a deleted certificate is issued again' sync
save_secret vertx-cluster-user-shop reissued
check 'by the same CA' trust_each_other first reissued
rejected 'with a new key' differ cmp first/tls.key reissued/tls.key

quiet kubectl patch secret vertx-cluster-cluster -p '{"stringData": {"secret.other": "another cluster secret"}}'
installed=$(secrets)
check 'an edited cluster secret' sync
equal 'is kept' "$installed" "$(secrets)"

many=()
for i in {1..100}; do many+=(--set "users.u$i.grants={monitor}"); done
check 'a hundred users are added' sync "${many[@]}"
equal 'with their Secrets' 105 "$(secrets | wc -l)"
quiet kubectl delete secret vertx-cluster-user-u{1..100} --wait=false

# ---- rotate the CA ----

rejected 'replacing the CA in one step is rejected' 'one step at a time' sync --set 'tls.authorities={b}'
rejected 'and in two steps' 'one step at a time' sync --set 'tls.authorities={b,a}'
equal 'without a change' "$installed" "$(secrets)"
for authorities in a,b b,a b; do
    save_secret vertx-cluster-user-shop before
    check "tls.authorities becomes $authorities" sync --set "tls.authorities={$authorities}"
    save_secret vertx-cluster-node node
    check "the nodes and an application with the previous step's files trust each other" trust_each_other node before
done
rejected 'the first certificate is no longer trusted' 'verification failed' \
    openssl verify -CAfile node/ca.crt first/tls.crt
quiet kubectl delete secret vertx-cluster-ca-b
rejected 'a lost CA is not replaced unnoticed' 'do not trust each other' run_job
quiet kubectl delete secret vertx-cluster-node
check "but after the nodes' Secret is deleted" run_job
check 'with all certificates' works shop

# ---- restore ----

members=$(uid statefulset/vertx-cluster)
prune=(--prune --selector app.kubernetes.io/instance=vertx-cluster --prune-allowlist apps/v1/StatefulSet
    --prune-allowlist core/v1/Secret)
restore=(--set 'storage.generation=2,restore.claim=typo,restore.file=a.snap')
rejected 'a restore is not applied to the running StatefulSet' Forbidden apply "${restore[@]}"
equal 'so a mistyped claim leaves it as it was' "$members 3" \
    "$(kubectl get statefulset vertx-cluster -o 'jsonpath={.metadata.uid} {.spec.replicas}')"
eventually 'the Job that checks the source is admitted' has_pods vertx-cluster restore-check 1
equal 'Argo CD runs it first' pre-upgrade "$(kubectl get jobs -l app.kubernetes.io/component=restore-check -o json |
    jq -r '.items[].metadata.annotations["helm.sh/hook"]')"
quiet kubectl delete statefulset vertx-cluster
check 'once the StatefulSet is deleted, the restore is applied' apply "${restore[@]}"
eventually 'without members' has_pods vertx-cluster member 0
check 'the restore is finished' apply --set storage.generation=2
eventually 'the members return' has_pods vertx-cluster member 3
pruning=("${prune[@]}") prune=()

# ---- from the released chart ----

enter applied
chart=$released check 'the released chart is applied' sync
installed=$(secrets)
equal 'with its Secrets' 5 "$(wc -l <<<"$installed")"
check 'and then this one' sync
prune=("${pruning[@]}")
check 'and again with --prune' sync
equal 'which keeps the Secrets' "$installed" "$(secrets)"
check 'the Job issues a certificate from that CA' sync --set 'users.web.grants={write:shop}'
check 'which works' works web
prune=()

enter installed
chart=$released check 'the released chart is installed' deploy vertx-cluster --values values.yaml
installed=$(secrets)
check 'and upgraded with its stored values' deploy vertx-cluster --reuse-values
check 'and with its values file' deploy vertx-cluster --values values.yaml --values "$released/values.yaml"
equal 'which keeps the Secrets' "$installed" "$(secrets)"
equal 'and needs no Job or role' '' "$(helm get hooks vertx-cluster)"
check 'a node and its clients work with them' works shop
finish
