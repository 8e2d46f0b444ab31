/* Warnings about --require-auth that depend on whether the state has users. */
#include "fsm/tenants/user.h"
#include "node/node_internal.h"

void vxc_node_warn_about_auth(struct vxc_node *n)
{
    if (n->warned_about_auth || n->options.host == NULL) {
        return;
    }
    if (!n->options.require_auth && vxc_fsm_has_users(n->fsm)) {
        n->warned_about_auth = true;
        vxc_logger_event(&n->logger, VXC_LOGGED_AUTH_NOT_REQUIRED,
                         "why=\"the cluster has users, but implicit access is enabled\" "
                         "do=\"start vxcd with --require-auth\"");
    } else if (n->options.require_auth && !vxc_node_uses_tls(n) && !vxc_fsm_has_users(n->fsm) &&
               vxc_replica_is_ready(n->replica)) {
        n->warned_about_auth = true;
        vxc_logger_event(&n->logger, VXC_LOGGED_AUTH_IMPOSSIBLE,
                         "why=\"--require-auth is set, but there are no users and no TLS\" "
                         "do=\"add --tls, or start once without --require-auth and add an "
                         "operator\"");
    }
}
