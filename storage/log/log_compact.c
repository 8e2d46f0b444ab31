/* Log compaction: advances the base and drops the segments below it.
 *
 * The new base record must be durable first. The segment worker writes it, because on a saturated
 * disk that can take longer than an election timeout.
 */
#include "storage/log/log_internal.h"

#include "base/check.h"
#include "base/memory.h"

#include <inttypes.h>

/* Counts the leading segments that hold only entries up to `index`, minus those retained within
 * trailing_bytes. The current segment is never included. A segment ends where the next begins. */
static size_t count_droppable_segments(const struct vxc_log *log, uint64_t index,
                                       uint64_t trailing_bytes)
{
    size_t covered = 0;
    uint64_t kept = 0;

    while (covered + 1 < log->segment_count &&
           log->segments[covered + 1]->first_index <= index + 1 &&
           log->segments[covered + 1]->first_sequence <= log->durable_sequence + 1) {
        covered++;
    }
    while (covered > 0 && kept + log->segments[covered - 1]->size <= trailing_bytes) {
        kept += log->segments[--covered]->size;
    }
    return covered;
}

uint64_t vxc_log_bytes_to_retain_from(const struct vxc_log *log, uint64_t from_index,
                                      uint64_t base_index)
{
    uint64_t bytes = 0;

    for (size_t i = count_droppable_segments(log, base_index, 0);
         i > 0 && log->segments[i]->first_index > from_index; i--) {
        bytes += log->segments[i - 1]->size;
    }
    return bytes;
}

bool vxc_log_exceeds_retained_bytes(const struct vxc_log *log, uint64_t trailing_bytes)
{
    return count_droppable_segments(log, log->base.index, trailing_bytes) > 0;
}

static void store_base_record(struct vxc_log_job *job)
{
    struct vxc_log *log = job->data;
    const struct compaction_job *c = &log->compaction;
    struct vxc_log_base_record record;

    (void)pthread_mutex_lock(&log->base_mutex);
    record = log->record;
    record.durable_sequence = c->durable_sequence;
    record.first_segment = c->drop_count > 0 ? c->first_segment : record.first_segment;
    log_record_set_base(&record, &c->base);
    job->rv = log_base_store(log, record);
    (void)pthread_mutex_unlock(&log->base_mutex);
}

static void on_base_record_stored(struct vxc_log_job *job)
{
    struct vxc_log *log = job->data;

    log->jobs--;
    log->compaction.is_running = false;
}

int vxc_log_begin_compaction(struct vxc_log *log, const struct vxc_log_base *base,
                             uint64_t trailing_bytes, struct vxc_error *err)
{
    struct compaction_job *c = &log->compaction;
    const uint64_t term = vxc_log_term(log, base->index);
    const int rv = log_check_new_base(log, base, err);

    vxc_check(!vxc_log_is_compacting(log));
    if (rv != 0) {
        return rv;
    }
    if (base->index < log->base.index || base->index > log->durable_index || term != base->term) {
        return vxc_error_set(err, VXC_EINVAL,
                             "%s: new base %" PRIu64 " (term %" PRIu64
                             ") is not a durable entry at or after base %" PRIu64
                             " (durable index %" PRIu64 ", term in the log %" PRIu64 ")",
                             log->path, base->index, base->term, log->base.index,
                             log->durable_index, term);
    }
    *c = (struct compaction_job){
        .job = {.run = store_base_record, .done = on_base_record_stored},
        .base = *base,
        .configuration = log_copy_configuration(base),
        .drop_count = count_droppable_segments(log, base->index, trailing_bytes),
        .durable_sequence = log->durable_sequence,
    };
    if (c->configuration == NULL) {
        return log_base_error(log, VXC_ENOMEM, err);
    }
    c->base.configuration.data = c->configuration;
    c->first_segment = c->drop_count > 0 ? log->segments[c->drop_count]->number : 0;
    c->is_running = true;
    log_job_submit(log, &c->job);
    return 0;
}

bool vxc_log_is_compacting(const struct vxc_log *log)
{
    return log->compaction.configuration != NULL;
}

int vxc_log_finish_compaction(struct vxc_log *log, bool wait, struct vxc_error *err)
{
    struct compaction_job *c = &log->compaction;
    uint8_t *configuration = c->configuration;

    vxc_check(vxc_log_is_compacting(log));
    (void)vxc_log_poll(log);
    while (c->is_running) {
        if (!wait) {
            return VXC_EBUSY;
        }
        log->device->wait(log->device);
        (void)vxc_log_poll(log);
    }
    c->configuration = NULL;
    if (c->job.rv != 0) {
        vxc_free(configuration);
        return log_base_error(log, c->job.rv, err);
    }
    vxc_free(log->configuration);
    log->configuration = configuration;
    log->base = c->base;
    if (c->drop_count > 0) {
        log_read_reset(log);
        log_segment_drop(log, c->drop_count);
        log->first_index = log->segments[0]->first_index;
        vxc_log_index_drop_prefix(&log->index, log->first_index, log->segments[0]->number);
        log_segment_maintain(log);
    }
    return 0;
}
