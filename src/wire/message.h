/* Messages: typed payloads, generated from message.def by one table-driven codec.
 *
 *     struct vxc_message m;
 *     if (vxc_message_decode(frame.kind, frame.payload, &m) == 0) … m.map_put.key …
 *
 * Decoded slices and lists borrow from the payload. Lists are validated by decode and traversed
 * with the iterators of codec.h and operations.h; nothing is allocated. docs/contributing.md
 * describes how to add a message.
 */
#ifndef VXC_WIRE_MESSAGE_H
#define VXC_WIRE_MESSAGE_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/operation.h"
#include "wire/codec.h"
#include "wire/message.def"

#include <stdint.h>

enum vxc_message_kind : uint16_t {
#define M(kind, NAME, name, role, reply) VXC_KIND_##NAME = (kind),
    VXC_MESSAGE_MAP(M)
#undef M
        VXC_KIND_PEER_LAST = 399, /* end of the range reserved for peer messages */
};

/* Two calls are not named after their operations. */
#define VXC_OP_COUNTER_COMPARE_AND_SET VXC_OP_COUNTER_CAS
#define VXC_OP_LOCK_GET                VXC_OP_LOCK_INFO

#define F(owner, TYPE, name) vxc_field_##TYPE name;
#define M(kind, NAME, name, role, reply)                                                           \
    struct vxc_msg_##name {                                                                        \
        uint8_t unused_head; /* a struct may not be empty */                                       \
        VXC_FIELDS_##name(F, name)                                                                 \
    };
VXC_MESSAGE_MAP(M)
#undef M
#undef F

struct vxc_message {
    uint16_t kind;
    union {
#define M(kind, NAME, name, role, reply) struct vxc_msg_##name name;
        VXC_MESSAGE_MAP(M)
#undef M
    };
};

/* Decodes a payload and ignores trailing bytes. Missing trailing fields read as zero, absent or
 * empty in extensions (kind >= 100), and are an error in kinds 1 to 74. Errors: VXC_EKIND,
 * VXC_EPROTO; *message is then undefined. */
[[nodiscard]] int vxc_message_decode(uint16_t kind, struct vxc_slice payload,
                                     struct vxc_message *message);

/* Appends the payload, or nothing on failure. Errors: VXC_EKIND, VXC_ENOMEM, VXC_ETOOBIG (exceeds a
 * frame). */
[[nodiscard]] int vxc_message_encode(const struct vxc_message *message, struct vxc_buffer *out);

/* Like vxc_message_encode(), but does not copy the field whose slice is `hole` (same address and
 * size). The sender inserts those bytes at offset *hole_at of `out`. VXC_EINVAL if no field
 * matches. */
[[nodiscard]] int vxc_message_encode_with_borrowed_field(const struct vxc_message *message,
                                                         struct vxc_slice hole,
                                                         struct vxc_buffer *out, size_t *hole_at);

/* Bytes that encode would append; 0 for an unknown kind. */
size_t vxc_message_payload_size(const struct vxc_message *message);

/* Appends a complete frame, or nothing on failure. Errors: VXC_EKIND, VXC_ENOMEM, VXC_ETOOBIG. */
[[nodiscard]] int vxc_message_frame(const struct vxc_message *message, uint8_t flags,
                                    uint32_t request_id, struct vxc_buffer *out);
/* Like vxc_message_frame(), with sequence and floor. */
[[nodiscard]] int vxc_message_frame_sequenced(const struct vxc_message *message, uint8_t flags,
                                              uint32_t request_id, uint64_t sequence,
                                              uint64_t floor, struct vxc_buffer *out);

/* ---- the schema, for documentation, vectors and tests ---- */

enum vxc_message_role {
    VXC_ROLE_READ,  /* a request that changes nothing and adds no log entry */
    VXC_ROLE_WRITE, /* any other request */
    VXC_ROLE_REPLY,
    VXC_ROLE_EVENT,
    VXC_ROLE_RECORD
};

struct vxc_message_schema {
    uint16_t kind;
    const char *name; /* "map_put" */
    enum vxc_message_role role;
    uint8_t permission; /* the VXC_LEVEL_BIT that a request requires; otherwise 0 */
    uint16_t reply;     /* kind of the usual reply, 0 = none */
    uint16_t fields_count;
    const struct vxc_field_schema *fields;
};

const struct vxc_message_schema *vxc_message_schema(uint16_t kind); /* NULL when unknown */
/* Whether this release knows the kind as a request. */
bool vxc_message_is_request(uint16_t kind);
const struct vxc_message_schema *vxc_message_schemas(size_t *count);

enum { VXC_KIND_NUMBERS = VXC_KIND_PEER_LAST + 1 };

extern const uint16_t vxc_request_ops[VXC_KIND_NUMBERS];

/* The operation of a request; 0 for any other kind. */
static inline uint16_t vxc_message_op(uint16_t kind)
{
    return kind < VXC_KIND_NUMBERS ? vxc_request_ops[kind] : 0;
}

static inline bool vxc_message_is_read(uint16_t kind)
{
    return (vxc_op_table[vxc_message_op(kind)].effect & VXC_EFFECTS_READ) != 0;
}

/* Whether the kind is a request whose operation has one of these traits. */
static inline bool vxc_message_has_trait(uint16_t kind, unsigned traits)
{
    return (vxc_op_table[vxc_message_op(kind)].traits & traits) != 0;
}

/* Converts a number to an optional field; UINT64_MAX means absent. */
static inline vxc_field_OPT_U64 vxc_optional_number(uint64_t number)
{
    return (vxc_field_OPT_U64){.present = number != UINT64_MAX,
                               .number = number != UINT64_MAX ? number : 0};
}

#endif
