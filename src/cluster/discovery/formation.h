/* How a candidate (exchange.h) becomes a member: the decisions of --discover. No I/O and no clock.
 *
 * The owner queries every address of --discover in rounds, passes the answers of each round to
 * vxc_formation_decide(), and responds to other nodes with vxc_formation_fill_response().
 *
 * Joining. If any answer comes from a cluster, the candidate never founds one. It asks the primary
 * for an id (enrollment.h) and waits until it has one. An authenticated request from a member has
 * the same effect: --discover may name only a lost site, so the owner queries that member too.
 *
 * Founding is an atomic commit among exactly `expect` candidates:
 *
 *   1. A candidate whose round shows exactly that many, itself included, and no address without a
 *      response, durably promises itself to their list. If it shows more, the founders are the
 *      first ones in --discover, provided that the rest are in other sites and choose the same.
 *   2. A candidate that sees the same promise from all of them, or a member of the cluster that
 *      they found, becomes a founder. Its id is its position in the list, and the cluster id is the
 *      hash of the list, so the peer handshake rejects the founders of any other list.
 *
 * A list names each candidate together with an attempt number, and a candidate makes at most one
 * promise per attempt. A list can therefore never complete once one of its candidates has promised
 * another list or begun a later attempt. Only that evidence releases a promise; no timeout does. So
 * no node founds two clusters, and two clusters need twice `expect` empty nodes.
 */
#ifndef VXC_CLUSTER_DISCOVERY_FORMATION_H
#define VXC_CLUSTER_DISCOVERY_FORMATION_H

#include "cluster/discovery/exchange.h"

/* What must survive a crash. */
struct vxc_formation_record {
    uint64_t incarnation;
    uint64_t attempt;
    struct vxc_founders promised; /* count 0 = none */
    struct vxc_cluster_address_list
        addresses;    /* the ids and addresses of the founders in `promised` */
    uint64_t node_id; /* the outcome; 0 = none yet */
    uint8_t cluster_id[VXC_CLUSTER_ID_SIZE];
};

/* Zero-initialize, and set the fields before `reason`. */
struct vxc_formation {
    uint32_t expect;
    uint64_t run_id;                    /* random for each process; never 0 */
    const uint8_t *pinned_id;           /* --cluster-id; NULL = none; borrowed */
    char address[VXC_ADDRESS_TEXT_MAX]; /* of this node; "" = not known; may change */
    char site[VXC_SITE_TEXT_SIZE];      /* "" = none */
    /* must not agree to found a cluster yet, since an existing one may still make contact */
    bool is_listening;
    struct vxc_formation_record record; /* as loaded, or only a new incarnation */

    char reason[VXC_ERROR_TEXT_MAX]; /* what it is waiting for, as of the last round */
    /* the last request from a member of an existing cluster, which is then queried too; node_id 0 =
     * none */
    struct vxc_discovery_request contact;
    /* private: */
    uint64_t choice;
    bool has_seen_cluster;
    bool wants_cluster; /* the last round showed exactly one cluster that it may join */
    uint8_t seen_id[VXC_CLUSTER_ID_SIZE];
};

enum vxc_formation_step {
    VXC_FORMATION_WAIT, /* nothing has changed */
    VXC_FORMATION_SAVE, /* the record has changed: make it durable before any further response */
    /* The record has the node id and the cluster id: make it durable, then start the node with its
     * incarnation. If `promised` lists founders, the node is one of them; otherwise it joins. A
     * restart that loads such a record keeps that outcome. */
    VXC_FORMATION_DONE,
};

void vxc_formation_fill_request(const struct vxc_formation *formation,
                                struct vxc_discovery_request *request);
/* Records a request that this candidate has received. */
void vxc_formation_on_request(struct vxc_formation *formation,
                              const struct vxc_discovery_request *request);
void vxc_formation_fill_response(const struct vxc_formation *formation,
                                 struct vxc_discovery_response *response);
/* `answers` has one element for each address that was queried and each name that did not
 * resolve. */
enum vxc_formation_step vxc_formation_decide(struct vxc_formation *formation,
                                             const struct vxc_discovery_query_result *answers,
                                             size_t count);

/* The id of the cluster that these founders create. */
void vxc_founders_cluster_id(const struct vxc_founders *founders, uint8_t id[VXC_CLUSTER_ID_SIZE]);
/* 16 bytes per founder. VXC_ENOMEM; VXC_EPROTO. */
[[nodiscard]] int vxc_founders_encode(const struct vxc_founders *founders, struct vxc_buffer *out);
[[nodiscard]] int vxc_founders_decode(struct vxc_slice bytes, struct vxc_founders *founders);

/* The record as a file (docs/reference/format.md). VXC_ENOMEM; VXC_ECORRUPT, VXC_EVERSION. */
[[nodiscard]] int vxc_formation_record_encode(const struct vxc_formation_record *record,
                                              struct vxc_buffer *out);
[[nodiscard]] int vxc_formation_record_decode(struct vxc_slice bytes,
                                              struct vxc_formation_record *record);

#endif
