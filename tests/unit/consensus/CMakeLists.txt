set(UNWRITABLE -Wl,--wrap=vxc_log_flush -Wl,--wrap=vxc_log_sync)
vxc_test(consensus apply SOURCES cluster.c world.c LINK vxc_consensus
    -Wl,--wrap=vxc_log_memory_bytes)
vxc_test(consensus cluster SOURCES cluster.c world.c LINK vxc_consensus)
vxc_test(consensus cluster_faults SOURCES cluster.c unwritable.c world.c LINK vxc_consensus ${UNWRITABLE}
    -Wl,--wrap=vxc_log_append -Wl,--wrap=vxc_log_truncate)
vxc_test(consensus degraded SOURCES cluster.c world.c LINK vxc_consensus -Wl,--wrap=vxc_log_durable_index
    -Wl,--wrap=vxc_store_collect -Wl,--wrap=vxc_log_space -Wl,--wrap=vxc_log_finish_compaction)
vxc_test(consensus election SOURCES cluster.c world.c LINK vxc_consensus
         -Wl,--wrap=vxc_vote_store,--wrap=vxc_engine_extend_election_timeout)
vxc_test(consensus disk_hang SOURCES cluster.c world.c LINK vxc_consensus
    -Wl,--wrap=vxc_log_durable_index -Wl,--wrap=vxc_log_is_out_of_space)
vxc_test(consensus engine SOURCES ${FAILING_HEAP} LINK vxc_consensus)
vxc_test(consensus expiry SOURCES cluster.c world.c LINK vxc_consensus
    -Wl,--wrap=vxc_store_collect -Wl,--wrap=vxc_store_stats)
vxc_test(consensus far SOURCES cluster.c world.c LINK vxc_consensus)
vxc_test(consensus admission LINK vxc_consensus)
vxc_test(consensus flow LINK vxc_consensus)
vxc_test(consensus handover LINK vxc_consensus)
vxc_test(consensus invariant SOURCES world.c LINK vxc_consensus -Wl,--wrap=vxc_check_failed)
vxc_test(consensus members SOURCES cluster.c world.c LINK vxc_consensus)
vxc_test(consensus outbox LINK vxc_consensus)
vxc_test(consensus placement LINK vxc_consensus)
vxc_test(consensus proposal LINK vxc_consensus)
vxc_test(consensus remote SOURCES cluster.c world.c LINK vxc_consensus -Wl,--wrap=vxc_store_space)
vxc_test(consensus resend SOURCES cluster.c world.c LINK vxc_consensus
    -Wl,--wrap=vxc_log_append -Wl,--wrap=vxc_log_memory_bytes -Wl,--wrap=vxc_store_space
    -Wl,--wrap=vxc_replica_receive)
vxc_test(consensus switchover SOURCES cluster.c sites.c unwritable.c world.c LINK vxc_consensus ${UNWRITABLE})
vxc_test(consensus failover SOURCES cluster.c sites.c unwritable.c world.c LINK vxc_consensus ${UNWRITABLE}
    -Wl,--wrap=vxc_log_append -Wl,--wrap=vxc_replica_store_vote)
vxc_test(consensus space LINK vxc_consensus)
vxc_test(consensus stamp LINK vxc_consensus)
vxc_test(consensus time SOURCES cluster.c world.c LINK vxc_consensus -Wl,--wrap=vxc_log_space)
vxc_test(consensus topology SOURCES cluster.c world.c LINK vxc_consensus)
vxc_test(consensus state_stall SOURCES cluster.c world.c LINK vxc_consensus
    -Wl,--wrap=vxc_store_collect)
vxc_test(consensus replica COST 20 SOAK VXC_CRASH_ROUNDS=200 SOURCES world.c
    LINK vxc_consensus -Wl,--wrap=vxc_log_append -Wl,--wrap=vxc_table_freezing)
