/* Consistency checks for the gateway's connections, request queues and session leases.
 *
 * A closed connection is in no list, but its caller remains until its proposals return. So the
 * gateway's totals exceed the sums over the open connections by exactly those proposals.
 */
#include "base/check.h"
#include "gateway/internal.h"

/* Up to this many connections, requests and leases, every call does a full scan. */
enum { ALWAYS_SCANNED_ITEMS_MAX = 64 };

struct connection_totals {
    uint64_t connections, sockets, busy_callers, attached;
    uint64_t requests, proposed, bytes, deferred_bytes;
};

/* ---- one connection ---- */

static void check_requests(const struct vxc_caller *c)
{
    const struct vxc_gateway *g = c->gateway;
    const struct vxc_pending_request *last = NULL;
    uint64_t requests = 0, proposed = 0, bytes = 0;

    for (const struct vxc_pending_request *r = c->head; r != NULL; r = r->next) {
        const bool is_begun =
            r->state == VXC_PENDING_BEGUN || r->state == VXC_PENDING_HELD ||
            (r->state == VXC_PENDING_PROPOSED && vxc_pending_is_blocking(r->kind));

        vxc_check(r->caller == c);
        /* A blocking request runs alone. */
        vxc_check(!is_begun || r == c->head);
        vxc_check(!is_begun || vxc_caller_is_paused(c, VXC_PAUSE_BLOCKED));
        /* Only the current membership change or failover may be held. */
        vxc_check(r->state != VXC_PENDING_HELD || r == g->change || r == g->failover);
        requests++;
        proposed += r->state == VXC_PENDING_PROPOSED;
        bytes += r->cost;
        last = r;
    }
    vxc_check(last == c->tail);
    vxc_check(requests == c->requests);
    vxc_check(proposed == c->proposed);
    vxc_check(bytes == c->bytes);
    vxc_check(c->deferred_bytes <= c->bytes);
    vxc_check(c->early_reply == NULL);

    /* The first request must wait for something that will resume the connection. */
    vxc_check(c->head == NULL || c->head->state == VXC_PENDING_PROPOSED ||
              c->head->state == VXC_PENDING_HELD || c->awaits_round || c->deferred_bytes > 0 ||
              c->is_outdated);
}

static void check_pause_reasons(const struct vxc_caller *c)
{
    const bool is_expiring = c->lease != NULL && c->lease->expiring;
    const bool is_producer = c->produced_bytes >= VXC_BACKLOG_PRODUCER_BYTES;

    vxc_check(vxc_caller_is_paused(c, VXC_PAUSE_LEAVING) == (c->leave_reason != NULL));
    vxc_check(vxc_caller_is_paused(c, VXC_PAUSE_LEAVING) || !c->is_outdated);
    vxc_check(vxc_caller_is_paused(c, VXC_PAUSE_REPLIES) == vxc_delivery_is_full(c));
    vxc_check(vxc_caller_is_paused(c, VXC_PAUSE_EXPIRING) == is_expiring);
    vxc_check(vxc_caller_is_paused(c, VXC_PAUSE_BACKLOG) == is_producer);
    vxc_check(vxc_caller_is_paused(c, VXC_PAUSE_WRITE_QUEUE) == (c->share.waiting_size != 0));
    vxc_check(vxc_caller_is_paused(c, VXC_PAUSE_IN_FLIGHT) ||
              c->requests < VXC_CONN_INFLIGHT_REQUESTS_MAX);

    /* Only vxc_caller_drain() clears these two reasons, so a call to it must be pending. */
    vxc_check(!vxc_caller_is_paused(c, VXC_PAUSE_IN_FLIGHT) || c->head != NULL);
    vxc_check(!vxc_caller_is_paused(c, VXC_PAUSE_BLOCKED) || c->head != NULL || c->awaits_round);

    vxc_check(vxc_conn_is_paused(c->conn) == (c->pause_reasons != 0) ||
              c->outbound.is_disconnected);
}

static void check_session(const struct vxc_caller *c)
{
    const struct vxc_outbound_queue *o = &c->outbound;

    vxc_check(o->replies.size == 0 || o->subscriber != NULL);
    vxc_check(o->replies.size == 0 ? o->replies_sent == 0 : o->replies_sent <= o->last_group);
    vxc_check(o->replies.size == 0 || o->last_group < o->replies.size);
    vxc_check(!c->contact.is_prepared || c->gateway->renewals.round != 0);
    if (c->lease != NULL) {
        vxc_check(!c->is_detached);
        vxc_check(c->contact.is_tracked);
        vxc_check(c->lease->legacy || o->subscriber != NULL || o->is_disconnected);
    }
}

/* ---- all connections ---- */

static struct connection_totals check_callers(const struct vxc_gateway *g)
{
    struct connection_totals sum = {0};
    const struct vxc_caller *c;

    LIST_FOREACH(c, &g->callers, gateway_link)
    {
        vxc_check(c->conn != NULL);
        vxc_check(vxc_conn_user_data(c->conn) == c);
        check_requests(c);
        check_pause_reasons(c);
        check_session(c);
        sum.connections++;
        sum.sockets += !vxc_conn_is_local(c->conn);
        sum.busy_callers += c->requests > 0;
        sum.attached += c->lease != NULL;
        sum.requests += c->requests;
        sum.proposed += c->proposed;
        sum.bytes += c->bytes;
        sum.deferred_bytes += c->deferred_bytes;
    }
    return sum;
}

static void check_gateway_counters(const struct vxc_gateway *g, const struct connection_totals *sum)
{
    const uint64_t orphaned = g->proposed - sum->proposed; /* proposals of closed connections */

    vxc_check(sum->connections == g->stats.active_connections);
    vxc_check(sum->sockets == g->sockets);
    vxc_check(sum->proposed <= g->proposed);
    vxc_check(sum->requests + orphaned == g->stats.inflight_requests);
    vxc_check(sum->bytes + orphaned * sizeof(struct vxc_pending_request) <=
              g->stats.inflight_bytes);
    vxc_check(sum->bytes == g->stats.inflight_bytes || orphaned > 0);
    vxc_check(sum->busy_callers + (orphaned > 0) <= g->busy_callers);
    vxc_check(sum->busy_callers + orphaned >= g->busy_callers);
    vxc_check(sum->deferred_bytes == g->deferred_bytes);
    vxc_check(g->deferred_bytes <= g->options.budget->deferred);
}

/* Checks that a list holds exactly the open connections `c` for which `is_member` is true, and sets
 * `length`. A failure reports `is_member`, which identifies the list. */
#define CHECK_LIST(FOREACH, list, link, is_member)                                                 \
    do {                                                                                           \
        uint64_t members = 0;                                                                      \
                                                                                                   \
        length = 0;                                                                                \
        FOREACH(c, &(list), link)                                                                  \
        {                                                                                          \
            vxc_check(c->conn != NULL && (is_member));                                             \
            length++;                                                                              \
        }                                                                                          \
        LIST_FOREACH(c, &g->callers, gateway_link)                                                 \
        {                                                                                          \
            members += (is_member);                                                                \
        }                                                                                          \
        vxc_check(members == length && #is_member);                                                \
    } while (0)

static void check_caller_lists(const struct vxc_gateway *g)
{
    const struct vxc_caller *c;
    uint64_t length, due_ms = 0;

    CHECK_LIST(TAILQ_FOREACH, g->rounds.callers, waiting_link, c->awaits_round);
    CHECK_LIST(TAILQ_FOREACH, g->cold.paused, cold.paused_link,
               vxc_caller_is_paused(c, VXC_PAUSE_DISK_STALL));
    CHECK_LIST(TAILQ_FOREACH, g->access.denied, denied_link, c->close_due_ms != 0);
    CHECK_LIST(LIST_FOREACH, g->access.callers, access_link, c->in_access_list);
    CHECK_LIST(LIST_FOREACH, g->delivery.subscribers, subscribers_link,
               c->outbound.subscriber != NULL);
    CHECK_LIST(LIST_FOREACH, g->backlog.producers, producers_link, c->produced_bytes > 0);
    CHECK_LIST(LIST_FOREACH, g->topology.callers, topology_link, c->follows_members);
    CHECK_LIST(LIST_FOREACH, g->renewals.callers, renewals_link, c->contact.is_tracked);
    CHECK_LIST(LIST_FOREACH, g->reach.callers, reach.link, c->reach.until_ms != 0);
    vxc_check(length == g->reach.count);
    CHECK_LIST(TAILQ_FOREACH, g->fairness.paused, share.paused_link, c->share.waiting_size != 0);
    vxc_check(length == g->fairness.paused_count);

    /* Must be sorted: only the first deadline is polled. */
    TAILQ_FOREACH(c, &g->access.denied, denied_link)
    {
        vxc_check(due_ms <= c->close_due_ms);
        due_ms = c->close_due_ms;
    }
}

/* ---- leases ---- */

static void check_leases(const struct vxc_gateway *g, const struct connection_totals *sum)
{
    uint64_t attached = 0, unsettled = 0;

    for (const struct vxc_lease *lease = g->leases; lease != NULL; lease = lease->by_session.next) {
        for (const struct vxc_caller *c = lease->callers; c != NULL; c = c->next_in_lease) {
            vxc_check(c->lease == lease);
            vxc_check(lease->legacy || c == lease->callers);
            attached++;
        }
        /* A grace period must not expire a session that has a connection. */
        vxc_check(lease->callers == NULL || lease->closed_ms == 0);
        vxc_check(!lease->expiring || g->leading);
        unsettled += lease->unsettled.count;
    }
    vxc_check(attached == sum->attached);
    vxc_check(unsettled <= g->proposed);
}

void vxc_gateway_invariant(const struct vxc_gateway *g)
{
    const uint64_t items =
        g->stats.active_connections + g->stats.inflight_requests + HASH_CNT(by_session, g->leases);

    vxc_check(TAILQ_EMPTY(&g->access.changes) == (g->access.change_count == 0));
    vxc_check(g->access.change_count <= g->proposed);
    if (items <= ALWAYS_SCANNED_ITEMS_MAX || vxc_invariant_scan_is_due(g->fairness.turn, items)) {
        const struct connection_totals sum = check_callers(g);

        check_gateway_counters(g, &sum);
        check_caller_lists(g);
        check_leases(g, &sum);
    }
}
