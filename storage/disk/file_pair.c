#include "storage/disk/file_pair.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/planted.h"
#include "storage/disk/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct loaded_copy {
    uint8_t *bytes;    /* NULL when the file is missing */
    int rv;            /* 0 = valid; VXC_ENOTFOUND = missing; otherwise the validation error */
    uint64_t sequence; /* set if the copy is valid */
    struct vxc_error err;
};

[[nodiscard]] static int init_names(struct vxc_file_pair *pair, const char *name)
{
    for (int i = 0; i < 2; i++) {
        int length = snprintf(pair->name[i], sizeof pair->name[i], "%s-%c", name, 'a' + i);
        if (length >= (int)sizeof pair->name[i]) {
            return VXC_EINVAL;
        }
        pair->fd[i] = -1;
    }
    return 0;
}

/* Reads and validates copy i. Returns only I/O and memory errors; sets copy->rv to the verdict. */
[[nodiscard]] static int load_copy(struct vxc_file_pair *pair, int i, int directory, bool read_only,
                                   vxc_file_pair_validate_cb validate, void *data,
                                   struct loaded_copy *copy, struct vxc_error *err)
{
    struct stat st;
    int rv;

    pair->fd[i] = openat(directory, pair->name[i], (read_only ? O_RDONLY : O_RDWR) | O_CLOEXEC);
    if (pair->fd[i] < 0) {
        copy->rv = VXC_ENOTFOUND;
        return errno == ENOENT ? 0
                               : vxc_error_set(err, vxc_error_from_errno(errno), "%s: open: %s",
                                               pair->name[i], strerror(errno));
    }
    if (fstat(pair->fd[i], &st) != 0) {
        return vxc_error_set(err, VXC_EIO, "%s: %s", pair->name[i], strerror(errno));
    }
    if (st.st_size != (off_t)pair->size) {
        copy->rv = vxc_error_set(&copy->err, VXC_ECORRUPT,
                                 "%s: offset %lld: unexpected end of file, expected %zu bytes",
                                 pair->name[i], (long long)st.st_size, pair->size);
        return 0;
    }
    copy->bytes = vxc_malloc(pair->size);
    if (copy->bytes == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "%s: out of memory", pair->name[i]);
    }
    rv = vxc_disk_read(pair->fd[i], 0, copy->bytes, pair->size);
    if (rv != 0) {
        return vxc_error_set(err, VXC_EIO, "%s: read: %s", pair->name[i], strerror(errno));
    }
    copy->rv = validate(data, copy->bytes, pair->size, &copy->sequence, &copy->err);
    if (copy->rv != 0) {
        (void)vxc_error_prefix(&copy->err, "%s", pair->name[i]);
    }
    return 0;
}

/* Returns the index of the newest valid copy, or an error. */
[[nodiscard]] static int choose_copy(const struct loaded_copy copies[2], struct vxc_error *err)
{
    for (int i = 0; i < 2; i++) {
        /* A copy with a newer format or a foreign owner is not corrupt and must not be
         * overwritten. */
        if (copies[i].rv != 0 && copies[i].rv != VXC_ENOTFOUND && copies[i].rv != VXC_ECORRUPT) {
            *err = copies[i].err;
            return copies[i].rv;
        }
    }
    if (copies[0].rv == 0 && copies[1].rv == 0) {
        return copies[0].sequence >= copies[1].sequence ? 0 : 1;
    }
    if (copies[0].rv == 0 || copies[1].rv == 0) {
        return copies[0].rv == 0 ? 0 : 1;
    }
    if (copies[0].rv == VXC_ENOTFOUND && copies[1].rv == VXC_ENOTFOUND) {
        return VXC_ENOTFOUND;
    }
    *err = copies[0].rv == VXC_ECORRUPT ? copies[0].err : copies[1].err;
    return vxc_error_prefix(err, "neither copy is valid");
}

static void temporary_name(const struct vxc_file_pair *pair, int i,
                           char part[VXC_FILE_PAIR_NAME_MAX + 8])
{
    (void)snprintf(part, VXC_FILE_PAIR_NAME_MAX + 8, "%s.part", pair->name[i]);
}

[[nodiscard]] static int temporary_file_error(const struct vxc_file_pair *pair, int i,
                                              const char *step, int rv, struct vxc_error *err)
{
    return vxc_error_set(err, rv, "%s.part: %s: %s", pair->name[i], step, strerror(errno));
}

/* Writes a copy under a temporary name, so that the final name never refers to a partial file.
 * Starts writeback immediately, so that the flushes of two copies overlap. */
[[nodiscard]] static int write_temporary_copy(struct vxc_file_pair *pair, int i, int directory,
                                              const void *bytes, struct vxc_error *err)
{
    char part[VXC_FILE_PAIR_NAME_MAX + 8];
    int rv;

    temporary_name(pair, i, part);
    pair->fd[i] = openat(directory, part, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (pair->fd[i] < 0) {
        return temporary_file_error(pair, i, "create", vxc_error_from_errno(errno), err);
    }
    rv = vxc_disk_write(pair->fd[i], 0, bytes, pair->size);
    if (rv != 0) {
        return temporary_file_error(pair, i, "write", rv, err);
    }
    vxc_disk_start_writeback(pair->fd[i], 0, pair->size);
    return 0;
}

/* Flushes the temporary file and renames it to its final name. */
[[nodiscard]] static int publish_copy(struct vxc_file_pair *pair, int i, int directory,
                                      struct vxc_error *err)
{
    char part[VXC_FILE_PAIR_NAME_MAX + 8];

    temporary_name(pair, i, part);
    if (fsync(pair->fd[i]) != 0) {
        return temporary_file_error(pair, i, "fsync", vxc_error_from_errno(errno), err);
    }
    if (renameat(directory, part, directory, pair->name[i]) != 0) {
        return temporary_file_error(pair, i, "rename", vxc_error_from_errno(errno), err);
    }
    return 0;
}

/* Exits, because the file's content on disk is unknown. The pair does not store its directory, so
 * the path for the message comes from /proc. */
[[noreturn]] static void fatal_io_error(const struct vxc_file_pair *pair, int i, const char *what)
{
    const int errnum = errno;
    char link[32];
    char path[PATH_MAX];
    ssize_t size;

    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", pair->fd[i]);
    size = readlink(link, path, sizeof path - 1);
    path[size < 0 ? 0 : size] = '\0';
    vxc_fatal("%s: %s failed: %s", size > 0 ? path : pair->name[i], what, strerror(errnum));
}

/* Returns VXC_ENOSPC, with errno set, if a copy-on-write file system (btrfs after a snapshot, ZFS)
 * has no space. Other failures are fatal. */
[[nodiscard]] static int overwrite_copy(struct vxc_file_pair *pair, int i, const void *bytes,
                                        const char **step)
{
    *step = "write";
    if (vxc_disk_write(pair->fd[i], 0, bytes, pair->size) == 0) {
        *step = "flush";
        if (VXC_PLANTED(vote_not_flushed) || fdatasync(pair->fd[i]) == 0) {
            return 0;
        }
    }
    if (vxc_error_from_errno(errno) != VXC_ENOSPC) {
        fatal_io_error(pair, i, *step);
    }
    return VXC_ENOSPC;
}

/* A copy whose write ran out of space may be torn, so the next store begins with it, while the
 * other one is intact. */
[[nodiscard]] static int overwrite_both(struct vxc_file_pair *pair, const void *bytes)
{
    const int first = pair->torn;
    const char *step;
    int rv = overwrite_copy(pair, first, bytes, &step);

    if (rv == 0) {
        pair->torn = 1 - first;
        rv = overwrite_copy(pair, pair->torn, bytes, &step);
    }
    return rv;
}

[[nodiscard]] static int sync_directory(const struct vxc_file_pair *pair, int directory,
                                        struct vxc_error *err)
{
    const int rv = vxc_disk_sync_directory(directory);

    return rv == 0 ? 0
                   : vxc_error_set(err, rv, "fsync the directory of %s and %s: %s", pair->name[0],
                                   pair->name[1], strerror(errno));
}

/* Rewrites the other copy from the chosen one and flushes both, because the bytes that were read
 * may not be durable yet. */
[[nodiscard]] static int repair_other_copy(struct vxc_file_pair *pair, int directory,
                                           const struct loaded_copy copies[2], int chosen,
                                           struct vxc_error *err)
{
    int other = 1 - chosen;
    int rv;

    /* The chosen copy may be the only intact one, so it is flushed but not rewritten. */
    if (fdatasync(pair->fd[chosen]) != 0) {
        fatal_io_error(pair, chosen, "flush");
    }
    if (pair->fd[other] >= 0 && copies[other].bytes != NULL) { /* size is correct */
        const char *step;

        rv = overwrite_copy(pair, other, copies[chosen].bytes, &step);
        return rv == 0
                   ? 0
                   : vxc_error_set(err, rv, "%s: %s: %s", pair->name[other], step, strerror(errno));
    }
    if (pair->fd[other] >= 0) {
        (void)close(pair->fd[other]); /* wrong size: replace the file */
    }
    rv = write_temporary_copy(pair, other, directory, copies[chosen].bytes, err);
    if (rv == 0) {
        rv = publish_copy(pair, other, directory, err);
    }
    return rv != 0 ? rv : sync_directory(pair, directory, err);
}

int vxc_file_pair_open(struct vxc_file_pair *pair, int directory, const char *name, void *bytes,
                       size_t size, bool read_only, vxc_file_pair_validate_cb validate, void *data,
                       struct vxc_error *err)
{
    struct loaded_copy copies[2] = {{.rv = VXC_ENOTFOUND}, {.rv = VXC_ENOTFOUND}};
    int chosen = -1;
    int rv = init_names(pair, name);

    pair->size = size;
    for (int i = 0; i < 2 && rv == 0; i++) {
        rv = load_copy(pair, i, directory, read_only, validate, data, &copies[i], err);
    }
    if (rv == 0) {
        chosen = choose_copy(copies, err);
        rv = chosen < 0 ? chosen : 0;
    }
    if (rv == 0 && !read_only) {
        rv = repair_other_copy(pair, directory, copies, chosen, err);
        pair->repaired = copies[1 - chosen].rv == VXC_ECORRUPT;
    }
    if (rv == 0) {
        memcpy(bytes, copies[chosen].bytes, size);
    } else {
        vxc_file_pair_close(pair);
    }
    vxc_free(copies[0].bytes);
    vxc_free(copies[1].bytes);
    return rv;
}

int vxc_file_pair_create(struct vxc_file_pair *pair, int directory, const char *name,
                         const void *bytes, size_t size, struct vxc_error *err)
{
    int rv = init_names(pair, name);

    pair->size = size;
    for (int i = 0; i < 2 && rv == 0; i++) {
        rv = write_temporary_copy(pair, i, directory, bytes, err);
    }
    for (int i = 0; i < 2 && rv == 0; i++) {
        rv = publish_copy(pair, i, directory, err);
    }
    if (rv == 0) {
        rv = sync_directory(pair, directory, err);
    }
    if (rv != 0) {
        vxc_file_pair_close(pair);
    }
    return rv;
}

int vxc_file_pair_store(struct vxc_file_pair *pair, const void *bytes)
{
    vxc_check(pair->fd[0] >= 0);
    vxc_check(pair->fd[1] >= 0);
    return overwrite_both(pair, bytes);
}

void vxc_file_pair_close(struct vxc_file_pair *pair)
{
    for (int i = 0; i < 2; i++) {
        if (pair->fd[i] >= 0) {
            (void)close(pair->fd[i]); /* every store was flushed */
            pair->fd[i] = -1;
        }
    }
}
