/* Writes a snapshot to a stream: an inherited descriptor, a FIFO or a device. The reader may be
 * slow, like an upload; its early exit is an error.
 */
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
    size_t write_size_max; /* largest write that cannot block */
};

/* Opens `path` if it is a stream; "-" is standard output. Opening a FIFO waits for its reader.
 * Rejects a terminal. Returns 0, or an exit status after a message; close the pipe in either
 * case. */
[[nodiscard]] int vxc_snapshot_pipe_open(struct vxc_cli *cli, const char *path,
                                         struct vxc_snapshot_pipe *pipe);
/* Writes the next bytes. While the pipe is full, calls on_wait regularly, which returns false to
 * cancel. Errors: VXC_ECANCELED, VXC_ECLOSED (the reader exited), VXC_ENOSPC, VXC_EIO. */
[[nodiscard]] int vxc_snapshot_pipe_write(struct vxc_snapshot_pipe *pipe, const void *bytes,
                                          size_t size, bool (*on_wait)(void *data), void *data,
                                          struct vxc_error *err);
/* Finishes the stream: flushes a file, or waits until the reader has emptied a pipe. Fails like
 * vxc_snapshot_pipe_write(). */
[[nodiscard]] int vxc_snapshot_pipe_end(struct vxc_snapshot_pipe *pipe,
                                        const struct vxc_snapshot_progress *progress,
                                        struct vxc_error *err);
void vxc_snapshot_pipe_close(struct vxc_snapshot_pipe *pipe);

#endif
