/* What the files of the gateway share; nobody else includes this. */
#ifndef VXC_GATEWAY_INTERNAL_H
#define VXC_GATEWAY_INTERNAL_H

#include "base/limits.h"
#include "fsm/events/feed.h"
#include "fsm/sessions/access.h"
#include "fsm/tenants/user.h"
#include "gateway/audit/audit.h"
#include "gateway/auth/limit.h"
#include "gateway/gateway.h"
#include "gateway/requests/connection_list.h"
#include "gateway/scheduling/cold.h"
#include "gateway/scheduling/fairness.h"
#include "gateway/scheduling/slow.h"
#include "gateway/sessions/reach.h"

#include <sys/queue.h>
#include <uthash.h>

#include <string.h>

/* The namespace of a caller whose hello a backup answered without having that namespace: nothing is
 * in it. */
#define VXC_NAMESPACE_NONE UINT64_MAX

/* The bits of `features` in hello that this node supports. */
enum {
    VXC_FEATURE_DELTAS = 1,
    VXC_FEATURE_RESUME_LIMIT = 2, /* the client keeps its session if a resume fails with ELIMIT */
    VXC_FEATURE_MEMBERS = 4,      /* changes of the member list are sent as events */
    VXC_FEATURE_PARKING = 8,   /* the client keeps an abandoned connection open until it resumes */
    VXC_FEATURE_PROBE = 16,    /* this anonymous hello only checks the cluster id */
    VXC_FEATURE_RENEWALS = 64, /* the client accepts unrequested renewals and fragments */
    VXC_FEATURE_CLUSTER_ID = 128, /* the reply is repeated as an event when the cluster has an id */
    VXC_FEATURE_SESSION = 256,    /* a session request follows, so the primary must be ready */
    VXC_FEATURE_RESUME = 512,     /* that request is a resume */
    VXC_FEATURE_SHARED_LOCKS = 1024, /* confirmed only from VXC_FORMAT_SHARED_LOCKS on */
    VXC_FEATURE_CLOSING = 2048,      /* a deliberate close is announced */
    VXC_FEATURE_ORDER = 4096,        /* confirmed only from VXC_FORMAT_ORDER on */
    VXC_FEATURE_TRANSIENT = 8192,    /* confirmed only from VXC_FORMAT_TRANSIENT on */
    VXC_FEATURES = VXC_FEATURE_TRANSIENT | VXC_FEATURE_ORDER | VXC_FEATURE_CLOSING |
                   VXC_FEATURE_SHARED_LOCKS | VXC_FEATURE_RESUME | VXC_FEATURE_RENEWALS |
                   VXC_FEATURE_CLUSTER_ID | VXC_FEATURE_SESSION | VXC_FEATURE_DELTAS |
                   VXC_FEATURE_RESUME_LIMIT | VXC_FEATURE_MEMBERS | VXC_FEATURE_PARKING |
                   VXC_FEATURE_PROBE,
};

/* A message with all fields zero, absent, empty. */
static inline struct vxc_message vxc_message_of(uint16_t kind)
{
    struct vxc_message message;

    memset(&message, 0, sizeof message);
    message.kind = kind;
    return message;
}

struct vxc_caller;

/* What a client wants to happen after it has closed its connection. */
struct vxc_grace {
    uint32_t expire_ms;   /* the grace period; 0 = none */
    uint32_t withdraw_ms; /* until its registrations are removed; 0 = never */
    bool spares_holder;   /* the grace period does not expire a session that holds a lock */
    uint32_t mark_ms;     /* until its node's info is marked; 0 = it gets no marks */
    bool is_outlasted;    /* the grace period has ended, and a lock has kept the session alive */
    char mark;            /* the last one that was appended to the info; 0 = none */
};

/* A session as its lease keeper sees it. Legacy sessions may have several callers, others one. */
struct vxc_lease {
    uint64_t session;
    uint64_t namespace_id;
    uint64_t added_ms;   /* loop clock: when this primary first saw the session */
    uint64_t heard_ms;   /* loop clock; restarted by a new primary */
    uint64_t contact_ms; /* loop clock: the last contact other than a frame (renewal.c) */
    uint64_t closed_ms;  /* its client has closed the connection; 0 = it has not */
    uint64_t stalled_ms; /* when its client last had a reason to reconnect; 0 = never */
    uint64_t serial_min; /* connections with a lower serial number are superseded */
    uint32_t timeout_ms;
    struct vxc_grace grace; /* each period is cleared once its command has been applied */
    bool legacy;
    bool skips_replay; /* the next resume gets a resync (backlog.c) */
    bool is_inherited; /* from an earlier primary, and not resumed since */
    bool expiring;     /* an expiry, a withdrawal or a mark is proposed */
    /* The last check of what it owns, which a client could otherwise repeat at will. */
    struct {
        char *user; /* owned; NULL = there is no valid result */
        uint64_t user_index;
        const char *forbidden; /* if set, only a successful resume renews the lease */
    } review;
    /* Writes of its earlier connections that are still in the log. */
    struct {
        char *user; /* of the last such connection; owned; NULL = unknown */
        uint64_t count;
    } unsettled;
    char *permitted_user; /* owned; NULL, or whose connection a change of users closed last … */
    struct vxc_index_range permitted; /* … and the events that it was permitted to receive */
    struct vxc_caller *callers;
    UT_hash_handle by_session;
};

enum vxc_pending_state {
    VXC_PENDING_WAITING,  /* for its turn, a read for its round too; payload kept */
    VXC_PENDING_BEGUN,    /* session_resume: waits for its round */
    VXC_PENDING_PROPOSED, /* in the log's hands */
    VXC_PENDING_HELD,     /* waits for the role to change, or for a failover */
    VXC_PENDING_READY,    /* its reply is made and kept in place of the payload */
    VXC_PENDING_REFUSED,  /* an error that waits for its turn */
    VXC_PENDING_ANSWERED, /* nothing is owed any more */
};

enum { VXC_PENDING_SMALL_SIZE = 64 };

struct vxc_pending {
    struct vxc_proposal proposal; /* first: the replica hands it back */
    struct vxc_caller *caller;    /* NULL: the expiry of `session` */
    struct vxc_pending *next;
    uint64_t session;  /* whose lease awaits the result (vxc_lease_on_result); 0 = none */
    uint64_t sequence; /* of the frame */
    uint32_t request_id;
    uint16_t kind;
    uint8_t flags;          /* of the frame, or of the command of an expiry */
    uint8_t state;          /* enum vxc_pending_state */
    uint8_t stage;          /* of requests that take several commands: 0, 1, … */
    int code;               /* REFUSED */
    const char *text;       /* REFUSED; static, or the payload */
    uint64_t round;         /* that the response awaits, by our count; 0 = none */
    uint64_t arrived_us;    /* by the clock of the turn; */
    uint64_t begun_us;      /* PROPOSED: since when, by the same */
    uint32_t cost;          /* bytes counted against the in-flight bounds */
    struct vxc_grace grace; /* of session_open and session_resume */
    uint8_t *payload;       /* owned, or `small`; WAITING, READY, or what a later stage needs */
    struct vxc_audit_record *audit; /* owned; NULL unless it has yet to be audited */
    uint32_t payload_size;
    uint32_t name_size;                    /* PROPOSED: of the object, for the log */
    uint8_t small[VXC_PENDING_SMALL_SIZE]; /* most payloads that are kept, without an allocation */
    char name[VXC_SLOW_NAME_SIZE];
};

/* What has yet to be sent to a connection that has had a session (delivery.c, backlog.c). */
struct vxc_outbound {
    struct vxc_subscriber *subscriber; /* NULL: it has had none */
    struct vxc_buffer replies;         /* that wait behind events; see delivery.c */
    size_t replies_sent;               /* bytes of them */
    size_t last_group;                 /* offset of the last group in them … */
    bool last_group_merges;            /* … and whether it may wait for later events */
    bool reply_merges;                 /* the reply being made may */
    bool is_cut;                       /* events were dropped: nothing more may be sent */
    bool awaits_room;                  /* its socket is full */
    bool predates_identity;            /* the queue was permitted to a previous identity */
    uint64_t taken_bytes;              /* by the socket, when last seen to change … */
    uint64_t taken_ms;                 /* … and when that was */
    uint64_t slowest_ms;               /* for which it has throttled producers since it caught up */
    bool has_new_call;                 /* a call has arrived since the last sample */
    /* A call whose response waits behind events. */
    struct {
        uint64_t since_ms; /* 0 = there is none */
        uint64_t sequence; /* of the last event before it */
        uint64_t sampled_ms, acknowledged_bytes;
        uint64_t rate_max; /* bytes per second that the client has read meanwhile */
    } call;
};

/* The last sample of a connection (renewal.c). */
struct vxc_contact {
    bool is_tracked;
    bool is_prepared; /* `renewal` waits for its round */
    uint64_t sampled_ms;
    uint64_t received_bytes;
    uint64_t received_ms; /* by which those had arrived */
    uint64_t acknowledged_bytes;
    struct vxc_msg_event_renewal renewal;
};

/* What the reply to a node_join is built from. */
struct vxc_join_reply {
    uint64_t namespace_id;
    uint64_t index;
    uint64_t epoch;
    uint32_t request_id;
};

/* An encoded event (push.c). */
struct vxc_event_frame {
    uint64_t index;
    uint32_t ordinal;
    uint8_t form;     /* see form_of() in push.c */
    uint64_t version; /* of the registrations in it */
    struct vxc_buffer bytes;
};

enum { VXC_EVENT_FRAMES = 2048 }; /* cached at most; a power of two */

/* What a caller may do in a namespace, as sets of VXC_LEVEL_BIT. */
struct vxc_levels {
    uint8_t may;      /* with all that is in it */
    uint8_t may_some; /* with objects whose names begin so: then the grants are looked at */
};

/* The reasons to stop reading requests from a connection. It is paused while any of them is set. */
enum vxc_pause_reason {
    VXC_PAUSE_IN_FLIGHT = 1 << 0,   /* it has too many unanswered requests, or too many bytes */
    VXC_PAUSE_BLOCKED = 1 << 1,     /* its next request must wait until its FIFO is empty */
    VXC_PAUSE_LEAVING = 1 << 2,     /* it is closed once its replies are sent; never cleared */
    VXC_PAUSE_REPLIES = 1 << 3,     /* too many replies are queued behind events (delivery.c) */
    VXC_PAUSE_EXPIRING = 1 << 4,    /* the expiry of its session is proposed (lease.c) */
    VXC_PAUSE_BACKLOG = 1 << 5,     /* it produces events faster than they are read (backlog.c) */
    VXC_PAUSE_WRITE_QUEUE = 1 << 6, /* its next write does not fit the write queue (fairness.h) */
    VXC_PAUSE_COLD = 1 << 7,        /* it waits for its turn to read from the disk (cold.h) */
};

struct vxc_caller {
    struct vxc_gateway *gateway;
    struct vxc_conn *conn; /* NULL once closed; the caller lives on until its proposals are back */
    uint32_t id;
    uint64_t serial; /* orders the connections by age; see date_connection() */
    uint64_t namespace_id;
    uint8_t *namespace_name; /* owned; only while the namespace is VXC_NAMESPACE_NONE */
    uint32_t namespace_name_size;
    uint64_t pruned_namespace_id;      /* of its last audited prune, or VXC_NAMESPACE_NONE */
    LIST_ENTRY(vxc_caller) of_gateway; /* valid while conn != NULL */
    struct vxc_levels levels;          /* in that namespace … */
    struct vxc_levels legacy;          /* … and in the default one, where kinds 1–74 are */
    char *user;          /* who it is; NULL: the local operator, or the administrator */
    const char *refusal; /* why it is not believed to be that user; NULL: it is */
    uint64_t user_index; /* of the user's last change, as it was then; 0 = no such user */
    struct vxc_caller_certificate *certificate; /* owned; NULL: it has shown none */
    LIST_ENTRY(vxc_caller) of_access;           /* valid while is_listed */
    uint64_t close_due_ms;                      /* it is denied or outdated; 0 = it is not */
    TAILQ_ENTRY(vxc_caller) of_denied;          /* valid while close_due_ms != 0 */
    struct vxc_lease *lease;                    /* of its session; NULL without one */
    uint64_t last_session; /* that it opened or resumed, for results that come after a detach */
    struct vxc_caller *next_of_lease;
    TAILQ_ENTRY(vxc_caller) of_waiting; /* valid while awaits_round */
    struct vxc_pending *head, *tail;
    uint32_t requests;
    uint32_t proposed; /* of them: in the log's hands */
    uint32_t scans;    /* reads of many rows that were queued since the last proposal */
    uint64_t bytes;
    struct vxc_buffer *early; /* where a reply goes that comes before its turn; NULL: to conn */
    struct vxc_write_share share;
    struct vxc_cold_share cold;
    struct vxc_slot slot;
    struct vxc_connection_stats stats;
    struct vxc_reach_evidence reach;
    struct vxc_outbound outbound;
    LIST_ENTRY(vxc_caller) of_subscribers; /* valid while outbound.subscriber != NULL */
    uint64_t features;                     /* agreed in its hello */
    uint64_t withheld_features;            /* of them, those that its hello reply has omitted */
    uint64_t epoch;                        /* that its hello_reply named; 0 = it had none */
    uint32_t max_staleness_ms;             /* of its stale reads; 0 = no limit */
    LIST_ENTRY(vxc_caller) of_topology;    /* valid while follows_members */
    uint64_t produced_bytes; /* of events that it caused while the backlog was over its budget */
    LIST_ENTRY(vxc_caller) of_producers; /* valid while produced_bytes > 0 */
    uint64_t deferred;                   /* bytes of reads that wait for room for their replies */
    unsigned pause_reasons;              /* a set of enum vxc_pause_reason */
    bool greeted;                        /* its first frame has come */
    bool has_announced;                  /* a resume */
    bool is_dated;                       /* its serial is final */
    bool lacks_cluster_id;               /* its last hello reply had none */
    bool awaits_restart;                 /* a sequenced write was refused (order.c) */
    bool operates;                       /* a guest that says that it is an operator */
    uint8_t round_spacing_ms; /* not 0 if its last frame was the ping of an idle session */
    bool awaits_round;        /* a read waits for its round, or for a paused entry */
    bool waives_grace;     /* its close starts no grace period, as its client has been promised */
    bool is_admin;         /* by its certificate */
    bool has_token;        /* the token of its hello decides who it is */
    bool is_refused;       /* its certificate */
    bool is_listed;        /* it is open, and has a user or a certificate */
    bool is_outdated;      /* its identity has changed (revocation.c) */
    bool follows_members;  /* it is sent the member list when that changes */
    bool may_be_probe;     /* its anonymous hello was denied, but is not audited yet */
    bool has_dumped;       /* and the audit log says so */
    bool has_listed_users; /* the same */
    int leave_code;        /* with VXC_PAUSE_LEAVING: the code of the close … */
    const char *leave_reason; /* … and reason, which is static */
    bool is_detached;         /* it no longer gets the events of its session … */
    uint64_t detached_index;  /* … after this index */
    uint64_t withheld_index;  /* it is not permitted its session's events up to this index */
    LIST_ENTRY(vxc_caller) of_renewals; /* valid while contact.is_tracked */
    struct vxc_contact contact;
};

struct vxc_gateway {
    struct vxc_gateway_options options;
    LIST_HEAD(, vxc_caller) callers; /* whose connection is open */
    uint64_t namespaces_removed;     /* vxc_fsm_namespaces_removed(), as last reviewed */
    struct vxc_lease *leases;        /* hash by session */
    bool leading;                    /* primary, and the leases were begun */
    uint64_t sockets;                /* connections of other processes */
    bool is_stopping;                /* every connection is about to be closed */
    bool closed;                     /* takes no more requests */
    uint64_t proposed;               /* requests in the log's hands */
    uint64_t next_serial;            /* of a connection */
    uint64_t heard_ms;               /* when a turn last had a request … */
    uint64_t heard_total;            /* … and how many there had been by then */

    /* Rounds of reads, by our count: a replica's own begin anew with each, so `base` is added. */
    struct {
        TAILQ_HEAD(, vxc_caller) callers; /* whose front is a read that waits for its round */
        uint64_t base;
        uint64_t asked;      /* the highest that a read waits for */
        uint64_t confirmed;  /* up to here they may be answered … */
        uint64_t refused;    /* … and what is not is refused up to here */
        int refusal;         /* why */
        uint64_t work;       /* of the large reads in this turn */
        bool yielded;        /* a read waits for the next turn */
        uint64_t held_index; /* a request waits until this entry is applied; 0 = none does */
        /* of the largest write that vxc_write_must_wait() holds, plus 1; 0 = none waits */
        uint64_t held_write_sizes[VXC_WRITE_CLASSES];
    } rounds;

    struct vxc_pending *change;   /* the one change of the members under way, if any */
    uint64_t change_due_ms;       /* of a transfer: when it has failed */
    struct vxc_pending *failover; /* that is held, if any */
    uint64_t epoch;               /* vxc_replica_epoch(), as of the last turn or role change */
    struct vxc_pending *free_requests;
    uint64_t leases_due_ms;      /* next look at the leases */
    uint64_t resumed_ms;         /* when an inherited session was last resumed */
    uint64_t announcements_left; /* see vxc_leases_on_announcement() */
    uint64_t last_turn_ms;
    uint64_t turn_us;      /* the clock, as it was when this turn first asked for it; 0 = not yet */
    uint64_t result_index; /* of the entry whose results come */
    struct vxc_slots slots;
    struct vxc_reach reach;
    struct vxc_slow slow;
    struct vxc_logger_rate_limit cuts;    /* of connections … */
    struct vxc_logger_rate_limit expired; /* … and sessions, in the log */
    struct vxc_audit_client *denied;      /* counters of audit/denial.c; owned */
    struct {
        LIST_HEAD(, vxc_caller) callers;       /* that have a user or a certificate */
        TAILQ_HEAD(, vxc_caller) denied;       /* by close_due_ms */
        TAILQ_HEAD(, vxc_user_change) changes; /* that are in the log */
        uint64_t change_count;
        uint64_t applied_changes; /* vxc_fsm_user_changes(), as last reviewed */
    } access;
    uint64_t deferred_bytes; /* of all callers */
    uint64_t busy_callers;   /* that have requests in flight */
    struct {
        LIST_HEAD(, vxc_caller) subscribers;
        uint64_t work;                  /* done in this turn */
        struct vxc_event_frame *frames; /* VXC_EVENT_FRAMES, by place; NULL until the first */
        size_t frame_bytes;             /* their capacity */
        struct vxc_buffer view;         /* of the event being encoded … */
        struct vxc_buffer pairs[2];     /* … and its lists as the wire has them */
    } delivery;
    struct {
        LIST_HEAD(, vxc_caller) producers;
        uint64_t queued_total; /* of the feed, at the last result */
        uint64_t looked_ms;    /* at the slow watchers; 0 while within the budget */
    } backlog;
    struct {
        LIST_HEAD(, vxc_caller) callers;
        uint32_t checksum;      /* of the members, as last sent */
        bool owes_cluster_id;   /* a caller may lack it */
        uint64_t owed_features; /* likewise */
        uint64_t due_ms;        /* of the next check */
    } topology;
    struct {
        LIST_HEAD(, vxc_caller) callers;
        uint64_t due_ms; /* of the next sample */
        uint64_t round;  /* that the prepared renewals await; 0 = there are none */
    } renewals;
    uint64_t upgrade_due_ms; /* the state format is not proposed again before then */
    struct vxc_buffer scratch;
    struct vxc_gateway_stats stats;
    struct vxc_fairness fairness;
    struct vxc_cold cold;
};

/* For measuring: one look at the clock per turn is enough, and cheap enough for each request. */
static inline uint64_t vxc_gateway_turn_us(struct vxc_gateway *g)
{
    if (g->turn_us == 0) {
        g->turn_us = g->options.clock->monotonic_ns(g->options.clock->data) / 1000;
    }
    return g->turn_us;
}

/* ---- caller.c: the FIFO ---- */

/* Appends a request in state WAITING. NULL: out of memory, and the connection is closed. */
struct vxc_pending *vxc_pending_add(struct vxc_caller *caller, const struct vxc_frame *frame);
/* The same with a copy of the payload. */
struct vxc_pending *vxc_pending_add_waiting(struct vxc_caller *caller,
                                            const struct vxc_frame *frame, uint16_t kind);
/* Keeps a copy of the bytes with the request: a name or node id that a later stage needs. */
int vxc_pending_keep(struct vxc_pending *request, struct vxc_slice bytes);
/* Marks the request as refused. vxc_caller_drain() then answers it with this error in its turn.
 * `text` is static. */
void vxc_pending_refuse(struct vxc_pending *request, int code, const char *text);
/* Answers a frame that has no request yet with this error, in its turn. */
void vxc_pending_refuse_frame(struct vxc_caller *caller, const struct vxc_frame *frame, int code,
                              const char *text);
/* Proposes the command of a request. A command that cannot be proposed makes it a refused one. */
void vxc_pending_propose(struct vxc_pending *request, const struct vxc_command *command);
/* Notes that the replica has the request and will return its result. */
void vxc_pending_proposed(struct vxc_pending *request);
/* Proposes the next command of a request whose previous one has returned. False: that failed, the
 * error has been answered, and the request is done. */
bool vxc_pending_continue(struct vxc_pending *request, const struct vxc_command *command);
/* Handles the result of a command. `reply` answers the request, or returns true when it has
 * proposed the next stage instead. */
void vxc_pending_returned(struct vxc_pending *request, const struct vxc_result *result,
                          bool (*reply)(struct vxc_pending *, const struct vxc_result *));
/* Answers or begins the requests at the front of the FIFO, up to the first that has to wait. */
void vxc_caller_drain(struct vxc_caller *caller);
/* Goes on with a caller whose read waited for a round. */
void vxc_caller_resume(struct vxc_caller *caller);
/* True if any of these pause reasons is set. */
static inline bool vxc_caller_is_paused(const struct vxc_caller *caller, unsigned reasons)
{
    return (caller->pause_reasons & reasons) != 0;
}
/* Sets or clears a pause reason, and then calls vxc_caller_update_pause(). */
void vxc_caller_set_pause(struct vxc_caller *caller, enum vxc_pause_reason reason, bool is_set);
/* Reevaluates VXC_PAUSE_IN_FLIGHT, which also depends on the load of other connections, and pauses
 * or resumes the connection according to its reasons. */
void vxc_caller_update_pause(struct vxc_caller *caller);
/* Takes no frames of the caller until its FIFO is empty. */
void vxc_caller_block(struct vxc_caller *caller);
/* Precedes the handling of a write's frame. False: the frame was put back, and arrives again after
 * the requests in front of it are answered. */
bool vxc_caller_admit_write(struct vxc_caller *caller, const struct vxc_message *message,
                            uint64_t size);
/* Reads nothing more from the connection, and closes it once all its replies are sent. */
void vxc_caller_leave(struct vxc_caller *caller);
/* The same for another reason than that this node is no longer the primary. `reason` is static. */
void vxc_caller_leave_because(struct vxc_caller *caller, int code, const char *reason);
/* Clients resume their events after the index of a response. So once the server has detached a
 * session, the remaining responses must not report a later index than this function returns. */
uint64_t vxc_caller_limit_index(const struct vxc_caller *caller, uint64_t index);
/* The connection is closed: frees all requests except those that the replica has. */
void vxc_caller_close(struct vxc_caller *caller);

/* ---- gateway.c ---- */

/* False while the node awaits peers or repairs its state (node/lifecycle/state.h). */
static inline bool vxc_gateway_has_state(const struct vxc_gateway *gateway)
{
    return gateway->options.fsm != NULL;
}

/* Likewise, and also after vxc_gateway_forget_replica(). */
static inline bool vxc_gateway_has_replica(const struct vxc_gateway *gateway)
{
    return gateway->options.replica != NULL;
}

/* False if there is no such user, or no state. */
static inline bool vxc_gateway_find_user(const struct vxc_gateway *gateway, struct vxc_slice name,
                                         struct vxc_user_view *view)
{
    return vxc_gateway_has_state(gateway) && vxc_fsm_user(gateway->options.fsm, name, view) == 0;
}

uint64_t vxc_gateway_now_ms(const struct vxc_gateway *gateway);
/* Logs how many events were left out, once no other one has come for a while. */
void vxc_gateway_log_rest(struct vxc_gateway *gateway, uint64_t now_ms);
/* 0 when this node takes requests that change something; else VXC_EBUSY or VXC_ENOTPRIMARY. */
int vxc_gateway_serves(const struct vxc_gateway *gateway);
/* The applied index of the state; 0 while there is no state. */
uint64_t vxc_gateway_applied_index(const struct vxc_gateway *gateway);
/* The name of a namespace, valid until the next query of the state. False: it is unknown. */
bool vxc_gateway_namespace_name(const struct vxc_gateway *gateway, uint64_t id,
                                struct vxc_slice *name);
/* Proposes the latest state format that all members support and none holds back. */
void vxc_gateway_upgrade(struct vxc_gateway *gateway);
/* 0 if this caller's node_start may be proposed now; otherwise a code and its static text. */
int vxc_node_start_admit(struct vxc_caller *caller, const char **text);
/* The namespace in which names of this caller's requests are looked up. */
uint64_t vxc_caller_namespace(struct vxc_caller *caller);
/* The session for which this connection sends extensions. The implicit session of a node that
 * joined by kind 1 does not count: it has neither sequences nor events. */
uint64_t vxc_caller_session(const struct vxc_caller *caller);
/* True for requests that begin only at the front of the FIFO: they decide what later ones mean, or
 * take several steps. */
bool vxc_pending_begins(uint16_t kind);
void vxc_pending_begin(struct vxc_pending *request, const struct vxc_message *message);

/* ---- identity.c ---- */

/* Looks who a new connection is: before its first frame is. */
void vxc_identity_begin(struct vxc_caller *caller);
/* Takes the token of a hello, if there is one: from now on it says who the caller is. */
void vxc_identity_hello(struct vxc_caller *caller, struct vxc_slice token);
/* The user's name, "(admin)" or "(local)". */
const char *vxc_identity_name(const struct vxc_caller *caller);
/* The user that a token claims to be; size 0 = it is malformed. */
struct vxc_slice vxc_identity_token_user(struct vxc_slice token);
/* True when a change of the user or certificate name `name` may change the caller's identity. */
bool vxc_identity_depends_on(const struct vxc_caller *caller, struct vxc_slice name);
/* Why the caller's identity is no longer that of the state, static; NULL = it still is. */
const char *vxc_identity_change(const struct vxc_caller *caller);
/* True when a user_set or user_remove would restore the implicit access of the generic client
 * certificate, which is possible only before state format 3. */
bool vxc_identity_change_widens(const struct vxc_gateway *gateway,
                                const struct vxc_message *message);
/* The connection is closed. The name stays for the audit of requests that are still in the log. */
void vxc_identity_disconnect(struct vxc_caller *caller);
void vxc_identity_free(struct vxc_caller *caller);

/* ---- revocation.c ---- */

/* Starts the timer after which the connection is closed, unless it runs already; and stops it. */
void vxc_denied_add(struct vxc_caller *caller);
void vxc_denied_remove(struct vxc_caller *caller);
/* Closes a denied connection and gives its slot to the guest. False: none has a slot. */
bool vxc_denied_yield_place(struct vxc_gateway *gateway, struct vxc_conn *guest);
/* Returns ms until it wants to be called again. */
uint64_t vxc_denied_turn(struct vxc_gateway *gateway);

static inline bool vxc_is_user_change(uint16_t kind)
{
    return kind == VXC_KIND_USER_SET || kind == VXC_KIND_USER_REMOVE;
}
/* vxc_pending_propose() for user_set and user_remove. */
void vxc_user_change_propose(struct vxc_pending *request, const struct vxc_message *message,
                             const struct vxc_command *command);
/* Its result has come, and nothing later has been applied. */
void vxc_user_change_returned(const struct vxc_pending *request);
/* True while the caller must not propose anything. `hello`: its request, if that is a hello. The
 * callers in rounds.callers are resumed when that may have changed. */
bool vxc_user_change_holds(const struct vxc_caller *caller, const struct vxc_message *hello);
/* True while vxc_identity_change_widens() could miss a change that is still in the log. */
bool vxc_user_change_must_wait(const struct vxc_gateway *gateway);
/* Outdates the callers whose identity has changed. Precedes any answer after an apply. */
void vxc_user_changes_review(struct vxc_gateway *gateway);
void vxc_user_changes_free(struct vxc_gateway *gateway);

/* ---- auth/permission.c ---- */

/* What the caller may do in the namespace of that name, which need not exist, or of that number. */
struct vxc_levels vxc_levels_in(const struct vxc_caller *caller, struct vxc_slice name);
struct vxc_levels vxc_levels_at(const struct vxc_caller *caller, uint64_t namespace_id);
/* True when the levels give access to anything in the namespace. */
static inline bool vxc_levels_are_some(struct vxc_levels levels)
{
    return ((levels.may | levels.may_some) & VXC_LEVEL_BIT(VXC_LEVEL_READ)) != 0;
}
static inline bool vxc_levels_may_write(struct vxc_levels levels)
{
    return ((levels.may | levels.may_some) & VXC_LEVEL_BIT(VXC_LEVEL_WRITE)) != 0;
}
/* The levels do not have what the request asks for: may it be served all the same, because of the
 * name that it is about? False: it has been refused. */
bool vxc_permissions_allow(struct vxc_caller *caller, const struct vxc_frame *frame,
                           const struct vxc_message *message,
                           const struct vxc_message_schema *schema);
/* What the session owns without the caller being permitted to ("a watch"); NULL = nothing. */
const char *vxc_permissions_forbid_session(struct vxc_caller *caller, uint64_t session);
/* True when it has no permission beyond that of every user. */
bool vxc_permissions_are_none(const struct vxc_caller *caller);
/* True when it has this level in every namespace. */
bool vxc_permissions_cover_all(const struct vxc_caller *caller, enum vxc_level level);
/* Is the caller to see the namespace in a list, or a session of that namespace? */
bool vxc_permissions_show_namespace(const struct vxc_caller *caller, struct vxc_slice name);
bool vxc_permissions_show_session(const struct vxc_caller *caller, uint64_t namespace_id);

/* ---- guest.c ---- */

/* May this frame of a guest be answered although all connections are taken? False: it has been
 * refused. */
bool vxc_guest_is_served(struct vxc_caller *caller, const struct vxc_frame *frame);

/* ---- namespace.c ---- */

/* 0 if this request may propose the removal; otherwise a code and its static text. */
int vxc_namespace_admit_removal(const struct vxc_pending *request, struct vxc_slice name,
                                const char **text);
/* Closes the connections whose namespace has been removed, once their replies are sent. */
void vxc_namespaces_review(struct vxc_gateway *gateway);

/* ---- order.c ---- */

/* Whether the caller's write with this sequence number must keep its order. */
bool vxc_order_applies(const struct vxc_caller *caller, uint64_t sequence);
/* The request has had no effect, and gets this error. */
void vxc_order_on_refusal(const struct vxc_pending *request, int code);
/* False if this write must be refused, because an earlier one has been. */
bool vxc_order_admits(struct vxc_caller *caller, const struct vxc_frame *frame);

/* ---- read.c ---- */

/* False while a paused entry or this turn's work limit holds back a read of this kind, or a resume.
 * The caller must then wait in rounds.callers. */
bool vxc_read_may_look(struct vxc_caller *caller, uint16_t kind, struct vxc_slice payload);
/* True when the request is a read. It has then been answered, or waits in the FIFO. */
bool vxc_read_request(struct vxc_caller *caller, const struct vxc_frame *frame,
                      const struct vxc_message *message);
/* Prefetches the row that this request will read, if it is one of the usual reads. The request is
 * to follow after some VXC_FSM_EXPECT_AHEAD others. */
void vxc_read_expect(const struct vxc_caller *caller, uint16_t kind, struct vxc_slice payload);
/* 0 when the read at the front may be answered; else the error that it gets. */
int vxc_read_refusal(const struct vxc_pending *request);
void vxc_read_answer(struct vxc_pending *request);
/* Asks for a round. A read that arrived before this call may be answered once *round is confirmed.
 * See vxc_replica_read() for `spacing_ms`. VXC_EBUSY, VXC_ENOTPRIMARY. */
int vxc_rounds_ask(struct vxc_gateway *gateway, uint32_t spacing_ms, uint64_t *round);
/* Decides whether the round of a session's frame may be delayed. `idle_ms` is the time since that
 * session's previous frame. */
void vxc_rounds_on_frame(struct vxc_caller *caller, const struct vxc_frame *frame,
                         uint64_t idle_ms);
/* Refuses all reads that wait for this round or an earlier one. */
void vxc_rounds_refuse(struct vxc_gateway *gateway, uint64_t round, int code);
/* True while earlier writes must be stored first, or the primary role is about to move away. */
bool vxc_write_must_wait(const struct vxc_gateway *g, enum vxc_write_class write_class,
                         uint64_t size);
/* Resumes the reads that yielded, and the writes that need not wait any longer. */
/* Resumes the waiting connections after the next log entry. */
void vxc_rounds_await_entry(struct vxc_gateway *g);
void vxc_rounds_end_turn(struct vxc_gateway *g);

/* ---- replies (reply.c): appended to the caller's connection ---- */

void vxc_reply_message(struct vxc_caller *caller, uint32_t request_id, uint8_t flags,
                       const struct vxc_message *message);
/* Sends replies that were made before their turn, as whole frames. Does nothing once the connection
 * is closed. */
void vxc_reply_kept(struct vxc_caller *caller, struct vxc_slice frames);
/* Error in the dialect of the request's kind: 69 for kinds below 100, 100 above; VXC_ENOTPRIMARY
 * says who is, below 100 as leader_redirect. text NULL: the general one of the code. */
void vxc_reply_error(struct vxc_caller *caller, uint16_t kind, uint32_t request_id, int code,
                     const char *text);
/* Reads an encoded list of the state machine as pairs. VXC_EPROTO. */
int vxc_state_pairs(struct vxc_slice encoded, struct vxc_list *pairs);
/* Turns the list of one address into pairs of node id and registration_info, in `out`. */
int vxc_reply_registrations(struct vxc_slice view, struct vxc_buffer *out, struct vxc_list *pairs);
/* Sends the reply that message.def names for the request's kind. */
/* `list`: that of a format 1 result. Without it one is built, valid until the next delivery. */
int vxc_reply_members(struct vxc_gateway *g, const struct vxc_join_reply *join,
                      struct vxc_slice list, struct vxc_message *m);
void vxc_reply_result(struct vxc_caller *caller, const struct vxc_pending *request,
                      const struct vxc_result *result);
/* Answers reads that need more than the state machine: status, session lists, lock records and
 * others. False: the kind is none of them. */
bool vxc_reply_local(struct vxc_caller *caller, uint32_t request_id,
                     const struct vxc_message *message);
/* Appends a record as an item: u32 length and its payload. */
int vxc_record_put(struct vxc_message *record, struct vxc_buffer *out);

/* ---- push.c ---- */

/* Appends the frame of an event to `out`. */
int vxc_push_encode(struct vxc_gateway *gateway, const struct vxc_delivery *delivery,
                    struct vxc_buffer *out);
/* Forgets the encoded events: always, or when they take more memory than an idle node should. */
void vxc_push_clear(struct vxc_gateway *gateway);
void vxc_push_trim(struct vxc_gateway *gateway);

/* ---- delivery.c ---- */

/* The caller receives the events of this session from now on, or no further ones. */
void vxc_delivery_start(struct vxc_caller *caller, uint64_t session);
void vxc_delivery_stop(struct vxc_caller *caller);
/* The caller's identity has changed: what is queued may no longer read the state. */
void vxc_delivery_on_identity_change(struct vxc_caller *caller);
/* Drops all that is queued: the connection is closed, or must be. */
void vxc_delivery_free(struct vxc_caller *caller);
/* The same, and closes the connection. The client resumes its session and misses nothing. */
void vxc_delivery_cut(struct vxc_caller *caller, int code, const char *reason);
/* The state is about to be freed. */
void vxc_delivery_reset(struct vxc_gateway *gateway);
/* The connection's socket has taken all output. */
void vxc_delivery_on_room(struct vxc_caller *caller);

/* True while events or replies are queued. */
bool vxc_delivery_is_behind(const struct vxc_caller *caller);
/* Sends what is queued, as far as is possible now. False: a reply must be queued behind the rest.
 */
bool vxc_delivery_catch_up(struct vxc_caller *caller);
void vxc_delivery_queue_replies(struct vxc_caller *caller, struct vxc_slice frames);
void vxc_delivery_queue_join(struct vxc_caller *caller, const struct vxc_join_reply *join);
/* True while so many replies are queued that no requests are read. */
bool vxc_delivery_is_full(const struct vxc_caller *caller);

/* ---- backlog.c ---- */

/* Charges the events of the command just applied to its sender. */
void vxc_backlog_charge(struct vxc_caller *caller);
void vxc_backlog_forget(struct vxc_caller *caller);
/* Disconnects a watcher whose calls would time out behind its events. Called periodically. */
void vxc_backlog_check_calls(struct vxc_caller *caller, uint64_t now_ms);
/* Reads from all producers again. */
void vxc_backlog_release(struct vxc_gateway *gateway);
/* Throttles or disconnects as the backlog requires. Returns ms until it wants to be called again.
 */
uint64_t vxc_backlog_turn(struct vxc_gateway *gateway);

/* ---- route.c ---- */

/* Fills *command from a request. 0; VXC_EKIND for any other message; VXC_EINVAL / VXC_ETOOBIG with
 * *text. Nested lists are encoded into `scratch`. */
int vxc_route(const struct vxc_message *message, struct vxc_buffer *scratch,
              struct vxc_command *command, const char **text);
/* The error if the request, or an operation in it, needs a later state format; else NULL. */
const char *vxc_route_format_error(const struct vxc_message *message, unsigned format);
/* True if `command`, made from this request, can create a map, set or multimap implicitly. */
bool vxc_route_may_create(const struct vxc_message *message, const struct vxc_command *command);
/* Kinds of the operations of a transaction, so that its reply can be encoded later. */
int vxc_route_transaction_kinds(const struct vxc_message *message, struct vxc_buffer *kinds);
int vxc_reply_transaction(const struct vxc_pending *request, const struct vxc_result *result,
                          struct vxc_buffer *scratch, struct vxc_message *message);

/* ---- legacy.c: kinds 1–74 ---- */

void vxc_legacy_request(struct vxc_caller *caller, const struct vxc_frame *frame,
                        const struct vxc_message *message);
void vxc_legacy_join(struct vxc_pending *request, struct vxc_slice node_id);
/* Answers; true when instead a next stage was proposed. */
bool vxc_legacy_result(struct vxc_pending *request, const struct vxc_result *result);
/* Answers a read of kinds 1–74. */
void vxc_legacy_read(struct vxc_caller *caller, uint32_t request_id,
                     const struct vxc_message *message);

/* ---- session.c: hello, namespaces, sessions ---- */

void vxc_session_begin(struct vxc_pending *request, const struct vxc_message *message);
bool vxc_gateway_has_cluster_id(const struct vxc_gateway *gateway);
/* The features that the state format allows. */
uint64_t vxc_gateway_features(const struct vxc_gateway *gateway);
/* Repeats the hello reply as an event if the cluster has got its id or a feature since. */
void vxc_session_repeat_hello(struct vxc_caller *caller);
/* Answers a resume whose round is confirmed. */
void vxc_session_resumed(struct vxc_pending *request);
/* Answers any request from kind 100 up; true when instead a next stage was proposed. */
bool vxc_session_result(struct vxc_pending *request, const struct vxc_result *result);

/* Compares in constant time. */
bool vxc_session_has_secret(const struct vxc_session_view *view, struct vxc_slice secret);

/* Notes in the caller's lease which events up to now it was permitted. */
void vxc_session_note_permitted(const struct vxc_caller *caller);

/* Begins the lease of a new session, whether or not its connection is still open. */
void vxc_session_opened(struct vxc_gateway *gateway, uint64_t session);

/* Looks the name up in the applied state, and remembers it if it is not there. */
bool vxc_session_find_namespace(struct vxc_caller *caller, struct vxc_slice name);

/* ---- site.c ---- */

const char *vxc_site_of(const struct vxc_gateway *gateway, uint64_t id);
void vxc_site_update_epoch(struct vxc_gateway *gateway);
/* Closes a connection whose hello named another epoch: its client must learn the new one, and what
 * it has read may be gone. */
void vxc_site_refuse_outdated(struct vxc_caller *caller, const struct vxc_frame *frame);
int vxc_site_switchover(struct vxc_pending *request, struct vxc_slice name,
                        struct vxc_switchover_step *step, struct vxc_error *err);
/* 0: the request is held until vxc_gateway_on_failover(). */
int vxc_site_failover(struct vxc_pending *request, const struct vxc_msg_site_failover *message,
                      struct vxc_error *err);

/* ---- topology.c ---- */

/* The caller has asked for the member list. */
void vxc_topology_subscribe(struct vxc_caller *caller);
void vxc_topology_unsubscribe(struct vxc_caller *caller);
void vxc_topology_turn(struct vxc_gateway *gateway, uint64_t now_ms);

/* ---- membership.c ---- */

/* True for the kinds that change the members. They begin when their turn has come. */
bool vxc_membership_is_change(uint16_t kind);
/* Begins a change whose turn has come: proposes, holds or answers it. */
void vxc_membership_begin(struct vxc_pending *request, const struct vxc_message *message);
/* Answers; true when instead a next stage was proposed. Also when the connection is gone. */
bool vxc_membership_result(struct vxc_pending *request, const struct vxc_result *result);
void vxc_membership_on_role(struct vxc_gateway *gateway);
/* Finishes, on a new primary, a change that the previous one may have left half done. */
void vxc_membership_lead(struct vxc_gateway *gateway);
/* Gives up a transfer that takes too long. Returns ms until it wants to be called again. */
uint64_t vxc_membership_turn(struct vxc_gateway *gateway, uint64_t now_ms);
void vxc_membership_list(struct vxc_caller *caller, uint32_t request_id, uint8_t flags);
/* Where a member can be reached, size 0 when nobody knows. */
struct vxc_slice vxc_membership_address(const struct vxc_gateway *gateway, uint64_t id);

/* ---- sync.c: kind 73 ---- */

/* Turns the operations into one command, whose list is encoded into the gateway's scratch buffer.
 * Returns 0, or a code with *text. */
int vxc_sync_route(struct vxc_gateway *gateway, const struct vxc_msg_state_sync *sync,
                   struct vxc_command *command, const char **text);

/* ---- renewal.c ---- */

/* The caller's features or lease have changed. */
void vxc_renewal_track(struct vxc_caller *caller);
void vxc_renewal_untrack(struct vxc_caller *caller);
/* Promises the client that the close of this connection starts no grace period. It must precede a
 * redirect, after which the client no longer reads. Does nothing if no session can be affected. */
void vxc_caller_announce_close(struct vxc_caller *caller);
/* Samples the connections if that is due. Returns ms until it wants to be called again. */
uint64_t vxc_renewals_turn(struct vxc_gateway *gateway, uint64_t now_ms);
/* Sends the prepared renewals if their round has been confirmed. */
void vxc_renewals_on_round(struct vxc_gateway *gateway);

/* ---- lease.c ---- */

/* The time from which the session's timeout counts. */
uint64_t vxc_lease_contact_ms(const struct vxc_lease *lease);
struct vxc_lease *vxc_lease_find(struct vxc_gateway *gateway, uint64_t session);
struct vxc_lease *vxc_lease_add(struct vxc_gateway *gateway, const struct vxc_session_view *view);
void vxc_lease_forget_review(struct vxc_lease *lease);
void vxc_lease_attach(struct vxc_lease *lease, struct vxc_caller *caller);
void vxc_lease_detach(struct vxc_caller *caller);
void vxc_lease_closed(struct vxc_caller *caller, int code); /* its connection is gone; detaches */
/* Handles the result of a request whose `session` is set. */
void vxc_lease_on_result(struct vxc_gateway *gateway, struct vxc_pending *request,
                         const struct vxc_result *result);
/* True if the client may have abandoned this connection and resumed the session on a newer one. */
bool vxc_lease_supersedes(const struct vxc_lease *lease, const struct vxc_caller *caller);
/* True if an earlier attempt of this request has been applied, or still can be. */
bool vxc_lease_may_have_applied(const struct vxc_pending *request);
void vxc_lease_drop(struct vxc_gateway *gateway, struct vxc_lease *lease);
void vxc_leases_restart(struct vxc_gateway *gateway); /* a new primary: all begin anew */
/* A hello has announced a resume. */
void vxc_leases_on_announcement(struct vxc_caller *caller);
/* This node is no longer the primary: closes the connections of sessions once their replies are
 * sent. */
void vxc_leases_leave(struct vxc_gateway *gateway);
void vxc_leases_free(struct vxc_gateway *gateway);

#endif
