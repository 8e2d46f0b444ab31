/* Streams a snapshot from a node through its client protocol, for `vxc snapshot save` and for
 * scheduled backups. */
#ifndef VXC_NODE_DATA_SNAPSHOT_DOWNLOAD_H
#define VXC_NODE_DATA_SNAPSHOT_DOWNLOAD_H

#include "storage/snapshot/snapshot.h"
#include "vxc/client.h"

/* An error from a callback aborts the download. */
struct vxc_snapshot_download {
    void *data;
    /* Sends a request and waits for its value, which is borrowed until the next call for the same
     * operation. */
    int (*call)(void *data, const struct vxc_request *request, struct vxc_bytes *value,
                struct vxc_error *err);
    /* Receives the snapshot bytes that start at `offset`. */
    int (*put)(void *data, const void *bytes, size_t size, struct vxc_error *err);
    /* Called after each step; sleeps for `ms`, which can be 0. */
    int (*pause)(void *data, unsigned ms, struct vxc_error *err);

    struct vxc_snapshot_record snapshot; /* as the node last reported it, without the SHA-256 */
    uint8_t sha256[VXC_SNAPSHOT_SHA256_SIZE];
    uint64_t offset; /* bytes passed to `put` so far */
};

/* Downloads one snapshot; may be called again for another. VXC_ECORRUPT: the received bytes do not
 * match the node's SHA-256. */
[[nodiscard]] int vxc_snapshot_download_run(struct vxc_snapshot_download *download,
                                            enum vxc_snapshot_codec compression,
                                            struct vxc_error *err);
/* Updates `snapshot`. A blocking `put` must call this regularly, or the node drops the snapshot. */
[[nodiscard]] int vxc_snapshot_download_poll_status(struct vxc_snapshot_download *download,
                                                    struct vxc_error *err);

#endif
