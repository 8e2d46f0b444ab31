# The target vxc_lmdb: the system's LMDB if it is a supported release, and otherwise a static library that is compiled
# in the build directory. This directory can also be built alone.
cmake_minimum_required(VERSION 3.22)
if(CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
    project(liblmdb LANGUAGES C)
    find_package(PkgConfig REQUIRED)
    find_package(Threads REQUIRED)
endif()

# Older releases can fail with MDB_PAGE_FULL on large pages (ITS#9806). 1.0 has another file format, and so do the
# snapshots of its development branches, which call themselves 0.9.70 and up.
set(lmdb_version_min 0.9.31)
set(lmdb_version_end 0.9.70)
# The release to compile. It must be that of a stable Debian release, because mirrors soon drop any other.
set(lmdb_version 0.9.31)
set(lmdb_tree openldap-LMDB_${lmdb_version})

include(../dependency.cmake)
vxc_dependency(LMDB NAME LMDB DEBIAN l/lmdb/lmdb_${lmdb_version}.orig.tar.gz
    UPSTREAM https://git.openldap.org/openldap/openldap/-/archive/LMDB_${lmdb_version}/${lmdb_tree}.tar.gz
    SHA256 d35d4f6f46313d62fd342c9dcbf574432919ce5e802d2b6cbe2ebd549821e5c4)

function(vxc_import_lmdb)
    vxc_dependency_find(lmdb lmdb lmdb.h "MDB_VERSION_(MAJOR|MINOR|PATCH)")
    if(NOT system_version)
        return()
    elseif(system_version VERSION_LESS lmdb_version_min)
        message(STATUS "LMDB: not using ${system_library}: ${system_version} is older than ${lmdb_version_min}")
    elseif(system_version VERSION_GREATER_EQUAL lmdb_version_end)
        message(WARNING "LMDB ${system_version} is not supported: vertx-cluster needs a 0.9 release, "
            "${lmdb_version_min} or later. Building LMDB ${lmdb_version} instead of using ${system_library}. "
            "To read a data directory, use the mdb_dump and mdb_stat of a 0.9 release.")
    else()
        vxc_dependency_import(vxc_lmdb)
    endif()
endfunction()

# The locking options are LMDB's defaults, as in Debian's package: the system's mdb_dump shares the lock file with a
# running node. As in that package, assertions are on.
function(vxc_compile_lmdb)
    vxc_dependency_unpack(${lmdb_tree} tree)
    set(tree ${tree}/libraries/liblmdb)
    vxc_dependency_compile(vxc_lmdb ${tree} mdb.c midl.c)
    target_compile_options(vxc_lmdb PRIVATE -UNDEBUG)
    target_include_directories(vxc_lmdb SYSTEM INTERFACE ${tree})
    target_link_libraries(vxc_lmdb PRIVATE Threads::Threads)
endfunction()

vxc_import_lmdb()
if(NOT TARGET vxc_lmdb)
    vxc_compile_lmdb()
endif()
