vxc_test(cluster cluster_spec LINK vxc_cluster)
vxc_test(cluster cluster_message LINK vxc_cluster)
vxc_test(cluster cluster_refusal LINK vxc_cluster)
vxc_test(cluster cluster_identity LINK vxc_cluster -Wl,--wrap=vxc_link_close,--wrap=vxc_replica_status)
vxc_test(cluster cluster_handshake LINK vxc_cluster -Wl,--wrap=vxc_link_send,--wrap=vxc_link_close
-Wl,--wrap=vxc_link_on_handshake_complete,--wrap=vxc_conn_address,--wrap=vxc_cluster_check_membership,--wrap=vxc_peer_send_error)
vxc_test(cluster compression LINK vxc_cluster)
vxc_test(cluster snapshot/source LINK vxc_cluster)
vxc_test(cluster discovery/enrollment SOURCES ../consensus/cluster.c ../consensus/world.c LINK vxc_cluster)
vxc_test(cluster discovery/formation LINK vxc_cluster)
vxc_test(cluster snapshot/throttle LINK vxc_cluster -Wl,--wrap=nanosleep,--wrap=clock_gettime
    -Wl,--wrap=vxc_stall_major_fault_count)
vxc_test(cluster proof LINK vxc_cluster)
vxc_test(cluster secret LINK vxc_cluster)
foreach(name accept capacity dial input start)
    vxc_test(cluster cluster_${name} COST 10 SOURCES cluster_fixture.c ${CALLER} LINK vxc_node Threads::Threads)
endforeach()
vxc_test(cluster snapshot/fetch LINK vxc_cluster -Wl,--wrap=vxc_disk_trickle_writeback)
vxc_test(cluster snapshot/sender SOURCES ../node/embedded_fixture.c
    LINK vxc_node Threads::Threads -Wl,--wrap=vxc_log_bytes_after
    -Wl,--wrap=vxc_replica_is_remote_standby,--wrap=vxc_replica_is_low_on_space
    -Wl,--wrap=vxc_replica_members,--wrap=vxc_replica_member_is_redundant,--wrap=vxc_fsm_work_done
    -Wl,--wrap=vxc_replica_offer_snapshot)
vxc_test(cluster snapshot/jobs SOURCES ../node/embedded_fixture.c LINK vxc_node Threads::Threads)
