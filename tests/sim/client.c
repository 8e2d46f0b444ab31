#include "client.h"

#include "beliefs.h"
#include "check.h"
#include "conn.h"
#include "load.h"
#include "ordering.h"
#include "pipeline.h"
#include "witness.h"
#include "world.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    CLIENTS = 6,
    LOCAL_READERS = 3, /* more, in the sites workload */
    PARTS = 32,        /* of what is sent at once */
    APART_PER_MILLE = 100,
    PING_MS = 1000,
};

static uint64_t ns_per_ms(const struct client *client)
{
    return SIM_S / (unsigned)(1000 + client->drift_per_mille);
}

uint64_t client_now_ms(const struct client *client)
{
    return client->world->now_ns / ns_per_ms(client);
}

uint64_t client_world_ns(const struct client *client, uint64_t clock_ms)
{
    return clock_ms * ns_per_ms(client);
}

uint64_t client_latency_ns(struct world *world)
{
    const uint64_t us = sim_between(&world->network, 50, 500);

    return us * SIM_US * (sim_chance(&world->network, 10) ? 100 : 1);
}

/* ---- parked connections ---- */

static struct vxc_conn *unpark(struct client *client, unsigned at)
{
    struct vxc_conn *conn = client->parked[at];

    client->parked_count--;
    for (; at < client->parked_count; at++) {
        client->parked[at] = client->parked[at + 1];
    }
    return conn;
}

static void park(struct client *client, struct vxc_conn *conn)
{
    if (client->parked_count == VXC_CLIENT_PARKED_MAX) {
        conn_abort(unpark(client, 0));
        vxc_core_on_closed(client->core, client_now_ms(client));
    }
    client->world->counts.parked++;
    sim_trace(client->world, SIM_TRACE_PARK, client->number, conn_node(conn)->id, 0, 0);
    client->parked[client->parked_count++] = conn;
}

static void close_needless_parked(struct client *client)
{
    while (client->parked_count > 0 && !vxc_core_needs_abandoned_open(client->core)) {
        conn_abort(unpark(client, 0));
    }
}

/* ---- kept connections ---- */

static void close_kept(struct client *client, uint64_t node_id)
{
    if (client->kept[node_id].conn != NULL) {
        conn_leave(client->kept[node_id].conn);
        client->kept[node_id].conn = NULL;
    }
}

static void close_all_kept(struct client *client)
{
    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        close_kept(client, id);
    }
}

static void give_up(struct client *client, struct vxc_conn *conn, int why)
{
    if (vxc_core_may_pool_connection(client->core)) {
        client->kept[client->endpoint].conn = conn;
        client->kept[client->endpoint].sent_bytes = vxc_core_sent_bytes(client->core);
    } else if (!vxc_core_close_may_start_grace(client->core)) {
        conn_leave(conn);
    } else if (vxc_core_may_keep_abandoned_open(client->core, why)) {
        park(client, conn);
    } else {
        conn_leave(conn);
        vxc_core_on_closed(client->core, client_now_ms(client));
    }
}

/* ---- where it connects ---- */

static void plan_tick(struct client *client, uint64_t at_ns);

static void on_answer(struct world *world, void *subject, uint64_t number);
static void on_connect_timeout(struct world *world, void *subject, uint64_t number);

static void greet(struct client *client, struct vxc_conn *conn, uint64_t sent_bytes)
{
    client->conn = conn;
    client->kept[client->endpoint].conn = NULL;
    if (client->world->leases != NULL) {
        vxc_core_set_hello_timeout_ms(client->core,
                                      vxc_router_hello_timeout_ms(&client->router, true));
    }
    vxc_core_on_connected(client->core, client_now_ms(client));
    vxc_core_set_sent_bytes(client->core, sent_bytes);
    client_turn(client);
}

static void begin_connect(struct world *world, void *subject, uint64_t number)
{
    struct client *client = subject;

    if (number != client->attempt || client->conn != NULL) {
        return;
    }
    /* endpoints are called node-<id> */
    client->endpoint = strtoull(vxc_router_endpoint(&client->router)->host + 5, NULL, 10);
    if (client->kept[client->endpoint].conn != NULL) {
        greet(client, client->kept[client->endpoint].conn,
              client->kept[client->endpoint].sent_bytes);
        return;
    }
    client->connecting = true;

    const uint64_t answer_ns =
        tcp_transmit_ns(client, &world->nodes[client->endpoint], world->now_ns, TCP_SYN_RTO_MS) +
        client_latency_ns(world);
    const uint64_t timeout_ns = client_world_ns(
        client, client_now_ms(client) + vxc_router_connect_timeout_ms(&client->router, true));

    if (answer_ns <= timeout_ns) {
        sim_at(world, answer_ns, on_answer, client, client->attempt);
    } else {
        sim_at(world, timeout_ns, on_connect_timeout, client, client->attempt);
    }
}

static void plan_connect(struct client *client)
{
    const uint64_t due_ns = client_world_ns(client, vxc_router_due_ms(&client->router));

    vxc_core_set_has_other_servers(client->core, vxc_router_has_other_endpoints(&client->router));
    client->connecting = false;
    client->attempt++;
    sim_at(client->world, due_ns, begin_connect, client, client->attempt);
}

static void disconnect(struct client *client, int code, const char *why)
{
    struct vxc_conn *conn = client->conn;

    client->conn = NULL;
    if (conn != NULL) {
        give_up(client, conn, code);
    }
    sim_trace(client->world, SIM_TRACE_DISCONNECT, client->number, (uint64_t)-code, 0, 0);
    vxc_router_on_disconnect(&client->router, client_now_ms(client),
                             vxc_core_is_leaving_node(client->core) ? VXC_ENOTPRIMARY : code,
                             vxc_core_primary_address(client->core));
    if (client->pipeline != NULL) {
        pipeline_on_disconnect(client->pipeline);
    }
    vxc_core_on_disconnected(client->core, why);
    plan_connect(client);
}

static void on_connect_timeout(struct world *world, void *subject, uint64_t number)
{
    struct client *client = subject;

    if (number == client->attempt) {
        world->counts.connect_timeouts++;
        disconnect(client, VXC_ETIMEOUT, "connection attempt timed out");
        client_turn(client);
    }
}

static void on_answer(struct world *world, void *subject, uint64_t number)
{
    struct client *client = subject;
    struct node *node = &world->nodes[client->endpoint];

    if (number != client->attempt || !client->connecting) {
        return;
    }
    if (!node->up || node->gateway == NULL) {
        disconnect(client, VXC_ECLOSED, "connection refused");
        client_turn(client);
        return;
    }
    client->connecting = false;
    sim_trace(world, SIM_TRACE_CONNECT, client->number, node->id, 0, 0);
    greet(client, conn_open(client, node), 0);
}

static void start_grace(struct client *client, uint64_t closed_ms)
{
    client->peer_closes++;
    vxc_core_on_closed(client->core, closed_ms);
}

static void read_close(struct client *client, const struct vxc_conn *conn, uint64_t closed_ms)
{
    if (client->kept[conn_node(conn)->id].conn == conn) {
        client->kept[conn_node(conn)->id].conn = NULL;
    }
    for (unsigned i = 0; i < client->parked_count; i++) {
        if (client->parked[i] == conn) {
            client->world->counts.parked_closes++;
            (void)unpark(client, i); /* closed already */
            start_grace(client, closed_ms);
            client_turn(client);
            return;
        }
    }
    if (client->conn == conn) {
        if (vxc_core_close_may_start_grace(client->core)) {
            start_grace(client, closed_ms);
        }
        client->conn = NULL;
        disconnect(client, VXC_ECLOSED, "the connection broke");
        client_turn(client);
    }
}

static void on_resumed_close(struct world *world, void *subject, uint64_t closed_ms)
{
    struct client *client = conn_client(subject);

    world->counts.paused_closes++;
    client->unread_closes--;
    read_close(client, subject, closed_ms);
}

void client_disconnected(struct client *client, struct vxc_conn *conn)
{
    /* When a close is noticed matters only with a grace period. */
    if (client->grace_ms != 0 && client->world->now_ns < client->stopped_until_ns) {
        client->unread_closes++;
        sim_at(client->world, client->stopped_until_ns, on_resumed_close, conn,
               client_now_ms(client));
    } else {
        read_close(client, conn, client_now_ms(client));
    }
}

static void on_members(void *data, const struct vxc_slice *addresses, size_t count)
{
    struct client *client = data;

    vxc_router_replace_learned_endpoints(&client->router, addresses, count);
    vxc_core_set_has_other_servers(client->core, vxc_router_has_other_endpoints(&client->router));
}

/* ---- bytes and time ---- */

/* What leaves at once mostly arrives at once; sometimes each part by itself, as through a socket
 * that was full in between. */
static void send_parts(struct client *client, const struct vxc_slice *parts, size_t count)
{
    const bool apart = sim_chance(&client->world->network, APART_PER_MILLE);

    for (size_t i = 0; i < count;) {
        const size_t some = apart ? 1 : count - i;

        conn_send(client->conn, parts + i, some);
        i += some;
    }
}

static void send_output(struct client *client)
{
    struct vxc_slice parts[PARTS];
    size_t count;

    while (client->conn != NULL && (count = vxc_core_output(client->core, parts, PARTS)) > 0) {
        size_t size = 0;

        for (size_t i = 0; i < count; i++) {
            size += parts[i].size;
        }
        send_parts(client, parts, count);
        vxc_core_sent(client->core, size, client_now_ms(client));
    }
}

static void on_tick(struct world *world, void *subject, uint64_t number)
{
    struct client *client = subject;
    struct vxc_error err = {0};

    if (number != client->tick_number) {
        return;
    }
    client->tick_at_ns = UINT64_MAX;
    if (world->now_ns < client->stopped_until_ns) {
        plan_tick(client, client->stopped_until_ns);
        return;
    }
    const int rv = vxc_core_tick(client->core, client_now_ms(client), &err);
    if (rv != 0) {
        disconnect(client, rv, err.text);
    }
    client_turn(client);
}

static void plan_tick(struct client *client, uint64_t at_ns)
{
    if (at_ns < client->tick_at_ns) {
        client->tick_at_ns = at_ns;
        sim_at(client->world, at_ns, on_tick, client, ++client->tick_number);
    }
}

void client_turn(struct client *client)
{
    uint64_t due_ms;

    check_client_invariants(client);
    beliefs_check_locks(client);
    close_needless_parked(client);
    if (vxc_core_state(client->core) > VXC_CORE_HELLO) {
        close_all_kept(client);
    }
    if (client->pipeline != NULL) {
        pipeline_after_turn(client->pipeline);
    } else {
        load_after_turn(client);
    }
    if (client->world->now_ns < client->stopped_until_ns) {
        plan_tick(client, client->stopped_until_ns);
        return;
    }
    send_output(client);
    due_ms = vxc_core_due_ms(client->core);
    if (due_ms != UINT64_MAX) {
        const uint64_t at_ns = client_world_ns(client, due_ms);

        plan_tick(client,
                  at_ns > client->world->now_ns ? at_ns : client->world->now_ns + 100 * SIM_US);
    }
}

struct kept {
    struct client *client;
    struct vxc_conn *conn;
    struct conn_progress progress;
    size_t size;
    uint8_t bytes[];
};

static void on_resumed_bytes(struct world *world, void *subject, uint64_t number)
{
    struct kept *kept = subject;

    (void)world, (void)number;
    client_receive(kept->client, kept->conn, vxc_slice(kept->bytes, kept->size), kept->progress);
    free(kept);
}

static bool is_expected(const struct client *client, int code)
{
    switch (code) {
    case VXC_ENOTPRIMARY:
    case VXC_EBUSY:
    case VXC_ENOQUORUM:
    case VXC_EUNKNOWN:
    case VXC_ENOSPC:
    case VXC_ESESSION:
        return true;
    case VXC_ETIMEOUT: /* it replaces a connection that has been paused for half a lease */
        return conn_was_paused(client->conn);
    case VXC_EFOREIGN: /* a learned address, and one side knows no cluster id yet */
        return vxc_router_endpoint_is_learned(&client->router);
    case VXC_ECONFLICT: /* an older epoch */
        return client->world->sites != NULL;
    default:
        return false;
    }
}

void client_receive(struct client *client, struct vxc_conn *conn, struct vxc_slice bytes,
                    struct conn_progress progress)
{
    struct vxc_error err = {0};

    if (client->kept[conn_node(conn)->id].conn == conn) {
        close_kept(client, conn_node(conn)->id);
    }
    if (client->conn != conn) {
        return;
    }
    if (client->world->now_ns < client->stopped_until_ns) { /* it lies in the socket */
        struct kept *kept = malloc(sizeof *kept + bytes.size);

        if (kept == NULL) {
            sim_broken("out of memory");
        }
        *kept = (struct kept){client, conn, progress, bytes.size};
        memcpy(kept->bytes, bytes.data, bytes.size);
        sim_at(client->world, client->stopped_until_ns, on_resumed_bytes, kept, 0);
        return;
    }
    client->progress = progress;
    if (client->pipeline != NULL) {
        pipeline_on_frames(client->pipeline, bytes);
    }
    const int rv = vxc_core_input(client->core, bytes, client_now_ms(client), &err);
    if (rv != 0) {
        if (!is_expected(client, rv)) {
            sim_violation(client->world, "client %u got what it cannot use: %s (%s)",
                          client->number, err.text, vxc_error_name(rv));
        }
        disconnect(client, rv, err.text);
    } else if (vxc_core_state(client->core) == VXC_CORE_READY &&
               !vxc_core_is_searching_for_primary(client->core)) {
        vxc_router_on_node_usable(&client->router);
    }
    client_turn(client);
}

void client_pause(struct client *client, uint64_t duration_ns)
{
    if (client->world->now_ns >= client->stopped_until_ns) { /* what it was sent keeps its order */
        client->stopped_until_ns = client->world->now_ns + duration_ns;
    }
}

/* ---- all of them ---- */

static void on_notice(void *data, const struct vxc_notice *notice)
{
    struct client *client = data;

    if (client->pipeline == NULL) {
        load_on_notice(client, notice);
    }
}

/* The first stays with one node. The second goes to the primary when its node lags, and the third
 * has no limit. */
static void read_locally(struct client *client, char *endpoints, size_t size)
{
    static const uint32_t limits_ms[] = {150, 500, 2000};
    struct stream *s = &client->world->clients;

    client->reads_locally = true;
    client->max_staleness_ms = client->number < CLIENTS + 2 ? limits_ms[sim_draw(s, 3)] : 0;
    if (client->number == CLIENTS) {
        (void)snprintf(endpoints, size, "node-%" PRIu64 ":1",
                       sim_between(s, 1, client->world->options.nodes));
    }
}

static void create_core(struct client *client)
{
    struct world *world = client->world;
    const unsigned number = client->number;
    struct vxc_core_options options = {
        .namespace_name = vxc_slice_of_string(client->pipeline != NULL ? PIPELINE_NAMESPACE : ""),
        .client_name = "simulated",
        .ping_interval_ms = world->leases != NULL ? VXC_PING_INTERVAL_MS_DEFAULT : PING_MS,
        .close_grace_ms = client->grace_ms,
        .random_seed = (uint32_t)sim_draw(&world->clients, UINT32_MAX) + 1,
        .data = client,
        .on_notice = on_notice,
        .on_members = on_members,
        .router = &client->router,
    };
    char endpoints[SIM_NODES_MAX * 10] = "";
    struct vxc_error err = {0};

    for (unsigned i = 0; i < world->options.nodes; i++) { /* each begins with another one */
        const size_t size = strlen(endpoints);

        (void)snprintf(endpoints + size, sizeof endpoints - size, "%snode-%u:1", i == 0 ? "" : ",",
                       (number + i) % world->options.nodes + 1);
    }
    /* Where members come and go, those of the beginning may all be gone one day. */
    for (unsigned id = world->options.nodes + 1;
         (world->restless || world->sites != NULL || world->discovery != NULL) &&
         id <= SIM_NODES_MAX;
         id++) {
        const size_t size = strlen(endpoints);

        (void)snprintf(endpoints + size, sizeof endpoints - size, ",node-%u:1", id);
    }
    if (number >= CLIENTS && client->pipeline == NULL) {
        read_locally(client, endpoints, sizeof endpoints);
    }
    if (vxc_router_init(&client->router, endpoints, number == CLIENTS, options.random_seed, &err) !=
        0) {
        sim_broken("the router: %s", err.text);
    }
    if (vxc_core_create(&options, &client->core) != 0) {
        sim_broken("out of memory");
    }
    vxc_core_set_max_staleness(client->core, client->max_staleness_ms);
}

void client_restart(struct client *client)
{
    close_all_kept(client);
    while (client->parked_count > 0) {
        conn_leave(unpark(client, 0));
    }
    if (client->conn != NULL) {
        conn_leave(client->conn);
        client->conn = NULL;
    }
    vxc_core_free(client->core);
    load_end_session(client);
    create_core(client);
    plan_connect(client);
}

void client_begin(struct world *world, struct client *client, unsigned number)
{
    client->world = world;
    client->number = number;
    client->tick_at_ns = UINT64_MAX;
    client->beliefs = beliefs_create();
    create_core(client);
    plan_connect(client);
}

void clients_begin(struct world *world)
{
    world->client_count = CLIENTS + (world->sites != NULL ? LOCAL_READERS : 0);
    for (unsigned i = 0; i < world->client_count; i++) {
        client_begin(world, &world->clients_of[i], i);
        load_begin(&world->clients_of[i]);
    }
}

void clients_stop(struct world *world)
{
    for (unsigned i = 0; i < world->client_count; i++) {
        load_stop(&world->clients_of[i]);
    }
}

bool clients_are_running(const struct world *world)
{
    for (unsigned i = 0; i < world->client_count; i++) {
        const struct client *client = &world->clients_of[i];
        const uint64_t session = vxc_core_session(client->core, NULL);

        if (world->now_ns < client->stopped_until_ns + 2 * PING_MS * (uint64_t)SIM_MS ||
            (session != 0 && (vxc_core_state(client->core) != VXC_CORE_READY ||
                              !history_has_session(witness_current(world->witness), session)))) {
            return false;
        }
    }
    return true;
}
