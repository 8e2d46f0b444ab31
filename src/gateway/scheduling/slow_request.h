/* Counts slow requests, and logs them with what they waited for.
 *
 * Only the longest of each second is logged. The cause is found by sampling, at the end of turns,
 * what delays the oldest unapplied entry. Private to src/gateway, except for
 * vxc_slow_request_set_threshold().
 */
#ifndef VXC_GATEWAY_SCHEDULING_SLOW_REQUEST_H
#define VXC_GATEWAY_SCHEDULING_SLOW_REQUEST_H

#include <stddef.h>
#include <stdint.h>

/* Overrides slow_request_ms for all nodes in the process; 0 = no request is slow. Thread-safe. */
void vxc_slow_request_set_threshold(uint64_t ms);

/* ---- for the gateway ---- */

struct vxc_gateway;
struct vxc_pending_request;

enum vxc_slow_request_cause {
    VXC_WAIT_NOTHING,
    VXC_WAIT_CLIENT,   /* the client does not read its replies */
    VXC_WAIT_FLUSH,    /* this node's log flush */
    VXC_WAIT_MAJORITY, /* acknowledgments from a quorum */
    VXC_WAIT_APPLY,    /* this node's apply and other work */
    VXC_WAITS_COUNT
};

enum { VXC_SLOW_SPANS = 64, VXC_SLOW_NAME_SIZE = 48 };

struct vxc_slow_request_log {
    /* Ring of recent wait causes. Each span ends where the next begins. */
    struct {
        uint64_t since_us;
        enum vxc_slow_request_cause wait;
    } spans[VXC_SLOW_SPANS];
    uint64_t spans_total;
    uint64_t sampled_us;

    uint64_t total;  /* slow requests since startup */
    uint64_t logged; /* slow requests logged, or counted in a logged line */
    uint64_t logged_ms;
    struct {
        uint16_t kind;
        uint64_t namespace_id;
        uint64_t arrived_us, ended_us;
        size_t name_size;
        char name[VXC_SLOW_NAME_SIZE];
        char address[64];
    } longest; /* the longest request not logged yet */
};

/* Records a finished request, answered or not, if it was slow. */
void vxc_slow_request_record_if_slow(const struct vxc_pending_request *request);
/* Samples the wait cause and logs if due. Called at the end of each turn. */
void vxc_slow_request_turn(struct vxc_gateway *gateway);

#endif
