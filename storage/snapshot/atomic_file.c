#include "storage/snapshot/atomic_file.h"

#include "base/memory.h"
#include "base/system/fork.h"
#include "storage/snapshot/destination.h"
#include "storage/snapshot/unnamed.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

enum { COPY_BYTES = 1024 * 1024 }; /* per write-back step */

[[nodiscard]] static int io_error(struct vxc_error *err, const char *action, const char *path)
{
    /* A file size limit is reported as a full disk. */
    int code = errno == EFBIG ? VXC_ENOSPC : vxc_error_from_errno(errno);

    return vxc_error_set(err, code, "%s: %s: %s", path, action, strerror(errno));
}

/* Whether `path` still refers to `fd`; another process may just have renamed it. */
static bool is_at_path(int fd, const char *path)
{
    struct stat mine;
    struct stat named;

    return fstat(fd, &mine) == 0 && stat(path, &named) == 0 && mine.st_ino == named.st_ino &&
           mine.st_dev == named.st_dev;
}

/* The name of the temporary file for error messages. */
static const char *display_name(const struct vxc_atomic_file *a)
{
    return a->named ? a->part : a->in_place ? vxc_temporary_directory() : a->path;
}

static const char *parent_of(const struct vxc_atomic_file *a, char copy[PATH_MAX])
{
    (void)snprintf(copy, PATH_MAX, "%s", a->target);
    return dirname(copy);
}

/* ---- opening ---- */

[[nodiscard]] static int set_target_and_temp_paths(struct vxc_atomic_file *a, const char *target,
                                                   struct vxc_error *err)
{
    a->target = vxc_strdup(target);
    a->part = vxc_format("%s" VXC_ATOMIC_FILE_SUFFIX, target);
    return a->target == NULL || a->part == NULL ? vxc_error_set(err, VXC_ENOMEM, "out of memory")
                                                : 0;
}

[[nodiscard]] static int locked_by_other_writer_error(const struct vxc_atomic_file *a,
                                                      struct vxc_error *err)
{
    return vxc_error_set(err, VXC_ELOCKED, "%s: another snapshot save is writing this file",
                         a->part);
}

[[nodiscard]] static int open_named_temp_file(struct vxc_atomic_file *a, struct vxc_error *err)
{
    a->fd = vxc_fork_safe_open(AT_FDCWD, a->part, O_RDWR | O_CREAT | O_NOFOLLOW);
    if (a->fd < 0) {
        return io_error(err, "create", a->part);
    }
    if (flock(a->fd, LOCK_EX | LOCK_NB) != 0 || !is_at_path(a->fd, a->part)) {
        (void)close(a->fd); /* another save owns it, so leave it intact */
        a->fd = -1;
        return locked_by_other_writer_error(a, err);
    }
    a->named = true;
    return vxc_disk_truncate_to_zero(a->fd) == 0 ? 0 : io_error(err, "empty", a->part);
}

int vxc_atomic_file_open(struct vxc_atomic_file *a, const char *path, struct vxc_error *err)
{
    struct stat status;

    *a = (struct vxc_atomic_file){.path = path, .fd = -1};
    if (stat(path, &status) == 0 && !S_ISREG(status.st_mode)) {
        return vxc_error_set(err, VXC_EINVAL, "%s: exists and is not a regular file", path);
    }
    return set_target_and_temp_paths(a, path, err) != 0 ? VXC_ENOMEM : open_named_temp_file(a, err);
}

/* Removes a leftover PATH.part, unless another save holds its lock. */
[[nodiscard]] static int remove_stale_temp_file(const struct vxc_atomic_file *a,
                                                struct vxc_error *err)
{
    const int fd = open(a->part, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    int rv;

    if (fd < 0) {
        return errno == ENOENT ? 0 : io_error(err, "open", a->part);
    }
    if (flock(fd, LOCK_EX | LOCK_NB) != 0 || !is_at_path(fd, a->part)) {
        rv = locked_by_other_writer_error(a, err);
    } else {
        rv = unlink(a->part) == 0 ? 0 : io_error(err, "remove", a->part);
    }
    (void)close(fd);
    return rv;
}

[[nodiscard]] static int open_in_temporary_directory(struct vxc_atomic_file *a,
                                                     struct vxc_error *err)
{
    a->in_place = true;
    a->fd = vxc_unnamed_file_open_in_tmpdir();
    return a->fd < 0 ? io_error(err, "create a temporary file", display_name(a)) : 0;
}

int vxc_atomic_file_open_destination(struct vxc_atomic_file *a, const char *path,
                                     struct vxc_error *err)
{
    struct vxc_destination destination;
    char parent[PATH_MAX];
    int rv = vxc_destination_resolve(path, &destination, err);

    *a = (struct vxc_atomic_file){.path = path, .fd = -1};
    rv = rv != 0 ? rv : set_target_and_temp_paths(a, destination.path, err);
    if (rv != 0) {
        return rv;
    }
    if (destination.kind == VXC_DESTINATION_MOUNT) {
        return eaccess(a->target, W_OK) != 0 ? io_error(err, "write", path)
                                             : open_in_temporary_directory(a, err);
    }
    if (destination.kind != VXC_DESTINATION_FILE) {
        return vxc_error_set(
            err, VXC_EINVAL,
            "%s: is a pipe, a device or an open file descriptor; specify a regular file", path);
    }
    a->fd = vxc_unnamed_file_open(parent_of(a, parent));
    if (a->fd < 0) {
        return errno == EOPNOTSUPP ? open_named_temp_file(a, err)
                                   : io_error(err, "create", a->target);
    }
    (void)vxc_close_on_fork(a->fd);
    /* keeps other writers away once it is linked as PATH.part */
    (void)flock(a->fd, LOCK_EX | LOCK_NB);
    return remove_stale_temp_file(a, err);
}

/* ---- writing ---- */

int vxc_atomic_file_write(struct vxc_atomic_file *a, const void *bytes, size_t size,
                          struct vxc_error *err)
{
    const uint64_t end = a->size;

    a->size += size;
    if (vxc_disk_write(a->fd, end, bytes, size) != 0) {
        return io_error(err, "write", display_name(a));
    }
    if (vxc_disk_trickle_writeback(&a->trickle, a->fd, end + size) != 0) {
        return io_error(err, "flush", display_name(a));
    }
    vxc_disk_drop_cache_behind(a->fd, end, end + size);
    return 0;
}

int vxc_atomic_file_flush(struct vxc_atomic_file *a, struct vxc_error *err)
{
    return fsync(a->fd) == 0 ? 0 : io_error(err, "flush", display_name(a));
}

/* ---- publishing ---- */

/* Copies `from` over `to`. Space is reserved first, so that a full disk leaves the old contents
 * intact. */
static bool overwrite(int from, int to)
{
    struct vxc_disk_writeback_progress trickle = {0};
    struct stat status;
    off_t at = 0;

    if (fstat(from, &status) != 0 || flock(to, LOCK_EX | LOCK_NB) != 0 ||
        (fallocate(to, FALLOC_FL_KEEP_SIZE, 0, status.st_size) != 0 && errno != EOPNOTSUPP)) {
        return false;
    }
    while (at < status.st_size) {
        errno = EIO; /* reported if the source ends early */
        if ((sendfile(to, from, &at, COPY_BYTES) <= 0 && errno != EINTR) ||
            vxc_disk_trickle_writeback(&trickle, to, (uint64_t)at) != 0) {
            return false;
        }
    }
    return ftruncate(to, at) == 0 && fsync(to) == 0;
}

[[nodiscard]] static int publish_in_place(struct vxc_atomic_file *a, struct vxc_error *err)
{
    const int fd = vxc_fork_safe_open(AT_FDCWD, a->target, O_WRONLY);
    int rv = fd >= 0 && overwrite(a->fd, fd) ? 0 : io_error(err, "overwrite", a->path);

    if (fd >= 0 && close(fd) != 0 && rv == 0) {
        rv = io_error(err, "overwrite", a->path);
    }
    return rv;
}

/* Links an unnamed file as PATH.part, because a link cannot replace the target directly. */
[[nodiscard]] static int link_temp_file(struct vxc_atomic_file *a, struct vxc_error *err)
{
    if (vxc_unnamed_file_link(a->fd, AT_FDCWD, a->part) != 0) {
        return errno == EEXIST ? locked_by_other_writer_error(a, err)
                               : io_error(err, "create", a->part);
    }
    a->named = true;
    return 0;
}

[[nodiscard]] static int rename_temp_file_to_target(struct vxc_atomic_file *a, int directory_fd,
                                                    const char *parent, struct vxc_error *err)
{
    if (rename(a->part, a->target) != 0) {
        return errno == EBUSY ? publish_in_place(a, err) : io_error(err, "rename", a->part);
    }
    a->named = false;
    if (vxc_disk_sync_directory(directory_fd) != 0) {
        return io_error(err, "flush", parent);
    }
    return vxc_atomic_file_flush(a, err); /* persists the link count of a formerly unnamed file */
}

int vxc_atomic_file_publish(struct vxc_atomic_file *a, struct vxc_error *err)
{
    char copy[PATH_MAX];
    const char *parent = parent_of(a, copy);
    int directory_fd;
    int rv;

    if (a->in_place) {
        return publish_in_place(a, err);
    }
    if (vxc_disk_open_directory(parent, false, &directory_fd) != 0) {
        return io_error(err, "open", parent);
    }
    rv = a->named ? 0 : link_temp_file(a, err);
    rv = rv != 0 ? rv : rename_temp_file_to_target(a, directory_fd, parent, err);
    (void)close(directory_fd);
    return rv;
}

void vxc_atomic_file_close(struct vxc_atomic_file *a)
{
    if (a->named) {
        (void)unlink(a->part); /* a leftover is overwritten by the next save */
    }
    if (a->fd >= 0) {
        (void)close(a->fd); /* already flushed, or discarded */
    }
    vxc_free(a->part);
    vxc_free(a->target);
    *a = (struct vxc_atomic_file){.fd = -1};
}
