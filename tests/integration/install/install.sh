#!/bin/bash
# The library as its users meet it: installed into a prefix of its own, found by pkg-config and by
# CMake, linked shared and static, from C and C++; it shows what its headers declare and nothing
# else.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"

prefix=$work/prefix
program=$repository/tests/integration/install/install_program.c
version=$(sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "$VXC_BIN/CMakeCache.txt")
built=$("$VXC_BIN/vxcd" --version) built=${built#vxcd }
warnings='-Wall -Wextra -Werror -pedantic'

cmake --install "$VXC_BIN" --prefix "$prefix" >"$work/install.log" 2>&1 ||
    give_up 'cmake --install' "$(tail -n 5 "$work/install.log")"
libdir=$(dirname "$(find "$prefix" -name 'libvxc.so' | head -n 1)")
PKG_CONFIG_PATH=$libdir/pkgconfig
export PKG_CONFIG_PATH

for file in bin/vxcd bin/vxc include/vxc.h include/vxc/client.h include/vxc/error.h share/man/man8/vxcd.8 \
    share/man/man5/vxcd.conf.5 share/bash-completion/completions/vxc share/zsh/site-functions/_vxc \
    share/fish/vendor_completions.d/vxc.fish lib/sysusers.d/vertx-cluster.conf \
    share/vertx-cluster/vxcd.conf.example share/doc/vertx-cluster/{NOTICE,licenses/{LGPL-3.0,GPL-3.0,OLDAP-2.8}.txt}; do
    check "installed: $file" test -f "$prefix/$file"
done
check 'the installed programs run' "$prefix/bin/vxcd" --version
check 'their version is that of the release, and of the build' test "${built%%+*}" = "$version"

# ---- manual, service ----

for command in $("$prefix/bin/vxc" help | sed -n '/^usage/,/^options/s/^  \([a-z]*\) .*/\1/p'); do
    [ -f "$prefix/share/man/man1/vxc-$command.1" ] || not_ok "there is a page of vxc $command"
done
equal 'mandoc finds nothing wrong in the manual' '' "$(mandoc -Tlint "$prefix"/share/man/man?/* 2>&1)"
equal 'each option of vxcd has its paragraph' "$(vxcd --help | grep -c '^  --')" \
    "$(grep -c '^.fB.-.-' "$prefix/share/man/man8/vxcd.8")"

unit=$prefix/lib/systemd/system/vertx-cluster.service
check 'the unit starts the installed program' grep -q "^ExecStart=$prefix/bin/vxcd " "$unit"
check 'systemd knows all that the unit says' systemd-analyze verify --man=no "$unit"
check 'it exposes little' systemd-analyze security --offline=1 --threshold=15 "$unit"
check 'the unit lets the node list its addresses' grep -q '^RestrictAddressFamilies=.*AF_NETLINK' "$unit"
backups=$(sed -n 's|^#backup = /var/lib/||p' "$prefix/etc/vertx-cluster/vxcd.conf")
check 'the unit creates the suggested backup directory' grep -qx "StateDirectory=vertx-cluster $backups" "$unit"
echo 'port = 7499' >"$prefix/etc/vertx-cluster/vxcd.conf"
cmake --install "$VXC_BIN" --prefix "$prefix" >"$work/install.log" 2>&1
equal 'another installation leaves the options alone' 'port = 7499' "$(cat "$prefix/etc/vertx-cluster/vxcd.conf")"
check 'vxc looks for the installed node where they say' \
    eval "(cd / && ! '$prefix/bin/vxc' ping --timeout 10ms 2>&1) | grep -F 127.0.0.1:7499"

# ---- what the libraries show ----

# Names of our functions in the compiler's account of declarations.
public() {
    grep -F "$prefix/include/" | grep -v '\*/ static' | grep -oE '\bvxc_[a-z0-9_]+ \(' | tr -d ' (' | sort -u
}

# Every function that the installed headers declare.
declared() {
    (cd "$prefix/include" && find . -name '*.h' -printf '#include <%P>\n') >"$work/all.c"
    gcc -I "$prefix/include" -fsyntax-only -aux-info "$work/all.txt" "$work/all.c" || return
    public <"$work/all.txt"
}

functions=$(declared)
check 'the headers declare functions' test "$(wc -l <<<"$functions")" -gt 30
equal 'the shared library exports what the headers declare, and nothing else' "$functions" \
    "$(nm -D --defined-only "$libdir/libvxc.so" | awk '$2 != "A" { sub(/@.*/, "", $3); print $3 }' | sort -u)"
equal 'the static library defines the same names' "$functions" \
    "$(nm -g --defined-only "$libdir/libvxc.a" 2>/dev/null | awk 'NF == 3 { print $3 }' | sort -u)"
equal 'its SONAME' libvxc.so.1 \
    "$(readelf -d "$libdir/libvxc.so" | sed -n 's/.*SONAME.*\[\(.*\)\]/\1/p')"

client_functions=$(nm -D --defined-only "$libdir/libvxc-client.so" |
    awk '$2 != "A" { sub(/@.*/, "", $3); print $3 }' | sort -u)
equal 'the library of the client has all functions but those of the node' \
    "$(grep -v "^/\* $prefix/include/vxc/node" "$work/all.txt" | public)" "$client_functions"
equal 'so has its static form' "$client_functions" \
    "$(nm -g --defined-only "$libdir/libvxc-client.a" 2>/dev/null | awk 'NF == 3 { print $3 }' | sort -u)"
equal 'it needs libc, checksums and TLS, nothing else' 'libc.so.6 libcrypto.so.3 libdeflate.so.0 libssl.so.3' \
    "$(readelf -d "$libdir/libvxc-client.so" | sed -n 's/.*NEEDED.*\[\(.*\)\]/\1/p' |
        grep -v '^ld-linux' | sort | xargs)"
for library in vxc vxc-client; do
    check "lib$library stays loaded: a thread of its own may run in it" \
        eval "readelf -d '$libdir/lib$library.so' | grep -q NODELETE"
done

# ---- the headers ----

each_alone() { # COMPILER OPTION…
    local header
    for header in "$prefix"/include/vxc.h "$prefix"/include/vxc/*.h; do
        # shellcheck disable=SC2086 # words
        "$@" $warnings -fsyntax-only -I "$prefix/include" -include "$header" /dev/null || return
    done
}

# Packages of the headers that ours include.
included_packages() {
    gcc -M -I "$prefix/include" "$work/all.c" | tr -s ' \134' '\n' | grep '^/usr/include' |
        sort -u | xargs dpkg-query -S | cut -d: -f1 | tr ',' '\n' | tr -d ' ' | sort -u
}

check 'each header alone is C99' each_alone gcc -x c -std=c99
check 'each header alone is C++11' each_alone g++ -x c++ -std=c++11
check 'each header alone is C++20' each_alone g++ -x c++ -std=c++20
equal 'the headers include nothing but libc' '' \
    "$(included_packages | grep -vxE 'libc6-dev|linux-libc-dev')"

# ---- programs ----

node_start "$work/data"

# works NAME PROGRAM: it runs and says the version that it wrote to the node and read back.
works() {
    equal "$1" "$built" "$(LD_LIBRARY_PATH=$libdir "$2" "$VERTX_CLUSTER_ENDPOINTS" 2>&1)"
}

needs_shared() {
    readelf -d "$1" | grep -q 'NEEDED.*libvxc'
}

flags=$(pkg-config --cflags vxc)
equal 'pkg-config knows the version' "$version" "$(pkg-config --modversion vxc)"
# shellcheck disable=SC2046,SC2086 # words
{
    check 'C by pkg-config, shared' gcc -std=c99 $warnings $flags "$program" -o "$work/c_shared" \
        $(pkg-config --libs vxc)
    check 'C by pkg-config, static' gcc -std=c99 $warnings $flags "$program" -o "$work/c_static" \
        $(pkg-config --static --libs vxc | sed 's/-lvxc\b/-l:libvxc.a/')
    check 'C++ by pkg-config, shared' g++ -std=c++11 $warnings $flags -x c++ "$program" \
        -o "$work/cxx_shared" $(pkg-config --libs vxc)
    check 'C by pkg-config, the client alone, shared' gcc -std=c99 $warnings $flags "$program" \
        -o "$work/client_shared" $(pkg-config --libs vxc-client)
    check 'C by pkg-config, the client alone, static' gcc -std=c99 $warnings $flags "$program" \
        -o "$work/client_static" $(pkg-config --static --libs vxc-client | sed 's/-lvxc-client\b/-l:libvxc-client.a/')
}
works 'the shared C program works' "$work/c_shared"
works 'the static C program works' "$work/c_static"
works 'the C++ program works' "$work/cxx_shared"
works 'the shared program of the client alone works' "$work/client_shared"
works 'the static program of the client alone works' "$work/client_static"
check 'the shared program needs the library' needs_shared "$work/c_shared"
check 'the static program does not' eval "! needs_shared '$work/c_static'"

# A program that embeds a node may contain all of another LMDB.
for library in libvxc.so libvxc.a; do
    # shellcheck disable=SC2046,SC2086 # words
    check "$library links beside the program's own LMDB" gcc $flags "$repository/docs/examples/node_map.c" \
        -o "$work/own_lmdb" -rdynamic -Wl,--whole-archive -l:liblmdb.a -Wl,--no-whole-archive \
        $(pkg-config --static --libs vxc | sed "s/-lvxc\b/-l:$library/")
    check 'and its node runs' env LD_LIBRARY_PATH="$libdir" "$repository/docs/examples/run" "$work/own_lmdb"
done

mkdir "$work/user"
cp "$program" "$work/user/program.c"
cp "$program" "$work/user/program.cpp"
cat >"$work/user/CMakeLists.txt" <<EOF
cmake_minimum_required(VERSION 3.25)
project(user LANGUAGES C CXX)
find_package(vxc 0.1 REQUIRED) # as a program written against the first release
find_package(vxc $version EXACT REQUIRED)
add_executable(shared program.c)
target_link_libraries(shared PRIVATE vxc::vxc)
add_executable(static program.c)
target_link_libraries(static PRIVATE vxc::vxc_static)
add_executable(cxx program.cpp)
target_link_libraries(cxx PRIVATE vxc::vxc)
add_executable(client program.c)
target_link_libraries(client PRIVATE vxc::client)
add_executable(client_static program.c)
target_link_libraries(client_static PRIVATE vxc::client_static)
EOF
check 'CMake finds the package' cmake -S "$work/user" -B "$work/user/build" \
    -DCMAKE_PREFIX_PATH="$prefix"
check 'CMake builds with it' cmake --build "$work/user/build"
for kind in shared static cxx client client_static; do
    works "the program by find_package works: $kind" "$work/user/build/$kind"
done
check 'the one of vxc::vxc needs the library' needs_shared "$work/user/build/shared"
check 'the one of vxc::vxc_static does not' eval "! needs_shared '$work/user/build/static'"
node_stop

finish
