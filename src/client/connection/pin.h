/* Pins a client to one cluster, for tools that open a client to each address in a member list. Such
 * an address is passed as an endpoint but was learned, so it must lead to the same cluster.
 */
#ifndef VXC_CLIENT_CONNECTION_PIN_H
#define VXC_CLIENT_CONNECTION_PIN_H

#include "client/connection/router.h"
#include "vxc/client.h"

struct vxc_cluster_pin {
    uint8_t id[VXC_ROUTER_CLUSTER_ID_SIZE]; /* zeros: not known */
};

/* Gets the cluster id that the client's endpoints reported last. */
void vxc_client_cluster_id(struct vxc_client *client, struct vxc_cluster_pin *pin);
/* Makes the client reject nodes of other clusters. Call it before the first request. */
void vxc_client_pin(struct vxc_client *client, const struct vxc_cluster_pin *pin);
/* Whether a pinned client has found a node of another cluster. */
bool vxc_client_found_other_cluster(struct vxc_client *client);

#endif
