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
refuses 'a client without a certificate' bare 'authentication required: use a client certificate'
refuses 'a client of another authority' stranger 'client.vxc.internal was issued by a CA that is not in ca.crt'

check 'a user gets a token' vxc --tls certs/admin user add shop --grant write:shop --token-file shop.token
check 'a token alone is enough' vxc --tls bare --token-file shop.token -n shop map put m k v
vxc --token-file shop.token -n shop map get m k >out 2>said
check 'the token is not sent in plaintext off loopback' grep -q 'refusing to send the token in plaintext' said

# ---- peers of a node without a secret ----

launch() { # NAME OPTION…: its log is NAME.log, its process id is in $launched
    local name=$1
    shift
    vxcd --data "$name" "$@" >"$name.log" 2>&1 &
    launched=$!
    pids+=("$launched")
}
halt() {
    local pid i
    for pid; do
        kill "$pid"
        wait "$pid"
        for i in "${!pids[@]}"; do [ "${pids[i]}" != "$pid" ] || unset 'pids[i]'; done
    done
}
# shellcheck disable=SC2317 # called by check
logs() { # NAME PATTERN
    wait_until "$hang_seconds" grep -qs -- "$2" "$1.log"
}
halt "${pids[@]}"
list=1=127.0.0.1:7411,2=127.0.0.1:7412

# Node 2 of the first cluster still looks for node 1 at 10.0.0.1.
launch single --host 10.0.0.1 --port 7400 --tls certs/node
single=$launched
launch d2 --node-id 2 --host 10.0.0.2 --tls certs/node --secret-file secret
check 'a peer off loopback is refused and logged with its address' \
    logs single 'peer refused .*address=10.0.0.[12]:.*only on loopback: .*--secret-file'
check 'the peer is told the remedy' logs d2 'refused by peer .*only on loopback'
equal 'the node raises no alert' 0 \
    "$(vxc -e 10.0.0.1:7400 --tls certs/admin status -o json | jq .cluster_conflicts)"
halt "$single" "$launched"

launch f1 --node-id 1 --tls others/node --require-auth --initial-cluster $list
first=$launched
launch f2 --node-id 2 --tls others/node --require-auth --initial-cluster $list
second=$launched
check 'node certificates are enough for --require-auth on loopback' \
    vxc -e 127.0.0.1:7411 --tls others/admin map put m k v
halt "$first"

# Node 2 of that cluster now finds other nodes at the address of node 1.
survives() { # WHAT PATTERN OPTION…
    local what=$1 pattern=$2
    shift 2
    rm -rf single single.log
    launch single --port 7411 --tls certs/node "$@"
    check "$what logs a node of another authority" logs single "$pattern"
    check "$what keeps serving" vxc -e 127.0.0.1:7411 --tls certs/admin map put m k v
    halt "$launched"
}
launch single --port 7411 --tls certs/node
check 'the dialer checks the certificate too' logs f2 'not authenticated .*issued by a CA that is not in ca.crt'
halt "$launched" "$second"
cat certs/node/ca.crt >>others/node/ca.crt # so that the dialer is not the one to refuse
launch f2 --node-id 2 --port 7412 --tls others/node
survives 'a node with --require-auth' 'peer refused .*not authenticated .*issued by a CA that is not in ca.crt' --require-auth
survives 'a node on all addresses' 'peer refused .*not authenticated' --host 0.0.0.0
survives 'a node on loopback' 'peer refused .*not authenticated'

launch n1 --node-id 1 --port 7421 --tls certs/node --require-auth
launch n2 --node-id 2 --port 7422 --tls certs/client --join 127.0.0.1:7421
check 'a client certificate does not authenticate a peer' logs n1 'peer refused .*not valid for node.vxc.internal'

unstartable() { # WHAT OPTION…
    local what=$1
    shift
    timeout "$hang_seconds" vxcd --require-auth "$@" >said 2>&1
    check "--require-auth without a secret or TLS refuses $what" grep -q 'cannot authenticate each other' said
}
unstartable 'a new cluster' --data new --node-id 1 --initial-cluster $list
unstartable 'the data directory of a member' --data f1 --node-id 1 --port 7411
finish
