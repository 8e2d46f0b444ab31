# What the cluster tests (run) need beside the programs themselves, in test-programs/ of the build folder.
if(VXC_TESTS)
    add_executable(switch switch.c)
    # A vxcd of the next version of the protocol between nodes: its own handshake comes before the library's.
    file(GLOB program CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tools/vxcd/*.c)
    add_executable(vxcd_of_next_protocol ${program}
        ${PROJECT_SOURCE_DIR}/src/cluster/cluster_handshake.c)
    target_compile_definitions(vxcd_of_next_protocol PRIVATE
        VXC_PEER_VERSION_MIN=10 VXC_PEER_VERSION_MAX=10)
    target_link_libraries(vxcd_of_next_protocol PRIVATE vxc_admin vxc_node)
    set_target_properties(vxcd_of_next_protocol PROPERTIES OUTPUT_NAME vxcd
        RUNTIME_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/next_protocol)
endif()
