/* Measures the maps, sets, multimaps and counters of namespaces for display, from the headers of
 * the objects and without reading their elements.
 *
 *   NAMESPACE_USAGE  key = cursor -> pairs (namespace name, usage)
 *   usage            kind u8 | objects u64 | entries u64 | bytes u64 |
 *                    name of the largest object (u32 length + bytes) | its bytes u64
 *
 * A pair covers one kind of object in one namespace, as far as this page reaches. Kinds are listed
 * in order. A cursor is the kind and the last row key, without the parts that the query fixes, so a
 * tenant's cursor cannot lead into another namespace.
 */
#include "fsm/memory.h"
#include "fsm/objects/element.h"
#include "fsm/objects/skip_cache.h"

struct usage_totals {
    uint64_t namespace_id;
    uint64_t objects, entries, bytes, largest_bytes;
    struct vxc_buffer largest;
};

struct usage_scan {
    struct vxc_fsm *fsm;
    const struct vxc_command *query;
    struct vxc_page page;
    struct vxc_row_key position; /* the kind, then the tail of the last row key */
    uint32_t rows;
    struct usage_totals usage; /* totals of the current kind and namespace */
};

static void add_totals_to_page(struct usage_scan *w)
{
    struct usage_totals *u = &w->usage;
    struct vxc_buffer record = {0};
    struct vxc_slice name;

    if (u->objects > 0 && vxc_fsm_namespace_name(w->fsm, u->namespace_id, &name)) {
        vxc_must(vxc_buffer_put_u8(&record, w->position.data[0]));
        vxc_must(vxc_buffer_put_u64(&record, u->objects));
        vxc_must(vxc_buffer_put_u64(&record, u->entries));
        vxc_must(vxc_buffer_put_u64(&record, u->bytes));
        vxc_must(vxc_buffer_put_bytes(&record, vxc_buffer_slice(&u->largest)));
        vxc_must(vxc_buffer_put_u64(&record, u->largest_bytes));
        const struct vxc_slice second = vxc_buffer_slice(&record);

        vxc_page_add(&w->page, vxc_slice(NULL, 0), name, &second);
    }
    vxc_buffer_free(&record);
    vxc_buffer_free(&u->largest);
    *u = (struct usage_totals){0};
}

/* Describes a counter like an object with one entry. */
static bool read_counter(struct vxc_slice key, struct vxc_slice body,
                         struct vxc_object_header *header)
{
    struct vxc_element element;

    if (vxc_element_decode(key, sizeof header->namespace_id, body, &element) != 0) {
        return false;
    }
    *header = (struct vxc_object_header){.namespace_id = vxc_load_be64(key.data),
                                         .name = element.key,
                                         .count = 1,
                                         .bytes = vxc_counter_cost(element.key)};
    return true;
}

static void add_row(struct usage_scan *w, enum vxc_database db, struct vxc_slice key,
                    struct vxc_slice body)
{
    struct usage_totals *u = &w->usage;
    struct vxc_object_header header;

    if (db == VXC_DB_COUNTERS ? !read_counter(key, body, &header)
                              : !vxc_object_read_visible_header(w->fsm, key, body, &header)) {
        vxc_fsm_report_corruption(w->fsm, db, "cannot determine the size of the row");
        return;
    }
    if (header.namespace_id != u->namespace_id) {
        add_totals_to_page(w);
        u->namespace_id = header.namespace_id;
    }
    if (u->objects++ == 0 || header.bytes > u->largest_bytes) {
        u->largest_bytes = header.bytes;
        vxc_buffer_clear(&u->largest);
        vxc_must(vxc_buffer_append(&u->largest, header.name.data, header.name.size));
    }
    u->entries += header.count;
    u->bytes += header.bytes;
}

/* Continues with the objects of the current kind. True if the page fills up first. */
static bool scan_objects_of_kind(struct usage_scan *w, struct vxc_slice cursor,
                                 struct vxc_result *result)
{
    const uint8_t kind = w->position.data[0];
    const enum vxc_database db = kind == VXC_WATCH_COUNTER ? VXC_DB_COUNTERS : VXC_DB_NAMES;
    struct vxc_row_key prefix = {0};
    struct vxc_slice key, body;
    bool is_complete = false;

    if (db == VXC_DB_NAMES) {
        vxc_row_key_append_u8(&prefix, kind);
    }
    if ((w->query->flags & VXC_COMMAND_ALL_NAMESPACES) == 0) {
        vxc_row_key_append_u64(&prefix, w->query->namespace_id);
    }
    struct vxc_table_scan *scan =
        vxc_page_open_scan(w->fsm, db, &prefix, vxc_slice(NULL, 0), cursor, result);

    if (scan == NULL) {
        return true;
    }
    while (!is_complete && vxc_table_scan_next(scan, &key, &body)) {
        if (!vxc_row_is_expired_or_marked(w->fsm, db, key, body)) {
            add_row(w, db, key, body);
        }
        memcpy(w->position.data + 1, key.data + prefix.size, key.size - prefix.size);
        w->position.size = (uint16_t)(1 + key.size - prefix.size);
        is_complete = ++w->rows >= VXC_USAGE_PAGE_OBJECTS_MAX || !vxc_page_has_space(&w->page, 0) ||
                      vxc_page_is_out_of_work(&w->page);
    }
    vxc_table_scan_close(scan);
    add_totals_to_page(w);
    return is_complete;
}

void vxc_namespace_usage_query(struct vxc_fsm *fsm, const struct vxc_command *query,
                               struct vxc_result *result)
{
    const struct vxc_row_key none = {0};
    struct usage_scan w = {.fsm = fsm, .query = query};
    struct vxc_buffer cursor = {0}; /* cursor within the first kind */
    bool more;

    if (query->key.data == NULL) {
        vxc_row_key_append_u8(&w.position, VXC_WATCH_MAP);
    } else if (vxc_page_start_key(&none, query->key, &w.position) && w.position.size > 0 &&
               w.position.data[0] >= VXC_WATCH_MAP && w.position.data[0] <= VXC_WATCH_COUNTER) {
        vxc_page_encode_cursor(&cursor, vxc_slice(w.position.data + 1, w.position.size - 1u));
    } else {
        vxc_result_fail(result, VXC_EINVAL, VXC_TEXT_CURSOR);
        return;
    }
    vxc_page_begin(fsm, &w.page, 0);
    w.page.work_end += VXC_READ_WORK_PER_TURN - VXC_WORK_PER_STEP; /* for a lookup per object */
    more = scan_objects_of_kind(&w, vxc_slice(cursor.data, cursor.size), result);
    while (!more && w.position.data[0] < VXC_WATCH_COUNTER) {
        w.position.data[0]++;
        more = scan_objects_of_kind(&w, vxc_slice(NULL, 0), result);
    }
    if (result->code == 0) {
        vxc_page_set_cursor(&w.page, vxc_row_key_slice(&w.position));
        vxc_page_end(&w.page, more, result);
    }
    vxc_buffer_free(&cursor);
}
