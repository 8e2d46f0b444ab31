/* Detects a working set that exceeds memory: requests keep reading pages of the state from the
 * disk, and those pages displace others. While the page cache warms up, each read instead adds to
 * the resident pages, so neither a cold start nor a raised limit counts, however long it takes.
 *
 * Each disk read makes the paging condition hold a little longer. This averages out the bursts in
 * which commits read.
 */
#include "node/health/internal.h"

#include "base/minmax.h"

enum {
    /* ms by which a disk read extends the paging condition, so that 100 per second sustain it */
    READ_MS = 10,
    /* a loop that waits for disk reads a tenth of the time also sustains the paging condition */
    STALL_FACTOR = 10,
    /* most ms that the paging condition outlasts the last read; spans the pause between two
     * commits */
    AHEAD_MS_MAX = 10000,
    /* resident growth per read that indicates a page cache still warming up: half of the smallest
     * page */
    GROWTH_BYTES = 2048,
};

/* The counters restart when a snapshot replaces the state. */
static uint64_t counter_increase(uint64_t before, uint64_t after)
{
    return after - vxc_min_u64(before, after);
}

void vxc_health_check_paging(struct vxc_health *h, const struct vxc_health_paging *now,
                             uint64_t now_ms)
{
    const struct vxc_health_paging *before = &h->paging.sample;
    const uint64_t reads = counter_increase(before->reads_total, now->reads_total);
    const uint64_t stalled_ms =
        counter_increase(before->stalled_us_total, now->stalled_us_total) / 1000;
    const uint64_t growth = counter_increase(before->resident_bytes, now->resident_bytes);

    if (h->has_sample && now->resident_bytes != 0 && growth < reads * GROWTH_BYTES) {
        const uint64_t from_ms = vxc_max_u64(h->paging.until_ms, h->paging.sampled_ms);
        const uint64_t added_ms = vxc_max_u64(reads * READ_MS, stalled_ms * STALL_FACTOR);

        h->paging.until_ms = vxc_min_u64(from_ms + added_ms, now_ms + AHEAD_MS_MAX);
    }
    (void)vxc_debounced_condition_update(&h->paging.condition, h->paging.until_ms > now_ms, now_ms,
                                         0, 0);
    h->paging.sample = *now;
    h->paging.sampled_ms = now_ms;
}

uint64_t vxc_health_paging_ms(const struct vxc_health *h, uint64_t now_ms)
{
    return h->paging.condition.seen
               ? vxc_debounced_condition_duration_ms(&h->paging.condition, now_ms)
               : 0;
}
