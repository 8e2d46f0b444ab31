/* Schema-driven encoding and decoding of struct fields, for messages and sync operations.
 *
 * A schema is an array of (name, type, offset). Values are little-endian and consecutive, without
 * tags; docs/reference/protocol.md has each type's encoding. Decoding handles untrusted input:
 * every length and count is checked against the remaining bytes before use, and nothing is
 * allocated.
 */
#ifndef VXC_WIRE_CODEC_H
#define VXC_WIRE_CODEC_H

#include "base/bytes.h"
#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

/* A validated list. `raw` holds the `count` encoded items, without the count. */
struct vxc_list {
    uint32_t count;
    struct vxc_slice raw;
};

struct vxc_opt_bytes {
    bool present;
    struct vxc_slice bytes;
};

struct vxc_opt_u64 {
    bool present;
    uint64_t number;
};

typedef uint8_t vxc_field_U8;
typedef uint16_t vxc_field_U16;
typedef uint32_t vxc_field_U32;
typedef uint64_t vxc_field_U64;
typedef int64_t vxc_field_I64;
typedef bool vxc_field_BOOL;
typedef uint8_t vxc_field_CODE; /* 0 ok, 1 error */
typedef struct vxc_slice vxc_field_BYTES;
typedef struct vxc_opt_bytes vxc_field_OPT_BYTES;
typedef struct vxc_opt_u64 vxc_field_OPT_U64;
typedef struct vxc_list vxc_field_ITEMS;      /* BYTES each */
typedef struct vxc_list vxc_field_PAIRS;      /* BYTES, BYTES each */
typedef struct vxc_list vxc_field_MULTI;      /* BYTES, ITEMS each */
typedef struct vxc_list vxc_field_MESSAGES;   /* u16 kind, BYTES each */
typedef struct vxc_list vxc_field_OPERATIONS; /* state-sync operations */

enum vxc_field_type {
    VXC_TYPE_U8,
    VXC_TYPE_U16,
    VXC_TYPE_U32,
    VXC_TYPE_U64,
    VXC_TYPE_I64,
    VXC_TYPE_BOOL,
    VXC_TYPE_CODE,
    VXC_TYPE_BYTES,
    VXC_TYPE_OPT_BYTES,
    VXC_TYPE_OPT_U64,
    VXC_TYPE_ITEMS,
    VXC_TYPE_PAIRS,
    VXC_TYPE_MULTI,
    VXC_TYPE_MESSAGES,
    VXC_TYPE_OPERATIONS,
};

struct vxc_field_schema {
    const char *name;
    enum vxc_field_type type;
    uint16_t offset; /* within the struct */
};

/* ---- lists ---- */

/* Iterators: each removes the next item from *list, and returns false at the end. */
bool vxc_list_next_item(struct vxc_list *list, struct vxc_slice *item);
bool vxc_list_next_pair(struct vxc_list *list, struct vxc_slice *first, struct vxc_slice *second);
bool vxc_list_next_multimap_entry(struct vxc_list *list, struct vxc_slice *key,
                                  struct vxc_list *items);
bool vxc_list_next_message(struct vxc_list *list, uint16_t *kind, struct vxc_slice *payload);

/* Parses a count-prefixed list, as the state machine returns it. Errors: VXC_EPROTO. */
[[nodiscard]] int vxc_list_read_items(struct vxc_slice encoded, struct vxc_list *list);

/* ---- fields ---- */

/* Decodes `count` fields from *rest into the struct at `out`. With `allow_missing`, fields past the
 * end of *rest read as zero, absent or empty. On VXC_EPROTO, *rest is unchanged. */
[[nodiscard]] int vxc_fields_decode(const struct vxc_field_schema *fields, size_t count,
                                    bool allow_missing, struct vxc_slice *rest, void *out);

/* The encoded size, or SIZE_MAX if a byte field is too long for its u32 length. */
size_t vxc_fields_size(const struct vxc_field_schema *fields, size_t count, const void *in);

/* Encodes the fields to `at`, which has vxc_fields_size() bytes of space. Returns the end. */
uint8_t *vxc_fields_write(const struct vxc_field_schema *fields, size_t count, const void *in,
                          uint8_t *at);

#endif
