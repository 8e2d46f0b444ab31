#include "storage/disk/page_queue.h"

#include "base/minmax.h"
#include "base/planted.h"
#include "base/system/memory_usage.h"
#include "storage/disk/cache_advice.h"

#include <stdlib.h>

enum {
    CREDIT_DIVISOR = 4,
    /* a queue may use 1/6 of the memory: enough for a state ten times the memory size, if keys are
     * short */
    MEMORY_DIVISOR = 6,
    QUEUED_BYTES_MAX = 1 << 30, /* the offset of a note has 32 bits */
    SORTED_RANGES_MAX = 16384,  /* if this many arrive in order, queuing more gains nothing */
    /* growth between two measurements of the process, and so the size of the smallest full queue */
    MEASURE_INTERVAL_BYTES = 256 * 1024,
};

struct queued_range {
    uint64_t page;
    uint32_t count;
    uint32_t note_at;
};

struct read_request {
    uint64_t first, end; /* pages */
    size_t ranges_end;
    bool includes_gaps; /* the gaps between the ranges are read too */
};

/* Iterates over the ranges of a request. */
struct range_cursor {
    const struct queued_range *next, *end;
    uint64_t page_size;
};

static struct queued_range *ranges_of(const struct vxc_page_queue *queue)
{
    return (void *)queue->ranges.data;
}

static size_t range_count(const struct vxc_page_queue *queue)
{
    return queue->ranges.size / sizeof(struct queued_range);
}

int vxc_page_queue_add(struct vxc_page_queue *queue, uint64_t page, uint64_t count, size_t note_at)
{
    const struct queued_range range = {page, (uint32_t)count, (uint32_t)note_at};

    if (range_count(queue) > 0 && page < ranges_of(queue)[range_count(queue) - 1].page) {
        queue->unsorted = true;
    }
    return vxc_buffer_append(&queue->ranges, &range, sizeof range);
}

/* Sorting the queue or moving a buffer can briefly need as much memory again as the queue has. */
static bool exhausts_headroom(struct vxc_page_queue *queue, size_t bytes)
{
    if (bytes < queue->measured_at_bytes + MEASURE_INTERVAL_BYTES ||
        VXC_PLANTED(page_queue_ignores_budget)) {
        return false;
    }
    queue->measured_at_bytes = bytes;
    return bytes >= vxc_process_memory_headroom();
}

bool vxc_page_queue_is_full(struct vxc_page_queue *queue)
{
    const size_t bytes = queue->ranges.size + queue->notes.size;

    return (!queue->unsorted && range_count(queue) >= SORTED_RANGES_MAX) ||
           bytes >= vxc_min_u64(queue->file->memory_bytes / MEMORY_DIVISOR, QUEUED_BYTES_MAX) ||
           exhausts_headroom(queue, bytes);
}

static int compare_ranges(const void *left, const void *right)
{
    const struct queued_range *a = left, *b = right;

    return (a->page > b->page) - (a->page < b->page);
}

static bool overlaps_queued_range(void *data, uint64_t from, uint64_t to)
{
    struct range_cursor *c = data;

    while (c->next < c->end && (c->next->page + c->next->count) * c->page_size <= from) {
        c->next++;
    }
    return c->next < c->end && c->next->page * c->page_size < to;
}

/* Starts to read the range at `index` and those that follow closely. */
static struct read_request start_read_request(struct vxc_page_queue *queue, size_t index)
{
    struct vxc_page_queue_source *file = queue->file;
    const struct queued_range *ranges = ranges_of(queue);
    const uint64_t first = ranges[index].page;
    struct range_cursor cursor = {.next = &ranges[index], .page_size = file->page_size};
    uint64_t end = first;

    for (; index < range_count(queue); index++) {
        const struct queued_range *next = &ranges[index];
        const uint64_t gap = (vxc_max_u64(next->page, end) - end) * file->page_size;
        const uint64_t size = (next->page + next->count - first) * file->page_size;

        if (end > first && (gap > vxc_min_u64(file->credit_bytes, VXC_PAGE_QUEUE_GAP_BYTES_MAX) ||
                            size > VXC_CACHE_ADVICE_BYTES_MAX)) {
            break;
        }
        file->credit_bytes -= gap;
        file->credit_bytes += next->count * file->page_size / CREDIT_DIVISOR;
        end = next->page + next->count;
    }
    cursor.end = &ranges[index];
    return (struct read_request){
        first, end, index,
        vxc_cache_window_prefetch_sparse(&file->window, file->map + first * file->page_size,
                                         (size_t)((end - first) * file->page_size),
                                         overlaps_queued_range, &cursor)};
}

int vxc_page_queue_visit_sorted(struct vxc_page_queue *queue, void *data,
                                vxc_page_queue_visit_cb on_visit)
{
    struct vxc_page_queue_source *file = queue->file;
    struct queued_range *ranges = ranges_of(queue);
    const size_t count = range_count(queue);
    struct read_request ring[VXC_PAGE_QUEUE_REQUESTS_MAX];
    size_t submitted = 0, visited = 0; /* counts of ranges */
    int rv = 0;

    if (queue->unsorted) {
        qsort(ranges, count, sizeof *ranges, compare_ranges);
    }
    for (size_t head = 0, tail = 0; rv == 0 && visited < count; head++) {
        const struct read_request *request = &ring[head % VXC_PAGE_QUEUE_REQUESTS_MAX];

        for (; tail < head + VXC_PAGE_QUEUE_REQUESTS_MAX && submitted < count; tail++) {
            ring[tail % VXC_PAGE_QUEUE_REQUESTS_MAX] = start_read_request(queue, submitted);
            submitted = ring[tail % VXC_PAGE_QUEUE_REQUESTS_MAX].ranges_end;
        }
        queue->first = request->first;
        queue->end = request->includes_gaps ? request->end : request->first;
        for (; rv == 0 && visited < request->ranges_end; visited++) {
            rv = on_visit(data, ranges[visited].page, queue->notes.data + ranges[visited].note_at);
        }
        vxc_cache_window_record_use(&file->window, file->map + request->first * file->page_size,
                                    (size_t)((request->end - request->first) * file->page_size));
    }
    vxc_buffer_clear(&queue->ranges);
    vxc_buffer_clear(&queue->notes);
    queue->unsorted = false;
    queue->measured_at_bytes = 0;
    queue->first = queue->end = 0;
    return rv;
}

bool vxc_page_queue_take_if_just_read(struct vxc_page_queue *queue, uint64_t page, uint64_t count)
{
    const uint64_t bytes = count * queue->file->page_size;

    if (page < queue->first || page + count > queue->end) {
        return false;
    }
    queue->file->credit_bytes += bytes + bytes / CREDIT_DIVISOR;
    return true;
}

void vxc_page_queue_deinit(struct vxc_page_queue *queue)
{
    vxc_buffer_free(&queue->ranges);
    vxc_buffer_free(&queue->notes);
}
