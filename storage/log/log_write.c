/* The write path of the Raft log: append, issue and completion, plus truncation and markers.
 *
 * At most VXC_LOG_INFLIGHT_MAX units are issued beyond the contiguous durable prefix (including any
 * that completed out of order), which limits the hole that a crash can leave. While all slots are
 * taken, the last unit stays open and collects more entries (group commit).
 *
 * A truncation waits for all writes in flight and then appends a truncation unit. A truncated entry
 * cannot reappear: recovery replays units in sequence and never accepts one whose predecessor is
 * missing, so it cannot read a later entry without the truncation. If the truncation unit is lost,
 * the log is as it was before, and the truncation was never acknowledged. The CRC chain and the
 * terms, which never decrease, are a second check.
 */
#include "storage/log/log_internal.h"

#include "base/check.h"
#include "base/minmax.h"
#include "base/system/clock.h"
#include "storage/disk/disk.h"

#include <inttypes.h>
#include <poll.h>
#include <string.h>
#include <sys/eventfd.h>

/* ---- flush latency ---- */

enum { PEAK_PERIOD_US = VXC_LOG_RECENT_MS * 1000 / 2 };

static void record_flush_latency(struct vxc_log *log, uint64_t now_us, uint64_t took_us)
{
    vxc_latency_add(&log->stats.flushes, took_us);
    log->stats.flush_us_last = took_us;
    log->stats.flush_us_max = took_us > log->stats.flush_us_max ? took_us : log->stats.flush_us_max;
    vxc_peak_add(&log->recent, now_us, PEAK_PERIOD_US, took_us);
}

/* How long flushed units have waited without any becoming durable; 0 if none wait for the disk. */
static uint64_t write_stall_us(const struct vxc_log *log, uint64_t now_us)
{
    return log->units_durable == log->units_flushed || log_segment_is_out_of_space(log) ||
                   now_us < log->progress_us
               ? 0
               : now_us - log->progress_us;
}

uint64_t log_recent_flush_us(const struct vxc_log *log, uint64_t now_us)
{
    return vxc_max_u64(write_stall_us(log, now_us),
                       vxc_peak_get(&log->recent, now_us, PEAK_PERIOD_US));
}

/* ---- append ---- */

/* The unit that receives the next entry, or NULL. */
static struct log_unit *current_open_unit(const struct vxc_log *log)
{
    struct log_unit *unit;

    if (log->units_end == log->units_issued) {
        return NULL;
    }
    unit = log_unit_at(log, log->units_end - 1);
    return unit->kind == VXC_LOG_UNIT_ENTRIES ? unit : NULL;
}

[[nodiscard]] static int find_unit_for_record(struct vxc_log *log, uint32_t size,
                                              struct log_unit **found)
{
    struct log_unit *unit = current_open_unit(log);
    bool fits = false;
    int rv = 0;

    if (unit != NULL) {
        rv = log_unit_reserve(log, unit, size, &fits);
        if (rv != 0) {
            return rv;
        }
    }
    if (log_segment_is_full(log, fits ? size : VXC_LOG_UNIT_HEADER_SIZE + size)) {
        log_segment_maintain(log);
        return VXC_ENOSPC;
    }
    if (!fits) {
        if (unit != NULL && log->unit_capacity < LOG_UNIT_SIZE_TARGET) {
            log->unit_capacity *= 2; /* this turn overflowed the unit's buffer */
        }
        rv = log_unit_begin(log, VXC_LOG_UNIT_ENTRIES, size, &unit);
        if (rv != 0) {
            return rv;
        }
        rv = log_unit_reserve(log, unit, size, &fits);
        if (rv != 0) {
            log_unit_pop(log);
            return rv;
        }
        vxc_check(fits);
    }
    *found = unit;
    return 0;
}

int vxc_log_append(struct vxc_log *log, uint64_t index, uint64_t term, uint16_t type,
                   struct vxc_slice payload)
{
    struct vxc_log_record record = {index, term, type, log->last_chain, 0, payload};
    struct log_unit *unit;
    int rv;

    if (log->read_only) {
        return VXC_EREADONLY;
    }
    if (index != log->last_index + 1 || term == 0 || term < log->last_term ||
        type < VXC_LOG_COMMAND || type > VXC_LOG_CHANGE) {
        return VXC_EINVAL;
    }
    if (payload.size > VXC_ENTRY_SIZE_MAX) {
        return VXC_ETOOBIG;
    }
    rv = find_unit_for_record(log, vxc_log_record_size(payload.size), &unit);
    if (rv != 0) {
        return rv;
    }
    rv = vxc_log_index_reserve_locations(&log->index, (size_t)(log->units_end - log->units_issued));
    rv = rv != 0 ? rv : vxc_log_index_add(&log->index, index, term, type);
    if (rv != 0) {
        if (unit->count == 0) {
            log_unit_pop(log);
        }
        return rv;
    }
    log_unit_append_record(unit, &record, &log->last_chain);
    log->last_index = index;
    log->last_term = term;
    return 0;
}

/* ---- issue ---- */

/* Sizes the next unit's buffer at twice this unit's size, but shrinks it only slowly. */
static void adapt_unit_capacity(struct vxc_log *log, size_t size)
{
    size_t want = 2 * size;
    size_t slow = log->unit_capacity - log->unit_capacity / 8;

    want = want > slow ? want : slow;
    want = want < LOG_UNIT_CAPACITY_MIN ? LOG_UNIT_CAPACITY_MIN : want;
    log->unit_capacity = want > LOG_UNIT_SIZE_TARGET ? LOG_UNIT_SIZE_TARGET : want;
}

static bool submit_unit(struct vxc_log *log, struct log_unit *unit)
{
    uint64_t size = vxc_disk_round_up_to_block(unit->size);
    struct vxc_log_unit_header header = {.size = (uint32_t)size,
                                         .kind = unit->kind,
                                         .count = unit->count,
                                         .log_id = log->identity.log_id,
                                         .durable_sequence = log->durable_sequence,
                                         .durable_index = log->durable_index,
                                         .first_index = unit->first_index,
                                         .prev_term = unit->prev_term,
                                         .prev_chain = unit->prev_chain,
                                         .last_chain = log_unit_last_record_crc(unit)};
    struct log_segment *segment;

    if (!log_segment_find_space(log, size, unit->first_index, unit->prev_term, unit->prev_chain,
                                &segment)) {
        return false;
    }
    header.body_size = (uint32_t)unit->size - VXC_LOG_UNIT_HEADER_SIZE;
    header.segment = segment->number;
    header.offset = segment->offset;
    header.sequence = log->next_sequence++;
    vxc_log_unit_encode(&header, unit->data);
    memset(unit->data + unit->size, 0, (size_t)size - unit->size);

    unit->sequence = header.sequence;
    unit->segment = segment;
    unit->issued_us = vxc_clock_now_us();
    unit->write = (struct vxc_log_write){.owner = unit,
                                         .fd = segment->fd,
                                         .offset = segment->offset,
                                         .data = unit->data,
                                         .size = (size_t)size};
    log->recorded_durable_sequence = log->durable_sequence;
    if (unit->kind != VXC_LOG_UNIT_MARKER) {
        log->content_sequence = header.sequence;
        log->content_index = unit->first_index;
    }
    if (unit->count > 0) {
        log->issued_index = unit->first_index + unit->count - 1;
        vxc_log_index_add_location(&log->index, unit->first_index, segment->number,
                                   segment->offset);
        segment->entry_bytes += header.body_size;
        adapt_unit_capacity(log, unit->size);
    }
    segment->offset += size;
    log->stats.units_total++;
    log->device->submit(log->device, &unit->write);
    return true;
}

/* Resubmits the writes that found no space, with the same bytes and offsets. */
static void retry_failed_writes(struct vxc_log *log)
{
    if (!log->write_failed || vxc_clock_now_us() < log->retry_us) {
        return;
    }
    for (uint64_t i = log->units_durable; i < log->units_issued; i++) {
        struct log_unit *unit = log_unit_at(log, i);

        if (unit->needs_retry) {
            unit->needs_retry = false;
            unit->issued_us = vxc_clock_now_us();
            log->device->submit(log->device, &unit->write);
        }
    }
}

void log_submit_waiting_units(struct vxc_log *log)
{
    retry_failed_writes(log);
    while (log->units_issued < log->units_flushed &&
           log->units_issued - log->units_durable < VXC_LOG_INFLIGHT_MAX &&
           submit_unit(log, log_unit_at(log, log->units_issued))) {
        log->units_issued++;
    }
    log_segment_maintain(log);
}

/* Marks all units as flushed, and issues as many as possible. */
static void flush_and_submit_units(struct vxc_log *log)
{
    if (log->units_durable == log->units_flushed) {
        log->progress_us = vxc_clock_now_us(); /* the wait starts now */
    }
    log->units_flushed = log->units_end;
    log_submit_waiting_units(log);
}

bool vxc_log_is_out_of_space(const struct vxc_log *log)
{
    /* A unit that only waits for its segment's activation is not out of space. */
    return log->units_issued < log->units_flushed && log->units_issued == log->units_durable &&
           log_segment_is_full(log, 0);
}

int vxc_log_flush(struct vxc_log *log)
{
    if (log->read_only) {
        return VXC_EREADONLY;
    }
    flush_and_submit_units(log);
    return vxc_log_is_out_of_space(log) ? VXC_ENOSPC : 0;
}

/* ---- completion ---- */

/* A retry is safe: the bytes are still in memory, and were not reported as durable. */
static void schedule_write_retry(struct vxc_log *log, struct log_unit *unit)
{
    unit->needs_retry = true;
    log->write_failed = true;
    log->shortage = VXC_ENOSPC;
    log->stats.shortages_total++;
    log->retry_us = vxc_clock_now_us() + LOG_SPACE_RETRY_MS * 1000;
}

static bool has_write_to_retry(const struct vxc_log *log)
{
    for (uint64_t i = log->units_durable; i < log->units_issued; i++) {
        if (log_unit_at(log, i)->needs_retry) {
            return true;
        }
    }
    return false;
}

static void collect_writes(struct vxc_log *log)
{
    struct vxc_log_write *write;

    while ((write = log->device->collect(log->device)) != NULL) {
        struct log_unit *unit = write->owner;
        uint64_t now_us = vxc_clock_now_us();

        if (write->result != 0 && vxc_error_from_errno(write->result) == VXC_ENOSPC) {
            schedule_write_retry(log, unit);
            continue;
        }
        if (write->result != 0) {
            vxc_fatal("%s/%s: writing %zu bytes at offset %" PRIu64 " failed: %s", log->path,
                      unit->segment->name, write->size, write->offset, strerror(write->result));
        }
        unit->written = true;
        log->write_failed = log->write_failed && has_write_to_retry(log);
        log_read_invalidate_from(log, unit->segment->number, write->offset);
        record_flush_latency(log, now_us, now_us - unit->issued_us);
    }
}

/* Advances over the contiguous prefix of written units. True if durable_index changed. */
static bool advance_durable_index(struct vxc_log *log)
{
    uint64_t before = log->durable_index;
    const uint64_t units_before = log->units_durable;

    while (log->units_durable < log->units_issued) {
        const struct log_unit *unit = log_unit_at(log, log->units_durable);
        if (!unit->written) {
            break;
        }
        vxc_check(unit->sequence == log->durable_sequence + 1);
        log->durable_sequence = unit->sequence;
        if (unit->count > 0) {
            log->durable_index = unit->first_index + unit->count - 1;
        }
        log->units_durable++;
    }
    if (log->units_durable != units_before) {
        log->progress_us = vxc_clock_now_us();
    }
    return log->durable_index != before;
}

bool vxc_log_poll(struct vxc_log *log)
{
    bool moved;

    if (log->read_only) {
        return false;
    }
    if (log->device->event_fd >= 0) {
        eventfd_t count;
        (void)eventfd_read(log->device->event_fd, &count); /* fails only if already clear */
    }
    vxc_segment_worker_collect(log->segment_worker);
    collect_writes(log);
    moved = advance_durable_index(log);
    log_submit_waiting_units(log);
    log_unit_free_released(log);
    return moved;
}

/* Whether a write or a job is in flight. */
static bool is_waiting_for_disk(const struct vxc_log *log)
{
    if (log->jobs > 0) {
        return true;
    }
    for (uint64_t i = log->units_durable; i < log->units_issued; i++) {
        if (!log_unit_at(log, i)->written && !log_unit_at(log, i)->needs_retry) {
            return true;
        }
    }
    return false;
}

static void wait_for_progress(struct vxc_log *log)
{
    if (is_waiting_for_disk(log)) {
        log->device->wait(log->device);
    } else {
        (void)poll(NULL, 0, LOG_SPACE_RETRY_MS / 10); /* no space: sleep until the retry */
    }
    (void)vxc_log_poll(log);
}

/* Waits for the issued units and issues no others. False if one of them found no space. */
static bool await_submitted_units(struct vxc_log *log)
{
    const uint64_t units_flushed = log->units_flushed;

    log->units_flushed = log->units_issued;
    (void)vxc_log_poll(log);
    while (log->units_durable < log->units_issued && !log->write_failed) {
        wait_for_progress(log);
    }
    log->units_flushed = units_flushed;
    return log->units_durable == log->units_issued;
}

void log_await_io(struct vxc_log *log)
{
    (void)vxc_log_poll(log);
    while (is_waiting_for_disk(log)) {
        wait_for_progress(log);
    }
}

void vxc_log_sync(struct vxc_log *log)
{
    if (log->read_only) {
        return;
    }
    (void)vxc_log_flush(log); /* the loop below detects lack of space */
    (void)vxc_log_poll(log);
    while (log->units_durable < log->units_end) {
        if (log_segment_is_out_of_space(log) && !is_waiting_for_disk(log)) {
            return;
        }
        wait_for_progress(log);
    }
}

/* ---- markers ---- */

void log_write_durability_marker(struct vxc_log *log)
{
    struct log_unit *unit;

    if (log->content_sequence <= log->recorded_durable_sequence ||
        log->units_end != log->units_durable || log_segment_is_out_of_space(log)) {
        return;
    }
    if (log_unit_begin(log, VXC_LOG_UNIT_MARKER, 0, &unit) == 0) {
        flush_and_submit_units(log);
    }
}

void vxc_log_skip_durability_marker(struct vxc_log *log, uint64_t index)
{
    if (index == log->last_index && index == log->content_index &&
        log->recorded_durable_sequence + 1 == log->content_sequence) {
        log->omitted_sequence = log->content_sequence;
    }
}

uint64_t vxc_log_on_idle(struct vxc_log *log, uint64_t now_ms)
{
    if (log->read_only) {
        return UINT64_MAX;
    }
    log_background_read_expire(log, now_ms);
    if (log->idle_sequence != log->next_sequence) {
        log->idle_sequence = log->next_sequence;
        log->idle_since_ms = now_ms;
    }
    if (log_segment_is_out_of_space(log)) {
        log_submit_waiting_units(log); /* retries once the delay has passed */
        return LOG_SPACE_RETRY_MS;
    }
    if (log->content_sequence <= log->recorded_durable_sequence ||
        log->content_sequence == log->omitted_sequence) {
        return UINT64_MAX;
    }
    if (now_ms - log->idle_since_ms < VXC_LOG_MARKER_IDLE_MS) {
        return VXC_LOG_MARKER_IDLE_MS - (now_ms - log->idle_since_ms);
    }
    log_write_durability_marker(log);
    return log->content_sequence <= log->recorded_durable_sequence ? UINT64_MAX
                                                                   : VXC_LOG_MARKER_IDLE_MS;
}

/* ---- truncation ---- */

void log_unit_discard_unissued(struct vxc_log *log)
{
    while (log->units_end > log->units_issued) {
        log_unit_pop(log);
    }
    log->units_flushed = log->units_issued;
}

/* Removes the entries from `index` on, in memory only. */
static void truncate_in_memory(struct vxc_log *log, uint64_t index, uint64_t prev_term,
                               uint32_t prev_chain)
{
    for (uint64_t i = log->units_begin; i < log->units_end; i++) {
        log_unit_truncate(log_unit_at(log, i), index);
    }
    log_segment_truncate(log, index, prev_chain);
    vxc_log_index_truncate(&log->index, index);
    log_read_reset(log);
    log->last_index = index - 1;
    log->last_term = prev_term;
    log->last_chain = prev_chain;
    if (log->durable_index >= index) {
        log->durable_index = index - 1;
    }
    if (log->released_index >= index) {
        log->released_index = index - 1;
    }
}

/* Truncates within the unissued units, which needs no disk write. */
static void truncate_unissued(struct vxc_log *log, uint64_t index, uint64_t prev_term,
                              uint32_t prev_chain)
{
    truncate_in_memory(log, index, prev_term, prev_chain);
    while (log->units_end > log->units_issued &&
           log_unit_at(log, log->units_end - 1)->kind == VXC_LOG_UNIT_ENTRIES &&
           log_unit_at(log, log->units_end - 1)->count == 0) {
        log_unit_pop(log);
    }
    if (log->units_flushed > log->units_end) {
        log->units_flushed = log->units_end;
    }
}

int vxc_log_truncate(struct vxc_log *log, uint64_t index, struct vxc_error *err)
{
    uint64_t prev_term = vxc_log_term(log, index - 1);
    struct log_unit *unit;
    uint32_t prev_chain;
    int rv;

    if (log->read_only) {
        return vxc_error_set(err, VXC_EREADONLY, "%s: opened read-only", log->path);
    }
    if (index > log->last_index) {
        return 0;
    }
    if (index <= log->base.index || index < log->first_index) {
        return vxc_error_set(err, VXC_EINVAL,
                             "%s: cannot remove entry %" PRIu64
                             ": it is already applied to the state",
                             log->path, index);
    }
    rv = log_read_record_crc(log, index - 1, &prev_chain, err);
    if (rv != 0) {
        return rv;
    }
    if (index > log->issued_index) {
        truncate_unissued(log, index, prev_term, prev_chain);
        return 0;
    }
    if (log_segment_is_full(log, VXC_LOG_UNIT_HEADER_SIZE) || !await_submitted_units(log)) {
        return vxc_error_set(err, VXC_ENOSPC, "%s: not enough disk space to truncate the Raft log",
                             log->path);
    }
    log_unit_discard_unissued(log);
    truncate_in_memory(log, index, prev_term, prev_chain);
    log->issued_index = index - 1;
    rv = log_unit_begin(log, VXC_LOG_UNIT_TRUNCATE, 0, &unit);
    if (rv != 0) {
        vxc_fatal("%s: out of memory while truncating", log->path);
    }
    /* Later appends cannot become durable before this truncation unit. */
    vxc_log_sync(log);
    return 0;
}
