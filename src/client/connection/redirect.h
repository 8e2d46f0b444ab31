/* The latest redirect to a primary and why it failed. Distinguishes an unreachable primary from a
 * missing one. */
#ifndef VXC_CLIENT_CONNECTION_REDIRECT_H
#define VXC_CLIENT_CONNECTION_REDIRECT_H

#include "client/connection/endpoint.h"

/* bytes with NUL; leaves space for the remedy in an error */
constexpr unsigned VXC_REDIRECT_FAILURE_SIZE = 160;

/* All zeros: no node currently names a primary. */
struct vxc_redirect {
    struct vxc_endpoint follower, primary;
    char failure[VXC_REDIRECT_FAILURE_SIZE]; /* "": not known to be unreachable */
};

/* Records that the node at `from` is not the primary. `named` is the primary that it knows, or
 * NULL. */
void vxc_redirect_on_not_primary(struct vxc_redirect *redirect, const struct vxc_endpoint *from,
                                 const struct vxc_endpoint *named);
/* Records that no usable connection could be made to this endpoint. */
void vxc_redirect_on_connect_failed(struct vxc_redirect *redirect, const struct vxc_endpoint *at,
                                    const char *reason);
void vxc_redirect_clear(struct vxc_redirect *redirect);
/* Writes the problem and its remedy, or "" unless a primary is known to be unreachable. */
void vxc_redirect_describe(const struct vxc_redirect *redirect, char *text, size_t size);

#endif
