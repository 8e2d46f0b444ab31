/* Internal types and functions shared by the files that manage peer connections:
 *
 *   cluster.c               creation, teardown and the work of each turn
 *   peer.c                  the table of peers
 *   link.c                  dialing, opening and closing connections
 *   link_traffic.c          traffic on open connections
 *   cluster_handshake.c     mutual authentication (with proof.h and secret.h)
 *   cluster_trust.c         which connections a node without a secret accepts
 *   cluster_members.c       membership checks, and updates of the member table
 *   cluster_identity.c      cluster ids, founders and conflicts
 *   address.c               addresses as text
 *   cluster_address.c       tracking each member's address
 *   cluster_message.c       encoding and decoding of replica messages
 *   cluster_message_site.c  encoding and decoding of lag and failover messages
 *   cluster_site.c          the sites of the peers, and fencing after a failover
 *   cluster_wan.c           connections to other sites
 *   cluster_spec.c          parsing of --initial-cluster, --join, --discover and --advertise
 *   discovery/              how empty nodes found or join a cluster
 */
#ifndef VXC_CLUSTER_CLUSTER_INTERNAL_H
#define VXC_CLUSTER_CLUSTER_INTERNAL_H

#include "base/limits.h"
#include "cluster/cluster.h"
#include "cluster/proof.h"
#include "cluster/secret.h"
#include "fsm/format.h"
#include "wire/message.h"

/* Supported peer protocol versions. Two nodes use their highest common version, and refuse each
 * other if there is none. Tests override these to build a future version. */
#ifndef VXC_PEER_VERSION_MIN
#define VXC_PEER_VERSION_MIN 8          /* the version of release 0.5.0 */
constexpr int VXC_PEER_VERSION_MAX = 9; /* see vxc_format_peer_version() */
#endif

enum {
    NONCE_SIZE = 16,
    /* the members, plus as many --join addresses */
    PEERS_MAX = 2 * VXC_CONFIGURATION_MEMBERS_MAX,
};

/* The states of a link:
 *
 *                outgoing                                  incoming
 *   DIALING      until on_open                             -
 *   HELLO        hello sent, waits for the challenge       -
 *   PROOF        proof sent, waits for the welcome         challenge sent, waits for the proof
 *   OPEN         sends messages                            receives messages
 *   CLOSING      waits for on_close                        waits for on_close
 */
enum link_state { LINK_DIALING, LINK_HELLO, LINK_PROOF, LINK_OPEN, LINK_CLOSING };

/* What a node reports about itself in the handshake. */
struct peer_identity {
    uint64_t id, incarnation, run_id;
    uint8_t version;         /* negotiated peer protocol version */
    bool cluster_id_matches; /* its hello has a cluster id, and ours is equal or unset */
    bool is_anonymous;       /* admitted on loopback with neither a secret nor a node certificate */
    bool has_cluster_id;
    uint8_t cluster_id[VXC_CLUSTER_ID_SIZE];
    uint64_t last_index;                /* from the hello */
    char address[VXC_ADDRESS_TEXT_MAX]; /* from the hello; "" = not given */
    char site[VXC_SITE_TEXT_SIZE];      /* from the proof; "" = not given */
    uint32_t expect;                    /* its --expect, from the proof; 0 = none */
};

/* One peer connection. It is freed in on_close. */
struct link {
    struct vxc_cluster *cluster; /* NULL after vxc_cluster_free() */
    struct peer *peer;           /* NULL if incoming and not yet open, or CLOSING */
    struct vxc_conn *conn;
    struct vxc_conn_hooks hooks; /* their `data` is this link */
    bool outgoing;
    bool proof_accepted; /* the other side has proved that it knows the secret */
    bool is_remote;      /* outgoing, to another site: appends are compressed */
    /* remote, and one end is a standby, so no write or election waits for it */
    bool is_asynchronous;
    enum link_state state;
    struct peer_identity other; /* from its hello if incoming, else its challenge */
    struct vxc_handshake_transcript transcript;
    enum vxc_secret_slot secret; /* which of our secrets both sides know */
    /* incoming: the dialer expects our node id, but in a cluster that is not ours */
    bool expects_us;
    bool sent_id;               /* our hello or challenge had a cluster id */
    uint64_t deadline_ms;       /* handshake deadline */
    uint64_t opened_ms;         /* when the handshake completed */
    uint64_t progress_check_ms; /* when progress is checked next */
    uint64_t acked_bytes;       /* bytes acknowledged, at the last check */
    uint64_t progress_ms;       /* when acked_bytes last grew or nothing was queued */
    uint64_t received_ms;       /* incoming: when data last arrived */
    /* outgoing: address_version when member addresses were last sent */
    uint64_t sent_address_version;
    struct link *next; /* in the cluster's `links` */
};

/* The sources of a peer's address, in order of preference (see cluster_address.c). */
enum address_source {
    ADDRESS_ADVERTISED,
    ADDRESS_RELAYED,
    ADDRESS_LISTED,
    ADDRESS_STORED,
    ADDRESS_CACHED,
    ADDRESS_SEED,
    ADDRESS_OBSERVED,
    ADDRESS_SOURCE_COUNT
};

struct peer_address {
    char address[VXC_ADDRESS_TEXT_MAX]; /* "" = none */
    uint64_t failed_ms; /* time of the last failed attempt; 0 = reachable or untried */
    bool refused;       /* connection refused: the peer may only have been down */
};

/* Rate-limit state for logging refusals with one error code. Codes can alternate when a peer is
 * dialed at several addresses, so each has its own entry. */
enum { REFUSAL_CODES_MAX = 8 };
struct refusal_log_rate_limit {
    int code; /* 0 = none */
    uint64_t logged_ms;
    uint64_t suppressed; /* log lines suppressed since logged_ms */
};

/* Another node, or a --join address that has not responded yet. */
struct peer {
    bool used;
    uint64_t id; /* 0 = a --join address that has not responded yet */
    struct peer_address addresses[ADDRESS_SOURCE_COUNT];
    char address[VXC_ADDRESS_TEXT_MAX];         /* the address last dialed; "" = none */
    char reached_address[VXC_ADDRESS_TEXT_MAX]; /* where it last responded; "" = never */
    char our_address[VXC_ADDRESS_TEXT_MAX];     /* where it reaches this node; "" = not reported */
    struct peer_identity identity; /* authenticated; incarnation 0 = no handshake yet */
    struct link *out, *in;
    uint64_t
        tls_redial_run_id;  /* the peer's run_id when a plaintext link was last redialed for TLS */
    uint64_t dial_ms;       /* when to dial next */
    uint64_t delay_ms;      /* current redial backoff */
    uint64_t record_due_ms; /* earliest time to update its row in the member table */
    struct refusal_log_rate_limit refusals[REFUSAL_CODES_MAX];
};

/* A peer that belongs to another cluster or lists other founders. */
struct cluster_conflict {
    uint64_t peer;
    uint64_t seen_ms;
    bool blocks_election; /* false if it comes only from an unauthenticated incoming connection */
    char text[VXC_ERROR_TEXT_MAX];
};

struct vxc_cluster {
    uint64_t node_id, incarnation, run_id;
    uint32_t ack_timeout_ms;            /* TCP timeout for an unresponsive host */
    char address[VXC_ADDRESS_TEXT_MAX]; /* this node's configured address; "" = unknown */
    bool address_is_guess;
    struct vxc_cluster_address_list spec;
    struct vxc_cluster_address_list cached_addresses; /* peer addresses saved by an earlier run */
    char reported_addresses
        [VXC_MEMBER_ADDRESSES_TEXT_MAX]; /* as last passed to on_addresses_changed */
    struct vxc_secrets secrets;
    bool refuses_anonymous;
    unsigned held_format;    /* upper limit on the state format advertised to peers; 0 = none */
    uint64_t secrets_due_ms; /* when the secret files are checked next */
    struct vxc_listener *listener;
    const struct vxc_clock *clock;
    const struct vxc_logger *logger;
    void *data;
    const uint8_t *(*cluster_id)(void *data);
    void (*on_snapshot_message)(void *data, uint64_t peer, const struct vxc_message *message);
    void (*on_addresses_changed)(void *data, const char *addresses);
    void (*read_founders)(void *data, struct vxc_configuration *founders);

    bool is_pinned;
    uint8_t pinned_id[VXC_CLUSTER_ID_SIZE];
    bool id_shared; /* the cluster id was sent to peers that connected before it existed */
    struct vxc_configuration founders; /* count 0 = not known */
    uint64_t awaited_founder;          /* the one that was last logged as missing */
    struct cluster_conflict conflicts[VXC_CONFIGURATION_MEMBERS_MAX];
    uint32_t conflict_count;

    struct vxc_replica *replica; /* NULL while the node has no replica */
    struct vxc_fsm *fsm;
    struct {
        uint64_t last_index;
        struct vxc_configuration members;
    } log_summary; /* used while there is no replica */
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX]; /* as of the last refresh */
    uint32_t member_count;
    uint64_t refresh_due_ms; /* when the configuration and the member table are read next */
    struct peer peers[PEERS_MAX];
    uint64_t created_ms;
    uint64_t alone_until_ms; /* see vxc_cluster_set_provisional_until() */
    struct peer self;        /* this node's own address and identity */
    /* incremented when the member addresses must be sent to the peers again */
    uint64_t address_version;
    struct link *links;
    struct vxc_engine_entry entries[VXC_PEER_ENTRIES_MAX]; /* entries of the frame being decoded */
    struct vxc_buffer compressed, decompressed;            /* scratch space for appends */
    struct vxc_wan_stats wan;
    struct refusal_log_rate_limit unknown_peer_refusals
        [REFUSAL_CODES_MAX];           /* rate limits for logging refusals of unknown peers */
    struct vxc_error refused;          /* why this node must stop; code 0 = not refused */
    struct vxc_failover_removal fence; /* epoch 0 = none */
    uint64_t sites_due_ms;             /* earliest time to propose a member's site */
};

/* ---- cluster.c ---- */

/* The highest peer protocol version that this node advertises. */
static inline uint8_t vxc_cluster_version_max(const struct vxc_cluster *c)
{
    return c->held_format != 0 ? vxc_format_peer_version(c->held_format) : VXC_PEER_VERSION_MAX;
}

/* False while the node awaits peers or repairs its state. `fsm` is then NULL too. */
static inline bool vxc_cluster_has_replica(const struct vxc_cluster *c)
{
    return c->replica != NULL;
}

/* Returns the 16-byte cluster id, or an empty slice if there is none yet. */
struct vxc_slice vxc_cluster_id(const struct vxc_cluster *c);
uint64_t vxc_cluster_now_ms(const struct vxc_cluster *c);
bool vxc_cluster_has_member(const struct vxc_cluster *c, uint64_t id);
/* Reads a row of the member table. False if there is none, or no state. */
bool vxc_cluster_read_member(const struct vxc_cluster *c, uint64_t id, struct vxc_member_view *row);

/* Reloads the secret files if they have changed, and logs the change. */
void vxc_cluster_reload_secrets(struct vxc_cluster *c);

/* ---- peer.c ---- */

/* Returns the peer with this id, or NULL. */
struct peer *vxc_cluster_peer(struct vxc_cluster *c, uint64_t id);
/* Finds or creates the peer. Returns NULL if the table is full. */
struct peer *vxc_cluster_add_peer(struct vxc_cluster *c, uint64_t id);
/* Creates a peer; id 0 is for a --join address. Returns NULL if the table is full. */
struct peer *vxc_peer_create(struct vxc_cluster *c, uint64_t id);
/* Schedules the next dial, with exponential backoff and jitter. */
void vxc_peer_schedule_dial(struct vxc_cluster *c, struct peer *peer);
/* Whether this node is in its own latest configuration. A joining node has no configuration yet, or
 * replays old ones. */
bool vxc_cluster_config_includes_self(const struct vxc_cluster *c);
/* Updates the peer table from the newest configuration. Non-members with an incoming connection
 * stay, because they may be members in a configuration that this node lacks. */
void vxc_cluster_refresh_peers(struct vxc_cluster *c);
/* Updates each peer's addresses from the options and the member table. */
void vxc_cluster_refresh_addresses(struct vxc_cluster *c);

/* ---- link.c ---- */

/* Starts a connection to the peer, or schedules the next attempt. */
void vxc_peer_dial(struct vxc_cluster *c, struct peer *peer);
/* Closes the link and detaches it from its peer. With `flush`, buffered data is sent first. */
void vxc_link_close(struct link *link, int code, const char *reason, bool flush);
void vxc_link_on_handshake_complete(struct link *link);

/* ---- link_traffic.c ---- */

void vxc_link_on_frame(void *data, struct vxc_conn *conn, const struct vxc_frame *frame);
void vxc_link_on_partial_frame(void *data, struct vxc_conn *conn);
/* Sends a probe or TimeoutNow backward on an open incoming link, bypassing the outgoing link's
 * backlog. */
void vxc_link_send_urgent(struct link *link);
/* Appends a message to the connection. */
[[nodiscard]] int vxc_link_send(struct link *link, const struct vxc_message *message,
                                uint8_t flags);
[[nodiscard]] int vxc_peer_send(struct vxc_conn *conn, const struct vxc_message *message,
                                uint8_t flags);
/* How many more bytes fit below the link's send buffer limit. */
size_t vxc_link_send_space(const struct link *link);
/* Moves the replica's messages for the peer into the connection, until it is full. */
void vxc_link_send_queued_messages(struct link *link);
/* Closes the link if the peer has stopped acknowledging sent data. */
void vxc_link_close_if_peer_not_reading(struct link *link, uint64_t now_ms);
/* Called when the peer is reachable again. Redials immediately unless the outgoing link is
 * connected and not stalled. */
void vxc_peer_redial_if_stalled(struct peer *peer, int code);

/* ---- address.c ---- */

/* Whether `a` is a host name and `b` is a numeric address with the same port. The name is then
 * preferred, because it survives a change of IP address. */
bool vxc_address_is_name_preferred_over_ip(const char *a, const char *b);
/* Strips the prefix from an IPv4-mapped address such as ::ffff:10.0.0.1. */
const char *vxc_host_strip_ipv4_mapped_prefix(const char *host);

/* ---- cluster_address.c ---- */

/* Sets the peer's address from one source; "" clears it. */
void vxc_peer_set_address(struct peer *peer, enum address_source which, const char *address);
/* Records the addresses from an authenticated hello; `from` is the connection's source address. */
void vxc_peer_record_hello_address(struct peer *peer, const char *from);
/* The address to dial next; "" if none is known. */
const char *vxc_peer_next_address(const struct peer *peer);
/* Records the result of dialing peer->address; code 0 = success. */
void vxc_peer_record_dial_result(struct peer *peer, int code, uint64_t now_ms);
/* Whether the peer advertises a usable address other than the one that we dialed. */
bool vxc_peer_has_moved(const struct peer *peer);

/* Chooses the address that this node advertises, and stores it in self.address. */
void vxc_cluster_choose_own_address(struct vxc_cluster *c);
/* Calls on_addresses_changed if the members' addresses have changed. */
void vxc_cluster_notify_address_changes(struct vxc_cluster *c);
/* Receive and send peer_members. Receiving may close the link. */
void vxc_link_on_members(struct link *link, struct vxc_slice payload);
void vxc_link_send_members(struct link *link);

/* ---- cluster_handshake.c ---- */

void vxc_link_send_hello(struct link *link); /* once an outgoing link has connected */
/* Handles a frame on a link that is not open yet. */
void vxc_link_on_handshake(struct link *link, const struct vxc_frame *frame);
/* Copies a peer's text, sanitized for a quoted log field. */
void vxc_peer_copy_sanitized_text(struct vxc_slice from, char *to, size_t size);
/* Copies the address that a peer advertised on a connection from `from`. Yields "" if it is
 * invalid, a wildcard, or another host's loopback address. */
void vxc_peer_read_address(struct vxc_slice advertised, const char *from,
                           char address[VXC_ADDRESS_TEXT_MAX]);
/* Handles the peer_hello of an incoming link. */
void vxc_link_on_hello(struct link *link, const struct vxc_frame *frame);

/* ---- cluster_trust.c ---- */

bool vxc_cluster_has_secret(const struct vxc_cluster *c);
/* Returns 0 if the handshake may begin, or VXC_ESECRET. Sets other.is_anonymous. */
[[nodiscard]] int vxc_link_check_trust(struct link *link, struct vxc_error *err);
/* Like vxc_link_check_trust(), for any connection of a node without a secret. */
[[nodiscard]] int vxc_conn_check_peer_without_secret(const struct vxc_conn *conn, bool outgoing,
                                                     bool refuses_anonymous, bool *is_anonymous,
                                                     struct vxc_error *err);
/* Whether a refusal on this link is trusted enough to stop the node. */
bool vxc_link_is_trusted_to_stop_node(const struct link *link);
/* Logs an incoming link that closes before sending its proof. */
void vxc_link_log_incomplete_handshake(const struct link *link, int code);

/* ---- cluster_members.c ---- */

/* Checks whether an authenticated node may participate under the identity that it claims.
 * VXC_EFOREIGN is permanent; other errors are temporary. `err` has the cause and the remedy. The
 * last index is checked only for incoming links. */
[[nodiscard]] int vxc_cluster_check_membership(struct vxc_cluster *c,
                                               const struct peer_identity *identity, bool incoming,
                                               struct vxc_error *err);
/* On the primary, proposes missing updates to the member table. Returns true if it proposed any. */
bool vxc_cluster_update_member_table(struct vxc_cluster *c, uint64_t now_ms);
/* Whether the member table records a different data directory for this node id. */
bool vxc_cluster_peer_has_other_data_dir(struct vxc_cluster *c,
                                         const struct peer_identity *identity);
/* Whether this node has just started empty and alone, so that a cluster that lists it as a member
 * may still stop it. */
bool vxc_cluster_is_provisional_single_node(const struct vxc_cluster *c);
/* Records that this node may not participate, which stops it. The first reason is kept. */
void vxc_cluster_set_refused(struct vxc_cluster *c, int code, const char *by, const char *text);
/* Logs at most one line per peer and code every VXC_PEER_REFUSAL_LOG_MS. `peer` is NULL if
 * unknown. */
void vxc_cluster_log_refusal(struct vxc_cluster *c, struct peer *peer, enum vxc_logged event,
                             int code, const char *address, const char *text);

/* ---- cluster_identity.c ---- */

/* Stores the cluster id that a peer sent; an empty one means that it has none yet. */
void vxc_peer_identity_set_cluster_id(struct peer_identity *identity, struct vxc_slice id);
/* VXC_EFOREIGN: the peer's cluster is not the one that this node has, is pinned to, or is already
 * connected to. */
[[nodiscard]] int vxc_cluster_check_peer_cluster_id(const struct vxc_cluster *c,
                                                    const struct peer_identity *identity,
                                                    struct vxc_error *err);
/* Handles a cluster id received on an open link. Closes the link if it is another cluster's. */
void vxc_link_on_cluster_id(struct link *link, struct vxc_slice id);
/* Once this node has a cluster id, sends it on the open links and checks their ids against it. */
void vxc_cluster_announce_cluster_id(struct vxc_cluster *c);

/* Reports a conflict and returns VXC_ECONFLICT if the peer has this cluster's id, but not the data
 * directory that the cluster has recorded for it. */
[[nodiscard]] int vxc_cluster_check_duplicate_restore(struct vxc_cluster *c,
                                                      const struct peer_identity *identity,
                                                      struct vxc_error *err);
/* Handles a peer's VXC_ECONFLICT refusal, which means that the two nodes come from different
 * restores of one cluster. */
void vxc_cluster_on_duplicate_restore_error(struct vxc_cluster *c,
                                            const struct peer_identity *identity, const char *text);

/* The configuration of entry 1; count 0 = not known. */
const struct vxc_configuration *vxc_cluster_founders(struct vxc_cluster *c);
/* Compares the founders of an authenticated peer with ours. VXC_EINVAL: they differ, and the
 * conflict is reported; VXC_EPROTO. */
[[nodiscard]] int vxc_cluster_check_founders(struct vxc_cluster *c,
                                             const struct peer_identity *identity,
                                             struct vxc_slice founders, struct vxc_error *err);
/* Reports that an authenticated peer has other founders, and stops this node if it must yield. */
void vxc_cluster_on_founding_conflict(struct vxc_cluster *c, const struct peer_identity *identity,
                                      const char *text);
/* Whether a message of this kind must be dropped because it could found a second cluster. */
bool vxc_link_must_drop_vote_message(const struct link *link, uint16_t kind);
/* Whether this node is about to found a cluster without the peer. It never dials that peer, so it
 * would not learn of a refusal. */
bool vxc_cluster_is_founding_without_peer(struct vxc_cluster *c, uint64_t peer);

/* Records that the peer has another cluster id, founder list, restore or failover. The record lasts
 * VXC_PEER_CONFLICT_MS. */
void vxc_cluster_report_conflict(struct vxc_cluster *c, uint64_t peer, const char *text);
/* Like vxc_cluster_report_conflict(), for a peer that dialed this node. An anonymous one does not
 * block elections. */
void vxc_cluster_report_dialer_conflict(struct vxc_cluster *c, const struct peer_identity *identity,
                                        const char *text);
/* Clears expired conflicts, and any conflict with `accepted_peer` (0 = none). */
void vxc_cluster_clear_conflicts(struct vxc_cluster *c, uint64_t accepted_peer);

/* ---- cluster_site.c ---- */

/* On the primary, proposes the sites that members claim. Returns true if it proposed any. */
bool vxc_cluster_record_sites(struct vxc_cluster *c, uint64_t now_ms);
/* If a failover has removed the authenticated dialer, sends peer_fence, closes the link and returns
 * true. */
bool vxc_link_reject_if_removed_by_failover(struct link *link);
void vxc_link_on_failover_removal(struct link *link, struct vxc_slice payload);
/* Handles the epoch errors of vxc_replica_receive() and returns 0. Returns other codes
 * unchanged. */
[[nodiscard]] int vxc_link_handle_epoch_error(struct link *link, int code);

/* ---- cluster_wan.c ---- */

/* Updates the open links after a change of sites or roles. */
void vxc_cluster_update_cross_site_links(struct vxc_cluster *c);
/* How long TCP waits for an acknowledgment on this link. */
uint32_t vxc_link_ack_timeout_ms(const struct link *link);

/* ---- cluster_message_site.c ---- */

[[nodiscard]] int vxc_site_message_encode(const struct vxc_peer_message *message,
                                          struct vxc_buffer *out);
[[nodiscard]] int vxc_site_message_decode(const struct vxc_message *message,
                                          struct vxc_peer_message *out);

/* ---- cluster_message.c ---- */

/* Appends the message as a frame. Appends nothing on VXC_ENOMEM or VXC_ETOOBIG. */
[[nodiscard]] int vxc_peer_message_encode(const struct vxc_peer_message *message,
                                          struct vxc_buffer *out);
/* Decodes a frame. `message` borrows from the payload and from `entries`, which must hold
 * VXC_PEER_ENTRIES_MAX. VXC_EKIND: not a replica message; VXC_EPROTO: malformed. */
[[nodiscard]] int vxc_peer_message_decode(uint16_t kind, struct vxc_slice payload, uint64_t peer,
                                          struct vxc_engine_entry *entries,
                                          struct vxc_peer_message *message);

#endif
