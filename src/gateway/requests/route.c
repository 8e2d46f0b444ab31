/* Turns a request into a command or query of the state machine. The regular cases come from
 * VXC_REQUEST_MAP in message.def. */
#include "base/planted.h"
#include "gateway/internal.h"

#include <string.h>

static struct vxc_slice bytes_or_null(struct vxc_opt_bytes given)
{
    return given.present ? given.bytes : vxc_slice(NULL, 0);
}

/* Maps each argument name in message.def to a command field. */
#define SET_name(c, v)         ((c)->name = (v))
#define SET_key(c, v)          ((c)->key = (v))
#define SET_value(c, v)        ((c)->value = (v))
#define SET_expected(c, v)     ((c)->expect = (v))
#define SET_element(c, v)      ((c)->key = (v))
#define SET_cursor(c, v)       ((c)->key = bytes_or_null(v))
#define SET_value_cursor(c, v) ((c)->expect = bytes_or_null(v))
#define SET_optional_key(c, v) ((c)->key = bytes_or_null(v))
#define SET_map_to_clear(c, v) ((c)->name = bytes_or_null(v))
#define SET_want_old(c, v)     ((c)->flags = (v) ? VXC_COMMAND_WANT_OLD : 0)
#define SET_stream(c, v)       ((c)->b = (v))
#define SET_ttl(c, v)          ((c)->a = (int64_t)(v))
#define SET_id(c, v)           ((c)->a = (int64_t)(v))
#define SET_number(c, v)       ((c)->a = (v))
#define SET_old_number(c, v)   ((c)->a = (v))
#define SET_what(c, v)         ((c)->a = (v))
#define SET_resource(c, v)     ((c)->a = (v))
#define SET_flags(c, v)        ((c)->a = (v))
#define SET_new_number(c, v)   ((c)->b = (uint64_t)(v))
#define SET_token(c, v)        ((c)->b = (v))
#define SET_amount(c, v)       ((c)->b = (v))
#define SET_holder(c, v)       ((c)->session = (v))
#define SET_prefix(c, v)       ((c)->value = (v))
#define SET_rows(c, v)         ((c)->b |= (uint64_t)(v) << 32)
#define SET_bytes(c, v)        ((c)->b |= (v))

/* Sets the operation, and the arguments that VXC_REQUEST_MAP lists. */
static void fill_command(const struct vxc_message *m, struct vxc_command *c)
{
    memset(c, 0, sizeof *c);
    c->op = vxc_message_op(m->kind);
    switch (m->kind) {
#define A(field, argument) SET_##argument(c, fields->field);
#define S(NAME, OP)
#define R(NAME, name, OP, arguments) C(NAME, name, arguments)
#define C(NAME, name, arguments)                                                                   \
    case VXC_KIND_##NAME: {                                                                        \
        const struct vxc_msg_##name *fields = &m->name;                                            \
        (void)fields; /* unused if there are no arguments */                                       \
        arguments break;                                                                           \
    }
        VXC_REQUEST_MAP(C, R, S, A)
#undef C
#undef R
#undef S
#undef A
    default:
        break;
    }
}

[[nodiscard]] static int fail_invalid(const char **text, const char *reason)
{
    *text = reason;
    return VXC_EINVAL;
}

/* ---- special requests ---- */

/* Encodes the session's full set of registrations as a list of commands. */
[[nodiscard]] static int route_registration_resync(const struct vxc_message *m,
                                                   struct vxc_buffer *scratch,
                                                   struct vxc_command *c, const char **text)
{
    struct vxc_list list = m->registration_resync.registrations;
    struct vxc_slice payload;
    uint16_t kind;
    int rv = vxc_buffer_put_u32(scratch, list.count);

    while (rv == 0 && vxc_list_next_message(&list, &kind, &payload)) {
        struct vxc_message item;
        struct vxc_command add;
        struct vxc_buffer encoded = {0};

        if (kind != VXC_KIND_REGISTRATION_ADD || vxc_message_decode(kind, payload, &item) != 0) {
            *text = "resync: every item must be a registration_add";
            return VXC_EINVAL;
        }
        rv = vxc_route_to_command(&item, NULL, &add, text);
        rv = rv != 0 ? rv : vxc_command_encode(&add, &encoded);
        rv = rv != 0 ? rv : vxc_buffer_put_bytes(scratch, vxc_buffer_slice(&encoded));
        vxc_buffer_free(&encoded);
    }
    c->value = vxc_buffer_slice(scratch);
    return rv;
}

[[nodiscard]] static int route_node_start(const struct vxc_msg_node_start *start,
                                          struct vxc_buffer *scratch, struct vxc_command *c)
{
    int rv = vxc_buffer_put_u32(scratch, start->ephemeral.count);

    rv = rv != 0 ? rv
                 : vxc_buffer_append(scratch, start->ephemeral.raw.data, start->ephemeral.raw.size);
    *c = (struct vxc_command){.op = VXC_OP_NODE_JOIN,
                              .name = bytes_or_null(start->clear_map_if_first),
                              .key = start->node_id,
                              .value = start->info,
                              .expect = vxc_buffer_slice(scratch)};
    return rv;
}

/* Appends a list with its u32 size. Wire and state share the format: u32 count, then items. */
[[nodiscard]] static int put_list(struct vxc_list list, struct vxc_buffer *out)
{
    int rv = vxc_buffer_put_u32(out, (uint32_t)list.raw.size + 4);

    rv = rv != 0 ? rv : vxc_buffer_put_u32(out, list.count);
    return rv != 0 ? rv : vxc_buffer_append(out, list.raw.data, list.raw.size);
}

[[nodiscard]] static int route_user_set(const struct vxc_msg_user_set *set,
                                        struct vxc_buffer *scratch, struct vxc_command *c)
{
    int rv = put_list(set->grants, scratch);

    rv = rv != 0 ? rv : put_list(set->tokens, scratch);
    rv = rv != 0 ? rv : put_list(set->certificates, scratch);
    c->name = set->name;
    c->a = set->flags;
    c->b = set->if_index;
    c->value = vxc_buffer_slice(scratch);
    return rv;
}

/* Builds the enclosed write's command, with a fence. */
[[nodiscard]] static int route_fenced_write(const struct vxc_msg_fenced_write *fenced,
                                            struct vxc_command *c, const char **text)
{
    struct vxc_list list = fenced->write;
    struct vxc_message write;
    struct vxc_slice payload;
    uint16_t kind;
    int rv;

    if (fenced->token == 0) {
        return fail_invalid(text, "fenced write: 0 is not a fencing token");
    }
    if (list.count != 1 || !vxc_list_next_message(&list, &kind, &payload) ||
        kind < VXC_KIND_ERROR_REPLY || !vxc_op_is_on_collection_or_counter(vxc_message_op(kind)) ||
        vxc_message_is_read(kind) || vxc_message_decode(kind, payload, &write) != 0) {
        return fail_invalid(text,
                            "fenced write: expected one write to a map, set, multimap or counter");
    }
    rv = vxc_route_to_command(&write, NULL, c, text);
    c->fence = (struct vxc_lock_fence){.token = fenced->token, .lock = fenced->lock};
    return rv;
}

/* ---- transactions ---- */

/* A compare becomes a query with the comparison in its flags. */
[[nodiscard]] static int route_compare(struct vxc_slice payload, struct vxc_command *c,
                                       const char **text)
{
    struct vxc_message m;

    if (vxc_message_decode(VXC_KIND_COMPARE, payload, &m) != 0) {
        *text = "transaction: malformed comparison";
        return VXC_EINVAL;
    }
    if (m.compare.target != VXC_KIND_MAP_GET && m.compare.target != VXC_KIND_SET_CONTAINS &&
        m.compare.target != VXC_KIND_COUNTER_GET && m.compare.target != VXC_KIND_LOCK_GET) {
        *text = "transaction: a comparison must use map_get, set_contains, counter_get or lock_get";
        return VXC_EINVAL;
    }
    c->op = vxc_message_op(m.compare.target);
    c->flags = m.compare.operator;
    c->name = m.compare.name, c->key = m.compare.key;
    c->expect = m.compare.expected, c->b = (uint64_t)m.compare.number;
    return 0;
}

static bool allowed_in_transaction(uint16_t kind)
{
    return kind >= VXC_KIND_ERROR_REPLY && vxc_op_info(vxc_message_op(kind))->nest == VXC_NEST_ANY;
}

/* Appends one list of nested commands to `out`. */
[[nodiscard]] static int put_nested_commands(struct vxc_list list, bool compares,
                                             struct vxc_buffer *out, const char **text)
{
    struct vxc_buffer encoded = {0};
    struct vxc_slice payload;
    uint16_t kind;
    int rv = vxc_buffer_put_u32(out, list.count);

    while (rv == 0 && vxc_list_next_message(&list, &kind, &payload)) {
        struct vxc_command c = {0};
        struct vxc_message m;

        if (compares) {
            rv = route_compare(payload, &c, text);
        } else if (!allowed_in_transaction(kind) || vxc_message_decode(kind, payload, &m) != 0) {
            *text = "transaction: malformed or unsupported operation; only map, set and counter "
                    "operations are allowed, except scans and lists";
            rv = VXC_EINVAL;
        } else {
            rv = vxc_route_to_command(&m, NULL, &c, text);
        }
        vxc_buffer_clear(&encoded);
        rv = rv != 0 ? rv : vxc_command_encode(&c, &encoded);
        rv = rv != 0 ? rv : vxc_buffer_put_bytes(out, vxc_buffer_slice(&encoded));
    }
    vxc_buffer_free(&encoded);
    return rv;
}

[[nodiscard]] static int route_transaction(const struct vxc_msg_transaction *t,
                                           struct vxc_buffer *scratch, struct vxc_command *c,
                                           const char **text)
{
    size_t then_at;
    size_t else_at;
    int rv;

    if (t->compares.count > VXC_TRANSACTION_OPS_MAX ||
        t->then_operations.count > VXC_TRANSACTION_OPS_MAX ||
        t->else_operations.count > VXC_TRANSACTION_OPS_MAX) {
        *text = "transaction: too many operations (the limit is 1024 per list)";
        return VXC_ETOOBIG;
    }
    rv = put_nested_commands(t->compares, true, scratch, text);
    then_at = scratch->size;
    rv = rv != 0 ? rv : put_nested_commands(t->then_operations, false, scratch, text);
    else_at = scratch->size;
    rv = rv != 0 ? rv : put_nested_commands(t->else_operations, false, scratch, text);
    c->key = vxc_slice(scratch->data, then_at);
    c->value = vxc_slice(scratch->data + then_at, else_at - then_at);
    c->expect = vxc_slice(scratch->data + else_at, scratch->size - else_at);
    return rv;
}

/* Format: u16 number of then-operations, their u16 kinds, then those of the else-operations. */
int vxc_route_transaction_kinds(const struct vxc_message *m, struct vxc_buffer *kinds)
{
    struct vxc_list lists[2] = {m->transaction.then_operations, m->transaction.else_operations};
    int rv = vxc_buffer_put_u16(kinds, (uint16_t)lists[0].count);

    for (int i = 0; i < 2; i++) {
        struct vxc_slice payload;
        uint16_t kind;

        while (rv == 0 && vxc_list_next_message(&lists[i], &kind, &payload)) {
            rv = vxc_buffer_put_u16(kinds, kind);
        }
    }
    return rv;
}

/* vxc_route_check_format() does not look into lists of commands. */
#define X(NAME, number, text, OBJECT, PERMISSION, EFFECT, SPACE, AUDIT, NEST, format, traits)      \
    static_assert(format <= VXC_FORMAT_SERVED_MIN || VXC_NEST_##NEST == VXC_NEST_NO,               \
                  #NAME ": refuse it in a list too until the state has migrated");
#include "base/operation.def"
#undef X

int vxc_route_check_format(const struct vxc_command *c, unsigned format, const char **text)
{
    if (vxc_op_info(c->op)->format <= format || VXC_PLANTED(new_operation_in_old_format)) {
        return 0;
    }
    *text = "the write had no effect: it needs a newer state format, but a member runs an older "
            "release, holds the format with --state-format or is unreachable; upgrade or start "
            "the member, or remove the option (see vxc status)";
    return VXC_EUNSUPPORTED;
}

static bool op_creates_object_implicitly(uint16_t op)
{
    const uint8_t object = vxc_op_info(op)->object;

    return vxc_op_has_effect(op, VXC_EFFECTS_PUT) &&
           (object == VXC_OBJECT_MAP || object == VXC_OBJECT_SET || object == VXC_OBJECT_MULTIMAP);
}

static bool any_op_creates_object_implicitly(struct vxc_list operations)
{
    struct vxc_slice payload;
    uint16_t kind;

    while (vxc_list_next_message(&operations, &kind, &payload)) {
        if (op_creates_object_implicitly(vxc_message_op(kind))) {
            return true;
        }
    }
    return false;
}

bool vxc_route_may_create_object(const struct vxc_message *m, const struct vxc_command *c)
{
    if (m->kind != VXC_KIND_TRANSACTION) {
        return op_creates_object_implicitly(c->op);
    }
    return any_op_creates_object_implicitly(m->transaction.then_operations) ||
           any_op_creates_object_implicitly(m->transaction.else_operations);
}

/* Validates and completes the command. Not inlined, so that a get does not pay for its stack
 * frame. */
__attribute__((noinline)) static int complete_command(const struct vxc_message *m,
                                                      struct vxc_buffer *scratch,
                                                      struct vxc_command *c, const char **text)
{
    if (c->a < 0 && c->a != VXC_COMMAND_KEEP_TTL && vxc_op_has_ttl(c->op)) {
        return fail_invalid(text, "the TTL is too long; use 0 for no expiry");
    }
    switch (m->kind) {
    case VXC_KIND_MAP_PUT_IF_ABSENT:
    case VXC_KIND_MAP_REPLACE:
        c->flags = VXC_COMMAND_WANT_OLD;
        return 0;
    case VXC_KIND_SET_SCAN:
    case VXC_KIND_LEGACY_KEYS:
        c->a = VXC_SCAN_KEYS;
        return 0;
    case VXC_KIND_LEGACY_VALUES:
        c->a = VXC_SCAN_VALUES;
        return 0;
    case VXC_KIND_LEGACY_ENTRIES:
        c->a = VXC_SCAN_ENTRIES;
        return 0;
    case VXC_KIND_MAP_SCAN:
        return c->a >= VXC_SCAN_KEYS && c->a <= VXC_SCAN_TIMED_ENTRIES
                   ? 0
                   : fail_invalid(text, "scan: the field \"what\" must be 1 (keys), 2 (values), 3 "
                                        "(entries) or 4 (entries with expiry times)");
    case VXC_KIND_MULTIMAP_SCAN:
        return c->a >= VXC_SCAN_KEYS && c->a <= VXC_SCAN_ENTRIES
                   ? 0
                   : fail_invalid(text,
                                  "scan: the field \"what\" must be 1 (keys), 2 (values) or 3 "
                                  "(entries)");
    case VXC_KIND_LOCK_ACQUIRE:
        return c->a >= -1
                   ? 0
                   : fail_invalid(text, "lock: wait_ms must be -1 (wait indefinitely), 0 (do not "
                                        "wait) or positive");
    case VXC_KIND_LOCK_SEARCH:
        return c->a == VXC_SEARCH_HELD || c->a == VXC_SEARCH_AWAITED
                   ? 0
                   : fail_invalid(
                         text, "lock search: the field \"what\" must be 1 (held) or 2 (awaited)");
    case VXC_KIND_WATCH_ADD:
        return c->a >= VXC_WATCH_MAP && c->a <= VXC_WATCH_REGISTRATIONS
                   ? 0
                   : fail_invalid(text, "watch: invalid target kind; expected 1 to 7");
    case VXC_KIND_REGISTRATION_RESYNC:
        return route_registration_resync(m, scratch, c, text);
    case VXC_KIND_NODE_START:
        return route_node_start(&m->node_start, scratch, c);
    case VXC_KIND_USER_SET:
        return route_user_set(&m->user_set, scratch, c);
    case VXC_KIND_FENCED_WRITE:
        return route_fenced_write(&m->fenced_write, c, text);
    case VXC_KIND_TRANSACTION:
        return route_transaction(&m->transaction, scratch, c, text);
    default:
        return c->op != 0 ? 0 : VXC_EKIND;
    }
}

int vxc_route_to_command(const struct vxc_message *m, struct vxc_buffer *scratch,
                         struct vxc_command *c, const char **text)
{
    fill_command(m, c);
    if (scratch != NULL) {
        vxc_buffer_clear(scratch);
    }
    return vxc_op_has_effect(c->op, VXC_EFFECT_GET) ? 0 : complete_command(m, scratch, c, text);
}
