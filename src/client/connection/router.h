/* Chooses which endpoint a client connects to, and when, from the configured endpoints, the learned
 * member addresses and the outcome of each attempt. No I/O, no clock.
 *
 *     failed       next endpoint; retry this one after a growing, jittered delay
 *     redirected   the named endpoint immediately, unless it has just failed or refused
 *     refused      next endpoint; retry this one in 10 to 100 ms, as an election may be running
 *     found        reset the backoff
 *
 * Each endpoint has a time before which it is not tried. The router picks the earliest, and breaks
 * ties in list order. Two nodes that name each other cause no busy loop, because a redirect to a
 * node that has just refused is not followed immediately.
 *
 * The configured endpoints define which cluster the client belongs to. A learned address is used
 * only if its node has the cluster id that a configured endpoint reported last. When that id
 * changes, all learned addresses are forgotten. Within a cluster, a node in a lower epoch than the
 * highest one seen counts as failed.
 *
 * A retry reuses the previous connection if the driver has pooled it (search_pool.c).
 */
#ifndef VXC_CLIENT_CONNECTION_ROUTER_H
#define VXC_CLIENT_CONNECTION_ROUTER_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/limits.h"
#include "client/connection/endpoint.h"
#include "client/connection/epoch.h"
#include "client/connection/redirect.h"

#include <stdint.h>

constexpr unsigned VXC_ROUTER_ENDPOINTS_MAX = VXC_ENDPOINTS_MAX + VXC_CLIENT_LEARNED_MAX;
constexpr unsigned VXC_ROUTER_CLUSTER_ID_SIZE = VXC_EPOCHS_ID_SIZE;

struct vxc_router_endpoint {
    struct vxc_endpoint endpoint;
    unsigned failures;         /* consecutive */
    unsigned address_rotation; /* selects the resolved address to try first; advances on failure */
    uint64_t due_ms;           /* earliest time of the next attempt */
    bool has_rejected;         /* the last attempt was rejected for the client's configuration */
    bool is_queued;            /* the last attempt's TLS handshake is still queued at the node */
    bool remote;               /* in another site than the node that sent the member list */
};

enum vxc_site_layout { VXC_LAYOUT_UNKNOWN, VXC_LAYOUT_ONE_SITE, VXC_LAYOUT_SITES };

struct vxc_router {
    struct vxc_router_endpoint endpoints[VXC_ROUTER_ENDPOINTS_MAX]; /* configured, then learned */
    size_t configured_count;
    size_t count;
    size_t current;           /* index of the endpoint in use, or to try next */
    bool fixed;               /* use only configured endpoints; may be set at any time */
    bool is_probe;            /* belongs to a probe (probe.c), and has one endpoint */
    uint64_t search_began_ms; /* 0 = not searching for a primary */
    uint64_t attempt_ms_max;  /* caps each timeout; may be set at any time; 0 = none */
    uint32_t random;
    uint8_t cluster_id[VXC_ROUTER_CLUSTER_ID_SIZE]; /* zeros: not known yet */
    /* the endpoints came from another client's member list, so they must keep `cluster_id` */
    bool pinned;
    struct vxc_redirect redirect;
    bool is_direct; /* members are reached at their own addresses, not only through a proxy */
    struct {
        struct vxc_endpoint endpoint;
        uint64_t term;
        bool is_unreachable; /* the last attempt in this term got no connection */
    } primary;               /* from the last hello reply that named a primary */

    struct vxc_cluster_epoch_table epochs;
    struct vxc_endpoint outdated; /* the last node that responded, if its epoch is outdated */
    uint64_t outdated_epoch;      /* that node's epoch; 0 = it was usable */
    bool has_members;             /* a member list of this cluster has arrived */
    enum vxc_site_layout layout;  /* from the last member list, or guessed from a hello reply */
    bool has_nearby;              /* the member list's sender has other members in its site */
    bool was_found;               /* the current endpoint has served the client */
    uint64_t nearby_until_ms;     /* until then, other sites are tried only after a redirect */
    bool returning;               /* the next attempt goes to the first endpoint */
};

/* Parses the endpoints. With `fixed`, no addresses are learned, and redirects are followed only to
 * configured endpoints. VXC_EADDRESS. */
[[nodiscard]] int vxc_router_init(struct vxc_router *router, const char *endpoints, bool fixed,
                                  uint32_t random_seed, struct vxc_error *err);

/* ---- next endpoint and timeouts ---- */

const struct vxc_endpoint *vxc_router_endpoint(const struct vxc_router *router);
uint64_t vxc_router_due_ms(const struct vxc_router *router); /* earliest time to connect */
/* The connect timeout. It is shorter if other addresses or endpoints remain. */
uint64_t vxc_router_connect_timeout_ms(const struct vxc_router *router, bool is_last);
/* The timeouts for the DNS lookup and for the hello reply. */
uint64_t vxc_router_lookup_timeout_ms(const struct vxc_router *router, bool last_timed_out);
uint64_t vxc_router_hello_timeout_ms(const struct vxc_router *router, bool is_last);
/* The attempt_ms_max for the router of a probe. The client's own limit applies too. */
uint64_t vxc_router_probe_attempt_ms(const struct vxc_router *router,
                                     const struct vxc_router *probe);
/* The index of the resolved address to try first. */
size_t vxc_router_first_address(const struct vxc_router *router, size_t address_count);
/* Whether the search has taken so long that the nodes are polled less often. */
bool vxc_router_search_is_throttled(const struct vxc_router *router, uint64_t now_ms);
bool vxc_router_has_other_endpoints(const struct vxc_router *router);

/* Whether the connection to the current endpoint may be pooled. `primary` is the address that the
 * node has named, "" if none, or NULL if its TLS handshake has timed out. */
bool vxc_router_may_pool_connection(const struct vxc_router *router, const char *primary,
                                    uint64_t opened_ms, uint64_t now_ms);

/* ---- an unreachable primary ---- */

/* Records the primary's address, which may be empty, and the term from a hello reply. */
void vxc_router_note_primary(struct vxc_router *router, struct vxc_slice address, uint64_t term);
/* Records whether the current endpoint accepts connections. Call it before
 * vxc_router_on_disconnect(). */
void vxc_router_note_reachable(struct vxc_router *router, bool is_reachable);
/* Another member, with which to compare the path to the primary; NULL: there is none. */
const struct vxc_endpoint *vxc_router_pick_other_member(const struct vxc_router *router);
/* The term of an unreachable primary, to report in a hello; 0 = none. */
uint64_t vxc_router_unreachable_term(const struct vxc_router *router);

/* ---- cluster identity ---- */

/* Whether the current endpoint came from a server rather than from the user. */
bool vxc_router_endpoint_is_learned(const struct vxc_router *router);
/* Checks the cluster id in a hello reply. VXC_EFOREIGN: the node must not be used. */
[[nodiscard]] int vxc_router_verify_cluster_id(struct vxc_router *router, const uint8_t *cluster_id,
                                               struct vxc_error *err);
/* Checks the cluster id and the epoch, and records the epoch. VXC_ECONFLICT: the node is in a lower
 * epoch than one seen before, and must not be used. */
[[nodiscard]] int vxc_router_accept_cluster_and_epoch(struct vxc_router *router,
                                                      const uint8_t *cluster_id, uint64_t epoch,
                                                      struct vxc_error *err);
/* The highest epoch seen in the current cluster; 0: none yet. */
uint64_t vxc_router_epoch(const struct vxc_router *router);
/* Records an epoch of the current cluster. */
void vxc_router_note_epoch(struct vxc_router *router, uint64_t epoch);
/* Sets VXC_ENOTPRIMARY and returns true if the last node that responded is in a lower epoch. */
bool vxc_router_last_node_has_old_epoch(const struct vxc_router *router, struct vxc_error *err);
/* Treats the configured endpoints as learned from this cluster. An id of zeros changes nothing. */
void vxc_router_pin_cluster_id(struct vxc_router *router, const uint8_t *cluster_id);
/* A node that has no state yet reports an id of zeros. */
bool vxc_cluster_id_is_set(const uint8_t *cluster_id);

/* ---- outcome of an attempt ---- */

void vxc_router_begin_attempt(struct vxc_router *router);
/* Records a rejection that only a configuration change can fix. Returns true if all endpoints have
 * rejected the client. The disconnect must be reported too. */
bool vxc_router_note_config_rejected(struct vxc_router *router);
/* Records that the attempt timed out while its TLS handshake waits at the node, and that the
 * connection is kept for reuse. If that node is the primary, the client returns to it as soon as a
 * follower redirects there again. Call it before vxc_router_on_disconnect(). */
void vxc_router_note_queued_handshake(struct vxc_router *router);
/* Resets the backoff, because the current node serves the client. */
void vxc_router_on_node_usable(struct vxc_router *router);
/* Backs off after a failed connect, a broken connection or a timeout. */
void vxc_router_on_attempt_failed(struct vxc_router *router, uint64_t now_ms, bool timed_out);
/* Moves on from a node that is not the primary. `primary` is the "host:port" that it named, or
 * "". */
void vxc_router_on_not_primary(struct vxc_router *router, uint64_t now_ms, const char *primary);
/* Schedules an early retry of a node that cannot serve yet. */
void vxc_router_on_node_not_ready(struct vxc_router *router, uint64_t now_ms);
/* Chooses the next attempt. The error code `why` determines whether the node has failed, is not the
 * primary, or is not ready yet. */
void vxc_router_on_disconnect(struct vxc_router *router, uint64_t now_ms, int why,
                              const char *primary);
/* Records the reason for a disconnect in router->redirect. Call it before
 * vxc_router_on_disconnect(). */
void vxc_router_note_failure(struct vxc_router *router, int why, const char *reason);
/* Replaces the learned endpoints with these members. Skips addresses that are invalid or do not
 * fit. */
void vxc_router_replace_learned_endpoints(struct vxc_router *router,
                                          const struct vxc_slice *addresses, size_t count);
/* Adds the members in a follower's list, which may be outdated. Drops addresses only to make
 * space. */
void vxc_router_merge_learned_endpoints(struct vxc_router *router,
                                        const struct vxc_slice *addresses, size_t count);
/* Call it after learning a member list. remote[i]: that member is in another site than the list's
 * sender. A follower's list may be outdated, so it cannot reduce the layout to one site. */
void vxc_router_learn_sites(struct vxc_router *router, const struct vxc_slice *addresses,
                            const bool *remote, size_t count, bool from_primary);
/* Records the site in a hello reply. Until a member list arrives, a named site implies several
 * sites. */
void vxc_router_note_site(struct vxc_router *router, struct vxc_slice site);
/* Learns one more "host:port", if it is valid and fits. */
void vxc_router_add_learned_endpoint(struct vxc_router *router, const char *address);

/* ---- explicit selection ---- */

/* Selects this endpoint for an immediate attempt, if it is in the list. Call it while
 * disconnected. */
void vxc_router_select(struct vxc_router *router, const struct vxc_endpoint *endpoint);
/* Whether the current endpoint is a fallback for stale reads, which prefer the first endpoint. */
bool vxc_router_is_stale_read_fallback(const struct vxc_router *router, bool is_primary);
/* Selects the first endpoint for the attempt after the next disconnect. */
void vxc_router_return_to_first_endpoint(struct vxc_router *router);

#endif
