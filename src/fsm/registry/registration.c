/* Registrations: subscriptions of application nodes to event bus addresses.
 *
 *   REGISTRATION_ADD     session, name address, key node id, a seq, value data
 *                        → found = the list changed, number registrations of the address
 *   REGISTRATION_REMOVE  session, name address, key node id, a seq → found = it existed, number
 *   REGISTRATION_RESYNC  session, value list of encoded ADD commands: afterwards the session has
 *                        exactly these → found = something changed, number its registrations
 *   REGISTRATION_GET     name address → found, number, value pairs (node id, seq u64 + data)
 *   REGISTRATION_LIST    key cursor, b limits → value pairs (address, its list, as from GET)
 *
 * A registration is identified by (address, node id, seq) and owned by the session that added it
 * last. So a node that rejoins under a new session takes over its registrations, and they outlive
 * the old session. REMOVE ignores ownership. A command causes one event for each address whose list
 * it changes.
 *
 * The rows are described in address.h, and those of state format 1 in old_formats/format1.h.
 */
#include "fsm/registry/registration.h"

#include "fsm/inspect/describe.h"
#include "fsm/memory.h"
#include "fsm/objects/skip_cache.h"
#include "fsm/old_formats/format1.h"
#include "fsm/sessions/marked_sessions.h"
#include "fsm/tenants/usage.h"

/* ---- checks ---- */

int vxc_registration_check_names(struct vxc_slice address, struct vxc_slice node_id,
                                 const char **text)
{
    if (address.size == 0 || node_id.size == 0) {
        *text = "a registration requires an address and a node id";
        return VXC_EINVAL;
    }
    return 0;
}

int vxc_registration_check_collision(bool hash_collision, const char **text)
{
    if (hash_collision) {
        *text = "hash collision with another address; use a different address";
        return VXC_EEXISTS;
    }
    return 0;
}

int vxc_registration_check_limits(struct vxc_fsm *fsm, uint64_t session, uint64_t more, size_t size,
                                  const char **text)
{
    if (vxc_session_registration_count(fsm, session) + more > VXC_SESSION_REGISTRATIONS_MAX) {
        *text = "the session has too many registrations";
        return VXC_ELIMIT;
    }
    if (size > VXC_ADDRESS_LIST_SIZE_MAX) {
        *text = "the registrations of this address would exceed the limit of 4 MiB";
        return VXC_ELIMIT;
    }
    return 0;
}

size_t vxc_registration_list_size(struct vxc_fsm *fsm, uint64_t namespace_id, size_t growth)
{
    const struct vxc_address_edit *edit = fsm->address;
    struct vxc_buffer list = {0};
    size_t size = edit->view_size;

    if (size + growth > VXC_ADDRESS_LIST_SIZE_MAX && vxc_sessions_have_marks(fsm)) {
        size = vxc_registration_encode_list(fsm, namespace_id, vxc_buffer_slice(&edit->name), &list)
                   .size;
        vxc_buffer_free(&list);
    }
    return size;
}

/* ---- commands ---- */

/* Adds or removes a registration at the address being edited. */
[[nodiscard]] static int add_or_remove(struct vxc_fsm *fsm, const struct vxc_command *command,
                                       const char **text)
{
    const struct vxc_address_registration item = {.session = command->session,
                                                  .seq = (uint64_t)command->a,
                                                  .node_id = command->key,
                                                  .data = command->value};
    size_t size = vxc_registration_encoded_size(item.node_id, item.data);
    struct vxc_address_registration old;
    struct vxc_row_key key;
    bool exists, is_visible;
    int rv;

    vxc_address_registration_key(fsm, &key, item.node_id, item.seq);
    exists = vxc_address_get_registration(fsm, vxc_row_key_slice(&key), &old);
    is_visible = exists && !vxc_registration_is_marked(fsm, old.session, vxc_row_key_slice(&key));
    if (command->op == VXC_OP_REGISTRATION_REMOVE) {
        if (is_visible) {
            vxc_address_remove_registration(fsm, vxc_row_key_slice(&key), &old);
        }
        return 0;
    }
    size += vxc_registration_list_size(fsm, command->namespace_id, size);
    size -= is_visible ? vxc_registration_encoded_size(old.node_id, old.data) : 0;
    rv = vxc_registration_check_limits(fsm, item.session,
                                       !is_visible || old.session != item.session, size, text);
    const struct vxc_usage_growth growth = vxc_session_growth(
        command->namespace_id, vxc_address_registration_cost(fsm, &item) -
                                   (exists ? vxc_address_registration_cost(fsm, &old) : 0));

    if (rv == 0 && !vxc_usage_fits(fsm, growth)) {
        rv = vxc_shortfall_refuse(fsm, growth, text);
    }
    if (rv == 0) {
        vxc_address_put_registration(fsm, vxc_row_key_slice(&key), item, exists ? &old : NULL);
    }
    return rv;
}

static void apply_add_or_remove(struct vxc_fsm *fsm, const struct vxc_command *command,
                                struct vxc_result *result)
{
    const char *text = NULL;
    int rv = vxc_registration_check_names(command->name, command->key, &text);

    if (rv == 0 && fsm->format == VXC_FORMAT_LISTS) {
        vxc_format1_apply(fsm, command, result);
    } else if (rv == 0) {
        const struct vxc_address_edit *edit =
            vxc_address_edit_begin(fsm, command->namespace_id, command->name);

        rv = vxc_registration_check_collision(edit->hash_collision, &text);
        rv = rv != 0 ? rv : add_or_remove(fsm, command, &text);
        result->found = edit->changed;
        result->number = edit->count;
        vxc_address_edit_finish(fsm);
    }
    if (rv != 0) {
        vxc_result_fail(result, rv, text);
    }
}

void vxc_registration_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                            struct vxc_result *result)
{
    if (!vxc_session_is_live(fsm, command->session)) {
        vxc_result_fail(result, VXC_ESESSION, "a registration requires an open session");
    } else if (command->op == VXC_OP_REGISTRATION_RESYNC) {
        vxc_registration_resync(fsm, command, result);
    } else {
        apply_add_or_remove(fsm, command, result);
    }
}

void vxc_registration_remove_owned(struct vxc_fsm *fsm, uint64_t session, struct vxc_slice key)
{
    struct vxc_address_registration item;

    if (fsm->format == VXC_FORMAT_LISTS) {
        vxc_format1_remove_session_from_address(fsm, session, key);
        return;
    }
    (void)vxc_address_edit_begin_at_row(fsm, key);
    if (!vxc_address_get_registration(fsm, key, &item) || item.session != session) {
        vxc_fsm_report_corruption(fsm, VXC_DB_REGISTRATIONS,
                                  "a session lists a missing registration");
        return;
    }
    vxc_address_remove_registration(fsm, key, &item);
}

void vxc_registration_finish_removals(struct vxc_fsm *fsm)
{
    vxc_address_edit_finish(fsm);
}

/* ---- queries ---- */

struct vxc_slice vxc_registration_encode_list(struct vxc_fsm *fsm, uint64_t namespace_id,
                                              struct vxc_slice name, struct vxc_buffer *out)
{
    struct vxc_address address = {0};

    if (fsm->format == VXC_FORMAT_LISTS) {
        vxc_address_load(fsm, namespace_id, name, &address);
    } else {
        struct vxc_table_scan *scan;

        vxc_address_key(&address.key, namespace_id, name);
        scan = vxc_table_scan_open(fsm->table, VXC_DB_REGISTRATIONS,
                                   vxc_row_key_slice(&address.key), vxc_slice(NULL, 0), false);
        address.hash_collision =
            vxc_address_read(fsm, scan, &address, out) && !vxc_slice_equal(address.name, name);
        vxc_table_scan_close(scan);
    }
    if (address.hash_collision) {
        address.count = 0; /* the row belongs to another address */
    }
    if (address.hash_collision || fsm->format == VXC_FORMAT_LISTS) {
        (void)vxc_address_encode(&address, out);
    }
    vxc_address_deinit(&address);
    return vxc_buffer_slice(out);
}

static void query_get(struct vxc_fsm *fsm, const struct vxc_command *query,
                      struct vxc_result *result)
{
    result->value =
        vxc_registration_encode_list(fsm, query->namespace_id, query->name, &fsm->scratch);
    result->number = vxc_load_u32(result->value.data) / 2;
    result->found = result->number != 0;
}

/* A cursor is the address part of a header key. Cursors from before the migration, which hold the
 * address as in format 1 keys, are also accepted. */
bool vxc_registration_list_scan_start(const struct vxc_command *query, struct vxc_row_key *prefix,
                                      struct vxc_row_key *from)
{
    const struct vxc_slice cursor = query->key;
    struct vxc_slice tail;

    vxc_address_key_prefix(prefix, query->namespace_id, query->value);
    *from = *prefix;
    if (cursor.data == NULL) {
        return true;
    }
    if (cursor.size < 1 || cursor.data[0] != 1 ||
        cursor.size >= VXC_ROW_KEY_SIZE_MAX - VXC_ADDRESS_PREFIX_SIZE) {
        return false;
    }
    tail = vxc_slice(cursor.data + 1, cursor.size - 1);
    memcpy(from->data + VXC_ADDRESS_PREFIX_SIZE, tail.data, tail.size);
    from->size = (uint16_t)(VXC_ADDRESS_PREFIX_SIZE + tail.size);
    if (vxc_address_header_key_of_row(vxc_row_key_slice(from)).size != from->size) {
        vxc_address_key(from, query->namespace_id, tail);
    }
    vxc_address_key_advance_past_rows(from);
    return true;
}

static void query_list(struct vxc_fsm *fsm, const struct vxc_command *query,
                       struct vxc_result *result)
{
    struct vxc_address address = {0};
    struct vxc_buffer list = {0};
    struct vxc_scan_start start = {0};
    struct vxc_row_key prefix;
    struct vxc_table_scan *scan;
    struct vxc_page page;
    bool more = false;

    if (!vxc_registration_list_scan_start(query, &prefix, &start.key)) {
        vxc_result_fail(result, VXC_EINVAL, VXC_TEXT_CURSOR);
        return;
    }
    const struct vxc_skip_range *skip = vxc_skip_cache_find(fsm->skip_cache, &start);

    scan = vxc_table_scan_open(fsm->table, VXC_DB_REGISTRATIONS, vxc_row_key_slice(&prefix),
                               skip != NULL
                                   ? vxc_address_header_key_of_row(vxc_row_key_slice(&skip->end))
                                   : vxc_row_key_slice(&start.key),
                               false);
    vxc_page_begin(fsm, &page, query->b);
    while (!more && vxc_address_read(fsm, scan, &address, &list)) {
        const struct vxc_slice view = vxc_buffer_slice(&list);
        const struct vxc_slice tail = vxc_slice(address.key.data + VXC_ADDRESS_PREFIX_SIZE,
                                                address.key.size - (size_t)VXC_ADDRESS_PREFIX_SIZE);

        if (vxc_load_u32(view.data) == 0) {
            more = vxc_page_skip_absent(&page, tail);
            continue;
        }
        more = !vxc_page_has_space(&page, 4 + address.name.size + 4 + view.size);
        if (!more) {
            vxc_page_add(&page, tail, address.name, &view);
        }
    }
    vxc_table_scan_close(scan);
    vxc_page_end(&page, more, result);
    vxc_buffer_free(&list);
    vxc_address_deinit(&address);
}

void vxc_registration_query(struct vxc_fsm *fsm, const struct vxc_command *query,
                            struct vxc_result *result)
{
    if (query->op == VXC_OP_REGISTRATION_GET) {
        query_get(fsm, query, result);
    } else if (fsm->format == VXC_FORMAT_LISTS) {
        vxc_format1_list(fsm, query, result);
    } else {
        query_list(fsm, query, result);
    }
}

/* ---- dumps ---- */

static void describe_address(const struct vxc_address *address, struct vxc_json *json)
{
    vxc_json_u64(json, "namespace_id", address->namespace_id);
    vxc_json_bytes(json, "address", address->name);
    vxc_json_array_open(json, "registrations");
    for (size_t i = 0; i < address->count; i++) {
        const struct vxc_address_registration *item = &address->items[i];
        vxc_json_item_open(json);
        vxc_json_bytes(json, "node", item->node_id);
        vxc_json_u64(json, "seq", item->seq);
        vxc_json_u64(json, "session", item->session);
        vxc_json_bytes(json, "data", item->data);
        vxc_json_item_close(json);
    }
    vxc_json_array_close(json);
}

int vxc_registration_describe_row(struct vxc_slice key, struct vxc_slice body,
                                  struct vxc_buffer *rows, struct vxc_json *json)
{
    struct vxc_address address = {0};
    int rv = VXC_ECORRUPT;

    if (key.size > VXC_ADDRESS_PREFIX_SIZE && key.data[0] == VXC_ADDRESS_TAG) {
        rv = vxc_address_collect_row(rows, key, body);
        if (rv == VXC_ENOTFOUND) {
            return rv;
        }
        rv = rv != 0 ? rv : vxc_address_decode(vxc_buffer_slice(rows), &address);
        address.namespace_id = vxc_load_be64(key.data + 1);
    } else if (key.size >= 8) {
        rv = vxc_format1_decode(body, &address);
        address.namespace_id = vxc_load_be64(key.data);
    }
    if (rv == 0) {
        describe_address(&address, json);
        rv = json->code;
    }
    vxc_buffer_clear(rows);
    vxc_address_deinit(&address);
    return rv;
}
