/* One node's view of the cluster: the other members, their addresses, and the connections that
 * carry the replicas' messages.
 *
 * Every node dials every other member and sends on that connection. It receives on the connection
 * that the other member dialed. Each direction thus has one connection, and frames stay in order. A
 * node's new connection closes its old one before any frame is processed.
 *
 *   dialer                                  acceptor
 *   peer_hello (identity, target id)  ->
 *                                     <-    peer_challenge (identity, proof of the secret)
 *   peer_proof (proof, founders)      ->
 *                                     <-    peer_welcome
 *   peer_append, peer_vote, ...       ->
 *
 * A proof is an HMAC-SHA-256 of the handshake so far, keyed by the shared secret (proof.h). Until
 * it is accepted, frames must be small and none reaches the replica. The engine validates messages
 * again (vxc_engine_receive). A node without a secret has peers only on loopback (cluster_trust.c).
 *
 * A node accepts members of its configuration, and any node with the cluster's id, which may be a
 * member in a newer configuration. A joining node accepts any node that knows the secret. The peer
 * must have this cluster's id or none, and the incarnation recorded in the replicated member table;
 * otherwise it has lost its disk. A member with a lower start count, a different run id with the
 * same count, or a shorter log than it has acknowledged runs on an old copy of its disk. Both cases
 * are refused and logged, with the cause and the remedy. Until a cluster has an id, its founders
 * must agree on the list of founders (cluster_identity.c).
 *
 * A peer advertises its address in its hello. Until then, the address comes from options, other
 * members or the member table (cluster_address.c).
 *
 * A peer's backlog stays in the replica, as log ranges; a connection buffers at most
 * VXC_PEER_OUTBOUND_BYTES_MAX. A peer is redialed if it reads nothing for VXC_PEER_SILENCE_MS, or
 * if its host does not respond for two election timeouts. When a silent peer sends again, a stalled
 * outgoing connection is replaced immediately.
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

#include <stdint.h>

struct vxc_cluster;
struct vxc_message;

/* "ID=host:port," for every member, plus the NUL */
enum {
    VXC_MEMBER_ADDRESSES_TEXT_MAX = VXC_CONFIGURATION_MEMBERS_MAX * (VXC_ADDRESS_TEXT_MAX + 12)
};

enum {
    VXC_CLUSTER_ID_SIZE = 16,
    VXC_CLUSTER_ID_TEXT_SIZE = 2 * VXC_CLUSTER_ID_SIZE + 1,
    VXC_MEMBER_IDS_TEXT_SIZE = 21 * VXC_CONFIGURATION_MEMBERS_MAX, /* 20 digits and a separator */
};

/* Formats a cluster id in hexadecimal, as vxc status shows it. */
void vxc_cluster_id_text(const uint8_t id[VXC_CLUSTER_ID_SIZE],
                         char text[VXC_CLUSTER_ID_TEXT_SIZE]);
/* Parses a cluster id. VXC_EINVAL if malformed or all zeros, which a node shows before it has an
 * id. */
[[nodiscard]] int vxc_cluster_parse_id(const char *text, uint8_t id[VXC_CLUSTER_ID_SIZE],
                                       struct vxc_error *err);
/* Formats the ids as "1,2,3". */
void vxc_member_ids_text(const struct vxc_configuration *members,
                         char text[VXC_MEMBER_IDS_TEXT_SIZE]);
/* Ignores order and roles. */
bool vxc_member_ids_equal(const struct vxc_configuration *a, const struct vxc_configuration *b);

/* --initial-cluster or --join, parsed. */
struct vxc_cluster_address_list {
    uint32_t count;
    struct vxc_cluster_address {
        uint64_t id; /* 0 = unknown (--join) */
        char address[VXC_ADDRESS_TEXT_MAX];
    } members[VXC_CONFIGURATION_MEMBERS_MAX];
};

/* Parses "1=host:port,2=host:port,...". Ids and addresses must be unique. On VXC_EINVAL, `err`
 * names the invalid item. */
[[nodiscard]] int vxc_cluster_parse_initial(const char *text, struct vxc_cluster_address_list *spec,
                                            struct vxc_error *err);
/* Parses "host:port,host:port,...". */
[[nodiscard]] int vxc_cluster_parse_join(const char *text, struct vxc_cluster_address_list *spec,
                                         struct vxc_error *err);

/* Parses --discover, "host,host:port,...". `port` is the default port. */
[[nodiscard]] int vxc_cluster_parse_discover(const char *text, uint16_t port,
                                             struct vxc_cluster_address_list *spec,
                                             struct vxc_error *err);

/* Parses --advertise, "HOST" or "HOST:PORT". An IPv6 `host` gets brackets. *port is 0 if not
 * given. */
[[nodiscard]] int vxc_cluster_parse_advertised(const char *text, char host[VXC_ADDRESS_TEXT_MAX],
                                               uint16_t *port, struct vxc_error *err);

/* Whether two "host:port" addresses are equivalent, without resolving names. */
bool vxc_address_is_same(const char *a, const char *b);

/* An address that is too long becomes "". */
void vxc_address_copy(char to[VXC_ADDRESS_TEXT_MAX], struct vxc_slice from);
bool vxc_address_is_loopback(const char *address);
/* VXC_EINVAL if a new member would be on loopback, where a voter on a network cannot reach it. */
[[nodiscard]] int vxc_address_check_reachable_by_voter(const char *address, uint64_t voter_id,
                                                       const char *voter_address,
                                                       struct vxc_error *err);

/* Returns the address listed for `id`, or NULL. */
const char *vxc_cluster_address_list_find(const struct vxc_cluster_address_list *spec, uint64_t id);

struct vxc_cluster_options {
    uint64_t node_id;
    uint64_t incarnation; /* unique id of the data directory */
    /* the start count in the upper 32 bits, a random number in the lower 32; "life" in messages */
    uint64_t run_id;
    uint32_t election_timeout_ms;
    const char *address; /* where this node can be reached; "" = not known; copied */
    /* `address` is a guess, so the address at which peers reach this node takes precedence */
    bool address_is_guess;
    const char *site;     /* NULL or "" = the recorded one; copied */
    uint32_t expect;      /* --expect, which the primary needs to know; 0 = none */
    unsigned held_format; /* upper limit on the state format advertised to peers; 0 = none */
    const struct vxc_cluster_address_list *spec; /* NULL = none; copied */
    /* saved by on_addresses_changed in an earlier run; NULL = none; copied */
    const struct vxc_cluster_address_list *cached_addresses;
    const uint8_t *pinned_id; /* --cluster-id; NULL = none; copied */
    struct vxc_slice secret;  /* size 0 = none; copied, and wiped when freed */
    const char *secret_file;  /* checked for changes; NULL = none; borrowed */
    bool refuses_anonymous;   /* without a secret, peers need a node certificate on loopback too */
    struct vxc_listener *listener; /* borrowed; also used for dialing */
    const struct vxc_clock *clock;
    const struct vxc_logger *logger;

    void *data;
    /* The id of this node's cluster, valid until the next turn; NULL = it has none yet. */
    const uint8_t *(*cluster_id)(void *data);
    /* Receives snapshot transfer messages (kinds 320 to 323) from an authenticated peer. Slices are
     * borrowed during the call. */
    void (*on_snapshot_message)(void *data, uint64_t peer, const struct vxc_message *message);
    /* May be NULL. Called when the other members' addresses change, so that they can be saved for
     * the next run, whose log may lack them. The text is in the format of
     * vxc_cluster_parse_initial(), and is borrowed during the call. */
    void (*on_addresses_changed)(void *data, const char *addresses);
    /* May be NULL. Reads the configuration of entry 1; leaves it empty if that is not known. */
    void (*read_founders)(void *data, struct vxc_configuration *founders);
};

[[nodiscard]] int vxc_cluster_create(const struct vxc_cluster_options *options,
                                     struct vxc_cluster **cluster, struct vxc_error *err);
/* Closes all connections. Accepts NULL. */
void vxc_cluster_free(struct vxc_cluster *cluster);

/* Borrows `replica` and `fsm` until the next call of this function or
 * vxc_cluster_clear_replica(). */
void vxc_cluster_set_replica(struct vxc_cluster *cluster, struct vxc_replica *replica,
                             struct vxc_fsm *fsm);
/* Continues without a replica. The node stays connected, so that it can fetch a snapshot. Its
 * handshakes use the given last index and newest configuration of its log, which are copied. */
void vxc_cluster_clear_replica(struct vxc_cluster *cluster, uint64_t last_index,
                               const struct vxc_configuration *members);

/* Marks a node that recently started with an empty directory and no member list or --join. It is
 * either founding its own cluster, or is a member whose disk is missing. Until `until_ms` (0
 * cancels), an authenticated member of a cluster that expects this node at this address stops it,
 * and while it has no replica it accepts no peers. */
void vxc_cluster_set_provisional_until(struct vxc_cluster *cluster, uint64_t until_ms);

/* Takes over a connection whose first frame is a peer_hello, and responds to it. */
void vxc_cluster_accept(struct vxc_cluster *cluster, struct vxc_conn *conn,
                        const struct vxc_frame *frame);

/* Responds to a first frame with an error, on a connection that is about to be closed. */
void vxc_peer_send_error(struct vxc_conn *conn, uint32_t request_id, int code, const char *text);

/* Reports that discovery has reached an authenticated node at `address`. If it is an unconnected
 * member of this cluster, it may be dialed there; if it has another cluster id, a conflict is
 * reported. */
void vxc_cluster_on_node_discovered(struct vxc_cluster *cluster, uint64_t node_id,
                                    const uint8_t cluster_id[VXC_CLUSTER_ID_SIZE],
                                    const char *address);

/* Runs in each turn, after the replica: dials peers that are due, moves the replica's messages into
 * the connections and, on the primary, updates the member table. Returns the ms until the next turn
 * is due. */
uint64_t vxc_cluster_turn(struct vxc_cluster *cluster);

/* Sends a snapshot transfer message. VXC_ECLOSED: no connection; VXC_EBUSY: its buffer is full. */
[[nodiscard]] int vxc_cluster_send(struct vxc_cluster *cluster, uint64_t peer,
                                   const struct vxc_message *message);

bool vxc_cluster_is_send_buffer_full(struct vxc_cluster *cluster, uint64_t peer);

/* A member's address; "" if unknown. Valid until the next turn. */
const char *vxc_cluster_address(const struct vxc_cluster *cluster, uint64_t id);

/* Whether an outgoing connection to the member is open. */
bool vxc_cluster_is_connected(const struct vxc_cluster *cluster, uint64_t id);
/* When the outgoing connection was opened; UINT64_MAX if there is none. */
uint64_t vxc_cluster_connected_since_ms(const struct vxc_cluster *cluster, uint64_t id);

/* Whether a frame from the member is partly received. */
bool vxc_cluster_has_partial_frame_from(struct vxc_cluster *cluster, uint64_t id);

/* Whether the member is known to be in another site than this node. */
bool vxc_cluster_is_remote(const struct vxc_cluster *cluster, uint64_t id);

/* The peers in this site that are connected in both directions; returns their number. *is_complete
 * is false if others may be in this site too. */
uint32_t vxc_cluster_list_peers_in_own_site(const struct vxc_cluster *cluster,
                                            uint64_t ids[VXC_CONFIGURATION_MEMBERS_MAX],
                                            bool *is_complete);

/* Bytes of appends sent to other sites, before and after compression. */
struct vxc_wan_stats {
    uint64_t append_raw_bytes_total, append_sent_bytes_total;
};
struct vxc_wan_stats vxc_cluster_wan_stats(const struct vxc_cluster *cluster);

/* The members of the newest configuration, with or without a replica; returns their number. */
uint32_t vxc_cluster_members(const struct vxc_cluster *cluster,
                             struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX]);
/* The id of the primary; 0 = not known. */
uint64_t vxc_cluster_primary(const struct vxc_cluster *cluster);
/* Only peers with an open outgoing connection count; returns their number. */
uint32_t vxc_cluster_list_connected_peers(const struct vxc_cluster *cluster,
                                          uint64_t ids[VXC_CONFIGURATION_MEMBERS_MAX]);
/* Counts the members of the newest configuration, and the peers with an open outgoing
 * connection. */
void vxc_cluster_count_members_and_links(const struct vxc_cluster *cluster, uint64_t *members,
                                         uint64_t *connected);

/* The version negotiated with a member; 0 if it has not connected since this node started. */
uint8_t vxc_cluster_member_protocol_version(const struct vxc_cluster *cluster, uint64_t id);

/* The --expect of a member; 0 = none, or not known. */
uint32_t vxc_cluster_member_expected_voters(struct vxc_cluster *cluster, uint64_t id);

/* The site that a member claims, or else the recorded one. Valid until the next turn. */
const char *vxc_cluster_site(const struct vxc_cluster *cluster, uint64_t id);

/* A failover that has removed this node. */
struct vxc_failover_removal {
    uint64_t epoch;
    char site[VXC_SITE_TEXT_SIZE];
    uint64_t index, term; /* the last entry that the failover kept */
};
/* NULL if no failover has removed this node. */
const struct vxc_failover_removal *vxc_cluster_failover_removal(const struct vxc_cluster *cluster);
/* Describes the removal in `err` and returns VXC_EFOREIGN. */
[[nodiscard]] int vxc_failover_removal_to_error(const struct vxc_failover_removal *fence,
                                                struct vxc_error *err);

/* Why the cluster has refused this node, or NULL if it has not. */
const struct vxc_error *vxc_cluster_own_refusal_error(const struct vxc_cluster *cluster);

/* The number of peers that belong to another cluster or list other founders. *reason describes one
 * of them, or is ""; it is valid until the next turn. */
uint32_t vxc_cluster_conflicting_peer_count(const struct vxc_cluster *cluster, const char **reason);

#endif
