/* Requests that take longer than they should: told in the log, with what they waited for, and
 * counted.
 *
 * One a second is told, the longest of those that were answered meanwhile. What a request waited
 * for is found out by looking, at the end of turns, at what holds up the oldest entry that is not
 * yet applied. Private to src/gateway but for the bound.
 */
#ifndef VXC_GATEWAY_SCHEDULING_SLOW_H
#define VXC_GATEWAY_SCHEDULING_SLOW_H

#include <stddef.h>
#include <stdint.h>

/* Requests that take this long or longer are slow, for all nodes of the process, from now on; 0:
 * none is. Overrides slow_request_ms of their gateways. Any thread. */
void vxc_slow_request_bound(uint64_t ms);

/* ---- for the gateway ---- */

struct vxc_gateway;
struct vxc_pending;

enum vxc_wait {
    VXC_WAIT_NOTHING,
    VXC_WAIT_CLIENT,   /* it does not take its replies */
    VXC_WAIT_FLUSH,    /* of this node's log */
    VXC_WAIT_MAJORITY, /* the others */
    VXC_WAIT_APPLY,    /* the work of this node */
    VXC_WAITS_COUNT
};

enum { VXC_SLOW_SPANS = 64, VXC_SLOW_NAME_SIZE = 48 };

struct vxc_slow {
    /* What held up the log, of late: each span begins where the one before it ends. */
    struct {
        uint64_t since_us;
        enum vxc_wait wait;
    } spans[VXC_SLOW_SPANS];
    uint64_t spans_total;
    uint64_t looked_us;

    uint64_t total; /* slow requests, since the start */
    uint64_t told;  /* of them: told, or counted by a line */
    uint64_t told_ms;
    struct {
        uint16_t kind;
        uint64_t namespace_id;
        uint64_t arrived_us, ended_us;
        size_t name_size;
        char name[VXC_SLOW_NAME_SIZE];
        char address[64];
    } longest; /* of those that are not told yet */
};

/* The request is over, answered or not. */
void vxc_slow_judge(const struct vxc_pending *request);
/* At the end of each turn. */
void vxc_slow_turn(struct vxc_gateway *gateway);

#endif
