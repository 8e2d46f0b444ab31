/* Background reads, so that the loop does not wait for the disk while a peer catches up.
 *
 * Segments bypass the page cache, so the kernel cannot read ahead. Instead, a thread reads a range
 * of durable units into a window, from which log_read.c copies. This thread is separate from the
 * one that prepares segments, because writes wait for that one.
 */
#include "storage/log/log_internal.h"

#include "base/memory.h"
#include "base/minmax.h"
#include "storage/disk/disk.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

enum {
    WINDOWS = 16,             /* one for each member that may be reading */
    WINDOW_SIZE = 512 * 1024, /* bytes: about a millisecond of work for the loop */
    WINDOW_IDLE_MS = 1000,    /* idle time after which all memory is released */
};

struct read_ahead_window {
    struct vxc_log_job job;
    uint64_t first_index, end_index; /* holds entries [first, end); both 0 = empty */
    uint64_t last_used;              /* the value of `calls` at its last use */
    bool is_reading;

    /* owned by the thread while is_reading */
    int dir_fd;
    char name[VXC_LOG_SEGMENT_NAME_SIZE];
    uint64_t segment, offset, size;
    uint8_t *bytes; /* NULL: the read failed */
};

struct log_background_read {
    struct vxc_segment_worker *worker;
    struct read_ahead_window windows[WINDOWS];
    uint64_t calls;
    uint64_t idle_calls, idle_since_ms;
};

static void read_window(struct vxc_log_job *job)
{
    struct read_ahead_window *w = job->data;
    int fd = -1;

    vxc_disk_buffer_free(w->bytes);
    w->bytes = vxc_disk_buffer_alloc((size_t)w->size);
    if (w->bytes != NULL && (vxc_disk_open_direct(w->dir_fd, w->name, O_RDONLY, &fd) != 0 ||
                             vxc_disk_read(fd, w->offset, w->bytes, (size_t)w->size) != 0)) {
        vxc_disk_buffer_free(w->bytes); /* vxc_log_get() repeats the read and reports the error */
        w->bytes = NULL;
    }
    if (fd >= 0) {
        (void)close(fd); /* read-only */
    }
}

static void on_window_read(struct vxc_log_job *job)
{
    struct read_ahead_window *w = job->data;

    w->is_reading = false;
}

/* The offset in the segment below which all units are durable. */
static uint64_t durable_end_offset(const struct vxc_log *log, const struct log_segment *segment)
{
    for (uint64_t i = log->units_durable; i < log->units_issued; i++) {
        if (log_unit_at(log, i)->segment == segment) {
            return log_unit_at(log, i)->write.offset;
        }
    }
    return segment->offset;
}

/* Sets the range to read: from the indexed unit at or before `index` to one about WINDOW_SIZE
 * later, or to the end of the segment. */
static void choose_window_range(const struct vxc_log *log, uint64_t index,
                                struct read_ahead_window *w)
{
    const struct vxc_log_location *from = vxc_log_index_find_location(&log->index, index);
    const struct vxc_log_location *end = log->index.locations + log->index.location_count;
    const struct log_segment *segment = log->segments[from->segment - log->segments[0]->number];
    const struct vxc_log_location *to = from + 1;
    uint64_t end_offset = durable_end_offset(log, segment);

    while (to < end && to->segment == from->segment && to->offset - from->offset < WINDOW_SIZE) {
        to++;
    }
    if (to < end && to->segment == from->segment) {
        end_offset = vxc_min_u64(end_offset, to->offset);
    }
    w->first_index = from->index;
    w->end_index = vxc_min_u64(to < end ? to->index : UINT64_MAX, log->durable_index + 1);
    w->dir_fd = log->dir_fd;
    memcpy(w->name, segment->name, sizeof w->name);
    w->segment = segment->number;
    w->offset = from->offset;
    w->size = end_offset - from->offset;
}

/* The window that a sequential reader has just finished, or else the least recently used one. */
static struct read_ahead_window *reusable_window(struct log_background_read *p, uint64_t index)
{
    struct read_ahead_window *oldest = NULL;

    for (struct read_ahead_window *w = p->windows; w < p->windows + WINDOWS; w++) {
        if (w->is_reading) {
            continue;
        }
        if (w->end_index == index) {
            return w;
        }
        oldest = oldest == NULL || w->last_used < oldest->last_used ? w : oldest;
    }
    return oldest;
}

static bool start_background_read(struct vxc_log *log)
{
    log->background_read = vxc_calloc(1, sizeof *log->background_read);
    if (log->background_read != NULL) {
        log->background_read->worker = vxc_segment_worker_create(log->device->event_fd);
        if (log->background_read->worker == NULL) {
            log_background_read_deinit(log);
        }
    }
    return log->background_read != NULL;
}

bool vxc_log_is_readable_or_prefetch(struct vxc_log *log, uint64_t index)
{
    struct log_background_read *p;
    struct read_ahead_window *w;

    if (log->read_only || index < log->first_index || index > log->durable_index ||
        log_unit_find(log, index) != NULL ||
        (log->background_read == NULL && !start_background_read(log))) {
        return true;
    }
    p = log->background_read;
    p->calls++;
    for (w = p->windows; w < p->windows + WINDOWS; w++) {
        if (w->first_index <= index && index < w->end_index) {
            if (w->is_reading) {
                vxc_segment_worker_collect(p->worker);
            }
            w->last_used = p->calls;
            return !w->is_reading;
        }
    }
    vxc_segment_worker_collect(p->worker);
    w = reusable_window(p, index);
    if (w == NULL) {
        return false;
    }
    choose_window_range(log, index, w);
    w->job = (struct vxc_log_job){.run = read_window, .done = on_window_read, .data = w};
    w->last_used = p->calls;
    w->is_reading = true;
    vxc_segment_worker_submit(p->worker, &w->job);
    if (log->device->event_fd < 0) { /* without a thread, the job ran inline */
        vxc_segment_worker_collect(p->worker);
    }
    return !w->is_reading;
}

const uint8_t *log_background_read_find(const struct vxc_log *log, uint64_t segment,
                                        uint64_t offset, size_t size)
{
    for (size_t i = 0; log->background_read != NULL && i < WINDOWS; i++) {
        const struct read_ahead_window *w = &log->background_read->windows[i];

        if (!w->is_reading && w->end_index != 0 && w->bytes != NULL && w->segment == segment &&
            w->offset <= offset && offset + size <= w->offset + w->size) {
            return w->bytes + (offset - w->offset);
        }
    }
    return NULL;
}

void log_background_read_reset(struct vxc_log *log)
{
    for (size_t i = 0; log->background_read != NULL && i < WINDOWS; i++) {
        log->background_read->windows[i].first_index = log->background_read->windows[i].end_index =
            0;
    }
}

void log_background_read_expire(struct vxc_log *log, uint64_t now_ms)
{
    struct log_background_read *p = log->background_read;

    if (p == NULL) {
        return;
    }
    if (p->idle_calls != p->calls) {
        p->idle_calls = p->calls;
        p->idle_since_ms = now_ms;
    }
    if (now_ms - p->idle_since_ms < WINDOW_IDLE_MS) {
        return;
    }
    vxc_segment_worker_collect(p->worker);
    for (size_t i = 0; i < WINDOWS; i++) {
        if (p->windows[i].is_reading) {
            return;
        }
    }
    log_background_read_deinit(log);
}

void log_background_read_deinit(struct vxc_log *log)
{
    if (log->background_read == NULL) {
        return;
    }
    vxc_segment_worker_free(log->background_read->worker);
    for (size_t i = 0; i < WINDOWS; i++) {
        vxc_disk_buffer_free(log->background_read->windows[i].bytes);
    }
    vxc_free(log->background_read);
    log->background_read = NULL;
}
