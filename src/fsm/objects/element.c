#include "fsm/objects/element.h"

#include "base/check.h"
#include "base/planted.h"
#include "fsm/expiry/horizon.h"

enum { HEAD_SIZE_FIXED = 1 + 8 + 8 + 4 };

int vxc_element_decode(struct vxc_slice row_key, size_t key_offset, struct vxc_slice body,
                       struct vxc_element *element)
{
    struct vxc_reader reader = vxc_reader(body);
    uint8_t flags = vxc_reader_u8(&reader);
    struct vxc_element read = {.version = vxc_reader_u64(&reader)};

    if (row_key.size < key_offset || flags > (VXC_ELEMENT_EXPIRES | VXC_ELEMENT_LONG_KEY)) {
        return VXC_ECORRUPT;
    }
    if ((flags & VXC_ELEMENT_EXPIRES) != 0) {
        read.expires_at_ms = vxc_reader_u64(&reader);
    }
    if ((flags & VXC_ELEMENT_LONG_KEY) != 0) {
        read.key = vxc_reader_bytes(&reader);
    } else {
        read.key = vxc_slice(row_key.data + key_offset, row_key.size - key_offset);
    }
    read.value = vxc_slice(reader.cursor, vxc_reader_left(&reader));
    if (!vxc_reader_ok(&reader)) {
        return VXC_ECORRUPT;
    }
    *element = read;
    return 0;
}

void vxc_element_put(struct vxc_fsm *fsm, enum vxc_database db, const struct vxc_row_key *key,
                     const struct vxc_element *element)
{
    size_t size = HEAD_SIZE_FIXED + (key->hashed ? element->key.size : 0);
    uint8_t *at;

    vxc_buffer_clear(&fsm->row_head);
    if (vxc_buffer_reserve(&fsm->row_head, size) != 0) {
        vxc_fatal("out of memory for a row header of %zu bytes", size);
    }
    at = fsm->row_head.data;
    *at++ = (uint8_t)((element->expires_at_ms != 0 ? VXC_ELEMENT_EXPIRES : 0) |
                      (key->hashed ? VXC_ELEMENT_LONG_KEY : 0));
    vxc_store_u64(at, element->version);
    at += 8;
    if (element->expires_at_ms != 0) {
        vxc_store_u64(at, element->expires_at_ms);
        at += 8;
    }
    if (key->hashed) {
        vxc_store_u32(at, (uint32_t)element->key.size);
        memcpy(at + 4, element->key.data, element->key.size);
        at += 4 + element->key.size;
    }
    fsm->row_head.size = (size_t)(at - fsm->row_head.data);
    vxc_table_put(fsm->table, db, vxc_row_key_slice(key), vxc_buffer_slice(&fsm->row_head),
                  element->value);
}

bool vxc_element_is_expired(struct vxc_fsm *fsm, struct vxc_slice row_key,
                            const struct vxc_element *element)
{
    return element->expires_at_ms != 0 &&
           vxc_expiry_horizon_has_passed(fsm, element->expires_at_ms, row_key) &&
           fsm->format >= VXC_FORMAT_EXPIRY && !VXC_PLANTED(expired_entry_is_visible);
}

bool vxc_element_find(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                      const struct vxc_command *command, struct vxc_element_lookup *lookup,
                      struct vxc_result *result)
{
    enum vxc_database db = vxc_object_database(kind);
    struct vxc_slice body;

    lookup->found = lookup->expired = false;
    if (vxc_object_find(fsm, kind, command->namespace_id, command->name, &lookup->object) != 0) {
        vxc_result_fail(result, VXC_ECONFLICT, VXC_TEXT_NAME_COLLISION);
        return false;
    }
    if (lookup->object == NULL) {
        return true;
    }
    vxc_object_row_key(lookup->object, &lookup->key);
    vxc_row_key_append_user_key(&lookup->key, command->key);
    if (vxc_table_get(fsm->table, db, vxc_row_key_slice(&lookup->key), &body) != 0) {
        return true;
    }
    if (vxc_element_decode(vxc_row_key_slice(&lookup->key), VXC_ROW_ELEMENT_KEY_MIN, body,
                           &lookup->old) != 0) {
        vxc_fsm_report_corruption(fsm, db, "malformed element");
        return true;
    }
    if (lookup->key.hashed && !vxc_slice_equal(lookup->old.key, command->key)) {
        vxc_result_fail(result, VXC_ECONFLICT, VXC_TEXT_KEY_COLLISION);
        return false;
    }
    lookup->expired = vxc_element_is_expired(fsm, vxc_row_key_slice(&lookup->key), &lookup->old);
    lookup->found = !lookup->expired;
    return true;
}

void vxc_element_prefetch_memory(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                                 const struct vxc_command *command)
{
    const struct vxc_object *object =
        vxc_object_find_cached(fsm, kind, command->namespace_id, command->name);
    VXC_UNINITIALIZED struct vxc_row_key key;

    if (object != NULL && command->key.size <= VXC_ROW_KEY_PLAIN_MAX) {
        /* hashing a long key would cost more than it saves */
        vxc_object_row_key(object, &key);
        vxc_row_key_append_user_key(&key, command->key);
        vxc_table_prefetch_row(fsm->table, vxc_object_database(kind), vxc_row_key_slice(&key));
    }
}

constexpr unsigned EXPIRY_SIZE = 8; /* bytes of the expiry time prefix in VXC_SCAN_TIMED_ENTRIES */

static size_t item_size(const struct vxc_element *element, enum vxc_scan_mode mode)
{
    return mode == VXC_SCAN_KEYS     ? 4 + element->key.size
           : mode == VXC_SCAN_VALUES ? 4 + element->value.size
                                     : (mode == VXC_SCAN_TIMED_ENTRIES ? EXPIRY_SIZE : 0) + 8 +
                                           element->key.size + element->value.size;
}

/* Returns the value prefixed with its expiry time, valid until the next call. */
static struct vxc_slice value_with_expiry(struct vxc_fsm *fsm, const struct vxc_element *element)
{
    vxc_buffer_clear(&fsm->work);
    if (vxc_buffer_put_u64(&fsm->work, element->expires_at_ms) != 0 ||
        vxc_buffer_append(&fsm->work, element->value.data, element->value.size) != 0) {
        vxc_fatal("out of memory for a result of %zu bytes", element->value.size);
    }
    return vxc_buffer_slice(&fsm->work);
}

void vxc_element_scan(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                      const struct vxc_command *query, enum vxc_scan_mode mode,
                      struct vxc_result *result)
{
    enum vxc_database db = vxc_object_database(kind);
    struct vxc_object *object;
    struct vxc_table_scan *scan;
    struct vxc_page page;
    struct vxc_row_key prefix;
    struct vxc_slice key, body;
    bool more = false;

    if (vxc_object_find(fsm, kind, query->namespace_id, query->name, &object) != 0) {
        object = NULL; /* a colliding name counts as absent */
    }
    if (object == NULL) {
        vxc_page_begin(fsm, &page, query->b);
        vxc_page_end(&page, false, result);
        return;
    }
    vxc_object_row_key(object, &prefix);
    scan = vxc_page_open_scan(fsm, db, &prefix, query->value, query->key, result);
    if (scan == NULL) {
        return;
    }
    vxc_page_begin(fsm, &page, query->b); /* not charged for opening the scan */
    while (!more && vxc_table_scan_next(scan, &key, &body)) {
        struct vxc_element element;
        if (vxc_element_decode(key, prefix.size, body, &element) != 0) {
            vxc_fsm_report_corruption(fsm, db, "malformed element");
            break;
        }
        if (vxc_element_is_expired(fsm, key, &element)) {
            more = vxc_page_skip_absent(&page,
                                        vxc_slice(key.data + prefix.size, key.size - prefix.size));
            continue;
        }
        more = !vxc_page_has_space(&page, item_size(&element, mode));
        if (!more) {
            const bool pairs = mode == VXC_SCAN_ENTRIES || mode == VXC_SCAN_TIMED_ENTRIES;
            const struct vxc_slice value =
                mode == VXC_SCAN_TIMED_ENTRIES ? value_with_expiry(fsm, &element) : element.value;
            vxc_page_add(&page, vxc_slice(key.data + prefix.size, key.size - prefix.size),
                         mode == VXC_SCAN_VALUES ? value : element.key, pairs ? &value : NULL);
        }
    }
    vxc_table_scan_close(scan);
    vxc_page_end(&page, more, result);
}
