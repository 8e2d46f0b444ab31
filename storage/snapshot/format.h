/* The bytes of image files: header, chunks, trailer. Pure; docs/reference/format.md has the layout.
 *
 * Every part has its CRC at the same place in every version, so that it is checked before anything
 * else is believed. Errors speak of offsets within the file.
 */
#ifndef VXC_STORAGE_SNAPSHOT_FORMAT_H
#define VXC_STORAGE_SNAPSHOT_FORMAT_H

#include "storage/snapshot/snapshot.h"

#define VXC_SNAPSHOT_VERSION 1u
/* Bytes that a paced writer compresses between two pauses, in about 150 us. The scheduler lets even
 * a thread of low priority finish its time slice, so a request can wait for a whole chunk. */
#define VXC_SNAPSHOT_CHUNK_SIZE     (64u * 1024)
#define VXC_SNAPSHOT_CHUNK_SIZE_MIN 4096u
#define VXC_SNAPSHOT_CHUNK_SIZE_MAX (16u * VXC_MIB) /* bytes a reader is ready to allocate */

enum {
    VXC_SNAPSHOT_PREFIX_SIZE = 16, /* of the header: magic, CRC, size */
    VXC_SNAPSHOT_HEADER_SIZE_MIN = 108,
    VXC_SNAPSHOT_HEADER_SIZE_LIMIT = 65536, /* of headers of any version */
    VXC_SNAPSHOT_CHUNK_HEAD_SIZE = 24,
    VXC_SNAPSHOT_TRAILER_HEAD_SIZE = 40,
    VXC_SNAPSHOT_TRAILER_SIZE_MAX =
        VXC_SNAPSHOT_TRAILER_HEAD_SIZE + 64 * (1 + 255 + 8 + 8) + VXC_SNAPSHOT_SHA256_SIZE + 4,
};

/* ---- header ---- */

/* Appends; VXC_ENOMEM. */
int vxc_snapshot_header_encode(const struct vxc_snapshot_metadata *info, struct vxc_buffer *out);

/* How many bytes the header has, from its first VXC_SNAPSHOT_PREFIX_SIZE ones. */
int vxc_snapshot_header_size(const uint8_t *prefix, uint32_t *size, struct vxc_error *err);
/* The whole header. VXC_ECORRUPT, or VXC_EVERSION when it is intact and newer. */
int vxc_snapshot_header_decode(const uint8_t *bytes, uint32_t size,
                               struct vxc_snapshot_metadata *info, struct vxc_error *err);

/* ---- chunks ---- */

struct vxc_snapshot_chunk {
    uint32_t crc; /* of what follows it, to the chunk's end */
    uint32_t number;
    uint32_t raw_size;
    uint32_t stored_size; /* bytes behind the head */
    bool packed;          /* else they are the state as it is */
};

enum vxc_snapshot_part { VXC_SNAPSHOT_PART_CHUNK, VXC_SNAPSHOT_PART_TRAILER };

/* What begins here? `bytes` are at least four. VXC_ECORRUPT. */
int vxc_snapshot_part_of(const uint8_t *bytes, uint64_t offset, enum vxc_snapshot_part *part,
                         struct vxc_error *err);

/* Fills in crc. */
void vxc_snapshot_chunk_encode(struct vxc_snapshot_chunk *chunk, const uint8_t *stored,
                               uint8_t out[VXC_SNAPSHOT_CHUNK_HEAD_SIZE]);
/* The head alone: bounds, before anything is read or allocated by them. */
int vxc_snapshot_chunk_decode(const uint8_t head[VXC_SNAPSHOT_CHUNK_HEAD_SIZE], uint64_t offset,
                              const struct vxc_snapshot_metadata *info, uint64_t number,
                              struct vxc_snapshot_chunk *chunk, struct vxc_error *err);
/* Head and bytes against the CRC. */
int vxc_snapshot_chunk_check(const struct vxc_snapshot_chunk *chunk,
                             const uint8_t head[VXC_SNAPSHOT_CHUNK_HEAD_SIZE],
                             const uint8_t *stored, uint64_t offset, struct vxc_error *err);

/* Largest stored_size that a chunk of this file can have. */
size_t vxc_snapshot_stored_size_max(const struct vxc_snapshot_metadata *info);
/* Packs raw bytes; false when that saves nothing (then they are stored as they are). `out` has
 * vxc_snapshot_stored_size_max() bytes. */
bool vxc_snapshot_pack(enum vxc_snapshot_codec compression, const uint8_t *raw, uint32_t raw_size,
                       uint8_t *out, size_t capacity, uint32_t *stored_size);
/* Exactly raw_size bytes must come out: else VXC_ECORRUPT. */
int vxc_snapshot_unpack(enum vxc_snapshot_codec compression, const struct vxc_snapshot_chunk *chunk,
                        const uint8_t *stored, uint8_t *raw, uint64_t offset,
                        struct vxc_error *err);

/* ---- trailer ---- */

/* Appends all but the SHA-256 and the CRC, which seal() puts behind it. `out` holds nothing else;
 * info->file_bytes is where it begins. */
int vxc_snapshot_trailer_begin(const struct vxc_snapshot_metadata *info, struct vxc_buffer *out);
int vxc_snapshot_trailer_seal(const uint8_t sha256[VXC_SNAPSHOT_SHA256_SIZE],
                              struct vxc_buffer *out);

/* How many bytes the trailer has, from its first VXC_SNAPSHOT_TRAILER_HEAD_SIZE ones. */
int vxc_snapshot_trailer_size(const uint8_t *head, uint64_t offset, uint32_t *size,
                              struct vxc_error *err);
/* The trailer at the end of a file of `offset + size` bytes, of which `bytes` are the last: read
 * without what is before it, so *info takes over what it says. */
int vxc_snapshot_trailer_find(const uint8_t *bytes, uint32_t size, uint64_t offset,
                              struct vxc_snapshot_metadata *info, struct vxc_error *err);
/* The whole trailer; what it says is held against *info, which a reader has counted itself. */
int vxc_snapshot_trailer_decode(const uint8_t *bytes, uint32_t size, uint64_t offset,
                                struct vxc_snapshot_metadata *info, struct vxc_error *err);

#endif
