/* Maps: entries by key, each with an optional time to live.
 *
 *   command            fields (a: TTL in ms)    found
 *   MAP_PUT            name key value a         an entry existed
 *   MAP_PUT_IF_ABSENT  name key value a         an entry existed, and is unchanged
 *   MAP_REMOVE         name key                 removed
 *   MAP_REMOVE_IF      name key expect          removed
 *   MAP_REPLACE        name key value a         replaced
 *   MAP_REPLACE_IF     name key expect value a  replaced
 *   MAP_TOUCH          name key a               the entry exists
 *   MAP_CREATE, MAP_CLEAR, MAP_DESTROY   name   see object.h
 *
 * With WANT_OLD, the previous value is returned whenever found is true. A TTL of 0 means no expiry
 * and cancels an earlier TTL; VXC_COMMAND_KEEP_TTL keeps it. A TTL counts from the stamp of the
 * write's log entry, so entries never expire early. Puts create the map.
 *
 * MAP_TOUCH sends no event: events carry no expiry times, so a copy of the map relies on the expiry
 * event, which follows at the new time.
 */
#include "fsm/objects/element.h"

#include "base/check.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "fsm/expiry/horizon.h"
#include "fsm/objects/skip_cache.h"

static uint64_t entry_size(struct vxc_slice key, struct vxc_slice value)
{
    return key.size + value.size;
}

static void set_previous_value(struct vxc_fsm *fsm, const struct vxc_command *command,
                               const struct vxc_element_lookup *lookup, struct vxc_result *result)
{
    result->found = lookup->found;
    if (lookup->found && (command->flags & VXC_COMMAND_WANT_OLD) != 0) {
        result->value = vxc_fsm_copy_to_scratch(fsm, lookup->old.value);
    }
}

/* Call before changing any row, which would invalidate the old value. */
static void notify(struct vxc_fsm *fsm, enum vxc_event_type type, const struct vxc_command *command,
                   const struct vxc_element_lookup *lookup)
{
    const struct vxc_slice none = {NULL, 0};

    if (vxc_is_watched(fsm, VXC_WATCH_MAP, command->namespace_id, command->name)) {
        struct vxc_event event = {
            .type = type,
            .kind = VXC_WATCH_MAP,
            .name = command->name,
            .key = command->key,
            .value = type == VXC_EVENT_PUT ? command->value : none,
            .old_value = lookup->found ? lookup->old.value : none,
            .existed = type == VXC_EVENT_PUT && lookup->found,
        };
        vxc_watch_notify(fsm, command->namespace_id, &event);
    }
}

bool vxc_map_check_ttl(const struct vxc_fsm *fsm, int64_t ttl_ms, struct vxc_result *result)
{
    if (ttl_ms == VXC_COMMAND_KEEP_TTL) {
        if (fsm->format >= VXC_FORMAT_KEEP_TTL) {
            return true;
        }
    } else if (ttl_ms >= 0 && vxc_add_saturating(fsm->stamp_ms, (uint64_t)ttl_ms) < UINT64_MAX) {
        return true;
    }
    vxc_result_fail(result, VXC_EINVAL,
                    ttl_ms == VXC_COMMAND_KEEP_TTL ? VXC_TEXT_OLD_FORMAT
                                                   : "the TTL is negative or too long");
    return false;
}

/* The expiry time that a write with this valid TTL gives the entry; 0 = never. */
static uint64_t expiry_of(const struct vxc_fsm *fsm, int64_t ttl_ms,
                          const struct vxc_element_lookup *lookup)
{
    if (ttl_ms == VXC_COMMAND_KEEP_TTL) {
        return lookup->found ? lookup->old.expires_at_ms : 0;
    }
    return ttl_ms == 0 ? 0 : fsm->stamp_ms + (uint64_t)ttl_ms;
}

/* Writes the entry's row and deadline. Its map exists, and `value` is not borrowed from a row. */
static void store_entry(struct vxc_fsm *fsm, const struct vxc_command *command,
                        const struct vxc_element_lookup *lookup, struct vxc_slice value)
{
    const uint64_t due_ms = expiry_of(fsm, command->a, lookup);
    const uint64_t old_due_ms = lookup->found ? lookup->old.expires_at_ms : 0;
    const uint64_t size = entry_size(command->key, value);
    const uint64_t old_size = lookup->found ? entry_size(command->key, lookup->old.value) : 0;
    const struct vxc_element element = {
        .version = fsm->index, .expires_at_ms = due_ms, .key = command->key, .value = value};

    if (old_due_ms != 0) {
        vxc_deadline_remove(fsm, old_due_ms, VXC_DEADLINE_MAP_ENTRY,
                            vxc_row_key_slice(&lookup->key), old_size);
    }
    if (due_ms != 0) {
        vxc_deadline_add(fsm, due_ms, VXC_DEADLINE_MAP_ENTRY, vxc_row_key_slice(&lookup->key),
                         size);
        lookup->object->header.flags |= fsm->format >= VXC_FORMAT_MARKS ? VXC_OBJECT_HAS_TTLS : 0;
    }
    vxc_element_put(fsm, VXC_DB_MAPS, &lookup->key, &element);
    vxc_skip_cache_on_put(fsm, &lookup->key);
    vxc_object_adjust_totals(fsm, lookup->object, lookup->found ? 0 : 1,
                             (int64_t)(size - old_size));
    if (due_ms != 0 && old_due_ms == 0) {
        fsm->reclaim.added++;
        vxc_usage_on_ttl_added(fsm, command->namespace_id);
    }
}

/* Writes the command's value. On failure, nothing changes and *result is the error. */
static void write_entry(struct vxc_fsm *fsm, const struct vxc_command *command,
                        struct vxc_element_lookup *lookup, struct vxc_result *result)
{
    uint64_t size = entry_size(command->key, command->value);
    uint64_t old_size = lookup->found ? entry_size(command->key, lookup->old.value) : 0;
    uint64_t name_cost = lookup->object == NULL ? vxc_object_cost(command->name) : 0;

    if (!vxc_object_check_namespace_limit(
            fsm, command, lookup->object,
            lookup->found ? (int64_t)(size - old_size) : vxc_usage_cost(size), result)) {
        return;
    }
    if (size > old_size && !vxc_quota_has_space(fsm, size - old_size + name_cost)) {
        vxc_result_fail(result, VXC_ENOSPC, VXC_TEXT_QUOTA);
        return;
    }
    set_previous_value(fsm, command, lookup, result);
    notify(fsm, VXC_EVENT_PUT, command, lookup);
    if (lookup->object == NULL) {
        lookup->object = vxc_object_create(fsm, VXC_WATCH_MAP, command);
        vxc_object_row_key(lookup->object, &lookup->key);
        vxc_row_key_append_user_key(&lookup->key, command->key);
    }
    store_entry(fsm, command, lookup, command->value);
}

/* The entry's size does not change, so no limit or quota applies. */
static void touch_entry(struct vxc_fsm *fsm, const struct vxc_command *command,
                        const struct vxc_element_lookup *lookup, struct vxc_result *result)
{
    result->found = lookup->found;
    if (lookup->found && expiry_of(fsm, command->a, lookup) != lookup->old.expires_at_ms) {
        store_entry(fsm, command, lookup, vxc_fsm_copy_to_scratch(fsm, lookup->old.value));
    }
}

size_t vxc_fsm_map_row_size(struct vxc_fsm *fsm, const struct vxc_command *command)
{
    VXC_UNINITIALIZED struct vxc_row_key key;
    struct vxc_object *map;

    if (vxc_object_find(fsm, VXC_WATCH_MAP, command->namespace_id, command->name, &map) != 0 ||
        map == NULL) {
        return 0;
    }
    vxc_object_row_key(map, &key);
    vxc_row_key_append_user_key(&key, command->key);
    return vxc_table_row_size(fsm->table, VXC_DB_MAPS, vxc_row_key_slice(&key));
}

uint64_t vxc_fsm_rewritten_bytes(struct vxc_fsm *fsm, const struct vxc_command *command)
{
    return command->op == VXC_OP_MAP_TOUCH ? vxc_fsm_map_row_size(fsm, command) : 0;
}

static void remove_entry(struct vxc_fsm *fsm, const struct vxc_command *command,
                         struct vxc_element_lookup *lookup, enum vxc_event_type event_type)
{
    uint64_t size = entry_size(command->key, lookup->old.value);

    /* If the expiry horizon has passed the entry, its expiry event was already sent. */
    if (event_type != VXC_EVENT_EXPIRE || fsm->format < VXC_FORMAT_EXPIRY ||
        !vxc_expiry_horizon_has_passed(fsm, lookup->old.expires_at_ms,
                                       vxc_row_key_slice(&lookup->key))) {
        notify(fsm, event_type, command, lookup);
    }
    if (lookup->old.expires_at_ms != 0) {
        vxc_deadline_remove(fsm, lookup->old.expires_at_ms, VXC_DEADLINE_MAP_ENTRY,
                            vxc_row_key_slice(&lookup->key), size);
    }
    vxc_table_del(fsm->table, VXC_DB_MAPS, vxc_row_key_slice(&lookup->key));
    vxc_object_adjust_totals(fsm, lookup->object, -1, -(int64_t)size);
}

static void expire_entry(struct vxc_fsm *fsm, const struct vxc_command *command,
                         struct vxc_element_lookup *lookup)
{
    lookup->found = true;
    remove_entry(fsm, command, lookup, VXC_EVENT_EXPIRE);
    lookup->found = lookup->expired = false;
    fsm->stats.expired_rows_total++;
}

/* Whether the entry is due but its expiry event is still unsent. A write to it sends that event
 * first instead of waiting. */
static bool is_expired_but_unreported(const struct vxc_fsm *fsm,
                                      const struct vxc_element_lookup *lookup)
{
    return lookup->found && lookup->old.expires_at_ms != 0 &&
           lookup->old.expires_at_ms <= fsm->stamp_ms && fsm->format >= VXC_FORMAT_MARKS &&
           !VXC_PLANTED(write_meets_late_entry);
}

void vxc_map_entry_expire_if_overdue(struct vxc_fsm *fsm, const struct vxc_command *command)
{
    VXC_UNINITIALIZED struct vxc_element_lookup lookup;
    struct vxc_result unused;

    if (vxc_element_find(fsm, VXC_WATCH_MAP, command, &lookup, &unused) &&
        is_expired_but_unreported(fsm, &lookup)) {
        expire_entry(fsm, command, &lookup);
        vxc_object_drop_empty_transient(fsm, lookup.object);
    }
}

static void apply_entry(struct vxc_fsm *fsm, const struct vxc_command *command,
                        struct vxc_result *result)
{
    VXC_UNINITIALIZED struct vxc_element_lookup lookup;
    bool matches;

    if (vxc_op_has_ttl(command->op) && !vxc_map_check_ttl(fsm, command->a, result)) {
        return;
    }
    if (!vxc_element_find(fsm, VXC_WATCH_MAP, command, &lookup, result)) {
        return;
    }
    if (lookup.expired || is_expired_but_unreported(fsm, &lookup)) {
        expire_entry(fsm, command, &lookup);
    }
    switch (command->op) {
    case VXC_OP_MAP_PUT:
        write_entry(fsm, command, &lookup, result);
        break;
    case VXC_OP_MAP_PUT_IF_ABSENT:
        if (lookup.found) {
            set_previous_value(fsm, command, &lookup, result);
        } else {
            write_entry(fsm, command, &lookup, result);
        }
        break;
    case VXC_OP_MAP_REPLACE:
    case VXC_OP_MAP_REPLACE_IF:
        matches = command->op == VXC_OP_MAP_REPLACE ||
                  (lookup.found && vxc_slice_equal(lookup.old.value, command->expect));
        if (lookup.found && matches) {
            write_entry(fsm, command, &lookup, result);
        }
        break;
    case VXC_OP_MAP_TOUCH:
        touch_entry(fsm, command, &lookup, result);
        break;
    case VXC_OP_MAP_REMOVE:
    case VXC_OP_MAP_REMOVE_IF:
        matches = command->op == VXC_OP_MAP_REMOVE ||
                  (lookup.found && vxc_slice_equal(lookup.old.value, command->expect));
        if (lookup.found && matches) {
            set_previous_value(fsm, command, &lookup, result);
            remove_entry(fsm, command, &lookup, VXC_EVENT_REMOVE);
        }
        break;
    default:
        vxc_result_unimplemented(result);
        break;
    }
    vxc_object_drop_empty_transient(fsm, lookup.object);
}

void vxc_map_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                   struct vxc_result *result)
{
    switch (command->op) {
    case VXC_OP_MAP_CREATE:
        vxc_object_apply_create(fsm, VXC_WATCH_MAP, command, result);
        break;
    case VXC_OP_MAP_CLEAR:
        vxc_object_apply_clear(fsm, VXC_WATCH_MAP, command, result);
        break;
    case VXC_OP_MAP_DESTROY:
        vxc_object_apply_destroy(fsm, VXC_WATCH_MAP, command, result);
        break;
    default:
        apply_entry(fsm, command, result);
        break;
    }
}

/* The map that owns this row key; NULL if it was cleared or destroyed. */
static struct vxc_object *map_of(struct vxc_fsm *fsm, struct vxc_slice row_key)
{
    struct vxc_object *map = vxc_object_find_by_id(fsm, VXC_WATCH_MAP, vxc_load_be64(row_key.data));

    return map != NULL &&
                   map->header.generation == vxc_load_be64(row_key.data + VXC_ROW_OBJECT_ID_SIZE)
               ? map
               : NULL;
}

bool vxc_map_entry_is_in_live_generation(struct vxc_fsm *fsm, struct vxc_slice row_key)
{
    struct vxc_object_header map;

    return vxc_object_peek(fsm, VXC_WATCH_MAP, vxc_load_be64(row_key.data), &map) &&
           map.generation == vxc_load_be64(row_key.data + VXC_ROW_OBJECT_ID_SIZE);
}

/* Reads the entry that a deadline refers to. */
static bool read_entry(struct vxc_fsm *fsm, struct vxc_slice row_key, struct vxc_element *entry)
{
    struct vxc_slice body;

    if (vxc_table_get(fsm->table, VXC_DB_MAPS, row_key, &body) != 0 ||
        vxc_element_decode(row_key, VXC_ROW_ELEMENT_KEY_MIN, body, entry) != 0) {
        vxc_fsm_report_corruption(fsm, VXC_DB_DEADLINES, "deadline without a map entry");
        return false;
    }
    return true;
}

uint64_t vxc_map_entry_size(struct vxc_fsm *fsm, struct vxc_slice row_key)
{
    struct vxc_element entry;

    return read_entry(fsm, row_key, &entry) ? entry_size(entry.key, entry.value) : 0;
}

/* Looks up an entry by row key and builds a matching *command. False if its map was cleared or
 * destroyed. */
static bool find_by_row_key(struct vxc_fsm *fsm, struct vxc_slice row_key,
                            struct vxc_command *command, struct vxc_element_lookup *lookup)
{
    lookup->object = map_of(fsm, row_key);
    if (lookup->object == NULL || !read_entry(fsm, row_key, &lookup->old)) {
        return false;
    }
    vxc_row_key_set(&lookup->key, row_key);
    lookup->found = true;
    *command = (struct vxc_command){.op = VXC_OP_MAP_REMOVE,
                                    .namespace_id = lookup->object->header.namespace_id,
                                    .name = lookup->object->header.name,
                                    .key = lookup->old.key};
    return true;
}

void vxc_map_entry_notify_expiry(struct vxc_fsm *fsm, struct vxc_slice row_key)
{
    VXC_UNINITIALIZED struct vxc_element_lookup lookup;
    struct vxc_command command;

    if (find_by_row_key(fsm, row_key, &command, &lookup)) {
        notify(fsm, VXC_EVENT_EXPIRE, &command, &lookup);
    }
}

bool vxc_map_entry_remove_expired(struct vxc_fsm *fsm, struct vxc_slice row_key, uint64_t due_ms)
{
    VXC_UNINITIALIZED struct vxc_element_lookup lookup;
    struct vxc_command command;

    if (!find_by_row_key(fsm, row_key, &command, &lookup)) {
        return false;
    }
    if (lookup.old.expires_at_ms != due_ms) {
        vxc_fsm_report_corruption(fsm, VXC_DB_DEADLINES, "deadline does not match its map entry");
        return false;
    }
    expire_entry(fsm, &command, &lookup);
    vxc_object_drop_empty_transient(fsm, lookup.object);
    return true;
}

void vxc_map_clear_by_name(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice name)
{
    struct vxc_command command = {
        .op = VXC_OP_MAP_CLEAR, .namespace_id = namespace_id, .name = name};
    struct vxc_result result = {0};

    vxc_object_apply_clear(fsm, VXC_WATCH_MAP, &command, &result);
}

void vxc_map_query(struct vxc_fsm *fsm, const struct vxc_command *query, struct vxc_result *result)
{
    VXC_UNINITIALIZED struct vxc_element_lookup lookup;

    switch (query->op) {
    case VXC_OP_MAP_SIZE:
        vxc_object_query_size(fsm, VXC_WATCH_MAP, query, result);
        break;
    case VXC_OP_MAP_LIST:
        vxc_object_query_list(fsm, VXC_WATCH_MAP, query, result);
        break;
    case VXC_OP_MAP_SCAN:
        if (query->a < VXC_SCAN_KEYS || query->a > VXC_SCAN_TIMED_ENTRIES) {
            vxc_result_fail(result, VXC_EINVAL,
                            "the scan mode must be 1 (keys), 2 (values), 3 (entries) or 4 (entries "
                            "with expiry times)");
        } else {
            vxc_element_scan(fsm, VXC_WATCH_MAP, query, (enum vxc_scan_mode)query->a, result);
        }
        break;
    case VXC_OP_MAP_GET:
    case VXC_OP_MAP_CONTAINS:
        if (vxc_element_find(fsm, VXC_WATCH_MAP, query, &lookup, result) && lookup.found) {
            result->found = true;
            if (query->op == VXC_OP_MAP_GET) {
                result->value = lookup.old.value;
            }
        }
        break;
    default:
        vxc_result_unimplemented(result);
        break;
    }
}
