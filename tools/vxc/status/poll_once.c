#include "tools/vxc/status/poll_once.h"

#include "base/error.h"
#include "base/minmax.h"
#include "base/system/clock.h"

/* ---- identity ---- */

/* A node may have two addresses. The id that a node reports takes precedence over the member list,
 * and the address in the member list over an endpoint. */
static void merge_rows_of_same_node(struct vxc_status_poll *status_poll)
{
    for (size_t i = 0; i < status_poll->count;) {
        struct vxc_status_poll_row *row = &status_poll->rows[i], *first = status_poll->rows;

        if (row->status != NULL) {
            row->id = row->parsed->node_id;
        }
        while (first < row && (row->id == 0 || first->id != row->id ||
                               vxc_statuses_show_split_brain(first->parsed, row->parsed))) {
            first++;
        }
        if (first == row) {
            i++;
            continue;
        }
        if (first->status == NULL && row->status != NULL) {
            vxc_status_poll_disconnect(first);
            first->status = json_incref(row->status);
            first->parsed = row->parsed;
            first->requested_ms = first->sampled_ms = row->requested_ms;
            first->is_indirect = row->is_indirect;
            first->client = row->client;
            row->parsed = NULL;
            row->client = NULL;
        }
        vxc_status_poll_remove(status_poll, i);
    }
}

/* ---- polling once ---- */

/* A node at its connection limit still accepts this client name. */
#define CLIENT_NAME "vxc status"

/* A member without a usable address is shown as unreachable. */
[[nodiscard]] static int request_row_status(struct vxc_status_poll *status_poll,
                                            struct vxc_status_poll_row *row)
{
    const int rv = vxc_status_poll_request(status_poll, row);

    return rv == VXC_EADDRESS ? VXC_OK : rv;
}

/* Waits for I/O or a timer, and handles it. */
static void wait_and_dispatch(struct vxc_status_poll *status_poll)
{
    struct pollfd fds[VXC_STATUS_POLL_MAX];
    int64_t wait_ms = -1; /* every request has a deadline */

    const nfds_t count = vxc_status_poll_fds(status_poll, fds, &wait_ms);
    if (count > 0) {
        (void)poll(fds, count, (int)wait_ms);
    }
    vxc_status_poll_dispatch(status_poll);
}

static void await_all(struct vxc_status_poll *status_poll)
{
    vxc_status_poll_dispatch(status_poll);
    while (vxc_status_poll_is_waiting(status_poll)) {
        wait_and_dispatch(status_poll);
    }
}

/* Polls all rows and the endpoints, then disconnects. Returns 0, or an exit status after a
 * message. */
[[nodiscard]] static int poll_once(struct vxc_cli *cli, struct vxc_status_poll *status_poll,
                                   uint64_t timeout_ms)
{
    int rv = VXC_OK;

    status_poll->client_name = CLIENT_NAME;
    status_poll->timeout_ms = timeout_ms;
    vxc_status_poll_add_endpoints(status_poll);
    for (size_t i = 0; rv == VXC_OK && i < status_poll->count; i++) {
        rv = request_row_status(status_poll, &status_poll->rows[i]);
    }
    if (rv == VXC_OK) {
        await_all(status_poll);
    }
    for (size_t i = 0; i < status_poll->count; i++) {
        vxc_status_poll_disconnect(&status_poll->rows[i]);
    }
    return rv == VXC_OK ? 0 : vxc_cli_fail_code(cli, rv, "");
}

int vxc_poll_once(struct vxc_cli *cli, const struct vxc_members *members,
                  struct vxc_status_poll *status_poll)
{
    bool has_response = false;

    *status_poll = (struct vxc_status_poll){.endpoints = cli->endpoints};
    if (cli->client != NULL) {
        vxc_client_cluster_id(cli->client, &status_poll->cluster);
    }
    for (size_t i = 0; i < members->count; i++) {
        (void)vxc_status_poll_add(status_poll, members->list[i].id, members->list[i].address);
    }
    const int rv = poll_once(cli, status_poll, vxc_min_u64(cli->timeout_ms, VXC_STATUS_POLL_MS));
    for (size_t i = 0; i < status_poll->count; i++) {
        has_response = has_response || status_poll->rows[i].status != NULL;
    }
    for (const struct vxc_status_poll_row *r = status_poll->rows;
         r < status_poll->rows + status_poll->count; r++) {
        if (r->err.code == VXC_EDENIED && has_response) {
            vxc_cli_print_message(cli, "%s denies access: %s", r->address, r->err.text);
        } else if (r->cause == VXC_FAILURE_UNSUPPORTED && r->status == NULL && has_response) {
            vxc_cli_print_message(cli, "%s is running, but counts as unreachable: %s", r->address,
                                  r->err.text);
        }
    }
    merge_rows_of_same_node(status_poll);
    vxc_status_poll_sort(status_poll);
    return rv;
}

json_t *vxc_poll_once_request(struct vxc_cli *cli, const char *address, uint64_t timeout_ms,
                              struct vxc_poll_once_response *response)
{
    struct vxc_status_poll status_poll = {.endpoints = address};
    const struct vxc_status_poll_row *row = &status_poll.rows[0];

    (void)poll_once(cli, &status_poll, timeout_ms); /* a failure leaves the row without a status */
    if (response != NULL) {
        *response = (struct vxc_poll_once_response){.err = row->err, .cause = row->cause};
        response->parsed = row->parsed != NULL ? *row->parsed : response->parsed;
    }
    json_t *status = json_incref(row->status);
    vxc_status_poll_free(&status_poll);
    return status;
}

/* ---- discovering members ---- */

/* round 1 polls all responding nodes; round 2 those whose response aged while slower nodes
 * responded */
enum { REFRESH_ROUNDS = 2 };

/* Polls a member unless it has a row already. */
[[nodiscard]] static int add_member(struct vxc_status_poll *status_poll, const json_t *member)
{
    const uint64_t id = vxc_status_number(member, "id");
    const char *address = json_string_value(json_object_get(member, "address"));
    struct vxc_status_poll_row *row;

    if (address == NULL) {
        return VXC_OK;
    }
    for (row = status_poll->rows; row < status_poll->rows + status_poll->count; row++) {
        if (strcmp(row->address, address) == 0) {
            row->id = row->id == 0 ? id : row->id;
            return VXC_OK;
        }
        if (vxc_status_number(row->status, "node_id") == id) {
            return VXC_OK;
        }
    }
    row = vxc_status_poll_add(status_poll, id, address);
    return row == NULL ? VXC_OK : request_row_status(status_poll, row);
}

[[nodiscard]] static int add_members(struct vxc_status_poll *status_poll,
                                     struct vxc_status_poll_row *row)
{
    const json_t *members = json_object_get(row->status, "members");
    int rv = VXC_OK;

    if (json_array_size(members) > 0) {
        vxc_status_poll_learn_cluster_id(status_poll, row);
    }
    for (size_t i = 0; rv == VXC_OK && i < json_array_size(members); i++) {
        rv = add_member(status_poll, json_array_get(members, i));
    }
    return rv;
}

int vxc_poll_once_discover(struct vxc_cli *cli, uint64_t timeout_ms,
                           struct vxc_status_poll *status_poll, vxc_poll_once_done_cb is_done,
                           const void *data)
{
    bool done = false;
    int rv = VXC_OK;

    *status_poll = (struct vxc_status_poll){
        .endpoints = cli->endpoints, .client_name = CLIENT_NAME, .timeout_ms = timeout_ms};
    vxc_status_poll_add_endpoints(status_poll);
    for (size_t i = 0; rv == VXC_OK && i < status_poll->count; i++) {
        rv = request_row_status(status_poll, &status_poll->rows[i]);
    }
    while (rv == VXC_OK && !done && vxc_status_poll_is_waiting(status_poll)) {
        wait_and_dispatch(status_poll);
        for (size_t i = 0; rv == VXC_OK && !done && i < status_poll->count; i++) {
            done = is_done != NULL && is_done(&status_poll->rows[i], data);
            rv = done ? VXC_OK : add_members(status_poll, &status_poll->rows[i]);
        }
    }
    for (size_t i = 0; i < status_poll->count; i++) {
        if (status_poll->rows[i].status == NULL) {
            vxc_status_poll_disconnect(&status_poll->rows[i]);
        }
    }
    merge_rows_of_same_node(status_poll);
    vxc_status_poll_sort(status_poll);
    return rv == VXC_OK ? 0 : vxc_cli_fail_code(cli, rv, "");
}

static bool is_older_than_round_trip(const struct vxc_status_poll_row *row, uint64_t now_ms)
{
    return now_ms - row->responded_ms > row->responded_ms - row->requested_ms;
}

int vxc_poll_once_refresh(struct vxc_cli *cli, struct vxc_status_poll *status_poll)
{
    for (int round = 0; round < REFRESH_ROUNDS; round++) {
        const uint64_t now_ms = vxc_clock_now_ms();

        for (struct vxc_status_poll_row *r = status_poll->rows;
             r < status_poll->rows + status_poll->count; r++) {
            const bool is_due =
                r->status != NULL && (round == 0 || is_older_than_round_trip(r, now_ms));
            const int rv = is_due ? request_row_status(status_poll, r) : VXC_OK;

            if (rv != VXC_OK) {
                return vxc_cli_fail_code(cli, rv, "");
            }
        }
        await_all(status_poll);
    }
    return 0;
}
