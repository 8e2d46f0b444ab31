# Loads for the servers that ours is measured beside. Their libraries are of the package group `bench`,
# which a build does not need: where they are not installed, tests/bench/run says what is missing.
pkg_check_modules(NGHTTP2 IMPORTED_TARGET libnghttp2)
find_library(ZOOKEEPER_LIBRARY zookeeper_mt)
if(NGHTTP2_FOUND)
    add_executable(etcd_load etcd_load.c load.c)
    target_link_libraries(etcd_load PRIVATE vxc_base PkgConfig::NGHTTP2)
endif()
if(ZOOKEEPER_LIBRARY)
    add_executable(zookeeper_load zookeeper_load.c load.c)
    target_compile_definitions(zookeeper_load PRIVATE THREADED) # its waiting calls, beside the asynchronous ones
    target_link_libraries(zookeeper_load PRIVATE vxc_base ${ZOOKEEPER_LIBRARY} Threads::Threads)
    add_executable(zookeeper_tenant zookeeper_tenant.c ../tenant.c)
    target_compile_definitions(zookeeper_tenant PRIVATE THREADED)
    target_link_libraries(zookeeper_tenant PRIVATE ${ZOOKEEPER_LIBRARY} Threads::Threads)
endif()
add_executable(valkey_load valkey_load.c load.c)
target_link_libraries(valkey_load PRIVATE vxc_base vxc_tls)
