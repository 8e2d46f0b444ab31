/* Publishes the node's address in DIR/endpoint. Lack of space must not fail the start, because
 * only a running node can delete data, so the write is then retried. */
#include "node/node_internal.h"

enum { RETRY_MS = 1000 }; /* infrequent enough not to delay requests */

int vxc_node_write_endpoint(struct vxc_node *n, struct vxc_error *err)
{
    const int rv = vxc_identity_write_endpoint(&n->identity, n->address, err);

    if (rv != VXC_ENOSPC) {
        return rv;
    }
    vxc_logger_event(&n->logger, VXC_LOGGED_ENDPOINT_DELAYED,
                     "file=\"%s/endpoint\" address=%s why=\"the disk is full\"", n->identity.path,
                     n->address);
    n->endpoint_retry_ms = vxc_clock_ms(n->clock) + RETRY_MS;
    return 0;
}

uint64_t vxc_node_maintain_endpoint_file(struct vxc_node *n)
{
    if (n->endpoint_retry_ms != 0 && vxc_clock_ms(n->clock) >= n->endpoint_retry_ms) {
        const int rv = vxc_identity_write_endpoint(&n->identity, n->address, NULL);

        n->endpoint_retry_ms = rv == 0 ? 0 : vxc_clock_ms(n->clock) + RETRY_MS;
    }
    return n->endpoint_retry_ms == 0 ? UINT64_MAX : RETRY_MS;
}
