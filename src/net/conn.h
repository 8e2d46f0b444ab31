/* A connection, which splits its input into frames and writes its output once per turn.
 *
 * Reading: bytes arrive in the listener's shared buffer, and complete frames are passed to on_frame
 * in place. The connection keeps only undelivered input.
 *
 * Writing: everything appended to `out` during a turn is sent in one write at its end. While a
 * write is in flight, further output accumulates. A connection with more than
 * VXC_CONN_OUTBOUND_BYTES_MAX unsent is closed. When all connections together exceed
 * held_bytes_max, the one that was blocked longest is closed.
 *
 * An invalid frame closes the connection. on_close reports every close exactly once, and the owner
 * must not use the connection afterwards.
 *
 * A connection may have an in-process peer instead of a socket (vxc_listener_attach). Its input
 * then comes from vxc_conn_feed(), and its frames go to the peer.
 */
#ifndef VXC_NET_CONN_H
#define VXC_NET_CONN_H

#include "base/bytes.h"
#include "base/system/account.h"
#include "wire/frame.h"

#include <stdint.h>

/* frames by which on_prefetch runs ahead of on_frame */
constexpr unsigned VXC_CONN_PREFETCH_FRAMES = 16;

struct vxc_conn;
struct vxc_listener;
struct vxc_tls_stream;

struct vxc_conn_hooks {
    void *data;
    /* Reports a new connection. The result becomes its user pointer (vxc_conn_user_data); NULL
     * refuses it. */
    void *(*on_open)(void *data, struct vxc_conn *conn);
    /* Delivers a valid frame, whose payload is borrowed during the call. */
    void (*on_frame)(void *data, struct vxc_conn *conn, const struct vxc_frame *frame);
    /* May be NULL. Previews an unvalidated frame, up to VXC_CONN_PREFETCH_FRAMES before its
     * delivery, so that the owner can prefetch memory. The frame may never be delivered. */
    void (*on_prefetch)(void *data, struct vxc_conn *conn, const struct vxc_frame *frame);
    /* May be NULL. Bytes have arrived that do not complete their frame. */
    void (*on_partial_frame)(void *data, struct vxc_conn *conn);
    /* May be NULL. Backpressure has ended, or the output has drained after
     * vxc_conn_await_writable(). Called before further frames are delivered. */
    void (*on_writable)(void *data, struct vxc_conn *conn);
    /* The connection has closed. VXC_ECLOSED: the remote side closed it. */
    void (*on_close)(void *data, struct vxc_conn *conn, int code, const char *reason);
    uint32_t frame_size_max; /* largest accepted frame in bytes; 0 = VXC_FRAME_SIZE_MAX */
    /* A frame may take any time as long as its bytes arrive, and the owner times out writes. */
    bool allows_slow_link;
};

/* A guest is a connection that was accepted above connections_max. Until it gets a slot, it may be
 * closed to admit a newer guest. */
bool vxc_conn_is_guest(const struct vxc_conn *conn);
/* Moves a guest into a regular slot. Returns false if none is free. */
bool vxc_conn_promote_guest(struct vxc_conn *conn);
/* Exempts a connection, such as a member's, from the connection limits. The owner must limit their
 * number. */
void vxc_conn_exempt_from_limit(struct vxc_conn *conn);

/* The in-process replacement for a socket. None of these hooks is called from within
 * vxc_conn_feed(). */
struct vxc_conn_peer {
    void *data;
    /* Delivers one frame at the end of a turn. The peer must accept it. */
    void (*on_frame)(void *data, struct vxc_slice frame);
    /* The peer may call vxc_conn_feed(), but not from within this hook. */
    void (*on_can_feed)(void *data);
    /* The last hook, called from the loop after the owner's on_close. */
    void (*on_close)(void *data, int code, const char *reason);
    const char *acts_as; /* the user to act as; NULL = this process; borrowed until on_close */
    const void
        /* the remote client's certificate, or NULL; opaque; borrowed until on_close */
        *certificate;
    const char *address;       /* the remote client's address; NULL = "local"; copied */
    const char *source;        /* the component that opened the connection; static; may be NULL */
    bool is_exempt_from_limit; /* not counted against connections_max */
};

/* Transfers the connection to another owner, whose hooks get all further frames and the close.
 * on_open is not called. The hooks must outlive the connection. It is then read regardless of
 * vxc_listener_set_reading(). Call it from on_frame or from the loop. */
void vxc_conn_set_owner(struct vxc_conn *conn, const struct vxc_conn_hooks *hooks, void *user);

void *vxc_conn_user_data(const struct vxc_conn *conn);
uint32_t vxc_conn_id(const struct vxc_conn *conn); /* at least 1, unique per listener */
/* The remote address for display, such as "127.0.0.1:51234". */
const char *vxc_conn_address(const struct vxc_conn *conn);

/* The TLS stream (tls/stream.h), for the remote identity and channel binding. NULL for
 * plaintext. */
const struct vxc_tls_stream *vxc_conn_tls(const struct vxc_conn *conn);

/* Who owns the other end, if the listener checks accounts; costs system calls. An in-process peer
 * is trusted. */
enum vxc_account vxc_conn_account(const struct vxc_conn *conn);

/* Whether the connection has an in-process peer instead of a socket. */
bool vxc_conn_is_local(const struct vxc_conn *conn);
const char *vxc_conn_acting_user(const struct vxc_conn *conn); /* NULL without an in-process peer */
const void *vxc_conn_peer_certificate(const struct vxc_conn *conn);
const char *vxc_conn_source(const struct vxc_conn *conn);

/* The output buffer, or NULL if the connection is closing. Append only complete frames, then call
 * vxc_conn_mark_dirty(). */
struct vxc_buffer *vxc_conn_out(struct vxc_conn *conn);
void vxc_conn_mark_dirty(struct vxc_conn *conn);
/* From now on, large frames are sent in fragments. */
void vxc_conn_allow_fragments(struct vxc_conn *conn);
/* Like vxc_conn_out(), for one frame that overtakes queued output if fragments are allowed. It
 * replaces an earlier such frame that is still waiting. */
struct vxc_buffer *vxc_conn_urgent_frame_buffer(struct vxc_conn *conn);
/* Whether output waits for space in the socket. */
bool vxc_conn_is_writing(const struct vxc_conn *conn);
/* Bytes of frames read so far, including undelivered ones. */
uint64_t vxc_conn_received_bytes(const struct vxc_conn *conn);
uint64_t vxc_conn_outbound_bytes(const struct vxc_conn *conn);
/* Bytes that the kernel has accepted so far. If output is waiting and this does not grow, the
 * remote side is not reading. */
uint64_t vxc_conn_sent_bytes(const struct vxc_conn *conn);
/* Sent bytes that the remote machine has acknowledged; costs a system call. The kernel accepts more
 * only when a third of its buffer is free, so only this shows the progress of a slow link. */
uint64_t vxc_conn_acknowledged_bytes(const struct vxc_conn *conn);
/* Whether TCP is retransmitting after a timeout. Its backoff can outlast the network fault. */
bool vxc_conn_is_stalled(const struct vxc_conn *conn);
/* Selects BBR congestion control if the round trip is long. Call it after traffic in both
 * directions. */
void vxc_conn_use_bbr_if_distant(struct vxc_conn *conn);
/* Prevents BBR's periodic pause on a connection that is not limited by the link. Call it at least
 * once per second after vxc_conn_use_bbr_if_distant(). */
void vxc_conn_skip_bbr_probe_rtt(struct vxc_conn *conn);
/* Changes how long TCP waits for an acknowledgment before it closes the connection. */
void vxc_conn_set_ack_timeout(const struct vxc_conn *conn, uint32_t ms);
/* Whether undelivered input, such as a partial frame, is buffered. */
bool vxc_conn_is_receiving(const struct vxc_conn *conn);
/* Whether frame delivery is suspended because of too much unsent output. on_writable follows. */
bool vxc_conn_has_backpressure(const struct vxc_conn *conn);
/* How many bytes an owner that can defer output should append now. It shrinks while the other
 * connections use much of the memory budget. */
size_t vxc_conn_output_space(const struct vxc_conn *conn);
/* Requests on_writable once the kernel has accepted all output. */
void vxc_conn_await_writable(struct vxc_conn *conn);
/* Whether input is being read. Otherwise silence does not indicate a fault of the remote side. */
bool vxc_conn_is_reading(const struct vxc_conn *conn);

/* Pausing stops reading and frame delivery, keeps buffered input, and is allowed in on_frame. After
 * a resume, buffered frames are delivered from the loop, never inside the call. */
void vxc_conn_pause(struct vxc_conn *conn);
void vxc_conn_resume(struct vxc_conn *conn);
bool vxc_conn_is_paused(const struct vxc_conn *conn);
/* Pauses, and delivers the current frame again after the resume. Call it only from on_frame. */
void vxc_conn_pause_and_redeliver_frame(struct vxc_conn *conn);

/* Delivers the frames in input from an in-process peer, and buffers the rest. Requires
 * vxc_conn_is_reading(). */
void vxc_conn_feed(struct vxc_conn *conn, struct vxc_slice bytes);

/* Closes the connection immediately or, with `flush`, after its output is written. on_close
 * follows. */
void vxc_conn_disconnect(struct vxc_conn *conn, int code, const char *reason, bool flush);

#endif
