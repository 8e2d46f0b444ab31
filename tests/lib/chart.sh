# shellcheck shell=bash
# For tests that install the Helm chart on a control plane. Source it after control_plane.sh.
: "${chart:?source helm.sh first}" "${hang_seconds:?}"

# deploy RELEASE [OPTION…]
deploy() {
    helm upgrade --install "$1" "$chart" --set image.repository=registry.example/vertx-cluster "${@:2}"
}

render() {
    helm template "$1" "$chart" --kube-version 1.34.3 --set image.repository=vertx-cluster "${@:2}" 2>render.log
}

# rejected NAME TEXT COMMAND…: the command fails, and its output contains TEXT.
rejected() {
    local output
    if ! output=$("${@:3}" 2>&1) && [[ $output == *"$2"* ]]; then ok "$1"; else not_ok "$1" "$output"; fi
}

# has_pods RELEASE COMPONENT COUNT [KUBECTL-OPTION…]
has_pods() {
    [ "$(kubectl get pods -o name -l "app.kubernetes.io/instance=$1,app.kubernetes.io/component=$2" "${@:4}" |
        wc -l)" -eq "$3" ]
}

eventually() {
    check "$1" wait_until "$hang_seconds" "${@:2}"
}

secrets() {
    kubectl get secrets -l app.kubernetes.io/instance=vertx-cluster -o json |
        jq -cS '.items[] | [.metadata.name, .data]'
}

# save_secret SECRET DIRECTORY
save_secret() {
    local key value
    mkdir -p "$2"
    kubectl get secret "$1" -o json | jq -r '.data | to_entries[] | "\(.key) \(.value)"' |
        while read -r key value; do base64 -d <<<"$value" >"$2/$key"; done
}

trust_each_other() {
    openssl verify -CAfile "$1/ca.crt" "$2/tls.crt" && openssl verify -CAfile "$2/ca.crt" "$1/tls.crt"
}

uid() {
    kubectl get "$1" -o 'jsonpath={.metadata.uid}'
}
