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

static atomic_uint process_scouts;

/* ---- start and stop ---- */

void vxc_probes_stop(struct vxc_client *client)
{
    struct vxc_probes *scouts = &client->scouts;

    while (scouts->count > 0) {
        vxc_client_free(scouts->list[--scouts->count]);
        atomic_fetch_sub(&process_scouts, 1);
    }
    scouts->active = false;
}

void vxc_probes_abandon(struct vxc_client *client)
{
    for (size_t i = 0; i < client->scouts.count; i++) {
        vxc_client_abandon(client->scouts.list[i]);
        atomic_fetch_sub(&process_scouts, 1);
    }
}

void vxc_probes_on_disconnect(struct vxc_client *client, int why)
{
    const bool in_handshake = client->tls.shaking || vxc_core_state(client->core) == VXC_CORE_HELLO;

    client->scouts.following = false;
    if (why == VXC_ETIMEOUT && !in_handshake && client->router.layout == VXC_LAYOUT_SITES &&
        vxc_router_has_others(&client->router)) {
        client->scouts.active = true;
    }
}

/* When to start the probes if the established connection stays silent. */
static uint64_t start_ms(const struct vxc_client *client)
{
    const uint64_t silent_ms = vxc_core_silent_since_ms(client->core);

    return silent_ms != UINT64_MAX && client->router.layout == VXC_LAYOUT_SITES
               ? silent_ms + VXC_CLIENT_PROBE_AFTER_MS
               : UINT64_MAX;
}

static bool is_served(const struct vxc_client *client)
{
    return vxc_core_state(client->core) == VXC_CORE_READY &&
           (!vxc_core_is_searching(client->core) || vxc_core_pending(client->core) == 0);
}

static bool has_scout(const struct vxc_probes *scouts, const struct vxc_endpoint *endpoint)
{
    for (size_t i = 0; i < scouts->count; i++) {
        if (vxc_endpoints_equal(vxc_router_place(&scouts->list[i]->router), endpoint)) {
            return true;
        }
    }
    return false;
}

/* On failure, the client still tries that address itself. */
static void add_scout(struct vxc_client *client, const struct vxc_endpoint *endpoint)
{
    struct vxc_probes *scouts = &client->scouts;

    if (atomic_fetch_add(&process_scouts, 1) < VXC_CLIENT_PROBES_MAX &&
        vxc_client_create_probe(client, endpoint, &scouts->list[scouts->count]) == 0) {
        scouts->reported_ms[scouts->count++] = 0;
    } else {
        atomic_fetch_sub(&process_scouts, 1);
    }
}

static void add_scouts(struct vxc_client *client)
{
    const struct vxc_router *router = &client->router;
    const struct vxc_probes *scouts = &client->scouts;
    /* A learned address gets the token only after its cluster id has been verified. */
    const size_t count =
        vxc_cluster_id_is_set(router->cluster_id) ? router->count : router->given_count;

    for (size_t i = 0; i < count && scouts->count < VXC_ROUTER_PLACES_MAX; i++) {
        const struct vxc_endpoint *endpoint = &router->places[i].endpoint;

        if (i != router->at && !has_scout(scouts, endpoint)) {
            add_scout(client, endpoint);
        }
    }
}

/* ---- reports ---- */

/* Processes the probe's new hello reply. Returns true if the client can use that node. */
static bool take_report(struct vxc_client *client, const struct vxc_client *scout)
{
    const struct vxc_server *server = vxc_core_server(scout->core);
    struct vxc_router *router = &client->router;

    if (vxc_cluster_id_is_set(router->cluster_id)) {
        if (memcmp(server->cluster_id, router->cluster_id, sizeof router->cluster_id) != 0 ||
            vxc_core_epoch(scout->core) < vxc_router_epoch(router)) {
            return false;
        }
        vxc_router_note_epoch(router, vxc_core_epoch(scout->core));
        vxc_router_add(router, vxc_core_primary_address(scout->core));
    }
    return server->primary ||
           !(vxc_core_needs_primary(client->core) || vxc_core_is_searching(client->core));
}

/* Returns true if the probe has found a usable node. */
static bool drive_scout(struct vxc_client *client, size_t index, uint64_t now_ms)
{
    struct vxc_client *scout = client->scouts.list[index];
    uint64_t *reported_ms = &client->scouts.reported_ms[index];

    if (vxc_router_is_slowed(&client->router, now_ms) &&
        now_ms < *reported_ms + 2 * VXC_CLIENT_PROBE_HELLO_MS) {
        return false; /* also delays the probe's next hello */
    }
    scout->router.attempt_ms_max = vxc_router_probe_attempt_ms(&client->router, &scout->router);
    (void)vxc_client_dispatch(scout); /* a probe has no callbacks */
    if (!vxc_core_take_report(scout->core)) {
        return false;
    }
    *reported_ms = now_ms;
    return take_report(client, scout);
}

const struct vxc_endpoint *vxc_probes_turn(struct vxc_client *client)
{
    const uint64_t now_ms = vxc_client_now_ms(client);
    const bool is_silent = start_ms(client) <= now_ms;
    struct vxc_probes *scouts = &client->scouts;
    const struct vxc_endpoint *found = NULL;

    if (client->denial.until_ms != 0 || (!is_silent && is_served(client))) {
        vxc_probes_stop(client);
        return NULL;
    }
    scouts->active = scouts->active || is_silent;
    if (!scouts->active || now_ms < scouts->turn_ms) {
        return NULL;
    }
    add_scouts(client);
    scouts->turn_ms =
        now_ms + (scouts->count > 0 ? VXC_CLIENT_PROBE_TURN_MS : VXC_CLIENT_RECONNECT_MS_MAX);
    for (size_t i = 0; i < scouts->count; i++) {
        if (drive_scout(client, i, now_ms) && found == NULL) {
            found = vxc_router_place(&scouts->list[i]->router);
        }
    }
    return scouts->following ? NULL : found;
}

uint64_t vxc_probes_due_ms(const struct vxc_client *client)
{
    return client->scouts.active ? client->scouts.turn_ms : start_ms(client);
}
