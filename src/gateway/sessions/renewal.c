/* Tracks contact with clients, sends unrequested renewals and announces closes
 * (docs/reference/leases.md).
 *
 * Pings and pongs are ordered with the data of their connection, so they wait whenever it does.
 * This file samples all connections periodically, which costs nothing per request. It extends the
 * lease of a client that is only delayed, and notifies that client once a quorum has confirmed the
 * primary. A client without a session gets the same message, so that it keeps its connection.
 */
#include "base/minmax.h"
#include "base/planted.h"
#include "gateway/internal.h"

static bool accepts_renewals(const struct vxc_caller *c)
{
    return (c->features & VXC_FEATURE_RENEWALS) != 0;
}

static uint64_t renewal_interval_ms(const struct vxc_caller *c)
{
    const uint64_t ms =
        c->lease != NULL ? c->lease->timeout_ms / VXC_RENEWALS_PER_LEASE : UINT64_MAX;

    return vxc_max_u64(vxc_min_u64(ms, VXC_RENEWAL_MS_MAX), VXC_RENEWAL_MS_MIN);
}

void vxc_renewal_track(struct vxc_caller *c)
{
    struct vxc_gateway *g = c->gateway;
    const uint64_t now_ms = vxc_gateway_now_ms(g);

    if (!accepts_renewals(c) && c->lease == NULL) {
        return;
    }
    if (accepts_renewals(c)) {
        vxc_conn_allow_fragments(c->conn);
    }
    if (!c->contact.is_tracked) {
        LIST_INSERT_HEAD(&g->renewals.callers, c, renewals_link);
        c->contact.is_tracked = true;
        c->contact.sampled_ms = now_ms;
    }
    g->renewals.due_ms = vxc_min_u64(g->renewals.due_ms, now_ms + renewal_interval_ms(c));
}

void vxc_renewal_untrack(struct vxc_caller *c)
{
    if (c->contact.is_tracked) {
        LIST_REMOVE(c, renewals_link);
        c->contact.is_tracked = false;
    }
}

/* ---- contact ---- */

static bool output_is_full(const struct vxc_caller *c)
{
    return vxc_conn_has_backpressure(c->conn) || vxc_conn_is_writing(c->conn) ||
           c->outbound.awaits_writable;
}

/* Samples the received bytes. Returns true if new ones arrived and some input, such as a partial
 * frame, is not handled yet. */
static bool sample_input(struct vxc_caller *c, uint64_t now_ms)
{
    const uint64_t received = vxc_conn_received_bytes(c->conn);

    if (received == c->contact.received_bytes) {
        return false;
    }
    const bool is_partial = vxc_conn_is_receiving(c->conn);

    c->contact.received_bytes = received;
    c->contact.received_ms =
        is_partial || c->lease == NULL ? now_ms : vxc_min_u64(c->lease->last_frame_ms, now_ms);
    return is_partial;
}

/* True if the client's silence is explained by this node's output or pause. */
static bool is_silence_caused_by_server(struct vxc_caller *c, uint64_t now_ms)
{
    const uint64_t before = c->contact.acknowledged_bytes;

    /* A client without VXC_FEATURE_RENEWALS sends nothing while it waits for a pong. */
    if (vxc_conn_is_reading(c->conn) && (accepts_renewals(c) || !output_is_full(c))) {
        return false;
    }
    const uint64_t acknowledged = vxc_conn_acknowledged_bytes(c->conn);

    c->contact.acknowledged_bytes = acknowledged;
    if (output_is_full(c)) {
        return acknowledged != before;
    }
    /* The kernel of a stopped process also acknowledges, so a paused connection keeps its lease
     * without input only for a limited time. A live client reconnects in time. */
    if (accepts_renewals(c) &&
        now_ms - c->contact.received_ms > (uint64_t)VXC_PAUSE_LEASES_MAX * c->lease->timeout_ms) {
        return false;
    }
    return acknowledged != before || acknowledged == vxc_conn_sent_bytes(c->conn);
}

/* Updates the last contact. Returns true if the client's pong may be delayed. */
static bool sample_contact(struct vxc_caller *c, uint64_t now_ms)
{
    const struct vxc_contact_sample before = c->contact;
    const bool is_uploading = sample_input(c, now_ms);

    c->contact.sampled_ms = now_ms;
    if (c->lease != NULL && !c->lease->expiring &&
        (is_silence_caused_by_server(c, now_ms) || is_uploading) &&
        !VXC_PLANTED(contact_needs_a_frame)) {
        c->lease->contact_ms = now_ms;
    }
    return is_uploading || !vxc_conn_is_reading(c->conn) || output_is_full(c) ||
           c->contact.received_bytes - before.received_bytes >= VXC_RENEWAL_UPLOAD_BYTES ||
           c->outbound.replies.size > 0 ||
           (c->head != NULL && c->head->arrived_us / 1000 <= before.sampled_ms);
}

/* ---- announced closes ---- */

/* Without memory for this event, the client merely assumes that a grace period starts. */
static void append_closing_event(struct vxc_buffer *out)
{
    const struct vxc_message m = vxc_message_of(VXC_KIND_EVENT_CLOSING);

    (void)vxc_message_frame(&m, VXC_FRAME_EVENT, 0, out);
}

void vxc_caller_announce_close(struct vxc_caller *c)
{
    /* A stopping node may never read the resume that follows a hello. */
    const bool may_have_session =
        c->lease != NULL || (c->is_serial_final && c->gateway->is_stopping);

    if (!may_have_session || c->waives_grace || c->conn == NULL ||
        (c->features & VXC_FEATURE_CLOSING) == 0) {
        return;
    }
    struct vxc_buffer *out = vxc_conn_urgent_frame_buffer(c->conn);

    if (out != NULL && !VXC_PLANTED(close_not_announced)) {
        c->waives_grace = true;
        append_closing_event(out);
        vxc_conn_mark_dirty(c->conn);
    }
}

void vxc_gateway_announce_stop(struct vxc_gateway *g)
{
    g->is_stopping = true;
    for (struct vxc_caller *c = LIST_FIRST(&g->renewals.callers); c != NULL;
         c = LIST_NEXT(c, renewals_link)) {
        vxc_caller_announce_close(c);
    }
}

/* ---- renewals ---- */

/* Not during a hello or resume: a renewal would keep the client waiting while its lease runs
 * out. */
static bool may_renew(const struct vxc_caller *c)
{
    if (!accepts_renewals(c) || vxc_caller_is_paused(c, VXC_PAUSE_LEAVING) || c->is_outdated ||
        c->refusal != NULL) {
        return false;
    }
    if (c->lease != NULL) {
        return !c->lease->expiring;
    }
    return c->head == NULL ||
           (c->head->kind != VXC_KIND_HELLO && c->head->kind != VXC_KIND_SESSION_RESUME);
}

/* A renewal is built before its ReadIndex round begins, because the round proves nothing about
 * later times. */
static void prepare_renewal(struct vxc_caller *c, uint64_t now_ms)
{
    const uint64_t contact_ms = c->lease != NULL ? vxc_lease_contact_ms(c->lease) : now_ms;

    c->contact.is_prepared = true;
    c->contact.renewal = (struct vxc_msg_event_renewal){
        .session = vxc_caller_session(c),
        .received_bytes = c->contact.received_bytes,
        .received_ms = c->contact.received_ms,
        /* compensating for an event loop stall can put it in the future */
        .contact_ms = vxc_min_u64(contact_ms, now_ms),
        .paused = !vxc_conn_is_reading(c->conn) && !output_is_full(c),
    };
}

static void send_renewal(struct vxc_caller *c)
{
    struct vxc_message m = vxc_message_of(VXC_KIND_EVENT_RENEWAL);
    struct vxc_buffer *out = vxc_conn_urgent_frame_buffer(c->conn);

    m.event_renewal = c->contact.renewal;
    if (out != NULL && c->waives_grace) {
        append_closing_event(out); /* the renewal may have replaced a queued event_closing */
    }
    if (VXC_PLANTED(renewal_waits_for_events)) {
        vxc_reply_message(c, 0, VXC_FRAME_EVENT, &m);
    } else if (out != NULL && vxc_message_frame(&m, VXC_FRAME_EVENT, 0, out) == 0) {
        vxc_conn_mark_dirty(c->conn); /* on failure, the next renewal makes up for it */
    }
}

static void send_or_drop_prepared_renewals(struct vxc_gateway *g, bool is_confirmed)
{
    g->renewals.round = 0;
    for (struct vxc_caller *c = LIST_FIRST(&g->renewals.callers); c != NULL;
         c = LIST_NEXT(c, renewals_link)) {
        if (c->contact.is_prepared && is_confirmed && may_renew(c) &&
            c->contact.renewal.session == vxc_caller_session(c)) {
            send_renewal(c);
        }
        c->contact.is_prepared = false;
    }
}

void vxc_renewals_send_if_confirmed(struct vxc_gateway *g)
{
    const uint64_t round = g->renewals.round;

    if (round == 0) {
        return;
    }
    const uint64_t withheld =
        vxc_gateway_has_replica(g) ? vxc_replica_read_round_awaiting_expiry(g->options.replica) : 0;

    if (round <= g->rounds.confirmed || (withheld != 0 && round <= g->rounds.base + withheld)) {
        send_or_drop_prepared_renewals(g, true);
    } else if (round <= g->rounds.refused) {
        send_or_drop_prepared_renewals(g, false);
    }
}

uint64_t vxc_renewals_turn(struct vxc_gateway *g, uint64_t now_ms)
{
    uint64_t wait_ms = UINT64_MAX - now_ms;
    bool needs_round = false;

    if (now_ms < g->renewals.due_ms) {
        return g->renewals.due_ms - now_ms;
    }
    for (struct vxc_caller *c = LIST_FIRST(&g->renewals.callers); c != NULL;
         c = LIST_NEXT(c, renewals_link)) {
        wait_ms = vxc_min_u64(wait_ms, renewal_interval_ms(c));
        /* This loop runs at the shortest interval of all connections. Sampling after half of each
         * one's own interval avoids being late. */
        if (now_ms - c->contact.sampled_ms < renewal_interval_ms(c) / 2) {
            continue;
        }
        if (sample_contact(c, now_ms) && g->renewals.round == 0 && may_renew(c)) {
            prepare_renewal(c, now_ms);
            needs_round = true;
        }
        if (accepts_renewals(c)) {
            vxc_backlog_close_if_replies_starve(c, now_ms);
        }
    }
    g->renewals.due_ms = now_ms + wait_ms;
    if (needs_round) {
        const int rv = vxc_read_round_request(g, 0, &g->renewals.round);

        if (rv != 0 || g->renewals.round == 0 || VXC_PLANTED(renewal_without_quorum)) {
            send_or_drop_prepared_renewals(g, rv == 0);
        }
    }
    return wait_ms;
}
