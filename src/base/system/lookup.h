/* Looks up where hosts are, without keeping anybody waiting: a name server may take longer to
 * answer, or to give up, than any deadline.
 *
 *     struct vxc_lookup lookup;
 *     rv = vxc_lookup_begin(&lookup, "node-a", &err);
 *     … until vxc_lookup_is_over(&lookup), of which lookup.fd tells whoever polls it …
 *     rv = vxc_lookup_end(&lookup, &addresses, &err);
 *
 * Numbers are read at once. For a name a thread is started, which ends with its answer. All who ask
 * for the same name share it, and there are at most VXC_CLIENT_LOOKUPS_MAX of them in a process,
 * however many clients it has. Whoever asked may go away at any time. What he is not there to hear
 * is kept for a while, for the next one who asks: a name server that is slower than a client's
 * patience is of use all the same.
 *
 * The threads touch nothing but memory that is there as long as the process. In the child of a fork
 * there are none of them: what was asked for has failed there, and can be asked for again.
 */
#ifndef VXC_BASE_SYSTEM_LOOKUP_H
#define VXC_BASE_SYSTEM_LOOKUP_H

#include "base/error.h"

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>
#include <sys/socket.h>

#define VXC_ADDRESSES_MAX 16u /* of one name: as many as a cluster has members */

union vxc_address {
    struct sockaddr any;
    struct sockaddr_in four;
    struct sockaddr_in6 six;
};

struct vxc_addresses {
    size_t count;
    union vxc_address list[VXC_ADDRESSES_MAX]; /* in the order in which they are to be tried */
};

/* A question. Lives with whoever asks, and stays where it is until it is ended. */
struct vxc_lookup {
    int fd; /* readable when it is over; -1 = it was over at once */
    /* private: */
    LIST_ENTRY(vxc_lookup) link;
    bool waits; /* stands in the list of a look-up that runs */
    int code;   /* getaddrinfo's, … */
    int reason; /* … and errno, where that says why */
    struct vxc_addresses found;
};

/* Begins a look-up. VXC_EBUSY: too many names are being looked up; VXC_ENOMEM, VXC_EIO: there is no
 * thread or no descriptor. Only after 0 it has to be ended. */
int vxc_lookup_begin(struct vxc_lookup *lookup, const char *host, struct vxc_error *err);
bool vxc_lookup_is_over(const struct vxc_lookup *lookup);
/* Ends the look-up, also before it is over, and gives what was found: 0 with at least one
 * address, or VXC_EADDRESS. `found` may be NULL. */
int vxc_lookup_end(struct vxc_lookup *lookup, struct vxc_addresses *found, struct vxc_error *err);

/* Puts the port into the address, and returns its length. */
socklen_t vxc_address_complete(union vxc_address *address, const char *port);

#endif
