#include "client/connection/redirect.h"

#include <stdio.h>
#include <string.h>

void vxc_redirect_clear(struct vxc_redirect *redirect)
{
    memset(redirect, 0, sizeof *redirect);
}

void vxc_redirect_on_not_primary(struct vxc_redirect *redirect, const struct vxc_endpoint *from,
                                 const struct vxc_endpoint *named)
{
    if (named == NULL) {
        if (vxc_endpoints_equal(from, &redirect->follower) ||
            vxc_endpoints_equal(from, &redirect->primary)) {
            vxc_redirect_clear(redirect);
        }
        return;
    }
    if (!vxc_endpoints_equal(named, &redirect->primary)) {
        redirect->failure[0] = '\0';
    }
    redirect->follower = *from;
    redirect->primary = *named;
    if (vxc_endpoints_equal(from, named)) {
        (void)snprintf(redirect->failure, sizeof redirect->failure,
                       "the node at that address is not the primary");
    }
}

void vxc_redirect_on_connect_failed(struct vxc_redirect *redirect, const struct vxc_endpoint *at,
                                    const char *reason)
{
    if (vxc_endpoints_equal(at, &redirect->follower)) {
        vxc_redirect_clear(redirect); /* the follower's redirect may be outdated */
    } else if (vxc_endpoints_equal(at, &redirect->primary)) {
        (void)snprintf(redirect->failure, sizeof redirect->failure, "%s", reason);
    }
}

void vxc_redirect_describe(const struct vxc_redirect *redirect, char *text, size_t size)
{
    char primary[VXC_ENDPOINT_TEXT_SIZE], follower[VXC_ENDPOINT_TEXT_SIZE];

    text[0] = '\0';
    if (redirect->failure[0] == '\0') {
        return;
    }
    vxc_endpoint_format(&redirect->primary, primary);
    vxc_endpoint_format(&redirect->follower, follower);
    (void)snprintf(text, size,
                   "the primary at %s is unreachable (%s), but %s redirects to it; if it is "
                   "running, make that address reachable, list an endpoint for every member, or "
                   "point the load balancer or port forward at the primary",
                   primary, redirect->failure, follower);
}
