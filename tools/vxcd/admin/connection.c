#include "connection.h"

#include "base/check.h"
#include "base/memory.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/bufferevent_ssl.h>
#include <event2/event.h>
#include <event2/http.h>
#include <event2/listener.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

enum {
    /* bytes; above REQUEST_SIZE_MAX, so that the client gets our error message instead of
     * libevent's */
    HEADERS_SIZE_MAX = 2 * REQUEST_SIZE_MAX,
    /* bytes of a request and of what was read ahead; libevent does not limit chunk size lines */
    INPUT_SIZE_MAX = 4 * REQUEST_SIZE_MAX,
    /* reads by libevent's parser per request, two per line; limited because even an empty header
     * takes 100 bytes of memory */
    INPUT_READS_MAX = 1024,
    ACCEPT_RETRY_MS = 100 /* after accept() has failed, usually for lack of descriptors */
};

struct connection {
    struct connections *all;
    struct evhttp_connection *http; /* NULL = the slot is free */
    struct bufferevent *stream;     /* borrowed from `http` */
    struct eviction_entry *eviction_entry;
    struct event *deadline;
    struct evbuffer_cb_entry *input_callback;
    size_t request_size;    /* bytes parsed since the last reply */
    unsigned request_reads; /* parser reads since the last reply */
    bool closes;            /* close after the reply */
};

struct connections {
    struct connection_options options;
    struct evconnlistener *listener; /* borrowed from the evhttp */
    struct bufferevent *arriving;    /* accepted, not yet registered; we hold a reference */
    struct event *arrival;
    struct eviction_list eviction_list;
    /* one spare, for a new connection before it evicts another */
    struct connection slots[ADMIN_CONNECTIONS_MAX + 1];
};

static struct timeval timeval_of(unsigned ms)
{
    return (struct timeval){.tv_sec = ms / 1000, .tv_usec = (suseconds_t)(ms % 1000) * 1000};
}

static struct connection *find_slot(struct connections *all, const struct evhttp_connection *http)
{
    for (size_t i = 0; i < sizeof all->slots / sizeof all->slots[0]; i++) {
        if (all->slots[i].http == http) {
            return &all->slots[i];
        }
    }
    return NULL;
}

/* ---- closing ---- */

static void on_close(struct evhttp_connection *http, void *data)
{
    struct connection *c = data;

    (void)http;
    if (connection_tls(c) != NULL) {
        vxc_tls_external_shutdown(connection_tls(c));
    }
    if (c->input_callback != NULL) {
        (void)evbuffer_remove_cb_entry(bufferevent_get_input(c->stream), c->input_callback);
    }
    if (c->deadline != NULL) {
        event_free(c->deadline);
    }
    eviction_list_remove(&c->all->eviction_list, c->eviction_entry);
    *c = (struct connection){0};
}

/* Deferred close, for callbacks during which libevent is still using the connection. */
static void close_soon(const struct connection *c)
{
    bufferevent_trigger_event(c->stream, BEV_EVENT_READING | BEV_EVENT_ERROR,
                              BEV_TRIG_DEFER_CALLBACKS);
}

/* ---- limits of a request ---- */

static void on_deadline(evutil_socket_t fd, short what, void *data)
{
    const struct connection *c = data;

    (void)fd;
    (void)what;
    evhttp_connection_free(c->http);
}

/* Empty lines may precede a request (RFC 9112, section 2.2), but libevent rejects them. */
static void skip_empty_lines(struct connection *c)
{
    struct evbuffer *input = bufferevent_get_input(c->stream);
    char first;

    (void)evbuffer_cb_clear_flags(input, c->input_callback, EVBUFFER_CB_ENABLED);
    while (evbuffer_copyout(input, &first, 1) == 1 && (first == '\r' || first == '\n')) {
        (void)evbuffer_drain(input, 1);
    }
    (void)evbuffer_cb_set_flags(input, c->input_callback, EVBUFFER_CB_ENABLED);
}

/* Enforces the input limits. libevent's read watermark cannot: it busy-loops if the parser needs
 * more input than the watermark allows. */
static void on_input(struct evbuffer *input, const struct evbuffer_cb_info *change, void *data)
{
    struct connection *c = data;

    c->request_size += change->n_deleted;
    c->request_reads += change->n_deleted > 0;
    if (c->request_size == 0) {
        skip_empty_lines(c);
    }
    if (c->request_size + evbuffer_get_length(input) > INPUT_SIZE_MAX ||
        c->request_reads > INPUT_READS_MAX) {
        close_soon(c);
    }
}

/* Starts the request deadline. libevent's own timeout restarts with every byte. */
static void start_request_deadline(struct connection *c)
{
    const struct timeval limit = timeval_of(c->all->options.request_ms);

    c->request_size = 0;
    c->request_reads = 0;
    skip_empty_lines(c);
    if (evtimer_add(c->deadline, &limit) != 0) {
        close_soon(c);
    }
}

static void on_reply_sent(struct evhttp_request *request, void *data)
{
    struct connection *c = data;

    (void)request;
    if (c->closes) {
        close_soon(c); /* libevent ignores "Connection: close" after CONNECT */
    } else {
        start_request_deadline(c);
    }
}

void connection_pause_until_reply_sent(struct connection *c, struct evhttp_request *request,
                                       bool closes)
{
    c->closes = closes;
    (void)evtimer_del(c->deadline);
    evhttp_request_set_on_complete_cb(request, on_reply_sent, c);
    /* libevent would buffer pipelined requests without limit, and discard the reply when the client
     * shuts down its sending side. It resumes reading by itself. */
    (void)bufferevent_disable(c->stream, EV_READ);
}

/* ---- accepting ---- */

static void add_connection(struct connections *all, struct evhttp_connection *http)
{
    struct bufferevent *stream = evhttp_connection_get_bufferevent(http);
    struct connection *c = find_slot(all, NULL);
    const struct connection *victim;
    struct sockaddr_storage peer;
    socklen_t peer_size = sizeof peer;
    const int fd = bufferevent_getfd(stream);
    const int yes = 1;

    vxc_check(stream == all->arriving);
    vxc_check(c != NULL);
    *c = (struct connection){.all = all, .http = http, .stream = stream};
    evhttp_connection_set_closecb(http, on_close, c);
    if (getpeername(fd, (struct sockaddr *)&peer, &peer_size) == 0) {
        /* getpeername() fails if the peer has reset the connection */
        c->eviction_entry = eviction_list_add(&all->eviction_list, c, (struct sockaddr *)&peer);
    }
    c->deadline = evtimer_new(bufferevent_get_base(stream), on_deadline, c);
    c->input_callback = evbuffer_add_cb(bufferevent_get_input(stream), on_input, c);
    if (c->eviction_entry == NULL || c->deadline == NULL || c->input_callback == NULL) {
        evhttp_connection_free(http);
        return;
    }
    /* A reply takes several writes. A failure costs only latency. */
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    start_request_deadline(c);
    victim = eviction_list_find_victim(&all->eviction_list);
    if (victim != NULL) {
        evhttp_connection_free(victim->http);
    }
}

static void on_accept_retry(evutil_socket_t fd, short what, void *listener)
{
    (void)fd;
    (void)what;
    (void)evconnlistener_enable(listener); /* fails only if the kernel is out of memory */
}

/* The socket stays readable, so an immediate retry would spin. */
static void on_accept_error(struct evconnlistener *listener, void *http)
{
    const struct timeval delay = timeval_of(ACCEPT_RETRY_MS);

    (void)http;
    if (event_base_once(evconnlistener_get_base(listener), -1, EV_TIMEOUT, on_accept_retry,
                        listener, &delay) == 0) {
        (void)evconnlistener_disable(listener);
    }
}

static void register_accepted_connection(evutil_socket_t fd, short what, void *data)
{
    struct connections *all = data;
    void *http = NULL; /* the argument of the stream's callbacks; NULL = libevent has given up */

    (void)fd;
    (void)what;
    bufferevent_getcb(all->arriving, NULL, NULL, NULL, &http);
    if (http != NULL) {
        add_connection(all, http);
    }
    (void)bufferevent_decref(all->arriving);
    all->arriving = NULL;
    if (evconnlistener_enable(all->listener) != 0) {
        on_accept_error(all->listener, NULL);
    }
}

static struct bufferevent *create_stream(struct event_base *base, struct https *https)
{
    struct ssl_st *ssl;

    if (https == NULL) {
        return bufferevent_socket_new(base, -1, BEV_OPT_CLOSE_ON_FREE);
    }
    ssl = https_accept(https);
    return ssl == NULL ? NULL /* libevent frees `ssl` even on failure */
                       : bufferevent_openssl_socket_new(base, -1, ssl, BUFFEREVENT_SSL_ACCEPTING,
                                                        BEV_OPT_CLOSE_ON_FREE);
}

static struct bufferevent *on_accept(struct event_base *base, void *data)
{
    struct connections *all = data;

    vxc_check(all->arriving == NULL);
    all->arriving = create_stream(base, all->options.https);
    if (all->arriving == NULL) {
        on_accept_error(all->listener, NULL);
        return NULL;
    }
    bufferevent_incref(all->arriving);
    (void)evconnlistener_disable(all->listener);
    event_active(all->arrival, 0, 0);
    return all->arriving;
}

struct connections *connections_create(struct event_base *base, struct evhttp *http, int fd,
                                       const struct connection_options *options)
{
    const struct timeval idle = timeval_of(options->idle_ms);
    struct connections *all = vxc_calloc(1, sizeof *all);

    if (all == NULL) {
        return NULL;
    }
    all->options = *options;
    all->arrival = event_new(base, -1, 0, register_accepted_connection, all);
    all->listener = evconnlistener_new(base, NULL, NULL, LEV_OPT_CLOSE_ON_EXEC, 0, fd);
    if (all->arrival == NULL || all->listener == NULL ||
        evhttp_bind_listener(http, all->listener) == NULL) {
        if (all->listener != NULL) {
            evconnlistener_free(all->listener);
        }
        connections_free(all);
        return NULL;
    }
    evconnlistener_set_error_cb(all->listener, on_accept_error);
    evhttp_set_bevcb(http, on_accept, all);
    evhttp_set_timeout_tv(http, &idle);
    evhttp_set_max_headers_size(http, HEADERS_SIZE_MAX);
    evhttp_set_max_body_size(http, REQUEST_SIZE_MAX);
    return all;
}

void connections_close(struct connections *all)
{
    evconnlistener_set_cb(all->listener, NULL, NULL);
    if (all->arriving != NULL) {
        (void)event_del(all->arrival);
        register_accepted_connection(-1, 0, all);
    }
    for (size_t i = 0; i < sizeof all->slots / sizeof all->slots[0]; i++) {
        if (all->slots[i].http != NULL) {
            evhttp_connection_free(all->slots[i].http);
        }
    }
    /* Deferred callbacks hold references to streams, which event_base_free() would not release. */
    (void)event_base_loop(evconnlistener_get_base(all->listener), EVLOOP_ONCE | EVLOOP_NONBLOCK);
}

void connections_free(struct connections *all)
{
    if (all != NULL) {
        if (all->arrival != NULL) {
            event_free(all->arrival);
        }
        vxc_free(all);
    }
}

/* ---- inspection ---- */

struct connection *connections_find(struct connections *all, struct evhttp_request *request)
{
    return find_slot(all, evhttp_request_get_connection(request));
}

size_t connection_request_size(const struct connection *c)
{
    return c->request_size;
}

int connection_socket(const struct connection *c)
{
    return bufferevent_getfd(c->stream);
}

struct eviction_entry *connection_eviction_entry(const struct connection *c)
{
    return c->eviction_entry;
}

struct ssl_st *connection_tls(const struct connection *c)
{
    return c->all->options.https == NULL ? NULL : bufferevent_openssl_get_ssl(c->stream);
}
