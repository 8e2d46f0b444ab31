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

    _Static_assert(VXC_BINDING_SIZE == (int)VXC_TLS_BINDING_SIZE, "a proof has all of it");
    link->deadline_ms = vxc_cluster_now_ms(link->cluster) + VXC_PEER_HANDSHAKE_MS;
    return tls == NULL || vxc_tls_stream_binding(tls, link->transcript.binding);
}

/* Detaches the link from its peer, schedules a redial if it was outgoing, and reports the
 * disconnect. */
static void leave_peer(struct link *link, int code, const char *reason)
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
        if (!was_open && !link->proved && code != VXC_ECANCELED) { /* not canceled by us */
            vxc_peer_was_tried(peer, code, vxc_cluster_now_ms(c));
        }
        vxc_peer_plan_dial(c, peer);
        if (was_open && vxc_cluster_has_replica(c)) {
            vxc_replica_disconnected(c->replica, peer->id);
        }
    } else if (peer->in == link) {
        peer->in = NULL;
        peer->reaches_us[0] = '\0';
    }
    if (was_open) {
        vxc_logger_event(c->logger, VXC_LOGGED_PEER_DISCONNECTED,
                         "peer=%" PRIu64 " direction=%s reason=\"%s\"", peer->id,
                         link->outgoing ? "out" : "in", reason);
    }
}

void vxc_link_end(struct link *link, int code, const char *reason, bool flush)
{
    if (link->state != LINK_CLOSING) {
        leave_peer(link, code, reason);
        vxc_conn_cut(link->conn, code, reason, flush);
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
    vxc_link_greet(link);
    return link;
}

/* Logs an unreachable peer. With no open link, no member can supply its address, so the operator
 * must. */
static void log_unreached(struct vxc_cluster *c, struct peer *peer, int code, const char *reason)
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
            log_unreached(c, link->peer, code, reason);
        }
        if (link->state == LINK_OPEN && !link->outgoing && code == VXC_ECLOSED &&
            vxc_cluster_has_replica(
                c)) { /* closed by the peer, whose process has probably exited */
            vxc_replica_peer_gone(c->replica, link->peer->id);
        }
        vxc_link_log_unproved(link, code);
        leave_peer(link, code, reason);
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
        .on_part = vxc_link_on_part,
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
    /* never called for a cut connection without user data */
    static const struct vxc_conn_hooks dead = {0};
    struct link *link = new_link(c, false);

    if (link == NULL) {
        vxc_conn_hand_over(conn, &dead, NULL);
        vxc_conn_cut(conn, VXC_ENOMEM, "out of memory", false);
        return;
    }
    link->conn = conn;
    vxc_conn_hand_over(conn, &link->hooks, link);
    if (begin_handshake(link)) {
        vxc_link_on_hello(link, frame);
    } else {
        vxc_link_end(link, VXC_ENOMEM, "out of memory", false);
    }
}

static void remember(struct peer *peer, const struct link *link)
{
    peer->said.id = peer->id;
    peer->said.incarnation = link->other.incarnation;
    peer->said.life = link->other.life;
    peer->said.version = link->other.version;
    peer->announce_ms = 0;
    if (!link->outgoing) {
        memcpy(peer->said.address, link->other.address, sizeof peer->said.address);
        memcpy(peer->said.site, link->other.site, sizeof peer->said.site);
        peer->said.expect = link->other.expect;
        link->cluster->look_ms = link->cluster->sites_due_ms = 0;
        vxc_peer_said(peer, vxc_conn_address(link->conn));
    }
}

/* Closes the outgoing link and redials immediately. */
static void dial_anew(struct peer *peer, const char *reason)
{
    vxc_link_end(peer->out, VXC_ECANCELED, reason, false);
    peer->delay_ms = 0;
    peer->dial_ms = 0;
}

/* Redials if the peer now advertises a different address than that of the outgoing link, open or
 * not. If the new address fails, the others are still tried. */
static void follow(struct vxc_cluster *c, struct peer *peer)
{
    if (peer->out == NULL || !vxc_peer_is_elsewhere(peer)) {
        return;
    }
    vxc_logger_event(c->logger, VXC_LOGGED_PEER_MOVED, "peer=%" PRIu64 " address=%s before=%s",
                     peer->id, peer->said.address, peer->address);
    dial_anew(peer, "the peer's address changed");
}

/* Redials a plaintext link once the peer has connected to us over TLS, which happens while a
 * cluster migrates to TLS. Only once per run of the peer, so that plaintext remains if its
 * certificate is unusable. */
static void secure(struct peer *peer)
{
    struct link *out = peer->out, *in = peer->in;

    if (out == NULL || out->state != LINK_OPEN || vxc_conn_tls(out->conn) != NULL || in == NULL ||
        vxc_conn_tls(in->conn) == NULL || peer->secured_life == in->other.life) {
        return;
    }
    peer->secured_life = in->other.life;
    dial_anew(peer, "the peer now supports TLS; reconnecting");
}

/* Records the address at which the peer responded, and shares it with the other peers. */
static void found(struct link *link, struct peer *peer)
{
    struct vxc_cluster *c = link->cluster;
    char number[VXC_DIALED_TEXT_MAX];

    vxc_conn_dialed_number(link->conn, number);
    if (!vxc_address_is_same(peer->address, peer->places[PLACE_KEPT].address) ||
        vxc_address_is_same(peer->address, peer->places[PLACE_STORED].address)) {
        /* unless that would overwrite the only copy of a host name */
        vxc_peer_place(peer, PLACE_KEPT, number);
    }
    vxc_peer_was_tried(peer, 0, 0);
    if (strcmp(peer->found, peer->address) != 0) {
        memcpy(peer->found, peer->address, sizeof peer->found);
        c->moves++;
    }
    vxc_link_tell_members(link);
}

void vxc_link_opened(struct link *link)
{
    struct vxc_cluster *c = link->cluster;
    struct peer *peer = link->outgoing ? link->peer : vxc_cluster_peer(c, link->other.id);

    vxc_check(peer != NULL); /* the handshake created it */
    if (!link->outgoing) {
        if (peer->in != NULL) {
            vxc_link_end(peer->in, VXC_ECLOSED, "the peer opened a new connection", false);
        }
        peer->in = link;
        link->peer = peer;
        link->heard_ms = vxc_cluster_now_ms(c);
        vxc_conn_set_apart(link->conn);
        vxc_peer_hurry(peer,
                       VXC_ECANCELED); /* it may have just started, so its address has not failed */
    }
    link->state = LINK_OPEN;
    link->opened_ms = vxc_cluster_now_ms(link->cluster);
    link->hooks.frame_size_max = VXC_PEER_FRAME_SIZE_MAX;
    link->hooks.allows_slow_link = true; /* see vxc_link_watch() */
    link->deadline_ms = UINT64_MAX;
    link->taken_ms = vxc_cluster_now_ms(c);
    remember(peer, link);
    if (!link->outgoing) {
        follow(c, peer);
    }
    memset(peer->refusals, 0, sizeof peer->refusals);
    vxc_cluster_clear_conflicts(c, peer->id);
    vxc_logger_event(c->logger, VXC_LOGGED_PEER_CONNECTED,
                     "peer=%" PRIu64 " direction=%s address=%s life=%" PRIu64 " version=%u",
                     peer->id, link->outgoing ? "out" : "in", vxc_conn_address(link->conn),
                     link->other.life >> 32, link->other.version);
    if (link->outgoing) {
        vxc_conn_suit_distance(link->conn);
        vxc_cluster_classify_links(c);
        peer->delay_ms = 0;
        if (vxc_cluster_has_replica(c)) {
            vxc_replica_disconnected(c->replica, peer->id);
        }
        found(link, peer);
    }
    secure(peer);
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
        vxc_peer_was_tried(peer, rv != 0 ? rv : VXC_ENOMEM, vxc_cluster_now_ms(c));
        vxc_peer_plan_dial(c, peer);
        return;
    }
    rv = vxc_listener_dial(c->listener, peer->address, c->patience_ms, &link->hooks, &link->conn,
                           &err);
    if (rv != 0) {
        c->links = link->next; /* new_link() put it first */
        vxc_free(link);
        vxc_peer_plan_dial(c, peer);
        return;
    }
    link->peer = peer;
    peer->out = link;
}
