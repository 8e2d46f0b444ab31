/* Ownership of files that root creates for a node that runs under another account. */
#ifndef VXC_STORAGE_SNAPSHOT_OWNER_H
#define VXC_STORAGE_SNAPSHOT_OWNER_H

#include "base/error.h"

#include <sys/types.h>

/* Gives the directory `path` and the files of root in it and in its subdirectories to this user
 * and group. Symbolic links, files with several names and what the file system keeps in the root
 * of a volume are skipped. VXC_EREADONLY, VXC_EIO, VXC_ENOMEM, VXC_ENOSPC (quota). */
int vxc_owner_set(const char *path, uid_t user, gid_t group, struct vxc_error *err);

/* The same with the owner of the directory itself. Does nothing unless this process is root and
 * the directory belongs to another user. */
int vxc_owner_inherit(const char *path, struct vxc_error *err);

#endif
