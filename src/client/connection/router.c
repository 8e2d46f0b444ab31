#include "client/connection/router.h"

#include "base/minmax.h"
#include "base/planted.h"
#include "base/site.h"
#include "base/timing/backoff.h"

#include <inttypes.h>
#include <string.h>

int vxc_router_init(struct vxc_router *router, const char *endpoints, bool fixed,
                    uint32_t random_seed, struct vxc_error *err)
{
    struct vxc_endpoint configured[VXC_ENDPOINTS_MAX];
    size_t count;
    const int rv = vxc_endpoints_parse(endpoints, configured, &count, err);

    if (rv != 0) {
        return rv;
    }
    *router = (struct vxc_router){
        .configured_count = count, .count = count, .fixed = fixed, .random = random_seed | 1};
    for (size_t i = 0; i < count; i++) {
        router->endpoints[i].endpoint = configured[i];
    }
    return 0;
}

/* ---- the endpoint list ---- */

/* Returns the index, or router->count if not found. */
static size_t find_endpoint(const struct vxc_router *router, const struct vxc_endpoint *endpoint)
{
    size_t i = 0;

    while (i < router->count && !vxc_endpoints_equal(&router->endpoints[i].endpoint, endpoint)) {
        i++;
    }
    return i;
}

/* Returns the index, or router->count if the endpoint cannot be added. */
static size_t find_or_add_endpoint(struct vxc_router *router, const struct vxc_endpoint *endpoint)
{
    const size_t i = find_endpoint(router, endpoint);

    if (i < router->count || router->fixed || i == VXC_ROUTER_ENDPOINTS_MAX ||
        i - router->configured_count == VXC_CLIENT_LEARNED_MAX) {
        return i;
    }
    router->endpoints[i] = (struct vxc_router_endpoint){.endpoint = *endpoint};
    router->count++;
    return i;
}

/* Parses an address that a server sent. */
static bool parse_address(struct vxc_slice address, struct vxc_endpoint *endpoint)
{
    struct vxc_endpoint list[VXC_ENDPOINTS_MAX];
    char text[sizeof *endpoint + 4]; /* a host in brackets, a colon and a port */
    size_t count;

    if (address.size == 0 || address.size >= sizeof text ||
        memchr(address.data, '\0', address.size) != NULL) {
        return false;
    }
    memcpy(text, address.data, address.size);
    text[address.size] = '\0';
    if (vxc_endpoints_parse(text, list, &count, NULL) != 0 || count != 1) {
        return false;
    }
    *endpoint = list[0];
    return true;
}

static bool is_endpoint_in_addresses(const struct vxc_endpoint *endpoint,
                                     const struct vxc_slice *addresses, size_t count)
{
    struct vxc_endpoint other;

    for (size_t i = 0; i < count; i++) {
        if (parse_address(addresses[i], &other) && vxc_endpoints_equal(endpoint, &other)) {
            return true;
        }
    }
    return false;
}

/* Whether this is the address of a configured endpoint other than the current one. */
static bool is_other_configured_endpoint(const struct vxc_router *router, const char *address)
{
    struct vxc_endpoint named;
    const size_t at = parse_address(vxc_slice_of_string(address), &named)
                          ? find_endpoint(router, &named)
                          : router->count;

    return at < router->configured_count && at != router->current;
}

void vxc_router_replace_learned_endpoints(struct vxc_router *router,
                                          const struct vxc_slice *addresses, size_t count)
{
    size_t kept = router->configured_count, at = router->current;
    struct vxc_endpoint endpoint;

    router->is_direct = router->is_direct ||
                        is_endpoint_in_addresses(vxc_router_endpoint(router), addresses, count);
    if (router->fixed) {
        return;
    }
    /* Always keep the current endpoint, because it has a connection. */
    for (size_t i = router->configured_count; i < router->count; i++) {
        if (i != router->current &&
            !is_endpoint_in_addresses(&router->endpoints[i].endpoint, addresses, count)) {
            continue;
        }
        at = i == router->current ? kept : at;
        router->endpoints[kept++] = router->endpoints[i];
    }
    router->count = kept;
    router->current = at;
    for (size_t i = 0; i < count; i++) {
        if (parse_address(addresses[i], &endpoint)) {
            (void)find_or_add_endpoint(router, &endpoint); /* skipped if the list is full */
        }
    }
}

void vxc_router_merge_learned_endpoints(struct vxc_router *router,
                                        const struct vxc_slice *addresses, size_t count)
{
    struct vxc_endpoint endpoint;

    router->is_direct = router->is_direct ||
                        is_endpoint_in_addresses(vxc_router_endpoint(router), addresses, count);
    for (size_t i = 0; i < count; i++) {
        if (parse_address(addresses[i], &endpoint)) {
            const size_t at = find_or_add_endpoint(router, &endpoint);

            if (at == router->count) {
                vxc_router_replace_learned_endpoints(router, addresses, count);
                return;
            }
        }
    }
}

void vxc_router_learn_sites(struct vxc_router *router, const struct vxc_slice *addresses,
                            const bool *remote, size_t count, bool from_primary)
{
    const bool keeps_sites =
        !from_primary && router->has_members && router->layout == VXC_LAYOUT_SITES;
    size_t remote_count = 0;

    for (size_t i = 0; i < count; i++) {
        struct vxc_endpoint endpoint;
        const size_t at = parse_address(addresses[i], &endpoint) ? find_endpoint(router, &endpoint)
                                                                 : router->count;

        if (at < router->count) {
            router->endpoints[at].remote = remote[i];
        }
        remote_count += remote[i];
    }
    router->layout = remote_count > 0 || keeps_sites ? VXC_LAYOUT_SITES : VXC_LAYOUT_ONE_SITE;
    router->has_nearby = count - remote_count > 1;
    router->has_members = true;
}

void vxc_router_note_site(struct vxc_router *router, struct vxc_slice site)
{
    if (router->layout == VXC_LAYOUT_UNKNOWN && site.size > 0 &&
        !vxc_slice_equal(site, vxc_slice_of_string(VXC_SITE_DEFAULT))) {
        router->layout = VXC_LAYOUT_SITES;
    }
}

void vxc_router_add_learned_endpoint(struct vxc_router *router, const char *address)
{
    struct vxc_endpoint endpoint;

    if (parse_address(vxc_slice_of_string(address), &endpoint)) {
        (void)find_or_add_endpoint(router, &endpoint); /* skipped if the list is full */
    }
}

/* ---- next endpoint and timeouts ---- */

const struct vxc_endpoint *vxc_router_endpoint(const struct vxc_router *router)
{
    return &router->endpoints[router->current].endpoint;
}

uint64_t vxc_router_due_ms(const struct vxc_router *router)
{
    return router->endpoints[router->current].due_ms;
}

bool vxc_router_has_other_endpoints(const struct vxc_router *router)
{
    return router->count > 1;
}

/* Doubles `first_ms` for each failure of the current address. */
static uint64_t timeout_doubled_per_failure_ms(const struct vxc_router *router, uint64_t first_ms)
{
    return vxc_backoff_delay(first_ms, VXC_CLIENT_TIMEOUT_GROWTH_MAX * first_ms,
                             router->endpoints[router->current].failures);
}

/* Doubles limit_ms for each failure of the endpoint. Without an alternative, uses the maximum. */
static uint64_t timeout_with_backoff_ms(const struct vxc_router *router, uint64_t limit_ms,
                                        bool has_others)
{
    limit_ms = timeout_doubled_per_failure_ms(router, limit_ms);
    if (!has_others || limit_ms > VXC_CLIENT_CONNECT_MS_MAX) {
        limit_ms = VXC_CLIENT_CONNECT_MS_MAX;
    }
    return router->attempt_ms_max != 0 ? vxc_min_u64(limit_ms, router->attempt_ms_max) : limit_ms;
}

uint64_t vxc_router_connect_timeout_ms(const struct vxc_router *router, bool is_last)
{
    return timeout_with_backoff_ms(router, VXC_CLIENT_CONNECT_MS,
                                   !is_last || vxc_router_has_other_endpoints(router));
}

uint64_t vxc_router_lookup_timeout_ms(const struct vxc_router *router, bool last_timed_out)
{
    return timeout_with_backoff_ms(
        router, last_timed_out ? VXC_CLIENT_LOOKUP_MS_SILENT : VXC_CLIENT_LOOKUP_MS,
        vxc_router_has_other_endpoints(router));
}

uint64_t vxc_router_hello_timeout_ms(const struct vxc_router *router, bool is_last)
{
    if (router->is_probe) { /* a new connection may succeed long before TCP retransmits */
        return vxc_router_connect_timeout_ms(router, true);
    }
    return !is_last || vxc_router_has_other_endpoints(router)
               ? timeout_with_backoff_ms(router, VXC_CLIENT_HELLO_MS, true)
               : UINT64_MAX;
}

uint64_t vxc_router_probe_attempt_ms(const struct vxc_router *router,
                                     const struct vxc_router *probe)
{
    const uint64_t ms = timeout_doubled_per_failure_ms(probe, VXC_CLIENT_PROBE_CONNECT_MS);

    return router->attempt_ms_max != 0 ? vxc_min_u64(ms, router->attempt_ms_max) : ms;
}

size_t vxc_router_first_address(const struct vxc_router *router, size_t address_count)
{
    return router->endpoints[router->current].address_rotation % address_count;
}

bool vxc_router_search_is_throttled(const struct vxc_router *router, uint64_t now_ms)
{
    return router->search_began_ms != 0 &&
           now_ms - router->search_began_ms >= VXC_CLIENT_SEARCH_EAGER_MS;
}

static uint32_t next_random(struct vxc_router *router)
{
    router->random = router->random * 1664525u + 1013904223u;
    return router->random >> 8;
}

/* A number from min to max, for jitter. Not cryptographically secure. */
static uint64_t random_between(struct vxc_router *router, uint64_t min, uint64_t max)
{
    return min + next_random(router) % (max - min + 1);
}

static uint64_t endpoint_earliest_attempt_ms(const struct vxc_router *router, size_t at)
{
    const struct vxc_router_endpoint *entry = &router->endpoints[at];

    return vxc_max_u64(entry->due_ms, entry->remote ? router->nearby_until_ms : 0);
}

/* Breaks a tie between endpoints. If the client may only be able to reach a load balancer, every
 * learned address can cost a timeout. So it tries a configured endpoint after each learned one, and
 * rotates the learned ones. */
static bool wins_endpoint_tie(const struct vxc_router *router, size_t at, size_t best)
{
    if (router->is_direct || best < router->configured_count) {
        return false;
    }
    return at < router->configured_count
               ? router->current >= router->configured_count
               : router->endpoints[at].due_ms < router->endpoints[best].due_ms;
}

/* Selects the endpoint that is due first, scanning from the one after the current. */
static void select_next_endpoint(struct vxc_router *router, uint64_t now_ms)
{
    uint64_t best_ms = UINT64_MAX;
    size_t best = router->current;

    for (size_t i = 1; i <= router->count; i++) {
        const size_t at = (router->current + i) % router->count;
        const uint64_t due_ms = endpoint_earliest_attempt_ms(router, at);
        const uint64_t from_ms = due_ms > now_ms ? due_ms : now_ms;
        if (from_ms < best_ms || (from_ms == best_ms && wins_endpoint_tie(router, at, best))) {
            best_ms = from_ms;
            best = at;
        }
    }
    router->current = best;
    router->endpoints[best].due_ms = endpoint_earliest_attempt_ms(router, best);
}

/* Behind a load balancer, a pooled connection always leads to the same node. So the client opens a
 * new one at once if a primary exists elsewhere, and otherwise at growing intervals, in case this
 * node is partitioned. */
bool vxc_router_may_pool_connection(const struct vxc_router *router, const char *primary,
                                    uint64_t opened_ms, uint64_t now_ms)
{
    const uint64_t age_ms = now_ms - opened_ms, began_ms = router->search_began_ms;
    const uint64_t searched_ms = began_ms != 0 && began_ms < opened_ms ? opened_ms - began_ms : 0;

    if (age_ms >= VXC_CLIENT_POOLED_MS_MAX || VXC_PLANTED(search_reconnects)) {
        return false;
    }
    if (primary == NULL) { /* the load balancer may have chosen a node that hangs */
        return router->is_direct || router->configured_count > 1 ||
               router->current >= router->configured_count;
    }
    return router->is_direct || is_other_configured_endpoint(router, primary) ||
           (primary[0] == '\0' &&
            (router->configured_count > 1 || age_ms < VXC_CLIENT_POOLED_MS_MIN + 4 * searched_ms));
}

/* ---- an unreachable primary ---- */

void vxc_router_note_primary(struct vxc_router *router, struct vxc_slice address, uint64_t term)
{
    if (parse_address(address, &router->primary.endpoint) && term != router->primary.term) {
        router->primary.term = term;
        router->primary.is_unreachable = false; /* even the same node may have restarted */
    }
}

void vxc_router_note_reachable(struct vxc_router *router, bool is_reachable)
{
    if (vxc_endpoints_equal(vxc_router_endpoint(router), &router->primary.endpoint)) {
        router->primary.is_unreachable = !is_reachable;
    }
}

/* Later endpoints are preferred, because a configured one may be another name of the primary. */
const struct vxc_endpoint *vxc_router_pick_other_member(const struct vxc_router *router)
{
    const struct vxc_router_endpoint *best = NULL;

    for (size_t i = 0; i < router->count; i++) {
        const struct vxc_router_endpoint *entry = &router->endpoints[i];

        if (i != router->current &&
            !vxc_endpoints_equal(&entry->endpoint, &router->primary.endpoint) &&
            (best == NULL || entry->failures <= best->failures)) {
            best = entry;
        }
    }
    return best != NULL ? &best->endpoint : NULL;
}

/* Returns 0 for a client behind a proxy: it cannot reach any member directly, so another primary
 * would not help. */
uint64_t vxc_router_unreachable_term(const struct vxc_router *router)
{
    return router->is_direct && router->primary.is_unreachable ? router->primary.term : 0;
}

/* ---- cluster identity ---- */

bool vxc_cluster_id_is_set(const uint8_t *cluster_id)
{
    static const uint8_t none[VXC_ROUTER_CLUSTER_ID_SIZE];

    return memcmp(cluster_id, none, sizeof none) != 0;
}

bool vxc_router_endpoint_is_learned(const struct vxc_router *router)
{
    return router->pinned || router->current >= router->configured_count;
}

int vxc_router_verify_cluster_id(struct vxc_router *router, const uint8_t *cluster_id,
                                 struct vxc_error *err)
{
    const bool is_set = vxc_cluster_id_is_set(cluster_id);

    if (memcmp(cluster_id, router->cluster_id, sizeof router->cluster_id) == 0) {
        return 0;
    }
    if (!is_set && router->current < router->configured_count) {
        return 0; /* the node has no cluster id yet */
    }
    if (vxc_router_endpoint_is_learned(router)) {
        return vxc_error_set(err, VXC_EFOREIGN, "this address was learned from the cluster, but %s",
                             is_set && vxc_cluster_id_is_set(router->cluster_id)
                                 ? "leads to a different cluster"
                                 : "its cluster id cannot be verified yet");
    }
    memcpy(router->cluster_id, cluster_id, sizeof router->cluster_id);
    router->count = router->configured_count;
    router->layout = VXC_LAYOUT_UNKNOWN;
    router->is_direct = router->has_members = false;
    router->primary.term = 0;
    vxc_redirect_clear(&router->redirect);
    return 0;
}

int vxc_router_accept_cluster_and_epoch(struct vxc_router *router, const uint8_t *cluster_id,
                                        uint64_t epoch, struct vxc_error *err)
{
    /* A node without state has no cluster id yet, and is compared with the current cluster. */
    const uint64_t highest = vxc_cluster_id_is_set(cluster_id)
                                 ? vxc_epochs_highest(&router->epochs, cluster_id)
                                 : vxc_router_epoch(router);
    int rv;

    if (epoch < highest && !VXC_PLANTED(sites_client_goes_back)) {
        router->outdated = *vxc_router_endpoint(router);
        router->outdated_epoch = epoch;
        return vxc_error_set(err, VXC_ECONFLICT,
                             "the node is in epoch %" PRIu64
                             ", but a site failover has started epoch %" PRIu64,
                             epoch, highest);
    }
    rv = vxc_router_verify_cluster_id(router, cluster_id, err);
    if (rv != 0) {
        return rv;
    }
    router->outdated_epoch = 0;
    router->is_direct = router->is_direct || router->current >= router->configured_count;
    if (memcmp(cluster_id, router->cluster_id, sizeof router->cluster_id) == 0) {
        vxc_router_note_epoch(router, epoch);
    }
    return 0;
}

uint64_t vxc_router_epoch(const struct vxc_router *router)
{
    return vxc_epochs_highest(&router->epochs, router->cluster_id);
}

void vxc_router_note_epoch(struct vxc_router *router, uint64_t epoch)
{
    /* After a failover, the delays and the redirect describe a cluster that no longer exists. */
    if (epoch > vxc_max_u64(vxc_router_epoch(router), 1)) {
        for (size_t i = 0; i < router->count; i++) {
            router->endpoints[i].due_ms = 0;
        }
        router->search_began_ms = 0;
        vxc_redirect_clear(&router->redirect);
    }
    vxc_epochs_note(&router->epochs, router->cluster_id, epoch);
}

bool vxc_router_last_node_has_old_epoch(const struct vxc_router *router, struct vxc_error *err)
{
    char text[VXC_ENDPOINT_TEXT_SIZE];

    if (router->outdated_epoch == 0) {
        return false;
    }
    vxc_endpoint_format(&router->outdated, text);
    (void)vxc_error_set(err, VXC_ENOTPRIMARY,
                        "no usable node in epoch %" PRIu64 ": %s is in the older epoch %" PRIu64
                        ", from before a site failover; check that the active site is reachable",
                        vxc_router_epoch(router), text, router->outdated_epoch);
    return true;
}

void vxc_router_pin_cluster_id(struct vxc_router *router, const uint8_t *cluster_id)
{
    if (vxc_cluster_id_is_set(cluster_id)) {
        memcpy(router->cluster_id, cluster_id, sizeof router->cluster_id);
        router->pinned = true;
    }
}

/* ---- outcome of an attempt ---- */

void vxc_router_begin_attempt(struct vxc_router *router)
{
    router->endpoints[router->current].has_rejected = router->endpoints[router->current].is_queued =
        false;
}

void vxc_router_note_queued_handshake(struct vxc_router *router)
{
    router->endpoints[router->current].is_queued = true;
}

bool vxc_router_note_config_rejected(struct vxc_router *router)
{
    router->endpoints[router->current].has_rejected = true;
    for (size_t i = 0; i < router->count; i++) {
        if (!router->endpoints[i].has_rejected) {
            return false;
        }
    }
    return true;
}

void vxc_router_on_node_usable(struct vxc_router *router)
{
    for (size_t i = router->configured_count; !router->is_direct && i < router->count; i++) {
        router->endpoints[i].failures = 0; /* or the next search starts with the longest timeouts */
    }
    router->endpoints[router->current].failures = 0;
    router->endpoints[router->current].due_ms = 0;
    router->search_began_ms = 0;
    router->was_found = true;
    router->primary.is_unreachable = false;
    vxc_redirect_clear(&router->redirect);
}

void vxc_router_on_attempt_failed(struct vxc_router *router, uint64_t now_ms, bool timed_out)
{
    struct vxc_router_endpoint *entry = &router->endpoints[router->current];
    const uint64_t first_ms =
        router->is_probe ? VXC_CLIENT_PROBE_HELLO_MS : VXC_CLIENT_RECONNECT_MS_MIN;
    uint64_t delay_ms = vxc_backoff_delay(first_ms, VXC_CLIENT_RECONNECT_MS_MAX, entry->failures);

    /* A silent endpoint is likely to cost another timeout, so try the others first. */
    if (timed_out && vxc_router_has_other_endpoints(router)) {
        delay_ms = VXC_CLIENT_RECONNECT_MS_MAX;
    }
    entry->failures++;
    entry->address_rotation++;
    entry->due_ms = now_ms + vxc_backoff_jitter(delay_ms, next_random(router));
    select_next_endpoint(router, now_ms);
    if (entry->is_queued && vxc_endpoints_equal(&entry->endpoint, &router->redirect.primary)) {
        vxc_router_select(router, &router->redirect.follower);
    }
}

static uint64_t search_delay_ms(struct vxc_router *router, uint64_t now_ms)
{
    const uint64_t times =
        vxc_router_search_is_throttled(router, now_ms) ? VXC_CLIENT_SEARCH_SLOWDOWN_FACTOR : 1;

    if (router->search_began_ms == 0) {
        router->search_began_ms = now_ms;
    }
    return random_between(router, times * VXC_CLIENT_SEARCH_MS_MIN,
                          times * VXC_CLIENT_SEARCH_MS_MAX);
}

void vxc_router_on_node_not_ready(struct vxc_router *router, uint64_t now_ms)
{
    struct vxc_router_endpoint *entry = &router->endpoints[router->current];

    entry->failures = 0;
    entry->address_rotation++; /* its name may also resolve to another node */
    entry->due_ms = now_ms + search_delay_ms(router, now_ms);
}

/* Whether the error means that the primary responded but cannot serve yet. */
static bool is_primary_not_ready_error(int why)
{
    return why == VXC_EBUSY || why == VXC_ENOQUORUM || why == VXC_EUNKNOWN || why == VXC_ENOSPC ||
           why == VXC_ENOMEM;
}

void vxc_router_note_failure(struct vxc_router *router, int why, const char *reason)
{
    if (is_primary_not_ready_error(why)) {
        vxc_redirect_clear(&router->redirect);
    } else if (why != VXC_ENOTPRIMARY) {
        vxc_redirect_on_connect_failed(&router->redirect, vxc_router_endpoint(router), reason);
    }
}

void vxc_router_on_disconnect(struct vxc_router *router, uint64_t now_ms, int why,
                              const char *primary)
{
    if (router->was_found && router->has_nearby && why != VXC_ETIMEOUT && why != VXC_ECONFLICT) {
        router->nearby_until_ms = now_ms + VXC_CLIENT_NEARBY_MS;
    }
    router->was_found = false;
    if (router->returning) {
        router->returning = false;
        /* if that node is silent, give up after the shortest timeout */
        router->endpoints[0].failures = 0;
        vxc_router_select(router, &router->endpoints[0].endpoint);
    } else if (why == VXC_ENOTPRIMARY) {
        vxc_router_on_not_primary(router, now_ms, primary);
    } else if (is_primary_not_ready_error(why)) {
        vxc_router_on_node_not_ready(router, now_ms);
    } else {
        vxc_router_on_attempt_failed(router, now_ms, why == VXC_ETIMEOUT);
    }
}

void vxc_router_on_not_primary(struct vxc_router *router, uint64_t now_ms, const char *primary)
{
    struct vxc_endpoint named;
    const bool is_named = parse_address(vxc_slice_of_string(primary), &named);

    router->is_direct = router->is_direct || is_other_configured_endpoint(router, primary);
    vxc_router_on_node_not_ready(router, now_ms);
    vxc_redirect_on_not_primary(&router->redirect, vxc_router_endpoint(router),
                                is_named ? &named : NULL);
    if (is_named) {
        const size_t at = find_or_add_endpoint(router, &named);
        if (at == router->count) {
            vxc_redirect_on_connect_failed(&router->redirect, &named,
                                           "it is not a configured endpoint");
        } else if (at != router->current &&
                   (router->endpoints[at].due_ms <= now_ms || router->endpoints[at].is_queued)) {
            router->current = at;
            router->endpoints[at].due_ms = vxc_min_u64(router->endpoints[at].due_ms, now_ms);
            return;
        }
    }
    select_next_endpoint(router, now_ms);
}

/* ---- explicit selection ---- */

void vxc_router_select(struct vxc_router *router, const struct vxc_endpoint *endpoint)
{
    const size_t at = find_endpoint(router, endpoint);

    if (at < router->count) {
        router->current = at;
        router->endpoints[at].due_ms = 0;
    }
}

bool vxc_router_is_stale_read_fallback(const struct vxc_router *router, bool is_primary)
{
    return router->current != 0 && (is_primary || router->current >= router->configured_count);
}

void vxc_router_return_to_first_endpoint(struct vxc_router *router)
{
    router->returning = true;
    router->was_found = false; /* do not prefer this site: the first endpoint may be in another */
}
