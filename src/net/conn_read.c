/* The input of a connection: delivers complete frames in place and buffers the rest. */
#include "base/check.h"
#include "base/error.h"
#include "base/minmax.h"
#include "net/conn_internal.h"
#include "net/secure.h"

#include <stdio.h>
#include <string.h>

bool vxc_conn_is_reading(const struct vxc_conn *conn)
{
    return conn->reading;
}

bool vxc_conn_is_receiving(const struct vxc_conn *conn)
{
    return conn->state == CONN_OPEN && conn->pending.size > conn->pending_at;
}

uint64_t vxc_conn_received_bytes(const struct vxc_conn *conn)
{
    return conn->handled_bytes +
           (vxc_conn_is_receiving(conn) ? conn->pending.size - conn->pending_at : 0);
}

static bool is_delivery_blocked(const struct vxc_conn *conn)
{
    return conn->state != CONN_OPEN || conn->paused || conn->backpressure == BACKPRESSURE_ACTIVE ||
           conn->dial != NULL;
}

/* The progress of on_prefetch through a batch of frames. */
struct prefetch_cursor {
    struct vxc_slice bytes; /* input after the last previewed frame */
    unsigned frames;        /* previewed but not yet delivered */
};

static void prefetch_frames(struct vxc_conn *conn, struct prefetch_cursor *prefetch)
{
    const struct vxc_conn_hooks *hooks = conn->hooks;
    struct vxc_frame frame;

    while (prefetch->frames < VXC_CONN_PREFETCH_FRAMES && vxc_frame_peek(prefetch->bytes, &frame)) {
        prefetch->bytes.data += frame.size;
        prefetch->bytes.size -= frame.size;
        prefetch->frames++;
        hooks->on_prefetch(hooks->data, conn, &frame);
    }
}

static uint32_t frame_size_max(const struct vxc_conn *conn)
{
    return conn->hooks->frame_size_max != 0 ? conn->hooks->frame_size_max : VXC_FRAME_SIZE_MAX;
}

/* Delivers the complete frames at the start of `bytes`, and returns their total size. */
static size_t deliver_frames(struct vxc_conn *conn, struct vxc_slice bytes)
{
    struct vxc_listener *l = conn->listener;
    struct prefetch_cursor prefetch = {.bytes = bytes};
    size_t used = 0;

    while (!is_delivery_blocked(conn)) {
        struct vxc_frame frame;
        struct vxc_slice rest = vxc_slice(bytes.data + used, bytes.size - used);
        int rv;

        if (rest.size == 0) {
            conn->need = 0;
            conn->waiting_since_ms = 0;
            break;
        }
        if (conn->hooks->on_prefetch != NULL) {
            prefetch_frames(conn, &prefetch);
        }
        rv = vxc_frame_decode(rest, frame_size_max(conn), &frame, &conn->need);
        if (rv == VXC_EBUSY) {
            if (conn->waiting_since_ms == 0 || used > 0 || conn->hooks->allows_slow_link) {
                conn->waiting_since_ms = vxc_loop_now_ms(l->loop);
            }
            if (conn->hooks->on_partial_frame != NULL) {
                conn->hooks->on_partial_frame(conn->hooks->data, conn);
            }
            break;
        }
        if (rv != 0) {
            char reason[128];
            (void)snprintf(reason, sizeof reason, "invalid protocol frame: %s", vxc_strerror(rv));
            vxc_conn_disconnect(conn, rv, reason, true);
            break;
        }
        prefetch.frames -= prefetch.frames > 0;
        conn->waiting_since_ms = 0;
        conn->has_first_frame = true;
        conn->is_put_back = false;
        conn->hooks->on_frame(conn->hooks->data, conn, &frame);
        used += conn->is_put_back ? 0 : frame.size;
    }
    conn->handled_bytes += used;
    return used;
}

/* Moves the undelivered bytes to the start of `pending`. */
static void compact_pending(struct vxc_conn *conn)
{
    if (conn->pending_at > 0) {
        conn->pending.size -= conn->pending_at;
        memmove(conn->pending.data, conn->pending.data + conn->pending_at, conn->pending.size);
        conn->pending_at = 0;
    }
}

/* Bytes per read. A paused connection keeps its undelivered input, so one read by every client
 * takes at most an eighth of held_bytes_max. */
static size_t read_size(const struct vxc_conn *conn)
{
    const struct vxc_listener *l = conn->listener;
    const uint64_t share = conn->hooks == &l->hooks ? l->held_bytes_max / 8 / l->count : UINT64_MAX;
    const size_t size = (size_t)vxc_min_u64(VXC_CONN_READ_SIZE, share);

    return size < VXC_LOG_BLOCK_SIZE ? VXC_LOG_BLOCK_SIZE : size;
}

void vxc_conn_reserve_input(struct vxc_conn *conn, uv_buf_t *buf)
{
    struct vxc_listener *l = conn->listener;
    size_t buffered = conn->pending.size - conn->pending_at;
    size_t space = read_size(conn);

    if (conn->need <= VXC_CONN_READ_SIZE && buffered < VXC_CONN_READ_SIZE / 2) {
        /* Leave a gap for the buffered bytes, which vxc_conn_commit_input() copies in front. */
        size_t space_max = VXC_CONN_READ_SIZE - buffered;
        *buf = uv_buf_init((char *)l->scratch + buffered,
                           (unsigned)(space < space_max ? space : space_max));
        return;
    }
    compact_pending(conn);
    /* Grow with the bytes received, so that a frame header alone cannot claim much memory. */
    space = buffered < VXC_CONN_READ_SIZE ? VXC_CONN_READ_SIZE : buffered;
    if (conn->need > buffered && conn->need - buffered < space) {
        space = conn->need - buffered;
    }
    if (vxc_buffer_reserve(&conn->pending, space) != 0) {
        *buf = uv_buf_init(NULL, 0); /* on_read() gets UV_ENOBUFS and closes the connection */
        return;
    }
    *buf = uv_buf_init((char *)conn->pending.data + buffered, (unsigned)space);
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
    struct vxc_conn *conn = handle->data;

    (void)suggested;
    if (conn->channel == CHANNEL_PLAINTEXT) {
        vxc_conn_reserve_input(conn, buf);
    } else {
        uint8_t *shared = conn->channel == CHANNEL_UNKNOWN ? conn->listener->scratch
                                                           : conn->listener->tls.encrypted_in;
        *buf = uv_buf_init((char *)shared, (unsigned)read_size(conn));
    }
}

/* Replaces the contents of `pending` with the undelivered rest of the input. */
static void buffer_undelivered_input(struct vxc_conn *conn, struct vxc_slice rest)
{
    vxc_buffer_clear(&conn->pending);
    conn->pending_at = 0;
    if (rest.size == 0) {
        if (conn->pending.capacity > 0) {
            vxc_buffer_free(&conn->pending);
        }
        return;
    }
    if (vxc_buffer_append(&conn->pending, rest.data, rest.size) != 0) {
        vxc_conn_disconnect(conn, VXC_ENOMEM, "out of memory", false);
    }
}

void vxc_conn_deliver_pending(struct vxc_conn *conn)
{
    struct vxc_slice bytes =
        vxc_slice(conn->pending.data + conn->pending_at, conn->pending.size - conn->pending_at);

    conn->pending_at += deliver_frames(conn, bytes);
    if (conn->pending_at == conn->pending.size) {
        buffer_undelivered_input(conn, vxc_slice(NULL, 0));
    }
}

void vxc_conn_commit_input(struct vxc_conn *conn, const uint8_t *at, size_t size)
{
    struct vxc_listener *l = conn->listener;
    size_t buffered = conn->pending.size - conn->pending_at;

    if (at == l->scratch + buffered) {
        struct vxc_slice all = vxc_slice(l->scratch, buffered + size);
        size_t used;

        if (buffered > 0) {
            memcpy(l->scratch, conn->pending.data + conn->pending_at, buffered);
        }
        used = deliver_frames(conn, all);
        if (conn->state != CONN_CLOSING) {
            buffer_undelivered_input(conn, vxc_slice(all.data + used, all.size - used));
        }
    } else {
        conn->pending.size += size;
        vxc_conn_deliver_pending(conn);
    }
}

static void on_read(uv_stream_t *stream, ssize_t count, const uv_buf_t *buf)
{
    struct vxc_conn *conn = stream->data;

    if (count == 0) {
        return; /* EAGAIN */
    }
    if (count < 0) {
        vxc_conn_fail(conn, (int)count);
        return;
    }
    if (conn->channel != CHANNEL_PLAINTEXT) {
        vxc_secure_read(conn, vxc_slice(buf->base, (size_t)count));
        return;
    }
    vxc_conn_commit_input(conn, (const uint8_t *)buf->base, (size_t)count);
    if (conn->state != CONN_CLOSING) {
        vxc_conn_update_held_bytes(conn);
    }
}

void vxc_conn_deliver_bytes(struct vxc_conn *conn, struct vxc_slice bytes)
{
    if (conn->pending.size > conn->pending_at) { /* earlier input is still buffered */
        compact_pending(conn);
        if (vxc_buffer_append(&conn->pending, bytes.data, bytes.size) != 0) {
            vxc_conn_disconnect(conn, VXC_ENOMEM, "out of memory", false);
            return;
        }
        vxc_conn_deliver_pending(conn);
    } else {
        size_t used = deliver_frames(conn, bytes);

        if (conn->state != CONN_CLOSING) {
            buffer_undelivered_input(conn, vxc_slice(bytes.data + used, bytes.size - used));
        }
    }
}

void vxc_conn_feed(struct vxc_conn *conn, struct vxc_slice bytes)
{
    vxc_check(vxc_conn_is_local(conn) && conn->reading);
    vxc_conn_deliver_bytes(conn, bytes);
    if (conn->state != CONN_CLOSING) {
        vxc_conn_update_held_bytes(conn);
    }
}

void vxc_conn_update_reading(struct vxc_conn *conn)
{
    const bool is_client = conn->hooks == &conn->listener->hooks;
    const bool want = !is_delivery_blocked(conn) && (!is_client || conn->listener->reads_clients);

    if (conn->state == CONN_CLOSING || want == conn->reading) {
        return;
    }
    conn->reading = want;
    if (vxc_conn_is_local(conn)) {
        if (want) {
            conn->peer.on_can_feed(conn->peer.data);
        }
    } else if (want) {
        int rv;

        if (conn->waiting_since_ms != 0) {
            /* restart the timeout */
            conn->waiting_since_ms = vxc_loop_now_ms(conn->listener->loop);
        }
        rv = uv_read_start((uv_stream_t *)&conn->tcp, on_alloc, on_read);
        if (rv != 0) {
            vxc_conn_disconnect(conn, VXC_EIO, uv_strerror(rv), false);
        }
    } else {
        (void)uv_read_stop((uv_stream_t *)&conn->tcp); /* always succeeds */
    }
}

void vxc_conn_set_owner(struct vxc_conn *conn, const struct vxc_conn_hooks *hooks, void *user)
{
    conn->hooks = hooks;
    conn->user = user;
    vxc_conn_update_reading(conn);
}

void vxc_conn_pause(struct vxc_conn *conn)
{
    conn->paused = true;
    vxc_conn_update_reading(conn);
}

bool vxc_conn_is_paused(const struct vxc_conn *conn)
{
    return conn->paused;
}

void vxc_conn_pause_and_redeliver_frame(struct vxc_conn *conn)
{
    conn->is_put_back = true;
    vxc_conn_pause(conn);
}

/* Delivers buffered frames. The idle handle stays active for this iteration, so that the loop does
 * not block before the turn that processes them. It stops once no connection was resumed. */
static void on_idle(uv_idle_t *idle)
{
    struct vxc_listener *l = idle->data;

    if (l->resumed == NULL) {
        (void)uv_idle_stop(idle);
        return;
    }
    vxc_conn_deliver_to_resumed(l);
}

void vxc_conn_schedule_delivery(struct vxc_conn *conn)
{
    struct vxc_listener *l = conn->listener;

    if (!conn->resumed) {
        conn->resumed = true;
        conn->next_resumed = l->resumed;
        l->resumed = conn;
        (void)uv_idle_start(&l->idle, on_idle); /* fails only without a callback */
    }
}

void vxc_conn_resume(struct vxc_conn *conn)
{
    if (conn->paused && conn->state != CONN_CLOSING) {
        vxc_conn_schedule_delivery(conn);
    }
    conn->paused = false;
}

void vxc_conn_deliver_to_resumed(struct vxc_listener *l)
{
    struct vxc_conn *list = l->resumed;

    l->resumed = NULL;
    while (list != NULL) {
        struct vxc_conn *conn = list;

        list = conn->next_resumed;
        conn->resumed = false;
        conn->next_resumed = NULL;
        if (conn->backpressure == BACKPRESSURE_RELIEVED && conn->state != CONN_CLOSING) {
            conn->backpressure = BACKPRESSURE_NONE;
            if (conn->hooks->on_writable != NULL) {
                conn->hooks->on_writable(conn->hooks->data,
                                         conn); /* may apply backpressure again */
            }
        }
        if (!is_delivery_blocked(conn) && conn->channel <= CHANNEL_TLS &&
            conn->pending.size > conn->pending_at) {
            vxc_conn_deliver_pending(conn);
        }
        vxc_conn_update_reading(conn);
    }
}
