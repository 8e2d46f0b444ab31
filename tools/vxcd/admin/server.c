#include "server.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/system/thread.h"

#include <event2/event.h>
#include <event2/http.h>
#include <sys/eventfd.h>
#include <unistd.h>

struct server {
    int fd;
    int stop_fd; /* an eventfd: libevent is used without its locks */
    struct event_base *base;
    struct event *stop;
    struct evhttp *http;
    struct connections *connections;
    pthread_t thread;
    void *data;
    server_request_cb on_request;
};

/* libevent would write to stderr, which may block and may have to be JSON. It warns of failures
 * that its functions also return, and exits after an error. */
static void on_log(int severity, const char *text)
{
    if (severity == EVENT_LOG_ERR) {
        vxc_fatal("admin port: libevent: %s", text);
    }
}

static void on_http_request(struct evhttp_request *http, void *data)
{
    const struct server *s = data;
    struct request request;

    request_init(&request, http, connections_find(s->connections, http));
    s->on_request(s->data, &request);
    request_deinit(&request);
}

static void on_stop(evutil_socket_t fd, short what, void *base)
{
    (void)fd;
    (void)what;
    (void)event_base_loopbreak(base); /* fails for NULL only */
}

/* The thread blocks all signals, SIGPIPE included. */
static void *server_thread(void *data)
{
    const struct server *s = data;

    (void)pthread_setname_np(pthread_self(), "vxc-admin"); /* only for diagnostics */
    if (event_base_dispatch(s->base) != 0) {
        vxc_fatal("admin port: the event loop failed");
    }
    return NULL;
}

static struct event_base *create_base(void)
{
    struct event_config *config = event_config_new();
    struct event_base *base = NULL;

    event_set_log_callback(on_log);
    if (config != NULL) {
        /* Variables such as EVENT_NOEPOLL are meant for other programs. */
        (void)event_config_set_flag(config, EVENT_BASE_FLAG_IGNORE_ENV | EVENT_BASE_FLAG_NOLOCK);
        base = event_base_new_with_config(config);
        event_config_free(config);
    }
    return base;
}

static bool set_up(struct server *s, const struct connection_options *options)
{
    s->stop_fd = eventfd(0, EFD_CLOEXEC);
    s->base = s->stop_fd < 0 ? NULL : create_base();
    if (s->base == NULL) {
        return false;
    }
    s->stop = event_new(s->base, s->stop_fd, EV_READ, on_stop, s->base);
    s->http = evhttp_new(s->base);
    if (s->stop == NULL || s->http == NULL || event_add(s->stop, NULL) != 0) {
        return false;
    }
    evhttp_set_allowed_methods(s->http, UINT16_MAX); /* even unknown ones get our 405, not a 501 */
    evhttp_set_gencb(s->http, on_http_request, s);
    s->connections = connections_create(s->base, s->http, s->fd, options);
    return s->connections != NULL;
}

static void free_server(struct server *s)
{
    if (s->http != NULL) {
        evhttp_free(s->http);
    }
    connections_free(s->connections);
    if (s->stop != NULL) {
        event_free(s->stop);
    }
    if (s->base != NULL) {
        event_base_free(s->base);
    }
    if (s->stop_fd >= 0) {
        (void)close(s->stop_fd);
    }
    vxc_free(s);
}

struct server *server_start(int fd, const struct connection_options *options, void *data,
                            server_request_cb on_request)
{
    struct server *s = vxc_calloc(1, sizeof *s);

    if (s == NULL) {
        return NULL;
    }
    *s = (struct server){.fd = fd, .data = data, .on_request = on_request};
    if (!set_up(s, options) || vxc_thread_create(&s->thread, server_thread, s) != 0) {
        free_server(s);
        return NULL;
    }
    return s;
}

void server_stop(struct server *s)
{
    if (s != NULL) {
        const int fd = s->fd;

        (void)eventfd_write(s->stop_fd, 1); /* the counter cannot overflow */
        (void)pthread_join(s->thread, NULL);
        connections_close(s->connections);
        free_server(s);
        (void)close(fd);
    }
}
