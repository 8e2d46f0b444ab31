/* Graceful shutdown. VXC_STATE_STOPPING has three steps:
 *
 *   draining   reads no new requests, and waits until every proposal has its response
 *   handover   transfers the primary role, so that no election timeout has to pass
 *   rejecting  reads the waiting requests and redirects them to the new primary; closing the
 *              connections instead would leave their outcome unknown
 *
 * A second stop request, or STOP_MS, stops the node immediately.
 */
#include "node/node_internal.h"

enum {
    STOP_MS = 5000, /* limit for the whole shutdown */
    HANDOVER_MS = 1000,
    REJECT_MS = 1000,
    /* the last step ends after this long without requests; allows for clients on a busy machine */
    QUIET_MS = 250,
    READ_TURNS_MIN = 2, /* turns until every socket has been read */
    TURN_MS = 10,       /* longest wait between turns during shutdown */
};

static void enter_shutdown_step(struct vxc_node *n, enum vxc_stop_step step)
{
    n->stop.step = step;
    n->stop.since_ms = vxc_clock_ms(n->clock);
    n->stop.turns = 0;
}

static void begin_stop(struct vxc_node *n)
{
    vxc_node_enter_state(n, VXC_STATE_STOPPING);
    enter_shutdown_step(n, VXC_STOP_DRAINING);
    n->stop.deadline_ms = n->stop.since_ms + STOP_MS;
    vxc_listener_stop(n->listener);
    vxc_gateway_announce_stop(n->gateway);
    if (vxc_node_has_replica(n)) {
        vxc_replica_note_shutdown(n->replica);
    }
    vxc_logger_event(&n->logger, VXC_LOGGED_STOPPING, "connections=%u",
                     vxc_listener_count(n->listener));
}

/* Whether another member is known to be the primary. */
static bool has_handed_over(const struct vxc_node *n)
{
    const uint64_t primary_id = vxc_cluster_primary(n->cluster);

    return primary_id != 0 && primary_id != n->options.node_id;
}

static void hand_over(struct vxc_node *n)
{
    const bool is_transferring = vxc_node_has_replica(n) && vxc_replica_is_primary(n->replica) &&
                                 vxc_replica_transfer(n->replica, 0, NULL) == 0;

    vxc_gateway_refuse_new_requests(n->gateway);
    enter_shutdown_step(n, is_transferring ? VXC_STOP_HANDOVER : VXC_STOP_REJECTING);
}

/* Advances the current step. Returns true when the last one is complete. */
static bool advance_shutdown_step(struct vxc_node *n, uint64_t now_ms)
{
    struct vxc_gateway_outstanding_work work;

    vxc_gateway_outstanding_work(n->gateway, &work);
    switch (n->stop.step) {
    case VXC_STOP_NONE:
        return false;
    case VXC_STOP_DRAINING:
        if (work.proposed == 0 || now_ms >= n->stop.deadline_ms - HANDOVER_MS - REJECT_MS) {
            hand_over(n);
        }
        return false;
    case VXC_STOP_HANDOVER:
        if (has_handed_over(n) || now_ms >= n->stop.since_ms + HANDOVER_MS) {
            enter_shutdown_step(n, VXC_STOP_REJECTING);
        }
        return false;
    case VXC_STOP_REJECTING:
        return now_ms >= n->stop.since_ms + REJECT_MS || work.sockets == 0 ||
               (work.requests == 0 && n->stop.turns > READ_TURNS_MIN &&
                now_ms >= work.last_request_ms + QUIET_MS);
    }
    return true;
}

bool vxc_node_advance_shutdown(struct vxc_node *n, uint64_t *wait_ms)
{
    const unsigned requested = atomic_load(&n->stops_requested);
    const unsigned new_requests = requested - n->stops_seen;
    const uint64_t now_ms =
        new_requests > 0 || n->stop.step != VXC_STOP_NONE ? vxc_clock_ms(n->clock) : 0;
    const bool is_repeated = new_requests > (n->stop.step == VXC_STOP_NONE);

    n->stops_seen = requested;
    if (new_requests > 0 && n->stop.step == VXC_STOP_NONE) {
        begin_stop(n);
    }
    if (n->stop.step == VXC_STOP_NONE) {
        return false;
    }
    n->stop.turns++;
    if (is_repeated || advance_shutdown_step(n, now_ms) || now_ms >= n->stop.deadline_ms) {
        return true;
    }
    *wait_ms = n->stop.turns <= READ_TURNS_MIN ? 0 : *wait_ms < TURN_MS ? *wait_ms : TURN_MS;
    return false;
}

bool vxc_node_accepts_requests(const struct vxc_node *n)
{
    return n->stop.step == VXC_STOP_NONE || n->stop.step == VXC_STOP_REJECTING;
}
