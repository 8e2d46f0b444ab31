/* A listener's pool of large output buffers, which are reused for large replies. */
#include "net/conn_internal.h"

#include "base/minmax.h"

/* Limits in bytes for an emptied buffer that stays with its connection. Connections share
 * KEEP_TOTAL_MAX, so that a burst of events to thousands of them leaves no memory behind. */
enum { KEEP_BUFFER_MIN = 512, KEEP_BUFFER_MAX = 64 * 1024, KEEP_TOTAL_MAX = 8 * VXC_MIB };

/* Allocating and freeing the memory for a large reply takes longer than sending it. A small buffer
 * stays with its connection. */
void vxc_spare_buffers_recycle(struct vxc_conn *conn, struct vxc_buffer *buffer)
{
    struct vxc_listener *l = conn->listener;

    vxc_buffer_clear(buffer);
    if (buffer->capacity <= KEEP_BUFFER_MAX) {
        if (buffer->capacity > KEEP_BUFFER_MIN && buffer->capacity * l->count > KEEP_TOTAL_MAX) {
            vxc_buffer_free(buffer);
        }
        return;
    }
    if (l->spare_count == VXC_NODE_SPARE_BUFFERS_MAX ||
        l->spare_bytes + buffer->capacity >
            vxc_min_u64(VXC_NODE_SPARE_BYTES_MAX, l->held_bytes_max / 8)) {
        vxc_buffer_free(buffer);
        return;
    }
    l->spare_bytes += buffer->capacity;
    l->spares[l->spare_count++] = *buffer;
    vxc_buffer_init(buffer);
}

void vxc_spare_buffers_take(struct vxc_listener *l, struct vxc_buffer *buffer)
{
    *buffer = l->spares[--l->spare_count];
    l->spare_bytes -= buffer->capacity;
    l->spare_taken = true;
}

void vxc_spare_buffers_free(struct vxc_listener *l)
{
    while (l->spare_count > 0) {
        vxc_buffer_free(&l->spares[--l->spare_count]);
    }
    l->spare_bytes = 0;
}
