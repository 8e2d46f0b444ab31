/* The HTTP server of the admin port: libevent's evhttp on a thread of its own.
 *
 * libevent itself answers a request that it cannot parse, with a constant error page, and closes
 * the connection. */
#ifndef VXC_TOOLS_VXCD_SERVER_H
#define VXC_TOOLS_VXCD_SERVER_H

#include "connection.h"
#include "request.h"

struct server;

/* Runs on the server's thread, and must call reply_send() before it returns. */
typedef void (*server_request_cb)(void *data, const struct request *request);

/* Serves a non-blocking listening socket, which is taken on success. NULL: out of memory, threads
 * or descriptors. */
struct server *server_start(int fd, const struct connection_options *options, void *data,
                            server_request_cb on_request);
/* Joins the thread and closes all connections. Accepts NULL. */
void server_stop(struct server *server);

#endif
