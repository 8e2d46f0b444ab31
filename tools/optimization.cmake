# A release build without VXC_LTO spends its compile time where the programs spend their CPU time.
#
# The files that a typical request passes through, according to a profile of `vxc bench`, are compiled a second time
# with link-time optimization. vxcd links these objects instead of those in the layers, so the list affects only speed.
set(request_path
    src/base/crc.c
    src/wire/codec.c src/wire/frame.c src/wire/message.c
    src/net/conn.c src/net/conn_read.c src/net/conn_write.c src/net/guests.c
    src/gateway/events/delivery.c src/gateway/gateway.c src/gateway/sessions/reachability.c src/gateway/requests/read.c
    src/gateway/requests/reply.c
    src/gateway/requests/route.c
    src/consensus/replica/primary.c src/consensus/replica/time.c
    src/fsm/expiry/expired_backlog.c src/fsm/fsm.c
    src/fsm/objects/element.c src/fsm/objects/map.c src/fsm/objects/object.c
    storage/state/table/packed_key.c storage/state/row.c storage/state/table/table.c storage/state/table/index.c
    storage/state/table/row.c)
list(TRANSFORM request_path PREPEND ${PROJECT_SOURCE_DIR}/)

add_library(vxcd_request_path OBJECT ${request_path})
set_target_properties(vxcd_request_path PROPERTIES EXPORT_COMPILE_COMMANDS OFF) # linters check the other copy
target_link_libraries(vxcd_request_path PRIVATE vxc_gateway)
set(request_options ${product_options} ${lto_options} --param=max-inline-insns-auto=120 --param=large-stack-frame=2048
    -fno-semantic-interposition -fno-plt -fno-jump-tables)
target_compile_options(vxcd_request_path PRIVATE ${request_options})
target_link_libraries(vxcd PRIVATE vxcd_request_path)
target_link_options(vxcd PRIVATE ${request_options})

# Administrative code compiles faster with -O1, at which gcc's range analysis gives false warnings.
foreach(target vxcd vxc_admin vxc_page vxc_inspect vxc_node vxc_tls vxc_snapshot vxc_cli)
    target_compile_options(${target} PRIVATE -O1 -Wno-restrict)
endforeach()
# These files of the same layers run for every TLS record, embedded call or loop iteration.
file(GLOB embedded_calls ${PROJECT_SOURCE_DIR}/src/node/local/*.c)
set_source_files_properties(${PROJECT_SOURCE_DIR}/src/tls/stream.c ${embedded_calls}
    ${PROJECT_SOURCE_DIR}/src/node/lifecycle/drive.c TARGET_DIRECTORY vxc_tls vxc_node PROPERTIES COMPILE_OPTIONS -O2)
# The load generator of `vxc bench` must keep up with the server.
set_source_files_properties(vxc/load/load.c vxc/load/conn.c vxc/load/ops.c
    TARGET_DIRECTORY vxc_cli PROPERTIES COMPILE_OPTIONS -O2)
