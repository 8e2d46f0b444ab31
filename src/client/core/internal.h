/* The private state and functions of the client core, shared by the files in this directory. */
#ifndef VXC_CLIENT_CORE_INTERNAL_H
#define VXC_CLIENT_CORE_INTERNAL_H

#include "client/core/core.h"

#include "base/limits.h"
#include "client/connection/router.h"
#include "client/payload/payload.h"
#include "wire/frame.h"
#include "wire/message.h"

#include <sys/queue.h>

constexpr unsigned SECRET_SIZE_MAX = 64;
constexpr unsigned ADDRESS_SIZE_MAX = 300;
constexpr unsigned FEATURE_MEMBERS = 4;   /* in hello: send changes of the member list as events */
constexpr unsigned FEATURE_PARKING = 8;   /* in hello: see vxc_core_close_may_start_grace() */
constexpr unsigned FEATURE_PROBE = 16;    /* in hello: this hello only checks the cluster id */
constexpr unsigned FEATURE_RENEWALS = 64; /* in hello: send unrequested renewals and fragments */
/* hash buckets for queued acquires: 8 KiB, and 128 acquires each at a session's limit */
constexpr unsigned WAITER_BUCKETS = 1024;

enum pending_state {
    PENDING_WAITING, /* in the send queue */
    PENDING_SENT,    /* written on this connection */
    PENDING_QUEUED,  /* an acquire in the lock's queue; its outcome arrives as an event */
};

/* A callback that is deferred until the application drives again (deferred.c). */
struct deferred_callback {
    TAILQ_ENTRY(deferred_callback) link;
    struct pending_request *request; /* the completed request; NULL for a notice */
    struct deferred_reply *reply;    /* a copy of its reply; NULL = out of memory */
    uint64_t token; /* fencing token of a grant, delivered even without `reply`; 0 = none */
    size_t size;    /* bytes of a notice, including the data that it points to */
};

TAILQ_HEAD(held_list, deferred_callback);

struct pending_request {
    TAILQ_ENTRY(pending_request) link;
    LIST_ENTRY(pending_request) bucket_link; /* valid if was_queued */
    uint64_t order;                          /* submission order */
    uint16_t kind;
    enum pending_state state;
    bool read;
    bool accesses_data;    /* accesses a map, set, multimap or counter, or is a transaction */
    bool any_node;         /* a follower can answer it too */
    bool stale;            /* a read with VXC_REQUEST_STALE */
    bool too_stale;        /* a node has rejected it because of the staleness limit */
    bool ever_sent;        /* an earlier attempt may have taken effect */
    bool internal;         /* issued by the core itself; no caller waits for it */
    bool was_queued;       /* an acquire that has been PENDING_QUEUED */
    bool can_time_out;     /* an acquire with a limited wait that has not been canceled */
    uint8_t flags;         /* frame flags */
    bool was_refused;      /* a response has put it back into the send queue */
    uint8_t backoffs;      /* number of retry delays that this request has caused */
    uint32_t request_id;   /* on this connection, while SENT or QUEUED */
    uint64_t sequence;     /* 0 = not sequenced */
    uint64_t end_offset;   /* stream offset of the end of its frame */
    uint64_t deadline_ms;  /* UINT64_MAX = none */
    uint32_t timeout_ms;   /* from its submission to the deadline */
    uint64_t written_ms;   /* when it entered PENDING_SENT */
    uint64_t window_bytes; /* bytes in flight at written_ms, including its own */
    size_t earlier_reads;  /* data reads in flight at written_ms */
    /* For a release or cancel: the sequence of the acquire that it undoes; 0 = unknown at
     * submission. */
    uint64_t released_sequence;
    void *data;
    vxc_reply_cb on_reply;
    struct held_lock *lock; /* for an acquire; owned until it is granted */
    struct pending_request
        *cancel; /* an acquire's preallocated cancel; owned until it is submitted */
    struct deferred_callback held; /* used while its callback is held */
    struct borrowed_output *loan;  /* its unsent borrowed bytes; owned by the output */
    struct vxc_slice lent;         /* a value borrowed from the caller */
    size_t lent_at;                /* offset in the payload at which `lent` belongs */
    size_t payload_size;           /* excluding `lent` */
    uint8_t payload[];
};

TAILQ_HEAD(pending_list, pending_request);

/* Whether an attempt is in flight, or the outcome of an earlier one is unknown. */
static inline bool vxc_core_may_have_executed(const struct pending_request *p)
{
    return p->state != PENDING_WAITING || p->ever_sent;
}

/* Whether this write can be retried without taking effect twice. */
static inline bool vxc_core_is_idempotent(const struct pending_request *p)
{
    return p->sequence != 0 || p->internal || p->kind == VXC_KIND_SESSION_CLOSE;
}

/* Whether the request must not be sent in any other session than the current one. */
static inline bool vxc_core_is_session_bound(const struct pending_request *p)
{
    return p->sequence != 0 || p->internal;
}

/* Borrowed bytes in the output, which are sent directly from the caller's memory. */
struct borrowed_output {
    TAILQ_ENTRY(borrowed_output) link;
    struct pending_request *owner; /* NULL: the request has completed, and the bytes were copied */
    /* where they belong in the stream, counting only bytes that are not borrowed */
    uint64_t insert_offset;
    struct vxc_slice rest; /* not sent yet */
    uint8_t *copy;         /* owned; NULL while the bytes are borrowed */
};

TAILQ_HEAD(loan_list, borrowed_output);

/* A lock that the session holds, or that a pending acquire may obtain. */
struct held_lock {
    TAILQ_ENTRY(held_lock) link;
    uint64_t sequence; /* of the acquire */
    uint64_t token;
    bool releasing; /* a release was submitted, so another session may already hold it */
    size_t name_size;
    uint8_t name[];
};

TAILQ_HEAD(held_locks, held_lock);

struct core_session {
    bool wanted;    /* to be opened or resumed when connected */
    bool lost;      /* the server has dropped the session */
    bool closing;   /* the client is closing it, so no loss is reported */
    bool doubtful;  /* the application was notified that the session may have expired */
    uint64_t id;    /* 0 = not open yet */
    uint64_t epoch; /* in which it was last opened or resumed; 0 = not yet */
    uint8_t secret[SECRET_SIZE_MAX];
    size_t secret_size;
    uint32_t timeout_ms;
    bool keeps_full_lease; /* no grace period applies after a disconnect */
    bool is_attached;      /* the current connection has opened or resumed it */
    uint64_t closed_ms;    /* earliest start of the grace period; 0 = not started */
    uint64_t denied_ms;    /* since when authentication has failed; 0 = it has not */
    /* shortest grace period that the server may apply; 0 = the full lease */
    uint32_t grace_ms_min;
    uint32_t sent_grace_ms;    /* the grace period last sent to the server */
    uint32_t grace_request_id; /* id of the unanswered grace period update; 0 = none */
    uint64_t next_sequence;
    uint64_t floor; /* the floor sent with the latest sequenced request */
    struct vxc_buffer name;
    uint64_t seen_index;     /* replies prove that all events up to this index arrived */
    uint64_t event_index;    /* log index of the newest watch event */
    uint64_t event_ordinal;  /* that event's position within its index */
    uint64_t event_watch;    /* that event's watch id */
    struct held_locks locks; /* newest first */
    char lost_reason[VXC_ERROR_TEXT_MAX];
    void *data;
    void (*on_done)(void *data, int code, const char *text);
};

/* All bytes from this stream offset on were sent at sent_ms or later. */
struct send_time_sample {
    uint64_t offset, sent_ms;
};

/* One byte was sent at sent_ms (client clock) or later, and had arrived by received_ms (server
 * clock). */
struct client_server_time_pair {
    uint64_t sent_ms, received_ms;
};

struct core_renewals {
    struct send_time_sample send_times[VXC_CLIENT_SEND_TIME_SAMPLES]; /* a ring */
    uint64_t send_time_count;
    struct client_server_time_pair best;
};

/* The size of a set of requests. */
struct request_totals {
    uint64_t bytes; /* total frame size */
    size_t data_reads;
    size_t writes;
};

struct core_send_window {
    struct request_totals pending, sent; /* all requests except queued acquires; those in flight */
    uint64_t read_bytes, write_bytes;    /* the expected size of a response */
    size_t extra_reads;                  /* reads allowed in flight beyond the minimum */
    uint64_t bytes_max;                  /* limit for requests in flight and their responses */
    /* latest response time, and the response time without queuing */
    uint64_t latency_ms, round_trip_ms;
    uint64_t raised_ms; /* when the round trip time rose sharply; 0 = measured again since */
    /* since when requests have been sent close to their deadlines; 0 = they are not */
    uint64_t late_since_ms;
    struct request_totals submitted,
        answered; /* requests submitted and answered since late_since_ms */
    /* Requests that have timed out in flight. They occupy the window until they are answered. */
    uint64_t overdue_count, overdue_bytes;
};

struct core_send_queue {
    struct pending_request *next; /* where sending continues; NULL = at the end of the list */
    uint64_t retry_ms;            /* when sending restarts at the front; 0 = no retry is pending */
    bool is_stopped;     /* paused until retry_ms, and until all requests in flight are answered */
    bool discards_reads; /* a write was refused, so the later reads in flight must be resent */
};

struct core_lock_waiters {
    struct pending_list list; /* the requests in PENDING_QUEUED, in order */
    uint64_t due_ms;          /* lower bound on their deadlines */
    size_t count;             /* requests with was_queued, in any state */
    LIST_HEAD(, pending_request) buckets[WAITER_BUCKETS]; /* the same requests, by sequence */
};

struct vxc_core {
    struct vxc_core_options options;
    struct vxc_buffer namespace_name;
    struct vxc_buffer client_name;
    struct vxc_buffer token;
    uint32_t max_staleness_ms;
    bool stale_read_was_rejected; /* a node has rejected a stale read */
    uint64_t return_ms;           /* earliest time for a stale read to leave a fallback node */
    uint64_t refused_ms;  /* since when followers have refused the credential; 0 = they have not */
    bool authenticated;   /* a hello reply has accepted the credential */
    bool denied;          /* see vxc_core_take_access_denied_flag() */
    uint16_t denied_kind; /* see vxc_core_denied_kind() */
    bool changing_credentials; /* the client is reconnecting with a new credential */

    enum vxc_core_state state;
    bool checks_cluster_id; /* the hello in flight has neither namespace nor token */
    /* the node had no cluster id yet, so it cannot serve as the primary without another hello */
    bool provisional;
    struct core_session session;
    struct vxc_server server;
    uint64_t epoch;  /* from the last hello reply */
    uint8_t levels;  /* the user's permissions in the namespace, from the same reply */
    bool has_report; /* a probe has received a hello reply that its parent has not handled yet */
    char primary_address[ADDRESS_SIZE_MAX];
    char busy_text[VXC_ERROR_TEXT_MAX];         /* the reason in the latest "busy" response */
    char disconnect_reason[VXC_ERROR_TEXT_MAX]; /* why the last connection or attempt failed */
    struct vxc_error unsupported_server; /* why a node was refused; cleared by a supported one */

    struct core_lock_waiters waiters;
    struct pending_list pending; /* all requests except the waiters, in order */
    uint64_t next_order;
    size_t pending_count; /* including the waiters */
    size_t sent_count;    /* requests in PENDING_SENT */
    struct core_send_queue send;
    struct core_send_window window;
    struct vxc_buffer in;
    struct vxc_buffer out;  /* own (not borrowed) bytes to send */
    size_t out_sent;        /* bytes of `out` already sent */
    uint64_t out_offset;    /* offset of out[0] among the connection's own bytes */
    struct loan_list loans; /* borrowed bytes to insert into `out`, in order */
    uint64_t lent_bytes;    /* total borrowed bytes on this connection */
    uint64_t sent_bytes;    /* on this connection, own and borrowed */
    bool out_is_broken;     /* copying borrowed bytes failed, so the connection must be dropped */
    uint64_t next_due_ms;   /* lower bound on all request deadlines */
    uint64_t sent_ms;       /* time of the last output */
    uint64_t received_ms;
    uint64_t lease_start_ms; /* send time of the request that last renewed the lease */
    uint64_t timed_write_ms; /* when the output up to timed_write_end was written */
    /* a response to a request that ends at this stream offset or later can renew the lease; 0 =
     * none */
    uint64_t timed_write_end;
    uint64_t in_flight_since_ms; /* since when requests have been in flight continuously */
    bool awaits_pong;
    uint64_t ping_end; /* stream offset of the end of the ping */
    uint64_t ping_ms;  /* when the ping was written; 0 = not yet */
    uint32_t next_request_id;
    uint32_t hello_request_id;
    bool hello_rejected;
    bool hello_redirected;       /* the last hello was answered, but the primary is needed */
    uint32_t session_request_id; /* the unanswered open or resume on this connection; 0 = none */
    uint32_t members_request_id; /* the unanswered member list request; 0 = none */
    uint64_t members_end;        /* stream offset of the end of that request */
    uint64_t members_due_ms;

    /* reset for each connection */
    struct core_renewals renewals;
    struct vxc_buffer fragments; /* the received part of a fragmented frame */
    bool waives_grace;  /* the server has announced that its close starts no grace period */
    uint64_t hangup_ms; /* see vxc_core_on_hangup(); 0 = none */

    /* choice of server */
    bool has_other_servers;
    uint64_t hello_timeout_ms; /* 0 = use the general silence timeout */
    bool searching;            /* the last server was not the primary */
    bool leaving;      /* send nothing more, and disconnect once vxc_core_may_disconnect_safely() */
    uint64_t leave_ms; /* deadline for leaving */
    /* the last node that timed out; silent_count counts its consecutive timeouts */
    uint64_t silent_node;
    unsigned silent_count;
    uint32_t random;
    uint64_t callback_count; /* callbacks run so far */

    /* callbacks deferred while the keepalive thread drives */
    bool holding;
    bool needs_resync; /* notices were dropped, so a resync must be reported */
    struct held_list held;
    size_t held_replies, held_bytes; /* held_bytes counts only notices */
};

/* Nothing is sent to a server that is being left. */
static inline bool vxc_core_may_write(const struct vxc_core *core)
{
    return core->state == VXC_CORE_READY && !core->leaving;
}

/* core.c */
uint32_t vxc_core_random(struct vxc_core *core);
uint32_t vxc_core_next_request_id(struct vxc_core *core);
void vxc_core_finish_request(struct vxc_core *core, struct pending_request *p,
                             const struct vxc_reply *reply);
void vxc_core_fail_request(struct vxc_core *core, struct pending_request *p, int code,
                           const char *text);
/* Fails a request because its latest attempt was rejected or could not be made. The result is
 * VXC_EUNKNOWN if an earlier attempt may have been applied. */
void vxc_core_fail_attempt(struct vxc_core *core, struct pending_request *p, int code,
                           const char *reason);
/* Creates an internal sequenced request, without a deadline. NULL: out of memory. */
struct pending_request *vxc_core_new_internal_request(const struct vxc_request *request);
/* Queues an internal request, regardless of VXC_CLIENT_PENDING_MAX. It is sent before any later
 * request. */
void vxc_core_queue_internal_request(struct vxc_core *core, struct pending_request *p);
void vxc_core_become_ready(struct vxc_core *core, uint64_t now_ms);
/* All state changes of a request go through this function. */
void vxc_core_set_request_state(struct vxc_core *core, struct pending_request *p,
                                enum pending_state state);
[[nodiscard]] int vxc_core_error_not_primary(const struct vxc_core *core, struct vxc_error *err);
/* Stops sending to this server, and drops the connection once no needed response is outstanding. */
void vxc_core_start_leaving_node(struct vxc_core *core, uint64_t now_ms);
/* Makes sure that request deadlines are checked by due_ms. */
void vxc_core_schedule_deadline_check(struct vxc_core *core, uint64_t due_ms);
void vxc_core_deliver_notice(struct vxc_core *core, const struct vxc_notice *notice);
void vxc_core_notify(struct vxc_core *core, int type, uint64_t id, int64_t number,
                     const char *text);
/* Called around every callback, so that the driver can release its lock. */
void vxc_core_before_callback(struct vxc_core *core);
void vxc_core_after_callback(struct vxc_core *core);

/* hello.c */
void vxc_core_send_hello(struct vxc_core *core);
[[nodiscard]] int vxc_core_on_hello_reply(struct vxc_core *core, const struct vxc_message *m,
                                          uint64_t now_ms, struct vxc_error *err);
/* Ends the handshake with a node that is not the primary. Returns VXC_ENOTPRIMARY. */
[[nodiscard]] int vxc_core_redirect(struct vxc_core *core, struct vxc_error *err);
/* The node repeats its hello reply as an event when the cluster gets its id. */
[[nodiscard]] int vxc_core_on_hello_event(struct vxc_core *core, const struct vxc_message *m,
                                          uint64_t now_ms, struct vxc_error *err);
/* Whether the client has seen a higher epoch than this one. */
bool vxc_core_is_epoch_superseded(const struct vxc_core *core, uint64_t epoch);

/* denial.c */
/* Handles a hello reply that refuses the credential. Returns VXC_EDENIED, or VXC_ENOTPRIMARY to
 * retry at the primary. */
[[nodiscard]] int vxc_core_on_credential_refused(struct vxc_core *core, struct vxc_slice refusal,
                                                 uint64_t now_ms, struct vxc_error *err);
/* Whether the server is a follower, which may lack a new token or grant, and names a primary to
 * retry at. */
bool vxc_core_can_retry_at_primary(const struct vxc_core *core);

/* deferred.c. These return true if the callback was deferred. */
bool vxc_core_defer_reply_callback(struct vxc_core *core, struct pending_request *p,
                                   const struct vxc_reply *reply);
bool vxc_core_defer_notice_callback(struct vxc_core *core, const struct vxc_notice *notice);

/* output.c */
void vxc_core_output_clear(struct vxc_core *core); /* on connect and disconnect */
/* Appends the frame of a request. VXC_ENOMEM, VXC_ETOOBIG: nothing was appended. */
[[nodiscard]] int vxc_core_output_add(struct vxc_core *core, struct pending_request *p,
                                      uint64_t floor);
/* Copies the request's unsent borrowed bytes, so that the caller can reuse its memory. */
void vxc_core_output_copy_borrowed(struct vxc_core *core, struct pending_request *p);

/* time.c */
/* Fails a request that has reached its deadline, or that is shed from the send queue. */
void vxc_core_fail_overdue(struct vxc_core *core, struct pending_request *p);
/* Resets the silence timeout if this request succeeded quickly. */
void vxc_core_reset_silence_backoff_if_fast(struct vxc_core *core, const struct pending_request *p,
                                            uint64_t now_ms);
void vxc_core_on_pong(struct vxc_core *core, uint64_t now_ms);
void vxc_core_request_members(struct vxc_core *core, uint64_t now_ms);

/* session.c */
/* Sends the open or resume request. */
[[nodiscard]] int vxc_core_request_session(struct vxc_core *core, uint64_t now_ms);
/* Enters VXC_CORE_SESSION, and sends the open or resume request unless it is in flight. */
[[nodiscard]] int vxc_core_begin_session(struct vxc_core *core, uint64_t now_ms);
[[nodiscard]] int vxc_core_on_session_reply(struct vxc_core *core, const struct vxc_message *m,
                                            uint64_t now_ms, struct vxc_error *err);
void vxc_core_lose_session(struct vxc_core *core, const char *text);
/* Fails the caller that waits for a session to be opened or resumed, if there is one. */
void vxc_core_fail_session_wait(struct vxc_core *core, int code, const char *text);
void vxc_core_on_grace_reply(struct vxc_core *core, const struct vxc_message *m);

/* lease.c */
/* Renews the lease: a quorum has confirmed a request that was sent at sent_ms or later. */
void vxc_core_renew_lease(struct vxc_core *core, uint64_t sent_ms, uint64_t now_ms);
/* Renews the lease if a quorum has confirmed the response and the request's send time is known. The
 * request's frame ended at `end_offset` of the connection. */
void vxc_core_update_lease_on_response(struct vxc_core *core, uint64_t end_offset, bool by_quorum,
                                       uint64_t now_ms);
bool vxc_core_is_lease_in_doubt(const struct vxc_core *core, uint64_t now_ms);
/* Raises VXC_NOTICE_SESSION_DOUBTFUL, once, when the lease may have expired. */
void vxc_core_notify_if_lease_in_doubt(struct vxc_core *core, uint64_t now_ms);
/* when the lease may have expired; UINT64_MAX = never, or already notified */
uint64_t vxc_core_lease_in_doubt_at_ms(const struct vxc_core *core);

/* renewal.c. An error drops the connection. */
/* call it before sent_bytes grows */
void vxc_core_note_send_time(struct vxc_core *core, uint64_t now_ms);
[[nodiscard]] int vxc_core_on_renewal(struct vxc_core *core, const struct vxc_msg_event_renewal *m,
                                      uint64_t now_ms, struct vxc_error *err);
[[nodiscard]] int vxc_core_on_fragment(struct vxc_core *core, const struct vxc_frame *fragment,
                                       uint64_t now_ms, struct vxc_error *err);

/* send_queue.c */
/* Appends a new request to the list, and sends it if it need not wait. Runs no callback. */
void vxc_send_queue_append(struct vxc_core *core, struct pending_request *p, uint64_t now_ms);
void vxc_send_queue_unlink(struct vxc_core *core, struct pending_request *p);
/* Sends the waiting requests in order, as far as the window allows. */
void vxc_send_queue_flush(struct vxc_core *core, uint64_t now_ms);
/* When vxc_send_queue_flush() is due; UINT64_MAX = never. */
uint64_t vxc_send_queue_due_ms(const struct vxc_core *core);
/* Pipelines the sequenced requests at the front of the list behind a resume. */
void vxc_send_queue_pipeline_after_resume(struct vxc_core *core, uint64_t now_ms);
/* Puts a request back into the queue, to be resent after the backoff. */
void vxc_send_queue_retry(struct vxc_core *core, struct pending_request *p, uint64_t now_ms);
/* Restarts at the front without a backoff, because no earlier attempt can be answered. */
void vxc_send_queue_restart(struct vxc_core *core);

/* window.c */
void vxc_window_init(struct core_send_window *window);
/* A request joins or leaves the list of pending requests. */
void vxc_window_add_pending(struct core_send_window *window, const struct pending_request *p);
void vxc_window_remove_pending(struct core_send_window *window, const struct pending_request *p);
/* A request enters or leaves PENDING_SENT. */
void vxc_window_add_sent(struct core_send_window *window, struct pending_request *p,
                         uint64_t now_ms);
void vxc_window_remove_sent(struct core_send_window *window, const struct pending_request *p);
/* The bytes in flight, including the expected responses. */
uint64_t vxc_window_bytes_in_flight(const struct core_send_window *window);
/* Whether this request, the next one, must wait for a response. */
bool vxc_window_is_full(const struct vxc_core *core, const struct pending_request *p);
/* Resizes the window after a successful response of this many bytes, or after a timeout. */
void vxc_window_on_response(struct core_send_window *window, const struct pending_request *p,
                            uint64_t size, uint64_t now_ms);
void vxc_window_on_timeout(struct core_send_window *window, const struct pending_request *p,
                           uint64_t now_ms);
/* A response has arrived for a request that is no longer pending. */
void vxc_window_on_late_response(struct core_send_window *window);
/* Whether the request, which is about to be sent, should fail instead. */
bool vxc_window_should_shed(struct core_send_window *window, const struct pending_request *p,
                            uint64_t now_ms);

/* waiter.c */
/* A request enters or leaves PENDING_QUEUED, or completes. */
void vxc_waiters_enter(struct vxc_core *core, struct pending_request *p);
void vxc_waiters_leave(struct vxc_core *core, struct pending_request *p);
void vxc_waiters_forget(struct vxc_core *core, struct pending_request *p);
/* Moves the waiters whose deadline is at most deadline_ms_max to PENDING_WAITING. */
void vxc_waiters_requeue(struct vxc_core *core, uint64_t deadline_ms_max);
/* Returns NULL if the acquire has completed. */
struct pending_request *vxc_core_find_acquire(const struct vxc_core *core, uint64_t sequence);

/* lock.c */
/* Allocates what a new acquire needs to record its grant or to cancel it. VXC_ENOMEM. */
[[nodiscard]] int vxc_core_allocate_acquire_state(struct pending_request *p,
                                                  const struct vxc_request *request);
void vxc_core_free_acquire_state(struct pending_request *p);
/* These maintain the list of held locks when any request is submitted, and when it completes. An
 * acquire that fails is canceled. */
void vxc_core_note_release(struct vxc_core *core, struct pending_request *p);
void vxc_core_update_locks_on_reply(struct vxc_core *core, struct pending_request *p,
                                    const struct vxc_reply *reply);
/* Clears the list of held locks, with (lose) or without (forget) VXC_NOTICE_LOCK_LOST. */
void vxc_core_lose_locks(struct vxc_core *core, const char *text);
void vxc_core_forget_locks(struct vxc_core *core);

/* input.c */
/* Notes the primary's address if the server's text is one, or ends in "at HOST:PORT". */
void vxc_core_note_primary(struct vxc_core *core, struct vxc_slice text);
[[nodiscard]] int vxc_core_handle_frame(struct vxc_core *core, const struct vxc_frame *frame,
                                        uint64_t now_ms, struct vxc_error *err);

#endif
