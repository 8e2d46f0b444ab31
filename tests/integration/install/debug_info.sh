#!/bin/bash
# A crash of a release can be traced to its source, although its files do not reveal where they were built.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"

cd "$VXC_BIN" || exit
for file in vxcd vxc lib/libvxc.so lib/libvxc-client.so; do
    check "$file has a build id" grep -E 'Build ID: [0-9a-f]{40}' <(LC_ALL=C readelf --notes "$file")
done
check 'no program or library contains a path of the checkout' "$repository/tests/integration/install/build_paths" \
    "$repository" vxcd vxc lib/libvxc{,-client}.{so,a}

address=$(nm vxcd | awk '$3 == "main" { print $1 }')
check 'an address resolves to a source line' grep -xE '/usr/src/vertx-cluster/tools/vxcd/main[.]c:[1-9].*' \
    <(addr2line -ie vxcd "$address")
equal 'link-time optimization hides the file of no function' 0 \
    "$(nm vxcd | awk '$2 ~ /^[tT]$/ { print $1 }' | addr2line -e vxcd | grep -c '<artificial>')"
check 'a failed check names its file relative to the source' grep -xE 'src/fsm/[a-z_/]+[.]c' <(strings -a vxcd)
finish
