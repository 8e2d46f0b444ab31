/* Free pages that slow down the writing of large values.
 *
 * A value larger than a page needs consecutive pages. LMDB looks for them in its list of free
 * pages, from the lowest one up and anew for each value. After scattered deletes that list holds
 * many holes that are too small, and each large value pays for all of them.
 *
 * The cost of those searches is estimated before each commit and added up. Once it reaches the cost
 * of a compaction (store_compact.c), which leaves no holes, the commit waits for one. */
#include "storage/state/store_internal.h"

#include "base/clock.h"
#include "base/memory.h"
#include "base/order.h"

enum {
    PAGE_HEAD_SIZE = 16,     /* bytes in front of a large value */
    HOLES_IGNORED = 8192,    /* pages; to pass so many costs about as much as to write the value */
    COPY_BYTES_PER_STEP = 4, /* that a compaction copies in the time of one step of a search */
    /* Some loads make new holes at once. So after a compaction, or an attempt, the next one
     * waits: */
    PAUSE_MS_MIN = 60 * 1000,
    PAUSE_TIMES = 50, /* its duration */
};

/* A bit for each page below `pages`, set if it is free. NULL if that cannot be read. */
static uint8_t *read_free_pages(const struct vxc_store *store, uint64_t pages)
{
    uint8_t *bits = NULL;
    MDB_cursor *cursor;
    MDB_txn *txn;
    MDB_val k, v;

    if (mdb_txn_begin(store->env, NULL, MDB_RDONLY, &txn) != 0) {
        return NULL;
    }
    if (mdb_cursor_open(txn, VXC_STORE_FREE_DBI, &cursor) == 0) {
        bits = vxc_calloc(pages / 8 + 1, 1);
        while (bits != NULL && mdb_cursor_get(cursor, &k, &v, MDB_NEXT) == 0) {
            const uint8_t *list = v.mv_data; /* a count, then as many page numbers */

            for (uint64_t i = 1; i < v.mv_size / 8 && i <= vxc_load_u64(list); i++) {
                const uint64_t page = vxc_min_u64(vxc_load_u64(list + 8 * i), pages);

                bits[page / 8] |= (uint8_t)(1u << page % 8);
            }
        }
        mdb_cursor_close(cursor);
    }
    mdb_txn_abort(txn);
    return bits;
}

/* Free pages that LMDB passes while it places `values` of `need` pages each. */
static uint64_t count_steps(const uint8_t *bits, uint64_t pages, uint64_t values, uint64_t need)
{
    uint64_t steps = 0;
    uint64_t holes = 0; /* pages below this one that stay free */
    uint64_t run = 0;

    for (uint64_t page = 0; page < pages && values > 0; page++) {
        if ((bits[page / 8] >> page % 8 & 1) == 0) {
            holes += run;
            run = 0;
        } else if (++run == need) {
            steps += holes > HOLES_IGNORED ? holes : 0;
            values--;
            run = 0;
        }
    }
    return steps + (holes > HOLES_IGNORED ? values * holes : 0);
}

/* True once the searches, those of this commit included, have reached the cost of a compaction. */
static bool meets_holes(struct vxc_store *store, const struct vxc_store_job *job)
{
    struct vxc_store_holes *holes = &store->writer.holes;
    const uint64_t live = store->writer.live_bytes;
    const uint64_t file = vxc_store_file_bytes(store);
    const uint64_t limit = live / COPY_BYTES_PER_STEP;
    const uint64_t values_before = holes->values;
    uint64_t free_pages;
    uint8_t *bits;
    MDB_stat stat;

    (void)mdb_env_stat(store->env, &stat); /* cannot fail on an open environment */
    free_pages = (file - vxc_min_u64(file, live)) / stat.ms_psize;
    if (free_pages <= HOLES_IGNORED) {
        *holes = (struct vxc_store_holes){0};
        return false;
    }
    for (size_t i = 0; i < job->count; i++) {
        const uint64_t size = PAGE_HEAD_SIZE + VXC_ROW_CHECKSUM_SIZE + job->changes[i].value.size;

        if (!job->changes[i].deleted && size > stat.ms_psize) {
            holes->values++;
            holes->pages += (size + stat.ms_psize - 1) / stat.ms_psize;
        }
    }
    if (holes->values == values_before || holes->steps + holes->values * free_pages < limit) {
        return false;
    }
    bits = read_free_pages(store, file / stat.ms_psize);
    if (bits != NULL) {
        holes->steps +=
            count_steps(bits, file / stat.ms_psize, holes->values, holes->pages / holes->values);
        vxc_free(bits);
    }
    holes->values = holes->pages = 0;
    return holes->steps >= limit;
}

void vxc_store_close_holes(struct vxc_store *store)
{
    struct vxc_store_holes *holes = &store->writer.holes;
    const uint64_t begun_ms = vxc_clock_now_ms();
    uint64_t pause_ms;
    bool due;

    if (store->stats.no_space || begun_ms < holes->from_ms) {
        return;
    }
    (void)pthread_mutex_unlock(&store->mutex);
    vxc_store_heed_guard();
    vxc_store_prepare_job(&store->job);
    due = meets_holes(store, &store->job);
    (void)pthread_mutex_lock(&store->mutex);
    if (!due) {
        return;
    }
    vxc_store_compact_first(store);
    pause_ms = vxc_max_u64(PAUSE_MS_MIN, (vxc_clock_now_ms() - begun_ms) * PAUSE_TIMES);
    *holes = (struct vxc_store_holes){.from_ms = vxc_clock_now_ms() + pause_ms};
}
