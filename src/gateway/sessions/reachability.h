/* Counts the clients that reach the primary, and those that cannot. The replica compares the two.
 *
 * A follower counts the *stranded* ones: authenticated clients whose latest hello reports that the
 * primary of the current term accepts no connection. Repeated hellos without that report cannot be
 * distinguished from status polls.
 *
 * The primary counts the *served* ones: remote clients that have sent a request recently, or whose
 * session is pinged on time. A client stops sending when it gets no responses, so this covers both
 * directions.
 *
 * Both count processes, and only open connections, so a loop of commands is one client. */
#ifndef VXC_GATEWAY_SESSIONS_REACHABILITY_H
#define VXC_GATEWAY_SESSIONS_REACHABILITY_H

#include <stdint.h>
#include <sys/queue.h>

struct vxc_caller;
struct vxc_gateway;
struct vxc_msg_hello;

/* Whether one connection's client reaches the primary. */
struct vxc_reachability_evidence {
    uint64_t process_id; /* 0 = unknown */
    /* term whose primary the client reports as unreachable; 0 = the client reaches this primary */
    uint64_t unreachable_term;
    uint64_t until_ms; /* when the evidence expires; 0 = the connection is not listed */
    LIST_ENTRY(vxc_caller) link;
};

struct vxc_reachability {
    LIST_HEAD(, vxc_caller) callers;
    uint32_t count;
    uint64_t due_ms;   /* time of the next report */
    bool has_reported; /* the last report had a nonzero count */
};

/* Call it after the hello has been authenticated. */
void vxc_reachability_on_hello(struct vxc_caller *caller, const struct vxc_msg_hello *hello);
void vxc_reachability_on_request(struct vxc_caller *caller, uint16_t kind);
void vxc_reachability_forget_caller(struct vxc_caller *caller);
/* Reports to the replica if that is due. Returns the ms until the next report, or UINT64_MAX. */
uint64_t vxc_reachability_turn(struct vxc_gateway *gateway);

#endif
