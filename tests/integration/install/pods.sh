#!/bin/bash
# The manifests for Kubernetes in docs/install.md: what the pods run makes a cluster, by the names, the user and the
# rights on files that Kubernetes gives them. The probes and the application find it.
if [ "${PODS_INSIDE:-}" != yes ]; then
    PODS_INSIDE=yes exec unshare --net --mount "$0" "$@"
fi
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"

page=$repository/docs/install.md
command=$(sed -n '/^ *- exec vxcd/,/Probe:/{/Probe:/!{s/^ *//;s/^- //;p}}' "$page" | tr '\n' ' ')
job=$(sed -n '/^ *- vxc /,/volumeMounts:/{/volumeMounts:/!{s/^ *//;s/^- //;p}}' "$page" | tr '\n' ' ')
namespace=$(sed -n 's/.*VERTX_CLUSTER_NAMESPACE, value: \(.*\)}.*/\1/p' "$page")
group=$(sed -n 's/^ *fsGroup: //p' "$page")
probes=$(sed -n 's/.*Probe: {httpGet: {path: \([^,]*\), port: \([0-9]*\), scheme: HTTPS}.*/:\2\1/p' "$page" | sort -u)
endpoints=$(sed -n 's/.*VERTX_CLUSTER_ENDPOINTS, value: "\(.*\)"}.*/\1/p' "$page")
pods=/mnt # of this namespace: files that another user may reach

if ! { ip link set lo up && mount -t tmpfs none "$pods"; }; then
    give_up 'a network and files of its own' 'this test needs root and ip'
fi
mkdir "$pods/bin" && cp "$VXC_BIN/vxcd" "$VXC_BIN/vxc" "$pods/bin"
(cd "$pods" && eval "$(sed -n 's/^\$ \(vxc cert \)/\1/p' "$page")") 2>"$work/certs.log" ||
    give_up 'the certificates are created' "$(cat "$work/certs.log")"
(umask 077 && head -c 32 /dev/urandom | base64 >"$pods/cluster")
echo '127.0.0.1 localhost' >"$work/hosts"
for pod in 0 1 2; do
    ip address add "10.0.0.1$pod/32" dev lo
    echo "10.0.0.1$pod vxcd-$pod.vxcd" >>"$work/hosts"
done
mount --bind "$work/hosts" /etc/hosts

start_pod() {
    local root=$pods/$1
    mkdir -p "$root/data" "$root/secret" "$root/tls"
    cp "$pods/cluster" "$root/secret"
    cp "$pods"/certs/node/* "$root/tls"
    chgrp -R "$group" "$root"
    chmod 2775 "$root/data"
    chmod 640 "$root"/secret/* "$root"/tls/*
    HOSTNAME=vxcd-$1 POD_IP=10.0.0.1$1 PATH=$pods/bin:$PATH \
        setpriv --reuid 65534 --regid 65534 --groups "$group" sh -c "${command// \// $root/}" >"$work/$1.log" 2>&1 &
    at_exit "{ kill -9 $! && wait $!; } 2>/dev/null"
}

for pod in 0 1 2; do start_pod "$pod"; done
for probe in $probes; do
    for pod in 0 1 2; do
        wait_until "$hang_seconds" curl -sfk -o "$work/answer" "https://10.0.0.1$pod$probe" ||
            give_up "pod $pod passes the probe $probe" "$(tail -n 3 "$work/$pod.log")"
        ok "pod $pod passes the probe $probe"
    done
done
check 'the job adds the user' sh -c "${job// \/tls/ $pods/certs/admin}"
export VERTX_CLUSTER_ENDPOINTS=$endpoints VERTX_CLUSTER_CLIENT_TLS=$pods/certs/shop
check 'the application writes' vxc -n "$namespace" map put m k v
equal 'and reads' v "$(vxc -n "$namespace" map get m k)"
check 'the generic client certificate is denied' \
    grep -q 'lacks write permission' <(vxc --tls "$pods/certs/client" map put m k v 2>&1)
check 'the cluster is well' wait_until "$hang_seconds" vxc --tls "$pods/certs/admin" check
finish
