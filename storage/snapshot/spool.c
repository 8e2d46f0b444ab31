#include "storage/snapshot/spool.h"

#include "base/limits.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "storage/disk/cache_advice.h"
#include "storage/disk/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    RING_BYTES = VXC_SNAPSHOT_BUFFER_BYTES,
    READ_AHEAD_BYTES = 4 * 1024 * 1024, /* so that the event loop does not wait for the disk */
};

struct vxc_spool {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    /* Under the lock: */
    uint64_t begin, end;
    uint64_t file_offset; /* stream offset of the file's first byte; UINT64_MAX = none yet */
    int fd;
    bool is_closed;

    char *path; /* the file's name before it was unlinked, for messages */
    struct vxc_disk_writeback_progress trickle; /* writer only */
    uint64_t advised; /* reader only: file offset where the read-ahead ends */
    uint8_t ring[RING_BYTES];
};

struct vxc_spool *vxc_spool_create(uint64_t offset)
{
    /* not zeroed, so a small snapshot touches few pages */
    struct vxc_spool *s = vxc_malloc(sizeof *s);

    if (s != NULL) {
        memset(s, 0, offsetof(struct vxc_spool, ring));
        (void)pthread_mutex_init(&s->lock, NULL); /* neither fails with default attributes */
        (void)pthread_cond_init(&s->changed, NULL);
        s->begin = s->end = offset;
        s->file_offset = UINT64_MAX;
        s->fd = -1;
        s->trickle = vxc_disk_writeback_for_temp_file();
    }
    return s;
}

void vxc_spool_free(struct vxc_spool *s, const atomic_bool *is_throttled)
{
    if (s == NULL) {
        return;
    }
    if (s->fd >= 0) {
        vxc_disk_close_gradually(s->fd, is_throttled);
    }
    (void)pthread_cond_destroy(&s->changed);
    (void)pthread_mutex_destroy(&s->lock);
    vxc_free(s->path);
    vxc_free(s);
}

static void lock(struct vxc_spool *s)
{
    (void)pthread_mutex_lock(&s->lock);
}

static void unlock(struct vxc_spool *s)
{
    (void)pthread_mutex_unlock(&s->lock);
}

static void signal_and_unlock(struct vxc_spool *s)
{
    (void)pthread_cond_broadcast(&s->changed);
    unlock(s);
}

[[nodiscard]] static int io_error(const char *path, const char *action, struct vxc_error *err)
{
    return vxc_error_set(err, errno == EFBIG ? VXC_ENOSPC : vxc_error_from_errno(errno),
                         "%s: %s: %s", path, action, strerror(errno));
}

struct vxc_spool_range vxc_spool_range(struct vxc_spool *s)
{
    struct vxc_spool_range range;

    lock(s);
    range = (struct vxc_spool_range){.begin = s->begin,
                                     .end = s->end,
                                     .spilled_bytes = s->end - vxc_min_u64(s->end, s->file_offset),
                                     .is_spilling = s->fd >= 0,
                                     .is_closed = s->is_closed};
    unlock(s);
    return range;
}

int vxc_spool_spill_to_file(struct vxc_spool *s, const char *directory, struct vxc_error *err)
{
    int fd;

    vxc_free(s->path);
    s->path = vxc_format("%s/image", directory);
    if (s->path == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    if (mkdir(directory, 0700) != 0 && errno != EEXIST) {
        return io_error(directory, "create", err);
    }
    fd = open(s->path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) {
        return io_error(s->path, "create", err);
    }
    (void)unlink(s->path); /* if this fails, the next start removes it */
    lock(s);
    s->fd = fd;
    signal_and_unlock(s);
    return 0;
}

void vxc_spool_close(struct vxc_spool *s)
{
    lock(s);
    s->is_closed = true;
    signal_and_unlock(s);
}

/* ---- the writer ---- */

[[nodiscard]] static int write_file(struct vxc_spool *s, const void *bytes, size_t size,
                                    struct vxc_error *err)
{
    const uint64_t at = s->end - s->file_offset;

    if (vxc_disk_write(s->fd, at, bytes, size) != 0 ||
        vxc_disk_trickle_writeback(&s->trickle, s->fd, at + size) != 0) {
        return io_error(s->path, "write", err);
    }
    vxc_disk_drop_cache_behind(s->fd, at, at + size);
    return 0;
}

/* Waits for space, and returns how many of `size` bytes can be written at once; 0 if closed. */
static size_t wait_for_write_space(struct vxc_spool *s, size_t size)
{
    lock(s);
    while (!s->is_closed && s->fd < 0 && s->end - s->begin == RING_BYTES) {
        (void)pthread_cond_wait(&s->changed, &s->lock);
    }
    if (s->is_closed) {
        size = 0;
    } else if (s->fd >= 0) {
        s->file_offset = vxc_min_u64(s->file_offset, s->end);
    } else {
        size = (size_t)vxc_min_u64(size, RING_BYTES -
                                             vxc_max_u64(s->end - s->begin, s->end % RING_BYTES));
    }
    unlock(s);
    return size;
}

int vxc_spool_put(struct vxc_spool *s, const void *bytes, size_t size, struct vxc_error *err)
{
    for (const uint8_t *from = bytes; size > 0;) {
        const size_t part = wait_for_write_space(s, size);
        int rv = part == 0 ? vxc_error_set(err, VXC_ECANCELED, "canceled") : 0;

        if (rv == 0 && s->file_offset == UINT64_MAX) {
            memcpy(s->ring + s->end % RING_BYTES, from, part);
        } else if (rv == 0) {
            rv = write_file(s, from, part, err);
        }
        if (rv != 0) {
            return rv;
        }
        lock(s);
        s->end += part;
        signal_and_unlock(s);
        from += part;
        size -= part;
    }
    return 0;
}

/* ---- the reader ---- */

uint64_t vxc_spool_wait_for_offset(struct vxc_spool *s, uint64_t end)
{
    lock(s);
    while (!s->is_closed && s->end < end) {
        (void)pthread_cond_wait(&s->changed, &s->lock);
    }
    end = s->end;
    unlock(s);
    return end;
}

/* Reads spilled bytes with read-ahead, since a large file does not stay in the page cache. */
[[nodiscard]] static int read_file(struct vxc_spool *s, uint64_t at, void *out, size_t size,
                                   uint64_t file_bytes, struct vxc_error *err)
{
    const uint64_t ahead = vxc_min_u64(at + size + READ_AHEAD_BYTES, file_bytes);

    if (vxc_disk_read(s->fd, at, out, size) != 0) {
        return vxc_error_set(err, VXC_EIO, "%s: read: %s", s->path, strerror(errno));
    }
    if (s->advised < at + size || s->advised > ahead) {
        s->advised = at + size;
    }
    if (ahead >= s->advised + VXC_CACHE_ADVICE_BYTES_MAX) {
        vxc_cache_advice_will_need(s->fd, s->advised, ahead - s->advised);
        s->advised = ahead;
    }
    vxc_disk_drop_cache_behind(s->fd, at, at + size);
    return 0;
}

int vxc_spool_get(struct vxc_spool *s, uint64_t offset, void *out, size_t size,
                  struct vxc_error *err)
{
    const struct vxc_spool_range range = vxc_spool_range(s);
    const uint64_t ring_end = range.end - range.spilled_bytes;
    uint8_t *to = out;

    while (size > 0 && offset < ring_end) {
        const size_t part = (size_t)vxc_min_u64(
            size, vxc_min_u64(ring_end - offset, RING_BYTES - offset % RING_BYTES));

        memcpy(to, s->ring + offset % RING_BYTES, part);
        to += part;
        offset += part;
        size -= part;
    }
    return size == 0 ? 0 : read_file(s, offset - ring_end, to, size, range.spilled_bytes, err);
}

void vxc_spool_discard_before(struct vxc_spool *s, uint64_t offset)
{
    lock(s);
    s->begin = vxc_max_u64(s->begin, vxc_min_u64(offset, s->end));
    signal_and_unlock(s);
}
