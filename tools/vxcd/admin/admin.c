#include "admin.h"

#include "access.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/json_view.h"
#include "https.h"
#include "listen.h"
#include "node/local/http_visitor.h"
#include "node/monitor/checks.h"
#include "node/monitor/monitor.h"
#include "node/monitor/status_probe.h"
#include "node/node_internal.h"
#include "probe_query.h"
#include "request.h"
#include "server.h"
#include "tools/vxcd/admin/web_ui/web_ui.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum {
    IDLE_MS = 10000,   /* a connection without traffic is closed after this time */
    REQUEST_MS = 30000 /* limit for receiving a whole request, even with steady traffic */
};

struct admin {
    struct vxc_node *node; /* borrowed */
    struct server *server;
    struct https *https; /* NULL: plaintext on loopback */
    struct access_policy access;
    /* used only by the server's thread: */
    struct access_decision decision; /* for the current request */
    struct vxc_buffer status;        /* the node's status, as JSON */
    struct vxc_error why;            /* why the last node query failed */
    bool has_started;                /* the node has caught up at least once since it started */
    struct vxc_buffer out;
    const char *content_type; /* content type of `out` */
};

static const char text_content_type[] = "text/plain; charset=utf-8";
static const char json_content_type[] = "application/json";

/* ---- handlers ---- */

struct route {
    const char *path;
    enum access_level need;
    const char *type;
    /* returns the HTTP status */
    unsigned (*write)(struct admin *admin, const struct request *request);
};

static void append_text(struct admin *a, const char *text)
{
    /* out of memory only shortens the response */
    (void)vxc_buffer_append(&a->out, text, strlen(text));
}

/* Reads the node's status into a->status. Returns false if the node does not respond. */
static bool query_status(struct admin *a)
{
    double delay_s;

    return vxc_node_probe_status(a->node, &a->status, &delay_s, &a->why) == 0;
}

static unsigned write_unavailable(struct admin *a)
{
    a->content_type = text_content_type;
    append_text(a, a->why.code == VXC_EINVAL ? "" : "the node is not responding: ");
    append_text(a, a->why.text);
    append_text(a, "\n");
    return STATUS_SERVICE_UNAVAILABLE;
}

static unsigned write_metrics(struct admin *a, const struct request *request)
{
    char *text;

    (void)request;
    if (vxc_node_metrics(a->node, &text, &a->why) != 0) {
        return write_unavailable(a);
    }
    append_text(a, text);
    vxc_node_free_text(text);
    return STATUS_OK;
}

/* A starting node is alive however long it takes, because a restart would only repeat the work. */
static unsigned write_liveness_probe(struct admin *a, const struct request *request)
{
    (void)request;
    if (!query_status(a) && a->why.code != VXC_EINVAL) {
        return write_unavailable(a);
    }
    append_text(a, "alive\n");
    return STATUS_OK;
}

/* The readiness checks that the request excludes, as "primary,caught_up,". */
static void list_excluded_checks(const struct request *request, char *list, size_t size)
{
    size_t used = 0;

    list[0] = '\0';
    for (const struct health_check *c = vxc_checks; c->name != NULL && used < size; c++) {
        if (c->has_readiness_rules && request_has_argument(request, "exclude", c->name)) {
            used += (size_t)snprintf(list + used, size - used, "%s,", c->name);
        }
    }
}

static bool wants_json(const struct request *request)
{
    const char *accept = request_header(request, "Accept");

    return accept != NULL && strstr(accept, "application/json") != NULL;
}

static unsigned write_readiness_probe(struct admin *a, const struct request *request)
{
    const bool is_verbose = request_has_flag(request, "verbose");
    const enum vxc_readiness_format format = wants_json(request) ? VXC_READINESS_JSON
                                             : is_verbose        ? VXC_READINESS_VERBOSE
                                                                 : VXC_READINESS_BRIEF;
    const bool needs_sync = request_has_flag(request, "in_sync");
    char excluded[256];

    list_excluded_checks(request, excluded, sizeof excluded);
    a->content_type = format == VXC_READINESS_JSON ? json_content_type : text_content_type;
    return vxc_node_report_readiness(a->node, format, excluded, needs_sync, &a->out, &a->why) == 0
               ? STATUS_OK
               : STATUS_SERVICE_UNAVAILABLE;
}

/* Succeeds once the node has caught up with its cluster for the first time, and ignores any later
 * lag. */
static unsigned write_startup_probe(struct admin *a, const struct request *request)
{
    char why[CHECK_WHY_SIZE] = "";
    struct vxc_status status;

    (void)request;
    if (!query_status(a)) {
        return write_unavailable(a);
    }
    vxc_status_parse(vxc_buffer_slice(&a->status), &status);
    a->has_started = a->has_started || vxc_checks_node_is_caught_up(&status, why);
    append_text(a, a->has_started ? "started" : "starting: ");
    append_text(a, why);
    append_text(a, "\n");
    return a->has_started ? STATUS_OK : STATUS_SERVICE_UNAVAILABLE;
}

/* Independent of readiness: no other member can serve the clients of an unready primary. */
static unsigned write_primary_probe(struct admin *a, const struct request *request)
{
    (void)request;
    if (!query_status(a)) {
        return write_unavailable(a);
    }
    const bool is_primary = vxc_json_member_is(vxc_buffer_slice(&a->status), "role", "\"primary\"");

    append_text(a, is_primary ? "primary\n" : "not the primary\n");
    return is_primary ? STATUS_OK : STATUS_SERVICE_UNAVAILABLE;
}

static unsigned write_status(struct admin *a, const struct request *request)
{
    (void)request;
    if (!query_status(a)) {
        return write_unavailable(a);
    }
    (void)vxc_buffer_append(&a->out, a->status.data, a->status.size); /* see append_text() */
    append_text(a, "\n");
    return STATUS_OK;
}

static unsigned write_web_ui_html(struct admin *a, const struct request *request)
{
    (void)request;
    web_ui_write_html(&a->out);
    return STATUS_OK;
}

static unsigned write_web_ui_style(struct admin *a, const struct request *request)
{
    (void)request;
    web_ui_write_style(&a->out);
    return STATUS_OK;
}

static unsigned write_web_ui_script(struct admin *a, const struct request *request)
{
    (void)request;
    web_ui_write_script(&a->out);
    return STATUS_OK;
}

/* The data that the web UI polls every second. */
static unsigned write_web_ui_overview(struct admin *a, const struct request *request)
{
    (void)request;
    if (!query_status(a)) {
        return write_unavailable(a);
    }
    const struct web_ui_viewer viewer = {a->decision.token, a->decision.may_read_data};

    if (!web_ui_write_overview(a->node, vxc_buffer_slice(&a->status), &viewer, &a->out)) {
        (void)vxc_error_set(&a->why, VXC_ENOMEM, "out of memory");
        return write_unavailable(a);
    }
    return STATUS_OK;
}

static struct vxc_bytes argument(const struct request *request, const char *key)
{
    const struct vxc_slice value = request_argument(request, key);

    return vxc_bytes(value.data, value.size);
}

/* One page of a list in the web UI, or one value. */
static unsigned write_web_ui_list(struct admin *a, const struct request *request)
{
    const struct web_ui_arguments arguments = {.what = argument(request, "what"),
                                               .namespace_name = argument(request, "namespace"),
                                               .type = argument(request, "type"),
                                               .name = argument(request, "name"),
                                               .key = argument(request, "key"),
                                               .prefix = argument(request, "prefix"),
                                               .cursor = argument(request, "cursor")};

    if (!query_status(a)) {
        return write_unavailable(a);
    }
    const int rv = web_ui_write_requested_list(a->node, &arguments, &a->out, &a->why);

    if (rv == 0) {
        return STATUS_OK;
    }
    a->content_type = text_content_type;
    append_text(a, a->why.text);
    append_text(a, "\n");
    return rv == VXC_EINVAL      ? STATUS_BAD_REQUEST
           : rv == VXC_ENOTFOUND ? STATUS_NOT_FOUND
                                 : STATUS_SERVICE_UNAVAILABLE;
}

static unsigned write_not_found(struct admin *a, const struct request *request)
{
    (void)request;
    append_text(a,
                "not found; available: /metrics, /livez, /readyz?verbose, /startupz, /primaryz and "
                "/v1/status\n");
    return STATUS_NOT_FOUND;
}

/* Container runtimes send probes with neither certificate nor token. */
static const struct route routes[] = {
    {"/page.css", ACCESS_OPERATOR, "text/css; charset=utf-8", write_web_ui_style},
    {"/page.js", ACCESS_OPERATOR, "text/javascript; charset=utf-8", write_web_ui_script},
    {"/metrics", ACCESS_MONITOR, "text/plain; version=0.0.4; charset=utf-8", write_metrics},
    {"/livez", ACCESS_OPEN, text_content_type, write_liveness_probe},
    {"/readyz", ACCESS_OPEN, text_content_type, write_readiness_probe},
    {"/startupz", ACCESS_OPEN, text_content_type, write_startup_probe},
    {"/primaryz", ACCESS_OPEN, text_content_type, write_primary_probe},
    {"/v1/status", ACCESS_MONITOR, json_content_type, write_status},
    {"/", ACCESS_OPERATOR, "text/html; charset=utf-8", write_web_ui_html},
    {"/v1/page", ACCESS_OPERATOR, json_content_type, write_web_ui_overview},
    {"/v1/view", ACCESS_DATA, json_content_type, write_web_ui_list},
    {NULL, ACCESS_MONITOR, text_content_type, write_not_found},
};

/* ---- requests ---- */

/* A basic challenge opens the browser's login dialog, which the web UI's polling must not do. */
static void add_auth_challenge(const struct request *request)
{
    if (request_header(request, "X-Requested-With") == NULL) {
        reply_add_header(request, "WWW-Authenticate",
                         "Basic realm=\"vertx-cluster: enter a token as the password\"");
    }
    reply_add_header(request, "WWW-Authenticate", "Bearer realm=\"vertx-cluster\"");
}

static void send_response(struct admin *a, const struct request *request, unsigned status)
{
    /* Closing avoids reading the rest of a rejected request, or further pipelined attempts to guess
     * a token. */
    const bool closes = request->refusal != NULL || status == STATUS_UNAUTHORIZED;

    reply_add_header(request, "Content-Type", a->content_type);
    reply_add_header(request, "Cache-Control", "no-store");
    reply_add_header(request, "Content-Security-Policy", WEB_UI_CONTENT_SECURITY_POLICY);
    reply_add_header(request, "Cross-Origin-Resource-Policy", "same-origin");
    reply_add_header(request, "Referrer-Policy", "no-referrer");
    reply_add_header(request, "X-Content-Type-Options", "nosniff");
    if (status == STATUS_METHOD_NOT_ALLOWED) {
        reply_add_header(request, "Allow", "GET, HEAD");
    }
    if (status == STATUS_UNAUTHORIZED) {
        add_auth_challenge(request);
    }
    reply_send(request, status, vxc_buffer_slice(&a->out), closes);
}

/* Returns 0 if access is granted; otherwise the HTTP status, with the reason in a->out. */
static unsigned check_access(struct admin *a, const struct request *request,
                             const struct route *route)
{
    struct eviction_entry *entry = connection_eviction_entry(request->connection);
    struct access_request auth_request = {.required_level = route->need,
                                          .socket = connection_socket(request->connection),
                                          .path = request->path,
                                          .address = eviction_entry_peer_address(entry),
                                          .host = request_header(request, "Host"),
                                          .fetch_site = request_header(request, "Sec-Fetch-Site"),
                                          .authorization = request_header(request, "Authorization"),
                                          .authorization_count =
                                              request_header_count(request, "Authorization")};
    struct https_peer peer;

    if (route->need != ACCESS_OPEN && a->https != NULL &&
        https_verify_client_certificate(a->https, connection_tls(request->connection), &peer)) {
        auth_request.certificate = &peer.certificate;
    }
    access_decide(&a->access, &auth_request, &a->decision);
    if (a->decision.is_authenticated) {
        eviction_entry_set_authenticated(entry);
    }
    if (a->decision.status == ACCESS_GRANTED) {
        return 0;
    }
    append_text(a, a->decision.why.text);
    append_text(a, "\n");
    return a->decision.status;
}

static void on_request(void *data, const struct request *request)
{
    const struct route *route = routes;
    struct admin *a = data;
    unsigned status;

    vxc_buffer_clear(&a->out);
    a->content_type = text_content_type;
    if (request->refusal != NULL) {
        append_text(a, request->refusal->text);
        send_response(a, request, request->refusal->status);
        return;
    }
    while (route->path != NULL && strcmp(route->path, request->path) != 0) {
        route++;
    }
    status = check_access(a, request, route);
    if (status == 0 && route->need == ACCESS_OPEN && probe_query_check(request, &a->why) != 0) {
        append_text(a, a->why.text);
        append_text(a, "\n");
        status = STATUS_BAD_REQUEST;
    }
    if (status == 0) {
        a->content_type = route->type;
        status = route->write(a, request);
    }
    explicit_bzero(a->decision.token, sizeof a->decision.token);
    send_response(a, request, status);
}

/* ---- start and stop ---- */

int admin_start(struct vxc_node *node, const struct vxc_config *config, struct admin **out,
                struct vxc_error *err)
{
    const char *address = config->admin;
    struct admin *a;
    int fd = -1;
    int rv = listen_on(address, config->tls[0] != '\0', SOMAXCONN, &fd, err);

    if (rv != 0) {
        return rv;
    }
    a = vxc_calloc(1, sizeof *a);
    if (a != NULL) {
        a->node = node;
        a->access = (struct access_policy){
            .node = node,
            .allows_anonymous = listen_is_local(address) && !config->require_auth,
            .account_check = vxc_node_checks_accounts(node) ? vxc_account_choose_check(fd)
                                                            : VXC_ACCOUNT_CHECK_OFF,
            .protects_data = vxc_node_refuses_anonymous(node)};
    }
    if (a != NULL && !listen_is_local(address)) {
        rv = https_create(config->tls, &a->https, err);
    }
    if (rv == 0 && a != NULL) {
        const struct connection_options options = {
            .https = a->https, .idle_ms = IDLE_MS, .request_ms = REQUEST_MS};

        a->server = server_start(fd, &options, a, on_request);
    }
    if (a == NULL || a->server == NULL) {
        (void)close(fd); /* nothing was written */
        admin_stop(a);
        return rv != 0 ? rv
                       : vxc_error_set(err, VXC_ENOMEM,
                                       "--admin %s: cannot start the HTTP server: out of memory, "
                                       "threads or file descriptors",
                                       address);
    }
    if (a->https != NULL) {
        vxc_http_visitor_on_tls_reload(node, a->https, https_reload);
    }
    *out = a;
    return 0;
}

void admin_stop(struct admin *a)
{
    if (a != NULL) {
        server_stop(a->server);
        vxc_http_visitor_on_tls_reload(a->node, NULL, NULL);
        https_free(a->https);
        vxc_buffer_free(&a->status);
        vxc_buffer_free(&a->out);
        vxc_free(a);
    }
}
