/* Flow control for watchers that fall behind. Their events wait in the feed, up to the backlog
 * budget. Above it, the connections that keep producing events are not read until the watchers
 * catch up, so a burst slows its writer instead of disconnecting watchers. Other clients and the
 * log are not affected.
 *
 * A watcher may throttle producers only for a limited time, and the backlog has a hard limit. A
 * watcher that is disconnected resumes its session, and gets a replay or a resync.
 */
#include "base/minmax.h"
#include "base/planted.h"
#include "gateway/internal.h"

enum { CHECK_INTERVAL_MS = 100 };

static uint64_t backlog_bytes(const struct vxc_gateway *g)
{
    return vxc_feed_stats(g->options.fsm)->bytes;
}

/* ---- producers ---- */

void vxc_backlog_charge_producer(struct vxc_caller *caller)
{
    struct vxc_gateway *g = caller->gateway;
    const struct vxc_feed_stats *feed = vxc_feed_stats(g->options.fsm);
    const uint64_t bytes = feed->queued_total - g->backlog.queued_total;

    g->backlog.queued_total = feed->queued_total;
    if (bytes == 0 || feed->bytes <= g->options.budget->backlog || caller->conn == NULL) {
        return;
    }
    if (caller->produced_bytes == 0) {
        LIST_INSERT_HEAD(&g->backlog.producers, caller, producers_link);
    }
    caller->produced_bytes += bytes;
    vxc_caller_set_pause(caller, VXC_PAUSE_BACKLOG,
                         caller->produced_bytes >= VXC_BACKLOG_PRODUCER_BYTES);
}

void vxc_backlog_remove_producer(struct vxc_caller *caller)
{
    if (caller->produced_bytes > 0) {
        LIST_REMOVE(caller, producers_link);
        caller->produced_bytes = 0;
        vxc_caller_set_pause(caller, VXC_PAUSE_BACKLOG, false);
    }
}

void vxc_backlog_resume_producers(struct vxc_gateway *g)
{
    while (!LIST_EMPTY(&g->backlog.producers)) {
        vxc_backlog_remove_producer(LIST_FIRST(&g->backlog.producers));
    }
    g->backlog.checked_ms = 0;
}

/* ---- watchers ---- */

static uint64_t oldest_undelivered_sequence(const struct vxc_gateway *g)
{
    uint64_t oldest = UINT64_MAX;

    for (const struct vxc_caller *c = LIST_FIRST(&g->delivery.subscribers); c != NULL;
         c = LIST_NEXT(c, subscribers_link)) {
        const uint64_t sequence = vxc_subscriber_oldest_queued_sequence(c->outbound.subscriber);

        oldest = sequence < oldest ? sequence : oldest;
    }
    return oldest;
}

static const char *disconnect_reason(struct vxc_caller *caller, bool slowest, uint64_t now_ms)
{
    const struct vxc_gateway *g = caller->gateway;
    struct vxc_outbound_queue *o = &caller->outbound;

    if (slowest && backlog_bytes(g) > VXC_BACKLOG_HARD_FACTOR * g->options.budget->backlog) {
        return "slow watcher: its unread events exceed the memory limit";
    }
    if (!o->awaits_writable) {
        return NULL; /* the delay is this node's, not the client's */
    }
    const uint64_t acknowledged = vxc_conn_acknowledged_bytes(caller->conn);

    if (o->progress_bytes != acknowledged) {
        o->progress_bytes = acknowledged;
        o->progress_ms = now_ms;
    }
    o->slowest_ms += slowest ? now_ms - g->backlog.checked_ms : 0;
    if (now_ms - o->progress_ms >= VXC_BACKLOG_STALL_MS) {
        return "slow watcher: it stopped reading its events";
    }
    return o->slowest_ms >= VXC_BACKLOG_THROTTLE_MS_MAX
               ? "slow watcher: it reads events more slowly than they are produced"
               : NULL;
}

static void disconnect_slow_watchers(struct vxc_gateway *g, uint64_t now_ms)
{
    const uint64_t oldest = oldest_undelivered_sequence(g);
    struct vxc_caller *next;

    for (struct vxc_caller *c = LIST_FIRST(&g->delivery.subscribers); c != NULL; c = next) {
        const uint64_t sequence = vxc_subscriber_oldest_queued_sequence(c->outbound.subscriber);
        const char *reason =
            sequence == UINT64_MAX ? NULL : disconnect_reason(c, sequence == oldest, now_ms);

        next = LIST_NEXT(c, subscribers_link);
        if (reason != NULL) {
            vxc_delivery_disconnect(c, VXC_ELIMIT, reason);
        }
    }
    g->backlog.checked_ms = now_ms;
}

/* Responses cannot overtake events, because client caches rely on that order. So a lagging watcher
 * either times out or skips events; a resync does less harm. */
void vxc_backlog_close_if_replies_starve(struct vxc_caller *caller, uint64_t now_ms)
{
    const struct vxc_gateway *g = caller->gateway;
    struct vxc_outbound_queue *o = &caller->outbound;

    if (o->replies.size == 0 || caller->lease == NULL) {
        o->has_new_call = o->has_new_call && caller->head != NULL;
        o->call.since_ms = 0;
        return;
    }
    const uint64_t acknowledged = vxc_conn_acknowledged_bytes(caller->conn);
    const uint64_t rate =
        (acknowledged - o->call.acknowledged_bytes) * 1000 / (now_ms - o->call.sampled_ms);

    o->call.acknowledged_bytes = acknowledged;
    o->call.sampled_ms = now_ms;
    if (o->call.since_ms == 0 ||
        vxc_subscriber_oldest_queued_sequence(o->subscriber) > o->call.sequence) {
        o->call.since_ms = o->has_new_call ? now_ms : 0;
        o->call.sequence = vxc_load_u64(o->replies.data + o->last_group);
        o->call.rate_max = 0;
        o->has_new_call = false;
        return;
    }
    if (rate == 0 || !o->awaits_writable) {
        /* restart the timer: a stalled client or server is not a slow link */
        o->call.since_ms = now_ms;
        return;
    }
    o->call.rate_max = vxc_max_u64(o->call.rate_max, rate);
    if (now_ms - o->call.since_ms >= VXC_BACKLOG_CALL_WAIT_MS &&
        backlog_bytes(g) * 1000 / o->call.rate_max > VXC_BACKLOG_DRAIN_MS_MAX &&
        !VXC_PLANTED(calls_wait_for_backlog)) {
        caller->lease->skips_replay = true;
        vxc_delivery_disconnect(caller, VXC_ELIMIT,
                                "slow watcher: its calls would time out behind its unread events");
    }
}

uint64_t vxc_backlog_turn(struct vxc_gateway *g)
{
    const uint64_t budget = g->options.budget->backlog;

    g->backlog.queued_total = vxc_feed_stats(g->options.fsm)->queued_total;
    if (backlog_bytes(g) > budget) {
        const uint64_t now_ms = vxc_gateway_now_ms(g);

        g->backlog.checked_ms = g->backlog.checked_ms == 0 ? now_ms : g->backlog.checked_ms;
        if (now_ms - g->backlog.checked_ms >= CHECK_INTERVAL_MS ||
            backlog_bytes(g) > VXC_BACKLOG_HARD_FACTOR * budget) {
            disconnect_slow_watchers(g, now_ms);
        }
    }
    if (backlog_bytes(g) <= budget) {
        vxc_backlog_resume_producers(g);
        return UINT64_MAX;
    }
    return backlog_bytes(g) > VXC_BACKLOG_HARD_FACTOR * budget ? 1 : CHECK_INTERVAL_MS;
}
