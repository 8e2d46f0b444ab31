/* The handshake: hello, and the checks of the node that responds.
 *
 * Nothing follows the first hello of a connection until its reply has shown the cluster id and the
 * epoch. After that, the remaining steps share one round trip (vxc_core_request_session()). */
#include "client/core/internal.h"

#include "base/planted.h"

#include <stdio.h>

constexpr unsigned FEATURE_CLUSTER_ID = 128; /* see vxc_core_on_hello_event() */
/* a session request follows, so the primary must be ready */
constexpr unsigned FEATURE_SESSION = 256;
constexpr unsigned FEATURE_RESUME = 512; /* that request is a resume */
/* the server accepts a floor above a queued acquire */
constexpr unsigned FEATURE_SHARED_LOCKS = 1024;
constexpr unsigned FEATURE_CLOSING = 2048; /* announce a deliberate close */
constexpr unsigned FEATURE_ORDER = 4096;   /* keep the session's writes in order */

static uint64_t unreachable_term(const struct vxc_core *core)
{
    return core->options.router != NULL ? vxc_router_unreachable_term(core->options.router) : 0;
}

void vxc_core_send_hello(struct vxc_core *core)
{
    struct vxc_message hello = {.kind = VXC_KIND_HELLO};

    hello.hello = (struct vxc_msg_hello){.version_min = VXC_PROTOCOL_VERSION,
                                         .version_max = VXC_PROTOCOL_VERSION,
                                         .features = FEATURE_MEMBERS | FEATURE_PARKING,
                                         .client_name = vxc_buffer_slice(&core->client_name),
                                         .max_staleness_ms = core->max_staleness_ms};
    hello.hello.features |= FEATURE_RENEWALS | FEATURE_CLOSING | FEATURE_SHARED_LOCKS |
                            FEATURE_ORDER | FEATURE_CLUSTER_ID |
                            (core->session.wanted ? FEATURE_SESSION : 0) |
                            (core->session.id != 0 ? FEATURE_RESUME : 0);
    if (core->checks_cluster_id) {
        hello.hello.features |= FEATURE_PROBE;
    } else {
        hello.hello.namespace_name = vxc_buffer_slice(&core->namespace_name);
        hello.hello.token = vxc_buffer_slice(&core->token);
        hello.hello.process_id = core->options.process_id;
        VXC_PROCESS_TO_FIELDS(&hello.hello, core->options.process);
        hello.hello.unreachable_term = unreachable_term(core);
    }
    core->hello_redirected = false;
    core->state = VXC_CORE_HELLO;
    core->hello_request_id = vxc_core_next_request_id(core);
    /* Without memory for the hello, the connection times out. */
    (void)vxc_message_frame(&hello, VXC_FRAME_REQUEST, core->hello_request_id, &core->out);
}

static struct vxc_server server_of(const struct vxc_msg_hello_reply *h)
{
    struct vxc_server server = {
        .node_id = h->node_id, .connection_id = h->connection_id, .primary = h->primary};

    if (h->cluster_id.size == sizeof server.cluster_id) { /* absent in some tests */
        memcpy(server.cluster_id, h->cluster_id.data, h->cluster_id.size);
    }
    (void)snprintf(server.version, sizeof server.version, "%.*s",
                   h->server_version.size < 100 ? (int)h->server_version.size : 100,
                   h->server_version.data == NULL ? "" : (const char *)h->server_version.data);
    return server;
}

unsigned vxc_core_permission_levels(const struct vxc_core *core)
{
    return core->levels;
}

/* Refuses a node that would not keep writes in order. The client retries as if the node were not
 * the primary, because a new cluster of release 0.5.0 also withholds the feature for a moment. A
 * node without a cluster id has no state yet, and serves no write on this connection. */
[[nodiscard]] static int require_write_order(struct vxc_core *core, const struct vxc_server *server,
                                             uint64_t features, struct vxc_error *err)
{
    if ((features & FEATURE_ORDER) != 0) {
        core->unsupported_server.code = 0;
        return 0;
    }
    if (!server->primary && !vxc_cluster_id_is_set(server->cluster_id)) {
        return 0;
    }
    (void)vxc_error_set(&core->unsupported_server, VXC_ENOTPRIMARY,
                        "node %llu (release %s) is not supported, because its cluster has a state "
                        "format below 7: upgrade all servers to release 0.5.0 or later, remove "
                        "--state-format, and start every member",
                        (unsigned long long)server->node_id, server->version);
    return vxc_error_set(err, VXC_ENOTPRIMARY, "%s", core->unsupported_server.text);
}

/* No information from the node is used unless these checks succeed. */
[[nodiscard]] static int accept_node(struct vxc_core *core, const struct vxc_msg_hello_reply *h,
                                     struct vxc_error *err)
{
    const struct vxc_server server = server_of(h);
    struct vxc_router *router = core->options.router;
    int rv = require_write_order(core, &server, h->features, err);

    if (rv != 0) {
        return rv;
    }
    if (router != NULL) {
        rv = vxc_router_accept_cluster_and_epoch(router, server.cluster_id, h->epoch, err);
        if (rv != 0) {
            return rv;
        }
        vxc_router_note_site(router, h->site);
        vxc_router_note_primary(router, h->primary_address, h->term);
        core->provisional = !h->primary && !vxc_cluster_id_is_set(server.cluster_id);
    }
    core->server = server;
    core->epoch = h->epoch;
    core->levels = h->levels;
    vxc_core_note_primary(core, h->primary ? vxc_slice(NULL, 0) : h->primary_address);
    return 0;
}

static bool must_keep_searching_for_primary(struct vxc_core *core)
{
    const bool must = !core->server.primary && vxc_core_needs_primary(core);

    core->searching = core->searching || must;
    return must;
}

int vxc_core_redirect(struct vxc_core *core, struct vxc_error *err)
{
    core->hello_redirected = true;
    return vxc_core_error_not_primary(core, err);
}

/* A follower that knows no primary may be partitioned, and the client may have no other address.
 * If it names a primary, the client saves the round trip and gets the list there. */
static bool must_request_members_from_follower(const struct vxc_core *core)
{
    const struct vxc_router *router = core->options.router;

    return router != NULL && !router->fixed && !router->has_members &&
           core->options.on_members != NULL && !core->provisional &&
           core->primary_address[0] == '\0' && !VXC_PLANTED(search_ignores_members);
}

bool vxc_core_may_pool_connection(const struct vxc_core *core)
{
    return core->state == VXC_CORE_HELLO && core->hello_redirected &&
           core->session_request_id == 0 && core->in.size == 0;
}

uint64_t vxc_core_sent_bytes(const struct vxc_core *core)
{
    return core->sent_bytes;
}

void vxc_core_set_sent_bytes(struct vxc_core *core, uint64_t sent_bytes)
{
    core->out_offset = core->sent_bytes = sent_bytes;
}

/* Handles the reply to an anonymous hello that only checked the cluster id. Even a follower then
 * gets the token, or it would close the connection and ignore reports of an unreachable primary.
 * The client moves on at once only if the follower has no cluster id, or names a primary that is
 * not known to be unreachable. */
[[nodiscard]] static int on_cluster_check_reply(struct vxc_core *core, uint64_t now_ms,
                                                struct vxc_error *err)
{
    const bool is_follower = must_keep_searching_for_primary(core);

    if (is_follower && (core->provisional || (core->primary_address[0] != '\0' &&
                                              !core->options.router->primary.is_unreachable &&
                                              core->options.router->redirect.failure[0] == '\0'))) {
        return vxc_core_redirect(core, err);
    }
    if (core->options.is_probe && core->provisional) {
        /* never send the token to a learned address without a cluster id */
        return vxc_error_set(err, VXC_EFOREIGN, "the cluster id cannot be verified yet");
    }
    core->checks_cluster_id = false;
    vxc_core_send_hello(core);
    /* Only a resume is pipelined: a new session would be opened in the wrong namespace if the hello
     * failed. */
    return core->session.id != 0 && !is_follower ? vxc_core_request_session(core, now_ms) : 0;
}

bool vxc_core_was_hello_rejected(const struct vxc_core *core)
{
    return core->hello_rejected;
}

int vxc_core_on_hello_reply(struct vxc_core *core, const struct vxc_message *m, uint64_t now_ms,
                            struct vxc_error *err)
{
    const struct vxc_msg_hello_reply *h = &m->hello_reply;
    struct vxc_reply reply;
    int rv;

    core->hello_rejected = m->kind != VXC_KIND_HELLO_REPLY;
    if (core->hello_rejected) {
        vxc_payload_reply_from_message(m, &reply, err);
        return reply.code != 0 ? vxc_error_prefix(err, "the server rejected the connection")
                               : vxc_error_set(err, VXC_EPROTO,
                                               "the server responded to the hello message with "
                                               "unexpected message kind %u",
                                               m->kind);
    }
    rv = accept_node(core, h, err);
    if (rv != 0) {
        return rv;
    }
    if (core->checks_cluster_id) {
        return on_cluster_check_reply(core, now_ms, err);
    }
    if (core->options.is_probe) { /* a probe can use the reply even with a refusal */
        core->state = VXC_CORE_READY;
        core->has_report = true;
        return 0;
    }
    if (h->refusal.size > 0) {
        return vxc_core_on_credential_refused(core, h->refusal, now_ms, err);
    }
    core->refused_ms = 0;
    core->authenticated = true;
    if (must_keep_searching_for_primary(core)) {
        if (!must_request_members_from_follower(core)) {
            return vxc_core_redirect(core, err);
        }
        vxc_core_request_members(core, now_ms); /* the response ends this attempt */
        return 0;
    }
    if (core->session.wanted) {
        return vxc_core_begin_session(core, now_ms);
    }
    vxc_core_become_ready(core, now_ms);
    return 0;
}

int vxc_core_on_hello_event(struct vxc_core *core, const struct vxc_message *m, uint64_t now_ms,
                            struct vxc_error *err)
{
    int rv;

    if (core->state != VXC_CORE_READY || core->leaving) {
        return 0; /* a hello reply will follow */
    }
    rv = accept_node(core, &m->hello_reply, err);
    if (rv == 0) {
        vxc_core_request_members(core, now_ms);
    }
    return rv;
}

/* ---- the epoch ---- */

uint64_t vxc_core_epoch(const struct vxc_core *core)
{
    return core->epoch;
}

bool vxc_core_is_epoch_superseded(const struct vxc_core *core, uint64_t epoch)
{
    return core->options.router != NULL && epoch < vxc_router_epoch(core->options.router);
}

bool vxc_core_take_probe_reply_flag(struct vxc_core *core)
{
    const bool has_report = core->has_report;

    core->has_report = false;
    return has_report;
}
