/* Decides which connections may write while the write queue is full.
 *
 * The gateway counts the recent writes of each namespace and connection. A write has high priority
 * if its namespace has written less than half as much as the heaviest one, and medium priority if
 * that is true of its connection. Each priority may fill the queue further than the one below.
 *
 * A connection whose write does not fit is paused, which keeps its writes in order. Free space goes
 * to the paused connections by priority, and then in the order in which they were paused.
 */
#ifndef VXC_GATEWAY_SCHEDULING_WRITE_FAIRNESS_H
#define VXC_GATEWAY_SCHEDULING_WRITE_FAIRNESS_H

#include <stdint.h>
#include <sys/queue.h>

struct vxc_caller;
struct vxc_gateway;

/* Namespaces whose ids differ by a multiple of this prime share a counter. */
enum { VXC_FAIRNESS_NAMESPACES = 1021 };

/* Bytes written, as of `period`. The count is halved in each later period. */
struct vxc_write_usage {
    uint64_t bytes, period;
};

struct vxc_write_fairness_account {
    struct vxc_write_usage usage;
    uint64_t waiting_size; /* size of the write that paused the connection; 0 = not paused */
    uint64_t credit;       /* bytes that may be written regardless of the queue */
    uint64_t credit_turn;  /* the only turn in which `credit` is valid */
    TAILQ_ENTRY(vxc_caller) paused_link;
};

struct vxc_write_fairness {
    TAILQ_HEAD(, vxc_caller) paused;
    uint64_t paused_count;
    uint64_t turn;
    uint64_t free_bytes; /* bytes that any write may use in this turn */
    uint64_t credits;    /* bytes granted for this turn and not used yet */
    uint64_t scheduled_ms;
    uint64_t period, period_ms; /* the current period's number and start time */
    struct vxc_write_usage heaviest_namespace, heaviest_connection;
    struct vxc_write_usage namespaces[VXC_FAIRNESS_NAMESPACES];
};

/* Counts a write of this size. If it returns false, put the frame back; the connection is resumed
 * later. */
bool vxc_write_fairness_admit(struct vxc_caller *caller, uint64_t size);
/* Removes the connection from the paused list. */
void vxc_write_fairness_unpause(struct vxc_caller *caller);
/* Resumes paused writers. Call it once per turn, after apply. Returns the ms until the next call is
 * due. */
uint64_t vxc_write_fairness_turn(struct vxc_gateway *gateway);

#endif
