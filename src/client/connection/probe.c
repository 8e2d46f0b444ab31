/* Probes: parallel connections that find the primary while a site is silent.
 *
 * A client tries one address at a time, and each silent address costs a timeout. A lost site has
 * several, and the client must keep retrying them, because it cannot distinguish a lost site from a
 * partition. So it also opens a probe to every other address. A probe is an internal client that
 * only repeats its hello.
 *
 * Probes have two effects. A higher epoch is recorded, which closes a connection in a lower one. A
 * usable node replaces the current connection attempt. The client then connects and verifies that
 * node as usual.
 *
 * They are driven by a timer, because an application's event loop polls only one descriptor.
 *
 * An overloaded cluster causes timeouts too, and the probes' TLS handshakes would add to its load.
 * So they start only if the cluster is known to use sites, and not because of a node that accepts a
 * connection but is slow to complete the handshake.
 */
#include "client/client_internal.h"

#include <stdatomic.h>

static atomic_uint process_probe_count;

/* ---- start and stop ---- */

void vxc_probes_stop(struct vxc_client *client)
{
    struct vxc_primary_probes *probes = &client->probes;

    while (probes->count > 0) {
        vxc_client_free(probes->list[--probes->count]);
        atomic_fetch_sub(&process_probe_count, 1);
    }
    probes->active = false;
}

void vxc_probes_abandon_after_fork(struct vxc_client *client)
{
    for (size_t i = 0; i < client->probes.count; i++) {
        vxc_client_abandon(client->probes.list[i]);
        atomic_fetch_sub(&process_probe_count, 1);
    }
}

void vxc_probes_on_disconnect(struct vxc_client *client, int why)
{
    const bool in_handshake =
        client->tls.in_handshake || vxc_core_state(client->core) == VXC_CORE_HELLO;

    client->probes.following = false;
    if (why == VXC_ETIMEOUT && !in_handshake && client->router.layout == VXC_LAYOUT_SITES &&
        vxc_router_has_other_endpoints(&client->router)) {
        client->probes.active = true;
    }
}

/* When to start the probes if the established connection stays silent. */
static uint64_t probe_start_ms(const struct vxc_client *client)
{
    const uint64_t silent_since_ms = vxc_core_silent_since_ms(client->core);

    return silent_since_ms != UINT64_MAX && client->router.layout == VXC_LAYOUT_SITES
               ? silent_since_ms + VXC_CLIENT_PROBE_AFTER_MS
               : UINT64_MAX;
}

static bool has_usable_connection(const struct vxc_client *client)
{
    return vxc_core_state(client->core) == VXC_CORE_READY &&
           (!vxc_core_is_searching_for_primary(client->core) ||
            vxc_core_pending(client->core) == 0);
}

static bool has_probe(const struct vxc_primary_probes *probes, const struct vxc_endpoint *endpoint)
{
    for (size_t i = 0; i < probes->count; i++) {
        if (vxc_endpoints_equal(vxc_router_endpoint(&probes->list[i]->router), endpoint)) {
            return true;
        }
    }
    return false;
}

/* On failure, the client still tries that address itself. */
static void add_probe(struct vxc_client *client, const struct vxc_endpoint *endpoint)
{
    struct vxc_primary_probes *probes = &client->probes;

    if (atomic_fetch_add(&process_probe_count, 1) < VXC_CLIENT_PROBES_MAX &&
        vxc_client_create_probe(client, endpoint, &probes->list[probes->count]) == 0) {
        probes->reported_ms[probes->count++] = 0;
    } else {
        atomic_fetch_sub(&process_probe_count, 1);
    }
}

static void add_probes(struct vxc_client *client)
{
    const struct vxc_router *router = &client->router;
    const struct vxc_primary_probes *probes = &client->probes;
    /* A learned address gets the token only after its cluster id has been verified. */
    const size_t count =
        vxc_cluster_id_is_set(router->cluster_id) ? router->count : router->configured_count;

    for (size_t i = 0; i < count && probes->count < VXC_ROUTER_ENDPOINTS_MAX; i++) {
        const struct vxc_endpoint *endpoint = &router->endpoints[i].endpoint;

        if (i != router->current && !has_probe(probes, endpoint)) {
            add_probe(client, endpoint);
        }
    }
}

/* ---- hello replies of probes ---- */

/* Processes the probe's new hello reply. Returns true if the client can use that node. */
static bool handle_probe_hello_reply(struct vxc_client *client, const struct vxc_client *probe)
{
    const struct vxc_server *server = vxc_core_server(probe->core);
    struct vxc_router *router = &client->router;

    if (vxc_cluster_id_is_set(router->cluster_id)) {
        if (memcmp(server->cluster_id, router->cluster_id, sizeof router->cluster_id) != 0 ||
            vxc_core_epoch(probe->core) < vxc_router_epoch(router)) {
            return false;
        }
        vxc_router_note_epoch(router, vxc_core_epoch(probe->core));
        vxc_router_add_learned_endpoint(router, vxc_core_primary_address(probe->core));
    }
    return server->primary || !(vxc_core_needs_primary(client->core) ||
                                vxc_core_is_searching_for_primary(client->core));
}

/* Returns true if the probe has found a usable node. */
static bool drive_probe(struct vxc_client *client, size_t index, uint64_t now_ms)
{
    struct vxc_client *probe = client->probes.list[index];
    uint64_t *reported_ms = &client->probes.reported_ms[index];

    if (vxc_router_search_is_throttled(&client->router, now_ms) &&
        now_ms < *reported_ms + 2 * VXC_CLIENT_PROBE_HELLO_MS) {
        return false; /* also delays the probe's next hello */
    }
    probe->router.attempt_ms_max = vxc_router_probe_attempt_ms(&client->router, &probe->router);
    (void)vxc_client_dispatch(probe); /* a probe has no callbacks */
    if (!vxc_core_take_probe_reply_flag(probe->core)) {
        return false;
    }
    *reported_ms = now_ms;
    return handle_probe_hello_reply(client, probe);
}

const struct vxc_endpoint *vxc_probes_turn(struct vxc_client *client)
{
    const uint64_t now_ms = vxc_client_now_ms(client);
    const bool is_silent = probe_start_ms(client) <= now_ms;
    struct vxc_primary_probes *probes = &client->probes;
    const struct vxc_endpoint *found = NULL;

    if (client->denial.until_ms != 0 || (!is_silent && has_usable_connection(client))) {
        vxc_probes_stop(client);
        return NULL;
    }
    probes->active = probes->active || is_silent;
    if (!probes->active || now_ms < probes->next_turn_ms) {
        return NULL;
    }
    add_probes(client);
    probes->next_turn_ms =
        now_ms + (probes->count > 0 ? VXC_CLIENT_PROBE_POLL_MS : VXC_CLIENT_RECONNECT_MS_MAX);
    for (size_t i = 0; i < probes->count; i++) {
        if (drive_probe(client, i, now_ms) && found == NULL) {
            found = vxc_router_endpoint(&probes->list[i]->router);
        }
    }
    return probes->following ? NULL : found;
}

uint64_t vxc_probes_due_ms(const struct vxc_client *client)
{
    return client->probes.active ? client->probes.next_turn_ms : probe_start_ms(client);
}
