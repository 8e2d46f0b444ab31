#!/usr/bin/env bash
# Without credentials, a node trusts only its own account and root: as clients, in the web UI and as peers. Needs root.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout

OWNER=65533 STRANGER=65532
chmod 1777 "$work"
cd "$work" || give_up 'the directory exists'
install -D -m 755 -t bin "$VXC_BIN/vxc" "$VXC_BIN/vxcd" "$VXC_BIN/test-programs/hide_sockets.so"
chmod 755 bin

become() { echo "setpriv --reuid $1 --regid $1 --clear-groups env HOME=/ PATH=bin:/usr/bin:/bin"; }
as() { # UID COMMAND…
    # shellcheck disable=SC2046 # several words
    $(become "$1") "${@:2}"
}
start() { # HIDDEN DATA OPTION…: as the owner
    VXC_NODE_WRAPPER="$(become $OWNER) LD_PRELOAD=bin/hide_sockets.so HIDE_SOCKETS=$1" node_start "${@:2}"
}
is_denied() { # TEXT UID ARGUMENT…
    local status=0
    as "$2" vxc "${@:3}" >denial 2>&1 || status=$?
    cat denial
    [ "$status" = 5 ] && grep -qF -e "$1" denial
}
admin=127.0.0.1:$(free_port)
value='/v1/view?what=value&namespace=&type=map&name=m&key=k'
http() { as "$1" curl -s -o /dev/null -w '%{http_code}' "${@:3}" "http://$admin$2"; } # UID PATH OPTION…

for variant in 'nothing 127.0.0.1' 'nothing ::1' 'netlink 127.0.0.1' 'netlink ::1'; do
    read -r hidden host <<<"$variant"
    [ "$host" = 127.0.0.1 ] || grep -qs ' lo$' /proc/net/if_inet6 || continue
    start "$hidden" data --host "$host" --admin "$admin"
    check "$variant: the owner writes" as $OWNER vxc map put m k v
    equal "$variant: root reads" v "$(vxc map get m k)"
    check "$variant: another account does not, and learns the remedy" is_denied 'vxc user add' $STRANGER map get m k
    equal "$variant: the web UI is the owner's and root's" '200 200 401 401' \
        "$(http $OWNER "$value") $(http 0 "$value") $(http $STRANGER "$value") $(http $STRANGER /v1/page)"
    node_stop
done
check 'no token was needed' test ! -e data/token

start nothing data --admin "$admin"
equal 'probes and metrics stay open' '200 200' "$(http $STRANGER /livez) $(http $STRANGER /metrics)"
vxc -q user add ops --grant operator --token-out ops.token && chown $STRANGER ops.token
equal 'a token admits another account' 'v 200' \
    "$(as $STRANGER vxc --token-file ops.token map get m k) $(http $STRANGER "$value" -u ":$(<ops.token)")"

# The kernel reports a socket that its process has closed as root's.
request=$(PYTHONPATH=$repository/tests/lib python3 -c '
import wire
print("".join(f"\\x{byte:02x}" for byte in wire.frame(132, wire.payload("map_put", map="m", key="k", value="forged"))))')
send_and_close() { # UID
    # shellcheck disable=SC2016 # the other bash expands them
    as "$1" bash -c 'printf %b "$0" >"/dev/tcp/127.0.0.1/$1"' "$request" "${VERTX_CLUSTER_ENDPOINTS##*:}"
}
kill -STOP "$node"
check 'another account sends a write and closes before the node accepts' send_and_close $STRANGER
kill -CONT "$node"
vxc map put m later write
equal 'it has no effect' v "$(vxc map get m k)"

# ---- peers ----

as $STRANGER timeout "$hang_seconds" vxcd --data joiner --node-id 2 --port "$(free_port)" \
    --join "$VERTX_CLUSTER_ENDPOINTS" >joiner.log 2>&1 &
check 'a node does not trust one of another account that it dials' \
    wait_until "$hang_seconds" grep -q 'different accounts: give all nodes the same --secret-file' joiner.log
kill "$(head -n 1 joiner/lock)"
# This one believes that everyone is trusted.
as $STRANGER timeout "$hang_seconds" vxcd --data intruder --node-id 2 --port "$(free_port)" \
    --i-accept-plaintext-on 127.0.0.1 --join "$VERTX_CLUSTER_ENDPOINTS" >intruder.log 2>&1 &
check 'nor one that dials it' wait_until "$hang_seconds" grep -q 'peer refused.*different accounts' "$node_log"
kill "$(head -n 1 intruder/lock)"
node_stop

start nothing data --i-accept-plaintext-on 127.0.0.1
equal '--i-accept-plaintext-on admits every account' v "$(as $STRANGER vxc map get m k)"
node_stop

# ---- the key of a node ----

public=$(mktemp -d -p /tmp)
at_exit "rm -rf '$public'"
vxc -q cert init "$public/certs" >/dev/null
chmod 755 "$public/certs" "$public/certs/node" && chmod 644 "$public/certs/node/tls.key"
node_start tls-data --tls "$public/certs/node" # the top directory is still private
node_stop
chmod 755 "$public"
node_try tls-data --tls "$public/certs/node"
equal 'a key that every account can read is refused' '2 1' "$node_status $(grep -c 'world-readable' "$node_log")"

# ---- a kernel that lists no sockets ----

start all vxc-data --admin "$admin"
check 'a client without the token is told about it' is_denied 'the file "token"' $OWNER map put m k v
check 'vxc finds the token together with the node' as $OWNER env -u VERTX_CLUSTER_ENDPOINTS vxc map put m k v
equal 'which is private' 600 "$(stat -c %a vxc-data/token)"
token=$(<vxc-data/token)
equal 'and opens the web UI' '401 200' "$(http 0 "$value") $(http 0 "$value" -u ":$token")"
echo "local.$(printf 'A%.0s' {1..43})" >wrong.token
check 'another token is refused' is_denied 'unknown or revoked token' 0 --token-file wrong.token map get m k
node_stop
start all vxc-data
equal 'the token outlasts a restart' "$token v" "$(<vxc-data/token) $(vxc --token-file vxc-data/token map get m k)"
node_stop
start all vxc-data --require-auth
check '--require-auth refuses it' is_denied 'unknown or revoked token' 0 --token-file vxc-data/token map get m k
finish
