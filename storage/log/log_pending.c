#include "storage/log/log_pending.h"

#include "storage/disk/disk.h"
#include "storage/log/log_internal.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

enum {
    POLL_MS = 10,    /* poll interval; a blocking lock request could not be canceled */
    REPORT_MS = 200, /* a healthy disk completes a write sooner */
};

int vxc_log_open_for_device(int dir_fd, const char *name, int flags, int *fd)
{
    const struct flock shared = {.l_type = F_RDLCK, .l_whence = SEEK_SET};
    const int rv = vxc_disk_open_direct(dir_fd, name, O_RDWR | flags, fd);

    if (rv == 0) {
        /* LMDB needs record locks too, so a file system without them cannot hold a node. */
        (void)fcntl(*fd, F_OFD_SETLK, &shared);
    }
    return rv;
}

static bool is_locked(int fd)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};

    return fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

[[nodiscard]] static int await_writes_to_file(int dir_fd, const char *name, void *data,
                                              vxc_log_pending_cb *on_wait)
{
    const int fd = openat(dir_fd, name, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    int rv = 0;

    if (fd < 0) {
        return errno == ENOENT ? 0 : vxc_error_from_errno(errno);
    }
    for (uint64_t waited_ms = 0; is_locked(fd); waited_ms += POLL_MS) {
        if (!on_wait(data, name, waited_ms == REPORT_MS)) {
            rv = VXC_ECANCELED;
            break;
        }
        (void)poll(NULL, 0, POLL_MS);
    }
    (void)close(fd); /* read-only */
    return rv;
}

static bool is_segment(const char *name)
{
    uint64_t number, first_index;

    return strcmp(name, LOG_SPARE_NAME) == 0 || vxc_log_segment_parse(name, &number, &first_index);
}

[[nodiscard]] static int listing_failed(const char *path, struct vxc_error *err)
{
    return vxc_error_set(err, vxc_error_from_errno(errno), "%s: %s", path, strerror(errno));
}

int vxc_log_await_writes_of_dead_process(const char *path, struct vxc_error *err, void *data,
                                         vxc_log_pending_cb *on_wait)
{
    DIR *directory = opendir(path);
    int rv = 0;

    if (directory == NULL) {
        return errno == ENOENT || errno == ENOTDIR ? 0 : listing_failed(path, err);
    }
    while (rv == 0) {
        const struct dirent *entry;

        errno = 0;
        entry = readdir(directory);
        if (entry == NULL) {
            rv = errno == 0 ? 0 : listing_failed(path, err);
            break;
        }
        if (is_segment(entry->d_name)) {
            rv = await_writes_to_file(dirfd(directory), entry->d_name, data, on_wait);
        }
        if (rv == VXC_ECANCELED) {
            (void)vxc_error_set(
                err, rv, "%s/%s: interrupted while waiting for a write of an earlier process", path,
                entry->d_name);
        } else if (rv != 0) {
            (void)vxc_error_set(err, rv, "%s/%s: open: %s", path, entry->d_name, strerror(errno));
        }
    }
    (void)closedir(directory); /* read-only */
    return rv;
}
