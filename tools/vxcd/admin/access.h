/* Authorizes requests on the admin port, independently of any HTTP or TLS library.
 *
 * Probes are open. Everything else needs a certificate or a token, except on loopback without
 * --require-auth. There, everyone may monitor, and a trusted account may use the web UI, but sees
 * application data only if the node's client port needs no credentials either. Each request is
 * authenticated again, so a revocation also applies to open connections. Every refusal is in the
 * audit log.
 */
#ifndef VXC_TOOLS_VXCD_ACCESS_H
#define VXC_TOOLS_VXCD_ACCESS_H

#include "base/error.h"
#include "credentials.h"
#include "gateway/gateway.h"
#include "vxc/node.h"

enum access_level {
    ACCESS_OPEN,
    ACCESS_MONITOR,
    ACCESS_OPERATOR,
    ACCESS_DATA /* an operator, and not a cross-origin request */
};

/* HTTP statuses. */
enum access_status {
    ACCESS_GRANTED = 200,
    ACCESS_UNAUTHENTICATED = 401,
    ACCESS_FORBIDDEN = 403,
    ACCESS_UNDECIDED = 503
};

struct access_policy {
    struct vxc_node *node; /* borrowed */
    bool allows_anonymous; /* loopback without --require-auth */
    enum vxc_account_check account_check;
    bool protects_data; /* ACCESS_DATA needs credentials even if allows_anonymous */
};

/* All borrowed. */
struct access_request {
    enum access_level required_level;
    int socket;
    const char *path;
    const char *address;       /* of the peer, "HOST:PORT" */
    const char *host;          /* Host header, or NULL */
    const char *fetch_site;    /* Sec-Fetch-Site header, or NULL */
    const char *authorization; /* Authorization header, or NULL */
    unsigned authorization_count;
    const struct vxc_client_certificate *certificate; /* NULL = no certificate */
};

struct access_decision {
    enum access_status status;
    bool is_authenticated;
    bool may_read_data;           /* valid if operator access was granted */
    char token[CREDENTIALS_SIZE]; /* the token that granted access; "" = none */
    struct vxc_error why;         /* reason for a refusal */
};

/* Takes at most twice VXC_STATUS_PROBE_TIMEOUT_MS. */
void access_decide(const struct access_policy *access, const struct access_request *request,
                   struct access_decision *decision);

#endif
