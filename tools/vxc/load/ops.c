#include "tools/vxc/load/ops.h"

#include "wire/message.h"

#include <stdio.h>
#include <stdlib.h>

constexpr unsigned POOL_SIZE = 256u * VXC_KIB; /* a power of two that fits the L2 cache */
constexpr unsigned KEY_SIZE = VXC_LOAD_KEY_SIZE;
constexpr unsigned PUT_TAIL = 9; /* ttl u64, want_old u8: both 0 */
#define MAP_NAME       "bench"
#define COUNTER_PREFIX "bench/"

/* Offsets of the variable fields in a template frame. */
enum {
    KEY_OFFSET = VXC_FRAME_HEADER_SIZE + 4 + (sizeof MAP_NAME - 1) + 4,
    VALUE_OFFSET = KEY_OFFSET + KEY_SIZE + 4,
    NUMBER_OFFSET = VXC_FRAME_HEADER_SIZE + 4 + (sizeof COUNTER_PREFIX - 1)
};

/* ---- randomness, keys ---- */

static uint64_t next_random(struct vxc_load_ops *ops)
{
    ops->random ^= ops->random << 13;
    ops->random ^= ops->random >> 7;
    ops->random ^= ops->random << 17;
    return ops->random;
}

/* Uniform in [0, limit), for limits far below 2^32. */
static uint64_t random_below(struct vxc_load_ops *ops, uint64_t limit)
{
    return (next_random(ops) >> 32) * limit >> 32;
}

static void write_digits(uint8_t *at, unsigned width, uint64_t number)
{
    for (unsigned i = width; i > 0; i--) {
        at[i - 1] = (uint8_t)('0' + number % 10);
        number /= 10;
    }
}

static unsigned digits_of(uint64_t number)
{
    unsigned digits = 1;

    while (number >= 10) {
        number /= 10;
        digits++;
    }
    return digits;
}

void vxc_load_key(char out[VXC_LOAD_KEY_SIZE], uint64_t number)
{
    memcpy(out, "key:", 4);
    write_digits((uint8_t *)out + 4, KEY_SIZE - 4, number);
}

/* ---- template frames ---- */

[[nodiscard]] static int make_get_template(struct vxc_buffer *out)
{
    char key[KEY_SIZE];
    const size_t at = vxc_frame_begin(out, VXC_FRAME_REQUEST, VXC_KIND_MAP_GET, 0);

    vxc_load_key(key, 0);
    (void)vxc_buffer_put_bytes(out, vxc_slice_of_string(MAP_NAME)); /* space was reserved */
    (void)vxc_buffer_put_bytes(out, vxc_slice(key, KEY_SIZE));
    return vxc_frame_finish(out, at);
}

/* Encodes a full put, so that the header has the final size, then truncates it before the value. */
[[nodiscard]] static int make_put_template(struct vxc_buffer *out, struct vxc_slice value)
{
    char key[KEY_SIZE];
    const size_t at = vxc_frame_begin(out, VXC_FRAME_REQUEST, VXC_KIND_MAP_PUT, 0);
    int rv;

    vxc_load_key(key, 0);
    (void)vxc_buffer_put_bytes(out, vxc_slice_of_string(MAP_NAME)); /* space was reserved */
    (void)vxc_buffer_put_bytes(out, vxc_slice(key, KEY_SIZE));
    (void)vxc_buffer_put_bytes(out, value);
    (void)vxc_buffer_put_u64(out, 0); /* no ttl */
    (void)vxc_buffer_put_u8(out, 0);  /* the old value is not wanted */
    rv = vxc_frame_finish(out, at);
    out->size = rv == VXC_OK ? VALUE_OFFSET : out->size;
    return rv;
}

[[nodiscard]] static int make_counter_add_template(struct vxc_buffer *out, unsigned digits)
{
    uint8_t name[sizeof COUNTER_PREFIX + VXC_LOAD_DIGITS_MAX] = COUNTER_PREFIX "000000000";
    const size_t at = vxc_frame_begin(out, VXC_FRAME_REQUEST, VXC_KIND_COUNTER_ADD, 0);

    /* space was reserved */
    (void)vxc_buffer_put_bytes(out, vxc_slice(name, sizeof COUNTER_PREFIX - 1 + digits));
    (void)vxc_buffer_put_u64(out, 1);
    (void)vxc_buffer_put_u8(out, 0); /* the old number is not wanted */
    return vxc_frame_finish(out, at);
}

static void fill_random_value_pool(struct vxc_load_ops *ops, size_t size)
{
    static const char alphabet[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

    for (size_t i = 0; i < size; i++) {
        ops->pool[i] = (uint8_t)alphabet[next_random(ops) >> 58];
    }
}

int vxc_load_ops_init(struct vxc_load_ops *ops, const struct vxc_load_options *options,
                      uint64_t seed)
{
    const size_t request_size_max = vxc_load_request_size_max(options);
    int rv = VXC_OK;

    *ops = (struct vxc_load_ops){.options = options, .random = seed};
    ops->pool = malloc(POOL_SIZE + options->value_size);
    if (ops->pool == NULL || vxc_buffer_reserve(&ops->get, request_size_max) != VXC_OK ||
        vxc_buffer_reserve(&ops->put, request_size_max) != VXC_OK ||
        vxc_buffer_reserve(&ops->ping, request_size_max) != VXC_OK) {
        return VXC_ENOMEM;
    }
    fill_random_value_pool(ops, POOL_SIZE + options->value_size);
    rv = make_get_template(&ops->get);
    rv =
        rv != VXC_OK ? rv : make_put_template(&ops->put, vxc_slice(ops->pool, options->value_size));
    rv = rv != VXC_OK
             ? rv
             : vxc_frame_finish(&ops->ping,
                                vxc_frame_begin(&ops->ping, VXC_FRAME_REQUEST | VXC_FRAME_PING,
                                                VXC_KIND_PING, 0));
    for (unsigned i = 0; rv == VXC_OK && i < VXC_LOAD_DIGITS_MAX; i++) {
        rv = vxc_buffer_reserve(&ops->add[i], request_size_max);
        rv = rv != VXC_OK ? rv : make_counter_add_template(&ops->add[i], i + 1);
    }
    return rv;
}

void vxc_load_ops_deinit(struct vxc_load_ops *ops)
{
    free(ops->pool);
    vxc_buffer_free(&ops->get);
    vxc_buffer_free(&ops->put);
    vxc_buffer_free(&ops->ping);
    for (unsigned i = 0; i < VXC_LOAD_DIGITS_MAX; i++) {
        vxc_buffer_free(&ops->add[i]);
    }
}

size_t vxc_load_request_size_max(const struct vxc_load_options *options)
{
    return 256u + options->value_size;
}

/* ---- requests ---- */

/* Appends a copy of a template. The caller fills it in and seals it. */
static uint8_t *copy_frame(struct vxc_buffer *out, const struct vxc_buffer *frame)
{
    uint8_t *at = out->data + out->size;

    memcpy(at, frame->data, frame->size);
    out->size += frame->size;
    return at;
}

static void append_get(struct vxc_load_ops *ops, uint32_t request_id, struct vxc_buffer *out)
{
    uint8_t *frame = copy_frame(out, &ops->get);

    write_digits(frame + KEY_OFFSET + 4, KEY_SIZE - 4, random_below(ops, ops->options->keys));
    vxc_frame_rewrite_request_id(frame, request_id);
}

void vxc_load_append_fill_request(struct vxc_load_ops *ops, uint64_t key, uint32_t request_id,
                                  struct vxc_buffer *out)
{
    const uint32_t value_size = ops->options->value_size;
    uint8_t *frame = copy_frame(out, &ops->put);

    write_digits(frame + KEY_OFFSET + 4, KEY_SIZE - 4, key);
    memcpy(out->data + out->size, ops->pool + next_random(ops) % POOL_SIZE, value_size);
    memset(out->data + out->size + value_size, 0, PUT_TAIL);
    out->size += value_size + PUT_TAIL;
    vxc_frame_rewrite_request_id(frame, request_id);
}

static void append_counter_add(struct vxc_load_ops *ops, uint32_t request_id,
                               struct vxc_buffer *out)
{
    const uint64_t number = random_below(ops, ops->options->keys);
    const unsigned digits = digits_of(number);
    uint8_t *frame = copy_frame(out, &ops->add[digits - 1]);

    write_digits(frame + NUMBER_OFFSET, digits, number);
    vxc_frame_rewrite_request_id(frame, request_id);
}

/* Only lock requests need a session. Their sequence numbers start at 1, and the floor acknowledges
 * all requests that are at least a full pipeline old. */
static void append_lock_request(const struct vxc_load_ops *ops, unsigned connection, uint64_t nth,
                                uint32_t request_id, struct vxc_buffer *out)
{
    char name[32];
    const int size = snprintf(name, sizeof name, "bench-%u", connection);
    const uint16_t kind = nth % 2 == 0 ? VXC_KIND_LOCK_ACQUIRE : VXC_KIND_LOCK_RELEASE;
    const unsigned pipeline = ops->options->pipeline;
    const uint64_t floor = nth > pipeline ? nth - pipeline : 0;
    const size_t at =
        vxc_frame_begin_sequenced(out, VXC_FRAME_REQUEST, kind, request_id, nth + 1, floor);

    (void)vxc_buffer_put_bytes(out, vxc_slice(name, (size_t)size)); /* space was reserved */
    (void)vxc_buffer_put_u64(out, 0); /* acquire: do not wait; release: any token */
    (void)vxc_frame_finish(out, at);  /* cannot fail for so small a frame */
}

static enum vxc_load_op operation_of_nth_request(const struct vxc_load_ops *ops,
                                                 unsigned connection, uint64_t nth)
{
    uint64_t decile;

    if (ops->options->op != VXC_LOAD_MIXED) {
        return ops->options->op;
    }
    decile = (((nth + connection) * UINT64_C(0x9e3779b97f4a7c15)) >> 32) * 10 >> 32;
    return decile < 7 ? VXC_LOAD_MAP_GET : decile < 9 ? VXC_LOAD_MAP_PUT : VXC_LOAD_COUNTER_ADD;
}

void vxc_load_append_request(struct vxc_load_ops *ops, unsigned connection, uint64_t nth,
                             uint32_t request_id, struct vxc_buffer *out)
{
    switch (operation_of_nth_request(ops, connection, nth)) {
    case VXC_LOAD_MAP_PUT:
        vxc_load_append_fill_request(ops, random_below(ops, ops->options->keys), request_id, out);
        break;
    case VXC_LOAD_MAP_GET:
        append_get(ops, request_id, out);
        break;
    case VXC_LOAD_COUNTER_ADD:
        append_counter_add(ops, request_id, out);
        break;
    case VXC_LOAD_LOCK:
        append_lock_request(ops, connection, nth, request_id, out);
        break;
    default:
        vxc_frame_rewrite_request_id(copy_frame(out, &ops->ping), request_id);
    }
}

/* ---- replies ---- */

[[nodiscard]] static int error_code_of(const struct vxc_frame *reply)
{
    int64_t code;

    if (reply->kind != VXC_KIND_ERROR_REPLY || reply->payload.size < 8) {
        return VXC_EPROTO;
    }
    code = (int64_t)vxc_load_u64(reply->payload.data);
    return code < 0 && code > -10000 ? (int)code : VXC_EPROTO;
}

/* Payload: index u64, present u8, length u32, value. */
[[nodiscard]] static int check_value_reply(const struct vxc_load_ops *ops,
                                           const struct vxc_frame *reply)
{
    const uint32_t value_size = ops->options->value_size;

    if (reply->payload.size < 9) {
        return VXC_EPROTO;
    }
    if (reply->payload.data[8] == 0) {
        return VXC_ENOTFOUND;
    }
    return reply->payload.size >= 13 && vxc_load_u32(reply->payload.data + 9) == value_size &&
                   reply->size >= VXC_FRAME_HEADER_SIZE + 13u + value_size
               ? VXC_OK
               : VXC_EPROTO;
}

/* Payload: index u64, then acquired u8 or truth u8. */
[[nodiscard]] static int check_lock_reply(const struct vxc_frame *reply)
{
    return reply->payload.size < 9       ? VXC_EPROTO
           : reply->payload.data[8] == 1 ? VXC_OK
                                         : VXC_ENOTHELD;
}

int vxc_load_check_put_reply(const struct vxc_frame *reply)
{
    return reply->kind != VXC_KIND_VALUE_REPLY ? error_code_of(reply)
           : reply->payload.size >= 9          ? VXC_OK
                                               : VXC_EPROTO;
}

int vxc_load_check_reply(const struct vxc_load_ops *ops, unsigned connection, uint64_t nth,
                         const struct vxc_frame *reply)
{
    static const uint16_t lock_kinds[] = {VXC_KIND_LOCK_REPLY, VXC_KIND_TRUTH_REPLY};

    switch (operation_of_nth_request(ops, connection, nth)) {
    case VXC_LOAD_MAP_PUT:
        return vxc_load_check_put_reply(reply);
    case VXC_LOAD_MAP_GET:
        return reply->kind == VXC_KIND_VALUE_REPLY ? check_value_reply(ops, reply)
                                                   : error_code_of(reply);
    case VXC_LOAD_COUNTER_ADD: /* index u64, number i64, found u8 */
        return reply->kind != VXC_KIND_NUMBER_REPLY ? error_code_of(reply)
               : reply->payload.size >= 17          ? VXC_OK
                                                    : VXC_EPROTO;
    case VXC_LOAD_LOCK:
        return reply->kind == lock_kinds[nth % 2] ? check_lock_reply(reply) : error_code_of(reply);
    default:
        return reply->kind == VXC_KIND_PONG && (reply->flags & VXC_FRAME_PONG) != 0
                   ? VXC_OK
                   : error_code_of(reply);
    }
}
