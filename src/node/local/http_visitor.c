#include "node/local/http_visitor.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/system/clock.h"
#include "node/local/local_client.h"
#include "node/monitor/status_probe.h"
#include "node/node_internal.h"

#include <stdio.h>

int vxc_http_visitor_authenticate(struct vxc_node *node, const struct vxc_http_visitor *visitor,
                                  struct vxc_http_visitor_identity *identity, struct vxc_error *err)
{
    const struct vxc_connection_principal principal = {.certificate = visitor->certificate,
                                                       .address = visitor->address,
                                                       .source = VXC_SOURCE_ADMIN_PORT,
                                                       .is_exempt_from_limit = true};
    struct vxc_local_client *client;
    const struct vxc_reply *reply;
    int number;
    int rv;

    /* Without credentials, the connection would act as this program, with all permissions. */
    vxc_check(visitor->certificate != NULL || visitor->token[0] != '\0');
    client = vxc_local_client_open(node, &principal, NULL);
    if (client == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    number = vxc_local_client_add_hello(client, vxc_text(visitor->token), vxc_text(""));
    (void)vxc_local_client_wait(client, vxc_clock_now_ms() + VXC_STATUS_PROBE_TIMEOUT_MS);
    reply = vxc_local_client_reply(client, number);
    rv = reply->code == 0 ? 0 : vxc_error_set(err, reply->code, "%s", reply->message);
    if (rv == 0) {
        (void)snprintf(identity->user, sizeof identity->user, "%.*s", (int)reply->value.size,
                       (const char *)reply->value.data);
        identity->levels = (uint8_t)reply->number;
    }
    vxc_local_client_close(client);
    return rv;
}

void vxc_http_visitor_on_tls_reload(struct vxc_node *node, void *data,
                                    void (*on_reload)(void *data))
{
    node->tls.on_reload_data = data;
    node->tls.on_reload = on_reload;
}

/* ---- the audit log ---- */

enum { TEXT_SIZE = 256 }; /* bytes of a path or cause: more than the log shows */

struct denial_message {
    struct vxc_mailbox_message message; /* must be first */
    struct vxc_node *node;
    char user[VXC_USER_NAME_SIZE_MAX + 1]; /* "" = not authenticated */
    char address[VXC_CONNECTION_ADDRESS_SIZE];
    char path[TEXT_SIZE];
    char cause[TEXT_SIZE];
};

static void handle_denial(struct vxc_mailbox_message *message)
{
    struct denial_message *d = (struct denial_message *)(void *)message;
    const struct vxc_http_denial denial = {.user = d->user[0] != '\0' ? d->user : NULL,
                                           .address = d->address,
                                           .path = d->path,
                                           .cause = d->cause};

    vxc_gateway_audit_http(d->node->gateway, &denial);
    vxc_free(d);
}

void vxc_http_visitor_audit_denial(struct vxc_node *node, const struct vxc_http_denial *denial)
{
    struct denial_message *d = vxc_calloc(1, sizeof *d);

    if (d == NULL) {
        return; /* the request is still denied */
    }
    d->message.handler = handle_denial;
    d->node = node;
    (void)snprintf(d->user, sizeof d->user, "%s", denial->user != NULL ? denial->user : "");
    (void)snprintf(d->address, sizeof d->address, "%s", denial->address);
    (void)snprintf(d->path, sizeof d->path, "%s", denial->path);
    (void)snprintf(d->cause, sizeof d->cause, "%s", denial->cause);
    if (!vxc_mailbox_post(node->mailbox, &d->message)) {
        vxc_free(d);
    }
}
