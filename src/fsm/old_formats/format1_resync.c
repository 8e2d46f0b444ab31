/* REGISTRATION_RESYNC in state format 1; see format1_registration.c. */
#include "fsm/old_formats/format1.h"

#include "base/check.h"
#include "base/memory.h"
#include "fsm/memory.h"

#include <stdlib.h>

/* End of the run of registrations that have the same address as adds[first]. */
static size_t end_of_same_address(const struct vxc_wanted_registrations *wanted, size_t first)
{
    size_t end = first + 1;

    while (end < wanted->count &&
           vxc_slice_equal(wanted->adds[end].name, wanted->adds[first].name)) {
        end++;
    }
    return end;
}

static int compare_item_to_wanted(const void *key, const void *element)
{
    const struct vxc_address_registration *item = key;
    const struct vxc_wanted_registration *add = element;
    int order = vxc_slice_compare(item->node_id, add->node_id);

    if (order == 0 && item->seq != add->seq) {
        order = item->seq < add->seq ? -1 : 1;
    }
    return order;
}

/* Makes adds[0..count) the session's only registrations at the address, taking over matching ones
 * from other sessions. Returns true if readers would see a change. */
static bool merge_wanted_registrations(struct vxc_address *address,
                                       const struct vxc_wanted_registration *adds, size_t count,
                                       uint64_t session)
{
    bool *found = vxc_must_calloc(count, sizeof *found);
    size_t filled = 0;
    bool changed = false;

    for (size_t i = 0; i < address->count; i++) {
        struct vxc_address_registration item = address->items[i];
        const struct vxc_wanted_registration *add =
            bsearch(&item, adds, count, sizeof *adds, compare_item_to_wanted);
        if (add == NULL && item.session == session) {
            changed = true;
            continue;
        }
        if (add != NULL) {
            found[add - adds] = true;
            item.previous_owner = item.session == session ? 0 : item.session;
            item.session = session;
            changed = changed || !vxc_slice_equal(item.data, add->data);
            item.data = add->data;
        }
        address->items[filled++] = item;
    }
    address->count = filled;
    for (size_t i = 0; i < count; i++) {
        if (!found[i]) {
            changed = true;
            (void)vxc_address_append_registration(
                address, (struct vxc_address_registration){.session = session,
                                                           .seq = adds[i].seq,
                                                           .node_id = adds[i].node_id,
                                                           .data = adds[i].data});
        }
    }
    vxc_free(found);
    return changed;
}

/* Checks every address for collisions and size before anything is written. */
[[nodiscard]] static int check_wanted_addresses(struct vxc_fsm *fsm,
                                                const struct vxc_wanted_registrations *wanted,
                                                const char **text)
{
    int rv = 0;

    for (size_t first = 0, end; rv == 0 && first < wanted->count; first = end) {
        struct vxc_address address;
        end = end_of_same_address(wanted, first);
        vxc_address_load(fsm, wanted->namespace_id, wanted->adds[first].name, &address);
        rv = vxc_registration_check_collision(address.hash_collision, text);
        if (rv == 0) {
            (void)merge_wanted_registrations(&address, &wanted->adds[first], end - first,
                                             wanted->session);
            rv = vxc_address_encoded_list_size(&address) > VXC_ADDRESS_LIST_SIZE_MAX ? VXC_ELIMIT
                                                                                     : 0;
            *text = "the registrations of an address would exceed the limit of 4 MiB";
        }
        vxc_address_deinit(&address);
    }
    return rv;
}

/* Updates the previous owner of a taken-over registration, once per owner. */
static void update_previous_owner(struct vxc_fsm *fsm, const struct vxc_address *address,
                                  size_t position)
{
    uint64_t owner = address->items[position].previous_owner;
    size_t taken = 0;
    size_t left = vxc_address_count_owned(address, owner);

    for (size_t i = 0; i < address->count; i++) {
        if (address->items[i].previous_owner == owner) {
            if (i < position) {
                return; /* already updated at an earlier item */
            }
            taken++;
        }
    }
    vxc_address_update_owner(fsm, address, owner, left + taken, left);
}

static bool resync_address(struct vxc_fsm *fsm, const struct vxc_wanted_registrations *wanted,
                           size_t first, size_t end)
{
    const struct vxc_wanted_registration *adds = &wanted->adds[first];
    struct vxc_address address;
    uint64_t session = wanted->session;
    size_t count_before;
    bool any_taken = false;
    bool changed;

    vxc_address_load(fsm, wanted->namespace_id, adds[0].name, &address);
    count_before = vxc_address_count_owned(&address, session);
    changed = merge_wanted_registrations(&address, adds, end - first, session);
    for (size_t i = 0; i < address.count; i++) {
        any_taken = any_taken || address.items[i].previous_owner != 0;
    }
    if (changed || any_taken) {
        vxc_address_store(fsm, &address);
        vxc_address_update_owner(fsm, &address, session, count_before,
                                 vxc_address_count_owned(&address, session));
        for (size_t i = 0; any_taken && i < address.count; i++) {
            if (address.items[i].previous_owner != 0) {
                update_previous_owner(fsm, &address, i);
            }
        }
    }
    if (changed) {
        vxc_address_notify(fsm, &address);
    }
    vxc_address_deinit(&address);
    return changed;
}

static int compare_address_to_wanted(const void *key, const void *element)
{
    return vxc_slice_compare(*(const struct vxc_slice *)key,
                             ((const struct vxc_wanted_registration *)element)->name);
}

/* Removes the session from an address where it wants no registration. Returns true if it did. */
static bool drop_unwanted_address(struct vxc_fsm *fsm,
                                  const struct vxc_wanted_registrations *wanted,
                                  struct vxc_slice key)
{
    struct vxc_slice body;
    struct vxc_reader reader;
    struct vxc_slice name;

    if (vxc_table_get(fsm->table, VXC_DB_REGISTRATIONS, key, &body) != 0) {
        vxc_fsm_report_corruption(fsm, VXC_DB_REGISTRATIONS, "a session lists a missing address");
        return false;
    }
    reader = vxc_reader(body);
    name = vxc_reader_bytes(&reader);
    if (vxc_load_be64(key.data) == wanted->namespace_id &&
        bsearch(&name, wanted->adds, wanted->count, sizeof *wanted->adds,
                compare_address_to_wanted) != NULL) {
        return false;
    }
    vxc_format1_remove_session_from_address(fsm, wanted->session, key);
    return true;
}

int vxc_format1_resync(struct vxc_fsm *fsm, const struct vxc_wanted_registrations *wanted,
                       bool *changed, const char **text)
{
    struct vxc_owned_item_cursor owned = {0};
    struct vxc_slice key;
    const int rv = check_wanted_addresses(fsm, wanted, text);

    if (rv != 0) {
        return rv;
    }
    vxc_owned_item_cursor_open(&owned, wanted->session, VXC_OWNED_REGISTRATION, vxc_slice(NULL, 0));
    while (vxc_owned_item_cursor_next(fsm, &owned, &key)) {
        *changed |= drop_unwanted_address(fsm, wanted, key);
    }
    vxc_owned_item_cursor_deinit(&owned);
    for (size_t first = 0, end; first < wanted->count; first = end) {
        end = end_of_same_address(wanted, first);
        *changed |= resync_address(fsm, wanted, first, end);
    }
    return 0;
}
