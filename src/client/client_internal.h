/* What client.c, socket.c and driver.c share; nobody else includes this.
 *
 * client.c has the public functions, socket.c the socket, driver.c the question who drives,
 * keepalive.c the thread that does when nobody else does and a session is to be kept. All
 * of a client is guarded by its one lock, which is given away while a callback runs or the driver
 * sleeps. Exactly one thread at a time has the driver's role: it alone opens, closes and reads the
 * connection and lets time pass in the core, so callbacks come one after the other. Other threads
 * may, with the lock, submit to the core and write its output to the socket.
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

#define VXC_CLIENT_READ_SIZE (256u * 1024u)

/* A thread that waits for something; lives on its stack. */
struct waiter {
    TAILQ_ENTRY(waiter) link;
    pthread_cond_t changed; /* signalled when it is done, or may take the driver's role */
    bool done;
    bool for_ready; /* done as soon as a connection is ready … */
    bool denied;    /* … or there will be none with these credentials */
};

TAILQ_HEAD(waiter_list, waiter);

/* The thread that keeps a session alive (keepalive.c). */
struct vxc_keepalive {
    _Atomic pid_t pid; /* of the process that has it; 0 = it was not started */
    pthread_t thread;
    pthread_cond_t changed; /* it may be needed */
    pthread_cond_t gone;    /* it drives no longer */
    bool waits;             /* to be told when nobody drives any more */
    bool drives;
    bool recalled; /* somebody else wants to */
    bool ends;
};

/* Parallel connections that look for the primary (connection/probe.c). */
struct vxc_probes {
    bool active;
    bool following; /* the current connection attempt goes to a node that a scout reported */
    uint64_t turn_ms;
    size_t count;
    struct vxc_client *list[VXC_ROUTER_PLACES_MAX]; /* owned; used only by this client's driver */
    uint64_t reported_ms[VXC_ROUTER_PLACES_MAX];    /* of each one's last hello reply; 0 = none */
};

/* Abandoned connections that stay open (parking.c). */
struct vxc_parking {
    size_t count;
    int fds[VXC_CLIENT_PARKED_MAX]; /* owned; oldest first */
    uint64_t checked_ms;            /* when all were last seen open */
};

/* A connection that waits for the next attempt at its address (connection/search_pool.c). */
struct vxc_kept_connection {
    struct vxc_endpoint endpoint;
    union vxc_address address;
    int fd;                        /* owned */
    struct vxc_tls_stream *stream; /* owned; NULL = plaintext */
    bool in_handshake;
    uint64_t opened_ms;
    uint64_t sent_bytes;
    uint64_t credentials_stamp;
};

struct vxc_kept {
    size_t count;
    struct vxc_kept_connection list[VXC_CLIENT_KEPT_MAX];
};

/* The test of the network path to a silent primary (path_check.c). */
struct vxc_path_check {
    enum { VXC_PATH_IDLE, VXC_PATH_RESOLVING, VXC_PATH_CONNECTING } state;
    struct vxc_endpoint witness;
    struct vxc_lookup lookup;   /* RESOLVING: of the witness */
    int primary_fd, witness_fd; /* CONNECTING: owned; -1 = it failed at once */
    uint64_t silent_ms;         /* the start of the silence that was tested last */
    uint64_t due_ms;            /* of the next step, or the earliest start of the next test */
    uint64_t tested_id;         /* the node that was tested last; a pause applies only to it */
};

struct vxc_client {
    struct vxc_core *core;
    const struct vxc_clock *clock;
    struct vxc_router router;
    uint64_t timeout_ms;
    void *data;
    void (*on_notice)(void *data, const struct vxc_notice *notice);

    pthread_mutex_t lock;

    _Atomic pid_t pid; /* of the process that created it or last connected it */

    /* the driver's role */
    bool driving; /* `driver` has it */
    pthread_t driver;
    bool in_callback; /* the driver is in one, and the lock is free */
    bool asleep;      /* the driver polls, and the lock is free … */
    uint64_t asleep_until_ms;
    bool woken;           /* … and was told to look */
    int wake_fd;          /* an eventfd that it polls too */
    pthread_cond_t quiet; /* a callback has returned */
    pthread_cond_t role_free;
    struct waiter_list waiters;
    bool started; /* the library's thread is there, and has the role or will get it */
    bool stopping;
    pthread_t thread;
    bool self_driven;   /* in a loop of the program's, for good */
    uint64_t driven_ms; /* when somebody last ceased to drive */
    struct vxc_keepalive keeper;

    /* the connection */
    int fd; /* -1 = none */
    bool connecting;
    uint64_t connect_due_ms;        /* connecting: give up then; no connection: go on then */
    bool names_are_silent;          /* the last look-up had no answer in time */
    bool looking_up;                /* the name of the place, by … */
    struct vxc_lookup lookup;       /* … this */
    struct vxc_addresses addresses; /* of the place … */
    size_t addresses_left;          /* … and how many of them are still to be tried, … */
    size_t address_at;              /* … beginning with this one */
    union vxc_address address;      /* of the connection, … */
    uint64_t opened_ms;             /* … and when it was opened */
    uint64_t kept_bytes;            /* sent on it before it was kept */
    uint64_t looked_ms;             /* when the connection was last seen open */
    bool reached;
    bool found_other_cluster; /* at an endpoint of a pinned client */
    /* A server takes no clear text, one side not the other's TLS, or the token cannot be sent. This
     * is told although other servers are silent or gone, until one answers. Code 0: nothing. */
    struct vxc_error refusal;
    enum vxc_failure_cause refusal_cause;
    enum vxc_failure_cause disconnect_cause; /* of the last connection or attempt */
    bool heeds_refusals; /* until a server has served it: when all refuse, nobody waits on */
    char endpoint_text[VXC_ENDPOINT_TEXT_SIZE];
    uint8_t *read_buffer;
    struct vxc_probes scouts;
    struct vxc_parking parking;
    struct vxc_kept kept;
    struct vxc_path_check path_check;

    struct {
        char *dir;  /* NULL = clear text */
        char *name; /* that the certificate of a node has to have */
        struct vxc_tls_context *context;
        struct vxc_tls_stream *stream; /* of the connection */
        bool shaking;                  /* it is connecting, and the socket is there already */
        unsigned slow;                 /* handshakes abandoned since a connection was ready */
        uint8_t *read_buffer;          /* VXC_CLIENT_READ_SIZE bytes as they arrive */
        struct vxc_buffer out;         /* bytes as they leave … */
        size_t sent;                   /* … and how many have left */
    } tls;

    char host[VXC_SELF_HOST_SIZE];
    char *token_path;           /* absolute; NULL = no token */
    bool token_is_piped;        /* the core has it, and it cannot be read a second time */
    bool is_scout;              /* the core has the token of another client */
    uint64_t credentials_stamp; /* of the files, before the last connection attempt */

    /* failed authentication (denial.c) */
    struct {
        struct vxc_error reason;
        unsigned count;    /* in a row */
        uint64_t until_ms; /* no connection attempt before; 0 = not backing off */
        uint64_t check_ms; /* when the files are checked for changes next */
    } denial;

    struct vxc_error error; /* what last went wrong */
};

static inline uint64_t vxc_client_now_ms(const struct vxc_client *client)
{
    return vxc_clock_ms(client->clock);
}

/* ---- identity.c; the lock is held ---- */

uint64_t vxc_identity_process_id(const struct vxc_clock *clock);
int vxc_identity_set(struct vxc_client *client, const char *file); /* VXC_ENOMEM */
int vxc_identity_set_environment(struct vxc_client *client);
/* Before a connection attempt: gives the core the token. VXC_EINVAL, VXC_ENOMEM. */
int vxc_identity_load(struct vxc_client *client, struct vxc_error *err);
/* Before the hello. VXC_EDENIED: the token may not be sent on this connection. */
int vxc_identity_check_transport(struct vxc_client *client);
/* Has the token file or a TLS file changed since vxc_identity_load()? */
bool vxc_identity_has_changed(const struct vxc_client *client);

/* ---- denial.c; the lock is held ---- */

/* Authentication has failed, and there is no connection: fails the calls and backs off, unless the
 * credential files have changed since they were loaded. */
void vxc_denial_begin(struct vxc_client *client, const char *reason);
/* Part of each turn without a connection. True while backing off; calls are failed then. */
bool vxc_denial_holds(struct vxc_client *client);
/* When that has something to do. Only while client->denial.until_ms is set. */
uint64_t vxc_denial_due_ms(const struct vxc_client *client);
/* After input on a connection that is ready: replaces it if it was denied and the files differ. */
void vxc_denial_on_input(struct vxc_client *client);

/* ---- client.c ---- */

/* Opens a session with the usual timeout, unless there is one, and waits for it. VXC_ESESSION:
 * there was one, and it was lost. */
int vxc_client_need_session(struct vxc_client *client);
/* Creates a scout for this endpoint with the cluster id and credentials of `client`, whose lock is
 * held. */
int vxc_client_create_probe(const struct vxc_client *client, const struct vxc_endpoint *endpoint,
                            struct vxc_client **scout);

/* ---- connection/probe.c; the lock is held ---- */

/* Starts, drives and stops the scouts. Returns the endpoint of a usable node that one has found, or
 * NULL. */
const struct vxc_endpoint *vxc_probes_turn(struct vxc_client *client);
uint64_t vxc_probes_due_ms(const struct vxc_client *client); /* UINT64_MAX = never */
/* Call it before the socket is closed. */
void vxc_probes_on_disconnect(struct vxc_client *client, int why);
void vxc_probes_stop(struct vxc_client *client);
void vxc_probes_abandon(struct vxc_client *client); /* in the child of a fork, without the lock */

/* ---- parking.c; the lock is held ---- */

/* Call it before the connection is dropped with this code. It either takes over client->fd and sets
 * it to -1, or reports the close to the core if that can start the grace period. */
void vxc_parking_on_disconnect(struct vxc_client *client, int why);
/* Closes the parked connections that have ended or are no longer needed. Any thread may call it. */
void vxc_parking_turn(struct vxc_client *client);
uint64_t vxc_parking_due_ms(const struct vxc_client *client); /* UINT64_MAX = never */
/* Reports connections to the core that were closed while the driver did not run. Any thread may
 * call it. */
void vxc_parking_check(struct vxc_client *client);
void vxc_parking_close(struct vxc_client *client); /* all, without reporting it */

/* ---- connection/search_pool.c; the lock is held ---- */

/* Call it before the connection is dropped with this code. True: it has taken over client->fd and
 * the TLS stream. */
bool vxc_kept_add(struct vxc_client *client, int why);
/* Makes a kept connection to client->address the current one. False: there is none. */
bool vxc_kept_take(struct vxc_client *client);
void vxc_kept_close(struct vxc_client *client); /* all */

/* ---- path_check.c; the lock is held ---- */

/* Starts and ends the test. True: the primary is unreachable; drop the connection. */
bool vxc_path_check_turn(struct vxc_client *client);
uint64_t vxc_path_check_due_ms(const struct vxc_client *client); /* UINT64_MAX = never */
void vxc_path_check_stop(struct vxc_client *client);

/* ---- socket.c; the lock is held ---- */

/* One turn of the driver: connects when it is time, reads, lets time pass in the core, writes.
 * Callbacks run. */
void vxc_socket_turn(struct vxc_client *client);
/* Writes the core's output to the socket. Any thread may call. False: not all could be written, and
 * the driver has to go on. */
bool vxc_socket_write(struct vxc_client *client);
/* The core's hook for the addresses of the members. */
void vxc_socket_on_members(void *client, const struct vxc_slice *addresses, size_t count);
/* The descriptor to poll and the events to poll for: the socket, or the end of a name look-up. -1:
 * none. */
int vxc_socket_fd(const struct vxc_client *client);
short vxc_socket_events(const struct vxc_client *client);
/* Closes the socket without telling the core. Only for a thread that has the client for itself. */
void vxc_socket_close(struct vxc_client *client);
/* Why no server has been reached yet, when nothing has gone wrong: "" or a text. */
const char *vxc_socket_waits_for(const struct vxc_client *client);
/* When the driver has something to do although nothing arrives; UINT64_MAX = never. */
uint64_t vxc_socket_due_ms(const struct vxc_client *client);

/* ---- connection/tls.c; the lock is held ---- */

/* Reads the folder and takes it for the connections to come; NULL or "" = clear text. VXC_EINVAL,
 * VXC_ENOMEM: client->error says why, and nothing has changed. */
int vxc_client_tls_set(struct vxc_client *client, const char *dir, const char *name);
int vxc_client_tls_set_environment(struct vxc_client *client);
void vxc_client_tls_free(struct vxc_client *client);

/* Begins TLS on the socket. VXC_ENOMEM. */
int vxc_client_tls_begin(struct vxc_client *client);
/* Goes on with the handshake. 0: it is done, and *rest is behind it; VXC_EBUSY: more has to come.
 * Else client->error says why there will be none. */
int vxc_client_tls_handshake(struct vxc_client *client, struct vxc_slice *rest);
void vxc_client_tls_close(struct vxc_client *client);

/* The next bytes for the core, in its read_buffer; none: all of *in was taken. VXC_ECLOSED,
 * VXC_EPROTO, VXC_ENOMEM. */
int vxc_client_tls_open(struct vxc_client *client, struct vxc_slice *in, struct vxc_slice *opened,
                        struct vxc_error *err);
/* Seals and sends what the core has. 0, VXC_EBUSY: the rest has to wait; VXC_ECLOSED with errno
 * set. */
int vxc_client_tls_write(struct vxc_client *client);
/* Are there sealed bytes that the socket has not taken? */
bool vxc_client_tls_has_output(const struct vxc_client *client);

/* ---- driver.c; the lock is held ---- */

int vxc_driver_init(struct vxc_client *client); /* VXC_EIO, VXC_ENOMEM */
void vxc_driver_deinit(struct vxc_client *client);
/* The core's hooks around callbacks: give the lock away and take it again. */
void vxc_driver_leave(void *client);
void vxc_driver_enter(void *client);

/* True on the thread on which a callback of this client runs right now. */
bool vxc_driver_within_callback(const struct vxc_client *client);
/* Waits until no callback runs. Needed by whoever changes more than the list of requests. */
void vxc_driver_quiet(struct vxc_client *client);
/* Wakes the driver if it sleeps, because it has something new to do. */
void vxc_driver_wake(struct vxc_client *client);
/* Sends output that a waiting thread has added, by this thread itself where that is possible. */
void vxc_driver_send(struct vxc_client *client);

/* Takes the driver's role, which nobody has, and gives it back to a waiting thread. */
void vxc_driver_take_role(struct vxc_client *client);
void vxc_driver_give_role(struct vxc_client *client);
/* Sleeps as the driver until something arrives, something is due, or another thread wakes it. */
void vxc_driver_sleep(struct vxc_client *client, uint64_t deadline_ms);

void vxc_waiter_init(struct waiter *waiter);
void vxc_waiter_deinit(struct waiter *waiter);
/* Waits until the waiter is done or the deadline (UINT64_MAX = none) has come, driving if nobody
 * else does. */
void vxc_driver_wait(struct vxc_client *client, struct waiter *waiter, uint64_t deadline_ms);
void vxc_driver_done(struct waiter *waiter);

/* ---- keepalive.c; the lock is held, but for init and deinit ---- */

void vxc_keepalive_init(struct vxc_client *client);
void vxc_keepalive_deinit(struct vxc_client *client);
/* Makes sure that somebody keeps the session that is about to be opened. Does nothing for a client
 * that the program drives in a loop. VXC_ENOMEM. */
int vxc_keepalive_begin(struct vxc_client *client);
/* Tells the keeper that a thread has stopped driving. */
void vxc_keepalive_look(struct vxc_client *client);
/* Makes the keeper give the driver's role to this thread, or to one that it has started. The lock
 * is given away meanwhile. */
void vxc_keepalive_recall(struct vxc_client *client);
/* Ends the keeper, because the program drives in a loop of its own. */
void vxc_keepalive_dismiss(struct vxc_client *client);
void vxc_keepalive_end(struct vxc_client *client);

#endif
