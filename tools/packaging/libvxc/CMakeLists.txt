# libvxc, client and embedded node, and libvxc-client, the client alone: each shared and static, and their
# installation.
#
# All layers of a library become one object file in which only the functions of the public headers are
# global. No internal symbol, including those of libraft and a bundled LMDB, can therefore conflict with
# a symbol of the application. The shared and the static library are built from that object.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

# Raised when the binary interface changes so that older programs would not run (tests/abi). Independent
# of the version: additions do not change it.
set(VXC_SOVERSION 1)
# tests/abi reads the types of the exported functions from the debug information of the layers that define them.
foreach(layer vxc_base vxc_client vxc_node)
    if(TARGET ${layer})
        target_compile_options(${layer} PRIVATE $<$<CONFIG:Release>:-g2>)
    endif()
endforeach()

# vxc_exports(FILE VERSION HEADER…): the functions that the headers declare, as FILE.list for objcopy, as
# FILE.wanted for the linker, which extracts their dependencies from the archives, and as FILE.map, which gives
# them that symbol version.
function(vxc_exports FILE VERSION)
    set(functions "")
    foreach(header ${ARGN})
        file(STRINGS ${header} lines REGEX "^[a-z][a-z0-9_ ]*[ *]vxc_[a-z0-9_]+\\(")
        foreach(line IN LISTS lines)
            if(NOT line MATCHES "^(static|typedef) ")
                string(REGEX MATCH "(vxc_[a-z0-9_]+)\\(" match "${line}")
                list(APPEND functions ${CMAKE_MATCH_1})
            endif()
        endforeach()
    endforeach()
    list(SORT functions)
    string(REPLACE ";" "\n" exports "${functions}")
    string(REPLACE ";" ";\n        " globals "${functions}")
    list(TRANSFORM functions PREPEND "--undefined=" OUTPUT_VARIABLE wanted)
    string(REPLACE ";" "\n" wanted "${wanted}")
    file(CONFIGURE OUTPUT ${FILE}.list CONTENT "@exports@\n" @ONLY)
    file(CONFIGURE OUTPUT ${FILE}.wanted CONTENT "@wanted@\n" @ONLY)
    file(CONFIGURE OUTPUT ${FILE}.map @ONLY CONTENT
        "@VERSION@ {\n    global:\n        @globals@;\n    local:\n        *;\n};\n")
endfunction()

# vxc_library(FILE EXPORT SHARED STATIC LAYERS … [ARCHIVES …] [NEEDS …]): the targets SHARED and STATIC build
# libFILE.so and libFILE.a from the layers and from archives in this build directory. Users link them as
# vxc::EXPORT and vxc::EXPORT_static. NEEDS lists the variable prefixes of pkg-config modules.
function(vxc_library FILE EXPORT SHARED STATIC)
    cmake_parse_arguments(L "" "" "LAYERS;ARCHIVES;NEEDS" ${ARGN})
    set(archives "")
    foreach(layer ${L_LAYERS})
        list(APPEND archives $<TARGET_FILE:${layer}>)
    endforeach()
    set(object ${CMAKE_CURRENT_BINARY_DIR}/${FILE}.o)
    add_custom_command(OUTPUT ${object}
        COMMAND ${CMAKE_C_COMPILER} -O2 ${lto_library_options} ${path_options} -r -nostdlib -o ${FILE}-all.o
            -Wl,@${FILE}.wanted -Wl,--start-group ${archives} ${L_ARCHIVES} -Wl,--end-group
        COMMAND ${CMAKE_OBJCOPY} --keep-global-symbols=${FILE}.list ${FILE}-all.o ${object}
        DEPENDS ${L_LAYERS} ${L_ARCHIVES} ${CMAKE_CURRENT_BINARY_DIR}/${FILE}.list
        WORKING_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}
        COMMENT "Linking all layers of lib${FILE} into one object" VERBATIM)
    # Two targets use the object, so a single target runs the command for both.
    add_custom_target(${SHARED}_object DEPENDS ${object})

    add_library(${SHARED} SHARED ${object})
    target_link_options(${SHARED} PRIVATE
        LINKER:--version-script=${CMAKE_CURRENT_BINARY_DIR}/${FILE}.map
        LINKER:-Bsymbolic-functions LINKER:--no-undefined
        LINKER:-z,nodelete) # a DNS lookup thread may outlive dlclose()
    set_target_properties(${SHARED} PROPERTIES EXPORT_NAME ${EXPORT} VERSION ${PROJECT_VERSION}
        SOVERSION ${VXC_SOVERSION} LINK_DEPENDS ${CMAKE_CURRENT_BINARY_DIR}/${FILE}.map)
    target_link_libraries(${SHARED} PRIVATE Threads::Threads)
    add_library(${STATIC} STATIC ${object})
    set_target_properties(${STATIC} PROPERTIES EXPORT_NAME ${EXPORT}_static)
    # Imported targets are not visible to a parent project, so it links the library files.
    target_link_libraries(${STATIC} INTERFACE
        $<INSTALL_INTERFACE:Threads::Threads> $<BUILD_INTERFACE:${CMAKE_THREAD_LIBS_INIT}>)
    foreach(need ${L_NEEDS})
        target_link_libraries(${SHARED} PRIVATE PkgConfig::${need})
        target_link_libraries(${STATIC} INTERFACE
            $<INSTALL_INTERFACE:${${need}_LIBRARIES}> "$<BUILD_INTERFACE:${${need}_LINK_LIBRARIES}>")
    endforeach()
    foreach(library ${SHARED} ${STATIC})
        add_dependencies(${library} ${SHARED}_object)
        set_target_properties(${library} PROPERTIES LINKER_LANGUAGE C OUTPUT_NAME ${FILE}
            LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib
            ARCHIVE_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib)
        target_include_directories(${library} INTERFACE
            $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>
            $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
    endforeach()
    set_source_files_properties(${object} PROPERTIES EXTERNAL_OBJECT TRUE GENERATED TRUE)
    # A parent project uses the same target names as with find_package.
    add_library(vxc::${EXPORT} ALIAS ${SHARED})
    add_library(vxc::${EXPORT}_static ALIAS ${STATIC})
endfunction()

# ---- the libraries ----

file(GLOB headers CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/include/*.h ${PROJECT_SOURCE_DIR}/include/vxc/*.h)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${headers})
set(client_headers ${headers})
list(FILTER client_headers EXCLUDE REGEX "/vxc/node[a-z_]*\\.h$")

# The client library has its own symbol version. If a program uses one library and its plug-in the other,
# each binds to the library that it was linked with.
vxc_exports(vxc-client VXC_CLIENT_${VXC_SOVERSION} ${client_headers})
# This archive comes first, so that its functions replace the node's.
vxc_layer(client_alone SOURCES client_alone.c LINK vxc_wire vxc_base)
vxc_library(vxc-client client libvxc_client_shared libvxc_client_static
    LAYERS vxc_client_alone vxc_client vxc_tls vxc_wire vxc_base
    NEEDS DEFLATE SSL CRYPTO)
set(libraries libvxc_client_shared libvxc_client_static)

if(VXC_NODE)
    vxc_exports(vxc VXC_${VXC_SOVERSION} ${headers})
    add_library(vxc_engine_data STATIC engine_data.c)
    set(engine ${CMAKE_CURRENT_BINARY_DIR}/libraft.a)
    add_custom_command(OUTPUT ${engine}
        COMMAND ${CMAKE_OBJCOPY} --redefine-sym stderr=vxc_engine_stderr
            --redefine-sym __progname=vxc_engine_progname $<TARGET_FILE:vxc_raft> ${engine}
        DEPENDS $<TARGET_FILE:vxc_raft> VERBATIM)
    get_target_property(system_lmdb vxc_lmdb IMPORTED)
    set(lmdb_layer vxc_lmdb)
    set(lmdb_module "")
    if(system_lmdb)
        set(lmdb_layer "")
        set(lmdb_module lmdb)
    endif()
    vxc_library(vxc vxc libvxc_shared libvxc_static
        LAYERS vxc_engine_data vxc_node vxc_gateway vxc_cluster vxc_client vxc_net vxc_consensus
            vxc_fsm vxc_snapshot vxc_state vxc_log vxc_disk vxc_tls vxc_wire vxc_base ${lmdb_layer}
        ARCHIVES ${engine}
        NEEDS UV DEFLATE XXHASH SSL CRYPTO LZ4 ZLIB URING)
    if(system_lmdb)
        target_link_libraries(libvxc_shared PRIVATE vxc_lmdb)
        target_link_libraries(libvxc_static INTERFACE $<INSTALL_INTERFACE:lmdb> $<BUILD_INTERFACE:vxc_lmdb>)
    endif()
    list(APPEND libraries libvxc_shared libvxc_static)
endif()

# ---- the installation ----

if(NOT VXC_INSTALL)
    return()
endif()
install(TARGETS ${libraries} EXPORT vxc-targets)
install(FILES ${PROJECT_SOURCE_DIR}/include/vxc.h TYPE INCLUDE)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/include/vxc TYPE INCLUDE)

# The licences of libraft and LMDB require a notice and the licence texts.
set(doc_dir ${CMAKE_INSTALL_DATADIR}/doc/vertx-cluster)
install(FILES ${PROJECT_SOURCE_DIR}/LICENSE-APACHE ${PROJECT_SOURCE_DIR}/LICENSE-MIT ../NOTICE
    DESTINATION ${doc_dir})
install(DIRECTORY ../licenses DESTINATION ${doc_dir})

# The installation is relocatable: each file finds the prefix relative to its own location.
set(pkgconfig_dir ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
file(RELATIVE_PATH to_prefix /${pkgconfig_dir} /)

# vxc_pkgconfig(NAME DESCRIPTION MODULE…): NAME.pc; the modules are what the static library needs.
function(vxc_pkgconfig NAME DESCRIPTION)
    list(JOIN ARGN " " requires)
    configure_file(vxc.pc.in ${NAME}.pc @ONLY)
    install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${NAME}.pc DESTINATION ${pkgconfig_dir})
endfunction()

vxc_pkgconfig(vxc-client "client library for the vertx-cluster coordination service"
    libdeflate libssl libcrypto)
if(VXC_NODE)
    vxc_pkgconfig(vxc "client and embeddable node for the vertx-cluster coordination service"
        ${lmdb_module} libuv libdeflate libxxhash libssl libcrypto liblz4 zlib liburing)
endif()

set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/vxc)
# Programs written against a release work with every later one.
write_basic_package_version_file(vxc-config-version.cmake COMPATIBILITY AnyNewerVersion)
install(FILES vxc-config.cmake ${CMAKE_CURRENT_BINARY_DIR}/vxc-config-version.cmake
    DESTINATION ${package_dir})
install(EXPORT vxc-targets NAMESPACE vxc:: DESTINATION ${package_dir})
