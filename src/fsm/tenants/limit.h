/* Tenant limits: optional caps on a namespace's bytes and on a user's connections and sessions.
 *
 * Limits are replicated state (format 3). Bytes and sessions are enforced when a command is
 * applied, so every member decides alike. Connections are enforced by each node's gateway.
 */
#ifndef VXC_FSM_TENANTS_LIMIT_H
#define VXC_FSM_TENANTS_LIMIT_H

#include "base/bytes.h"

#include <stdint.h>

struct vxc_fsm;

/* X(NAME, number, text). The numbers are stored and sent, so they never change meaning. */
#define VXC_RESOURCE_MAP(X)                                                                        \
    X(NAMESPACE_BYTES, 1, "namespace-bytes")                                                       \
    X(USER_CONNECTIONS, 2, "user-connections")                                                     \
    X(USER_SESSIONS, 3, "user-sessions")

enum vxc_resource : uint8_t {
#define X(NAME, number, text) VXC_RESOURCE_##NAME = (number),
    VXC_RESOURCE_MAP(X)
#undef X
        VXC_RESOURCE_END
};

/* NULL for an unknown number. */
const char *vxc_resource_name(uint64_t resource);

/* Error texts for VXC_ELIMIT. The gateway recognizes them by pointer, and adds the name, limit and
 * usage. */
extern const char vxc_text_namespace_bytes[];
extern const char vxc_text_user_sessions[];

struct vxc_limit_view {
    enum vxc_resource resource;
    struct vxc_slice name; /* namespace or user name; borrowed until the next apply */
    uint64_t limit;
    uint64_t used; /* 0 for connections, which the state does not count */
};

/* False when there is no such limit. */
bool vxc_fsm_namespace_limit(struct vxc_fsm *fsm, uint64_t namespace_id,
                             struct vxc_limit_view *view);
bool vxc_fsm_user_limit(struct vxc_fsm *fsm, enum vxc_resource resource, struct vxc_slice user,
                        struct vxc_limit_view *view);
/* Calls `each` for every limit, in no particular order. */
void vxc_fsm_each_limit(struct vxc_fsm *fsm,
                        void (*each)(void *data, const struct vxc_limit_view *view), void *data);

/* Decodes the second item of a LIMIT_LIST pair; the name borrows from it. False if malformed. */
bool vxc_limit_decode(struct vxc_slice record, struct vxc_limit_view *view);

#endif
