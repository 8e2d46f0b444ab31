# Compiles for one architecture against a sysroot, and against nothing on the build machine. tools/lib/static.sh sets
# VXC_STATIC_TRIPLET (aarch64-linux-gnu), VXC_STATIC_GCC (the compiler's major version) and CMAKE_SYSROOT.
set(CMAKE_TRY_COMPILE_PLATFORM_VARIABLES VXC_STATIC_TRIPLET VXC_STATIC_GCC)
set(CMAKE_SYSTEM_NAME Linux)
string(REGEX MATCH "^[^-]+" CMAKE_SYSTEM_PROCESSOR ${VXC_STATIC_TRIPLET})
set(CMAKE_LIBRARY_ARCHITECTURE ${VXC_STATIC_TRIPLET})

set(CMAKE_C_COMPILER ${VXC_STATIC_TRIPLET}-gcc)
# These wrappers index the symbols of LTO objects.
set(CMAKE_AR ${VXC_STATIC_TRIPLET}-gcc-ar CACHE STRING "")
set(CMAKE_RANLIB ${VXC_STATIC_TRIPLET}-gcc-ranlib CACHE STRING "")
set(CMAKE_TRY_COMPILE_TARGET_TYPE STATIC_LIBRARY)

# Debian's cross compilers search their own copy of glibc before the sysroot. "=" stands for the sysroot.
set(CMAKE_C_FLAGS_INIT "-ffunction-sections -fdata-sections -nostdinc")
foreach(directory lib/gcc/${VXC_STATIC_TRIPLET}/${VXC_STATIC_GCC}/include include/${VXC_STATIC_TRIPLET} include)
    string(APPEND CMAKE_C_FLAGS_INIT " -isystem =/usr/${directory}")
endforeach()

set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)

set(PKG_CONFIG_ARGN --static CACHE STRING "")
set(ENV{PKG_CONFIG_PATH} "")
set(ENV{PKG_CONFIG_SYSROOT_DIR} "${CMAKE_SYSROOT}")
set(ENV{PKG_CONFIG_FDO_SYSROOT_RULES} 1) # without it, pkgconf garbles a sysroot with a space in its path
set(ENV{PKG_CONFIG_LIBDIR} "${CMAKE_SYSROOT}/usr/lib/${VXC_STATIC_TRIPLET}/pkgconfig")
