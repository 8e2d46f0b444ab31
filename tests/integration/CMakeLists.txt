# Helpers of the integration tests, for what a shell cannot do. They lie in test-programs/ of the
# build folder; the tests themselves are the scripts in the subdirectories (tiers.cmake).
include(tiers.cmake)

if(VXC_TESTS)
    foreach(helper fs_shutdown damage_file)
        add_executable(${helper} disk/${helper}.c)
    endforeach()
    # The C library's client, as failover.py drives it.
    add_executable(failover_client cluster/failover_client.c)
    target_link_libraries(failover_client PRIVATE vxc_client)
    add_executable(sites_client cluster/sites_client.c)
    target_link_libraries(sites_client PRIVATE vxc_node vxc_client)
    add_executable(stop_client node/stop_client.c)
    target_link_libraries(stop_client PRIVATE vxc_client)
    add_executable(findings_page node/findings_page.c)
    target_link_libraries(findings_page PRIVATE vxc_page)
    add_executable(start_embedded disk/start_embedded.c)
    target_link_libraries(start_embedded PRIVATE vxc_node)
    add_executable(save_embedded disk/save_embedded.c)
    target_link_libraries(save_embedded PRIVATE vxc_node)
    # Preloaded into a program: a loader that takes a variable away and a clock that jumps (process.sh), a
    # disk that promises and does not keep (powercut.sh), one whose i-th call fails (io_errors.sh), a
    # clock that is wrong (restore_tokens.sh), a stalled event loop (admin.sh), slow compression
    # (snapshot_space.sh), a kernel that lists no sockets (accounts.sh), and a shorter wait for a hang (stop.sh).
    foreach(source node/forget_tunables node/jump_clock node/stand_still disk/no_flush disk/fail_io disk/slow_zlib
        cluster/wrong_clock node/hide_sockets node/hurry_stop)
        get_filename_component(shim ${source} NAME)
        add_library(${shim} MODULE ${source}.c)
        set_target_properties(${shim} PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY
            ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
    endforeach()
endif()
