# shellcheck shell=sh
# Building a preset of CMakePresets.json into build/<preset>. Needs tools/lib/common.sh and platforms.sh.

: "${root:?the top of the checkout}"
build_jobs=$(nproc 2>/dev/null || echo 2)
# What a compiler cache knows from another folder, or from another preset, serves here too.
export CCACHE_BASEDIR="$root" CCACHE_NOHASHDIR=1

# build PRESET [TARGET…]: configures when needed and builds the targets, all of them without any.
# The first configuration leaves the unit tests out when their library is not installed, so that the
# programs can be built with less; tools/test enables them.
build() {
    build_preset=$1
    shift
    build_folder=$root/build/$build_preset
    build_log=$root/build/$build_preset.log
    mkdir -p "$root/build"
    if [ ! -f "$build_folder/build.ninja" ] || has_unusable_compiler "$build_folder"; then
        tests=ON
        pkg-config --exists cmocka || tests=OFF
        configure "$build_preset" -DVXC_TESTS=$tests || return 1
    fi
    # Ninja configures again by itself when a CMakeLists.txt has changed.
    [ $# -eq 0 ] || set -- --target "$@"
    quietly "$build_log" cmake --build "$build_folder" -j "$build_jobs" "$@"
}

# configure PRESET OPTION…
configure() {
    configure_preset=$1
    shift
    require_tools cmake # an older one would only report that it cannot read the presets
    require_compiler
    ! has_unusable_compiler "$root/build/$configure_preset" || set -- --fresh "$@"
    launcher=''
    command -v ccache >/dev/null && launcher=-DCMAKE_C_COMPILER_LAUNCHER=ccache
    # shellcheck disable=SC2086 # an option or nothing
    (cd "$root" && quietly "$root/build/$configure_preset-configure.log" \
        cmake --preset "$configure_preset" $launcher "$@")
}

# has_unusable_compiler DIRECTORY: it was configured with a compiler that is too old or gone. CMake would keep that one.
has_unusable_compiler() {
    configured=$(sed -n 's/^CMAKE_C_COMPILER:[A-Z]*=//p' "$1/CMakeCache.txt" 2>/dev/null) &&
        [ -n "$configured" ] && ! compiler_suffices "$configured"
}

# built_version DIRECTORY: the product's version in a configured build directory.
built_version() {
    sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "$1/CMakeCache.txt"
}
