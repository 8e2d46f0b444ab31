/* Tracks the current address of each member.
 *
 * Any source of an address may be outdated, so a peer has one slot per source. The addresses are
 * tried in this order until the member responds:
 *
 *   ADVERTISED  by the member, in its authenticated hello
 *   RELAYED     by another member, which has reached it there
 *   LISTED      in --initial-cluster
 *   STORED      in the replicated member table
 *   CACHED      the IP address at which it last responded, also in an earlier run of this
 *               node; useful when DNS is down
 *   SEED        in --join, or found by --discover
 *   OBSERVED    the source host of its incoming connection, with the advertised port
 *
 * Addresses that have failed are tried last. A host name is preferred to an IP address with the
 * same port, because it stays valid when the IP address changes. The handshake names the expected
 * node, so an address that now belongs to another node costs only one attempt.
 *
 * A working address is sent to the peers (peer_members), and the primary records it in the member
 * table.
 */
#include "base/text/endpoint.h"
#include "cluster/cluster_internal.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* ---- a peer's addresses ---- */

void vxc_peer_place(struct peer *peer, enum place_of which, const char *address)
{
    struct peer_place *place = &peer->places[which];

    if (strcmp(place->address, address) != 0) {
        (void)snprintf(place->address, sizeof place->address, "%s", address);
        place->failed_ms = 0;
        if (address[0] != '\0') { /* try a new address immediately */
            peer->delay_ms = 0;
            peer->dial_ms = 0;
        }
    }
}

static bool is_known(const struct peer *peer, const char *address)
{
    for (int i = 0; i < PLACE_COUNT; i++) {
        if (vxc_address_is_same(peer->places[i].address, address)) {
            return true;
        }
    }
    return false;
}

static bool is_better(const struct peer_place *a, const struct peer_place *b)
{
    return a->failed_ms != b->failed_ms ? a->failed_ms < b->failed_ms
                                        : vxc_address_outlives(a->address, b->address);
}

const char *vxc_peer_next_address(const struct peer *peer)
{
    const struct peer_place *best = NULL;

    for (int i = 0; i < PLACE_COUNT; i++) {
        const struct peer_place *place = &peer->places[i];

        if (place->address[0] != '\0' && (best == NULL || is_better(place, best))) {
            best = place;
        }
    }
    return best == NULL ? "" : best->address;
}

void vxc_peer_was_tried(struct peer *peer, int code, uint64_t now_ms)
{
    for (int i = 0; i < PLACE_COUNT; i++) {
        struct peer_place *place = &peer->places[i];

        if (place->address[0] != '\0' && vxc_address_is_same(place->address, peer->address)) {
            place->failed_ms = code == 0 ? 0 : now_ms;
            place->refused = code == VXC_ECLOSED;
        }
    }
}

bool vxc_peer_is_elsewhere(const struct peer *peer)
{
    const char *said = peer->places[PLACE_SAID].address;

    /* An advertised address that has already failed is no reason to reconnect. */
    return said[0] != '\0' && peer->places[PLACE_SAID].failed_ms == 0 &&
           !vxc_address_is_same(said, peer->address) &&
           !vxc_address_outlives(peer->address, said) &&
           (vxc_address_is_loopback(peer->address) || !vxc_address_is_loopback(said));
}

/* Records the connection's source host with the advertised port. A peer that listens on all
 * interfaces, or is behind a port-preserving NAT, may not know its own address. */
static void place_seen(struct peer *peer, const char *from)
{
    struct vxc_endpoint source;
    struct vxc_endpoint said;
    char address[VXC_ADDRESS_TEXT_MAX];
    const char *host;

    if (vxc_endpoint_parse(from, strlen(from), &source) != 0 ||
        vxc_endpoint_parse(peer->said.address, strlen(peer->said.address), &said) != 0) {
        return;
    }
    host = vxc_host_unmapped(source.host);
    (void)snprintf(address, sizeof address, strchr(host, ':') != NULL ? "[%s]:%s" : "%s:%s", host,
                   said.port);
    vxc_peer_place(peer, PLACE_SEEN, address);
}

void vxc_peer_said(struct peer *peer, const char *from)
{
    vxc_peer_place(peer, PLACE_SAID, peer->said.address);
    place_seen(peer, from);
    if (peer->out != NULL && peer->out->state == LINK_OPEN) {
        return; /* an address already works */
    }
    /* The peer is up, so retry its advertised address and any host name that refused a
     * connection. */
    peer->places[PLACE_SAID].failed_ms = 0;
    for (int i = 0; i < PLACE_COUNT; i++) {
        struct peer_place *place = &peer->places[i];

        if (place->refused && vxc_address_outlives(place->address, peer->said.address)) {
            place->failed_ms = 0;
        }
    }
}

/* ---- this node's address ---- */

/* Whether a peer reaches this node at `address`, or at any address if that is NULL. */
static bool is_reached_at(const struct vxc_cluster *c, const char *address)
{
    for (int i = 0; i < PEERS_MAX; i++) {
        const struct peer *peer = &c->peers[i];

        if (peer->used && peer->reaches_us[0] != '\0' &&
            (address == NULL || vxc_address_is_same(peer->reaches_us, address))) {
            return true;
        }
    }
    return false;
}

/* This node's address as reported by peers, preferably not loopback; "" if none. */
static const char *best_told(const struct vxc_cluster *c)
{
    const char *best = "";

    for (int i = 0; i < PEERS_MAX; i++) {
        const struct peer *peer = &c->peers[i];

        if (peer->used && peer->reaches_us[0] != '\0' &&
            (best[0] == '\0' ||
             (vxc_address_is_loopback(best) && !vxc_address_is_loopback(peer->reaches_us)))) {
            best = peer->reaches_us;
        }
    }
    return best;
}

/* A host name by which a peer reaches this node, to replace the IP address `own`; NULL if none. */
static const char *name_told(const struct vxc_cluster *c, const char *own)
{
    for (int i = 0; i < PEERS_MAX; i++) {
        const struct peer *peer = &c->peers[i];

        if (peer->used && vxc_address_outlives(peer->reaches_us, own) &&
            (!vxc_address_is_loopback(peer->reaches_us) || vxc_address_is_loopback(own))) {
            return peer->reaches_us;
        }
    }
    return NULL;
}

void vxc_cluster_find_self(struct vxc_cluster *c)
{
    const char *stored = c->self.places[PLACE_STORED].address;
    const char *own = c->address;
    const char *told;

    if (!c->address_is_guess) {
        /* Keep a stored host name while it still leads to this node, even if the IP address has
         * changed. */
        if (vxc_address_outlives(stored, own) &&
            (!is_reached_at(c, NULL) || is_reached_at(c, stored))) {
            own = stored;
        } else if ((told = name_told(c, own)) != NULL) {
            own = told;
        }
    } else {
        own = c->self.address[0] != '\0' ? c->self.address : own;
        told = is_reached_at(c, own) ? own : best_told(c);
        if (told[0] != '\0' &&
            (own[0] == '\0' || vxc_address_is_loopback(own) || !vxc_address_is_loopback(told))) {
            own = told;
        }
    }
    if (own != c->self.address && strcmp(c->self.address, own) != 0) {
        vxc_address_copy(c->self.address, vxc_slice_of_string(own));
        c->self.announce_ms = 0;
    }
}

/* ---- addresses saved for the next run ---- */

/* If the member table has the peer's address, which may be a host name, saves the IP address
 * instead, for a start without DNS. */
static const char *address_to_keep(struct vxc_cluster *c, uint64_t id)
{
    const struct peer *peer = vxc_cluster_peer(c, id);

    return peer != NULL && peer->places[PLACE_STORED].address[0] != '\0' &&
                   peer->places[PLACE_KEPT].address[0] != '\0'
               ? peer->places[PLACE_KEPT].address
               : vxc_cluster_address(c, id);
}

void vxc_cluster_keep_places(struct vxc_cluster *c)
{
    char text[sizeof c->places] = "";
    size_t size = 0;

    for (uint32_t i = 0; i < c->member_count; i++) {
        const uint64_t id = c->members[i].id;
        const char *address = id == c->node_id ? "" : address_to_keep(c, id);

        if (address[0] != '\0') {
            size += (size_t)snprintf(text + size, sizeof text - size, "%s%" PRIu64 "=%s",
                                     size > 0 ? "," : "", id, address);
        }
    }
    if (size > 0 && strcmp(text, c->places) != 0) {
        memcpy(c->places, text, size + 1);
        if (c->on_places != NULL) {
            c->on_places(c->data, text);
        }
    }
}

/* ---- peer_members ---- */

void vxc_link_take_members(struct link *link, struct vxc_slice payload)
{
    struct vxc_cluster *c = link->cluster;
    struct vxc_message m;
    struct vxc_slice id;
    struct vxc_slice address;

    if (vxc_message_decode(VXC_KIND_PEER_MEMBERS, payload, &m) != 0) {
        return;
    }
    vxc_link_take_cluster_id(link, m.peer_members.cluster_id);
    while (link->state == LINK_OPEN && vxc_list_next_pair(&m.peer_members.members, &id, &address)) {
        char text[VXC_ADDRESS_TEXT_MAX];
        struct vxc_endpoint endpoint;
        struct peer *peer;

        vxc_address_copy(text, address);
        if (id.size != 8 || vxc_endpoint_parse(text, strlen(text), &endpoint) != 0) {
            continue;
        }
        if (vxc_load_u64(id.data) == c->node_id) {
            memcpy(link->peer->reaches_us, text, sizeof text);
            continue;
        }
        peer = vxc_cluster_add_peer(c, vxc_load_u64(id.data));
        if (peer != NULL && !is_known(peer, text)) {
            vxc_peer_place(peer, PLACE_TOLD, text);
        }
    }
}

static int put_member(struct vxc_message *m, struct vxc_buffer *raw, uint64_t id,
                      const char *address)
{
    uint8_t key[8];
    int rv;

    if (address[0] == '\0') {
        return 0;
    }
    vxc_store_u64(key, id);
    rv = vxc_buffer_put_bytes(raw, vxc_slice(key, sizeof key));
    rv = rv != 0 ? rv : vxc_buffer_put_bytes(raw, vxc_slice_of_string(address));
    m->peer_members.members.count++;
    return rv;
}

void vxc_link_tell_members(struct link *link)
{
    struct vxc_cluster *c = link->cluster;
    struct vxc_message m = {.kind = VXC_KIND_PEER_MEMBERS};
    struct vxc_buffer raw = {0};
    /* Always send the peer the address at which we reached it, which it may not know. */
    int rv = put_member(&m, &raw, link->peer->id, link->peer->address);

    for (uint32_t i = 0; i < c->member_count && rv == 0; i++) {
        if (c->members[i].id != link->peer->id) {
            rv = put_member(&m, &raw, c->members[i].id, vxc_cluster_address(c, c->members[i].id));
        }
    }
    m.peer_members.members.raw = vxc_buffer_slice(&raw);
    m.peer_members.cluster_id = vxc_cluster_id(c);
    if (rv == 0 && m.peer_members.members.count > 0) {
        (void)vxc_link_send(link, &m, VXC_FRAME_EVENT); /* the log also carries the addresses */
    }
    link->told = c->moves;
    vxc_buffer_free(&raw);
}
