/* Writes a file atomically. The data goes to a locked temporary file, PATH.part (the "part"), which
 * is flushed and renamed to PATH; then the directory is flushed. PATH is thus always complete, and
 * an older file stays intact until the rename. An earlier failure leaves nothing behind.
 *
 * For a user-specified destination, the part is unnamed until it is complete, so that even SIGKILL
 * leaves nothing behind.
 *
 * All functions may block on the disk. Error messages name the file. Errors: VXC_EIO, VXC_ENOMEM,
 * VXC_ENOSPC, VXC_EREADONLY, and those listed below.
 */
#ifndef VXC_STORAGE_SNAPSHOT_ATOMIC_FILE_H
#define VXC_STORAGE_SNAPSHOT_ATOMIC_FILE_H

#include "base/error.h"
#include "storage/disk/disk.h"

#include <stddef.h>
#include <stdint.h>

/* Appended to a file's name until it is complete. */
#define VXC_ATOMIC_FILE_SUFFIX ".part"

struct vxc_atomic_file {
    const char *path; /* borrowed */
    char *target;     /* PATH with symbolic links resolved; owned */
    char *part;       /* TARGET.part; owned */
    int fd;           /* the temporary file, open for reading and writing; -1 = closed */
    bool named;       /* `part` exists by name, and we must remove it */
    bool in_place;    /* the temporary file is in $TMPDIR, and is copied over the target */
    uint64_t size;
    struct vxc_disk_writeback_progress trickle;
};

/* Creates and locks the temporary file, truncating a stale one. Call vxc_atomic_file_close() even
 * after a failure. VXC_EINVAL: PATH exists and is not a regular file; VXC_ELOCKED: another process
 * is writing it. */
[[nodiscard]] int vxc_atomic_file_open(struct vxc_atomic_file *file, const char *path,
                                       struct vxc_error *err);
/* Like vxc_atomic_file_open(), for a user-specified path (destination.h). A symbolic link is kept
 * and its target replaced. A bind-mounted file is overwritten on publishing, which is not atomic.
 * Read the temporary file through `fd`, not by name. VXC_EINVAL: the path is a stream or not a
 * file. */
[[nodiscard]] int vxc_atomic_file_open_destination(struct vxc_atomic_file *file, const char *path,
                                                   struct vxc_error *err);
/* Appends to the temporary file, with write-back in small steps. */
[[nodiscard]] int vxc_atomic_file_write(struct vxc_atomic_file *file, const void *bytes,
                                        size_t size, struct vxc_error *err);
/* Makes everything written so far durable. */
[[nodiscard]] int vxc_atomic_file_flush(struct vxc_atomic_file *file, struct vxc_error *err);
/* Renames the temporary file to its final name. After a failure the name may exist without being
 * durable. */
[[nodiscard]] int vxc_atomic_file_publish(struct vxc_atomic_file *file, struct vxc_error *err);
/* Closes the temporary file, and removes it if it was not published. */
void vxc_atomic_file_close(struct vxc_atomic_file *file);

#endif
