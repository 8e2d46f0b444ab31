/* The output of a connection, which is collected during a turn and written at its end. */
#include "base/check.h"
#include "base/error.h"
#include "base/minmax.h"
#include "net/conn_internal.h"
#include "net/secure.h"

#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/ioctl.h>

enum {
    OUTPUT_SPACE = 2 * VXC_CONN_SEND_BYTES, /* lets flush_if_large() keep a fast reader busy */
    /* bytes; small enough for the maximum number of connections in the smallest memory budget */
    OUTPUT_SPACE_LOW = 1024,
    /* 4 s before BBR's periodic pause, to find a moment without unsent data */
    BBR_RESTART_MS = 6000,
};

struct vxc_buffer *vxc_conn_out(struct vxc_conn *conn)
{
    if (conn->state == CONN_CLOSING) {
        return NULL;
    }
    if (conn->out.capacity == 0 && conn->listener->spare_count > 0) {
        vxc_spare_buffers_take(conn->listener, &conn->out);
    }
    return &conn->out;
}

bool vxc_conn_has_backpressure(const struct vxc_conn *conn)
{
    return conn->backpressure == BACKPRESSURE_ACTIVE;
}

bool vxc_conn_is_writing(const struct vxc_conn *conn)
{
    return conn->writing;
}

static size_t unwritten_bytes(const struct vxc_conn *conn)
{
    return conn->writing ? uv_stream_get_write_queue_size((const uv_stream_t *)&conn->tcp) : 0;
}

uint64_t vxc_conn_outbound_bytes(const struct vxc_conn *conn)
{
    return conn->out.size + conn->slices.frames.size - conn->slices.taken + unwritten_bytes(conn);
}

static bool others_use_much_memory(const struct vxc_conn *conn)
{
    const struct vxc_listener *l = conn->listener;

    return l->held_bytes - conn->held_bytes > l->held_bytes_max / 4;
}

size_t vxc_conn_output_space(const struct vxc_conn *conn)
{
    const uint64_t space = others_use_much_memory(conn) ? OUTPUT_SPACE_LOW : OUTPUT_SPACE;
    const uint64_t outbound = vxc_conn_outbound_bytes(conn);

    return conn->writing || outbound >= space ? 0 : (size_t)(space - outbound);
}

void vxc_conn_await_writable(struct vxc_conn *conn)
{
    conn->awaits_writable = true;
    vxc_conn_mark_dirty(conn);
}

uint64_t vxc_conn_sent_bytes(const struct vxc_conn *conn)
{
    return conn->written_bytes - unwritten_bytes(conn);
}

uint64_t vxc_conn_acknowledged_bytes(const struct vxc_conn *conn)
{
    int unacknowledged = 0;
    uv_os_fd_t fd;

    if (conn->state != CONN_CLOSING && uv_fileno((const uv_handle_t *)&conn->tcp, &fd) == 0) {
        (void)ioctl(fd, SIOCOUTQ, &unacknowledged); /* on failure, all counts as acknowledged */
    }
    return vxc_conn_sent_bytes(conn) - (uint64_t)unacknowledged;
}

/* Reads TCP_INFO. Returns the connection's descriptor, or -1 on failure. */
[[nodiscard]] static int read_tcp_info(const struct vxc_conn *conn, struct tcp_info *info)
{
    socklen_t size = sizeof *info;
    uv_os_fd_t fd;

    if (conn->state == CONN_CLOSING || uv_fileno((const uv_handle_t *)&conn->tcp, &fd) != 0 ||
        getsockopt(fd, IPPROTO_TCP, TCP_INFO, info, &size) != 0) {
        return -1;
    }
    return fd;
}

bool vxc_conn_is_stalled(const struct vxc_conn *conn)
{
    struct tcp_info info;

    return read_tcp_info(conn, &info) >= 0 && info.tcpi_retransmits > 0;
}

static bool select_congestion_control(int fd, const char *name)
{
    return setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, name, (socklen_t)strlen(name)) == 0;
}

/* Loss-based algorithms cut their rate for each lost packet, and recover slowly on long round
 * trips. BBR measures the path's capacity instead. The kernel may lack it or restrict it to
 * administrators. */
void vxc_conn_use_bbr_if_distant(struct vxc_conn *conn)
{
    struct tcp_info info;
    const int fd = read_tcp_info(conn, &info);

    if (fd >= 0 && info.tcpi_rtt >= VXC_PEER_WAN_RTT_US && select_congestion_control(fd, "bbr")) {
        conn->bbr_started_ms = vxc_loop_now_ms(conn->listener->loop);
    }
}

/* Every 10 s, BBR sends almost nothing for 200 ms and a round trip, to drain the link's queue and
 * measure the round trip (PROBE_RTT). That adds as much to the replication lag. A sender without a
 * backlog has no queue to drain, so it restarts BBR, which resets that timer and keeps the
 * congestion window. Selecting the current algorithm has no effect, and Reno is always allowed. */
void vxc_conn_skip_bbr_probe_rtt(struct vxc_conn *conn)
{
    const uint64_t now_ms = vxc_loop_now_ms(conn->listener->loop);
    struct tcp_info info;
    int fd, unsent_bytes;

    if (conn->bbr_started_ms == 0 || now_ms - conn->bbr_started_ms < BBR_RESTART_MS) {
        return;
    }
    fd = read_tcp_info(conn, &info);
    if (fd < 0 || info.tcpi_unacked >= info.tcpi_snd_cwnd ||
        ioctl(fd, SIOCOUTQNSD, &unsent_bytes) != 0 || unsent_bytes > 0) {
        return;
    }
    if (select_congestion_control(fd, "reno") && select_congestion_control(fd, "bbr")) {
        conn->bbr_started_ms = now_ms;
    }
}

static void after_flush(struct vxc_conn *conn)
{
    if (conn->out.size == 0) {
        vxc_spare_buffers_recycle(conn, &conn->out);
    }
    vxc_conn_update_held_bytes(conn);
    if (conn->state == CONN_CLOSING) {
        return;
    }
    if (conn->backpressure == BACKPRESSURE_ACTIVE &&
        vxc_conn_outbound_bytes(conn) <= VXC_CONN_BACKPRESSURE_BYTES / 2) {
        conn->backpressure = BACKPRESSURE_RELIEVED;
        vxc_conn_schedule_delivery(conn);
    }
    if (conn->awaits_writable && vxc_conn_outbound_bytes(conn) == 0) {
        conn->awaits_writable = false;
        conn->backpressure = BACKPRESSURE_RELIEVED;
        vxc_conn_schedule_delivery(conn);
    }
    if (conn->state == CONN_DRAINING && vxc_conn_outbound_bytes(conn) == 0) {
        vxc_conn_close(conn);
    }
}

static void on_written(uv_write_t *request, int status)
{
    struct vxc_conn *conn = request->data;

    conn->writing = false;
    vxc_spare_buffers_recycle(conn, &conn->sending);
    if (conn->state == CONN_CLOSING) {
        return;
    }
    if (status != 0) {
        vxc_conn_fail(conn, status);
        return;
    }
    vxc_conn_update_held_bytes(conn);
    vxc_conn_flush(conn);
}

static void swap_with_sending_buffer(struct vxc_conn *conn, struct vxc_buffer *out)
{
    struct vxc_buffer swap = conn->sending;

    conn->sending = *out;
    *out = swap;
}

/* Passes the output to the in-process peer frame by frame. The peer may close the connection
 * meanwhile. */
static void flush_to_peer(struct vxc_conn *conn)
{
    size_t at = 0;

    swap_with_sending_buffer(conn, &conn->out);
    conn->written_bytes += conn->sending.size;
    while (conn->state != CONN_CLOSING && at < conn->sending.size) {
        const uint8_t *frame = conn->sending.data + at;
        size_t size = vxc_frame_size(frame);

        vxc_check(size >= VXC_FRAME_HEADER_SIZE && size <= conn->sending.size - at);
        at += size;
        conn->peer.on_frame(conn->peer.data, vxc_slice(frame, size));
    }
    vxc_spare_buffers_recycle(conn, &conn->sending);
    after_flush(conn);
}

static uv_buf_t uv_buf_from_offset(struct vxc_slice bytes, size_t offset)
{
    union { /* libuv only reads, but uv_buf_t is not const */
        const uint8_t *in;
        char *out;
    } start = {.in = offset > 0 ? bytes.data + offset : bytes.data};

    return uv_buf_init(start.out, (unsigned)(bytes.size - offset));
}

/* Empties `head`. Returns false if the write has failed, or is in flight and still needs `body`. */
static bool write_socket(struct vxc_conn *conn, struct vxc_buffer *head, struct vxc_slice body)
{
    uv_buf_t bufs[] = {uv_buf_from_offset(vxc_buffer_slice(head), 0), uv_buf_from_offset(body, 0)};
    const unsigned count = body.size > 0 ? 2 : 1;
    int rc = uv_try_write((uv_stream_t *)&conn->tcp, bufs, count);
    const size_t sent = rc < 0 ? 0 : (size_t)rc;
    const size_t head_sent = (size_t)vxc_min_u64(sent, head->size);

    if (rc < 0 && rc != UV_EAGAIN) {
        vxc_conn_fail(conn, rc);
        return false;
    }
    conn->written_bytes += head->size + body.size;
    if (sent == head->size + body.size) {
        vxc_buffer_clear(head);
        return true;
    }
    swap_with_sending_buffer(conn, head);
    bufs[0] = uv_buf_from_offset(vxc_buffer_slice(&conn->sending), head_sent);
    bufs[1] = uv_buf_from_offset(body, sent - head_sent);
    conn->writing = true;
    conn->writing_since_ms = vxc_loop_now_ms(conn->listener->loop);
    conn->write.data = conn;
    rc = uv_write(&conn->write, (uv_stream_t *)&conn->tcp, bufs, count, on_written);
    if (rc != 0) {
        conn->writing = false;
        vxc_buffer_clear(&conn->sending);
        vxc_conn_fail(conn, rc);
    }
    return false;
}

static void write_slices(struct vxc_conn *conn)
{
    struct vxc_buffer *head;
    struct vxc_slice body;

    do {
        const int rv = vxc_conn_next_output_slice(conn, &head, &body);

        if (rv != 0) {
            vxc_conn_abort(conn, rv, "cannot encode or encrypt the output");
            return;
        }
        if (head->size + body.size == 0) {
            after_flush(conn);
            return;
        }
    } while (write_socket(conn, head, body));
}

void vxc_conn_flush(struct vxc_conn *conn)
{
    const struct vxc_conn_sliced_output *slices = &conn->slices;
    struct vxc_buffer *out = &conn->out; /* the buffer to write; encrypted with TLS */

    if (conn->state == CONN_CLOSING || conn->writing) {
        return;
    }
    if (slices->enabled &&
        (out->size > VXC_CONN_SLICE_BYTES || slices->frames.size + slices->head.size > 0)) {
        write_slices(conn);
        return;
    }
    if (conn->out.size == 0) {
        after_flush(conn);
        return;
    }
    if (vxc_conn_is_local(conn)) {
        flush_to_peer(conn);
        return;
    }
    if (conn->channel != CHANNEL_PLAINTEXT && (out = vxc_secure_encrypt(conn)) == NULL) {
        return;
    }
    if (write_socket(conn, out, vxc_slice(NULL, 0))) {
        after_flush(conn);
    }
}

/* Sends large output immediately, while it is in the CPU cache. The threshold is low while memory
 * is short, so that one turn's output cannot exceed the budget. An in-process peer gets output only
 * at the end of the turn. */
static void flush_if_large(struct vxc_conn *conn)
{
    const size_t threshold = others_use_much_memory(conn) ? OUTPUT_SPACE_LOW : VXC_CONN_SEND_BYTES;

    if (conn->out.size >= threshold && !conn->writing && !vxc_conn_is_local(conn)) {
        vxc_conn_flush(conn);
    }
}

void vxc_conn_mark_dirty(struct vxc_conn *conn)
{
    uint64_t outbound;

    flush_if_large(conn);
    if (conn->state == CONN_CLOSING) {
        return;
    }
    outbound = vxc_conn_outbound_bytes(conn);
    if (outbound > VXC_CONN_OUTBOUND_BYTES_MAX) {
        vxc_conn_abort(conn, VXC_ELIMIT, "slow reader: too many unread replies");
        return;
    }
    vxc_conn_update_held_bytes(conn);
    if (outbound > VXC_CONN_BACKPRESSURE_BYTES && conn->backpressure != BACKPRESSURE_ACTIVE) {
        conn->backpressure = BACKPRESSURE_ACTIVE;
        vxc_conn_update_reading(conn);
    }
    if (!conn->dirty && conn->state != CONN_CLOSING) {
        conn->dirty = true;
        conn->next_dirty = conn->listener->dirty;
        conn->listener->dirty = conn;
    }
}
