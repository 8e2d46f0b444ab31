/* Ownership of files that root creates for a node that runs under another account. */
#ifndef VXC_STORAGE_SNAPSHOT_CHOWN_H
#define VXC_STORAGE_SNAPSHOT_CHOWN_H

#include "base/error.h"

#include <sys/types.h>

/* Changes the owner of the directory `path`, and of root's files in it and in its subdirectories.
 * Skips symbolic links, files with several hard links, and volume entries such as lost+found.
 * VXC_EREADONLY, VXC_EIO, VXC_ENOMEM, VXC_ENOSPC (quota). */
[[nodiscard]] int vxc_chown_root_files(const char *path, uid_t user, gid_t group,
                                       struct vxc_error *err);

/* Calls vxc_chown_root_files() with the directory's own owner. Does nothing unless this process is
 * root and the directory belongs to another user. */
[[nodiscard]] int vxc_chown_files_to_directory_owner(const char *path, struct vxc_error *err);

#endif
