# The state on disk: cached rows, backed by LMDB. The only layer that includes lmdb.h.
vxc_layer(state
    SOURCES compact_copy.c inspection.c read_ahead.c row.c verify.c verify_child.c
        lmdb/env.c lmdb/lock.c lmdb/lock_guard.c lmdb/map.c lmdb/page_copy.c lmdb/pages.c lmdb/readers.c lmdb/spill.c
        lmdb/usage.c lmdb/version.c
        store/cache.c store/commit.c store/compact.c store/copy.c store/fragmentation.c store/meta.c store/pace.c
        store/progress_monitor.c store/read.c store/renew.c store/space.c store/spill.c store/stats.c store/store.c
        store/writer.c
        table/batch.c table/index.c table/invariant.c table/key_sort.c table/packed_key.c table/row.c table/scan.c
        table/sorted_view.c table/stall.c table/table.c
    LINK vxc_disk vxc_base PkgConfig::CRYPTO vxc_lmdb PkgConfig::XXHASH Threads::Threads)
