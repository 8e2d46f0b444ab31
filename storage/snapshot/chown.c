/* The new owner may already be able to write to the directory, so every entry is opened without
 * following links, and is examined and changed through that descriptor.
 */
#include "storage/snapshot/chown.h"

#include "storage/snapshot/internal.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { DEPTH_MAX = 2 }; /* levels of directories that are read: DATA and DATA/state */

/* Returns 0 or an errno value. Closes `fd`, which may be an O_PATH descriptor. */
/* NOLINTNEXTLINE(misc-no-recursion): at most DEPTH_MAX deep */
[[nodiscard]] static int chown_tree(int fd, int depth, uid_t user, gid_t group)
{
    const struct dirent *entry;
    struct stat status;
    DIR *dir = NULL;
    int error = fstat(fd, &status) == 0 ? 0 : errno;
    const bool is_directory = error == 0 && S_ISDIR(status.st_mode);
    const bool is_file = error == 0 && S_ISREG(status.st_mode) && status.st_nlink == 1;

    if (is_directory && depth < DEPTH_MAX) {
        const int listing = openat(fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

        dir = listing < 0 ? NULL : fdopendir(listing);
        error = dir == NULL ? errno : 0;
        if (dir == NULL && listing >= 0) {
            (void)close(listing);
        }
    }
    while (dir != NULL && error == 0 && (entry = readdir(dir)) != NULL) {
        if (!vxc_snapshot_is_fs_metadata_entry(entry->d_name)) {
            const int child = openat(fd, entry->d_name, O_PATH | O_NOFOLLOW | O_CLOEXEC);

            error = child >= 0 ? chown_tree(child, depth + 1, user, group) : errno;
            error = error == ENOENT ? 0 : error; /* a running node removed it */
        }
    }
    if (dir != NULL) {
        (void)closedir(dir);
    }
    if (error == 0 && (is_directory || is_file) && (depth == 0 || status.st_uid == 0) &&
        (status.st_uid != user || status.st_gid != group) &&
        fchownat(fd, "", user, group, AT_EMPTY_PATH) != 0) {
        error = errno;
    }
    (void)close(fd);
    return error;
}

int vxc_chown_root_files(const char *path, uid_t user, gid_t group, struct vxc_error *err)
{
    const int fd = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    const int error = fd < 0 ? errno : chown_tree(fd, 0, user, group);

    return error == 0 ? 0
                      : vxc_error_set(err, vxc_error_from_errno(error),
                                      "%s: change the owner to %u:%u: %s", path, (unsigned)user,
                                      (unsigned)group, strerror(error));
}

int vxc_chown_files_to_directory_owner(const char *path, struct vxc_error *err)
{
    struct stat status;

    if (geteuid() != 0 || stat(path, &status) != 0 || status.st_uid == 0) {
        return 0;
    }
    return vxc_chown_root_files(path, status.st_uid, status.st_gid, err);
}
