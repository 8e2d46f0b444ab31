/* Which pages of an open LMDB environment are in use, and which are free.
 *
 * The free list records each page under a transaction id, at first that of the commit that freed
 * it. LMDB reuses a record once every reader and the last commit have a greater id. It merges
 * records while it searches for consecutive pages, so their boundaries do not limit a run.
 *
 * Functions that can fail return LMDB codes. */
#ifndef VXC_STORAGE_STATE_LMDB_USAGE_H
#define VXC_STORAGE_STATE_LMDB_USAGE_H

#include <lmdb.h>
#include <stdint.h>

/* In bytes: the page size of the kernel that created the file, at most 32 KiB. */
uint64_t vxc_lmdb_page_size(MDB_env *env);
/* The number of pages up to the last one that was ever used. */
uint64_t vxc_lmdb_file_pages(MDB_env *env);
uint64_t vxc_lmdb_database_bytes(const MDB_stat *stat);
/* Bytes that a compacted copy needs in addition to the named databases. */
uint64_t vxc_lmdb_overhead_bytes(MDB_txn *txn);
/* The offset of the meta page that the commit of this write transaction overwrites. */
uint64_t vxc_lmdb_meta_offset(MDB_txn *txn);

/* ---- the free list, as a read transaction sees it ---- */

struct vxc_lmdb_free_set {
    uint64_t count; /* free pages */
    uint64_t pages; /* pages in the file */
    uint64_t *bits; /* one per page of the file; owned */
};

struct vxc_lmdb_page_run {
    uint64_t first, count; /* pages */
};

struct vxc_lmdb_page_run_visitor {
    void (*on_run)(void *data, struct vxc_lmdb_page_run run);
    void *data;
};

/* Counts the pages in the records from `first_txnid` on. */
[[nodiscard]] int vxc_lmdb_count_free(MDB_txn *txn, uint64_t first_txnid, uint64_t *count);
/* Visits the runs of pages in the records from `first_txnid` on. They are not checked against the
 * file size. */
[[nodiscard]] int vxc_lmdb_visit_free(MDB_txn *txn, uint64_t first_txnid,
                                      struct vxc_lmdb_page_run_visitor visitor);

/* Merges the records up to and including `final_txnid`. */
[[nodiscard]] int vxc_lmdb_free_set_read(MDB_txn *txn, uint64_t final_txnid,
                                         struct vxc_lmdb_free_set *set);
/* Advances *run, which starts as zeros, to the next run of free pages in the order in which LMDB
 * searches them. False after the last. */
bool vxc_lmdb_free_set_next(const struct vxc_lmdb_free_set *set, struct vxc_lmdb_page_run *run);
void vxc_lmdb_free_set_deinit(struct vxc_lmdb_free_set *set);

#endif
