/* Decides which cluster a starting node founds, joins or continues, from its options and its data
 * directory. The decisions precede the start of the replica, so a rejected node has served and
 * promised nothing. No I/O; start.c carries them out.
 *
 * Probation. A node with an empty directory and no peers in its options founds its own cluster. It
 * may instead be a member whose disk is not mounted, and would then serve an empty state. The other
 * members keep dialing its address, and the node exits if one of them proves that it has the
 * secret. So the node
 *
 *   - listens for VXC_PROBATION_WAIT_MS before it serves, at each start during probation, if it has
 *     a secret and a fixed port;
 *   - exits on such a contact until it is VXC_PROBATION_S old or has another member.
 *
 * After that, a peer that remembers another cluster cannot stop it.
 *
 * Growth. Several nodes that began alone can later be given the same --discover and --expect. Each
 * then waits for a majority of --expect before it serves applications, and at most one can get it.
 * --cluster-id shows that the operator has chosen this cluster, and ends the wait.
 */
#ifndef VXC_NODE_LIFECYCLE_FOUNDING_H
#define VXC_NODE_LIFECYCLE_FOUNDING_H

#include "node/config/config.h"
#include "node/data/storage_summary.h"

struct vxc_founding_inputs {
    const struct vxc_config *options;     /* borrowed */
    struct vxc_cluster_address_list spec; /* --initial-cluster, --join or the discovered founders */
    bool is_discovered;                   /* DATA/discovery has the id of the cluster */
    uint8_t discovered_id[VXC_CLUSTER_ID_SIZE];
    struct vxc_storage_summary stored;
    bool is_repairing;       /* the state is lost */
    bool knows_peers;        /* DATA/peers is not empty */
    uint64_t restored_index; /* of the first entry after a restore; 0 = not restored */
    /* Unix time at which the node founded a single-node cluster, from DATA/alone; 0 = none */
    uint64_t founded_s;
};

struct vxc_founding_plan {
    bool ignores_spec;    /* the stored membership takes precedence over `spec` */
    bool awaits_cluster;  /* the node has no data yet from the cluster in --cluster-id */
    bool awaits_peers;    /* the node listens for peers before it serves */
    bool awaits_majority; /* of --expect, before it serves applications */
    /* remaining seconds in which the new single node stops if a cluster that lists it as a member
     * contacts it; 0 = none */
    uint64_t probation_s;
    uint64_t founded_s; /* the value to store in DATA/alone */
};

/* The id of the node's cluster; NULL = it has none yet. */
const uint8_t *vxc_founding_cluster_id(const struct vxc_founding_inputs *f);
/* The id in --cluster-id; false = not set. */
bool vxc_founding_configured_cluster_id(const struct vxc_founding_inputs *f,
                                        uint8_t id[VXC_CLUSTER_ID_SIZE]);
/* Whether `spec` lists founders, as opposed to addresses to join or nothing. */
bool vxc_founding_lists_members(const struct vxc_founding_inputs *f);

/* True if the node founded its cluster because its options named no peers, and now they do. It then
 * starts as an empty node, provided that the cluster is unused. Does not need `stored`. */
bool vxc_founding_options_now_name_peers(const struct vxc_founding_inputs *f);

/* True if the log and the state must be deleted first. A founder that has neither voted nor
 * received an entry has made no commitment in Raft. It drops log entry 1 when the operator corrects
 * the list, or changes to --join or --cluster-id. */
bool vxc_founding_must_discard_storage(const struct vxc_founding_inputs *f);

/* VXC_EINVAL: the directory contradicts the options; VXC_EFOREIGN: it contradicts --cluster-id. */
[[nodiscard]] int vxc_founding_decide(const struct vxc_founding_inputs *f, uint64_t now_s,
                                      struct vxc_founding_plan *plan, struct vxc_error *err);
/* VXC_EFOREIGN: the cluster id differs from --cluster-id. */
[[nodiscard]] int vxc_founding_check_cluster_id_option(const struct vxc_founding_inputs *f,
                                                       struct vxc_error *err);

/* Configures whether a replica with an empty directory founds or joins a cluster. *options borrows
 * *initial and *f. */
void vxc_founding_set_replica_options(const struct vxc_founding_inputs *f,
                                      struct vxc_configuration *initial,
                                      struct vxc_replica_options *options);

#endif
