#include "storage/state/lmdb/usage.h"

#include <errno.h>

#include "base/bytes.h"
#include "base/memory.h"
#include "storage/state/lmdb/pages.h"

enum {
    FREE_DBI = 0,
    MAIN_DBI = 1, /* holds the names of the other databases */
    WORD_BITS = 64,
};

uint64_t vxc_lmdb_page_size(MDB_env *env)
{
    MDB_stat stat;

    (void)mdb_env_stat(env, &stat); /* cannot fail on an open environment */
    return stat.ms_psize;
}

uint64_t vxc_lmdb_file_pages(MDB_env *env)
{
    MDB_envinfo info;

    (void)mdb_env_info(env, &info); /* cannot fail on an open environment */
    return info.me_last_pgno + 1;
}

uint64_t vxc_lmdb_database_bytes(const MDB_stat *stat)
{
    return (stat->ms_branch_pages + stat->ms_leaf_pages + stat->ms_overflow_pages) * stat->ms_psize;
}

uint64_t vxc_lmdb_overhead_bytes(MDB_txn *txn)
{
    MDB_stat stat;

    if (mdb_stat(txn, MAIN_DBI, &stat) != 0) {
        return 0;
    }
    return (uint64_t)VXC_PAGES_META_COUNT * stat.ms_psize + vxc_lmdb_database_bytes(&stat);
}

uint64_t vxc_lmdb_meta_offset(MDB_txn *txn)
{
    return mdb_txn_id(txn) % VXC_PAGES_META_COUNT * vxc_lmdb_page_size(mdb_txn_env(txn));
}

/* ---- the free list ---- */

/* If `bits` is NULL, only counts the pages. */
static int add_record_to_free_set(void *data, const struct vxc_pages_free_record *list)
{
    struct vxc_lmdb_free_set *set = data;

    set->count += list->count;
    for (uint64_t i = 0; set->bits != NULL && i < list->count; i++) {
        const uint64_t page = vxc_pages_free_record_page_at(list, i);

        if (page >= set->pages) {
            return MDB_CORRUPTED;
        }
        set->bits[page / WORD_BITS] |= 1ull << page % WORD_BITS;
    }
    return 0;
}

[[nodiscard]] static int
walk_free_list(MDB_txn *txn, uint64_t first_txnid, uint64_t final_txnid,
               int (*on_record)(void *data, const struct vxc_pages_free_record *list), void *data)
{
    MDB_val key = {sizeof first_txnid, &first_txnid};
    MDB_val value;
    MDB_cursor *cursor;
    int rc = mdb_cursor_open(txn, FREE_DBI, &cursor);

    if (rc != 0) {
        return rc;
    }
    rc = mdb_cursor_get(cursor, &key, &value, MDB_SET_RANGE);
    while (rc == 0 && key.mv_size == sizeof final_txnid &&
           vxc_load_u64(key.mv_data) <= final_txnid) {
        struct vxc_pages_free_record list;

        rc = vxc_pages_free_record_decode(vxc_slice(value.mv_data, (size_t)value.mv_size), &list)
                 ? on_record(data, &list)
                 : MDB_CORRUPTED;
        rc = rc != 0 ? rc : mdb_cursor_get(cursor, &key, &value, MDB_NEXT);
    }
    mdb_cursor_close(cursor);
    return rc == MDB_NOTFOUND ? 0 : rc;
}

int vxc_lmdb_count_free(MDB_txn *txn, uint64_t first_txnid, uint64_t *count)
{
    struct vxc_lmdb_free_set set = {0};
    const int rc = walk_free_list(txn, first_txnid, UINT64_MAX, add_record_to_free_set, &set);

    if (rc == 0) {
        *count = set.count;
    }
    return rc;
}

int vxc_lmdb_free_set_read(MDB_txn *txn, uint64_t final_txnid, struct vxc_lmdb_free_set *set)
{
    struct vxc_lmdb_free_set found = {.pages = vxc_lmdb_file_pages(mdb_txn_env(txn))};
    int rc;

    found.bits = vxc_calloc((size_t)(found.pages / WORD_BITS + 1), sizeof *found.bits);
    rc = found.bits == NULL ? ENOMEM
                            : walk_free_list(txn, 0, final_txnid, add_record_to_free_set, &found);
    if (rc != 0) {
        vxc_lmdb_free_set_deinit(&found);
        return rc;
    }
    *set = found;
    return 0;
}

/* A record lists its pages in descending order. */
static int visit_runs_of_free_record(void *data, const struct vxc_pages_free_record *list)
{
    const struct vxc_lmdb_page_run_visitor *visitor = data;

    for (uint64_t left = list->count; left > 0;) {
        struct vxc_lmdb_page_run run = {vxc_pages_free_record_page_at(list, --left), 1};

        for (; left > 0 && vxc_pages_free_record_page_at(list, left - 1) == run.first + run.count;
             left--) {
            run.count++;
        }
        visitor->on_run(visitor->data, run);
    }
    return 0;
}

int vxc_lmdb_visit_free(MDB_txn *txn, uint64_t first_txnid,
                        struct vxc_lmdb_page_run_visitor visitor)
{
    return walk_free_list(txn, first_txnid, UINT64_MAX, visit_runs_of_free_record, &visitor);
}

/* Returns the first page from `page` on whose state matches `is_free`, or set->pages. */
static uint64_t find_page(const struct vxc_lmdb_free_set *set, uint64_t page, bool is_free)
{
    for (; page < set->pages; page += WORD_BITS - page % WORD_BITS) {
        const uint64_t word = set->bits[page / WORD_BITS];
        const uint64_t matches = (is_free ? word : ~word) >> page % WORD_BITS;

        if (matches != 0) {
            return page + (uint64_t)__builtin_ctzll(matches);
        }
    }
    return set->pages;
}

bool vxc_lmdb_free_set_next(const struct vxc_lmdb_free_set *set, struct vxc_lmdb_page_run *run)
{
    run->first = find_page(set, run->first + run->count, true);
    run->count = find_page(set, run->first, false) - run->first;
    return run->count != 0;
}

void vxc_lmdb_free_set_deinit(struct vxc_lmdb_free_set *set)
{
    vxc_free(set->bits);
    set->bits = NULL;
}
