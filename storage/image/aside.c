#include "storage/image/aside.h"

#include "base/fork.h"
#include "base/memory.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

static int failed(struct vxc_error *err, const char *doing, const char *path)
{
    /* A file size limit is to the user what a full disk is. */
    int code = errno == EFBIG ? VXC_ENOSPC : vxc_error_from_errno(errno);

    return vxc_error_set(err, code, "%s: %s: %s", path, doing, strerror(errno));
}

/* True when the descriptor is what the name means: another process may just have published it. */
static bool is_named(int fd, const char *path)
{
    struct stat mine;
    struct stat named;

    return fstat(fd, &mine) == 0 && stat(path, &named) == 0 && mine.st_ino == named.st_ino &&
           mine.st_dev == named.st_dev;
}

int vxc_aside_open(struct vxc_aside *a, const char *path, bool passing, struct vxc_error *err)
{
    struct stat status;

    *a = (struct vxc_aside){.path = path, .fd = -1, .passing = passing};
    a->part = vxc_format("%s" VXC_ASIDE_SUFFIX, path);
    if (a->part == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    if (stat(path, &status) == 0 && !S_ISREG(status.st_mode)) {
        return vxc_error_set(err, VXC_EINVAL, "%s: it is there, and not a regular file", path);
    }
    a->fd = vxc_fork_safe_open(AT_FDCWD, a->part, O_RDWR | O_CREAT);
    if (a->fd < 0) {
        return failed(err, "create", a->part);
    }
    if (flock(a->fd, LOCK_EX | LOCK_NB) != 0 || !is_named(a->fd, a->part)) {
        (void)close(a->fd); /* another's: not ours to empty or remove */
        a->fd = -1;
        return vxc_error_set(err, VXC_ELOCKED, "%s: another save is writing it", a->part);
    }
    a->named = true;
    return vxc_disk_empty(a->fd) == 0 ? 0 : failed(err, "empty", a->part);
}

int vxc_aside_write(struct vxc_aside *a, uint64_t end, const void *bytes, size_t size,
                    struct vxc_error *err)
{
    if (vxc_disk_write(a->fd, end, bytes, size) != 0) {
        return failed(err, "write", a->part);
    }
    if (!a->passing && vxc_disk_trickle(&a->trickle, a->fd, end + size) != 0) {
        return failed(err, "write out", a->part);
    }
    return 0;
}

int vxc_aside_flush(struct vxc_aside *a, struct vxc_error *err)
{
    return a->passing || fsync(a->fd) == 0 ? 0 : failed(err, "flush", a->part);
}

int vxc_aside_publish(struct vxc_aside *a, struct vxc_error *err)
{
    const char *slash = strrchr(a->path, '/');
    char *parent = slash == NULL      ? vxc_strdup(".")
                   : slash == a->path ? vxc_strdup("/")
                                      : vxc_strndup(a->path, (size_t)(slash - a->path));
    int folder = -1;
    int rv = 0;

    if (parent == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    if (vxc_disk_open_folder(parent, false, &folder) != 0) {
        rv = failed(err, "open", parent);
    } else if (rename(a->part, a->path) != 0) {
        rv = failed(err, "rename", a->part);
    } else {
        a->named = false;
        if (!a->passing && vxc_disk_sync_folder(folder) != 0) {
            rv = failed(err, "flush", parent);
        }
    }
    if (folder >= 0) {
        (void)close(folder); /* only read from */
    }
    vxc_free(parent);
    return rv;
}

void vxc_aside_close(struct vxc_aside *a)
{
    if (a->named) {
        (void)unlink(a->part); /* one that stays is overwritten by the next save */
    }
    if (a->fd >= 0) {
        (void)close(a->fd); /* flushed, or of no use */
    }
    vxc_free(a->part);
    *a = (struct vxc_aside){.fd = -1};
}
