/* Who may use a node without credentials.
 *
 * On loopback, that is the node's own account and root. Where the kernel cannot name the account of
 * a connection, the node writes a token to DIR/token instead, which only they can read. The token
 * outlasts a restart, so that clients can reconnect and a full disk needs no new file.
 */
#ifndef VXC_NODE_ACCESS_H
#define VXC_NODE_ACCESS_H

#include "base/error.h"
#include "base/limits.h"

#define VXC_LOCAL_TOKEN_FILE "token"
#define VXC_LOCAL_TOKEN_NAME "local."

struct vxc_node;

struct vxc_node_access {
    /* the contents of DIR/token; "" = none */
    char token[sizeof VXC_LOCAL_TOKEN_NAME + VXC_TOKEN_SECRET_SIZE];
    bool has_warned; /* that no client can authenticate */
};

/* Whether clients and peers must authenticate. */
bool vxc_node_refuses_anonymous(const struct vxc_node *node);
/* False if --i-accept-plaintext-on has opened the node to everyone who can reach it. */
bool vxc_node_checks_accounts(const struct vxc_node *node);

/* Reads DIR/token, and creates it if the open listener needs one. */
[[nodiscard]] int vxc_node_open_local_token(struct vxc_node *node, struct vxc_error *err);

/* Called each turn. Logs once if --require-auth leaves no way to authenticate. */
void vxc_node_warn_about_auth(struct vxc_node *node);

#endif
