set(UNWRITABLE -Wl,--wrap=vxc_log_flush -Wl,--wrap=vxc_log_sync)
vxc_test(consensus replica/apply SOURCES cluster.c world.c LINK vxc_consensus
    -Wl,--wrap=vxc_log_memory_bytes)
vxc_test(consensus replica/cluster SOURCES cluster.c world.c LINK vxc_consensus)
vxc_test(consensus replica/cluster_faults SOURCES cluster.c unwritable.c world.c LINK vxc_consensus ${UNWRITABLE}
    -Wl,--wrap=vxc_log_append -Wl,--wrap=vxc_log_truncate)
vxc_test(consensus replica/degraded SOURCES cluster.c world.c LINK vxc_consensus -Wl,--wrap=vxc_log_durable_index
    -Wl,--wrap=vxc_store_collect_finished_commit -Wl,--wrap=vxc_log_space -Wl,--wrap=vxc_log_finish_compaction)
vxc_test(consensus replica/election SOURCES cluster.c world.c LINK vxc_consensus
         -Wl,--wrap=vxc_vote_store,--wrap=vxc_engine_extend_election_timeout)
vxc_test(consensus disk/hang SOURCES cluster.c world.c LINK vxc_consensus
    -Wl,--wrap=vxc_log_durable_index -Wl,--wrap=vxc_log_is_out_of_space)
vxc_test(consensus engine SOURCES ${FAILING_HEAP} LINK vxc_consensus)
vxc_test(consensus replica/expiry SOURCES cluster.c world.c LINK vxc_consensus
    -Wl,--wrap=vxc_store_collect_finished_commit -Wl,--wrap=vxc_store_stats)
vxc_test(consensus replica/distant SOURCES cluster.c world.c LINK vxc_consensus)
vxc_test(consensus policy/admission LINK vxc_consensus)
vxc_test(consensus replication/flow LINK vxc_consensus)
vxc_test(consensus policy/handover LINK vxc_consensus)
vxc_test(consensus replica/invariant SOURCES world.c LINK vxc_consensus -Wl,--wrap=vxc_check_failed)
vxc_test(consensus replica/members SOURCES cluster.c world.c LINK vxc_consensus)
vxc_test(consensus replication/outbox LINK vxc_consensus)
vxc_test(consensus replica/migration SOURCES cluster.c world.c LINK vxc_consensus -Wl,--wrap=vxc_store_space)
vxc_test(consensus policy/migration LINK vxc_consensus)
vxc_test(consensus policy/placement LINK vxc_consensus)
vxc_test(consensus replication/proposal LINK vxc_consensus)
vxc_test(consensus replica/sites/remote SOURCES cluster.c world.c LINK vxc_consensus -Wl,--wrap=vxc_store_space)
vxc_test(consensus replica/resend SOURCES cluster.c world.c LINK vxc_consensus
    -Wl,--wrap=vxc_log_append -Wl,--wrap=vxc_log_memory_bytes -Wl,--wrap=vxc_store_space
    -Wl,--wrap=vxc_replica_receive)
vxc_test(consensus replica/sites/switchover SOURCES cluster.c sites.c unwritable.c world.c LINK vxc_consensus
    ${UNWRITABLE})
vxc_test(consensus replica/sites/failover SOURCES cluster.c sites.c unwritable.c world.c LINK vxc_consensus
    ${UNWRITABLE}
    -Wl,--wrap=vxc_log_append -Wl,--wrap=vxc_replica_store_vote)
vxc_test(consensus replica/space SOURCES cluster.c world.c LINK vxc_consensus -Wl,--wrap=vxc_store_space
    -Wl,--wrap=vxc_store_stats -Wl,--wrap=vxc_store_collect_finished_commit)
vxc_test(consensus policy/space LINK vxc_consensus)
vxc_test(consensus policy/stamp LINK vxc_consensus)
vxc_test(consensus replica/time SOURCES cluster.c world.c LINK vxc_consensus -Wl,--wrap=vxc_log_space)
vxc_test(consensus replica/topology SOURCES cluster.c world.c LINK vxc_consensus)
vxc_test(consensus disk/state_stall SOURCES cluster.c world.c LINK vxc_consensus
    -Wl,--wrap=vxc_store_collect_finished_commit)
vxc_test(consensus replica COST 20 SOAK VXC_CRASH_ROUNDS=200 SOURCES world.c
    LINK vxc_consensus -Wl,--wrap=vxc_log_append -Wl,--wrap=vxc_table_has_frozen_batch)
