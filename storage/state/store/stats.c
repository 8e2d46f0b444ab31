#include "storage/state/store/stats.h"

#include "storage/state/store/internal.h"

#include <inttypes.h>
#include <stdint.h>

static void print_database_statistics(MDB_txn *txn, MDB_dbi dbi, const char *name, FILE *out)
{
    MDB_stat stat;

    if (mdb_stat(txn, dbi, &stat) == 0) {
        (void)fprintf(out,
                      "database %-13s rows=%ju depth=%u branch_pages=%ju leaf_pages=%ju "
                      "overflow_pages=%ju\n",
                      name, (uintmax_t)stat.ms_entries, stat.ms_depth,
                      (uintmax_t)stat.ms_branch_pages, (uintmax_t)stat.ms_leaf_pages,
                      (uintmax_t)stat.ms_overflow_pages);
    }
}

static void print_free_page_count(MDB_txn *txn, FILE *out)
{
    uint64_t pages;

    if (vxc_lmdb_count_free(txn, 0, &pages) == 0) {
        (void)fprintf(out, "free_pages=%" PRIu64 "\n", pages);
    }
}

static int on_reader(const char *line, void *data)
{
    (void)fprintf(data, "reader %s", line);
    return 0;
}

void vxc_store_print_statistics(MDB_env *env, FILE *out)
{
    MDB_envinfo info;
    MDB_stat stat;
    MDB_txn *txn;
    int rc;

    (void)fprintf(out, "%s\n", mdb_version(NULL, NULL, NULL));
    if (mdb_env_info(env, &info) == 0 && mdb_env_stat(env, &stat) == 0) {
        (void)fprintf(out, "page_size=%u last_page=%ju last_transaction=%ju readers_max=%u\n",
                      stat.ms_psize, (uintmax_t)info.me_last_pgno, (uintmax_t)info.me_last_txnid,
                      info.me_maxreaders);
    }
    rc = vxc_lmdb_begin(env, MDB_RDONLY, &txn);
    if (rc != 0) {
        (void)fprintf(out, "cannot read the state file: %s\n", vxc_lmdb_strerror(rc));
        return;
    }
    print_free_page_count(txn, out);
    for (int db = 0; db < VXC_DB_COUNT; db++) {
        const char *name = vxc_database_name((enum vxc_database)db);
        MDB_dbi dbi;

        if (mdb_dbi_open(txn, name, 0, &dbi) == 0) { /* a new state lacks some */
            print_database_statistics(txn, dbi, name, out);
        }
    }
    mdb_txn_abort(txn);
    (void)mdb_reader_list(env, on_reader, out); /* fails only if the callback does */
}
