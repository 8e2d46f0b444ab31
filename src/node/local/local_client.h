/* Questions to the node of this process, from a thread that the node does not know, over a
 * connection without a socket.
 *
 * They are letters to the node's loop, which turns once for all that were asked together. Nobody
 * waits in a lock that the loop holds, and a loop that does not answer is left alone when patience
 * ends. Reads are answered from the node's own state, whatever its role is. One thread at a time
 * uses a client. */
#ifndef VXC_NODE_LOCAL_LOCAL_CLIENT_H
#define VXC_NODE_LOCAL_LOCAL_CLIENT_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/local/connection.h"
#include "vxc/client.h"

#include <stdatomic.h>
#include <stdint.h>

enum { VXC_LOCAL_CLIENT_REQUESTS_MAX = 64 }; /* questions of one round: what a page needs fits */

struct vxc_local_client;

/* `stops` becomes true when nobody drives the node any more: whoever waits then ends; NULL: others
 * see to that. NULL: no memory. Whatever else fails is an answer. */
struct vxc_local_client *vxc_local_client_open(struct vxc_node *node,
                                               const struct vxc_connection_who *who,
                                               const atomic_bool *stops);
/* What belonged to the connection ends. NULL is fine; so is a node that was freed. */
void vxc_local_client_close(struct vxc_local_client *client);

/* Adds a question and returns its number; -1: there are VXC_LOCAL_CLIENT_REQUESTS_MAX. */
int vxc_local_client_request(struct vxc_local_client *client, const struct vxc_request *request);
/* The same; what is asked behind it is about this namespace, and for whoever has the token (size 0:
 * for the same as before). The reply has the user as `value` and its VXC_LEVEL_BIT set as `number`,
 * or VXC_EDENIED and the reason if authentication failed. */
int vxc_local_client_hello(struct vxc_local_client *client, struct vxc_bytes token,
                           struct vxc_bytes namespace_name);

/* Sends what was added and waits for all answers, at most until this time of vxc_clock_now_ms().
 * Returns when the last one came, in ns of the same clock; 0: some are missing. */
uint64_t vxc_local_client_wait(struct vxc_local_client *client, uint64_t until_ms);
/* The answer, after a wait; it lives as long as the client. Without one it says why, by its
 * code. */
const struct vxc_reply *vxc_local_client_reply(struct vxc_local_client *client, int number);

/* For one question after the other: waits for the answer as long as a cluster needs to elect a
 * primary, and returns its code. The next question frees it. `reply` may be NULL. */
int vxc_local_client_await(struct vxc_local_client *client, int number,
                           const struct vxc_reply **reply, struct vxc_error *err);

#endif
