/* Converts the state machine's session, lock, registration, user and limit records to wire records,
 * and answers reads that need more than a query, such as status and snapshots.
 */
#include "gateway/internal.h"

#include "base/planted.h"
#include "base/process.h"

#include <stdlib.h>

/* ---- sessions ---- */

/* The namespace id is a session record's second u64. */
static uint64_t session_record_namespace_id(struct vxc_slice record)
{
    return record.size < 16 ? 0 : vxc_load_u64(record.data + 8);
}

/* Converts a session record (src/fsm/sessions/session.c) to session_info. */
[[nodiscard]] static int session_info(struct vxc_gateway *g, struct vxc_slice record,
                                      struct vxc_message *m)
{
    struct vxc_reader r = vxc_reader(record);
    struct vxc_msg_session_info *info = &m->session_info;
    struct vxc_session_view view;
    struct vxc_lease *lease;

    *m = vxc_message_of(VXC_KIND_SESSION_INFO);
    info->session = vxc_reader_u64(&r);
    /* An unknown namespace has no name, and does not hide the session. */
    (void)vxc_gateway_namespace_name(g, vxc_reader_u64(&r), &info->namespace_name);
    info->opened_index = vxc_reader_u64(&r);
    info->timeout_ms = vxc_reader_u32(&r);
    info->legacy = (vxc_reader_u8(&r) & 1) != 0;
    info->locks_held = vxc_reader_u64(&r);
    info->locks_waiting = vxc_reader_u64(&r);
    info->registrations = vxc_reader_u64(&r);
    info->watches = vxc_reader_u64(&r);
    info->node_id = vxc_reader_bytes(&r);
    info->name = vxc_reader_bytes(&r);
    VXC_PROCESS_TO_FIELDS(info, vxc_process_decode(vxc_reader_bytes(&r)));
    lease = vxc_lease_find(g, info->session);
    if (lease != NULL) {
        info->connected = lease->callers != NULL;
        info->idle_ms = vxc_gateway_now_ms(g) - lease->last_frame_ms;
        if (lease->callers != NULL) {
            info->address = vxc_slice_of_string(vxc_conn_address(lease->callers->conn));
        }
    }
    if (vxc_fsm_session(g->options.fsm, info->session, &view) == 0) {
        info->user = view.user;
    }
    return vxc_reader_ok(&r) ? 0 : VXC_ECORRUPT;
}

int vxc_record_append_as_item(struct vxc_message *record, struct vxc_buffer *out)
{
    struct vxc_buffer payload = {0};
    int rv = vxc_message_encode(record, &payload);

    rv = rv != 0 ? rv : vxc_buffer_put_bytes(out, vxc_buffer_slice(&payload));
    vxc_buffer_free(&payload);
    return rv;
}

/* ---- locks ---- */

/* The owner's display name: its node id, or else its client name. */
static struct vxc_slice read_lock_owner_name(struct vxc_reader *r)
{
    struct vxc_slice node_id = vxc_reader_bytes(r);
    struct vxc_slice name = vxc_reader_bytes(r);

    return node_id.size > 0 ? node_id : name;
}

/* Converts a lock record (src/fsm/objects/lock.c) to lock_info, without waiters. */
[[nodiscard]] static int lock_info(struct vxc_slice name, struct vxc_slice record,
                                   struct vxc_message *m)
{
    struct vxc_reader r = vxc_reader(record);
    struct vxc_msg_lock_info *info = &m->lock_info;

    *m = vxc_message_of(VXC_KIND_LOCK_INFO);
    info->name = name;
    info->session = vxc_reader_u64(&r);
    info->held = info->session != 0;
    info->token = vxc_reader_u64(&r);
    (void)vxc_reader_u64(&r); /* skips the ticket */
    info->since_ms = vxc_reader_u64(&r);
    info->waiting = vxc_reader_u32(&r);
    info->owner = read_lock_owner_name(&r);
    VXC_PROCESS_TO_FIELDS(info, vxc_process_decode(vxc_reader_bytes(&r)));
    return vxc_reader_ok(&r) ? 0 : VXC_ECORRUPT;
}

/* Converts a waiter record to lock_waiter, and appends it as an item. */
[[nodiscard]] static int put_waiter(struct vxc_slice record, struct vxc_buffer *out)
{
    struct vxc_reader r = vxc_reader(record);
    struct vxc_message m = vxc_message_of(VXC_KIND_LOCK_WAITER);
    uint64_t due_ms;

    m.lock_waiter.session = vxc_reader_u64(&r);
    (void)vxc_reader_u64(&r); /* skips the ticket */
    m.lock_waiter.since_ms = vxc_reader_u64(&r);
    due_ms = vxc_reader_u64(&r);
    m.lock_waiter.wait_ms = due_ms == UINT64_MAX ? -1 : (int64_t)(due_ms - m.lock_waiter.since_ms);
    m.lock_waiter.owner = read_lock_owner_name(&r);
    VXC_PROCESS_TO_FIELDS(&m.lock_waiter, vxc_process_decode(vxc_reader_bytes(&r)));
    return vxc_reader_ok(&r) ? vxc_record_append_as_item(&m, out) : VXC_ECORRUPT;
}

/* Converts a list of a lock record and the first page of its waiters to lock_info. */
[[nodiscard]] static int lock_info_with_waiters(struct vxc_slice name, struct vxc_slice value,
                                                struct vxc_buffer *waiters, struct vxc_message *m)
{
    struct vxc_list list;
    struct vxc_slice record;
    int rv = vxc_list_read_items(value, &list);

    if (rv != 0 || !vxc_list_next_item(&list, &record)) {
        return VXC_ECORRUPT;
    }
    rv = lock_info(name, record, m);
    while (rv == 0 && vxc_list_next_item(&list, &record)) {
        rv = put_waiter(record, waiters);
        m->lock_info.waiters.count++;
    }
    m->lock_info.waiters.raw = vxc_buffer_slice(waiters);
    return rv;
}

/* ---- pages of records ---- */

/* Appends one row of a query result to `out` as (key, record), unless it is hidden from the
 * caller. */
typedef int (*row_cb)(struct vxc_caller *caller, struct vxc_slice first, struct vxc_slice second,
                      struct vxc_buffer *scratch, struct vxc_buffer *out);

static int append_session_row(struct vxc_caller *caller, struct vxc_slice first,
                              struct vxc_slice second, struct vxc_buffer *scratch,
                              struct vxc_buffer *out)
{
    struct vxc_message m;
    uint8_t key[8];
    int rv = session_info(caller->gateway, first, &m);

    (void)second;
    (void)scratch;
    if (rv == 0 && !vxc_permissions_may_see_session(caller, session_record_namespace_id(first))) {
        return 0;
    }
    vxc_store_be64(key, m.session_info.session);
    rv = rv != 0 ? rv : vxc_buffer_put_bytes(out, vxc_slice(key, sizeof key));
    return rv != 0 ? rv : vxc_record_append_as_item(&m, out);
}

static int append_lock_row(struct vxc_caller *caller, struct vxc_slice first,
                           struct vxc_slice second, struct vxc_buffer *scratch,
                           struct vxc_buffer *out)
{
    struct vxc_message m;
    int rv = lock_info(first, second, &m);

    (void)caller;
    (void)scratch;
    rv = rv != 0 ? rv : vxc_buffer_put_bytes(out, first);
    return rv != 0 ? rv : vxc_record_append_as_item(&m, out);
}

static int append_lock_search_row(struct vxc_caller *caller, struct vxc_slice first,
                                  struct vxc_slice second, struct vxc_buffer *scratch,
                                  struct vxc_buffer *out)
{
    struct vxc_reader r = vxc_reader(second);
    const struct vxc_slice namespace_name = vxc_reader_bytes(&r);
    struct vxc_message m;

    (void)caller;
    vxc_buffer_clear(scratch);
    int rv = lock_info_with_waiters(first, vxc_reader_raw(&r, vxc_reader_left(&r)), scratch, &m);

    m.lock_info.namespace_name = namespace_name;
    rv = rv != 0 ? rv : vxc_buffer_put_bytes(out, first);
    return rv != 0 ? rv : vxc_record_append_as_item(&m, out);
}

[[nodiscard]] static int append_registration_row(struct vxc_caller *caller, struct vxc_slice first,
                                                 struct vxc_slice second,
                                                 struct vxc_buffer *scratch, struct vxc_buffer *out)
{
    int rv = second.size < 8 ? VXC_ECORRUPT : vxc_buffer_put_bytes(out, first);

    (void)caller;
    (void)scratch;
    /* Encodes registration_info by hand, for speed: a list can have 200,000 registrations. */
    rv = rv != 0 ? rv : vxc_buffer_put_u32(out, (uint32_t)second.size + 4);
    rv = rv != 0 ? rv : vxc_buffer_append(out, second.data, 8);
    return rv != 0 ? rv : vxc_buffer_put_bytes(out, vxc_slice(second.data + 8, second.size - 8));
}

int vxc_reply_encode_registrations(struct vxc_slice view, struct vxc_buffer *out,
                                   struct vxc_list *pairs)
{
    struct vxc_slice node_id;
    struct vxc_slice registration;
    struct vxc_list list;
    int rv = vxc_state_read_pairs(view, &list);

    pairs->count = list.count;
    vxc_buffer_clear(out);
    while (rv == 0 && vxc_list_next_pair(&list, &node_id, &registration)) {
        rv = append_registration_row(NULL, node_id, registration, NULL, out);
    }
    pairs->raw = vxc_buffer_slice(out);
    return rv;
}

/* Appends an address and its pairs of node id and registration_info. */
static int append_address_row(struct vxc_caller *caller, struct vxc_slice first,
                              struct vxc_slice second, struct vxc_buffer *scratch,
                              struct vxc_buffer *out)
{
    struct vxc_list pairs;
    int rv = vxc_reply_encode_registrations(second, &caller->gateway->scratch, &pairs);

    vxc_buffer_clear(scratch);
    rv = rv != 0 ? rv : vxc_buffer_put_u32(scratch, pairs.count);
    rv = rv != 0 ? rv : vxc_buffer_append(scratch, pairs.raw.data, pairs.raw.size);
    rv = rv != 0 ? rv : vxc_buffer_put_bytes(out, first);
    return rv != 0 ? rv : vxc_buffer_put_bytes(out, vxc_buffer_slice(scratch));
}

/* Copies a row unchanged, such as usage_info, which the state machine encodes itself. */
[[nodiscard]] static int append_row_unchanged(struct vxc_caller *caller, struct vxc_slice first,
                                              struct vxc_slice second, struct vxc_buffer *scratch,
                                              struct vxc_buffer *out)
{
    const int rv = vxc_buffer_put_bytes(out, first);

    (void)caller, (void)scratch;
    return rv != 0 ? rv : vxc_buffer_put_bytes(out, second);
}

static int append_namespace_row(struct vxc_caller *caller, struct vxc_slice first,
                                struct vxc_slice second, struct vxc_buffer *scratch,
                                struct vxc_buffer *out)
{
    return vxc_permissions_may_see_namespace(caller, first)
               ? append_row_unchanged(caller, first, second, scratch, out)
               : 0;
}

/* Reads grants, tokens or certificates. A user created with the flag to keep that list stores it as
 * zero bytes. */
[[nodiscard]] static int read_list_in_user_row(struct vxc_reader *row, struct vxc_list *list)
{
    const struct vxc_slice bytes = vxc_reader_bytes(row);

    *list = (struct vxc_list){0};
    return bytes.size == 0 && vxc_reader_ok(row) ? 0 : vxc_list_read_items(bytes, list);
}

static int append_user_row(struct vxc_caller *caller, struct vxc_slice first,
                           struct vxc_slice second, struct vxc_buffer *scratch,
                           struct vxc_buffer *out)
{
    struct vxc_message m = vxc_message_of(VXC_KIND_USER_INFO);
    struct vxc_reader r = vxc_reader(second);
    struct vxc_list tokens = {0};
    int rv;

    (void)caller;
    (void)scratch;
    m.user_info.changed_index = vxc_reader_u64(&r);
    rv = read_list_in_user_row(&r, &m.user_info.grants);
    rv = rv != 0 ? rv : read_list_in_user_row(&r, &tokens);
    rv = rv != 0 ? rv : read_list_in_user_row(&r, &m.user_info.certificates);
    m.user_info.tokens = tokens.count; /* the hashes are never sent */
    rv = rv != 0 ? rv : vxc_buffer_put_bytes(out, first);
    return rv != 0 ? rv : vxc_record_append_as_item(&m, out);
}

[[nodiscard]] static int put_limit(const struct vxc_gateway *g, struct vxc_limit_view *view,
                                   struct vxc_buffer *out)
{
    struct vxc_message m = vxc_message_of(VXC_KIND_LIMIT_INFO);
    const int rv = vxc_buffer_put_bytes(out, view->name);

    vxc_limit_fill_usage(g, view);
    m.limit_info.resource = (uint8_t)view->resource;
    m.limit_info.limit = view->limit;
    m.limit_info.used = view->used;
    return rv != 0 ? rv : vxc_record_append_as_item(&m, out);
}

static int append_limit_row(struct vxc_caller *caller, struct vxc_slice first,
                            struct vxc_slice second, struct vxc_buffer *scratch,
                            struct vxc_buffer *out)
{
    struct vxc_limit_view view;

    (void)first;
    (void)scratch;
    return vxc_limit_decode(second, &view) ? put_limit(caller->gateway, &view, out) : VXC_ECORRUPT;
}

/* A tenant gets the limits of its namespace and its user in one page. Filtering the whole list
 * would disclose other tenants' names in the cursor. */
static void answer_own_limits(struct vxc_caller *caller, uint32_t request_id)
{
    struct vxc_gateway *g = caller->gateway;
    const struct vxc_slice user = vxc_slice_of_string(vxc_identity_name(caller));
    struct vxc_message reply = vxc_message_of(VXC_KIND_PAGE_REPLY);
    struct vxc_buffer out = {0};
    int rv = 0;

    for (enum vxc_resource r = VXC_RESOURCE_NAMESPACE_BYTES; rv == 0 && r < VXC_RESOURCE_END; r++) {
        struct vxc_limit_view view;

        if (r == VXC_RESOURCE_NAMESPACE_BYTES
                ? vxc_permissions_include_read(caller->levels) &&
                      vxc_fsm_namespace_limit(g->options.fsm, caller->namespace_id, &view)
                : vxc_fsm_user_limit(g->options.fsm, r, user, &view)) {
            rv = put_limit(g, &view, &out);
            reply.page_reply.rows.count++;
        }
    }
    if (rv == 0) {
        reply.page_reply.index = vxc_gateway_applied_index(g);
        reply.page_reply.rows.raw = vxc_buffer_slice(&out);
        vxc_reply_message(caller, request_id, 0, &reply);
    } else {
        vxc_reply_error(caller, VXC_KIND_LIMIT_LIST, request_id, rv, NULL);
    }
    vxc_buffer_free(&out);
}

/* Runs the query and sends its page, converting each row. `pairs` = the result has pairs, not
 * items. */
static void answer_page(struct vxc_caller *caller, uint32_t request_id, const struct vxc_message *m,
                        bool pairs, row_cb row)
{
    struct vxc_gateway *g = caller->gateway;
    struct vxc_message reply = vxc_message_of(VXC_KIND_PAGE_REPLY);
    struct vxc_buffer out = {0};
    struct vxc_buffer scratch = {0};
    struct vxc_list list = {0};
    struct vxc_slice first;
    struct vxc_slice second = {0};
    struct vxc_command query;
    struct vxc_result result;
    const char *text = NULL;
    int rv = vxc_route_to_command(m, &g->scratch, &query, &text);

    query.namespace_id = caller->namespace_id;
    if ((m->kind == VXC_KIND_LOCK_SEARCH || m->kind == VXC_KIND_NAMESPACE_USAGE) &&
        (vxc_permissions_cover_all_namespaces(caller, VXC_LEVEL_READ) ||
         VXC_PLANTED(access_search_ignores_grants))) {
        query.flags |= VXC_COMMAND_ALL_NAMESPACES;
    }
    if (rv == 0) {
        vxc_fsm_query(g->options.fsm, &query, &result);
        rv = result.code;
        text = result.text;
    }
    if (rv == 0 && result.value.size > 0) {
        rv = pairs ? vxc_state_read_pairs(result.value, &list)
                   : vxc_list_read_items(result.value, &list);
    }
    while (rv == 0 && (pairs ? vxc_list_next_pair(&list, &first, &second)
                             : vxc_list_next_item(&list, &first))) {
        const size_t before = out.size;
        rv = row(caller, first, second, &scratch, &out);
        reply.page_reply.rows.count += out.size > before;
    }
    vxc_audit_read(caller, m, 0, rv);
    if (rv == 0) {
        reply.page_reply.index = result.index;
        reply.page_reply.next.present = result.next.data != NULL;
        reply.page_reply.next.bytes = result.next;
        reply.page_reply.rows.raw = vxc_buffer_slice(&out);
        vxc_reply_message(caller, request_id, 0, &reply);
    } else {
        vxc_reply_error(caller, m->kind, request_id, rv, text);
    }
    vxc_buffer_free(&scratch);
    vxc_buffer_free(&out);
}

/* Sends a session or lock record as a value_reply; absent if there is none. */
static void answer_session_or_lock_get(struct vxc_caller *caller, uint32_t request_id,
                                       const struct vxc_message *m)
{
    struct vxc_gateway *g = caller->gateway;
    struct vxc_message reply = vxc_message_of(VXC_KIND_VALUE_REPLY);
    struct vxc_message record;
    struct vxc_buffer waiters = {0};
    struct vxc_buffer out = {0};
    struct vxc_command query = {0};
    struct vxc_result result;
    const char *text = NULL;
    int rv = vxc_route_to_command(m, &g->scratch, &query, &text);

    query.namespace_id = caller->namespace_id;
    if (rv == 0) {
        vxc_fsm_query(g->options.fsm, &query, &result);
        rv = result.code;
        text = result.text;
    }
    if (rv == 0 && result.found && m->kind == VXC_KIND_SESSION_GET &&
        m->session_get.session != vxc_caller_session(caller)) {
        result.found =
            vxc_permissions_may_see_session(caller, session_record_namespace_id(result.value));
    }
    if (rv == 0 && result.found) {
        rv = m->kind == VXC_KIND_SESSION_GET
                 ? session_info(g, result.value, &record)
                 : lock_info_with_waiters(m->lock_get.lock, result.value, &waiters, &record);
        rv = rv != 0 ? rv : vxc_message_encode(&record, &out);
    }
    if (rv == 0) {
        reply.value_reply.index = result.index;
        reply.value_reply.value.present = result.found;
        reply.value_reply.value.bytes = vxc_buffer_slice(&out);
        vxc_reply_message(caller, request_id, 0, &reply);
    } else {
        vxc_reply_error(caller, m->kind, request_id, rv, text);
    }
    vxc_buffer_free(&out);
    vxc_buffer_free(&waiters);
}

static void answer_status(struct vxc_caller *caller, uint32_t request_id)
{
    struct vxc_gateway *g = caller->gateway;
    struct vxc_message reply = vxc_message_of(VXC_KIND_VALUE_REPLY);
    struct vxc_buffer json = {0};

    g->options.status(g->options.data, &json);
    reply.value_reply.index = vxc_gateway_applied_index(g);
    reply.value_reply.value.present = true;
    reply.value_reply.value.bytes = vxc_buffer_slice(&json);
    vxc_reply_message(caller, request_id, 0, &reply);
    vxc_buffer_free(&json);
}

/* An unknown node is an absent value, not an error. */
static void answer_node_get(struct vxc_caller *caller, uint32_t request_id,
                            const struct vxc_message *m)
{
    struct vxc_message reply = vxc_message_of(VXC_KIND_VALUE_REPLY);
    struct vxc_command query = {
        .op = VXC_OP_NODE_GET, .namespace_id = caller->namespace_id, .key = m->node_get.node_id};
    struct vxc_result result;

    vxc_fsm_query(caller->gateway->options.fsm, &query, &result);
    if (result.code != 0 && result.code != VXC_ENOTFOUND) {
        vxc_reply_error(caller, m->kind, request_id, result.code, result.text);
        return;
    }
    reply.value_reply.index = vxc_fsm_applied_index(caller->gateway->options.fsm);
    reply.value_reply.value.present = result.code == 0 && result.found;
    reply.value_reply.value.bytes = result.value;
    vxc_reply_message(caller, request_id, 0, &reply);
}

/* ---- snapshots ---- */

static void answer_value(struct vxc_caller *caller, uint32_t request_id, struct vxc_slice value)
{
    struct vxc_message reply = vxc_message_of(VXC_KIND_VALUE_REPLY);

    reply.value_reply.index = vxc_gateway_applied_index(caller->gateway);
    reply.value_reply.value.present = true;
    reply.value_reply.value.bytes = value;
    vxc_reply_message(caller, request_id, 0, &reply);
}

[[nodiscard]] static int append_snapshot_job_status(const struct vxc_snapshot_job_status *view,
                                                    struct vxc_buffer *out)
{
    struct vxc_message m = vxc_message_of(VXC_KIND_SNAPSHOT_INFO);
    struct vxc_msg_snapshot_info *info = &m.snapshot_info;

    info->id = view->id;
    info->ready = view->is_ready;
    info->step = view->step;
    info->done = view->done;
    info->total = view->total;
    info->file_bytes = view->file_bytes;
    if (view->metadata != NULL) {
        info->index = view->metadata->applied_index;
        info->term = view->metadata->applied_term;
    }
    if (view->is_ready) {
        info->sha256 = vxc_slice(view->metadata->sha256, sizeof view->metadata->sha256);
    }
    vxc_buffer_clear(out);
    return vxc_message_encode(&m, out);
}

static void answer_snapshot(struct vxc_caller *caller, uint32_t request_id,
                            const struct vxc_message *m)
{
    struct vxc_gateway *g = caller->gateway;
    struct vxc_snapshot_job_status view;
    struct vxc_error err = {0};
    uint64_t id = m->kind == VXC_KIND_SNAPSHOT_BEGIN ? 0 : m->snapshot_get.id;
    int rv = 0;

    if (m->kind == VXC_KIND_SNAPSHOT_BEGIN) {
        const struct vxc_snapshot_job_request request = {.owner = caller,
                                                         .compression =
                                                             m->snapshot_begin.compression,
                                                         .is_streamed = m->snapshot_begin.stream};

        rv = vxc_snapshot_jobs_begin(g->options.snapshots, &request, &id, &err);
    }
    if (m->kind == VXC_KIND_SNAPSHOT_READ) {
        rv = vxc_snapshot_jobs_read(g->options.snapshots, caller, m->snapshot_read.id,
                                    m->snapshot_read.offset, m->snapshot_read.size, &g->scratch,
                                    &err);
        vxc_snapshot_jobs_discard_bytes_before(g->options.snapshots, caller,
                                               rv == 0 ? m->snapshot_read.offset : 0);
    } else {
        rv = rv != 0 ? rv : vxc_snapshot_jobs_poll(g->options.snapshots, caller, id, &view, &err);
        rv = rv != 0 ? rv : append_snapshot_job_status(&view, &g->scratch);
    }
    vxc_audit_read(caller, m, id, rv);
    if (rv != 0) {
        vxc_reply_error(caller, m->kind, request_id, rv, err.text[0] != '\0' ? err.text : NULL);
        return;
    }
    answer_value(caller, request_id, vxc_buffer_slice(&g->scratch));
}

static void answer_snapshot_end(struct vxc_caller *caller, uint32_t request_id, uint64_t id)
{
    struct vxc_gateway *g = caller->gateway;
    struct vxc_message reply = vxc_message_of(VXC_KIND_TRUTH_REPLY);

    reply.truth_reply.index = vxc_fsm_applied_index(g->options.fsm);
    reply.truth_reply.truth = vxc_snapshot_jobs_drop(g->options.snapshots, caller, id);
    vxc_reply_message(caller, request_id, 0, &reply);
}

bool vxc_reply_to_special_read(struct vxc_caller *caller, uint32_t request_id,
                               const struct vxc_message *m)
{
    switch (m->kind) {
    case VXC_KIND_STATUS:
        answer_status(caller, request_id);
        return true;
    case VXC_KIND_MEMBER_LIST:
        vxc_membership_list(caller, request_id, 0);
        return true;
    case VXC_KIND_NAMESPACE_LIST:
        answer_page(caller, request_id, m, true, append_namespace_row);
        return true;
    case VXC_KIND_USER_LIST:
        answer_page(caller, request_id, m, true, append_user_row);
        return true;
    case VXC_KIND_LIMIT_LIST:
        if ((caller->levels.namespace_wide & VXC_LEVEL_BIT(VXC_LEVEL_MONITOR)) != 0) {
            answer_page(caller, request_id, m, true, append_limit_row);
        } else {
            answer_own_limits(caller, request_id);
        }
        return true;
    case VXC_KIND_SESSION_LIST:
        answer_page(caller, request_id, m, false, append_session_row);
        return true;
    case VXC_KIND_LOCK_LIST:
        answer_page(caller, request_id, m, true, append_lock_row);
        return true;
    case VXC_KIND_LOCK_SEARCH:
        answer_page(caller, request_id, m, true, append_lock_search_row);
        return true;
    case VXC_KIND_NAMESPACE_USAGE:
        answer_page(caller, request_id, m, true, append_row_unchanged);
        return true;
    case VXC_KIND_CONNECTION_LIST:
        vxc_connection_list_answer(caller, request_id, &m->connection_list);
        return true;
    case VXC_KIND_REGISTRATION_GET:
        answer_page(caller, request_id, m, true, append_registration_row);
        return true;
    case VXC_KIND_REGISTRATION_LIST:
        answer_page(caller, request_id, m, true, append_address_row);
        return true;
    case VXC_KIND_SESSION_GET:
    case VXC_KIND_LOCK_GET:
        answer_session_or_lock_get(caller, request_id, m);
        return true;
    case VXC_KIND_SNAPSHOT_BEGIN:
    case VXC_KIND_SNAPSHOT_GET:
    case VXC_KIND_SNAPSHOT_READ:
        answer_snapshot(caller, request_id, m);
        return true;
    case VXC_KIND_SNAPSHOT_END:
        vxc_audit_read(caller, m, m->snapshot_end.id, 0);
        answer_snapshot_end(caller, request_id, m->snapshot_end.id);
        return true;
    case VXC_KIND_NODE_GET:
        answer_node_get(caller, request_id, m);
        return true;
    default:
        return false;
    }
}
