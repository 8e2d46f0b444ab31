#!/usr/bin/env bash
# vxc on a terminal, against release 0.4.0, which knows no prefixes, processes or kept TTLs.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"

old=$repository/build/releases/7431e137ce1b61ca6b4605705819e78402bae4ca/programs
[ -x "$old/vxcd" ] || give_up 'release 0.4.0 is built' 'run tests/cluster/old_build.py'

shows() { # PATTERN ARGUMENT…
    "$repository/tests/lib/terminal.py" 200 vxc "${@:2}" >"$work/shown"
    grep -E -- "$1" "$work/shown" || ! cat "$work/shown"
}

PATH=$old:$PATH node_start "$work/data"
equal 'the server is the release' 0.4.0 "$(vxc status -o json | jq -r .version)"
seq -f '{"key":"s:a%g","value":"s:v"}' 100 | vxc -q -n shop map import config -
vxc -n shop map put config s:color s:green --ttl 1h
vxc -q -n shop lock acquire nightly --lease 10m >"$work/acquired"

check 'the TTL of a key beyond the first page is shown' shows 'expires in (59m|1h)' -n shop map get config color
check 'a prefix is applied by vxc' shows '^s:color ' -n shop map keys config --prefix col
equal 'and excludes the other keys' 1 "$(vxc -n shop map keys config --prefix s:col | wc -l)"
check 'a refused --keep-ttl names the remedy' shows 'needs all members on release 0.5.0' \
    -n shop map put config s:color s:red --keep-ttl
check 'a holder appears with its client name' shows '^shop +nightly +vxc lock pid' lock list
check 'an empty answer names the namespace' shows 'use -n shop' map get config color
check 'the namespaces are listed without sizes' shows '^shop' namespace list
finish
