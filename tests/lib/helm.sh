# shellcheck shell=bash
# For the tests of the Helm chart: the chart's path, and the programs that Debian lacks. Source it after node.sh.
#
# The programs are installed once, at pinned versions, under build/kubernetes.
: "${work:?source node.sh first}" "${repository:?}"
# shellcheck disable=SC2034 # for the tests
chart=$repository/tools/packaging/helm/vertx-cluster
kubernetes_programs=$repository/build/kubernetes

# Nothing may reach the user's own cluster or settings.
unset "${!HELM_@}" "${!KUBERNETES_@}"
export KUBECONFIG=$work/kubeconfig KUBECACHEDIR=$work/kubectl KUBERC=off
export HELM_CACHE_HOME=$work/helm HELM_CONFIG_HOME=$work/helm HELM_DATA_HOME=$work/helm

# install_once NAME FUNCTION [ARG…]: unless it succeeded before, FUNCTION DIRECTORY ARG… fills DIRECTORY/bin, which
# is added to PATH.
install_once() {
    local directory=$kubernetes_programs/$1
    mkdir -p "$kubernetes_programs"
    (
        flock 9
        [ "$(cat "$directory/installed")" = "$*" ] ||
            { rm -rf "$directory" && "$2" "$directory" "${@:3}" && echo "$*" >"$directory/installed"; }
    ) 9>"$directory.lock" >"$work/install.log" 2>&1 || give_up "$1 is installed" "$(tail "$work/install.log")"
    PATH=$directory/bin:$PATH
}

from_conda_forge() {
    micromamba create --quiet --yes --prefix "$1" --channel conda-forge "${@:2}"
}

from_go_module() {
    GOBIN=$1/bin CGO_ENABLED=0 go install "$2"
}

install_helm() {
    if [ "${VXC_KUBERNETES:-}" = oldest ]; then
        install_once helm-3 from_conda_forge kubernetes-helm=3.14.4
    elif command -v micromamba >/dev/null; then
        install_once helm from_conda_forge kubernetes-helm=4.2.0
    else
        install_once helm from_go_module helm.sh/helm/v3/cmd/helm@v3.22.2
    fi
}
