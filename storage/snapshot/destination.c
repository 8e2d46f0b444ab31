#include "storage/snapshot/destination.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

enum { LINKS_MAX = 40 }; /* symbolic links in a row; the kernel's limit */

[[nodiscard]] static int path_error(const char *path, struct vxc_error *err)
{
    const bool is_bad_name = errno == ELOOP || errno == ENAMETOOLONG || errno == ENOTDIR;

    return vxc_error_set(err, is_bad_name ? VXC_EINVAL : vxc_error_from_errno(errno), "%s: %s",
                         path, strerror(errno));
}

/* Classifies a link in /proc, which denotes an open file regardless of its target text. Returns
 * false for an ordinary link. */
static bool classify_proc_link(struct vxc_destination *d, const char *directory)
{
    char real[PATH_MAX], own[PATH_MAX];
    const char *slash = strrchr(d->path, '/');
    struct statfs fs;

    if (statfs(directory, &fs) != 0 || fs.f_type != PROC_SUPER_MAGIC) {
        return false;
    }
    d->kind = VXC_DESTINATION_STREAM;
    if (realpath(directory, real) != NULL && realpath("/proc/self/fd", own) != NULL &&
        strcmp(real, own) == 0) {
        d->kind = VXC_DESTINATION_DESCRIPTOR;
        d->fd = (int)strtol(slash != NULL ? slash + 1 : d->path, NULL, 10);
    }
    return true;
}

/* Resolves symbolic links in d->path. On failure, returns false with errno set. */
static bool follow_links(struct vxc_destination *d)
{
    for (int i = 0; i < LINKS_MAX; i++) {
        char copy[PATH_MAX], target[PATH_MAX];
        const ssize_t size = readlink(d->path, target, sizeof target - 1);
        const char *directory;

        if (size < 0 && errno != ENOENT) {
            return errno == EINVAL; /* not a link */
        }
        directory = dirname(memcpy(copy, d->path, sizeof copy));
        if (classify_proc_link(d, directory) || size < 0) {
            /* /proc/self/fd has no link for a closed descriptor, so check for /proc even if
             * readlink() failed */
            return true;
        }
        target[size] = '\0';
        if (snprintf(d->path, sizeof d->path, "%s%s%s", target[0] == '/' ? "" : directory,
                     target[0] == '/' ? "" : "/", target) >= PATH_MAX) {
            errno = ENAMETOOLONG;
            return false;
        }
    }
    errno = ELOOP;
    return false;
}

/* Before Linux 5.8 this is false, and the rename fails with EBUSY instead. */
static bool is_mount_point(const char *path)
{
    struct statx status;

    return statx(AT_FDCWD, path, 0, 0, &status) == 0 &&
           (status.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

int vxc_destination_resolve(const char *path, struct vxc_destination *d, struct vxc_error *err)
{
    struct stat status;
    const bool exists = stat(path, &status) == 0; /* this also enforces fs.protected_symlinks */

    *d = (struct vxc_destination){.kind = VXC_DESTINATION_FILE, .fd = -1};
    if (!exists && (errno != ENOENT || *path == '\0')) {
        return path_error(path, err);
    }
    (void)snprintf(d->path, sizeof d->path, "%s", path); /* stat() has checked its length */
    if (!follow_links(d)) {
        return path_error(path, err);
    }
    if (!exists || d->kind == VXC_DESTINATION_DESCRIPTOR) {
        return 0;
    }
    if (S_ISFIFO(status.st_mode) || S_ISCHR(status.st_mode)) {
        d->kind = VXC_DESTINATION_STREAM;
    } else if (!S_ISREG(status.st_mode)) {
        return vxc_error_set(err, VXC_EINVAL, "%s: is a %s; specify a file", path,
                             S_ISDIR(status.st_mode)   ? "directory"
                             : S_ISBLK(status.st_mode) ? "block device"
                                                       : "socket");
    } else if (d->kind == VXC_DESTINATION_FILE && is_mount_point(d->path)) {
        d->kind = VXC_DESTINATION_MOUNT;
    }
    return 0;
}
