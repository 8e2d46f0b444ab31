#include "storage/snapshot/source.h"

#include "base/minmax.h"
#include "storage/snapshot/read.h"
#include "storage/state/store/internal.h"

#include <string.h>

/* ---- metadata ---- */

[[nodiscard]] static int read_row(MDB_txn *txn, MDB_dbi dbi, const char *name,
                                  struct vxc_slice *body, struct vxc_error *err)
{
    struct vxc_slice key = vxc_slice_of_string(name);
    MDB_val k = {key.size, (void *)(uintptr_t)key.data};
    MDB_val v;

    if (mdb_get(txn, dbi, &k, &v) != 0) {
        return vxc_error_set(err, VXC_ECORRUPT, "row %s is missing from database meta", name);
    }
    return vxc_store_row_decode(VXC_DB_META, key, v, body, err);
}

[[nodiscard]] static int read_meta(MDB_txn *txn, MDB_dbi dbi, struct vxc_snapshot_metadata *info,
                                   struct vxc_error *err)
{
    struct vxc_store_meta meta = {0};
    struct vxc_store_checksum_sums sums;
    struct vxc_slice body;
    int rv = read_row(txn, dbi, VXC_STORE_KEY_COMMIT, &body, err);

    rv = rv != 0 ? rv : vxc_store_decode_commit_row(body, &meta, &sums, err);
    rv = rv != 0 ? rv : read_row(txn, dbi, VXC_STORE_KEY_CONFIGURATION, &body, err);
    if (rv != 0) {
        return rv;
    }
    if (body.size > VXC_SNAPSHOT_CONFIGURATION_MAX) {
        return vxc_error_set(err, VXC_ECORRUPT, "the Raft configuration is too large (%zu bytes)",
                             body.size);
    }
    info->applied_index = meta.applied_index;
    info->applied_term = meta.applied_term;
    info->applied_position = meta.applied_position;
    info->cluster_time_ms = meta.cluster_time_ms;
    info->digest = sums.total;
    info->configuration_index = meta.configuration_index;
    info->configuration_size = (uint32_t)body.size;
    if (body.size > 0) {
        memcpy(info->configuration, body.data, body.size);
    }
    return 0;
}

/* Counts the rows and bytes of all databases. The compact copy has the same pages, renumbered. */
[[nodiscard]] static int count_databases(struct vxc_snapshot_source *s, MDB_txn *txn,
                                         struct vxc_snapshot_metadata *info, struct vxc_error *err)
{
    MDB_stat stat;

    s->size = vxc_lmdb_overhead_bytes(txn);
    for (int db = 0; db < VXC_DB_COUNT; db++) {
        int rc;

        if (!s->store->db_known[db]) {
            continue; /* the state predates this database */
        }
        rc = mdb_stat(txn, s->store->dbis[db], &stat);
        if (rc != 0) {
            return vxc_store_set_error(s->store, err, rc, vxc_database_name((enum vxc_database)db));
        }
        info->databases[db].rows = stat.ms_entries;
        info->databases[db].bytes = vxc_lmdb_database_bytes(&stat);
        s->size += info->databases[db].bytes;
    }
    return 0;
}

[[nodiscard]] static int read_metadata(struct vxc_snapshot_source *s,
                                       struct vxc_snapshot_metadata *info, struct vxc_error *err)
{
    MDB_txn *txn;
    int rv;
    int rc = vxc_lmdb_begin(s->store->env, MDB_RDONLY, &txn);

    if (rc != 0) {
        return vxc_store_set_error(s->store, err, rc, "read the state");
    }
    rv = count_databases(s, txn, info, err);
    if (rv == 0 && !s->store->db_known[VXC_DB_META]) {
        rv = vxc_error_set(err, VXC_ECORRUPT, "%s/data.mdb: database meta is missing",
                           s->store->path);
    }
    if (rv == 0) {
        rv = read_meta(txn, s->store->dbis[VXC_DB_META], info, err);
        rv = rv != 0 ? vxc_error_prefix(err, "%s/data.mdb", s->store->path) : 0;
    }
    mdb_txn_abort(txn);
    return rv;
}

/* ---- opening ---- */

static int report_page_check_progress(void *data, uint64_t bytes, struct vxc_error *err)
{
    const struct vxc_snapshot_source *source = data;

    return vxc_snapshot_report_progress(source->progress, VXC_SNAPSHOT_CHECKING, bytes,
                                        vxc_max_u64(bytes, source->size), err);
}

int vxc_snapshot_source_open(struct vxc_snapshot_source *source, struct vxc_store *store,
                             const struct vxc_snapshot_progress *progress,
                             struct vxc_snapshot_metadata *info, struct vxc_error *err)
{
    int rv = vxc_snapshot_report_progress(progress, VXC_SNAPSHOT_STARTING, 0, 0, err);

    *source = (struct vxc_snapshot_source){.store = store, .progress = progress};
    if (rv != 0) {
        return rv;
    }
    (void)pthread_mutex_lock(&store->commit_mutex);
    rv = read_metadata(source, info, err);
    rv = rv != 0
             ? rv
             : vxc_store_copy_begin(&source->copy, store,
                                    (struct vxc_pages_progress){source, report_page_check_progress},
                                    err);
    (void)pthread_mutex_unlock(&store->commit_mutex);
    return rv;
}
