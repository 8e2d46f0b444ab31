/* A queue for visiting scattered pages of a mapped file in file order.
 *
 * The caller queues ranges of pages in any order, each with a note (opaque bytes for its visitor).
 * vxc_page_queue_visit_sorted() sorts them and reads them in large requests, a few ahead of the
 * visits. A request also reads short gaps between ranges, within a budget (the credit) that grows
 * by a quarter of a page for each queued page that is read.
 */
#ifndef VXC_STORAGE_DISK_PAGE_QUEUE_H
#define VXC_STORAGE_DISK_PAGE_QUEUE_H

#include "base/bytes.h"
#include "storage/disk/page_cache.h"

#include <stdint.h>

enum {
    VXC_PAGE_QUEUE_REQUESTS_MAX = 4,           /* in flight; other disk I/O queues behind them */
    VXC_PAGE_QUEUE_GAP_BYTES_MAX = 128 * 1024, /* reading this costs about as much as a request */
};

/* The mapped file and the read budget, shared by all queues of one walk over the file. */
struct vxc_page_queue_source {
    const uint8_t *map;
    uint64_t page_size;    /* bytes */
    uint64_t memory_bytes; /* memory available to the process; limits the size of a queue */
    uint64_t credit_bytes;
    struct vxc_cache_window window; /* all reads go through it */
};

/* Initialize by setting `file` and zeroing the rest. */
struct vxc_page_queue {
    struct vxc_page_queue_source *file;
    /* data for the visitor; appended by the caller, and cleared after the visits */
    struct vxc_buffer notes;
    /* private */
    struct vxc_buffer ranges;
    bool unsorted;
    size_t measured_at_bytes; /* its size when the process's memory was last measured */
    uint64_t first, end;      /* pages of the request that is being visited */
};

/* A nonzero result stops the visits. */
typedef int (*vxc_page_queue_visit_cb)(void *data, uint64_t page, const uint8_t *note);

/* Queues `count` pages. `note_at` is an offset in `notes`. VXC_ENOMEM. */
[[nodiscard]] int vxc_page_queue_add(struct vxc_page_queue *queue, uint64_t page, uint64_t count,
                                     size_t note_at);
/* Whether the caller should visit the queued pages before adding more, to stay within the available
 * memory and the process's budget (base/system/memory_usage.h). */
bool vxc_page_queue_is_full(struct vxc_page_queue *queue);
[[nodiscard]] int vxc_page_queue_visit_sorted(struct vxc_page_queue *queue, void *data,
                                              vxc_page_queue_visit_cb on_visit);
/* Whether the current request has read these pages as a gap between queued ranges. If so, the
 * caller uses them now, and their cost is refunded. */
bool vxc_page_queue_take_if_just_read(struct vxc_page_queue *queue, uint64_t page, uint64_t count);
void vxc_page_queue_deinit(struct vxc_page_queue *queue);

#endif
