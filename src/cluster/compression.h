/* LZ4 compression of appends between sites.
 *
 * A peer_append_lz4 frame carries the payload of one peer_append frame as an LZ4 block. Frames are
 * compressed independently, so a connection has no compression state. */
#ifndef VXC_CLUSTER_COMPRESSION_H
#define VXC_CLUSTER_COMPRESSION_H

#include "base/bytes.h"

/* Replaces the peer_append frame from offset `at` to the end of `out` with a peer_append_lz4 frame.
 * Does nothing if that would not be smaller, or if memory runs out. */
void vxc_append_compress(struct vxc_buffer *out, size_t at, struct vxc_buffer *scratch);

/* Replaces the contents of `raw` with the peer_append payload that the payload of a peer_append_lz4
 * frame contains. VXC_EPROTO: it is malformed or exceeds the frame size limit; VXC_ENOMEM. */
[[nodiscard]] int vxc_append_decompress(struct vxc_slice payload, struct vxc_buffer *raw);

#endif
