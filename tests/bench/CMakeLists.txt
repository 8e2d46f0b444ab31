# Programs of tests/bench, not known to ctest.
add_executable(table_bench table_bench.c)
target_link_libraries(table_bench PRIVATE vxc_state)
# Speaks to the libraries themselves: it is the yardstick for what is built upon them.
add_executable(copy_bench copy_bench.c)
target_link_libraries(copy_bench PRIVATE vxc_lmdb PkgConfig::LZ4 Threads::Threads)
# A client while nodes end.
add_executable(write_probe write_probe.c)
target_link_libraries(write_probe PRIVATE vxc_client)
# The cost of a durable write without vxcd.
add_executable(floor_probe floor_probe.c)
target_link_libraries(floor_probe PRIVATE Threads::Threads)
# Puts at a fixed rate.
add_executable(paced_load paced_load.c)
target_link_libraries(paced_load PRIVATE vxc_client)
# The clients of the sections availability, recovery, large_state and backup.
add_executable(vxc_tenant vxc_tenant.c tenant.c)
target_link_libraries(vxc_tenant PRIVATE vxc_client)
add_subdirectory(peers)
# docs/reference/performance.md and its charts match published.json.
vxc_add_test(bench.pictures TIER extended SINGLE_CASE COMMAND python3 tests/bench/pictures_test.py)
# The peers' cluster managers still run with the current toolchain.
vxc_add_test(bench.managers TIER packaging REQUIRES build.java COST 240 SERIAL SINGLE_CASE
    COMMAND tests/bench/run --quick --peers hazelcast,infinispan --only vertx)
vxc_add_test(limits TIER limits SERIAL TIMEOUT 7200 COMMAND tests/bench/check_limits.py)
