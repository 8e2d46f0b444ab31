#include "fsm/registry/address.h"

#include "fsm/memory.h"
#include "fsm/objects/skip_cache.h"
#include "fsm/sessions/marked_sessions.h"
#include "fsm/tenants/usage.h"

#include <stdlib.h>

enum {
    ADDRESS_PLAIN_MAX = 400,
    NODE_ID_PLAIN_MAX = 63,
    HASH_SIZE = 16,
    HEADER_HEAD_SIZE = 8 + 4 + 4,
    ITEM_TAG = 1,
    ITEMS_INITIAL = 4,
    BUFFER_KEPT_MAX = 64 * 1024, /* bytes; larger edit buffers are freed after use */
};

static_assert(VXC_ADDRESS_PREFIX_SIZE + ADDRESS_PLAIN_MAX + 2 + HASH_SIZE + 1 + 8 +
                      NODE_ID_PLAIN_MAX + 1 <=
                  VXC_OWNED_KEY_SIZE_MAX,
              "a session can own the row of a registration");

/* ---- keys ---- */

static void key_append(struct vxc_row_key *key, const uint8_t *bytes, size_t size)
{
    if (size != 0) {
        memcpy(key->data + key->size, bytes, size);
        key->size = (uint16_t)(key->size + size);
    }
}

static void key_append_hash(struct vxc_row_key *key, struct vxc_slice bytes)
{
    uint8_t hash[32];

    vxc_sha256(bytes, hash);
    key_append(key, hash, HASH_SIZE);
}

void vxc_address_key_prefix(struct vxc_row_key *key, uint64_t namespace_id, struct vxc_slice name)
{
    size_t plain = 0;

    while (plain < name.size && plain < ADDRESS_PLAIN_MAX && name.data[plain] != 0) {
        plain++;
    }
    vxc_row_key_begin(key);
    vxc_row_key_append_u8(key, VXC_ADDRESS_TAG);
    vxc_row_key_append_u64(key, namespace_id);
    key_append(key, name.data, plain);
}

void vxc_address_key(struct vxc_row_key *key, uint64_t namespace_id, struct vxc_slice name)
{
    vxc_address_key_prefix(key, namespace_id, name);
    const size_t plain = key->size - (size_t)VXC_ADDRESS_PREFIX_SIZE;

    vxc_row_key_append_u8(key, 0);
    vxc_row_key_append_u8(key, plain < name.size);
    if (plain < name.size) {
        key_append_hash(key, name);
    }
}

struct vxc_slice vxc_address_header_key_of_row(struct vxc_slice row_key)
{
    size_t size = VXC_ADDRESS_PREFIX_SIZE;

    while (size < row_key.size && row_key.data[size] != 0) {
        size++;
    }
    size += 2;
    if (size <= row_key.size && row_key.data[size - 1] != 0) {
        size += HASH_SIZE;
    }
    return vxc_slice(row_key.data, size <= row_key.size ? size : 0);
}

void vxc_address_key_advance_past_rows(struct vxc_row_key *key)
{
    vxc_row_key_append_u8(key, ITEM_TAG + 1);
}

void vxc_address_registration_key(const struct vxc_fsm *fsm, struct vxc_row_key *key,
                                  struct vxc_slice node_id, uint64_t seq)
{
    vxc_row_key_begin(key);
    key_append(key, fsm->address->key.data, fsm->address->key.size);
    vxc_row_key_append_u8(key, ITEM_TAG);
    vxc_row_key_append_u64(key, seq);
    if (node_id.size <= NODE_ID_PLAIN_MAX) {
        key_append(key, node_id.data, node_id.size);
    } else {
        key_append(key, node_id.data, NODE_ID_PLAIN_MAX + 1 - HASH_SIZE);
        key_append_hash(key, node_id);
    }
}

/* ---- row bodies ---- */

static bool item_decode(struct vxc_slice body, struct vxc_address_registration *item)
{
    struct vxc_reader reader = vxc_reader(body);

    *item = (struct vxc_address_registration){.order = vxc_reader_u64(&reader)};
    item->session = vxc_reader_u64(&reader);
    item->seq = vxc_reader_u64(&reader);
    item->node_id = vxc_reader_bytes(&reader);
    item->data = vxc_reader_raw(&reader, vxc_reader_left(&reader));
    return vxc_reader_ok(&reader);
}

/* Appends a pair (node id, seq + data) to an encoded list. */
static void list_add(struct vxc_buffer *list, const struct vxc_address_registration *item,
                     struct vxc_slice data)
{
    vxc_must(vxc_buffer_put_bytes(list, item->node_id));
    vxc_must(vxc_buffer_put_u32(list, (uint32_t)(8 + data.size)));
    vxc_must(vxc_buffer_put_u64(list, item->seq));
    vxc_must(vxc_buffer_append(list, data.data, data.size));
    vxc_store_u32(list->data, vxc_load_u32(list->data) + 2);
}

static void list_begin(struct vxc_buffer *list)
{
    vxc_buffer_clear(list);
    vxc_must(vxc_buffer_put_u32(list, 0));
}

/* ---- a whole list ---- */

struct vxc_address_registration *
vxc_address_append_registration(struct vxc_address *address, struct vxc_address_registration item)
{
    if (address->count == address->capacity) {
        address->capacity = address->capacity == 0 ? ITEMS_INITIAL : address->capacity * 2;
        address->items =
            vxc_must_realloc(address->items, address->capacity, sizeof *address->items);
    }
    address->items[address->count] = item;
    return &address->items[address->count++];
}

void vxc_address_deinit(struct vxc_address *address)
{
    vxc_free(address->items);
    vxc_buffer_free(&address->row);
}

struct vxc_slice vxc_address_encode(const struct vxc_address *address, struct vxc_buffer *out)
{
    list_begin(out);
    for (size_t i = 0; i < address->count; i++) {
        list_add(out, &address->items[i], address->items[i].data);
    }
    return vxc_buffer_slice(out);
}

/* Collected rows: the number of registrations still missing u32, then the bodies of the header and
 * of the registrations, u32 length + bytes each. */
int vxc_address_collect_row(struct vxc_buffer *rows, struct vxc_slice key, struct vxc_slice body)
{
    const bool is_header = vxc_address_header_key_of_row(key).size == key.size;
    int rv = 0;

    if (is_header != (rows->size == 0) ||
        (is_header && (body.size <= HEADER_HEAD_SIZE || vxc_load_u32(body.data + 8) == 0))) {
        return VXC_ECORRUPT;
    }
    if (is_header) {
        rv = vxc_buffer_put_u32(rows, vxc_load_u32(body.data + 8));
    } else {
        vxc_store_u32(rows->data, vxc_load_u32(rows->data) - 1);
    }
    rv = rv != 0 ? rv : vxc_buffer_put_bytes(rows, body);
    return rv != 0 ? rv : vxc_load_u32(rows->data) == 0 ? 0 : VXC_ENOTFOUND;
}

/* Compares structures whose first member is their order. */
static int compare_orders(const void *a, const void *b)
{
    const uint64_t *left = a;
    const uint64_t *right = b;

    return *left < *right ? -1 : *left > *right;
}

int vxc_address_decode(struct vxc_slice rows, struct vxc_address *address)
{
    struct vxc_reader reader = vxc_reader(vxc_slice(rows.data + 4, rows.size - 4));
    const struct vxc_slice header = vxc_reader_bytes(&reader);
    bool sorted = true;

    address->name = vxc_slice(header.data + HEADER_HEAD_SIZE, header.size - HEADER_HEAD_SIZE);
    address->count = 0;
    while (vxc_reader_left(&reader) > 0) {
        struct vxc_address_registration item;

        if (!item_decode(vxc_reader_bytes(&reader), &item)) {
            return VXC_ECORRUPT;
        }
        sorted = sorted &&
                 (address->count == 0 || address->items[address->count - 1].order < item.order);
        (void)vxc_address_append_registration(address, item);
    }
    if (!sorted) {
        qsort(address->items, address->count, sizeof *address->items, compare_orders);
    }
    return 0;
}

/* ---- encoding a list directly from rows ---- */

struct list_span {
    uint64_t order;
    uint32_t offset; /* of the pair in the list */
    uint32_t size;
};

/* Rows are in key order, which can differ from insertion order. */
static void sort_list(struct vxc_buffer *list, struct list_span *spans, uint32_t count)
{
    struct vxc_buffer sorted = {0};

    qsort(spans, count, sizeof *spans, compare_orders);
    vxc_must(vxc_buffer_reserve(&sorted, list->size));
    vxc_must(vxc_buffer_put_u32(&sorted, 2 * count));
    for (uint32_t i = 0; i < count; i++) {
        vxc_must(vxc_buffer_append(&sorted, list->data + spans[i].offset, spans[i].size));
    }
    vxc_buffer_free(list);
    *list = sorted;
}

/* False when one of the `count` rows is missing or malformed. */
static bool read_items(struct vxc_fsm *fsm, struct vxc_table_scan *scan, uint32_t count,
                       struct vxc_buffer *list)
{
    struct list_span *spans = vxc_must_realloc(NULL, count, sizeof *spans);
    struct vxc_address_registration item;
    struct vxc_slice key;
    struct vxc_slice body;
    bool sorted = true;
    uint32_t i = 0, visible = 0;

    for (; i < count && vxc_table_scan_next(scan, &key, &body) &&
           vxc_address_header_key_of_row(key).size != key.size && item_decode(body, &item);
         i++) {
        if (vxc_registration_is_marked(fsm, item.session, key)) {
            continue;
        }
        spans[visible] = (struct list_span){
            .order = item.order,
            .offset = (uint32_t)list->size,
            .size = (uint32_t)vxc_registration_encoded_size(item.node_id, item.data)};
        list_add(list, &item, item.data);
        sorted = sorted && (visible == 0 || spans[visible - 1].order < item.order);
        visible++;
    }
    if (i == count && !sorted) {
        sort_list(list, spans, visible);
    }
    vxc_free(spans);
    return i == count;
}

bool vxc_address_read(struct vxc_fsm *fsm, struct vxc_table_scan *scan, struct vxc_address *address,
                      struct vxc_buffer *list)
{
    struct vxc_slice key;
    struct vxc_slice body;
    uint32_t count;

    list_begin(list);
    if (!vxc_table_scan_next(scan, &key, &body)) {
        return false;
    }
    count = vxc_address_header_key_of_row(key).size == key.size && body.size > HEADER_HEAD_SIZE
                ? vxc_load_u32(body.data + 8)
                : 0;
    if (count > 0 && count <= VXC_ADDRESS_LIST_SIZE_MAX) {
        vxc_row_key_begin(&address->key);
        key_append(&address->key, key.data, key.size);
        vxc_buffer_clear(&address->row);
        vxc_must(vxc_buffer_append(&address->row, body.data + HEADER_HEAD_SIZE,
                                   body.size - HEADER_HEAD_SIZE));
        address->name = vxc_buffer_slice(&address->row);
        if (read_items(fsm, scan, count, list)) {
            return true;
        }
    }
    vxc_fsm_report_corruption(fsm, VXC_DB_REGISTRATIONS, "malformed address");
    list_begin(list);
    return false;
}

static bool item_is_marked(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body)
{
    struct vxc_address_registration item;

    return item_decode(body, &item) && vxc_registration_is_marked(fsm, item.session, key);
}

/* A header counts as marked if all its registrations are. */
bool vxc_address_row_is_marked(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body)
{
    struct vxc_table_scan *scan;
    struct vxc_row_key header;
    bool is_marked = true;

    if (!vxc_sessions_have_marks(fsm)) {
        return false;
    }
    if (vxc_address_header_key_of_row(key).size != key.size) {
        return item_is_marked(fsm, key, body);
    }
    vxc_row_key_set(&header, key);
    scan = vxc_table_scan_open(fsm->table, VXC_DB_REGISTRATIONS, vxc_row_key_slice(&header),
                               vxc_row_key_slice(&header), true);
    while (is_marked && vxc_table_scan_next(scan, &key, &body)) {
        is_marked = item_is_marked(fsm, key, body);
    }
    vxc_table_scan_close(scan);
    return is_marked;
}

/* ---- changing an address ---- */

int vxc_address_edit_create(struct vxc_fsm *fsm)
{
    fsm->address = vxc_calloc(1, sizeof *fsm->address);
    return fsm->address == NULL ? VXC_ENOMEM : 0;
}

void vxc_address_edit_free(struct vxc_fsm *fsm)
{
    if (fsm->address != NULL) {
        vxc_buffer_free(&fsm->address->name);
        vxc_buffer_free(&fsm->address->removed);
        vxc_buffer_free(&fsm->address->added);
        vxc_buffer_free(&fsm->address->head);
        vxc_free(fsm->address);
    }
}

static uint64_t namespace_of(const struct vxc_address_edit *edit)
{
    return vxc_load_be64(edit->key.data + 1);
}

/* Loads the header of edit->key; false when there is none. */
static bool begin_edit(struct vxc_fsm *fsm, struct vxc_address_edit *edit)
{
    struct vxc_slice body;

    edit->next_order = 0;
    edit->count = 0;
    edit->view_size = 4;
    edit->hash_collision = edit->changed = false;
    edit->watched =
        vxc_is_watched(fsm, VXC_WATCH_REGISTRATIONS, namespace_of(edit), vxc_slice(NULL, 0));
    list_begin(&edit->removed);
    list_begin(&edit->added);
    vxc_buffer_clear(&edit->name);
    if (vxc_table_get(fsm->table, VXC_DB_REGISTRATIONS, vxc_row_key_slice(&edit->key), &body) !=
        0) {
        return false;
    }
    if (body.size <= HEADER_HEAD_SIZE) {
        vxc_fsm_report_corruption(fsm, VXC_DB_REGISTRATIONS, "malformed address");
        return false;
    }
    edit->next_order = vxc_load_u64(body.data);
    edit->count = vxc_load_u32(body.data + 8);
    edit->view_size = vxc_load_u32(body.data + 12);
    vxc_must(
        vxc_buffer_append(&edit->name, body.data + HEADER_HEAD_SIZE, body.size - HEADER_HEAD_SIZE));
    return true;
}

struct vxc_address_edit *vxc_address_edit_begin(struct vxc_fsm *fsm, uint64_t namespace_id,
                                                struct vxc_slice name)
{
    struct vxc_address_edit *edit = fsm->address;

    vxc_check(edit->key.size == 0);
    vxc_address_key(&edit->key, namespace_id, name);
    if (begin_edit(fsm, edit)) {
        edit->hash_collision = !vxc_slice_equal(vxc_buffer_slice(&edit->name), name);
    } else {
        vxc_must(vxc_buffer_append(&edit->name, name.data, name.size));
    }
    return edit;
}

struct vxc_address_edit *vxc_address_edit_begin_at_row(struct vxc_fsm *fsm,
                                                       struct vxc_slice row_key)
{
    struct vxc_address_edit *edit = fsm->address;
    const struct vxc_slice key = vxc_address_header_key_of_row(row_key);

    if (key.size == 0 || !vxc_slice_equal(key, vxc_row_key_slice(&edit->key))) {
        vxc_address_edit_finish(fsm);
        key_append(&edit->key, key.data, key.size);
        if (key.size == 0 || !begin_edit(fsm, edit)) {
            vxc_fsm_report_corruption(fsm, VXC_DB_REGISTRATIONS, "registration without an address");
        }
    }
    return edit;
}

bool vxc_address_is_being_edited(const struct vxc_fsm *fsm, uint64_t namespace_id,
                                 struct vxc_slice name)
{
    const struct vxc_address_edit *edit = fsm->address;

    return edit->key.size != 0 && edit->changed && namespace_of(edit) == namespace_id &&
           vxc_slice_equal(vxc_buffer_slice(&edit->name), name);
}

static void write_header(struct vxc_fsm *fsm, const struct vxc_address_edit *edit)
{
    uint8_t head[HEADER_HEAD_SIZE];

    if (edit->count == 0) {
        vxc_table_del(fsm->table, VXC_DB_REGISTRATIONS, vxc_row_key_slice(&edit->key));
        return;
    }
    vxc_store_u64(head, edit->next_order);
    vxc_store_u32(head + 8, edit->count);
    vxc_store_u32(head + 12, edit->view_size);
    vxc_table_put(fsm->table, VXC_DB_REGISTRATIONS, vxc_row_key_slice(&edit->key),
                  vxc_slice(head, sizeof head), vxc_buffer_slice(&edit->name));
}

static void free_if_large(struct vxc_buffer *buffer)
{
    if (buffer->capacity > BUFFER_KEPT_MAX) {
        vxc_buffer_free(buffer);
    }
}

void vxc_address_edit_finish(struct vxc_fsm *fsm)
{
    struct vxc_address_edit *edit = fsm->address;
    const bool changed = edit->key.size != 0 && edit->changed;

    if (changed) {
        write_header(fsm, edit);
        edit->version++;
        edit->changed = false;
    }
    if (changed && edit->watched) {
        struct vxc_event event = {.type = VXC_EVENT_REGISTRATIONS,
                                  .kind = VXC_WATCH_REGISTRATIONS,
                                  .count = edit->count,
                                  .name = vxc_buffer_slice(&edit->name),
                                  .key = vxc_buffer_slice(&edit->removed),
                                  .value = vxc_buffer_slice(&edit->added)};

        vxc_watch_notify(fsm, namespace_of(edit), &event);
    }
    vxc_row_key_begin(&edit->key);
    free_if_large(&edit->removed);
    free_if_large(&edit->added);
}

bool vxc_address_get_registration(struct vxc_fsm *fsm, struct vxc_slice row_key,
                                  struct vxc_address_registration *item)
{
    struct vxc_slice body;

    if (fsm->address->count == 0 ||
        vxc_table_get(fsm->table, VXC_DB_REGISTRATIONS, row_key, &body) != 0) {
        return false;
    }
    if (!item_decode(body, item) || vxc_session_find(fsm, item->session) == NULL) {
        vxc_fsm_report_corruption(fsm, VXC_DB_REGISTRATIONS, "malformed registration");
        return false;
    }
    return true;
}

int64_t vxc_address_registration_cost(const struct vxc_fsm *fsm,
                                      const struct vxc_address_registration *item)
{
    return vxc_usage_cost(fsm->address->name.size + item->node_id.size + item->data.size);
}

int64_t vxc_address_row_usage(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice key,
                              struct vxc_slice body)
{
    const int64_t framing =
        (int64_t)vxc_registration_encoded_size(vxc_slice(NULL, 0), vxc_slice(NULL, 0));
    int64_t count, view_size;

    (void)fsm, (void)namespace_id;
    if (vxc_address_header_key_of_row(key).size != key.size) {
        return 0;
    }
    if (body.size <= HEADER_HEAD_SIZE) {
        return -1;
    }
    count = vxc_load_u32(body.data + 8);
    view_size = vxc_load_u32(body.data + 12);
    return view_size - 4 + count * (vxc_usage_cost(body.size - HEADER_HEAD_SIZE) - framing);
}

static void disown(struct vxc_fsm *fsm, uint64_t session, struct vxc_slice row_key)
{
    vxc_session_remove_owned_item(fsm, session, VXC_OWNED_REGISTRATION, row_key);
    vxc_session_adjust_registration_count(fsm, session, -1);
}

void vxc_address_put_registration(struct vxc_fsm *fsm, struct vxc_slice row_key,
                                  struct vxc_address_registration item,
                                  const struct vxc_address_registration *old)
{
    struct vxc_address_edit *edit = fsm->address;

    if (old != NULL && vxc_registration_is_marked(fsm, old->session, row_key)) {
        vxc_address_remove_registration(fsm, row_key, old);
        old = NULL;
    }
    const bool changed = old == NULL || !vxc_slice_equal(old->data, item.data);
    const bool owned = old != NULL && old->session == item.session;

    if (owned && !changed) {
        return;
    }
    if (old == NULL) {
        item.order = edit->next_order++;
        edit->count++;
    } else {
        item.order = old->order;
        edit->view_size -= (uint32_t)vxc_registration_encoded_size(old->node_id, old->data);
    }
    edit->view_size += (uint32_t)vxc_registration_encoded_size(item.node_id, item.data);
    vxc_usage_adjust(fsm, namespace_of(edit),
                     vxc_address_registration_cost(fsm, &item) -
                         (old != NULL ? vxc_address_registration_cost(fsm, old) : 0));
    edit->changed = edit->changed || changed;
    if (changed && edit->watched) {
        list_add(&edit->added, &item, item.data);
    }
    vxc_buffer_clear(&edit->head);
    vxc_must(vxc_buffer_put_u64(&edit->head, item.order));
    vxc_must(vxc_buffer_put_u64(&edit->head, item.session));
    vxc_must(vxc_buffer_put_u64(&edit->head, item.seq));
    vxc_must(vxc_buffer_put_bytes(&edit->head, item.node_id));
    vxc_table_put(fsm->table, VXC_DB_REGISTRATIONS, row_key, vxc_buffer_slice(&edit->head),
                  item.data);
    vxc_skip_cache_on_put(fsm, &edit->key);
    if (old != NULL && !owned) {
        disown(fsm, old->session, row_key);
    }
    if (!owned) {
        vxc_session_add_owned_item(fsm, item.session, VXC_OWNED_REGISTRATION, row_key);
        vxc_session_adjust_registration_count(fsm, item.session, 1);
    }
}

void vxc_address_remove_registration(struct vxc_fsm *fsm, struct vxc_slice row_key,
                                     const struct vxc_address_registration *item)
{
    struct vxc_address_edit *edit = fsm->address;

    edit->count--;
    edit->view_size -= (uint32_t)vxc_registration_encoded_size(item->node_id, item->data);
    vxc_usage_adjust(fsm, namespace_of(edit), -vxc_address_registration_cost(fsm, item));
    edit->changed = true;
    if (edit->watched) {
        list_add(&edit->removed, item, vxc_slice(NULL, 0));
    }
    vxc_table_del(fsm->table, VXC_DB_REGISTRATIONS, row_key);
    disown(fsm, item->session, row_key);
}

uint64_t vxc_fsm_registrations_version(const struct vxc_fsm *fsm)
{
    return fsm->address->version;
}
