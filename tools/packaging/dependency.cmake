# A library that is taken from the system if it has a supported version, and is otherwise compiled from a source
# archive with a known SHA-256. Each such library has its own directory, which calls vxc_dependency() first.

set(dependency_stall_seconds 60) # a download that receives nothing for this long has failed

# vxc_dependency(ID NAME name DEBIAN path UPSTREAM url SHA256 hash…): describes the library to the functions below, and
# defines the options VXC_SYSTEM_<ID> and VXC_<ID>_SOURCE. DEBIAN is the archive's path in a mirror's pool/main.
macro(vxc_dependency ID)
    cmake_parse_arguments(dependency "" "NAME;DEBIAN;UPSTREAM" "SHA256" ${ARGN})
    set(dependency_id ${ID})
    option(VXC_SYSTEM_${ID} "use the system's ${dependency_NAME} if it is supported and VXC_${ID}_SOURCE is empty" ON)
    set(VXC_${ID}_SOURCE "" CACHE STRING "file or URL of the source archive of ${dependency_NAME}")
    set(dependency_source "${VXC_${ID}_SOURCE}")
    if(NOT dependency_source)
        set(dependency_source "$ENV{VXC_${ID}_SOURCE}")
    endif()
    string(CONCAT dependency_remedy
        "Set VXC_${ID}_SOURCE, a CMake or environment variable, to the URL or a copy of either file:\n"
        "  ${dependency_UPSTREAM}\n  DEBIAN-MIRROR/pool/main/${dependency_DEBIAN}\n")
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

# vxc_dependency_accept(SOURCE ORIGIN FILE): copies SOURCE to FILE if it has a known hash. Errors name ORIGIN.
function(vxc_dependency_accept source origin file)
    file(SHA256 ${source} actual)
    if(NOT actual IN_LIST dependency_SHA256)
        list(JOIN dependency_SHA256 "\n        or: " expected)
        message(FATAL_ERROR "Refusing the ${dependency_NAME} source archive: wrong SHA-256.\n"
            "  archive:  ${origin}\n  actual:   ${actual}\n  expected: ${expected}\n${dependency_remedy}")
    endif()
    file(COPY_FILE ${source} ${file}.verified)
    file(RENAME ${file}.verified ${file})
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

# vxc_dependency_download(FILE): from VXC_<ID>_SOURCE, else from the machine's Debian mirror, else from upstream.
function(vxc_dependency_download file)
    set(urls "${dependency_source}")
    if(NOT urls)
        vxc_dependency_mirrors(mirrors)
        set(urls "${mirrors}")
    endif()
    if(NOT urls)
        set(urls ${dependency_UPSTREAM})
    endif()
    set(failures "")
    foreach(url IN LISTS urls)
        string(REGEX REPLACE "//[^/]*@" "//" shown "${url}") # without a password
        message(STATUS "${dependency_NAME}: downloading ${shown}")
        file(REMOVE ${file}.partial)
        if(mirrors)
            # apt's downloader uses the machine's proxy and credentials, needs no root and writes no apt state.
            execute_process(COMMAND /usr/lib/apt/apt-helper -o Acquire::Retries=3
                    -o Acquire::http::Timeout=${dependency_stall_seconds} download-file ${url} ${file}.partial
                RESULT_VARIABLE status OUTPUT_QUIET ERROR_VARIABLE reason)
        else()
            file(DOWNLOAD ${url} ${file}.partial STATUS outcome TLS_VERIFY ON
                INACTIVITY_TIMEOUT ${dependency_stall_seconds})
            list(POP_FRONT outcome status reason)
        endif()
        if(status EQUAL 0)
            vxc_dependency_accept(${file}.partial ${shown} ${file})
            file(REMOVE ${file}.partial)
            return()
        endif()
        string(STRIP "${reason}" reason)
        string(REPLACE "\n" "\n    " reason "${reason}")
        string(APPEND failures "  ${shown}:\n    ${reason}\n")
    endforeach()
    file(REMOVE ${file}.partial)
    message(FATAL_ERROR "Cannot download the ${dependency_NAME} source archive.\n${failures}${dependency_remedy}")
endfunction()

# vxc_dependency_archive(RESULT): the path of the verified archive.
function(vxc_dependency_archive result)
    # Build directories under the checkout's build/ share one copy. Others never write to the checkout.
    get_filename_component(directory ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/../../build ABSOLUTE)
    cmake_path(IS_PREFIX directory ${CMAKE_CURRENT_BINARY_DIR} NORMALIZE shared)
    if(NOT shared)
        set(directory ${CMAKE_CURRENT_BINARY_DIR})
    endif()
    cmake_path(GET dependency_DEBIAN FILENAME name)
    set(file ${directory}/downloads/${name})
    set(${result} ${file} PARENT_SCOPE)
    file(LOCK ${file}.lock GUARD FUNCTION)

    if(dependency_source AND NOT dependency_source MATCHES "^[a-z]+://")
        get_filename_component(source "${dependency_source}" ABSOLUTE BASE_DIR ${CMAKE_SOURCE_DIR})
        if(NOT EXISTS ${source} OR IS_DIRECTORY ${source})
            message(FATAL_ERROR "Cannot read the ${dependency_NAME} source archive: no such file.\n"
                "  ${source}\n${dependency_remedy}")
        endif()
        vxc_dependency_accept(${source} ${source} ${file})
        return()
    endif()
    set(actual "")
    if(EXISTS ${file})
        file(SHA256 ${file} actual)
    endif()
    if(NOT actual IN_LIST dependency_SHA256)
        vxc_dependency_download(${file})
    endif()
endfunction()

# vxc_dependency_unpack(TOP RESULT): the path of the archive's top directory TOP, unpacked in the build directory.
function(vxc_dependency_unpack top result)
    set(tree ${CMAKE_CURRENT_BINARY_DIR}/${top})
    set(${result} ${tree} PARENT_SCOPE)
    vxc_dependency_archive(archive)
    message(STATUS "${dependency_NAME}: building from ${archive}")
    if(NOT EXISTS ${tree}/.unpacked)
        file(ARCHIVE_EXTRACT INPUT ${archive} DESTINATION ${CMAKE_CURRENT_BINARY_DIR})
        file(TOUCH ${tree}/.unpacked)
    endif()
endfunction()

# vxc_dependency_compile(TARGET TREE SOURCE…): a static library with hidden symbols. Every build type gets the options
# of Debian's packages, and no sanitizer, so that the library behaves the same wherever it comes from.
function(vxc_dependency_compile target tree)
    list(TRANSFORM ARGN PREPEND ${tree}/ OUTPUT_VARIABLE sources)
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
