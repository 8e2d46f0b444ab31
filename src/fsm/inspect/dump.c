#include "fsm/inspect/dump.h"

#include "base/check.h"
#include "base/planted.h"
#include "fsm/inspect/describe.h"
#include "fsm/registry/address.h"

/* Rows examined per page, including hidden ones. */
enum { EXAMINED_ROWS_MAX = VXC_SCAN_PAGE_ROWS_MAX };

static int read_object_header(void *data, enum vxc_database db, uint64_t object_id,
                              struct vxc_slice *body)
{
    struct vxc_fsm *fsm = data;
    struct vxc_row_key key;

    vxc_row_key_begin(&key);
    vxc_row_key_append_u64(&key, object_id);
    return vxc_table_get(fsm->table, db, vxc_row_key_slice(&key), body);
}

/* Replaces a line that is too large for a reply with a stub. Offline dumps show the full row. */
static void replace_with_stub(enum vxc_database db, struct vxc_slice key, struct vxc_slice body,
                              struct vxc_buffer *line)
{
    struct vxc_json json;

    vxc_buffer_clear(line);
    vxc_json_open(&json, line);
    vxc_json_string(&json, "db", vxc_database_name(db));
    vxc_json_bytes(&json, "row", key);
    vxc_json_u64(&json, "row_bytes", body.size);
    vxc_json_string(&json, "omitted",
                    "too large for one response: dump the data directory instead");
    vxc_json_close(&json);
}

struct dump {
    struct vxc_fsm *fsm;
    struct vxc_page page;
    uint32_t examined;
    bool full;
    uint8_t tail[1 + VXC_ROW_KEY_SIZE_MAX]; /* database and key of the last row examined */
    size_t tail_size;
    struct vxc_buffer address; /* rows of an incomplete address; the page cannot end within one */
};

/* Adds the row unless it is hidden. False if it does not fit and belongs on the next page. */
static bool dump_row(struct dump *dump, enum vxc_database db, struct vxc_slice key,
                     struct vxc_slice body)
{
    const struct vxc_row_resolver resolver = {dump->fsm, read_object_header, &dump->address};
    struct vxc_slice name = vxc_slice_of_string(vxc_database_name(db));
    struct vxc_buffer *line = &dump->fsm->work;
    struct vxc_slice text;
    int rv;

    vxc_buffer_clear(line);
    rv = vxc_row_describe(db, key, body, &resolver, line);
    if (rv == VXC_ENOMEM) {
        vxc_fatal("out of memory while formatting a dump");
    }
    if (rv != 0 && rv != VXC_ENOTFOUND) {
        vxc_fsm_report_corruption(dump->fsm, db, "malformed row");
        return false;
    }
    if (dump->address.size != 0) {
        return true;
    }
    if (rv == 0 && line->size > VXC_VALUE_SIZE_MAX) {
        replace_with_stub(db, key, body, line);
    }
    if (rv == 0 && !vxc_page_has_space(&dump->page, 8 + name.size + line->size)) {
        return false;
    }
    dump->tail[0] = (uint8_t)db;
    memcpy(dump->tail + 1, key.data, key.size);
    dump->tail_size = 1 + key.size;
    if (rv == 0) {
        text = vxc_buffer_slice(line);
        vxc_page_add(&dump->page, vxc_slice(dump->tail, dump->tail_size), name, &text);
    }
    return true;
}

/* The header key of the event bus address that contains the cursor; size 0 = none. The previous
 * page showed that address as one line, so registrations added since would appear without their
 * header. */
static struct vxc_slice address_key_at_cursor(enum vxc_database db, struct vxc_slice cursor)
{
    return db == VXC_DB_REGISTRATIONS && cursor.size != 0 && cursor.data[0] == VXC_ADDRESS_TAG
               ? vxc_address_header_key_of_row(cursor)
               : vxc_slice(NULL, 0);
}

static void dump_database(struct dump *dump, enum vxc_database db, struct vxc_slice from,
                          bool after)
{
    struct vxc_table_scan *scan =
        vxc_table_scan_open(dump->fsm->table, db, vxc_slice(NULL, 0), from, after);
    const struct vxc_slice shown = address_key_at_cursor(db, from);
    struct vxc_slice key, body;

    while (!dump->full && vxc_table_scan_next(scan, &key, &body)) {
        if (shown.size != 0 && vxc_slice_has_prefix(key, shown) &&
            !VXC_PLANTED(dump_resumes_in_address)) {
            continue;
        }
        const bool is_over_budget = dump->examined++ >= EXAMINED_ROWS_MAX ||
                                    (dump->tail_size != 0 && vxc_page_is_out_of_work(&dump->page));

        if ((is_over_budget && dump->address.size == 0) || !dump_row(dump, db, key, body)) {
            dump->full = true;
        }
    }
    vxc_table_scan_close(scan);
}

void vxc_dump_query(struct vxc_fsm *fsm, const struct vxc_command *query, struct vxc_result *result)
{
    struct dump dump = {.fsm = fsm};
    struct vxc_slice cursor = query->key;
    struct vxc_slice from = vxc_slice(NULL, 0);
    unsigned first = 0;

    if (cursor.data != NULL) {
        if (cursor.size < 2 || cursor.size > VXC_CURSOR_SIZE_MAX ||
            cursor.data[1] >= VXC_DB_COUNT) {
            vxc_result_fail(result, VXC_EINVAL, VXC_TEXT_CURSOR);
            return;
        }
        first = cursor.data[1];
        from = vxc_slice(cursor.data + 2, cursor.size - 2);
    }
    vxc_fsm_write_back(fsm); /* in-memory objects are newer than their rows */
    vxc_page_begin(fsm, &dump.page, query->b);
    for (unsigned db = first; db < VXC_DB_COUNT && !dump.full; db++) {
        bool continued = db == first && cursor.data != NULL;
        dump_database(&dump, (enum vxc_database)db, continued ? from : vxc_slice(NULL, 0),
                      continued);
    }
    vxc_page_set_cursor(&dump.page, vxc_slice(dump.tail, dump.tail_size));
    vxc_page_end(&dump.page, dump.full, result);
    vxc_buffer_free(&dump.address);
}
