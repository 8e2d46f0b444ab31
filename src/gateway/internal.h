/* Types and functions shared by the gateway's files. Private to src/gateway. */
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
#include "gateway/scheduling/disk_stall.h"
#include "gateway/scheduling/slow_request.h"
#include "gateway/scheduling/write_fairness.h"
#include "gateway/sessions/reachability.h"

#include <sys/queue.h>
#include <uthash.h>

#include <string.h>

/* The namespace id of a caller whose hello named a namespace that this node lacks, or that the user
 * may not access. It appears empty. */
constexpr uint64_t VXC_NAMESPACE_NONE = UINT64_MAX;

/* The bits of `features` in hello that this node supports. */
enum {
    VXC_FEATURE_DELTAS = 1,
    VXC_FEATURE_RESUME_LIMIT = 2, /* the client keeps its session if a resume fails with ELIMIT */
    VXC_FEATURE_MEMBERS = 4,      /* changes of the member list are sent as events */
    /* the client keeps abandoned connections open until its session resumes */
    VXC_FEATURE_PARKING = 8,
    VXC_FEATURE_PROBE = 16, /* this anonymous hello only checks the cluster id */
    /* the client accepts unrequested lease renewals and frame fragments */
    VXC_FEATURE_RENEWALS = 64,
    VXC_FEATURE_CLUSTER_ID = 128,    /* the hello reply is repeated once the cluster has an id */
    VXC_FEATURE_SESSION = 256,       /* a session request follows, so the primary must be ready */
    VXC_FEATURE_RESUME = 512,        /* a session resume follows */
    VXC_FEATURE_SHARED_LOCKS = 1024, /* locks can share a session with registrations and writes */
    VXC_FEATURE_CLOSING = 2048,      /* a deliberate close is announced */
    VXC_FEATURE_ORDER = 4096,        /* the writes of a session take effect in order */
    VXC_FEATURE_TRANSIENT = 8192,    /* objects that a write creates are destroyed once empty */
    VXC_FEATURES = VXC_FEATURE_TRANSIENT | VXC_FEATURE_ORDER | VXC_FEATURE_CLOSING |
                   VXC_FEATURE_SHARED_LOCKS | VXC_FEATURE_RESUME | VXC_FEATURE_RENEWALS |
                   VXC_FEATURE_CLUSTER_ID | VXC_FEATURE_SESSION | VXC_FEATURE_DELTAS |
                   VXC_FEATURE_RESUME_LIMIT | VXC_FEATURE_MEMBERS | VXC_FEATURE_PARKING |
                   VXC_FEATURE_PROBE,
};

static inline struct vxc_message vxc_message_of(uint16_t kind)
{
    struct vxc_message message;

    memset(&message, 0, sizeof message);
    message.kind = kind;
    return message;
}

struct vxc_caller;

/* What happens to a session after its client closes the connection. */
struct vxc_session_close_policy {
    uint32_t expire_ms;   /* the grace period; 0 = none */
    uint32_t withdraw_ms; /* delay until its registrations are removed; 0 = never */
    bool spares_holder;   /* a session that holds a lock outlives the grace period */
    uint32_t mark_ms;     /* delay until its application node's info shows the close; 0 = never */
    bool is_outlasted;    /* a lock has kept the session alive past the grace period */
    char mark;            /* last close marker in the application node's info; 0 = none */
};

/* The primary's liveness record for a session. Only legacy sessions can have several callers. */
struct vxc_lease {
    uint64_t session;
    uint64_t namespace_id;
    uint64_t added_ms;      /* loop clock: when this primary first saw the session */
    uint64_t last_frame_ms; /* loop clock; reset by a new primary */
    uint64_t contact_ms;    /* loop clock: last sign of life besides frames (renewal.c) */
    uint64_t closed_ms;     /* when the client closed the connection; 0 = not closed */
    uint64_t stalled_ms;    /* when a delay last gave its client reason to reconnect; 0 = never */
    uint64_t serial_min;    /* connections with lower serial numbers cannot resume the session */
    uint32_t timeout_ms;
    struct vxc_session_close_policy
        grace; /* each period is cleared once its command has been applied */
    bool legacy;
    bool skips_replay; /* the next resume gets a resync (backlog.c) */
    bool is_inherited; /* opened under an earlier primary, and not resumed since */
    bool expiring;     /* an expiry, registration removal or close marker is in flight */
    /* Cached permission check of all that the session owns, so that repeated resumes are cheap. */
    struct {
        char *user; /* owned; NULL = no cached result */
        uint64_t user_index;
        /* what the user may not own, or NULL; if set, only a successful resume renews the lease */
        const char *forbidden;
    } permission_check;
    /* Writes from the session's earlier connections that are still in flight. */
    struct {
        char *user; /* user of the last such connection; owned; NULL = unknown */
        uint64_t count;
    } unsettled;
    char *permitted_user; /* user last disconnected by a user change; owned; NULL = none */
    struct vxc_index_range permitted; /* the events that `permitted_user` was allowed to receive */
    struct vxc_caller *callers;
    UT_hash_handle by_session;
};

enum vxc_pending_state {
    VXC_PENDING_WAITING,  /* queued with its payload; a read also awaits its ReadIndex round */
    VXC_PENDING_BEGUN,    /* a session_resume that awaits its read round */
    VXC_PENDING_PROPOSED, /* awaits its result from the replica */
    VXC_PENDING_HELD,     /* awaits a role change or a failover */
    VXC_PENDING_READY,    /* its reply is buffered in `payload` */
    VXC_PENDING_REFUSED,  /* its error reply is sent when it reaches the front */
    VXC_PENDING_ANSWERED, /* its reply has been sent */
};

enum { VXC_PENDING_SMALL_SIZE = 64 };

struct vxc_pending_request {
    struct vxc_proposal proposal; /* must be first: cast back to the request */
    /* NULL = an expiry, registration removal or close marker for `session` */
    struct vxc_caller *caller;
    struct vxc_pending_request *next;
    uint64_t session;  /* session whose lease awaits the result; 0 = none */
    uint64_t sequence; /* the frame's sequence number */
    uint32_t request_id;
    uint16_t kind;
    uint8_t flags;                         /* frame flags, or command flags for an expiry */
    uint8_t state;                         /* enum vxc_pending_state */
    uint8_t stage;                         /* current step of a multi-command request, from 0 */
    int code;                              /* error code if VXC_PENDING_REFUSED */
    const char *text;                      /* error text; static, or points to `payload` */
    uint64_t round;                        /* read round that the response awaits; 0 = none */
    uint64_t arrived_us;                   /* from vxc_gateway_cached_now_us() */
    uint64_t proposed_us;                  /* from vxc_gateway_cached_now_us() */
    uint32_t cost;                         /* bytes counted against the in-flight limits */
    struct vxc_session_close_policy grace; /* from session_open or session_resume */
    uint8_t *payload; /* the request, its reply, or data for a later stage; owned, or `small` */
    struct vxc_audit_record *audit; /* owned; NULL = nothing left to audit */
    uint32_t payload_size;
    uint32_t name_size; /* bytes in `name`, the object name for the slow request log */
    uint8_t small[VXC_PENDING_SMALL_SIZE]; /* inline storage for short payloads */
    char name[VXC_SLOW_NAME_SIZE];
};

/* Queued events and replies of a connection that has had a session (delivery.c, backlog.c). */
struct vxc_outbound_queue {
    struct vxc_subscriber *subscriber; /* NULL = no session so far */
    struct vxc_buffer replies;         /* queued behind events; see delivery.c */
    size_t replies_sent;               /* bytes of `replies` already sent */
    size_t last_group;                 /* offset of the last group in `replies` */
    bool last_group_merges;            /* the last reply group may wait for later events */
    bool reply_merges;                 /* the reply being encoded may wait for later events */
    bool is_disconnected;              /* events were dropped: nothing more may be sent */
    bool awaits_writable;              /* the socket is full */
    bool predates_identity;            /* queued events were authorized for a previous identity */
    uint64_t progress_bytes;           /* output accepted by the client, as last sampled */
    uint64_t progress_ms;              /* when `progress_bytes` last changed */
    uint64_t slowest_ms; /* time spent as the slowest watcher since it last caught up */
    bool has_new_call;   /* a request arrived since the last sample, with the socket full */
    /* A request whose response is queued behind events. */
    struct {
        uint64_t since_ms; /* 0 = no such call */
        uint64_t sequence; /* feed sequence of the last event before the response */
        uint64_t sampled_ms, acknowledged_bytes;
        uint64_t rate_max; /* the client's peak read rate meanwhile, in bytes/s */
    } call;
};

/* The last sample of a connection (renewal.c). */
struct vxc_contact_sample {
    bool is_tracked;
    bool is_prepared; /* `renewal` awaits its ReadIndex round */
    uint64_t sampled_ms;
    uint64_t received_bytes;
    uint64_t received_ms; /* time by which `received_bytes` had arrived */
    uint64_t acknowledged_bytes;
    struct vxc_msg_event_renewal renewal;
};

struct vxc_join_reply {
    uint64_t namespace_id;
    uint64_t index;
    uint64_t epoch;
    uint32_t request_id;
};

/* A cached event frame (events/event_frame.c). */
struct vxc_event_frame {
    uint64_t index;
    uint32_t ordinal;
    uint8_t form;     /* the event's encoding_variant() */
    uint64_t version; /* registrations version that the frame was built from */
    struct vxc_buffer bytes;
};

enum { VXC_EVENT_FRAMES = 2048 }; /* cache slots; a power of two */

/* A caller's permissions in a namespace, as sets of VXC_LEVEL_BIT. */
struct vxc_permission_levels {
    uint8_t namespace_wide; /* granted for all objects */
    uint8_t by_prefix;      /* granted for some name prefixes; the grants must be checked */
};

/* Reasons to stop reading requests from a connection. It is paused while any is set. */
enum vxc_pause_reason {
    VXC_PAUSE_IN_FLIGHT = 1 << 0, /* too many unanswered requests or bytes */
    VXC_PAUSE_BLOCKED = 1 << 1,   /* the next request must wait until the FIFO is empty */
    VXC_PAUSE_LEAVING = 1 << 2,   /* closes once its replies are sent; never cleared */
    VXC_PAUSE_REPLIES = 1 << 3,   /* too many replies are queued behind events (delivery.c) */
    VXC_PAUSE_EXPIRING = 1 << 4,  /* its session's expiry is in flight (lease.c) */
    VXC_PAUSE_BACKLOG = 1 << 5,   /* it produces events faster than they are read (backlog.c) */
    VXC_PAUSE_WRITE_QUEUE =
        1 << 6, /* its next write does not fit the write queue (scheduling/write_fairness.h) */
    VXC_PAUSE_DISK_STALL =
        1 << 7, /* it waits for its turn to read from the disk (scheduling/disk_stall.h) */
};

struct vxc_caller {
    struct vxc_gateway *gateway;
    struct vxc_conn *conn; /* NULL once closed; the caller remains until its proposals return */
    uint32_t id;
    uint64_t serial; /* orders connections by age; see assign_final_connection_serial() */
    uint64_t namespace_id;
    uint8_t *namespace_name; /* owned; only while the namespace is VXC_NAMESPACE_NONE */
    uint32_t namespace_name_size;
    uint64_t pruned_namespace_id; /* namespace of the last audited prune, or VXC_NAMESPACE_NONE */
    LIST_ENTRY(vxc_caller) gateway_link; /* valid while conn != NULL */
    struct vxc_permission_levels levels; /* permissions in the selected namespace */
    struct vxc_permission_levels
        legacy_levels;   /* permissions in the default namespace, for legacy requests */
    char *user;          /* NULL = the local operator or the administrator */
    const char *refusal; /* why authentication failed; NULL = it succeeded */
    /* index of the user's last change when it authenticated; 0 = no such user */
    uint64_t user_index;
    struct vxc_caller_certificate *certificate; /* owned; NULL = none presented */
    LIST_ENTRY(vxc_caller) access_link;         /* valid while in_access_list */
    uint64_t close_due_ms;                      /* deadline if denied or outdated; 0 = none */
    TAILQ_ENTRY(vxc_caller) denied_link;        /* valid while close_due_ms != 0 */
    struct vxc_lease *lease;                    /* NULL without a session */
    uint64_t last_session; /* last opened or resumed; for results that arrive after a detach */
    struct vxc_caller *next_in_lease;
    TAILQ_ENTRY(vxc_caller) waiting_link; /* valid while awaits_round */
    struct vxc_pending_request *head, *tail;
    uint32_t requests;
    uint32_t proposed; /* requests that await a result from the replica */
    uint32_t scans;    /* scan requests queued since the connection's last proposed write */
    uint64_t bytes;
    struct vxc_buffer
        *early_reply; /* receives a reply built out of order; NULL = write to `conn` */
    struct vxc_write_fairness_account share;
    struct vxc_disk_stall_account cold;
    struct vxc_connection_slot slot;
    struct vxc_connection_stats stats;
    struct vxc_reachability_evidence reach;
    struct vxc_outbound_queue outbound;
    LIST_ENTRY(vxc_caller) subscribers_link; /* valid while outbound.subscriber != NULL */
    uint64_t features;                       /* negotiated by hello */
    uint64_t epoch;                          /* sent in the last hello reply; 0 = no hello */
    uint32_t max_staleness_ms;               /* limit for stale reads; 0 = none */
    LIST_ENTRY(vxc_caller) topology_link;    /* valid while follows_members */
    uint64_t produced_bytes; /* event bytes caused while the backlog was over budget */
    LIST_ENTRY(vxc_caller) producers_link; /* valid while produced_bytes > 0 */
    uint64_t deferred_bytes;               /* bytes of reads that wait for output space */
    unsigned pause_reasons;                /* a set of enum vxc_pause_reason */
    bool has_received_frame;
    bool has_announced_resume;
    bool is_serial_final;
    bool lacks_cluster_id; /* the last hello reply had no cluster id */
    bool awaits_restart;   /* a sequenced write was refused (sessions/write_order.c) */
    bool claims_operator;  /* a guest whose hello named the `vxc` tool */
    /* allowed delay of the read round for an idle session's ping; otherwise 0 */
    uint8_t round_spacing_ms;
    bool awaits_round; /* a request awaits a read round, a log entry or the next turn */
    /* the client was notified that closing this connection starts no grace period */
    bool waives_grace;
    bool is_admin;  /* has the administrator's certificate */
    bool has_token; /* authenticates with the token of its hello */
    bool is_certificate_revoked;
    bool in_access_list;      /* open, with a user or a certificate */
    bool is_outdated;         /* its user or certificate has changed (revocation.c) */
    bool follows_members;     /* subscribed to member list events */
    bool may_be_probe;        /* its anonymous hello was denied, but is not audited yet */
    bool has_dumped;          /* a dump has been audited */
    bool has_listed_users;    /* a user list has been audited */
    int leave_code;           /* close code, with VXC_PAUSE_LEAVING */
    const char *leave_reason; /* static close reason, with VXC_PAUSE_LEAVING */
    bool is_detached;         /* no longer receives its session's events */
    uint64_t detached_index;  /* applied index when it was detached from its session */
    uint64_t withheld_index;  /* session events up to this index are hidden from it */
    LIST_ENTRY(vxc_caller) renewals_link; /* valid while contact.is_tracked */
    struct vxc_contact_sample contact;
};

struct vxc_gateway {
    struct vxc_gateway_options options;
    LIST_HEAD(, vxc_caller) callers; /* those with an open connection */
    uint64_t namespaces_removed;     /* last seen vxc_fsm_namespaces_removed() */
    struct vxc_lease *leases;        /* hash by session */
    bool leading;                    /* this node is a ready primary and tracks the leases */
    uint64_t sockets;                /* connections from other processes */
    bool is_stopping;                /* every connection is about to be closed */
    bool closed;                     /* refuses new requests */
    uint64_t proposed;               /* requests that await a result from the replica */
    uint64_t next_serial;
    uint64_t last_request_ms;     /* time of the last turn that had a request */
    uint64_t last_requests_total; /* stats.requests_total at `last_request_ms` */

    /* ReadIndex rounds. A new replica restarts their numbering, so `base` is added. */
    struct {
        TAILQ_HEAD(, vxc_caller) callers; /* those with awaits_round set */
        uint64_t base;
        uint64_t requested;  /* highest round that a read awaits */
        uint64_t confirmed;  /* reads up to this round may be answered */
        uint64_t refused;    /* unconfirmed reads up to this round are refused */
        int refusal;         /* error code for refused rounds */
        uint64_t work;       /* work units of large reads in this turn */
        bool yielded;        /* a request waits for the next turn */
        uint64_t held_index; /* a request waits until this entry is applied; 0 = none */
        /* 1 + the size of the largest write delayed by vxc_write_must_wait(); 0 = none */
        uint64_t held_write_sizes[VXC_WRITE_CLASSES];
    } rounds;

    struct vxc_pending_request *change;   /* the membership change in progress, if any */
    uint64_t change_due_ms;               /* deadline of a primary transfer */
    struct vxc_pending_request *failover; /* the failover in progress, if any */
    uint64_t epoch; /* vxc_replica_epoch(), as of the last turn or role change */
    struct vxc_pending_request *free_requests;
    uint64_t leases_due_ms;
    uint64_t resumed_ms;         /* when a session from an earlier primary was last resumed */
    uint64_t announcements_left; /* resume announcements that may still postpone expiries */
    uint64_t last_turn_ms;
    uint64_t turn_us;      /* cache of vxc_gateway_cached_now_us(); 0 = unset */
    uint64_t result_index; /* index of the entry whose results are being delivered */
    struct vxc_connection_slots slots;
    struct vxc_reachability reach;
    struct vxc_slow_request_log slow;
    struct vxc_logger_rate_limit cut_log_limit;
    struct vxc_logger_rate_limit expiry_log_limit;
    struct vxc_denial_counter *denied; /* denial counters (audit/denial.c); owned */
    struct {
        LIST_HEAD(, vxc_caller) callers;       /* those with a user or a certificate */
        TAILQ_HEAD(, vxc_caller) denied;       /* ordered by close_due_ms */
        TAILQ_HEAD(, vxc_user_change) changes; /* user changes in flight */
        uint64_t change_count;
        uint64_t applied_changes; /* last seen vxc_fsm_user_change_count() */
    } access;
    uint64_t deferred_bytes; /* sum over all callers */
    uint64_t busy_callers;   /* callers with requests in flight */
    struct {
        LIST_HEAD(, vxc_caller) subscribers;
        uint64_t work;                  /* work units used in this turn */
        struct vxc_event_frame *frames; /* cache with VXC_EVENT_FRAMES slots; NULL until used */
        size_t frame_bytes;             /* total capacity of the cached frames */
        struct vxc_buffer view;         /* scratch space for an event's list */
        struct vxc_buffer pairs[2];     /* scratch space for an event's lists in wire format */
    } delivery;
    struct {
        LIST_HEAD(, vxc_caller) producers;
        uint64_t queued_total; /* bytes ever queued in the event feed, at the last result */
        uint64_t checked_ms;   /* last check for slow watchers; 0 while within budget */
    } backlog;
    struct {
        LIST_HEAD(, vxc_caller) callers;
        uint32_t checksum;    /* checksum of the member list last sent */
        bool owes_cluster_id; /* some client may not have been sent the cluster id yet */
        uint64_t due_ms;
    } topology;
    struct {
        LIST_HEAD(, vxc_caller) callers;
        uint64_t due_ms;
        uint64_t round; /* ReadIndex round that the lease renewals await; 0 = none */
    } renewals;
    struct vxc_buffer scratch;
    struct vxc_gateway_stats stats;
    struct vxc_write_fairness fairness;
    struct vxc_disk_stall_scheduler cold;
};

/* Monotonic time for measurements, cached per turn so that it is cheap for every request. */
static inline uint64_t vxc_gateway_cached_now_us(struct vxc_gateway *g)
{
    if (g->turn_us == 0) {
        g->turn_us = g->options.clock->monotonic_ns(g->options.clock->data) / 1000;
    }
    return g->turn_us;
}

/* ---- caller.c: the request FIFO ---- */

/* Appends a WAITING request. If out of memory, closes the connection and returns NULL. */
struct vxc_pending_request *vxc_pending_add(struct vxc_caller *caller,
                                            const struct vxc_frame *frame);
/* Like vxc_pending_add(), but copies the payload. */
struct vxc_pending_request *vxc_pending_add_with_payload(struct vxc_caller *caller,
                                                         const struct vxc_frame *frame,
                                                         uint16_t kind);
[[nodiscard]] int vxc_pending_save_payload(struct vxc_pending_request *request,
                                           struct vxc_slice bytes);
/* Marks the request as refused; vxc_caller_drain() sends the error in order. `text` is static. */
void vxc_pending_refuse(struct vxc_pending_request *request, int code, const char *text);
/* Queues a refused request for a frame, and drains the FIFO. */
void vxc_pending_refuse_frame(struct vxc_caller *caller, const struct vxc_frame *frame, int code,
                              const char *text);
/* Proposes the request's command. If that fails, the request is refused. */
void vxc_pending_propose(struct vxc_pending_request *request, const struct vxc_command *command);
/* Records that the replica has accepted the request and will return its result. */
void vxc_pending_mark_proposed(struct vxc_pending_request *request);
/* Proposes the next command of a multi-stage request. On failure, sends the error and returns
 * false. */
bool vxc_pending_propose_next_stage(struct vxc_pending_request *request,
                                    const struct vxc_command *command);
/* Handles a command's result. `reply` answers the request, or proposes its next stage and returns
 * true. */
void vxc_pending_on_result(struct vxc_pending_request *request, const struct vxc_result *result,
                           bool (*reply)(struct vxc_pending_request *, const struct vxc_result *));
/* Answers or begins requests from the front of the FIFO until one has to wait. */
void vxc_caller_drain(struct vxc_caller *caller);
/* Retries the requests of a caller that waited in rounds.callers. */
void vxc_caller_resume(struct vxc_caller *caller);
static inline bool vxc_caller_is_paused(const struct vxc_caller *caller, unsigned reasons)
{
    return (caller->pause_reasons & reasons) != 0;
}
/* Sets or clears a pause reason, and then calls vxc_caller_update_pause(). */
void vxc_caller_set_pause(struct vxc_caller *caller, enum vxc_pause_reason reason, bool is_set);
/* Reevaluates VXC_PAUSE_IN_FLIGHT, which also depends on other connections' load, and pauses or
 * resumes the connection. */
void vxc_caller_update_pause(struct vxc_caller *caller);
/* Stops reading the caller's frames until its FIFO is empty. */
void vxc_caller_pause_until_drained(struct vxc_caller *caller);
/* Decides whether a write may be proposed now. If not, puts its frame back for later and returns
 * false. */
bool vxc_caller_admit_write(struct vxc_caller *caller, const struct vxc_message *message,
                            uint64_t size);
/* vxc_caller_close_when_idle() with VXC_ENOTPRIMARY. */
void vxc_caller_close_on_step_down(struct vxc_caller *caller);
/* Stops reading the connection, and closes it once all replies are sent. `reason` is static. */
void vxc_caller_close_when_idle(struct vxc_caller *caller, int code, const char *reason);
/* Caps a response's log index at the index where the session was detached. Clients resume events
 * after their last response's index, so a higher one would skip events. */
uint64_t vxc_caller_cap_reply_index(const struct vxc_caller *caller, uint64_t index);
/* Frees a closed connection's requests, except the proposed ones. */
void vxc_caller_on_close(struct vxc_caller *caller);

/* ---- gateway.c ---- */

/* False while the node awaits peers or repairs its state (node/lifecycle/state.h). */
static inline bool vxc_gateway_has_state(const struct vxc_gateway *gateway)
{
    return gateway->options.fsm != NULL;
}

/* False without a state, and after vxc_gateway_forget_replica(). */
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
/* Logs the counts of rate-limited events after a quiet period. */
void vxc_gateway_log_suppressed(struct vxc_gateway *gateway, uint64_t now_ms);
/* Returns 0 if this node accepts writes, otherwise VXC_EBUSY or VXC_ENOTPRIMARY. */
[[nodiscard]] int vxc_gateway_check_primary(const struct vxc_gateway *gateway);
/* Returns 0 while there is no state. */
uint64_t vxc_gateway_applied_index(const struct vxc_gateway *gateway);
/* `name` is valid until the next state query. Returns false for an unknown id. */
bool vxc_gateway_namespace_name(const struct vxc_gateway *gateway, uint64_t id,
                                struct vxc_slice *name);
/* 0 if this caller's node_start may be proposed now; otherwise a code and its static text. */
[[nodiscard]] int vxc_node_start_admit(struct vxc_caller *caller, const char **text);
/* Returns the caller's namespace id, and looks it up again if it is VXC_NAMESPACE_NONE. */
uint64_t vxc_caller_namespace(struct vxc_caller *caller);
/* Returns the connection's session, or 0. A legacy node's implicit session does not count: it has
 * neither sequence numbers nor events. */
uint64_t vxc_caller_session(const struct vxc_caller *caller);
/* True for requests that run alone at the front of the FIFO, because they affect later ones or take
 * several steps. */
bool vxc_pending_is_blocking(uint16_t kind);
void vxc_pending_begin(struct vxc_pending_request *request, const struct vxc_message *message);

/* ---- identity.c ---- */

/* Authenticates a new connection before its first frame is handled. False: it was closed. */
[[nodiscard]] bool vxc_identity_authenticate(struct vxc_caller *caller);
/* Authenticates the caller with the token of a hello, if it has one. */
void vxc_identity_on_hello(struct vxc_caller *caller, struct vxc_slice token);
/* The user's name, "(admin)" or "(local)". */
const char *vxc_identity_name(const struct vxc_caller *caller);
/* Returns the user name in a token; size 0 = malformed. */
struct vxc_slice vxc_identity_token_user(struct vxc_slice token);
/* True when a change of the user or certificate name `name` may change the caller's identity. */
bool vxc_identity_depends_on(const struct vxc_caller *caller, struct vxc_slice name);
/* Returns a static reason if the state now gives the caller another identity, otherwise NULL. */
const char *vxc_identity_change_reason(const struct vxc_caller *caller);
/* Called on close. Keeps the user name for auditing requests that are still in flight. */
void vxc_identity_disconnect(struct vxc_caller *caller);
void vxc_identity_free(struct vxc_caller *caller);

/* ---- revocation.c ---- */

/* Start (unless running) and stop the timer that closes a denied connection. */
void vxc_denied_start_close_timer(struct vxc_caller *caller);
void vxc_denied_stop_close_timer(struct vxc_caller *caller);
/* Closes a denied connection and gives its slot to the guest. False if none has a slot. */
bool vxc_denied_give_slot_to_guest(struct vxc_gateway *gateway, struct vxc_conn *guest);
/* Closes the denied connections that are due. Returns the ms until the next deadline. */
uint64_t vxc_denied_close_overdue(struct vxc_gateway *gateway);

static inline bool vxc_is_user_change(uint16_t kind)
{
    return kind == VXC_KIND_USER_SET || kind == VXC_KIND_USER_REMOVE;
}
/* Like vxc_pending_propose(), but also tracks the user_set or user_remove while it is in flight. */
void vxc_user_change_propose(struct vxc_pending_request *request, const struct vxc_message *message,
                             const struct vxc_command *command);
/* Call it with the change's result, before anything later is applied. */
void vxc_user_change_on_result(const struct vxc_pending_request *request);
/* True while a change that may affect the caller's user is in flight, so it must not propose but
 * wait in rounds.callers. `hello` is its request if that is a hello, else NULL. */
bool vxc_user_change_blocks_caller(const struct vxc_caller *caller,
                                   const struct vxc_message *hello);
/* Begins closing connections whose user or certificate has changed. Must run between an apply and
 * any response. */
void vxc_user_changes_enforce(struct vxc_gateway *gateway);
void vxc_user_changes_free(struct vxc_gateway *gateway);

/* ---- permission.c ---- */

/* The caller's permissions in a namespace, by name (it need not exist) or by id. */
struct vxc_permission_levels vxc_permissions_by_namespace_name(const struct vxc_caller *caller,
                                                               struct vxc_slice name);
struct vxc_permission_levels vxc_permissions_by_namespace_id(const struct vxc_caller *caller,
                                                             uint64_t namespace_id);
/* True if the levels allow reading at least one object. */
static inline bool vxc_permissions_include_read(struct vxc_permission_levels levels)
{
    return ((levels.namespace_wide | levels.by_prefix) & VXC_LEVEL_BIT(VXC_LEVEL_READ)) != 0;
}
static inline bool vxc_permissions_include_write(struct vxc_permission_levels levels)
{
    return ((levels.namespace_wide | levels.by_prefix) & VXC_LEVEL_BIT(VXC_LEVEL_WRITE)) != 0;
}
/* Checks a request that the namespace-wide levels do not allow against the prefix grants. If those
 * fail too, refuses it and returns false. */
bool vxc_permissions_allow_or_refuse(struct vxc_caller *caller, const struct vxc_frame *frame,
                                     const struct vxc_message *message,
                                     const struct vxc_message_schema *schema);
/* Describes an item of the session that the caller lacks permission for ("a watch"); NULL =
 * none. */
const char *vxc_permissions_find_forbidden(struct vxc_caller *caller, uint64_t session);
/* True if the caller has only the permissions that every user has. */
bool vxc_permissions_are_none(const struct vxc_caller *caller);
/* True if the caller has this level in every namespace. */
bool vxc_permissions_cover_all_namespaces(const struct vxc_caller *caller, enum vxc_level level);
/* Whether the caller may see this namespace, or its sessions. */
bool vxc_permissions_may_see_namespace(const struct vxc_caller *caller, struct vxc_slice name);
bool vxc_permissions_may_see_session(const struct vxc_caller *caller, uint64_t namespace_id);

/* ---- guest.c ---- */

/* Whether the client name of a hello is that of vxc. Any client can claim it. */
bool vxc_is_operator_tool(struct vxc_slice client_name);
/* Whether a guest's frame is served despite the connection limit. If not, refuses it. */
bool vxc_guest_admit(struct vxc_caller *caller, const struct vxc_frame *frame);

/* ---- namespace.c ---- */

/* 0 if this request may propose the removal; otherwise a code and its static text. */
[[nodiscard]] int vxc_namespace_admit_removal(const struct vxc_pending_request *request,
                                              struct vxc_slice name, const char **text);
/* Closes the connections whose namespace has been removed, once their replies are sent. */
void vxc_namespaces_close_removed(struct vxc_gateway *gateway);

/* ---- sessions/write_order.c ---- */

/* Whether the caller's write with this sequence number must keep its order. */
bool vxc_write_order_is_enforced(const struct vxc_caller *caller, uint64_t sequence);
/* Records that the request was refused with `code` and had no effect. */
void vxc_write_order_on_refusal(const struct vxc_pending_request *request, int code);
/* False if this write must be refused because an earlier one was. */
bool vxc_write_order_admits(struct vxc_caller *caller, const struct vxc_frame *frame);

/* ---- read.c ---- */

/* False while a partly applied entry or this turn's work limit delays this read or session resume.
 * The caller must then wait in rounds.callers. */
bool vxc_read_may_execute(struct vxc_caller *caller, uint16_t kind, struct vxc_slice payload);
/* Answers or queues a read. Returns false if the request is not a read. */
bool vxc_read_dispatch(struct vxc_caller *caller, const struct vxc_frame *frame,
                       const struct vxc_message *message);
/* Prefetches the row of a single-row read that will run about VXC_FSM_LOOKAHEAD requests
 * later. */
void vxc_read_prefetch(const struct vxc_caller *caller, uint16_t kind, struct vxc_slice payload);
/* Returns 0 if the read at the front may be answered, otherwise its error code. */
[[nodiscard]] int vxc_read_refusal_code(const struct vxc_pending_request *request);
void vxc_read_answer(struct vxc_pending_request *request);
/* Requests a ReadIndex round. A read that arrived earlier may be answered once *round is confirmed.
 * See vxc_replica_read() for `spacing_ms` and the errors. */
[[nodiscard]] int vxc_read_round_request(struct vxc_gateway *gateway, uint32_t spacing_ms,
                                         uint64_t *round);
/* Decides whether the read round for a session's frame may be delayed. `idle_ms` is the time since
 * its previous frame. */
void vxc_read_round_update_spacing(struct vxc_caller *caller, const struct vxc_frame *frame,
                                   uint64_t idle_ms);
/* Refuses all reads that wait for this round or an earlier one. */
void vxc_read_rounds_refuse_up_to(struct vxc_gateway *gateway, uint64_t round, int code);
/* True while earlier writes must be stored first, or the primary role is about to be
 * transferred. */
bool vxc_write_must_wait(const struct vxc_gateway *g, const struct vxc_held_write *write);
/* Resumes the reads that yielded, and the writes that need not wait any longer. */
void vxc_gateway_resume_at_turn_end(struct vxc_gateway *g);

/* ---- reply.c and record.c ---- */

void vxc_reply_message(struct vxc_caller *caller, uint32_t request_id, uint8_t flags,
                       const struct vxc_message *message);
/* Sends reply frames that were built out of order. Does nothing on a closed connection. */
void vxc_reply_buffered(struct vxc_caller *caller, struct vxc_slice frames);
/* Sends an error: kind 69 for legacy requests (leader_redirect for VXC_ENOTPRIMARY), otherwise
 * error_reply. VXC_ENOTPRIMARY names the primary. `text` NULL = the code's default text. */
void vxc_reply_error(struct vxc_caller *caller, uint16_t kind, uint32_t request_id, int code,
                     const char *text);
/* Reads a list from the state machine as pairs. VXC_EPROTO if malformed. */
[[nodiscard]] int vxc_state_read_pairs(struct vxc_slice encoded, struct vxc_list *pairs);
/* Encodes one address's registrations into `out` as pairs of node id and registration_info. */
[[nodiscard]] int vxc_reply_encode_registrations(struct vxc_slice view, struct vxc_buffer *out,
                                                 struct vxc_list *pairs);
/* Builds a members_reply. A join's result that was cached in state format 1 supplies `list`;
 * otherwise it is built, and valid until the next event delivery. */
[[nodiscard]] int vxc_reply_build_members(struct vxc_gateway *g, const struct vxc_join_reply *join,
                                          struct vxc_slice list, struct vxc_message *m);
/* Sends the reply that message.def specifies. */
void vxc_reply_result(struct vxc_caller *caller, const struct vxc_pending_request *request,
                      const struct vxc_result *result);
/* Answers reads that need more than a state machine query, such as status and session lists.
 * Returns false for other kinds. */
bool vxc_reply_to_special_read(struct vxc_caller *caller, uint32_t request_id,
                               const struct vxc_message *message);
/* Appends a record as a list item: u32 length, then payload. */
[[nodiscard]] int vxc_record_append_as_item(struct vxc_message *record, struct vxc_buffer *out);

/* ---- events/event_frame.c ---- */

[[nodiscard]] int vxc_event_frame_encode(struct vxc_gateway *gateway,
                                         const struct vxc_event_delivery *delivery,
                                         struct vxc_buffer *out);
/* Free the cache of event frames: _free always, _trim only if it is too large for an idle node. */
void vxc_event_frame_cache_free(struct vxc_gateway *gateway);
void vxc_event_frame_cache_trim(struct vxc_gateway *gateway);

/* ---- delivery.c ---- */

/* Start and stop delivering a session's events to the caller. */
void vxc_delivery_start(struct vxc_caller *caller, uint64_t session);
void vxc_delivery_stop(struct vxc_caller *caller);
/* Keeps events that were queued under the previous identity from reading the current state. */
void vxc_delivery_on_identity_change(struct vxc_caller *caller);
/* Drops all queued events and replies of a connection that is closing. */
void vxc_delivery_free(struct vxc_caller *caller);
/* Drops the queue and closes the connection. The client catches up by resuming its session. */
void vxc_delivery_disconnect(struct vxc_caller *caller, int code, const char *reason);
/* Drops all queues before the state is freed. */
void vxc_delivery_reset(struct vxc_gateway *gateway);
/* Called when the socket has accepted all output. */
void vxc_delivery_on_writable(struct vxc_caller *caller);

/* True while events or replies are queued. */
bool vxc_delivery_is_behind(const struct vxc_caller *caller);
/* Sends as much queued output as possible. Returns false if a new reply must queue behind the
 * rest. */
bool vxc_delivery_catch_up(struct vxc_caller *caller);
void vxc_delivery_queue_replies(struct vxc_caller *caller, struct vxc_slice frames);
void vxc_delivery_queue_join_reply(struct vxc_caller *caller, const struct vxc_join_reply *join);
/* True while too many replies are queued to read more requests. */
bool vxc_delivery_is_full(const struct vxc_caller *caller);

/* ---- backlog.c ---- */

/* Charges the events of the command just applied to its sender. */
void vxc_backlog_charge_producer(struct vxc_caller *caller);
void vxc_backlog_remove_producer(struct vxc_caller *caller);
/* Disconnects a watcher whose responses would time out behind its unread events. Called
 * periodically. */
void vxc_backlog_close_if_replies_starve(struct vxc_caller *caller, uint64_t now_ms);
/* Resumes all throttled producers. */
void vxc_backlog_resume_producers(struct vxc_gateway *gateway);
/* Throttles or disconnects as the backlog requires. Returns the ms until the next call is due. */
uint64_t vxc_backlog_turn(struct vxc_gateway *gateway);

/* ---- route.c ---- */

/* Fills *command from a request, encoding nested lists into `scratch`. Fails with VXC_EKIND for
 * other messages, or with VXC_EINVAL or VXC_ETOOBIG and *text. */
[[nodiscard]] int vxc_route_to_command(const struct vxc_message *message,
                                       struct vxc_buffer *scratch, struct vxc_command *command,
                                       const char **text);
/* Returns VXC_EUNSUPPORTED if a state in `format` lacks the command's operation. Such a command
 * must not reach the log, because a member of an older release exits on it. */
[[nodiscard]] int vxc_route_check_format(const struct vxc_command *command, unsigned format,
                                         const char **text);
/* True if `command`, made from this request, can create a map, set or multimap implicitly. */
bool vxc_route_may_create_object(const struct vxc_message *message,
                                 const struct vxc_command *command);
/* Encodes the kinds of a transaction's operations, which its reply needs later. */
[[nodiscard]] int vxc_route_transaction_kinds(const struct vxc_message *message,
                                              struct vxc_buffer *kinds);
[[nodiscard]] int vxc_reply_build_transaction(const struct vxc_pending_request *request,
                                              const struct vxc_result *result,
                                              struct vxc_buffer *scratch,
                                              struct vxc_message *message);

/* ---- legacy.c: kinds 1-74 ---- */

void vxc_legacy_request(struct vxc_caller *caller, const struct vxc_frame *frame,
                        const struct vxc_message *message);
void vxc_legacy_join(struct vxc_pending_request *request, struct vxc_slice node_id);
/* Answers the request, or proposes its next stage and returns true. */
bool vxc_legacy_on_result(struct vxc_pending_request *request, const struct vxc_result *result);
void vxc_legacy_read(struct vxc_caller *caller, uint32_t request_id,
                     const struct vxc_message *message);

/* ---- session.c: hello, namespaces, sessions ---- */

void vxc_session_begin(struct vxc_pending_request *request, const struct vxc_message *message);
bool vxc_gateway_has_cluster_id(const struct vxc_gateway *gateway);
/* Repeats the hello reply as an event if the cluster has since gained its id. */
void vxc_session_resend_hello_reply(struct vxc_caller *caller);
/* Answers a resume whose round is confirmed. */
void vxc_session_finish_resume(struct vxc_pending_request *request);
/* Handles the result of any non-legacy request. Returns true if it proposed another stage. */
bool vxc_session_on_result(struct vxc_pending_request *request, const struct vxc_result *result);

/* Whether `secret` is the session's. Compares in constant time. */
bool vxc_session_has_secret(const struct vxc_session_view *view, struct vxc_slice secret);

/* Saves in the lease which events may be replayed to the caller's user. */
void vxc_session_save_permitted_events(const struct vxc_caller *caller);

/* Starts the lease of a new session, even if its connection has closed. */
void vxc_session_on_opened(struct vxc_gateway *gateway, uint64_t session);

/* Looks up the namespace and selects it for the caller. False if it does not exist. */
bool vxc_session_find_namespace(struct vxc_caller *caller, struct vxc_slice name);

/* ---- site.c ---- */

const char *vxc_site_of(const struct vxc_gateway *gateway, uint64_t id);
void vxc_site_update_epoch(struct vxc_gateway *gateway);
/* Refuses the request and closes a connection from another epoch: its client must learn the new
 * one, and data that it has read may be lost. */
void vxc_site_refuse_old_epoch(struct vxc_caller *caller, const struct vxc_frame *frame);
[[nodiscard]] int vxc_site_switchover(struct vxc_pending_request *request, struct vxc_slice name,
                                      struct vxc_switchover_step *step, struct vxc_error *err);
/* On success, the request is held until vxc_gateway_on_failover(). */
[[nodiscard]] int vxc_site_failover(struct vxc_pending_request *request,
                                    const struct vxc_msg_site_failover *message,
                                    struct vxc_error *err);

/* ---- topology.c ---- */

/* Sends the caller member list events from now on, if it supports them. */
void vxc_topology_subscribe(struct vxc_caller *caller);
void vxc_topology_unsubscribe(struct vxc_caller *caller);
void vxc_topology_turn(struct vxc_gateway *gateway, uint64_t now_ms);

/* ---- membership.c ---- */

/* True for membership changes, site changes and checkpoints. */
bool vxc_membership_is_change(uint16_t kind);
/* Proposes, holds or answers a change at the front of the FIFO. */
void vxc_membership_begin(struct vxc_pending_request *request, const struct vxc_message *message);
/* Answers the request, or proposes its next stage and returns true. Also runs after a close. */
bool vxc_membership_on_result(struct vxc_pending_request *request, const struct vxc_result *result);
void vxc_membership_on_role(struct vxc_gateway *gateway);
/* On a new primary, completes removals that the previous one left unfinished. */
void vxc_membership_finish_removals(struct vxc_gateway *gateway);
/* Fails a primary transfer that has timed out. Returns the ms until the next call is due. */
uint64_t vxc_membership_turn(struct vxc_gateway *gateway, uint64_t now_ms);
void vxc_membership_list(struct vxc_caller *caller, uint32_t request_id, uint8_t flags);
/* Size 0 = the address is unknown. */
struct vxc_slice vxc_membership_address(const struct vxc_gateway *gateway, uint64_t id);

/* ---- requests/state_sync.c: kind 73 ---- */

/* Converts the operations into one command, encoded in the gateway's scratch buffer. Returns 0, or
 * a code with *text. */
[[nodiscard]] int vxc_state_sync_to_command(struct vxc_gateway *gateway,
                                            const struct vxc_msg_state_sync *sync,
                                            struct vxc_command *command, const char **text);

/* ---- renewal.c ---- */

/* Starts sampling the connection if necessary. Call it when its features or lease change. */
void vxc_renewal_track(struct vxc_caller *caller);
void vxc_renewal_untrack(struct vxc_caller *caller);
/* Notifies the client that closing this connection starts no grace period. Call it before sending a
 * redirect, after which the client stops reading. Does nothing if no session can be affected. */
void vxc_caller_announce_close(struct vxc_caller *caller);
/* Samples the connections if that is due. Returns the ms until the next sample. */
uint64_t vxc_renewals_turn(struct vxc_gateway *gateway, uint64_t now_ms);
/* Sends the prepared renewals if their round has been confirmed. */
void vxc_renewals_send_if_confirmed(struct vxc_gateway *gateway);

/* ---- lease.c ---- */

/* The time from which the session's timeout counts. */
uint64_t vxc_lease_contact_ms(const struct vxc_lease *lease);
struct vxc_lease *vxc_lease_find(struct vxc_gateway *gateway, uint64_t session);
struct vxc_lease *vxc_lease_add(struct vxc_gateway *gateway, const struct vxc_session_view *view);
void vxc_lease_clear_permission_check(struct vxc_lease *lease);
void vxc_lease_attach(struct vxc_lease *lease, struct vxc_caller *caller);
void vxc_lease_detach(struct vxc_caller *caller);
/* detaches the caller and starts any grace period */
void vxc_lease_on_close(struct vxc_caller *caller, int code);
/* Handles the result of a request whose `session` is set. */
void vxc_lease_on_result(struct vxc_gateway *gateway, struct vxc_pending_request *request,
                         const struct vxc_result *result);
/* True if the client may have abandoned this connection and resumed the session on a newer one. */
bool vxc_lease_supersedes_connection(const struct vxc_lease *lease,
                                     const struct vxc_caller *caller);
/* True if an earlier attempt of this request has been applied, or still can be. */
bool vxc_lease_write_may_have_applied(const struct vxc_pending_request *request);
void vxc_lease_drop(struct vxc_gateway *gateway, struct vxc_lease *lease);
/* on a new primary: every session gets a full timeout */
void vxc_leases_restart(struct vxc_gateway *gateway);
/* Called when a hello announces a resume. */
void vxc_leases_on_resume_announced(struct vxc_caller *caller);
/* Drops all leases, and closes their connections once the replies are sent. */
void vxc_leases_on_step_down(struct vxc_gateway *gateway);
void vxc_leases_free(struct vxc_gateway *gateway);

#endif
