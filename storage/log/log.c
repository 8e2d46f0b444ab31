#include "storage/log/log.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/system/clock.h"
#include "storage/disk/disk.h"
#include "storage/disk/volume.h"
#include "storage/log/log_internal.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

enum { READ_ONLY_ATTEMPTS = 3 };

/* ---- the base record ---- */

struct base_validation_context {
    const struct vxc_log_options *options;
};

/* Validates one copy of the base record. A copy from another node or cluster fails the open,
 * because a repair must never change the log's owner. */
[[nodiscard]] static int validate_base_record_file(void *data, const void *bytes, size_t size,
                                                   uint64_t *sequence, struct vxc_error *err)
{
    const struct vxc_log_options *o = ((struct base_validation_context *)data)->options;
    struct vxc_log_base_record record;
    const struct vxc_log_identity *id = &record.identity;
    int rv = vxc_log_base_decode(vxc_slice(bytes, size), &record, err);

    if (rv != 0) {
        return rv;
    }
    if (o->node_id != 0 && id->node_id != o->node_id) {
        return vxc_error_set(err, VXC_EFOREIGN,
                             "the Raft log belongs to node %" PRIu64 ", but this is node %" PRIu64,
                             id->node_id, o->node_id);
    }
    if ((o->cluster_id_lo != 0 || o->cluster_id_hi != 0) &&
        (id->cluster_id_lo != 0 || id->cluster_id_hi != 0) &&
        (id->cluster_id_lo != o->cluster_id_lo || id->cluster_id_hi != o->cluster_id_hi)) {
        return vxc_error_set(err, VXC_EFOREIGN,
                             "the Raft log belongs to cluster %016" PRIx64 "%016" PRIx64
                             ", but this is cluster %016" PRIx64 "%016" PRIx64,
                             id->cluster_id_hi, id->cluster_id_lo, o->cluster_id_hi,
                             o->cluster_id_lo);
    }
    *sequence = record.sequence;
    return 0;
}

int log_base_store(struct vxc_log *log, struct vxc_log_base_record record)
{
    uint8_t bytes[VXC_LOG_BASE_SIZE];
    int rv;

    /* A failed store also uses up its sequence number, because it may leave a copy on disk. */
    record.sequence = ++log->record.sequence;
    vxc_log_base_encode(&record, bytes);
    rv = vxc_file_pair_store(&log->base_pair, bytes);
    if (rv == 0) {
        log->record = record;
    }
    return rv;
}

void log_record_set_base(struct vxc_log_base_record *record, const struct vxc_log_base *base)
{
    record->index = base->index;
    record->term = base->term;
    record->configuration_index = base->configuration_index;
    record->configuration = base->configuration;
}

int log_base_store_at_open(struct vxc_log *log, struct vxc_log_base_record record,
                           struct vxc_error *err)
{
    int rv = log_base_store(log, record);

    return rv == 0 ? 0
                   : vxc_error_set(err, rv, "%s/base: not enough disk space to rewrite the file",
                                   log->path);
}

uint8_t *log_copy_configuration(const struct vxc_log_base *base)
{
    size_t size = base->configuration.size;
    uint8_t *configuration = vxc_malloc(size == 0 ? 1 : size);

    if (configuration != NULL && size != 0) {
        memcpy(configuration, base->configuration.data, size);
    }
    return configuration;
}

/* Sets the base in memory, and takes ownership of `configuration`. */
static void base_set(struct vxc_log *log, const struct vxc_log_base *base, uint8_t *configuration)
{
    log->base = *base;
    log->base.configuration = vxc_slice(configuration, base->configuration.size);
    log_record_set_base(&log->record, &log->base);
    vxc_free(log->configuration);
    log->configuration = configuration;
}

/* Durably stores `record` with a new base; the caller holds base_mutex. VXC_ENOMEM and VXC_ENOSPC
 * change nothing. */
[[nodiscard]] static int base_replace(struct vxc_log *log, const struct vxc_log_base *base,
                                      struct vxc_log_base_record record)
{
    uint8_t *configuration = log_copy_configuration(base);
    int rv;

    if (configuration == NULL) {
        return VXC_ENOMEM;
    }
    log_record_set_base(&record, base);
    rv = log_base_store(log, record);
    if (rv == 0) {
        base_set(log, base, configuration);
    } else {
        vxc_free(configuration);
    }
    return rv;
}

int log_base_error(const struct vxc_log *log, int rv, struct vxc_error *err)
{
    return vxc_error_set(err, rv, "%s: cannot write the base record: %s", log->path,
                         rv == VXC_ENOMEM ? "out of memory" : "no space left on the disk");
}

/* Without a base record, the log is new only if it also has no segments. */
[[nodiscard]] static int check_no_segments(struct vxc_log *log, struct vxc_error *err)
{
    DIR *dir = opendir(log->path);
    struct dirent *entry;
    int rv = 0;

    if (dir == NULL) {
        return vxc_error_set(err, VXC_EIO, "%s: read directory: %s", log->path, strerror(errno));
    }
    while (rv == 0 && (entry = readdir(dir)) != NULL) {
        uint64_t number, first_index;
        if (vxc_log_segment_parse(entry->d_name, &number, &first_index)) {
            rv = vxc_error_set(
                err, VXC_ECORRUPT,
                "%s/base-a: offset 0: base-a and base-b are both missing, but segment %s exists",
                log->path, entry->d_name);
        }
    }
    (void)closedir(dir);
    return rv;
}

[[nodiscard]] static int base_create(struct vxc_log *log, const struct vxc_log_options *options,
                                     struct vxc_error *err)
{
    uint8_t bytes[VXC_LOG_BASE_SIZE];
    const struct vxc_clock *clock = vxc_clock_system();
    int rv = check_no_segments(log, err);

    if (rv == 0 && log->read_only) {
        rv = vxc_error_set(err, VXC_ENOTFOUND, "%s: no Raft log found", log->path);
    }
    rv = rv != 0 ? rv : vxc_volume_check(log->dir_fd, log->path, err);
    rv = rv != 0 ? rv : log_growth_check_space(log, err);
    if (rv != 0) {
        return rv;
    }
    log->record =
        (struct vxc_log_base_record){.identity = {.node_id = options->node_id,
                                                  .cluster_id_lo = options->cluster_id_lo,
                                                  .cluster_id_hi = options->cluster_id_hi},
                                     .sequence = 1,
                                     .first_segment = 1,
                                     .start_sequence = 1};
    clock->random(clock->data, &log->record.identity.log_id, sizeof log->record.identity.log_id);
    vxc_log_base_encode(&log->record, bytes);
    rv = vxc_file_pair_create(&log->base_pair, log->dir_fd, "base", bytes, sizeof bytes, err);
    return rv == 0 ? 0 : vxc_error_prefix(err, "%s", log->path);
}

[[nodiscard]] static int base_open(struct vxc_log *log, const struct vxc_log_options *options,
                                   struct vxc_error *err)
{
    uint8_t bytes[VXC_LOG_BASE_SIZE];
    struct base_validation_context check = {options};
    struct vxc_log_base base;
    uint8_t *configuration;
    int rv = vxc_file_pair_open(&log->base_pair, log->dir_fd, "base", bytes, sizeof bytes,
                                log->read_only, validate_base_record_file, &check, err);

    if (rv == VXC_ENOTFOUND) {
        rv = base_create(log, options, err);
    } else if (rv == 0) {
        rv = vxc_log_base_decode(vxc_slice(bytes, sizeof bytes), &log->record, err);
        vxc_check(rv == 0); /* validated by validate_base_record_file() */
    } else {
        (void)vxc_error_prefix(err, "%s", log->path);
    }
    if (rv != 0) {
        return rv;
    }
    base = (struct vxc_log_base){log->record.index, log->record.term,
                                 log->record.configuration_index, log->record.configuration};
    configuration = log_copy_configuration(&base);
    if (configuration == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "%s: out of memory", log->path);
    }
    base_set(log, &base, configuration);
    if (!log->read_only && log->record.identity.cluster_id_lo == 0 &&
        log->record.identity.cluster_id_hi == 0 &&
        (options->cluster_id_lo != 0 || options->cluster_id_hi != 0)) {
        struct vxc_log_base_record record = log->record;

        /* record the newly known cluster id */
        record.identity.cluster_id_lo = options->cluster_id_lo;
        record.identity.cluster_id_hi = options->cluster_id_hi;
        rv = log_base_store_at_open(log, record, err);
    }
    log->identity = log->record.identity;
    return rv;
}

/* A running node may recycle or remove segments while a read-only log reads them, which is not
 * corruption. Returns VXC_EBUSY if the node has dropped `segment`, and otherwise `rv`. */
[[nodiscard]] static int detect_concurrent_compaction(const struct vxc_log *log, uint64_t segment,
                                                      int rv, struct vxc_error *err)
{
    const struct vxc_log_options any_owner = {0};
    struct base_validation_context check = {&any_owner};
    struct vxc_log_base_record now;
    uint8_t bytes[VXC_LOG_BASE_SIZE];
    struct vxc_file_pair pair = {.fd = {-1, -1}};
    struct vxc_error ignored;

    if (!log->read_only || vxc_file_pair_open(&pair, log->dir_fd, "base", bytes, sizeof bytes, true,
                                              validate_base_record_file, &check, &ignored) != 0) {
        return rv;
    }
    vxc_file_pair_close(&pair);
    if (vxc_log_base_decode(vxc_slice(bytes, sizeof bytes), &now, NULL) != 0 ||
        now.first_segment <= segment) {
        return rv;
    }
    return vxc_error_set(err, VXC_EBUSY,
                         "%s: the running node compacted its Raft log while it was being read; "
                         "retry, or stop the node first",
                         log->path);
}

[[nodiscard]] static int classify_read_failure(const struct vxc_log *log, int rv,
                                               struct vxc_error *err)
{
    return rv == 0 ? 0 : detect_concurrent_compaction(log, log->record.first_segment, rv, err);
}

/* ---- opening and closing ---- */

static uint64_t effective_segment_size(uint64_t option, uint64_t default_size)
{
    return vxc_max_u64(vxc_disk_round_up_to_block(option == 0 ? default_size : option),
                       2 * VXC_LOG_BLOCK_SIZE);
}

static struct vxc_log *log_create(const char *path, const struct vxc_log_options *options)
{
    struct vxc_log *log = vxc_calloc(1, sizeof *log);

    if (log == NULL) {
        return NULL;
    }
    log->dir_fd = -1;
    log->base_pair.fd[0] = log->base_pair.fd[1] = -1;
    log->reader.fd = -1;
    log->read_only = options->read_only;
    log->may_omit_trailing = options->may_omit_trailing || !options->read_only;
    log->segment_size_max = effective_segment_size(options->segment_size, VXC_LOG_SEGMENT_SIZE);
    log->segment_size_first =
        vxc_min_u64(effective_segment_size(options->first_segment_size, log->segment_size_max),
                    log->segment_size_max);
    log->segment_size = log->recycled_size_min = log->segment_size_first;
    log->unit_capacity = LOG_UNIT_CAPACITY_MIN;
    log->unit_target = LOG_UNIT_SIZE_TARGET;
    if (log->unit_target > log->segment_size_max / LOG_UNITS_PER_SEGMENT_MIN) {
        log->unit_target = (size_t)(log->segment_size_max / LOG_UNITS_PER_SEGMENT_MIN);
    }
    log->path = vxc_strdup(path);
    if (log->path == NULL || pthread_mutex_init(&log->base_mutex, NULL) != 0) {
        vxc_free(log->path);
        vxc_free(log);
        return NULL;
    }
    return log;
}

static void log_free(struct vxc_log *log)
{
    log_background_read_deinit(log);
    vxc_segment_worker_free(log->segment_worker);
    if (log->device != NULL) {
        log->device->free(log->device);
    }
    log_segment_deinit(log);
    log_spare_deinit(log);
    log_unit_deinit(log);
    log_read_deinit(log);
    vxc_log_index_deinit(&log->index);
    vxc_file_pair_close(&log->base_pair);
    if (log->dir_fd >= 0) {
        (void)close(log->dir_fd); /* read-only */
    }
    (void)pthread_mutex_destroy(&log->base_mutex);
    vxc_free(log->configuration);
    vxc_free(log->compaction.configuration);
    vxc_free(log->path);
    vxc_free(log);
}

/* Prepares a recovered log for writing. */
[[nodiscard]] static int prepare_for_writing(struct vxc_log *log, struct vxc_error *err)
{
    const struct log_segment *current = log_segment_current(log);
    int rv = 0;

    log_growth_init_from_segments(log);
    if (current != NULL && log->record.head_segment < current->number) {
        struct vxc_log_base_record record = log->record;

        record.head_segment = current->number; /* a crash interrupted the segment's activation */
        rv = log_base_store_at_open(log, record, err);
    }
    if (current == NULL) { /* without a segment, the log needs a spare now */
        rv = log_spare_prepare_now(log, err);
    }
    if (rv == 0) {
        log->segment_worker = vxc_segment_worker_create(log->device->event_fd);
        if (log->segment_worker == NULL) {
            return vxc_error_set(err, VXC_ENOMEM, "%s: cannot start a thread for the Raft log",
                                 log->path);
        }
        log_segment_maintain(log);
    }
    return rv;
}

[[nodiscard]] static int try_open_log(const char *path, const struct vxc_log_options *options,
                                      struct vxc_log_device *device, struct vxc_log **out,
                                      struct vxc_error *err)
{
    struct vxc_log *log = log_create(path, options);
    int rv;

    if (log == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "%s: out of memory", path);
    }
    rv = vxc_disk_open_directory(path, !log->read_only, &log->dir_fd);
    if (rv != 0) {
        (void)vxc_error_set(err, rv, "%s: %s", path, strerror(errno));
        goto free_log;
    }
    rv = base_open(log, options, err);
    if (rv == 0 && !log->read_only && device == NULL) {
        rv = vxc_log_device_create(options->io, &log->device, err);
    } else if (rv == 0 && !log->read_only) {
        log->device = device;
    }
    if (rv == 0) {
        rv = classify_read_failure(log, log_recover(log, err), err);
    }
    if (rv == 0) { /* a segment that was recycled during the scan looks like the end of the log */
        rv = detect_concurrent_compaction(log, log->next_segment - (log->segment_count > 0 ? 1 : 0),
                                          0, err);
    }
    if (rv == 0 && !log->read_only) {
        rv = prepare_for_writing(log, err);
    }
    if (rv != 0) {
        goto free_log;
    }
    *out = log;
    return 0;

free_log:
    if (device != NULL) {
        log->device = NULL; /* the caller keeps ownership */
    }
    log_free(log);
    return rv;
}

int vxc_log_open_on_device(const char *path, const struct vxc_log_options *options,
                           struct vxc_log_device *device, struct vxc_log **log,
                           struct vxc_error *err)
{
    struct vxc_error own;
    int rv;

    err = err == NULL ? &own : err;
    rv = try_open_log(path, options, device, log, err);
    /* A running node may rewrite the base record or rename segments while they are listed. */
    for (int i = 1; i < READ_ONLY_ATTEMPTS && options->read_only && rv != 0 && rv != VXC_ENOTFOUND;
         i++) {
        rv = try_open_log(path, options, device, log, err);
    }
    return rv;
}

int vxc_log_open(const char *path, const struct vxc_log_options *options, struct vxc_log **log,
                 struct vxc_error *err)
{
    return vxc_log_open_on_device(path, options, NULL, log, err);
}

void vxc_log_close(struct vxc_log *log)
{
    if (log == NULL) {
        return;
    }
    if (!log->read_only) {
        vxc_log_sync(log);
        log_write_durability_marker(log);
        vxc_log_sync(log);
        log_await_io(log);
    }
    log_free(log);
}

/* ---- inspection ---- */

uint64_t vxc_log_first_index(const struct vxc_log *log)
{
    return log->first_index;
}

uint64_t vxc_log_last_index(const struct vxc_log *log)
{
    return log->last_index;
}

uint64_t vxc_log_durable_index(const struct vxc_log *log)
{
    return log->durable_index;
}

const struct vxc_log_base *vxc_log_base(const struct vxc_log *log)
{
    return &log->base;
}

int vxc_log_fd(const struct vxc_log *log)
{
    return log->device == NULL ? -1 : log->device->event_fd;
}

static const struct vxc_log_term_run *find_run(const struct vxc_log *log, uint64_t index)
{
    return index < log->first_index || index > log->last_index
               ? NULL
               : vxc_log_index_find_term_run(&log->index, index);
}

uint64_t vxc_log_term(const struct vxc_log *log, uint64_t index)
{
    const struct vxc_log_term_run *run = find_run(log, index);

    if (run != NULL) {
        return run->term;
    }
    if (index == log->base.index) {
        return log->base.term;
    }
    return log->read_only && index + 1 == log->first_index ? log->preceding_term : 0;
}

uint16_t vxc_log_type(const struct vxc_log *log, uint64_t index)
{
    const struct vxc_log_term_run *run = find_run(log, index);

    return run == NULL ? 0 : run->type;
}

int vxc_log_get(struct vxc_log *log, uint64_t index, struct vxc_log_entry *entry,
                struct vxc_error *err)
{
    const struct log_unit *unit;

    if (index < log->first_index || index > log->last_index) {
        return vxc_error_set(err, VXC_ENOTFOUND,
                             "%s: entry %" PRIu64
                             " is not in the Raft log, which contains entries %" PRIu64
                             " to %" PRIu64,
                             log->path, index, log->first_index, log->last_index);
    }
    unit = log_unit_find(log, index);
    if (unit == NULL) {
        return classify_read_failure(log, log_read_entry(log, index, entry, err), err);
    }
    *entry = (struct vxc_log_entry){
        index, vxc_log_term(log, index), vxc_log_type(log, index),
        vxc_log_record_payload(unit->data + unit->offsets[index - unit->first_index])};
    return 0;
}

void vxc_log_release_payloads(struct vxc_log *log, uint64_t index)
{
    if (index > log->released_index) {
        log->released_index = index < log->last_index ? index : log->last_index;
        log_unit_free_released(log);
    }
}

bool vxc_log_base_was_repaired(const struct vxc_log *log)
{
    return log->base_pair.repaired;
}

const char *vxc_log_corruption_below_base(const struct vxc_log *log)
{
    return log->trailing_corruption.code != 0 ? log->trailing_corruption.text : NULL;
}

uint64_t vxc_log_memory_bytes(const struct vxc_log *log)
{
    return log->stats.bytes_in_memory;
}

void vxc_log_stats(const struct vxc_log *log, struct vxc_log_stats *stats)
{
    *stats = log->stats;
    stats->flush_us_recent = log_recent_flush_us(log, vxc_clock_now_us());
    stats->segments = log->segment_count;
    stats->segment_size = log->segment_size_max;
    for (size_t i = 0; i < log->segment_count; i++) {
        stats->bytes_on_disk += log->segments[i]->size;
        stats->segments_trailing += i > 0 && log->segments[i]->first_index <= log->base.index + 1;
    }
    if (log->spare.state == SPARE_READY) {
        stats->bytes_on_disk += log->spare.size;
    } else if (log->spare.state == SPARE_PREPARING && !log->spare_failed) {
        /* Include the spare that is being allocated, unless enlarging it has just failed and will
         * probably fail again. */
        stats->bytes_on_disk +=
            log->growth_retry_us == 0 ? log->prepare.size : log->prepare.size_before;
    }
    stats->io = log->device == NULL ? "none" : log->device->name;
    stats->no_space = log_segment_is_out_of_space(log);
    stats->shortage = stats->no_space ? log->shortage : 0;
}

static uint64_t absolute_offset(const struct vxc_log *log, const struct vxc_log_location *location)
{
    return log->segments[location->segment - log->segments[0]->number]->start + location->offset;
}

uint64_t vxc_log_bytes_after(const struct vxc_log *log, uint64_t index)
{
    const struct vxc_log_index *ix = &log->index;
    const struct vxc_log_location *from = vxc_log_index_find_location(ix, index);

    if (ix->location_count == 0) {
        return 0;
    }
    return absolute_offset(log, &ix->locations[ix->location_count - 1]) -
           absolute_offset(log, from != NULL ? from : &ix->locations[0]);
}

uint64_t vxc_log_entry_bytes_after(const struct vxc_log *log, uint64_t index)
{
    uint64_t bytes = 0;

    for (size_t i = log->segment_count; i > 0 && log->segments[i - 1]->first_index > index; i--) {
        bytes += log->segments[i - 1]->entry_bytes;
    }
    return bytes;
}

/* ---- resetting the base ---- */

int log_check_new_base(const struct vxc_log *log, const struct vxc_log_base *base,
                       struct vxc_error *err)
{
    if (log->read_only) {
        return vxc_error_set(err, VXC_EREADONLY, "%s: opened read-only", log->path);
    }
    if (base->configuration.size > VXC_LOG_CONFIGURATION_MAX) {
        return vxc_error_set(err, VXC_ETOOBIG,
                             "%s: the Raft configuration has %zu bytes; the limit is %u", log->path,
                             base->configuration.size, VXC_LOG_CONFIGURATION_MAX);
    }
    return 0;
}

int vxc_log_reset(struct vxc_log *log, const struct vxc_log_base *base, struct vxc_error *err)
{
    struct vxc_log_base_record record;
    int rv = log_check_new_base(log, base, err);

    if (rv != 0) {
        return rv;
    }
    vxc_check(!vxc_log_is_compacting(log));
    log_unit_discard_unissued(log);
    log_await_io(log);
    (void)pthread_mutex_lock(&log->base_mutex);
    /* Storing this base record removes all existing segments from the log at once, without needing
     * a new one. After a crash, the next open deletes their files. */
    record = log->record;
    record.first_segment = log->next_segment;
    record.head_segment = log->next_segment - 1;
    record.start_sequence = log->next_sequence;
    record.durable_sequence = log->next_sequence - 1;
    rv = base_replace(log, base, record);
    (void)pthread_mutex_unlock(&log->base_mutex);
    if (rv != 0) {
        return log_base_error(log, rv, err);
    }
    while (log->units_end > log->units_begin) {
        log_unit_pop(log);
    }
    log->units_begin = log->units_durable = log->units_issued = log->units_flushed = log->units_end;
    log_read_reset(log);
    log_segment_drop(log, log->segment_count);
    vxc_log_index_deinit(&log->index);
    log->first_index = base->index + 1;
    log->last_index = log->durable_index = log->released_index = log->issued_index = base->index;
    log->last_term = base->term;
    log->last_chain = 0;
    log->durable_sequence = log->next_sequence - 1;
    log->recorded_durable_sequence = log->content_sequence = 0;
    log_segment_maintain(log);
    return 0;
}
