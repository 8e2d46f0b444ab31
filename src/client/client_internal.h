/* The private state and functions of the C client, shared by the files that drive its core.
 *
 * One lock guards the whole client. It is released while a callback runs or the driver sleeps. At
 * most one thread at a time is the driver: only it opens, closes and reads the connection and runs
 * the core's timers, so callbacks never overlap. Other threads may, with the lock, submit requests
 * and write the core's output to the socket.
 */
#ifndef VXC_CLIENT_CLIENT_INTERNAL_H
#define VXC_CLIENT_CLIENT_INTERNAL_H

#include "base/error.h"
#include "base/system/clock.h"
#include "base/system/lookup.h"
#include "client/auth/token_file.h"
#include "client/connection/router.h"
#include "client/core/core.h"
#include "client/failure.h"
#include "client/self.h"
#include "tls/context.h"

#include <pthread.h>
#include <sys/queue.h>

constexpr unsigned VXC_CLIENT_READ_SIZE = 256u * 1024u;

/* A thread in a blocking call. Stored on that thread's stack. */
struct waiting_thread {
    TAILQ_ENTRY(waiting_thread) link;
    pthread_cond_t changed; /* signaled when done, or when the driver role is free */
    bool done;
    bool for_ready; /* done as soon as a connection is ready */
    bool denied;    /* with `for_ready`: authentication has failed */
};

TAILQ_HEAD(waiter_list, waiting_thread);

/* The thread that keeps a session alive (keepalive.c). */
struct vxc_keepalive {
    _Atomic pid_t pid; /* the process that runs the thread; 0 = not started */
    pthread_t thread;
    pthread_cond_t changed;       /* wakes the thread */
    pthread_cond_t role_released; /* signaled when the thread stops driving */
    bool awaits_role;             /* the thread sleeps until the driver role is released */
    bool is_driving;
    bool is_preempted; /* another thread wants the driver role */
    bool stopping;
};

/* Parallel connections that search for the primary (connection/probe.c). */
struct vxc_primary_probes {
    bool active;
    bool following; /* the current connection attempt goes to a node that a probe found */
    uint64_t next_turn_ms;
    size_t count;
    struct vxc_client
        *list[VXC_ROUTER_ENDPOINTS_MAX]; /* owned; used only by this client's driver */
    /* time of each probe's last hello reply; 0 = none */
    uint64_t reported_ms[VXC_ROUTER_ENDPOINTS_MAX];
};

/* Abandoned connections that stay open, so that the server starts no grace period
 * (connection/parked_connections.c). */
struct vxc_parked_connections {
    size_t count;
    int fds[VXC_CLIENT_PARKED_MAX]; /* owned; oldest first */
    uint64_t checked_ms;            /* when all were last seen open */
};

/* An idle connection, kept for the next attempt at its address (connection/search_pool.c). */
struct vxc_pooled_connection {
    struct vxc_endpoint endpoint;
    union vxc_address address;
    int fd;                        /* owned */
    struct vxc_tls_stream *stream; /* owned; NULL = plaintext */
    bool in_handshake;
    uint64_t opened_ms;
    uint64_t sent_bytes;
    uint64_t credentials_stamp;
};

struct vxc_search_pool {
    size_t count;
    struct vxc_pooled_connection list[VXC_CLIENT_POOLED_MAX];
};

/* The test of the network path to a silent primary (path_check.c). */
struct vxc_path_check {
    enum { VXC_PATH_IDLE, VXC_PATH_RESOLVING, VXC_PATH_CONNECTING } state;
    struct vxc_endpoint control_member;
    /* while RESOLVING: host name of the member that the primary is compared with */
    struct vxc_lookup lookup;
    int primary_fd, control_fd; /* while CONNECTING; owned; -1 = connect failed */
    uint64_t silent_since_ms;   /* start of the silence that was tested last */
    uint64_t due_ms;            /* time of the next step, or earliest start of the next test */
    uint64_t tested_id; /* id of the node tested last; the delay between tests applies only to it */
};

struct vxc_client {
    struct vxc_core *core;
    const struct vxc_clock *clock;
    struct vxc_router router;
    uint64_t timeout_ms;
    void *data;
    void (*on_notice)(void *data, const struct vxc_notice *notice);

    pthread_mutex_t lock;

    _Atomic pid_t pid; /* the process that created or last connected the client */

    /* the driver role */
    bool driving; /* `driver` is valid */
    pthread_t driver;
    bool in_callback; /* the driver runs a callback, without the lock */
    bool asleep;      /* the driver is in poll(), without the lock */
    uint64_t asleep_until_ms;
    bool woken;                       /* wake_fd was written during this sleep */
    int wake_fd;                      /* an eventfd that interrupts the driver's poll() */
    pthread_cond_t callback_returned; /* signaled when a callback returns */
    pthread_cond_t role_free;
    struct waiter_list waiters;
    bool started; /* the library's thread runs, and is or will be the driver */
    bool stopping;
    pthread_t thread;
    bool has_external_loop;  /* the application's event loop drives; never reset */
    uint64_t last_driven_ms; /* when a thread last stopped driving */
    struct vxc_keepalive keepalive;

    /* the connection */
    int fd; /* -1 = none */
    bool connecting;
    uint64_t connect_due_ms; /* deadline of the current attempt, or start of the next */
    bool lookup_timed_out;   /* the last DNS lookup timed out */
    bool looking_up;         /* `lookup` is in progress */
    struct vxc_lookup lookup;
    struct vxc_addresses addresses; /* resolved addresses of the current endpoint */
    size_t addresses_left;          /* addresses not tried yet */
    size_t next_address;            /* index of the next address to try */
    union vxc_address address;      /* remote address of the connection */
    uint64_t opened_ms;             /* when the connection was opened */
    uint64_t pooled_sent_bytes;     /* bytes sent on the connection before it was pooled */
    uint64_t seen_open_ms;          /* when the connection was last seen open */
    bool reached;
    bool found_other_cluster; /* a pinned client reached a node of another cluster */
    /* The last configuration error, such as a TLS mismatch or a token that must not be sent. It is
     * reported instead of other connection errors until a connection is ready. Code 0: none. */
    struct vxc_error refusal;
    enum vxc_failure_cause refusal_cause;
    enum vxc_failure_cause disconnect_cause; /* of the last connection or attempt */
    /* until the first connection is ready: fail calls once all servers have rejected the
     * configuration */
    bool fails_on_refusals;
    char endpoint_text[VXC_ENDPOINT_TEXT_SIZE];
    uint8_t *read_buffer;
    struct vxc_primary_probes probes;
    struct vxc_parked_connections parking;
    struct vxc_search_pool search_pool;
    struct vxc_path_check path_check;

    struct {
        char *dir;  /* NULL = plaintext */
        char *name; /* required name in a node's certificate */
        struct vxc_tls_context *context;
        struct vxc_tls_stream *stream;
        bool in_handshake;           /* TCP is connected, and the TLS handshake is in progress */
        unsigned handshake_timeouts; /* handshakes abandoned since a connection was ready */
        uint8_t *read_buffer;        /* VXC_CLIENT_READ_SIZE bytes for encrypted input */
        struct vxc_buffer out;       /* encrypted output */
        size_t sent;                 /* bytes of `out` already sent */
    } tls;

    char host[VXC_SELF_HOST_SIZE];
    char *token_path;           /* absolute; NULL = no token */
    bool token_is_piped;        /* the token came from a pipe, and cannot be reread */
    bool is_probe;              /* a probe, which uses its parent client's token */
    uint64_t credentials_stamp; /* hash of the credential files' metadata at the last attempt */

    /* failed authentication (auth/backoff.c) */
    struct {
        struct vxc_error reason;
        unsigned count;    /* consecutive denials */
        uint64_t until_ms; /* end of the backoff; 0 = not backing off */
        uint64_t check_ms; /* when the files are checked for changes next */
    } denial;

    struct vxc_error error; /* the last error */
};

static inline uint64_t vxc_client_now_ms(const struct vxc_client *client)
{
    return vxc_clock_ms(client->clock);
}

/* ---- auth/identity.c; the lock is held ---- */

uint64_t vxc_identity_process_id(const struct vxc_clock *clock);
[[nodiscard]] int vxc_identity_set_token_file(struct vxc_client *client,
                                              const char *file); /* VXC_ENOMEM */
[[nodiscard]] int vxc_identity_set_from_environment(struct vxc_client *client);
/* Loads the token into the core before a connection attempt. VXC_EINVAL, VXC_ENOMEM. */
[[nodiscard]] int vxc_identity_load(struct vxc_client *client, struct vxc_error *err);
/* Call it before the hello. VXC_EDENIED: the token must not be sent on this connection. */
[[nodiscard]] int vxc_identity_check_transport(struct vxc_client *client);
/* Whether the token file or a TLS file has changed since vxc_identity_load(). */
bool vxc_identity_has_changed(const struct vxc_client *client);

/* ---- auth/backoff.c; the lock is held ---- */

/* Starts the backoff after failed authentication, while disconnected. Also fails the pending calls,
 * unless the credential files have changed since they were loaded. */
void vxc_auth_backoff_begin(struct vxc_client *client, const char *reason);
/* Call it in each turn while disconnected. During the backoff, fails calls and returns true. */
bool vxc_auth_backoff_turn(struct vxc_client *client);
/* When to call vxc_auth_backoff_turn() next. Valid only during the backoff. */
uint64_t vxc_auth_backoff_due_ms(const struct vxc_client *client);
/* Call it after input on a ready connection. Reconnects if a request was denied and the credential
 * files have changed. */
void vxc_auth_backoff_on_input(struct vxc_client *client);

/* ---- client.c ---- */

/* Opens a session with the default timeout if there is none, and waits for it. VXC_ESESSION: an
 * earlier session was lost. */
[[nodiscard]] int vxc_client_ensure_session(struct vxc_client *client);
/* Creates a probe for this endpoint with the cluster id and credentials of `client`, whose lock is
 * held. */
[[nodiscard]] int vxc_client_create_probe(const struct vxc_client *client,
                                          const struct vxc_endpoint *endpoint,
                                          struct vxc_client **probe);

/* ---- connection/probe.c; the lock is held ---- */

/* Starts, drives and stops the probes. Returns the endpoint of a usable node, or NULL. */
const struct vxc_endpoint *vxc_probes_turn(struct vxc_client *client);
uint64_t vxc_probes_due_ms(const struct vxc_client *client); /* UINT64_MAX = never */
/* Call it before the socket is closed. */
void vxc_probes_on_disconnect(struct vxc_client *client, int why);
void vxc_probes_stop(struct vxc_client *client);
void vxc_probes_abandon_after_fork(
    struct vxc_client *client); /* in the child of a fork, without the lock */

/* ---- connection/parked_connections.c; the lock is held ---- */

/* Call it before the connection is dropped with this code. Either takes over client->fd and sets it
 * to -1, or reports the close to the core if that can start the grace period. */
void vxc_client_park_or_report_close(struct vxc_client *client, int why);
/* Closes parked connections that the server has closed or that are obsolete. Any thread may call
 * it. */
void vxc_parked_connections_reap(struct vxc_client *client);
uint64_t
vxc_parked_connections_check_due_ms(const struct vxc_client *client); /* UINT64_MAX = never */
/* Reports connections to the core that were closed while the driver did not run. Any thread may
 * call it. */
void vxc_client_detect_closed_connections(struct vxc_client *client);
void vxc_parked_connections_close_all(struct vxc_client *client); /* does not notify the core */

/* ---- connection/search_pool.c; the lock is held ---- */

/* Call it before the connection is dropped with this code. Returns true if the pool took over
 * client->fd and the TLS stream. */
bool vxc_search_pool_add(struct vxc_client *client, int why);
/* Makes a pooled connection to client->address the current one. Returns false if there is none. */
bool vxc_search_pool_take(struct vxc_client *client);
void vxc_search_pool_close(struct vxc_client *client);

/* ---- connection/path_check.c; the lock is held ---- */

/* Advances the test. Returns true if the primary is unreachable, so the caller must disconnect. */
bool vxc_path_check_turn(struct vxc_client *client);
uint64_t vxc_path_check_due_ms(const struct vxc_client *client); /* UINT64_MAX = never */
void vxc_path_check_stop(struct vxc_client *client);

/* ---- connection/socket.c; the lock is held ---- */

/* Runs one turn of the driver: connects if due, reads, runs the core's timers and writes. May run
 * callbacks. */
void vxc_socket_turn(struct vxc_client *client);
/* Writes the core's output to the socket, from any thread. Returns false if output remains for the
 * driver. */
bool vxc_socket_write(struct vxc_client *client);
/* Implements the core's on_members hook. */
void vxc_socket_on_members(void *client, const struct vxc_slice *addresses, size_t count);
/* The descriptor (of the socket or a DNS lookup; -1 = none) and the events to poll for. */
int vxc_socket_fd(const struct vxc_client *client);
short vxc_socket_events(const struct vxc_client *client);
/* Closes the socket without notifying the core. Requires exclusive access to the client. */
void vxc_socket_close(struct vxc_client *client);
/* Describes the step of the connection attempt that is in progress, for an error message; "" if
 * none. */
const char *vxc_socket_describe_connect_step(const struct vxc_client *client);
/* When the next turn is due even without input; UINT64_MAX = never. */
uint64_t vxc_socket_due_ms(const struct vxc_client *client);

/* ---- connection/tls.c; the lock is held ---- */

/* Loads the TLS directory for future connections; NULL or "" = plaintext. On VXC_EINVAL or
 * VXC_ENOMEM, client->error has the reason. */
[[nodiscard]] int vxc_client_tls_set(struct vxc_client *client, const char *dir, const char *name);
[[nodiscard]] int vxc_client_tls_set_from_environment(struct vxc_client *client);
void vxc_client_tls_free(struct vxc_client *client);

/* Creates the TLS stream for the socket. VXC_ENOMEM. */
[[nodiscard]] int vxc_client_tls_begin(struct vxc_client *client);
/* Continues the handshake. 0: complete, and *rest is the input that followed it. VXC_EBUSY: more
 * input is needed. Other errors set client->error. */
[[nodiscard]] int vxc_client_tls_handshake(struct vxc_client *client, struct vxc_slice *rest);
void vxc_client_tls_close(struct vxc_client *client);

/* Decrypts from *in into client->read_buffer. An empty *plaintext means that *in is consumed.
 * VXC_ECLOSED, VXC_EPROTO, VXC_ENOMEM. */
[[nodiscard]] int vxc_client_tls_decrypt(struct vxc_client *client, struct vxc_slice *in,
                                         struct vxc_slice *plaintext, struct vxc_error *err);
/* Encrypts and sends the core's output. VXC_EBUSY: the socket is full. VXC_ECLOSED: see errno. */
[[nodiscard]] int vxc_client_tls_write(struct vxc_client *client);
/* Whether encrypted bytes wait to be sent. */
bool vxc_client_tls_has_output(const struct vxc_client *client);

/* ---- driver.c; the lock is held ---- */

[[nodiscard]] int vxc_driver_init(struct vxc_client *client); /* VXC_EIO, VXC_ENOMEM */
void vxc_driver_deinit(struct vxc_client *client);
/* The core's hooks around a callback, which release and reacquire the lock. */
void vxc_driver_before_callback(void *client);
void vxc_driver_after_callback(void *client);

/* Whether the calling thread is inside a callback of this client. */
bool vxc_driver_within_callback(const struct vxc_client *client);
/* Waits until no callback runs. Call it before changing any client state other than the request
 * list. */
void vxc_driver_await_callback_return(struct vxc_client *client);
/* Wakes the driver if it is sleeping. */
void vxc_driver_wake(struct vxc_client *client);
/* If the driver sleeps, writes the output from the calling thread, and wakes the driver only if
 * needed. */
void vxc_driver_send(struct vxc_client *client);

/* Takes the driver role, which must be free. Releasing it wakes a waiting thread. */
void vxc_driver_start_driving(struct vxc_client *client);
void vxc_driver_stop_driving(struct vxc_client *client);
/* Blocks the driver until input arrives, a timer is due, or another thread wakes it. */
void vxc_driver_sleep(struct vxc_client *client, uint64_t deadline_ms);

void vxc_waiting_thread_init(struct waiting_thread *waiter);
void vxc_waiting_thread_deinit(struct waiting_thread *waiter);
/* Waits until the waiter is done or the deadline (UINT64_MAX = none) passes. Drives the client if
 * no other thread does. */
void vxc_driver_wait(struct vxc_client *client, struct waiting_thread *waiter,
                     uint64_t deadline_ms);
void vxc_waiting_thread_complete(struct waiting_thread *waiter);

/* ---- keepalive.c; the lock is held, except for init and deinit ---- */

void vxc_keepalive_init(struct vxc_client *client);
void vxc_keepalive_deinit(struct vxc_client *client);
/* Starts the keepalive thread, unless it exists or the application's loop drives. VXC_ENOMEM. */
[[nodiscard]] int vxc_keepalive_start(struct vxc_client *client);
void vxc_keepalive_on_driver_released(struct vxc_client *client);
/* Makes the keepalive thread release the driver role. Releases the lock while it waits. */
void vxc_keepalive_preempt(struct vxc_client *client);
/* Keeps the keepalive thread from driving, because the application's event loop does. */
void vxc_keepalive_disable(struct vxc_client *client);
void vxc_keepalive_stop(struct vxc_client *client);

#endif
