/* The session of a client: opening or resuming it after the hello, its grace period, and its loss.
 */
#include "client/core/internal.h"

#include <stdio.h>

static void session_done(struct vxc_core *core, int code, const char *text)
{
    void (*const on_done)(void *, int, const char *) = core->session.on_done;
    void *const data = core->session.data;

    core->session.on_done = NULL;
    core->callback_count++;
    if (on_done != NULL) {
        vxc_core_before_callback(core);
        on_done(data, code, text);
        vxc_core_after_callback(core);
    }
}

int vxc_core_establish_session(struct vxc_core *core, uint64_t session, struct vxc_slice secret,
                               uint64_t first_sequence, uint32_t timeout_ms, struct vxc_slice name,
                               void *data, void (*on_done)(void *data, int code, const char *text))
{
    struct core_session *s = &core->session;

    if (s->wanted) {
        return VXC_EEXISTS;
    }
    if (secret.size > sizeof s->secret) {
        return VXC_EINVAL;
    }
    vxc_buffer_clear(&s->name);
    if (vxc_buffer_append(&s->name, name.data, name.size) != 0) {
        return VXC_ENOMEM;
    }
    vxc_core_forget_locks(core);
    *s = (struct core_session){.wanted = true,
                               .id = session,
                               .secret_size = secret.size,
                               .timeout_ms = timeout_ms,
                               .next_sequence = first_sequence,
                               .name = s->name,
                               .data = data,
                               .on_done = on_done};
    TAILQ_INIT(&s->locks);
    core->lease_start_ms = 0; /* earlier responses did not renew this session */
    if (secret.size > 0) {
        memcpy(s->secret, secret.data, secret.size);
    }
    if (core->state == VXC_CORE_READY && core->provisional) {
        vxc_core_start_leaving_node(core, core->sent_ms);
    } else if (core->state == VXC_CORE_READY) {
        return vxc_core_begin_session(core, core->sent_ms);
    }
    return 0;
}

/* The index after which the server must resend events. The newest index is resent too, because some
 * of its events may have been lost; duplicates are skipped. */
static uint64_t event_replay_start_index(const struct core_session *s)
{
    return s->event_index <= s->seen_index ? s->seen_index : s->event_index - 1;
}

/* ---- the grace period ---- */

static uint32_t close_grace_ms(const struct vxc_core *core)
{
    return core->session.keeps_full_lease ? 0 : core->options.close_grace_ms;
}

/* Until the server responds, it may apply either the old or the new grace period. */
static void note_sent_grace(struct core_session *s, uint32_t grace_ms)
{
    s->sent_grace_ms = grace_ms;
    if (grace_ms != 0 && (s->grace_ms_min == 0 || grace_ms < s->grace_ms_min)) {
        s->grace_ms_min = grace_ms;
    }
}

static struct vxc_message resume_message(struct vxc_core *core)
{
    struct core_session *s = &core->session;
    struct vxc_message m = {.kind = VXC_KIND_SESSION_RESUME};

    note_sent_grace(s, close_grace_ms(core));
    m.session_resume =
        (struct vxc_msg_session_resume){.session = s->id,
                                        .secret = vxc_slice(s->secret, s->secret_size),
                                        .last_event_index = event_replay_start_index(s),
                                        .close_grace_ms = s->sent_grace_ms};
    return m;
}

/* Sends a changed grace period as a resume, which has no other effect on the same connection. */
static void send_grace_update(struct vxc_core *core)
{
    struct core_session *s = &core->session;

    if (core->state != VXC_CORE_READY || core->leaving || s->id == 0 || s->closing ||
        s->sent_grace_ms == close_grace_ms(core)) {
        return; /* unchanged, or left to the next connection */
    }
    const struct vxc_message m = resume_message(core);
    s->grace_request_id = vxc_core_next_request_id(core);
    /* Without memory, the next connection sends the change. */
    if (vxc_message_frame(&m, VXC_FRAME_REQUEST, s->grace_request_id, &core->out) != 0) {
        s->grace_request_id = 0;
    }
}

void vxc_core_set_close_grace(struct vxc_core *core, uint32_t grace_ms)
{
    core->options.close_grace_ms = grace_ms;
    send_grace_update(core);
}

void vxc_core_keep_full_lease(struct vxc_core *core)
{
    core->session.keeps_full_lease = core->session.id != 0;
    send_grace_update(core);
}

void vxc_core_on_grace_reply(struct vxc_core *core, const struct vxc_message *m)
{
    core->session.grace_request_id = 0; /* if refused, the next connection sends the change */
    if (m->kind == VXC_KIND_SESSION_REPLY) {
        core->session.grace_ms_min = core->session.sent_grace_ms;
    }
}

bool vxc_core_is_updating_grace(const struct vxc_core *core)
{
    return core->state == VXC_CORE_READY && core->session.grace_request_id != 0;
}

int vxc_core_request_session(struct vxc_core *core, uint64_t now_ms)
{
    struct core_session *s = &core->session;
    struct vxc_message m = {.kind = VXC_KIND_SESSION_OPEN};
    int rv;

    if (s->id == 0) {
        note_sent_grace(s, close_grace_ms(core));
        m.session_open = (struct vxc_msg_session_open){.timeout_ms = s->timeout_ms,
                                                       .name = vxc_buffer_slice(&s->name),
                                                       .close_grace_ms = s->sent_grace_ms};
    } else {
        m = resume_message(core);
    }
    s->grace_request_id = 0;   /* forgets an update from an earlier connection */
    core->timed_write_end = 0; /* the lease starts with this request, not an earlier one */
    core->session_request_id = vxc_core_next_request_id(core);
    rv = vxc_message_frame(&m, VXC_FRAME_REQUEST, core->session_request_id, &core->out);
    /* Pipeline only on a new connection, which cannot have another session, and only for a session
     * that this client already had. */
    if (rv == 0 && core->state == VXC_CORE_HELLO && s->id != 0 && s->on_done == NULL) {
        vxc_send_queue_pipeline_after_resume(core, now_ms);
    }
    return rv;
}

int vxc_core_begin_session(struct vxc_core *core, uint64_t now_ms)
{
    const int rv = core->session_request_id == 0 ? vxc_core_request_session(core, now_ms) : 0;

    core->state = VXC_CORE_SESSION;
    return rv;
}

/* The server rejects the requests behind a failed resume, so this attempt does not count. */
static void requeue_pipelined(struct vxc_core *core)
{
    struct pending_request *p;

    TAILQ_FOREACH(p, &core->pending, link)
    {
        if (p->state == PENDING_SENT && p->sequence != 0) {
            vxc_core_set_request_state(core, p, PENDING_WAITING);
        }
    }
    vxc_send_queue_restart(core);
}

/* ---- losing and closing ---- */

/* The close request whose earlier attempt may have ended the session, or NULL. */
static struct pending_request *find_retried_session_close(const struct vxc_core *core)
{
    struct pending_request *p;

    TAILQ_FOREACH(p, &core->pending, link)
    {
        if (p->kind == VXC_KIND_SESSION_CLOSE && p->ever_sent) {
            return p;
        }
    }
    return NULL;
}

/* Handles a session that the server has dropped. Requests sent in it may have taken effect. */
void vxc_core_lose_session(struct vxc_core *core, const char *text)
{
    const uint64_t id = core->session.id;
    struct vxc_error unknown = {0};
    struct pending_request *p, *next;

    (void)vxc_error_set(&unknown, VXC_EUNKNOWN,
                        "the session was lost before the response (%.400s); the outcome is unknown",
                        text);
    (void)snprintf(core->session.lost_reason, sizeof core->session.lost_reason, "%s", text);
    core->session.wanted = false;
    core->session.lost = true;
    core->session.id = 0;
    vxc_waiters_requeue(core, UINT64_MAX);
    for (p = TAILQ_FIRST(&core->pending); p != NULL; p = next) {
        next = TAILQ_NEXT(p, link);
        if (!vxc_core_is_session_bound(p)) {
            continue;
        }
        if (vxc_core_may_have_executed(p)) {
            vxc_core_fail_request(core, p, unknown.code, unknown.text);
        } else {
            vxc_core_fail_request(core, p, VXC_ESESSION, text);
        }
    }
    p = find_retried_session_close(core);
    if (p != NULL) {
        vxc_core_forget_locks(core);
        vxc_core_finish_request(core, p, &(struct vxc_reply){.message = ""});
        return;
    }
    vxc_core_lose_locks(core, text);
    vxc_core_notify(core, VXC_NOTICE_SESSION_EXPIRED, id, 0, text);
}

void vxc_core_fail_session_wait(struct vxc_core *core, int code, const char *text)
{
    if (core->session.on_done != NULL) {
        core->session.wanted = false;
        core->session.id = 0;
        session_done(core, code, text);
    }
}

/* Whether the error is temporary, so that the session request is retried. */
static bool is_temporary_error(const struct vxc_core *core, int code)
{
    switch (code) {
    case VXC_EBUSY:
    case VXC_ENOQUORUM:
    case VXC_EUNKNOWN:
        return true;
    case VXC_ENOSPC: /* a resume may need log space; the lease keeps running */
    case VXC_ENOMEM:
        return core->session.id != 0;
    default:
        return false;
    }
}

[[nodiscard]] static int on_session_refused(struct vxc_core *core, const struct vxc_message *m,
                                            uint64_t now_ms, struct vxc_error *err)
{
    struct vxc_error text = {0};
    struct vxc_reply reply;

    vxc_payload_reply_from_message(m, &reply, &text);
    if (reply.code == 0) {
        return vxc_error_set(
            err, VXC_EPROTO,
            "the server responded to a session request with unexpected message kind %u", m->kind);
    }
    if (core->session.on_done == NULL) {
        requeue_pipelined(core);
    }
    if (reply.code == VXC_ENOTPRIMARY) {
        vxc_core_note_primary(core, m->kind == VXC_KIND_ERROR_REPLY
                                        ? m->error_reply.message
                                        : m->leader_redirect.leader_address.bytes);
        core->searching = true;
        return vxc_core_error_not_primary(core, err);
    }
    if (reply.code == VXC_EDENIED && vxc_core_can_retry_at_primary(core)) {
        core->searching = true;
        return vxc_core_error_not_primary(core, err);
    }
    if (reply.code == VXC_EDENIED && core->session.id != 0 && core->session.on_done == NULL) {
        /* The user may regain access before the session expires. */
        core->searching = false;
        return vxc_error_set(err, VXC_EDENIED, "%s", reply.message);
    }
    if (is_temporary_error(core, reply.code)) {
        return vxc_error_set(err, reply.code, "cannot establish the session yet: %s",
                             reply.message);
    }
    if (core->session.id != 0 && core->session.on_done == NULL) {
        vxc_core_lose_session(core, reply.message);
    } else {
        core->session.wanted = false;
        core->session.id = 0;
    }
    vxc_core_become_ready(core, now_ms);
    session_done(core, reply.code, reply.message);
    return 0;
}

int vxc_core_on_session_reply(struct vxc_core *core, const struct vxc_message *m, uint64_t now_ms,
                              struct vxc_error *err)
{
    const struct vxc_msg_session_reply *r = &m->session_reply;
    struct core_session *s = &core->session;

    core->session_request_id = 0;
    if (m->kind != VXC_KIND_SESSION_REPLY) {
        return on_session_refused(core, m, now_ms, err);
    }
    if (r->session == 0 || r->secret.size > sizeof s->secret) {
        return vxc_error_set(
            err, VXC_EPROTO,
            "invalid session response from the server: no session id, or a secret of %zu bytes",
            r->secret.size);
    }
    if (s->id == 0) {
        s->seen_index = r->index;
    }
    s->id = r->session;
    s->epoch = vxc_core_epoch(core);
    core->server.primary = true; /* only the primary grants sessions */
    s->timeout_ms = r->timeout_ms;
    s->grace_ms_min = s->sent_grace_ms;
    s->is_attached = true;
    s->closed_ms = s->denied_ms = 0;
    vxc_core_update_lease_on_response(core, core->sent_bytes, true, now_ms);
    if (r->secret.size > 0) {
        memcpy(s->secret, r->secret.data, r->secret.size);
        s->secret_size = r->secret.size;
    }
    if (r->resync) {
        /* The application rereads everything up to this index, so those events must not be
         * delivered. */
        s->event_index = r->index;
        s->event_ordinal = s->event_watch = UINT64_MAX;
        s->seen_index = r->index > s->seen_index ? r->index : s->seen_index;
        vxc_core_notify(core, VXC_NOTICE_RESYNC, 0, 0, "events were missed");
    }
    vxc_core_become_ready(core, now_ms);
    send_grace_update(core); /* the grace period may have changed meanwhile */
    session_done(core, 0, "");
    return 0;
}

/* Makes the session's requests time out at the next tick. In another session, a retry could be
 * applied twice. */
static void expire_session_bound_requests(struct vxc_core *core)
{
    struct pending_request *p;

    vxc_waiters_requeue(core, UINT64_MAX);
    TAILQ_FOREACH(p, &core->pending, link)
    {
        if (vxc_core_is_session_bound(p)) {
            vxc_core_free_acquire_state(p);
            p->deadline_ms = 0;
            vxc_core_schedule_deadline_check(core, 0);
        }
    }
}

void vxc_core_forget_session(struct vxc_core *core)
{
    struct vxc_buffer name = core->session.name;
    const bool close_failed = core->session.closing && core->session.is_attached;
    const bool is_resuming = core->state != VXC_CORE_DOWN && core->session_request_id != 0;

    expire_session_bound_requests(core);
    if (core->session.id != 0 && (close_failed || is_resuming)) {
        /* Further requests on this connection would renew the lease. */
        vxc_core_start_leaving_node(core, core->sent_ms);
    }
    vxc_core_forget_locks(core);
    core->session = (struct core_session){.name = name};
    TAILQ_INIT(&core->session.locks);
    core->session_request_id = 0;
    if (core->state == VXC_CORE_SESSION) {
        core->state = VXC_CORE_READY; /* a late response is ignored */
    }
}

uint64_t vxc_core_session(const struct vxc_core *core, struct vxc_slice *secret)
{
    if (secret != NULL) {
        *secret = vxc_slice(core->session.secret, core->session.secret_size);
    }
    return core->session.id;
}

bool vxc_core_has_lost_session(const struct vxc_core *core)
{
    return core->session.lost;
}

const char *vxc_core_lost_reason(const struct vxc_core *core)
{
    return core->session.lost_reason;
}

uint32_t vxc_core_lease_ms(const struct vxc_core *core)
{
    const struct core_session *s = &core->session;
    const bool is_handed_off = s->keeps_full_lease && core->state == VXC_CORE_DOWN;

    return (s->wanted || s->id != 0) && !is_handed_off ? s->timeout_ms : 0;
}

uint64_t vxc_core_next_sequence(const struct vxc_core *core)
{
    return core->session.next_sequence;
}
