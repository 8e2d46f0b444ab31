/* A temporary copy of a state that does not outlive the process.
 *
 *     open -> write data.mdb to `fd` -> verify -> open_store -> close the store -> close
 *
 * LMDB opens files by name, so the copy gets one for the duration of vxc_scratch_open_store(). On a
 * file system without unnamed files, it is named from the start.
 */
#ifndef VXC_STORAGE_SNAPSHOT_SCRATCH_H
#define VXC_STORAGE_SNAPSHOT_SCRATCH_H

#include "storage/state/store/store.h"

struct vxc_scratch_state_file {
    const char *parent;   /* borrowed */
    int fd;               /* -1 = no file */
    char directory[1024]; /* contains the file; "" while the file is unnamed */
};

/* Creates the file in `parent` (NULL = the temporary directory). Call vxc_scratch_close() even
 * after a failure. */
[[nodiscard]] int vxc_scratch_open(struct vxc_scratch_state_file *scratch, const char *parent,
                                   struct vxc_error *err);
/* Opens the file as a store, which must be read-only or synchronous. If vxc_scratch_close() was
 * called before, the store is new and empty. */
[[nodiscard]] int vxc_scratch_open_store(struct vxc_scratch_state_file *scratch,
                                         const struct vxc_store_options *options,
                                         struct vxc_store **store, struct vxc_error *err);
/* Discards the file; an open store remains usable. */
void vxc_scratch_close(struct vxc_scratch_state_file *scratch);

#endif
