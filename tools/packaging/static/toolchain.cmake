# Compiles for one architecture against a sysroot, and against nothing on the build machine. tools/lib/static.sh sets
# VXC_STATIC_TRIPLET (aarch64-linux-gnu) and CMAKE_SYSROOT.
set(CMAKE_TRY_COMPILE_PLATFORM_VARIABLES VXC_STATIC_TRIPLET)
set(CMAKE_SYSTEM_NAME Linux)
string(REGEX MATCH "^[^-]+" CMAKE_SYSTEM_PROCESSOR ${VXC_STATIC_TRIPLET})
set(CMAKE_LIBRARY_ARCHITECTURE ${VXC_STATIC_TRIPLET})

# clang takes the start files and libgcc from the sysroot too.
set(CMAKE_C_COMPILER clang-22)
set(CMAKE_C_COMPILER_TARGET ${VXC_STATIC_TRIPLET})
set(CMAKE_AR llvm-ar-22 CACHE STRING "")
set(CMAKE_RANLIB llvm-ranlib-22 CACHE STRING "")
set(CMAKE_TRY_COMPILE_TARGET_TYPE STATIC_LIBRARY)
set(CMAKE_C_FLAGS_INIT "-ffunction-sections -fdata-sections")
set(CMAKE_EXE_LINKER_FLAGS_INIT -fuse-ld=lld)

set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)

set(PKG_CONFIG_ARGN --static CACHE STRING "")
set(ENV{PKG_CONFIG_PATH} "")
set(ENV{PKG_CONFIG_SYSROOT_DIR} "${CMAKE_SYSROOT}")
set(ENV{PKG_CONFIG_FDO_SYSROOT_RULES} 1) # without it, pkgconf garbles a sysroot with a space in its path
set(ENV{PKG_CONFIG_LIBDIR} "${CMAKE_SYSROOT}/usr/lib/${VXC_STATIC_TRIPLET}/pkgconfig")
