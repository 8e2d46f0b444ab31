#include "message.h"

#include "base/check.h"
#include "base/limits.h"
#include "wire/frame.h"

/* Extensions may gain trailing fields, which older senders omit. The original kinds never
 * change. */
enum { EXTENSION_FIRST = 100, PAYLOAD_SIZE_MAX = VXC_FRAME_SIZE_MAX - VXC_FRAME_HEADER_SIZE };

/* ---- the tables, from message.def ---- */

enum message_kind_by_name {
    KIND_OF_none = 0,
#define M(kind, NAME, name, role, reply) KIND_OF_##name = (kind),
    VXC_MESSAGE_MAP(M)
#undef M
};

#define R(NAME, name, OP, arguments) S(NAME, OP)
#define C(NAME, name, arguments)     S(NAME, NAME)

#define S(NAME, OP) [VXC_KIND_##NAME] = VXC_OP_##OP,
const uint16_t vxc_request_ops[VXC_KIND_NUMBERS] = {VXC_REQUEST_MAP(C, R, S, A)};
#undef S

/* The permission of each operation, and from it that of each request. */
enum {
#define X(NAME, number, text, OBJECT, PERMISSION, ...)                                             \
    PERMISSION_OF_##NAME = VXC_PERMISSION_##PERMISSION,
#include "base/operation.def"
#undef X
    PERMISSION_OF_COUNTER_COMPARE_AND_SET = PERMISSION_OF_COUNTER_CAS,
    PERMISSION_OF_LOCK_GET = PERMISSION_OF_LOCK_INFO,
#define S(NAME, OP) REQUEST_PERMISSION_##NAME = PERMISSION_OF_##OP,
    VXC_REQUEST_MAP(C, R, S, A)
#undef S
};
#undef C
#undef R

#define ROLE_PERMISSION_READ(NAME)   REQUEST_PERMISSION_##NAME
#define ROLE_PERMISSION_WRITE(NAME)  REQUEST_PERMISSION_##NAME
#define ROLE_PERMISSION_REPLY(NAME)  0
#define ROLE_PERMISSION_EVENT(NAME)  0
#define ROLE_PERMISSION_RECORD(NAME) 0

/* Asserts that VXC_REQUEST_MAP maps every field of a C() or R() request to an argument. */
#define F(owner, TYPE, name) 0,
#define A(field, argument)   0,
#define S(NAME, OP)
#define R(NAME, name, OP, arguments) C(NAME, name, arguments)
#define C(NAME, name, ...)                                                                         \
    static_assert(sizeof((char[]){__VA_ARGS__ 0}) ==                                               \
                      sizeof((char[]){VXC_FIELDS_##name(F, name) 0}),                              \
                  #name ": a field has no argument");
VXC_REQUEST_MAP(C, R, S, A)
#undef C
#undef R
#undef S
#undef A
#undef F

/* Each array ends with an uncounted dummy row, because C forbids empty arrays. */
#define F(owner, TYPE, name) {#name, VXC_TYPE_##TYPE, offsetof(struct vxc_msg_##owner, name)},
#define M(kind, NAME, name, role, reply)                                                           \
    static const struct vxc_field_schema fields_of_##name[] = {                                    \
        VXC_FIELDS_##name(F, name){NULL, VXC_TYPE_U8, 0}};                                         \
    static_assert(sizeof(struct vxc_msg_##name) <= UINT16_MAX, "offsets fit");
VXC_MESSAGE_MAP(M)
#undef M
#undef F

#define M(kind, NAME, name, role, reply)                                                           \
    {(kind),          #name,                                                                       \
     VXC_ROLE_##role, ROLE_PERMISSION_##role(NAME),                                                \
     KIND_OF_##reply, sizeof fields_of_##name / sizeof fields_of_##name[0] - 1,                    \
     fields_of_##name},
static const struct vxc_message_schema schemas[] = {VXC_MESSAGE_MAP(M)};
#undef M

enum { SCHEMAS_COUNT = sizeof schemas / sizeof schemas[0] };

enum schema_index_by_name {
#define M(kind, NAME, name, role, reply) POSITION_OF_##name,
    VXC_MESSAGE_MAP(M)
#undef M
};

static const struct vxc_message_schema *const by_kind[VXC_KIND_NUMBERS] = {
#define M(kind, NAME, name, role, reply) [kind] = &schemas[POSITION_OF_##name],
    VXC_MESSAGE_MAP(M)
#undef M
};

const struct vxc_message_schema *vxc_message_schema(uint16_t kind)
{
    return kind < VXC_KIND_NUMBERS ? by_kind[kind] : NULL;
}

bool vxc_message_is_request(uint16_t kind)
{
    const struct vxc_message_schema *schema = vxc_message_schema(kind);

    return schema != NULL && schema->role <= VXC_ROLE_WRITE;
}

const struct vxc_message_schema *vxc_message_schemas(size_t *count)
{
    *count = SCHEMAS_COUNT;
    return schemas;
}

/* ---- the codec ---- */

/* All messages begin where the union does, so one offset serves them all. */
#define M(kind, NAME, name, role, reply)                                                           \
    static_assert(offsetof(struct vxc_message, name) == offsetof(struct vxc_message, join),        \
                  "messages overlay one another");
VXC_MESSAGE_MAP(M)
#undef M

int vxc_message_decode(uint16_t kind, struct vxc_slice payload, struct vxc_message *message)
{
    const struct vxc_message_schema *schema = vxc_message_schema(kind);

    if (schema == NULL) {
        return VXC_EKIND;
    }
    message->kind = kind;
    return vxc_fields_decode(schema->fields, schema->fields_count, kind >= EXTENSION_FIRST,
                             &payload, &message->join);
}

size_t vxc_message_payload_size(const struct vxc_message *message)
{
    const struct vxc_message_schema *schema = vxc_message_schema(message->kind);

    return schema == NULL ? 0
                          : vxc_fields_size(schema->fields, schema->fields_count, &message->join);
}

int vxc_message_encode(const struct vxc_message *message, struct vxc_buffer *out)
{
    const struct vxc_message_schema *schema = vxc_message_schema(message->kind);
    size_t size;
    uint8_t *end;
    int rv;

    if (schema == NULL) {
        return VXC_EKIND;
    }
    size = vxc_fields_size(schema->fields, schema->fields_count, &message->join);
    if (size > PAYLOAD_SIZE_MAX) {
        return VXC_ETOOBIG;
    }
    rv = vxc_buffer_reserve(out, size);
    if (rv != 0 || size == 0) {
        return rv;
    }
    end = vxc_fields_write(schema->fields, schema->fields_count, &message->join,
                           out->data + out->size);
    vxc_check(end == out->data + out->size + size);
    out->size += size;
    return 0;
}

static bool is_borrowed_field(const struct vxc_field_schema *field, const void *in,
                              struct vxc_slice hole)
{
    const struct vxc_slice *bytes = (const void *)((const char *)in + field->offset);

    return field->type == VXC_TYPE_BYTES && bytes->data == hole.data && bytes->size == hole.size;
}

int vxc_message_encode_with_borrowed_field(const struct vxc_message *message, struct vxc_slice hole,
                                           struct vxc_buffer *out, size_t *hole_at)
{
    const struct vxc_message_schema *schema = vxc_message_schema(message->kind);
    size_t at = 0, size;
    uint8_t *end;
    int rv;

    if (schema == NULL) {
        return VXC_EKIND;
    }
    while (at < schema->fields_count &&
           !is_borrowed_field(&schema->fields[at], &message->join, hole)) {
        at++;
    }
    if (at == schema->fields_count) {
        return VXC_EINVAL;
    }
    size = vxc_fields_size(schema->fields, schema->fields_count, &message->join);
    if (size > PAYLOAD_SIZE_MAX) {
        return VXC_ETOOBIG;
    }
    rv = vxc_buffer_reserve(out, size - hole.size);
    if (rv != 0) {
        return rv;
    }
    end = vxc_fields_write(schema->fields, at, &message->join, out->data + out->size);
    vxc_store_u32(end, (uint32_t)hole.size);
    *hole_at = (size_t)(end + 4 - out->data);
    end = vxc_fields_write(schema->fields + at + 1, schema->fields_count - at - 1, &message->join,
                           end + 4);
    vxc_check(end == out->data + out->size + size - hole.size);
    out->size += size - hole.size;
    return 0;
}

/* Appends the message as the payload of the frame at `offset`, and finishes the frame. */
[[nodiscard]] static int append_payload_and_finish_frame(const struct vxc_message *message,
                                                         size_t offset, struct vxc_buffer *out)
{
    int rv = vxc_message_encode(message, out);

    if (rv != 0) {
        vxc_frame_cancel(out, offset);
        return rv;
    }
    return vxc_frame_finish(out, offset);
}

int vxc_message_frame(const struct vxc_message *message, uint8_t flags, uint32_t request_id,
                      struct vxc_buffer *out)
{
    return append_payload_and_finish_frame(
        message, vxc_frame_begin(out, flags, message->kind, request_id), out);
}

int vxc_message_frame_sequenced(const struct vxc_message *message, uint8_t flags,
                                uint32_t request_id, uint64_t sequence, uint64_t floor,
                                struct vxc_buffer *out)
{
    size_t offset =
        vxc_frame_begin_sequenced(out, flags, message->kind, request_id, sequence, floor);

    return append_payload_and_finish_frame(message, offset, out);
}
