# The state on the disk: resident rows, and LMDB behind them. The only folder that includes lmdb.h.
vxc_layer(state
    SOURCES compact_copy.c inspection.c key_sort.c packed_key.c read_ahead.c row.c
        stall.c store.c store_cache.c store_commit.c store_compact.c store_copy.c
        store_figures.c store_holes.c store_meta.c store_pace.c store_read.c store_renew.c
        store_space.c store_spill.c store_watch.c store_writer.c table.c table_batch.c table_index.c
        table_row.c table_invariant.c table_scan.c table_view.c verify.c verify_child.c
        lmdb/env.c lmdb/lock.c lmdb/lock_guard.c lmdb/map.c lmdb/page_copy.c lmdb/pages.c
        lmdb/readers.c lmdb/spill.c lmdb/usage.c lmdb/version.c
    LINK vxc_disk vxc_base PkgConfig::CRYPTO vxc_lmdb PkgConfig::XXHASH Threads::Threads)
