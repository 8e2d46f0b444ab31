# The target vxc_raft: libraft, the consensus engine, as a static library. It is the system's if that has exactly
# the required version (src/consensus/README.md); otherwise it is compiled in the build directory.
#
# This directory can also be built alone, which tests/cluster/old_build.py does for the first fixture.
cmake_minimum_required(VERSION 4.4)
if(CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
    project(libraft LANGUAGES C)
    find_package(PkgConfig REQUIRED)
endif()

include(../dependency.cmake)
vxc_dependency(RAFT)

function(vxc_import_raft)
    vxc_dependency_find(raft libraft.a raft.h "RAFT_VERSION_(MAJOR|MINOR|RELEASE)")
    if(system_version STREQUAL dependency_VERSION)
        vxc_dependency_import(vxc_raft)
    elseif(system_version)
        message(STATUS "libraft: not using ${system_library}, which is not version ${dependency_VERSION}")
    endif()
endfunction()

function(vxc_compile_raft)
    vxc_dependency_unpack(tree)
    set(enable_v0 "") # upstream's default, which determines the layout of struct raft
    configure_file(${tree}/include/raft.h.in ${tree}/include/raft.h @ONLY)
    vxc_dependency_compile(vxc_raft ${tree})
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
