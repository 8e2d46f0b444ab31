#include "storage/disk/disk.h"

#include "base/error.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/system/fork.h"
#include "base/system/memory_limit.h"
#include "base/timing/duty_cycle.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

/* File systems that are missing from linux/magic.h. */
constexpr int ZFS_SUPER_MAGIC = 0x2fc12fc1;
#define BCACHEFS_SUPER_MAGIC 0xca451a4e

enum {
    STAT_BLOCK_SIZE = 512, /* bytes per unit of st_blocks */
    ZERO_CHUNK_SIZE = 1024 * 1024,
    TRICKLE_SIZE = 256 * 1024,  /* bytes; at most 1 ms of disk time, but enough to keep it busy */
    WRITE_OUT_STEPS_MAX = 8192, /* each costs two system calls, even if it has nothing to write */
    TEMPORARY_DIRTY_BYTES = 8 * VXC_MIB, /* writing this much at once delays the log only briefly */
    TRUNCATE_STEP_BYTES = 8 * VXC_MIB,   /* per truncation; discarded in a few milliseconds */
    DROP_BYTES = 4 * VXC_MIB,            /* aligned, because the kernel drops only whole folios */
};

int vxc_disk_open_direct(int directory, const char *name, int flags, int *fd)
{
    int got = vxc_fork_safe_open(directory, name, flags | O_DIRECT);

    if (got < 0 && errno == EINVAL) {
        got = vxc_fork_safe_open(directory, name, flags); /* e.g. an old tmpfs: no O_DIRECT */
    }
    if (got < 0) {
        return vxc_error_from_errno(errno);
    }
    *fd = got;
    return 0;
}

int vxc_disk_read(int fd, uint64_t offset, void *data, size_t size)
{
    uint8_t *to = data;

    while (size > 0) {
        ssize_t got = pread(fd, to, size, (off_t)offset);
        if (got < 0 && errno == EINTR) {
            continue;
        }
        if (got < 0) {
            return vxc_error_from_errno(errno);
        }
        if (got == 0) {
            errno = ENODATA; /* the file ends too early */
            return VXC_EIO;
        }
        to += got;
        offset += (uint64_t)got;
        size -= (size_t)got;
    }
    return 0;
}

int vxc_disk_write(int fd, uint64_t offset, const void *data, size_t size)
{
    const uint8_t *from = data;

    while (size > 0) {
        ssize_t written = pwrite(fd, from, size, (off_t)offset);
        if (written < 0 && errno == EINTR) {
            continue;
        }
        if (written < 0) {
            return vxc_error_from_errno(errno);
        }
        from += written;
        offset += (uint64_t)written;
        size -= (size_t)written;
    }
    return 0;
}

void vxc_disk_start_writeback(int fd, uint64_t offset, size_t size)
{
    (void)sync_file_range(fd, (off_t)offset, (off_t)size, SYNC_FILE_RANGE_WRITE);
}

/* Converts the result of sync_file_range(). Lack of support is no error: the final flush then
 * writes everything. */
[[nodiscard]] static int check_sync_range_result(int rc)
{
    return rc == 0 || errno == ENOSYS || errno == EINVAL || errno == ESPIPE
               ? 0
               : vxc_error_from_errno(errno);
}

struct vxc_disk_writeback_progress vxc_disk_writeback_for_temp_file(void)
{
    return (struct vxc_disk_writeback_progress){TEMPORARY_DIRTY_BYTES, TEMPORARY_DIRTY_BYTES};
}

int vxc_disk_trickle_writeback(struct vxc_disk_writeback_progress *trickle, int fd, uint64_t size)
{
    const uint64_t previous_start = trickle->step_start;
    const uint64_t previous_end = trickle->step_end;
    int rv = 0;

    if (size < previous_end + TRICKLE_SIZE) {
        return 0;
    }
    if (previous_end > previous_start) { /* a size of 0 would mean all of the file */
        rv = check_sync_range_result(sync_file_range(fd, (off_t)previous_start,
                                                     (off_t)(previous_end - previous_start),
                                                     SYNC_FILE_RANGE_WAIT_BEFORE));
    }
    *trickle = (struct vxc_disk_writeback_progress){.step_start = previous_end, .step_end = size};
    return rv != 0
               ? rv
               : check_sync_range_result(sync_file_range(
                     fd, (off_t)previous_end, (off_t)(size - previous_end), SYNC_FILE_RANGE_WRITE));
}

int vxc_disk_write_back_file(int fd)
{
    struct vxc_disk_writeback_progress trickle = {0};
    struct stat status;
    uint64_t size, step;
    int rv = 0;

    if (fstat(fd, &status) != 0) {
        return vxc_error_from_errno(errno);
    }
    size = (uint64_t)status.st_size;
    step = vxc_max_u64(TRICKLE_SIZE, vxc_disk_round_up_to_block(size / WRITE_OUT_STEPS_MAX));
    for (uint64_t at = 0; rv == 0 && at < size;) {
        at = vxc_min_u64(size, at + step);
        rv = vxc_disk_trickle_writeback(&trickle, fd, at);
    }
    return rv;
}

int vxc_disk_write_back_range(int fd, uint64_t offset, uint64_t size)
{
    return check_sync_range_result(sync_file_range(
        fd, (off_t)offset, (off_t)size, SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER));
}

void vxc_disk_drop_cache_behind(int fd, uint64_t before, uint64_t after)
{
    for (uint64_t step = before / DROP_BYTES; step < after / DROP_BYTES; step++) {
        const uint64_t cached_steps = vxc_memory_limit_get().bytes / 16 / DROP_BYTES;

        if (step >= cached_steps) { /* advice only */
            (void)posix_fadvise(fd, (off_t)((step - cached_steps) * DROP_BYTES), DROP_BYTES,
                                POSIX_FADV_DONTNEED);
        }
    }
}

static uint64_t monotonic_ns(void)
{
    struct timespec time;

    (void)clock_gettime(CLOCK_MONOTONIC, &time); /* cannot fail for this clock */
    return (uint64_t)time.tv_sec * 1000000000 + (uint64_t)time.tv_nsec;
}

void vxc_disk_close_gradually(int fd, const atomic_bool *is_throttled)
{
    static const struct vxc_duty_cycle cycle = {.pause_ratio = VXC_DISK_RELEASE_PAUSE_FACTOR,
                                                .pause_max = VXC_DISK_RELEASE_PAUSE_NS_MAX};
    struct stat status;
    off_t size = fstat(fd, &status) == 0 && status.st_nlink == 0 ? status.st_size : 0;

    for (; size > TRUNCATE_STEP_BYTES; size -= TRUNCATE_STEP_BYTES) {
        const uint64_t start_ns = monotonic_ns();

        if (ftruncate(fd, size - TRUNCATE_STEP_BYTES) != 0) {
            break;
        }
        if (is_throttled != NULL && atomic_load(is_throttled)) {
            const uint64_t ns = vxc_duty_cycle_pause(&cycle, monotonic_ns() - start_ns);

            (void)nanosleep(&(struct timespec){.tv_nsec = (long)ns}, NULL); /* may be shorter */
        }
    }
    (void)close(fd); /* frees the remaining blocks */
}

int vxc_disk_allocate(int fd, uint64_t size, bool *reserved)
{
    int rv;

    do {
        rv = fallocate(fd, 0, 0, (off_t)size);
    } while (rv != 0 && errno == EINTR);
    if (rv == 0) {
        *reserved = true;
        return 0;
    }
    if (errno != EOPNOTSUPP && errno != ENOSYS) {
        return vxc_error_from_errno(errno);
    }
    if (ftruncate(fd, (off_t)size) != 0) {
        return vxc_error_from_errno(errno);
    }
    *reserved = false;
    return 0;
}

int vxc_disk_truncate_to_zero(int fd)
{
    struct stat status;

    if (fstat(fd, &status) != 0 || (status.st_size > 0 && ftruncate(fd, 0) != 0)) {
        return vxc_error_from_errno(errno);
    }
    return 0;
}

int vxc_disk_zero(int fd, uint64_t from, uint64_t to)
{
    size_t chunk = to - from < ZERO_CHUNK_SIZE ? (size_t)(to - from) : ZERO_CHUNK_SIZE;
    void *zeros;
    int rv = 0;

    if (from >= to) {
        return 0;
    }
    zeros = vxc_disk_buffer_alloc(chunk);
    if (zeros == NULL) {
        return VXC_ENOMEM;
    }
    memset(zeros, 0, chunk);
    while (rv == 0 && from < to) {
        size_t size = to - from < chunk ? (size_t)(to - from) : chunk;
        rv = vxc_disk_write(fd, from, zeros, size);
        from += size;
    }
    vxc_disk_buffer_free(zeros);
    return rv;
}

uint64_t vxc_disk_next_data(int fd, uint64_t from, uint64_t size)
{
    off_t at;

    if (from >= size) {
        return size;
    }
    at = lseek(fd, (off_t)from, SEEK_DATA);
    if (at < 0) {
        /* ENXIO means that only a hole is left. After any other error, assume data. */
        return errno == ENXIO ? size : from;
    }
    return (uint64_t)at < size ? (uint64_t)at : size;
}

bool vxc_disk_is_fully_allocated(int fd, uint64_t size)
{
    struct stat st;

    return fstat(fd, &st) == 0 && (uint64_t)st.st_blocks * STAT_BLOCK_SIZE >= size;
}

uint64_t vxc_disk_next_hole(int fd, uint64_t from, uint64_t size)
{
    off_t at;

    if (from >= size) {
        return size;
    }
    at = lseek(fd, (off_t)from, SEEK_HOLE);
    if (at >= 0 && (uint64_t)at < size) {
        return (uint64_t)at;
    }
    /* File systems without SEEK_HOLE (NFS before 4.2, 9p, many FUSE ones) report no holes in any
     * file. */
    return vxc_disk_is_fully_allocated(fd, size) ? size : from;
}

bool vxc_disk_is_zero(const void *data, size_t size)
{
    const uint8_t *bytes = data;

    /* Comparing each byte with its neighbor gives memcmp's speed without a buffer of zeros. */
    return size == 0 || (bytes[0] == 0 && memcmp(bytes, bytes + 1, size - 1) == 0);
}

void *vxc_disk_buffer_alloc(size_t size)
{
    return vxc_aligned_malloc(VXC_LOG_BLOCK_SIZE, (size_t)vxc_disk_round_up_to_block(size));
}

void vxc_disk_buffer_free(void *memory)
{
    vxc_aligned_free(memory);
}

uint64_t vxc_disk_round_up_to_block(uint64_t size)
{
    return (size + VXC_LOG_BLOCK_SIZE - 1) / VXC_LOG_BLOCK_SIZE * VXC_LOG_BLOCK_SIZE;
}

void vxc_disk_disable_cow(int directory)
{
    struct statfs fs;
    int flags;

    if (fstatfs(directory, &fs) == 0 &&
        (fs.f_type == BTRFS_SUPER_MAGIC || fs.f_type == OVERLAYFS_SUPER_MAGIC) &&
        ioctl(directory, FS_IOC_GETFLAGS, &flags) == 0 && (flags & FS_NOCOW_FL) == 0) {
        flags |= FS_NOCOW_FL;
        (void)ioctl(directory, FS_IOC_SETFLAGS, &flags); /* best effort */
    }
}

bool vxc_disk_may_copy_on_write(const char *path)
{
    struct statfs fs;

    if (statfs(path, &fs) != 0) {
        return false;
    }
    switch ((uint32_t)fs.f_type) {
    case BTRFS_SUPER_MAGIC:
    case XFS_SUPER_MAGIC:
    case ZFS_SUPER_MAGIC:
    case BCACHEFS_SUPER_MAGIC:
    case OVERLAYFS_SUPER_MAGIC: /* in a container; the underlying file system may be one of these */
        return true;
    default:
        return false;
    }
}

int vxc_disk_sync_directory(int directory)
{
    /* Some file systems neither support (EINVAL) nor need fsync of a directory. */
    if (fsync(directory) != 0 && errno != EINVAL) {
        return vxc_error_from_errno(errno);
    }
    return 0;
}

/* Flushes the parent, which holds the entry of a new directory. */
[[nodiscard]] static int sync_parent(const char *path)
{
    char parent[PATH_MAX];
    int fd;
    int rv;

    if (snprintf(parent, sizeof parent, "%s/..", path) >= (int)sizeof parent) {
        errno = ENAMETOOLONG;
        return VXC_EINVAL;
    }
    fd = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return vxc_error_from_errno(errno);
    }
    rv = vxc_disk_sync_directory(fd);
    (void)close(fd); /* opened for reading: nothing can be lost */
    return rv;
}

int vxc_disk_open_directory(const char *path, bool create, int *directory)
{
    const bool created = create && mkdir(path, 0700) == 0;
    int rv = 0;
    int fd = -1;

    if (created) {
        rv = sync_parent(path);
    } else if (create && errno != EEXIST && errno != EROFS) {
        /* after EROFS the directory may still exist, so open() is tried below */
        return vxc_error_from_errno(errno);
    }
    if (rv == 0) {
        fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        rv = fd < 0 ? vxc_error_from_errno(errno) : 0;
    }
    if (rv == 0) {
        if (create) {
            vxc_disk_disable_cow(fd);
        }
        *directory = fd;
    } else if (created) {
        const int errnum = errno;

        (void)rmdir(path); /* best effort; the original error is returned */
        errno = errnum;
    }
    return rv;
}
