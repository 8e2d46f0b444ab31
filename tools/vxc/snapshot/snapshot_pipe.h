/* A stream that takes a snapshot: an inherited descriptor, a FIFO or a device. Whoever reads it may
 * be slow, as an upload is, so the connection to the node goes on meanwhile; or gone, which is
 * told.
 *
 *     open → (put …, wait) until all was put and nothing is left → end */
#ifndef VXC_TOOLS_SNAPSHOT_SNAPSHOT_PIPE_H
#define VXC_TOOLS_SNAPSHOT_SNAPSHOT_PIPE_H

#include "tools/vxc/cli.h"

#include "storage/image/image.h"

#include <openssl/evp.h>

enum { VXC_SNAPSHOT_HASHED_NOT = VXC_IMAGE_SHA256_SIZE + 4 }; /* bytes at the end of an image */

struct vxc_snapshot_pipe {
    const char *name; /* for messages; NULL = the destination is a file, not a stream */
    int fd;
    bool owns_fd;
    bool is_fifo;
    struct vxc_buffer waiting; /* bytes that were put … */
    size_t taken;              /* … and so many of them written */
    uint64_t written;          /* of all */
    size_t step;               /* that surely does not block */
    EVP_MD_CTX *sha;           /* of all but the last bytes: */
    uint8_t last[VXC_SNAPSHOT_HASHED_NOT];
    size_t last_size;
};

/* Opens `path` if it is a stream; "-" is standard output. Opening a FIFO waits for its reader.
 * Returns 0, or an exit status after a message: a terminal is refused. Close it in any case. */
int vxc_snapshot_pipe_open(struct vxc_cli *cli, const char *path, struct vxc_snapshot_pipe *pipe);
/* Takes the next bytes of the image. VXC_ENOMEM. */
int vxc_snapshot_pipe_put(struct vxc_snapshot_pipe *pipe, const void *bytes, size_t size,
                          struct vxc_error *err);
/* Bytes that are not written yet. */
size_t vxc_snapshot_pipe_left(const struct vxc_snapshot_pipe *pipe);
/* Waits until some can be written, and writes them, or until the client (NULL: there is none) has
 * handled something; at most so long. VXC_ECLOSED: nobody reads any more; VXC_ENOSPC, VXC_EIO. */
int vxc_snapshot_pipe_wait(struct vxc_snapshot_pipe *pipe, struct vxc_client *client,
                           int timeout_ms, struct vxc_error *err);
/* Call when all is written. Flushes a file, waits until the reader has emptied a pipe, and compares
 * what was written with the node's SHA-256. VXC_ECORRUPT, VXC_ECLOSED, VXC_ECANCELED, VXC_EIO,
 * VXC_ENOSPC. */
int vxc_snapshot_pipe_end(struct vxc_snapshot_pipe *pipe,
                          const uint8_t sha256[VXC_IMAGE_SHA256_SIZE],
                          const struct vxc_image_progress *progress, struct vxc_error *err);
/* Puts, writes and ends the whole image that this file has. VXC_ECANCELED, VXC_ENOMEM, and as
 * above. */
int vxc_snapshot_pipe_copy(struct vxc_snapshot_pipe *pipe, int fd,
                           const struct vxc_image_info *info,
                           const struct vxc_image_progress *progress, struct vxc_error *err);
void vxc_snapshot_pipe_close(struct vxc_snapshot_pipe *pipe);

#endif
