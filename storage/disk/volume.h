/* Classifies the file system of a data directory, and decides whether a node may use it.
 *
 * The state is memory-mapped and uses file locks. A network file system guarantees neither, and its
 * flushes are only as reliable as the server. Directories that a virtual machine or container
 * shares with its host often have the same problems, but may be the only choice, so they are
 * allowed with a warning.
 */
#ifndef VXC_STORAGE_DISK_VOLUME_H
#define VXC_STORAGE_DISK_VOLUME_H

#include "base/error.h"

#include <stddef.h>

enum vxc_volume {
    VXC_VOLUME_LOCAL,    /* a local disk, memory, or an unknown type */
    VXC_VOLUME_DOUBTFUL, /* allowed with a warning */
    VXC_VOLUME_REMOTE,   /* a network file system; unsuitable for the state */
};

enum { VXC_VOLUME_TYPE_SIZE = 64 }; /* bytes of a type name, including the NUL */

/* Classifies a file system by its type in /proc/self/mountinfo, such as "ext4" or "fuse.sshfs". */
enum vxc_volume vxc_volume_classify(const char *type);

/* Classifies the file system of `fd`. `type` receives its name, or "" if unknown. */
enum vxc_volume vxc_volume_of(int fd, char type[VXC_VOLUME_TYPE_SIZE]);

/* Returns VXC_EUNSUPPORTED, with a remedy, if the file system is unsuitable for a new data
 * directory. */
[[nodiscard]] int vxc_volume_check(int fd, const char *path, struct vxc_error *err);

#endif
