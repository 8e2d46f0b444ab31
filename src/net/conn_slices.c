/* Output that an urgent frame can overtake.
 *
 * Bytes cannot be reordered once they are encrypted or in the kernel. So a large output is written
 * in slices, and the kernel's queue of unsent bytes is limited. A slice consists of whole frames,
 * or of one fragment of a larger frame. Nothing is copied.
 */
#include "base/minmax.h"
#include "base/planted.h"
#include "net/conn_internal.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

void vxc_conn_allow_fragments(struct vxc_conn *conn)
{
    if (conn->slices.enabled || vxc_conn_is_local(conn)) {
        return;
    }
    conn->slices.enabled = !VXC_PLANTED(renewal_waits_for_frame);
#ifdef TCP_NOTSENT_LOWAT
    const int unsent_max = VXC_CONN_UNSENT_BYTES_MAX;
    uv_os_fd_t fd;

    if (uv_fileno((const uv_handle_t *)&conn->tcp, &fd) == 0) {
        /* If this fails, the size of the send buffer is the limit. */
        (void)setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent_max, sizeof unsent_max);
    }
#endif
}

struct vxc_buffer *vxc_conn_urgent_frame_buffer(struct vxc_conn *conn)
{
    if (conn->state != CONN_OPEN) {
        return NULL;
    }
    if (!conn->writing || !conn->slices.enabled) {
        return vxc_conn_out(conn);
    }
    vxc_buffer_clear(&conn->slices.head);
    return &conn->slices.head;
}

/* The size of the whole frames at the start of `rest` that fit a slice. */
static size_t whole_frames_size(struct vxc_slice rest)
{
    size_t size = 0;

    if (rest.size <= VXC_CONN_SLICE_BYTES) {
        return rest.size;
    }
    while (size + vxc_frame_size(rest.data + size) <= VXC_CONN_SLICE_BYTES) {
        size += vxc_frame_size(rest.data + size);
    }
    return size;
}

[[nodiscard]] static int next_slice_body(struct vxc_conn_sliced_output *s, struct vxc_slice *body)
{
    *body = vxc_slice(s->frames.data + s->taken, s->frames.size - s->taken);
    if (s->frame_left == 0 && vxc_frame_size(body->data) > VXC_CONN_SLICE_BYTES) {
        s->frame_left = vxc_frame_size(body->data);
    }
    if (s->frame_left == 0) {
        body->size = whole_frames_size(*body);
        s->taken += body->size;
        return 0;
    }
    body->size = (size_t)vxc_min_u64(s->frame_left, VXC_CONN_SLICE_BYTES);
    s->taken += body->size;
    s->frame_left -= body->size;
    return vxc_frame_put_fragment_header(&s->head, body->size, s->frame_left > 0);
}

int vxc_conn_next_output_slice(struct vxc_conn *conn, struct vxc_buffer **head,
                               struct vxc_slice *body)
{
    struct vxc_conn_sliced_output *s = &conn->slices;
    struct vxc_buffer *encrypted = &conn->listener->tls.encrypted_out;
    int rv;

    if (s->taken == s->frames.size) {
        vxc_spare_buffers_recycle(conn, &s->frames);
        vxc_buffer_free(&s->frames);
        s->taken = 0;
        if (conn->out.size > 0) {
            s->frames = conn->out;
            vxc_buffer_init(&conn->out);
        }
    }
    *head = &s->head;
    *body = vxc_slice(NULL, 0);
    rv = s->frames.size > 0 ? next_slice_body(s, body) : 0;
    if (rv != 0 || conn->channel != CHANNEL_TLS) {
        return rv;
    }
    if (encrypted->capacity == 0 && conn->listener->spare_count > 0) {
        vxc_spare_buffers_take(conn->listener, encrypted);
    }
    vxc_buffer_clear(encrypted);
    rv = vxc_tls_encrypt(conn->tls, vxc_buffer_slice(&s->head), encrypted, NULL);
    rv = rv != 0 ? rv : vxc_tls_encrypt(conn->tls, *body, encrypted, NULL);
    vxc_buffer_clear(&s->head);
    *head = encrypted;
    *body = vxc_slice(NULL, 0);
    return rv;
}
