/* Guest connections above connections_max, and connections that are exempt from that limit
 * (conn.h).
 */
#include "base/check.h"
#include "base/error.h"
#include "net/conn_internal.h"

bool vxc_conn_is_guest(const struct vxc_conn *conn)
{
    return conn->place == PLACE_GUEST;
}

void vxc_guests_leave(struct vxc_conn *conn)
{
    TAILQ_REMOVE(&conn->listener->guests, conn, of_guests);
    conn->listener->guest_count--;
}

bool vxc_conn_take_place(struct vxc_conn *conn)
{
    struct vxc_listener *l = conn->listener;

    vxc_check(conn->place == PLACE_GUEST && conn->life != CONN_CLOSING);
    if (vxc_listener_count(l) >= l->connections_max) {
        l->refused_total++; /* the caller refuses the guest */
        return false;
    }
    vxc_guests_leave(conn);
    conn->place = PLACE_TAKEN;
    l->uncounted--;
    return true;
}

void vxc_conn_set_apart(struct vxc_conn *conn)
{
    vxc_check(conn->place == PLACE_TAKEN || conn->place == PLACE_GUEST);
    if (conn->life == CONN_CLOSING) {
        return;
    }
    if (conn->place == PLACE_GUEST) {
        vxc_guests_leave(conn);
    } else {
        conn->listener->uncounted++;
    }
    conn->place = PLACE_APART;
}

/* Closes the oldest guest that has sent no frame. If the others take more than half of the guest
 * slots, or there is no such guest, closes the oldest of the others: a member needs time for its
 * first frame. */
static void make_room_for_guest(struct vxc_listener *l)
{
    struct vxc_conn *oldest[2] = {NULL, NULL}; /* indexed by has_first_frame */
    uint32_t greeted = 0;
    struct vxc_conn *c;

    TAILQ_FOREACH(c, &l->guests, of_guests)
    {
        greeted += c->greeted;
        if (oldest[c->greeted] == NULL) {
            oldest[c->greeted] = c;
        }
    }
    l->refused_total++;
    vxc_conn_abort(oldest[oldest[0] == NULL || greeted > l->guests_max / 2], VXC_ELIMIT,
                   "connection limit reached; closed to admit a newer connection");
}

bool vxc_guests_receive(struct vxc_conn *conn)
{
    struct vxc_listener *l = conn->listener;

    if (l->guests_max == 0) {
        l->refused_total++;
        vxc_conn_close(conn);
        return false;
    }
    if (l->guest_count == l->guests_max) {
        make_room_for_guest(l);
    }
    TAILQ_INSERT_TAIL(&l->guests, conn, of_guests);
    l->guest_count++;
    l->uncounted++;
    conn->place = PLACE_GUEST;
    return true;
}
