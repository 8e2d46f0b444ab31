/* Tenant limits in the gateway: counts each user's connections, explains rejections, and reports
 * usage. The limits themselves are replicated (fsm/tenants/limit.h).
 *
 * An authenticated connection takes one of its user's slots on this node. One that finds no slot is
 * an excess connection: its requests fail, and like a denied connection it yields its client slot
 * and is soon closed (revocation.c). If it resumes a session, it takes the slot of that session's
 * previous connection, which may be half-open. */
#ifndef VXC_GATEWAY_AUTH_LIMIT_H
#define VXC_GATEWAY_AUTH_LIMIT_H

#include "fsm/tenants/limit.h"
#include "gateway/gateway.h"

struct vxc_caller;
struct vxc_user_slots;

/* A connection's place in its user's connection limit; zero-initialized. */
struct vxc_connection_slot {
    struct vxc_user_slots *user; /* NULL = holds no slot */
    bool is_excess;
};

struct vxc_connection_slots {
    struct vxc_user_slots *users; /* users with connections, hashed by name */
    uint64_t rejections_total[VXC_RESOURCE_END];
};

/* Takes a slot for the caller's current identity, and releases any previous one. */
void vxc_connection_slot_take(struct vxc_caller *caller);
void vxc_connection_slot_release(struct vxc_caller *caller);
/* Checks a request on an excess connection. Returns false after rejecting it. */
bool vxc_connection_slot_admit_excess(struct vxc_caller *caller, const struct vxc_frame *frame,
                                      const struct vxc_message *message);

/* If `text` is a tenant limit error, counts and audits it, and returns a message with the name and
 * usage, written to `buffer`. Otherwise returns `text`. */
const char *vxc_limit_explain(struct vxc_caller *caller, uint16_t kind, const char *text,
                              char *buffer, size_t size);

/* Fills in the usage of a connection limit, which only this node knows. */
void vxc_limit_fill_usage(const struct vxc_gateway *gateway, struct vxc_limit_view *view);
/* Calls `each` for every limit, including its usage. */
void vxc_gateway_each_limit(struct vxc_gateway *gateway,
                            void (*each)(void *data, const struct vxc_limit_view *view),
                            void *data);
uint64_t vxc_gateway_limit_rejections(const struct vxc_gateway *gateway,
                                      enum vxc_resource resource);

#endif
