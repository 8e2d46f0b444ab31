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

include(../dependency.cmake)
# Debian's archive and upstream's contain the same files, but were made from different commits.
vxc_dependency(RAFT NAME libraft DEBIAN r/raft/raft_${raft_version}.orig.tar.gz
    UPSTREAM https://github.com/cowsql/raft/archive/refs/tags/v${raft_version}.tar.gz
    SHA256 7e45b6f24f3671c9bfd5b146814493f87cb2e560712bd469c1f5969a4b94291a
        385f91a0b542ebe8b81c8f8500310dcd575fd028ea0cd2ede8807fa920dcf604)

function(vxc_import_raft)
    vxc_dependency_find(raft libraft.a raft.h "RAFT_VERSION_(MAJOR|MINOR|RELEASE)")
    if(system_version STREQUAL raft_version)
        vxc_dependency_import(vxc_raft)
    elseif(system_version)
        message(STATUS "libraft: not using ${system_library}, which is not version ${raft_version}")
    endif()
endfunction()

# Defines vxc_raft from the source archive. libraft's own storage and network code is left out, so the result needs
# only libc.
function(vxc_compile_raft)
    vxc_dependency_unpack(raft-${raft_version} tree)
    set(enable_v0 "") # upstream's default, which determines the layout of struct raft
    configure_file(${tree}/include/raft.h.in ${tree}/include/raft.h @ONLY)

    set(sources byte.c client.c configuration.c convert.c election.c entry.c err.c heap.c legacy.c log.c
        membership.c message.c progress.c raft.c random.c recv.c recv_append_entries.c
        recv_append_entries_result.c recv_install_snapshot.c recv_request_vote.c recv_request_vote_result.c
        recv_timeout_now.c replication.c restore.c snapshot.c state.c timeout.c tracing.c trail.c)
    list(TRANSFORM sources PREPEND src/)
    vxc_dependency_compile(vxc_raft ${tree} ${sources})
    target_include_directories(vxc_raft SYSTEM INTERFACE ${tree}/include)
    # As in Debian's package, assertions are off: the guards in src/consensus are tested against that behavior.
    target_compile_definitions(vxc_raft PRIVATE NDEBUG)
endfunction()

vxc_import_raft()
if(NOT TARGET vxc_raft)
    vxc_compile_raft()
endif()
if(CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
    file(GENERATE OUTPUT locations.txt
        CONTENT "$<TARGET_FILE:vxc_raft>\n$<TARGET_PROPERTY:vxc_raft,INTERFACE_INCLUDE_DIRECTORIES>\n")
endif()
