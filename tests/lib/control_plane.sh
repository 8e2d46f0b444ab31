# shellcheck shell=bash
# A Kubernetes control plane on loopback: API server, controllers and scheduler, but no kubelet. Source it after
# helm.sh. Its files are in the working directory.
#
#   VXC_KUBERNETES        "oldest" selects the oldest release that the chart supports, instead of the newest
#   VXC_KUBERNETES_GATES  feature gates, such as MaxUnavailableStatefulSet=true
: "${work:?source node.sh first}" "${hang_seconds:?}" "${KUBECONFIG:?source helm.sh first}"
kubernetes_version=1.34.3
[ "${VXC_KUBERNETES:-}" != oldest ] || kubernetes_version=1.25.3

install_control_plane() {
    command -v micromamba >/dev/null ||
        give_up 'micromamba is in PATH' 'it installs Kubernetes and etcd from conda-forge'
    install_once "control-plane-$kubernetes_version" from_conda_forge \
        "kubernetes-"{server,client}"=$kubernetes_version" etcd=3.4.16
}

daemon() {
    "$@" >"$1.log" 2>&1 &
    at_exit "{ kill -9 $! && wait $!; } 2>/dev/null"
}

quiet() {
    "$@" >"$work/quiet.log" 2>&1
}

start_control_plane() {
    local etcd peer port token gates=--feature-gates=${VXC_KUBERNETES_GATES:-}
    etcd=http://127.0.0.1:$(free_port) peer=http://127.0.0.1:$(free_port) port=$(free_port)
    token=$(openssl rand -hex 16)
    echo "$token,test,test,system:masters" >tokens.csv
    openssl genrsa -out accounts.key 2048
    daemon etcd --data-dir etcd --listen-client-urls "$etcd" --advertise-client-urls "$etcd" \
        --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer"
    # Without a kubelet, nothing would remove the taint of a new Node.
    daemon kube-apiserver --etcd-servers "$etcd" --bind-address 127.0.0.1 --advertise-address 127.0.0.1 \
        --secure-port "$port" --endpoint-reconciler-type none --cert-dir api --token-auth-file tokens.csv \
        --authorization-mode RBAC --service-cluster-ip-range 10.96.0.0/24 --service-account-issuer test \
        --service-account-key-file accounts.key --service-account-signing-key-file accounts.key \
        --disable-admission-plugins TaintNodesByCondition "$gates"
    wait_until "$hang_seconds" test -s api/apiserver.crt || return
    kubectl config set-cluster test --server "https://127.0.0.1:$port" --certificate-authority "$work/api/apiserver.crt"
    kubectl config set-credentials test --token "$token"
    kubectl config set-context test --cluster test --user test
    kubectl config use-context test
    wait_until "$hang_seconds" quiet kubectl get --raw /readyz || return
    local controllers=statefulset,job,serviceaccount,garbagecollector,disruption,pvc-protection,persistentvolume-binder
    daemon kube-controller-manager --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false "$gates" \
        --controllers "$controllers" --pvclaimbinder-sync-period 1s --flex-volume-plugin-dir "$work/plugins"
    daemon kube-scheduler --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false
}

# use_namespace NAME: creates it, and makes it the default.
use_namespace() {
    kubectl create namespace "$1" && kubectl label namespace "$1" pod-security.kubernetes.io/enforce=restricted &&
        kubectl config set-context test --namespace "$1" &&
        wait_until "$hang_seconds" quiet kubectl get serviceaccount default
} >/dev/null

add_node() {
    kubectl create -f - >/dev/null <<NODE
apiVersion: v1
kind: Node
metadata: {name: $1, labels: {kubernetes.io/hostname: $1}}
status: {capacity: {cpu: 8, memory: 8Gi, pods: 10}}
NODE
}

# add_volume NAME [CLASS]
add_volume() {
    kubectl create -f - >/dev/null <<VOLUME
apiVersion: v1
kind: PersistentVolume
metadata: {name: $1}
spec: {storageClassName: "${2:-}", capacity: {storage: 20Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /unused}}
VOLUME
}

# set_ready POD True|False: as a kubelet would.
set_ready() {
    quiet kubectl patch pod "$1" --subresource status -p "{\"status\": {\"phase\": \"Running\",
        \"conditions\": [{\"type\": \"Ready\", \"status\": \"$2\", \"lastTransitionTime\": \"$(date -uIs)\"}]}}"
}

# readiness_delay STATEFULSET: the seconds for which a new pod must pass its readiness probe.
readiness_delay() {
    kubectl get statefulset "$1" -o json |
        jq '.spec.template.spec.containers[0].readinessProbe | .periodSeconds * (.successThreshold - 1)'
}

# evict NAMESPACE POD
evict() {
    kubectl create --raw "/api/v1/namespaces/$1/pods/$2/eviction" -f - \
        <<<"{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"$2\"}}"
}
