# The target vxc_raft: libraft, the consensus engine, as a static library. It is the system's if that has exactly
# the required version (src/consensus/README.md); otherwise it is compiled in the build directory.
#
# This directory can also be built alone, which tests/cluster/old_build.py does for earlier releases.
cmake_minimum_required(VERSION 3.22)
if(CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
    project(libraft LANGUAGES C)
    find_package(PkgConfig REQUIRED)
endif()

set(raft_version 0.22.1)
# Debian's archive and upstream's contain the same files, but were made from different commits.
set(raft_sha256_debian 7e45b6f24f3671c9bfd5b146814493f87cb2e560712bd469c1f5969a4b94291a)
set(raft_sha256_upstream 385f91a0b542ebe8b81c8f8500310dcd575fd028ea0cd2ede8807fa920dcf604)

option(VXC_SYSTEM_RAFT "use the system's libraft if it is ${raft_version} and VXC_RAFT_SOURCE is empty" ON)
set(VXC_RAFT_SOURCE "" CACHE STRING "file or URL of the source archive of libraft ${raft_version}")
if(NOT VXC_RAFT_SOURCE AND NOT "$ENV{VXC_RAFT_SOURCE}" STREQUAL "")
    set(VXC_RAFT_SOURCE "$ENV{VXC_RAFT_SOURCE}")
endif()

include(archive.cmake)

# Defines vxc_raft if the system has the required version. pkg-config pairs the library with its header, and the
# header is checked too because CMake caches what pkg-config reported.
function(vxc_import_raft)
    pkg_check_modules(RAFT QUIET raft)
    if(NOT RAFT_FOUND)
        return()
    endif()
    find_library(raft_library libraft.a PATHS ${RAFT_LIBRARY_DIRS} ${RAFT_LIBDIR} NO_DEFAULT_PATH NO_CACHE)
    find_path(raft_include raft.h PATHS ${RAFT_INCLUDE_DIRS} ${RAFT_INCLUDEDIR} NO_DEFAULT_PATH NO_CACHE)
    if(NOT raft_library OR NOT raft_include)
        message(STATUS "libraft: the system has no static library or no header")
        return()
    endif()
    file(STRINGS ${raft_include}/raft.h version REGEX "^#define RAFT_VERSION_(MAJOR|MINOR|RELEASE) ")
    list(TRANSFORM version REPLACE "^#define [A-Z_]+ +" "")
    list(JOIN version . version)
    if(NOT version STREQUAL raft_version)
        message(STATUS "libraft: not using ${raft_library}, which is not version ${raft_version}")
        return()
    endif()
    message(STATUS "libraft: using ${raft_library}")
    add_library(vxc_raft STATIC IMPORTED GLOBAL)
    set_target_properties(vxc_raft PROPERTIES IMPORTED_LOCATION ${raft_library}
        INTERFACE_INCLUDE_DIRECTORIES ${raft_include})
endfunction()

# Defines vxc_raft from the source archive. libraft's own storage and network code is left out, so the result needs
# only libc.
function(vxc_compile_raft)
    set(tree ${CMAKE_CURRENT_BINARY_DIR}/raft-${raft_version})
    vxc_raft_archive(archive)
    message(STATUS "libraft: building from ${archive}")
    # The header is written last, so it marks a complete tree.
    if(NOT EXISTS ${tree}/include/raft.h)
        file(ARCHIVE_EXTRACT INPUT ${archive} DESTINATION ${CMAKE_CURRENT_BINARY_DIR})
        set(enable_v0 "") # upstream's default, which determines the layout of struct raft
        configure_file(${tree}/include/raft.h.in ${tree}/include/raft.h @ONLY)
    endif()

    set(sources byte.c client.c configuration.c convert.c election.c entry.c err.c heap.c legacy.c log.c
        membership.c message.c progress.c raft.c random.c recv.c recv_append_entries.c
        recv_append_entries_result.c recv_install_snapshot.c recv_request_vote.c recv_request_vote_result.c
        recv_timeout_now.c replication.c restore.c snapshot.c state.c timeout.c tracing.c trail.c)
    list(TRANSFORM sources PREPEND ${tree}/src/)
    add_library(vxc_raft STATIC ${sources})
    target_include_directories(vxc_raft SYSTEM INTERFACE ${tree}/include)

    # Every build type gets the options of Debian's package, so that the engine behaves the same wherever it comes
    # from. In particular its assertions are off: the guards in src/consensus are tested against that behavior.
    set(options -O2 -w -fno-lto -fno-omit-frame-pointer -fexceptions -fstack-protector-strong
        -fstack-clash-protection -ffile-prefix-map=${tree}/= -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
    if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
        list(APPEND options -fcf-protection)
    endif()
    set_target_properties(vxc_raft PROPERTIES COMPILE_OPTIONS "${options}" COMPILE_DEFINITIONS "NDEBUG;_GNU_SOURCE="
        C_STANDARD 11 C_EXTENSIONS OFF C_VISIBILITY_PRESET hidden POSITION_INDEPENDENT_CODE ON UNITY_BUILD OFF
        OUTPUT_NAME raft ARCHIVE_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
endfunction()

if(VXC_SYSTEM_RAFT AND NOT VXC_RAFT_SOURCE)
    vxc_import_raft()
endif()
if(NOT TARGET vxc_raft)
    vxc_compile_raft()
endif()
if(CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
    file(GENERATE OUTPUT locations.txt
        CONTENT "$<TARGET_FILE:vxc_raft>\n$<TARGET_PROPERTY:vxc_raft,INTERFACE_INCLUDE_DIRECTORIES>\n")
endif()
