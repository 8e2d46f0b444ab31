/* Dials, accepts, opens and closes links. A link is one connection between two nodes. */
#include "base/check.h"
#include "base/memory.h"
#include "base/text/endpoint.h"
#include "cluster/cluster_internal.h"
#include "net/dial.h"
#include "tls/stream.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Sets the handshake deadline and the TLS channel binding. Returns false if out of memory. */
static bool begin_handshake(struct link *link)
{
    const struct vxc_tls_stream *tls = vxc_conn_tls(link->conn);

    static_assert(VXC_BINDING_SIZE == (int)VXC_TLS_BINDING_SIZE, "a proof has all of it");
    link->deadline_ms = vxc_cluster_now_ms(link->cluster) + VXC_PEER_HANDSHAKE_MS;
    return tls == NULL || vxc_tls_stream_channel_binding(tls, link->transcript.binding);
}

/* Detaches the link from its peer, schedules a redial if it was outgoing, and reports the
 * disconnect. */
static void detach_from_peer(struct link *link, int code, const char *reason)
{
    struct vxc_cluster *c = link->cluster;
    struct peer *peer = link->peer;
    bool was_open = link->state == LINK_OPEN;

    link->state = LINK_CLOSING;
    link->peer = NULL;
    if (peer == NULL) {
        return;
    }
    if (peer->out == link) {
        peer->out = NULL;
        if (!was_open && !link->proof_accepted && code != VXC_ECANCELED) { /* not canceled by us */
            vxc_peer_record_dial_result(peer, code, vxc_cluster_now_ms(c));
        }
        vxc_peer_schedule_dial(c, peer);
        if (was_open && vxc_cluster_has_replica(c)) {
            vxc_replica_on_disconnect(c->replica, peer->id);
        }
    } else if (peer->in == link) {
        peer->in = NULL;
        peer->our_address[0] = '\0';
    }
    if (was_open) {
        vxc_logger_event(c->logger, VXC_LOGGED_PEER_DISCONNECTED,
                         "peer=%" PRIu64 " direction=%s reason=\"%s\"", peer->id,
                         link->outgoing ? "out" : "in", reason);
    }
}

void vxc_link_close(struct link *link, int code, const char *reason, bool flush)
{
    if (link->state != LINK_CLOSING) {
        detach_from_peer(link, code, reason);
        vxc_conn_disconnect(link->conn, code, reason, flush);
    }
}

static void *on_open(void *data, struct vxc_conn *conn)
{
    struct link *link = data;

    link->conn = conn;
    if (link->state == LINK_CLOSING) {
        return NULL;
    }
    if (!begin_handshake(link)) {
        return NULL;
    }
    vxc_link_send_hello(link);
    return link;
}

/* Logs an unreachable peer. If no link is open, no other member can relay the peer's new address,
 * so the message asks the operator for it. */
static void log_unreachable(struct vxc_cluster *c, struct peer *peer, int code, const char *reason)
{
    char text[VXC_ERROR_TEXT_MAX];
    const struct link *link = c->links;

    while (link != NULL && link->state != LINK_OPEN) {
        link = link->next;
    }
    (void)snprintf(text, sizeof text, "%s%s", reason,
                   link != NULL
                       ? ""
                       : "; no other member is reachable at its last known address either: if they "
                         "have moved, give their new addresses with --initial-cluster");
    vxc_cluster_log_refusal(c, peer, VXC_LOGGED_PEER_NOT_REACHED, code, peer->address, text);
}

static void on_close(void *data, struct vxc_conn *conn, int code, const char *reason)
{
    struct link *link = data;
    struct vxc_cluster *c = link->cluster;

    (void)conn;
    if (c != NULL) {
        struct link **at = &c->links;

        if (link->peer != NULL && link->state == LINK_DIALING &&
            link->peer->delay_ms == VXC_PEER_REDIAL_MS_MAX) { /* only after repeated failures */
            log_unreachable(c, link->peer, code, reason);
        }
        if (link->state == LINK_OPEN && !link->outgoing && code == VXC_ECLOSED &&
            vxc_cluster_has_replica(
                c)) { /* closed by the peer, whose process has probably exited */
            vxc_replica_on_peer_closed(c->replica, link->peer->id);
        }
        vxc_link_log_incomplete_handshake(link, code);
        detach_from_peer(link, code, reason);
        while (*at != link) {
            at = &(*at)->next;
        }
        *at = link->next;
    }
    vxc_buffer_free(&link->transcript.bytes);
    vxc_free(link);
}

static struct link *new_link(struct vxc_cluster *c, bool outgoing)
{
    struct link *link = vxc_calloc(1, sizeof *link);

    if (link == NULL) {
        return NULL;
    }
    link->cluster = c;
    link->outgoing = outgoing;
    link->state = outgoing ? LINK_DIALING : LINK_PROOF;
    link->hooks = (struct vxc_conn_hooks){
        .data = link,
        .on_open = on_open,
        .on_frame = vxc_link_on_frame,
        .on_partial_frame = vxc_link_on_partial_frame,
        .on_close = on_close,
        .frame_size_max = VXC_PEER_HANDSHAKE_FRAME_SIZE_MAX,
    };
    link->deadline_ms = UINT64_MAX; /* the listener has its own dial timeout */
    link->next = c->links;
    c->links = link;
    return link;
}

void vxc_cluster_accept(struct vxc_cluster *c, struct vxc_conn *conn, const struct vxc_frame *frame)
{
    /* a closed connection without user data calls no hooks */
    static const struct vxc_conn_hooks no_hooks = {0};
    struct link *link = new_link(c, false);

    if (link == NULL) {
        vxc_conn_set_owner(conn, &no_hooks, NULL);
        vxc_conn_disconnect(conn, VXC_ENOMEM, "out of memory", false);
        return;
    }
    link->conn = conn;
    vxc_conn_set_owner(conn, &link->hooks, link);
    if (begin_handshake(link)) {
        vxc_link_on_hello(link, frame);
    } else {
        vxc_link_close(link, VXC_ENOMEM, "out of memory", false);
    }
}

static void store_peer_identity(struct peer *peer, const struct link *link)
{
    peer->identity.id = peer->id;
    peer->identity.incarnation = link->other.incarnation;
    peer->identity.run_id = link->other.run_id;
    peer->identity.version = link->other.version;
    peer->record_due_ms = 0;
    if (!link->outgoing) {
        memcpy(peer->identity.address, link->other.address, sizeof peer->identity.address);
        memcpy(peer->identity.site, link->other.site, sizeof peer->identity.site);
        peer->identity.expect = link->other.expect;
        link->cluster->refresh_due_ms = link->cluster->sites_due_ms = 0;
        vxc_peer_record_hello_address(peer, vxc_conn_address(link->conn));
    }
}

/* Closes the outgoing link and redials immediately. */
static void redial_now(struct peer *peer, const char *reason)
{
    vxc_link_close(peer->out, VXC_ECANCELED, reason, false);
    peer->delay_ms = 0;
    peer->dial_ms = 0;
}

/* Redials if the peer now advertises a different address than that of the outgoing link, open or
 * not. If the new address fails, the others are still tried. */
static void redial_if_moved(struct vxc_cluster *c, struct peer *peer)
{
    if (peer->out == NULL || !vxc_peer_has_moved(peer)) {
        return;
    }
    vxc_logger_event(c->logger, VXC_LOGGED_PEER_MOVED, "peer=%" PRIu64 " address=%s before=%s",
                     peer->id, peer->identity.address, peer->address);
    redial_now(peer, "the peer's address changed");
}

/* Redials a plaintext link once the peer has connected to us over TLS, which happens while a
 * cluster migrates to TLS. Only once per run of the peer, so that plaintext remains if its
 * certificate is unusable. */
static void redial_for_tls(struct peer *peer)
{
    struct link *out = peer->out, *in = peer->in;

    if (out == NULL || out->state != LINK_OPEN || vxc_conn_tls(out->conn) != NULL || in == NULL ||
        vxc_conn_tls(in->conn) == NULL || peer->tls_redial_run_id == in->other.run_id) {
        return;
    }
    peer->tls_redial_run_id = in->other.run_id;
    redial_now(peer, "the peer now supports TLS; reconnecting");
}

/* Records the address at which the peer responded, and shares it with the other peers. */
static void on_peer_reached(struct link *link, struct peer *peer)
{
    struct vxc_cluster *c = link->cluster;
    char ip_address[VXC_DIALED_TEXT_MAX];

    vxc_conn_dialed_address(link->conn, ip_address);
    if (!vxc_address_is_same(peer->address, peer->addresses[ADDRESS_CACHED].address) ||
        vxc_address_is_same(peer->address, peer->addresses[ADDRESS_STORED].address)) {
        /* cache the IP address, unless that would overwrite the only copy of a host name */
        vxc_peer_set_address(peer, ADDRESS_CACHED, ip_address);
    }
    vxc_peer_record_dial_result(peer, 0, 0);
    if (strcmp(peer->reached_address, peer->address) != 0) {
        memcpy(peer->reached_address, peer->address, sizeof peer->reached_address);
        c->address_version++;
    }
    vxc_link_send_members(link);
}

void vxc_link_on_handshake_complete(struct link *link)
{
    struct vxc_cluster *c = link->cluster;
    struct peer *peer = link->outgoing ? link->peer : vxc_cluster_peer(c, link->other.id);

    vxc_check(peer != NULL); /* the handshake created it */
    if (!link->outgoing) {
        if (peer->in != NULL) {
            vxc_link_close(peer->in, VXC_ECLOSED, "the peer opened a new connection", false);
        }
        peer->in = link;
        link->peer = peer;
        link->received_ms = vxc_cluster_now_ms(c);
        vxc_conn_exempt_from_limit(link->conn);
        vxc_peer_redial_if_stalled(
            /* VXC_ECANCELED keeps the address from counting as failed: the peer may have just
             * started */
            peer, VXC_ECANCELED);
    }
    link->state = LINK_OPEN;
    link->opened_ms = vxc_cluster_now_ms(link->cluster);
    link->hooks.frame_size_max = VXC_PEER_FRAME_SIZE_MAX;
    link->hooks.allows_slow_link = true; /* see vxc_link_close_if_peer_not_reading() */
    link->deadline_ms = UINT64_MAX;
    link->progress_ms = vxc_cluster_now_ms(c);
    store_peer_identity(peer, link);
    if (!link->outgoing) {
        redial_if_moved(c, peer);
    }
    memset(peer->refusals, 0, sizeof peer->refusals);
    vxc_cluster_clear_conflicts(c, peer->id);
    vxc_logger_event(c->logger, VXC_LOGGED_PEER_CONNECTED,
                     "peer=%" PRIu64 " direction=%s address=%s life=%" PRIu64 " version=%u",
                     peer->id, link->outgoing ? "out" : "in", vxc_conn_address(link->conn),
                     link->other.run_id >> 32, link->other.version);
    if (link->outgoing) {
        vxc_conn_use_bbr_if_distant(link->conn);
        vxc_cluster_update_cross_site_links(c);
        peer->delay_ms = 0;
        if (vxc_cluster_has_replica(c)) {
            vxc_replica_on_disconnect(c->replica, peer->id);
        }
        on_peer_reached(link, peer);
    }
    redial_for_tls(peer);
}

void vxc_peer_dial(struct vxc_cluster *c, struct peer *peer)
{
    struct vxc_endpoint endpoint;
    struct vxc_error err = {0};
    struct link *link;
    int rv;

    vxc_address_copy(peer->address, vxc_slice_of_string(vxc_peer_next_address(peer)));
    rv = vxc_endpoint_parse(peer->address, strlen(peer->address), &endpoint);

    if (rv == 0 && !vxc_cluster_has_secret(c) && !vxc_host_is_loopback(endpoint.host)) {
        vxc_cluster_log_refusal(
            c, peer, VXC_LOGGED_PEER_NOT_DIALED, VXC_ESECRET, peer->address,
            "the peer is not on loopback: give all nodes the same --secret-file");
        rv = VXC_ESECRET;
    }
    link = rv != 0 ? NULL : new_link(c, true);
    if (link == NULL) {
        vxc_peer_record_dial_result(peer, rv != 0 ? rv : VXC_ENOMEM, vxc_cluster_now_ms(c));
        vxc_peer_schedule_dial(c, peer);
        return;
    }
    rv = vxc_listener_dial(c->listener, peer->address, c->ack_timeout_ms, &link->hooks, &link->conn,
                           &err);
    if (rv != 0) {
        c->links = link->next; /* new_link() put it first */
        vxc_free(link);
        vxc_peer_schedule_dial(c, peer);
        return;
    }
    link->peer = peer;
    peer->out = link;
}
