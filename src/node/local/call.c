/* vxc_node_call(): runs one request of the embedding program through a temporary local client. */
#include "base/system/clock.h"
#include "client/payload/payload.h"
#include "node/local/local_client.h"
#include "node/node_internal.h"

#include <limits.h>
#include <poll.h>

[[nodiscard]] static int validate_call(struct vxc_node *n, const struct vxc_request *request,
                                       struct vxc_error *err)
{
    if (n == NULL || request == NULL) {
        return vxc_error_set(err, VXC_EINVAL, "the %s is NULL", n == NULL ? "node" : "request");
    }
    if (!vxc_node_is_started(n)) {
        return vxc_error_set(err, VXC_EINVAL, "the node is not started");
    }
    if (n->dispatching || vxc_mailbox_is_driver(n->mailbox)) {
        return vxc_error_set(err, VXC_EINVAL, "cannot wait for a response inside a callback");
    }
    if (vxc_message_has_trait((uint16_t)request->operation, VXC_TRAIT_STATEFUL)) {
        return vxc_error_set(
            err, VXC_EINVAL,
            "operation %d requires a session or a connection: use a client, or vxc_node_connect()",
            request->operation);
    }
    return 0;
}

/* Like vxc_local_client_wait(), but drives the node unless another thread does. */
static bool wait_or_run_node_loop(struct vxc_node *n, struct vxc_local_client *client,
                                  uint64_t deadline_ms)
{
    bool is_running = true;

    if (vxc_mailbox_has_driver(n->mailbox)) {
        return vxc_local_client_wait(client, deadline_ms);
    }
    while (!vxc_local_client_wait(client, 0)) {
        const uint64_t now_ms = vxc_clock_now_ms();
        struct pollfd fd = {.fd = vxc_node_fd(n), .events = POLLIN};
        int wait_ms = vxc_node_timeout_ms(n);

        if (!is_running || now_ms >= deadline_ms) {
            return false;
        }
        if (deadline_ms - now_ms < INT_MAX &&
            (wait_ms < 0 || (int)(deadline_ms - now_ms) < wait_ms)) {
            wait_ms = (int)(deadline_ms - now_ms);
        }
        (void)poll(&fd, 1, wait_ms); /* an early dispatch does no harm */
        is_running = vxc_node_dispatch(n);
    }
    return true;
}

/* Sets *reply to the response or the connection's error. A returned error overrides *reply. */
[[nodiscard]] static int send_and_wait(struct vxc_node *n, struct vxc_local_client *client,
                                       const struct vxc_request *request, uint32_t max_staleness_ms,
                                       struct vxc_reply *reply, struct vxc_error *err)
{
    const int64_t timeout_ms = request->timeout_ms == 0 ? VXC_NODE_CALL_MS : request->timeout_ms;
    const bool is_write = !vxc_operation_is_read(request->operation);
    const int limit_request = is_write || max_staleness_ms == 0
                                  ? -1
                                  : vxc_local_client_limit_staleness(client, max_staleness_ms);
    const int number = vxc_local_client_add(client, request);
    const bool is_sent = vxc_local_client_send(client);
    const bool is_done = wait_or_run_node_loop(
        n, client, timeout_ms < 0 ? UINT64_MAX : vxc_clock_now_ms() + (uint64_t)timeout_ms);

    if (vxc_local_client_take_reply(client, number, reply)) {
        /* A read is valid only if the node accepted its staleness limit. */
        return limit_request < 0 || reply->code != 0
                   ? 0
                   : vxc_local_client_await(client, limit_request, NULL, err);
    }
    if (!is_done && n->state == VXC_STATE_STOPPED) {
        return vxc_error_set(err, VXC_ECLOSED, "the node has been stopped");
    }
    if (!is_done) {
        return vxc_error_set(err, VXC_ETIMEOUT, "timed out waiting for a response%s",
                             is_write ? "; the request may still take effect" : "");
    }
    /* A connection over the limit is closed before anything is read from it. */
    if (is_write && is_sent && reply->code != VXC_ELIMIT) {
        return vxc_error_set(err, VXC_EUNKNOWN, "%.400s; the outcome is unknown", reply->message);
    }
    return 0;
}

int vxc_node_call(struct vxc_node *n, const struct vxc_request *request, struct vxc_reply *reply)
{
    return vxc_node_call_within(n, request, 0, reply);
}

int vxc_node_call_within(struct vxc_node *n, const struct vxc_request *request,
                         uint32_t max_staleness_ms, struct vxc_reply *reply)
{
    const struct vxc_connection_principal program = {0};
    struct vxc_local_client *client = NULL;
    struct vxc_reply result = {.message = ""};
    struct vxc_error err = {0};
    int rv = validate_call(n, request, &err);

    if (rv == 0 && (client = vxc_local_client_open(n, &program, NULL)) == NULL) {
        rv = vxc_error_set(&err, VXC_ENOMEM, "%s", vxc_strerror(VXC_ENOMEM));
    }
    rv = rv != 0 ? rv : send_and_wait(n, client, request, max_staleness_ms, &result, &err);
    vxc_local_client_close(client);
    if (rv != 0) {
        vxc_reply_fail(&result, rv, err.text);
    } else if (result.code != 0 && result.message[0] == '\0') {
        result.message = vxc_strerror(result.code);
    }
    rv = result.code;
    if (reply == NULL) {
        vxc_reply_free(&result);
    } else {
        *reply = result;
    }
    return rv;
}
