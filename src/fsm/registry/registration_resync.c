/* Resync: one command replaces all registrations of a session with a given set. Nothing is written
 * until every address has passed the limit checks.
 *
 * A request can name several hundred thousand registrations, so every phase runs in task steps. If
 * the session has too many surplus ones, they are marked (marked_sessions.h) in the last step. The
 * wanted ones are exempt from that mark, so they keep their place and cause no event.
 */
#include "base/planted.h"
#include "fsm/memory.h"
#include "fsm/old_formats/format1.h"
#include "fsm/registry/registration.h"
#include "fsm/sessions/marked_sessions.h"
#include "fsm/task.h"
#include "fsm/tenants/usage.h"

#include <stdlib.h>

enum resync_phase {
    PARSE, /* parses the request into a heap */
    SORT,
    CHECK,        /* dry run on each wanted address */
    CHECK_USAGE,  /* subtracts unwanted registrations until the growth fits the namespace's limit */
    DROP_SURPLUS, /* removes the session from addresses where it wants no registration */
    APPLY,        /* updates each wanted address */
    DONE,
};

enum { COMPARISON_WORK = 8 }; /* work units per search or heap operation */

struct resync {
    struct vxc_task task;
    struct vxc_buffer request; /* `wanted` points into this */
    struct vxc_slice unparsed;
    size_t declared_count; /* number of adds in the request */
    struct vxc_wanted_registrations wanted;
    enum resync_phase phase;
    size_t next; /* index in wanted.adds; while sorting, the heap size */
    struct vxc_owned_item_cursor owned;
    uint64_t view_size;  /* resulting list size of the address being checked */
    int64_t growth;      /* growth of the namespace's usage, so far */
    uint64_t kept_count; /* wanted registrations that the session already has */
    bool uses_mark;
    bool changed; /* readers will see a change; determined by the dry run */
    int code;
    const char *text;
};

static int compare_wanted_registrations(const void *a, const void *b)
{
    const struct vxc_wanted_registration *left = a;
    const struct vxc_wanted_registration *right = b;
    int order = vxc_slice_compare(left->name, right->name);

    if (order == 0) {
        order = vxc_slice_compare(left->node_id, right->node_id);
    }
    if (order == 0 && left->seq != right->seq) {
        order = left->seq < right->seq ? -1 : 1;
    }
    return order;
}

static int compare_names(const void *a, const void *b)
{
    return vxc_slice_compare(((const struct vxc_wanted_registration *)a)->name,
                             ((const struct vxc_wanted_registration *)b)->name);
}

static void fail(struct resync *r, int code, const char *text)
{
    r->code = code;
    r->text = text;
}

/* ---- reading the request: heapsort, because it can stop after each element ---- */

static void heap_push(struct vxc_wanted_registration *heap, size_t at,
                      struct vxc_wanted_registration add)
{
    for (; at > 0 && compare_wanted_registrations(&heap[(at - 1) / 2], &add) < 0;
         at = (at - 1) / 2) {
        heap[at] = heap[(at - 1) / 2];
    }
    heap[at] = add;
}

/* Moves the greatest element to heap[size - 1]. */
static void heap_pop(struct vxc_wanted_registration *heap, size_t size)
{
    const struct vxc_wanted_registration greatest = heap[0];
    const struct vxc_wanted_registration last = heap[--size];
    size_t at = 0;

    for (size_t child = 1; child < size; child = 2 * at + 1) {
        child +=
            child + 1 < size && compare_wanted_registrations(&heap[child], &heap[child + 1]) < 0;
        heap[at] = heap[child];
        at = child;
    }
    heap_push(heap, at, last);
    heap[size] = greatest;
}

static void parse_next_registration(struct resync *r)
{
    struct vxc_command add;
    struct vxc_slice item;

    if (r->wanted.count == r->declared_count && r->unparsed.size == 0) {
        r->phase = SORT;
        r->next = r->wanted.count;
    } else if (r->wanted.count == r->declared_count || vxc_list_next(&r->unparsed, &item) != 0 ||
               vxc_command_decode(item, &add) != 0 || add.op != VXC_OP_REGISTRATION_ADD) {
        fail(r, VXC_EINVAL, "malformed resync: expected a list of registration_add commands");
    } else {
        r->code = vxc_registration_check_names(add.name, add.key, &r->text);
        heap_push(r->wanted.adds, r->wanted.count++,
                  (struct vxc_wanted_registration){add.name, add.key, (uint64_t)add.a, add.value});
    }
}

static void sort_next_registration(struct vxc_fsm *fsm, struct resync *r)
{
    struct vxc_wanted_registration *adds = r->wanted.adds;

    if (r->next > 0) {
        heap_pop(adds, r->next--);
        if (r->next + 1 < r->wanted.count &&
            compare_wanted_registrations(&adds[r->next], &adds[r->next + 1]) == 0) {
            fail(r, VXC_EINVAL, "the resync contains a duplicate registration");
        }
    } else if (r->wanted.count > VXC_SESSION_REGISTRATIONS_MAX) {
        fail(r, VXC_ELIMIT, "the session has too many registrations");
    } else if (fsm->format == VXC_FORMAT_LISTS) {
        r->code = vxc_format1_resync(fsm, &r->wanted, &r->changed, &r->text);
        r->phase = DONE;
    } else {
        const uint64_t owned =
            vxc_session_owned_count(fsm, r->wanted.session, VXC_OWNED_REGISTRATION);

        r->uses_mark =
            owned > r->wanted.count && !vxc_try_charge_removal_budget(fsm, owned - r->wanted.count);
        r->phase = CHECK;
    }
}

/* ---- wanted addresses: CHECK computes the size that APPLY produces ---- */

/* Removes a registration of the session at the address being edited, unless it is wanted. */
static void remove_unwanted_registration(struct vxc_fsm *fsm, struct resync *r,
                                         struct vxc_slice key)
{
    struct vxc_address_registration item;
    struct vxc_wanted_registration add = {.name = vxc_buffer_slice(&fsm->address->name)};

    if (!vxc_address_get_registration(fsm, key, &item)) {
        vxc_fsm_report_corruption(fsm, VXC_DB_REGISTRATIONS,
                                  "a session lists a missing registration");
        return;
    }
    add.node_id = item.node_id;
    add.seq = item.seq;
    if (bsearch(&add, r->wanted.adds, r->wanted.count, sizeof add, compare_wanted_registrations) !=
        NULL) {
        return;
    }
    if (r->phase == CHECK) {
        if (!vxc_registration_is_marked(fsm, item.session, key)) {
            r->view_size -= vxc_registration_encoded_size(item.node_id, item.data);
        }
        r->growth -= vxc_address_registration_cost(fsm, &item);
    } else {
        vxc_address_remove_registration(fsm, key, &item);
    }
}

static void put_wanted_registration(struct vxc_fsm *fsm, struct resync *r,
                                    const struct vxc_wanted_registration *add)
{
    const struct vxc_address_registration item = {
        .session = r->wanted.session, .seq = add->seq, .node_id = add->node_id, .data = add->data};
    struct vxc_address_registration old;
    struct vxc_row_key key;
    bool exists;

    vxc_address_registration_key(fsm, &key, add->node_id, add->seq);
    exists = vxc_address_get_registration(fsm, vxc_row_key_slice(&key), &old);
    if (r->phase == CHECK) {
        const bool is_visible =
            exists && !vxc_registration_is_marked(fsm, old.session, vxc_row_key_slice(&key));

        r->changed = r->changed || !is_visible || !vxc_slice_equal(old.data, add->data);
        r->kept_count += is_visible && old.session == item.session;
        r->view_size += vxc_registration_encoded_size(add->node_id, add->data);
        r->view_size -= is_visible ? vxc_registration_encoded_size(old.node_id, old.data) : 0;
        r->growth += vxc_address_registration_cost(fsm, &item) -
                     (exists ? vxc_address_registration_cost(fsm, &old) : 0);
        return;
    }
    if (VXC_PLANTED(resync_replaces_kept) && r->uses_mark && exists) {
        vxc_address_remove_registration(fsm, vxc_row_key_slice(&key), &old);
        exists = false;
    }
    vxc_address_put_registration(fsm, vxc_row_key_slice(&key), item, exists ? &old : NULL);
    if (r->uses_mark) {
        vxc_registration_exempt_from_next_mark(fsm, item.session, vxc_row_key_slice(&key));
    }
}

static void begin_wanted_address(struct vxc_fsm *fsm, struct resync *r, struct vxc_slice name)
{
    const struct vxc_address_edit *edit = vxc_address_edit_begin(fsm, r->wanted.namespace_id, name);

    r->code = vxc_registration_check_collision(edit->hash_collision, &r->text);
    r->view_size = r->phase == CHECK
                       ? vxc_registration_list_size(fsm, r->wanted.namespace_id, r->request.size)
                       : 0;
    vxc_owned_item_cursor_open(&r->owned, r->wanted.session, VXC_OWNED_REGISTRATION,
                               vxc_row_key_slice(&edit->key));
    /* A new address needs no scan, nor does one whose unwanted registrations will be marked. */
    r->owned.more = edit->count > 0 && (r->phase == CHECK || !r->uses_mark);
}

static void process_wanted_address_step(struct vxc_fsm *fsm, struct resync *r)
{
    const struct vxc_wanted_registration *adds = r->wanted.adds;
    struct vxc_slice key;

    if (r->next == r->wanted.count) {
        r->next = 0;
        r->phase = r->phase == CHECK ? CHECK_USAGE : DONE;
        vxc_owned_item_cursor_open(&r->owned, r->wanted.session, VXC_OWNED_REGISTRATION,
                                   vxc_slice(NULL, 0));
    } else if (fsm->address->key.size == 0) {
        begin_wanted_address(fsm, r, adds[r->next].name);
    } else if (vxc_owned_item_cursor_next(fsm, &r->owned, &key)) {
        remove_unwanted_registration(fsm, r, key);
    } else {
        put_wanted_registration(fsm, r, &adds[r->next++]);
        if (r->next < r->wanted.count && compare_names(&adds[r->next - 1], &adds[r->next]) == 0) {
            return;
        }
        if (r->view_size > VXC_ADDRESS_LIST_SIZE_MAX) {
            fail(r, VXC_ELIMIT, "the registrations of an address would exceed the limit of 4 MiB");
        }
        vxc_address_edit_finish(fsm);
    }
}

/* ---- other addresses ---- */

static bool is_in_namespace(const struct resync *r, struct vxc_slice key)
{
    return vxc_load_be64(key.data + 1) == r->wanted.namespace_id;
}

/* Begins editing the address of the session's registration `key`. True if the resync wants no
 * registration there. */
static bool is_at_unwanted_address(struct vxc_fsm *fsm, const struct resync *r,
                                   struct vxc_slice key)
{
    const struct vxc_wanted_registration add = {
        .name = vxc_buffer_slice(&vxc_address_edit_begin_at_row(fsm, key)->name)};

    return !is_in_namespace(r, key) ||
           bsearch(&add, r->wanted.adds, r->wanted.count, sizeof add, compare_names) == NULL;
}

static void check_usage(struct vxc_fsm *fsm, struct resync *r)
{
    const struct vxc_usage_growth growth = vxc_session_growth(r->wanted.namespace_id, r->growth);
    struct vxc_address_registration item;
    struct vxc_slice key;

    if (vxc_usage_fits(fsm, growth)) {
        vxc_address_edit_finish(fsm);
        vxc_owned_item_cursor_open(&r->owned, r->wanted.session, VXC_OWNED_REGISTRATION,
                                   vxc_slice(NULL, 0));
        r->changed =
            r->changed || vxc_session_registration_count(fsm, r->wanted.session) > r->kept_count;
        r->phase = r->uses_mark ? APPLY : DROP_SURPLUS;
    } else if (!vxc_owned_item_cursor_next(fsm, &r->owned, &key)) {
        r->code = vxc_shortfall_refuse(fsm, growth, &r->text);
    } else if (is_in_namespace(r, key) && is_at_unwanted_address(fsm, r, key) &&
               vxc_address_get_registration(fsm, key, &item)) {
        r->growth -= vxc_address_registration_cost(fsm, &item);
    }
}

static void leave_unwanted_addresses_step(struct vxc_fsm *fsm, struct resync *r)
{
    struct vxc_slice key;

    if (!vxc_owned_item_cursor_next(fsm, &r->owned, &key)) {
        vxc_address_edit_finish(fsm);
        r->phase = APPLY;
        return;
    }
    if (is_at_unwanted_address(fsm, r, key)) {
        vxc_registration_remove_owned(fsm, r->wanted.session, key);
    }
}

/* ---- the task ---- */

static bool resync_step(struct vxc_fsm *fsm, struct vxc_task *task, struct vxc_result *result)
{
    struct resync *r = (struct resync *)task;

    fsm->extra_work += COMPARISON_WORK;
    switch (r->phase) {
    case PARSE:
        parse_next_registration(r);
        break;
    case SORT:
        sort_next_registration(fsm, r);
        break;
    case CHECK:
    case APPLY:
        process_wanted_address_step(fsm, r);
        break;
    case CHECK_USAGE:
        check_usage(fsm, r);
        break;
    case DROP_SURPLUS:
        leave_unwanted_addresses_step(fsm, r);
        break;
    case DONE:
        if (r->uses_mark) {
            vxc_registrations_mark_for_removal(fsm, r->wanted.session, r->wanted.count, 0);
        }
        if (vxc_session_registration_count(fsm, r->wanted.session) != r->wanted.count) {
            vxc_fsm_report_corruption(fsm, VXC_DB_REGISTRATIONS,
                                      "some registrations of a session are missing");
        }
        result->found = r->changed;
        result->number = (int64_t)r->wanted.count;
        return true;
    }
    if (r->code != 0) {
        vxc_address_edit_finish(fsm);
        vxc_result_fail(result, r->code, r->text);
    }
    return r->code != 0;
}

static void resync_free(struct vxc_task *task)
{
    struct resync *r = (struct resync *)task;

    vxc_owned_item_cursor_deinit(&r->owned);
    vxc_buffer_free(&r->request);
    vxc_free(r->wanted.adds);
    vxc_free(r);
}

void vxc_registration_resync(struct vxc_fsm *fsm, const struct vxc_command *command,
                             struct vxc_result *result)
{
    struct vxc_slice rest;
    struct resync *r;
    uint32_t count;

    if (vxc_list_read_head(command->value, &count, &rest) != 0) {
        vxc_result_fail(result, VXC_EINVAL,
                        "malformed resync: expected a list of registration_add commands");
        return;
    }
    r = vxc_must_calloc(1, sizeof *r);
    r->task = (struct vxc_task){.step = resync_step, .free = resync_free};
    vxc_must(vxc_buffer_append(&r->request, rest.data, rest.size));
    r->unparsed = vxc_buffer_slice(&r->request);
    r->declared_count = count;
    r->wanted =
        (struct vxc_wanted_registrations){.namespace_id = command->namespace_id,
                                          .session = command->session,
                                          .adds = vxc_must_calloc(count, sizeof *r->wanted.adds)};
    vxc_task_run(fsm, &r->task, result);
}
