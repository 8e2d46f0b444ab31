/* Tracks the admin port's connections and chooses which to evict when a new one exceeds the limit.
 * The victim is the oldest unauthenticated connection of the host that has the most of them, so a
 * flood from one host displaces only itself. Authenticated connections are safe while they use at
 * most half of the slots; the other half remains for probes and new clients.
 */
#ifndef VXC_TOOLS_VXCD_ADMIN_EVICTION_LIST_H
#define VXC_TOOLS_VXCD_ADMIN_EVICTION_LIST_H

#include <sys/socket.h>

enum { ADMIN_CONNECTIONS_MAX = 128 }; /* a few scrapers and browsers, each with six connections */

struct eviction_entry;

struct eviction_list {
    struct eviction_entry *oldest, *newest;
    unsigned count;
};

/* Registers a new connection. NULL: out of memory. */
struct eviction_entry *eviction_list_add(struct eviction_list *all, void *connection,
                                         const struct sockaddr *peer);
/* The connection to evict if there are too many; otherwise NULL. */
void *eviction_list_find_victim(const struct eviction_list *all);
/* Call when the connection closes. Accepts NULL. */
void eviction_list_remove(struct eviction_list *all, struct eviction_entry *visitor);

const char *eviction_entry_peer_address(const struct eviction_entry *visitor); /* "HOST:PORT" */
void eviction_entry_set_authenticated(struct eviction_entry *visitor);

#endif
