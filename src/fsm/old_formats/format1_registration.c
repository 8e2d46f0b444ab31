/* Registrations in state format 1. The rows must stay identical to those that earlier releases
 * write.
 *
 * An address is one row with its whole list, in insertion order. A session owns an address (once)
 * while it has registrations there.
 *
 *   namespace(8) address   address (u32 length + bytes) | items to the end of the row:
 *                          session u64 | seq u64 | node id | data (u32 length + bytes each)
 */
#include "fsm/old_formats/format1.h"

#include "base/check.h"
#include "base/memory.h"
#include "fsm/memory.h"

/* ---- rows ---- */

static void address_key(struct vxc_row_key *key, uint64_t namespace_id, struct vxc_slice name)
{
    vxc_row_key_begin(key);
    vxc_row_key_append_u64(key, namespace_id);
    vxc_row_key_append_user_key(key, name);
}

int vxc_format1_decode(struct vxc_slice body, struct vxc_address *address)
{
    struct vxc_reader reader = vxc_reader(body);

    address->name = vxc_reader_bytes(&reader);
    while (vxc_reader_ok(&reader) && vxc_reader_left(&reader) > 0) {
        struct vxc_address_registration item = {.session = vxc_reader_u64(&reader)};
        item.seq = vxc_reader_u64(&reader);
        item.node_id = vxc_reader_bytes(&reader);
        item.data = vxc_reader_bytes(&reader);
        (void)vxc_address_append_registration(address, item);
    }
    return vxc_reader_ok(&reader) && address->count > 0 ? 0 : VXC_ECORRUPT;
}

void vxc_address_load_row(struct vxc_fsm *fsm, struct vxc_address *address)
{
    struct vxc_slice body;

    if (vxc_table_get(fsm->table, VXC_DB_REGISTRATIONS, vxc_row_key_slice(&address->key), &body) !=
        0) {
        return;
    }
    address->namespace_id = vxc_load_be64(address->key.data);
    vxc_must(vxc_buffer_append(&address->row, body.data, body.size));
    address->exists = true;
    fsm->extra_work += body.size / 64; /* every change walks the list several times */
    if (vxc_format1_decode(vxc_buffer_slice(&address->row), address) != 0) {
        vxc_fsm_report_corruption(fsm, VXC_DB_REGISTRATIONS, "malformed address");
        address->hash_collision = true; /* prevents further use of the address */
    }
}

void vxc_address_load(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice name,
                      struct vxc_address *address)
{
    *address = (struct vxc_address){.namespace_id = namespace_id};
    address_key(&address->key, namespace_id, name);
    vxc_address_load_row(fsm, address);
    if (address->exists && !vxc_slice_equal(address->name, name)) {
        address->hash_collision = true;
    }
    address->name = name;
}

void vxc_address_store(struct vxc_fsm *fsm, const struct vxc_address *address)
{
    struct vxc_buffer body = {0};

    if (address->count == 0) {
        vxc_table_del(fsm->table, VXC_DB_REGISTRATIONS, vxc_row_key_slice(&address->key));
        return;
    }
    vxc_must(vxc_buffer_put_bytes(&body, address->name));
    for (size_t i = 0; i < address->count; i++) {
        const struct vxc_address_registration *item = &address->items[i];
        vxc_must(vxc_buffer_put_u64(&body, item->session));
        vxc_must(vxc_buffer_put_u64(&body, item->seq));
        vxc_must(vxc_buffer_put_bytes(&body, item->node_id));
        vxc_must(vxc_buffer_put_bytes(&body, item->data));
    }
    vxc_table_put(fsm->table, VXC_DB_REGISTRATIONS, vxc_row_key_slice(&address->key),
                  vxc_buffer_slice(&body), vxc_slice(NULL, 0));
    vxc_buffer_free(&body);
}

/* ---- the list of an address ---- */

static struct vxc_address_registration *find_item(const struct vxc_address *address,
                                                  struct vxc_slice node_id, uint64_t seq)
{
    for (size_t i = 0; i < address->count; i++) {
        struct vxc_address_registration *item = &address->items[i];
        if (item->seq == seq && vxc_slice_equal(item->node_id, node_id)) {
            return item;
        }
    }
    return NULL;
}

size_t vxc_address_count_owned(const struct vxc_address *address, uint64_t session)
{
    size_t count = 0;

    for (size_t i = 0; i < address->count; i++) {
        count += address->items[i].session == session;
    }
    return count;
}

size_t vxc_address_encoded_list_size(const struct vxc_address *address)
{
    size_t size = 4;

    for (size_t i = 0; i < address->count; i++) {
        size += vxc_registration_encoded_size(address->items[i].node_id, address->items[i].data);
    }
    return size;
}

void vxc_address_notify(struct vxc_fsm *fsm, const struct vxc_address *address)
{
    struct vxc_event event = {.type = VXC_EVENT_REGISTRATIONS, .kind = VXC_WATCH_REGISTRATIONS};
    struct vxc_buffer view = {0};

    if (vxc_is_watched(fsm, VXC_WATCH_REGISTRATIONS, address->namespace_id, vxc_slice(NULL, 0))) {
        event.name = address->name;
        event.view = vxc_address_encode(address, &view);
        vxc_watch_notify(fsm, address->namespace_id, &event);
        vxc_buffer_free(&view);
    }
}

void vxc_address_update_owner(struct vxc_fsm *fsm, const struct vxc_address *address,
                              uint64_t session, size_t before, size_t after)
{
    struct vxc_slice key = vxc_row_key_slice(&address->key);

    if (before == 0 && after != 0) {
        vxc_session_add_owned_item(fsm, session, VXC_OWNED_REGISTRATION, key);
    }
    vxc_session_adjust_registration_count(fsm, session, (int64_t)after - (int64_t)before);
    if (before != 0 && after == 0) {
        vxc_session_remove_owned_item(fsm, session, VXC_OWNED_REGISTRATION, key);
    }
}

static void item_remove(struct vxc_address *address, struct vxc_address_registration *item)
{
    size_t position = (size_t)(item - address->items);

    address->count--;
    memmove(item, item + 1, (address->count - position) * sizeof *item);
}

/* ---- add and remove ---- */

/* Adds or takes over one registration. The caller has checked the limits. */
static bool add_item(struct vxc_fsm *fsm, const struct vxc_command *command,
                     struct vxc_address *address)
{
    struct vxc_address_registration *item = find_item(address, command->key, (uint64_t)command->a);
    size_t count_before = vxc_address_count_owned(address, command->session);
    uint64_t previous_owner = 0;
    size_t other_count_before = 0;
    bool changed = item == NULL || !vxc_slice_equal(item->data, command->value);

    if (item == NULL) {
        item = vxc_address_append_registration(
            address, (struct vxc_address_registration){.session = command->session,
                                                       .seq = (uint64_t)command->a,
                                                       .node_id = command->key});
    } else if (item->session != command->session) {
        previous_owner = item->session;
        other_count_before = vxc_address_count_owned(address, previous_owner);
    } else if (!changed) {
        return false;
    }
    item->session = command->session;
    item->data = command->value;
    vxc_address_store(fsm, address);
    vxc_address_update_owner(fsm, address, command->session, count_before,
                             vxc_address_count_owned(address, command->session));
    if (previous_owner != 0) {
        vxc_address_update_owner(fsm, address, previous_owner, other_count_before,
                                 other_count_before - 1);
    }
    if (changed) {
        vxc_address_notify(fsm, address);
    }
    return changed;
}

static void apply_add(struct vxc_fsm *fsm, const struct vxc_command *command,
                      struct vxc_address *address, struct vxc_result *result)
{
    const struct vxc_address_registration *item =
        find_item(address, command->key, (uint64_t)command->a);
    bool own = item != NULL && item->session == command->session;
    size_t size = vxc_address_encoded_list_size(address) +
                  vxc_registration_encoded_size(command->key, command->value);
    const char *text = NULL;
    int rv;

    if (item != NULL) {
        size -= vxc_registration_encoded_size(item->node_id, item->data);
    }
    rv = vxc_registration_check_limits(fsm, command->session, own ? 0 : 1, size, &text);
    if (rv != 0) {
        vxc_result_fail(result, rv, text);
        return;
    }
    result->found = add_item(fsm, command, address);
    result->number = (int64_t)address->count;
}

static void apply_remove(struct vxc_fsm *fsm, const struct vxc_command *command,
                         struct vxc_address *address, struct vxc_result *result)
{
    struct vxc_address_registration *item = find_item(address, command->key, (uint64_t)command->a);

    if (item != NULL) {
        uint64_t owner = item->session;
        size_t count_before = vxc_address_count_owned(address, owner);
        item_remove(address, item);
        vxc_address_store(fsm, address);
        vxc_address_update_owner(fsm, address, owner, count_before, count_before - 1);
        vxc_address_notify(fsm, address);
        result->found = true;
    }
    result->number = (int64_t)address->count;
}

void vxc_format1_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                       struct vxc_result *result)
{
    struct vxc_address address;
    const char *text = NULL;
    int rv;

    vxc_address_load(fsm, command->namespace_id, command->name, &address);
    rv = vxc_registration_check_collision(address.hash_collision, &text);
    if (rv != 0) {
        vxc_result_fail(result, rv, text);
    } else if (command->op == VXC_OP_REGISTRATION_ADD) {
        apply_add(fsm, command, &address, result);
    } else {
        apply_remove(fsm, command, &address, result);
    }
    vxc_address_deinit(&address);
}

void vxc_format1_remove_session_from_address(struct vxc_fsm *fsm, uint64_t session,
                                             struct vxc_slice key)
{
    struct vxc_address address = {0};
    size_t kept = 0;
    size_t count_before;

    vxc_row_key_set(&address.key, key);
    vxc_address_load_row(fsm, &address);
    count_before = vxc_address_count_owned(&address, session);
    if (count_before == 0) {
        vxc_fsm_report_corruption(fsm, VXC_DB_REGISTRATIONS,
                                  "a session lists an address at which it is not registered");
    } else {
        for (size_t i = 0; i < address.count; i++) {
            if (address.items[i].session != session) {
                address.items[kept++] = address.items[i];
            }
        }
        address.count = kept;
        vxc_address_store(fsm, &address);
        vxc_address_update_owner(fsm, &address, session, count_before, 0);
        vxc_address_notify(fsm, &address);
    }
    vxc_address_deinit(&address);
}

/* ---- queries ---- */

static bool read_row(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body,
                     struct vxc_buffer *work, struct vxc_page_row *row)
{
    struct vxc_address address = {0};
    const bool is_valid = vxc_format1_decode(body, &address) == 0;

    (void)fsm, (void)key;
    if (is_valid) {
        *row = (struct vxc_page_row){address.name, vxc_address_encode(&address, work), true};
    }
    vxc_address_deinit(&address);
    return is_valid;
}

void vxc_format1_list(struct vxc_fsm *fsm, const struct vxc_command *query,
                      struct vxc_result *result)
{
    struct vxc_page_source source = {.db = VXC_DB_REGISTRATIONS,
                                     .match = query->value,
                                     .corruption_text = "malformed address",
                                     .read = read_row};

    vxc_row_key_begin(&source.prefix);
    vxc_row_key_append_u64(&source.prefix, query->namespace_id);
    vxc_page_read_rows(fsm, &source, query->key, query->b, NULL, result);
}
