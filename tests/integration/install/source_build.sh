#!/bin/bash
# source_build.sh oldest|newest: an ordinary user runs the README's commands on a simulated distribution, which has its
# own compiler, headers, libraries and tools, no Debian mirror, and regenerated source archives behind a proxy. PATH
# has only the programs of a minimal system and of the packages that tools/up names.
#
#   oldest   Ubuntu 22.04's identity; Clang 19; of each library, at most the older version of Ubuntu 22.04 and RHEL 9
#   newest   Fedora's identity; current versions
#
# The kernel, the shell and the C library at run time are this machine's. Needs root, x86-64, tests/java/build,
# micromamba, a Debian mirror and Maven downloads.
[ -n "${SOURCE_BUILD_INSIDE:-}" ] || SOURCE_BUILD_INSIDE=yes exec unshare --mount "$0" "$@"
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/sources.sh
. "$repository/tests/lib/sources.sh"
for library in common platforms sysroot; do
    # shellcheck source=/dev/null
    . "$repository/tools/lib/$library.sh"
done

# The directories above $work may be closed to an ordinary user.
home=/var/local
checkout=$home/checkout prefix=$home/libraries
mkdir -p "$work/home/bin"
mount --bind "$work/home" "$home" || give_up 'a private mount namespace' 'this test needs root'

# passes NAME COMMAND…
passes() {
    "${@:2}" >"$work/output" 2>&1 || give_up "$1" "$(tail -n 150 "$work/output")"
    ok "$1"
}

# conda DIRECTORY PACKAGE…
conda() {
    passes "conda-forge provides ${*:2}" micromamba create -y -p "$home/$1" -c conda-forge "${@:2}"
}

# Debian 11 has the old versions that conda-forge lacks.
add_debian_11_packages() {
    local usr=$home/debian/usr name
    passes 'Debian 11 provides the rest' sysroot "$home/debian" bullseye amd64 \
        bats libcmocka-dev libjansson-dev liburing-dev uthash-dev
    cp -a "$usr"/include/{cmocka*,jansson*,liburing*,uthash.h} "$prefix/include"
    for name in cmocka jansson uring; do
        cp -a "$usr/lib/x86_64-linux-gnu/lib$name".so* "$prefix/lib"
    done
    for name in cmocka jansson liburing; do
        sed "s|/x86_64-linux-gnu||; s|/usr|$prefix|" "$usr/lib/x86_64-linux-gnu/pkgconfig/$name.pc" \
            >"$prefix/lib/pkgconfig/$name.pc"
    done
    # Neither has liburing 2.1. Release 0.7 stands in, with the three later changes that the source relies on.
    sed -i 's/\btypeof\b/__typeof__/; s/\boff_t offset/__u64 offset/' "$prefix"/include/liburing{.h,/barrier.h}
    printf '#include <stdlib.h>\n#define io_uring_free_probe free\n' >>"$prefix/include/liburing.h"
    sed -i 's/^Version:.*/Version: 2.0/' "$prefix/lib/pkgconfig/liburing.pc"
    ln -s "$usr/bin/bats" "$home/bin"
}

case ${1:-} in
oldest)
    identity=$'ID=ubuntu\nID_LIKE=debian\nVERSION_CODENAME=jammy' compiler='clang=19' made_by='clang version 19[.]'
    conda libraries --no-deps libuv=1.42.0 libdeflate=1.9 xxhash=0.8.0 lz4-c=1.9.3 zlib=1.2.11 libzlib=1.2.11 \
        openssl=3.0.0 libedit=3.1.20191231 ncurses=6.2 lmdb=0.9.24
    conda libevent --no-deps libevent=2.1.12 # its package asks for a later OpenSSL
    cp -a "$home"/libevent/{include,lib} "$prefix"
    conda tools cmake=4.4 ninja=1.10 python=3.15 jq=1.6
    add_debian_11_packages
    ln -s /usr/bin/dpkg-query "$home/bin"
    ;;
newest)
    identity=ID=fedora compiler='gcc=16' made_by='GCC: .* 16[.]'
    conda libraries libuv libdeflate xxhash lz4-c zlib openssl=3.5 libevent libedit liburing jansson cmocka lmdb=0.9
    conda tools cmake ninja python=3.15 jq=1.8 bats-core
    cp /usr/include/uthash.h "$prefix/include"
    ln -s "$home/tools/bin/bats" "$home/bin"
    ;;
*) give_up 'the argument is oldest or newest' ;;
esac
conda java openjdk=25
cp -rL "$(mvn -B --version | sed -n 's/^Maven home: //p')" "$home/maven"
conda compiler "$compiler" binutils sysroot_linux-64=2.34 kernel-headers_linux-64=5.14
ln -s "$home"/tools/bin/{cmake,ctest,ninja,python3,jq} "$home/maven/bin/mvn" "$prefix"/bin/{openssl,mdb_*} \
    /usr/bin/{sh,awk,pkg-config,ldd,getconf,getent,iconv} "$home/bin"
dpkg-query --listfiles bash coreutils grep sed tar gzip diffutils findutils util-linux procps | grep '/bin/.' |
    xargs ln -sf -t "$home/bin"

copy_checkout "$checkout"
mkdir "$checkout/build"
cp -a "$repository/build/zig" "$checkout/build"
serve_sources "$home"
chown nobody: "$home" && chown -R nobody: "$checkout"
echo "$identity" >"$work/os-release"
{ mount --bind "$work/os-release" /etc/os-release && mount -t tmpfs tmpfs /etc/apt; } || give_up 'another identity'

as_user() {
    setpriv --reuid nobody --regid nogroup --clear-groups env --ignore-environment --chdir="$checkout" \
        HOME="$home" PATH="$home/compiler/bin:$home/bin" JAVA_HOME="$home/java/lib/jvm" \
        CFLAGS="-isystem $prefix/include" LDFLAGS="-Wl,-rpath,$prefix/lib" \
        PKG_CONFIG_LIBDIR="$prefix/lib/pkgconfig" https_proxy="$proxy" SSL_CERT_FILE="$home/ca.pem" \
        MAVEN_OPTS="-Duser.home=$home -Djavax.net.ssl.trustStore=$home/cacerts -Djavax.net.ssl.trustStorePassword=changeit" \
        "$@"
}

passes './tools/up' as_user ./tools/up
check "$compiler compiled the server" grep "$made_by" <(readelf -p .comment "$checkout/build/release/vxcd")
equal "with none of this machine's headers" 0 "$(as_user ninja -C build/release -t deps | grep -c '^ */usr/')"
passes './tools/up vertx' as_user ./tools/up vertx
check 'the artifacts have a native node' grep 'includes these nodes: portable, native x86_64' "$work/output"
equal 'the applications used it' '' "$(grep -h portable "$checkout"/build/example-*.log)"
equal 'each source came from upstream, once' "$(listed source | wc -l)" "$(grep -c '"GET .* 200 ' "$work/served.log")"
exits_with 'a tier that needs Debian is refused' 2 'needs Debian 12 or 13' as_user ./tools/test java.embedded.basic
passes './tools/test' as_user ./tools/test
tail -n 1 "$work/output" | sed 's/^/# /'

passes 'the build is installed' as_user cmake --install build/release --prefix "$home/prefix"
rm "$home"/prefix/lib*/libvxc*.so*
# shellcheck disable=SC2016 # expanded by the inner shell
passes 'a program links the static library without libraft' as_user PKG_CONFIG_PATH="$(echo "$home"/prefix/lib*/pkgconfig)" \
    sh -c '$0 $LDFLAGS -o ../program tests/integration/install/install_program.c $(pkg-config --static --cflags --libs vxc)' \
    "${compiler%=*}"
node_start "$work/data"
equal 'and works' "$(vxcd --version | cut -d ' ' -f 2)" "$("$home/program" "$VERTX_CLUSTER_ENDPOINTS" 2>&1)"
finish
