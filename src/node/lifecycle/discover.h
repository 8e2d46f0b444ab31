/* Automatic cluster formation (--discover) in a node.
 *
 * With an empty data directory, the node first runs as a candidate (candidate.c): it listens, but
 * opens no storage, until discovery has given it a node id and a cluster id. Both are saved in
 * DATA/discovery, which replaces the options --node-id and --initial-cluster or --join until the
 * vote file has the cluster id. A node with data takes its id from the directory.
 *
 * A running node (discover.c) responds to candidates, and with --discover keeps polling the same
 * names. That promotes standbys, finds members with new addresses and detects a second cluster. It
 * skips a member that has stayed connected since its last response.
 */
#ifndef VXC_NODE_LIFECYCLE_DISCOVER_H
#define VXC_NODE_LIFECYCLE_DISCOVER_H

#include "cluster/discovery/discovery.h"

struct vxc_node;

/* Determines whether a member reuses discovery responses from earlier rounds. */
struct vxc_discovery_response_cache_state {
    uint64_t primary_id; /* the primary at the start of the discovery round; 0 = none, or silent */
    uint64_t since_ms;   /* responses from before this time must not be reused */
    uint64_t recheck_ms; /* when to poll one address unconditionally; 0 = not scheduled */
    uint64_t rechecks;
    /* the address to recheck in the next round; "" = none */
    char recheck_address[VXC_ADDRESS_TEXT_MAX];
};

/* ---- candidate.c ---- */

/* Ends VXC_STATE_OPENING: claims the locked directory for the node's id, or starts discovery. */
[[nodiscard]] int vxc_node_determine_id(struct vxc_node *node, struct vxc_error *err);
/* Runs one turn in VXC_STATE_DISCOVERING. VXC_ECANCELED: the node was stopped. */
[[nodiscard]] int vxc_node_discover(struct vxc_node *node, uint64_t *wait_ms,
                                    struct vxc_error *err);
/* Closes the candidate and its listener, if there is one. */
void vxc_node_close_candidate(struct vxc_node *node);
/* Deletes DATA/discovery, once the vote file has the cluster id. */
void vxc_node_delete_discovery_file(struct vxc_node *node);

/* ---- discover.c ---- */

/* Creates node->discovery on the open listener, with the callbacks in `hooks`. */
[[nodiscard]] int vxc_node_open_discovery(struct vxc_node *node,
                                          const struct vxc_discovery_options *hooks,
                                          struct vxc_error *err);
/* Creates node->discovery with the callbacks of a cluster member. */
[[nodiscard]] int vxc_node_open_member_discovery(struct vxc_node *node, struct vxc_error *err);

#endif
