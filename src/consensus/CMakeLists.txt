# The Raft server: the adapter for libraft, proposals, cluster time and the write-behind policy.
# vxc_raft is libraft (tools/packaging/libraft).
vxc_layer(consensus
    SOURCES disk/disk_watch.c disk/recovery.c disk/stage_delay.c disk/write_behind.c
        engine/configuration.c engine/engine.c engine/message.c engine/trail.c
        policy/admission.c policy/handover.c policy/membership.c policy/placement.c policy/space.c policy/stamp.c
        policy/write_class.c
        replica/admission.c replica/apply.c replica/contact.c replica/disk.c replica/election.c replica/fitness.c
        replica/handover.c replica/invariant.c replica/members.c replica/peers.c replica/primary.c replica/queue.c
        replica/reclaim.c replica/replica.c replica/retention.c replica/space.c replica/time.c replica/topology.c
        replica/sites/epoch.c replica/sites/failover.c replica/sites/lag.c replica/sites/log_copy.c
        replica/sites/promise.c replica/sites/remote.c replica/sites/sites.c replica/sites/switchover.c
        replication/flow.c replication/outbox.c replication/proposal.c replication/read_index.c
    LINK vxc_fsm vxc_log vxc_state vxc_base vxc_raft)
