/* The client core, which turns requests into bytes, and bytes into replies and notices. No I/O, no
 * clock.
 *
 * The driver (driver.c) connects, transfers the bytes and supplies the time:
 *
 *     DOWN --on_connected--> HELLO --hello_reply--> SESSION --session_reply--> READY
 *
 * SESSION is skipped if no session is wanted. on_disconnected returns any state to DOWN.
 *
 * Requests are kept in one list in submission order, which is also the order of their sequence
 * numbers. In READY they are written to the output in that order, as far as the window allows
 * (send_queue.c). After a disconnect, those that can be retried are resent in the next READY state.
 * The floor sent with each sequenced request is below the oldest unanswered sequence number.
 *
 * The client leaves a server that is not the primary, and follows its redirect if there is one. It
 * does so at the hello reply if anything needs the primary, and otherwise at the first refusal. Any
 * node serves status, the member list and stale reads. Refused requests had no effect, so they are
 * retried elsewhere, sequenced or not. So are sequenced requests whose outcome the server does not
 * know.
 *
 * Before anything else is sent, the hello reply must show an acceptable cluster id and epoch, and
 * that the server keeps writes in order. The sequenced requests at the front of the list then
 * follow a resume without waiting for its reply.
 *
 * A queued acquire neither counts as in flight nor holds back the floor. After a disconnect it is
 * resent and keeps its position in the lock's queue.
 */
#ifndef VXC_CLIENT_CORE_CORE_H
#define VXC_CLIENT_CORE_CORE_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/process.h"
#include "vxc/client.h"

#include <stdint.h>

/* Pending requests per client; beyond that, submit returns VXC_EBUSY. Matches a session's
 * window. */
constexpr unsigned VXC_CLIENT_PENDING_MAX = 4096;

struct vxc_core;
struct vxc_router;

struct vxc_core_options {
    struct vxc_slice namespace_name; /* copied */
    const char *client_name;         /* copied */
    uint64_t ping_interval_ms;
    uint32_t close_grace_ms;    /* see vxc_core_set_close_grace() */
    uint32_t random_seed;       /* spreads the retries of many clients */
    uint64_t process_id;        /* the same for all clients of a process; 0 = unknown */
    struct vxc_process process; /* its strings must outlive the core */
    void *data;
    void (*on_notice)(void *data, const struct vxc_notice *notice);
    vxc_reply_cb on_blocking_reply; /* the callback of blocking calls, which is never deferred */
    /* Optional hooks around every callback, in which the driver releases and reacquires its lock.
     * In between, other threads may only submit requests. */
    void (*before_callback)(void *data);
    void (*after_callback)(void *data);
    /* Receives the member addresses (borrowed), which are requested on each connection and then
     * periodically. Must not call the core. NULL = do not request them. */
    void (*on_members)(void *data, const struct vxc_slice *addresses, size_t count);
    /* Decides which cluster may be used. Borrowed; NULL = any. */
    struct vxc_router *router;
    bool is_probe; /* only repeats its hello; see vxc_core_take_probe_reply_flag() */
};

enum vxc_core_state { VXC_CORE_DOWN, VXC_CORE_HELLO, VXC_CORE_SESSION, VXC_CORE_READY };

[[nodiscard]] int vxc_core_create(const struct vxc_core_options *options, struct vxc_core **core);
/* Fails all requests with VXC_ECANCELED. Accepts NULL. */
void vxc_core_free(struct vxc_core *core);

/* ---- the connection ---- */

void vxc_core_on_connected(struct vxc_core *core, uint64_t now_ms);
/* Whether closing the connection can start the session's grace period. If so, the driver must
 * either park it (keep it open but unused) or call vxc_core_on_closed(). */
bool vxc_core_close_may_start_grace(const struct vxc_core *core);
/* Whether a connection that is dropped with this code can be parked. */
bool vxc_core_may_keep_abandoned_open(const struct vxc_core *core, int why);
/* Whether abandoned connections must stay open, because closing them would start the session's
 * grace period. */
bool vxc_core_needs_abandoned_open(const struct vxc_core *core);
/* How often the driver checks whether the server has closed an abandoned connection or, while a
 * lock is held, the current one. */
uint64_t vxc_core_close_check_interval_ms(const struct vxc_core *core);
/* Reports a close, by either side, that can start the grace period. It happened at closed_ms or
 * later. */
void vxc_core_on_closed(struct vxc_core *core, uint64_t closed_ms);
/* Reports that the current connection was closed while its input is unread. That input may announce
 * that no grace period starts, so the application is not yet notified that the session may have
 * expired. */
void vxc_core_on_hangup(struct vxc_core *core, uint64_t closed_ms);
/* Whether the connection has carried only hellos, all answered by a node that is not the primary.
 * The driver may then pool it, and later pass it to vxc_core_on_connected() like a new one. */
bool vxc_core_may_pool_connection(const struct vxc_core *core);
/* Get and set the bytes sent on this connection. The server's lease renewals refer to this count,
 * so restore it for a pooled connection, directly after vxc_core_on_connected(). */
uint64_t vxc_core_sent_bytes(const struct vxc_core *core);
void vxc_core_set_sent_bytes(struct vxc_core *core, uint64_t sent_bytes);
/* False if dropping the connection now would leave the outcome of a write unknown. */
bool vxc_core_may_disconnect_safely(const struct vxc_core *core);
/* Fails the requests that cannot be retried with VXC_EUNKNOWN, and keeps the others. */
void vxc_core_on_disconnected(struct vxc_core *core, const char *reason);

/* If other servers are available, a silent connection times out much sooner. */
void vxc_core_set_has_other_servers(struct vxc_core *core, bool has_other_servers);

/* The staleness limit that the next hello sets; 0 = none. */
void vxc_core_set_max_staleness(struct vxc_core *core, uint32_t staleness_ms);

/* Sets the timeout for the next hello reply. The general silence timeout caps it. */
void vxc_core_set_hello_timeout_ms(struct vxc_core *core, uint64_t timeout_ms);

/* Processes received bytes. After any error, the driver must drop the connection:
 * - VXC_ENOTPRIMARY: connect to vxc_core_primary_address(), or search for the primary.
 * - VXC_EBUSY, VXC_ENOQUORUM, VXC_EUNKNOWN: the server cannot provide a session yet; retry soon.
 * - VXC_ECONFLICT: the node is in an older epoch.
 * - VXC_EDENIED: authentication failed; disconnect, then call vxc_core_fail_all_as_denied(). */
[[nodiscard]] int vxc_core_input(struct vxc_core *core, struct vxc_slice bytes, uint64_t now_ms,
                                 struct vxc_error *err);
/* Returns the output as slices, which may point to values borrowed from callers. They are valid
 * until the core is called again. Report progress with vxc_core_sent(). */
size_t vxc_core_output(const struct vxc_core *core, struct vxc_slice *parts, size_t parts_max);
bool vxc_core_has_output(const struct vxc_core *core);
/* now_ms must have been read before the bytes were written, because the lease counts from it. */
void vxc_core_sent(struct vxc_core *core, size_t size, uint64_t now_ms);

/* Runs deadlines, retries and pings. After an error, drop the connection. VXC_ETIMEOUT: the server
 * is silent. Other codes are as for vxc_core_input(). */
[[nodiscard]] int vxc_core_tick(struct vxc_core *core, uint64_t now_ms, struct vxc_error *err);
/* When vxc_core_tick() is due next; UINT64_MAX = never. */
uint64_t vxc_core_due_ms(const struct vxc_core *core);

/* ---- authentication ---- */

/* How long followers must refuse a credential before a client that needs no primary fails.
 * Meanwhile it tries the primary, and a follower can apply a token that was just issued. */
constexpr unsigned VXC_CLIENT_FOLLOWER_LAG_MS = 300;

/* Sets the token for the next hello; copied. VXC_ENOMEM. */
[[nodiscard]] int vxc_core_set_token(struct vxc_core *core, struct vxc_slice token);
struct vxc_slice vxc_core_token(const struct vxc_core *core);
/* Forgets earlier refusals, and drops an open connection once no needed response is outstanding. */
void vxc_core_on_credentials_changed(struct vxc_core *core, uint64_t now_ms);
/* Whether the server has confirmed the credential. */
bool vxc_core_is_authenticated(const struct vxc_core *core);
/* Whether any response has been VXC_EDENIED since the last call. */
bool vxc_core_take_access_denied_flag(struct vxc_core *core);
/* The kind of the last request that was denied; 0 = none. */
uint16_t vxc_core_denied_kind(const struct vxc_core *core);
/* While disconnected, fails all requests, and the wait for a session, with VXC_EDENIED. A write
 * that may have been applied gets VXC_EUNKNOWN. An open session is kept until the client has been
 * denied for its whole timeout. */
void vxc_core_fail_all_as_denied(struct vxc_core *core, const char *reason, uint64_t now_ms);
/* Whether vxc_core_fail_all_as_denied() would fail a request or a wait for a session. */
bool vxc_core_has_application_requests(const struct vxc_core *core);

/* ---- requests ---- */

[[nodiscard]] int vxc_core_submit(struct vxc_core *core, const struct vxc_request *request,
                                  uint64_t now_ms, uint64_t deadline_ms, void *data,
                                  vxc_reply_cb on_reply, struct vxc_error *err);
size_t vxc_core_pending(const struct vxc_core *core); /* requests whose callback has not run */
/* Moves all request deadlines to now, and fails the wait for a session. */
void vxc_core_expire_all(struct vxc_core *core, uint64_t now_ms);

/* ---- deferred callbacks ---- */

/* While `hold` is set, callbacks are deferred, except those of blocking calls and of session setup.
 * If the notices exceed VXC_CLIENT_HELD_BYTES_MAX, one VXC_NOTICE_RESYNC replaces the watch
 * events. */
void vxc_core_defer_callbacks(struct vxc_core *core, bool hold);
bool vxc_core_has_deferred_callbacks(const struct vxc_core *core);
void vxc_core_run_deferred_callbacks(struct vxc_core *core);

/* ---- the session ---- */

/* Opens a session (if `session` is 0) or resumes one. on_done runs once, with the result or a
 * connection error. A caller that times out must call vxc_core_forget_session(). */
[[nodiscard]] int
vxc_core_establish_session(struct vxc_core *core, uint64_t session, struct vxc_slice secret,
                           uint64_t first_sequence, uint32_t timeout_ms, struct vxc_slice name,
                           void *data, void (*on_done)(void *data, int code, const char *text));
/* Requests that the server close the session. on_reply gets the response. */
[[nodiscard]] int vxc_core_close_session(struct vxc_core *core, uint64_t now_ms,
                                         uint64_t deadline_ms, void *data, vxc_reply_cb on_reply);
void vxc_core_forget_session(struct vxc_core *core);
/* Sets how long a session outlives a closed connection; 0 = its full lease. Applies to the current
 * session and later ones. */
void vxc_core_set_close_grace(struct vxc_core *core, uint32_t grace_ms);
/* Disables the grace period of the current session, so that another client can resume it within the
 * lease. */
void vxc_core_keep_full_lease(struct vxc_core *core);
/* Cancels all pending acquires, because their callers are gone. */
void vxc_core_cancel_acquires(struct vxc_core *core);
/* Whether cancels from vxc_core_cancel_acquires() still wait for the send window. */
bool vxc_core_is_canceling(const struct vxc_core *core);
/* Whether a change of the grace period awaits the server's confirmation. */
bool vxc_core_is_updating_grace(const struct vxc_core *core);
uint64_t vxc_core_session(const struct vxc_core *core, struct vxc_slice *secret);
bool vxc_core_has_locks(const struct vxc_core *core);
/* Whether the session holds this lock, and its lease cannot have expired. */
bool vxc_core_holds_lock(const struct vxc_core *core, struct vxc_slice name, uint64_t now_ms);
/* Whether the session was lost, and no new one has been requested. */
bool vxc_core_has_lost_session(const struct vxc_core *core);
const char *vxc_core_lost_reason(const struct vxc_core *core);
/* The session timeout, or 0 if no session needs to be opened or kept alive. That includes a
 * disconnected one after vxc_core_keep_full_lease(). */
uint32_t vxc_core_lease_ms(const struct vxc_core *core);
uint64_t vxc_core_next_sequence(const struct vxc_core *core); /* the next sequence number */

/* ---- inspection ---- */

enum vxc_core_state vxc_core_state(const struct vxc_core *core);
uint64_t vxc_core_callback_count(const struct vxc_core *core);
/* When input last arrived or, with a session, when the lease last started. 0 = never. */
uint64_t vxc_core_last_contact_ms(const struct vxc_core *core);
/* Whether the client is about to disconnect to find another node. */
bool vxc_core_is_leaving_node(const struct vxc_core *core);
/* Whether the last response to a hello was an error. */
bool vxc_core_was_hello_rejected(const struct vxc_core *core);
/* Whether the client is searching for the primary. */
bool vxc_core_is_searching_for_primary(const struct vxc_core *core);
const struct vxc_server *vxc_core_server(const struct vxc_core *core);
/* The primary's address according to the server; "" if unknown or if the server is the primary. */
const char *vxc_core_primary_address(const struct vxc_core *core);
/* Why the last connection or attempt failed; "" while a connection is ready, or before any
 * failure. */
const char *vxc_core_disconnect_reason(const struct vxc_core *core);
/* Sets VXC_ENOTPRIMARY and returns true if a node names a primary that cannot be reached. */
bool vxc_core_primary_is_unreachable(const struct vxc_core *core, struct vxc_error *err);
/* Whether a node was refused for not keeping writes in order, and no other was found since. */
bool vxc_core_found_unsupported_server(const struct vxc_core *core);
/* Like vxc_core_primary_is_unreachable(), but also true if the nodes that respond are not supported
 * or are in an older epoch. */
bool vxc_core_explain_no_usable_primary(const struct vxc_core *core, struct vxc_error *err);
/* Whether any request, or the session, needs the primary. */
bool vxc_core_needs_primary(const struct vxc_core *core);
/* The epoch of the node that vxc_core_server() describes. */
uint64_t vxc_core_epoch(const struct vxc_core *core);
/* Since when a ping has been unanswered and nothing else has arrived; UINT64_MAX if none is. */
uint64_t vxc_core_silent_since_ms(const struct vxc_core *core);
/* For a probe: whether a hello reply has arrived since the last call. */
bool vxc_core_take_probe_reply_flag(struct vxc_core *core);

unsigned vxc_core_permission_levels(const struct vxc_core *core); /* see auth/levels.h */

/* Aborts unless the core is consistent. Do not call it from a callback. `step` counts the calls, as
 * for vxc_invariant_scan_is_due(). */
void vxc_core_invariant(const struct vxc_core *core, uint64_t step);

#endif
