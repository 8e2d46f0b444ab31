/* Multimaps: any number of different values per key.
 *
 *   MULTIMAP_PUT         name key value   found = added now (an existing entry is unchanged)
 *   MULTIMAP_REMOVE      name key value   found = removed
 *   MULTIMAP_REMOVE_KEY  name key         found = the key existed, number = entries removed
 *   MULTIMAP_CREATE, MULTIMAP_CLEAR, MULTIMAP_DESTROY   name   see object.h
 *
 * Two kinds of rows under id and generation:
 *
 *   'k' key                                   one per key: an element (element.h), whose value is
 *                                             the number of entries, u64
 *   'v' size u16 key-part flag u8 value-part  one per entry: version u64 | key u32 length + bytes |
 *                                             value
 *
 * The key-part is the user key as in 'k' (hashed beyond 440 bytes). Its big-endian size prefix
 * separates its entries from those of longer keys. The value-part is the value itself (flag 0) if
 * it fits in the row key, else 16 bytes of its SHA-256 (flag 1). So entries sort by (key size, key,
 * value).
 *
 * The removal of a key with many values leaves a mark (mark.h). The header then no longer counts
 * them, but includes their bytes until they are reclaimed.
 */
#include "base/check.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "fsm/expiry/mark.h"
#include "fsm/memory.h"
#include "fsm/objects/element.h"
#include "fsm/objects/skip_cache.h"
#include "fsm/task.h"

enum {
    KEY_TAG = 'k',
    VALUE_TAG = 'v',
    KEY_OFFSET = VXC_ROW_ELEMENT_KEY_MIN + 1,
    /* longest row prefix of a key's entries */
    PREFIX_SIZE_MAX = KEY_OFFSET + 2 + VXC_ROW_KEY_PLAIN_MAX + 16,
    VALUE_PLAIN = 0,
    VALUE_HASHED = 1,
    VALUE_HASH_SIZE = 16,
    REMOVAL_WORK = 12, /* work units per removed entry, beyond the table's count */
};

static_assert(PREFIX_SIZE_MAX + 1 + VALUE_HASH_SIZE <= VXC_ROW_KEY_SIZE_MAX,
              "a hashed key and a hashed value fit a row key");

struct entry {
    uint64_t version;
    struct vxc_slice key;
    struct vxc_slice value;
};

struct key_lookup {
    struct vxc_object *object; /* NULL if the multimap does not exist; `row` is then unset */
    struct vxc_row_key row;    /* row key of the key's count */
    bool found;
    uint64_t count; /* entries of the key, when found */
};

/* ---- rows ---- */

static void build_count_row_key(const struct vxc_object *object, struct vxc_slice key,
                                struct vxc_row_key *row)
{
    vxc_object_row_key(object, row);
    vxc_row_key_append_u8(row, KEY_TAG);
    vxc_row_key_append_user_key(row, key);
}

/* Builds the row prefix shared by all entries of a key. */
static void entry_prefix(const struct vxc_row_key *key_row, struct vxc_row_key *row)
{
    size_t part_size = (size_t)key_row->size - KEY_OFFSET;

    memcpy(row->data, key_row->data, VXC_ROW_ELEMENT_KEY_MIN);
    row->size = VXC_ROW_ELEMENT_KEY_MIN;
    row->hashed = key_row->hashed;
    vxc_row_key_append_u8(row, VALUE_TAG);
    vxc_row_key_append_u8(row, (uint8_t)(part_size >> 8));
    vxc_row_key_append_u8(row, (uint8_t)part_size);
    memcpy(row->data + row->size, key_row->data + KEY_OFFSET, part_size);
    row->size = (uint16_t)(row->size + part_size);
}

static void entry_row_key(const struct vxc_row_key *key_row, struct vxc_slice value,
                          struct vxc_row_key *row)
{
    uint8_t digest[32];
    bool hashed;

    entry_prefix(key_row, row);
    hashed = value.size > (size_t)VXC_ROW_KEY_SIZE_MAX - 1 - row->size;
    vxc_row_key_append_u8(row, hashed ? VALUE_HASHED : VALUE_PLAIN);
    if (hashed) {
        vxc_sha256(value, digest);
        value = vxc_slice(digest, VALUE_HASH_SIZE);
    }
    if (value.size != 0) {
        memcpy(row->data + row->size, value.data, value.size);
    }
    row->size = (uint16_t)(row->size + value.size);
}

[[nodiscard]] static int entry_decode(struct vxc_slice body, struct entry *entry)
{
    struct vxc_reader reader = vxc_reader(body);

    entry->version = vxc_reader_u64(&reader);
    entry->key = vxc_reader_bytes(&reader);
    entry->value = vxc_slice(reader.cursor, vxc_reader_left(&reader));
    return vxc_reader_ok(&reader) ? 0 : VXC_ECORRUPT;
}

static void put_entry_row(struct vxc_fsm *fsm, const struct vxc_row_key *row,
                          const struct vxc_command *command)
{
    vxc_buffer_clear(&fsm->row_head);
    if (vxc_buffer_put_u64(&fsm->row_head, vxc_fsm_current_row_version(fsm)) != 0 ||
        vxc_buffer_put_bytes(&fsm->row_head, command->key) != 0) {
        vxc_fatal("out of memory for a row header");
    }
    vxc_table_put(fsm->table, VXC_DB_MULTIMAPS, vxc_row_key_slice(row),
                  vxc_buffer_slice(&fsm->row_head), command->value);
    vxc_skip_cache_on_put(fsm, row);
}

/* Writes the key's row with its new number of entries, or drops it at zero. */
static void put_count_row(struct vxc_fsm *fsm, const struct vxc_row_key *row, struct vxc_slice key,
                          uint64_t count)
{
    uint8_t raw[8];
    struct vxc_element element = {.version = fsm->index, .key = key, .value = {raw, sizeof raw}};

    if (count == 0) {
        vxc_table_del(fsm->table, VXC_DB_MULTIMAPS, vxc_row_key_slice(row));
    } else {
        vxc_store_u64(raw, count);
        vxc_element_put(fsm, VXC_DB_MULTIMAPS, row, &element);
    }
}

/* ---- marks ---- */

bool vxc_multimap_row_is_marked(const struct vxc_fsm *fsm, struct vxc_slice key,
                                struct vxc_slice body)
{
    if (!vxc_marks_exist(fsm, VXC_MARK_VALUES) || key.size < KEY_OFFSET + 2 ||
        key.data[KEY_OFFSET - 1] != VALUE_TAG || body.size < sizeof(uint64_t)) {
        return false;
    }
    const size_t size =
        KEY_OFFSET + 2 + (size_t)(key.data[KEY_OFFSET] << 8 | key.data[KEY_OFFSET + 1]);
    const struct vxc_mark *mark =
        size <= PREFIX_SIZE_MAX && size < key.size
            ? vxc_mark_find(fsm, VXC_MARK_VALUES, vxc_slice(key.data, size))
            : NULL;

    return mark != NULL && vxc_load_u64(body.data) < mark->version;
}

/* Removes the entry with this row key if it is marked. */
static void reclaim_entry(struct vxc_fsm *fsm, struct vxc_object *object,
                          const struct vxc_row_key *row)
{
    const struct vxc_slice key = vxc_row_key_slice(row);
    struct vxc_slice body;
    struct entry entry;

    if (vxc_marks_exist(fsm, VXC_MARK_VALUES) &&
        vxc_table_get(fsm->table, VXC_DB_MULTIMAPS, key, &body) == 0 &&
        vxc_multimap_row_is_marked(fsm, key, body) && entry_decode(body, &entry) == 0) {
        vxc_object_adjust_totals(fsm, object, 0, -(int64_t)(entry.key.size + entry.value.size));
        vxc_table_del(fsm->table, VXC_DB_MULTIMAPS, key);
    }
}

bool vxc_multimap_reclaim_marked_values(struct vxc_fsm *fsm, struct vxc_mark *mark, uint64_t *items)
{
    struct vxc_object *object =
        vxc_object_find_by_id(fsm, VXC_WATCH_MULTIMAP, vxc_load_be64(mark->subject.data));
    VXC_UNINITIALIZED struct vxc_mark_batch batch;

    if (object == NULL ||
        object->header.generation != vxc_load_be64(mark->subject.data + VXC_ROW_OBJECT_ID_SIZE)) {
        return true; /* the store removes the rows of a cleared generation */
    }
    const bool is_last = vxc_mark_next_batch(fsm, mark, VXC_DB_MULTIMAPS, mark->subject, &batch);

    for (uint32_t i = 0; i < batch.count; i++) {
        reclaim_entry(fsm, object, &batch.keys[i]);
    }
    mark->rows -= vxc_min_u64(mark->rows, batch.count);
    *items += batch.count;
    return is_last;
}

/* ---- lookups ---- */

/* On a hash collision, returns false and fails *result. */
static bool find_key(struct vxc_fsm *fsm, const struct vxc_command *command,
                     struct key_lookup *lookup, struct vxc_result *result)
{
    struct vxc_element element;
    struct vxc_slice body;

    lookup->found = false;
    if (vxc_object_find(fsm, VXC_WATCH_MULTIMAP, command->namespace_id, command->name,
                        &lookup->object) != 0) {
        vxc_result_fail(result, VXC_ECONFLICT, VXC_TEXT_NAME_COLLISION);
        return false;
    }
    if (lookup->object == NULL) {
        return true;
    }
    build_count_row_key(lookup->object, command->key, &lookup->row);
    if (vxc_table_get(fsm->table, VXC_DB_MULTIMAPS, vxc_row_key_slice(&lookup->row), &body) != 0) {
        return true;
    }
    if (vxc_element_decode(vxc_row_key_slice(&lookup->row), KEY_OFFSET, body, &element) != 0 ||
        element.value.size != 8) {
        vxc_fsm_report_corruption(fsm, VXC_DB_MULTIMAPS, "malformed multimap key");
        return true;
    }
    if (!vxc_slice_equal(element.key, command->key)) {
        vxc_result_fail(result, VXC_ECONFLICT, VXC_TEXT_KEY_COLLISION);
        return false;
    }
    lookup->found = true;
    lookup->count = vxc_load_u64(element.value.data);
    return true;
}

/* Whether the entry exists. On a hash collision, clears *ok and fails *result. */
static bool has_entry(struct vxc_fsm *fsm, const struct vxc_row_key *row, struct vxc_slice value,
                      struct vxc_result *result, bool *ok)
{
    struct vxc_slice body;
    struct entry entry;

    *ok = true;
    if (vxc_table_get(fsm->table, VXC_DB_MULTIMAPS, vxc_row_key_slice(row), &body) != 0 ||
        vxc_multimap_row_is_marked(fsm, vxc_row_key_slice(row), body)) {
        return false;
    }
    if (entry_decode(body, &entry) != 0) {
        vxc_fsm_report_corruption(fsm, VXC_DB_MULTIMAPS, "malformed multimap entry");
        return false;
    }
    if (!vxc_slice_equal(entry.value, value)) {
        vxc_result_fail(
            result, VXC_ECONFLICT,
            "hash collision with another long value of this key; use a different value");
        *ok = false;
        return false;
    }
    return true;
}

uint64_t vxc_multimap_get_row_prefix(struct vxc_fsm *fsm, const struct vxc_command *command,
                                     struct vxc_row_key *prefix)
{
    struct vxc_result unused;
    struct key_lookup lookup;

    if (command->op == VXC_OP_MULTIMAP_GET || command->op == VXC_OP_MULTIMAP_REMOVE_KEY) {
        if (!find_key(fsm, command, &lookup, &unused) || !lookup.found) {
            return 0;
        }
        entry_prefix(&lookup.row, prefix);
        return lookup.count;
    }
    if (vxc_object_find(fsm, VXC_WATCH_MULTIMAP, command->namespace_id, command->name,
                        &lookup.object) != 0 ||
        lookup.object == NULL) {
        return 0;
    }
    vxc_object_row_key(lookup.object, prefix);
    vxc_row_key_append_u8(prefix, command->op == VXC_OP_MULTIMAP_SCAN && command->a == VXC_SCAN_KEYS
                                      ? KEY_TAG
                                      : VALUE_TAG);
    return lookup.object->header.count;
}

/* ---- searches for a value, which has no index ---- */

/* A search is identified by the multimap of `row` and the hash of the value. */
static struct vxc_scan_start value_search_cache_key(const struct vxc_row_key *row,
                                                    struct vxc_slice value)
{
    struct vxc_scan_start start = {.key.size = VXC_ROW_ELEMENT_KEY_MIN + 32};

    memcpy(start.key.data, row->data, VXC_ROW_ELEMENT_KEY_MIN);
    vxc_sha256(value, start.key.data + VXC_ROW_ELEMENT_KEY_MIN);
    return start;
}

static void rewind_value_search_to_row(struct vxc_fsm *fsm, const struct vxc_row_key *row,
                                       struct vxc_slice value)
{
    const struct vxc_scan_start start = value_search_cache_key(row, value);
    struct vxc_skip_range *skip = vxc_skip_cache_find(fsm->value_search_cache, &start);

    if (skip != NULL &&
        vxc_slice_compare(vxc_row_key_slice(row), vxc_row_key_slice(&skip->end)) < 0 &&
        !VXC_PLANTED(search_misses_put)) {
        skip->end = *row;
    }
}

enum value_search_outcome { SEARCH_ABSENT, SEARCH_FOUND, SEARCH_INCOMPLETE };

/* With is_step, stops after one step's work. Otherwise runs to the end, which only the query itself
 * may do. */
static enum value_search_outcome
continue_value_search(struct vxc_fsm *fsm, const struct vxc_command *query, bool is_step)
{
    const uint64_t work_end = is_step ? vxc_fsm_work_done(fsm) + VXC_WORK_PER_STEP : UINT64_MAX;
    enum value_search_outcome outcome = SEARCH_ABSENT;
    struct vxc_table_scan *scan;
    struct vxc_row_key prefix;
    struct vxc_slice key, body;
    struct entry entry;

    if (vxc_multimap_get_row_prefix(fsm, query, &prefix) == 0) {
        return SEARCH_ABSENT;
    }
    const struct vxc_scan_start start = value_search_cache_key(&prefix, query->value);
    const struct vxc_skip_range *known = vxc_skip_cache_find(fsm->value_search_cache, &start);
    struct vxc_skip_range *skip = vxc_skip_cache_claim_slot(&fsm->value_search_cache, &start);
    struct vxc_row_key last = known != NULL ? known->end : prefix;

    scan = vxc_table_scan_open(fsm->table, VXC_DB_MULTIMAPS, vxc_row_key_slice(&prefix),
                               vxc_row_key_slice(&last), false);
    for (uint64_t rows = 0; outcome == SEARCH_ABSENT && vxc_table_scan_next(scan, &key, &body) &&
                            entry_decode(body, &entry) == 0;
         rows++) {
        vxc_row_key_set(&last, key);
        if (vxc_slice_equal(entry.value, query->value) &&
            !vxc_multimap_row_is_marked(fsm, key, body)) {
            outcome = SEARCH_FOUND;
        } else if (rows > 0 && vxc_fsm_work_done(fsm) >= work_end) {
            outcome = SEARCH_INCOMPLETE;
        }
    }
    vxc_table_scan_close(scan);
    if (skip != NULL) {
        *skip = (struct vxc_skip_range){.start = start, .end = last};
        vxc_skip_cache_set_slot_reserved(fsm->value_search_cache, skip,
                                         outcome == SEARCH_INCOMPLETE);
    }
    return outcome;
}

bool vxc_fsm_value_search_needs_more_turns(struct vxc_fsm *fsm, const struct vxc_command *query)
{
    return !VXC_PLANTED(search_takes_one_turn) &&
           continue_value_search(fsm, query, true) == SEARCH_INCOMPLETE;
}

/* ---- changes ---- */

static void put_entry(struct vxc_fsm *fsm, const struct vxc_command *command,
                      struct key_lookup *lookup, struct vxc_result *result)
{
    uint64_t name_cost = lookup->object == NULL ? vxc_object_cost(command->name) : 0;
    uint64_t size = command->key.size + command->value.size;
    struct vxc_row_key row;
    bool ok;

    if (lookup->object != NULL) {
        entry_row_key(&lookup->row, command->value, &row);
        if (has_entry(fsm, &row, command->value, result, &ok) || !ok) {
            return;
        }
    }
    if (!vxc_object_check_namespace_limit(fsm, command, lookup->object, vxc_usage_cost(size),
                                          result)) {
        return;
    }
    if (!vxc_quota_has_space(fsm, size + name_cost)) {
        vxc_result_fail(result, VXC_ENOSPC, VXC_TEXT_QUOTA);
        return;
    }
    if (lookup->object == NULL) {
        lookup->object = vxc_object_create(fsm, VXC_WATCH_MULTIMAP, command);
        build_count_row_key(lookup->object, command->key, &lookup->row);
        entry_row_key(&lookup->row, command->value, &row);
    }
    reclaim_entry(fsm, lookup->object, &row);
    put_entry_row(fsm, &row, command);
    if (vxc_skip_cache_has_range_in_object(fsm->value_search_cache, &row)) {
        rewind_value_search_to_row(fsm, &row, command->value);
    }
    put_count_row(fsm, &lookup->row, command->key, lookup->found ? lookup->count + 1 : 1);
    vxc_object_adjust_totals(fsm, lookup->object, 1, (int64_t)size);
    result->found = true;
    vxc_object_notify(fsm, VXC_EVENT_PUT, VXC_WATCH_MULTIMAP, command, command->key,
                      command->value);
}

static void remove_entry(struct vxc_fsm *fsm, const struct vxc_command *command,
                         struct key_lookup *lookup, struct vxc_result *result)
{
    struct vxc_row_key row;
    bool ok;

    entry_row_key(&lookup->row, command->value, &row);
    if (!has_entry(fsm, &row, command->value, result, &ok)) {
        return;
    }
    vxc_table_del(fsm->table, VXC_DB_MULTIMAPS, vxc_row_key_slice(&row));
    put_count_row(fsm, &lookup->row, command->key, lookup->count - 1);
    vxc_object_adjust_totals(fsm, lookup->object, -1,
                             -(int64_t)(command->key.size + command->value.size));
    vxc_object_drop_empty_transient(fsm, lookup->object);
    result->found = true;
    vxc_object_notify(fsm, VXC_EVENT_REMOVE, VXC_WATCH_MULTIMAP, command, command->key,
                      command->value);
}

struct key_removal {
    struct vxc_task task;
    uint64_t object_id;
    struct vxc_row_key row, last; /* row keys of the key and of the last removed entry */
    uint64_t count, size;
    bool is_marked;
    struct vxc_buffer key;
};

/* Returns true once all entries are removed. Never pauses within a state sync. */
static bool remove_entries(struct vxc_fsm *fsm, struct key_removal *removal)
{
    struct vxc_table_scan *scan;
    struct vxc_row_key prefix;
    struct vxc_slice key, body;
    bool pauses = false;

    entry_prefix(&removal->row, &prefix);
    scan = vxc_table_scan_open(fsm->table, VXC_DB_MULTIMAPS, vxc_row_key_slice(&prefix),
                               vxc_row_key_slice(&removal->last), true);
    while (!pauses && vxc_table_scan_next(scan, &key, &body)) {
        struct entry entry;
        if (entry_decode(body, &entry) != 0) {
            vxc_fsm_report_corruption(fsm, VXC_DB_MULTIMAPS, "malformed multimap entry");
            break;
        }
        fsm->extra_work += REMOVAL_WORK;
        removal->count++;
        removal->size += entry.key.size + entry.value.size;
        vxc_row_key_set(&removal->last, key);
        vxc_table_del(fsm->table, VXC_DB_MULTIMAPS, key);
        pauses = !fsm->usage_admitted && vxc_fsm_must_pause(fsm) &&
                 !VXC_PLANTED(key_removal_takes_one_turn);
    }
    vxc_table_scan_close(scan);
    return !pauses;
}

static bool step_removal(struct vxc_fsm *fsm, struct vxc_task *task, struct vxc_result *result)
{
    struct key_removal *removal = (struct key_removal *)task;

    if (!removal->is_marked && !remove_entries(fsm, removal)) {
        return false;
    }
    struct vxc_object *object = vxc_object_find_by_id(fsm, VXC_WATCH_MULTIMAP, removal->object_id);

    if (object == NULL) {
        vxc_fsm_report_corruption(fsm, VXC_DB_MULTIMAPS, "multimap key without a multimap");
        return true;
    }
    const struct vxc_command command = {.op = VXC_OP_MULTIMAP_REMOVE_KEY,
                                        .namespace_id = object->header.namespace_id,
                                        .name = object->header.name};

    vxc_table_del(fsm->table, VXC_DB_MULTIMAPS, vxc_row_key_slice(&removal->row));
    vxc_object_adjust_totals(fsm, object, -(int64_t)removal->count, -(int64_t)removal->size);
    result->found = true;
    result->number = (int64_t)removal->count;
    vxc_object_notify(fsm, VXC_EVENT_REMOVE, VXC_WATCH_MULTIMAP, &command,
                      vxc_buffer_slice(&removal->key), vxc_slice(NULL, 0));
    vxc_object_drop_empty_transient(fsm, object);
    return true;
}

static void free_removal(struct vxc_task *task)
{
    vxc_buffer_free(&((struct key_removal *)task)->key);
    vxc_free(task);
}

static void remove_key(struct vxc_fsm *fsm, const struct vxc_command *command,
                       const struct key_lookup *lookup, struct vxc_result *result)
{
    struct key_removal *removal = vxc_must_calloc(1, sizeof *removal);
    struct vxc_row_key prefix;

    entry_prefix(&lookup->row, &prefix);
    /* If the key has a mark, any number of old rows may remain, so extend the mark. */
    removal->is_marked = vxc_mark_find(fsm, VXC_MARK_VALUES, vxc_row_key_slice(&prefix)) != NULL ||
                         !vxc_try_charge_removal_budget(fsm, lookup->count);
    if (removal->is_marked) {
        removal->count = lookup->count;
        vxc_mark_add(fsm, VXC_MARK_VALUES, vxc_row_key_slice(&prefix), command->namespace_id)
            ->rows += lookup->count;
    }
    removal->task = (struct vxc_task){step_removal, free_removal, .changes_data = true};
    removal->object_id = vxc_load_be64(lookup->row.data);
    removal->row = lookup->row;
    if (command->key.data != NULL) { /* an event distinguishes an empty key from none */
        vxc_must(vxc_buffer_reserve(&removal->key, 1));
    }
    vxc_must(vxc_buffer_append(&removal->key, command->key.data, command->key.size));
    vxc_task_run(fsm, &removal->task, result);
}

static void apply_command_on_key(struct vxc_fsm *fsm, const struct vxc_command *command,
                                 struct vxc_result *result)
{
    struct key_lookup lookup;

    if (!find_key(fsm, command, &lookup, result)) {
        return;
    }
    if (command->op == VXC_OP_MULTIMAP_PUT) {
        put_entry(fsm, command, &lookup, result);
    } else if (lookup.found && command->op == VXC_OP_MULTIMAP_REMOVE) {
        remove_entry(fsm, command, &lookup, result);
    } else if (lookup.found) {
        remove_key(fsm, command, &lookup, result);
    }
}

void vxc_multimap_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                        struct vxc_result *result)
{
    switch (command->op) {
    case VXC_OP_MULTIMAP_CREATE:
        vxc_object_apply_create(fsm, VXC_WATCH_MULTIMAP, command, result);
        break;
    case VXC_OP_MULTIMAP_CLEAR:
        vxc_object_apply_clear(fsm, VXC_WATCH_MULTIMAP, command, result);
        break;
    case VXC_OP_MULTIMAP_DESTROY:
        vxc_object_apply_destroy(fsm, VXC_WATCH_MULTIMAP, command, result);
        break;
    case VXC_OP_MULTIMAP_PUT:
    case VXC_OP_MULTIMAP_REMOVE:
    case VXC_OP_MULTIMAP_REMOVE_KEY:
        apply_command_on_key(fsm, command, result);
        break;
    default:
        vxc_result_unimplemented(result);
        break;
    }
}

void vxc_multimap_look_up_target(struct vxc_fsm *fsm, const struct vxc_command *command,
                                 struct vxc_result *before)
{
    struct key_lookup lookup;
    struct vxc_row_key row;
    bool ok;

    if (!find_key(fsm, command, &lookup, before) || !lookup.found) {
        return;
    }
    if (command->op == VXC_OP_MULTIMAP_REMOVE_KEY) {
        before->found = true;
        return;
    }
    entry_row_key(&lookup.row, command->value, &row);
    if (has_entry(fsm, &row, command->value, before, &ok)) {
        before->found = true;
    }
}

/* ---- queries ---- */

static bool read_value(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body,
                       struct vxc_buffer *work, struct vxc_page_row *row)
{
    struct entry entry;

    (void)fsm, (void)key, (void)work;
    if (entry_decode(body, &entry) != 0) {
        return false;
    }
    row->first = entry.value;
    return true;
}

static bool read_entry(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body,
                       struct vxc_buffer *work, struct vxc_page_row *row)
{
    struct entry entry;

    (void)fsm, (void)key, (void)work;
    if (entry_decode(body, &entry) != 0) {
        return false;
    }
    *row = (struct vxc_page_row){entry.key, entry.value, true};
    return true;
}

static bool entry_matches(struct vxc_slice body, struct vxc_slice match)
{
    struct entry entry;

    /* A malformed row is reported when it is read. */
    return entry_decode(body, &entry) != 0 || vxc_slice_has_prefix(entry.key, match);
}

/* One page of entries under `prefix`: values, or pairs of key and value. */
static void scan_entries(struct vxc_fsm *fsm, const struct vxc_row_key *prefix,
                         const struct vxc_command *query, struct vxc_result *result)
{
    const bool is_scan = query->op == VXC_OP_MULTIMAP_SCAN;
    const bool with_keys = is_scan && query->a == VXC_SCAN_ENTRIES;
    const struct vxc_page_source source = {.db = VXC_DB_MULTIMAPS,
                                           .prefix = *prefix,
                                           .match = query->value,
                                           .matches = entry_matches,
                                           .corruption_text = "malformed multimap entry",
                                           .read = with_keys ? read_entry : read_value};

    vxc_page_read_rows(fsm, &source, is_scan ? query->key : query->expect, query->b, NULL, result);
}

static bool read_key(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body,
                     struct vxc_buffer *work, struct vxc_page_row *row)
{
    struct vxc_element element;

    (void)fsm, (void)work;
    if (vxc_element_decode(key, KEY_OFFSET, body, &element) != 0) {
        return false;
    }
    row->first = element.key;
    return true;
}

/* One page of keys, each once. */
static void scan_keys(struct vxc_fsm *fsm, const struct vxc_row_key *prefix,
                      const struct vxc_command *query, struct vxc_result *result)
{
    const struct vxc_page_source source = {.db = VXC_DB_MULTIMAPS,
                                           .prefix = *prefix,
                                           .match = query->value,
                                           .corruption_text = "malformed multimap key",
                                           .read = read_key};

    vxc_page_read_rows(fsm, &source, query->key, query->b, NULL, result);
}

static void return_empty_page(struct vxc_fsm *fsm, struct vxc_result *result)
{
    struct vxc_page page;

    vxc_page_begin(fsm, &page, 0);
    vxc_page_end(&page, false, result);
}

static void query_scan(struct vxc_fsm *fsm, const struct vxc_command *query,
                       struct vxc_result *result)
{
    struct vxc_row_key prefix;

    if (query->a < VXC_SCAN_KEYS || query->a > VXC_SCAN_ENTRIES) {
        vxc_result_fail(result, VXC_EINVAL,
                        "the scan mode must be 1 (keys), 2 (values) or 3 (entries)");
        return;
    }
    if (vxc_multimap_get_row_prefix(fsm, query, &prefix) == 0) {
        return_empty_page(fsm, result);
    } else if (query->a == VXC_SCAN_KEYS) {
        scan_keys(fsm, &prefix, query, result);
    } else {
        scan_entries(fsm, &prefix, query, result);
    }
}

static void query_key(struct vxc_fsm *fsm, const struct vxc_command *query,
                      struct vxc_result *result)
{
    struct key_lookup lookup;
    struct vxc_row_key row;
    bool ok;

    if (!find_key(fsm, query, &lookup, result)) {
        *result = (struct vxc_result){0}; /* a colliding key counts as absent */
        lookup.found = false;
    }
    if (query->op == VXC_OP_MULTIMAP_GET) {
        if (lookup.found) {
            entry_prefix(&lookup.row, &row);
            scan_entries(fsm, &row, query, result);
        } else {
            return_empty_page(fsm, result);
        }
        return;
    }
    if (!lookup.found) {
        return;
    }
    if (query->op == VXC_OP_MULTIMAP_CONTAINS_ENTRY) {
        entry_row_key(&lookup.row, query->value, &row);
        result->found = has_entry(fsm, &row, query->value, result, &ok);
        return;
    }
    result->found = true; /* MULTIMAP_CONTAINS_KEY, MULTIMAP_KEY_SIZE */
    result->number = query->op == VXC_OP_MULTIMAP_KEY_SIZE ? (int64_t)lookup.count : 0;
}

void vxc_multimap_query(struct vxc_fsm *fsm, const struct vxc_command *query,
                        struct vxc_result *result)
{
    switch (query->op) {
    case VXC_OP_MULTIMAP_SIZE:
        vxc_object_query_size(fsm, VXC_WATCH_MULTIMAP, query, result);
        break;
    case VXC_OP_MULTIMAP_LIST:
        vxc_object_query_list(fsm, VXC_WATCH_MULTIMAP, query, result);
        break;
    case VXC_OP_MULTIMAP_SCAN:
        query_scan(fsm, query, result);
        break;
    case VXC_OP_MULTIMAP_CONTAINS_VALUE:
        result->found = continue_value_search(fsm, query, false) == SEARCH_FOUND;
        break;
    case VXC_OP_MULTIMAP_GET:
    case VXC_OP_MULTIMAP_CONTAINS_KEY:
    case VXC_OP_MULTIMAP_CONTAINS_ENTRY:
    case VXC_OP_MULTIMAP_KEY_SIZE:
        query_key(fsm, query, result);
        break;
    default:
        vxc_result_unimplemented(result);
        break;
    }
}
