/* Moves events from the feed (fsm/events/feed.h) to connections, round-robin and within a work
 * limit per turn, and only as fast as each socket accepts them.
 *
 * A reply must not overtake the events that precede it. While a connection has such events, its
 * replies are queued in groups:
 *
 *   sequence u64 | is_join u8 | frames (u32 length + bytes)
 *
 * A group is sent after the events up to its sequence. Consecutive replies to registration changes
 * share one group, so that their lists can be coalesced. The reply to a join contains the member
 * list, so it is encoded only when it is sent; its group holds a struct vxc_join_reply.
 */
#include "base/minmax.h"
#include "gateway/internal.h"

enum {
    GROUP_IS_JOIN_OFFSET = 8, /* byte offsets in a group header */
    GROUP_SIZE_OFFSET = 9,
    GROUP_HEAD_SIZE = 13,
    WRITE_WORK = 32,           /* work units per socket write */
    CONNECTION_WORK_MIN = 256, /* work units per connection; amortizes the socket write */
    WORK_UNIT_BYTES = 256, /* output bytes per work unit; they are checksummed and copied twice */
};

/* ---- subscribers ---- */

void vxc_delivery_start(struct vxc_caller *caller, uint64_t session)
{
    struct vxc_gateway *g = caller->gateway;
    struct vxc_outbound_queue *o = &caller->outbound;

    if (o->subscriber == NULL) {
        o->subscriber = vxc_subscriber_create(g->options.fsm, caller);
        LIST_INSERT_HEAD(&g->delivery.subscribers, caller, subscribers_link);
    }
    vxc_feed_limit_old_values(g->options.fsm,
                              VXC_BACKLOG_OLD_VALUE_FACTOR * g->options.budget->backlog);
    vxc_subscriber_set_accepts_deltas(o->subscriber, (caller->features & VXC_FEATURE_DELTAS) != 0);
    vxc_subscriber_start(o->subscriber, session);
}

void vxc_delivery_stop(struct vxc_caller *caller)
{
    if (caller->outbound.subscriber != NULL) {
        vxc_subscriber_stop(caller->outbound.subscriber);
    }
}

void vxc_delivery_on_identity_change(struct vxc_caller *caller)
{
    caller->outbound.predates_identity = vxc_delivery_is_behind(caller);
}

void vxc_delivery_free(struct vxc_caller *caller)
{
    struct vxc_outbound_queue *o = &caller->outbound;

    if (o->subscriber != NULL) {
        LIST_REMOVE(caller, subscribers_link);
        vxc_subscriber_free(o->subscriber);
        vxc_buffer_free(&o->replies);
        *o = (struct vxc_outbound_queue){0};
        /* Clear the pause reason without resuming the connection: it is being closed. */
        caller->pause_reasons &= ~(unsigned)VXC_PAUSE_REPLIES;
    }
}

/* No reply may follow: its index would claim that the dropped events have been sent. */
void vxc_delivery_disconnect(struct vxc_caller *caller, int code, const char *reason)
{
    vxc_delivery_free(caller);
    caller->outbound.is_disconnected = true;
    vxc_conn_disconnect(caller->conn, code, reason, false);
}

void vxc_delivery_reset(struct vxc_gateway *g)
{
    struct vxc_caller *next;

    for (struct vxc_caller *c = LIST_FIRST(&g->delivery.subscribers); c != NULL; c = next) {
        next = LIST_NEXT(c, subscribers_link);
        if (vxc_delivery_is_behind(c)) {
            vxc_delivery_disconnect(c, VXC_ENOTPRIMARY, "this node is installing a snapshot");
        } else {
            vxc_delivery_free(c);
        }
    }
    vxc_backlog_resume_producers(g);
    vxc_event_frame_cache_free(g);
}

bool vxc_delivery_is_behind(const struct vxc_caller *caller)
{
    const struct vxc_outbound_queue *o = &caller->outbound;

    return o->subscriber != NULL && (o->replies.size > 0 || vxc_subscriber_oldest_queued_sequence(
                                                                o->subscriber) != UINT64_MAX);
}

/* ---- queued replies ---- */

bool vxc_delivery_is_full(const struct vxc_caller *caller)
{
    return caller->outbound.replies.size - caller->outbound.replies_sent >= VXC_BACKLOG_REPLY_BYTES;
}

static void queue_reply_group(struct vxc_caller *caller, struct vxc_slice frames, bool is_join)
{
    struct vxc_outbound_queue *o = &caller->outbound;
    const uint64_t sequence = vxc_feed_stats(caller->gateway->options.fsm)->sequence;
    uint8_t *head;

    if (o->replies.size - o->replies_sent + frames.size > VXC_CONN_OUTBOUND_BYTES_MAX) {
        vxc_delivery_disconnect(caller, VXC_ELIMIT, "slow reader: too many unread replies");
        return;
    }
    if (vxc_buffer_reserve(&o->replies, GROUP_HEAD_SIZE + frames.size) != 0) {
        vxc_delivery_disconnect(caller, VXC_ENOMEM, "out of memory");
        return;
    }
    if (o->replies.size == 0 && !o->awaits_writable) {
        vxc_subscriber_set_ready(o->subscriber, true);
    }
    if (o->replies.size == 0 || !o->last_group_merges || !o->reply_merges) {
        o->last_group = o->replies.size;
        o->last_group_merges = o->reply_merges;
        memset(o->replies.data + o->replies.size, 0, GROUP_HEAD_SIZE);
        o->replies.size += GROUP_HEAD_SIZE;
    }
    head = o->replies.data + o->last_group;
    vxc_store_u64(head, sequence);
    head[GROUP_IS_JOIN_OFFSET] = is_join;
    vxc_store_u32(head + GROUP_SIZE_OFFSET,
                  vxc_load_u32(head + GROUP_SIZE_OFFSET) + (uint32_t)frames.size);
    (void)vxc_buffer_append(&o->replies, frames.data, frames.size); /* reserved above */
    if (vxc_delivery_is_full(caller)) {
        vxc_caller_set_pause(caller, VXC_PAUSE_REPLIES, true);
    }
}

void vxc_delivery_queue_replies(struct vxc_caller *caller, struct vxc_slice frames)
{
    queue_reply_group(caller, frames, false);
}

void vxc_delivery_queue_join_reply(struct vxc_caller *caller, const struct vxc_join_reply *join)
{
    queue_reply_group(caller, vxc_slice(join, sizeof *join), true);
}

[[nodiscard]] static int encode_queued_join_reply(struct vxc_gateway *g, const uint8_t *queued,
                                                  struct vxc_buffer *out)
{
    struct vxc_join_reply join;
    struct vxc_message m;
    int rv;

    memcpy(&join, queued, sizeof join);
    rv = vxc_reply_build_members(g, &join, vxc_slice(NULL, 0), &m);
    g->stats.replies_total++;
    return rv != 0 ? rv : vxc_message_frame(&m, VXC_FRAME_RESPONSE, join.request_id, out);
}

[[nodiscard]] static int send_next_reply_group(struct vxc_caller *caller, struct vxc_buffer *out)
{
    struct vxc_outbound_queue *o = &caller->outbound;
    const uint8_t *head = o->replies.data + o->replies_sent;
    const uint32_t size = vxc_load_u32(head + GROUP_SIZE_OFFSET);
    const int rv = head[GROUP_IS_JOIN_OFFSET]
                       ? encode_queued_join_reply(caller->gateway, head + GROUP_HEAD_SIZE, out)
                       : vxc_buffer_append(out, head + GROUP_HEAD_SIZE, size);

    o->replies_sent += GROUP_HEAD_SIZE + size;
    if (o->replies_sent == o->replies.size) {
        vxc_buffer_free(&o->replies);
        o->replies_sent = 0;
    } else if (o->replies_sent > o->replies.size / 2) {
        o->replies.size -= o->replies_sent;
        memmove(o->replies.data, o->replies.data + o->replies_sent, o->replies.size);
        o->last_group -= o->replies_sent;
        o->replies_sent = 0;
    }
    return rv;
}

/* ---- sending ---- */

/* Takes one feed step, and appends the next event or group of replies if one is due. */
static enum vxc_feed_status send_next_event_or_replies(struct vxc_caller *caller,
                                                       struct vxc_buffer *out, int *rv)
{
    struct vxc_outbound_queue *o = &caller->outbound;
    const bool has_replies = o->replies.size > 0;
    struct vxc_event_delivery delivery;
    const enum vxc_feed_status status = vxc_subscriber_pull(
        o->subscriber, has_replies ? vxc_load_u64(o->replies.data + o->replies_sent) : UINT64_MAX,
        &delivery);

    /* A registration list is built from the current state, but the previous identity was authorized
     * only at the event's index. */
    if (status == VXC_FEED_EVENT && o->predates_identity && delivery.as_list &&
        delivery.event->kind == VXC_WATCH_REGISTRATIONS) {
        *rv = VXC_EDENIED;
    } else if (status == VXC_FEED_EVENT) {
        caller->gateway->stats.events_total++;
        *rv = vxc_event_frame_encode(caller->gateway, &delivery, out);
    } else if (status == VXC_FEED_EMPTY && has_replies) {
        *rv = send_next_reply_group(caller, out);
        return VXC_FEED_AGAIN;
    }
    return status;
}

/* Appends queued output until the connection is full or `work_max` is used up. */
static enum vxc_feed_status fill_output(struct vxc_caller *caller, uint64_t work_max)
{
    struct vxc_gateway *g = caller->gateway;
    struct vxc_buffer *out = vxc_conn_out(caller->conn);
    const uint64_t state_work = vxc_fsm_work_done(g->options.fsm);
    const size_t start = out->size;
    const size_t space = vxc_conn_output_space(caller->conn);
    enum vxc_feed_status status = VXC_FEED_AGAIN;
    uint64_t work = 0;
    int rv = 0;

    for (uint64_t steps = 1; rv == 0 && status <= VXC_FEED_AGAIN && work < work_max; steps++) {
        if (out->size - start >= space && vxc_delivery_is_behind(caller)) {
            caller->outbound.awaits_writable = true;
            break;
        }
        status = send_next_event_or_replies(caller, out, &rv);
        work = steps + (out->size - start) / WORK_UNIT_BYTES + vxc_fsm_work_done(g->options.fsm) -
               state_work;
    }
    g->delivery.work += work + (start == 0 && out->size > 0 ? WRITE_WORK : 0);
    if (rv != 0) {
        vxc_delivery_disconnect(caller, rv,
                                rv != VXC_EDENIED ? "cannot encode an event"
                                : caller->is_outdated
                                    ? caller->leave_reason
                                    : "the user of the connection changed; reconnect");
        return VXC_FEED_LOST;
    }
    if (status == VXC_FEED_LOST) {
        vxc_delivery_disconnect(
            caller, VXC_ERESYNC,
            "slow watcher: events or their old values were discarded before it read them");
    }
    return status;
}

/* Sends one connection's queued output, and schedules the rest. */
static void deliver_to_caller(struct vxc_caller *caller, uint64_t work_max)
{
    struct vxc_outbound_queue *o = &caller->outbound;
    enum vxc_feed_status status;

    if (o->awaits_writable || vxc_conn_out(caller->conn) == NULL) {
        return;
    }
    status = fill_output(caller, work_max);
    if (status == VXC_FEED_LOST) {
        return;
    }
    if (o->awaits_writable) {
        o->progress_bytes = vxc_conn_sent_bytes(caller->conn);
        o->progress_ms = vxc_gateway_now_ms(caller->gateway);
        vxc_conn_await_writable(caller->conn);
    } else {
        vxc_conn_mark_dirty(caller->conn);
    }
    if (status == VXC_FEED_EMPTY) {
        o->slowest_ms = 0;
        o->predates_identity = false;
    } else if (!o->awaits_writable) {
        vxc_subscriber_set_ready(o->subscriber, false);
    }
    if (vxc_caller_is_paused(caller, VXC_PAUSE_REPLIES)) {
        vxc_subscriber_set_ready(o->subscriber, false); /* so that its deferred reads continue */
        vxc_caller_set_pause(caller, VXC_PAUSE_REPLIES, vxc_delivery_is_full(caller));
    }
}

static uint64_t delivery_work_left_in_turn(const struct vxc_gateway *g)
{
    return g->options.delivery_work - vxc_min_u64(g->options.delivery_work, g->delivery.work);
}

bool vxc_delivery_catch_up(struct vxc_caller *caller)
{
    const uint64_t work = delivery_work_left_in_turn(caller->gateway);

    if (vxc_delivery_is_behind(caller) && !caller->outbound.reply_merges && work > 0) {
        deliver_to_caller(caller, work);
    }
    return !vxc_delivery_is_behind(caller);
}

void vxc_delivery_on_writable(struct vxc_caller *caller)
{
    struct vxc_outbound_queue *o = &caller->outbound;

    if (o->awaits_writable) {
        o->awaits_writable = false;
        vxc_subscriber_set_ready(o->subscriber, false);
    }
}

/* Serves each ready connection at most once. Returns true if some are still ready. */
static bool deliver_to_ready_callers(struct vxc_gateway *g)
{
    const struct vxc_feed_stats *feed = vxc_feed_stats(g->options.fsm);
    const size_t ready = feed->ready;

    g->delivery.work = 0; /* work spent on this turn's replies does not count here */
    for (size_t i = 0; i < ready && feed->ready > 0 && delivery_work_left_in_turn(g) > 0; i++) {
        struct vxc_caller *caller = vxc_feed_pop_ready_subscriber(g->options.fsm);
        const uint64_t share =
            vxc_max_u64(delivery_work_left_in_turn(g) / (ready - i), CONNECTION_WORK_MIN);

        g->delivery.work++;
        deliver_to_caller(caller, vxc_min_u64(share, delivery_work_left_in_turn(g)));
        vxc_caller_drain(caller); /* deferred reads and a pending close wait for this */
    }
    g->delivery.work = 0;
    if (feed->bytes == 0 && feed->ready == 0) {
        vxc_event_frame_cache_trim(g);
    }
    return feed->ready > 0;
}

uint64_t vxc_gateway_end_turn(struct vxc_gateway *g)
{
    uint64_t wait_ms;
    bool more;

    vxc_site_update_epoch(g);
    g->turn_us = 0;
    vxc_slow_request_turn(g);
    vxc_user_changes_enforce(g);
    vxc_namespaces_close_removed(g);
    wait_ms = vxc_min_u64(vxc_denied_close_overdue(g), vxc_write_fairness_turn(g));
    wait_ms = vxc_min_u64(wait_ms, vxc_reachability_turn(g));
    vxc_disk_stall_resume_next(g);
    vxc_gateway_resume_at_turn_end(g);
    wait_ms = TAILQ_EMPTY(&g->cold.paused) ? wait_ms : 0;
    vxc_renewals_send_if_confirmed(g);
    if (!vxc_gateway_has_state(g)) {
        return wait_ms;
    }
    more = deliver_to_ready_callers(g) || g->rounds.yielded;
    return vxc_min_u64(vxc_backlog_turn(g), more ? 0 : wait_ms);
}
