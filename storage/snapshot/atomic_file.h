/* A file that is written aside until it is whole: PATH.part, locked → flushed → renamed to PATH →
 * its folder flushed. So a file of the final name is always whole, and an older one stays as it was
 * for as long. Whatever fails before, nothing is left of the new one.
 *
 * For a destination that a user has named the part has no name until it is complete, so that even
 * SIGKILL leaves nothing behind.
 *
 * Everything here may wait for the disk. Messages name the file. Errors: VXC_EIO, VXC_ENOMEM,
 * VXC_ENOSPC, VXC_EREADONLY, and those that are named. */
#ifndef VXC_STORAGE_SNAPSHOT_ATOMIC_FILE_H
#define VXC_STORAGE_SNAPSHOT_ATOMIC_FILE_H

#include "base/error.h"
#include "storage/disk/disk.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Added to the name of a file until it is whole. */
#define VXC_ATOMIC_FILE_SUFFIX ".part"

struct vxc_atomic_file {
    const char *path; /* borrowed */
    char *target;     /* PATH with its links followed; owned */
    char *part;       /* TARGET.part; owned */
    int fd;           /* of the part, for reading too; -1 = it is not open */
    bool named;       /* the part has its name, which is ours to remove */
    bool in_place;    /* the part is in the temporary directory, and is copied over the target */
    uint64_t size;
    struct vxc_disk_trickle trickle;
};

/* Makes the part and locks it; one that was left there is emptied. Close it also after a failure.
 * VXC_EINVAL: PATH is there and no regular file; VXC_ELOCKED: another process writes the part. */
int vxc_atomic_file_open(struct vxc_atomic_file *aside, const char *path, struct vxc_error *err);
/* The same for any regular file (destination.h). A symbolic link stays, and its target is replaced.
 * A bind-mounted file is overwritten when the part is published, which is not atomic. Read the part
 * through `fd`, not by its name. VXC_EINVAL: a stream, or no file at all. */
int vxc_atomic_file_open_destination(struct vxc_atomic_file *aside, const char *path,
                                     struct vxc_error *err);
/* Appends to the part, and writes it out in small steps. */
int vxc_atomic_file_write(struct vxc_atomic_file *aside, const void *bytes, size_t size,
                          struct vxc_error *err);
/* All that was written is on the disk. */
int vxc_atomic_file_flush(struct vxc_atomic_file *aside, struct vxc_error *err);
/* Gives the file its name. After a failure that name may be there, but perhaps not after a power
 * cut. */
int vxc_atomic_file_publish(struct vxc_atomic_file *aside, struct vxc_error *err);
/* Removes what was not published. */
void vxc_atomic_file_close(struct vxc_atomic_file *aside);

#endif
