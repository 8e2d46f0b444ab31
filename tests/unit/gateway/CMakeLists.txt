vxc_test(gateway requests/route LINK vxc_gateway)
# The gateway over a real state machine and a replica that the test plays.
set(PUPPET)
foreach(function propose read is_primary is_ready status members add_standby promote remove transfer
        checkpoint request_commit is_preparing_site_transfer remote_transferee epoch lag_ms write_must_wait
        queue_space queue_bytes record_write_queue_wait read_round_awaiting_expiry can_make_progress expiry_cutoff_ms)
    list(APPEND PUPPET -Wl,--wrap=vxc_replica_${function})
endforeach()
foreach(name gateway requests/follower requests/membership requests/round requests/state_sync sessions/session)
    vxc_test(gateway ${name} SOURCES gateway_fixture.c request_fixture.c ${PROJECT_SOURCE_DIR}/tests/unit/fsm/fixture.c
        LINK vxc_gateway fsm_recipients ${PUPPET} -Wl,--wrap=vxc_snapshot_jobs_drop_for_owner)
endforeach()
vxc_test(gateway events/delivery SOURCES gateway_fixture.c user_fixture.c ${PROJECT_SOURCE_DIR}/tests/unit/fsm/fixture.c
    LINK vxc_gateway fsm_recipients ${PUPPET} -Wl,--wrap=vxc_snapshot_jobs_drop_for_owner
    -Wl,--wrap=vxc_conn_output_space -Wl,--wrap=vxc_conn_await_writable)
vxc_test(gateway sessions/renewal SOURCES gateway_fixture.c ${PROJECT_SOURCE_DIR}/tests/unit/fsm/fixture.c
    LINK vxc_gateway fsm_recipients ${PUPPET} -Wl,--wrap=vxc_snapshot_jobs_drop_for_owner
    -Wl,--wrap=vxc_conn_output_space -Wl,--wrap=vxc_conn_await_writable -Wl,--wrap=vxc_conn_acknowledged_bytes)
foreach(name auth/permission auth/revocation requests/inspection sessions/namespace)
    vxc_test(gateway ${name} SOURCES gateway_fixture.c user_fixture.c ${PROJECT_SOURCE_DIR}/tests/unit/fsm/fixture.c
        LINK vxc_gateway fsm_recipients ${PUPPET} -Wl,--wrap=vxc_snapshot_jobs_drop_for_owner)
endforeach()
foreach(name events/changes requests/read requests/transient scheduling/disk_stall scheduling/write_fairness
    sessions/lease
        sessions/node_start sessions/write_order)
    vxc_test(gateway ${name} SOURCES gateway_fixture.c ${PROJECT_SOURCE_DIR}/tests/unit/fsm/fixture.c
        LINK vxc_gateway fsm_recipients ${PUPPET} -Wl,--wrap=vxc_snapshot_jobs_drop_for_owner)
endforeach()
vxc_test(gateway events/topology SOURCES gateway_fixture.c ${PROJECT_SOURCE_DIR}/tests/unit/fsm/fixture.c
    LINK vxc_gateway fsm_recipients ${PUPPET} -Wl,--wrap=vxc_snapshot_jobs_drop_for_owner)
vxc_test(gateway audit SOURCES gateway_fixture.c ${PROJECT_SOURCE_DIR}/tests/unit/fsm/fixture.c
    LINK vxc_gateway fsm_recipients ${PUPPET} -Wl,--wrap=vxc_snapshot_jobs_drop_for_owner)
vxc_test(gateway sessions/resume SOURCES gateway_fixture.c ${PROJECT_SOURCE_DIR}/tests/unit/fsm/fixture.c
    LINK vxc_gateway fsm_recipients ${PUPPET} -Wl,--wrap=vxc_snapshot_jobs_drop_for_owner)
vxc_test(gateway invariant SOURCES gateway_fixture.c user_fixture.c ${PROJECT_SOURCE_DIR}/tests/unit/fsm/fixture.c
    LINK vxc_gateway fsm_recipients ${PUPPET} -Wl,--wrap=vxc_snapshot_jobs_drop_for_owner -Wl,--wrap=vxc_check_failed)
set(STUBS conn_is_local conn_is_reading conn_has_backpressure conn_is_stalled replica_is_primary replica_status
    replica_set_client_counts)
list(TRANSFORM STUBS PREPEND -Wl,--wrap=vxc_)
vxc_test(gateway sessions/reachability LINK vxc_gateway ${STUBS})
