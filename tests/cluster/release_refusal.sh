#!/usr/bin/env bash
# The first release with TLS cannot refuse a key. `vxc cert refuse` then refuses the certificate alone, and adds the
# key when it is run again after the upgrade.
# shellcheck source=../lib/node.sh
. "$(dirname "$0")/../lib/node.sh"

old=$repository/build/releases/5016105cd3b0d64722bfd00c033a761528e3582c/programs
[ -x "$old/vxcd" ] || give_up 'the release is built' 'run tests/cluster/old_build.py'
cd "$work" || exit

as() { # DIRECTORY WORD…
    vxc --timeout "${hang_seconds}s" --tls "$@" 2>&1
}
says() { # TEXT DIRECTORY WORD…
    local said
    said=$(as "${@:2}")
    [[ $said = *"$1"* ]] || { echo "$said"; return 1; }
}

{ vxc -q cert init certs && cp -r certs/client earlier && vxc -q cert issue certs client; } ||
    give_up 'two certificates are made for one key'
PATH=$old:$PATH node_start data --tls certs/node
check 'the release makes vxc warn, also when quiet' says 'other certificates for the same key are still accepted' \
    certs/admin -q cert refuse certs/client/tls.crt
# This error text comes from the released server.
check 'it refuses the certificate' says 'has refused this certificate' certs/client map put m k v
node_stop

node_start data --tls certs/node
check 'the refusal survives the upgrade' says 'has been revoked' certs/client map put m k v
check 'the earlier certificate is still accepted' as earlier map put m k v
check 'refusing again adds the key' wait_until "$hang_seconds" says 'and all other certificates for its key' \
    certs/admin cert refuse certs/client/tls.crt
check 'the earlier certificate is refused too' says 'has been revoked' earlier map put m k v
node_stop
finish
