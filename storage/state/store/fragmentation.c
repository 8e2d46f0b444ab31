/* Triggers a compaction when fragmented free pages slow down writes of large values.
 *
 * A value larger than a page needs consecutive pages. For each value, LMDB searches its free list
 * from the lowest page up. After scattered deletes that list holds many holes that are too small,
 * and each search skips all of them.
 *
 * The cost of those searches is estimated before each commit and added up. Once it reaches the cost
 * of a compaction (compact.c), which leaves no holes, the commit waits for one.
 */
#include "storage/state/store/internal.h"

#include "base/check.h"
#include "base/minmax.h"
#include "base/system/clock.h"
#include "base/timing/duty_cycle.h"
#include "storage/state/lmdb/pages.h"

enum {
    HOLES_IGNORED = 8192, /* pages; skipping this many costs about as much as the write */
    /* bytes that a compaction copies in the time that LMDB takes to skip one free page */
    COPY_BYTES_PER_STEP = 4,
};

[[nodiscard]] static int read_free_pages(const struct vxc_store *store,
                                         struct vxc_lmdb_free_set *set)
{
    MDB_txn *txn;
    int rc = vxc_lmdb_begin(store->env, MDB_RDONLY, &txn);

    if (rc == 0) {
        rc = vxc_lmdb_free_set_read(txn, UINT64_MAX, set);
        mdb_txn_abort(txn);
    }
    return rc;
}

/* Counts the free pages that LMDB skips to place `values` values of `need` pages each. */
static uint64_t count_free_list_search_steps(const struct vxc_lmdb_free_set *set, uint64_t values,
                                             uint64_t need)
{
    struct vxc_lmdb_page_run run = {0};
    uint64_t steps = 0;
    uint64_t holes = 0; /* pages below this run that stay free */

    while (values > 0 && vxc_lmdb_free_set_next(set, &run)) {
        const uint64_t placed = vxc_min_u64(values, run.count / need);

        steps += holes > HOLES_IGNORED ? placed * holes : 0;
        values -= placed;
        holes += run.count % need;
    }
    return steps + (holes > HOLES_IGNORED ? values * holes : 0);
}

/* True once the searches, those of this commit included, have reached the cost of a compaction. */
static bool is_compaction_cheaper_than_search(struct vxc_store *store,
                                              const struct vxc_store_job *job)
{
    struct vxc_store_fragmentation_cost *holes = &store->writer.fragmentation;
    const uint64_t live = store->writer.live_bytes;
    const uint64_t file = vxc_store_file_bytes(store);
    const uint64_t limit = live / COPY_BYTES_PER_STEP;
    const uint64_t values_before = holes->values;
    const uint64_t free_pages = (file - vxc_min_u64(file, live)) / store->page_size;
    struct vxc_lmdb_free_set set;

    if (free_pages <= HOLES_IGNORED) {
        *holes = (struct vxc_store_fragmentation_cost){0};
        return false;
    }
    for (size_t i = 0; i < job->changes.count; i++) {
        VXC_UNINITIALIZED struct vxc_row_key buffer;
        const struct vxc_store_change change = job->changes.get(job->changes.data, i, &buffer);
        const uint64_t pages =
            vxc_pages_overflow_count(store->page_size, VXC_ROW_CHECKSUM_SIZE + change.value.size);

        if (!change.deleted && pages > 1) {
            holes->values++;
            holes->pages += pages;
        }
    }
    if (holes->values == values_before ||
        holes->search_steps + holes->values * free_pages < limit) {
        return false;
    }
    if (read_free_pages(store, &set) == 0) {
        holes->search_steps +=
            count_free_list_search_steps(&set, holes->values, holes->pages / holes->values);
        vxc_lmdb_free_set_deinit(&set);
    }
    holes->values = holes->pages = 0;
    return holes->search_steps >= limit;
}

void vxc_store_compact_if_fragmented(struct vxc_store *store)
{
    static const struct vxc_duty_cycle cycle = {.pause_ratio = VXC_HOLES_PAUSE_FACTOR,
                                                .pause_min = VXC_HOLES_PAUSE_MS_MIN};
    struct vxc_store_fragmentation_cost *holes = &store->writer.fragmentation;
    const uint64_t start_ms = vxc_clock_now_ms();
    uint64_t pause_ms;
    bool due;

    if (store->stats.no_space || store->stats.locked_out || start_ms < holes->resume_at_ms) {
        return;
    }
    (void)pthread_mutex_unlock(&store->mutex);
    vxc_store_sort_job_changes(&store->job);
    due = is_compaction_cheaper_than_search(store, &store->job);
    (void)pthread_mutex_lock(&store->mutex);
    if (!due) {
        return;
    }
    vxc_store_compact_before_commit(store);
    pause_ms = vxc_duty_cycle_pause(&cycle, vxc_clock_now_ms() - start_ms);
    *holes = (struct vxc_store_fragmentation_cost){.resume_at_ms = vxc_clock_now_ms() + pause_ms};
}
