/* Where to connect, and when: the endpoints that were given, the members that were learned, and
 * what became of each attempt. No I/O, no clock.
 *
 *     at a place ── failed ──→ the next place; this one again after a growing, jittered delay
 *         │
 *         ├── refused, names another ──→ that one at once, unless it failed or refused a moment ago
 *         ├── refused ──→ the next place; this one again in 10 to 100 ms, for an election
 *         └── found ──→ all is forgotten
 *
 * Each place has a time before which it is not tried. The next place is the one whose time comes
 * first; of equal ones, the one that follows in the list. So everything that can be tried now is
 * tried now, and nothing is tried without a pause. Two nodes that name each other lead nobody in a
 * circle, because a node that has just refused is not believed to be the primary.
 *
 * The given endpoints define which cluster the client belongs to. A learned address is used only if
 * the node there has the cluster id that a given endpoint reported last. When that id changes, all
 * learned addresses are forgotten. Within a cluster, a node in a lower epoch than the highest one
 * seen counts as failed.
 *
 * Trying a place again needs no new connection if the driver has kept the last one (search_pool.c).
 */
#ifndef VXC_CLIENT_CONNECTION_ROUTER_H
#define VXC_CLIENT_CONNECTION_ROUTER_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/limits.h"
#include "client/connection/endpoint.h"
#include "client/connection/epoch.h"
#include "client/connection/redirect.h"

#include <stdbool.h>
#include <stdint.h>

#define VXC_ROUTER_PLACES_MAX      (VXC_ENDPOINTS_MAX + VXC_CLIENT_LEARNED_MAX)
#define VXC_ROUTER_CLUSTER_ID_SIZE VXC_EPOCHS_ID_SIZE

struct vxc_router_place {
    struct vxc_endpoint endpoint;
    unsigned failures; /* in a row */
    unsigned turn; /* which of its addresses comes first: another one after each that did not do */
    uint64_t due_ms; /* not to be tried before */
    bool bars;       /* it did not take this client at the last attempt */
    bool is_queued;  /* the TLS handshake of the last attempt still waits there */
    bool remote;     /* in another site than the node that sent the member list */
};

enum vxc_layout { VXC_LAYOUT_UNKNOWN, VXC_LAYOUT_ONE_SITE, VXC_LAYOUT_SITES };

struct vxc_router {
    struct vxc_router_place places[VXC_ROUTER_PLACES_MAX]; /* given ones first, then learned ones */
    size_t given_count;
    size_t count;
    size_t at;                /* the place of the connection, or of the next one */
    bool fixed;               /* only those that were given; may be set at any time */
    bool is_scout;            /* of a scout (probe.c), which has only one place */
    uint64_t search_began_ms; /* 0: a primary was found last */
    uint64_t attempt_ms_max;  /* limits each timeout below; may be set at any time; 0 = none */
    uint32_t random;
    uint8_t cluster_id[VXC_ROUTER_CLUSTER_ID_SIZE]; /* zeros: not known yet */
    bool pinned; /* the given endpoints were learned by another client, and cannot change the id */
    struct vxc_redirect redirect;
    bool is_direct; /* members are reached at their own addresses, not only through a proxy */
    struct {
        struct vxc_endpoint endpoint;
        uint64_t term;
        bool is_unreachable; /* the last attempt in this term got no connection */
    } primary;               /* as the last hello reply that knew one has named it */

    struct vxc_epochs epochs;
    struct vxc_endpoint outdated; /* the last node that responded was here, … */
    uint64_t outdated_epoch;      /* … in this lower epoch; 0: it was usable */
    bool has_members;             /* a member list of this cluster has arrived */
    enum vxc_layout layout;       /* from the last member list, or guessed from a hello reply */
    bool has_nearby;              /* the site of the node that sent it has other members */
    bool was_found;               /* the current place has served */
    uint64_t nearby_until_ms;     /* remote places wait until then, unless they are named */
    bool returning;               /* the next place is the first one */
};

/* Reads the endpoints. fixed: nothing is learned, and a named place is followed only if it was
 * given. VXC_EADDRESS. */
int vxc_router_init(struct vxc_router *router, const char *endpoints, bool fixed,
                    uint32_t random_seed, struct vxc_error *err);

/* ---- where and when ---- */

const struct vxc_endpoint *vxc_router_place(const struct vxc_router *router);
uint64_t vxc_router_due_ms(const struct vxc_router *router); /* connect there then */
/* How long to wait for that connection; less if this is not the last address of the place. */
uint64_t vxc_router_connect_ms(const struct vxc_router *router, bool is_last);
/* How long to wait for its name, and for the answer to the hello. is_silent: the last look-up had
 * no answer. */
uint64_t vxc_router_lookup_ms(const struct vxc_router *router, bool is_silent);
uint64_t vxc_router_hello_ms(const struct vxc_router *router, bool is_last);
/* The attempt_ms_max for the router of a scout. The client's own limit applies too. */
uint64_t vxc_router_probe_attempt_ms(const struct vxc_router *router,
                                     const struct vxc_router *scout);
/* Which address of the place to try first, of so many. */
size_t vxc_router_turn(const struct vxc_router *router, size_t addresses);
/* Whether the search has taken so long that the nodes are polled less often. */
bool vxc_router_is_slowed(const struct vxc_router *router, uint64_t now_ms);
/* Is there another place to go to? */
bool vxc_router_has_others(const struct vxc_router *router);

/* May a connection to the current place be kept for the next attempt? `primary` is the address that
 * the node has named, "" if none, or NULL if its TLS handshake has timed out. */
bool vxc_router_may_keep(const struct vxc_router *router, const char *primary, uint64_t opened_ms,
                         uint64_t now_ms);

/* ---- an unreachable primary ---- */

/* The primary's address, which may be empty, and the term in a hello reply. */
void vxc_router_note_primary(struct vxc_router *router, struct vxc_slice address, uint64_t term);
/* Whether the current place accepts connections. Call it before vxc_router_ended(). */
void vxc_router_note_reachable(struct vxc_router *router, bool is_reachable);
/* Another member, with which to compare the path to the primary; NULL: there is none. */
const struct vxc_endpoint *vxc_router_witness(const struct vxc_router *router);
/* The term to report in a hello; 0: none. */
uint64_t vxc_router_unreachable_term(const struct vxc_router *router);

/* ---- cluster identity ---- */

/* Whether the address of the current place came from a server rather than from the user. */
bool vxc_router_is_learned(const struct vxc_router *router);
/* Checks the cluster id in a hello reply from the current place. VXC_EFOREIGN: the node must not be
 * used. */
int vxc_router_verify(struct vxc_router *router, const uint8_t *cluster_id, struct vxc_error *err);
/* Checks the epoch as well, and records it. VXC_ECONFLICT: the node is in a lower epoch than one
 * seen before, and must not be used. */
int vxc_router_accept(struct vxc_router *router, const uint8_t *cluster_id, uint64_t epoch,
                      struct vxc_error *err);
/* The highest epoch seen in the current cluster; 0: none yet. */
uint64_t vxc_router_epoch(const struct vxc_router *router);
/* Records an epoch of the current cluster. */
void vxc_router_note_epoch(struct vxc_router *router, uint64_t epoch);
/* Sets VXC_ENOTPRIMARY and returns true if the last node that responded is in a lower epoch. */
bool vxc_router_is_outdated(const struct vxc_router *router, struct vxc_error *err);
/* Treats the given endpoints as learned from this cluster. An id of zeros changes nothing. */
void vxc_router_pin(struct vxc_router *router, const uint8_t *cluster_id);
/* A node that has no state yet reports an id of zeros. */
bool vxc_cluster_id_is_set(const uint8_t *cluster_id);

/* ---- what became of it ---- */

/* An attempt to connect to the place begins. */
void vxc_router_begin(struct vxc_router *router);
/* The node there takes no client like this one, which only its user can mend. True: nor does any
 * other place. One of the functions below is called too. */
bool vxc_router_barred(struct vxc_router *router);
/* The attempt has timed out, but its handshake is kept. If it is at the primary, the client only
 * confirms that with the node that named it, and returns. Call it before vxc_router_ended(). */
void vxc_router_queued(struct vxc_router *router);
/* The node at this place is the primary and serves. */
void vxc_router_found(struct vxc_router *router);
/* The place could not be reached, the connection broke, or (silent) no answer came in time. */
void vxc_router_failed(struct vxc_router *router, uint64_t now_ms, bool silent);
/* The node there is not the primary, and says who is: "host:port", "" = it does not know. */
void vxc_router_refused(struct vxc_router *router, uint64_t now_ms, const char *primary);
/* The node there will serve soon; it is asked again. */
void vxc_router_postponed(struct vxc_router *router, uint64_t now_ms);
/* Calls one of the three above, by the code with which the connection ended; `primary` as for
 * refused. */
void vxc_router_ended(struct vxc_router *router, uint64_t now_ms, int why, const char *primary);
/* Records why the connection ended, for router->redirect. Call it before vxc_router_ended(). */
void vxc_router_note_failure(struct vxc_router *router, int why, const char *reason);
/* Replaces the learned places by these members. Addresses that cannot be read, and those for which
 * there is no room, are left out. */
void vxc_router_learn(struct vxc_router *router, const struct vxc_slice *addresses, size_t count);
/* The same for the list of a follower, which may be outdated: addresses are dropped only to make
 * space. */
void vxc_router_learn_more(struct vxc_router *router, const struct vxc_slice *addresses,
                           size_t count);
/* Call it after either of them. remote[i]: that member is in another site than the node that
 * sent the list. A follower's list may be outdated, so it cannot reduce the layout to one site. */
void vxc_router_learn_sites(struct vxc_router *router, const struct vxc_slice *addresses,
                            const bool *remote, size_t count, bool from_primary);
/* The site in a hello reply. Until a member list arrives, a named site implies several sites. */
void vxc_router_note_site(struct vxc_router *router, struct vxc_slice site);
/* Learns one more "host:port", if it is valid and fits. */
void vxc_router_add(struct vxc_router *router, const char *address);

/* ---- shortcuts ---- */

/* Without a connection: makes this endpoint the next place, without delay, if it is known. */
void vxc_router_go(struct vxc_router *router, const struct vxc_endpoint *endpoint);
/* Is the current place a fallback for stale reads, which prefer the first endpoint? */
bool vxc_router_is_fallback(const struct vxc_router *router, bool is_primary);
/* Makes the first endpoint the next place when the current connection is left. */
void vxc_router_return(struct vxc_router *router);

#endif
