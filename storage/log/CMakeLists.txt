# The replicated log on the disk, the vote, and where a restored directory begins. It never sees the state.
vxc_layer(log
    SOURCES beginning.c log.c log_compact.c log_format.c log_growth.c log_index.c log_io.c log_keeper.c log_pending.c
        log_prefetch.c log_read.c log_recover.c log_ring.c log_segment.c log_spare.c log_unit.c log_write.c vote.c
        log_invariant.c
    LINK vxc_disk vxc_base PkgConfig::URING Threads::Threads)
