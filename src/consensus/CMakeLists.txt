# The Raft server: the one shim in front of the engine, proposals, cluster time, write-behind policy.
# vxc_raft is libraft (tools/packaging/libraft).
vxc_layer(consensus
    SOURCES admission.c configuration.c disk_watch.c engine.c engine_message.c flow.c freeze.c
        membership.c outbox.c proposal.c read_index.c recovery.c replica.c replica_apply.c
        replica_disk.c replica_peers.c replica_primary.c replica_space.c
        replica_epoch.c replica_failover.c replica_lag.c replica_promise.c replica_switchover.c
        placement.c replica_adopt.c replica_members.c replica_sites.c replica_time.c
        replica_reclaim.c replica_topology.c space.c stamp.c
        engine_trail.c replica_remote.c replica_retention.c replica_admission.c write_class.c
        replica_invariant.c delay.c replica_contact.c replica_fitness.c replica_handover.c
        replica_queue.c replica_election.c handover.c
    LINK vxc_fsm vxc_log vxc_state vxc_base vxc_raft)
