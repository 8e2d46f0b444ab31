/* A stream that takes a snapshot: an inherited descriptor, a FIFO or a device. Its reader may be
 * slow, as an upload is, or exit early, which is an error. */
#ifndef VXC_TOOLS_VXC_SNAPSHOT_PIPE_H
#define VXC_TOOLS_VXC_SNAPSHOT_PIPE_H

#include "tools/vxc/cli.h"

#include "storage/snapshot/snapshot.h"

struct vxc_snapshot_pipe {
    const char *name; /* for messages; NULL = the destination is a file, not a stream */
    int fd;
    bool owns_fd;
    bool is_fifo;
    uint64_t written;
    size_t step; /* that surely does not block */
};

/* Opens `path` if it is a stream; "-" is standard output. Opening a FIFO waits for its reader.
 * Returns 0, or an exit status after a message: a terminal is refused. Close it in any case. */
int vxc_snapshot_pipe_open(struct vxc_cli *cli, const char *path, struct vxc_snapshot_pipe *pipe);
/* Writes the next bytes. Calls on_wait regularly while the pipe is full; false gives VXC_ECANCELED.
 * VXC_ECLOSED: the reader has exited. VXC_ENOSPC, VXC_EIO. */
int vxc_snapshot_pipe_write(struct vxc_snapshot_pipe *pipe, const void *bytes, size_t size,
                            bool (*on_wait)(void *data), void *data, struct vxc_error *err);
/* Call when all is written. Flushes a file, and waits until the reader has emptied a pipe.
 * VXC_ECLOSED, VXC_ECANCELED, VXC_EIO, VXC_ENOSPC. */
int vxc_snapshot_pipe_end(struct vxc_snapshot_pipe *pipe,
                          const struct vxc_snapshot_progress *progress, struct vxc_error *err);
void vxc_snapshot_pipe_close(struct vxc_snapshot_pipe *pipe);

#endif
