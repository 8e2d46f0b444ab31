#include "gateway/sessions/reachability.h"

#include "base/memory.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "gateway/internal.h"

enum {
    REPORT_MS = 100,
    /* A report stops querying the kernel for retransmissions after this many healthy connections.
     * Each query costs a system call, and only detects lost responses sooner. */
    TCP_CHECKS_MAX = 16,
    /* A ping proves for at most this long that its client reaches the primary, so that rare pings
     * do not delay a handover. This is the ping interval of the default session timeout. */
    PING_INTERVAL_MS_MAX = 2500,
};

/* ---- evidence ---- */

static void record_reachability(struct vxc_caller *caller, uint64_t unreachable_term,
                                uint64_t window_ms)
{
    struct vxc_gateway *g = caller->gateway;

    if (caller->reach.until_ms == 0) {
        if (vxc_conn_is_local(caller->conn)) {
            return;
        }
        LIST_INSERT_HEAD(&g->reach.callers, caller, reach.link);
        g->reach.count++;
    }
    caller->reach.unreachable_term = unreachable_term;
    caller->reach.until_ms = vxc_gateway_cached_now_us(g) / 1000 + window_ms;
}

void vxc_reachability_forget_caller(struct vxc_caller *caller)
{
    if (caller->reach.until_ms != 0) {
        LIST_REMOVE(caller, reach.link);
        caller->gateway->reach.count--;
        caller->reach.until_ms = 0;
    }
}

void vxc_reachability_on_hello(struct vxc_caller *caller, const struct vxc_msg_hello *hello)
{
    if ((hello->features & VXC_FEATURE_PROBE) != 0 || caller->conn == NULL) {
        return;
    }
    caller->reach.process_id = hello->process_id;
    if (hello->unreachable_term != 0 && hello->process_id != 0) {
        record_reachability(caller, hello->unreachable_term, VXC_REACH_WINDOW_MS);
    } else {
        vxc_reachability_forget_caller(caller);
    }
}

void vxc_reachability_on_request(struct vxc_caller *caller, uint16_t kind)
{
    if (!caller->gateway->leading) {
        return;
    }
    if (kind == VXC_KIND_PING && caller->lease != NULL) {
        const uint64_t interval_ms = caller->lease->timeout_ms / VXC_CLIENT_PINGS_PER_LEASE;

        record_reachability(
            caller, 0, vxc_min_u64(interval_ms, PING_INTERVAL_MS_MAX) + VXC_CLIENT_PATH_CHECK_MS);
    } else if (!vxc_message_has_trait(kind,
                                      VXC_TRAIT_GUEST)) { /* monitoring requests do not count */
        record_reachability(caller, 0, VXC_REACH_WINDOW_MS);
    }
}

/* ---- counting ---- */

/* A hash set with linear probing. Ids that collide too often count as distinct, which bounds the
 * work for ids that are not random. */
struct process_set {
    uint64_t *ids; /* 0 = free */
    size_t capacity;
};

static bool insert_if_new(struct process_set *set, uint64_t id)
{
    enum { PROBES_MAX = 32 };

    for (uint64_t i = 0; id != 0 && i < PROBES_MAX; i++) {
        uint64_t *slot = &set->ids[(id + i) % set->capacity];

        if (*slot == id && !VXC_PLANTED(reach_counts_connections)) {
            return false;
        }
        if (*slot == 0) {
            *slot = id;
            break;
        }
    }
    return true;
}

/* A client that reached the primary keeps counting as such while this node has paused its
 * connection. */
static bool is_evidence_expired(const struct vxc_caller *caller, uint64_t now_ms)
{
    return now_ms >= caller->reach.until_ms &&
           (caller->reach.unreachable_term != 0 || vxc_conn_is_reading(caller->conn) ||
            vxc_conn_has_backpressure(caller->conn));
}

/* Counts the processes that report `term` as unreachable or, if `term` is 0, those that are
 * served. */
static uint32_t count_client_processes(struct vxc_gateway *g, struct process_set *set,
                                       uint64_t term, uint64_t now_ms)
{
    unsigned checks = term == 0 ? TCP_CHECKS_MAX : 0;
    struct vxc_caller *next;
    uint32_t count = 0;

    for (struct vxc_caller *c = LIST_FIRST(&g->reach.callers); c != NULL; c = next) {
        const bool is_denied = c->refusal != NULL || c->close_due_ms != 0;

        next = LIST_NEXT(c, reach.link);
        if (is_denied || c->reach.unreachable_term != term || is_evidence_expired(c, now_ms)) {
            vxc_reachability_forget_caller(c);
        } else if (checks == 0 || !vxc_conn_is_stalled(c->conn)) {
            checks -= checks > 0;
            count += insert_if_new(set, c->reach.process_id);
        }
    }
    return count;
}

static void report_client_count_to_replica(struct vxc_gateway *g, uint64_t now_ms)
{
    struct process_set set = {.capacity = 2 * (size_t)g->reach.count + 1};
    const bool is_primary = vxc_replica_is_primary(g->options.replica);
    struct vxc_replica_status status = {0};
    uint32_t count;

    set.ids = vxc_calloc(set.capacity, sizeof set.ids[0]);
    if (set.ids == NULL) {
        return; /* the next report retries */
    }
    if (!is_primary) {
        vxc_replica_status(g->options.replica, &status);
    }
    count = count_client_processes(g, &set, status.term, now_ms);
    vxc_free(set.ids);
    vxc_replica_set_client_counts(g->options.replica, is_primary ? count : 0,
                                  is_primary ? 0 : count);
    g->reach.has_reported = count > 0;
}

uint64_t vxc_reachability_turn(struct vxc_gateway *g)
{
    if ((g->reach.count == 0 && !g->reach.has_reported) || !vxc_gateway_has_replica(g)) {
        return UINT64_MAX;
    }
    const uint64_t now_ms = vxc_gateway_now_ms(g);

    if (now_ms >= g->reach.due_ms) {
        g->reach.due_ms = now_ms + REPORT_MS;
        report_client_count_to_replica(g, now_ms);
    }
    return g->reach.due_ms - now_ms;
}
