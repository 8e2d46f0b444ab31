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

/* Part of a caller; zero at first. */
struct vxc_slot {
    struct vxc_user_slots *user; /* whose slot it holds; NULL = none */
    bool is_excess;
};

/* Part of the gateway. */
struct vxc_slots {
    struct vxc_user_slots *users; /* hash by name, of those with connections */
    uint64_t rejections_total[VXC_RESOURCE_END];
};

/* Takes a slot for the caller's current identity, in place of any that it held before. */
void vxc_slot_take(struct vxc_caller *caller);
void vxc_slot_release(struct vxc_caller *caller);
/* For a request on an excess connection. False: it has been rejected. */
bool vxc_slot_admit(struct vxc_caller *caller, const struct vxc_frame *frame,
                    const struct vxc_message *message);

/* If `text` says that a limit rejected the caller's request, counts and audits that, and returns a
 * text with the name and the figures, written to `buffer`. Otherwise returns `text`. */
const char *vxc_limit_explain(struct vxc_caller *caller, uint16_t kind, const char *text,
                              char *buffer, size_t size);

/* Fills in the usage of a connection limit, which only this node knows. */
void vxc_limit_complete(const struct vxc_gateway *gateway, struct vxc_limit_view *view);
/* Calls `each` for every limit, completed. */
void vxc_gateway_each_limit(struct vxc_gateway *gateway,
                            void (*each)(void *data, const struct vxc_limit_view *view),
                            void *data);
uint64_t vxc_gateway_limit_rejections(const struct vxc_gateway *gateway,
                                      enum vxc_resource resource);

#endif
