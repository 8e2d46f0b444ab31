/* For tools that open a client of their own to each address in a member list. Such an address was
 * learned, although that client gets it as an endpoint, so it must lead to the same cluster. */
#ifndef VXC_CLIENT_CONNECTION_PIN_H
#define VXC_CLIENT_CONNECTION_PIN_H

#include "client/connection/router.h"
#include "vxc/client.h"

struct vxc_cluster_pin {
    uint8_t id[VXC_ROUTER_CLUSTER_ID_SIZE]; /* zeros: not known */
};

/* The cluster that the client's endpoints led to last. */
void vxc_client_cluster_id(struct vxc_client *client, struct vxc_cluster_pin *pin);
/* Makes the client reject nodes of other clusters. Call it before the first request. */
void vxc_client_pin(struct vxc_client *client, const struct vxc_cluster_pin *pin);
/* Whether a pinned client has found a node of another cluster. */
bool vxc_client_found_other_cluster(struct vxc_client *client);

#endif
