#include "network.h"

#include "client/client_internal.h"
#include "tls/stream.h"
#include "wire/frame.h"
#include "wire/message.h"

#include "unit/tls/folder.h"

#include <errno.h>
#include <poll.h>
#include <sys/eventfd.h>

enum { LINKS_MAX = 64, ADDRESS_SIZE = 32 };

struct link {
    int fd;        /* the node's end; -1 = the slot is free */
    int client_fd; /* borrowed; -1 once that number has been reused */
    unsigned node;
    bool is_accepted;
    struct vxc_tls_stream *stream;
    bool is_encrypted; /* the handshake is complete */
};

static struct network network;
static struct {
    struct link links[LINKS_MAX];
    struct folder folder;
    struct vxc_tls_context *tls; /* NULL = plaintext */
    struct vxc_client *client;
    unsigned ready_node; /* 0 = the client is not ready */
    bool is_woken;
    uint64_t random;
} world;

static void record(enum event_kind kind, unsigned node)
{
    assert_true(network.event_count < EVENTS_MAX);
    network.events[network.event_count++] = (struct event){kind, node, network.now_ms};
}

static const char *address_of(unsigned node, char text[ADDRESS_SIZE])
{
    (void)snprintf(text, ADDRESS_SIZE, "%s%u:%u",
                   network.nodes[node].name == NAME_NONE ? "10.0.0." : "node", node, node);
    return text;
}

/* ---- connections ---- */

static void link_close(struct link *link)
{
    if (link->fd >= 0) {
        assert_int_equal(close(link->fd), 0);
        vxc_tls_stream_free(link->stream);
    }
    *link = (struct link){.fd = -1, .client_fd = -1};
}

static void link_write(const struct link *link, struct vxc_buffer *bytes)
{
    if (bytes->size > 0) {
        (void)send(link->fd, bytes->data, bytes->size, MSG_NOSIGNAL); /* the client may have left */
    }
    vxc_buffer_free(bytes);
}

static void link_send(const struct link *link, const struct vxc_message *m, uint8_t flags,
                      uint32_t id)
{
    struct vxc_buffer frame = {0}, sealed = {0};

    assert_int_equal(vxc_message_frame(m, flags, id, &frame), 0);
    if (link->stream != NULL) {
        assert_int_equal(vxc_tls_encrypt(link->stream, vxc_buffer_slice(&frame), &sealed, NULL), 0);
        vxc_buffer_free(&frame);
    }
    link_write(link, link->stream != NULL ? &sealed : &frame);
}

static struct link *link_of(int client_fd)
{
    for (size_t i = 0; client_fd >= 0 && i < LINKS_MAX; i++) {
        if (world.links[i].client_fd == client_fd) {
            return &world.links[i];
        }
    }
    return NULL;
}

/* ---- the nodes ---- */

static void send_members(const struct link *link, uint8_t flags, uint32_t id)
{
    struct vxc_message page = {.kind = VXC_KIND_PAGE_REPLY};
    struct vxc_buffer rows = {0};
    uint32_t count = 0;

    for (unsigned n = 1; n <= network.node_count; n++) {
        char address[ADDRESS_SIZE];
        const struct vxc_message m = {
            .kind = VXC_KIND_MEMBER_INFO,
            .member_info = {.id = n,
                            .address = vxc_slice_of_string(address_of(n, address)),
                            .site = vxc_slice_of_string(network.nodes[n].site)}};
        struct vxc_buffer info = {0};

        if (network.nodes[n].is_member) {
            assert_int_equal(vxc_message_encode(&m, &info), 0);
            assert_int_equal(vxc_buffer_put_bytes(&rows, vxc_slice(NULL, 0)), 0);
            assert_int_equal(vxc_buffer_put_bytes(&rows, vxc_buffer_slice(&info)), 0);
            vxc_buffer_free(&info);
            count++;
        }
    }
    page.page_reply.rows = (struct vxc_list){count, vxc_buffer_slice(&rows)};
    link_send(link, &page, flags, id);
    vxc_buffer_free(&rows);
}

static void send_hello_reply(const struct link *link, uint32_t id)
{
    const struct node *node = &network.nodes[link->node];
    const uint8_t cluster_id[VXC_ROUTER_CLUSTER_ID_SIZE] = {node->cluster};
    const bool knows_primary = network.primary != 0 && !node->is_partitioned;
    char address[ADDRESS_SIZE];
    const struct vxc_message m = {
        .kind = VXC_KIND_HELLO_REPLY,
        .hello_reply = {.features = 4096, /* ordered writes */
                        .node_id = link->node,
                        .cluster_id = vxc_slice(cluster_id, sizeof cluster_id),
                        .primary = link->node == network.primary,
                        .primary_address = vxc_slice_of_string(
                            knows_primary ? address_of(network.primary, address) : ""),
                        .epoch = node->epoch,
                        .site = vxc_slice_of_string(node->site),
                        .term = network.term}};

    link_send(link, &m, VXC_FRAME_RESPONSE, id);
}

static struct vxc_message reply_to(const struct link *link, const struct vxc_message *request)
{
    if (request->kind == VXC_KIND_PING) {
        return (struct vxc_message){.kind = VXC_KIND_PONG};
    }
    if (link->node != network.primary && request->kind != VXC_KIND_COUNTER_GET) { /* stale */
        return (struct vxc_message){
            .kind = VXC_KIND_ERROR_REPLY,
            .error_reply = {.code = VXC_ENOTPRIMARY, .message = vxc_slice_of_string("no primary")}};
    }
    if (request->kind == VXC_KIND_SESSION_OPEN || request->kind == VXC_KIND_SESSION_RESUME) {
        return (struct vxc_message){.kind = VXC_KIND_SESSION_REPLY,
                                    .session_reply = {.session = 1, .timeout_ms = 10000}};
    }
    return (struct vxc_message){.kind = VXC_KIND_NUMBER_REPLY};
}

static void respond(const struct link *link, const struct vxc_frame *frame)
{
    struct vxc_message m;

    assert_int_equal(vxc_message_decode(frame->kind, frame->payload, &m), 0);
    if (m.kind == VXC_KIND_HELLO) {
        record(EVENT_HELLO, link->node);
        if (m.hello.unreachable_term == network.term) {
            record(EVENT_REPORT, link->node);
        }
        send_hello_reply(link, frame->request_id);
    } else if (m.kind == VXC_KIND_MEMBER_LIST) {
        record(EVENT_MEMBERS, link->node);
        send_members(link, VXC_FRAME_RESPONSE, frame->request_id);
    } else {
        m = reply_to(link, &m);
        link_send(link, &m, VXC_FRAME_RESPONSE, frame->request_id);
    }
}

/* Returns the size of the plaintext. */
static size_t decrypt(struct link *link, struct vxc_slice in, uint8_t *plain, size_t capacity)
{
    struct vxc_buffer out = {0};
    size_t size = 0;

    if (link->stream == NULL) {
        assert_int_equal(vxc_tls_stream_create(world.tls, NULL, &link->stream, NULL), 0);
    }
    if (!link->is_encrypted) {
        link->is_encrypted = vxc_tls_handshake(link->stream, &in, &out, NULL) == 0;
        link_write(link, &out);
    }
    if (link->is_encrypted) {
        assert_int_equal(vxc_tls_decrypt(link->stream, &in, plain, capacity, &size, NULL), 0);
    }
    return size;
}

static void serve(struct link *link)
{
    const enum node_state state = network.nodes[link->node].state;
    const bool shakes_hands = state == NODE_MUTE && world.tls != NULL && !link->is_encrypted;
    uint8_t received[8192], plain[sizeof received];
    const ssize_t got =
        state == NODE_UP || shakes_hands ? recv(link->fd, received, sizeof received, 0) : 0;
    struct vxc_slice in = vxc_slice(received, got > 0 ? (size_t)got : 0);
    struct vxc_frame frame;
    uint32_t need;

    if (in.size > 0 && world.tls != NULL) {
        in = vxc_slice(plain, decrypt(link, in, plain, sizeof plain));
    }
    for (size_t at = 0; state == NODE_UP && at < in.size; at += frame.size) {
        assert_int_equal(
            vxc_frame_decode(vxc_slice(in.data + at, in.size - at), sizeof plain, &frame, &need),
            0);
        respond(link, &frame);
    }
}

static void serve_all(void)
{
    struct pollfd pollers[LINKS_MAX];

    for (size_t i = 0; i < LINKS_MAX; i++) {
        pollers[i] = (struct pollfd){.fd = world.links[i].fd, .events = POLLIN};
    }
    assert_true(poll(pollers, LINKS_MAX, 0) >= 0);
    for (size_t i = 0; i < LINKS_MAX; i++) {
        if ((pollers[i].revents & POLLHUP) != 0) {
            link_close(&world.links[i]);
        } else if (pollers[i].revents != 0) {
            serve(&world.links[i]);
        }
    }
}

void network_close_connections(unsigned node)
{
    for (size_t i = 0; i < LINKS_MAX; i++) {
        if (world.links[i].node == node) {
            link_close(&world.links[i]);
        }
    }
}

void network_announce_members(unsigned node)
{
    for (size_t i = 0; i < LINKS_MAX; i++) {
        if (world.links[i].node == node) {
            send_members(&world.links[i], VXC_FRAME_EVENT, 0);
        }
    }
}

/* ---- the client ---- */

void network_start_client(const char *endpoints, bool wants_session)
{
    struct vxc_client_options options = vxc_client_options();
    char list[NODES_MAX * ADDRESS_SIZE], address[ADDRESS_SIZE];
    size_t size = 0;

    for (const char *c = endpoints; *c != '\0'; c++) {
        size += (size_t)snprintf(list + size, sizeof list - size, "%s",
                                 *c == ',' ? "," : address_of((unsigned)(*c - '0'), address));
        assert_true(size < sizeof list);
    }
    options.endpoints = list;
    options.namespace_name = vxc_text("space");
    assert_null(world.client);
    assert_int_equal(vxc_client_create(&options, &world.client), 0);
    if (network.uses_tls) {
        folder_make(&world.folder);
        assert_int_equal(vxc_tls_context_create(folder_at(&world.folder, "node"), VXC_TLS_SERVER,
                                                &world.tls, NULL),
                         0);
        assert_int_equal(vxc_client_use_tls(world.client, folder_at(&world.folder, "trust"), NULL),
                         0);
    }
    if (wants_session) {
        assert_int_equal(vxc_core_establish_session(world.client->core, 0, vxc_slice(NULL, 0), 1,
                                                    10000, vxc_slice(NULL, 0), NULL, NULL),
                         0);
    }
    world.is_woken = true;
}

void network_limit_staleness(void)
{
    vxc_client_max_staleness(world.client, 1000);
}

static void ignore_reply(void *data, const struct vxc_reply *reply)
{
    (void)data;
    (void)reply;
}

void network_submit_write(void)
{
    struct vxc_request request = vxc_request(VXC_CALL_COUNTER_ADD);

    request.name = vxc_text("c");
    assert_int_equal(vxc_client_submit(world.client, &request, NULL, ignore_reply), 0);
    world.is_woken = true;
}

void network_submit_stale_read(void)
{
    struct vxc_request request = vxc_request(VXC_CALL_COUNTER_GET);

    request.name = vxc_text("c");
    request.flags = VXC_REQUEST_STALE;
    assert_int_equal(vxc_client_submit(world.client, &request, NULL, ignore_reply), 0);
    world.is_woken = true;
}

/* A socket pair is writable at once, but a connection that is not accepted is not. */
static bool is_client_due(void)
{
    struct pollfd poller = {.fd = vxc_client_fd(world.client),
                            .events = vxc_client_poll_events(world.client)};
    const struct link *link = link_of(poller.fd);

    if (world.is_woken || vxc_client_timeout_ms(world.client) == 0) {
        return true;
    }
    return (link == NULL || network.nodes[link->node].state != NODE_DROPPING) &&
           poll(&poller, 1, 0) > 0;
}

static void run_client(void)
{
    const struct vxc_core *core = world.client->core;
    unsigned node;

    world.is_woken = false;
    assert_true(vxc_client_dispatch(world.client) >= 0);
    node = vxc_core_state(core) == VXC_CORE_READY ? (unsigned)vxc_core_server(core)->node_id : 0;
    if (node != world.ready_node) {
        record(node != 0 ? EVENT_READY : EVENT_DOWN, node != 0 ? node : world.ready_node);
        world.ready_node = node;
    }
}

void network_pass(uint64_t ms)
{
    assert_non_null(world.client);
    for (const uint64_t end_ms = network.now_ms + ms; network.now_ms < end_ms; network.now_ms++) {
        serve_all();
        if (is_client_due()) {
            run_client();
        }
    }
}

/* ---- creation and teardown ---- */

struct network *network_create(uint64_t seed)
{
    memset(&network, 0, sizeof network);
    memset(&world, 0, sizeof world);
    network.primary = 1;
    network.term = 1;
    network.now_ms = 1000000;
    world.random = seed;
    for (size_t i = 0; i < LINKS_MAX; i++) {
        world.links[i].fd = world.links[i].client_fd = -1;
    }
    return &network;
}

void network_free(void)
{
    if (world.client != NULL) {
        vxc_core_forget_session(world.client->core);
        vxc_client_free(world.client);
    }
    for (size_t i = 0; i < LINKS_MAX; i++) {
        link_close(&world.links[i]);
    }
    if (world.tls != NULL) {
        vxc_tls_context_free(world.tls);
        folder_remove(world.folder.path);
    }
}

/* ---- the functions that --wrap replaces ---- */

const struct vxc_clock *__wrap_vxc_clock_system(void);
int __wrap_vxc_lookup_begin(struct vxc_lookup *lookup, const char *host, struct vxc_error *err);
bool __wrap_vxc_lookup_is_done(const struct vxc_lookup *lookup);
int __wrap_vxc_lookup_end(struct vxc_lookup *lookup, struct vxc_addresses *found,
                          struct vxc_error *err);
int __wrap_vxc_address_connect(const union vxc_address *address, const char *port);
int __wrap_vxc_connect_result(int fd, int timeout_ms);

static uint64_t now_ns(void *data)
{
    (void)data;
    return network.now_ms * 1000000;
}

static uint64_t now_us(void *data)
{
    return now_ns(data) / 1000;
}

static void fill_random(void *data, void *out, uint64_t size)
{
    (void)data;
    for (uint64_t i = 0; i < size; i++) {
        world.random = world.random * 6364136223846793005u + 1442695040888963407u;
        ((uint8_t *)out)[i] = (uint8_t)(world.random >> 56);
    }
}

const struct vxc_clock *__wrap_vxc_clock_system(void)
{
    static const struct vxc_clock clock = {
        .monotonic_ns = now_ns, .wall_us = now_us, .random = fill_random, .boot_ns = now_ns};

    return &clock;
}

/* As in lookup.c, a numeric address needs no descriptor. */
int __wrap_vxc_lookup_begin(struct vxc_lookup *lookup, const char *host, struct vxc_error *err)
{
    const unsigned number = (unsigned)(host[strlen(host) - 1] - '0');
    const struct node *node = &network.nodes[number];
    const unsigned addresses = node->name == NAME_NONE    ? 1u << number
                               : node->name == NAME_KNOWN ? node->addresses
                                                          : 0;

    (void)err;
    *lookup = (struct vxc_lookup){.fd = -1, .is_waiting = node->name == NAME_SILENT};
    if (node->name != NAME_NONE) {
        lookup->fd = eventfd(!lookup->is_waiting, EFD_CLOEXEC);
        assert_true(lookup->fd >= 0);
    }
    for (unsigned n = 1; n <= network.node_count; n++) {
        if ((addresses >> n & 1) != 0) {
            lookup->found.list[lookup->found.count++].ipv4 =
                (struct sockaddr_in){.sin_family = AF_INET, .sin_addr = {htonl(10u << 24 | n)}};
        }
    }
    return 0;
}

bool __wrap_vxc_lookup_is_done(const struct vxc_lookup *lookup)
{
    return !lookup->is_waiting;
}

int __wrap_vxc_lookup_end(struct vxc_lookup *lookup, struct vxc_addresses *found,
                          struct vxc_error *err)
{
    if (lookup->fd >= 0) {
        assert_int_equal(close(lookup->fd), 0);
        lookup->fd = -1;
    }
    if (lookup->found.count == 0) {
        return vxc_error_set(err, VXC_EADDRESS, "unknown host");
    }
    if (found != NULL) {
        *found = lookup->found;
    }
    return 0;
}

int __wrap_vxc_address_connect(const union vxc_address *address, const char *port)
{
    const unsigned front = ntohl(address->ipv4.sin_addr.s_addr) & 0xff;
    struct link *link = world.links, *previous;
    int fds[2];

    (void)port;
    record(EVENT_CONNECT, front);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fds), 0);
    if ((previous = link_of(fds[0])) != NULL) {
        previous->client_fd = -1;
    }
    while (link->fd >= 0) {
        link++;
        assert_true(link < world.links + LINKS_MAX);
    }
    *link = (struct link){.fd = fds[1], .client_fd = fds[0], .node = network.nodes[front].backend};
    if (link->node == 0) {
        link_close(link);
    }
    return fds[0];
}

int __wrap_vxc_connect_result(int fd, int timeout_ms)
{
    struct link *link = link_of(fd);

    (void)timeout_ms;
    if (link == NULL || link->is_accepted) {
        return 0;
    }
    if (network.nodes[link->node].state == NODE_DROPPING) {
        return EINPROGRESS;
    }
    link->is_accepted = network.nodes[link->node].state != NODE_REFUSING;
    return link->is_accepted ? 0 : ECONNREFUSED;
}
