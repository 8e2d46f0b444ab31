/* The cluster as one node sees it: who the other members are, where they live, and the connections
 * that carry the replicas' messages.
 *
 * Every node dials every other member and sends on that connection. What it receives comes on the
 * connection that the other one dialed. So each direction has one connection, frames keep their
 * order, and a new connection of a node ends its old one before its first frame is looked at.
 *
 *   dialer                                acceptor
 *   peer_hello (who I am, whom I mean) →
 *                                      ←  peer_challenge (who I am, proof of the secret)
 *   peer_proof (and my founders)       →
 *                                      ←  peer_welcome
 *   peer_append, peer_vote, …          →
 *
 * The proofs are HMAC-SHA-256, keyed by the shared secret, of all that was said (proof.h). Nothing
 * of a connection reaches the replica before the proof is accepted, and until then its frames are
 * small. The engine checks what a peer says once more (vxc_engine_receive). A node without a secret
 * has peers only on loopback (cluster_trust.c).
 *
 * Who may take part: a member of the configuration, and any node that knows the cluster's id,
 * because it may be a member by a configuration that this node has yet to get. It has to be of this
 * cluster or of none yet, and to have the incarnation that the replicated table of members has for
 * it. Any node that knows the secret may connect to a node that joins. A member with another
 * incarnation has lost its disk. A member with an earlier life, with another life of the same
 * number, or with a shorter log than it has acknowledged runs on an old copy of its disk. Both are
 * refused and told why and what to do, and the log says so. Until a cluster has an id, its founders
 * must agree on who they are (cluster_identity.c).
 *
 * A peer says in its hello where it is. Until it has, options, other members and the replicated
 * table do (cluster_address.c).
 *
 * What waits for a peer waits in the replica, as ranges of the log. At most
 * VXC_PEER_OUTBOUND_BYTES_MAX wait in a connection. A peer that reads nothing for
 * VXC_PEER_SILENCE_MS is disconnected and dialed anew, and so is one whose machine does not answer
 * for two election timeouts. A peer that is heard again after a silence, on its own connection, is
 * dialed at once if our connection waits for the network.
 *
 * Loop thread only.
 */
#ifndef VXC_CLUSTER_CLUSTER_H
#define VXC_CLUSTER_CLUSTER_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/log/logger.h"
#include "base/system/clock.h"
#include "base/text/endpoint.h"
#include "consensus/replica/replica.h"
#include "fsm/fsm.h"
#include "net/listener.h"

#include <stdbool.h>
#include <stdint.h>

struct vxc_cluster;
struct vxc_message;

/* "ID=host:port," of all members, with its NUL */
enum { VXC_PLACES_TEXT_MAX = VXC_CONFIGURATION_MEMBERS_MAX * (VXC_ADDRESS_TEXT_MAX + 12) };

enum {
    VXC_CLUSTER_ID_SIZE = 16,
    VXC_CLUSTER_ID_TEXT_SIZE = 2 * VXC_CLUSTER_ID_SIZE + 1,
    VXC_MEMBER_IDS_TEXT_SIZE = 21 * VXC_CONFIGURATION_MEMBERS_MAX, /* 20 digits and a separator */
};

/* In hexadecimal, as vxc status shows it. */
void vxc_cluster_id_text(const uint8_t id[VXC_CLUSTER_ID_SIZE],
                         char text[VXC_CLUSTER_ID_TEXT_SIZE]);
/* The reverse. VXC_EINVAL, also for all zeros, which a node shows before it has an id. */
int vxc_cluster_parse_id(const char *text, uint8_t id[VXC_CLUSTER_ID_SIZE], struct vxc_error *err);
/* "1,2,3" */
void vxc_member_ids_text(const struct vxc_configuration *members,
                         char text[VXC_MEMBER_IDS_TEXT_SIZE]);
/* Ignores order and roles. */
bool vxc_member_ids_equal(const struct vxc_configuration *a, const struct vxc_configuration *b);

/* --initial-cluster or --join, parsed. */
struct vxc_cluster_spec {
    uint32_t count;
    struct vxc_cluster_address {
        uint64_t id; /* 0: not known (--join) */
        char address[VXC_ADDRESS_TEXT_MAX];
    } members[VXC_CONFIGURATION_MEMBERS_MAX];
};

/* "1=host:port,2=host:port,…": ids and addresses each once. VXC_EINVAL says what is wrong where. */
int vxc_cluster_parse_initial(const char *text, struct vxc_cluster_spec *spec,
                              struct vxc_error *err);
/* "host:port,host:port,…" */
int vxc_cluster_parse_join(const char *text, struct vxc_cluster_spec *spec, struct vxc_error *err);

/* "host,host:port,…", as in --discover; `port` is for the hosts without one. */
int vxc_cluster_parse_discover(const char *text, uint16_t port, struct vxc_cluster_spec *spec,
                               struct vxc_error *err);

/* "HOST" or "HOST:PORT", as in --advertise: the host as it stands before a port, and the port; 0 =
 * not given. */
int vxc_cluster_parse_advertised(const char *text, char host[VXC_ADDRESS_TEXT_MAX], uint16_t *port,
                                 struct vxc_error *err);

/* Do the two, "host:port", lead to the same place, as far as one can see without looking names
 * up? */
bool vxc_address_is_same(const char *a, const char *b);

/* An address that is too long becomes "". */
void vxc_address_copy(char to[VXC_ADDRESS_TEXT_MAX], struct vxc_slice from);
bool vxc_address_is_loopback(const char *address);
/* VXC_EINVAL if a new member would be on loopback, where a voter on a network cannot reach it. */
int vxc_address_check_network(const char *address, uint64_t voter_id, const char *voter_address,
                              struct vxc_error *err);

/* Where `id` is to be reached; NULL: it is not in there. */
const char *vxc_cluster_spec_address(const struct vxc_cluster_spec *spec, uint64_t id);

struct vxc_cluster_options {
    uint64_t node_id;
    uint64_t incarnation; /* of the data directory: never the same again */
    uint64_t life; /* this start of it: which one in the upper half, a random number in the lower */
    uint32_t election_timeout_ms;
    const char *address;   /* where this node can be reached; "" = not known; copied */
    bool address_is_guess; /* what others say of it counts more */
    const char *site;      /* NULL or "" = the recorded one; copied */
    uint32_t expect;       /* --expect, which the primary needs to know; 0 = none */
    unsigned held_format;  /* the newest state format advertised to peers; 0 = no hold */
    const struct vxc_cluster_spec *spec; /* NULL = none; copied */
    const struct vxc_cluster_spec *kept; /* of an earlier life, by on_places; NULL = none; copied */
    const uint8_t *pinned_id;            /* --cluster-id; NULL = none; copied */
    struct vxc_slice secret;             /* size 0 = none; copied, wiped at the end */
    const char *secret_file; /* where it is looked for again; NULL = nowhere; borrowed */
    bool refuses_anonymous;  /* without a secret, peers need a node certificate on loopback too */
    struct vxc_listener *listener; /* borrowed; dials go through it too */
    const struct vxc_clock *clock;
    const struct vxc_logger *logger;

    void *data;
    /* The id of this node's cluster, valid until the next turn; NULL = it has none yet. */
    const uint8_t *(*cluster_id)(void *data);
    /* Messages about images (kinds 320 to 323) of a peer that has proved itself. Slices are
     * borrowed during the call. */
    void (*on_image_message)(void *data, uint64_t peer, const struct vxc_message *message);
    /* May be NULL. Where the others are has changed: as vxc_cluster_parse_initial() reads it, for
     * the next life, which may begin without having any of it from the log. Borrowed during the
     * call. */
    void (*on_places)(void *data, const char *places);
    /* May be NULL. Reads the configuration of entry 1; leaves it empty if that is not known. */
    void (*read_founders)(void *data, struct vxc_configuration *founders);
};

int vxc_cluster_create(const struct vxc_cluster_options *options, struct vxc_cluster **cluster,
                       struct vxc_error *err);
/* Closes all its connections. NULL is fine. */
void vxc_cluster_free(struct vxc_cluster *cluster);

/* Both are borrowed until the next call of this function or the following one. */
void vxc_cluster_set_replica(struct vxc_cluster *cluster, struct vxc_replica *replica,
                             struct vxc_fsm *fsm);
/* The node has no replica. It stays connected, so that it can fetch a snapshot, and introduces
 * itself with the last index and the newest configuration of its log, which are copied. */
void vxc_cluster_set_stand_in(struct vxc_cluster *cluster, uint64_t last_index,
                              const struct vxc_configuration *members);

/* This node has no list and no one to join, and its directory was empty, at latest a moment ago: it
 * begins a cluster of its own, or it is a member whose disk is not there. Until then a member of a
 * cluster that expects this very node here, and knows the secret, can say so, and then this node is
 * refused. Before there is a replica it lets nobody in. 0 takes it back. */
void vxc_cluster_set_alone(struct vxc_cluster *cluster, uint64_t until_ms);

/* The first frame of a connection was a peer_hello: the connection is the cluster's from now on.
 * Also answers it. */
void vxc_cluster_accept(struct vxc_cluster *cluster, struct vxc_conn *conn,
                        const struct vxc_frame *frame);

/* Responds to a first frame with an error, on a connection that is about to be closed. */
void vxc_peer_send_error(struct vxc_conn *conn, uint32_t request_id, int code, const char *text);

/* Discovery has reached an authenticated node of that cluster at `address`. A member of this one is
 * dialed there if necessary; another cluster is a conflict. */
void vxc_cluster_discovered(struct vxc_cluster *cluster, uint64_t node_id,
                            const uint8_t cluster_id[VXC_CLUSTER_ID_SIZE], const char *address);

/* Part of each turn, behind the replica's: dials who is due, moves the replica's messages into the
 * connections, announces what the member table lacks (as primary). Returns ms until it wants the
 * next turn. */
uint64_t vxc_cluster_turn(struct vxc_cluster *cluster);

/* Sends a message about an image. VXC_ECLOSED: no connection; VXC_EBUSY: it is full. */
int vxc_cluster_send(struct vxc_cluster *cluster, uint64_t peer, const struct vxc_message *message);

/* Whether vxc_cluster_send() would return VXC_EBUSY. */
bool vxc_cluster_is_full(struct vxc_cluster *cluster, uint64_t peer);

/* Where a member can be reached; "" when nobody knows. Lives until the next turn. */
const char *vxc_cluster_address(const struct vxc_cluster *cluster, uint64_t id);

/* Is there a proved connection to it, at present? */
bool vxc_cluster_is_connected(const struct vxc_cluster *cluster, uint64_t id);
/* When that connection was opened; UINT64_MAX if there is none. */
uint64_t vxc_cluster_connected_ms(const struct vxc_cluster *cluster, uint64_t id);

/* Whether a frame from it has begun to arrive. */
bool vxc_cluster_is_receiving(struct vxc_cluster *cluster, uint64_t id);

/* Whether it is known to be in another site than this node. */
bool vxc_cluster_is_remote(const struct vxc_cluster *cluster, uint64_t id);

/* The peers in this site that are connected in both directions; returns their number. *is_complete
 * is false if others may be in this site too. */
uint32_t vxc_cluster_neighbors(const struct vxc_cluster *cluster,
                               uint64_t ids[VXC_CONFIGURATION_MEMBERS_MAX], bool *is_complete);

/* Appends sent to other sites, before and after compression. */
struct vxc_wan_stats {
    uint64_t append_raw_bytes_total, append_sent_bytes_total;
};
struct vxc_wan_stats vxc_cluster_wan_stats(const struct vxc_cluster *cluster);

/* The members of the newest configuration, with or without a replica; returns their number. */
uint32_t vxc_cluster_members(const struct vxc_cluster *cluster,
                             struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX]);
/* The id of the primary; 0 = not known. */
uint64_t vxc_cluster_primary(const struct vxc_cluster *cluster);
/* The peers that can be sent to; returns their number. */
uint32_t vxc_cluster_connected(const struct vxc_cluster *cluster,
                               uint64_t ids[VXC_CONFIGURATION_MEMBERS_MAX]);
/* Members of the newest configuration, and how many of the others can be sent to. */
void vxc_cluster_count(const struct vxc_cluster *cluster, uint64_t *members, uint64_t *connected);

/* The version of the protocol between nodes that all members speak, as far as this node does, too.
 * A member that was not heard since this node began counts as one of version 1. */
uint8_t vxc_cluster_version(const struct vxc_cluster *cluster);

/* The version spoken with a member; 0 = it was not heard since this node began. */
uint8_t vxc_cluster_version_of(const struct vxc_cluster *cluster, uint64_t id);

/* The --expect of a member; 0 = none, or not known. */
uint32_t vxc_cluster_expect_of(struct vxc_cluster *cluster, uint64_t id);

/* The site that a member claims, else the recorded one. Lives until the next turn. */
const char *vxc_cluster_site(const struct vxc_cluster *cluster, uint64_t id);

/* A failover that has removed this node. */
struct vxc_fence {
    uint64_t epoch;
    char site[VXC_SITE_TEXT_SIZE];
    uint64_t index, term; /* of the last entry that it kept */
};
/* NULL unless that is why this node is refused. */
const struct vxc_fence *vxc_cluster_fence(const struct vxc_cluster *cluster);
/* Sets and returns VXC_EFOREIGN. */
int vxc_fence_explain(const struct vxc_fence *fence, struct vxc_error *err);

/* This node was told by a member that it may not take part: why; NULL = it was not. */
const struct vxc_error *vxc_cluster_refused(const struct vxc_cluster *cluster);

/* The number of peers that belong to another cluster or list other founders. *reason describes one
 * of them, or is ""; it is valid until the next turn. */
uint32_t vxc_cluster_conflicts(const struct vxc_cluster *cluster, const char **reason);

#endif
