/* Namespaces: scopes for the object names of different applications.
 *
 *   NAMESPACE_ENSURE  name   number = its id; found = it existed
 *   NAMESPACE_FIND    name   found, number = its id
 *   NAMESPACE_LIST    key = cursor, b = limits   pairs (name, id u64), sorted by name
 *
 * The empty name is the default namespace, id 0: it always exists and has no row.
 *
 *   row key  'n' | name (or 440 bytes of it and 16 of its SHA-256)
 *   body     flags u8 (2: has full name) | version u64 | [name u32 length + bytes] |
 *            id u64
 *
 * Rows are keyed by name. An in-memory index, built on first use, maps ids to rows. Ids increase,
 * so it is append-only. It is rebuilt once half of its namespaces are removed.
 */
#include "fsm/memory.h"
#include "fsm/objects/element.h"

#include <stdlib.h>

enum { TAG = 'n', NAME_OFFSET = 1, ID_SIZE = 8 };

struct index_entry {
    uint64_t id;
    size_t key_offset, key_size; /* location of the row key in `keys` */
};

struct vxc_namespace_index {
    struct vxc_buffer entries; /* array of struct index_entry, sorted by id */
    struct vxc_buffer keys;
    size_t removed;
};

static void row_key_of(struct vxc_slice name, struct vxc_row_key *key)
{
    vxc_row_key_begin(key);
    vxc_row_key_append_u8(key, TAG);
    vxc_row_key_append_user_key(key, name);
}

/* Whether the namespace's row exists. On a hash collision, returns false and fails *result. */
static bool find_namespace_row(struct vxc_fsm *fsm, struct vxc_slice name,
                               const struct vxc_row_key *key, struct vxc_result *result)
{
    struct vxc_element element;
    struct vxc_slice body;

    if (vxc_table_get(fsm->table, VXC_DB_NAMESPACES, vxc_row_key_slice(key), &body) != 0) {
        return false;
    }
    if (vxc_element_decode(vxc_row_key_slice(key), NAME_OFFSET, body, &element) != 0 ||
        element.value.size != ID_SIZE) {
        vxc_fsm_report_corruption(fsm, VXC_DB_NAMESPACES, "malformed namespace");
        return false;
    }
    if (!vxc_slice_equal(element.key, name)) {
        vxc_result_fail(result, VXC_ECONFLICT, VXC_TEXT_NAME_COLLISION);
        return false;
    }
    result->found = true;
    result->number = (int64_t)vxc_load_u64(element.value.data);
    return true;
}

/* ---- index by id ---- */

static void index_add(struct vxc_namespace_index *index, uint64_t id, struct vxc_slice key)
{
    const struct index_entry entry = {id, index->keys.size, key.size};

    vxc_must(vxc_buffer_append(&index->keys, key.data, key.size));
    vxc_must(vxc_buffer_append(&index->entries, &entry, sizeof entry));
}

static int compare_ids(const void *a, const void *b)
{
    const uint64_t x = ((const struct index_entry *)a)->id;
    const uint64_t y = ((const struct index_entry *)b)->id;

    return (x > y) - (x < y);
}

static struct vxc_namespace_index *index_create(struct vxc_fsm *fsm)
{
    static const uint8_t tag = TAG;
    const struct vxc_slice prefix = vxc_slice(&tag, 1);
    struct vxc_namespace_index *index = vxc_must_calloc(1, sizeof *index);
    struct vxc_table_scan *scan =
        vxc_table_scan_open(fsm->table, VXC_DB_NAMESPACES, prefix, prefix, false);
    struct vxc_element element;
    struct vxc_slice key, body;

    while (vxc_table_scan_next(scan, &key, &body)) {
        if (vxc_element_decode(key, NAME_OFFSET, body, &element) == 0 &&
            element.value.size == ID_SIZE) {
            index_add(index, vxc_load_u64(element.value.data), key);
        } else {
            vxc_fsm_report_corruption(fsm, VXC_DB_NAMESPACES, "malformed namespace");
        }
    }
    vxc_table_scan_close(scan);
    if (index->entries.size > 0) {
        qsort(index->entries.data, index->entries.size / sizeof(struct index_entry),
              sizeof(struct index_entry), compare_ids);
    }
    return index;
}

void vxc_namespaces_free(struct vxc_fsm *fsm)
{
    if (fsm->namespaces != NULL) {
        vxc_buffer_free(&fsm->namespaces->entries);
        vxc_buffer_free(&fsm->namespaces->keys);
        vxc_free(fsm->namespaces);
        fsm->namespaces = NULL;
    }
}

bool vxc_fsm_namespace_name(struct vxc_fsm *fsm, uint64_t id, struct vxc_slice *name)
{
    const struct index_entry wanted = {.id = id};
    const struct index_entry *entry = NULL;
    struct vxc_element element;
    struct vxc_slice key, body;

    *name = vxc_slice(NULL, 0);
    if (id == 0) {
        return true;
    }
    if (fsm->namespaces == NULL) {
        fsm->namespaces = index_create(fsm);
    }
    if (fsm->namespaces->entries.size > 0) {
        entry = bsearch(&wanted, fsm->namespaces->entries.data,
                        fsm->namespaces->entries.size / sizeof wanted, sizeof wanted, compare_ids);
    }
    if (entry == NULL) {
        return false;
    }
    key = vxc_slice(fsm->namespaces->keys.data + entry->key_offset, entry->key_size);
    if (vxc_table_get(fsm->table, VXC_DB_NAMESPACES, key, &body) != 0 ||
        vxc_element_decode(key, NAME_OFFSET, body, &element) != 0 ||
        element.value.size != ID_SIZE || vxc_load_u64(element.value.data) != id) {
        return false;
    }
    *name = element.key;
    return true;
}

bool vxc_namespace_exists(struct vxc_fsm *fsm, uint64_t id)
{
    struct vxc_slice name;

    if (id != fsm->current_namespace && !vxc_fsm_namespace_name(fsm, id, &name)) {
        return false;
    }
    fsm->current_namespace = id;
    return true;
}

void vxc_namespace_drop(struct vxc_fsm *fsm, struct vxc_slice name)
{
    struct vxc_namespace_index *index = fsm->namespaces;
    struct vxc_row_key key;

    row_key_of(name, &key);
    vxc_table_del(fsm->table, VXC_DB_NAMESPACES, vxc_row_key_slice(&key));
    vxc_quota_adjust(fsm, -(int64_t)(name.size + ID_SIZE));
    fsm->namespaces_removed++;
    fsm->current_namespace = 0;
    if (index != NULL && 2 * ++index->removed * sizeof(struct index_entry) > index->entries.size) {
        vxc_namespaces_free(fsm);
    }
}

uint64_t vxc_fsm_namespaces_removed(const struct vxc_fsm *fsm)
{
    return fsm->namespaces_removed;
}

/* ---- commands and queries ---- */

void vxc_namespace_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                         struct vxc_result *result)
{
    uint8_t id[ID_SIZE];
    struct vxc_element element = {
        .version = fsm->index, .key = command->name, .value = {id, sizeof id}};
    struct vxc_row_key key;

    if (command->op != VXC_OP_NAMESPACE_ENSURE) {
        vxc_namespace_cleanup_apply(fsm, command, result);
        return;
    }
    if (command->name.size == 0) {
        result->found = true;
        return;
    }
    row_key_of(command->name, &key);
    if (find_namespace_row(fsm, command->name, &key, result) || result->code != 0) {
        return;
    }
    if (!vxc_quota_has_space(fsm, command->name.size + ID_SIZE)) {
        vxc_result_fail(result, VXC_ENOSPC, VXC_TEXT_QUOTA);
        return;
    }
    vxc_quota_adjust(fsm, (int64_t)(command->name.size + ID_SIZE));
    result->number = (int64_t)vxc_fsm_allocate_id(fsm);
    vxc_store_u64(id, (uint64_t)result->number);
    vxc_element_put(fsm, VXC_DB_NAMESPACES, &key, &element);
    if (fsm->namespaces != NULL) {
        index_add(fsm->namespaces, (uint64_t)result->number, vxc_row_key_slice(&key));
    }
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
    static const uint8_t no_id[ID_SIZE];
    const struct vxc_page_row unnamed = {.second = vxc_slice(no_id, ID_SIZE), .is_pair = true};
    struct vxc_page_source source = {
        .db = VXC_DB_NAMESPACES, .corruption_text = "malformed namespace", .read = read_row};

    vxc_row_key_begin(&source.prefix);
    vxc_row_key_append_u8(&source.prefix, TAG);
    vxc_page_read_rows(fsm, &source, query->key, query->b, &unnamed, result);
}

void vxc_namespace_query(struct vxc_fsm *fsm, const struct vxc_command *query,
                         struct vxc_result *result)
{
    struct vxc_row_key key;

    if (query->op == VXC_OP_NAMESPACE_LIST) {
        query_list(fsm, query, result);
    } else if (query->op == VXC_OP_NAMESPACE_USAGE) {
        vxc_namespace_usage_query(fsm, query, result);
    } else if (query->name.size == 0) {
        result->found = true;
    } else {
        row_key_of(query->name, &key);
        (void)find_namespace_row(fsm, query->name, &key, result); /* sets *result */
    }
}
