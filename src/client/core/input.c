/* Handles the frames that a client receives: replies, events and pongs. */
#include "client/core/internal.h"

#include "base/planted.h"

#include <stdio.h>

void vxc_core_note_primary(struct vxc_core *core, struct vxc_slice text)
{
    static const char lead[] = " at ";
    const size_t lead_size = sizeof lead - 1;
    struct vxc_endpoint endpoint;
    size_t at = text.size;

    while (at > 0 && text.data[at - 1] != ' ') {
        at--;
    }
    core->primary_address[0] = '\0';
    if (at == text.size || text.size - at >= sizeof core->primary_address) {
        return;
    }
    if (at > 0 && (at < lead_size || memcmp(text.data + at - lead_size, lead, lead_size) != 0)) {
        return;
    }
    if (vxc_endpoint_parse((const char *)text.data + at, text.size - at, &endpoint) == 0) {
        (void)snprintf(core->primary_address, sizeof core->primary_address, "%.*s",
                       (int)(text.size - at), (const char *)text.data + at);
    }
}

/* ---- replies ---- */

static struct pending_request *find_request(struct vxc_core *core, uint32_t request_id)
{
    struct pending_request *p;
    TAILQ_FOREACH(p, &core->pending, link) /* replies arrive in order, so the scan is short */
    {
        if (p->state != PENDING_WAITING && p->request_id == request_id) {
            return p;
        }
    }
    return NULL;
}

/* Retries a refused request, which had no effect, at the primary. */
static void retry_at_primary(struct vxc_core *core, struct pending_request *p,
                             struct vxc_slice named, uint64_t now_ms)
{
    vxc_send_queue_retry(core, p, now_ms);
    core->stale_read_was_rejected = core->stale_read_was_rejected || p->stale;
    p->too_stale = p->stale && core->max_staleness_ms != 0;
    vxc_core_note_primary(core, named);
    vxc_core_start_leaving_node(core, now_ms);
}

static struct vxc_slice primary_address_text_of(const struct vxc_message *m)
{
    return m->kind == VXC_KIND_LEADER_REDIRECT ? m->leader_redirect.leader_address.bytes
                                               : m->error_reply.message;
}

/* Whether the server lost track of the write when it was deposed. The new primary knows whether its
 * sequence number was applied. */
static bool can_retry_unknown_outcome(const struct vxc_core *core, const struct pending_request *p,
                                      const struct vxc_reply *reply)
{
    return reply->code == VXC_EUNKNOWN && vxc_core_is_idempotent(p) && core->session.id != 0;
}

/* VXC_EBUSY usually means "retry", but is a final result of a membership change, and of destroying
 * a lock that is in use. A session caches the latter, so it is final once the oldest request gets
 * it on a retry. */
static bool is_retryable_busy(const struct vxc_core *core, const struct pending_request *p,
                              int code)
{
    return code == VXC_EBUSY && !vxc_operation_is_membership_change(p->kind) &&
           !(p->kind == VXC_KIND_LOCK_DESTROY && p->sequence != 0 && p->backoffs > 0 &&
             p == TAILQ_FIRST(&core->pending));
}

/* Whether this stale read has overtaken a write. A deposed primary does not answer the writes whose
 * outcome it cannot know, but it still answers the stale reads behind them. */
static bool has_overtaken_write(const struct vxc_core *core, const struct pending_request *read)
{
    if (!read->stale || VXC_PLANTED(stale_read_passes_write)) {
        return false;
    }
    for (const struct pending_request *p = TAILQ_FIRST(&core->pending); p != read;
         p = TAILQ_NEXT(p, link)) {
        if (p->sequence != 0 && p->state == PENDING_SENT && !p->was_queued) {
            return true;
        }
    }
    return false;
}

/* Whether the server has rejected an internal cancel of an acquire. No caller would repeat it, so
 * the core does, without a sequence number: one would block all later requests, and a cancel is
 * idempotent anyway. */
static bool is_rejected_cancel(const struct pending_request *p, int code)
{
    return p->internal &&
           (vxc_is_resource_error(code) || (code == VXC_ECONFLICT && p->sequence != 0));
}

/* True for the results that all attempts of a write share, because the state machine or the
 * validation of the request produces them. Any other error may concern only the last attempt. */
static bool is_definitive_result_code(int code)
{
    switch (code) {
    case 0:
    case VXC_EINVAL:
    case VXC_ENOTFOUND:
    case VXC_EEXISTS:
    case VXC_ECONFLICT:
    case VXC_ETIMEOUT:
    case VXC_ECANCELED:
    case VXC_ETOOBIG:
    case VXC_EPROTO:
    case VXC_ELIMIT:
    case VXC_ENOTHELD:
        return true;
    default:
        return false;
    }
}

/* Completes a request, but retries an acquire that is granted while the lease may have expired,
 * because another session may hold the lock by now. The response to the retry renews the lease or
 * reports the expiry. */
static void complete_request(struct vxc_core *core, struct pending_request *p,
                             const struct vxc_reply *reply, uint64_t now_ms)
{
    if (p->lock != NULL && reply->code == 0 && reply->found &&
        vxc_core_is_lease_in_doubt(core, now_ms)) {
        p->ever_sent = true;
        vxc_send_queue_retry(core, p, now_ms);
        return;
    }
    vxc_core_set_request_state(core, p, PENDING_WAITING); /* no attempt is in flight */
    vxc_core_finish_request(core, p, reply);
}

/* Whether the acquire now waits in the lock's queue, so that its outcome will be an event. */
static bool is_acquire_queued_at_server(const struct pending_request *p,
                                        const struct vxc_frame *frame, const struct vxc_message *m)
{
    return p->kind == VXC_KIND_LOCK_ACQUIRE && m->kind == VXC_KIND_LOCK_REPLY &&
           !m->lock_reply.acquired &&
           (m->lock_reply.queue_position > 0 || (frame->flags & VXC_FRAME_MORE) != 0);
}

/* A reply proves that all earlier events have arrived. A write shares its index with the other
 * commands of its entry, whose events may follow the reply. A read is answered between entries. */
static void advance_seen_index(struct core_session *s, const struct pending_request *p,
                               uint64_t index)
{
    uint64_t seen_index = p->sequence != 0 && index > 0 ? index - 1 : index;

    if (seen_index > s->seen_index) {
        s->seen_index = seen_index;
    }
}

static void on_reply(struct vxc_core *core, const struct vxc_frame *frame,
                     const struct vxc_message *m, uint64_t now_ms)
{
    struct pending_request *p = find_request(core, frame->request_id);
    struct vxc_error text = {0};
    struct vxc_reply reply;

    if (p == NULL) {
        vxc_window_on_late_response(&core->window);
        return; /* the request has timed out */
    }
    vxc_payload_reply_from_message(m, &reply, &text);
    if (reply.code == VXC_ESEQUENCE && p->was_queued) {
        /* The server has forgotten this acquire, so it neither waits nor holds the lock. */
        reply.code = p->can_time_out ? VXC_ETIMEOUT : VXC_ECANCELED;
        reply.message = "the lock request was canceled";
    }
    if (reply.code == VXC_ETIMEOUT && p->kind == VXC_KIND_LOCK_ACQUIRE) {
        /* A retry after the wait expired gets the same result as the timeout event. */
        reply = (struct vxc_reply){.message = "timed out waiting for the lock"};
    }
    vxc_core_update_lease_on_response(core, p->end_offset,
                                      reply.code == 0 && !p->any_node &&
                                          !vxc_message_has_trait(p->kind, VXC_TRAIT_LOCAL) &&
                                          !core->leaving,
                                      now_ms);
    if (reply.code == 0) {
        vxc_window_on_response(&core->window, p, frame->size, now_ms);
        if (core->silent_count > 0) {
            vxc_core_reset_silence_backoff_if_fast(core, p, now_ms);
        }
        advance_seen_index(&core->session, p, reply.index);
        /* this node serves stale reads */
        core->searching = core->searching && (core->leaving || !p->stale);
    }
    if (is_retryable_busy(core, p, reply.code)) {
        if (!core->send.is_stopped) { /* the first refusal has the cause */
            (void)snprintf(core->busy_text, sizeof core->busy_text, "%s", reply.message);
        }
        vxc_send_queue_retry(core, p, now_ms);
    } else if (p->read && reply.code != VXC_ENOTPRIMARY &&
               (core->send.discards_reads || has_overtaken_write(core, p))) {
        vxc_send_queue_retry(core, p, now_ms);
    } else if (is_rejected_cancel(p, reply.code)) {
        p->sequence = 0;
        vxc_send_queue_retry(core, p, now_ms);
    } else if (can_retry_unknown_outcome(core, p, &reply)) {
        p->ever_sent = true;
        vxc_send_queue_retry(core, p, now_ms);
    } else if (reply.code == VXC_EDENIED && !p->any_node && vxc_core_can_retry_at_primary(core)) {
        vxc_send_queue_retry(core, p, now_ms);
        vxc_core_start_leaving_node(core, now_ms);
    } else if (reply.code == VXC_ENOTPRIMARY && p->kind != VXC_KIND_SITE_FAILOVER) {
        retry_at_primary(core, p, primary_address_text_of(m), now_ms);
    } else if (reply.code == VXC_ESESSION && p->kind == VXC_KIND_SESSION_CLOSE) {
        complete_request(core, p, &(struct vxc_reply){.message = ""}, now_ms);
    } else if (reply.code == VXC_ESESSION && p->sequence != 0 && core->session.id != 0) {
        if (!p->ever_sent) { /* otherwise an earlier attempt may have been applied */
            vxc_core_fail_attempt(core, p, reply.code, reply.message);
        }
        vxc_core_lose_session(core, reply.message);
    } else if (is_acquire_queued_at_server(p, frame, m)) {
        vxc_core_set_request_state(core, p, PENDING_QUEUED);
        vxc_core_notify(core, VXC_NOTICE_LOCK_QUEUED, p->sequence, reply.number, "");
    } else if (reply.code == VXC_EDENIED ||
               (p->ever_sent && !is_definitive_result_code(reply.code))) {
        vxc_core_fail_attempt(core, p, reply.code, reply.message);
    } else {
        complete_request(core, p, &reply, now_ms);
    }
}

/* ---- events ---- */

static void on_lock_outcome(struct vxc_core *core, const struct vxc_msg_event_lock *e,
                            uint64_t now_ms)
{
    struct vxc_reply reply = {.message = "", .index = e->index};
    struct pending_request *p = vxc_core_find_acquire(core, e->acquire_sequence);

    if (p == NULL) {
        return; /* a duplicate, or the request has timed out */
    }
    switch (e->type) {
    case 40: /* granted */
        reply.found = true;
        reply.token = e->token;
        break;
    case 41: /* timed out */
        reply.message = "timed out waiting for the lock";
        break;
    default:
        reply.code = VXC_ECANCELED;
        reply.message = "the lock request was canceled";
        break;
    }
    complete_request(core, p, &reply, now_ms);
}

/* The position of a watch event in a session's delivery order: by index, then ordinal, then
 * watch. */
struct event_position {
    uint64_t index, ordinal, watch;
};

static struct event_position event_position_of(const struct vxc_message *m)
{
    switch (m->kind) {
    case VXC_KIND_EVENT_MEMBERS:
        return (struct event_position){m->event_members.index, m->event_members.ordinal,
                                       m->event_members.watch};
    case VXC_KIND_EVENT_REGISTRATIONS:
        return (struct event_position){m->event_registrations.index, m->event_registrations.ordinal,
                                       m->event_registrations.watch};
    default:
        return (struct event_position){m->event_data.index, m->event_data.ordinal,
                                       m->event_data.watch};
    }
}

/* Whether a resumed session repeats an event that was delivered already. Counting the events per
 * index would fail, because those of a removed watch are not repeated. */
static bool is_duplicate_event(struct core_session *s, struct event_position position)
{
    bool later = position.index != s->event_index       ? position.index > s->event_index
                 : position.ordinal != s->event_ordinal ? position.ordinal > s->event_ordinal
                                                        : position.watch > s->event_watch;

    if (later) {
        s->event_index = position.index;
        s->event_ordinal = position.ordinal;
        s->event_watch = position.watch;
    }
    return !VXC_PLANTED(event_told_twice) && !later;
}

static void on_members(struct vxc_core *core, const struct vxc_message *m)
{
    struct vxc_slice addresses[VXC_CLIENT_LEARNED_MAX], sites[VXC_CLIENT_LEARNED_MAX];
    struct vxc_slice id, record, own_site = {0};
    struct vxc_list rows = m->page_reply.rows;
    bool remote[VXC_CLIENT_LEARNED_MAX];
    size_t count = 0;

    if (m->kind != VXC_KIND_PAGE_REPLY || core->options.on_members == NULL) {
        return; /* after an error, the next periodic request suffices */
    }
    while (count < VXC_CLIENT_LEARNED_MAX && vxc_list_next_pair(&rows, &id, &record)) {
        struct vxc_message member;
        if (vxc_message_decode(VXC_KIND_MEMBER_INFO, record, &member) == 0) {
            const struct vxc_msg_member_info *info = &member.member_info;

            own_site = info->id == core->server.node_id ? info->site : own_site;
            sites[count] = info->site;
            addresses[count++] = info->address;
        }
    }
    core->options.on_members(core->options.data, addresses, count);
    for (size_t i = 0; i < count; i++) {
        remote[i] = !vxc_slice_equal(sites[i], own_site);
    }
    if (core->options.router != NULL && count > 0) {
        vxc_router_learn_sites(core->options.router, addresses, remote, count,
                               core->server.primary);
    }
}

static int on_event(struct vxc_core *core, const struct vxc_message *m, uint64_t now_ms)
{
    struct vxc_notice notice;

    if (m->kind == VXC_KIND_PAGE_REPLY && core->state != VXC_CORE_HELLO) {
        on_members(core, m);
        return 0;
    }
    if (m->kind == VXC_KIND_EVENT_CLOSING) {
        core->waives_grace = true;
        return 0;
    }
    if (m->kind == VXC_KIND_EVENT_LOCK) {
        on_lock_outcome(core, &m->event_lock, now_ms);
        return 0;
    }
    if (vxc_payload_read_notice(m, &notice) != 0) {
        return 0; /* an event of a later version */
    }
    if (notice.watched != 0 && is_duplicate_event(&core->session, event_position_of(m))) {
        return 0;
    }
    if (notice.type == VXC_NOTICE_SESSION_EXPIRED && notice.id == core->session.id) {
        vxc_core_lose_session(core, "the session has expired");
        return 0;
    }
    if (notice.type == VXC_NOTICE_SESSION_CLOSED && notice.id == core->session.id &&
        !core->session.closing) {
        vxc_core_lose_session(core, "the session was closed by another connection");
        return 0;
    }
    vxc_core_deliver_notice(core, &notice);
    return 0;
}

/* ---- dispatch ---- */

int vxc_core_handle_frame(struct vxc_core *core, const struct vxc_frame *frame, uint64_t now_ms,
                          struct vxc_error *err)
{
    struct vxc_message m;
    int rv;

    if ((frame->flags & VXC_FRAME_PONG) != 0 || frame->kind == VXC_KIND_PONG) {
        vxc_core_on_pong(core, now_ms);
        return 0;
    }
    rv = vxc_message_decode(frame->kind, frame->payload, &m);
    if (rv == VXC_EKIND && (frame->flags & VXC_FRAME_EVENT) != 0) {
        return 0; /* an event of a later version */
    }
    if (rv != 0) {
        return vxc_error_set(err, rv, "the server sent a malformed message of kind %u",
                             frame->kind);
    }
    if (m.kind == VXC_KIND_EVENT_RENEWAL) {
        return vxc_core_on_renewal(core, &m.event_renewal, now_ms, err);
    }
    if ((frame->flags & VXC_FRAME_EVENT) != 0) {
        return m.kind == VXC_KIND_HELLO_REPLY ? vxc_core_on_hello_event(core, &m, now_ms, err)
                                              : on_event(core, &m, now_ms);
    }
    core->denied |= m.kind == VXC_KIND_ERROR_REPLY && m.error_reply.code == VXC_EDENIED;
    if (frame->request_id == core->hello_request_id && core->state == VXC_CORE_HELLO) {
        return vxc_core_on_hello_reply(core, &m, now_ms, err);
    }
    if (frame->request_id == core->session_request_id && core->state == VXC_CORE_SESSION) {
        return vxc_core_on_session_reply(core, &m, now_ms, err);
    }
    if (frame->request_id == core->members_request_id && core->members_request_id != 0) {
        vxc_core_update_lease_on_response(core, core->members_end, false, now_ms);
        core->members_request_id = 0;
        on_members(core, &m);
        return core->state == VXC_CORE_HELLO ? vxc_core_redirect(core, err) : 0;
    }
    if (frame->request_id == core->session.grace_request_id &&
        core->session.grace_request_id != 0) {
        vxc_core_on_grace_reply(core, &m);
        return 0;
    }
    on_reply(core, frame, &m, now_ms);
    /* Leave after the first refusal, but only once the writes that cannot be retried are
     * answered. */
    return core->leaving && vxc_core_may_disconnect_safely(core)
               ? vxc_core_error_not_primary(core, err)
               : 0;
}
