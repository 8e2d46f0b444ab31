/* Classifies a user-specified output path. The kind of file decides how it can be written. */
#ifndef VXC_STORAGE_SNAPSHOT_DESTINATION_H
#define VXC_STORAGE_SNAPSHOT_DESTINATION_H

#include "base/error.h"

#include <limits.h>

enum vxc_destination_kind {
    VXC_DESTINATION_FILE,       /* absent or regular: can be replaced by a rename */
    VXC_DESTINATION_MOUNT,      /* a bind-mounted regular file: can only be overwritten */
    VXC_DESTINATION_STREAM,     /* a FIFO, a character device, or another process's descriptor */
    VXC_DESTINATION_DESCRIPTOR, /* of this process: /dev/stdout, /dev/fd/N */
};

struct vxc_destination {
    enum vxc_destination_kind kind;
    int fd;              /* DESCRIPTOR: its number */
    char path[PATH_MAX]; /* with symbolic links followed, dangling ones too */
};

/* Resolves and classifies `path`. VXC_EINVAL: a directory, block device or socket, or a loop of
 * links; VXC_EREADONLY, VXC_EIO. */
[[nodiscard]] int vxc_destination_resolve(const char *path, struct vxc_destination *destination,
                                          struct vxc_error *err);

#endif
