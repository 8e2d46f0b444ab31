/* --discover in a node.
 *
 * With an empty data directory, the start first runs the node as a candidate (candidate.c): it
 * listens, but opens no storage, until discovery has given it a node id and a cluster id. Both
 * are saved in DATA/discovery, which stands in for the options --node-id and --initial-cluster
 * or --join until the cluster id is in the vote. A node with data takes its id from the
 * directory.
 *
 * A running node (discover.c) responds to candidates, and with --discover keeps asking the same
 * names. That is how a standby is promoted, members with new addresses are found, and a second
 * cluster is reported. It does not ask a member again that has stayed connected since it answered.
 */
#ifndef VXC_NODE_LIFECYCLE_DISCOVER_H
#define VXC_NODE_LIFECYCLE_DISCOVER_H

#include "cluster/discovery/discovery.h"

struct vxc_node;

/* What decides whether a member reuses the answers of earlier rounds. */
struct vxc_known_answers {
    uint64_t primary_id; /* at the start of the round; 0 = none, or it was silent */
    uint64_t since_ms;   /* answers from before this time are outdated */
    uint64_t recheck_ms; /* when one address is asked regardless; 0 = not scheduled */
    uint64_t rechecks;
    char recheck_address[VXC_ADDRESS_TEXT_MAX]; /* that address, in the next round; "" = none */
};

/* ---- candidate.c ---- */

/* Ends VXC_STATE_OPENING. Claims the locked directory for the node's id, or begins to discover. */
int vxc_node_identify(struct vxc_node *node, struct vxc_error *err);
/* A turn in VXC_STATE_DISCOVERING. VXC_ECANCELED: the node was stopped. */
int vxc_node_discover(struct vxc_node *node, uint64_t *wait_ms, struct vxc_error *err);
/* Closes the candidate and its listener, if there is one. */
void vxc_node_close_candidate(struct vxc_node *node);
/* Deletes DATA/discovery, once the vote has the cluster id. */
void vxc_node_forget_discovery(struct vxc_node *node);

/* ---- discover.c ---- */

/* Creates node->discovery on the open listener with these three callbacks of `hooks`. */
int vxc_node_open_discovery(struct vxc_node *node, const struct vxc_discovery_options *hooks,
                            struct vxc_error *err);
/* The same for a member. */
int vxc_node_open_member_discovery(struct vxc_node *node, struct vxc_error *err);

#endif
