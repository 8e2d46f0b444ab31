/* Distinguishes an unreachable primary from a slow one.
 *
 * When a pong is overdue, the client opens a TCP connection to the same address and sends nothing
 * on it. The kernel of a slow primary accepts it, and the client keeps waiting. Otherwise it
 * leaves early, and reports the primary to the other members. The test needs no TLS handshake, so
 * it adds little to an overload.
 *
 * It is driven by a timer, because an application's event loop polls only one descriptor. */
#include "client/client_internal.h"

#include "base/order.h"
#include "base/planted.h"

#include <unistd.h>

void vxc_path_check_stop(struct vxc_client *client)
{
    if (client->path_check.fd >= 0) {
        (void)close(client->path_check.fd); /* it has carried nothing */
        client->path_check.fd = -1;
    }
}

uint64_t vxc_path_check_due_ms(const struct vxc_client *client)
{
    const struct vxc_path_check *check = &client->path_check;
    const uint64_t silent_ms = vxc_core_silent_since_ms(client->core);

    if (check->fd >= 0) {
        return check->due_ms;
    }
    if (silent_ms == UINT64_MAX || silent_ms == check->silent_ms ||
        !vxc_core_server(client->core)->primary || !vxc_router_has_others(&client->router) ||
        VXC_PLANTED(path_not_checked)) {
        return UINT64_MAX;
    }
    return vxc_max_u64(silent_ms + VXC_CLIENT_PATH_CHECK_MS, check->due_ms);
}

bool vxc_path_check_turn(struct vxc_client *client)
{
    struct vxc_path_check *check = &client->path_check;
    const uint64_t silent_ms = vxc_core_silent_since_ms(client->core);

    if (silent_ms != check->silent_ms) {
        vxc_path_check_stop(client);
    }
    if (silent_ms == UINT64_MAX || vxc_client_now_ms(client) < vxc_path_check_due_ms(client)) {
        return false;
    }
    if (check->fd < 0) { /* if this fails, the usual timeout applies */
        check->fd = vxc_address_connect(&client->address, vxc_router_place(&client->router)->port);
        check->silent_ms = silent_ms;
        check->due_ms = vxc_client_now_ms(client) + VXC_CLIENT_PATH_CHECK_MS;
        return false;
    }
    const bool is_reachable = vxc_connect_result(check->fd, 0) == 0;
    const bool leaves = !is_reachable && vxc_core_may_leave(client->core);

    vxc_router_note_reachable(&client->router, is_reachable);
    vxc_path_check_stop(client);
    check->due_ms += leaves ? VXC_CLIENT_PATH_CHECK_PAUSE_MS : 0;
    return leaves;
}
