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

void vxc_peer_set_address(struct peer *peer, enum address_source which, const char *address)
{
    struct peer_address *slot = &peer->addresses[which];

    if (strcmp(slot->address, address) != 0) {
        (void)snprintf(slot->address, sizeof slot->address, "%s", address);
        slot->failed_ms = 0;
        if (address[0] != '\0') { /* try a new address immediately */
            peer->delay_ms = 0;
            peer->dial_ms = 0;
        }
    }
}

static bool has_address(const struct peer *peer, const char *address)
{
    for (int i = 0; i < ADDRESS_SOURCE_COUNT; i++) {
        if (vxc_address_is_same(peer->addresses[i].address, address)) {
            return true;
        }
    }
    return false;
}

static bool is_better_dial_address(const struct peer_address *a, const struct peer_address *b)
{
    return a->failed_ms != b->failed_ms
               ? a->failed_ms < b->failed_ms
               : vxc_address_is_name_preferred_over_ip(a->address, b->address);
}

const char *vxc_peer_next_address(const struct peer *peer)
{
    const struct peer_address *best = NULL;

    for (int i = 0; i < ADDRESS_SOURCE_COUNT; i++) {
        const struct peer_address *slot = &peer->addresses[i];

        if (slot->address[0] != '\0' && (best == NULL || is_better_dial_address(slot, best))) {
            best = slot;
        }
    }
    return best == NULL ? "" : best->address;
}

void vxc_peer_record_dial_result(struct peer *peer, int code, uint64_t now_ms)
{
    for (int i = 0; i < ADDRESS_SOURCE_COUNT; i++) {
        struct peer_address *slot = &peer->addresses[i];

        if (slot->address[0] != '\0' && vxc_address_is_same(slot->address, peer->address)) {
            slot->failed_ms = code == 0 ? 0 : now_ms;
            slot->refused = code == VXC_ECLOSED;
        }
    }
}

bool vxc_peer_has_moved(const struct peer *peer)
{
    const char *advertised = peer->addresses[ADDRESS_ADVERTISED].address;

    /* An advertised address that has already failed is no reason to reconnect. */
    return advertised[0] != '\0' && peer->addresses[ADDRESS_ADVERTISED].failed_ms == 0 &&
           !vxc_address_is_same(advertised, peer->address) &&
           !vxc_address_is_name_preferred_over_ip(peer->address, advertised) &&
           (vxc_address_is_loopback(peer->address) || !vxc_address_is_loopback(advertised));
}

/* Records the connection's source host with the advertised port. A peer that listens on all
 * interfaces, or is behind a port-preserving NAT, may not know its own address. */
static void record_observed_address(struct peer *peer, const char *from)
{
    struct vxc_endpoint source;
    struct vxc_endpoint advertised;
    char address[VXC_ADDRESS_TEXT_MAX];
    const char *host;

    if (vxc_endpoint_parse(from, strlen(from), &source) != 0 ||
        vxc_endpoint_parse(peer->identity.address, strlen(peer->identity.address), &advertised) !=
            0) {
        return;
    }
    host = vxc_host_strip_ipv4_mapped_prefix(source.host);
    (void)snprintf(address, sizeof address, strchr(host, ':') != NULL ? "[%s]:%s" : "%s:%s", host,
                   advertised.port);
    vxc_peer_set_address(peer, ADDRESS_OBSERVED, address);
}

void vxc_peer_record_hello_address(struct peer *peer, const char *from)
{
    vxc_peer_set_address(peer, ADDRESS_ADVERTISED, peer->identity.address);
    record_observed_address(peer, from);
    if (peer->out != NULL && peer->out->state == LINK_OPEN) {
        return; /* an address already works */
    }
    /* The peer is up, so retry its advertised address and any host name that refused a
     * connection. */
    peer->addresses[ADDRESS_ADVERTISED].failed_ms = 0;
    for (int i = 0; i < ADDRESS_SOURCE_COUNT; i++) {
        struct peer_address *slot = &peer->addresses[i];

        if (slot->refused &&
            vxc_address_is_name_preferred_over_ip(slot->address, peer->identity.address)) {
            slot->failed_ms = 0;
        }
    }
}

/* ---- this node's address ---- */

/* Whether a peer reaches this node at `address`, or at any address if that is NULL. */
static bool does_any_peer_reach_us_at(const struct vxc_cluster *c, const char *address)
{
    for (int i = 0; i < PEERS_MAX; i++) {
        const struct peer *peer = &c->peers[i];

        if (peer->used && peer->our_address[0] != '\0' &&
            (address == NULL || vxc_address_is_same(peer->our_address, address))) {
            return true;
        }
    }
    return false;
}

/* This node's address as reported by peers, preferably not loopback; "" if none. */
static const char *best_reported_address(const struct vxc_cluster *c)
{
    const char *best = "";

    for (int i = 0; i < PEERS_MAX; i++) {
        const struct peer *peer = &c->peers[i];

        if (peer->used && peer->our_address[0] != '\0' &&
            (best[0] == '\0' ||
             (vxc_address_is_loopback(best) && !vxc_address_is_loopback(peer->our_address)))) {
            best = peer->our_address;
        }
    }
    return best;
}

/* A host name by which a peer reaches this node, to replace the IP address `own`; NULL if none. */
static const char *reported_host_name(const struct vxc_cluster *c, const char *own)
{
    for (int i = 0; i < PEERS_MAX; i++) {
        const struct peer *peer = &c->peers[i];

        if (peer->used && vxc_address_is_name_preferred_over_ip(peer->our_address, own) &&
            (!vxc_address_is_loopback(peer->our_address) || vxc_address_is_loopback(own))) {
            return peer->our_address;
        }
    }
    return NULL;
}

void vxc_cluster_choose_own_address(struct vxc_cluster *c)
{
    const char *stored = c->self.addresses[ADDRESS_STORED].address;
    const char *own = c->address;
    const char *reported;

    if (!c->address_is_guess) {
        /* Keep a stored host name while it still leads to this node, even if the IP address has
         * changed. */
        if (vxc_address_is_name_preferred_over_ip(stored, own) &&
            (!does_any_peer_reach_us_at(c, NULL) || does_any_peer_reach_us_at(c, stored))) {
            own = stored;
        } else if ((reported = reported_host_name(c, own)) != NULL) {
            own = reported;
        }
    } else {
        own = c->self.address[0] != '\0' ? c->self.address : own;
        reported = does_any_peer_reach_us_at(c, own) ? own : best_reported_address(c);
        if (reported[0] != '\0' && (own[0] == '\0' || vxc_address_is_loopback(own) ||
                                    !vxc_address_is_loopback(reported))) {
            own = reported;
        }
    }
    if (own != c->self.address && strcmp(c->self.address, own) != 0) {
        vxc_address_copy(c->self.address, vxc_slice_of_string(own));
        c->self.record_due_ms = 0;
    }
}

/* ---- addresses saved for the next run ---- */

/* The address to save for the next run: the peer's last IP address, for a start without DNS,
 * provided that the member table has its usual address. */
static const char *address_to_cache(struct vxc_cluster *c, uint64_t id)
{
    const struct peer *peer = vxc_cluster_peer(c, id);

    return peer != NULL && peer->addresses[ADDRESS_STORED].address[0] != '\0' &&
                   peer->addresses[ADDRESS_CACHED].address[0] != '\0'
               ? peer->addresses[ADDRESS_CACHED].address
               : vxc_cluster_address(c, id);
}

void vxc_cluster_notify_address_changes(struct vxc_cluster *c)
{
    char text[sizeof c->reported_addresses] = "";
    size_t size = 0;

    for (uint32_t i = 0; i < c->member_count; i++) {
        const uint64_t id = c->members[i].id;
        const char *address = id == c->node_id ? "" : address_to_cache(c, id);

        if (address[0] != '\0') {
            size += (size_t)snprintf(text + size, sizeof text - size, "%s%" PRIu64 "=%s",
                                     size > 0 ? "," : "", id, address);
        }
    }
    if (size > 0 && strcmp(text, c->reported_addresses) != 0) {
        memcpy(c->reported_addresses, text, size + 1);
        if (c->on_addresses_changed != NULL) {
            c->on_addresses_changed(c->data, text);
        }
    }
}

/* ---- peer_members ---- */

void vxc_link_on_members(struct link *link, struct vxc_slice payload)
{
    struct vxc_cluster *c = link->cluster;
    struct vxc_message m;
    struct vxc_slice id;
    struct vxc_slice address;

    if (vxc_message_decode(VXC_KIND_PEER_MEMBERS, payload, &m) != 0) {
        return;
    }
    vxc_link_on_cluster_id(link, m.peer_members.cluster_id);
    while (link->state == LINK_OPEN && vxc_list_next_pair(&m.peer_members.members, &id, &address)) {
        char text[VXC_ADDRESS_TEXT_MAX];
        struct vxc_endpoint endpoint;
        struct peer *peer;

        vxc_address_copy(text, address);
        if (id.size != 8 || vxc_endpoint_parse(text, strlen(text), &endpoint) != 0) {
            continue;
        }
        if (vxc_load_u64(id.data) == c->node_id) {
            memcpy(link->peer->our_address, text, sizeof text);
            continue;
        }
        peer = vxc_cluster_add_peer(c, vxc_load_u64(id.data));
        if (peer != NULL && !has_address(peer, text)) {
            vxc_peer_set_address(peer, ADDRESS_RELAYED, text);
        }
    }
}

[[nodiscard]] static int put_member(struct vxc_message *m, struct vxc_buffer *raw, uint64_t id,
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

void vxc_link_send_members(struct link *link)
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
        /* a failure is harmless: addresses are also replicated through the Raft log */
        (void)vxc_link_send(link, &m, VXC_FRAME_EVENT);
    }
    link->sent_address_version = c->address_version;
    vxc_buffer_free(&raw);
}
