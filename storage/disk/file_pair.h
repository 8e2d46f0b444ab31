/* A small fixed-size record stored in two files, NAME-a and NAME-b, at least one of which is always
 * intact. The vote and the Raft log's base record are stored this way.
 *
 * Storing writes and flushes one copy, then the other, in place. On most file systems that works on
 * a full disk. Opening takes the valid copy with the higher sequence and rewrites the other from
 * it, so both are then equal and durable. Files are created under a temporary name and renamed, so
 * an invalid copy is never an interrupted creation.
 *
 * A failed write or flush of an open pair is fatal, because its outcome is unknown. The exception
 * is VXC_ENOSPC, which open and store return if the file system lacks the space for an overwrite
 * (btrfs after a snapshot, ZFS). No function waits for space.
 */
#ifndef VXC_STORAGE_DISK_FILE_PAIR_H
#define VXC_STORAGE_DISK_FILE_PAIR_H

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

constexpr int VXC_FILE_PAIR_NAME_MAX = 32; /* bytes of a file name, including the NUL */

/* Validates one copy. Returns 0 and sets *sequence if it is valid. After VXC_ECORRUPT the other
 * copy is used. Any other error (VXC_EVERSION, VXC_EFOREIGN) fails the open. */
typedef int (*vxc_file_pair_validate_cb)(void *data, const void *bytes, size_t size,
                                         uint64_t *sequence, struct vxc_error *err);

struct vxc_file_pair {
    int fd[2];                            /* copies a and b; -1 if missing in a read-only pair */
    char name[2][VXC_FILE_PAIR_NAME_MAX]; /* "vote-a", "vote-b" */
    size_t size;                          /* bytes of each file */
    int torn;      /* index of the copy to write first; it may be torn after VXC_ENOSPC */
    bool repaired; /* open found one copy corrupt and rewrote it */
};

/* Opens NAME-a and NAME-b, each of `size` bytes, and reads the newest valid copy into `bytes`.
 * Unless `read_only`, both copies are equal and durable on return. Fails with VXC_ENOTFOUND if
 * neither exists, VXC_ECORRUPT (with file and offset), VXC_EIO, VXC_EREADONLY or the error of
 * `validate`. */
[[nodiscard]] int vxc_file_pair_open(struct vxc_file_pair *pair, int directory, const char *name,
                                     void *bytes, size_t size, bool read_only,
                                     vxc_file_pair_validate_cb validate, void *data,
                                     struct vxc_error *err);

/* Creates both files with these bytes; durable on return. VXC_ENOSPC, VXC_EREADONLY, VXC_EIO. */
[[nodiscard]] int vxc_file_pair_create(struct vxc_file_pair *pair, int directory, const char *name,
                                       const void *bytes, size_t size, struct vxc_error *err);

/* Overwrites both copies; durable on return. VXC_ENOSPC: the copies hold the old bytes or the new
 * ones, and the next open may find either. */
[[nodiscard]] int vxc_file_pair_store(struct vxc_file_pair *pair, const void *bytes);

void vxc_file_pair_close(struct vxc_file_pair *pair);

#endif
