/* Keeps the node within its memory limit.
 *
 * The budget limits allocations, but the heap can fragment beyond it: the cache evicts rows
 * regardless of address, so larger values fit none of the gaps. vxcd, which has its process to
 * itself, therefore measures the process. Near the limit it halves the cache and returns free pages
 * to the system; with enough headroom the cache grows back.
 */
#include "base/memory.h"
#include "base/minmax.h"
#include "base/system/memory_limit.h"
#include "base/system/memory_usage.h"
#include "base/timing/duty_cycle.h"
#include "fsm/events/history.h"
#include "node/node_internal.h"

#include <inttypes.h>

enum {
    MEASURE_INTERVAL_MS = 5, /* a measurement takes about 10 us */
    SHRINK_PERCENT = 90,     /* of the limit; the rest absorbs growth while the cache shrinks */
    GROW_PERCENT = 85,
    GROW_STEPS = 256, /* measurements in which an empty cache regains its size */
};

enum {
    HISTORY_CHECK_MS = 1000,      /* between expiry checks; short compared to a session timeout */
    HISTORY_TRIM_BYTES = VXC_MIB, /* a smaller history is not worth trimming the heap for */
};

enum {
    /* rows below 1/N of their peak bytes count as shrunk; above 3, because overwrites keep up to
     * three versions of a row */
    SPARSE_DIVISOR = 4,
    SPARSE_PEAK_BYTES_MIN = 16 * VXC_MIB, /* a smaller heap has only a few huge pages */
    /* ms between turns while committed rows remain to be freed; an idle loop would take minutes */
    SETTLE_MS = 1,
};

static void log_memory_limit(const struct vxc_node *n)
{
    const struct vxc_memory_limit limit = vxc_memory_limit_get();

    if (limit.bytes == UINT64_MAX) {
        return; /* no limit is known, as in the portable build */
    }
    vxc_logger_event(&n->logger, VXC_LOGGED_MEMORY_LIMIT,
                     "limit_mib=%" PRIu64 " limited_by=\"%s\" may_be_hidden=%s memory_mib=%" PRIu64,
                     limit.bytes >> 20, limit.source, limit.may_be_hidden ? "yes" : "no",
                     n->budget.all >> 20);
}

void vxc_node_init_budget(struct vxc_node *n)
{
    if (n->options.is_vxcd && n->options.memory_mib != 0) {
        /* --memory defaults to half the limit */
        vxc_memory_limit_assume_if_hidden(2 * (n->options.memory_mib << 20));
    }
    n->budget = vxc_budget_of(n->options.memory_mib << 20);
    if (n->options.clean_cache_mib != 0) {
        const uint64_t clean = n->options.clean_cache_mib << 20;

        n->budget.all = vxc_max_u64(n->budget.all, n->budget.all - n->budget.clean + clean);
        n->budget.clean = clean;
    }
    if (n->options.is_vxcd) {
        vxc_process_set_memory_budget(n->budget.all);
    }
    n->memory.cache_bytes = n->budget.clean;
    log_memory_limit(n);
}

static void trim_heap(struct vxc_node *n, uint64_t now_ms)
{
    static const struct vxc_duty_cycle cycle = {.pause_ratio = VXC_TRIM_PAUSE_FACTOR};
    uint64_t end_ms;

    vxc_memory_trim();
    end_ms = vxc_clock_ms(n->clock);
    n->memory.trim_ms = end_ms + vxc_duty_cycle_pause(&cycle, end_ms - now_ms);
}

static void shrink_cache(struct vxc_node *n)
{
    struct vxc_table_stats stats;

    vxc_table_stats(n->table, &stats);
    n->memory.cache_bytes =
        vxc_max_u64(vxc_min_u64(n->memory.cache_bytes, stats.clean_bytes) / 2, VXC_MIB);
    n->memory.is_evicting = true;
}

static bool is_far_below_peak(uint64_t bytes, uint64_t peak)
{
    return peak >= SPARSE_PEAK_BYTES_MIN && bytes < peak / SPARSE_DIVISOR;
}

/* The kernel collapses a range into a huge page even if only one of its pages is in use, which
 * undoes a trim within minutes. Huge pages that the operator has disabled stay disabled. */
static void adjust_huge_pages(struct vxc_node *n, uint64_t bytes)
{
    const bool is_sparse = is_far_below_peak(bytes, n->memory.rows_peak);

    n->memory.rows_peak = vxc_max_u64(n->memory.rows_peak, bytes);
    if (is_sparse && !n->memory.is_sparse) {
        n->memory.paused_huge_pages = vxc_process_allow_huge_pages(false);
    } else if (!is_sparse && n->memory.paused_huge_pages) {
        n->memory.paused_huge_pages = !vxc_process_allow_huge_pages(true);
    }
    n->memory.is_sparse = is_sparse;
}

/* The store trims the heap after large commits, but deleted rows are freed later, so it is trimmed
 * again here. Waiting first avoids returning memory that the next commit would need again. */
static void trim_heap_after_rows_shrink(struct vxc_node *n, uint64_t now_ms)
{
    struct vxc_table_stats stats;
    uint64_t bytes;

    vxc_table_stats(n->table, &stats);
    bytes = stats.clean_bytes + stats.dirty_bytes + stats.frozen_bytes;
    adjust_huge_pages(n, bytes);
    if (!is_far_below_peak(bytes, n->memory.untrimmed_peak)) {
        n->memory.untrimmed_peak = vxc_max_u64(n->memory.untrimmed_peak, bytes);
        n->memory.dense_ms = now_ms;
    } else if (now_ms - n->memory.dense_ms >= VXC_STORE_RETAINED_MS) {
        n->memory.untrimmed_peak = bytes;
        trim_heap(n, now_ms);
    }
}

static uint64_t adjust_cache(struct vxc_node *n)
{
    const uint64_t percent = n->budget.all / 100;
    uint64_t now_ms;
    uint64_t used;

    if (!n->options.is_vxcd) {
        return UINT64_MAX;
    }
    n->memory.is_evicting = n->memory.is_evicting && vxc_table_is_evicting(n->table);
    now_ms = vxc_clock_ms(n->clock);
    if (n->memory.is_evicting || now_ms - n->memory.checked_ms < MEASURE_INTERVAL_MS) {
        return n->memory.is_evicting ? 0 : UINT64_MAX;
    }
    n->memory.checked_ms = now_ms;
    trim_heap_after_rows_shrink(n, now_ms);
    used = vxc_process_anonymous_bytes();
    if (used > SHRINK_PERCENT * percent && now_ms >= n->memory.trim_ms) {
        trim_heap(n, now_ms);
        used = vxc_process_anonymous_bytes();
    }
    if (used > SHRINK_PERCENT * percent) {
        shrink_cache(n);
    } else if (used < GROW_PERCENT * percent) {
        n->memory.cache_bytes =
            vxc_min_u64(n->memory.cache_bytes + n->budget.clean / GROW_STEPS, n->budget.clean);
    }
    vxc_table_limit_cache(n->table, n->memory.cache_bytes);
    return n->memory.is_evicting ? 0 : UINT64_MAX;
}

static uint64_t expire_event_history(struct vxc_node *n)
{
    const uint64_t bytes = vxc_history_bytes(n->fsm);
    struct vxc_replica_status status;
    uint64_t now_ms;

    if (bytes == 0) {
        return UINT64_MAX;
    }
    now_ms = vxc_clock_ms(n->clock);
    if (now_ms < n->memory.history_due_ms) {
        return n->memory.history_due_ms - now_ms;
    }
    n->memory.history_peak = vxc_max_u64(n->memory.history_peak, bytes);
    vxc_replica_status(n->replica, &status);
    if (vxc_history_expire(n->fsm, now_ms, status.primary_id == 0 ? 0 : status.term)) {
        return 0;
    }
    /* Trim only below a quarter of the peak: a steady load frees half of the event history at a
     * time and then reuses that memory. */
    if (n->memory.history_peak >= HISTORY_TRIM_BYTES &&
        vxc_history_bytes(n->fsm) < n->memory.history_peak / 4) {
        n->memory.history_peak = 0;
        trim_heap(n, now_ms);
    }
    n->memory.history_due_ms = now_ms + HISTORY_CHECK_MS;
    return HISTORY_CHECK_MS;
}

uint64_t vxc_node_manage_memory(struct vxc_node *n)
{
    const uint64_t settle_ms = vxc_table_needs_cleanup(n->table) ? SETTLE_MS : UINT64_MAX;
    const uint64_t wait_ms = vxc_min_u64(settle_ms, expire_event_history(n));

    return vxc_min_u64(wait_ms, adjust_cache(n));
}
