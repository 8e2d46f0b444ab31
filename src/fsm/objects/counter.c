/* Counters: one signed 64-bit number per name, wrapping around.
 *
 *   COUNTER_CREATE   name                         found = created now, with 0
 *   COUNTER_ADD      name, a = delta, WANT_OLD    number = new or old value; found = it existed
 *   COUNTER_CAS      name, a = expect, b = value  found = swapped; number = resulting value
 *   COUNTER_DESTROY  name                         found = removed
 *   COUNTER_GET      name                         absent: number 0, found false
 *   COUNTER_LIST     key = cursor, b = limits     pairs (name, value u64)
 *
 * An absent counter reads as 0. ADD or a successful CAS creates it.
 *
 *   row key  namespace u64 | name (or 440 bytes of it and 16 of its SHA-256)
 *   body     flags u8 (2: has full name) | version u64 | [name u32 length + bytes] |
 *            value u64
 */
#include "fsm/objects/element.h"

#include "base/check.h"
#include "fsm/objects/marked_names.h"
#include "fsm/objects/skip_cache.h"

enum { NAME_OFFSET = 8, VALUE_SIZE = 8 };

struct counter_lookup {
    struct vxc_row_key key;
    bool found;
    bool is_marked; /* not found, but its row still exists */
    uint64_t value; /* 0 when not found */
};

static void row_key(const struct vxc_command *command, struct vxc_row_key *key)
{
    vxc_row_key_begin(key);
    vxc_row_key_append_u64(key, command->namespace_id);
    vxc_row_key_append_user_key(key, command->name);
}

void vxc_counter_prefetch_memory(struct vxc_fsm *fsm, const struct vxc_command *command)
{
    VXC_UNINITIALIZED struct vxc_row_key key;

    if (command->name.size <= VXC_ROW_KEY_PLAIN_MAX) {
        /* hashing a long name would cost more than it saves */
        row_key(command, &key);
        vxc_table_prefetch_row(fsm->table, VXC_DB_COUNTERS, vxc_row_key_slice(&key));
    }
}

static bool find_counter(struct vxc_fsm *fsm, const struct vxc_command *command,
                         struct counter_lookup *lookup, struct vxc_result *result)
{
    struct vxc_element element;
    struct vxc_slice body;

    lookup->found = lookup->is_marked = false;
    lookup->value = 0;
    row_key(command, &lookup->key);
    if (vxc_table_get(fsm->table, VXC_DB_COUNTERS, vxc_row_key_slice(&lookup->key), &body) != 0) {
        return true;
    }
    if (vxc_element_decode(vxc_row_key_slice(&lookup->key), NAME_OFFSET, body, &element) != 0 ||
        element.value.size != VALUE_SIZE) {
        vxc_fsm_report_corruption(fsm, VXC_DB_COUNTERS, "malformed counter");
        return true;
    }
    if (lookup->key.hashed && !vxc_slice_equal(element.key, command->name)) {
        vxc_result_fail(result, VXC_ECONFLICT, VXC_TEXT_NAME_COLLISION);
        return false;
    }
    lookup->is_marked =
        vxc_counter_is_marked(fsm, command->namespace_id, command->name, element.version);
    lookup->found = !lookup->is_marked;
    lookup->value = lookup->found ? vxc_load_u64(element.value.data) : 0;
    return true;
}

/* Sets the value. On failure, nothing changes and *result is the error. */
static bool set_value(struct vxc_fsm *fsm, const struct vxc_command *command,
                      struct counter_lookup *lookup, uint64_t value, struct vxc_result *result)
{
    uint8_t raw[VALUE_SIZE];
    struct vxc_element element = {.version = vxc_fsm_current_row_version(fsm),
                                  .key = command->name,
                                  .value = {raw, sizeof raw}};

    if (!lookup->found && !lookup->is_marked) {
        const int64_t usage = vxc_usage_cost(vxc_counter_cost(command->name));

        if (!vxc_usage_check_growth(fsm, vxc_data_growth(command->namespace_id, usage), result)) {
            return false;
        }
        if (!vxc_quota_has_space(fsm, vxc_counter_cost(command->name))) {
            vxc_result_fail(result, VXC_ENOSPC, VXC_TEXT_QUOTA);
            return false;
        }
        vxc_quota_adjust(fsm, (int64_t)vxc_counter_cost(command->name));
        vxc_usage_adjust(fsm, command->namespace_id, usage);
        fsm->stats.counters++;
    }
    vxc_store_u64(raw, value);
    vxc_element_put(fsm, VXC_DB_COUNTERS, &lookup->key, &element);
    vxc_skip_cache_on_put(fsm, &lookup->key);
    return true;
}

static void notify(struct vxc_fsm *fsm, enum vxc_event_type type, const struct vxc_command *command,
                   uint64_t value)
{
    if (vxc_is_watched(fsm, VXC_WATCH_COUNTER, command->namespace_id, command->name)) {
        struct vxc_event event = {
            .type = type,
            .kind = VXC_WATCH_COUNTER,
            .name = command->name,
            .number = (int64_t)value,
        };
        vxc_watch_notify(fsm, command->namespace_id, &event);
    }
}

static void apply_add(struct vxc_fsm *fsm, const struct vxc_command *command,
                      struct counter_lookup *lookup, struct vxc_result *result)
{
    uint64_t value = lookup->value + (uint64_t)command->a; /* wraps around by definition */
    bool want_old = (command->flags & VXC_COMMAND_WANT_OLD) != 0;

    if (set_value(fsm, command, lookup, value, result)) {
        result->found = lookup->found;
        result->number = (int64_t)(want_old ? lookup->value : value);
        notify(fsm, VXC_EVENT_PUT, command, value);
    }
}

static void apply_cas(struct vxc_fsm *fsm, const struct vxc_command *command,
                      struct counter_lookup *lookup, struct vxc_result *result)
{
    if (lookup->value != (uint64_t)command->a) {
        result->number = (int64_t)lookup->value;
    } else if (set_value(fsm, command, lookup, command->b, result)) {
        result->found = true;
        result->number = (int64_t)command->b;
        notify(fsm, VXC_EVENT_PUT, command, command->b);
    }
}

static void remove_row(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice name)
{
    vxc_quota_adjust(fsm, -(int64_t)vxc_counter_cost(name));
    vxc_usage_adjust(fsm, vxc_load_be64(key.data), -vxc_usage_cost(vxc_counter_cost(name)));
    vxc_table_del(fsm->table, VXC_DB_COUNTERS, key);
    fsm->stats.counters--;
}

void vxc_counter_remove_row(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body)
{
    struct vxc_element element;

    if (vxc_element_decode(key, NAME_OFFSET, body, &element) == 0) {
        remove_row(fsm, key, element.key);
    }
}

void vxc_counter_remove(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice name)
{
    const struct vxc_command command = {.namespace_id = namespace_id, .name = name};
    struct vxc_result unused;
    struct counter_lookup lookup;

    if (find_counter(fsm, &command, &lookup, &unused) && lookup.found) {
        remove_row(fsm, vxc_row_key_slice(&lookup.key), name);
    }
}

bool vxc_counter_row_is_marked(const struct vxc_fsm *fsm, struct vxc_slice key,
                               struct vxc_slice body)
{
    struct vxc_element element;

    return vxc_element_decode(key, NAME_OFFSET, body, &element) == 0 &&
           vxc_counter_is_marked(fsm, vxc_load_be64(key.data), element.key, element.version);
}

static void apply_destroy(struct vxc_fsm *fsm, const struct vxc_command *command,
                          struct counter_lookup *lookup, struct vxc_result *result)
{
    if (!lookup->found) {
        return;
    }
    remove_row(fsm, vxc_row_key_slice(&lookup->key), command->name);
    result->found = true;
    result->number = (int64_t)lookup->value;
    notify(fsm, VXC_EVENT_DESTROY, command, 0);
}

void vxc_counter_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                       struct vxc_result *result)
{
    VXC_UNINITIALIZED struct counter_lookup lookup;

    if (!find_counter(fsm, command, &lookup, result)) {
        return;
    }
    switch (command->op) {
    case VXC_OP_COUNTER_CREATE:
        if (!lookup.found && set_value(fsm, command, &lookup, 0, result)) {
            result->found = true;
            notify(fsm, VXC_EVENT_PUT, command, 0);
        }
        break;
    case VXC_OP_COUNTER_ADD:
        apply_add(fsm, command, &lookup, result);
        break;
    case VXC_OP_COUNTER_CAS:
        apply_cas(fsm, command, &lookup, result);
        break;
    case VXC_OP_COUNTER_DESTROY:
        apply_destroy(fsm, command, &lookup, result);
        break;
    default:
        vxc_result_unimplemented(result);
        break;
    }
}

int64_t vxc_counter_row_usage(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice key,
                              struct vxc_slice body)
{
    struct vxc_element element;

    (void)fsm, (void)namespace_id;
    return vxc_element_decode(key, NAME_OFFSET, body, &element) == 0
               ? vxc_usage_cost(vxc_counter_cost(element.key))
               : -1;
}

static bool read_row(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body,
                     struct vxc_buffer *work, struct vxc_page_row *row)
{
    struct vxc_element element;

    (void)fsm, (void)work;
    if (vxc_element_decode(key, NAME_OFFSET, body, &element) != 0) {
        return false;
    }
    *row = (struct vxc_page_row){element.key, element.value, true};
    return true;
}

static void query_list(struct vxc_fsm *fsm, const struct vxc_command *query,
                       struct vxc_result *result)
{
    struct vxc_page_source source = {.db = VXC_DB_COUNTERS,
                                     .match = query->value,
                                     .corruption_text = "malformed counter",
                                     .read = read_row};

    vxc_row_key_begin(&source.prefix);
    vxc_row_key_append_u64(&source.prefix, query->namespace_id);
    vxc_page_read_rows(fsm, &source, query->key, query->b, NULL, result);
}

void vxc_counter_query(struct vxc_fsm *fsm, const struct vxc_command *query,
                       struct vxc_result *result)
{
    VXC_UNINITIALIZED struct counter_lookup lookup;

    if (query->op == VXC_OP_COUNTER_LIST) {
        query_list(fsm, query, result);
    } else if (query->op != VXC_OP_COUNTER_GET) {
        vxc_result_unimplemented(result);
    } else if (find_counter(fsm, query, &lookup, result)) {
        result->found = lookup.found;
        result->number = (int64_t)lookup.value;
    }
}
