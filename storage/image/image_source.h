/* What goes into an image: LMDB's compact copy of a state as a stream of bytes, and what is true of
 * just that state.
 *
 * Nothing of the copy is ever in a file (storage/state/compact_copy.h). It is of whatever the last
 * commit is when it begins. So the store's gate is closed while the last commit is described and
 * until the first bytes of the copy are there: a commit that is due waits for those few
 * milliseconds.
 *
 * Memory: two buffers of 1 MiB in LMDB, and a pipe of 1 MiB. The copy's read transaction pins pages
 * until it ends. Not thread-safe; may be used on any thread beside the store's own commits.
 */
#ifndef VXC_STORAGE_IMAGE_IMAGE_SOURCE_H
#define VXC_STORAGE_IMAGE_IMAGE_SOURCE_H

#include "storage/image/image.h"
#include "storage/state/compact_copy.h"

struct vxc_image_source {
    struct vxc_store *store; /* borrowed */
    uint64_t size;           /* bytes that the copy will have, about: for progress */
    struct vxc_compact_copy copy;
};

/* Puts index, term, counts … of the last commit into *info, all but cluster, node and time, and
 * begins to copy it. Tells progress (VXC_IMAGE_BEGINNING) before. VXC_ECORRUPT, VXC_ECANCELED, and
 * what LMDB says. On success, read and end `copy`. */
int vxc_image_source_open(struct vxc_image_source *source, struct vxc_store *store,
                          const struct vxc_image_progress *progress, struct vxc_image_info *info,
                          struct vxc_error *err);

#endif
