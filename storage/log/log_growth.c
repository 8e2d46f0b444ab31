/* Chooses the size of the next segment.
 *
 * On a full disk the log works by recycling two files, so the smaller of them (recycled_size_min)
 * limits the entries that it is guaranteed to store. vxc_log_grow_segments() therefore replaces
 * both the spare and the current segment. A quickly filled segment enlarges only the following
 * ones.
 */
#include "storage/log/log_internal.h"

#include "base/minmax.h"
#include "base/system/clock.h"
#include "storage/disk/capacity.h"

#include <inttypes.h>

static void raise_size_up_to_max(const struct vxc_log *log, uint64_t *size, uint64_t wanted)
{
    *size = vxc_max_u64(*size, vxc_min_u64(wanted, log->segment_size_max));
}

struct vxc_log_options vxc_log_options_of_node(const char *data_dir, uint64_t node_id,
                                               enum vxc_log_io io)
{
    return (struct vxc_log_options){
        .io = io,
        .node_id = node_id,
        .first_segment_size = VXC_LOG_SEGMENT_SIZE_FIRST,
        .segment_size = vxc_capacity_segment_bytes(vxc_capacity_of_file_system(data_dir))};
}

int log_growth_check_space(const struct vxc_log *log, struct vxc_error *err)
{
    const struct vxc_capacity disk = vxc_capacity_of_file_system(log->path);

    if (!vxc_log_has_initial_segment_size(log) || disk.total == 0 ||
        disk.free >= log->segment_size_max) {
        return 0;
    }
    return vxc_error_set(err, VXC_ENOSPC,
                         "%s: not enough disk space for a Raft log: a segment needs %" PRIu64
                         " MiB, and %" PRIu64 " MiB are free; free space or use a larger disk",
                         log->path, log->segment_size_max / VXC_MIB, disk.free / VXC_MIB);
}

void log_growth_init_from_segments(struct vxc_log *log)
{
    const struct log_segment *current = log_segment_current(log);

    if (current == NULL) {
        return;
    }
    raise_size_up_to_max(log, &log->segment_size, current->size);
    if (log->segment_count > 1) {
        raise_size_up_to_max(
            log, &log->recycled_size_min,
            vxc_min_u64(current->size, log->segments[log->segment_count - 2]->size));
    }
    log->fill_started_us = current->offset < current->size / 2 ? vxc_clock_now_us() : 0;
}

void log_growth_on_rotation(struct vxc_log *log, uint64_t size)
{
    const struct log_segment *current = log_segment_current(log);
    const uint64_t now_us = vxc_clock_now_us();

    if (current != NULL && current->size >= log->required_size && log->fill_started_us != 0 &&
        now_us - log->fill_started_us < VXC_LOG_SEGMENT_FILL_MS * 1000ull) {
        raise_size_up_to_max(log, &log->segment_size,
                             LOG_GROWTH_FACTOR * vxc_max_u64(current->size, size));
    }
    log->fill_started_us = now_us;
}

void log_growth_on_spare_ready(struct vxc_log *log)
{
    const struct log_segment *current = log_segment_current(log);

    /* a spare from an earlier run may be larger */
    raise_size_up_to_max(log, &log->segment_size, log->spare.size);
    if (current != NULL) {
        raise_size_up_to_max(log, &log->recycled_size_min,
                             vxc_min_u64(current->size, log->spare.size));
    }
    log->growth_retry_us =
        log->spare.size < log->prepare.size ? vxc_clock_now_us() + LOG_GROWTH_RETRY_MS * 1000 : 0;
}

bool log_growth_may_retry(const struct vxc_log *log)
{
    return log->growth_retry_us == 0 || vxc_clock_now_us() >= log->growth_retry_us;
}

void vxc_log_grow_segments(struct vxc_log *log)
{
    raise_size_up_to_max(log, &log->required_size, VXC_LOG_SEGMENT_SIZE_MIN);
    raise_size_up_to_max(log, &log->segment_size, log->required_size);
    if (log->recycled_size_min < log->required_size) {
        log_segment_maintain(log);
    }
}

bool vxc_log_has_initial_segment_size(const struct vxc_log *log)
{
    return log->segment_size == log->segment_size_first &&
           log->segment_size < log->segment_size_max;
}
