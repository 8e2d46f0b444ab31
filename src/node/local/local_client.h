/* A client of the node in the same process, over a connection without a socket.
 *
 * Requests are added to a batch, which the node's loop handles in one turn. The caller never waits
 * for a lock that the loop holds, and can stop waiting for a loop that hangs. Requests are neither
 * retried nor redirected. One thread at a time uses a client. */
#ifndef VXC_NODE_LOCAL_LOCAL_CLIENT_H
#define VXC_NODE_LOCAL_LOCAL_CLIENT_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/local/connection.h"
#include "vxc/client.h"

#include <stdatomic.h>
#include <stdint.h>

enum { VXC_LOCAL_CLIENT_REQUESTS_MAX = 64 }; /* per batch: enough for a page of the web UI */

struct vxc_local_client;

/* Waits end early once `canceled` (borrowed; may be NULL) is true. Returns NULL if out of memory;
 * any other failure is reported in the replies. */
struct vxc_local_client *vxc_local_client_open(struct vxc_node *node,
                                               const struct vxc_connection_principal *principal,
                                               const atomic_bool *canceled);
/* Closes the connection, which releases what it owns on the node, and frees the client. Accepts
 * NULL, and a client whose node was freed. */
void vxc_local_client_close(struct vxc_local_client *client);

/* ---- adding to the batch: each returns the request's number, or -1 if the batch is full ---- */

/* Adds a request. Reads are served from the node's local state, whatever its role. */
[[nodiscard]] int vxc_local_client_add_stale_ok(struct vxc_local_client *client,
                                                const struct vxc_request *request);
/* Adds a request. Reads are linearizable, unless the request has VXC_REQUEST_STALE. */
[[nodiscard]] int vxc_local_client_add(struct vxc_local_client *client,
                                       const struct vxc_request *request);
/* Sets the namespace and the token (size 0: the same user as before) of later requests. The reply
 * has the user as `value` and the user's permissions (a mask of VXC_LEVEL_BIT) as `number`, or
 * VXC_EDENIED and the reason if authentication failed. */
[[nodiscard]] int vxc_local_client_add_hello(struct vxc_local_client *client,
                                             struct vxc_bytes token,
                                             struct vxc_bytes namespace_name);
/* Sets the staleness limit of later stale reads. */
[[nodiscard]] int vxc_local_client_limit_staleness(struct vxc_local_client *client,
                                                   uint32_t max_staleness_ms);

/* ---- replies ---- */

/* Sends the added requests. False: the node has certainly not received them. */
bool vxc_local_client_send(struct vxc_local_client *client);
/* Sends, then waits until `deadline_ms` (vxc_clock_now_ms()) at most. True: every request has a
 * response, or the connection is closed. */
bool vxc_local_client_wait(struct vxc_local_client *client, uint64_t deadline_ms);
/* The response, or an error that explains its absence. Borrowed from the client. */
const struct vxc_reply *vxc_local_client_reply(struct vxc_local_client *client, int number);
/* Moves the reply to *reply, which the caller then owns. Returns whether it is a response from the
 * node. */
bool vxc_local_client_take_reply(struct vxc_local_client *client, int number,
                                 struct vxc_reply *reply);

/* For one request at a time: waits as long as a cluster needs to elect a primary, and returns the
 * reply's code. The next request starts a new batch and frees the reply. `reply` may be NULL. */
[[nodiscard]] int vxc_local_client_await(struct vxc_local_client *client, int number,
                                         const struct vxc_reply **reply, struct vxc_error *err);

#endif
