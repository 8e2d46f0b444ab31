/* Guest connections above connections_max, and connections that are exempt from that limit
 * (conn.h).
 */
#include "base/check.h"
#include "base/error.h"
#include "net/conn_internal.h"

bool vxc_conn_is_guest(const struct vxc_conn *conn)
{
    return conn->slot == SLOT_GUEST;
}

void vxc_guests_remove(struct vxc_conn *conn)
{
    TAILQ_REMOVE(&conn->listener->guests, conn, guest_link);
    conn->listener->guest_count--;
}

bool vxc_conn_promote_guest(struct vxc_conn *conn)
{
    struct vxc_listener *l = conn->listener;

    vxc_check(conn->slot == SLOT_GUEST && conn->state != CONN_CLOSING);
    if (vxc_listener_count(l) >= l->connections_max) {
        l->refused_total++; /* counts as refused, even if the owner still serves the guest */
        return false;
    }
    vxc_guests_remove(conn);
    conn->slot = SLOT_REGULAR;
    l->uncounted--;
    return true;
}

void vxc_conn_exempt_from_limit(struct vxc_conn *conn)
{
    vxc_check(conn->slot == SLOT_REGULAR || conn->slot == SLOT_GUEST);
    if (conn->state == CONN_CLOSING) {
        return;
    }
    if (conn->slot == SLOT_GUEST) {
        vxc_guests_remove(conn);
    } else {
        conn->listener->uncounted++;
    }
    conn->slot = SLOT_EXEMPT;
}

/* Closes the oldest guest that has sent no frame. But if there is none, or guests that have sent a
 * frame take more than half of the guest slots, closes the oldest of those, so that a member has
 * time for its first frame. */
static void evict_guest(struct vxc_listener *l)
{
    struct vxc_conn *oldest[2] = {NULL, NULL}; /* indexed by has_first_frame */
    uint32_t active_count = 0;
    struct vxc_conn *c;

    TAILQ_FOREACH(c, &l->guests, guest_link)
    {
        active_count += c->has_first_frame;
        if (oldest[c->has_first_frame] == NULL) {
            oldest[c->has_first_frame] = c;
        }
    }
    l->refused_total++;
    vxc_conn_abort(oldest[oldest[0] == NULL || active_count > l->guests_max / 2], VXC_ELIMIT,
                   "connection limit reached; closed to admit a newer connection");
}

bool vxc_guests_add(struct vxc_conn *conn)
{
    struct vxc_listener *l = conn->listener;

    if (l->guests_max == 0) {
        l->refused_total++;
        vxc_conn_close(conn);
        return false;
    }
    if (l->guest_count == l->guests_max) {
        evict_guest(l);
    }
    TAILQ_INSERT_TAIL(&l->guests, conn, guest_link);
    l->guest_count++;
    l->uncounted++;
    conn->slot = SLOT_GUEST;
    return true;
}
