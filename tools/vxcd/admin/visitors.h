/* The connections to the admin port. There is always a place for the next one: another is closed
 * for it. That is the oldest unauthenticated connection of the host that has the most of them, so a
 * flood from one host displaces only itself. Authenticated connections are safe for as long as they
 * take at most half of the places; the other half remains for probes and for new clients. */
#ifndef VXC_TOOLS_VXCD_VISITORS_H
#define VXC_TOOLS_VXCD_VISITORS_H

#include <stdbool.h>
#include <sys/socket.h>

enum { VISITORS_MAX = 128 }; /* some scrapers and some open pages, each with six connections */

struct visitor;

struct visitors {
    struct visitor *oldest, *newest;
    unsigned count;
};

/* Lists a new connection. NULL: out of memory. */
struct visitor *visitors_add(struct visitors *all, void *connection, const struct sockaddr *peer);
/* The connection to close because there are too many; NULL = none. */
void *visitors_surplus(const struct visitors *all);
/* Its socket is closed. NULL is fine. */
void visitors_remove(struct visitors *all, struct visitor *visitor);

const char *visitor_address(const struct visitor *visitor); /* "HOST:PORT" */
void visitor_set_authenticated(struct visitor *visitor);

#endif
