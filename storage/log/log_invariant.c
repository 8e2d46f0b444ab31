/* Invariants of a writable Raft log, which hold between any two calls. Fields that the segment
 * worker or the device writes are not read here.
 */
#include "storage/log/log_internal.h"

#include "base/check.h"

static void check_entry_index_order(const struct vxc_log *log)
{
    /* There is no gap between the state and the log. */
    vxc_check(log->first_index >= 1);
    vxc_check(log->first_index <= log->base.index + 1);
    vxc_check(log->base.configuration_index <= log->base.index);
    vxc_check(log->base.index <= log->durable_index);
    vxc_check(log->durable_index <= log->issued_index);
    vxc_check(log->issued_index <= log->last_index);
    vxc_check(log->released_index <= log->last_index);
    vxc_check(log->base.term <= log->last_term);
}

static void check_write_pipeline(const struct vxc_log *log)
{
    const uint64_t in_flight = log->units_issued - log->units_durable;

    vxc_check(log->units_begin <= log->units_durable);
    vxc_check(log->units_durable <= log->units_issued);
    vxc_check(log->units_issued <= log->units_flushed);
    vxc_check(log->units_flushed <= log->units_end);
    vxc_check(log->units_end - log->units_begin <= log->unit_mask + 1);

    /* Recovery relies on this limit and on consecutive sequences to distinguish a torn tail from
     * corruption. */
    vxc_check(in_flight <= VXC_LOG_INFLIGHT_MAX);
    vxc_check(log->durable_sequence + in_flight + 1 == log->next_sequence);
    vxc_check(log->recorded_durable_sequence <= log->durable_sequence);
    vxc_check(log->content_sequence < log->next_sequence);

    /* Every entry that is not yet durable is in a pending unit. */
    vxc_check(in_flight > 0 || log->durable_index == log->issued_index);
    vxc_check(log->units_issued < log->units_end || log->issued_index == log->last_index);
}

static void check_unit(const struct vxc_log *log, uint64_t position)
{
    const struct log_unit *unit = log_unit_at(log, position);

    vxc_check(unit->size <= unit->capacity);
    vxc_check(unit->count == 0 || unit->kind == VXC_LOG_UNIT_ENTRIES);
    if (position < log->units_issued) {
        vxc_check(unit->sequence + (log->units_issued - position) == log->next_sequence);
    } else {
        vxc_check(unit->sequence == 0);
        vxc_check(!unit->written);
    }
    if (position < log->units_durable) {
        vxc_check(unit->written);
        vxc_check(unit->first_index + unit->count <= log->durable_index + 1);
    } else {
        vxc_check(unit->first_index > log->durable_index);
    }
    if (position >= log->units_durable && position < log->units_issued) {
        vxc_check(unit->segment->active);
        vxc_check(unit->segment->fd == unit->write.fd);
    }
    if (unit->needs_retry) {
        vxc_check(!unit->written);
        vxc_check(log->write_failed); /* otherwise the unit would never be resubmitted */
    }
}

/* The units hold consecutive entries up to the last one, including all that are not released. */
static void check_units(const struct vxc_log *log)
{
    uint64_t next_index = log->last_index + 1;
    uint64_t bytes = 0, pool_bytes = 0;

    for (uint64_t position = log->units_end; position-- > log->units_begin;) {
        const struct log_unit *unit = log_unit_at(log, position);

        check_unit(log, position);
        vxc_check(unit->first_index + unit->count == next_index);
        next_index = unit->first_index;
        bytes += unit->capacity;
    }
    vxc_check(next_index <= log->released_index + 1);
    vxc_check(bytes == log->stats.bytes_in_memory);
    for (unsigned i = 0; i < LOG_POOL_CLASSES; i++) {
        for (const struct log_unit *unit = log->pool[i]; unit != NULL; unit = unit->next) {
            pool_bytes += unit->capacity;
        }
    }
    vxc_check(pool_bytes == log->pool_bytes);
    vxc_check(pool_bytes <= LOG_POOL_BYTES_MAX);
}

static void check_segments(const struct vxc_log *log)
{
    const uint64_t first_number = log->next_segment - log->segment_count;
    const struct log_segment *current = log_segment_current(log);
    uint64_t dropped_bytes = 0;

    vxc_check(current == NULL || log->segments[0]->first_index == log->first_index);
    for (size_t i = 0; i < log->segment_count; i++) {
        const struct log_segment *segment = log->segments[i];

        vxc_check(segment->number == first_number + i);
        vxc_check(segment->offset <= segment->size);
        vxc_check(segment->offset % VXC_LOG_BLOCK_SIZE == 0);
        vxc_check(segment->first_index <= log->issued_index + 1);
        vxc_check(segment->active || segment == current);
        vxc_check(i == 0 || log->segments[i - 1]->first_index <= segment->first_index);
        vxc_check(i == 0 || log->segments[i - 1]->first_sequence <= segment->first_sequence);
    }
    /* Until it is active, the current segment may still have the name of the spare. */
    vxc_check(current == NULL || current->active || log->spare.state == SPARE_NONE);

    /* A recycled file is safe only if its number is never used again. */
    for (const struct log_segment *s = log->dropped; s != NULL; s = s->older) {
        vxc_check(s->number < first_number);
        dropped_bytes += s->size;
    }
    vxc_check(dropped_bytes <= log->stats.bytes_dropped); /* the rest is being unlinked */
}

/* Both lists must be sorted, for binary search. */
static void check_lookup_index(const struct vxc_log *log)
{
    const struct vxc_log_index *index = &log->index;

    vxc_check(log->last_index < log->first_index || vxc_log_type(log, log->first_index) != 0);
    vxc_check(vxc_log_term(log, log->base.index) == log->base.term);
    vxc_check(vxc_log_term(log, log->last_index) == log->last_term);
    for (size_t i = 0; i < index->run_count; i++) {
        const struct vxc_log_term_run *run = &index->runs[i];

        vxc_check(run->first_index <= log->last_index);
        vxc_check(i == 0 || run[-1].first_index < run->first_index);
        vxc_check(i == 0 || run[-1].term <= run->term);
    }
    for (size_t i = 0; i < index->location_count; i++) {
        const struct vxc_log_location *location = &index->locations[i];

        vxc_check(location->index <= log->issued_index);
        vxc_check(location->segment >= log->next_segment - log->segment_count);
        vxc_check(i == 0 || location[-1].index < location->index);
        vxc_check(
            i == 0 || location[-1].segment < location->segment ||
            (location[-1].segment == location->segment && location[-1].offset < location->offset));
    }
}

void vxc_log_invariant(const struct vxc_log *log, uint64_t step)
{
    vxc_check(!log->read_only);
    check_entry_index_order(log);
    check_write_pipeline(log);
    if (vxc_invariant_scan_is_due(step, log->units_end - log->units_begin + log->segment_count)) {
        check_units(log);
        check_segments(log);
    }
    if (vxc_invariant_scan_is_due(step, log->index.run_count + log->index.location_count)) {
        check_lookup_index(log);
    }
}
