/* The request and the response of discovery (peer_discover), decoded and authenticated.
 *
 * A *candidate* is a node with an empty data directory that has no node id yet. It is known by the
 * incarnation of its directory, a random number that no other directory has. */
#ifndef VXC_CLUSTER_DISCOVERY_EXCHANGE_H
#define VXC_CLUSTER_DISCOVERY_EXCHANGE_H

#include "cluster/cluster.h"

struct vxc_discovery_request {
    uint64_t incarnation;
    uint64_t node_id; /* 0 = a candidate */
    /* A candidate sends the id of the cluster that it wants to join. A member sends its own; for a
     * standby, that requests promotion. */
    bool has_cluster_id;
    uint8_t cluster_id[VXC_CLUSTER_ID_SIZE];
    char address[VXC_ADDRESS_TEXT_MAX]; /* of the sender; "" = not known */
    bool is_anonymous;                  /* received with neither a secret nor a node certificate */
};

/* The nodes that are to found a cluster, in the order of their ids from 1. */
struct vxc_founders {
    uint32_t count;
    struct vxc_founder {
        uint64_t incarnation;
        uint64_t attempt;
    } list[VXC_CONFIGURATION_MEMBERS_MAX];
};

struct vxc_discovery_response {
    uint64_t incarnation;
    uint64_t run_id;  /* differs between processes, even on copies of one directory */
    uint64_t node_id; /* 0 = a candidate */

    /* Set by a candidate: */
    uint32_t expect;
    uint64_t attempt;
    /* the founder list that it has durably agreed to in this attempt; count 0 = none */
    struct vxc_founders promised;
    char address[VXC_ADDRESS_TEXT_MAX]; /* the responder's; "" = not known yet */
    char site[VXC_SITE_TEXT_SIZE];      /* its --site; "" = none */
    /* a checksum of the founders that it would choose (the sum of their incarnations); 0 = none */
    uint64_t choice;

    /* Set by a member: */
    bool has_cluster_id;
    uint8_t cluster_id[VXC_CLUSTER_ID_SIZE];
    /* the primary's address; "" if it is the responder, or unknown */
    char primary[VXC_ADDRESS_TEXT_MAX];
    bool is_primary;
    uint64_t admitted_id;            /* the requester's id, once committed as a member; else 0 */
    char reason[VXC_ERROR_TEXT_MAX]; /* why it is not admitted, for the log */
};

/* The outcome of querying one address in a round. */
struct vxc_discovery_query_result {
    char address[VXC_ADDRESS_TEXT_MAX]; /* numeric, or a name that did not resolve */
    char name[VXC_ADDRESS_TEXT_MAX];    /* the name if it denotes only this node, else `address` */
    uint32_t position;                  /* the name's index in --discover */
    /* not in --discover: the primary that a member reported, or an extra address */
    bool is_referral;
    uint64_t queried_ms;    /* in an earlier round if the answer was reused */
    struct vxc_error error; /* code 0 = there is a response */
    struct vxc_discovery_response response;
};

#endif
