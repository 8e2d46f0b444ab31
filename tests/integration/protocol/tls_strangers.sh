#!/usr/bin/env bash
# Off loopback a node with TLS serves clients with a certificate of its authority or with a token, members with
# the common secret, and nobody else.
if [ "${TLS_STRANGERS_INSIDE:-}" != yes ]; then
    TLS_STRANGERS_INSIDE=yes exec unshare --net "$0" "$@"
fi
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout

ip link set lo up || give_up 'a network of its own' 'this test needs root and ip'
for id in 1 2; do ip address add "10.0.0.$id/32" dev lo; done
cd "$work" || give_up 'the work folder'
(umask 077 && head -c 32 /dev/urandom | base64 >secret)
check 'certificates are made' vxc -q cert init certs
check 'and those of somebody else' vxc -q cert init others
mkdir bare stranger
cp certs/node/ca.crt bare
cp others/client/tls.* stranger
cat others/client/ca.crt certs/node/ca.crt >stranger/ca.crt

pids=()
# shellcheck disable=SC2016 # at the end they are known
at_exit 'kill -9 "${pids[@]}" 2>/dev/null; wait'
for id in 1 2; do
    vxcd --data "d$id" --node-id "$id" --host "10.0.0.$id" --tls certs/node --secret-file secret \
        --initial-cluster 1=10.0.0.1:7400,2=10.0.0.2:7400 >"log$id" 2>&1 &
    pids+=($!)
done
export VERTX_CLUSTER_ENDPOINTS=10.0.0.1:7400,10.0.0.2:7400
check 'a client with a certificate is served by a cluster of two' \
    vxc --tls certs/client map put m k v

refuses() { # NAME FOLDER TEXT
    local status=0
    vxc --tls "$2" map get m k >out 2>said || status=$?
    equal "$1 is refused" '5 ' "$status $(cat out)"
    check "$1 hears why" grep -q "$3" said
}
refuses 'a client without a certificate' bare 'this node serves whoever has a certificate or a token'
refuses 'a client of another authority' stranger 'client.vxc.internal is of an authority that is not in ca.crt'

check 'a user gets a token' vxc --tls certs/admin user add shop --grant write:shop --token-file shop.token
check 'a token alone is enough' vxc --tls bare --token-file shop.token -n shop map put m k v
vxc --token-file shop.token -n shop map get m k >out 2>said
check 'the token does not leave this machine in the clear' grep -q 'the token does not leave' said
finish
