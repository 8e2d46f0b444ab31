/* Encoders and decoders for the Raft log's files; no I/O. docs/reference/format.md specifies them.
 *
 * A log is one base record and segments. A segment is a header block followed by units, each at a
 * multiple of VXC_LOG_BLOCK_SIZE. A unit is a header and records, padded with zeros. All numbers
 * are little-endian. Decoders accept arbitrary bytes and never read beyond them. They fail with
 * VXC_EVERSION, or with VXC_ECORRUPT and an offset relative to those bytes.
 *
 *     base-a, base-b          two copies of the base record, 16 KiB (storage/disk/file_pair.h)
 *     NNNNNNNNNN-IIII....log  segment N, whose first unit begins at entry I
 *     spare                   the next segment, preallocated, not part of the log yet
 */
#ifndef VXC_STORAGE_LOG_LOG_FORMAT_H
#define VXC_STORAGE_LOG_LOG_FORMAT_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/limits.h"
#include "storage/log/log.h"

#include <stdint.h>

constexpr unsigned VXC_LOG_FORMAT_VERSION = 1;
/* fixed, so that rewriting it needs no space */
constexpr unsigned VXC_LOG_BASE_SIZE = 16u * VXC_KIB;
constexpr unsigned VXC_LOG_BASE_HEADER_SIZE = 128; /* bytes before the configuration */
/* bytes */
constexpr unsigned VXC_LOG_CONFIGURATION_MAX = VXC_LOG_BASE_SIZE - VXC_LOG_BASE_HEADER_SIZE;
constexpr unsigned VXC_LOG_UNIT_HEADER_SIZE = 96;   /* bytes */
constexpr unsigned VXC_LOG_RECORD_HEADER_SIZE = 32; /* bytes */
constexpr unsigned VXC_LOG_RECORD_ALIGN = 8;        /* record alignment in bytes */
constexpr unsigned VXC_LOG_SEGMENT_NAME_SIZE = 48;  /* bytes, including the NUL */
/* The largest unit holds a single entry of the maximum size. */
constexpr unsigned VXC_LOG_UNIT_SIZE_MAX = (VXC_LOG_UNIT_HEADER_SIZE + VXC_LOG_RECORD_HEADER_SIZE +
                                            VXC_ENTRY_SIZE_MAX + VXC_LOG_BLOCK_SIZE) /
                                           VXC_LOG_BLOCK_SIZE * VXC_LOG_BLOCK_SIZE;

/* Identifies a log and its owner. */
struct vxc_log_identity {
    uint64_t log_id; /* random, chosen at creation, so that blocks of another log are rejected */
    uint64_t node_id;
    uint64_t cluster_id_lo, cluster_id_hi; /* 0, 0 = not known yet */
};

struct vxc_log_base_record {
    struct vxc_log_identity identity;
    uint64_t sequence;         /* of this record; the copy with the higher one wins */
    uint64_t first_segment;    /* segments with a lower number are not part of the log */
    uint64_t head_segment;     /* segments first_segment to this one exist; none if it is lower */
    uint64_t start_sequence;   /* of the first unit in first_segment after a reset */
    uint64_t durable_sequence; /* units up to it were durable when the record was written */
    uint64_t index;            /* the base: entries up to it are in the flushed state */
    uint64_t term;
    uint64_t configuration_index;
    struct vxc_slice configuration; /* borrowed from the encoded bytes after a decode */
};

struct vxc_log_segment_header {
    struct vxc_log_identity identity;
    uint64_t number;         /* incremented for each segment */
    uint64_t size;           /* file size in bytes */
    uint64_t first_index;    /* the log's last index + 1 when the segment was started */
    uint64_t first_sequence; /* of its first unit */
    uint64_t prev_term;      /* of entry first_index - 1 */
    uint32_t prev_chain;     /* CRC of the record of entry first_index - 1 */
};

enum vxc_log_unit_kind : uint16_t {
    VXC_LOG_UNIT_ENTRIES = 1,  /* `count` records from first_index on */
    VXC_LOG_UNIT_MARKER = 2,   /* only records the durable sequence */
    VXC_LOG_UNIT_TRUNCATE = 3, /* removes the entries from first_index on */
};

struct vxc_log_unit_header {
    uint32_t size; /* bytes, a multiple of VXC_LOG_BLOCK_SIZE */
    enum vxc_log_unit_kind kind;
    uint32_t count;     /* number of records */
    uint32_t body_size; /* bytes of records after the header */
    uint64_t log_id;
    uint64_t segment; /* with `offset`, the unit's location; a unit found elsewhere is invalid */
    uint64_t offset;
    uint64_t sequence;         /* incremented for each unit over the lifetime of the log */
    uint64_t durable_sequence; /* units up to it were durable when this one was issued */
    uint64_t durable_index;    /* durable_sequence as an entry index; informational */
    uint64_t first_index;      /* of the first record; for a marker, last index + 1 */
    uint64_t prev_term;        /* of entry first_index - 1 */
    uint32_t prev_chain;       /* CRC of the record of entry first_index - 1 */
    uint32_t last_chain;       /* CRC of its last record; 0 = not recorded */
};

struct vxc_log_record {
    uint64_t index;
    uint64_t term;
    enum vxc_log_entry_type type;
    uint32_t chain; /* CRC of the previous record */
    uint32_t crc;   /* covers the rest of this record's header, and its payload */
    struct vxc_slice payload;
};

/* Where and why a unit is corrupt. The offset is a field because only the caller knows where the
 * unit is in its file. */
struct vxc_log_unit_corruption {
    size_t offset; /* from the start of the unit */
    char text[160];
};

void vxc_log_base_encode(const struct vxc_log_base_record *record, uint8_t out[VXC_LOG_BASE_SIZE]);
[[nodiscard]] int vxc_log_base_decode(struct vxc_slice bytes, struct vxc_log_base_record *record,
                                      struct vxc_error *err);

void vxc_log_segment_encode(const struct vxc_log_segment_header *header,
                            uint8_t out[VXC_LOG_BLOCK_SIZE]);
[[nodiscard]] int vxc_log_segment_decode(struct vxc_slice bytes,
                                         struct vxc_log_segment_header *header,
                                         struct vxc_error *err);

void vxc_log_unit_encode(const struct vxc_log_unit_header *header,
                         uint8_t out[VXC_LOG_UNIT_HEADER_SIZE]);
[[nodiscard]] int vxc_log_unit_decode(struct vxc_slice bytes, struct vxc_log_unit_header *header,
                                      struct vxc_log_unit_corruption *fault);

/* Encoded size of a record with this payload, including padding. */
uint32_t vxc_log_record_size(size_t payload_size);

/* Writes header, payload and padding; returns the record's CRC, which is the next record's
 * `chain`. */
uint32_t vxc_log_record_encode(const struct vxc_log_record *record, uint8_t *out);

/* Payload and CRC of an encoded record that is known to be intact. */
struct vxc_slice vxc_log_record_payload(const uint8_t *record);
uint32_t vxc_log_record_crc(const uint8_t *record);

/* Decodes the record at the start of `bytes`, and sets *size to its encoded size. The caller checks
 * index, chain and term. */
[[nodiscard]] int vxc_log_record_decode(struct vxc_slice bytes, struct vxc_log_record *record,
                                        uint32_t *size, struct vxc_error *err);

/* Verifies a unit whose header was decoded: the records are intact, consecutive and chained, terms
 * never decrease, and count, size and last CRC match the header. On success, *last_term and
 * *last_chain are those of the last record (of the header if there is none). `visit` is called for
 * each record in order. `visit` and `fault` may be NULL. */
typedef void (*vxc_log_record_cb)(void *data, const struct vxc_log_record *record, uint32_t offset);
[[nodiscard]] int vxc_log_unit_check(struct vxc_slice unit,
                                     const struct vxc_log_unit_header *header, uint64_t *last_term,
                                     uint32_t *last_chain, vxc_log_record_cb visit, void *data,
                                     struct vxc_log_unit_corruption *fault);

void vxc_log_segment_name(uint64_t number, uint64_t first_index,
                          char out[VXC_LOG_SEGMENT_NAME_SIZE]);

/* Returns false if `name` is not a segment file name. */
bool vxc_log_segment_parse(const char *name, uint64_t *number, uint64_t *first_index);

#endif
