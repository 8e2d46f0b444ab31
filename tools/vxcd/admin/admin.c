#include "admin.h"

#include "access.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "https.h"
#include "listen.h"
#include "node/monitor/checks.h"
#include "node/monitor/probe.h"
#include "node/visitor.h"
#include "page.h"
#include "visitors.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

struct admin {
    struct vxc_node *node; /* borrowed */
    struct MHD_Daemon *daemon;
    struct https *https; /* NULL: only this machine gets here, in clear text */
    struct access access;
    /* of its thread: */
    struct access_decision decision; /* on the request that is being answered */
    struct visitors visitors;
    struct vxc_buffer status; /* of the node, as JSON */
    struct vxc_error why;     /* there is none */
    bool has_started;         /* it had all that was decided, once since the start */
    struct vxc_buffer out;
    const char *type; /* of what is in `out` */
};

static const char plain[] = "text/plain; charset=utf-8";
static const char json[] = "application/json";

/* ---- answers ---- */

struct page {
    const char *path;
    enum access_need need;
    const char *type;
    unsigned (*write)(struct admin *admin, struct MHD_Connection *connection); /* → HTTP status */
};

static void say(struct admin *a, const char *text)
{
    (void)vxc_buffer_append(&a->out, text, strlen(text)); /* without memory there is less */
}

/* False: the node does not answer. */
static bool ask(struct admin *a)
{
    double delay_s;

    return vxc_node_probe(a->node, &a->status, &delay_s, &a->why) == 0;
}

static unsigned say_silent(struct admin *a)
{
    a->type = plain;
    say(a, "the node is not responding: ");
    say(a, a->why.text);
    say(a, "\n");
    return MHD_HTTP_SERVICE_UNAVAILABLE;
}

static unsigned write_metrics(struct admin *a, struct MHD_Connection *connection)
{
    char *text;

    (void)connection;
    if (vxc_node_metrics(a->node, &text, &a->why) != 0) {
        return say_silent(a);
    }
    say(a, text);
    vxc_node_free_text(text);
    return MHD_HTTP_OK;
}

static unsigned write_live(struct admin *a, struct MHD_Connection *connection)
{
    (void)connection;
    if (!ask(a)) {
        return say_silent(a);
    }
    say(a, "alive\n");
    return MHD_HTTP_OK;
}

struct excluded {
    const char *name;
    bool found;
};

static enum MHD_Result look_at_argument(void *data, enum MHD_ValueKind kind, const char *key,
                                        const char *value)
{
    struct excluded *e = data;

    (void)kind;
    e->found =
        e->found || (strcmp(key, "exclude") == 0 && value != NULL && strcmp(value, e->name) == 0);
    return MHD_YES;
}

/* The readiness checks that the request excludes, as "primary,caught_up,". */
static void list_excluded(struct MHD_Connection *connection, char *list, size_t size)
{
    size_t used = 0;

    list[0] = '\0';
    for (const struct check *c = vxc_checks; c->name != NULL && used < size; c++) {
        struct excluded e = {.name = c->name};

        (void)MHD_get_connection_values(connection, MHD_GET_ARGUMENT_KIND, look_at_argument, &e);
        if (e.found && c->is_of_readiness) {
            used += (size_t)snprintf(list + used, size - used, "%s,", c->name);
        }
    }
}

static bool wants_json(struct MHD_Connection *connection)
{
    const char *accept = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Accept");

    return accept != NULL && strstr(accept, "application/json") != NULL;
}

static unsigned write_ready(struct admin *a, struct MHD_Connection *connection)
{
    const bool is_verbose =
        MHD_lookup_connection_value_n(connection, MHD_GET_ARGUMENT_KIND, "verbose",
                                      strlen("verbose"), NULL, NULL) == MHD_YES;
    const int format = wants_json(connection) ? VXC_READINESS_JSON
                       : is_verbose           ? VXC_READINESS_VERBOSE
                                              : VXC_READINESS_BRIEF;
    char excluded[256];
    char *report;
    int rv;

    list_excluded(connection, excluded, sizeof excluded);
    rv = vxc_node_readiness(a->node, format, excluded, &report, &a->why);
    if (report == NULL) {
        return say_silent(a);
    }
    a->type = format == VXC_READINESS_JSON ? json : plain;
    say(a, report);
    vxc_node_free_text(report);
    return rv == 0 ? MHD_HTTP_OK : MHD_HTTP_SERVICE_UNAVAILABLE;
}

/* A node serves before it has caught up with its cluster. Later it may fall behind as it likes. */
static unsigned write_started(struct admin *a, struct MHD_Connection *connection)
{
    char why[CHECK_WHY_SIZE] = "";

    (void)connection;
    if (!ask(a)) {
        return say_silent(a);
    }
    a->has_started = a->has_started || vxc_checks_started(vxc_buffer_slice(&a->status), why);
    say(a, a->has_started ? "started" : "starting: ");
    say(a, why);
    say(a, "\n");
    return a->has_started ? MHD_HTTP_OK : MHD_HTTP_SERVICE_UNAVAILABLE;
}

static unsigned write_status(struct admin *a, struct MHD_Connection *connection)
{
    (void)connection;
    if (!ask(a)) {
        return say_silent(a);
    }
    (void)vxc_buffer_append(&a->out, a->status.data, a->status.size); /* see say() */
    say(a, "\n");
    return MHD_HTTP_OK;
}

static unsigned write_page(struct admin *a, struct MHD_Connection *connection)
{
    (void)connection;
    page_write(&a->out);
    return MHD_HTTP_OK;
}

static unsigned write_page_style(struct admin *a, struct MHD_Connection *connection)
{
    (void)connection;
    page_write_style(&a->out);
    return MHD_HTTP_OK;
}

static unsigned write_page_script(struct admin *a, struct MHD_Connection *connection)
{
    (void)connection;
    page_write_script(&a->out);
    return MHD_HTTP_OK;
}

/* What the page shows, once a second. */
static unsigned write_page_data(struct admin *a, struct MHD_Connection *connection)
{
    json_t *status;

    (void)connection;
    if (!ask(a)) {
        return say_silent(a);
    }
    status = json_loadb((const char *)a->status.data, a->status.size, 0, NULL);
    if (status == NULL) {
        (void)vxc_error_set(&a->why, VXC_ENOMEM, "out of memory");
        return say_silent(a);
    }
    page_write_data(a->node, status, a->decision.token, &a->out);
    json_decref(status);
    return MHD_HTTP_OK;
}

static unsigned write_nothing(struct admin *a, struct MHD_Connection *connection)
{
    (void)connection;
    say(a, "not found; available: /metrics, /livez, /readyz?verbose, /startupz and /v1/status\n");
    return MHD_HTTP_NOT_FOUND;
}

/* Container runtimes send probes with neither certificate nor token. */
static const struct page pages[] = {
    {"/page.css", ACCESS_OPERATOR, "text/css; charset=utf-8", write_page_style},
    {"/page.js", ACCESS_OPERATOR, "text/javascript; charset=utf-8", write_page_script},
    {"/metrics", ACCESS_MONITOR, "text/plain; version=0.0.4; charset=utf-8", write_metrics},
    {"/livez", ACCESS_OPEN, plain, write_live},
    {"/readyz", ACCESS_OPEN, plain, write_ready},
    {"/startupz", ACCESS_OPEN, plain, write_started},
    {"/v1/status", ACCESS_MONITOR, json, write_status},
    {"/", ACCESS_OPERATOR, "text/html; charset=utf-8", write_page},
    {"/v1/page", ACCESS_OPERATOR, json, write_page_data},
    {NULL, ACCESS_MONITOR, plain, write_nothing},
};

/* ---- requests ---- */

/* A basic challenge makes a browser ask its user, which the page's polling must not cause. */
static void challenge(struct MHD_Connection *connection, struct MHD_Response *response)
{
    if (MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "X-Requested-With") == NULL) {
        (void)MHD_add_response_header(
            response, "WWW-Authenticate",
            "Basic realm=\"vertx-cluster: enter a token as the password\"");
    }
    (void)MHD_add_response_header(response, "WWW-Authenticate", "Bearer realm=\"vertx-cluster\"");
}

static enum MHD_Result answer(struct admin *a, struct MHD_Connection *connection, unsigned status)
{
    struct MHD_Response *response =
        MHD_create_response_from_buffer(a->out.size, a->out.data, MHD_RESPMEM_MUST_COPY);
    enum MHD_Result rv;

    if (response == NULL) {
        return MHD_NO; /* the connection is closed */
    }
    (void)MHD_add_response_header(response, "Content-Type", a->type);
    (void)MHD_add_response_header(response, "Cache-Control", "no-store");
    (void)MHD_add_response_header(response, "Content-Security-Policy", PAGE_POLICY);
    (void)MHD_add_response_header(response, "Referrer-Policy", "no-referrer");
    (void)MHD_add_response_header(response, "X-Content-Type-Options", "nosniff");
    if (status == MHD_HTTP_METHOD_NOT_ALLOWED) {
        (void)MHD_add_response_header(response, "Allow", "GET, HEAD");
    }
    if (status == MHD_HTTP_UNAUTHORIZED) {
        challenge(connection, response);
        (void)MHD_add_response_header(response, "Connection", "close"); /* no pipelined guesses */
    }
    rv = MHD_queue_response(connection, status, response);
    MHD_destroy_response(response);
    return rv;
}

static enum MHD_Result look_at_header(void *data, enum MHD_ValueKind kind, const char *key,
                                      const char *value)
{
    struct access_request *request = data;

    (void)kind;
    if (strcasecmp(key, MHD_HTTP_HEADER_AUTHORIZATION) == 0) {
        request->authorization = value != NULL ? value : "";
        request->authorization_count++;
    }
    return MHD_YES;
}

/* 0: the request may read the page. Else the HTTP status, and why is said. */
static unsigned check_access(struct admin *a, struct MHD_Connection *connection,
                             const struct page *page, const char *url)
{
    struct visitor *visitor =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
    struct access_request request = {
        .need = page->need,
        .path = url,
        .host = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Host")};
    struct https_peer peer;

    if (visitor == NULL) {
        say(a, "out of memory\n");
        return MHD_HTTP_SERVICE_UNAVAILABLE;
    }
    request.address = visitor_address(visitor);
    (void)MHD_get_connection_values(connection, MHD_HEADER_KIND, look_at_header, &request);
    if (page->need != ACCESS_OPEN && a->https != NULL && https_peer(a->https, connection, &peer)) {
        request.shown = &peer.certificate;
    }
    access_decide(&a->access, &request, &a->decision);
    if (a->decision.is_authenticated) {
        visitor_set_authenticated(visitor);
    }
    if (a->decision.status == ACCESS_GRANTED) {
        return 0;
    }
    say(a, a->decision.why.text);
    say(a, "\n");
    return a->decision.status;
}

/* 0: it is a plain GET or HEAD. Else the HTTP status, and why is said. */
static unsigned check_form(struct admin *a, struct MHD_Connection *connection, const char *method)
{
    const char *size = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Content-Length");

    if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0) {
        say(a, "method not allowed: use GET or HEAD\n");
        return MHD_HTTP_METHOD_NOT_ALLOWED;
    }
    if ((size != NULL && strcmp(size, "0") != 0) ||
        MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Transfer-Encoding") != NULL) {
        say(a, "request bodies are not accepted: the admin port is read-only\n");
        return MHD_HTTP_BAD_REQUEST;
    }
    return 0;
}

static enum MHD_Result on_request(void *data, struct MHD_Connection *connection, const char *url,
                                  const char *method, const char *version, const char *upload,
                                  size_t *upload_size, void **state)
{
    const struct page *page = pages;
    struct admin *a = data;
    unsigned status;

    (void)version;
    (void)upload;
    *upload_size = 0; /* of a body that nobody wants */
    vxc_buffer_clear(&a->out);
    a->type = plain;
    if (*state == NULL) { /* the headers are there, and nothing else: nobody waits for a body */
        *state = a;
        status = check_form(a, connection, method);
        return status == 0 ? MHD_YES : answer(a, connection, status);
    }
    while (page->path != NULL && strcmp(page->path, url) != 0) {
        page++;
    }
    status = check_access(a, connection, page, url);
    if (status == 0) {
        a->type = page->type;
        status = page->write(a, connection);
    }
    explicit_bzero(a->decision.token, sizeof a->decision.token);
    return answer(a, connection, status);
}

static void on_connection(void *data, struct MHD_Connection *connection, void **context,
                          enum MHD_ConnectionNotificationCode what)
{
    struct admin *a = data;

    if (what == MHD_CONNECTION_NOTIFY_CLOSED) {
        visitors_remove(&a->visitors, *context);
        *context = NULL;
        return;
    }
    const int fd =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;

    *context = visitors_add(
        &a->visitors, fd,
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr);
}

/* ---- birth and death ---- */

static struct MHD_Daemon *start_daemon(struct admin *a, int fd)
{
    static struct MHD_OptionItem none[] = {{MHD_OPTION_END, 0, NULL}};
    const unsigned flags =
        MHD_USE_EPOLL_INTERNAL_THREAD | (a->https != NULL ? (unsigned)MHD_USE_TLS : 0u);

    return MHD_start_daemon(
        flags, 0, NULL, NULL, on_request, a, MHD_OPTION_LISTEN_SOCKET, fd,
        MHD_OPTION_CONNECTION_LIMIT, (unsigned)(VISITORS_MAX + VISITORS_LEAVING),
        MHD_OPTION_NOTIFY_CONNECTION, on_connection, a, MHD_OPTION_CONNECTION_TIMEOUT,
        (unsigned)ADMIN_IDLE_S, MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)ADMIN_REQUEST_SIZE,
        MHD_OPTION_ARRAY, a->https != NULL ? https_options(a->https) : none, MHD_OPTION_END);
}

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
        a->access = (struct access){
            .node = node, .is_implicit = listen_is_local(address) && !config->require_auth};
    }
    if (a != NULL && !listen_is_local(address)) {
        rv = https_create(config->tls, &a->https, err);
    }
    if (rv == 0 && a != NULL) {
        a->daemon = start_daemon(a, fd);
    }
    if (a == NULL || a->daemon == NULL) {
        (void)close(fd); /* nothing was written */
        admin_stop(a);
        return rv != 0 ? rv
                       : vxc_error_set(
                             err, VXC_ENOMEM,
                             "--admin %s: cannot start the HTTP server: out of memory or threads",
                             address);
    }
    if (a->https != NULL) {
        vxc_visitor_on_tls_reload(node, a->https, https_reload);
    }
    *out = a;
    return 0;
}

void admin_stop(struct admin *a)
{
    if (a != NULL) {
        if (a->daemon != NULL) {
            MHD_stop_daemon(a->daemon); /* waits for its thread */
        }
        vxc_visitor_on_tls_reload(a->node, NULL, NULL);
        https_free(a->https);
        vxc_buffer_free(&a->status);
        vxc_buffer_free(&a->out);
        vxc_free(a);
    }
}
