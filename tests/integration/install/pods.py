"""pods.py MANIFESTS KIND ORDINAL VOLUMES [ADDRESS]: prepares a pod as a kubelet would.

Creates the volumes of the pod of the StatefulSet or Job (KIND) in the directory VOLUMES. Prints the pod as JSON, with
`run`, the arguments for `podman run`, added to each container, and `dns`, its name in the cluster's DNS.
`podman kube play` supports neither StatefulSets nor fsGroup.

KIND may be Job/COMPONENT, to select one of several. A Secret that exists in VOLUMES is kept.
"""
import base64
import json
import os
import re
import sys
import tempfile
from pathlib import Path

import yaml

manifests, kind, ordinal, volumes = sys.argv[1], sys.argv[2], sys.argv[3], Path(sys.argv[4])
objects = [item for item in yaml.safe_load_all(Path(manifests).read_text()) if item]
kind, _, component = kind.partition("/")
(owner,) = (
    item
    for item in objects
    if item["kind"] == kind
    and component in ("", item["spec"]["template"]["metadata"]["labels"].get("app.kubernetes.io/component"))
)
pod = owner["spec"]["template"]["spec"]
name = f"{owner['metadata']['name']}-{ordinal}"
security = pod["securityContext"]


def give_to_group(path, mode):
    os.chown(path, 0, security["fsGroup"])
    path.chmod(mode)


def source_of(volume):
    if "secret" in volume:
        path = volumes / "Secret" / volume["secret"]["secretName"]
        for file in path.iterdir():
            give_to_group(file, volume["secret"]["defaultMode"] | 0o440)
        return path
    if "configMap" in volume:
        return volumes / "ConfigMap" / volume["configMap"]["name"]
    if "emptyDir" in volume:
        path = Path(tempfile.mkdtemp(dir=volumes))
    else:
        path = volumes / volume["persistentVolumeClaim"]["claimName"]
        (path / "lost+found").mkdir(parents=True, exist_ok=True)
    give_to_group(path, 0o2775)
    return path


for item in objects:
    directory = volumes / item["kind"] / item["metadata"]["name"]
    if item["kind"] == "ConfigMap" or (item["kind"] == "Secret" and not directory.exists()):
        directory.mkdir(parents=True, exist_ok=True)
        for key, value in item["data"].items():
            (directory / key).write_bytes(base64.b64decode(value) if item["kind"] == "Secret" else value.encode())

claims = [template["metadata"]["name"] for template in owner["spec"].get("volumeClaimTemplates", [])]
claimed = [{"name": claim, "persistentVolumeClaim": {"claimName": f"{claim}-{name}"}} for claim in claims]
sources = {volume["name"]: source_of(volume) for volume in pod.get("volumes", []) + claimed}
fields = {"metadata.name": name, "metadata.namespace": owner["metadata"]["namespace"]}
if len(sys.argv) > 5:
    fields["status.podIP"] = sys.argv[5]


def expand(text, variables):
    return re.sub(r"\$\((\w+)\)", lambda match: variables[match[1]], text)


def confinement(container):
    context, limits = security | container["securityContext"], container["resources"]["limits"]
    memory = limits["memory"].removesuffix("i")
    yield from (f"--user={context['runAsUser']}:{context['runAsGroup']}", f"--group-add={context['fsGroup']}")
    yield from (f"--memory={memory}", f"--memory-swap={memory}", f"--read-only={context['readOnlyRootFilesystem']}")
    yield from (f"--cap-drop={capability}" for capability in context["capabilities"]["drop"])
    if "cpu" in limits:
        yield f"--cpus={float(limits['cpu'].replace('m', 'e-3'))}"
    if not context["allowPrivilegeEscalation"]:
        yield "--security-opt=no-new-privileges"
    if context.get("seccompProfile") != {"type": "RuntimeDefault"}:
        yield "--security-opt=seccomp=unconfined"


for container in pod.get("initContainers", []) + pod["containers"]:
    variables: dict[str, str] = {}
    for variable in container.get("env", []):
        variables[variable["name"]] = (
            expand(variable.get("value", ""), variables) or fields[variable["valueFrom"]["fieldRef"]["fieldPath"]]
        )
    # Podman would add writable directories and a user entry that Kubernetes does not.
    run = ["--read-only-tmpfs=false", "--image-volume=ignore", "--passwd=false", "--pull=never", f"--hostname={name}"]
    run += [f"--interactive={container.get('stdin', False)}", *confinement(container)]
    for variable, value in variables.items():
        run += ["--env", f"{variable}={value}"]
    for mount in container.get("volumeMounts", []):
        run += ["--volume", f"{sources[mount['name']]}:{mount['mountPath']}:{'ro' if mount.get('readOnly') else 'rw'}"]
    command = container.get("command", [])
    run += ["--entrypoint", command[0], container["image"]] if command else [container["image"]]
    container["run"] = run + [expand(word, variables) for word in command[1:] + container.get("args", [])]

pod["dns"] = f"{name}.{owner['spec'].get('serviceName')}.{owner['metadata']['namespace']}.svc.cluster.local"
pod["monitor"] = [item["spec"]["podMetricsEndpoints"][0] for item in objects if item["kind"] == "PodMonitor"]
json.dump(pod, sys.stdout)
