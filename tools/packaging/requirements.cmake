# The system's libraries. Each library's minimum is at most the oldest version on a supported
# platform (Ubuntu 22.04, RHEL 9), and tests/integration/install/source_build.sh builds against it.
include(CheckCSourceCompiles)
find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)

set(unmet "")

# vxc_require_header(NAME DESCRIPTION HEADER CONDITION)
function(vxc_require_header name description header condition)
    set(CMAKE_TRY_COMPILE_TARGET_TYPE STATIC_LIBRARY)
    set(CMAKE_REQUIRED_INCLUDES ${XXHASH_INCLUDE_DIRS})
    check_c_source_compiles("#include <${header}>\n_Static_assert(${condition}, \"too old\");" VXC_HAVE_${name})
    if(NOT VXC_HAVE_${name})
        unset(VXC_HAVE_${name} CACHE) # check again after an installation
        set(unmet "${unmet}  ${description}\n" PARENT_SCOPE)
    endif()
endfunction()

# vxc_require_module(NAME MODULE…): defines the target PkgConfig::NAME.
macro(vxc_require_module name)
    pkg_check_modules(${name} IMPORTED_TARGET ${ARGN})
    if(NOT ${name}_FOUND)
        string(APPEND unmet "  ${ARGV1}\n")
    endif()
endmacro()

vxc_require_module(DEFLATE libdeflate>=1.9)
vxc_require_module(SSL libssl>=3)
vxc_require_module(CRYPTO libcrypto>=3)
if(VXC_NODE)
    vxc_require_header(GLIBC_MIN glibc>=2.34 features.h "__GLIBC_PREREQ(2, 34)")
    vxc_require_header(LINUX_MIN "kernel headers>=5.14" linux/version.h "LINUX_VERSION_CODE >= KERNEL_VERSION(5, 14, 0)")
    vxc_require_module(UV libuv>=1.42)
    vxc_require_module(XXHASH libxxhash) # its pkg-config file may lack the version
    vxc_require_header(XXHASH_MIN xxhash>=0.8 xxhash.h "XXH_VERSION_NUMBER >= 800")
    vxc_require_module(LZ4 liblz4>=1.9.3)
    vxc_require_module(ZLIB zlib>=1.2.11)
    vxc_require_module(URING liburing>=2.0) # release 2.1 also reports 2.0
    vxc_require_header(UTHASH uthash>=2.1 uthash.h "HASH_NONFATAL_OOM == 0")
endif()
if(VXC_TOOLS)
    vxc_require_module(JANSSON jansson>=2.13.1)
    vxc_require_module(EDIT libedit>=3.1)
    vxc_require_module(EVENT libevent_extra>=2.1.12 libevent_openssl libevent_core)
endif()
if(VXC_TESTS)
    vxc_require_module(CMOCKA cmocka>=1.1.5)
endif()
if(unmet)
    message(FATAL_ERROR "vertx-cluster needs the following, which are missing or too old:\n${unmet}"
        "Install the development packages, or build in a container (docs/operators/build.md). "
        "To build only the client, vxc::client, set VXC_NODE to OFF.")
endif()
