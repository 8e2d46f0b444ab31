/* Tracks the admin port's connections and chooses which to evict when a new one exceeds the limit.
 * The victim is the oldest unauthenticated connection of the host that has the most of them, so a
 * flood from one host displaces only itself. Authenticated connections are safe while they use at
 * most half of the slots; the other half remains for probes and new clients.
 */
#ifndef VXC_TOOLS_VXCD_VISITORS_H
#define VXC_TOOLS_VXCD_VISITORS_H

#include <stdbool.h>
#include <sys/socket.h>

enum { VISITORS_MAX = 128 }; /* a few scrapers and browsers, each with six connections */

struct visitor;

struct visitors {
    struct visitor *oldest, *newest;
    unsigned count;
};

/* Registers a new connection. NULL: out of memory. */
struct visitor *visitors_add(struct visitors *all, void *connection, const struct sockaddr *peer);
/* The connection to evict if there are too many; otherwise NULL. */
void *visitors_find_victim(const struct visitors *all);
/* Call when the connection closes. Accepts NULL. */
void visitors_remove(struct visitors *all, struct visitor *visitor);

const char *visitor_address(const struct visitor *visitor); /* "HOST:PORT" */
void visitor_set_authenticated(struct visitor *visitor);

#endif
