# shellcheck shell=sh disable=SC2030,SC2031 # the other functions run inside the subshell of the first
# Static vxcd and vxc. Needs tools/lib/common.sh, packages.sh, build.sh and sysroot.sh.
#
# Both architectures are built in the same way, against this Debian release's archives in build/static/ARCH/sysroot,
# whatever the machine's own architecture and installed libraries are.

: "${root:?the top of the checkout}"
static_architectures='x86_64 aarch64'
# libc-bin and ncurses-base have data files that vxc embeds. Debian 13's libcrypto needs zstd.
static_packages='libc6-dev libc-bin ncurses-base libssl-dev libzstd-dev libuv1-dev liburing-dev
    zlib1g-dev liblz4-dev libdeflate-dev libxxhash-dev libjansson-dev uthash-dev libevent-dev libedit-dev'

# has_foreign_programs OUT: it holds the programs of another architecture than this machine's.
has_foreign_programs() {
    for architecture in $static_architectures; do
        [ "$architecture" = "$(uname -m)" ] || [ ! -d "$1/static/$architecture" ] || return 0
    done
    return 1
}

# build_static OUT QUICK OFFLINE: writes OUT/static/ARCH and, with the debug symbols, OUT/debug/ARCH. If QUICK is not
# empty, it builds only for this machine and without link-time optimization. If OFFLINE is not empty, it does not
# update the libraries.
build_static() (
    for tool in clang-22 ld.lld-22 llvm-objcopy-22 jq; do
        command -v $tool >/dev/null || die 2 "$tool is not installed: run tools/package without --no-install"
    done
    codename=$(debian_codename)
    case $codename in
    bookworm) debian_release=12 libgcc=libgcc-12-dev ;;
    trixie) debian_release=13 libgcc=libgcc-14-dev ;;
    esac
    mkdir -p "$root/build/static"
    # Tests and tools/up may ask for the programs at the same time.
    exec 9>"$root/build/static/lock"
    flock 9
    lto=ON offline=$3
    [ -z "$2" ] || lto=OFF static_architectures=$(uname -m)
    for architecture in $static_architectures; do
        step "building the static programs for $architecture"
        triplet=$architecture-linux-gnu directory=$root/build/static/$architecture
        mkdir -p "$directory"
        static_sysroot
        static_compile
        static_publish "$1/static/$architecture" "$1/debug/$architecture"
    done
)

static_sysroot() {
    case $architecture in
    x86_64) debian_architecture=amd64 ;;
    aarch64) debian_architecture=arm64 ;;
    *) die 2 "static programs are built only for x86_64 and aarch64, not for $architecture" ;;
    esac
    # shellcheck disable=SC2086 # a list of words
    set -- "$directory/sysroot" "$codename" "$debian_architecture" "$libgcc" $static_packages
    sysroot "$@"
    if sysroot_is_stale "$1"; then
        if [ -n "$offline" ]; then
            say "the libraries date from $(date -r "$1/.request" +%F); to update them, omit --no-install"
        else
            sysroot_update "$@" || die 1 "cannot update the libraries: to use those of $(date -r "$1/.request" +%F)," \
                'add --no-install'
        fi
    fi
    [ ! -e "$directory/sysroot/.prepared" ] || return 0
    # Unpacked files have old timestamps, so ninja would not notice that they changed.
    rm -rf "$directory/cmake"
    libraries=$directory/sysroot/usr/lib/$triplet
    # CMake would prefer the shared libraries.
    rm -f "$libraries"/*.so
    [ -e "$libraries/libuv.a" ] || ln -s libuv_a.a "$libraries/libuv.a"
    # With Debian 13's OpenSSL, these tables would make the embedded Vert.x artifact larger than Hazelcast. The price
    # is that a stack trace stops at a frame of libcrypto.
    llvm-objcopy-22 --remove-section=.eh_frame "$libraries/libcrypto.a"
    touch "$directory/sysroot/.prepared"
}

static_compile() {
    # CMake reads most of a toolchain file only once, and caches what a failed configuration found.
    toolchain=$root/tools/packaging/static/toolchain.cmake
    if ! cmp -s "$toolchain" "$directory/cmake/toolchain.used" ||
        ! grep -qx "VXC_LTO:BOOL=$lto" "$directory/cmake/CMakeCache.txt"; then
        rm -rf "$directory/cmake"
        launcher=$(command -v ccache) || true
        quietly "$directory/configure.log" cmake -S "$root" -B "$directory/cmake" -G Ninja \
            --toolchain "$toolchain" -DCMAKE_SYSROOT="$directory/sysroot" \
            -DVXC_STATIC_TRIPLET="$triplet" -DVXC_STATIC=ON \
            -DVXC_SYSTEM_LMDB=OFF -DVXC_SYSTEM_RAFT=OFF -DVXC_LTO="$lto" \
            -DCMAKE_BUILD_TYPE=Release -DVXC_TESTS=OFF -DVXC_INSTALL=OFF -DCMAKE_C_COMPILER_LAUNCHER="$launcher" ||
            die 1 "configuring the static build failed"
        cp "$toolchain" "$directory/cmake/toolchain.used"
    fi
    # shellcheck disable=SC2154 # from build.sh
    quietly "$directory/build.log" cmake --build "$directory/cmake" -j "$build_jobs" --target vxcd vxc ||
        die 1 "the static build failed"
}

# static_publish DIR DEBUG_DIR
static_publish() {
    stage=$directory/stage
    rm -rf "$stage"
    mkdir -p "$stage" "$1" "$2"
    built_version "$directory/cmake" >"$stage/VERSION"
    scripts=$root/tools/packaging/static static_version=$(cat "$stage/VERSION")
    "$scripts/contents" "$directory/sysroot" "$directory/cmake/vxcd.map" "$directory/cmake/vxc.map" >"$stage/contents"
    "$scripts/notices" "$static_version" "$directory/sysroot" "$stage/contents" >"$stage/THIRD-PARTY-NOTICES"
    "$scripts/sbom" "$static_version" "$debian_release" "$stage/contents" >"$stage/sbom.cdx.json"
    for program in vxcd vxc; do
        llvm-objcopy-22 --only-keep-debug "$directory/cmake/$program" "$stage/$program.debug"
        llvm-objcopy-22 --strip-all --remove-section=.comment --add-gnu-debuglink="$stage/$program.debug" \
            "$directory/cmake/$program" "$stage/$program"
        replace_if_changed "$stage/$program.debug" "$2"
    done
    (cd "$stage" && sha256sum vxcd vxc THIRD-PARTY-NOTICES sbom.cdx.json >SHA256SUMS)
    # VERSION comes last: the Maven build takes it as the sign of a complete directory.
    for file in vxcd vxc THIRD-PARTY-NOTICES sbom.cdx.json SHA256SUMS VERSION; do
        replace_if_changed "$stage/$file" "$1"
    done
    rm -r "$stage"
    say "${1#"$PWD"/}"
}

# replace_if_changed FILE DIR: an unchanged file keeps its timestamp, and a running program is not overwritten.
replace_if_changed() {
    target=$2/${1##*/}
    if ! cmp -s "$1" "$target"; then
        cp "$1" "$target.new"
        mv "$target.new" "$target"
    fi
}
