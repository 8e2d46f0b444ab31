/* Connections beyond connections_max, and those that take no place (conn.h). */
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
        l->refused_total++; /* it will not come back for it */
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

/* Who has not said a word goes first, then who has been there longest. But those who have spoken,
 * and stay, keep at most half of the places: a member needs some time for its first word. */
static void make_room_for_guest(struct vxc_listener *l)
{
    struct vxc_conn *oldest[2] = {NULL, NULL}; /* silent ones, and others */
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
