#include "client/core/core.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "client/core/internal.h"

#include <stdio.h>

/* ---- creation and teardown ---- */

int vxc_core_create(const struct vxc_core_options *options, struct vxc_core **out)
{
    struct vxc_core *core = vxc_calloc(1, sizeof *core);
    const struct vxc_slice name = vxc_slice_of_string(options->client_name);

    if (core == NULL) {
        return VXC_ENOMEM;
    }
    core->options = *options;
    core->random = options->random_seed | 1;
    core->next_due_ms = UINT64_MAX;
    vxc_window_init(&core->window);
    TAILQ_INIT(&core->pending);
    TAILQ_INIT(&core->waiters.list);
    TAILQ_INIT(&core->loans);
    TAILQ_INIT(&core->held);
    TAILQ_INIT(&core->session.locks);
    if (vxc_buffer_append(&core->namespace_name, options->namespace_name.data,
                          options->namespace_name.size) != 0 ||
        vxc_buffer_append(&core->client_name, name.data, name.size) != 0) {
        vxc_core_free(core);
        return VXC_ENOMEM;
    }
    *out = core;
    return 0;
}

void vxc_core_free(struct vxc_core *core)
{
    struct pending_request *p;

    if (core == NULL) {
        return;
    }
    vxc_core_run_deferred_callbacks(core);
    vxc_waiters_requeue(core, UINT64_MAX);
    while ((p = TAILQ_FIRST(&core->pending)) != NULL) {
        vxc_core_fail_request(core, p, VXC_ECANCELED,
                              p->read || !vxc_core_may_have_executed(p)
                                  ? "the client was closed"
                                  : "the client was closed; the write may still take effect");
    }
    vxc_core_output_clear(core);
    vxc_core_forget_locks(core);
    vxc_buffer_free(&core->namespace_name);
    vxc_buffer_free(&core->client_name);
    vxc_buffer_free(&core->token);
    vxc_buffer_free(&core->session.name);
    vxc_buffer_free(&core->in);
    vxc_buffer_free(&core->fragments);
    vxc_buffer_free(&core->out);
    vxc_free(core);
}

/* Xorshift, for retry jitter. Not cryptographically secure. */
uint32_t vxc_core_random(struct vxc_core *core)
{
    core->random ^= core->random << 13;
    core->random ^= core->random >> 17;
    core->random ^= core->random << 5;
    return core->random;
}

uint32_t vxc_core_next_request_id(struct vxc_core *core)
{
    core->next_request_id++;
    if (core->next_request_id == 0) { /* 0 marks events */
        core->next_request_id = 1;
    }
    return core->next_request_id;
}

void vxc_core_notify(struct vxc_core *core, int type, uint64_t id, int64_t number, const char *text)
{
    const struct vxc_notice notice = {.type = type, .id = id, .number = number, .text = text};
    vxc_core_deliver_notice(core, &notice);
}

void vxc_core_deliver_notice(struct vxc_core *core, const struct vxc_notice *notice)
{
    if (vxc_core_defer_notice_callback(core, notice)) {
        return;
    }
    core->callback_count++;
    if (core->options.on_notice != NULL) {
        vxc_core_before_callback(core);
        core->options.on_notice(core->options.data, notice);
        vxc_core_after_callback(core);
    }
}

void vxc_core_before_callback(struct vxc_core *core)
{
    if (core->options.before_callback != NULL) {
        core->options.before_callback(core->options.data);
    }
}

void vxc_core_after_callback(struct vxc_core *core)
{
    if (core->options.after_callback != NULL) {
        core->options.after_callback(core->options.data);
    }
}

/* ---- requests ---- */

static void undo_request_state_accounting(struct vxc_core *core, struct pending_request *p)
{
    if (p->state == PENDING_SENT) {
        core->sent_count--;
        vxc_window_remove_sent(&core->window, p);
    } else if (p->state == PENDING_QUEUED) {
        vxc_waiters_leave(core, p);
    }
}

void vxc_core_set_request_state(struct vxc_core *core, struct pending_request *p,
                                enum pending_state state)
{
    undo_request_state_accounting(core, p);
    p->state = state;
    core->sent_count += state == PENDING_SENT;
    if (state == PENDING_QUEUED) {
        vxc_waiters_enter(core, p);
    }
}

/* Unlinks the request before its callback, which may submit another one. */
void vxc_core_finish_request(struct vxc_core *core, struct pending_request *p,
                             const struct vxc_reply *reply)
{
    struct vxc_reply final = *reply;

    undo_request_state_accounting(core, p);
    vxc_waiters_forget(core, p);
    vxc_send_queue_unlink(core, p);
    core->pending_count--;
    final.sequence = p->sequence;
    vxc_core_output_copy_borrowed(core, p);
    vxc_core_update_locks_on_reply(core, p, &final);
    if (p->kind == VXC_KIND_SESSION_CLOSE && final.code == 0) {
        core->session.is_attached = false;
    }
    if (vxc_core_defer_reply_callback(core, p, &final)) {
        return;
    }
    core->callback_count++;
    vxc_core_before_callback(core);
    p->on_reply(p->data, &final);
    vxc_core_after_callback(core);
    vxc_free(p);
}

void vxc_core_fail_request(struct vxc_core *core, struct pending_request *p, int code,
                           const char *text)
{
    const struct vxc_reply reply = {.code = code, .message = text};
    vxc_core_finish_request(core, p, &reply);
}

void vxc_core_fail_attempt(struct vxc_core *core, struct pending_request *p, int code,
                           const char *reason)
{
    struct vxc_error unknown = {0};

    vxc_core_set_request_state(core, p, PENDING_WAITING); /* this attempt has had no effect */
    if (code == VXC_EDENIED) {
        core->denied_kind = p->kind;
    }
    if (p->read || !p->ever_sent || VXC_PLANTED(lease_refused_retry_fails)) {
        vxc_core_fail_request(core, p, code, reason);
        return;
    }
    (void)vxc_error_set(&unknown, VXC_EUNKNOWN,
                        "the response was lost and the retry %s (%.400s); the outcome is unknown",
                        code == VXC_EDENIED ? "was denied" : "failed", reason);
    vxc_core_fail_request(core, p, unknown.code, unknown.text);
}

void vxc_core_become_ready(struct vxc_core *core, uint64_t now_ms)
{
    core->state = VXC_CORE_READY;
    core->return_ms = now_ms + VXC_CLIENT_RETURN_MS;
    core->disconnect_reason[0] = '\0';
    core->searching = core->searching && !core->server.primary;
    if (core->server.node_id != core->silent_node) {
        core->silent_count = 0;
    }
    vxc_send_queue_flush(core, now_ms);
    vxc_core_request_members(core, now_ms);
    vxc_core_notify(core, VXC_NOTICE_CONNECTED, core->session.id, 0, "");
}

void vxc_core_schedule_deadline_check(struct vxc_core *core, uint64_t due_ms)
{
    if (due_ms < core->next_due_ms) {
        core->next_due_ms = due_ms;
    }
}

/* Appends a fully initialized request to the list. */
static void add_pending(struct vxc_core *core, struct pending_request *p, uint64_t now_ms)
{
    vxc_core_note_release(core, p);
    p->order = core->next_order++;
    core->pending_count++;
    vxc_core_schedule_deadline_check(core, p->deadline_ms);
    vxc_send_queue_append(core, p, now_ms);
}

static struct pending_request *new_pending(uint16_t kind, struct vxc_slice payload)
{
    struct pending_request *p = vxc_malloc(sizeof *p + payload.size);

    if (p == NULL) {
        return NULL;
    }
    *p = (struct pending_request){
        .kind = kind, .state = PENDING_WAITING, .payload_size = payload.size};
    if (payload.size > 0) {
        memcpy(p->payload, payload.data, payload.size);
    }
    return p;
}

static void ignore_reply(void *data, const struct vxc_reply *reply)
{
    (void)data;
    (void)reply;
}

struct pending_request *vxc_core_new_internal_request(const struct vxc_request *request)
{
    struct vxc_buffer payload = {0};
    struct pending_request *p =
        vxc_payload_write(request, &payload, NULL) == 0
            ? new_pending((uint16_t)request->operation, vxc_buffer_slice(&payload))
            : NULL;

    vxc_buffer_free(&payload);
    return p;
}

void vxc_core_queue_internal_request(struct vxc_core *core, struct pending_request *p)
{
    p->internal = true;
    p->sequence = core->session.next_sequence++;
    p->deadline_ms = UINT64_MAX;
    p->on_reply = ignore_reply;
    add_pending(core, p, core->sent_ms); /* a stale send time only causes an earlier ping */
}

/* Whether stale reads may return to the first endpoint, which they left because its node exceeded
 * the staleness limit or changed its epoch. */
static bool may_return_to_first_endpoint(const struct vxc_core *core, uint64_t now_ms)
{
    return (core->max_staleness_ms != 0 || core->stale_read_was_rejected) &&
           core->options.router != NULL && now_ms >= core->return_ms &&
           vxc_router_is_stale_read_fallback(core->options.router, core->server.primary) &&
           !vxc_core_needs_primary(core);
}

/* Leaves the node if this new request is better sent to another one. */
static void switch_node_if_request_needs_it(struct vxc_core *core, const struct pending_request *p,
                                            uint64_t now_ms)
{
    if (!p->any_node) {
        core->return_ms = now_ms + VXC_CLIENT_RETURN_MS;
    }
    if (!vxc_core_may_write(core)) {
        return;
    }
    if (core->provisional && !p->any_node) {
        vxc_core_start_leaving_node(core, now_ms);
    } else if (p->stale && may_return_to_first_endpoint(core, now_ms)) {
        vxc_router_return_to_first_endpoint(core->options.router);
        vxc_core_start_leaving_node(core, now_ms);
        vxc_core_schedule_deadline_check(core, now_ms);
    }
}

int vxc_core_submit(struct vxc_core *core, const struct vxc_request *request, uint64_t now_ms,
                    uint64_t deadline_ms, void *data, vxc_reply_cb on_reply, struct vxc_error *err)
{
    const bool read = vxc_operation_is_read(request->operation);
    const bool sequenced = !read && !vxc_operation_is_membership_change(request->operation) &&
                           core->session.id != 0 && !core->session.lost;
    const bool stale = read && (request->flags & VXC_REQUEST_STALE) != 0;
    struct vxc_buffer payload = {0};
    struct pending_request *p = NULL;
    struct vxc_slice lent;
    size_t lent_at = 0;
    int rv;

    if (vxc_core_pending(core) - core->waiters.count >= VXC_CLIENT_PENDING_MAX) {
        return vxc_error_set(err, VXC_EBUSY, "too many requests in flight; the limit is %u",
                             VXC_CLIENT_PENDING_MAX);
    }
    if (!read && core->session.lost) {
        return vxc_error_set(err, VXC_ESESSION, "the session was lost; open a new session (%s)",
                             core->session.lost_reason);
    }
    rv = vxc_payload_write_zero_copy(request, &payload, &lent, &lent_at, err);
    if (rv == 0) {
        p = new_pending((uint16_t)request->operation, vxc_buffer_slice(&payload));
        if (p == NULL) {
            rv = vxc_error_set(err, VXC_ENOMEM, "%s", vxc_strerror(VXC_ENOMEM));
        }
    }
    vxc_buffer_free(&payload);
    if (rv != 0) {
        return rv;
    }
    p->read = read;
    p->accesses_data = p->kind == VXC_KIND_TRANSACTION || p->kind == VXC_KIND_FENCED_WRITE ||
                       vxc_op_is_on_collection_or_counter(vxc_message_op(p->kind));
    p->any_node = stale || request->operation == VXC_CALL_STATUS ||
                  request->operation == VXC_CALL_SITE_FAILOVER;
    p->stale = stale;
    p->sequence = sequenced ? core->session.next_sequence : 0;
    if (vxc_core_allocate_acquire_state(p, request) != 0) {
        vxc_free(p);
        return vxc_error_set(err, VXC_ENOMEM, "%s", vxc_strerror(VXC_ENOMEM));
    }
    core->session.next_sequence += sequenced;
    p->deadline_ms = deadline_ms;
    p->data = data;
    p->on_reply = on_reply;
    p->timeout_ms = (uint32_t)vxc_min_u64(vxc_max_u64(deadline_ms, now_ms) - now_ms, UINT32_MAX);
    p->lent = lent;
    p->lent_at = lent_at;
    switch_node_if_request_needs_it(core, p, now_ms);
    add_pending(core, p, now_ms);
    return 0;
}

int vxc_core_close_session(struct vxc_core *core, uint64_t now_ms, uint64_t deadline_ms, void *data,
                           vxc_reply_cb on_reply)
{
    struct pending_request *p = new_pending(VXC_KIND_SESSION_CLOSE, vxc_slice(NULL, 0));

    if (p == NULL) {
        return VXC_ENOMEM;
    }
    /* Not sequenced, because the response cache is deleted with the session. */
    p->deadline_ms = deadline_ms;
    p->data = data;
    p->on_reply = on_reply;
    core->session.closing = true;
    add_pending(core, p, now_ms);
    return 0;
}

size_t vxc_core_pending(const struct vxc_core *core)
{
    return core->pending_count + core->held_replies;
}

/* ---- the connection ---- */

void vxc_core_on_connected(struct vxc_core *core, uint64_t now_ms)
{
    vxc_check(core->state == VXC_CORE_DOWN);
    core->in.size = core->fragments.size = 0;
    vxc_core_output_clear(core);
    core->awaits_pong = core->leaving = core->changing_credentials = core->denied =
        core->waives_grace = false;
    core->hangup_ms = 0;
    core->members_due_ms = UINT64_MAX;
    core->sent_ms = now_ms;
    core->primary_address[0] = '\0';
    core->session_request_id = core->members_request_id = 0;
    /* A hello creates its namespace and discloses the token, and a learned address may lead to a
     * different cluster. Such an address gets a hello with neither first. */
    core->checks_cluster_id = core->options.router != NULL &&
                              vxc_router_endpoint_is_learned(core->options.router) &&
                              (core->namespace_name.size > 0 || core->token.size > 0);
    vxc_core_send_hello(core);
}

/* While the session may still be alive, one connection attempt must not use up much of its
 * lease. */
static void limit_attempt_timeout(struct vxc_core *core)
{
    const struct core_session *s = &core->session;

    if (core->options.router != NULL) {
        core->options.router->attempt_ms_max =
            s->id != 0 && !s->doubtful
                ? vxc_max_u64(s->timeout_ms / VXC_CLIENT_PINGS_PER_LEASE, VXC_CLIENT_ATTEMPT_MS_MIN)
                : 0;
    }
}

void vxc_core_on_disconnected(struct vxc_core *core, const char *reason)
{
    const uint64_t sent_end = core->sent_bytes;
    struct pending_request *p, *next;
    char text[VXC_ERROR_TEXT_MAX];
    const bool was_ready = core->state == VXC_CORE_READY;

    (void)snprintf(core->disconnect_reason, sizeof core->disconnect_reason, "%s", reason);
    core->session.is_attached = false;
    limit_attempt_timeout(core);
    if (core->state == VXC_CORE_DOWN) {
        return;
    }
    core->state = VXC_CORE_DOWN;
    vxc_core_output_clear(core); /* borrowed bytes need no copy now */
    vxc_waiters_requeue(core, UINT64_MAX);
    (void)snprintf(text, sizeof text,
                   "the connection was lost before the response (%s); the outcome is unknown",
                   reason);
    for (p = TAILQ_FIRST(&core->pending); p != NULL; p = next) {
        next = TAILQ_NEXT(p, link);
        if (p->state == PENDING_WAITING) {
            continue;
        }
        /* A frame that was not sent completely cannot have been executed. */
        p->ever_sent = p->ever_sent || p->end_offset <= sent_end;
        if (p->read || vxc_core_is_idempotent(p) || !p->ever_sent) {
            vxc_core_set_request_state(core, p, PENDING_WAITING);
        } else {
            vxc_core_fail_request(core, p, VXC_EUNKNOWN, text);
        }
    }
    vxc_send_queue_restart(core);
    if (was_ready || !core->searching) { /* do not report each step of a search */
        vxc_core_notify(core, VXC_NOTICE_DISCONNECTED, 0, 0, reason);
    }
}

void vxc_core_set_has_other_servers(struct vxc_core *core, bool has_other_servers)
{
    core->has_other_servers = has_other_servers;
}

void vxc_core_set_max_staleness(struct vxc_core *core, uint32_t staleness_ms)
{
    core->max_staleness_ms = staleness_ms;
}

void vxc_core_set_hello_timeout_ms(struct vxc_core *core, uint64_t timeout_ms)
{
    core->hello_timeout_ms = timeout_ms;
}

bool vxc_core_needs_primary(const struct vxc_core *core)
{
    const struct pending_request *p;

    TAILQ_FOREACH(p, &core->pending, link)
    {
        if (!p->any_node) {
            return true;
        }
    }
    return core->session.wanted;
}

/* Only a write without a sequence number cannot be retried. */
bool vxc_core_may_disconnect_safely(const struct vxc_core *core)
{
    const struct pending_request *p;

    TAILQ_FOREACH(p, &core->pending, link)
    {
        if (p->state == PENDING_SENT && !p->read && !vxc_core_is_session_bound(p) &&
            p->end_offset <= core->sent_bytes) {
            return false;
        }
    }
    return true;
}

void vxc_core_start_leaving_node(struct vxc_core *core, uint64_t now_ms)
{
    core->searching = true;
    core->server.primary = false;
    if (!core->leaving) {
        core->leaving = true;
        core->leave_ms = now_ms + VXC_CLIENT_LEAVE_MS;
    }
}

bool vxc_core_primary_is_unreachable(const struct vxc_core *core, struct vxc_error *err)
{
    char text[VXC_ERROR_TEXT_MAX] = "";

    if (core->options.router != NULL && core->searching) {
        vxc_redirect_describe(&core->options.router->redirect, text, sizeof text);
    }
    if (text[0] != '\0') {
        (void)vxc_error_set(err, VXC_ENOTPRIMARY, "%s", text);
    }
    return text[0] != '\0';
}

bool vxc_core_found_unsupported_server(const struct vxc_core *core)
{
    return core->unsupported_server.code != 0;
}

bool vxc_core_explain_no_usable_primary(const struct vxc_core *core, struct vxc_error *err)
{
    if (vxc_core_found_unsupported_server(core)) {
        *err = core->unsupported_server;
        return true;
    }
    return vxc_core_primary_is_unreachable(core, err) ||
           (core->options.router != NULL &&
            vxc_router_last_node_has_old_epoch(core->options.router, err));
}

int vxc_core_error_not_primary(const struct vxc_core *core, struct vxc_error *err)
{
    if (core->options.router != NULL && core->options.router->returning) {
        return vxc_error_set(err, VXC_ENOTPRIMARY,
                             "returning to the first endpoint for stale reads");
    }
    if (core->changing_credentials) {
        return vxc_error_set(err, VXC_ENOTPRIMARY, "reconnecting with the changed credentials");
    }
    return vxc_error_set(err, VXC_ENOTPRIMARY, "node %llu is not the primary%s%s",
                         (unsigned long long)core->server.node_id,
                         core->primary_address[0] == '\0' ? "" : "; the primary is at ",
                         core->primary_address);
}

int vxc_core_input(struct vxc_core *core, struct vxc_slice bytes, uint64_t now_ms,
                   struct vxc_error *err)
{
    size_t at = 0;
    int rv = vxc_buffer_append(&core->in, bytes.data, bytes.size);

    vxc_core_notify_if_lease_in_doubt(core, now_ms); /* before a response can renew the lease */
    core->received_ms = now_ms;
    while (rv == 0 && core->state != VXC_CORE_DOWN) {
        struct vxc_frame frame;
        uint32_t need;
        rv = vxc_frame_decode(vxc_slice(core->in.data + at, core->in.size - at), VXC_FRAME_SIZE_MAX,
                              &frame, &need);
        if (rv == VXC_EBUSY) {
            rv = 0;
            break;
        }
        if (rv != 0) {
            (void)vxc_error_set(err, rv, "the server sent an invalid frame: %s", vxc_strerror(rv));
            break;
        }
        at += frame.size;
        rv = frame.kind == VXC_KIND_FRAGMENT ? vxc_core_on_fragment(core, &frame, now_ms, err)
                                             : vxc_core_handle_frame(core, &frame, now_ms, err);
    }
    if (at > 0 && at < core->in.size) {
        memmove(core->in.data, core->in.data + at, core->in.size - at);
    }
    core->in.size -= at;
    return rv;
}

/* ---- inspection ---- */

const char *vxc_core_disconnect_reason(const struct vxc_core *core)
{
    return core->disconnect_reason;
}

enum vxc_core_state vxc_core_state(const struct vxc_core *core)
{
    return core->state;
}

uint64_t vxc_core_callback_count(const struct vxc_core *core)
{
    return core->callback_count;
}

uint64_t vxc_core_last_contact_ms(const struct vxc_core *core)
{
    return core->session.id != 0 ? core->lease_start_ms : core->received_ms;
}

bool vxc_core_is_leaving_node(const struct vxc_core *core)
{
    return core->state == VXC_CORE_READY && core->leaving;
}

bool vxc_core_is_searching_for_primary(const struct vxc_core *core)
{
    return core->searching;
}

const struct vxc_server *vxc_core_server(const struct vxc_core *core)
{
    return &core->server;
}

const char *vxc_core_primary_address(const struct vxc_core *core)
{
    return core->primary_address;
}
