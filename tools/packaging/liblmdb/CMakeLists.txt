# The target vxc_lmdb: the system's LMDB if it is a supported release, and otherwise a static library that is compiled
# in the build directory. This directory can also be built alone.
cmake_minimum_required(VERSION 4.4)
if(CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
    project(liblmdb LANGUAGES C)
    find_package(PkgConfig REQUIRED)
    find_package(Threads REQUIRED)
endif()

# Older releases can fail with MDB_PAGE_FULL on large pages (ITS#9806). 1.0 has another file format, and so do the
# snapshots of its development branches, which call themselves 0.9.70 and up.
set(lmdb_version_min 0.9.31)
set(lmdb_version_end 0.9.70)

include(../dependency.cmake)
vxc_dependency(LMDB)

function(vxc_import_lmdb)
    vxc_dependency_find(lmdb lmdb lmdb.h "MDB_VERSION_(MAJOR|MINOR|PATCH)")
    if(NOT system_version)
        return()
    elseif(system_version VERSION_LESS lmdb_version_min)
        message(STATUS "LMDB: not using ${system_library}: ${system_version} is older than ${lmdb_version_min}")
    elseif(system_version VERSION_GREATER_EQUAL lmdb_version_end)
        message(WARNING "LMDB ${system_version} is not supported: vertx-cluster needs a 0.9 release, "
            "${lmdb_version_min} or later. Building LMDB ${dependency_VERSION} instead of using ${system_library}. "
            "To read a data directory, use the mdb_dump and mdb_stat of a 0.9 release.")
    else()
        vxc_dependency_import(vxc_lmdb)
    endif()
endfunction()

# The locking options are LMDB's defaults, as in Debian's package: the system's mdb_dump shares the lock file with a
# running node. As in that package, assertions are on.
function(vxc_compile_lmdb)
    vxc_dependency_unpack(tree)
    vxc_dependency_compile(vxc_lmdb ${tree})
    target_compile_options(vxc_lmdb PRIVATE -UNDEBUG)
    # Lets a node choose its id in the reader table; see storage/state/lmdb/env.c.
    target_sources(vxc_lmdb PRIVATE process_id.c)
    target_compile_definitions(vxc_lmdb PRIVATE getpid=vxc_lmdb_getpid INTERFACE VXC_LMDB_HAS_SETPID)
    target_include_directories(vxc_lmdb SYSTEM INTERFACE ${tree}/libraries/liblmdb)
    target_link_libraries(vxc_lmdb PRIVATE Threads::Threads)
endfunction()

vxc_import_lmdb()
if(NOT TARGET vxc_lmdb)
    vxc_compile_lmdb()
endif()
