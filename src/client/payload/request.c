/* Encodes public requests as message payloads. */
#include "client/payload/payload.h"

#include "base/limits.h"
#include "base/minmax.h"
#include "base/site.h"

/* Public operation numbers equal the protocol's message kinds. */
#define C(NAME, ...) static_assert((int)VXC_CALL_##NAME == (int)VXC_KIND_##NAME, #NAME);
#define SKIP(...)
VXC_REQUEST_MAP(C, SKIP, SKIP, SKIP)
C(TRANSACTION, )
C(USER_SET, )
#undef C
static_assert((int)VXC_SITE_DRY_RUN == (int)VXC_FAILOVER_DRY_RUN &&
                  (int)VXC_SITE_IGNORE_ACTIVE == (int)VXC_FAILOVER_IGNORE_ACTIVE &&
                  (int)VXC_SITE_WITHOUT_MAJORITY == (int)VXC_FAILOVER_WITHOUT_MAJORITY,
              "flags of the wire");

bool vxc_operation_is_read(int operation)
{
    return vxc_message_is_read((uint16_t)operation) ||
           vxc_message_has_trait((uint16_t)operation, VXC_TRAIT_REPEATABLE);
}

bool vxc_operation_is_membership_change(int operation)
{
    return vxc_message_has_trait((uint16_t)operation, VXC_TRAIT_MEMBERSHIP);
}

static struct vxc_opt_bytes to_optional(struct vxc_bytes bytes)
{
    return (struct vxc_opt_bytes){.present = bytes.data != NULL, .bytes = vxc_slice_of(bytes)};
}

static struct vxc_slice prefix_of(const struct vxc_request *r)
{
    return (r->flags & VXC_REQUEST_PREFIX) != 0 ? vxc_slice_of(r->key) : vxc_slice(NULL, 0);
}

/* Where each argument of message.def comes from in the request. A request's `what` value that
 * exceeds its message field becomes the highest value, which the server rejects. */
#define GET_name(r)         vxc_slice_of((r)->name)
#define GET_key(r)          vxc_slice_of((r)->key)
#define GET_value(r)        vxc_slice_of((r)->value)
#define GET_expected(r)     vxc_slice_of((r)->expected)
#define GET_element(r)      vxc_slice_of((r)->value)
#define GET_cursor(r)       to_optional((r)->cursor)
#define GET_value_cursor(r) to_optional((r)->cursor)
#define GET_optional_key(r) to_optional((r)->key)
#define GET_map_to_clear(r) to_optional((r)->expected)
#define GET_want_old(r)     (((r)->flags & VXC_REQUEST_WANT_OLD) != 0)
#define GET_stream(r)       (((r)->flags & VXC_REQUEST_STREAM) != 0)
#define GET_ttl(r)          ((r)->ttl_ms)
#define GET_id(r)           ((r)->id)
#define GET_number(r)       ((r)->number)
#define GET_old_number(r)   ((r)->expected_number)
#define GET_what(r)         ((uint8_t)vxc_min_u64((uint64_t)(r)->what, UINT8_MAX))
#define GET_resource(r)     ((uint8_t)(r)->id)
#define GET_flags(r)        ((uint32_t)(r)->id)
#define GET_new_number(r)   ((r)->number)
#define GET_token(r)        ((r)->id)
#define GET_amount(r)       ((uint64_t)(r)->number)
#define GET_holder(r)       ((r)->id)
#define GET_prefix(r)       prefix_of(r)
#define GET_rows(r)         ((r)->limit_rows)
#define GET_bytes(r)        ((r)->limit_bytes)

static bool read_items(struct vxc_bytes encoded, struct vxc_list *list)
{
    return encoded.size == 0 || vxc_list_read_items(vxc_slice_of(encoded), list) == 0;
}

/* False for an unknown operation or a malformed argument. */
static bool fill_fields(const struct vxc_request *r, struct vxc_message *m)
{
    if ((r->operation == VXC_CALL_LIMIT_SET && r->id > UINT8_MAX) ||
        (r->operation == VXC_CALL_SITE_FAILOVER && r->id > UINT32_MAX)) {
        return false;
    }
    switch (r->operation) {
#define A(field, argument) fields->field = GET_##argument(r);
#define C(NAME, name, arguments)                                                                   \
    case VXC_CALL_##NAME: {                                                                        \
        struct vxc_msg_##name *fields = &m->name;                                                  \
        (void)fields; /* unused for a message without fields */                                    \
        arguments return true;                                                                     \
    }
        VXC_REQUEST_MAP(C, SKIP, SKIP, A)
#undef C
#undef A
    case VXC_CALL_USER_SET:
        m->user_set = (struct vxc_msg_user_set){.name = vxc_slice_of(r->name),
                                                .flags = (uint32_t)r->id,
                                                .if_index = (uint64_t)r->expected_number};
        return read_items(r->key, &m->user_set.grants) &&
               read_items(r->value, &m->user_set.tokens) &&
               read_items(r->expected, &m->user_set.certificates);
    default:
        return false;
    }
}

[[nodiscard]] static int check_sizes(const struct vxc_request *r, struct vxc_error *err)
{
    if (r->name.size > VXC_NAME_SIZE_MAX) {
        return vxc_error_set(err, VXC_ETOOBIG, "the name has %zu bytes; the limit is %u",
                             r->name.size, VXC_NAME_SIZE_MAX);
    }
    if (r->key.size > VXC_KEY_SIZE_MAX) {
        return vxc_error_set(err, VXC_ETOOBIG, "the key has %zu bytes; the limit is %u",
                             r->key.size, VXC_KEY_SIZE_MAX);
    }
    /* A set element is sent in `value`, but has the size limit of a key. */
    const bool element =
        vxc_op_info(vxc_message_op((uint16_t)r->operation))->object == VXC_OBJECT_SET;
    const size_t value_max = element ? VXC_KEY_SIZE_MAX : VXC_VALUE_SIZE_MAX;
    if (r->value.size > value_max || r->expected.size > VXC_VALUE_SIZE_MAX) {
        return vxc_error_set(err, VXC_ETOOBIG, "the value has %zu bytes; the limit is %zu",
                             r->value.size > value_max ? r->value.size : r->expected.size,
                             value_max);
    }
    return 0;
}

/* Converts any request but a transaction to a message that borrows from it. */
[[nodiscard]] static int fill_message(const struct vxc_request *r, struct vxc_message *m,
                                      struct vxc_error *err)
{
    const int rv = check_sizes(r, err);
    if (rv != 0) {
        return rv;
    }
    memset(m, 0, sizeof *m);
    m->kind = (uint16_t)r->operation;
    if (fill_fields(r, m)) {
        return 0;
    }
    return vxc_error_set(err, VXC_EINVAL, "unknown operation %d", r->operation);
}

/* Appends an item to a transaction's message list: a u16 kind, then the length-prefixed payload. */
[[nodiscard]] static int append_message(const struct vxc_message *m, struct vxc_buffer *raw)
{
    struct vxc_buffer payload = {0};
    int rv = vxc_message_encode(m, &payload);

    if (rv == 0) {
        rv = vxc_buffer_put_u16(raw, m->kind);
    }
    if (rv == 0) {
        rv = vxc_buffer_put_bytes(raw, vxc_buffer_slice(&payload));
    }
    vxc_buffer_free(&payload);
    return rv;
}

[[nodiscard]] static int write_compares(const struct vxc_request *r, struct vxc_buffer *raw)
{
    int rv = 0;
    for (size_t i = 0; rv == 0 && i < r->compares_count; i++) {
        const struct vxc_condition_on *c = &r->compares[i];
        struct vxc_message m = {.kind = VXC_KIND_COMPARE};
        m.compare = (struct vxc_msg_compare){.target = (uint16_t)c->target,
                                             .operator = (uint8_t)c->condition,
                                             .name = vxc_slice_of(c->name),
                                             .key = vxc_slice_of(c->key),
                                             .expected = vxc_slice_of(c->expected),
                                             .number = c->number};
        rv = append_message(&m, raw);
    }
    return rv;
}

[[nodiscard]] static int write_transaction_operations(const struct vxc_request *calls, size_t count,
                                                      struct vxc_buffer *raw, struct vxc_error *err)
{
    for (size_t i = 0; i < count; i++) {
        struct vxc_message m;
        int rv = fill_message(&calls[i], &m, err);
        if (rv == 0) {
            rv = append_message(&m, raw);
        }
        if (rv != 0) {
            return rv;
        }
    }
    return 0;
}

[[nodiscard]] static int write_transaction(const struct vxc_request *r, struct vxc_buffer *out,
                                           struct vxc_error *err)
{
    struct vxc_buffer compares = {0}, then_raw = {0}, else_raw = {0};
    int rv;

    if (r->compares_count + r->then_count + r->else_count > VXC_TRANSACTION_OPS_MAX) {
        return vxc_error_set(
            err, VXC_ETOOBIG, "the transaction has %zu operations; the limit is %u",
            r->compares_count + r->then_count + r->else_count, VXC_TRANSACTION_OPS_MAX);
    }
    rv = write_compares(r, &compares);
    if (rv == 0) {
        rv = write_transaction_operations(r->then_calls, r->then_count, &then_raw, err);
    }
    if (rv == 0) {
        rv = write_transaction_operations(r->else_calls, r->else_count, &else_raw, err);
    }
    if (rv == 0) {
        struct vxc_message m = {.kind = VXC_KIND_TRANSACTION};
        m.transaction.compares =
            (struct vxc_list){(uint32_t)r->compares_count, vxc_buffer_slice(&compares)};
        m.transaction.then_operations =
            (struct vxc_list){(uint32_t)r->then_count, vxc_buffer_slice(&then_raw)};
        m.transaction.else_operations =
            (struct vxc_list){(uint32_t)r->else_count, vxc_buffer_slice(&else_raw)};
        rv = vxc_message_encode(&m, out);
    }
    vxc_buffer_free(&compares);
    vxc_buffer_free(&then_raw);
    vxc_buffer_free(&else_raw);
    return rv;
}

/* Whether the value is borrowed instead of copied. */
static bool is_value_borrowed(const struct vxc_request *request)
{
    return (request->flags & VXC_REQUEST_BORROW) != 0 &&
           request->value.size >= VXC_CLIENT_BORROW_SIZE_MIN;
}

[[nodiscard]] static int write_single_request(const struct vxc_request *request,
                                              struct vxc_buffer *out, struct vxc_slice *lent,
                                              size_t *lent_at, struct vxc_error *err)
{
    struct vxc_message m;
    int rv = fill_message(request, &m, err);

    if (rv == 0 && lent != NULL && is_value_borrowed(request)) {
        *lent = vxc_slice_of(request->value);
        rv = vxc_message_encode_with_borrowed_field(&m, *lent, out, lent_at);
        if (rv != VXC_EINVAL) { /* VXC_EINVAL: the message has no value field */
            return rv;
        }
        *lent = vxc_slice(NULL, 0);
        rv = 0;
    }
    return rv == 0 ? vxc_message_encode(&m, out) : rv;
}

int vxc_payload_write_zero_copy(const struct vxc_request *request, struct vxc_buffer *out,
                                struct vxc_slice *lent, size_t *lent_at, struct vxc_error *err)
{
    const size_t before = out->size;
    size_t size;
    int rv;

    if (request->struct_size != sizeof *request) {
        return vxc_error_set(err, VXC_EINVAL, "the request was not initialized with vxc_request()");
    }
    if (lent != NULL) {
        *lent = vxc_slice(NULL, 0);
    }
    rv = request->operation == VXC_CALL_TRANSACTION
             ? write_transaction(request, out, err)
             : write_single_request(request, out, lent, lent_at, err);
    size = out->size - before + (lent != NULL ? lent->size : 0);
    if (rv == 0 && size > VXC_FRAME_SIZE_MAX - VXC_FRAME_HEADER_SIZE - 16) {
        rv = vxc_error_set(err, VXC_ETOOBIG, "the request has %zu bytes; the limit is %u", size,
                           VXC_FRAME_SIZE_MAX);
    }
    if (rv != 0) {
        out->size = before;
    }
    if (rv == VXC_ENOMEM) {
        return vxc_error_set(err, rv, "%s", vxc_strerror(rv));
    }
    return rv;
}

int vxc_payload_write(const struct vxc_request *request, struct vxc_buffer *out,
                      struct vxc_error *err)
{
    return vxc_payload_write_zero_copy(request, out, NULL, NULL, err);
}
