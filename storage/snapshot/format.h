/* Encodes and decodes the header, chunks and trailer of snapshot files. No I/O;
 * docs/reference/format.md has the layout.
 *
 * Each section has its CRC at the same position in every version, so it can be checked before any
 * other field is trusted. Errors report file offsets.
 */
#ifndef VXC_STORAGE_SNAPSHOT_FORMAT_H
#define VXC_STORAGE_SNAPSHOT_FORMAT_H

#include "storage/snapshot/snapshot.h"

constexpr unsigned VXC_SNAPSHOT_VERSION = 1;
/* Bytes that a throttled writer compresses between two pauses, in about 150 us. The scheduler lets
 * even a thread of low priority finish its time slice, so a request can wait for a whole chunk. */
constexpr unsigned VXC_SNAPSHOT_CHUNK_SIZE = 64u * 1024;
constexpr unsigned VXC_SNAPSHOT_CHUNK_SIZE_MIN = 4096;
constexpr unsigned VXC_SNAPSHOT_CHUNK_SIZE_MAX = 16u * VXC_MIB; /* limits a reader's allocation */

enum {
    VXC_SNAPSHOT_PREFIX_SIZE = 16, /* start of the header: magic, CRC, size */
    VXC_SNAPSHOT_HEADER_SIZE_MIN = 108,
    VXC_SNAPSHOT_HEADER_SIZE_LIMIT = 65536, /* for headers of any version */
    VXC_SNAPSHOT_CHUNK_HEAD_SIZE = 24,
    VXC_SNAPSHOT_TRAILER_HEAD_SIZE = 40,
    VXC_SNAPSHOT_TRAILER_SIZE_MAX =
        VXC_SNAPSHOT_TRAILER_HEAD_SIZE + 64 * (1 + 255 + 8 + 8) + VXC_SNAPSHOT_SHA256_SIZE + 4,
};

/* ---- header ---- */

/* Appends the header. VXC_ENOMEM. */
[[nodiscard]] int vxc_snapshot_header_encode(const struct vxc_snapshot_metadata *info,
                                             struct vxc_buffer *out);

/* Reads the header's size from its first VXC_SNAPSHOT_PREFIX_SIZE bytes. */
[[nodiscard]] int vxc_snapshot_header_size(const uint8_t *prefix, uint32_t *size,
                                           struct vxc_error *err);
/* Decodes the whole header. VXC_ECORRUPT, or VXC_EVERSION if it is intact but newer. */
[[nodiscard]] int vxc_snapshot_header_decode(const uint8_t *bytes, uint32_t size,
                                             struct vxc_snapshot_metadata *info,
                                             struct vxc_error *err);

/* ---- chunks ---- */

struct vxc_snapshot_chunk {
    uint32_t crc; /* of the rest of the chunk */
    uint32_t number;
    uint32_t raw_size;
    uint32_t stored_size; /* bytes after the head */
    bool is_compressed;   /* otherwise stored raw */
};

enum vxc_snapshot_section { VXC_SNAPSHOT_SECTION_CHUNK, VXC_SNAPSHOT_SECTION_TRAILER };

/* Identifies a chunk or the trailer from its first four bytes. VXC_ECORRUPT. */
[[nodiscard]] int vxc_snapshot_section_of(const uint8_t *bytes, uint64_t offset,
                                          enum vxc_snapshot_section *section,
                                          struct vxc_error *err);

/* Encodes the chunk's head, and sets chunk->crc. */
void vxc_snapshot_chunk_encode(struct vxc_snapshot_chunk *chunk, const uint8_t *stored,
                               uint8_t out[VXC_SNAPSHOT_CHUNK_HEAD_SIZE]);
/* Decodes a chunk's head and checks its sizes, before they are used to read or allocate. */
[[nodiscard]] int vxc_snapshot_chunk_decode(const uint8_t head[VXC_SNAPSHOT_CHUNK_HEAD_SIZE],
                                            uint64_t offset,
                                            const struct vxc_snapshot_metadata *info,
                                            uint64_t number, struct vxc_snapshot_chunk *chunk,
                                            struct vxc_error *err);
/* Checks the CRC of the head and the stored bytes. */
[[nodiscard]] int vxc_snapshot_chunk_check(const struct vxc_snapshot_chunk *chunk,
                                           const uint8_t head[VXC_SNAPSHOT_CHUNK_HEAD_SIZE],
                                           const uint8_t *stored, uint64_t offset,
                                           struct vxc_error *err);

/* Largest stored_size that a chunk of this file can have. */
size_t vxc_snapshot_stored_size_max(const struct vxc_snapshot_metadata *info);
/* Returns false if compression saves nothing; the chunk is then stored raw. `out` has
 * vxc_snapshot_stored_size_max() bytes. */
bool vxc_snapshot_chunk_compress(enum vxc_snapshot_codec compression, const uint8_t *raw,
                                 uint32_t raw_size, uint8_t *out, size_t capacity,
                                 uint32_t *stored_size);
/* VXC_ECORRUPT unless the result has exactly raw_size bytes. */
[[nodiscard]] int vxc_snapshot_chunk_decompress(enum vxc_snapshot_codec compression,
                                                const struct vxc_snapshot_chunk *chunk,
                                                const uint8_t *stored, uint8_t *raw,
                                                uint64_t offset, struct vxc_error *err);

/* ---- trailer ---- */

/* Writes the trailer to the empty buffer `out`, except for the SHA-256 and the CRC, which
 * vxc_snapshot_trailer_append_checksums() appends. info->file_bytes is the trailer's offset. */
[[nodiscard]] int vxc_snapshot_trailer_begin(const struct vxc_snapshot_metadata *info,
                                             struct vxc_buffer *out);
[[nodiscard]] int
vxc_snapshot_trailer_append_checksums(const uint8_t sha256[VXC_SNAPSHOT_SHA256_SIZE],
                                      struct vxc_buffer *out);

/* Reads the trailer's size from its first VXC_SNAPSHOT_TRAILER_HEAD_SIZE bytes. */
[[nodiscard]] int vxc_snapshot_trailer_size(const uint8_t *head, uint64_t offset, uint32_t *size,
                                            struct vxc_error *err);
/* Finds and decodes the trailer in `bytes`, the last `size` bytes of the file, at `offset`. The
 * chunks are not read, so *info gets the trailer's counts unchecked. */
[[nodiscard]] int vxc_snapshot_trailer_find(const uint8_t *bytes, uint32_t size, uint64_t offset,
                                            struct vxc_snapshot_metadata *info,
                                            struct vxc_error *err);
/* Decodes the whole trailer, and compares its counts with those that the reader has accumulated in
 * *info. */
[[nodiscard]] int vxc_snapshot_trailer_decode(const uint8_t *bytes, uint32_t size, uint64_t offset,
                                              struct vxc_snapshot_metadata *info,
                                              struct vxc_error *err);

#endif
