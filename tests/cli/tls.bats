#!/usr/bin/env bats
# A node that speaks TLS, as a user meets it: with the right folder, with the wrong one, with none.
load helper

setup_file() {
    cli_setup
    vxc -q cert init certs
    vxc -q cert init others
    export VERTX_CLUSTER_TLS="$BATS_FILE_TMPDIR/certs/node" CERTS="$BATS_FILE_TMPDIR/certs"
    cli_start_node
}

@test "--tls or the variable: all commands work" {
    exits 0 vxc --tls "$CERTS/client" map put m k v
    exits 0 vxc map get m k --tls "$CERTS/client"
    prints v
    export VERTX_CLUSTER_CLIENT_TLS=$CERTS/admin
    exits 0 vxc map get m k
    prints v
    random_bytes 3000000 >big
    exits 0 vxc map put m big --file big
    exits 0 vxc map get m big --file copy
    cmp big copy
    exits 0 vxc -o json status
    jq -e .tls <<<"$output"
    exits 0 vxc lock run l -- vxc map get m k
    prints v
    exits 0 vxc snapshot save s.snap
    exits 0 vxc bench --seconds 1 --keys 100 --connections 3
}

@test "a folder with ca.crt alone is enough for a client" {
    mkdir bare
    cp "$CERTS/node/ca.crt" bare
    exits 0 vxc --tls bare ping
}

@test "openssl sees TLS 1.3 and a certificate that fits" {
    openssl s_client -connect "$VERTX_CLUSTER_ENDPOINTS" -CAfile "$CERTS/node/ca.crt" \
        -verify_hostname node.vxc.internal -verify_return_error </dev/null | grep TLSv1.3
}

@test "who is refused hears why" {
    exits 3 vxc map get m k
    says 'this port requires TLS'
    exits 3 vxc --tls "$BATS_FILE_TMPDIR/others/client" map get m k
    says 'the certificate node.vxc.internal was issued by a CA that is not in ca.crt'
    says 'vxc cert show'
    exits 3 vxc --tls "$BATS_FILE_TMPDIR/others/client" top --once
    says 'vxc cert show'
    [[ $errors != *'timed out'* ]]
    exits 3 vxc --tls "$CERTS/client" --tls-name shop map get m k
    says 'the certificate node.vxc.internal is not valid for shop'
    exits 3 vxc --tls "$CERTS/client" --tls-name address map get m k
    says 'is not valid for 127.0.0.1'
    exits 2 vxc --tls nowhere map get m k
    says '--tls: nowhere/ca.crt: No such file or directory'
    VERTX_CLUSTER_CLIENT_TLS=nowhere exits 2 vxc map get m k
    says 'VERTX_CLUSTER_CLIENT_TLS: nowhere/ca.crt: No such file or directory'
}

@test "nobody waits when all servers refuse" {
    exits 3 vxc --timeout 1h map get m k
    exits 3 vxc --timeout 1h lock run l -- true
    exits 3 vxc --timeout 1h --tls "$BATS_FILE_TMPDIR/others/client" map get m k
}

@test "a token file that is missing is told" {
    exits 3 vxc --timeout 1h --tls "$CERTS/client" --token-file none.token map get m k
    says '--token-file: none.token: No such file'
    VERTX_CLUSTER_TOKEN_FILE=none.token exits 3 vxc --tls "$CERTS/admin" user set shop --token-file new.token
    says 'VERTX_CLUSTER_TOKEN_FILE: none.token: No such file'
}

@test "the reason is told though the next server is silent" {
    python3 -c 'import socket, time
silent = socket.create_server(("127.0.0.1", 0))
print(silent.getsockname()[1], flush=True)
time.sleep(600)' >silent.port 2>&1 3>&- &
    pid=$!
    cli_wait_until test -s silent.port
    both=$VERTX_CLUSTER_ENDPOINTS,127.0.0.1:$(cat silent.port)
    status=0
    eventually_exits 3 'was issued by a CA that is not in ca.crt' \
        vxc -e "$both" --timeout 1s --tls "$BATS_FILE_TMPDIR/others/client" map get m k || status=1
    kill "$pid"
    [ "$status" = 0 ]
}

@test "a client of TLS at a node without it hears so" {
    env -u VERTX_CLUSTER_TLS vxcd --data plain --port 0 >plain.log 2>&1 3>&- &
    pid=$!
    cli_wait_until grep -qw ready plain.log
    status=0
    eventually_exits 3 'does not use TLS' \
        vxc -e "$(cat plain/endpoint)" --timeout 500ms --tls "$CERTS/client" ping || status=1
    kill "$pid"
    wait "$pid"
    [ "$status" = 0 ]
}

@test "refuse covers every certificate for the key, and issue then replaces the key" {
    export VERTX_CLUSTER_CLIENT_TLS=$CERTS/admin
    exits 0 vxc cert issue "$CERTS" shop
    exits 0 vxc user add shop --grant write:shop
    cp -r "$CERTS/shop" stolen
    exits 0 vxc cert issue "$CERTS" shop
    exits 0 vxc --tls stolen -n shop map put m k v
    exits 0 vxc cert refuse "$CERTS/shop/tls.crt"
    key=$(openssl pkey -in stolen/tls.key -pubout -outform DER | sha256sum | cut -d ' ' -f 1)
    vxc user list | grep "key:$key"
    exits 5 vxc --tls stolen -n shop map put m k v
    exits 0 vxc cert refuse stolen/tls.crt
    says 'key is already revoked'
    says '--new-key'
    exits 0 vxc cert issue "$CERTS" shop
    says 'the previous one is revoked'
    exits 0 vxc --tls "$CERTS/shop" -n shop map put m k v
}

@test "refuse adds the key to a refusal of the certificate alone" {
    export VERTX_CLUSTER_CLIENT_TLS=$CERTS/admin
    exits 0 vxc cert issue "$CERTS" till
    user=refused:$(openssl x509 -in "$CERTS/till/tls.crt" -outform DER | sha256sum | cut -d ' ' -f 1)
    exits 0 vxc user add "$user"
    exits 0 vxc cert refuse "$CERTS/till/tls.crt"
    exits 0 vxc cert refuse "$CERTS/till/tls.crt"
    vxc user list | grep "$user.*key:"
}

@test "refuse does not take the caller's key or an authority by mistake, and warns of a node's" {
    export VERTX_CLUSTER_CLIENT_TLS=$CERTS/admin
    before=$(vxc user list)
    cp "$CERTS/admin/tls.crt" earlier.crt
    exits 0 vxc cert issue "$CERTS" admin
    exits 7 vxc cert refuse earlier.crt
    says 'would lock itself out'
    exits 7 vxc cert refuse "$CERTS/admin/tls.crt"
    exits 0 vxc cert refuse "$CERTS/node/tls.crt"
    says 'this is a node certificate'
    exits 0 vxc --yes user remove "$(grep -o 'refused:[0-9a-f]*' <<<"$errors")"
    cp "$CERTS/ca/ca.crt" root.pem
    exits 2 vxc cert refuse root.pem
    says 'cannot revoke a CA certificate'
    [ "$before" = "$(vxc user list)" ]
}

# vxc omits --tls if the primary takes over 1 s to report its settings. Each attempt needs a new id.
adds_member_with_tls() {
    id=$((id + 1))
    exits 0 vxc member add "$NOWHERE" --id "$id" --standby --no-wait && vxc member remove "$id" &&
        [[ $output == *--tls* ]]
}

@test "the command for a new member has the folder of certificates" {
    export VERTX_CLUSTER_CLIENT_TLS=$CERTS/admin
    id=1
    cli_wait_until adds_member_with_tls
    output=$(xargs <<<"$output") # unquotes a path with spaces
    prints "vxcd --data ./vxc-data-$id --node-id $id --tls $CERTS/node --port ${NOWHERE##*:} --join $VERTX_CLUSTER_ENDPOINTS"
}

# policy FILE LINE…: writes an OpenSSL configuration with this crypto policy.
policy() {
    printf '%s\n' 'openssl_conf = init' '[init]' 'ssl_conf = ssl' '[ssl]' 'system_default = policy' '[policy]' \
        "${@:2}" >"$1"
}

agrees_to() { # ADDRESS OPTION…
    OPENSSL_CONF=/dev/null openssl s_client -brief -connect "$@" </dev/null 2>&1 | grep -q '^Ciphersuite'
}

# bats test_tags=policy
@test "every port and vxc follow the crypto policy of the host" {
    local port admin node
    policy strict.cnf 'Groups = P-384' 'Ciphersuites = TLS_AES_256_GCM_SHA384'
    read -r -d '' port admin < <(free_ports 2) || true
    OPENSSL_CONF=$PWD/strict.cnf timeout "$hang_seconds" \
        vxcd --data strict --port "$port" --admin "0.0.0.0:$admin" >strict.log 2>&1 3>&- &
    node=$!
    cli_wait_until grep -q '^listening' strict.log
    for address in "127.0.0.1:$port" "127.0.0.1:$admin"; do
        agrees_to "$address" -groups P-384
        exits 1 bash -c "$(declare -f agrees_to); agrees_to $address -groups X25519"
        exits 1 bash -c "$(declare -f agrees_to); agrees_to $address -ciphersuites TLS_AES_128_GCM_SHA256"
    done
    OPENSSL_CONF=$PWD/strict.cnf exits 0 vxc -e "127.0.0.1:$port" --tls "$CERTS/admin" ping
    policy other.cnf 'Groups = X25519'
    OPENSSL_CONF=$PWD/other.cnf eventually_exits 3 'crypto policies of both hosts' \
        vxc -e "127.0.0.1:$port" --tls "$CERTS/admin" --timeout 1s ping
    kill "$node"
    wait "$node"
}

# bats test_tags=policy
@test "a policy that rules out TLS 1.3 or the certificate is named at startup" {
    policy old.cnf 'MaxProtocol = TLSv1.2'
    OPENSSL_CONF=$PWD/old.cnf exits 2 vxcd --data never
    says 'version 1.3 is required, but disabled in OpenSSL; check the crypto policy'
    policy strong.cnf 'CipherString = DEFAULT:@SECLEVEL=4'
    OPENSSL_CONF=$PWD/strong.cnf exits 2 vxc --tls "$CERTS/admin" ping
    says 'OpenSSL rejects the certificate: ee key too small'
}
