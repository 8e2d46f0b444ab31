/* Maps: entries by key, each with an optional time to live.
 *
 *   command            fields (a: TTL in ms)    found
 *   MAP_PUT            name key value a         an entry existed
 *   MAP_PUT_IF_ABSENT  name key value a         an entry existed, and is unchanged
 *   MAP_REMOVE         name key                 removed
 *   MAP_REMOVE_IF      name key expect          removed
 *   MAP_REPLACE        name key value a         replaced
 *   MAP_REPLACE_IF     name key expect value a  replaced
 *   MAP_CREATE, MAP_CLEAR, MAP_DESTROY   name   see object.h
 *
 * With WANT_OLD, the previous value is returned whenever found is true. A TTL of 0 means no expiry
 * and cancels an earlier TTL; VXC_COMMAND_KEEP_TTL keeps it. A TTL counts from the stamp of the
 * write's log entry, so entries never expire early. Puts create the map.
 */
#include "fsm/objects/element.h"

#include "base/check.h"
#include "base/planted.h"
#include "fsm/expiry/horizon.h"
#include "fsm/format.h"
#include "fsm/objects/skip.h"

static uint64_t entry_size(struct vxc_slice key, struct vxc_slice value)
{
    return key.size + value.size;
}

static void keep_old(struct vxc_fsm *fsm, const struct vxc_command *command,
                     const struct vxc_place *place, struct vxc_result *result)
{
    result->found = place->found;
    if (place->found && (command->flags & VXC_COMMAND_WANT_OLD) != 0) {
        result->value = vxc_fsm_keep(fsm, place->old.value);
    }
}

/* Call before changing any row, which would invalidate the old value. */
static void notify(struct vxc_fsm *fsm, enum vxc_event_type type, const struct vxc_command *command,
                   const struct vxc_place *place)
{
    const struct vxc_slice none = {NULL, 0};

    if (vxc_is_watched(fsm, VXC_WATCH_MAP, command->namespace_id, command->name)) {
        struct vxc_event event = {
            .type = type,
            .kind = VXC_WATCH_MAP,
            .name = command->name,
            .key = command->key,
            .value = type == VXC_EVENT_PUT ? command->value : none,
            .old_value = place->found ? place->old.value : none,
            .existed = type == VXC_EVENT_PUT && place->found,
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
    } else if (ttl_ms >= 0 && (uint64_t)ttl_ms <= UINT64_MAX - 1 - fsm->stamp_ms) {
        return true;
    }
    vxc_result_fail(result, VXC_EINVAL,
                    ttl_ms == VXC_COMMAND_KEEP_TTL
                        ? "keeping a TTL needs state format 7" VXC_TEXT_FORMAT_REMEDY
                        : "the TTL is negative or too long");
    return false;
}

/* The expiry time that a write with this valid TTL gives the entry; 0 = never. */
static uint64_t expiry_of(const struct vxc_fsm *fsm, int64_t ttl_ms, const struct vxc_place *place)
{
    if (ttl_ms == VXC_COMMAND_KEEP_TTL) {
        return place->found ? place->old.expires_at_ms : 0;
    }
    return ttl_ms == 0 ? 0 : fsm->stamp_ms + (uint64_t)ttl_ms;
}

/* Writes the command's value. On failure, nothing changes and *result is the error. */
static void write_entry(struct vxc_fsm *fsm, const struct vxc_command *command,
                        struct vxc_place *place, struct vxc_result *result)
{
    const uint64_t due_ms = expiry_of(fsm, command->a, place);
    uint64_t size = entry_size(command->key, command->value);
    uint64_t old_size = place->found ? entry_size(command->key, place->old.value) : 0;
    uint64_t name_cost = place->object == NULL ? vxc_object_cost(command->name) : 0;
    struct vxc_element element = {.version = fsm->index,
                                  .expires_at_ms = due_ms,
                                  .key = command->key,
                                  .value = command->value};
    uint64_t old_due_ms = place->found ? place->old.expires_at_ms : 0;

    if (!vxc_object_admit(fsm, command, place->object,
                          place->found ? (int64_t)(size - old_size) : vxc_usage_cost(size),
                          result)) {
        return;
    }
    if (size > old_size && !vxc_quota_has_room(fsm, size - old_size + name_cost)) {
        vxc_result_fail(result, VXC_ENOSPC, VXC_TEXT_QUOTA);
        return;
    }
    keep_old(fsm, command, place, result);
    notify(fsm, VXC_EVENT_PUT, command, place);
    if (place->object == NULL) {
        place->object = vxc_object_create(fsm, VXC_WATCH_MAP, command);
        vxc_object_row_key(place->object, &place->key);
        vxc_row_key_user(&place->key, command->key);
    }
    if (old_due_ms != 0) {
        vxc_deadline_remove(fsm, old_due_ms, VXC_DEADLINE_MAP_ENTRY, vxc_row_key_slice(&place->key),
                            old_size);
    }
    if (element.expires_at_ms != 0) {
        vxc_deadline_add(fsm, element.expires_at_ms, VXC_DEADLINE_MAP_ENTRY,
                         vxc_row_key_slice(&place->key), size);
        place->object->header.flags |= fsm->format >= VXC_FORMAT_MARKS ? VXC_OBJECT_HAS_TTLS : 0;
    }
    vxc_element_put(fsm, VXC_DB_MAPS, &place->key, &element);
    vxc_skips_note_put(fsm, &place->key);
    vxc_object_changed(fsm, place->object, place->found ? 0 : 1, (int64_t)(size - old_size));
    if (due_ms != 0 && old_due_ms == 0) {
        fsm->reclaim.added++;
        vxc_usage_note_ttl(fsm, command->namespace_id);
    }
}

static void remove_entry(struct vxc_fsm *fsm, const struct vxc_command *command,
                         struct vxc_place *place, enum vxc_event_type why)
{
    uint64_t size = entry_size(command->key, place->old.value);

    /* The horizon has already sent the events of entries that it passed. */
    if (why != VXC_EVENT_EXPIRE || fsm->format < VXC_FORMAT_EXPIRY ||
        !vxc_horizon_covers(fsm, place->old.expires_at_ms, vxc_row_key_slice(&place->key))) {
        notify(fsm, why, command, place);
    }
    if (place->old.expires_at_ms != 0) {
        vxc_deadline_remove(fsm, place->old.expires_at_ms, VXC_DEADLINE_MAP_ENTRY,
                            vxc_row_key_slice(&place->key), size);
    }
    vxc_table_del(fsm->table, VXC_DB_MAPS, vxc_row_key_slice(&place->key));
    vxc_object_changed(fsm, place->object, -1, -(int64_t)size);
}

static void expire_entry(struct vxc_fsm *fsm, const struct vxc_command *command,
                         struct vxc_place *place)
{
    place->found = true;
    remove_entry(fsm, command, place, VXC_EVENT_EXPIRE);
    place->found = place->expired = false;
    fsm->stats.expired_rows_total++;
}

/* Whether the entry is due but awaits its event. A write sends that event first instead of
 * waiting. */
static bool is_late(const struct vxc_fsm *fsm, const struct vxc_place *place)
{
    return place->found && place->old.expires_at_ms != 0 &&
           place->old.expires_at_ms <= fsm->stamp_ms && fsm->format >= VXC_FORMAT_MARKS &&
           !VXC_PLANTED(write_meets_late_entry);
}

void vxc_map_entry_catch_up(struct vxc_fsm *fsm, const struct vxc_command *command)
{
    VXC_UNINITIALIZED struct vxc_place place;
    struct vxc_result unused;

    if (vxc_element_locate(fsm, VXC_WATCH_MAP, command, &place, &unused) && is_late(fsm, &place)) {
        expire_entry(fsm, command, &place);
        vxc_object_settle(fsm, place.object);
    }
}

static void apply_entry(struct vxc_fsm *fsm, const struct vxc_command *command,
                        struct vxc_result *result)
{
    VXC_UNINITIALIZED struct vxc_place place;
    bool matches;

    if (vxc_op_stores_entry(command->op) && !vxc_map_check_ttl(fsm, command->a, result)) {
        return;
    }
    if (!vxc_element_locate(fsm, VXC_WATCH_MAP, command, &place, result)) {
        return;
    }
    if (place.expired || is_late(fsm, &place)) {
        expire_entry(fsm, command, &place);
    }
    switch (command->op) {
    case VXC_OP_MAP_PUT:
        write_entry(fsm, command, &place, result);
        break;
    case VXC_OP_MAP_PUT_IF_ABSENT:
        if (place.found) {
            keep_old(fsm, command, &place, result);
        } else {
            write_entry(fsm, command, &place, result);
        }
        break;
    case VXC_OP_MAP_REPLACE:
    case VXC_OP_MAP_REPLACE_IF:
        matches = command->op == VXC_OP_MAP_REPLACE ||
                  (place.found && vxc_slice_equal(place.old.value, command->expect));
        if (place.found && matches) {
            write_entry(fsm, command, &place, result);
        }
        break;
    case VXC_OP_MAP_REMOVE:
    case VXC_OP_MAP_REMOVE_IF:
        matches = command->op == VXC_OP_MAP_REMOVE ||
                  (place.found && vxc_slice_equal(place.old.value, command->expect));
        if (place.found && matches) {
            keep_old(fsm, command, &place, result);
            remove_entry(fsm, command, &place, VXC_EVENT_REMOVE);
        }
        break;
    default:
        vxc_result_unimplemented(result);
        break;
    }
    vxc_object_settle(fsm, place.object);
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

bool vxc_map_entry_is_current(struct vxc_fsm *fsm, struct vxc_slice row_key)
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
        vxc_fsm_corrupt(fsm, VXC_DB_DEADLINES, "deadline without a map entry");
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
static bool locate_row(struct vxc_fsm *fsm, struct vxc_slice row_key, struct vxc_command *command,
                       struct vxc_place *place)
{
    place->object = map_of(fsm, row_key);
    if (place->object == NULL || !read_entry(fsm, row_key, &place->old)) {
        return false;
    }
    vxc_row_key_set(&place->key, row_key);
    place->found = true;
    *command = (struct vxc_command){.op = VXC_OP_MAP_REMOVE,
                                    .namespace_id = place->object->header.namespace_id,
                                    .name = place->object->header.name,
                                    .key = place->old.key};
    return true;
}

void vxc_map_entry_announce(struct vxc_fsm *fsm, struct vxc_slice row_key)
{
    VXC_UNINITIALIZED struct vxc_place place;
    struct vxc_command command;

    if (locate_row(fsm, row_key, &command, &place)) {
        notify(fsm, VXC_EVENT_EXPIRE, &command, &place);
    }
}

bool vxc_map_entry_due(struct vxc_fsm *fsm, struct vxc_slice row_key, uint64_t due_ms)
{
    VXC_UNINITIALIZED struct vxc_place place;
    struct vxc_command command;

    if (!locate_row(fsm, row_key, &command, &place)) {
        return false;
    }
    if (place.old.expires_at_ms != due_ms) {
        vxc_fsm_corrupt(fsm, VXC_DB_DEADLINES, "deadline does not match its map entry");
        return false;
    }
    expire_entry(fsm, &command, &place);
    vxc_object_settle(fsm, place.object);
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
    VXC_UNINITIALIZED struct vxc_place place;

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
            vxc_element_scan(fsm, VXC_WATCH_MAP, query, (enum vxc_scan_what)query->a, result);
        }
        break;
    case VXC_OP_MAP_GET:
    case VXC_OP_MAP_CONTAINS:
        if (vxc_element_locate(fsm, VXC_WATCH_MAP, query, &place, result) && place.found) {
            result->found = true;
            if (query->op == VXC_OP_MAP_GET) {
                result->value = place.old.value;
            }
        }
        break;
    default:
        vxc_result_unimplemented(result);
        break;
    }
}
