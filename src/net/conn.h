/* A connection: frames cut from a byte stream, replies gathered and written once per turn.
 *
 * Reading: bytes land in the listener's shared buffer, and whole frames are handed to on_frame in
 * place. The connection keeps an unfinished frame only.
 *
 * Writing: everything appended to `out` during a turn leaves in one write at its end. While a write
 * is under way, the next turns gather. A reader that leaves more than VXC_CONN_OUTBOUND_BYTES_MAX
 * unread is closed. When all connections together hold more than held_bytes_max, the one
 * that was blocked longest is closed.
 *
 * Bytes that are not frames close the connection with a reason. The owner hears of every end
 * through on_close, exactly once, and must not touch the connection afterwards.
 *
 * A connection may have a peer in this process in place of a socket (vxc_listener_attach). Its
 * bytes come by vxc_conn_feed(), and its frames go to the peer. Nothing else differs. */
#ifndef VXC_NET_CONN_H
#define VXC_NET_CONN_H

#include "base/bytes.h"
#include "wire/frame.h"

#include <stdbool.h>
#include <stdint.h>

#define VXC_CONN_AHEAD 16u /* frames of a batch between the hint and the frame */

struct vxc_conn;
struct vxc_listener;
struct vxc_tls_stream;

struct vxc_conn_hooks {
    void *data;
    /* A new connection. The result is kept as its user pointer (vxc_conn_user); NULL refuses it. */
    void *(*on_open)(void *data, struct vxc_conn *conn);
    /* One sound frame; its payload is borrowed during the call. */
    void (*on_frame)(void *data, struct vxc_conn *conn, const struct vxc_frame *frame);
    /* May be NULL. This frame has not been checked yet, and will be handed out after some
     * VXC_CONN_AHEAD others, if at all: time to fetch the memory that it will need. */
    void (*on_ahead)(void *data, struct vxc_conn *conn, const struct vxc_frame *frame);
    /* May be NULL. Bytes have arrived that do not complete their frame. */
    void (*on_part)(void *data, struct vxc_conn *conn);
    /* May be NULL. The connection was choked by unread replies and has room again, or
     * vxc_conn_await_room() asked for it; called before frames are handed out. */
    void (*on_room)(void *data, struct vxc_conn *conn);
    /* The end. code and reason say why (VXC_ECLOSED: the other side left). */
    void (*on_close)(void *data, struct vxc_conn *conn, int code, const char *reason);
    uint32_t frame_size_max; /* bytes of a frame that is taken; 0 = VXC_FRAME_SIZE_MAX */
    /* A frame may take any time as long as its bytes arrive, and the owner times out writes. */
    bool allows_slow_link;
};

/* A guest is a connection that was accepted above connections_max. Until it gets a place it may be
 * closed to admit a newer guest. */
bool vxc_conn_is_guest(const struct vxc_conn *conn);
/* Gives a guest one of the places if one is free by now; false: all are taken. */
bool vxc_conn_take_place(struct vxc_conn *conn);
/* Takes a member's connection out of all counts. Its owner bounds how many there are. */
void vxc_conn_set_apart(struct vxc_conn *conn);

/* What a connection has in place of a socket. None of these is called from within vxc_conn_feed().
 */
struct vxc_conn_peer {
    void *data;
    /* One whole frame, at the end of a turn. The peer takes all that comes. */
    void (*on_frame)(void *data, struct vxc_slice frame);
    /* Bytes are taken (again): the peer may feed, but not from within this call. */
    void (*on_want)(void *data);
    /* After the owner's on_close, from the loop. The last call. */
    void (*on_close)(void *data, int code, const char *reason);
    const char *acts_as; /* the user that it stands for; NULL: this process; until on_close */
    const void *shown;   /* or what the one shows for whom it speaks: the owner's; until on_close */
    const char *address; /* of the remote client that it speaks for; NULL: "local"; copied */
    const char *source;  /* the part of this process that opened it; static; may be NULL */
    bool takes_no_place; /* it is there also when all of connections_max are taken */
};

/* Gives the connection to another owner, whose hooks get all further frames and its end. on_open is
 * not called. The hooks outlive the connection. From then on it is read even when clients are not
 * (vxc_listener_admit). Call it from on_frame, or from the loop. */
void vxc_conn_hand_over(struct vxc_conn *conn, const struct vxc_conn_hooks *hooks, void *user);

void *vxc_conn_user(const struct vxc_conn *conn);
uint32_t vxc_conn_id(const struct vxc_conn *conn); /* ≥ 1, unique since start */
/* "127.0.0.1:51234", for people. */
const char *vxc_conn_address(const struct vxc_conn *conn);

/* TLS of the connection (tls/stream.h): who the other side is, and what binds a proof to it. NULL:
 * it is in the clear. */
const struct vxc_tls_stream *vxc_conn_tls(const struct vxc_conn *conn);

/* Its other side is a peer in this process. */
bool vxc_conn_is_local(const struct vxc_conn *conn);
const char *vxc_conn_acts_as(const struct vxc_conn *conn); /* of such a peer, or NULL */
const void *vxc_conn_shown(const struct vxc_conn *conn);   /* the same */
const char *vxc_conn_source(const struct vxc_conn *conn);  /* the same */

/* Where replies are appended; whole frames only. Mark with vxc_conn_touch() after appending. NULL
 * when the connection is being closed and nothing more will leave. */
struct vxc_buffer *vxc_conn_out(struct vxc_conn *conn);
void vxc_conn_touch(struct vxc_conn *conn);
/* From now on, large frames are sent in fragments. */
void vxc_conn_allow_fragments(struct vxc_conn *conn);
/* Like vxc_conn_out(), for one frame that overtakes queued output if fragments are allowed. It
 * replaces an earlier such frame that is still waiting. */
struct vxc_buffer *vxc_conn_urgent_out(struct vxc_conn *conn);
/* Output waits for space in the socket. */
bool vxc_conn_is_writing(const struct vxc_conn *conn);
/* Bytes of frames that have been read so far, including those that were not handed out yet. */
uint64_t vxc_conn_received_bytes(const struct vxc_conn *conn);
uint64_t vxc_conn_outbound_bytes(const struct vxc_conn *conn);
/* Bytes that the other side's system has taken so far. While some are outbound and this number
 * stands still, the other side reads nothing. */
uint64_t vxc_conn_taken_bytes(const struct vxc_conn *conn);
/* The part of them that the other machine has acknowledged; costs a system call. The kernel takes
 * more only when a third of its buffer is free, so only this shows the progress of a slow link. */
uint64_t vxc_conn_acknowledged_bytes(const struct vxc_conn *conn);
/* The other machine has not answered what was sent in the usual time, and the system sends it
 * again. The next attempt comes late, although the network may be whole by now. */
bool vxc_conn_is_stalled(const struct vxc_conn *conn);
/* Lets TCP send in the way that suits a far connection, if this is one. To be called once it has
 * carried something both ways. */
void vxc_conn_suit_distance(struct vxc_conn *conn);
/* Call it at least once per second after vxc_conn_suit_distance(). Prevents BBR's periodic pause on
 * a connection that is not limited by the link. */
void vxc_conn_sustain_rate(struct vxc_conn *conn);
/* Changes how long TCP waits for an acknowledgment before it closes the connection. */
void vxc_conn_set_patience(const struct vxc_conn *conn, uint32_t ms);
/* A part of a frame has arrived. */
bool vxc_conn_is_receiving(const struct vxc_conn *conn);
/* Too many replies are unread, so no frames are handed out until they are gone. on_room follows. */
bool vxc_conn_is_choked(const struct vxc_conn *conn);
/* Bytes that an owner who can wait should append now. It shrinks while the unsent output of all
 * connections takes much of their budget. */
size_t vxc_conn_output_space(const struct vxc_conn *conn);
/* on_room follows once the system has taken all output. */
void vxc_conn_await_room(struct vxc_conn *conn);
/* The socket is being read, or the peer may feed. Otherwise silence says nothing about the other
 * side. */
bool vxc_conn_is_read(const struct vxc_conn *conn);

/* Stops handing out frames (and reading) until resume; what was read is kept. May be called from
 * on_frame. Resuming hands out what waits, from the loop, never from inside the call. */
void vxc_conn_pause(struct vxc_conn *conn);
void vxc_conn_resume(struct vxc_conn *conn);
bool vxc_conn_is_paused(const struct vxc_conn *conn);
/* From on_frame only: pauses, and hands out the same frame again after resume. */
void vxc_conn_put_back(struct vxc_conn *conn);

/* Bytes from the peer while the connection is read: frames in them are handed out, what remains is
 * kept. */
void vxc_conn_feed(struct vxc_conn *conn, struct vxc_slice bytes);

/* Ends the connection now (flush = after what was gathered has been written). on_close follows. */
void vxc_conn_cut(struct vxc_conn *conn, int code, const char *reason, bool flush);

#endif
