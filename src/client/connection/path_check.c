/* Distinguishes an unreachable primary from a slow one.
 *
 * When a pong is overdue, the client opens TCP connections to the primary and to another member,
 * the control, and sends nothing on them. The kernel of a slow primary accepts its connection, and
 * in a congested network neither is accepted. Only if the control alone accepts does the client
 * leave early and report the primary. The test needs no TLS handshake.
 *
 * It is driven by a timer, because an application's event loop polls only one descriptor.
 */
#include "client/client_internal.h"

#include "base/minmax.h"
#include "base/planted.h"

#include <unistd.h>

enum { LOOKUP_POLL_MS = 20 };

static void close_socket(int fd)
{
    if (fd >= 0) {
        (void)close(fd);
    }
}

static bool has_connect_succeeded(int fd)
{
    return fd >= 0 && vxc_connect_result(fd, 0) == 0;
}

void vxc_path_check_stop(struct vxc_client *client)
{
    struct vxc_path_check *check = &client->path_check;

    if (check->state == VXC_PATH_RESOLVING) {
        (void)vxc_lookup_end(&check->lookup, NULL, NULL); /* discards the result */
    } else if (check->state == VXC_PATH_CONNECTING) {
        close_socket(check->primary_fd);
        close_socket(check->control_fd);
    }
    check->state = VXC_PATH_IDLE;
}

uint64_t vxc_path_check_due_ms(const struct vxc_client *client)
{
    const struct vxc_path_check *check = &client->path_check;
    const uint64_t silent_since_ms = vxc_core_silent_since_ms(client->core);
    const struct vxc_server *server = vxc_core_server(client->core);

    if (check->state != VXC_PATH_IDLE) {
        return check->due_ms;
    }
    if (silent_since_ms == UINT64_MAX || silent_since_ms == check->silent_since_ms ||
        !server->primary || VXC_PLANTED(path_not_checked)) {
        return UINT64_MAX;
    }
    return vxc_max_u64(silent_since_ms + VXC_CLIENT_PATH_CHECK_MS,
                       server->node_id == check->tested_id ? check->due_ms : 0);
}

/* Looks up another member to compare the primary with. On failure, there is no test, and the usual
 * timeout applies. */
static void begin_control_member_lookup(struct vxc_client *client)
{
    const struct vxc_endpoint *witness = vxc_router_pick_other_member(&client->router);
    struct vxc_path_check *check = &client->path_check;

    if (witness != NULL && vxc_lookup_begin(&check->lookup, witness->host, NULL) == 0) {
        check->control_member = *witness;
        check->state = VXC_PATH_RESOLVING;
    }
}

static void connect_to_primary_and_control(struct vxc_client *client)
{
    struct vxc_path_check *check = &client->path_check;
    struct vxc_addresses found;

    if (!vxc_lookup_is_done(&check->lookup)) {
        check->due_ms = vxc_client_now_ms(client) + LOOKUP_POLL_MS;
        return;
    }
    check->state = VXC_PATH_IDLE;
    if (vxc_lookup_end(&check->lookup, &found, NULL) == 0) {
        check->primary_fd =
            vxc_address_connect(&client->address, vxc_router_endpoint(&client->router)->port);
        check->control_fd = vxc_address_connect(&found.list[0], check->control_member.port);
        check->due_ms = vxc_client_now_ms(client) + VXC_CLIENT_PATH_CHECK_MS;
        check->state = VXC_PATH_CONNECTING;
    }
}

static bool finish_check(struct vxc_client *client)
{
    struct vxc_path_check *check = &client->path_check;
    const bool is_cut_off =
        has_connect_succeeded(check->control_fd) && !has_connect_succeeded(check->primary_fd);
    const bool leaves = is_cut_off && vxc_core_may_disconnect_safely(client->core);

    vxc_router_note_reachable(&client->router, !is_cut_off);
    vxc_path_check_stop(client);
    check->due_ms += leaves ? VXC_CLIENT_PATH_CHECK_PAUSE_MS : 0;
    return leaves;
}

bool vxc_path_check_turn(struct vxc_client *client)
{
    struct vxc_path_check *check = &client->path_check;
    const uint64_t silent_since_ms = vxc_core_silent_since_ms(client->core);

    if (silent_since_ms != check->silent_since_ms) {
        vxc_path_check_stop(client);
    }
    if (silent_since_ms == UINT64_MAX ||
        vxc_client_now_ms(client) < vxc_path_check_due_ms(client)) {
        return false;
    }
    if (check->state == VXC_PATH_CONNECTING) {
        return finish_check(client);
    }
    if (check->state == VXC_PATH_IDLE) {
        check->silent_since_ms = silent_since_ms;
        check->tested_id = vxc_core_server(client->core)->node_id;
        begin_control_member_lookup(client);
    }
    if (check->state == VXC_PATH_RESOLVING) {
        connect_to_primary_and_control(client);
    }
    return false;
}
