/* The network side of --discover: queries its addresses in rounds, and responds to other nodes. The
 * owner makes the decisions (formation.h, enrollment.h).
 *
 * An exchange is one connection with one request and one response, authenticated like a peer
 * connection (channel.h). A round resolves all names, queries all addresses concurrently, and ends
 * when each has responded or failed, or after VXC_DISCOVERY_ROUND_MS. It also queries the primary
 * that a member named in the previous round, and the owner's extra addresses. An address is skipped
 * while the owner considers its last answer current.
 *
 * Loop thread only.
 */
#ifndef VXC_CLUSTER_DISCOVERY_DISCOVERY_H
#define VXC_CLUSTER_DISCOVERY_DISCOVERY_H

#include "cluster/discovery/exchange.h"

struct vxc_discovery;

struct vxc_discovery_options {
    const struct vxc_cluster_address_list *names; /* copied; count 0 = this node only responds */
    bool prefers_ipv6;                            /* for names with both IPv4 and IPv6 addresses */
    /* The single address on which this node listens, unless that is loopback; else NULL. It is
     * queried instead when a name resolves only to loopback, and so means this host. Borrowed. */
    const char *network_host;
    struct vxc_slice secret; /* size 0 = none; copied */
    const char *secret_file; /* borrowed */
    bool refuses_anonymous;
    struct vxc_listener *listener; /* borrowed */
    const struct vxc_clock *clock;

    void *data;
    /* These fill in this node's request and response. */
    void (*request)(void *data, struct vxc_discovery_request *request);
    void (*respond)(void *data, const struct vxc_discovery_request *request,
                    struct vxc_discovery_response *response);
    /* Adds extra addresses to the round that is starting. */
    void (*add_addresses)(void *data, struct vxc_cluster_address_list *extra);
    /* Whether an answer of the previous round can be reused. NULL = never. */
    bool (*is_current)(void *data, const struct vxc_discovery_query_result *answer);
    /* The answers are borrowed. Returns the ms until the next round, to which jitter is added. */
    uint64_t (*on_round)(void *data, const struct vxc_discovery_query_result *answers,
                         size_t count);
};

[[nodiscard]] int vxc_discovery_create(const struct vxc_discovery_options *options,
                                       struct vxc_discovery **discovery, struct vxc_error *err);
/* Closes its connections. Accepts NULL. */
void vxc_discovery_free(struct vxc_discovery *discovery);

/* Takes over a connection whose first frame is a peer_discover, responds and closes it. */
void vxc_discovery_accept(struct vxc_discovery *discovery, struct vxc_conn *conn,
                          const struct vxc_frame *frame);

/* Runs in each turn. Returns the ms until the next turn is due. */
uint64_t vxc_discovery_turn(struct vxc_discovery *discovery);

#endif
