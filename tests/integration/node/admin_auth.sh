#!/bin/bash
# The admin port on loopback with --require-auth, on three members without TLS.
# shellcheck source=helper.bash
. "$(dirname "$0")/helper.bash"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
script=$(realpath "$(dirname "$0")/admin_auth.py")
cd "$work" || exit 1

(umask 077 && openssl rand -hex 32 >secret)
export VERTX_CLUSTER_SECRET_FILE=$work/secret
members_begin 3
vxc -q user add ops --grant operator --token-out ops || give_up 'there is an operator'
wait_until "$hang_seconds" vxc -q user add prometheus --grant monitor --token-out prometheus ||
    give_up 'there is a monitor'
vxc -q user add bank --grant admin:bank --grant 'write:*' --token-out bank
vxc -q -n bank lock acquire account-4711 --lease 5m >acquired
export VERTX_CLUSTER_TOKEN_FILE=$work/ops
port=$(free_port)
for id in 1 2 3; do
    member_stop $id
done
member_start 1 --require-auth --log-level error --admin "127.0.0.1:$port"
member_start 2 --require-auth
member_start 3 --require-auth
members_elect || give_up 'the members elect a primary'

python3 "$script" "$port" "$work/1.log" "${member_pids[2]}" "${member_pids[3]}" || checks_failed=$((checks_failed + 1))
finish
