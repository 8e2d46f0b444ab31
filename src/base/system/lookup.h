/* Non-blocking DNS lookups. A name server may take longer than any deadline to respond or fail.
 *
 *     struct vxc_lookup lookup;
 *     rv = vxc_lookup_begin(&lookup, "node-a", &err);
 *     … poll lookup.fd until vxc_lookup_is_done(&lookup) …
 *     rv = vxc_lookup_end(&lookup, &addresses, &err);
 *
 * Numeric addresses are parsed immediately. A name gets a thread, shared by all callers for that
 * name, with at most VXC_CLIENT_LOOKUPS_MAX per process. A caller may abandon its lookup at any
 * time. The result is then cached briefly for the next caller, so a name server that is slower than
 * the client's timeout still works.
 *
 * The threads own only static memory. In a forked child, pending lookups fail and can be repeated.
 */
#ifndef VXC_BASE_SYSTEM_LOOKUP_H
#define VXC_BASE_SYSTEM_LOOKUP_H

#include "base/error.h"

#include <netinet/in.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>
#include <sys/socket.h>

constexpr unsigned VXC_ADDRESSES_MAX = 16; /* per name: the largest cluster */

union vxc_address {
    struct sockaddr any;
    struct sockaddr_in ipv4;
    struct sockaddr_in6 ipv6;
};

struct vxc_addresses {
    size_t count;
    union vxc_address list[VXC_ADDRESSES_MAX]; /* in the order to try */
};

/* One caller's lookup. The caller owns it and must not move it before vxc_lookup_end(). */
struct vxc_lookup {
    int fd; /* readable when done; -1 = completed immediately */
    /* private: */
    LIST_ENTRY(vxc_lookup) link;
    bool is_waiting; /* linked to a running slot */
    int code;        /* result of getaddrinfo() */
    int saved_errno; /* for EAI_SYSTEM */
    struct vxc_addresses found;
};

/* Starts a lookup; call vxc_lookup_end() only after success. Errors: VXC_EBUSY (too many lookups),
 * VXC_ENOMEM (no thread), VXC_EIO (no descriptor). */
[[nodiscard]] int vxc_lookup_begin(struct vxc_lookup *lookup, const char *host,
                                   struct vxc_error *err);
bool vxc_lookup_is_done(const struct vxc_lookup *lookup);
/* Finishes or cancels the lookup. Returns 0 with at least one address, or VXC_EADDRESS. `found` may
 * be NULL. */
[[nodiscard]] int vxc_lookup_end(struct vxc_lookup *lookup, struct vxc_addresses *found,
                                 struct vxc_error *err);

/* Sets the port and returns the size of the address. */
socklen_t vxc_address_set_port(union vxc_address *address, const char *port);

#endif
