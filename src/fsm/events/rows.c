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
    SLOTS_INITIAL = 64,
};

enum { PRESENT_KEY = 1, PRESENT_VALUE = 2, PRESENT_VIEW = 4, PRESENT_ALL = 7 };

/* An event's position and size: enough to find its row and enforce the limits. */
struct event_slot {
    uint64_t index;
    uint32_t ordinal;
    uint32_t size;
    struct vxc_event_record *unwritten; /* NULL once the row is in the table */
};

struct vxc_namespace_events {
    uint64_t namespace_id;
    uint64_t dropped_index; /* of the newest dropped event */
    uint64_t bytes;
    struct event_slot *slots; /* circular, oldest first */
    size_t capacity;          /* a power of two */
    size_t head;
    size_t count;
    bool dirty;
    LIST_ENTRY(vxc_namespace_events) of_dirty;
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
    unsigned present = (event->key.data != NULL ? PRESENT_KEY : 0u) |
                       (event->value.data != NULL ? PRESENT_VALUE : 0u) |
                       (event->view.data != NULL ? PRESENT_VIEW : 0u);

    vxc_must(vxc_buffer_put_u8(out, (uint8_t)event->type));
    vxc_must(vxc_buffer_put_u8(out, (uint8_t)event->kind));
    vxc_must(vxc_buffer_put_u8(out, (uint8_t)present));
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

static struct vxc_slice slice_if_present(struct vxc_slice part, unsigned present)
{
    return present != 0 ? part : vxc_slice(NULL, 0);
}

[[nodiscard]] static int event_decode(struct vxc_slice body, struct vxc_event *event)
{
    struct vxc_reader reader = vxc_reader(body);
    uint8_t present;

    *event = (struct vxc_event){.type = vxc_reader_u8(&reader)};
    event->kind = vxc_reader_u8(&reader);
    present = vxc_reader_u8(&reader);
    event->number = (int64_t)vxc_reader_u64(&reader);
    event->name = vxc_reader_bytes(&reader);
    event->key = slice_if_present(vxc_reader_bytes(&reader), present & PRESENT_KEY);
    event->value = slice_if_present(vxc_reader_bytes(&reader), present & PRESENT_VALUE);
    event->view = slice_if_present(vxc_reader_bytes(&reader), present & PRESENT_VIEW);
    if (event->view.data == NULL) {
        event->count = vxc_reader_u32(&reader);
        event->join_order = vxc_reader_u64(&reader);
    }
    if (!vxc_reader_at_end(&reader) || present > PRESENT_ALL ||
        (event->kind != VXC_WATCH_MEMBERS && event->kind != VXC_WATCH_REGISTRATIONS)) {
        return VXC_ECORRUPT;
    }
    return 0;
}

static void event_key(struct vxc_row_key *key, uint64_t namespace_id, const struct event_slot *slot)
{
    vxc_row_key_begin(key);
    vxc_row_key_append_u64(key, namespace_id);
    vxc_row_key_append_u64(key, slot->index);
    vxc_row_key_append_u64(key, slot->ordinal);
}

/* ---- namespaces ---- */

static struct vxc_namespace_events *find_namespace(const struct vxc_event_rows *rows,
                                                   uint64_t namespace_id)
{
    struct vxc_namespace_events *events = NULL;

    HASH_FIND(hh, rows->by_namespace, &namespace_id, sizeof namespace_id, events);
    return events;
}

static struct vxc_namespace_events *ensure_namespace(struct vxc_event_rows *rows,
                                                     uint64_t namespace_id)
{
    struct vxc_namespace_events *events = find_namespace(rows, namespace_id);

    if (events == NULL) {
        events = vxc_must_calloc(1, sizeof *events);
        events->namespace_id = namespace_id;
        HASH_ADD(hh, rows->by_namespace, namespace_id, sizeof events->namespace_id, events);
    }
    return events;
}

static struct event_slot *slot_at(const struct vxc_namespace_events *events, size_t position)
{
    return &events->slots[(events->head + position) & (events->capacity - 1)];
}

static void push(struct vxc_namespace_events *events, struct event_slot slot)
{
    if (events->count == events->capacity) {
        size_t capacity = events->capacity == 0 ? SLOTS_INITIAL : events->capacity * 2;
        struct event_slot *slots = vxc_must_calloc(capacity, sizeof *slots);
        for (size_t i = 0; i < events->count; i++) {
            slots[i] = *slot_at(events, i);
        }
        vxc_free(events->slots);
        events->slots = slots;
        events->capacity = capacity;
        events->head = 0;
    }
    events->count++;
    *slot_at(events, events->count - 1) = slot;
    events->bytes += slot.size;
}

static void delete_oldest(struct vxc_fsm *fsm, struct vxc_namespace_events *events)
{
    struct event_slot slot = *slot_at(events, 0);
    struct vxc_row_key key;

    if (slot.unwritten != NULL) {
        vxc_event_record_release(slot.unwritten);
    } else {
        event_key(&key, events->namespace_id, &slot);
        vxc_table_del(fsm->table, VXC_DB_EVENTS, vxc_row_key_slice(&key));
    }
    events->dropped_index = slot.index;
    events->bytes -= slot.size;
    events->head = (events->head + 1) & (events->capacity - 1);
    events->count--;
}

static void namespace_key(struct vxc_row_key *key, uint64_t namespace_id)
{
    vxc_row_key_begin(key);
    vxc_row_key_append_u64(key, namespace_id);
}

static void flush_namespace(struct vxc_fsm *fsm, struct vxc_namespace_events *events,
                            struct vxc_buffer *body)
{
    struct vxc_row_key key;

    for (size_t i = events->count; i > 0 && slot_at(events, i - 1)->unwritten != NULL; i--) {
        struct event_slot *slot = slot_at(events, i - 1);

        vxc_buffer_clear(body);
        event_encode(&slot->unwritten->event, body);
        vxc_check(body->size == slot->size);
        event_key(&key, events->namespace_id, slot);
        vxc_table_put(fsm->table, VXC_DB_EVENTS, vxc_row_key_slice(&key), vxc_buffer_slice(body),
                      vxc_slice(NULL, 0));
        vxc_event_record_release(slot->unwritten);
        slot->unwritten = NULL;
    }
    if (events->dropped_index != 0) {
        vxc_buffer_clear(body);
        vxc_must(vxc_buffer_put_u64(body, events->dropped_index));
        namespace_key(&key, events->namespace_id);
        vxc_table_put(fsm->table, VXC_DB_EVENTS, vxc_row_key_slice(&key), vxc_buffer_slice(body),
                      vxc_slice(NULL, 0));
    }
}

static void free_namespace(struct vxc_event_rows *rows, struct vxc_namespace_events *events)
{
    for (size_t i = 0; i < events->count; i++) {
        vxc_event_record_release(slot_at(events, i)->unwritten);
    }
    if (events->dirty) {
        LIST_REMOVE(events, of_dirty);
    }
    HASH_DELETE(hh, rows->by_namespace, events);
    vxc_free(events->slots);
    vxc_free(events);
}

/* ---- marks: `id` and `version` are the index and ordinal of the last covered event ---- */

static bool is_marked(const struct vxc_fsm *fsm, struct vxc_slice key)
{
    const struct vxc_mark *mark = key.size == EVENT_KEY_SIZE
                                      ? vxc_mark_find(fsm, VXC_MARK_EVENTS, vxc_slice(key.data, 8))
                                      : NULL;

    return mark != NULL && !vxc_event_is_before(
                               (struct vxc_event_position){mark->id, (uint32_t)mark->version},
                               (struct vxc_event_position){vxc_load_be64(key.data + 8),
                                                           (uint32_t)vxc_load_be64(key.data + 16)});
}

static void mark_events_for_removal(struct vxc_fsm *fsm, struct vxc_namespace_events *events,
                                    struct vxc_slice key)
{
    struct vxc_mark *mark = vxc_mark_add(fsm, VXC_MARK_EVENTS, key, events->namespace_id);
    struct vxc_buffer body = {0};

    mark->id = slot_at(events, events->count - 1)->index;
    mark->version = slot_at(events, events->count - 1)->ordinal;
    mark->rows += events->count;
    /* the mark must cover the same rows on all members, however much each has flushed */
    flush_namespace(fsm, events, &body);
    vxc_buffer_free(&body);
}

bool vxc_events_reclaim(struct vxc_fsm *fsm, struct vxc_mark *mark, uint64_t *items)
{
    VXC_UNINITIALIZED struct vxc_mark_batch batch;
    uint32_t removed = 0;

    if (mark->cursor.size == 0) {
        /* skip the namespace's own row (its last dropped index), which later events need */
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

[[nodiscard]] static int load_row(struct vxc_fsm *fsm, struct vxc_event_rows *rows,
                                  struct vxc_slice key, struct vxc_slice body)
{
    struct vxc_namespace_events *events;
    struct vxc_event event;

    if (key.size == 8 && body.size == 8) {
        events = ensure_namespace(rows, vxc_load_be64(key.data));
        events->dropped_index = vxc_load_u64(body.data);
        return 0;
    }
    if (key.size != EVENT_KEY_SIZE || body.size > UINT32_MAX || event_decode(body, &event) != 0) {
        return VXC_ECORRUPT;
    }
    events = ensure_namespace(rows, vxc_load_be64(key.data));
    push(events, (struct event_slot){.index = vxc_load_be64(key.data + 8),
                                     .ordinal = (uint32_t)vxc_load_be64(key.data + 16),
                                     .size = (uint32_t)body.size});
    if (event.join_order != 0) {
        vxc_node_list_add_departed(fsm->nodes,
                                   vxc_node_list_ensure(fsm->nodes, events->namespace_id),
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
    struct vxc_namespace_events *events;
    struct vxc_namespace_events *next;

    HASH_ITER(hh, rows->by_namespace, events, next)
    {
        free_namespace(rows, events);
    }
}

/* ---- changes ---- */

void vxc_event_rows_add(struct vxc_fsm *fsm, struct vxc_event_rows *rows,
                        struct vxc_event_record *record)
{
    struct vxc_namespace_events *events = ensure_namespace(rows, record->event.namespace_id);

    push(events, (struct event_slot){.index = record->event.index,
                                     .ordinal = record->event.ordinal,
                                     .size = (uint32_t)event_size(&record->event),
                                     .unwritten = vxc_event_record_retain(record)});
    while (events->count > VXC_EVENT_ROWS_MAX || events->bytes > VXC_EVENT_ROWS_BYTES_MAX) {
        delete_oldest(fsm, events);
    }
    if (!events->dirty) {
        events->dirty = true;
        LIST_INSERT_HEAD(&rows->dirty, events, of_dirty);
    }
}

void vxc_event_rows_flush(struct vxc_fsm *fsm, struct vxc_event_rows *rows)
{
    struct vxc_buffer body = {0};

    for (struct vxc_namespace_events *events = LIST_FIRST(&rows->dirty); events != NULL;
         events = LIST_NEXT(events, of_dirty)) {
        flush_namespace(fsm, events, &body);
        events->dirty = false;
    }
    LIST_INIT(&rows->dirty);
    vxc_buffer_free(&body);
}

void vxc_event_rows_drop(struct vxc_fsm *fsm, struct vxc_event_rows *rows, uint64_t namespace_id)
{
    struct vxc_namespace_events *events = find_namespace(rows, namespace_id);
    struct vxc_row_key key;

    if (events == NULL) {
        return;
    }
    const bool fits =
        VXC_PLANTED(events_dropped_at_once) || vxc_try_charge_removal_budget(fsm, events->count);

    namespace_key(&key, namespace_id);
    if (!fits) {
        mark_events_for_removal(fsm, events, vxc_row_key_slice(&key));
    }
    if (events->dropped_index != 0) {
        vxc_table_del(fsm->table, VXC_DB_EVENTS, vxc_row_key_slice(&key));
    }
    while (fits && events->count > 0) {
        delete_oldest(fsm, events);
    }
    free_namespace(rows, events);
}

/* ---- inspection ---- */

uint64_t vxc_event_rows_last_dropped_index(const struct vxc_event_rows *rows, uint64_t namespace_id)
{
    const struct vxc_namespace_events *events = find_namespace(rows, namespace_id);

    return events == NULL ? 0 : events->dropped_index;
}

static struct vxc_event_record *load_record(struct vxc_fsm *fsm, uint64_t namespace_id,
                                            const struct event_slot *slot)
{
    struct vxc_row_key key;
    struct vxc_slice body;
    struct vxc_event event;

    event_key(&key, namespace_id, slot);
    if (vxc_table_get(fsm->table, VXC_DB_EVENTS, vxc_row_key_slice(&key), &body) != 0 ||
        event_decode(body, &event) != 0) {
        vxc_fsm_report_corruption(fsm, VXC_DB_EVENTS, "missing or malformed retained event");
        return NULL;
    }
    event.index = slot->index;
    event.ordinal = slot->ordinal;
    event.namespace_id = namespace_id;
    return vxc_event_record_create(&event);
}

struct vxc_event_record *vxc_event_rows_find(struct vxc_fsm *fsm, const struct vxc_event_rows *rows,
                                             uint64_t namespace_id, struct vxc_event_position from)
{
    const struct vxc_namespace_events *events = find_namespace(rows, namespace_id);
    const struct event_slot *slot;
    size_t low = 0;
    size_t high = events == NULL ? 0 : events->count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        slot = slot_at(events, middle);
        if (vxc_event_is_before((struct vxc_event_position){slot->index, slot->ordinal}, from)) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    if (events == NULL || low == events->count) {
        return NULL;
    }
    slot = slot_at(events, low);
    return slot->unwritten != NULL ? vxc_event_record_retain(slot->unwritten)
                                   : load_record(fsm, namespace_id, slot);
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
