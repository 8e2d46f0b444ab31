/* An image file that arrives in pieces, from its first byte on, and is checked while it does.
 *
 * Pieces are kept in memory until a part of the file is whole (the header, a chunk, the trailer);
 * its checksum, its number and its bounds are looked at, and only then its bytes go into the file.
 * So the file never holds a byte that nobody has vouched for, and whatever was cut or damaged is
 * forgotten and asked for again: vxc_image_arrival_next() says from where.
 *
 * Nothing here flushes the file or writes it back, which would block the caller.
 *
 * A file that a former life has begun can be gone on with: it is looked through again, part by
 * part, for a power failure may have left less of it than was written, and what does not check is
 * cut off. Of which image it is is noted beside it.
 *
 * Memory: one part and one piece. What a file claims of itself is bounded before it is believed;
 * the SHA-256 over all of it is checked where it is unpacked (vxc_image_extract). One thread at a
 * time.
 */
#ifndef VXC_STORAGE_IMAGE_IMAGE_ARRIVAL_H
#define VXC_STORAGE_IMAGE_IMAGE_ARRIVAL_H

#include "storage/image/image_format.h"

#include <stdbool.h>
#include <stdint.h>

enum { VXC_IMAGE_LOOK_SIZE = 2 * 1024 * 1024 }; /* bytes: a turn stays short */

struct vxc_image_arrival {
    int fd;                     /* owned; -1 = none */
    uint64_t file_bytes;        /* of the whole image, as announced */
    uint64_t good;              /* bytes of whole and checked parts, all in the file */
    struct vxc_image_info info; /* header fields once good > 0, all at the end */
    struct vxc_buffer waiting;  /* the bytes behind `good`, of a part that is not whole yet */
    bool ended;                 /* the trailer was there and nothing is behind it */
    bool again;                 /* what a former life has written is looked through */
};

/* Creates the file, replacing one that is there. VXC_ECORRUPT when an image cannot be so small. */
int vxc_image_arrival_begin(const char *path, uint64_t file_bytes,
                            struct vxc_image_arrival *arrival, struct vxc_error *err);

/* The offset at which the next piece has to begin. */
static inline uint64_t vxc_image_arrival_next(const struct vxc_image_arrival *arrival)
{
    return arrival->good + arrival->waiting.size;
}

/* Takes the piece that begins at vxc_image_arrival_next(). VXC_ECORRUPT, VXC_EVERSION: nothing
 * behind `good` is kept, and the bytes from there on have to come again. VXC_EIO, VXC_ENOSPC,
 * VXC_ENOMEM likewise. */
int vxc_image_arrival_take(struct vxc_image_arrival *arrival, struct vxc_slice piece,
                           struct vxc_error *err);

/* Opens a file that an earlier start has begun, to check what is there. VXC_ENOTFOUND,
 * VXC_ECORRUPT. */
int vxc_image_arrival_resume(const char *path, uint64_t file_bytes,
                             struct vxc_image_arrival *arrival, struct vxc_error *err);
/* Checks up to VXC_IMAGE_LOOK_SIZE more bytes of such a file, for as long as `again` is set. Then
 * `good` says how much of it counts. VXC_EIO, VXC_ENOMEM. */
int vxc_image_arrival_look(struct vxc_image_arrival *arrival, struct vxc_error *err);

/* Closes the file, which stays. A zeroed one whose fd is -1 is fine. */
void vxc_image_arrival_end(struct vxc_image_arrival *arrival);

/* Whose image a file is of; docs/reference/format.md. */
struct vxc_image_origin {
    uint64_t peer;  /* who has it */
    uint64_t image; /* by which name; no two images have the same */
    uint64_t file_bytes;
    uint64_t index; /* where it ends */
};

/* Writes the file, replacing one that is there. It is not flushed: a lost note costs one transfer.
 */
int vxc_image_origin_write(const char *path, const struct vxc_image_origin *origin,
                           struct vxc_error *err);
/* Does the file say exactly this? */
bool vxc_image_origin_is(const char *path, const struct vxc_image_origin *origin);

#endif
