/* The files that become segments: the spare, and the dropped segments that wait to replace it.
 *
 * The first write to a preallocated block also updates file system metadata, which makes its flush
 * slower. Dropped segments are therefore recycled with their old contents. Those cannot be mistaken
 * for new units, because every unit names its segment and a dropped number is never used again.
 * New files are not zero-filled, because that delays the log more than the metadata updates do.
 *
 * A dropped segment keeps its name until it is renamed to "spare", so the next open finds it
 * after a crash. A new file is created only if none is waiting, so recycling never raises the peak
 * size of the log, and two files keep it working while another program takes all free space.
 *
 * A file that is smaller than the wanted size is extended, or used as it is if that fails.
 *
 * A dropped segment is unlinked instead after VXC_LOG_RECYCLE_MS, if the waiting ones exceed
 * VXC_LOG_RECYCLE_BYTES_MAX or an eighth of the free disk space, or if a reader holds a shared
 * flock on it. Closing and recovery unlink all but one that can replace a missing or smaller spare.
 *
 * A torn write can leave a new unit header in front of old records, but the header names the CRC of
 * its last record, and the chain extends that check to all of them. A spare whose header is not
 * that of a dropped segment of this log is erased before use, because release 0.1.0 can leave units
 * of the next segment in it.
 */
#include "storage/log/log_internal.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "storage/disk/disk.h"
#include "storage/log/log_pending.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- preparation, on the segment worker ---- */

/* Whether the file was last used as a segment that this log has dropped. */
static bool is_dropped_segment_file(const struct spare_prepare_job *p, int fd, uint8_t *block)
{
    struct vxc_log_segment_header header;

    return vxc_disk_read(fd, 0, block, VXC_LOG_BLOCK_SIZE) == 0 &&
           vxc_log_segment_decode(vxc_slice(block, VXC_LOG_BLOCK_SIZE), &header, NULL) == 0 &&
           header.identity.log_id == p->log_id && header.number < p->first_segment;
}

/* Keeps the contents of a dropped segment and erases anything else: release 0.1.0 writes units
 * before the rename, so it can leave some with the next segment's number. */
[[nodiscard]] static int erase_unless_recycled(const struct spare_prepare_job *p,
                                               struct log_spare_segment *spare, uint64_t size)
{
    uint8_t *bytes = vxc_disk_buffer_alloc(LOG_READ_WINDOW);
    uint64_t at;
    int rv = 0;

    if (bytes == NULL) {
        return VXC_ENOMEM;
    }
    spare->recycled = is_dropped_segment_file(p, spare->fd, bytes);
    at = spare->recycled ? size : vxc_disk_next_data(spare->fd, 0, size);
    while (rv == 0 && at < size) {
        const size_t part = (size_t)vxc_min_u64(size - at, LOG_READ_WINDOW);

        rv = vxc_disk_read(spare->fd, at, bytes, part);
        if (rv == 0 && !vxc_disk_is_zero(bytes, part)) {
            rv = vxc_disk_zero(spare->fd, at, at + part);
        }
        at = vxc_disk_next_data(spare->fd, at + part, size);
    }
    vxc_disk_buffer_free(bytes);
    return rv;
}

/* Allocates the file's blocks up to `size`. The file is currently `kept` bytes long. */
[[nodiscard]] static int allocate(struct log_spare_segment *spare, uint64_t kept, uint64_t size)
{
    const uint64_t written = spare->recycled ? kept : 0;
    bool reserved = true;
    int rv = vxc_disk_allocate(spare->fd, size, &reserved);

    spare->size = size;
    if (written == size) {
        return 0; /* a full XFS refuses to allocate even blocks that the file already has */
    }
    if (rv == VXC_ENOSPC && kept == size && vxc_disk_is_fully_allocated(spare->fd, size)) {
        rv = 0; /* an unused spare also has all its blocks already */
    }
    if (rv == 0 && !reserved) { /* only writing reserves space on this file system */
        rv = vxc_disk_zero(spare->fd,
                           vxc_disk_next_hole(spare->fd, written, size) / VXC_LOG_BLOCK_SIZE *
                               VXC_LOG_BLOCK_SIZE,
                           size);
    }
    return rv == 0 && fsync(spare->fd) != 0 ? vxc_error_from_errno(errno) : rv;
}

[[nodiscard]] static int prepare_file(const struct spare_prepare_job *p,
                                      struct log_spare_segment *spare)
{
    struct stat st;
    uint64_t kept;
    uint64_t fallback;
    int rv;

    if (fstat(spare->fd, &st) != 0) {
        return vxc_error_from_errno(errno);
    }
    kept = (uint64_t)st.st_size;
    if (kept < p->size_min || kept > p->size_max || kept % VXC_LOG_BLOCK_SIZE != 0) {
        kept = 0;
    }
    rv = kept != 0 ? erase_unless_recycled(p, spare, kept) : vxc_disk_truncate_to_zero(spare->fd);
    if (rv != 0) {
        return rv;
    }
    rv = allocate(spare, kept, vxc_max_u64(kept, p->size));
    fallback = vxc_max_u64(kept, p->size_min);
    if (rv != VXC_ENOSPC || fallback >= p->size) {
        return rv;
    }
    return ftruncate(spare->fd, (off_t)kept) == 0 ? allocate(spare, kept, fallback)
                                                  : vxc_error_from_errno(errno);
}

/* Whether another process, such as `vxc dump`, is reading the segment. */
static bool has_reader(int dir_fd, const char *name)
{
    const int fd = openat(dir_fd, name, O_RDWR | O_CLOEXEC);
    bool locked;

    if (fd < 0) {
        return false;
    }
    locked = flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    (void)close(fd);
    return locked;
}

/* Renames a segment to "spare", or unlinks it if it is being read or the rename fails. */
[[nodiscard]] static int recycle(int dir_fd, const char *name)
{
    return !has_reader(dir_fd, name) && renameat(dir_fd, name, dir_fd, LOG_SPARE_NAME) == 0
               ? 0
               : unlinkat(dir_fd, name, 0);
}

static void run_prepare_job(struct vxc_log_job *job)
{
    struct spare_prepare_job *p = (struct spare_prepare_job *)job;
    struct log_spare_segment spare = {.state = SPARE_READY, .fd = -1};

    if (p->source != NULL) {
        (void)recycle(p->dir_fd, p->source->name); /* on failure, the next open removes it */
    }
    job->rv =
        vxc_log_open_for_device(p->dir_fd, LOG_SPARE_NAME, O_CREAT | p->open_flags, &spare.fd);
    if (job->rv == 0) {
        job->rv = prepare_file(p, &spare);
    }
    p->errnum = errno;
    if (job->rv == 0 && spare.size < p->size_needed) {
        (void)close(spare.fd); /* the file stays for the next attempt */
        job->rv = VXC_ENOSPC;
    } else if (job->rv == 0) {
        p->result = spare;
    } else if (spare.fd >= 0) {
        (void)close(spare.fd);
        (void)unlinkat(p->dir_fd, LOG_SPARE_NAME, 0); /* release the partly allocated space */
    }
}

/* ---- dropped segments ---- */

static void free_dropped_segment(struct vxc_log *log, struct log_segment *segment)
{
    log->stats.bytes_dropped -= segment->size;
    vxc_free(segment);
}

static void run_unlink_job(struct vxc_log_job *job)
{
    const struct log_segment *segment = log_segment_of_job(job);

    /* on failure, the next open removes it */
    (void)unlinkat(segment->log->dir_fd, segment->name, 0);
}

static void on_unlink_done(struct vxc_log_job *job)
{
    struct vxc_log *log = job->data;

    log->jobs--;
    log->retry_us = 0; /* there may be space now */
    free_dropped_segment(log, log_segment_of_job(job));
}

static void start_unlink_job(struct vxc_log *log, struct log_segment *segment)
{
    segment->job = (struct vxc_log_job){.run = run_unlink_job, .done = on_unlink_done};
    log_job_submit(log, &segment->job);
}

void log_spare_recycle_or_remove(struct vxc_log *log, struct log_segment *segment)
{
    if (segment->fd >= 0) {
        (void)close(segment->fd); /* its contents are obsolete */
    }
    log->stats.bytes_dropped += segment->size;
    if (segment->size < log->recycled_size_min || segment->size > log->segment_size_max ||
        !segment->active) {
        start_unlink_job(log, segment);
        return;
    }
    segment->dropped_ms = UINT64_MAX;
    segment->older = log->dropped;
    log->dropped = segment;
    log->retry_us = 0;
}

/* Whether the next preparation would use a dropped segment. */
static bool should_recycle_dropped_segment(const struct vxc_log *log)
{
    if (log->dropped == NULL || log->wanted_size > log->segment_size_max) {
        return false;
    }
    return log->spare.state != SPARE_READY || log->dropped->size > log->spare.size ||
           (log->dropped->size == log->spare.size && !log->spare.recycled);
}

uint64_t vxc_log_expire_dropped_segments(struct vxc_log *log, uint64_t bytes_max, uint64_t now_ms)
{
    const uint64_t count_max = bytes_max / log->segment_size + should_recycle_dropped_segment(log);
    struct log_segment **link = &log->dropped;
    uint64_t wait_ms = UINT64_MAX;

    for (uint64_t kept = 0; *link != NULL;) {
        struct log_segment *segment = *link;

        segment->dropped_ms = vxc_min_u64(segment->dropped_ms, now_ms);
        if (kept == count_max || now_ms - segment->dropped_ms >= VXC_LOG_RECYCLE_MS) {
            *link = segment->older;
            start_unlink_job(log, segment);
        } else {
            wait_ms = segment->dropped_ms + VXC_LOG_RECYCLE_MS - now_ms;
            link = &segment->older;
            kept++;
        }
    }
    return wait_ms;
}

/* ---- the spare ---- */

static void on_prepare_done(struct vxc_log_job *job)
{
    struct vxc_log *log = job->data;

    log->spare.state = SPARE_NONE;
    vxc_free(log->prepare.source);
    if (log_job_finish(log, job->rv, log->prepare.errnum, &log->spare_failed,
                       "preparing a segment")) {
        log->spare = log->prepare.result;
        log_growth_on_spare_ready(log);
    }
}

static void init_prepare_job(struct vxc_log *log)
{
    log->prepare =
        (struct spare_prepare_job){.job = {.run = run_prepare_job, .done = on_prepare_done},
                                   .dir_fd = log->dir_fd,
                                   .open_flags = log->device->open_flags,
                                   .size = vxc_max_u64(log->segment_size, log->wanted_size),
                                   .size_min = log->recycled_size_min,
                                   .size_max = vxc_max_u64(log->segment_size_max, log->wanted_size),
                                   .size_needed = log->wanted_size,
                                   .size_before = log->spare.size,
                                   .log_id = log->identity.log_id,
                                   .first_segment = log->next_segment - log->segment_count};
}

void log_spare_close(struct vxc_log *log)
{
    if (log->spare.state == SPARE_READY) {
        (void)close(log->spare.fd); /* nothing was written through it */
        log->spare.state = SPARE_NONE;
    }
}

void log_spare_maintain(struct vxc_log *log)
{
    const bool recycles = should_recycle_dropped_segment(log);
    const bool grows = log->spare.size < log->segment_size && log_growth_may_retry(log);

    if (log->spare.state == SPARE_PREPARING ||
        (log->spare.state == SPARE_READY && !recycles && !grows)) {
        return;
    }
    log_spare_close(log);
    init_prepare_job(log);
    if (recycles) {
        log->prepare.source = log->dropped;
        log->dropped = log->dropped->older;
        log->stats.bytes_dropped -= log->prepare.source->size;
        log->stats.recycled_total++;
    }
    log->spare.state = SPARE_PREPARING;
    log_job_submit(log, &log->prepare.job);
}

int log_spare_prepare_now(struct vxc_log *log, struct vxc_error *err)
{
    struct spare_prepare_job *p = &log->prepare;

    init_prepare_job(log);
    run_prepare_job(&p->job);
    if (p->job.rv != 0) {
        return vxc_error_set(err, p->job.rv,
                             "%s: cannot preallocate a Raft log segment of %llu bytes: %s",
                             log->path, (unsigned long long)p->size, strerror(p->errnum));
    }
    log->spare = p->result;
    log_growth_on_spare_ready(log);
    return 0;
}

static uint64_t file_size(int dir_fd, const char *name)
{
    struct stat st;

    return fstatat(dir_fd, name, &st, 0) == 0 ? (uint64_t)st.st_size : 0;
}

int log_spare_adopt_or_unlink_file(const struct vxc_log *log, const char *name)
{
    const uint64_t size = file_size(log->dir_fd, name);

    return size > file_size(log->dir_fd, LOG_SPARE_NAME) && size <= log->segment_size_max
               ? recycle(log->dir_fd, name)
               : unlinkat(log->dir_fd, name, 0);
}

void log_spare_deinit(struct vxc_log *log)
{
    log_spare_close(log);
    while (log->dropped != NULL) {
        struct log_segment *segment = log->dropped;

        log->dropped = segment->older;
        (void)log_spare_adopt_or_unlink_file(
            log, segment->name); /* on failure, the next open removes it */
        free_dropped_segment(log, segment);
    }
}
