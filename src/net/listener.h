/* The listener: one accepting socket and the connections it has accepted.
 *
 * The number of connections is bounded. A connection beyond connections_max is a guest (conn.h),
 * and there are at most guests_max of them. A further guest replaces the oldest one, silent ones
 * first. So a full listener can still be reached by a connection that is set apart, such as a
 * member's. Without guests such a connection is closed at once. Both are counted.
 *
 * When descriptors run out, accepting pauses and is tried again each second, so that the reserved
 * descriptors stay for files. A sweep once a second closes connections that have waited too long
 * with an unfinished frame or without a first one.
 */
#ifndef VXC_NET_LISTENER_H
#define VXC_NET_LISTENER_H

#include "base/error.h"
#include "net/conn.h"
#include "net/loop.h"

#include <stdbool.h>
#include <stdint.h>

struct vxc_listener;
struct vxc_tls_context;

struct vxc_listener_options {
    const char *host; /* numeric address; NULL = accepts nothing, only peers are attached */
    uint16_t port;    /* 0 = any free one */
    uint32_t connections_max;
    uint32_t guests_max;         /* beyond them */
    uint64_t held_bytes_max;     /* 0 = VXC_NODE_HELD_BYTES_MAX */
    struct vxc_conn_hooks hooks; /* for every connection */
};

/* Binds and listens. VXC_EADDRINUSE, VXC_EADDRESS, VXC_EIO; the text names address and reason. */
int vxc_listener_open(struct vxc_loop *loop, const struct vxc_listener_options *options,
                      struct vxc_listener **listener, struct vxc_error *err);

struct vxc_listener_tls {
    const struct vxc_tls_context *server; /* for who connects */
    const struct vxc_tls_context *client; /* for connections that are dialed */
    bool takes_clear;                     /* frames without TLS are served too */
};

/* From now on new connections speak TLS. Those that are there go on as they are. Both contexts stay
 * until the next call or the listener's end. VXC_ENOMEM, VXC_EIO: there is no thread for
 * handshakes. */
int vxc_listener_secure(struct vxc_listener *listener, const struct vxc_listener_tls *tls,
                        struct vxc_error *err);

/* Connections that came in the clear to a listener that speaks TLS, and are there now. *last: the
 * address of the last one that came; "" = none did. */
uint32_t vxc_listener_clear_count(const struct vxc_listener *listener, const char **last);

uint16_t vxc_listener_port(const struct vxc_listener *listener);
/* Open connections that it has accepted, without guests and those set apart. */
uint32_t vxc_listener_count(const struct vxc_listener *listener);
/* Closed because all places were taken. */
uint64_t vxc_listener_refused_total(const struct vxc_listener *listener);
uint64_t vxc_listener_silent_total(const struct vxc_listener *listener); /* cut by the sweep */
/* Bytes of unfinished frames and unread replies; bounded by held_bytes_max. */
uint64_t vxc_listener_held_bytes(const struct vxc_listener *listener);

/* Opens a connection to a peer in this process at once. on_want says when the peer may feed, which
 * may be before this returns. VXC_ELIMIT: connections_max are there; VXC_ECLOSED: it accepts no
 * more; VXC_ENOMEM. */
int vxc_listener_attach(struct vxc_listener *listener, const struct vxc_conn_peer *peer,
                        struct vxc_conn **conn);

/* Connects to an address or a name; names are looked up on a thread of their own. The connection
 * belongs to the caller. on_open comes when it is there, and its result is the user pointer.
 * on_close comes exactly once in any case, with the reason, also when there never was a connection.
 * Until on_open only vxc_conn_cut() may be called. `hooks` and what it points to outlive the
 * connection.
 *
 * The connection is there within VXC_CONN_CONNECT_MS and a second, or fails. It also fails, at any
 * time, when the other machine has not answered for patience_ms to what was sent (0: as TCP
 * decides). It does not count against connections_max. VXC_EINVAL: not an address; VXC_ECLOSED: the
 * listener is closed; VXC_ENOMEM, VXC_EIO. */
int vxc_listener_dial(struct vxc_listener *listener, const char *address, uint32_t patience_ms,
                      const struct vxc_conn_hooks *hooks, struct vxc_conn **conn,
                      struct vxc_error *err);

/* Sweeps now, as it is done once a second. */
void vxc_listener_sweep(struct vxc_listener *listener);

/* Writes what the connections have gathered in this turn: one write each. End of every turn. */
void vxc_listener_flush(struct vxc_listener *listener);

/* Starts or stops reading from all clients; replies still leave.
 * Connections that were dialed or handed over are read as ever. */
void vxc_listener_admit(struct vxc_listener *listener, bool reads_clients);

/* Calls `each` for every live connection. */
void vxc_listener_each(struct vxc_listener *listener,
                       void (*each)(void *data, struct vxc_conn *conn), void *data);

/* No more accepting; existing connections go on. */
void vxc_listener_stop(struct vxc_listener *listener);
/* Closes everything; frees the listener once its handles are gone (within vxc_loop_free at the
 * latest). */
void vxc_listener_close(struct vxc_listener *listener);

#endif
