/* What the files of the cluster share:
 *
 *   cluster.c            the life of the cluster's part of a node, and its turns
 *   peer.c               the other members
 *   link.c               connections to and from them: how they begin, open and end
 *   link_traffic.c       what an open connection carries
 *   cluster_handshake.c  how both sides of a connection prove who they are (by proof.h, secret.h)
 *   cluster_trust.c      which connections a node without a secret accepts
 *   cluster_members.c  who may take part, and what the primary writes into the table of members
 *   cluster_identity.c   whether a peer is of the same cluster: ids, founders, conflicts
 *   address.c            addresses as text
 *   cluster_address.c    where each member is
 *   cluster_message.c    messages of the replicas as frames
 *   cluster_site.c       the sites of the peers, and fencing after a failover
 *   cluster_wan.c        how connections to other sites differ
 *   cluster_spec.c       --initial-cluster, --join, --discover and --advertise as addresses
 *   discovery/           how empty nodes found or join a cluster */
#ifndef VXC_CLUSTER_CLUSTER_INTERNAL_H
#define VXC_CLUSTER_CLUSTER_INTERNAL_H

#include "base/limits.h"
#include "cluster/cluster.h"
#include "cluster/proof.h"
#include "cluster/secret.h"
#include "fsm/format.h"
#include "wire/message.h"

/* Of the protocol between nodes. Two nodes speak the highest one that both know. Nodes without a
 * common version refuse each other, so that they never misunderstand. The tests build a node of the
 * next one. */
#ifndef VXC_PEER_VERSION_MIN
#define VXC_PEER_VERSION_MIN 1 /* that of release 0.1.0 */
/* 2: proofs cover whole messages, and the connection; 3: state format 2; 4: format 3; 5: sites;
 * 6: format 5; 7: format 6; 8: format 7 */
#define VXC_PEER_VERSION_MAX 8
#endif

enum {
    NONCE_SIZE = 16,
    /* members, and as many addresses of --join behind which a member may be */
    PEERS_MAX = 2 * VXC_CONFIGURATION_MEMBERS_MAX,
};

/*                outgoing                                  incoming
 * DIALING        until on_open                             -
 * HELLO          hello sent, waits for the challenge       -
 * PROOF          proof sent, waits for the welcome         challenge sent, waits for the proof
 * OPEN           messages go out                           messages come in
 * CLOSING        on_close is all that still comes          the same
 */
enum link_state { LINK_DIALING, LINK_HELLO, LINK_PROOF, LINK_OPEN, LINK_CLOSING };

/* What a node says of itself in its hello or challenge. */
struct introduction {
    uint64_t id, incarnation, life;
    uint8_t version;   /* of the protocol, spoken with it */
    bool of_cluster;   /* it has an id of a cluster, which is not another one */
    bool is_anonymous; /* admitted on loopback with neither a secret nor a node certificate */
    bool has_cluster_id;
    uint8_t cluster_id[VXC_CLUSTER_ID_SIZE];
    uint64_t last_index;                /* of a hello */
    char address[VXC_ADDRESS_TEXT_MAX]; /* of a hello; "" = it does not say */
    char site[VXC_SITE_TEXT_SIZE];      /* of a proof; likewise */
    uint32_t expect;                    /* of a proof: its --expect; 0 = none */
};

/* One connection, from its first moment until on_close. */
struct link {
    struct vxc_cluster *cluster; /* NULL: the cluster is gone */
    struct peer *peer;           /* NULL: incoming and not yet proved, or CLOSING */
    struct vxc_conn *conn;
    struct vxc_conn_hooks hooks; /* of this connection; data = the link */
    bool outgoing;
    bool proved;          /* the other side knows the secret */
    bool is_remote;       /* outgoing, to another site: appends are compressed */
    bool is_asynchronous; /* … and one end is no voter, so no write or election waits for it */
    enum link_state state;
    struct introduction other; /* incoming: as its hello says; outgoing: as its challenge */
    struct vxc_transcript transcript;
    enum vxc_secret_of secret; /* the one that both sides know */
    bool expects_us;      /* incoming: it means this node, and has a cluster that is not ours */
    bool sent_id;         /* our hello or challenge had a cluster id */
    uint64_t deadline_ms; /* of the handshake */
    uint64_t opened_ms;   /* when that was complete */
    uint64_t watch_ms;    /* when progress is checked next */
    uint64_t taken_bytes; /* acknowledged by the other side, as last seen … */
    uint64_t taken_ms;    /* … to grow */
    uint64_t heard_ms;    /* incoming: of its last frame */
    uint64_t told;        /* outgoing: as many of the cluster's `moves` */
    struct link *next;    /* of the cluster */
};

/* Who says where a peer is (cluster_address.c); of equal ones the first counts. */
enum place_of {
    PLACE_SAID,
    PLACE_TOLD,
    PLACE_LISTED,
    PLACE_STORED,
    PLACE_KEPT,
    PLACE_GIVEN,
    PLACE_SEEN,
    PLACE_COUNT
};

struct peer_place {
    char address[VXC_ADDRESS_TEXT_MAX]; /* "" = none */
    uint64_t failed_ms; /* when the peer was not found there; 0 = it was, or may be */
    bool refused;       /* nobody listened: it may only have been down */
};

/* What was logged last of one kind of refusal. Several take turns when a peer is looked for at
 * several places, and each is told for itself. */
enum { REFUSALS = 8 };
struct refusal {
    int code; /* 0 = none */
    uint64_t logged_ms;
    uint64_t kept_back; /* lines since */
};

/* Another node, or an address where one may be. */
struct peer {
    bool used;
    uint64_t id; /* 0: an address of --join, nobody has answered there yet */
    struct peer_place places[PLACE_COUNT];
    char address[VXC_ADDRESS_TEXT_MAX];    /* where it is, or was looked for last; "" = unknown */
    char found[VXC_ADDRESS_TEXT_MAX];      /* where it answered last; "" = it never did */
    char reaches_us[VXC_ADDRESS_TEXT_MAX]; /* where it found this node; "" = it has not said */
    struct introduction said;              /* proved; incarnation 0 = it said nothing yet */
    struct link *out, *in;
    uint64_t secured_life; /* of the peer, when a call in the clear was last made again by TLS */
    uint64_t dial_ms;      /* when it is to be dialed */
    uint64_t delay_ms;     /* the pause before that */
    uint64_t announce_ms;  /* not announced again before */
    struct refusal refusals[REFUSALS];
};

/* A peer that belongs to another cluster or lists other founders. */
struct conflict {
    uint64_t peer;
    uint64_t seen_ms;
    bool blocks_election; /* false: only an anonymous dialer claims it */
    char text[VXC_ERROR_TEXT_MAX];
};

struct vxc_cluster {
    uint64_t node_id, incarnation, life;
    uint32_t patience_ms;               /* with a machine that does not answer */
    char address[VXC_ADDRESS_TEXT_MAX]; /* of this node, as it was told; "" = that is not known */
    bool address_is_guess;
    struct vxc_cluster_spec spec;
    struct vxc_cluster_spec kept;     /* of an earlier life */
    char places[VXC_PLACES_TEXT_MAX]; /* as on_places was told last */
    struct vxc_secrets secrets;
    bool refuses_anonymous;
    unsigned held_format; /* 0 = none */
    uint64_t secrets_ms;  /* when their files are looked at again */
    struct vxc_listener *listener;
    const struct vxc_clock *clock;
    const struct vxc_logger *logger;
    void *data;
    const uint8_t *(*cluster_id)(void *data);
    void (*on_image_message)(void *data, uint64_t peer, const struct vxc_message *message);
    void (*on_places)(void *data, const char *places);
    void (*read_founders)(void *data, struct vxc_configuration *founders);

    bool is_pinned;
    uint8_t pinned_id[VXC_CLUSTER_ID_SIZE];
    bool id_shared;                    /* with the peers that connected before there was one */
    struct vxc_configuration founders; /* count 0 = not known */
    struct conflict conflicts[VXC_CONFIGURATION_MEMBERS_MAX];
    uint32_t conflict_count;

    struct vxc_replica *replica; /* NULL: there is none at present */
    struct vxc_fsm *fsm;
    struct {
        uint64_t last_index;
        struct vxc_configuration members;
    } stand_in;                                                       /* without a replica */
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX]; /* as of the last look */
    uint32_t member_count;
    uint64_t look_ms; /* when configuration and member table are looked at again */
    struct peer peers[PEERS_MAX];
    uint64_t created_ms;
    uint64_t alone_until_ms; /* vxc_cluster_set_alone() */
    struct peer self;        /* only for where it is, and what is announced of it */
    uint64_t moves;          /* how often a peer was found at another address than before */
    struct link *links;
    struct vxc_engine_entry entries[VXC_PEER_ENTRIES_MAX]; /* of the frame that is looked at */
    struct vxc_buffer compressed, decompressed;            /* scratch space for appends */
    struct vxc_wan_stats wan;
    struct refusal strangers[REFUSALS]; /* as of a peer, for those who are nobody's */
    struct vxc_error refused;           /* code 0 = we were not */
    struct vxc_fence fence;             /* epoch 0 = none */
    uint64_t sites_due_ms;              /* no site is proposed before */
};

/* ---- cluster.c ---- */

/* The highest peer protocol version that this node announces. */
static inline uint8_t vxc_cluster_version_max(const struct vxc_cluster *c)
{
    return c->held_format != 0 ? vxc_format_peer_version(c->held_format) : VXC_PEER_VERSION_MAX;
}

/* False while the node awaits peers or repairs its state; there is then no state either. */
static inline bool vxc_cluster_has_replica(const struct vxc_cluster *c)
{
    return c->replica != NULL;
}

/* 16 bytes, or none when the cluster has no id yet. */
struct vxc_slice vxc_cluster_id(const struct vxc_cluster *c);
uint64_t vxc_cluster_now_ms(const struct vxc_cluster *c);
bool vxc_cluster_has_member(const struct vxc_cluster *c, uint64_t id);
/* Reads a row of the member table. False if there is none, or no state. */
bool vxc_cluster_read_member(const struct vxc_cluster *c, uint64_t id, struct vxc_member_view *row);

/* Reads the files of the secrets if they have changed, and logs that. */
void vxc_cluster_look_at_secrets(struct vxc_cluster *c);

/* ---- peer.c ---- */

/* The peer with this id; NULL when there is none. */
struct peer *vxc_cluster_peer(struct vxc_cluster *c, uint64_t id);
/* The same, made when it is new; NULL when PEERS_MAX are there. */
struct peer *vxc_cluster_add_peer(struct vxc_cluster *c, uint64_t id);
/* A new peer; id 0 for an address of --join. NULL when PEERS_MAX are there. */
struct peer *vxc_peer_create(struct vxc_cluster *c, uint64_t id);
/* Decides when the peer is dialed next: soon after a connection that was good, later and later
 * after failures, and never at the same moment as everybody else. */
void vxc_peer_plan_dial(struct vxc_cluster *c, struct peer *peer);
/* Is the configuration that this node knows one that it is in? One that joins has none yet, or gets
 * old ones with the log. */
bool vxc_cluster_knows_members(const struct vxc_cluster *c);
/* Makes the peers those of the newest configuration, and whoever has come in without being a member
 * of it: that configuration may be older than the one by which the other side is a member. */
void vxc_cluster_refresh_peers(struct vxc_cluster *c);
/* Looks up what options and member table say of each peer's address. */
void vxc_cluster_refresh_addresses(struct vxc_cluster *c);

/* ---- link.c ---- */

/* Begins a connection to the peer, or plans the next attempt. */
void vxc_peer_dial(struct vxc_cluster *c, struct peer *peer);
/* Ends the link, which has no peer from now on. flush: what was appended leaves before. */
void vxc_link_end(struct link *link, int code, const char *reason, bool flush);
/* Both sides have proved who they are. */
void vxc_link_opened(struct link *link);

/* ---- link_traffic.c ---- */

void vxc_link_on_frame(void *data, struct vxc_conn *conn, const struct vxc_frame *frame);
void vxc_link_on_part(void *data, struct vxc_conn *conn);
/* Incoming and open: sends the replica's urgent message in the direction that has no backlog. */
void vxc_link_send_urgent(struct link *link);
/* Appends a message to the connection. */
int vxc_link_send(struct link *link, const struct vxc_message *message, uint8_t flags);
int vxc_peer_send(struct vxc_conn *conn, const struct vxc_message *message, uint8_t flags);
/* Bytes that may be appended before the link's limit of waiting bytes is reached. */
size_t vxc_link_room(const struct link *link);
/* Moves what the replica has for the peer into the connection, as much as there is room for. */
void vxc_link_pump(struct link *link);
/* Ends the link when the other side takes nothing of what is sent. */
void vxc_link_watch(struct link *link, uint64_t now_ms);
/* The peer is heard, so the network between both is whole, at least in one direction: a connection
 * that waits for the other direction to show signs of life is begun anew at once. */
void vxc_peer_hurry(struct peer *peer, int code);

/* ---- address.c ---- */

/* Is `a` a name, and `b` a number of the same port? */
bool vxc_address_outlives(const char *a, const char *b);
/* A socket for both versions of IP shows those of version 4 as ::ffff:10.0.0.1. */
const char *vxc_host_unmapped(const char *host);

/* ---- cluster_address.c ---- */

/* Somebody says where the peer is; "" = nowhere any more. */
void vxc_peer_place(struct peer *peer, enum place_of which, const char *address);
/* Its proven hello was taken; `from` is where that connection comes from. */
void vxc_peer_said(struct peer *peer, const char *from);
/* Where to look for it next; "" = nobody knows. */
const char *vxc_peer_next_address(const struct peer *peer);
/* It was found at its `address` (code 0), or was not. */
void vxc_peer_was_tried(struct peer *peer, int code, uint64_t now_ms);
/* Does it say that it is not where our connection to it leads? */
bool vxc_peer_is_elsewhere(const struct peer *peer);

/* Decides where this node says that it is: self.address. */
void vxc_cluster_find_self(struct vxc_cluster *c);
/* Tells on_places when there is something to tell. */
void vxc_cluster_keep_places(struct vxc_cluster *c);
/* PEER_MEMBERS, of a peer and to one. May end the link. */
void vxc_link_take_members(struct link *link, struct vxc_slice payload);
void vxc_link_tell_members(struct link *link);

/* ---- cluster_handshake.c ---- */

void vxc_link_greet(struct link *link); /* outgoing, the connection is there */
/* A frame of a link that is not open yet. */
void vxc_link_on_handshake(struct link *link, const struct vxc_frame *frame);
/* One line of a peer's text, safe for a quoted field of the log. */
void vxc_peer_read_text(struct vxc_slice from, char *to, size_t size);
/* An address that a peer has sent on a connection with `from`; "" if it is of no use here. */
void vxc_peer_read_address(struct vxc_slice said, const char *from,
                           char address[VXC_ADDRESS_TEXT_MAX]);
/* Incoming: its peer_hello. */
void vxc_link_on_hello(struct link *link, const struct vxc_frame *frame);

/* ---- cluster_trust.c ---- */

bool vxc_cluster_has_secret(const struct vxc_cluster *c);
/* May the handshake begin on this connection? Sets other.is_anonymous. VXC_ESECRET. */
int vxc_link_check_trust(struct link *link, struct vxc_error *err);
/* The same for any connection of a node without a secret. */
int vxc_conn_check_secretless(const struct vxc_conn *conn, bool outgoing, bool refuses_anonymous,
                              bool *is_anonymous, struct vxc_error *err);
/* Outgoing: may a refusal on this link stop the node? */
bool vxc_link_may_stop_node(const struct link *link);
/* Logs an incoming link that ends before its proof. */
void vxc_link_log_unproved(const struct link *link, int code);

/* ---- cluster_members.c ---- */

/* May a node that has proved to know the secret take part as who it says it is? 0; VXC_EFOREIGN:
 * never again; else not now. The text says why and what to do. Of an outgoing link the last index
 * is not known, and not judged. */
int vxc_cluster_admit(struct vxc_cluster *c, const struct introduction *who, bool incoming,
                      struct vxc_error *err);
/* As primary: writes down what the member table lacks. true: something was proposed. */
bool vxc_cluster_announce(struct vxc_cluster *c, uint64_t now_ms);
/* Is this a node of our cluster that has another data directory than it had? */
bool vxc_cluster_has_lost_disk(struct vxc_cluster *c, const struct introduction *who);
/* May another cluster end this one, which is hardly there yet? */
bool vxc_cluster_is_alone(const struct vxc_cluster *c);
/* We are told, or read, that we may not take part. */
void vxc_cluster_take_refusal(struct vxc_cluster *c, int code, const char *by, const char *text);
/* One line per peer, code and VXC_PEER_REFUSAL_LOG_MS at most; peer NULL: nobody we know. */
void vxc_cluster_log_refusal(struct vxc_cluster *c, struct peer *peer, enum vxc_logged event,
                             int code, const char *address, const char *text);

/* ---- cluster_identity.c ---- */

/* Notes the cluster id that a peer has sent; an empty one means that it has none yet. */
void vxc_introduce_cluster(struct introduction *who, struct vxc_slice id);
/* VXC_EFOREIGN: the peer's cluster is not the one that this node has, is pinned to, or is already
 * connected to. */
int vxc_cluster_check_id(const struct vxc_cluster *c, const struct introduction *who,
                         struct vxc_error *err);
/* The peer of an open link has sent its cluster id. Ends the link if that is another cluster's. */
void vxc_link_take_cluster_id(struct link *link, struct vxc_slice id);
/* Once this node has a cluster id, sends it on the open links and checks these against it. */
void vxc_cluster_share_id(struct vxc_cluster *c);

/* VXC_ECONFLICT, and the conflict is reported: the peer has the id of this cluster, but not the
 * data directory that the cluster has recorded for it. */
int vxc_cluster_check_history(struct vxc_cluster *c, const struct introduction *who,
                              struct vxc_error *err);
/* An authenticated peer has refused this node for that reason. */
void vxc_cluster_take_history_refusal(struct vxc_cluster *c, const struct introduction *who,
                                      const char *text);

/* The configuration of entry 1; count 0 = not known. */
const struct vxc_configuration *vxc_cluster_founders(struct vxc_cluster *c);
/* Compares the founders of an authenticated peer with ours. VXC_EINVAL: they differ, and the
 * conflict is reported; VXC_EPROTO. */
int vxc_cluster_check_founders(struct vxc_cluster *c, const struct introduction *who,
                               struct vxc_slice founders, struct vxc_error *err);
/* An authenticated peer has refused this node; reports a conflict if that is over the founders. */
void vxc_cluster_take_founding_refusal(struct vxc_cluster *c, const struct introduction *who,
                                       int code, const char *text);
/* Whether a message of this kind must be dropped because it could found a second cluster. */
bool vxc_link_blocks_election(const struct link *link, uint16_t kind);
/* This node is about to found a cluster, and the peer is not in its list. It never dials that peer,
 * so it would not learn of a refusal. */
bool vxc_cluster_founds_without(struct vxc_cluster *c, uint64_t peer);

/* Begins a conflict with the peer, or extends it for VXC_PEER_CONFLICT_MS. */
void vxc_cluster_report_conflict(struct vxc_cluster *c, uint64_t peer, const char *text);
/* The same for a peer that has dialed this node. An anonymous one blocks no election. */
void vxc_cluster_report_dialer(struct vxc_cluster *c, const struct introduction *who,
                               const char *text);
/* Clears the expired conflicts, and that with a peer that has just been accepted (0 = none). */
void vxc_cluster_clear_conflicts(struct vxc_cluster *c, uint64_t accepted_peer);

/* ---- cluster_site.c ---- */

/* As primary: records the sites that the members claim. true: something was proposed. */
bool vxc_cluster_announce_sites(struct vxc_cluster *c, uint64_t now_ms);
/* Incoming and authenticated. true: a failover has removed the dialer, and the link has ended. */
bool vxc_link_fence_dialer(struct link *link);
void vxc_link_take_fence(struct link *link, struct vxc_slice payload);
/* Handles what vxc_replica_receive() says of another epoch; returns any other code. */
int vxc_link_on_other_epoch(struct link *link, int code);

/* ---- cluster_wan.c ---- */

/* Updates the open links after a change of sites or roles. */
void vxc_cluster_classify_links(struct vxc_cluster *c);
/* How long TCP waits for an acknowledgment on this link. */
uint32_t vxc_link_patience_ms(const struct link *link);

/* ---- cluster_message_site.c ---- */

int vxc_site_message_encode(const struct vxc_peer_message *message, struct vxc_buffer *out);
int vxc_site_message_take(const struct vxc_message *message, struct vxc_peer_message *out);

/* ---- cluster_message.c ---- */

/* Appends the message as a frame; on failure nothing: VXC_ENOMEM, VXC_ETOOBIG. */
int vxc_peer_message_encode(const struct vxc_peer_message *message, struct vxc_buffer *out);
/* The other way; `message` borrows from the payload and from `entries`, which has room for
 * VXC_PEER_ENTRIES_MAX. VXC_EKIND: not one of these; VXC_EPROTO: no node of ours sends it. */
int vxc_peer_message_decode(uint16_t kind, struct vxc_slice payload, uint64_t peer,
                            struct vxc_engine_entry *entries, struct vxc_peer_message *message);

#endif
