#include "access.h"

#include "base/text/endpoint.h"
#include "base/text/json_view.h"
#include "node/local/http_visitor.h"
#include "node/monitor/status_probe.h"

#include <stdio.h>
#include <string.h>

/* Guards against DNS rebinding: a foreign web page can make its own name resolve to this machine,
 * but the browser then sends that name as Host. The attack gains nothing where credentials are
 * needed, because they stay with their origin. Probes are exempt: they are open on every address,
 * and a proxy sends its own name. */
static bool is_loopback_host(const char *host)
{
    struct vxc_endpoint endpoint;
    char text[VXC_ENDPOINT_HOST_MAX + 16];

    if (host == NULL) {
        return true; /* not a browser */
    }
    (void)snprintf(text, sizeof text, strrchr(host, ':') > strrchr(host, ']') ? "%s" : "%s:80",
                   host);
    return vxc_endpoint_parse(text, strlen(text), &endpoint) == 0 &&
           vxc_host_is_loopback(endpoint.host);
}

static enum access_status refuse(const struct access_policy *a,
                                 const struct access_request *request, enum access_status status,
                                 const char *user, const struct vxc_error *why)
{
    const struct vxc_http_denial denial = {
        .user = user, .address = request->address, .path = request->path, .cause = why->text};

    vxc_http_visitor_audit_denial(a->node, &denial);
    return status;
}

/* Returns 0 if the node's event loop responds. If it does not, the caller must send it no request,
 * because those would pile up. */
[[nodiscard]] static int probe_node(const struct access_policy *a, bool *has_state,
                                    struct vxc_error *why)
{
    struct vxc_buffer status = {0};
    double delay_s;
    const int rv = vxc_node_probe_status(a->node, &status, &delay_s, why);

    if (rv == 0) {
        *has_state = !vxc_json_member_is(vxc_buffer_slice(&status), "role", "\"repairing\"");
    } else {
        const struct vxc_error cause = *why;

        (void)vxc_error_set(why, rv, "the node is not responding: %s", cause.text);
    }
    vxc_buffer_free(&status);
    return rv;
}

static enum access_status authorize(const struct access_policy *a,
                                    const struct access_request *request, bool has_state,
                                    struct access_decision *d)
{
    const struct vxc_http_visitor visitor = {
        .address = request->address, .certificate = request->certificate, .token = d->token};
    const bool needs_operator = request->required_level >= ACCESS_OPERATOR;
    const unsigned bit = VXC_LEVEL_BIT(needs_operator ? VXC_LEVEL_OPERATOR : VXC_LEVEL_MONITOR);
    struct vxc_http_visitor_identity identity;
    const int rv = vxc_http_visitor_authenticate(a->node, &visitor, &identity, &d->why);

    if (rv != 0) { /* a node without its state cannot verify credentials */
        return rv == VXC_EDENIED && has_state ? ACCESS_UNAUTHENTICATED : ACCESS_UNDECIDED;
    }
    if ((identity.levels & bit) == 0) {
        (void)vxc_error_set(&d->why, VXC_EDENIED,
                            needs_operator
                                ? "user %s lacks the operator permission, which the web UI requires"
                                : "user %s lacks the monitor or operator permission",
                            identity.user);
        return refuse(a, request, ACCESS_FORBIDDEN, identity.user, &d->why);
    }
    d->is_authenticated = d->may_read_data = true;
    return ACCESS_GRANTED;
}

/* A reverse proxy in front of an open port may forward its own login, which is ignored. */
static bool is_anonymous(const struct access_request *request, enum credentials_kind kind)
{
    return request->authorization_count == 0 || kind == CREDENTIALS_PASSWORD ||
           kind == CREDENTIALS_UNSUPPORTED;
}

/* Why the request may come from a foreign web page, or NULL. A browser does not let that page read
 * the response, but its size and timing would reveal which keys exist. */
static const char *cross_origin_refusal_reason(const struct access_policy *a,
                                               const struct access_request *request)
{
    const char *site = request->fetch_site;

    if (request->required_level != ACCESS_OPEN && a->allows_anonymous &&
        !is_loopback_host(request->host)) {
        return "the Host header must be a loopback address, such as 127.0.0.1";
    }
    if (request->required_level == ACCESS_DATA && site != NULL &&
        strcmp(site, "same-origin") != 0 && strcmp(site, "none") != 0) {
        return "another web origin sent this request; open the web UI itself";
    }
    return NULL;
}

static const char *account_refusal_reason(enum vxc_account account)
{
    return account == VXC_ACCOUNT_OTHER
               ? "authentication required: only the node's own account and root need no "
                 "credentials; enter as the password a token from: vxc user add NAME --grant "
                 "operator --token-out FILE"
               : vxc_gateway_account_refusal(account);
}

static enum access_status decide(const struct access_policy *a,
                                 const struct access_request *request, struct access_decision *d)
{
    const enum credentials_kind kind = request->authorization_count == 1
                                           ? credentials_parse(request->authorization, d->token)
                                           : CREDENTIALS_MALFORMED;
    const bool allows_anonymous =
        a->allows_anonymous && !(request->required_level == ACCESS_DATA && a->protects_data);
    const char *foreign = cross_origin_refusal_reason(a, request);
    bool has_state = false;

    if (foreign != NULL) {
        (void)vxc_error_set(&d->why, VXC_EDENIED, "%s", foreign);
        return probe_node(a, &has_state, &(struct vxc_error){0}) == 0
                   ? refuse(a, request, ACCESS_FORBIDDEN, NULL, &d->why)
                   : ACCESS_FORBIDDEN;
    }
    const bool needs_no_credentials = allows_anonymous && is_anonymous(request, kind);
    const char *account_refusal =
        needs_no_credentials && request->required_level >= ACCESS_OPERATOR
            ? account_refusal_reason(vxc_account_of_peer(a->account_check, request->socket, false))
            : NULL;

    if (request->required_level == ACCESS_OPEN ||
        (needs_no_credentials && account_refusal == NULL)) {
        d->token[0] = '\0';
        d->may_read_data = !a->protects_data;
        return ACCESS_GRANTED;
    }
    if (probe_node(a, &has_state, &d->why) != 0) {
        return ACCESS_UNDECIDED;
    }
    if (account_refusal != NULL) {
        (void)vxc_error_set(&d->why, VXC_EDENIED, "%s", account_refusal);
        return refuse(a, request, ACCESS_UNAUTHENTICATED, NULL, &d->why);
    }
    if (request->authorization_count > 0 &&
        (kind == CREDENTIALS_MALFORMED || kind == CREDENTIALS_UNSUPPORTED)) {
        (void)vxc_error_set(&d->why, VXC_EDENIED,
                            "the Authorization header is empty or malformed: send a token as a "
                            "bearer token or basic authentication password");
        return refuse(a, request, ACCESS_UNAUTHENTICATED, NULL, &d->why);
    }
    if (request->authorization_count == 0 && request->certificate == NULL) {
        (void)vxc_error_set(&d->why, VXC_EDENIED,
                            "authentication required: send a client certificate, or a token as a "
                            "bearer token or basic authentication password");
        return refuse(a, request, ACCESS_UNAUTHENTICATED, NULL, &d->why);
    }
    return authorize(a, request, has_state, d);
}

void access_decide(const struct access_policy *a, const struct access_request *request,
                   struct access_decision *d)
{
    *d = (struct access_decision){0};
    d->status = decide(a, request, d);
}
