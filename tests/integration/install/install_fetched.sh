#!/bin/bash
# The source as others include it: by FetchContent and ExternalProject, from the URL of a repository. They get the
# targets that find_package gives, and neither our programs and tests nor our rules for warnings.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"

# The files as they are now, committed or not; only those that a library needs.
mkdir "$work/origin" "$work/user"
tar -C "$repository" --exclude=target -c CMakeLists.txt LICENSE-APACHE LICENSE-MIT include src storage tools |
    tar -C "$work/origin" -x
git -C "$work/origin" init -q -b main
git -C "$work/origin" add -A
git -C "$work/origin" -c user.name=test -c user.email=test@localhost commit -q -m state

cp "$repository/tests/integration/install/install_program.c" "$work/user/program.c"
cp "$repository/tests/integration/install/install_program.c" "$work/user/program.cpp"
cat >"$work/user/CMakeLists.txt" <<END
cmake_minimum_required(VERSION 3.22)
project(user LANGUAGES CXX)
include(FetchContent)
FetchContent_Declare(vxc GIT_REPOSITORY file://$work/origin GIT_TAG main)
FetchContent_MakeAvailable(vxc)
get_directory_property(options COMPILE_OPTIONS)
get_directory_property(definitions COMPILE_DEFINITIONS)
message(STATUS "leaked: [\${options}\${definitions}]")
foreach(library client client_static vxc vxc_static)
    if(TARGET vxc::\${library})
        add_executable(with_\${library} program.cpp)
        target_link_libraries(with_\${library} PRIVATE vxc::\${library})
    endif()
endforeach()
END

options=()
! command -v ccache >/dev/null || options=(-DCMAKE_C_COMPILER_LAUNCHER=ccache)

node_start "$work/data"

# The version does not depend on the history of the repository that was fetched.
version=$(sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "$VXC_BIN/CMakeCache.txt")

# works NAME PROGRAM: it writes its version to the node and reads it back.
works() {
    equal "$1 works" "$version" "$("$2" "$VERTX_CLUSTER_ENDPOINTS" 2>&1)"
}

check 'without the node: configured' cmake -S "$work/user" -B "$work/client" -DVXC_NODE=OFF "${options[@]}"
check 'without the node: built' cmake --build "$work/client" -j 2
works 'C++ with vxc::client' "$work/client/with_client"
works 'C++ with vxc::client_static' "$work/client/with_client_static"
check 'there is no target of the node' test ! -e "$work/client/with_vxc"
equal 'no library but the own one and those of checksums and TLS' 'libcrypto libdeflate libssl libvxc-client' \
    "$(ldd "$work/client/with_client" | grep -oE 'lib(vxc[a-z-]*|lmdb|uv|crypto|lz4|z|uring|xxhash|deflate|ssl)\b' |
        sort -u | xargs)"
check 'libraft and LMDB were not looked for' test -z "$(grep -E 'RAFT|LMDB' "$work/client/CMakeCache.txt")"

cmake -S "$work/user" -B "$work/all" -DVXC_SYSTEM_RAFT=OFF "${options[@]}" >"$work/configure.log" 2>&1 ||
    not_ok 'with the node: configured' "$(tail -n 5 "$work/configure.log")"
equal 'nothing of ours reaches the including project' '-- leaked: []' "$(grep 'leaked' "$work/configure.log")"
check 'libraft is built from source' grep -q 'libraft: building from' "$work/configure.log"
check 'with the node: built' cmake --build "$work/all" -j 2
works 'C++ with vxc::vxc' "$work/all/with_vxc"
works 'C++ with vxc::vxc_static' "$work/all/with_vxc_static"
check 'neither programs nor tests were built' \
    test -z "$(find "$work/all" -name vxc-src -prune -o -type f \( -name vxcd -o -name '*_test' \) -print)"

# ---- as a project of its own, which is installed for this one ----

mkdir "$work/external"

cat >"$work/external/CMakeLists.txt" <<END
cmake_minimum_required(VERSION 3.22)
project(external LANGUAGES CXX)
include(ExternalProject)
ExternalProject_Add(vxc GIT_REPOSITORY file://$work/origin GIT_TAG main
    CMAKE_ARGS -DVXC_TOOLS=OFF -DCMAKE_INSTALL_PREFIX=$work/installed ${options[*]})
ExternalProject_Add(user SOURCE_DIR $work/user-installed DEPENDS vxc INSTALL_COMMAND ""
    BINARY_DIR $work/user-built CMAKE_ARGS -DCMAKE_PREFIX_PATH=$work/installed)
END
mkdir "$work/user-installed"
cp "$work/user/program.cpp" "$work/user-installed"
cat >"$work/user-installed/CMakeLists.txt" <<END
cmake_minimum_required(VERSION 3.22)
project(user LANGUAGES CXX)
find_package(vxc REQUIRED)
foreach(library vxc vxc_static)
    add_executable(with_\${library} program.cpp)
    target_link_libraries(with_\${library} PRIVATE vxc::\${library})
endforeach()
END
check 'by ExternalProject: configured' cmake -S "$work/external" -B "$work/external-built"
check 'by ExternalProject: built' env CMAKE_BUILD_PARALLEL_LEVEL=2 cmake --build "$work/external-built"
works 'ExternalProject, vxc::vxc' "$work/user-built/with_vxc"
works 'ExternalProject, vxc::vxc_static' "$work/user-built/with_vxc_static"
libraries=$work/external-built/vxc-prefix/src/vxc-build
check "the command line's libraries were not asked for" \
    eval "! grep -rqi 'jansson\|libedit\|libevent\|cmocka' '$libraries/CMakeCache.txt'"
equal 'without a build type, warnings are not errors' 0 "$(grep -c -e ' -Werror ' "$libraries/compile_commands.json")"
node_stop
finish
