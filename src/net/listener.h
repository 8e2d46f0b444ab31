/* The listener: one listening socket and its connections.
 *
 * A connection beyond connections_max is a guest (conn.h), and there are at most guests_max of
 * them. A further guest replaces the oldest one, silent ones first. So a member can still reach a
 * full listener, and is then exempted from the limit. Without guests, such a connection is closed
 * immediately. Both cases count as refused.
 *
 * When descriptors run out, libuv closes new connections. Once a second, a sweep closes connections
 * that have waited too long for a first frame, the rest of a frame, or a write.
 */
#ifndef VXC_NET_LISTENER_H
#define VXC_NET_LISTENER_H

#include "base/error.h"
#include "net/conn.h"
#include "net/loop.h"

#include <stdint.h>

struct vxc_listener;
struct vxc_tls_context;

struct vxc_listener_options {
    const char *host; /* numeric address; NULL = no socket, only in-process peers */
    uint16_t port;    /* 0 = any free port */
    uint32_t connections_max;
    uint32_t guests_max;         /* in addition to connections_max */
    uint64_t held_bytes_max;     /* 0 = VXC_NODE_HELD_BYTES_MAX */
    bool checks_accounts;        /* otherwise vxc_conn_account() trusts everyone */
    struct vxc_conn_hooks hooks; /* for every connection */
};

/* Binds and listens. VXC_EADDRINUSE, VXC_EADDRESS, VXC_EIO. */
[[nodiscard]] int vxc_listener_open(struct vxc_loop *loop,
                                    const struct vxc_listener_options *options,
                                    struct vxc_listener **listener, struct vxc_error *err);

struct vxc_listener_tls {
    const struct vxc_tls_context *server; /* for incoming connections */
    const struct vxc_tls_context *client; /* for dialed connections */
    bool allows_plaintext;                /* also serve plaintext connections */
};

/* Enables TLS for new connections. Both contexts are borrowed until the next call or the listener's
 * close. VXC_ENOMEM, VXC_EIO: the handshake thread cannot be started. */
[[nodiscard]] int vxc_listener_enable_tls(struct vxc_listener *listener,
                                          const struct vxc_listener_tls *tls,
                                          struct vxc_error *err);

/* The number of open incoming plaintext connections of a TLS listener. *last is the address of the
 * latest one, or "". */
uint32_t vxc_listener_plaintext_count(const struct vxc_listener *listener, const char **last);

uint16_t vxc_listener_port(const struct vxc_listener *listener);
enum vxc_account_check vxc_listener_account_check(const struct vxc_listener *listener);
/* Open accepted connections, excluding guests and exempt ones. */
uint32_t vxc_listener_count(const struct vxc_listener *listener);
/* Connections refused for lack of a slot or of memory. */
uint64_t vxc_listener_refused_total(const struct vxc_listener *listener);
/* connections closed by a timeout */
uint64_t vxc_listener_timed_out_total(const struct vxc_listener *listener);
/* Memory for undelivered input and unsent output; limited by held_bytes_max. */
uint64_t vxc_listener_buffered_bytes(const struct vxc_listener *listener);

/* Opens a connection to an in-process peer. on_can_feed may be called before this returns.
 * VXC_ELIMIT: connections_max is reached. VXC_ECLOSED: the listener is stopped. VXC_ENOMEM. */
[[nodiscard]] int vxc_listener_attach(struct vxc_listener *listener,
                                      const struct vxc_conn_peer *peer, struct vxc_conn **conn);

/* Connects to an address or a name; names are resolved on another thread. The caller owns the
 * connection. on_open runs once it is established, and returns the user pointer. on_close runs
 * exactly once, even if the attempt fails. Until on_open, only vxc_conn_disconnect() may be called.
 * `hooks` and its data must outlive the connection.
 *
 * The connect succeeds or fails within VXC_CONN_CONNECT_MS plus a second. The connection also fails
 * whenever sent data stays unacknowledged for ack_timeout_ms (0 = TCP's default). It does not count
 * against connections_max. VXC_EINVAL: invalid address. VXC_ECLOSED: the listener is closed.
 * VXC_ENOMEM, VXC_EIO.
 */
[[nodiscard]] int vxc_listener_dial(struct vxc_listener *listener, const char *address,
                                    uint32_t ack_timeout_ms, const struct vxc_conn_hooks *hooks,
                                    struct vxc_conn **conn, struct vxc_error *err);

/* Closes timed-out connections and frees unused buffers. A timer calls it once a second. */
void vxc_listener_sweep(struct vxc_listener *listener);

/* Writes the output of each connection in one write. Call it at the end of every turn. */
void vxc_listener_flush(struct vxc_listener *listener);

/* Starts or stops reading from all clients. Output, and connections with another owner, are not
 * affected. */
void vxc_listener_set_reading(struct vxc_listener *listener, bool reads_clients);

/* Calls `each` for every live connection. */
void vxc_listener_each(struct vxc_listener *listener,
                       void (*each)(void *data, struct vxc_conn *conn), void *data);

/* Stops accepting. Existing connections stay open. */
void vxc_listener_stop(struct vxc_listener *listener);
/* Closes everything; frees the listener once its handles are gone (within vxc_loop_free at the
 * latest). */
void vxc_listener_close(struct vxc_listener *listener);

#endif
