/* The current segment, and the rotation to the spare (log_spare.c).
 *
 * A spare becomes the current segment at once, in memory. An activation job then writes its header,
 * renames it and records it in the base record. No unit is written before that is durable, so a
 * file named "spare" never contains units of a segment that is or will be part of the log. The next
 * spare is prepared only afterward, so the name never refers to two files.
 */
#include "storage/log/log_internal.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/system/clock.h"
#include "storage/disk/disk.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

void log_job_submit(struct vxc_log *log, struct vxc_log_job *job)
{
    log->jobs++;
    job->data = log;
    vxc_segment_worker_submit(log->segment_worker, job);
}

bool log_job_finish(struct vxc_log *log, int rv, int errnum, bool *failed, const char *what)
{
    log->jobs--;
    *failed = rv != 0;
    if (rv != 0 && !vxc_is_resource_error(rv)) {
        vxc_fatal("%s: %s failed: %s", log->path, what, strerror(errnum));
    }
    if (rv != 0) {
        log->shortage = rv;
        log->stats.shortages_total++;
        log->retry_us = vxc_clock_now_us() + LOG_SPACE_RETRY_MS * 1000;
    }
    return rv == 0;
}

bool log_segment_is_out_of_space(const struct vxc_log *log)
{
    return log->spare_failed || log->activation_failed || log->rotation_failed || log->write_failed;
}

/* ---- activation ---- */

[[nodiscard]] static int write_header_and_rename(struct log_segment *segment, const char **step)
{
    struct vxc_log *log = segment->log;
    uint8_t *block = vxc_disk_buffer_alloc(VXC_LOG_BLOCK_SIZE);
    int rv = VXC_ENOMEM;

    *step = "memory allocation";
    if (block == NULL) {
        return rv;
    }
    vxc_log_segment_encode(&segment->header, block);
    *step = "write";
    rv = vxc_disk_write(segment->fd, 0, block, VXC_LOG_BLOCK_SIZE);
    vxc_disk_buffer_free(block);
    if (rv != 0) {
        return rv;
    }
    *step = "flush";
    if (fdatasync(segment->fd) != 0) {
        return vxc_error_from_errno(errno);
    }
    *step = "rename";
    if (renameat(log->dir_fd, LOG_SPARE_NAME, log->dir_fd, segment->name) != 0) {
        return vxc_error_from_errno(errno);
    }
    segment->is_renamed = true;
    return 0;
}

/* Any step may run out of space; a retry resumes after the rename if that succeeded. */
[[nodiscard]] static int activate_segment_file(struct log_segment *segment, const char **step)
{
    struct vxc_log *log = segment->log;
    struct vxc_log_base_record record;
    int rv = segment->is_renamed ? 0 : write_header_and_rename(segment, step);

    if (rv == 0) {
        *step = "directory fsync";
        rv = vxc_disk_sync_directory(log->dir_fd);
    }
    if (rv == 0) {
        /* only now record the segment in the base record, after which a missing file is
         * corruption */
        (void)pthread_mutex_lock(&log->base_mutex);
        record = log->record;
        record.head_segment = segment->number;
        rv = log_base_store(log, record);
        (void)pthread_mutex_unlock(&log->base_mutex);
    }
    return rv;
}

static void run_activation_job(struct vxc_log_job *job)
{
    struct log_segment *segment = log_segment_of_job(job);
    const struct vxc_log *log = segment->log;
    const char *step;

    job->rv = activate_segment_file(segment, &step);
    if (job->rv != 0 && !vxc_is_resource_error(job->rv)) {
        vxc_fatal("%s/%s: %s failed: %s", log->path, segment->name, step, strerror(errno));
    }
}

static void on_activation_done(struct vxc_log_job *job)
{
    struct vxc_log *log = job->data;
    struct log_segment *segment = log_segment_current(log);

    /* still the current segment, because no new spare exists yet */
    vxc_check(job == &segment->job);
    segment->activating = false;
    segment->active =
        log_job_finish(log, job->rv, ENOSPC, &log->activation_failed, "activating a segment");
}

static void start_activation_job(struct vxc_log *log, struct log_segment *segment)
{
    segment->job = (struct vxc_log_job){.run = run_activation_job, .done = on_activation_done};
    segment->activating = true;
    log_job_submit(log, &segment->job);
}

/* ---- the current segment ---- */

struct log_segment *log_segment_add(struct vxc_log *log)
{
    const struct log_segment *previous = log_segment_current(log);
    struct log_segment *segment;

    if (log->segment_count == log->segment_capacity) {
        size_t new_capacity = log->segment_capacity == 0 ? 16 : log->segment_capacity * 2;
        struct log_segment **segments =
            vxc_realloc(log->segments, new_capacity * sizeof(struct log_segment *));
        if (segments == NULL) {
            return NULL;
        }
        log->segments = segments;
        log->segment_capacity = new_capacity;
    }
    segment = vxc_calloc(1, sizeof *segment);
    if (segment != NULL) {
        segment->log = log;
        segment->fd = -1;
        segment->start = previous == NULL ? 0 : previous->start + previous->offset;
        log->segments[log->segment_count++] = segment;
    }
    return segment;
}

/* Makes the spare the current segment. */
static bool rotate(struct vxc_log *log, uint64_t need, uint64_t first_index, uint64_t prev_term,
                   uint32_t prev_chain)
{
    struct log_segment *segment;

    if (log->spare.state != SPARE_READY) {
        return false;
    }
    if (log->spare.size < need) {
        log->wanted_size = need;
        log_spare_close(log); /* log_spare_maintain() prepares a larger one */
        return false;
    }
    log_growth_on_rotation(log, log->spare.size);
    segment = log_segment_add(log);
    log->rotation_failed = segment == NULL;
    if (segment == NULL) {
        log->shortage = VXC_ENOMEM;
        return false; /* retried by the next log_submit_waiting_units() */
    }
    segment->number = log->next_segment++;
    segment->size = log->spare.size;
    segment->first_index = first_index;
    segment->first_sequence = log->next_sequence;
    segment->offset = VXC_LOG_BLOCK_SIZE;
    segment->first_chain = prev_chain;
    segment->fd = log->spare.fd;
    segment->header = (struct vxc_log_segment_header){.identity = log->identity,
                                                      .number = segment->number,
                                                      .size = segment->size,
                                                      .first_index = first_index,
                                                      .first_sequence = segment->first_sequence,
                                                      .prev_term = prev_term,
                                                      .prev_chain = prev_chain};
    vxc_log_segment_name(segment->number, first_index, segment->name);
    log->spare.state = SPARE_NONE;
    log->wanted_size = 0;
    start_activation_job(log, segment);
    return true;
}

bool log_segment_find_space(struct vxc_log *log, uint64_t size, uint64_t first_index,
                            uint64_t prev_term, uint32_t prev_chain, struct log_segment **segment)
{
    struct log_segment *current = log_segment_current(log);

    if (current == NULL || current->size - current->offset < size) {
        if (!rotate(log, VXC_LOG_BLOCK_SIZE + size, first_index, prev_term, prev_chain)) {
            return false;
        }
        current = log_segment_current(log);
    }
    *segment = current;
    return current->active;
}

/* The bytes waiting to be written, and the preallocated space available for them. */
struct space_estimate {
    uint64_t waiting, available;
};

static struct space_estimate estimate_space(const struct vxc_log *log, uint64_t more)
{
    const struct log_segment *current = log_segment_current(log);
    struct space_estimate o = {.waiting = vxc_disk_round_up_to_block(more)};

    for (uint64_t i = log->units_issued; i < log->units_end; i++) {
        o.waiting += vxc_disk_round_up_to_block(log_unit_at(log, i)->size);
    }
    if (current != NULL) {
        o.available += current->size - current->offset;
    }
    if (log->spare.state == SPARE_READY) {
        o.available += log->spare.size - VXC_LOG_BLOCK_SIZE;
    }
    return o;
}

bool log_segment_is_full(const struct vxc_log *log, uint64_t more)
{
    struct space_estimate o;

    if (!log_segment_is_out_of_space(log)) {
        return false;
    }
    if (log->write_failed) {
        return true; /* a write has failed, so even preallocated space cannot be used */
    }
    o = estimate_space(log, more);
    return o.waiting > o.available;
}

/* Space reserved for entries that free space, so that they fit even without a new segment. */
static uint64_t reserve_bytes(const struct vxc_log *log)
{
    return vxc_min_u64(VXC_LOG_RESERVE, log->segment_size_max / 16);
}

struct vxc_log_space vxc_log_space(const struct vxc_log *log)
{
    struct vxc_log_space space = {.available = UINT64_MAX, .reserve = reserve_bytes(log)};
    struct space_estimate o;

    if (log->recycled_size_min < vxc_min_u64(VXC_LOG_SEGMENT_SIZE_MIN, log->segment_size_max)) {
        space.entry_max = log->recycled_size_min - 2 * VXC_LOG_BLOCK_SIZE; /* minus all headers */
        space.can_grow = !log_segment_is_out_of_space(log) && log_growth_may_retry(log);
    }
    if (!log_segment_is_out_of_space(log)) {
        return space;
    }
    o = estimate_space(log, 0);
    space.available = log->write_failed ? 0 : o.available - vxc_min_u64(o.available, o.waiting);
    space.can_recycle = log->shortage == VXC_ENOSPC && !log->write_failed &&
                        !log->activation_failed &&
                        (log->segment_count > 1 || log->stats.bytes_dropped > 0 ||
                         (log->spare.state == SPARE_PREPARING && log->prepare.source != NULL));
    return space;
}

bool vxc_log_must_wait_for_segment(struct vxc_log *log, size_t size)
{
    struct space_estimate o;

    if (log_segment_is_out_of_space(log) || log->spare.state == SPARE_READY) {
        return false;
    }
    o = estimate_space(log, size + reserve_bytes(log));
    if (o.waiting <= o.available) {
        return false;
    }
    vxc_segment_worker_collect(log->segment_worker);
    log_segment_maintain(log);
    return !log_segment_is_out_of_space(log) && log->spare.state != SPARE_READY;
}

/* Rotates early if the current segment is below required_size. The first unissued unit, if any,
 * starts the new segment. */
static void rotate_if_too_small(struct vxc_log *log)
{
    const struct log_segment *current = log_segment_current(log);

    if (current == NULL || current->size >= log->required_size ||
        log->spare.size < log->required_size) {
        return;
    }
    if (log->units_issued < log->units_end) {
        const struct log_unit *unit = log_unit_at(log, log->units_issued);

        (void)rotate(log, 0, unit->first_index, unit->prev_term, unit->prev_chain);
    } else {
        (void)rotate(log, 0, log->last_index + 1, log->last_term, log->last_chain);
    }
}

void log_segment_maintain(struct vxc_log *log)
{
    struct log_segment *current;

    if (log_segment_is_out_of_space(log) && vxc_clock_now_us() < log->retry_us) {
        return;
    }
    rotate_if_too_small(log);
    current = log_segment_current(log);
    if (current != NULL && !current->active && !current->activating) {
        start_activation_job(log, current);
    }
    if (current == NULL || current->active) {
        log_spare_maintain(log);
    }
    /* Close the full segments whose units are all durable. Only the latest few are open. */
    for (size_t i = log->segment_count; i > 1 && log->segments[i - 2]->fd >= 0; i--) {
        if (log->segments[i - 1]->first_sequence <= log->durable_sequence + 1) {
            (void)close(log->segments[i - 2]->fd);
            log->segments[i - 2]->fd = -1;
        }
    }
}

/* ---- truncating and dropping segments ---- */

/* A segment that begins exactly at `index` does not end the loop: it may have been started for the
 * truncation unit itself, and earlier segments can begin after `index`. */
void log_segment_truncate(struct vxc_log *log, uint64_t index, uint32_t prev_chain)
{
    for (size_t i = log->segment_count; i > 0 && log->segments[i - 1]->first_index >= index; i--) {
        log->segments[i - 1]->first_index = index;
        log->segments[i - 1]->first_chain = prev_chain;
    }
}

void log_segment_drop(struct vxc_log *log, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        vxc_check(!log->segments[i]->activating);
        log_spare_recycle_or_remove(log, log->segments[i]);
    }
    log->segment_count -= count;
    if (log->segment_count > 0) {
        memmove(log->segments, log->segments + count,
                log->segment_count * sizeof(struct log_segment *));
    }
}

void log_segment_deinit(struct vxc_log *log)
{
    for (size_t i = 0; i < log->segment_count; i++) {
        if (log->segments[i]->fd >= 0) {
            /* its contents are durable, or were never acknowledged */
            (void)close(log->segments[i]->fd);
        }
        vxc_free(log->segments[i]);
    }
    vxc_free(log->segments);
    log->segments = NULL;
    log->segment_count = log->segment_capacity = 0;
}
