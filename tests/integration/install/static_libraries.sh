#!/bin/bash
# tools/package updates the libraries of the static programs after a day. Needs root and the Debian mirror.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/sources.sh
. "$repository/tests/lib/sources.sh"

# This copy has no source, so a build stops as soon as it has its libraries.
has_libraries='configuring the static build failed'
sysroot=$work/build/static/$(uname -m)/sysroot
mkdir -p "${sysroot%/*}"
cp -r "$repository/tools" "$work"
cp -a "$repository/build/static/$(uname -m)/sysroot" "$sysroot"
package=("$work/tools/package" --quick static)

openssl_version() {
    awk '$1 == "libssl-dev" { print $2 }' "$sysroot/.packages"
}

sed -i 's/^libssl-dev [^ ]*/libssl-dev outdated/' "$sysroot/.packages"
touch -d '23 hours ago' "$sysroot/.request"
exits_with 'recent libraries need no network' 1 "$has_libraries" unshare --net "${package[@]}"

touch -d '25 hours ago' "$sysroot/.request"
exits_with 'older ones are not used silently' 1 'add --no-install' unshare --net "${package[@]}"
exits_with '--no-install uses them' 1 "$has_libraries" unshare --net "${package[@]}" --no-install
check 'and prints their date' grep "the libraries date from $(date -r "$sysroot/.request" +%F)" "$work/output"
equal 'neither changed them' outdated "$(openssl_version)"

exits_with 'with the mirror, the build continues' 1 "$has_libraries" "${package[@]}"
check 'with its OpenSSL' grep '^3[.]' <(openssl_version)

# An unchanged sysroot is kept, so nothing is compiled again.
touch "$sysroot/marker"
touch -d '25 hours ago' "$sysroot/.request"
exits_with 'current libraries are compared with the mirror' 1 'downloading Debian' "${package[@]}"
check 'and kept' test -e "$sysroot/marker"
exits_with 'for another day' 1 "$has_libraries" unshare --net "${package[@]}"
finish
