# vertx-cluster: one library per layer. A layer may include only the layers that it links.
#
#   tools → node → gateway → cluster → net → wire, tls → base
#                                    → consensus → fsm → state → disk → base
#                                    → snapshot → state, log → disk
#           client → wire, tls → base
cmake_minimum_required(VERSION 4.4)

# The product has one version. It is stored in the POM because Maven cannot read it from another file.
set(version_file ${CMAKE_CURRENT_SOURCE_DIR}/src/vertx/pom.xml)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${version_file})
file(READ ${version_file} pom)
if(NOT pom MATCHES "<revision>([0-9]+\\.[0-9]+\\.[0-9]+)</revision>")
    message(FATAL_ERROR "${version_file} must contain <revision>MAJOR.MINOR.PATCH</revision>")
endif()
project(vertx-cluster VERSION ${CMAKE_MATCH_1} LANGUAGES C)
set(VXC_BUILD_VERSION "" CACHE STRING "version that the programs report; empty = the product's version")
if(NOT VXC_BUILD_VERSION)
    set(VXC_BUILD_VERSION ${PROJECT_VERSION})
endif()

# tools/lib/platforms.sh has the same minimums. Clang 19 is the first with constexpr and #embed.
if(NOT (CMAKE_C_COMPILER_ID STREQUAL "GNU" AND CMAKE_C_COMPILER_VERSION VERSION_GREATER_EQUAL 16)
        AND NOT (CMAKE_C_COMPILER_ID STREQUAL "Clang" AND CMAKE_C_COMPILER_VERSION VERSION_GREATER_EQUAL 19))
    message(FATAL_ERROR "vertx-cluster is written in C23 and needs GCC 16, Clang 19 or newer, but the C compiler is\n"
        "  ${CMAKE_C_COMPILER_ID} ${CMAKE_C_COMPILER_VERSION} (${CMAKE_C_COMPILER})\n"
        "Install a newer one, and configure again with its name, for example:\n"
        "  CC=clang-22 cmake --fresh ...\n"
        "See \"Requirements\" in docs/operators/build.md. An installed libvxc can be used with any C99 compiler.")
endif()

include(CheckSymbolExists)
check_symbol_exists(__GLIBC__ features.h VXC_HAVE_GLIBC)
if(NOT CMAKE_SYSTEM_NAME STREQUAL "Linux" OR NOT VXC_HAVE_GLIBC)
    unset(VXC_HAVE_GLIBC CACHE) # check again once the headers are installed
    message(FATAL_ERROR "The C code of vertx-cluster needs Linux and the headers of glibc. With musl, use the static "
        "programs; on macOS and Windows, use the container image. See docs/operators/install.md.")
endif()

include(CMakeDependentOption)
# Another project that includes this source (FetchContent) gets the libraries, built when it links them.
option(VXC_NODE "build the node: OFF leaves the client, vxc::client, which needs libdeflate and OpenSSL alone" ON)
cmake_dependent_option(VXC_TOOLS "build the programs vxcd and vxc" ${PROJECT_IS_TOP_LEVEL} "VXC_NODE" OFF)
cmake_dependent_option(VXC_TESTS "build the tests" ${PROJECT_IS_TOP_LEVEL} "VXC_TOOLS" OFF)
option(VXC_INSTALL "install what is built" ${PROJECT_IS_TOP_LEVEL})
option(VXC_STATIC "link vxcd and vxc statically; set by tools/package, which provides the sysroot" OFF)
option(VXC_LTO "link-time optimization of a release build, as in the packages; clang needs lld" OFF)
option(VXC_FUZZ "build the libFuzzer targets (clang only)" OFF)
option(VXC_COVERAGE "measure line and branch coverage" OFF)
set(VXC_SANITIZE "" CACHE STRING "sanitizers, as in -fsanitize=: address,undefined or thread")

set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
if(PROJECT_IS_TOP_LEVEL)
    set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
    set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test-programs)
    # -O3 makes this program larger, not faster.
    set(CMAKE_C_FLAGS_RELEASE "-O2 -DNDEBUG")
    # Warnings depend on the compiler and the optimization level, and a new one must not stop a user's build. They are
    # errors only in the builds that the tests use, with GCC 16 and Clang 22.
    if((CMAKE_BUILD_TYPE STREQUAL "Release" OR VXC_SANITIZE)
            AND "${CMAKE_C_COMPILER_ID} ${CMAKE_C_COMPILER_VERSION}" MATCHES "^(GNU 16|Clang 22)[.]")
        add_compile_options(-Werror -Wno-error=deprecated-declarations) # deprecations depend on the libraries
    endif()
elseif(NOT VXC_TOOLS AND NOT VXC_INSTALL)
    set_property(DIRECTORY PROPERTY EXCLUDE_FROM_ALL ON)
endif()

include(tools/packaging/requirements.cmake)
if(VXC_NODE)
    add_subdirectory(tools/packaging/liblmdb)
    add_subdirectory(tools/packaging/libraft)
endif()

add_compile_definitions(VXC_VERSION="${VXC_BUILD_VERSION}" _GNU_SOURCE=)
add_compile_options(-Wall -Wextra -Wshadow -Wconversion -Wstrict-prototypes
    -Wmissing-prototypes -Wold-style-definition -Wvla -Wformat=2 -Wundef -Wpointer-arith
    -Wcast-qual -Wwrite-strings -fstack-protector-strong -fno-strict-aliasing -ftrivial-auto-var-init=zero)
# This warning depends on the optimizer, so another compiler may report false positives.
add_compile_options($<$<C_COMPILER_ID:GNU>:-Wno-error=maybe-uninitialized>)
if(CMAKE_BUILD_TYPE STREQUAL "Release")
    # Packages get full debug information. Line numbers are enough for a stack trace, and compile a fifth faster.
    # With DWARF 5, Debian 12's addr2line reports no file or a wrong one for many addresses.
    set(debug_options -gdwarf-4 $<IF:$<BOOL:${VXC_LTO}>,-g,-g1>)
    add_compile_options(${debug_options} -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
    add_link_options(${debug_options} -Wl,-z,relro,-z,now,-z,noexecstack)
endif()
# Debug packages are indexed by the build id, which only some compilers add by default.
add_link_options(LINKER:--build-id=sha1)
# A release reveals no path of the build machine: __FILE__ is relative, and debug information names a fixed directory.
# That one is absolute, because gcc would store its working directory beside a relative name in an LTO object.
set(path_options "")
if(PROJECT_IS_TOP_LEVEL AND CMAKE_BUILD_TYPE STREQUAL "Release")
    # ccache passes relative names to the compiler. It does not hash these mappings, so checkouts still share objects.
    cmake_path(RELATIVE_PATH PROJECT_SOURCE_DIR BASE_DIRECTORY ${PROJECT_BINARY_DIR} OUTPUT_VARIABLE relative_source)
    foreach(source ${relative_source} ${PROJECT_SOURCE_DIR})
        list(APPEND path_options -fmacro-prefix-map=${source}/= -fdebug-prefix-map=${source}/=/usr/src/vertx-cluster/)
    endforeach()
    file(REAL_PATH ${PROJECT_BINARY_DIR} working_directory)
    list(APPEND path_options -ffile-prefix-map=${working_directory}=/usr/src/vertx-cluster/build
        -ffile-prefix-map=${PROJECT_BINARY_DIR}=/usr/src/vertx-cluster/build)
    add_compile_options(${path_options})
    add_link_options(${path_options}) # link-time optimization writes debug information too
endif()
set(product_options "")
if(CMAKE_C_COMPILER_ID STREQUAL "GNU")
    # Inlining and range analysis make this warning report false positives, differently at each optimization level.
    set(product_options -Wno-format-truncation)
endif()
set(lto_program_options "")
set(lto_library_options "")
set(optimize_by_use OFF)
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND CMAKE_C_COMPILER_ID STREQUAL "GNU")
    list(APPEND product_options -Wno-maybe-uninitialized) # inlining causes false positives
    # On x86, gcc copies and clears short buffers with string instructions that are slower than libc.
    if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
        list(APPEND product_options -mstringop-strategy=libcall)
    endif()
    # A message passes through many small functions of all layers. Inlining them makes the programs a quarter faster,
    # and the build three times as long.
    set(lto_options -flto=auto --param=max-inline-insns-auto=80 --param=inline-unit-growth=100)
    if(VXC_LTO)
        list(APPEND product_options ${lto_options})
        # Only the plain -flto cancels -fno-lto, without which gcc does not load the linker plugin.
        set(lto_program_options -flto ${product_options})
        set(lto_library_options -flto=auto -flinker-output=nolto-rel)
        if(NOT VXC_STATIC)
            # All other programs are linked from ordinary code, because optimizing each would take minutes.
            list(APPEND product_options -ffat-lto-objects)
            add_link_options(-fno-lto)
        endif()
    elseif(NOT VXC_STATIC)
        set(optimize_by_use ON) # see tools/optimization.cmake
    endif()
elseif(CMAKE_BUILD_TYPE STREQUAL "Release" AND VXC_LTO)
    set(product_options -flto)
    if(NOT VXC_STATIC)
        list(APPEND product_options -ffat-lto-objects) # for the other programs, as with gcc
    endif()
    set(lto_program_options -fuse-ld=lld ${product_options})
    set(lto_library_options ${lto_program_options})
endif()
if(VXC_SANITIZE)
    add_compile_options(-fsanitize=${VXC_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
    # Instrumented code compiles twice as fast as with -O2 -g, and reports still name files and lines.
    # At -O1 gcc's range analysis gives false warnings; the release build checks for the real ones.
    if(CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
        add_compile_options(-O1 -g1 "$<$<C_COMPILER_ID:GNU>:-Wno-format-truncation;-Wno-restrict>")
    endif()
    add_link_options(-fsanitize=${VXC_SANITIZE})
endif()
if(VXC_SANITIZE OR VXC_FUZZ OR VXC_COVERAGE)
    add_compile_definitions(VXC_INVARIANTS=1) # see src/base/check.h
endif()
if(VXC_FUZZ)
    add_compile_options(-fsanitize=fuzzer-no-link)
endif()
if(VXC_COVERAGE)
    add_compile_options(--coverage -fprofile-update=atomic)
    add_link_options(--coverage)
endif()

# vxc_layer(NAME SOURCES … LINK …): the library of one layer. Its directory is not on the include path:
# headers are named relative to src/ ("base/bytes.h"), storage/ and include/.
function(vxc_layer NAME)
    cmake_parse_arguments(L "" "" "SOURCES;LINK" ${ARGN})
    add_library(vxc_${NAME} STATIC ${L_SOURCES})
    target_include_directories(vxc_${NAME} PUBLIC ${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR}
        ${PROJECT_SOURCE_DIR}/include)
    target_link_libraries(vxc_${NAME} PUBLIC ${L_LINK})
    target_compile_options(vxc_${NAME} PRIVATE ${product_options})
endfunction()

# vxc_program(NAME SOURCES … LINK …): a program at the top of the build directory.
function(vxc_program NAME)
    cmake_parse_arguments(P "" "" "SOURCES;LINK" ${ARGN})
    add_executable(${NAME} ${P_SOURCES})
    target_link_libraries(${NAME} PRIVATE ${P_LINK})
    target_compile_options(${NAME} PRIVATE ${product_options})
    target_link_options(${NAME} PRIVATE ${lto_program_options})
    set_target_properties(${NAME} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
endfunction()

set(folders src/base src/wire src/tls src/client)
if(VXC_NODE)
    list(APPEND folders storage/disk storage/log storage/state storage/snapshot src/fsm src/consensus
        src/net src/cluster src/gateway src/node)
endif()
if(VXC_TOOLS)
    list(APPEND folders tools)
endif()
if(VXC_TESTS)
    enable_testing()
    include(tests/runner/register.cmake)
    cmake_language(DEFER CALL vxc_finish_tests)
    list(APPEND folders tests docs/examples)
endif()
foreach(folder ${folders})
    add_subdirectory(${folder})
endforeach()
# Instrumented builds have no public libraries and are not installed.
if(VXC_STATIC)
    add_subdirectory(tools/packaging/static)
elseif(NOT VXC_SANITIZE AND NOT VXC_FUZZ AND NOT VXC_COVERAGE)
    add_subdirectory(tools/packaging/libvxc)
    if(VXC_TOOLS AND VXC_INSTALL)
        add_subdirectory(tools/packaging/system)
    endif()
endif()
if(VXC_TOOLS AND VXC_INSTALL)
    add_subdirectory(tools/packaging/monitoring)
endif()
