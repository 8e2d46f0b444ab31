#!/bin/bash
# Where the build gets libraft, and what tools/up does about missing packages on each system. The source archive is
# the checkout's copy. Everything else runs in private namespaces, against a Debian mirror on loopback.
# sources.sh tests the other origins and the verification.
if [ "${RAFT_SOURCE_INSIDE:-}" != yes ]; then
    top=$(dirname "$0")/../../..
    cmake -S "$top/tools/packaging/libraft" -B "$top/build/libraft" -DVXC_SYSTEM_RAFT=OFF >/dev/null || exit
    RAFT_SOURCE_INSIDE=yes exec unshare --net --mount "$0" "$@"
fi
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/sources.sh
. "$repository/tests/lib/sources.sh"
unset VXC_RAFT_SOURCE VXC_DEBIAN_MIRROR "${!PKG_CONFIG_@}" {http,no,all}_proxy {HTTP,HTTPS,NO,ALL}_PROXY

name=raft_0.22.1.orig.tar.gz
# The directories above $work may be closed to an ordinary user.
home=/var/local checkout=/var/local/checkout pool=$work/mirror/pool/main/r/raft
mkdir -p "$work/home/checkout" "$pool" "$work/apt/sources.list.d" "$work/apt/apt.conf.d" "$work/dpkg"
cp -r "$repository/tools" "$work/home/checkout"
cp "$repository/build/downloads/$name" "$pool"
cp "$pool/$name" "$work/home/good.tar.gz"
chown -R nobody: "$work/home"

mirror=http://127.0.0.1:8000
export https_proxy=$mirror # it refuses every request for upstream
echo "deb [trusted=yes] $mirror bookworm main" >"$work/apt/sources.list"
echo "Dir::State::status \"$work/dpkg/status\";" >"$work/apt/apt.conf.d/status"
packages=$work/mirror/dists/bookworm/main/binary-$(dpkg --print-architecture)
mkdir -p "$packages"
touch "$packages/Packages" "$work/dpkg/status" "$work/os-release"
{
    ip link set lo up && mount --bind "$work/home" "$home" && mount --bind "$work/apt" /etc/apt &&
        mount -t tmpfs -o mode=755 tmpfs /var/lib/apt && mount -t tmpfs -o mode=755 tmpfs /var/cache/apt &&
        mount --bind "$work/os-release" /etc/os-release
} || give_up 'private namespaces' 'this test needs root'
apt_configuration() {
    (cd /etc/apt && find . -type f -exec sha256sum {} + | sort)
}
apt_before=$(apt_configuration)

python3 -u -m http.server --bind 127.0.0.1 --directory "$work/mirror" 8000 >"$work/mirror.log" 2>&1 &
at_exit "kill $!"
wait_until "$hang_seconds" grep -q Serving "$work/mirror.log" || give_up 'the mirror starts'

# system_is ID [ID_LIKE]
system_is() {
    printf 'ID=%s\nID_LIKE="%s"\nVERSION_CODENAME=bookworm\n' "$1" "${2:-}" >"$work/os-release"
}

as_user() {
    setpriv --reuid nobody --regid nogroup --clear-groups env --chdir="$home" HOME="$home" TMPDIR="$home" "$@"
}

# configure DIRECTORY [OPTION…]
configure() {
    as_user cmake -G Ninja -S "$checkout/tools/packaging/libraft" -B "$@"
}

downloads() {
    grep -c "GET /pool/.*$name.* 200" "$work/mirror.log"
}

# ---- the system's library ----

# system_raft RELEASE: pkg-config finds a libraft 0.22.RELEASE, and no other.
system_raft() {
    mkdir -p "$home/raft"
    printf 'libdir=%s\nincludedir=%s\nName: raft\nDescription: raft\nVersion: 0.22.%s\n' \
        "$home/raft" "$home/raft" "$1" >"$home/raft/raft.pc"
    printf '#define RAFT_VERSION_%s\n' 'MAJOR 0' 'MINOR 22' "RELEASE $1" >"$home/raft/raft.h"
    touch "$home/raft/libraft.a"
    export PKG_CONFIG_LIBDIR=$home/raft
}

system_is debian
system_raft 1
exits_with "the system's 0.22.1 is used" 0 "libraft: using $home/raft/libraft.a" configure "$checkout/build/first"
equal 'and nothing is downloaded' 0 "$(downloads)"
exits_with 'VXC_RAFT_SOURCE takes precedence over it' 0 'libraft: building from' \
    configure "$home/file" -DVXC_RAFT_SOURCE="$home/good.tar.gz"
check 'a build outside the checkout does not write to it' test ! -e "$checkout/build/downloads"
for release in 0 10; do
    system_raft $release
    exits_with "the system's 0.22.$release is not used" 0 'libraft: building from' configure "$checkout/build/first"
done
system_raft 1
rm "$home/raft/libraft.a"
exits_with 'nor is a 0.22.1 without a static library' 0 'libraft: building from' \
    configure "$checkout/build/second" -DCMAKE_BUILD_TYPE=Debug

# ---- the source archive ----

equal "an ordinary user downloads it from apt's mirror, once for all build directories" 1 "$(downloads)"
check 'it compiles' as_user cmake --build "$checkout/build/second" -j 2
nm "$checkout/build/second/libraft.a" >"$work/symbols"
check 'the library has the engine' grep -q 'T raft_step$' "$work/symbols"
equal "and, like Debian's, no assertions, even in a debug build" 0 "$(grep -c __assert_fail "$work/symbols")"

check 'a build outside the checkout reads its archives' configure "$home/outside"
equal 'and downloads nothing' 1 "$(downloads)"
rm -r "$checkout/build/downloads"

# Debian's cloud images list their mirrors in a file.
echo "$mirror" >"$home/mirrors"
echo "deb mirror+file:$home/mirrors bookworm main" >"$home/sources.list"
echo "Dir::Etc::sourcelist \"$home/sources.list\";" >"$home/apt.conf"
APT_CONFIG=$home/apt.conf exits_with 'a list of mirrors works' 0 'downloading mirror+file:' configure "$home/listed"

rm "$pool/$name"
exits_with 'if the mirror lacks the file, the error says so' 1 ' 404 ' configure "$home/mirror"
check 'after upstream was tried' grep -q 'downloading .*/cowsql/raft/archive/' "$work/output"
unset PKG_CONFIG_LIBDIR

# ---- missing packages ----

up() {
    "$checkout/tools/up" --build-only
}

# dpkg knows no package here, and the mirror has none to install.
for system in debian 'ubuntu debian' 'linuxmint ubuntu'; do
    system_is "${system% *}" "${system#* }"
    DPKG_ADMINDIR=$work/dpkg exits_with "${system% *}: apt is asked for the packages" 2 \
        'Unable to locate package liblmdb-dev' up
done
mkdir "$work/no-compiler"
for name in cc gcc gcc-16 clang{,-19,-20,-21,-22}; do ln -s /bin/false "$work/no-compiler/$name"; done
CC='' PATH=$work/no-compiler:$PATH exits_with 'if apt has no compiler that suffices, the error says so' 2 \
    'Clang 19 or newer, but apt offers none' up
equal "apt's configuration is unchanged" "$apt_before" "$(apt_configuration)"

mkdir "$work/modules"
for directory in $(pkg-config --variable pc_path pkg-config | tr : ' '); do
    [ ! -d "$directory" ] || find "$directory" -name '*.pc' ! -name liblz4.pc ! -name jansson.pc \
        -exec cp -t "$work/modules" {} +
done
while IFS='|' read -r id like advice; do
    system_is "$id" "$like"
    PKG_CONFIG_LIBDIR=$work/modules exits_with "$id: the missing packages are named" 2 "$advice" up
    # This copy has no CMakePresets.json, which is where a build that was not refused stops.
    exits_with "$id: with all packages, the build starts" 1 'cmake --preset release' up
done <<'END'
fedora||dnf install jansson-devel lz4-devel
rocky|rhel centos fedora|CRB and EPEL
manjaro|arch|pacman -S --needed jansson lz4
opensuse-tumbleweed|opensuse suse|zypper install libjansson-devel liblz4-devel
gentoo||modules: jansson liblz4.
END

# A minimal container has little more than coreutils.
system_is fedora
mkdir "$work/minimal"
for program in dirname grep paste sed sort uname nproc; do ln -s "$(command -v $program)" "$work/minimal"; done
CC='' PATH=$work/minimal up >"$work/minimal.log" 2>&1
check 'without a compiler, the tools are named too' \
    grep -qx 'dnf install clang cmake gawk glibc-devel .*' "$work/minimal.log"
PATH=$work/minimal exits_with 'one command names the packages for Vert.x too' 2 ' java-devel ' "$checkout/tools/up" vertx

# ---- commands that cannot succeed ----

for system in fedora 'ubuntu debian'; do
    system_is "${system% *}" "${system#* }"
    exits_with "${system% *}: tools/package names the container build" 2 'in a container' "$checkout/tools/package"
    equal 'and prints nothing else' 1 "$(wc -l <"$work/output")"
done
system_is fedora
CC="${CC:-cc} -g" exits_with 'CC may have options' 1 'cmake --preset release' up
JAVA_HOME=/nonexistent exits_with 'a wrong JAVA_HOME is named' 2 'JAVA_HOME is /nonexistent' "$checkout/tools/up" vertx
mkdir -p "$work/java8/bin"
ln -s /bin/false "$work/java8/bin/java"
JAVA_HOME=$work/java8 exits_with 'an old JDK is refused' 2 'JDK 25 or newer' "$checkout/tools/up" vertx --no-install
equal 'before anything else' 1 "$(wc -l <"$work/output")"
mkdir "$work/outdated"
printf '#!/bin/sh\necho cmake version 3.25.1\n' >"$work/outdated/cmake"
printf '#!/bin/sh\necho Python 3.9.2\n' >"$work/outdated/python3"
chmod +x "$work"/outdated/*
PATH=$work/outdated:$PATH exits_with 'an old CMake is refused' 2 'CMake 4.4 or newer' up
PATH=$work/outdated:$PATH exits_with 'so is an old Python' 2 'Python 3.15 or newer' "$checkout/tools/test"
sed -i 's/^Version:.*/Version: 1.41.0/' "$work/modules/libuv.pc"
PKG_CONFIG_LIBDIR=$work/modules exits_with 'CMake refuses old libraries' 1 'missing or too old' \
    cmake -S "$repository" -B "$work/old"
equal 'and lists them all' 'libuv liblz4 jansson' "$(grep -oP '^ +\K\w+(?=>=)' "$work/output" | xargs)"

system_is alpine
exits_with 'Alpine is pointed to the static programs' 2 'use the static programs' up

system_is debian
mkdir "$work/bin"
while read -r kernel advice; do
    printf '#!/bin/sh\necho %s\n' "$kernel" >"$work/bin/uname"
    chmod +x "$work/bin/uname"
    for command in up test; do
        PATH=$work/bin:$PATH exits_with "$kernel: tools/$command says what to use" 2 "$advice" \
            "$checkout/tools/$command" --no-install
    done
done <<'END'
Darwin container image
MINGW64_NT-10.0 WSL 2
END
finish
