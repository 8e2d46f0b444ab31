# Links vxcd and vxc as static position-independent executables; see tools/lib/static.sh.
#
# A static program must not load the host's shared objects: they would bring a second, possibly different glibc into
# the process. It also cannot count on the host's data files. The objects here take care of both, and are linked
# only into these programs, never into libvxc.
if(NOT VXC_STATIC_TRIPLET)
    message(FATAL_ERROR "VXC_STATIC needs a sysroot: run tools/package static")
endif()

# vxc_static_part(NAME PROGRAMS … [WRAP function…] [EMBED macro=file…]): links NAME.c into the programs. Calls of
# a wrapped function, also from libraries, go to its __wrap_ version. A macro names a data file of the sysroot.
function(vxc_static_part NAME)
    cmake_parse_arguments(S "" "" "PROGRAMS;WRAP;EMBED" ${ARGN})
    add_library(vxc_static_${NAME} OBJECT ${NAME}.c)
    foreach(embed ${S_EMBED})
        set_property(TARGET vxc_static_${NAME} PROPERTY C_COMPILER_LAUNCHER "") # ccache does not follow #embed
        string(REGEX MATCH "^([^=]+)=(.+)$" embed ${embed})
        find_file(VXC_${CMAKE_MATCH_1} ${CMAKE_MATCH_2} PATHS /usr/lib /usr/share /lib NO_DEFAULT_PATH REQUIRED)
        target_compile_definitions(vxc_static_${NAME} PRIVATE ${CMAKE_MATCH_1}="${VXC_${CMAKE_MATCH_1}}")
    endforeach()
    list(TRANSFORM S_WRAP PREPEND LINKER:--wrap=)
    foreach(program ${S_PROGRAMS})
        target_link_libraries(${program} PRIVATE vxc_static_${NAME})
        target_link_options(${program} PRIVATE ${S_WRAP})
    endforeach()
endfunction()

vxc_static_part(names PROGRAMS vxcd vxc WRAP getaddrinfo)
vxc_static_part(openssl PROGRAMS vxcd vxc)
vxc_static_part(stack PROGRAMS vxcd vxc WRAP backtrace_symbols_fd)
vxc_static_part(locale PROGRAMS vxc WRAP __open_nocancel EMBED CTYPE_FILE=locale/C.utf8/LC_CTYPE)
vxc_static_part(terminfo PROGRAMS vxc WRAP tgetent EMBED XTERM_FILE=terminfo/x/xterm DUMB_FILE=terminfo/d/dumb)

# lld takes a symbol from the first archive that has it, so glibc comes first: libbsd has substitutes for its functions,
# including those for random numbers. Packed relocations and merged strings make the jar that holds vxcd smaller.
foreach(program vxcd vxc)
    target_link_options(${program} PRIVATE -static-pie -lc
        LINKER:--gc-sections LINKER:-O2 LINKER:-z,pack-relative-relocs LINKER:-Map=${program}.map)
endforeach()

# That jar holds two architectures, and must stay small. vxcd serves no client request with this code.
foreach(target vxcd vxc_admin vxc_page vxc_inspect vxc_node vxc_snapshot vxc_client vxc_cluster vxc_tls)
    target_compile_options(${target} PRIVATE -Os)
endforeach()
# These files of the same layers run for every TLS record or peer message.
set(message_path tls/stream.c cluster/cluster.c cluster/cluster_message.c cluster/compression.c cluster/link.c
    cluster/link_traffic.c cluster/peer.c)
list(TRANSFORM message_path PREPEND ${PROJECT_SOURCE_DIR}/src/)
set_source_files_properties(${message_path} TARGET_DIRECTORY vxc_cluster vxc_tls PROPERTIES COMPILE_OPTIONS -O2)
