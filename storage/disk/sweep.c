#include "storage/disk/sweep.h"

#include "base/minmax.h"
#include "storage/disk/cache_advice.h"

#include <stdlib.h>

enum {
    CREDIT_DIVISOR = 4,
    /* a queue may use 1/6 of the memory: enough for a state ten times the memory size, if keys are
     * short */
    MEMORY_DIVISOR = 6,
    QUEUED_BYTES_MAX = 1 << 30, /* the offset of a note has 32 bits */
    SORTED_RANGES_MAX = 16384,  /* if this many arrive in order, queuing more gains nothing */
};

struct range {
    uint64_t page;
    uint32_t count;
    uint32_t note_at;
};

struct request {
    uint64_t first, end; /* pages */
    size_t ranges_end;
    bool includes_gaps; /* the gaps between the ranges are read too */
};

/* Iterates over the ranges of a request. */
struct cursor {
    const struct range *next, *end;
    uint64_t page_size;
};

static struct range *ranges_of(const struct vxc_sweep *sweep)
{
    return (void *)sweep->ranges.data;
}

static size_t range_count(const struct vxc_sweep *sweep)
{
    return sweep->ranges.size / sizeof(struct range);
}

int vxc_sweep_add(struct vxc_sweep *sweep, uint64_t page, uint64_t count, size_t note_at)
{
    const struct range range = {page, (uint32_t)count, (uint32_t)note_at};

    if (range_count(sweep) > 0 && page < ranges_of(sweep)[range_count(sweep) - 1].page) {
        sweep->unsorted = true;
    }
    return vxc_buffer_append(&sweep->ranges, &range, sizeof range);
}

bool vxc_sweep_is_due(const struct vxc_sweep *sweep)
{
    return (!sweep->unsorted && range_count(sweep) >= SORTED_RANGES_MAX) ||
           sweep->ranges.size + sweep->notes.size >=
               vxc_min_u64(sweep->file->memory_bytes / MEMORY_DIVISOR, QUEUED_BYTES_MAX);
}

static int compare_ranges(const void *left, const void *right)
{
    const struct range *a = left, *b = right;

    return (a->page > b->page) - (a->page < b->page);
}

static bool overlaps_queued_range(void *data, uint64_t from, uint64_t to)
{
    struct cursor *c = data;

    while (c->next < c->end && (c->next->page + c->next->count) * c->page_size <= from) {
        c->next++;
    }
    return c->next < c->end && c->next->page * c->page_size < to;
}

/* Starts to read the range at `index` and those that follow closely. */
static struct request submit(struct vxc_sweep *sweep, size_t index)
{
    struct vxc_sweep_file *file = sweep->file;
    const struct range *ranges = ranges_of(sweep);
    const uint64_t first = ranges[index].page;
    struct cursor cursor = {.next = &ranges[index], .page_size = file->page_size};
    uint64_t end = first;

    for (; index < range_count(sweep); index++) {
        const struct range *next = &ranges[index];
        const uint64_t gap = (vxc_max_u64(next->page, end) - end) * file->page_size;
        const uint64_t size = (next->page + next->count - first) * file->page_size;

        if (end > first && (gap > vxc_min_u64(file->credit_bytes, VXC_SWEEP_GAP_BYTES_MAX) ||
                            size > VXC_CACHE_ADVICE_BYTES_MAX)) {
            break;
        }
        file->credit_bytes -= gap;
        file->credit_bytes += next->count * file->page_size / CREDIT_DIVISOR;
        end = next->page + next->count;
    }
    cursor.end = &ranges[index];
    return (struct request){
        first, end, index,
        vxc_cache_window_prefetch_needed(&file->window, file->map + first * file->page_size,
                                         (size_t)((end - first) * file->page_size),
                                         overlaps_queued_range, &cursor)};
}

int vxc_sweep_run(struct vxc_sweep *sweep, void *data, vxc_sweep_visit_cb on_visit)
{
    struct vxc_sweep_file *file = sweep->file;
    struct range *ranges = ranges_of(sweep);
    const size_t count = range_count(sweep);
    struct request ring[VXC_SWEEP_REQUESTS_MAX];
    size_t submitted = 0, visited = 0; /* counts of ranges */
    int rv = 0;

    if (sweep->unsorted) {
        qsort(ranges, count, sizeof *ranges, compare_ranges);
    }
    for (size_t head = 0, tail = 0; rv == 0 && visited < count; head++) {
        const struct request *request = &ring[head % VXC_SWEEP_REQUESTS_MAX];

        for (; tail < head + VXC_SWEEP_REQUESTS_MAX && submitted < count; tail++) {
            ring[tail % VXC_SWEEP_REQUESTS_MAX] = submit(sweep, submitted);
            submitted = ring[tail % VXC_SWEEP_REQUESTS_MAX].ranges_end;
        }
        sweep->first = request->first;
        sweep->end = request->includes_gaps ? request->end : request->first;
        for (; rv == 0 && visited < request->ranges_end; visited++) {
            rv = on_visit(data, ranges[visited].page, sweep->notes.data + ranges[visited].note_at);
        }
        vxc_cache_window_use(&file->window, file->map + request->first * file->page_size,
                             (size_t)((request->end - request->first) * file->page_size));
    }
    vxc_buffer_clear(&sweep->ranges);
    vxc_buffer_clear(&sweep->notes);
    sweep->unsorted = false;
    sweep->first = sweep->end = 0;
    return rv;
}

bool vxc_sweep_claim_gap(struct vxc_sweep *sweep, uint64_t page, uint64_t count)
{
    const uint64_t bytes = count * sweep->file->page_size;

    if (page < sweep->first || page + count > sweep->end) {
        return false;
    }
    sweep->file->credit_bytes += bytes + bytes / CREDIT_DIVISOR;
    return true;
}

void vxc_sweep_deinit(struct vxc_sweep *sweep)
{
    vxc_buffer_free(&sweep->ranges);
    vxc_buffer_free(&sweep->notes);
}
