/* Decides who may read what on the admin port. It knows no HTTP or TLS library.
 *
 * Probes are open. Everything else needs a certificate or a token, except on loopback without
 * --require-auth. Even there, application data needs them if the node's client port does. Each
 * request is authenticated again, so a revocation also applies to open connections. Every refusal
 * is in the audit log. */
#ifndef VXC_TOOLS_VXCD_ACCESS_H
#define VXC_TOOLS_VXCD_ACCESS_H

#include "base/error.h"
#include "credentials.h"
#include "gateway/gateway.h"
#include "vxc/node.h"

enum access_need {
    ACCESS_OPEN,
    ACCESS_MONITOR,
    ACCESS_OPERATOR,
    ACCESS_DATA /* an operator, and no request that another web origin has caused */
};

/* HTTP statuses. */
enum access_status {
    ACCESS_GRANTED = 200,
    ACCESS_UNAUTHENTICATED = 401,
    ACCESS_FORBIDDEN = 403,
    ACCESS_UNDECIDED = 503
};

struct access {
    struct vxc_node *node; /* borrowed */
    bool is_implicit;      /* a request without credentials is an operator's */
    bool protects_data;    /* except for ACCESS_DATA */
};

/* All borrowed. */
struct access_request {
    enum access_need need;
    const char *path;
    const char *address;                       /* of the peer, "HOST:PORT" */
    const char *host;                          /* the header; NULL = none */
    const char *fetch_site;                    /* the same, of Sec-Fetch-Site */
    const char *authorization;                 /* the same */
    unsigned authorization_count;              /* of such headers */
    const struct vxc_certificate_shown *shown; /* NULL = no certificate */
};

struct access_decision {
    enum access_status status;
    bool is_authenticated;
    bool may_read_data;           /* if an operator's request was granted */
    char token[CREDENTIALS_SIZE]; /* that it was granted by; "" = none */
    struct vxc_error why;         /* it was not */
};

/* Takes at most twice VXC_PROBE_TIMEOUT_MS. */
void access_decide(const struct access *access, const struct access_request *request,
                   struct access_decision *decision);

#endif
