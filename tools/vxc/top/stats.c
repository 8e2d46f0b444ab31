/* Computes a member's statistics for `vxc top` from its statuses; declared in poll.h. */
#include "base/stats/latency.h"

#include "tools/vxc/top/poll.h"

#include <stdlib.h>

size_t vxc_top_responding_count(const struct vxc_top_monitor *monitor)
{
    size_t count = 0;

    for (size_t i = 0; i < monitor->status_poll.count; i++) {
        count += monitor->status_poll.rows[i].status != NULL;
    }
    return count;
}

bool vxc_top_lag_of(const struct vxc_top_monitor *monitor, const struct vxc_status_poll_row *member,
                    uint64_t *entries)
{
    const struct vxc_status_poll_row *primary = vxc_top_primary(monitor);

    *entries = 0;
    if (primary == NULL || member->status == NULL) {
        return false;
    }
    const int64_t lag = primary->parsed->commit_index - member->parsed->applied_index;
    *entries = lag > 0 ? (uint64_t)lag : 0; /* the member's status may be the newer one */
    return true;
}

/* ---- rates ---- */

static const json_t *latency_histogram_counts(const json_t *status, const char *what)
{
    return json_object_get(json_object_get(json_object_get(status, "latency"), what), "counts");
}

/* Sums the first `steps` buckets of latency histogram `what` since `before` (NULL = startup). */
static uint64_t count_samples(const json_t *now, const json_t *before, const char *what,
                              size_t steps)
{
    const json_t *new = latency_histogram_counts(now, what),
                 *old = latency_histogram_counts(before, what);
    json_int_t sum = 0;

    for (size_t i = 0; i < steps && i < json_array_size(new); i++) {
        sum += json_integer_value(json_array_get(new, i)) -
               json_integer_value(json_array_get(old, i)); /* a missing value counts as 0 */
    }
    return sum < 0 ? 0 : (uint64_t)sum;
}

constexpr double SECONDS_MIN = 0.05; /* rates over shorter intervals are noise */

static double counter_increase(const struct vxc_top_status_history *h, const char *name)
{
    return (double)vxc_status_number(h->latest, name) -
           (double)vxc_status_number(h->previous, name);
}

struct vxc_top_rates vxc_top_rates_of(const struct vxc_status_poll_row *m)
{
    struct vxc_top_rates rates = {.known = false};
    const struct vxc_top_status_history *h = m->data;
    const double seconds =
        h == NULL || h->previous == NULL ? 0 : counter_increase(h, "uptime_ms") / 1000;

    if (m->status == NULL || seconds < SECONDS_MIN ||
        !json_equal(json_object_get(m->status, "role"), json_object_get(h->previous, "role"))) {
        return rates;
    }
    const double writes = (double)count_samples(m->status, h->previous, "write", SIZE_MAX);
    /* All other responses count as reads, except those to our own requests. */
    const double reads = counter_increase(h, "replies_total") - writes -
                         ((double)h->own_at_latest - (double)h->own_at_previous);
    rates.known = true;
    rates.writes = writes / seconds;
    rates.reads = reads > 0 ? reads / seconds : 0;
    return rates;
}

/* ---- flushes ---- */

uint64_t vxc_top_flush_p99_us(const struct vxc_status_poll_row *m)
{
    enum { SAMPLES_MIN = 100 }; /* with fewer samples, p99 is just the maximum */
    const json_t *steps = json_object_get(json_object_get(m->status, "latency"), "steps_us");
    const struct vxc_top_status_history *h = m->data;
    const json_t *before = h == NULL ? NULL : h->window_start;
    uint64_t all = count_samples(m->status, before, "flush", SIZE_MAX);

    if (all < SAMPLES_MIN) {
        before = NULL;
        all = count_samples(m->status, before, "flush", SIZE_MAX);
    }
    if (all == 0) {
        return 0;
    }
    for (size_t step = 0; step < json_array_size(steps); step++) {
        if (count_samples(m->status, before, "flush", step + 1) * 100 >= all * 99) {
            return (uint64_t)json_integer_value(json_array_get(steps, step));
        }
    }
    return vxc_status_number(json_object_get(m->status, "log"), "flush_us_max");
}

/* ---- limits ---- */

/* A full cache is normal, so caches do not count as limits. */
static bool is_cache_limit(const char *name)
{
    return strcmp(name, "clean_rows") == 0 || strcmp(name, "lmdb_buffers") == 0 ||
           strcmp(name, "event_history") == 0 || strcmp(name, "log_memory") == 0;
}

const char *vxc_top_fullest_limit(const struct vxc_status_poll_row *m, unsigned *percent)
{
    const char *fullest = NULL, *name;
    double most = -1;
    json_t *bound;

    json_object_foreach(json_object_get(m->status, "bounds"), name, bound)
    {
        const uint64_t limit = vxc_status_number(bound, "limit");
        const double part =
            limit == 0 ? 0 : (double)vxc_status_number(bound, "used") / (double)limit;
        if (!is_cache_limit(name) && part > most) {
            most = part;
            fullest = name;
        }
    }
    *percent = most < 0 ? 0 : (unsigned)(most * 100);
    return fullest;
}
