#include "departure.h"

#include "base/check.h"
#include "sim/world.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    REGISTRATIONS = 4 * VXC_REAP_ROWS_PER_ENTRY,
    REMOVED_KEYS = 3, /* of the other tenant's multimap */
    VALUES_PER_KEY = VXC_REAP_ROWS_PER_ENTRY,
    STEP_MS = 10,
    SETUP_MS_MAX = 20000,
    SESSION_TIMEOUT_MS = 600000, /* so that it needs no pings */
};

/* A connection to the primary that counts what it receives. */
struct party {
    struct world *world;
    struct vxc_conn *conn;
    struct vxc_buffer unsent;
    unsigned unanswered;
    unsigned grants, departures, removed_registrations;
};

static void on_close(void *data)
{
    sim_violation(((struct party *)data)->world, "departure: the primary closes a connection");
}

static void on_frame(void *data, const struct vxc_frame *frame, struct conn_progress progress)
{
    struct party *party = data;
    struct vxc_message m;

    (void)progress;
    vxc_check(vxc_message_decode(frame->kind, frame->payload, &m) == 0);
    if (m.kind == VXC_KIND_ERROR_REPLY || m.kind == VXC_KIND_LEADER_REDIRECT) {
        sim_violation(party->world, "departure: the primary refuses a request");
    }
    party->unanswered -= (frame->flags & VXC_FRAME_EVENT) == 0;
    party->grants += m.kind == VXC_KIND_EVENT_LOCK && m.event_lock.type == VXC_EVENT_LOCK_GRANTED;
    party->departures += m.kind == VXC_KIND_EVENT_MEMBERS;
    party->removed_registrations += m.kind == VXC_KIND_EVENT_REGISTRATIONS;
}

static void request(struct party *party, const struct vxc_message *m)
{
    vxc_check((m->kind == VXC_KIND_LOCK_ACQUIRE
                   ? vxc_message_frame_sequenced(m, VXC_FRAME_REQUEST, 1, 1, 0, &party->unsent)
                   : vxc_message_frame(m, VXC_FRAME_REQUEST, 1, &party->unsent)) == 0);
    party->unanswered++;
}

static void send_requests(struct party *party)
{
    const struct vxc_slice bytes = vxc_buffer_slice(&party->unsent);

    conn_send(party->conn, &bytes, 1);
    vxc_buffer_free(&party->unsent);
}

static void complete_requests(struct party *party)
{
    send_requests(party);
    for (unsigned ms = 0; party->unanswered > 0; ms += STEP_MS) {
        if (ms > SETUP_MS_MAX) {
            sim_violation(party->world, "departure: no response within %d ms", SETUP_MS_MAX);
        }
        sim_run_for(party->world, STEP_MS);
    }
}

static void open_party(struct party *party, struct world *world, const char *namespace_name)
{
    const struct conn_peer peer = {.data = party, .on_frame = on_frame, .on_close = on_close};

    *party = (struct party){.world = world, .conn = conn_open_raw(node_primary(world), &peer)};
    request(party, &(struct vxc_message){
                       .kind = VXC_KIND_HELLO,
                       .hello = {.version_min = 1,
                                 .version_max = 1,
                                 .namespace_name = vxc_slice_of_string(namespace_name)}});
    request(party, &(struct vxc_message){.kind = VXC_KIND_SESSION_OPEN,
                                         .session_open = {.timeout_ms = SESSION_TIMEOUT_MS}});
}

static void acquire(struct party *party)
{
    request(party, &(struct vxc_message){
                       .kind = VXC_KIND_LOCK_ACQUIRE,
                       .lock_acquire = {.lock = vxc_slice_of_string("leader"), .wait_ms = -1}});
}

static void start_application(struct party *party)
{
    const struct vxc_slice node = vxc_slice_of_string("large");

    request(party, &(struct vxc_message){.kind = VXC_KIND_NODE_JOIN, .node_join.node_id = node});
    for (unsigned i = 0; i < REGISTRATIONS; i++) {
        char address[16];

        (void)snprintf(address, sizeof address, "a%u", i);
        request(party,
                &(struct vxc_message){.kind = VXC_KIND_REGISTRATION_ADD,
                                      .registration_add = {.address = vxc_slice_of_string(address),
                                                           .node_id = node}});
    }
    acquire(party);
    complete_requests(party);
}

static void start_waiter(struct party *party)
{
    for (unsigned kind = VXC_WATCH_MEMBERS; kind <= VXC_WATCH_REGISTRATIONS; kind++) {
        request(party,
                &(struct vxc_message){.kind = VXC_KIND_WATCH_ADD, .watch_add.kind = (uint8_t)kind});
    }
    acquire(party);
    complete_requests(party);
}

static void remove_large_keys(struct party *party)
{
    const struct vxc_slice name = vxc_slice_of_string("mm");

    for (unsigned i = 0; i < REMOVED_KEYS * VALUES_PER_KEY; i++) {
        const unsigned key = i / VALUES_PER_KEY;

        request(party, &(struct vxc_message){.kind = VXC_KIND_MULTIMAP_PUT,
                                             .multimap_put = {.multimap = name,
                                                              .key = vxc_slice(&key, sizeof key),
                                                              .value = vxc_slice(&i, sizeof i)}});
    }
    for (unsigned key = 0; key < REMOVED_KEYS; key++) {
        request(party,
                &(struct vxc_message){
                    .kind = VXC_KIND_MULTIMAP_REMOVE_KEY,
                    .multimap_remove_key = {.multimap = name, .key = vxc_slice(&key, sizeof key)}});
    }
    complete_requests(party);
}

void departure_run(struct world *world, const char *fault, uint64_t pause_ms_max)
{
    struct party application, waiter, other;

    for (uint64_t id = 1; id <= world->options.nodes; id++) {
        node_use_default_apply_work(&world->nodes[id]);
    }
    open_party(&application, world, "shop");
    start_application(&application);
    open_party(&waiter, world, "shop");
    start_waiter(&waiter);
    open_party(&other, world, "other");
    remove_large_keys(&other);

    request(&application, &(struct vxc_message){.kind = VXC_KIND_SESSION_CLOSE});
    send_requests(&application);
    for (uint64_t ms = 0; waiter.removed_registrations < REGISTRATIONS; ms += STEP_MS) {
        if (ms > pause_ms_max) {
            sim_violation(
                world, "departure: with %s, %u of %d registration events arrive in %" PRIu64 " ms",
                fault, waiter.removed_registrations, REGISTRATIONS, pause_ms_max);
        }
        sim_run_for(world, STEP_MS);
        if (waiter.removed_registrations > 0 && (waiter.grants != 1 || waiter.departures != 1)) {
            sim_violation(world, "departure: the grant or the departure waits for registrations");
        }
    }
    conn_leave(application.conn);
    conn_leave(waiter.conn);
    conn_leave(other.conn);
}
