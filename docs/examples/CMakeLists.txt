# The programs that docs/developers/embedding.md shows: built with everything else, and run as tests.
if(VXC_TESTS)
    # vxc_example(NAME LINK …): NAME.c as the program example_NAME, known to ctest as examples.NAME. It
    # receives the path of a new data directory, and must exit with status 0.
    function(vxc_example NAME)
        cmake_parse_arguments(E "" "" "LINK" ${ARGN})
        add_executable(example_${NAME} ${NAME}.c)
        target_link_libraries(example_${NAME} PRIVATE ${E_LINK})
        add_dependencies(tsan_tests example_${NAME})
        vxc_add_test(examples.${NAME} SINGLE_CASE SANITIZE asan tsan
            COMMAND docs/examples/run <bin>/test-programs/example_${NAME})
    endfunction()

    # vxc_client_example(NAME LINK …): the same for a client, which gets the endpoint of a node.
    function(vxc_client_example NAME)
        cmake_parse_arguments(E "" "" "LINK" ${ARGN})
        add_executable(example_${NAME} ${NAME}.c)
        target_link_libraries(example_${NAME} PRIVATE vxc_client ${E_LINK})
        add_dependencies(tsan_tests example_${NAME})
        vxc_add_test(examples.${NAME} SINGLE_CASE SANITIZE asan tsan
            COMMAND docs/examples/run_with_node <bin>/vxcd <bin>/test-programs/example_${NAME})
    endfunction()

    vxc_example(node_stats LINK vxc_node)
    vxc_example(node_configured LINK vxc_node)
    vxc_example(node_monitor LINK vxc_node)
    vxc_example(node_map LINK vxc_node vxc_client)
    vxc_example(node_lock LINK vxc_node vxc_client)
    vxc_example(node_join LINK vxc_node vxc_client)
    vxc_example(node_snapshot LINK vxc_node vxc_client)
    vxc_example(node_timeouts LINK vxc_node vxc_client)
    vxc_example(node_process LINK vxc_node)
    vxc_example(node_call LINK vxc_node vxc_client)

    vxc_client_example(client_map)
    vxc_client_example(client_lock)
    vxc_client_example(client_join)
    vxc_client_example(client_scan)
    vxc_client_example(client_epoll)
    vxc_client_example(client_uv LINK PkgConfig::UV)
    vxc_client_example(client_async)

    # The excerpts in docs/developers/embedding.md match the programs.
    vxc_add_test(examples.shown SINGLE_CASE COMMAND docs/examples/shown)
endif()
