#include "fsm/events/rows.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "fsm/expiry/mark.h"
#include "fsm/hash.h"
#include "fsm/inspect/describe.h"
#include "fsm/memory.h"
#include "fsm/registry/node_list.h"

enum {
    EVENT_KEY_SIZE = 8 + 8 + 8,
    PLACES_FIRST = 64,
};

enum { GIVEN_KEY = 1, GIVEN_VALUE = 2, GIVEN_VIEW = 4, GIVEN_ALL = 7 };

/* An event's position and size: enough to find its row and enforce the limits. */
struct place {
    uint64_t index;
    uint32_t ordinal;
    uint32_t size;
    struct vxc_event_record *unwritten; /* NULL once the row is in the table */
};

struct vxc_event_space {
    uint64_t namespace_id;
    uint64_t dropped_index; /* of the newest dropped event */
    uint64_t bytes;
    struct place *places; /* circular, oldest first */
    size_t capacity;      /* a power of two */
    size_t head;
    size_t count;
    bool dirty;
    LIST_ENTRY(vxc_event_space) of_dirty;
    UT_hash_handle hh;
};

/* ---- row encoding ---- */

static size_t event_size(const struct vxc_event *event)
{
    return 3 + 8 + 4 * 4 + event->name.size + event->key.size + event->value.size +
           (event->view.data != NULL ? event->view.size : 4 + 8);
}

static void event_encode(const struct vxc_event *event, struct vxc_buffer *out)
{
    unsigned given = (event->key.data != NULL ? GIVEN_KEY : 0u) |
                     (event->value.data != NULL ? GIVEN_VALUE : 0u) |
                     (event->view.data != NULL ? GIVEN_VIEW : 0u);

    vxc_must(vxc_buffer_put_u8(out, (uint8_t)event->type));
    vxc_must(vxc_buffer_put_u8(out, (uint8_t)event->kind));
    vxc_must(vxc_buffer_put_u8(out, (uint8_t)given));
    vxc_must(vxc_buffer_put_u64(out, (uint64_t)event->number));
    vxc_must(vxc_buffer_put_bytes(out, event->name));
    vxc_must(vxc_buffer_put_bytes(out, event->key));
    vxc_must(vxc_buffer_put_bytes(out, event->value));
    vxc_must(vxc_buffer_put_bytes(out, event->view));
    if (event->view.data == NULL) {
        vxc_must(vxc_buffer_put_u32(out, event->count));
        vxc_must(vxc_buffer_put_u64(out, event->join_order));
    }
}

static struct vxc_slice when(struct vxc_slice part, unsigned given)
{
    return given != 0 ? part : vxc_slice(NULL, 0);
}

static int event_decode(struct vxc_slice body, struct vxc_event *event)
{
    struct vxc_reader reader = vxc_reader(body);
    uint8_t given;

    *event = (struct vxc_event){.type = vxc_reader_u8(&reader)};
    event->kind = vxc_reader_u8(&reader);
    given = vxc_reader_u8(&reader);
    event->number = (int64_t)vxc_reader_u64(&reader);
    event->name = vxc_reader_bytes(&reader);
    event->key = when(vxc_reader_bytes(&reader), given & GIVEN_KEY);
    event->value = when(vxc_reader_bytes(&reader), given & GIVEN_VALUE);
    event->view = when(vxc_reader_bytes(&reader), given & GIVEN_VIEW);
    if (event->view.data == NULL) {
        event->count = vxc_reader_u32(&reader);
        event->join_order = vxc_reader_u64(&reader);
    }
    if (!vxc_reader_at_end(&reader) || given > GIVEN_ALL ||
        (event->kind != VXC_WATCH_MEMBERS && event->kind != VXC_WATCH_REGISTRATIONS)) {
        return VXC_ECORRUPT;
    }
    return 0;
}

static void event_key(struct vxc_row_key *key, uint64_t namespace_id, const struct place *place)
{
    vxc_row_key_begin(key);
    vxc_row_key_u64(key, namespace_id);
    vxc_row_key_u64(key, place->index);
    vxc_row_key_u64(key, place->ordinal);
}

/* ---- namespaces ---- */

static struct vxc_event_space *find(const struct vxc_event_rows *rows, uint64_t namespace_id)
{
    struct vxc_event_space *space = NULL;

    HASH_FIND(hh, rows->spaces, &namespace_id, sizeof namespace_id, space);
    return space;
}

static struct vxc_event_space *ensure(struct vxc_event_rows *rows, uint64_t namespace_id)
{
    struct vxc_event_space *space = find(rows, namespace_id);

    if (space == NULL) {
        space = vxc_must_calloc(1, sizeof *space);
        space->namespace_id = namespace_id;
        HASH_ADD(hh, rows->spaces, namespace_id, sizeof space->namespace_id, space);
    }
    return space;
}

static struct place *place_at(const struct vxc_event_space *space, size_t position)
{
    return &space->places[(space->head + position) & (space->capacity - 1)];
}

static void push(struct vxc_event_space *space, struct place place)
{
    if (space->count == space->capacity) {
        size_t capacity = space->capacity == 0 ? PLACES_FIRST : space->capacity * 2;
        struct place *places = vxc_must_calloc(capacity, sizeof *places);
        for (size_t i = 0; i < space->count; i++) {
            places[i] = *place_at(space, i);
        }
        vxc_free(space->places);
        space->places = places;
        space->capacity = capacity;
        space->head = 0;
    }
    space->count++;
    *place_at(space, space->count - 1) = place;
    space->bytes += place.size;
}

static void delete_oldest(struct vxc_fsm *fsm, struct vxc_event_space *space)
{
    struct place place = *place_at(space, 0);
    struct vxc_row_key key;

    if (place.unwritten != NULL) {
        vxc_event_record_release(place.unwritten);
    } else {
        event_key(&key, space->namespace_id, &place);
        vxc_table_del(fsm->table, VXC_DB_EVENTS, vxc_row_key_slice(&key));
    }
    space->dropped_index = place.index;
    space->bytes -= place.size;
    space->head = (space->head + 1) & (space->capacity - 1);
    space->count--;
}

static void space_key(struct vxc_row_key *key, uint64_t namespace_id)
{
    vxc_row_key_begin(key);
    vxc_row_key_u64(key, namespace_id);
}

static void space_flush(struct vxc_fsm *fsm, struct vxc_event_space *space, struct vxc_buffer *body)
{
    struct vxc_row_key key;

    for (size_t i = space->count; i > 0 && place_at(space, i - 1)->unwritten != NULL; i--) {
        struct place *place = place_at(space, i - 1);

        vxc_buffer_clear(body);
        event_encode(&place->unwritten->event, body);
        vxc_check(body->size == place->size);
        event_key(&key, space->namespace_id, place);
        vxc_table_put(fsm->table, VXC_DB_EVENTS, vxc_row_key_slice(&key), vxc_buffer_slice(body),
                      vxc_slice(NULL, 0));
        vxc_event_record_release(place->unwritten);
        place->unwritten = NULL;
    }
    if (space->dropped_index != 0) {
        vxc_buffer_clear(body);
        vxc_must(vxc_buffer_put_u64(body, space->dropped_index));
        space_key(&key, space->namespace_id);
        vxc_table_put(fsm->table, VXC_DB_EVENTS, vxc_row_key_slice(&key), vxc_buffer_slice(body),
                      vxc_slice(NULL, 0));
    }
}

static void space_free(struct vxc_event_rows *rows, struct vxc_event_space *space)
{
    for (size_t i = 0; i < space->count; i++) {
        vxc_event_record_release(place_at(space, i)->unwritten);
    }
    if (space->dirty) {
        LIST_REMOVE(space, of_dirty);
    }
    HASH_DELETE(hh, rows->spaces, space);
    vxc_free(space->places);
    vxc_free(space);
}

/* ---- marks: `id` and `version` are the index and ordinal of the last covered event ---- */

static bool is_marked(const struct vxc_fsm *fsm, struct vxc_slice key)
{
    const struct vxc_mark *mark = key.size == EVENT_KEY_SIZE
                                      ? vxc_mark_find(fsm, VXC_MARK_EVENTS, vxc_slice(key.data, 8))
                                      : NULL;

    return mark != NULL &&
           !vxc_event_is_before((struct vxc_event_place){mark->id, (uint32_t)mark->version},
                                (struct vxc_event_place){vxc_load_be64(key.data + 8),
                                                         (uint32_t)vxc_load_be64(key.data + 16)});
}

static void mark_all(struct vxc_fsm *fsm, struct vxc_event_space *space, struct vxc_slice key)
{
    struct vxc_mark *mark = vxc_mark_add(fsm, VXC_MARK_EVENTS, key, space->namespace_id);
    struct vxc_buffer body = {0};

    mark->id = place_at(space, space->count - 1)->index;
    mark->version = place_at(space, space->count - 1)->ordinal;
    mark->rows += space->count;
    space_flush(fsm, space, &body); /* members may have flushed different amounts so far */
    vxc_buffer_free(&body);
}

bool vxc_events_reclaim(struct vxc_fsm *fsm, struct vxc_mark *mark, uint64_t *items)
{
    VXC_UNINITIALIZED struct vxc_mark_batch batch;
    uint32_t removed = 0;

    if (mark->cursor.size == 0) { /* skip the namespace's own row, which belongs to later events */
        vxc_mark_set_cursor(fsm, mark, mark->subject);
    }
    (void)vxc_mark_next_batch(fsm, mark, VXC_DB_EVENTS, mark->subject, &batch);
    while (removed < batch.count && is_marked(fsm, vxc_row_key_slice(&batch.keys[removed]))) {
        vxc_table_del(fsm->table, VXC_DB_EVENTS, vxc_row_key_slice(&batch.keys[removed++]));
    }
    mark->rows -= vxc_min_u64(mark->rows, removed);
    *items += removed;
    return removed < VXC_MARK_STEP_ITEMS;
}

/* ---- loading and teardown ---- */

static int load_row(struct vxc_fsm *fsm, struct vxc_event_rows *rows, struct vxc_slice key,
                    struct vxc_slice body)
{
    struct vxc_event_space *space;
    struct vxc_event event;

    if (key.size == 8 && body.size == 8) {
        space = ensure(rows, vxc_load_be64(key.data));
        space->dropped_index = vxc_load_u64(body.data);
        return 0;
    }
    if (key.size != EVENT_KEY_SIZE || body.size > UINT32_MAX || event_decode(body, &event) != 0) {
        return VXC_ECORRUPT;
    }
    space = ensure(rows, vxc_load_be64(key.data));
    push(space, (struct place){.index = vxc_load_be64(key.data + 8),
                               .ordinal = (uint32_t)vxc_load_be64(key.data + 16),
                               .size = (uint32_t)body.size});
    if (event.join_order != 0) {
        vxc_node_list_add_departed(fsm->nodes,
                                   vxc_node_list_ensure(fsm->nodes, space->namespace_id),
                                   event.join_order, (uint64_t)event.number, event.key);
    }
    return 0;
}

int vxc_event_rows_load(struct vxc_fsm *fsm, struct vxc_event_rows *rows, struct vxc_error *err)
{
    struct vxc_slice all = {NULL, 0};
    struct vxc_table_scan *scan = vxc_table_scan_open(fsm->table, VXC_DB_EVENTS, all, all, false);
    struct vxc_slice key;
    struct vxc_slice body;
    int rv = 0;

    while (rv == 0 && vxc_table_scan_next(scan, &key, &body)) {
        rv = is_marked(fsm, key) ? 0 : load_row(fsm, rows, key, body);
    }
    vxc_table_scan_close(scan);
    return rv == 0 ? 0 : vxc_error_set(err, rv, "corrupt row in database events");
}

void vxc_event_rows_deinit(struct vxc_event_rows *rows)
{
    struct vxc_event_space *space;
    struct vxc_event_space *next;

    HASH_ITER(hh, rows->spaces, space, next)
    {
        space_free(rows, space);
    }
}

/* ---- changes ---- */

void vxc_event_rows_add(struct vxc_fsm *fsm, struct vxc_event_rows *rows,
                        struct vxc_event_record *record)
{
    struct vxc_event_space *space = ensure(rows, record->event.namespace_id);

    push(space, (struct place){.index = record->event.index,
                               .ordinal = record->event.ordinal,
                               .size = (uint32_t)event_size(&record->event),
                               .unwritten = vxc_event_record_retain(record)});
    while (space->count > VXC_EVENT_ROWS_MAX || space->bytes > VXC_EVENT_ROWS_BYTES_MAX) {
        delete_oldest(fsm, space);
    }
    if (!space->dirty) {
        space->dirty = true;
        LIST_INSERT_HEAD(&rows->dirty, space, of_dirty);
    }
}

void vxc_event_rows_flush(struct vxc_fsm *fsm, struct vxc_event_rows *rows)
{
    struct vxc_buffer body = {0};

    for (struct vxc_event_space *space = LIST_FIRST(&rows->dirty); space != NULL;
         space = LIST_NEXT(space, of_dirty)) {
        space_flush(fsm, space, &body);
        space->dirty = false;
    }
    LIST_INIT(&rows->dirty);
    vxc_buffer_free(&body);
}

void vxc_event_rows_drop(struct vxc_fsm *fsm, struct vxc_event_rows *rows, uint64_t namespace_id)
{
    struct vxc_event_space *space = find(rows, namespace_id);
    struct vxc_row_key key;

    if (space == NULL) {
        return;
    }
    const bool fits = VXC_PLANTED(events_dropped_at_once) || vxc_removal_fits(fsm, space->count);

    space_key(&key, namespace_id);
    if (!fits) {
        mark_all(fsm, space, vxc_row_key_slice(&key));
    }
    if (space->dropped_index != 0) {
        vxc_table_del(fsm->table, VXC_DB_EVENTS, vxc_row_key_slice(&key));
    }
    while (fits && space->count > 0) {
        delete_oldest(fsm, space);
    }
    space_free(rows, space);
}

/* ---- inspection ---- */

uint64_t vxc_event_rows_complete_after(const struct vxc_event_rows *rows, uint64_t namespace_id)
{
    const struct vxc_event_space *space = find(rows, namespace_id);

    return space == NULL ? 0 : space->dropped_index;
}

static struct vxc_event_record *load_record(struct vxc_fsm *fsm, uint64_t namespace_id,
                                            const struct place *place)
{
    struct vxc_row_key key;
    struct vxc_slice body;
    struct vxc_event event;

    event_key(&key, namespace_id, place);
    if (vxc_table_get(fsm->table, VXC_DB_EVENTS, vxc_row_key_slice(&key), &body) != 0 ||
        event_decode(body, &event) != 0) {
        vxc_fsm_corrupt(fsm, VXC_DB_EVENTS, "missing or malformed retained event");
        return NULL;
    }
    event.index = place->index;
    event.ordinal = place->ordinal;
    event.namespace_id = namespace_id;
    return vxc_event_record_create(&event);
}

struct vxc_event_record *vxc_event_rows_find(struct vxc_fsm *fsm, const struct vxc_event_rows *rows,
                                             uint64_t namespace_id, struct vxc_event_place from)
{
    const struct vxc_event_space *space = find(rows, namespace_id);
    const struct place *place;
    size_t low = 0;
    size_t high = space == NULL ? 0 : space->count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        place = place_at(space, middle);
        if (vxc_event_is_before((struct vxc_event_place){place->index, place->ordinal}, from)) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    if (space == NULL || low == space->count) {
        return NULL;
    }
    place = place_at(space, low);
    return place->unwritten != NULL ? vxc_event_record_retain(place->unwritten)
                                    : load_record(fsm, namespace_id, place);
}

int vxc_event_describe_row(struct vxc_slice key, struct vxc_slice body, struct vxc_json *json)
{
    struct vxc_event event;
    struct vxc_slice rest;
    uint32_t count = 0;

    if (key.size == 8 && body.size == 8) {
        vxc_json_u64(json, "namespace_id", vxc_load_be64(key.data));
        vxc_json_u64(json, "dropped_index", vxc_load_u64(body.data));
        return json->code;
    }
    if (key.size != EVENT_KEY_SIZE || event_decode(body, &event) != 0 ||
        vxc_list_read_head(event.view, &count, &rest) != 0) {
        return VXC_ECORRUPT;
    }
    vxc_json_u64(json, "namespace_id", vxc_load_be64(key.data));
    vxc_json_u64(json, "index", vxc_load_be64(key.data + 8));
    vxc_json_u64(json, "ordinal", vxc_load_be64(key.data + 16));
    vxc_json_u64(json, "type", event.type);
    if (event.kind == VXC_WATCH_MEMBERS) {
        vxc_json_bytes(json, "node", event.key);
        vxc_json_i64(json, "epoch", event.number);
        vxc_json_u64(json, "members", event.view.data != NULL ? count : event.count);
    } else {
        vxc_json_bytes(json, "address", event.name);
        vxc_json_u64(json, "registrations", event.view.data != NULL ? count / 2 : event.count);
    }
    return json->code;
}
