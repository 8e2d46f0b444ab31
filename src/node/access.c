#include "node/access.h"

#include "base/text/base64.h"
#include "base/text/endpoint.h"
#include "fsm/tenants/user.h"
#include "node/node_internal.h"

#include <string.h>

bool vxc_node_refuses_anonymous(const struct vxc_node *n)
{
    return n->options.require_auth ||
           (vxc_node_uses_tls(n) && !vxc_host_is_loopback(n->options.host) &&
            !vxc_config_is_plaintext(&n->options));
}

bool vxc_node_checks_accounts(const struct vxc_node *n)
{
    return n->options.host == NULL || strcmp(n->options.host, n->options.accept_plaintext_on) != 0;
}

static void generate_token(struct vxc_node *n)
{
    char *secret = stpcpy(n->access.token, VXC_LOCAL_TOKEN_NAME);

    n->clock->random(n->clock->data, secret, VXC_TOKEN_SECRET_SIZE);
    vxc_base64_spell_random(secret, VXC_TOKEN_SECRET_SIZE);
    secret[VXC_TOKEN_SECRET_SIZE] = '\0';
}

int vxc_node_open_local_token(struct vxc_node *n, struct vxc_error *err)
{
    char *token = n->access.token;
    const size_t size = sizeof n->access.token - 1;

    if (vxc_node_refuses_anonymous(n)) {
        return 0;
    }
    vxc_identity_read_line(&n->identity, VXC_LOCAL_TOKEN_FILE, token, size + 1);
    if (strlen(token) == size &&
        strncmp(token, VXC_LOCAL_TOKEN_NAME, strlen(VXC_LOCAL_TOKEN_NAME)) == 0) {
        return 0;
    }
    token[0] = '\0';
    if (vxc_listener_account_check(n->listener) != VXC_ACCOUNT_CHECK_IMPOSSIBLE) {
        return 0;
    }
    generate_token(n);
    return vxc_identity_write_file(&n->identity, VXC_LOCAL_TOKEN_FILE, vxc_slice_of_string(token),
                                   err);
}

void vxc_node_warn_about_auth(struct vxc_node *n)
{
    if (!n->access.has_warned && n->options.host != NULL && n->options.require_auth &&
        !vxc_node_uses_tls(n) && !vxc_fsm_has_users(n->fsm) && vxc_replica_is_ready(n->replica)) {
        n->access.has_warned = true;
        vxc_logger_event(&n->logger, VXC_LOGGED_AUTH_IMPOSSIBLE,
                         "why=\"--require-auth is set, but there are no users and no TLS\" "
                         "do=\"add --tls, or start once without --require-auth and add an "
                         "operator\"");
    }
}
