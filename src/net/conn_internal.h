/* The private state and functions of connections and their listener, shared within src/net. */
#ifndef VXC_NET_CONN_INTERNAL_H
#define VXC_NET_CONN_INTERNAL_H

#include "net/conn.h"
#include "net/handshake_worker.h"
#include "net/listener.h"

#include <sys/queue.h>
#include <uv.h>

/* A connection with more unsent output than this is not read until that falls to half this
 * limit. */
constexpr unsigned VXC_CONN_BACKPRESSURE_BYTES = VXC_CONN_OUTBOUND_BYTES_MAX / 16;

/* How a connection counts against the listener's limits. */
enum vxc_conn_limit_class {
    SLOT_REGULAR, /* counts against connections_max */
    SLOT_DIALED,  /* outgoing; not counted */
    SLOT_GUEST,   /* counts against guests_max */
    SLOT_EXEMPT   /* a member or monitoring; not counted */
};

enum vxc_conn_state {
    CONN_OPEN,
    CONN_DRAINING, /* closes once its output has been written */
    CONN_CLOSING   /* its handle is closing; no further reads or writes */
};

/* Whether unsent output blocks the delivery of incoming frames. */
enum vxc_conn_backpressure {
    BACKPRESSURE_NONE,
    BACKPRESSURE_ACTIVE,  /* too much unsent output; no frame is delivered */
    BACKPRESSURE_RELIEVED /* the output has drained, and on_writable is due */
};

/* The transport of a connection (secure.h). */
enum vxc_conn_transport {
    CHANNEL_PLAINTEXT,
    CHANNEL_TLS,      /* frames inside TLS */
    CHANNEL_UNKNOWN,  /* the first bytes will decide */
    CHANNEL_HANDSHAKE /* the TLS handshake is in progress */
};

/* Output that precedes `out` and is written in slices (conn_slices.c). */
struct vxc_conn_sliced_output {
    bool enabled;
    struct vxc_buffer head;   /* precedes the next slice: an urgent frame, a fragment's header */
    struct vxc_buffer frames; /* a write in flight may point into it */
    size_t taken;             /* bytes of `frames` already passed to the socket */
    size_t frame_left;        /* remaining bytes of the frame that is being fragmented */
};

struct vxc_conn {
    uv_tcp_t tcp;
    uv_write_t write;
    struct vxc_listener *listener;      /* borrowed */
    struct vxc_conn_peer peer;          /* replaces the socket if its on_frame is set */
    const struct vxc_conn_hooks *hooks; /* the listener's, or those of another owner */
    void *user;
    struct vxc_dial *dial; /* the outgoing attempt; NULL once connected */
    uint32_t id;
    char address[64];

    uint64_t waiting_since_ms; /* since when a first or partial frame is awaited; 0 = none */
    uint64_t writing_since_ms;
    uint64_t bbr_started_ms; /* 0 = BBR is not in use */
    enum vxc_conn_limit_class slot;
    enum vxc_conn_state state;
    enum vxc_conn_backpressure backpressure;
    enum vxc_conn_transport channel;
    bool paused; /* by the owner */
    bool awaits_writable;
    bool is_put_back;     /* on_frame has asked to get its frame again */
    bool has_first_frame; /* a complete frame has arrived */
    bool reading;
    bool writing; /* `write` is in flight */
    int close_code;
    char close_reason[160];

    struct vxc_buffer pending;       /* input not yet delivered */
    size_t pending_at;               /* offset of the first undelivered byte in `pending` */
    uint32_t need;                   /* size of the first frame in `pending`, if known */
    struct vxc_buffer out;           /* output collected in this turn */
    struct vxc_buffer sending;       /* being written */
    struct vxc_tls_stream *tls;      /* set after the handshake */
    struct vxc_handshake *handshake; /* set during the handshake */
    uint64_t held_bytes;             /* buffer capacity, as counted in the listener's total */
    uint64_t written_bytes;          /* total, including the write in flight */
    uint64_t handled_bytes;          /* total size of the delivered frames */
    uint64_t swept_in, swept_out; /* bytes transferred when the timeout check last saw progress */
    struct vxc_conn_sliced_output slices;

    struct vxc_conn *next, *previous; /* the listener's list of all connections */
    TAILQ_ENTRY(vxc_conn) guest_link; /* valid while it is a guest and not closing */
    struct vxc_conn *next_dirty;      /* list of connections with output to flush */
    struct vxc_conn *next_resumed;    /* list of connections with buffered frames to deliver */
    bool dirty, resumed;
    bool maybe_inherited; /* a child process may have its socket */
};

struct vxc_listener {
    uv_tcp_t tcp;
    uv_tcp_t refused; /* accepts and closes a connection when memory is exhausted */
    uv_timer_t sweep;
    uv_idle_t idle; /* active while resumed connections wait */
    struct vxc_loop *loop;
    struct vxc_conn_hooks hooks;
    uint32_t connections_max;
    uint32_t guests_max;
    enum vxc_account_check account_check;
    uint32_t count;     /* all connections */
    uint32_t uncounted; /* dialed, guest and exempt connections */
    uint32_t guest_count;
    TAILQ_HEAD(, vxc_conn) guests; /* oldest first; excludes closing ones */
    uint32_t next_id;
    uint64_t refused_total;
    uint64_t silent_total; /* connections closed by a timeout */
    uint64_t held_bytes;   /* unfinished frames and unread replies of all connections */
    uint64_t held_bytes_max;
    uint64_t swept_ms;
    bool reads_clients;
    int handles;             /* the listener's own libuv handles that are still open */
    bool refusing;           /* `refused` is closing */
    bool has_pending_accept; /* accept another connection once `refused` has closed */
    unsigned forks;          /* vxc_fork_count() at the last accept */
    bool stopped;
    bool closing;
    uint16_t port;
    struct vxc_conn *conns;
    struct vxc_conn *dirty;
    struct vxc_conn *resumed;
    uint8_t *scratch; /* VXC_CONN_READ_SIZE bytes, shared by all connections */

    /* emptied large buffers, reused for the next large replies */
    struct vxc_buffer spares[VXC_NODE_SPARE_BUFFERS_MAX];
    unsigned spare_count;
    size_t spare_bytes;
    bool spare_taken; /* a spare was reused since the last sweep; otherwise the sweep frees all */

    struct {
        const struct vxc_tls_context *server; /* borrowed; NULL = no TLS */
        const struct vxc_tls_context *client; /* for dialed connections */
        bool allows_plaintext;                /* accept plaintext in addition to TLS */
        struct vxc_handshake_worker *worker;
        uint8_t *encrypted_in;           /* VXC_CONN_READ_SIZE bytes, shared by all connections */
        struct vxc_buffer encrypted_out; /* shared by all connections */
        /* addresses whose TLS handshake failed, so that the next dial uses plaintext */
        char plaintext_addresses[VXC_TLS_PLAINTEXT_ADDRESSES_MAX][64];
        char last_plaintext_address[64]; /* address of the last plaintext client */
    } tls;
};

/* Accepts a connection. Returns 0 or a libuv error; after UV_ENOMEM, it is still waiting. */
[[nodiscard]] int vxc_conn_accept(struct vxc_listener *listener);
/* Adds a connection without socket or user pointer to the listener. Returns NULL without memory. */
struct vxc_conn *vxc_conn_add(struct vxc_listener *listener);
/* Sets the TCP options of a connected socket. */
void vxc_conn_set_tcp_options(struct vxc_conn *conn);
/* Closes the connection after a read or write has failed with this libuv status. */
void vxc_conn_fail(struct vxc_conn *conn, int status);
/* Shuts the socket down for all processes that share it; close() drops only one reference. */
void vxc_tcp_shut_down(uv_tcp_t *tcp);
void vxc_conn_free(struct vxc_conn *conn);
/* The handle's close callback: notifies the owner and frees the connection. */
void vxc_conn_on_closed(uv_handle_t *handle);
/* Opens a connection to an in-process peer. VXC_ENOMEM, VXC_ELIMIT, VXC_ECLOSED. */
[[nodiscard]] int vxc_conn_start_local(struct vxc_listener *listener,
                                       const struct vxc_conn_peer *peer, struct vxc_conn **conn);
/* ---- dial.c ---- */
/* Cancels the attempt. Returns true if the connection's handle is already closing. */
bool vxc_dial_stop(struct vxc_conn *conn);
/* Frees the attempt, if there is one. */
void vxc_dial_free(struct vxc_conn *conn);
/* Reports the established connection to its owner. */
void vxc_dial_report_established(struct vxc_conn *conn);

/* ---- conn.c ---- */
/* Updates the listener's total after the connection's buffers have changed. */
void vxc_conn_update_held_bytes(struct vxc_conn *conn);
/* Closes the connection immediately, with the reason that is already recorded. */
void vxc_conn_close(struct vxc_conn *conn);
/* Closes the connection immediately, even if it is draining. */
void vxc_conn_abort(struct vxc_conn *conn, int code, const char *reason);
void vxc_conn_check_timeouts(struct vxc_conn *conn, uint64_t now_ms);
/* Since when a partial frame or a write has been waiting; UINT64_MAX if neither is. */
uint64_t vxc_conn_stuck_since_ms(const struct vxc_conn *conn);

/* ---- conn_write.c ---- */
void vxc_conn_flush(struct vxc_conn *conn);

/* ---- conn_slices.c ---- */
/* The next bytes for the socket: *head, which the caller empties, and then *body, which is valid
 * until the next call. Both are empty if there are none. */
[[nodiscard]] int vxc_conn_next_output_slice(struct vxc_conn *conn, struct vxc_buffer **head,
                                             struct vxc_slice *body);

/* ---- conn_read.c ---- */
/* Gets space for the next plaintext input, in the shared buffer or in `pending`. Empty without
 * memory. */
void vxc_conn_reserve_input(struct vxc_conn *conn, uv_buf_t *space);
/* Delivers the frames in the bytes that were stored in that space. */
void vxc_conn_commit_input(struct vxc_conn *conn, const uint8_t *at, size_t size);
/* These deliver the frames in an external buffer, or in `pending`. */
void vxc_conn_deliver_bytes(struct vxc_conn *conn, struct vxc_slice bytes);
void vxc_conn_deliver_pending(struct vxc_conn *conn);
/* Starts or stops reading according to the connection's state. */
void vxc_conn_update_reading(struct vxc_conn *conn);
/* Schedules the delivery of buffered frames from the event loop. */
void vxc_conn_schedule_delivery(struct vxc_conn *conn);
void vxc_conn_deliver_to_resumed(struct vxc_listener *listener);

/* ---- guests.c ---- */
/* Makes a connection above connections_max a guest. If guests are disabled, closes it and returns
 * false. */
bool vxc_guests_add(struct vxc_conn *conn);
void vxc_guests_remove(struct vxc_conn *conn);

/* ---- spare_buffers.c ---- */
/* Empties a buffer. A large one moves to the listener's spares. */
void vxc_spare_buffers_recycle(struct vxc_conn *conn, struct vxc_buffer *buffer);
void vxc_spare_buffers_take(struct vxc_listener *listener, struct vxc_buffer *buffer);
void vxc_spare_buffers_free(struct vxc_listener *listener);

/* ---- listener.c ---- */
void vxc_listener_enforce_memory_limit(struct vxc_listener *listener);
void vxc_listener_free_if_closed(
    struct vxc_listener *listener); /* frees it once all handles have closed */

#endif
