#!/bin/bash
# Rollouts, repairs and evictions of the Helm chart's members, on a real Kubernetes control plane. No container runs:
# this script reports the pods' readiness. pods.sh runs their probes and their preStop hook.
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
start_control_plane >start.log 2>&1 || give_up 'the control plane starts' "$(tail start.log kube-apiserver.log)"
name=vertx-cluster
refusal='would stop a healthy member while these pods are not ready:'

# ---- helpers ----

# upgrade TAG [OPTION…]
upgrade() {
    deploy "$name" --set-string "image.tag=$1" "${@:2}"
}

# apply TAG [OPTION…]: as Argo CD does.
apply() {
    render "$name" --namespace "$namespace" --set-string "image.tag=$1" "${@:2}" |
        kubectl apply "${apply_options[@]}" -f -
}

# Once the controller has processed the last change, writes the members' pods to pods.json.
is_settled() {
    kubectl get statefulset "$name" -o json >set.json &&
        kubectl get pods -l app.kubernetes.io/component=member -o json >pods.json &&
        jq -e --slurpfile pods pods.json '$pods[0].items as $all | .status.observedGeneration == .metadata.generation
            and ($all | length) == .spec.replicas and ($all | all(.metadata.deletionTimestamp | not)) and
            (.status.readyReplicas // 0) == ($all | map(select(.status.conditions[]?.status == "True")) | length)
            ' set.json >/dev/null
}

# Prints the image tag of each pod, in parentheses if it is not ready.
pods() {
    wait_until "$hang_seconds" is_settled && jq -r '[.items[] | (.spec.containers[0].image | sub(".*:"; "")) as $tag |
        if any(.status.conditions[]?; .status == "True") then $tag else "(\($tag))" end] | join(" ")' pods.json
}

has_tags() {
    [ "$(pods)" = "$1" ]
}

# expect NAME TAGS
expect() {
    if wait_until "$hang_seconds" has_tags "$2"; then ok "$1"; else give_up "$1" "expected: $2" "actual: $(pods)"; fi
}

# report True|False ORDINAL…
report() {
    local pod
    wait_until "$hang_seconds" is_settled
    for pod in "${@:2}"; do set_ready "$name-$pod" "$1"; done
    wait_until "$hang_seconds" is_settled
}

replace() {
    quiet kubectl delete pod "${@/#/$name-}"
}

# enter NAMESPACE COMMAND…: the command installs a release with the tag "a", whose pods become ready.
enter() {
    namespace=$1
    use_namespace "$1"
    quiet "${@:2}" || give_up "the release in $1 is installed" "$(cat "$work/quiet.log")"
    report True 0 1 2
}

# finish_rollout OLD NEW: pod 0 already has the new tag.
finish_rollout() {
    expect 'the last pod is replaced' "$2 $1 ($2)"
    report True 2
    expect 'and then the other one' "$2 ($2) $2"
    report True 1
    check 'kubectl rollout status succeeds' kubectl rollout status "statefulset/$name" --timeout "${hang_seconds}s"
}

# run_step NUMBER: that kubectl command of the refusal in refusal.log, in the current namespace.
run_step() {
    local command
    command=$(sed -n 's/^  kubectl -n main /kubectl /p' refusal.log | sed -n "$1p")
    [ -n "$command" ] && eval "$command"
}

# repair COMMAND OLD NEW [FAILED]: pod 0 is not ready, and has the tag FAILED or else OLD.
repair() {
    check 'the rollout is paused' run_step 1
    check 'the upgrade is then accepted' "$1" "$3"
    expect 'and stops no pod' "(${4:-$2}) $2 $2"
    quiet run_step 2
    expect 'the failed pod gets it when it is deleted' "($3) $2 $2"
    report True 0
    check 'once it is ready, the rollout resumes' run_step 3
    finish_rollout "$2" "$3"
}

allows_disruptions() {
    [ "$(kubectl get pdb "$name" -o 'jsonpath={.status.currentHealthy} {.status.disruptionsAllowed}')" = "$1" ]
}

# ---- a rollout ----

if [ "${VXC_KUBERNETES:-}" = oldest ]; then
    equal 'the chart claims no older release' "kubeVersion: \">=${kubernetes_version%.*}.0-0\"" \
        "$(grep kubeVersion "$chart/Chart.yaml")"
fi
enter main upgrade a
equal 'a pod becomes ready after passing its probe for 10 s' 10 "$(readiness_delay "$name")"
equal 'the hook has an hour, but a node that fails its liveness probe has 30 s' '3630 --wait=1h 30' \
    "$(jq -r '.items[0].spec | [.terminationGracePeriodSeconds, (.containers[0] | .lifecycle.preStop.exec.command[-1],
        .livenessProbe.terminationGracePeriodSeconds)] | join(" ")' pods.json)"
check 'a healthy cluster is upgraded' upgrade b
expect 'one pod is replaced' 'a a (b)'
report True 2
expect 'and the next when that one is ready' 'a (b) b'
check 'an upgrade that changes only a user is accepted meanwhile' upgrade b --set 'users.shop.grants={write:shop}'
report True 1
expect 'and then the last' '(b) b b'
report True 0
check 'helm upgrade --wait succeeds' upgrade b --wait --timeout "${hang_seconds}s"

# ---- evictions ----

report False 0
eventually 'a pod that is not ready uses up the disruption budget' allows_disruptions '2 0'
rejected 'so a healthy one is not evicted' 'disruption budget' evict main "$name-2"
report False 1
eventually 'with two such pods' allows_disruptions '1 0'
rejected 'neither is evicted, because it may be catching up' 'disruption budget' evict main "$name-1"
report True 1
eventually 'the node of a single one can be drained' evict main "$name-0"
expect 'its replacement is not ready' '(b) b b'

# ---- an upgrade beside a failed member ----

rejected 'an upgrade that would stop a healthy member is refused' "$refusal $name-0"$'\n' upgrade c
upgrade c 2>&1 | sed -n '/^Error/,$p' >refusal.log
rejected 'so is one that changes only an annotation' "$refusal" upgrade b --set podAnnotations.a=b
check 'but not one that restarts nothing' upgrade b --set 'users.web.grants={monitor}'
expect 'no pod was stopped' '(b) b b'
check "the refusal's first command pauses the rollout" run_step 1
check 'a repair is then accepted, with a reminder' grep -z 'rollout is paused.*"updateStrategy":null' \
    <(upgrade broken 2>&1)
check 'the second command replaces the pod' run_step 2
expect 'which still fails' '(broken) b b'
repair upgrade b c broken

report False 1
quiet kubectl delete statefulset "$name" --cascade=orphan
replace 0
rejected 'missing pods count too, also without a StatefulSet' "$refusal $name-0 $name-1"$'\nFirst recreate' \
    upgrade d
check 'an upgrade without changes recreates it' upgrade c
report True 0 1

# ---- a rollout that is stuck on a bad image ----

# With MaxUnavailableStatefulSet, the controller does not even replace the pod that is not ready.
replace_stuck() {
    [ -z "${VXC_KUBERNETES_GATES:-}" ] || { expect 'the controller leaves the stuck pod' "$1" && replace 2; }
}

quiet upgrade typo
expect 'a bad image stops the rollout' 'c c (typo)'
check 'the upgrade is undone' upgrade c
replace_stuck 'c c (typo)'
expect 'which replaces only that pod' 'c c (c)'
check 'another image is accepted too, because the controller waits for the last pod' upgrade d
replace_stuck 'c c (c)'
expect 'which again replaces only that pod' 'c c (d)'

# ---- no pod is ready ----

report False 0 1
check 'a cluster without a quorum is upgraded' upgrade e
replace 0 1 2
expect 'and its pods start together when they are deleted' '(e) (e) (e)'
report True 1 2
check 'a restore is accepted beside a failed member' upgrade f --set storage.generation=2,restore.file=-
eventually 'and stops the others' has_pods "$name" member 0

# ---- scale and reinstall ----

enter scale upgrade a
check 'missing pods do not prevent scaling up' upgrade b --set replicas=5
expect 'the old pods wait for the new ones' 'a a a (b) (b)'
check 'pods that are dropped need not be ready' upgrade c
expect 'the others are replaced one at a time' 'a a (c)'
quiet helm uninstall "$name"
eventually 'an uninstalled release has no pods' has_pods "$name" member 0
check 'and is resumed with other values' upgrade d

# ---- without Helm's checks ----

for mode in client server; do
    apply_options=()
    [ "$mode" = client ] || apply_options=(--server-side)
    enter "$mode-side" apply a
    report False 0
    repair apply a b
done

report False 0
quiet apply c
if [ -z "${VXC_KUBERNETES_GATES:-}" ]; then
    expect 'the controller deletes a healthy pod beside a failed one, so only the hook protects it' '(b) b (c)'
else
    expect 'with MaxUnavailableStatefulSet, the controller waits for the failed pod' '(b) b b'
fi
replace 0
eventually 'which gets the new settings when it is deleted' eval 'pods | grep "^(c) b "'

# ---- releases that were installed with an earlier chart ----

while read -r -u 3 commit _; do
    git -C "$repository" cat-file -e "$commit:tools/packaging/helm" 2>/dev/null || continue
    mkdir "$commit"
    git -C "$repository" archive "$commit" tools/packaging | tar -xC "$commit"
    chart=$work/$commit/tools/packaging/helm/$name enter "from-${commit:0:8}" upgrade a
    members=$(uid "statefulset/$name")
    report False 0
    rejected "an upgrade from ${commit:0:8} is refused beside a failed member" "$refusal" upgrade b --reuse-values
    repair upgrade a b
    equal 'the StatefulSet is the same' "$members" "$(uid "statefulset/$name")"
done 3< <(releases)
check 'the git history has an earlier chart' test -n "${members:-}"
finish
