#include "fsm/inspect/describe.h"

#include "base/error.h"
#include "fsm/expiry/deadline.h"
#include "fsm/objects/element.h"

enum {
    META_WORDS_OFFSET = 1 + 1 + 4 + 4 + 16,
    FORMAT_7_WORDS = 4,
    MULTIMAP_KEY_TAG = 'k',
};

/* ---- rows of objects ---- */

/* Adds the object's name, keyed by its kind, and its namespace. */
static void add_object(struct vxc_json *json, const struct vxc_object_header *header)
{
    static const char *const kinds[] = {"map", "set", "multimap"};

    vxc_json_bytes(json, kinds[header->kind - VXC_WATCH_MAP], header->name);
    vxc_json_u64(json, "namespace", header->namespace_id);
}

static bool is_header_of(enum vxc_database db, const struct vxc_object_header *header)
{
    return header->kind >= VXC_WATCH_MAP && header->kind <= VXC_WATCH_MULTIMAP &&
           vxc_object_database((enum vxc_watch_kind)header->kind) == db;
}

[[nodiscard]] static int describe_header(enum vxc_database db, struct vxc_slice key,
                                         struct vxc_slice body, struct vxc_json *json)
{
    struct vxc_object_header header;

    if (vxc_object_header_decode(body, &header) != 0 || !is_header_of(db, &header)) {
        return VXC_ECORRUPT;
    }
    add_object(json, &header);
    vxc_json_u64(json, "id", vxc_load_be64(key.data));
    vxc_json_u64(json, "generation", header.generation);
    vxc_json_u64(json, "count", header.count);
    vxc_json_u64(json, "bytes", header.bytes);
    vxc_json_u64(json, "created_index", header.created_index);
    if ((header.flags & VXC_OBJECT_TRANSIENT) != 0) {
        vxc_json_bool(json, "transient", true);
    }
    return 0;
}

[[nodiscard]] static int describe_map_entry(struct vxc_slice key, struct vxc_slice body,
                                            struct vxc_json *json)
{
    struct vxc_element element;

    if (vxc_element_decode(key, VXC_ROW_ELEMENT_KEY_MIN, body, &element) != 0) {
        return VXC_ECORRUPT;
    }
    vxc_json_bytes(json, "key", element.key);
    vxc_json_bytes(json, "value", element.value);
    vxc_json_u64(json, "version", element.version);
    if (element.expires_at_ms != 0) {
        vxc_json_u64(json, "expires_at_ms", element.expires_at_ms);
    }
    return 0;
}

[[nodiscard]] static int describe_set_member(struct vxc_slice key, struct vxc_slice body,
                                             struct vxc_json *json)
{
    struct vxc_element element;

    if (vxc_element_decode(key, VXC_ROW_ELEMENT_KEY_MIN, body, &element) != 0) {
        return VXC_ECORRUPT;
    }
    vxc_json_bytes(json, "value", element.key);
    vxc_json_u64(json, "version", element.version);
    return 0;
}

[[nodiscard]] static int describe_multimap_entry(struct vxc_slice key, struct vxc_slice body,
                                                 struct vxc_json *json)
{
    struct vxc_reader reader = vxc_reader(body);
    uint64_t version = vxc_reader_u64(&reader);
    struct vxc_slice entry_key = vxc_reader_bytes(&reader);

    if (key.size <= VXC_ROW_ELEMENT_KEY_MIN || !vxc_reader_ok(&reader)) {
        return VXC_ECORRUPT;
    }
    vxc_json_bytes(json, "key", entry_key);
    vxc_json_bytes(json, "value", vxc_slice(reader.cursor, vxc_reader_left(&reader)));
    vxc_json_u64(json, "version", version);
    return 0;
}

[[nodiscard]] static int describe_element(enum vxc_database db, struct vxc_slice key,
                                          struct vxc_slice body,
                                          const struct vxc_row_resolver *resolver,
                                          struct vxc_json *json)
{
    struct vxc_object_header header;
    struct vxc_slice header_body;

    if (key.size < VXC_ROW_ELEMENT_KEY_MIN) {
        return VXC_ECORRUPT;
    }
    if (resolver->object(resolver->data, db, vxc_load_be64(key.data), &header_body) != 0) {
        return VXC_ENOTFOUND; /* the object was destroyed */
    }
    if (vxc_object_header_decode(header_body, &header) != 0 || !is_header_of(db, &header)) {
        return VXC_ECORRUPT;
    }
    if (header.generation != vxc_load_be64(key.data + VXC_ROW_OBJECT_ID_SIZE)) {
        return VXC_ENOTFOUND; /* the object was cleared */
    }
    if (db == VXC_DB_MULTIMAPS && key.size > VXC_ROW_ELEMENT_KEY_MIN &&
        key.data[VXC_ROW_ELEMENT_KEY_MIN] == MULTIMAP_KEY_TAG) {
        return VXC_ENOTFOUND; /* hide a key's count row; its entries are shown */
    }
    add_object(json, &header);
    switch (db) {
    case VXC_DB_MAPS:
        return describe_map_entry(key, body, json);
    case VXC_DB_SETS:
        return describe_set_member(key, body, json);
    default:
        return describe_multimap_entry(key, body, json);
    }
}

/* ---- other rows ---- */

[[nodiscard]] static int describe_counter(struct vxc_slice key, struct vxc_slice body,
                                          struct vxc_json *json)
{
    struct vxc_element element;

    if (vxc_element_decode(key, 8, body, &element) != 0 || element.value.size != 8) {
        return VXC_ECORRUPT;
    }
    vxc_json_bytes(json, "counter", element.key);
    vxc_json_u64(json, "namespace", vxc_load_be64(key.data));
    vxc_json_i64(json, "value", (int64_t)vxc_load_u64(element.value.data));
    vxc_json_u64(json, "version", element.version);
    return 0;
}

[[nodiscard]] static int describe_namespace(struct vxc_slice key, struct vxc_slice body,
                                            struct vxc_json *json)
{
    struct vxc_element element;

    if (vxc_element_decode(key, 1, body, &element) != 0 || element.value.size != 8) {
        return VXC_ECORRUPT;
    }
    vxc_json_bytes(json, "namespace", element.key);
    vxc_json_u64(json, "id", vxc_load_u64(element.value.data));
    vxc_json_u64(json, "created_index", element.version);
    return 0;
}

[[nodiscard]] static int describe_meta(struct vxc_slice key, struct vxc_slice body,
                                       struct vxc_json *json)
{
    static const char *const words[] = {
        "applied_index", "applied_term", "stamp_ms",    "time_ms",       "next_id",
        "next_token",    "quota_bytes",  "quota_used",  "deadlines",     "objects",
        "counters",      "locks",        "locks_held",  "locks_waiting", "nodes",
        "registrations", "expired_rows", "version_min", "removed_items", "namespaces_removed",
        "flagged_id",
    };
    const size_t count = sizeof words / sizeof words[0] -
                         (body.size > 0 && body.data[0] >= VXC_FORMAT_MARKS ? 0 : FORMAT_7_WORDS);

    if (vxc_slice_equal(key, vxc_slice_of_string(VXC_INTENDED_TOPOLOGY_KEY))) {
        return vxc_intended_topology_describe(body, json);
    }
    if (!vxc_slice_equal(key, vxc_slice_of_string("fsm"))) {
        return VXC_ENOTFOUND; /* a row of the store itself */
    }
    if (body.size != META_WORDS_OFFSET + 8 * count) {
        return VXC_ECORRUPT;
    }
    vxc_json_u64(json, "format", body.data[0]);
    vxc_json_bool(json, "bootstrapped", body.data[1] != 0);
    vxc_json_u64(json, "applied_position", vxc_load_u32(body.data + 2));
    vxc_json_hex(json, "cluster_id", vxc_slice(body.data + 10, 16));
    for (size_t i = 0; i < count; i++) {
        vxc_json_u64(json, words[i], vxc_load_u64(body.data + META_WORDS_OFFSET + 8 * i));
    }
    return 0;
}

[[nodiscard]] static int describe_deadline(struct vxc_slice key, struct vxc_json *json)
{
    struct vxc_deadline deadline;

    if (!vxc_deadline_decode(key, &deadline)) {
        return VXC_ECORRUPT;
    }
    vxc_json_u64(json, "due_ms", deadline.due_ms);
    vxc_json_string(json, "kind",
                    deadline.kind == VXC_DEADLINE_MAP_ENTRY ? "map entry" : "lock wait");
    vxc_json_bytes(json, "row", deadline.row);
    return 0;
}

[[nodiscard]] static int describe_row(enum vxc_database db, struct vxc_slice key,
                                      struct vxc_slice body,
                                      const struct vxc_row_resolver *resolver,
                                      struct vxc_json *json)
{
    switch (db) {
    case VXC_DB_META:
        return describe_meta(key, body, json);
    case VXC_DB_NAMESPACES:
        return describe_namespace(key, body, json);
    case VXC_DB_MAPS:
    case VXC_DB_SETS:
    case VXC_DB_MULTIMAPS:
        return vxc_row_is_header(db, key) ? describe_header(db, key, body, json)
                                          : describe_element(db, key, body, resolver, json);
    case VXC_DB_COUNTERS:
        return describe_counter(key, body, json);
    case VXC_DB_LOCKS:
        return vxc_lock_describe_row(key, body, json);
    case VXC_DB_NODES:
        return vxc_node_describe_row(key, body, json);
    case VXC_DB_REGISTRATIONS:
        return vxc_registration_describe_row(key, body, resolver->address, json);
    case VXC_DB_SESSIONS:
        return vxc_session_describe_row(key, body, json);
    case VXC_DB_WATCHES:
        return vxc_watch_describe_row(key, body, json);
    case VXC_DB_DEADLINES:
        return describe_deadline(key, json);
    case VXC_DB_EVENTS:
        return vxc_event_describe_row(key, body, json);
    case VXC_DB_CLUSTER:
        return vxc_cluster_describe_row(key, body, json);
    default: /* `names` duplicates the headers, and `garbage` is node-local */
        return VXC_ENOTFOUND;
    }
}

int vxc_row_describe(enum vxc_database db, struct vxc_slice key, struct vxc_slice body,
                     const struct vxc_row_resolver *resolver, struct vxc_buffer *out)
{
    size_t start = out->size;
    struct vxc_json json;
    int rv;

    vxc_json_open(&json, out);
    vxc_json_string(&json, "db", vxc_database_name(db));
    rv = describe_row(db, key, body, resolver, &json);
    vxc_json_close(&json);
    if (rv == 0) {
        rv = json.code;
    }
    if (rv != 0) {
        out->size = start;
    }
    return rv;
}

/* ---- commands ---- */

static void add_u64_unless_zero(struct vxc_json *json, const char *name, uint64_t value)
{
    if (value != 0) {
        vxc_json_u64(json, name, value);
    }
}

static void add_bytes_if_given(struct vxc_json *json, const char *name, struct vxc_slice value)
{
    if (value.data != NULL) {
        vxc_json_bytes(json, name, value);
    }
}

/* Adds all fields except those that hold nested command lists. */
static void add_fields(const struct vxc_command *command, bool has_lists, struct vxc_json *json)
{
    bool transaction = command->op == VXC_OP_TRANSACTION;

    vxc_json_string(json, "op", vxc_op_name(command->op));
    vxc_json_u64(json, "namespace", command->namespace_id);
    add_u64_unless_zero(json, "flags", command->flags);
    add_u64_unless_zero(json, "session", command->session);
    add_u64_unless_zero(json, "sequence", command->sequence);
    add_u64_unless_zero(json, "floor", command->floor);
    add_u64_unless_zero(json, "ordered", command->is_ordered);
    if (command->a != 0) {
        vxc_json_i64(json, "a", command->a);
    }
    add_u64_unless_zero(json, "b", command->b);
    add_u64_unless_zero(json, "fence_token", command->fence.token);
    add_bytes_if_given(json, "fence_lock", command->fence.lock);
    add_bytes_if_given(json, "name", command->name);
    if (!transaction) {
        add_bytes_if_given(json, "key", command->key);
        add_bytes_if_given(json, "expect", command->expect);
    }
    if (!has_lists && command->op != VXC_OP_SESSION_OPEN) { /* whose value is the secret */
        add_bytes_if_given(json, "value", command->value);
    }
}

/* Adds the fields of a MEMBER_SET, with the incarnation in hex. */
static void add_member_set_command(const struct vxc_command *command, struct vxc_json *json)
{
    uint8_t incarnation[8];

    vxc_store_be64(incarnation, command->b);
    vxc_json_string(json, "op", vxc_op_name(command->op));
    vxc_json_i64(json, "member", command->a);
    add_bytes_if_given(json, "address", command->name);
    if (command->b != 0) {
        vxc_json_hex(json, "incarnation", vxc_slice(incarnation, sizeof incarnation));
    }
    if (command->value.size == 8) {
        vxc_json_u64(json, "life", vxc_load_u64(command->value.data));
    }
}

[[nodiscard]] static int add_list(struct vxc_json *json, const char *name, struct vxc_slice list)
{
    struct vxc_slice rest, bytes;
    struct vxc_command nested;
    uint32_t count;
    int rv = vxc_list_read_head(list, &count, &rest);

    vxc_json_array_open(json, name);
    for (uint32_t i = 0; rv == 0 && i < count; i++) {
        rv = vxc_list_next(&rest, &bytes);
        if (rv == 0) {
            rv = vxc_command_decode(bytes, &nested);
        }
        if (rv == 0) {
            vxc_json_item_open(json);
            add_fields(&nested, false, json);
            vxc_json_item_close(json);
        }
    }
    vxc_json_array_close(json);
    return rv;
}

int vxc_command_describe(const struct vxc_command *command, struct vxc_buffer *out)
{
    size_t start = out->size;
    bool transaction = command->op == VXC_OP_TRANSACTION;
    bool resync = command->op == VXC_OP_REGISTRATION_RESYNC;
    bool sync = command->op == VXC_OP_STATE_SYNC;
    struct vxc_json json;
    int rv = 0;

    if (vxc_op_name(command->op) == NULL) {
        return VXC_EVERSION;
    }
    vxc_json_open(&json, out);
    if (command->op == VXC_OP_MEMBER_SET) {
        add_member_set_command(command, &json);
    } else if (command->op == VXC_OP_FAILOVER) {
        vxc_json_string(&json, "op", vxc_op_name(command->op));
        (void)vxc_failover_describe(command->value, &json); /* apply rejects a malformed one */
    } else if (command->op == VXC_OP_TOPOLOGY_SET) {
        vxc_json_string(&json, "op", vxc_op_name(command->op));
        (void)vxc_intended_topology_describe(command->value,
                                             &json); /* apply rejects a malformed one */
    } else if (command->op == VXC_OP_USER_SET) {
        vxc_user_describe_set(command, &json);
    } else {
        add_fields(command, transaction || resync || sync, &json);
    }
    if (transaction) {
        rv = add_list(&json, "compares", command->key);
        rv = rv != 0 ? rv : add_list(&json, "then", command->value);
        rv = rv != 0 ? rv : add_list(&json, "else", command->expect);
    } else if (resync) {
        rv = add_list(&json, "registrations", command->value);
    } else if (sync) {
        rv = add_list(&json, "operations", command->value);
    }
    vxc_json_close(&json);
    rv = rv != 0 ? rv : json.code;
    if (rv != 0) {
        out->size = start;
    }
    return rv;
}
