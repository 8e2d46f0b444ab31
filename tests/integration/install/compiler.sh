#!/bin/bash
# The scripts and CMake select a compiler that suffices, and refuse an older one with the remedy.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/sources.sh
. "$repository/tests/lib/sources.sh"
# shellcheck source=/dev/null
. "$repository/tools/lib/platforms.sh"

real=$(find_compiler) || give_up 'a compiler suffices'
unset CC
mkdir "$work/bin" "$work/checkout"
cp -r "$repository"/{tools,CMakePresets.json} "$work/checkout"
cat >"$work/checkout/CMakeLists.txt" <<'END'
cmake_minimum_required(VERSION 4.4)
project(example C)
add_custom_target(installable)
END

# add_compiler NAME [OPTION…]: this machine's compiler under another name.
add_compiler() {
    printf '#!/bin/bash\nPATH=%q exec %s %s "$@"\n' "$PATH" "$real" "${*:2}" >"$work/bin/$1"
    chmod +x "$work/bin/$1"
}

# add_old_compiler NAME: it reports the last version that is too old.
add_old_compiler() {
    if $real -dM -E -x c /dev/null | grep -q __clang_major__; then
        add_compiler "$1" -w -U__clang_major__ -D__clang_major__=18
    else
        add_compiler "$1" -w -U__GNUC__ -D__GNUC__=15
    fi
}

up() {
    PATH=$work/bin:$PATH "$work/checkout/tools/up" --no-install --build-only
}

configured_compiler() {
    sed -n 's/^CMAKE_C_COMPILER:[A-Z]*=//p' "$work/checkout/build/release/CMakeCache.txt"
}

for name in cc gcc ${versioned_compilers:?} clang; do
    add_old_compiler "$name"
done
CC=$work/bin/cc exits_with 'CMake refuses an old compiler' 1 'needs GCC 16, Clang 19 or newer' \
    cmake -G Ninja -S "$repository" -B "$work/old"
check 'and names it' grep -F "($work/bin/cc)" "$work/output"
exits_with 'so does tools/up' 2 'PATH has no such compiler: install one or set CC' up

add_compiler clang-20
CC=gcc exits_with 'an old compiler in CC is not replaced silently' 2 "but CC is 'gcc'" up
exits_with 'without CC, a newer compiler is found' 0 'built build/release' up
equal 'and used' "$work/bin/clang-20" "$(configured_compiler)"

add_old_compiler clang-20
add_compiler gcc-16
exits_with 'a build directory with an old compiler is configured again' 0 'built build/release' up
equal 'with the new one' "$work/bin/gcc-16" "$(configured_compiler)"
finish
