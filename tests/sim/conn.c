#include "conn.h"

#include "base/check.h"
#include "base/minmax.h"
#include "base/site.h"
#include "base/system/socket_error.h"
#include "deltas.h"
#include "ordering.h"
#include "world.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum { RESET_LAG_MS_MAX = 20 }; /* behind a delayed segment */

/* Never freed: events may speak of it. */
struct vxc_conn {
    struct node *node;
    unsigned life;         /* of the node */
    struct client *client; /* NULL: it has a peer instead */
    struct conn_peer peer;
    struct vxc_conn *next; /* of the node */
    uint32_t id;
    char address[16];
    struct vxc_conn_hooks hooks;
    void *user;

    bool left;     /* the client is gone */
    bool closed;   /* the node's end is */
    bool vanished; /* the node's end was closed without a packet */
    bool aborted;  /* the client's end answers packets with a reset */
    bool blackholed;
    bool opened;
    bool paused, was_paused;
    bool awaits_room;
    bool stalled;
    bool cut; /* after this turn's flush */
    int cut_code;
    char reason[64];
    struct vxc_buffer in, out;
    size_t taken;           /* of `in` */
    uint64_t cleared_bytes; /* that have left `in` */
    size_t frame_at;        /* in `in`, of the frame that was handed out last */
    uint64_t to_node_ns;    /* nothing that is sent later arrives earlier */
    uint64_t to_client_ns;
    unsigned idle_s; /* since a packet reached the node */
};

struct parcel {
    struct vxc_conn *conn;
    struct conn_progress progress;
    size_t size;
    uint8_t bytes[];
};

static struct conn_progress progress_of(const struct node *node)
{
    const uint64_t applied = vxc_fsm_applied_index(node->fsm);
    const uint64_t begun = applied + vxc_fsm_is_paused(node->fsm);
    const uint64_t term = vxc_log_term(node->log, begun);

    return (struct conn_progress){
        applied, begun, term,
        vxc_term_epoch(vxc_replica_is_primary(node->replica) ? node_term(node) : term)};
}

static struct parcel *pack(struct vxc_conn *conn, const struct vxc_slice *parts, size_t count)
{
    struct parcel *parcel;
    size_t size = 0;

    for (size_t i = 0; i < count; i++) {
        size += parts[i].size;
    }
    parcel = malloc(sizeof *parcel + size);
    if (parcel == NULL) {
        sim_broken("out of memory");
    }
    parcel->conn = conn;
    parcel->size = 0;
    for (size_t i = 0; i < count; i++) {
        memcpy(parcel->bytes + parcel->size, parts[i].data, parts[i].size);
        parcel->size += parts[i].size;
    }
    return parcel;
}

/* UINT64_MAX = never. A segment behind a delayed one is retransmitted with it. */
static uint64_t arrival(const struct vxc_conn *conn, uint64_t *latest_ns)
{
    struct world *world = conn->node->world;
    uint64_t at_ns = world->now_ns;

    if (conn->blackholed) {
        return UINT64_MAX;
    }
    if (*latest_ns <= at_ns) {
        at_ns = tcp_transmit_ns(conn->client, conn->node, at_ns, TCP_DATA_RTO_MS);
    }
    at_ns += client_latency_ns(world);
    at_ns = at_ns > *latest_ns ? at_ns : *latest_ns + 1;
    return *latest_ns = at_ns;
}

static bool drops_packet(const struct vxc_conn *conn)
{
    return conn->blackholed || tcp_drops(conn->client, conn->node, conn->node->world->now_ns);
}

/* ---- the client's side ---- */

static void on_broken(struct world *world, void *subject, uint64_t number);
static void on_keepalive(struct world *world, void *subject, uint64_t number);

static void on_arrived(struct world *world, void *subject, uint64_t number)
{
    struct parcel *parcel = subject;
    struct vxc_conn *conn = parcel->conn;

    (void)number;
    if (conn->vanished) {
        sim_at(world, arrival(conn, &conn->to_client_ns), on_broken, conn, 0);
    } else if (!conn->closed && conn->node->up && conn->node->life == conn->life) {
        conn->idle_s = 0;
        world->counts.late_segments += conn->client != NULL && conn->client->conn != conn;
        if (vxc_buffer_append(&conn->in, parcel->bytes, parcel->size) != 0) {
            sim_broken("out of memory");
        }
        node_wake(conn->node, NODE_WAKE_FRAMES);
    }
    free(parcel);
}

struct vxc_conn *conn_open(struct client *client, struct node *node)
{
    struct vxc_conn *conn = calloc(1, sizeof *conn);

    if (conn == NULL) {
        sim_broken("out of memory");
    }
    conn->node = node;
    conn->life = node->life;
    conn->client = client;
    /* In the access workload, this keeps the pipelined client authorized while users change. */
    conn->peer.is_in_process = client != NULL && node->world->access != NULL;
    conn->id = ++node->world->next_conn;
    conn->hooks = (struct vxc_conn_hooks){.data = node->gateway,
                                          .on_open = vxc_gateway_on_open,
                                          .on_frame = vxc_gateway_on_frame,
                                          .on_writable = vxc_gateway_on_writable,
                                          .on_close = vxc_gateway_on_close};
    conn->next = node->conns;
    node->conns = conn;
    if (node->world->leases != NULL) { /* the others lose no packets */
        sim_after(node->world, SIM_S, on_keepalive, conn, 0);
    }
    return conn;
}

struct vxc_conn *conn_open_raw(struct node *node, const struct conn_peer *peer)
{
    struct vxc_conn *conn = conn_open(NULL, node);

    conn->peer = *peer;
    return conn;
}

void conn_send(struct vxc_conn *conn, const struct vxc_slice *parts, size_t count)
{
    struct world *world = conn->node->world;

    conn->to_node_ns = vxc_max_u64(conn->to_node_ns, tcp_held_until_ns(conn->client));
    sim_at(world, arrival(conn, &conn->to_node_ns), on_arrived, pack(conn, parts, count), 0);
}

/* The node's socket fails with this errno value; 0 = end of file. */
static void on_left(struct world *world, void *subject, uint64_t error)
{
    struct vxc_conn *conn = subject;

    (void)world;
    if (!conn->closed && !conn->vanished && conn->node->up && conn->node->life == conn->life) {
        conn->cut = true;
        conn->cut_code = vxc_socket_error_code((int)error);
        node_wake(conn->node, NODE_WAKE_FRAMES);
    }
}

static void on_keepalive(struct world *world, void *subject, uint64_t number)
{
    struct vxc_conn *conn = subject;

    (void)number;
    if (conn->closed || conn->cut) {
        return;
    }
    conn->idle_s++;
    if (conn->idle_s == TCP_KEEPALIVE_IDLE_S + TCP_KEEPALIVE_PROBES) {
        world->counts.keepalive_timeouts++;
        on_left(world, conn, ETIMEDOUT);
        conn->vanished = true;
    } else if (conn->idle_s >= TCP_KEEPALIVE_IDLE_S && !drops_packet(conn)) {
        conn->idle_s = 0;
        if (conn->aborted) {
            on_left(world, conn, ECONNRESET);
        }
    }
    sim_after(world, SIM_S, on_keepalive, conn, 0);
}

void conn_abort(struct vxc_conn *conn)
{
    struct world *world = conn->node->world;

    conn->left = conn->aborted = true;
    if (drops_packet(conn)) {
        world->counts.half_open++;
    } else if (sim_chance(&world->network, 500)) { /* delayed segments were still in the socket */
        sim_after(world, client_latency_ns(world), on_left, conn, ECONNRESET);
    } else { /* they were in the network, and arrive first */
        conn->to_node_ns += sim_draw(&world->network, RESET_LAG_MS_MAX) * SIM_MS;
        sim_at(world, arrival(conn, &conn->to_node_ns), on_left, conn, ECONNRESET);
    }
}

void conn_leave(struct vxc_conn *conn)
{
    struct world *world = conn->node->world;

    conn->left = true;
    sim_at(world, arrival(conn, &conn->to_node_ns), on_left, conn, 0);
}

static void on_broken(struct world *world, void *subject, uint64_t number)
{
    struct vxc_conn *conn = subject;

    (void)world, (void)number;
    if (!conn->left) {
        conn->left = true;
        if (conn->client != NULL) {
            client_disconnected(conn->client, conn);
        } else {
            conn->peer.on_close(conn->peer.data);
        }
    }
}

void conn_break(struct vxc_conn *conn)
{
    struct world *world = conn->node->world;

    sim_after(world, client_latency_ns(world), on_broken, conn, 0);
    sim_after(world, client_latency_ns(world), on_left, conn, 0);
}

static void on_stall_over(struct world *world, void *subject, uint64_t number)
{
    struct vxc_conn *conn = subject;

    (void)world, (void)number;
    conn->stalled = false;
    if (!conn->closed) {
        conn->awaits_room = true;
        node_wake(conn->node, NODE_WAKE_FRAMES);
    }
}

void conn_stall(struct vxc_conn *conn, uint64_t duration_ns)
{
    conn->stalled = true;
    sim_after(conn->node->world, duration_ns, on_stall_over, conn, 0);
}

const struct vxc_client_certificate *conn_certificate(const struct vxc_conn *conn)
{
    return conn->peer.certificate;
}

struct client *conn_client(const struct vxc_conn *conn)
{
    return conn->client;
}

bool conn_was_paused(const struct vxc_conn *conn)
{
    return conn->was_paused;
}

struct node *conn_node(const struct vxc_conn *conn)
{
    return conn->node;
}

/* ---- the node's side ---- */

bool conn_take_frame(struct vxc_slice *frames, struct vxc_frame *frame)
{
    uint32_t need;

    if (frames->size == 0) {
        return false;
    }
    vxc_check(vxc_frame_decode(*frames, VXC_FRAME_SIZE_MAX, frame, &need) == 0);
    *frames = vxc_slice(frames->data + frame->size, frames->size - frame->size);
    return true;
}

static void deliver_to_peer(const struct parcel *parcel)
{
    const struct vxc_conn *conn = parcel->conn;
    struct vxc_slice frames = vxc_slice(parcel->bytes, parcel->size);
    struct vxc_frame frame;

    while (!conn->left && conn_take_frame(&frames, &frame)) {
        conn->peer.on_frame(conn->peer.data, &frame, parcel->progress);
    }
}

static void on_reply(struct world *world, void *subject, uint64_t number)
{
    struct parcel *parcel = subject;

    (void)world, (void)number;
    if (!parcel->conn->left && parcel->conn->client == NULL) {
        deliver_to_peer(parcel);
    } else if (!parcel->conn->left) {
        struct vxc_slice bytes = vxc_slice(parcel->bytes, parcel->size);
        struct vxc_buffer translated = {0};

        if (deltas_wanted(parcel->conn->client->number)) {
            deltas_translate(world, bytes, &translated);
            bytes = vxc_buffer_slice(&translated);
        }
        client_receive(parcel->conn->client, parcel->conn, bytes, parcel->progress);
        vxc_buffer_free(&translated);
    }
    free(parcel);
}

static void close_conn(struct vxc_conn *conn, int code, const char *reason)
{
    struct world *world = conn->node->world;

    conn->closed = true;
    if (conn->opened) {
        conn->hooks.on_close(conn->hooks.data, conn, code, reason);
    }
    if (!conn->vanished) {
        sim_at(world, arrival(conn, &conn->to_client_ns), on_broken, conn, 0);
    }
}

/* Hands out what is whole, until the owner has enough. */
static void deliver(struct vxc_conn *conn)
{
    struct world *world = conn->node->world;

    while (!conn->closed && !conn->cut && !conn->paused && conn->taken < conn->in.size) {
        struct vxc_frame frame;
        uint32_t need;
        int rv =
            vxc_frame_decode(vxc_slice(conn->in.data + conn->taken, conn->in.size - conn->taken),
                             VXC_FRAME_SIZE_MAX, &frame, &need);

        if (rv == VXC_EBUSY) {
            break;
        }
        if (rv != 0) {
            sim_violation(world, "a client sent what is no frame: %s", vxc_error_name(rv));
        }
        if (conn->client == NULL) {
            if (conn->peer.on_request != NULL) {
                conn->peer.on_request(conn->peer.data, &frame, progress_of(conn->node));
            }
        } else if (frame.kind == VXC_KIND_SESSION_OPEN || frame.kind == VXC_KIND_SESSION_RESUME) {
            /* The C client leaves the last fields 0: withdraw_ms, locks_outlast_grace, mark_ms. */
            uint8_t *fields = conn->in.data + conn->taken + frame.size - (4 + 1 + 4);

            vxc_store_u32(fields, conn->client->withdraw_ms);
            fields[4] = conn->client->withdraw_ms != 0;
            vxc_store_u32(fields + 5, conn->client->mark_ms);
        } else if (deltas_wanted(conn->client->number)) {
            deltas_ask(&frame, conn->in.data + conn->taken);
        }
        if (conn->client != NULL) {
            ordering_on_frame(conn->client, &frame);
        }
        conn->frame_at = conn->taken;
        conn->taken += frame.size;
        conn->hooks.on_frame(conn->hooks.data, conn, &frame);
    }
    if (conn->taken == conn->in.size) {
        conn->cleared_bytes += conn->taken;
        conn->taken = 0;
        vxc_buffer_clear(&conn->in);
    }
}

void conns_deliver(struct node *node)
{
    for (struct vxc_conn *conn = node->conns; conn != NULL; conn = conn->next) {
        if (conn->closed) {
            continue;
        }
        if (!conn->opened) {
            conn->opened = true;
            conn->user = conn->hooks.on_open(conn->hooks.data, conn);
        }
        if (conn->awaits_room && !conn->stalled && !conn->cut && conn->out.size == 0) {
            conn->awaits_room = false;
            conn->hooks.on_writable(conn->hooks.data, conn);
        }
        deliver(conn);
    }
}

static void flush(struct vxc_conn *conn)
{
    struct world *world = conn->node->world;

    if (conn->out.size > 0) {
        const struct vxc_slice bytes = vxc_buffer_slice(&conn->out);

        if (!conn->left) {
            struct parcel *parcel = pack(conn, &bytes, 1);

            parcel->progress = progress_of(conn->node);
            sim_at(world, arrival(conn, &conn->to_client_ns), on_reply, parcel, 0);
        } else if (conn->aborted) {
            sim_at(world, arrival(conn, &conn->to_client_ns), on_left, conn, ECONNRESET);
        }
        vxc_buffer_clear(&conn->out);
    }
    if (conn->awaits_room && !conn->stalled) {
        node_wake(conn->node, NODE_WAKE_FRAMES);
    }
    if (conn->cut) {
        close_conn(conn, conn->cut_code, conn->reason);
    }
}

void conns_flush(struct node *node)
{
    struct vxc_conn **at = &node->conns;

    while (*at != NULL) {
        struct vxc_conn *conn = *at;

        if (!conn->closed) {
            flush(conn);
        }
        if (conn->closed) {
            *at = conn->next;
            vxc_buffer_free(&conn->in);
            vxc_buffer_free(&conn->out);
        } else {
            at = &conn->next;
        }
    }
}

void conns_break(struct node *node)
{
    for (struct vxc_conn *conn = node->conns; conn != NULL; conn = conn->next) {
        uint64_t unordered_ns = 0;

        conn->closed = true;
        sim_at(node->world, arrival(conn, &unordered_ns), on_broken, conn, 0);
    }
    node->conns = NULL;
}

void conns_vanish(struct node *node)
{
    for (struct vxc_conn *conn = node->conns; conn != NULL; conn = conn->next) {
        node->world->counts.half_open++;
        conn->closed = conn->vanished = true;
    }
    node->conns = NULL;
}

void conns_reset(struct node *node)
{
    for (struct vxc_conn *conn = node->conns; conn != NULL; conn = conn->next) {
        node->world->counts.resets++;
        sim_after(node->world, 0, on_broken, conn, 0);
        sim_after(node->world, 0, on_left, conn, ECONNRESET);
    }
}

void conns_blackhole(struct node *node)
{
    for (struct vxc_conn *conn = node->conns; conn != NULL; conn = conn->next) {
        conn->blackholed = conn->client->host != node;
    }
}

bool conns_break_one(struct node *node, uint64_t choice)
{
    struct vxc_conn *conn = node->conns;
    uint64_t count = 0;

    for (; conn != NULL; conn = conn->next) {
        count++;
    }
    if (count == 0) {
        return false;
    }
    conn = node->conns;
    for (uint64_t skip = choice % count; skip > 0; skip--) {
        conn = conn->next;
    }
    conn_break(conn);
    return true;
}

/* ---- net/conn.h ---- */

void vxc_conn_set_owner(struct vxc_conn *conn, const struct vxc_conn_hooks *hooks, void *user)
{
    conn->hooks = *hooks;
    conn->user = user;
}

void *vxc_conn_user_data(const struct vxc_conn *conn)
{
    return conn->user;
}

uint32_t vxc_conn_id(const struct vxc_conn *conn)
{
    return conn->id;
}

const char *vxc_conn_address(const struct vxc_conn *conn)
{
    (void)conn;
    return "simulated:1";
}

struct vxc_buffer *vxc_conn_out(struct vxc_conn *conn)
{
    return conn->closed || conn->cut ? NULL : &conn->out;
}

void vxc_conn_allow_fragments(struct vxc_conn *conn)
{
    (void)conn;
}

struct vxc_buffer *vxc_conn_urgent_frame_buffer(struct vxc_conn *conn)
{
    return vxc_conn_out(conn);
}

bool vxc_conn_is_writing(const struct vxc_conn *conn)
{
    (void)conn;
    return false;
}

uint64_t vxc_conn_received_bytes(const struct vxc_conn *conn)
{
    return conn->cleared_bytes + conn->taken;
}

void vxc_conn_mark_dirty(struct vxc_conn *conn)
{
    (void)conn; /* all are looked at when the turn ends */
}

uint64_t vxc_conn_outbound_bytes(const struct vxc_conn *conn)
{
    return conn->out.size;
}

uint64_t vxc_conn_sent_bytes(const struct vxc_conn *conn)
{
    (void)conn;
    return 0; /* a stall is shorter than any timeout */
}

bool vxc_conn_has_backpressure(const struct vxc_conn *conn)
{
    return conn->stalled;
}

/* Some sockets take only an event or two per turn. */
size_t vxc_conn_output_space(const struct vxc_conn *conn)
{
    const size_t space = conn->id % 3 == 0 ? 100 : VXC_CONN_SEND_BYTES;

    return !conn->stalled && conn->out.size < space ? space - conn->out.size : 0;
}

void vxc_conn_await_writable(struct vxc_conn *conn)
{
    conn->awaits_room = true;
}

bool vxc_conn_is_reading(const struct vxc_conn *conn)
{
    return !conn->paused;
}

bool vxc_conn_is_local(const struct vxc_conn *conn)
{
    return conn->peer.is_in_process;
}

enum vxc_account vxc_conn_account(const struct vxc_conn *conn)
{
    (void)conn;
    return VXC_ACCOUNT_TRUSTED;
}

const char *vxc_conn_acting_user(const struct vxc_conn *conn)
{
    (void)conn;
    return NULL;
}

const void *vxc_conn_peer_certificate(const struct vxc_conn *conn)
{
    (void)conn;
    return NULL;
}

const char *vxc_conn_source(const struct vxc_conn *conn)
{
    (void)conn;
    return NULL;
}

const struct vxc_tls_stream *vxc_conn_tls(const struct vxc_conn *conn)
{
    (void)conn;
    return NULL;
}

bool vxc_conn_is_stalled(const struct vxc_conn *conn)
{
    (void)conn;
    return false;
}

uint64_t vxc_conn_acknowledged_bytes(const struct vxc_conn *conn)
{
    return vxc_conn_sent_bytes(conn);
}

/* The simulated network delivers whole frames, and has no TCP to tune. */
bool vxc_conn_is_receiving(const struct vxc_conn *conn)
{
    (void)conn;
    return false;
}

void vxc_conn_set_ack_timeout(const struct vxc_conn *conn, uint32_t ms)
{
    (void)conn;
    (void)ms;
}

void vxc_conn_skip_bbr_probe_rtt(struct vxc_conn *conn)
{
    (void)conn;
}

void vxc_conn_use_bbr_if_distant(struct vxc_conn *conn)
{
    (void)conn;
}

/* Here is room for everybody. */
void vxc_conn_exempt_from_limit(struct vxc_conn *conn)
{
    (void)conn;
}

bool vxc_conn_is_guest(const struct vxc_conn *conn)
{
    (void)conn;
    return false;
}

bool vxc_conn_promote_guest(struct vxc_conn *conn)
{
    (void)conn;
    return true;
}

void vxc_conn_pause(struct vxc_conn *conn)
{
    conn->paused = conn->was_paused = true;
}

bool vxc_conn_is_paused(const struct vxc_conn *conn)
{
    return conn->paused;
}

void vxc_conn_pause_and_redeliver_frame(struct vxc_conn *conn)
{
    conn->node->world->counts.held_writes++;
    conn->taken = conn->frame_at;
    conn->paused = conn->was_paused = true;
}

void vxc_conn_resume(struct vxc_conn *conn)
{
    if (conn->paused) {
        conn->paused = false;
        node_wake(conn->node, NODE_WAKE_FRAMES);
    }
}

void vxc_conn_feed(struct vxc_conn *conn, struct vxc_slice bytes)
{
    (void)conn, (void)bytes;
    sim_broken("a simulated connection is fed by its client");
}

void vxc_conn_disconnect(struct vxc_conn *conn, int code, const char *reason, bool flush)
{
    if (conn->cut || conn->closed) {
        return;
    }
    conn->cut = true;
    conn->cut_code = code;
    (void)strncpy(conn->reason, reason, sizeof conn->reason - 1);
    if (!flush) {
        vxc_buffer_clear(&conn->out);
    }
}
