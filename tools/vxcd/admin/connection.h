/* The connections of the admin port, and the limits on their number, time and memory.
 *
 * libevent 2.1 has no connection limit, and reports a connection only with its first request. Its
 * one earlier hook asks for a bufferevent before that has a socket. So accepting pauses in that
 * hook, and the connection is registered later in the same loop iteration, before anything is read
 * from it. Server thread only.
 */
#ifndef VXC_TOOLS_VXCD_CONNECTION_H
#define VXC_TOOLS_VXCD_CONNECTION_H

#include "eviction_list.h"
#include "https.h"

#include <stddef.h>

enum { REQUEST_SIZE_MAX = 16384 }; /* bytes, headers included: ample for a token and cookies */

struct event_base;
struct evhttp;
struct evhttp_request;

struct connection;
struct connections;

struct connection_options {
    struct https *https; /* borrowed; NULL = plaintext */
    unsigned idle_ms;    /* timeout without progress in reading or writing */
    /* timeout from the accept, or the previous reply, to the end of a request */
    unsigned request_ms;
};

/* Makes `http` accept from a listening socket, which remains the caller's. NULL: out of memory. */
struct connections *connections_create(struct event_base *base, struct evhttp *http, int fd,
                                       const struct connection_options *options);
/* Closes all connections, and any that arrive later. The loop must not be running. */
void connections_close(struct connections *all);
void connections_free(struct connections *all); /* after connections_close(); accepts NULL */

/* NULL: memory ran out during the accept. libevent then falls back to plaintext, even on a TLS
 * port, so the request must not be served. */
struct connection *connections_find(struct connections *all, struct evhttp_request *request);

/* Call after evhttp_send_reply(). Nothing more is read until the client has received the reply. */
void connection_pause_until_reply_sent(struct connection *c, struct evhttp_request *request,
                                       bool closes);

size_t connection_request_size(const struct connection *c); /* bytes of the current request */
int connection_socket(const struct connection *c);
struct eviction_entry *connection_eviction_entry(const struct connection *c);
struct ssl_st *connection_tls(const struct connection *c); /* NULL = plaintext */

#endif
