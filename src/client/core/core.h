/* The client core: requests in, bytes out; bytes in, replies and notices out. No I/O, no clock.
 *
 * Whoever drives it (driver.c) makes the connection, carries bytes both ways, and says what time it
 * is:
 *
 *     DOWN ── on_connected ──→ HELLO ── hello_reply ──→ SESSION ── session_reply ──→ READY
 *       ↑                        │  (no session wanted: straight to READY)             │
 *       └────── on_disconnected ─┴──────────────────────────────────────────────────────┘
 *
 * Requests stand in one list in the order of their submission, which is the order of their
 * sequences. In READY they are written to the output in that order, as far as the window allows
 * (send.c). After a disconnect, those that can be retried wait, and are written again when
 * READY is reached once more. The floor sent with each sequenced request is at most one less than
 * the oldest sequence without an answer.
 *
 * A server that is not the primary is left, for the one that it names if it names one. That happens
 * at its hello_reply when there is something that only a primary can do, else at its first refusal.
 * Any node does status, the list of members, and reads that may be stale. Refused requests were not
 * carried out, so they are asked again elsewhere, sequenced or not. So are sequenced requests whose
 * outcome the server does not know.
 *
 * The hello reply must show an acceptable cluster id and epoch before anything else is sent. The
 * sequenced requests at the front of the list then follow a resume without waiting for its reply.
 *
 * A queued acquire does not count as in flight, and holds back the floor only before state format
 * 6. After a disconnect it is sent again and finds its place.
 */
#ifndef VXC_CLIENT_CORE_CORE_H
#define VXC_CLIENT_CORE_CORE_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/process.h"
#include "vxc/client.h"

#include <stdbool.h>
#include <stdint.h>

/* Requests under way in one client; beyond it submit says busy. A session's window is as wide. */
#define VXC_CLIENT_PENDING_MAX 4096u

struct vxc_core;
struct vxc_router;

struct vxc_core_options {
    struct vxc_slice namespace_name; /* copied */
    const char *client_name;         /* copied */
    uint64_t ping_interval_ms;
    uint32_t close_grace_ms;    /* see vxc_core_set_close_grace() */
    uint32_t random_seed;       /* spreads the retries of many clients */
    uint64_t process_id;        /* the same for all clients of a process; 0 = unknown */
    struct vxc_process process; /* its texts must outlive the core */
    void *data;
    void (*on_notice)(void *data, const struct vxc_notice *notice);
    vxc_reply_cb at_once; /* of requests whose thread waits: never held */
    /* Called before and after every callback, NULL = nothing: a driver with a lock gives it away in
     * between. Other threads may submit then, nothing else. */
    void (*leave)(void *data);
    void (*enter)(void *data);
    /* The addresses of all members, as the server knows them; asked for by each connection and then
     * now and then. Borrowed; must not call the core. NULL = not asked for. */
    void (*on_members)(void *data, const struct vxc_slice *addresses, size_t count);
    /* Decides which cluster may be used. Borrowed; NULL = any. */
    struct vxc_router *router;
    bool is_scout; /* only repeats its hello; see vxc_core_take_report() */
};

enum vxc_core_state { VXC_CORE_DOWN, VXC_CORE_HELLO, VXC_CORE_SESSION, VXC_CORE_READY };

int vxc_core_create(const struct vxc_core_options *options, struct vxc_core **core);
/* All requests end with VXC_ECANCELED. NULL is fine. */
void vxc_core_free(struct vxc_core *core);

/* ---- the connection ---- */

void vxc_core_on_connected(struct vxc_core *core, uint64_t now_ms);
/* True if closing the connection can start the grace period of the session. Before the driver drops
 * it, it then either parks it, which keeps it open but unused, or calls vxc_core_on_closed(). */
bool vxc_core_must_park(const struct vxc_core *core);
/* False if a connection that ended with this code cannot be parked. */
bool vxc_core_may_park(const struct vxc_core *core, int why);
/* False: the driver closes all parked connections, which no longer affects the session. */
bool vxc_core_keeps_parked(const struct vxc_core *core);
/* How often the driver checks whether a parked connection, or a lock holder's, was closed. */
uint64_t vxc_core_park_check_ms(const struct vxc_core *core);
/* A connection that had to be parked was closed, by either side, at closed_ms or later. */
void vxc_core_on_closed(struct vxc_core *core, uint64_t closed_ms);
/* The same for the current connection while its input is unread. That may contain the server's
 * promise that no grace period runs, so no doubt is reported yet. */
void vxc_core_on_hangup(struct vxc_core *core, uint64_t closed_ms);
/* True if the connection has carried only hellos, all answered by a node that is not the primary.
 * The driver may then keep it, and later pass it to vxc_core_on_connected() like a new one. */
bool vxc_core_may_keep(const struct vxc_core *core);
/* Renewals refer to positions in the stream, so the count must continue on a kept connection. Set
 * it directly after vxc_core_on_connected(). */
uint64_t vxc_core_sent_bytes(const struct vxc_core *core);
void vxc_core_set_sent_bytes(struct vxc_core *core, uint64_t sent_bytes);
/* False if dropping the connection now would leave the outcome of a write unknown. */
bool vxc_core_may_leave(const struct vxc_core *core);
/* The connection is gone: ends the requests that cannot be asked again (VXC_EUNKNOWN), and keeps
 * the others. */
void vxc_core_on_disconnected(struct vxc_core *core, const char *reason);

/* Says whether there are other servers to go to. If so, silence ends a connection much sooner. */
void vxc_core_set_others(struct vxc_core *core, bool others);

/* The staleness limit that the next hello sets; 0 = none. */
void vxc_core_set_max_staleness(struct vxc_core *core, uint32_t staleness_ms);

/* After how many ms without an answer to the hello the next connection is of no use; the rule for
 * all silence is the limit. */
void vxc_core_set_hello_ms(struct vxc_core *core, uint64_t hello_ms);

/* Takes bytes that arrived. Any result but 0 means that this connection is of no more use; err says
 * why. VXC_ENOTPRIMARY: go to vxc_core_primary_address(), or look for the primary elsewhere.
 * VXC_EBUSY, VXC_ENOQUORUM, VXC_EUNKNOWN: the server gives no session yet; connect again soon.
 * VXC_ECONFLICT: the node is in an older epoch.
 * VXC_EDENIED: authentication failed; disconnect, then call vxc_core_deny(). */
int vxc_core_input(struct vxc_core *core, struct vxc_slice bytes, uint64_t now_ms,
                   struct vxc_error *err);
/* The bytes to send, as parts in order; vxc_core_sent() says how many of them were sent. A part is
 * the caller's own memory where a request lent its value. Valid until the core is called again. */
size_t vxc_core_output(const struct vxc_core *core, struct vxc_slice *parts, size_t parts_max);
bool vxc_core_has_output(const struct vxc_core *core);
/* now_ms must have been read before the bytes were written, because the lease counts from it. */
void vxc_core_sent(struct vxc_core *core, size_t size, uint64_t now_ms);

/* Lets time pass: deadlines, retries, pings. Not 0: drop the connection. VXC_ETIMEOUT: the server
 * is silent; VXC_ENOTPRIMARY and VXC_ECONFLICT as above. */
int vxc_core_tick(struct vxc_core *core, uint64_t now_ms, struct vxc_error *err);
/* When tick is wanted next; UINT64_MAX when not. */
uint64_t vxc_core_due_ms(const struct vxc_core *core);

/* ---- authentication ---- */

/* How long followers must have refused a credential before that counts for a client that needs no
 * primary. Meanwhile it asks the primary, and a follower can apply a token that was just issued. */
#define VXC_CLIENT_FOLLOWER_LAG_MS 300u

/* What the next hello says of who this is; copied. VXC_ENOMEM. */
int vxc_core_set_token(struct vxc_core *core, struct vxc_slice token);
struct vxc_slice vxc_core_token(const struct vxc_core *core);
/* The token or certificate has changed. Earlier refusals no longer count, and an open connection is
 * dropped once it owes no answer. */
void vxc_core_renew(struct vxc_core *core, uint64_t now_ms);
/* Has the server confirmed the credential? Earlier releases never do. */
bool vxc_core_is_authenticated(const struct vxc_core *core);
/* Has the server answered anything with VXC_EDENIED since the last call? */
bool vxc_core_take_denied(struct vxc_core *core);
/* The kind of the last request that was denied; 0 = none. */
uint16_t vxc_core_denied_kind(const struct vxc_core *core);
/* Without a connection: fails all requests, and the wait for a session, with VXC_EDENIED. A write
 * that may have been applied gets VXC_EUNKNOWN. An open session is kept until the client has been
 * denied for its whole timeout. */
void vxc_core_deny(struct vxc_core *core, const char *reason, uint64_t now_ms);
/* Would vxc_core_deny() fail anything? */
bool vxc_core_has_callers(const struct vxc_core *core);

/* ---- work ---- */

int vxc_core_submit(struct vxc_core *core, const struct vxc_request *request, uint64_t now_ms,
                    uint64_t deadline_ms, void *data, vxc_reply_cb on_reply, struct vxc_error *err);
size_t vxc_core_pending(const struct vxc_core *core); /* those whose callback has not run */
/* Waiting is of no use: brings the deadlines of all requests forward to now, and ends the wait for
 * a session. */
void vxc_core_hurry(struct vxc_core *core, uint64_t now_ms);

/* ---- callbacks that wait ---- */

/* From now on callbacks are held instead of run, but for those of options.at_once and of sessions.
 * Notices take up to VXC_CLIENT_HELD_BYTES_MAX; then what was watched gives way to one
 * VXC_NOTICE_RESYNC. */
void vxc_core_hold(struct vxc_core *core, bool hold);
bool vxc_core_has_held(const struct vxc_core *core);
/* Runs the held callbacks, in order. */
void vxc_core_release(struct vxc_core *core);

/* ---- the session ---- */

/* Asks for a session to be opened (session 0) or resumed. on_done runs once: with the answer, or
 * with VXC_ECLOSED if no connection came. The caller's own deadline ends the wait by
 * vxc_core_forget_session(). */
int vxc_core_want_session(struct vxc_core *core, uint64_t session, struct vxc_slice secret,
                          uint64_t first_sequence, uint32_t timeout_ms, struct vxc_slice name,
                          void *data, void (*on_done)(void *data, int code, const char *text));
/* Asks the server to close it; the answer comes to on_reply like any other. */
int vxc_core_close_session(struct vxc_core *core, uint64_t now_ms, uint64_t deadline_ms, void *data,
                           vxc_reply_cb on_reply);
void vxc_core_forget_session(struct vxc_core *core);
/* How long a session outlives a connection that was closed; 0 = as long as it may be silent. The
 * server is told with the next session, and now if there is one. */
void vxc_core_set_close_grace(struct vxc_core *core, uint32_t grace_ms);
/* Leaves the session to others: it keeps its whole lease from now on, whatever becomes of the
 * connection. */
void vxc_core_keep_session(struct vxc_core *core);
/* Gives up the places in lock queues, because nobody waits for the answers any more. */
void vxc_core_give_up_acquires(struct vxc_core *core);
/* After that call: true while cancels wait for the send window. */
bool vxc_core_is_canceling(const struct vxc_core *core);
/* Does the server still have to confirm the last change of the grace? */
bool vxc_core_is_telling_grace(const struct vxc_core *core);
uint64_t vxc_core_session(const struct vxc_core *core, struct vxc_slice *secret);
bool vxc_core_has_locks(const struct vxc_core *core);
/* Does the session hold this lock, and surely live? */
bool vxc_core_holds(const struct vxc_core *core, struct vxc_slice name, uint64_t now_ms);
/* Has the session ended without being asked to, and was no other one asked for? */
bool vxc_core_has_lost_session(const struct vxc_core *core);
const char *vxc_core_lost_reason(const struct vxc_core *core); /* why, if it has */
/* How long it may be silent; 0 = there is none to be kept alive, nor is one to be opened: also when
 * it was left to others (vxc_core_keep_session) and its connection is gone. */
uint32_t vxc_core_lease_ms(const struct vxc_core *core);
uint64_t vxc_core_sequence(const struct vxc_core *core); /* of the next sequenced request */

/* ---- inspection ---- */

enum vxc_core_state vxc_core_state(const struct vxc_core *core);
uint64_t vxc_core_told(const struct vxc_core *core); /* callbacks run so far */
/* When the server last said anything; with a session: one that serves it. 0 = never. */
uint64_t vxc_core_heard_ms(const struct vxc_core *core);
/* Has this server said that it is not the primary, and is left? */
bool vxc_core_is_leaving(const struct vxc_core *core);
/* Whether the last response to a hello was an error. */
bool vxc_core_was_hello_rejected(const struct vxc_core *core);
/* Is a primary being looked for, none of the servers asked last having been it? */
bool vxc_core_is_searching(const struct vxc_core *core);
const struct vxc_server *vxc_core_server(const struct vxc_core *core);
/* Where the server says the primary is; "" when it is here or nobody knows. */
const char *vxc_core_primary_address(const struct vxc_core *core);
/* Why the last connection, or attempt at one, has ended; "" while one serves, or before. */
const char *vxc_core_trouble(const struct vxc_core *core);
/* Sets VXC_ENOTPRIMARY and returns true if a node names a primary that cannot be reached. */
bool vxc_core_primary_is_unreachable(const struct vxc_core *core, struct vxc_error *err);
/* The same, and also if only nodes in an older epoch respond. */
bool vxc_core_explain_wait(const struct vxc_core *core, struct vxc_error *err);
/* Does any request, or the session, need the primary? */
bool vxc_core_needs_primary(const struct vxc_core *core);
/* The epoch of the node that vxc_core_server() describes. */
uint64_t vxc_core_epoch(const struct vxc_core *core);
/* Since when a ping has been unanswered and nothing else has arrived; UINT64_MAX if none is. */
uint64_t vxc_core_silent_since_ms(const struct vxc_core *core);
/* For a scout: has a hello reply arrived since the last call? */
bool vxc_core_take_report(struct vxc_core *core);

unsigned vxc_core_levels(const struct vxc_core *core); /* see levels.h */

/* Aborts unless the core is consistent. Do not call it from a callback. `step` counts the calls, as
 * for vxc_scan_is_due(). */
void vxc_core_invariant(const struct vxc_core *core, uint64_t step);

#endif
