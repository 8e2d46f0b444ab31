/* Three mock members with TLS on loopback, and a real client with a simulated clock. One thread
 * runs them all. */
#ifndef VXC_TESTS_CLIENT_MEMBERS_H
#define VXC_TESTS_CLIENT_MEMBERS_H

#include "client/client_internal.h"
#include "tls/stream.h"
#include "wire/frame.h"
#include "wire/message.h"

#include "lib/environment.h"
#include "unit/tls/folder.h"

#include <netinet/tcp.h>
#include <unistd.h>

enum { MEMBERS = 3, LINKS_MAX = 64, STEP_MS = 10 };

struct link {
    int fd;                        /* -1 = closed */
    struct vxc_tls_stream *stream; /* NULL until the client has sent something */
    bool is_established;
    uint64_t received_bytes;
};

struct member {
    int listener;
    char address[32];
    const struct member *primary; /* as it knows; NULL = none */
    bool is_silent;               /* it accepts connections, but does not read them */
    bool lacks_cluster_id;
    struct link links[LINKS_MAX];
    unsigned connections, handshakes, hellos;
    uint64_t reported_term; /* in the last hello */
};

struct world {
    struct folder folder;
    struct vxc_tls_context *tls;
    struct member members[MEMBERS];
    uint64_t term, now_ms;
    struct vxc_clock clock;
    struct vxc_client *client;
};

/* ---- the members ---- */

static inline void link_write(const struct link *link, struct vxc_buffer *bytes)
{
    if (bytes->size > 0) {
        (void)send(link->fd, bytes->data, bytes->size, MSG_NOSIGNAL); /* the client may have left */
    }
    vxc_buffer_free(bytes);
}

static inline void link_send(const struct link *link, const struct vxc_message *m, uint8_t flags,
                             uint32_t id)
{
    struct vxc_buffer frame = {0}, sealed = {0};

    assert_int_equal(vxc_message_frame(m, flags, id, &frame), 0);
    assert_int_equal(vxc_tls_encrypt(link->stream, vxc_buffer_slice(&frame), &sealed, NULL), 0);
    link_write(link, &sealed);
    vxc_buffer_free(&frame);
}

static inline void link_close(struct link *link)
{
    if (link->fd >= 0) {
        assert_int_equal(close(link->fd), 0);
        vxc_tls_stream_free(link->stream);
        link->fd = -1;
    }
}

static inline struct vxc_message member_hello(const struct world *w, const struct member *member)
{
    return (struct vxc_message){
        .kind = VXC_KIND_HELLO_REPLY,
        .hello_reply = {
            .features = 4096, /* ordered writes */
            .node_id = (uint64_t)(member - w->members) + 1,
            .cluster_id = vxc_slice_of_string(member->lacks_cluster_id ? "" : "0123456789abcdef"),
            .primary = member->primary == member,
            .primary_address =
                vxc_slice_of_string(member->primary != NULL ? member->primary->address : ""),
            .term = w->term,
        }};
}

static inline void member_answer(struct world *w, struct member *member, struct link *link,
                                 const struct vxc_frame *frame)
{
    struct vxc_message m;

    assert_int_equal(vxc_message_decode(frame->kind, frame->payload, &m), 0);
    if (m.kind == VXC_KIND_HELLO) {
        member->hellos++;
        member->reported_term = m.hello.unreachable_term;
        m = member_hello(w, member);
    } else if (m.kind == VXC_KIND_SESSION_OPEN || m.kind == VXC_KIND_SESSION_RESUME) {
        assert_ptr_equal(member->primary, member);
        m = (struct vxc_message){.kind = VXC_KIND_SESSION_REPLY,
                                 .session_reply = {.session = 42, .timeout_ms = 10000}};
    } else {
        m = (struct vxc_message){.kind =
                                     m.kind == VXC_KIND_PING ? VXC_KIND_PONG : VXC_KIND_DONE_REPLY};
    }
    link_send(link, &m, VXC_FRAME_RESPONSE, frame->request_id);
}

static inline void member_read(struct world *w, struct member *member, struct link *link)
{
    uint8_t sealed[8192], plain[sizeof sealed];
    const ssize_t got = recv(link->fd, sealed, sizeof sealed, MSG_DONTWAIT);
    struct vxc_slice in = vxc_slice(sealed, got > 0 ? (size_t)got : 0);
    struct vxc_buffer out = {0};
    struct vxc_frame frame;
    size_t size = 0;
    uint32_t need;

    if (got <= 0) {
        return;
    }
    if (link->stream == NULL) {
        assert_int_equal(vxc_tls_stream_create(w->tls, NULL, &link->stream, NULL), 0);
        member->handshakes++;
    }
    if (!link->is_established) {
        link->is_established = vxc_tls_handshake(link->stream, &in, &out, NULL) == 0;
        link_write(link, &out);
    }
    if (link->is_established) {
        assert_int_equal(vxc_tls_decrypt(link->stream, &in, plain, sizeof plain, &size, NULL), 0);
    }
    link->received_bytes += size;
    for (size_t at = 0; at < size; at += frame.size) {
        assert_int_equal(
            vxc_frame_decode(vxc_slice(plain + at, size - at), sizeof plain, &frame, &need), 0);
        member_answer(w, member, link, &frame);
    }
}

static inline void member_turn(struct world *w, struct member *member)
{
    const int fd = accept(member->listener, NULL, NULL), on = 1;

    if (fd >= 0) {
        assert_true(member->connections < LINKS_MAX);
        assert_int_equal(setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on), 0);
        member->links[member->connections++] = (struct link){.fd = fd};
    }
    for (unsigned i = 0; i < member->connections && !member->is_silent; i++) {
        if (member->links[i].fd >= 0) {
            member_read(w, member, &member->links[i]);
        }
    }
}

static inline void member_close_links(struct member *member)
{
    for (unsigned i = 0; i < member->connections; i++) {
        link_close(&member->links[i]);
    }
}

/* It refuses new connections and ignores the open ones. */
static inline void member_cut_off(struct member *member)
{
    assert_int_equal(shutdown(member->listener, SHUT_RD), 0);
    member->is_silent = true;
}

/* The listener binds the port by its number, so that it keeps it after shutdown(). */
static inline void member_listen(struct member *member)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const int fds[] = {socket(AF_INET, SOCK_STREAM, 0),
                       socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0)},
              on = 1;
    socklen_t size = sizeof address;

    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(setsockopt(fds[i], SOL_SOCKET, SO_REUSEADDR, &on, sizeof on), 0);
        assert_int_equal(bind(fds[i], (struct sockaddr *)&address, size), 0);
        assert_int_equal(getsockname(fds[i], (struct sockaddr *)&address, &size), 0);
    }
    member->listener = fds[1];
    assert_int_equal(close(fds[0]), 0);
    assert_int_equal(listen(member->listener, LINKS_MAX), 0);
    (void)snprintf(member->address, sizeof member->address, "127.0.0.1:%u",
                   ntohs(address.sin_port));
}

/* ---- the world ---- */

static inline uint64_t world_now_ns(void *data)
{
    return ((const struct world *)data)->now_ms * 1000000;
}

static inline void world_elect(struct world *w, const struct member *primary)
{
    w->term++;
    for (size_t i = 0; i < MEMBERS; i++) {
        w->members[i].primary = primary;
    }
}

static inline void world_pass(struct world *w, uint64_t ms)
{
    for (const uint64_t end_ms = w->now_ms + ms; w->now_ms < end_ms; w->now_ms += STEP_MS) {
        assert_true(vxc_client_dispatch(w->client) >= 0);
        for (size_t i = 0; i < MEMBERS; i++) {
            member_turn(w, &w->members[i]);
        }
    }
}

/* The client has no certificate, and is configured with the first member only. */
static inline int world_setup(void **state)
{
    struct vxc_client_options options = vxc_client_options();
    struct world *w = calloc(1, sizeof *w);

    assert_non_null(w);
    folder_make(&w->folder);
    assert_int_equal(
        vxc_tls_context_create(folder_at(&w->folder, "node"), VXC_TLS_SERVER, &w->tls, NULL), 0);
    for (size_t i = 0; i < MEMBERS; i++) {
        member_listen(&w->members[i]);
    }
    options.endpoints = w->members[0].address;
    options.namespace_name = vxc_text("shop");
    assert_int_equal(vxc_client_create(&options, &w->client), 0);
    assert_int_equal(vxc_client_use_tls(w->client, folder_at(&w->folder, "trust"), NULL), 0);
    w->now_ms = 1000000;
    w->clock = (struct vxc_clock){.data = w, .monotonic_ns = world_now_ns};
    w->client->clock = &w->clock;
    w->client->router.random = 1;
    *state = w;
    return 0;
}

static inline int world_teardown(void **state)
{
    struct world *w = *state;

    vxc_core_forget_session(w->client->core);
    vxc_client_free(w->client);
    for (size_t i = 0; i < MEMBERS; i++) {
        member_close_links(&w->members[i]);
        assert_int_equal(close(w->members[i].listener), 0);
    }
    vxc_tls_context_free(w->tls);
    folder_remove(w->folder.path);
    free(w);
    return 0;
}

#endif
