#!/bin/bash
# An ordinary user builds the source with the tools of Ubuntu 22.04, gcc 11 and CMake 3.22, on a system without
# libraft. The programs form a cluster that survives the loss of its primary, and the installed static library links.
# Needs root, a Debian mirror and PyPI.
if [ "${SOURCE_BUILD_INSIDE:-}" != yes ]; then
    SOURCE_BUILD_INSIDE=yes exec unshare --mount "$0" "$@"
fi
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
unset VXC_LMDB_SOURCE VXC_RAFT_SOURCE

# The directories above $work may be closed to an ordinary user.
home=/var/local checkout=/var/local/checkout
mkdir -p "$work/home/checkout"
tar -C "$repository" --exclude=./.git --exclude=./build --exclude='./vxc-*' --exclude=target -c . |
    tar -C "$work/home/checkout" -x
mount --bind "$work/home" "$home" || give_up 'a private mount namespace' 'this test needs root'

# passes NAME COMMAND…
passes() {
    "${@:2}" >"$work/output" 2>&1 || give_up "$1" "$(tail -n 60 "$work/output")"
    ok "$1"
}

as_user() {
    setpriv --reuid nobody --regid nogroup --clear-groups env --ignore-environment --chdir="$checkout" \
        HOME="$home" PATH="$home/python/bin:/usr/bin:/bin" CC=gcc-11 CFLAGS=-Werror CCACHE_DISABLE=1 "$@"
}

command -v gcc-11 >/dev/null || give_up 'gcc 11 is installed' 'Debian 12 has it as gcc-11'
passes 'a Python environment is created' /usr/bin/python3 -m venv "$home/python"
passes 'CMake is installed there' "$home/python/bin/pip" --disable-pip-version-check install cmake==3.22.6
chown -R nobody: "$home"
equal 'the user has CMake 3.22' 'cmake version 3.22.6' "$(as_user cmake --version | head -n 1)"
for file in $(dpkg-query --listfiles libraft-dev 2>/dev/null | grep -E '\.(h|a|pc)$'); do
    mount --bind /dev/null "$file"
done

passes 'tools/up builds' as_user tools/up --build-only
check 'libraft was compiled' grep -q 'libraft: building from' "$checkout/build/release-configure.log"
check 'the server was compiled by gcc 11' grep -q 'GCC: .* 11\.' <(readelf -p .comment "$checkout/build/release/vxcd")

PATH=$checkout/build/release:$PATH
members_begin 3
check 'a cluster of these programs accepts a write' vxc --timeout "${hang_seconds}s" map put kept key value
member_kill "$primary"
check 'it elects another primary after kill -9' members_elect
equal 'the write has survived' value "$(vxc --timeout "${hang_seconds}s" map get kept key)"
check 'and the cluster accepts new ones' vxc --timeout "${hang_seconds}s" map put kept key again

passes 'the build is installed' as_user cmake --install build/release --prefix "$home/prefix"
rm "$home"/prefix/lib*/libvxc*.so*
# shellcheck disable=SC2016 # expanded by the inner shell
passes 'a program links the static library without libraft' as_user PKG_CONFIG_PATH="$home/prefix/lib/pkgconfig" \
    sh -c '$CC -o ../program tests/integration/install/install_program.c $(pkg-config --static --cflags --libs vxc)'
equal 'and works' "$(vxcd --version | cut -d ' ' -f 2)" "$("$home/program" "$VERTX_CLUSTER_ENDPOINTS" 2>&1)"
finish
