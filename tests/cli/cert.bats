#!/usr/bin/env bats
# Certificates are made and shown without a server.
load helper

setup_file() {
    cli_setup
}

setup() {
    cd "$BATS_TEST_TMPDIR" || return 1
}

verified() { # FOLDER
    openssl verify -CAfile "$1/ca.crt" "$1/tls.crt"
}

@test "init makes all that a cluster needs, once" {
    exits 0 vxc cert init certs
    says "certs/ca/ca.key is the CA's private key"
    for name in node admin client; do
        verified "certs/$name"
        [ "$(stat -c %a "certs/$name/tls.key")" = 600 ]
        grep -q 'BEGIN PRIVATE KEY' "certs/$name/tls.key" # PKCS #8
        openssl x509 -in "certs/$name/tls.crt" -noout -ext subjectAltName | grep "DNS:$name.vxc.internal"
    done
    [ "$(ls certs/trust)" = ca.crt ]
    cmp certs/trust/ca.crt certs/ca/ca.crt
    sha256sum certs/*/* >before
    exits 4 vxc cert init certs
    says 'certs/ca already exists; nothing was changed'
    sha256sum -c --quiet before
}

@test "init fills an empty directory, such as a mount point, but no other" {
    mkdir -p certs/node
    touch certs/node/.keep
    exits 4 vxc cert init certs
    says 'certs/node already exists; nothing was changed'
    rm certs/node/.keep
    exits 0 vxc cert init certs
    openssl verify -CAfile certs/ca/ca.crt certs/node/tls.crt
}

@test "issue makes a further name, and renews one that is there" {
    exits 0 vxc -q cert init certs
    exits 0 vxc cert issue certs shop-app
    verified certs/shop-app
    key=$(sha256sum certs/shop-app/tls.key)
    exits 0 vxc cert issue certs shop-app --days 10
    verified certs/shop-app
    [ "$key" = "$(sha256sum certs/shop-app/tls.key)" ]
    openssl x509 -in certs/shop-app/tls.crt -noout -checkend $((9 * 86400))
    exits 1 openssl x509 -in certs/shop-app/tls.crt -noout -checkend $((11 * 86400))
    exits 0 vxc cert issue certs node.vxc.internal
    [ ! -e certs/node.vxc.internal ]
    verified certs/node
}

@test "issue --new-key replaces the key, and keeps the old certificate for a refusal" {
    exits 0 vxc -q cert init certs
    cp -r certs/client before
    chmod 640 certs/client/tls.key
    exits 0 vxc cert issue certs client --new-key
    says 'vxc cert refuse certs/client/replaced-'
    exits 1 cmp -s before/tls.key certs/client/tls.key
    cmp before/tls.crt certs/client/replaced-*.crt
    [ "$(openssl pkey -in certs/client/tls.key -pubout)" = "$(openssl x509 -in certs/client/tls.crt -noout -pubkey)" ]
    [ "$(stat -c %a certs/client/tls.key)" = 640 ]
}

@test "issue changes neither key nor certificate when it cannot write both" {
    exits 0 vxc -q cert init certs
    sha256sum certs/client/* >before
    mkdir certs/client/tls.crt.new
    run vxc cert issue certs client --new-key
    [ "$status" -ne 0 ]
    sha256sum -c --quiet before
    [ ! -e certs/client/tls.key.new ]
}

@test "issue keeps every authority in ca.crt" {
    exits 0 vxc -q cert init certs
    exits 0 vxc -q cert init new
    cat new/ca/ca.crt certs/ca/ca.crt | tee both >certs/node/ca.crt
    exits 0 vxc cert issue certs node
    cmp both certs/node/ca.crt
    cp new/ca/ca.crt certs/node/ca.crt
    exits 0 vxc cert issue certs node
    says 'appended the issuing CA to ca.crt'
    cmp both certs/node/ca.crt
    head -c -100 both >certs/node/ca.crt
    exits 2 vxc cert issue certs node
    says 'certs/node/ca.crt: certificate 2 is truncated or corrupt'
}

@test "show tells names, issuer and dates" {
    exits 0 vxc -q cert init certs
    exits 0 vxc -o json cert show certs/node
    jq -e '.[0].names == "node.vxc.internal" and .[0].file == "tls.crt" and .[1].file == "ca.crt" and
        .[0].issuer == .[1].names' <<<"$output"
    exits 0 vxc -o json cert show certs/client/tls.crt
    jq -e 'length == 1 and .[0].names == "client.vxc.internal"' <<<"$output"
}

@test "what cannot be done is said" {
    exits 2 vxc cert issue nowhere shop
    says 'vxc cert init'
    exits 0 vxc -q cert init certs
    exits 2 vxc cert issue certs ../shop
    says 'is not a valid certificate name'
    exits 2 vxc cert init other --days 0
    says 'expected a number from 1 to 36500'
    [ ! -e other ]
    exits 1 vxc cert show nowhere
    exits 2 vxc cert show certs/node/tls.key
    says 'no PEM certificate found'
    exits 2 vxc cert issue certs
    says 'missing argument'
}
