# The Raft log on disk, the vote and the restore entry. It does not depend on the state.
vxc_layer(log
    SOURCES log.c log_background_read.c log_compact.c log_format.c log_growth.c log_index.c log_invariant.c log_io.c
        log_pending.c log_read.c log_recover.c log_io_uring.c log_segment.c log_segment_worker.c log_spare.c log_unit.c
        log_write.c restore_entry.c vote.c
    LINK vxc_disk vxc_base PkgConfig::URING Threads::Threads)
