# A library that is taken from the system if it has a supported version, and is otherwise compiled from the files that
# sources.txt lists. Each such library has its own directory, which calls vxc_dependency() first.

set(dependency_stall_seconds 60) # a download that receives nothing for this long has failed

# vxc_dependency_read(ID): sets dependency_NAME, _VERSION, _DEBIAN, _URLS, _FILES and _HASHES from sources.txt.
function(vxc_dependency_read id)
    set(fields NAME VERSION DEBIAN URLS FILES HASHES)
    foreach(field ${fields} current)
        set(${field} "")
    endforeach()
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/sources.txt)
    file(STRINGS ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/sources.txt lines REGEX "^[^#]")
    foreach(line IN LISTS lines)
        string(REGEX MATCHALL "[^ ]+" words "${line}")
        list(POP_FRONT words key)
        if(key STREQUAL "source")
            list(POP_FRONT words current)
        endif()
        if(NOT current STREQUAL id)
            continue()
        elseif(key STREQUAL "source")
            list(POP_FRONT words NAME VERSION)
        elseif(key STREQUAL "debian")
            set(DEBIAN ${words})
        elseif(key STREQUAL "url")
            list(APPEND URLS ${words})
        else()
            list(APPEND HASHES ${key})
            list(APPEND FILES ${words})
        endif()
    endforeach()
    foreach(field ${fields})
        set(dependency_${field} ${${field}} PARENT_SCOPE)
    endforeach()
endfunction()

# vxc_dependency(ID): selects the library for the functions below, and defines the options VXC_SYSTEM_<ID> and
# VXC_<ID>_SOURCE.
macro(vxc_dependency ID)
    vxc_dependency_read(${ID})
    set(dependency_id ${ID})
    option(VXC_SYSTEM_${ID} "use the system's ${dependency_NAME} if it is supported and VXC_${ID}_SOURCE is empty" ON)
    set(VXC_${ID}_SOURCE "" CACHE STRING "file or URL of the source archive of ${dependency_NAME}")
    set(dependency_source "${VXC_${ID}_SOURCE}")
    if(NOT dependency_source)
        set(dependency_source "$ENV{VXC_${ID}_SOURCE}")
    endif()
endmacro()

# ---- the system's library ----

# vxc_dependency_find(MODULE LIBRARY HEADER MACROS): sets system_library, system_include and system_version. The version
# is empty if the library is absent or unwanted. pkg-config pairs the library with its header. The version comes from
# the header's macros that match MACROS, because CMake caches what pkg-config reported.
function(vxc_dependency_find module library header macros)
    set(system_version "" PARENT_SCOPE)
    if(NOT VXC_SYSTEM_${dependency_id} OR dependency_source)
        return()
    endif()
    set(pc VXC_PC_${dependency_id})
    pkg_check_modules(${pc} QUIET ${module})
    if(NOT ${pc}_FOUND)
        return()
    endif()
    find_library(vxc_found_library ${library} PATHS ${${pc}_LIBRARY_DIRS} ${${pc}_LIBDIR} NO_DEFAULT_PATH NO_CACHE)
    find_path(vxc_found_include ${header} PATHS ${${pc}_INCLUDE_DIRS} ${${pc}_INCLUDEDIR} NO_DEFAULT_PATH NO_CACHE)
    if(NOT vxc_found_library OR NOT vxc_found_include)
        message(STATUS "${dependency_NAME}: the system lacks the library ${library} or the header ${header}")
        return()
    endif()
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${vxc_found_include}/${header})
    file(STRINGS ${vxc_found_include}/${header} version REGEX "^#define ${macros}[ \t]")
    list(TRANSFORM version REPLACE "^#define [A-Z_]+[ \t]+" "")
    list(JOIN version . version)
    set(system_library ${vxc_found_library} PARENT_SCOPE)
    set(system_include ${vxc_found_include} PARENT_SCOPE)
    set(system_version "${version}" PARENT_SCOPE)
endfunction()

# vxc_dependency_import(TARGET): the library that vxc_dependency_find() found.
function(vxc_dependency_import target)
    message(STATUS "${dependency_NAME}: using ${system_library}")
    add_library(${target} UNKNOWN IMPORTED GLOBAL)
    set_target_properties(${target} PROPERTIES IMPORTED_LOCATION ${system_library}
        INTERFACE_INCLUDE_DIRECTORIES ${system_include})
endfunction()

# ---- the source archive ----

# vxc_dependency_extract(ARCHIVE TREE): replaces TREE with the listed files of the archive if all have their hashes.
# Sets `problem`, which is empty on success. tar writes only to its standard output, because the archive is not trusted.
function(vxc_dependency_extract archive tree)
    set(problem "" PARENT_SCOPE)
    file(SHA256 ${archive} stamp)
    string(SHA256 stamp "${stamp} ${dependency_FILES} ${dependency_HASHES}")
    if(EXISTS ${tree}/.${stamp})
        return()
    endif()
    find_program(VXC_TAR tar REQUIRED)
    file(REMOVE_RECURSE ${tree}.partial)
    foreach(name expected IN ZIP_LISTS dependency_FILES dependency_HASHES)
        file(WRITE ${tree}.partial/${name} "")
        execute_process(COMMAND ${VXC_TAR} -xzOf ${archive} --wildcards --no-wildcards-match-slash */${name}
            OUTPUT_FILE ${tree}.partial/${name} RESULT_VARIABLE status ERROR_VARIABLE reason)
        file(SHA256 ${tree}.partial/${name} actual)
        if(NOT status EQUAL 0)
            string(REGEX MATCH "[^\n]+" reason "${reason}\n${status}")
            set(problem "cannot unpack ${name}: ${reason}" PARENT_SCOPE)
        elseif(NOT actual STREQUAL expected)
            set(problem "${name} has the wrong SHA-256 ${actual}" PARENT_SCOPE)
        else()
            continue()
        endif()
        file(REMOVE_RECURSE ${tree}.partial)
        return()
    endforeach()
    file(TOUCH ${tree}.partial/.${stamp})
    file(REMOVE_RECURSE ${tree})
    file(RENAME ${tree}.partial ${tree})
endfunction()

# vxc_dependency_mirrors(RESULT): on Debian, the archive's URL on each mirror that apt uses for the installed release.
# Mirrors keep all releases in one pool, so Debian 12 finds the file of Debian 13 there.
function(vxc_dependency_mirrors result)
    set(${result} "" PARENT_SCOPE)
    # cmake_host_system_information would describe the sysroot of a cross build.
    execute_process(COMMAND sh -c [[. /etc/os-release && [ "$ID" = debian ] && printf %s "$VERSION_CODENAME"]]
        OUTPUT_VARIABLE codename ERROR_QUIET)
    if(NOT codename)
        return()
    endif()
    # This reads apt's configuration only: it needs no package lists and writes no cache.
    execute_process(COMMAND apt-get -o Dir::State::status=/dev/null -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache=
            indextargets --no-release-info --format "$(RELEASE) $(REPO_URI)" "Component: main"
        OUTPUT_VARIABLE mirrors ERROR_QUIET)
    string(REPLACE "\n" ";" mirrors "${mirrors}")
    list(FILTER mirrors INCLUDE REGEX "^(${codename}|(old)*stable|testing|unstable|sid) ")
    list(TRANSFORM mirrors REPLACE "^[^ ]+ (.*)" "\\1pool/main/${dependency_DEBIAN}")
    list(REMOVE_DUPLICATES mirrors)
    set(${result} "${mirrors}" PARENT_SCOPE)
endfunction()

# vxc_dependency_fetch(ORIGIN FILE): copies a URL or file to FILE, and sets `problem`. Reads the caller's `mirrors`.
function(vxc_dependency_fetch origin file)
    file(REMOVE ${file})
    if(origin IN_LIST mirrors)
        # apt's downloader uses the machine's proxy and credentials, needs no root and writes no apt state.
        execute_process(COMMAND /usr/lib/apt/apt-helper -o Acquire::Retries=1
                -o Acquire::http::Timeout=${dependency_stall_seconds} download-file ${origin} ${file}
            RESULT_VARIABLE status OUTPUT_QUIET ERROR_VARIABLE reason)
        string(REGEX MATCH "E: [^\n]+" reason "${reason}\nE: ${status}")
    elseif(origin MATCHES "^[a-z]+://")
        if(NOT CMAKE_TLS_CAINFO AND EXISTS "$ENV{SSL_CERT_FILE}")
            set(CMAKE_TLS_CAINFO "$ENV{SSL_CERT_FILE}") # for a proxy that inspects TLS
        endif()
        file(DOWNLOAD ${origin} ${file} STATUS outcome LOG log TLS_VERIFY ON
            INACTIVITY_TIMEOUT ${dependency_stall_seconds})
        list(POP_FRONT outcome status reason)
        if(log MATCHES "HTTP/[0-9.]+ ([45][0-9][0-9])")
            set(reason "HTTP status ${CMAKE_MATCH_1}")
        endif()
    else()
        get_filename_component(origin "${origin}" ABSOLUTE BASE_DIR ${CMAKE_SOURCE_DIR})
        set(status "not a file")
        if(EXISTS ${origin} AND NOT IS_DIRECTORY ${origin})
            file(COPY_FILE ${origin} ${file} RESULT status)
        endif()
        set(reason "${status}")
    endif()
    if(status EQUAL 0)
        set(reason "")
    endif()
    set(problem "${reason}" PARENT_SCOPE)
endfunction()

# vxc_dependency_obtain(ARCHIVE TREE SHARED): unpacks the first origin that has the right files, and keeps it as
# ARCHIVE. SHARED is the checkout's copy.
function(vxc_dependency_obtain archive tree shared)
    set(failures "")
    set(mirrors "")
    set(origins "${dependency_source}")
    if(EXISTS ${archive} AND (NOT origins OR origins MATCHES "^[a-z]+://"))
        vxc_dependency_extract(${archive} ${tree})
        if(NOT problem)
            return()
        endif()
        set(failures "  ${archive}: ${problem}\n")
    endif()
    if(NOT origins)
        if(NOT "$ENV{VXC_DEBIAN_MIRROR}" STREQUAL "")
            set(origins "$ENV{VXC_DEBIAN_MIRROR}/pool/main/${dependency_DEBIAN}")
        else()
            vxc_dependency_mirrors(mirrors)
        endif()
        list(APPEND origins ${mirrors} ${dependency_URLS})
        if(EXISTS ${shared} AND NOT shared STREQUAL archive)
            list(PREPEND origins ${shared})
        endif()
    endif()
    foreach(origin IN LISTS origins)
        string(REGEX REPLACE "//[^/]*@" "//" shown "${origin}") # without a password
        if(origin MATCHES ":/")
            message(STATUS "${dependency_NAME}: downloading ${shown}")
        endif()
        vxc_dependency_fetch(${origin} ${archive}.partial)
        if(NOT problem)
            vxc_dependency_extract(${archive}.partial ${tree})
        endif()
        if(NOT problem)
            file(RENAME ${archive}.partial ${archive})
            return()
        endif()
        message(STATUS "${dependency_NAME}: ${problem}")
        string(APPEND failures "  ${shown}: ${problem}\n")
    endforeach()
    file(REMOVE ${archive}.partial)
    foreach(variable https_proxy HTTPS_PROXY http_proxy all_proxy ALL_PROXY)
        if("$ENV{${variable}}" MATCHES "[^@]+$")
            string(APPEND failures "  (${variable} names the proxy ${CMAKE_MATCH_0})\n")
        endif()
    endforeach()
    list(GET dependency_URLS 0 upstream)
    message(FATAL_ERROR "Cannot obtain the source of ${dependency_NAME} ${dependency_VERSION}.\n${failures}"
        "Set VXC_${dependency_id}_SOURCE, a CMake or environment variable, to the URL or a copy of\n  ${upstream}\n"
        "For proxies and offline builds, see docs/operators/build.md.")
endfunction()

# vxc_dependency_unpack(RESULT): the directory of the verified files, in the build directory.
function(vxc_dependency_unpack result)
    # Build directories under the checkout's build/ share one archive. Others never write to the checkout.
    get_filename_component(directory ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/../../build ABSOLUTE)
    cmake_path(GET dependency_DEBIAN FILENAME name)
    set(shared ${directory}/downloads/${name})
    set(archive ${shared})
    cmake_path(IS_PREFIX directory ${CMAKE_CURRENT_BINARY_DIR} NORMALIZE inside)
    if(NOT inside)
        set(archive ${CMAKE_CURRENT_BINARY_DIR}/downloads/${name})
    endif()
    set(tree ${CMAKE_CURRENT_BINARY_DIR}/source)
    file(LOCK ${archive}.lock GUARD FUNCTION)
    vxc_dependency_obtain(${archive} ${tree} ${shared})
    message(STATUS "${dependency_NAME}: building from ${archive}")
    set(${result} ${tree} PARENT_SCOPE)
endfunction()

# vxc_dependency_compile(TARGET TREE): a static library of the listed C files, with hidden symbols. Every build type gets
# the options of Debian's packages, and no sanitizer, so that the library behaves the same wherever it comes from.
function(vxc_dependency_compile target tree)
    list(TRANSFORM dependency_FILES PREPEND ${tree}/ OUTPUT_VARIABLE sources)
    list(FILTER sources INCLUDE REGEX "[.]c$")
    add_library(${target} STATIC ${sources})
    set(options -O2 -w -fno-lto -fno-omit-frame-pointer -fexceptions -fstack-protector-strong
        -fstack-clash-protection -ffile-prefix-map=${tree}/= -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
    if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
        list(APPEND options -fcf-protection)
    endif()
    string(TOLOWER ${dependency_id} name)
    set_target_properties(${target} PROPERTIES COMPILE_OPTIONS "${options}" COMPILE_DEFINITIONS _GNU_SOURCE=
        C_STANDARD 11 C_EXTENSIONS OFF C_VISIBILITY_PRESET hidden POSITION_INDEPENDENT_CODE ON UNITY_BUILD OFF
        OUTPUT_NAME ${name} ARCHIVE_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
endfunction()
