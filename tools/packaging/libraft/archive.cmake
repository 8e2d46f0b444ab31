# Obtains the source archive of libraft (raft_version) and verifies its SHA-256.

set(raft_file raft_${raft_version}.orig.tar.gz)
set(raft_upstream https://github.com/cowsql/raft/archive/refs/tags/v${raft_version}.tar.gz)
set(raft_hashes ${raft_sha256_debian} ${raft_sha256_upstream})
string(CONCAT raft_remedy
    "Set VXC_RAFT_SOURCE, a CMake or environment variable, to the URL or a copy of either file:\n"
    "  ${raft_upstream}\n  DEBIAN-MIRROR/pool/main/r/raft/${raft_file}\n")
set(raft_stall_seconds 60) # a download that receives nothing for this long has failed

# vxc_raft_accept(SOURCE ORIGIN FILE): copies SOURCE to FILE if it has a known hash. Errors name ORIGIN.
function(vxc_raft_accept source origin file)
    file(SHA256 ${source} actual)
    if(NOT actual IN_LIST raft_hashes)
        message(FATAL_ERROR "Refusing the libraft source archive: wrong SHA-256.\n"
            "  archive:  ${origin}\n  actual:   ${actual}\n  expected: ${raft_sha256_upstream} (upstream)\n"
            "        or: ${raft_sha256_debian} (Debian)\n${raft_remedy}")
    endif()
    file(COPY_FILE ${source} ${file}.verified)
    file(RENAME ${file}.verified ${file})
endfunction()

# vxc_raft_mirrors(RESULT): on Debian, the archive's URL on each mirror that apt uses for the installed release.
# Mirrors keep all releases in one pool, so Debian 12 finds the file of Debian 13 there.
function(vxc_raft_mirrors result)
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
    list(TRANSFORM mirrors REPLACE "^[^ ]+ (.*)" "\\1pool/main/r/raft/${raft_file}")
    list(REMOVE_DUPLICATES mirrors)
    set(${result} "${mirrors}" PARENT_SCOPE)
endfunction()

# vxc_raft_download(FILE): from VXC_RAFT_SOURCE, else from the machine's Debian mirror, else from upstream.
function(vxc_raft_download file)
    set(urls "${VXC_RAFT_SOURCE}")
    if(NOT urls)
        vxc_raft_mirrors(mirrors)
        set(urls "${mirrors}")
    endif()
    if(NOT urls)
        set(urls ${raft_upstream})
    endif()
    set(failures "")
    foreach(url IN LISTS urls)
        string(REGEX REPLACE "//[^/]*@" "//" shown "${url}") # without a password
        message(STATUS "libraft: downloading ${shown}")
        file(REMOVE ${file}.partial)
        if(mirrors)
            # apt's downloader uses the machine's proxy and credentials, needs no root and writes no apt state.
            execute_process(COMMAND /usr/lib/apt/apt-helper -o Acquire::Retries=3
                    -o Acquire::http::Timeout=${raft_stall_seconds} download-file ${url} ${file}.partial
                RESULT_VARIABLE status OUTPUT_QUIET ERROR_VARIABLE reason)
        else()
            file(DOWNLOAD ${url} ${file}.partial STATUS outcome TLS_VERIFY ON
                INACTIVITY_TIMEOUT ${raft_stall_seconds})
            list(POP_FRONT outcome status reason)
        endif()
        if(status EQUAL 0)
            vxc_raft_accept(${file}.partial ${shown} ${file})
            file(REMOVE ${file}.partial)
            return()
        endif()
        string(STRIP "${reason}" reason)
        string(REPLACE "\n" "\n    " reason "${reason}")
        string(APPEND failures "  ${shown}:\n    ${reason}\n")
    endforeach()
    file(REMOVE ${file}.partial)
    message(FATAL_ERROR "Cannot download the libraft source archive.\n${failures}${raft_remedy}")
endfunction()

# vxc_raft_archive(RESULT): the path of the verified archive.
function(vxc_raft_archive result)
    # Build directories under the checkout's build/ share one copy. Others never write to the checkout.
    get_filename_component(directory ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/../../../build ABSOLUTE)
    cmake_path(IS_PREFIX directory ${CMAKE_CURRENT_BINARY_DIR} NORMALIZE shared)
    if(NOT shared)
        set(directory ${CMAKE_CURRENT_BINARY_DIR})
    endif()
    set(file ${directory}/downloads/${raft_file})
    set(${result} ${file} PARENT_SCOPE)
    file(LOCK ${file}.lock GUARD FUNCTION)

    if(VXC_RAFT_SOURCE AND NOT VXC_RAFT_SOURCE MATCHES "^[a-z]+://")
        get_filename_component(source "${VXC_RAFT_SOURCE}" ABSOLUTE BASE_DIR ${CMAKE_SOURCE_DIR})
        if(NOT EXISTS ${source} OR IS_DIRECTORY ${source})
            message(FATAL_ERROR "Cannot read the libraft source archive: no such file.\n  ${source}\n${raft_remedy}")
        endif()
        vxc_raft_accept(${source} ${source} ${file})
        return()
    endif()
    set(actual "")
    if(EXISTS ${file})
        file(SHA256 ${file} actual)
    endif()
    if(NOT actual IN_LIST raft_hashes)
        vxc_raft_download(${file})
    endif()
endfunction()
