/* What the files of this folder share; nobody else includes this. */
#ifndef VXC_NET_CONN_INTERNAL_H
#define VXC_NET_CONN_INTERNAL_H

#include "net/conn.h"
#include "net/handshake_worker.h"
#include "net/listener.h"

#include <sys/queue.h>
#include <uv.h>

/* A connection whose unread replies exceed this is not read from until they are gone. */
#define VXC_CONN_CHOKE_BYTES (VXC_CONN_OUTBOUND_BYTES_MAX / 16)

/* Which of the listener's places a connection takes. */
enum vxc_conn_place {
    PLACE_TAKEN,  /* one of connections_max */
    PLACE_DIALED, /* none: this side began the connection */
    PLACE_GUEST,  /* one of guests_max, also while it closes */
    PLACE_APART   /* none: the other side is a member, or monitoring */
};

enum vxc_conn_life {
    CONN_OPEN,
    CONN_DRAINING, /* closes when what was gathered has been written */
    CONN_CLOSING   /* its handle is closing; nothing is read or written any more */
};

/* Whether the unread replies of a connection keep its next frames waiting. */
enum vxc_conn_outflow {
    OUTFLOW_FREE,
    OUTFLOW_CHOKED,  /* too many replies are unread: no frame is handed out */
    OUTFLOW_RELIEVED /* they have been read, and the owner has not heard of it yet (on_room) */
};

/* What the bytes of a connection are (secure.h). */
enum vxc_conn_channel {
    CHANNEL_CLEAR,  /* frames */
    CHANNEL_SEALED, /* frames within TLS */
    CHANNEL_NEW,    /* not known yet */
    CHANNEL_SHAKING /* a handshake of TLS */
};

/* Output that precedes `out` and is written in slices (conn_slices.c). */
struct vxc_conn_slices {
    bool enabled;
    struct vxc_buffer head;   /* precedes the next slice: an urgent frame, a fragment's header */
    struct vxc_buffer frames; /* a write in flight may point into it */
    size_t taken;             /* bytes of `frames` */
    size_t frame_left;        /* bytes of the frame that is being fragmented */
};

struct vxc_conn {
    uv_tcp_t tcp;
    uv_write_t write;
    struct vxc_listener *listener;      /* borrowed */
    struct vxc_conn_peer peer;          /* in place of a socket when it has an on_frame */
    const struct vxc_conn_hooks *hooks; /* the listener's, or those of another owner */
    void *user;
    struct vxc_dial *dial; /* on its way out; NULL = it is there */
    uint32_t id;
    char address[64];

    uint64_t waiting_since_ms; /* an unfinished frame or no frame at all; 0 = nothing is awaited */
    uint64_t writing_since_ms;
    uint64_t bbr_started_ms; /* 0 = vxc_conn_suit_distance() did not select BBR */
    enum vxc_conn_place place;
    enum vxc_conn_life life;
    enum vxc_conn_outflow outflow;
    enum vxc_conn_channel channel;
    bool paused; /* by the owner */
    bool awaits_room;
    bool is_put_back; /* the frame that was handed out last */
    bool greeted;     /* its first frame came whole */
    bool reading;
    bool writing; /* `sending`, by `write` */
    int close_code;
    char close_reason[160];

    struct vxc_buffer pending;    /* read but not yet handed out */
    size_t pending_at;            /* first byte of pending that counts */
    uint32_t need;                /* size of the frame that pending begins, when known */
    struct vxc_buffer out;        /* gathered in this turn */
    struct vxc_buffer sending;    /* being written */
    struct vxc_tls_stream *tls;   /* when it is sealed */
    struct vxc_handshake *shake;  /* until then */
    uint64_t held_bytes;          /* of the three, as counted by the listener */
    uint64_t written_bytes;       /* since it began, `sending` included */
    uint64_t handled_bytes;       /* of the frames that were handed out */
    uint64_t swept_in, swept_out; /* bytes transferred, when the sweep last saw progress */
    struct vxc_conn_slices slices;

    struct vxc_conn *next, *previous; /* of the listener */
    TAILQ_ENTRY(vxc_conn) of_guests;  /* valid while it is a guest and not closing */
    struct vxc_conn *next_dirty;      /* has something to flush */
    struct vxc_conn *next_resumed;    /* has frames to hand out */
    bool dirty, resumed;
    bool maybe_inherited; /* a child process may have its socket */
};

struct vxc_listener {
    uv_tcp_t tcp;
    uv_tcp_t refused; /* takes what no memory is left for, only to close it */
    uv_timer_t sweep;
    uv_idle_t idle; /* runs while resumed connections wait */
    struct vxc_loop *loop;
    struct vxc_conn_hooks hooks;
    uint32_t connections_max;
    uint32_t guests_max;
    uint32_t count;     /* all */
    uint32_t uncounted; /* of them, those that take no place: dialed, guests, set apart */
    uint32_t guest_count;
    TAILQ_HEAD(, vxc_conn) guests; /* that are not closing; the oldest first */
    uint32_t next_id;
    uint64_t refused_total;
    uint64_t silent_total; /* cut by the sweep */
    uint64_t held_bytes;   /* unfinished frames and unread replies of all connections */
    uint64_t held_bytes_max;
    uint64_t swept_ms;
    bool reads_clients;
    int handles;        /* of our own, still open */
    bool refusing;      /* `refused` is closing */
    bool another_waits; /* a further one is to be accepted when that is done */
    unsigned forks;     /* vxc_fork_count() at the last accept */
    bool stopped;
    bool closing;
    uint16_t port;
    struct vxc_conn *conns;
    struct vxc_conn *dirty;
    struct vxc_conn *resumed;
    uint8_t *scratch; /* VXC_CONN_READ_SIZE bytes, shared by all connections */

    /* large buffers that replies have left: memory that is there already, for the next large
     * ones */
    struct vxc_buffer spares[VXC_NODE_SPARE_BUFFERS_MAX];
    unsigned spare_count;
    size_t spare_bytes;
    bool spare_taken; /* since the last sweep, which frees what nobody takes */

    struct {
        const struct vxc_tls_context *server; /* borrowed; NULL = no TLS */
        const struct vxc_tls_context *client; /* for connections that are dialed */
        bool takes_clear;                     /* beside TLS */
        struct vxc_handshake_worker *shaker;
        uint8_t *sealed;           /* VXC_CONN_READ_SIZE bytes as they arrive, shared by all */
        struct vxc_buffer sealing; /* bytes as they leave, shared by all */
        /* addresses where a handshake failed: the next call there is in the clear */
        char clear[VXC_TLS_CLEAR_ADDRESSES_MAX][64];
        char last_clear[64]; /* who came in the clear last */
    } tls;
};

/* Takes an accepted socket over; 0 or a uv error. UV_ENOMEM: it was not accepted. */
int vxc_conn_start(struct vxc_listener *listener);
/* A connection of the listener that has neither socket nor user yet; NULL without memory. */
struct vxc_conn *vxc_conn_add(struct vxc_listener *listener);
/* The socket is connected: its options, and reading. */
void vxc_conn_tune(struct vxc_conn *conn);
/* Closes the connection after a read or write has failed with this libuv status. */
void vxc_conn_fail(struct vxc_conn *conn, int status);
/* Ends the socket for all processes that have it; close() ends only one reference. */
void vxc_tcp_shut_down(uv_tcp_t *tcp);
void vxc_conn_free(struct vxc_conn *conn);
/* The handle is closed: the owner hears of it, the connection is freed. */
void vxc_conn_on_closed(uv_handle_t *handle);
/* The same for a peer; VXC_ENOMEM, VXC_ELIMIT, VXC_ECLOSED. */
int vxc_conn_start_local(struct vxc_listener *listener, const struct vxc_conn_peer *peer,
                         struct vxc_conn **conn);
/* ---- dial.c ---- */
/* Ends the attempt; true when the connection's handle is closed already, or about to be. */
bool vxc_dial_stop(struct vxc_conn *conn);
/* Forgets the attempt, if there was one. */
void vxc_dial_end(struct vxc_conn *conn);
/* It is there: the owner hears of it. */
void vxc_dial_open(struct vxc_conn *conn);

/* ---- conn.c ---- */
/* Brings the listener's sum up to date after the buffers of a connection changed. */
void vxc_conn_count_held(struct vxc_conn *conn);
/* Closes the connection at once, with the reason that it has. */
void vxc_conn_close(struct vxc_conn *conn);
/* Ends the connection now, also one that only waits for its last bytes to leave. */
void vxc_conn_abort(struct vxc_conn *conn, int code, const char *reason);
void vxc_conn_sweep(struct vxc_conn *conn, uint64_t now_ms);
/* Since when the connection has been stuck: an unfinished frame, an unread reply; UINT64_MAX = not.
 */
uint64_t vxc_conn_stuck_since_ms(const struct vxc_conn *conn);

/* ---- conn_write.c ---- */
void vxc_conn_flush(struct vxc_conn *conn);

/* ---- conn_slices.c ---- */
/* The next bytes for the socket: *head, which the caller empties, and then *body, which is valid
 * until the next call. Both are empty if there are none. */
int vxc_slices_next(struct vxc_conn *conn, struct vxc_buffer **head, struct vxc_slice *body);

/* ---- conn_read.c ---- */
/* Room for the next frames, as they are: behind what is kept, or in `pending`. Empty without
 * memory. */
void vxc_conn_room(struct vxc_conn *conn, uv_buf_t *room);
/* Frames that were put there. */
void vxc_conn_take(struct vxc_conn *conn, const uint8_t *at, size_t size);
/* Frames from elsewhere; those that are in `pending` already. */
void vxc_conn_take_in(struct vxc_conn *conn, struct vxc_slice bytes);
void vxc_conn_take_pending(struct vxc_conn *conn);
/* Reads, or stops reading, as the connection's state asks for. */
void vxc_conn_update_reading(struct vxc_conn *conn);
/* What waits in its buffer is handed out from the loop. */
void vxc_conn_enqueue(struct vxc_conn *conn);
void vxc_conn_run_resumed(struct vxc_listener *listener);

/* ---- guests.c ---- */
/* For a connection that finds no place; false when there is none for guests either, and it
 * closes. */
bool vxc_guests_receive(struct vxc_conn *conn);
void vxc_guests_leave(struct vxc_conn *conn);

/* ---- spares.c ---- */
/* Empties a buffer; one that is large goes to the listener, for the next large reply. */
void vxc_spares_give_back(struct vxc_conn *conn, struct vxc_buffer *buffer);
void vxc_spares_take(struct vxc_listener *listener, struct vxc_buffer *buffer);
void vxc_spares_free(struct vxc_listener *listener);

/* ---- listener.c ---- */
void vxc_listener_bound_held(struct vxc_listener *listener);
void vxc_listener_finish(struct vxc_listener *listener); /* frees when the last handle is gone */

#endif
