#include "cluster/cluster.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "cluster/cluster_internal.h"

enum { REFRESH_INTERVAL_MS = 100 }; /* how often the configuration and member table are read */

/* ---- helpers ---- */

uint64_t vxc_cluster_now_ms(const struct vxc_cluster *c)
{
    return vxc_clock_ms(c->clock);
}

struct vxc_slice vxc_cluster_id(const struct vxc_cluster *c)
{
    const uint8_t *id = c->cluster_id(c->data);

    return vxc_slice(id, id != NULL ? VXC_CLUSTER_ID_SIZE : 0);
}

bool vxc_cluster_read_member(const struct vxc_cluster *c, uint64_t id, struct vxc_member_view *row)
{
    return vxc_cluster_has_replica(c) && vxc_fsm_member(c->fsm, id, row) == 0;
}

uint32_t vxc_cluster_members(const struct vxc_cluster *c,
                             struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX])
{
    const struct vxc_configuration *logged = &c->log_summary.members;

    if (vxc_cluster_has_replica(c)) {
        return vxc_replica_members(c->replica, members);
    }
    for (uint32_t i = 0; i < logged->count; i++) {
        members[i] = (struct vxc_replica_member){.id = logged->members[i].id,
                                                 .role = logged->members[i].role,
                                                 .since_contact_ms = UINT64_MAX,
                                                 .lag_ms = UINT64_MAX};
    }
    return logged->count;
}

uint64_t vxc_cluster_primary(const struct vxc_cluster *c)
{
    struct vxc_replica_status status = {0};

    if (vxc_cluster_has_replica(c)) {
        vxc_replica_status(c->replica, &status);
    }
    return status.primary_id;
}

bool vxc_cluster_has_member(const struct vxc_cluster *c, uint64_t id)
{
    for (uint32_t i = 0; i < c->member_count; i++) {
        if (c->members[i].id == id) {
            return true;
        }
    }
    return false;
}

static void stop_if_removed_from_cluster(struct vxc_cluster *c)
{
    struct vxc_member_view member;

    if (vxc_cluster_read_member(c, c->node_id, &member) && member.is_removed) {
        vxc_cluster_set_refused(
            c, VXC_EFOREIGN, "the cluster",
            "this node was removed and its id cannot be reused: start it with an empty --data, a "
            "new --node-id and --join, then run vxc member add");
    }
}

void vxc_cluster_reload_secrets(struct vxc_cluster *c)
{
    static const char *const names[] = {"", ".other"};

    for (enum vxc_secret_slot i = 0; i < VXC_SECRET_COUNT; i++) {
        struct vxc_error err = {0};
        bool changed;

        if (vxc_secrets_reload(&c->secrets, i, &changed, &err) != 0) {
            vxc_logger_event(c->logger, VXC_LOGGED_SECRET_NOT_CHANGED, "reason=\"%s\"", err.text);
        } else if (changed) {
            vxc_logger_event(c->logger, VXC_LOGGED_SECRET_CHANGED, "file=\"%s%s\" known=%s",
                             c->secrets.path, names[i],
                             c->secrets.slots[i].bytes.size > 0 ? "yes" : "no");
        }
    }
}

/* ---- the turn ---- */

static void expire_handshakes(struct vxc_cluster *c, uint64_t now_ms)
{
    for (struct link *link = c->links; link != NULL; link = link->next) {
        if (link->state != LINK_CLOSING && now_ms >= link->deadline_ms) {
            vxc_link_log_incomplete_handshake(link, VXC_ETIMEOUT);
            vxc_link_close(link, VXC_ETIMEOUT, "the peer handshake timed out", false);
        }
    }
}

static uint64_t service_peer(struct vxc_cluster *c, struct peer *peer, uint64_t now_ms)
{
    const bool has_address = vxc_peer_next_address(peer)[0] != '\0';

    if (peer->in != NULL && vxc_cluster_has_replica(c)) {
        vxc_link_send_urgent(peer->in);
    }
    if (peer->out == NULL && now_ms >= peer->dial_ms && has_address) {
        vxc_peer_dial(c, peer);
    }
    if (peer->out == NULL) {
        return !has_address              ? REFRESH_INTERVAL_MS
               : peer->dial_ms <= now_ms ? 1
                                         : peer->dial_ms - now_ms;
    }
    if (peer->out->state == LINK_OPEN && peer->out->sent_address_version != c->address_version) {
        vxc_link_send_members(peer->out);
    }
    if (peer->out->state == LINK_OPEN && vxc_cluster_has_replica(c)) {
        vxc_link_send_queued_messages(peer->out);
    }
    if (peer->out != NULL && peer->out->state == LINK_OPEN) {
        vxc_link_close_if_peer_not_reading(peer->out, now_ms);
    }
    return VXC_PEER_SILENCE_MS / 4;
}

uint64_t vxc_cluster_turn(struct vxc_cluster *c)
{
    uint64_t now_ms = vxc_cluster_now_ms(c);
    uint64_t wait_ms = UINT64_MAX;

    expire_handshakes(c, now_ms);
    if (now_ms >= c->secrets_due_ms) {
        c->secrets_due_ms = now_ms + VXC_PEER_SECRET_RELOAD_MS;
        vxc_cluster_reload_secrets(c);
    }
    vxc_cluster_announce_cluster_id(c);
    if (now_ms >= c->refresh_due_ms) {
        c->refresh_due_ms = now_ms + REFRESH_INTERVAL_MS;
        vxc_cluster_clear_conflicts(c, 0);
        vxc_cluster_refresh_peers(c);
        stop_if_removed_from_cluster(c);
        vxc_cluster_refresh_addresses(c);
        vxc_cluster_notify_address_changes(c);
        vxc_cluster_update_cross_site_links(c);
        wait_ms = vxc_cluster_record_sites(c, now_ms) ? 0 : wait_ms;
    }
    for (int i = 0; i < PEERS_MAX; i++) {
        if (c->peers[i].used) {
            wait_ms = vxc_min_u64(wait_ms, service_peer(c, &c->peers[i], now_ms));
        }
    }
    if (c->links != NULL) {
        wait_ms = vxc_min_u64(wait_ms, VXC_PEER_HANDSHAKE_MS / 4);
    }
    return vxc_cluster_update_member_table(c, now_ms) ? 0 : wait_ms;
}

int vxc_cluster_send(struct vxc_cluster *c, uint64_t id, const struct vxc_message *message)
{
    struct peer *peer = vxc_cluster_peer(c, id);

    if (peer != NULL && peer->out != NULL && peer->out->is_asynchronous &&
        vxc_cluster_has_replica(c)) {
        vxc_link_send_queued_messages(peer->out); /* so that a snapshot cannot starve heartbeats */
    }
    if (peer == NULL || peer->out == NULL || peer->out->state != LINK_OPEN) {
        return VXC_ECLOSED;
    }
    if (vxc_link_send_space(peer->out) == 0) {
        return VXC_EBUSY;
    }
    return vxc_link_send(peer->out, message, VXC_FRAME_EVENT);
}

bool vxc_cluster_is_send_buffer_full(struct vxc_cluster *c, uint64_t id)
{
    return vxc_cluster_is_connected(c, id) &&
           vxc_link_send_space(vxc_cluster_peer(c, id)->out) == 0;
}

const char *vxc_cluster_address(const struct vxc_cluster *c, uint64_t id)
{
    if (id == c->node_id) { /* self.address is empty before the first turn */
        return c->self.address[0] != '\0' ? c->self.address : c->address;
    }
    for (int i = 0; id != 0 && i < PEERS_MAX; i++) {
        const struct peer *peer = &c->peers[i];

        if (peer->used && peer->id == id) {
            return peer->out != NULL && peer->out->state == LINK_OPEN ? peer->address
                                                                      : vxc_peer_next_address(peer);
        }
    }
    return "";
}

uint64_t vxc_cluster_connected_since_ms(const struct vxc_cluster *c, uint64_t id)
{
    for (int i = 0; id != 0 && i < PEERS_MAX; i++) {
        const struct peer *peer = &c->peers[i];

        if (peer->used && peer->id == id && peer->out != NULL && peer->out->state == LINK_OPEN) {
            return peer->out->opened_ms;
        }
    }
    return UINT64_MAX;
}

bool vxc_cluster_is_connected(const struct vxc_cluster *c, uint64_t id)
{
    return vxc_cluster_connected_since_ms(c, id) != UINT64_MAX;
}

uint32_t vxc_cluster_list_connected_peers(const struct vxc_cluster *c,
                                          uint64_t ids[VXC_CONFIGURATION_MEMBERS_MAX])
{
    uint32_t count = 0;

    for (int i = 0; i < PEERS_MAX && count < VXC_CONFIGURATION_MEMBERS_MAX; i++) {
        const struct peer *peer = &c->peers[i];

        if (peer->used && peer->out != NULL && peer->out->state == LINK_OPEN) {
            ids[count++] = peer->id;
        }
    }
    return count;
}

void vxc_cluster_count_members_and_links(const struct vxc_cluster *c, uint64_t *members,
                                         uint64_t *connected)
{
    struct vxc_replica_member current[VXC_CONFIGURATION_MEMBERS_MAX];
    uint64_t ids[VXC_CONFIGURATION_MEMBERS_MAX];

    *members = vxc_cluster_members(c, current);
    *connected = vxc_cluster_list_connected_peers(c, ids);
}

uint32_t vxc_cluster_member_expected_voters(struct vxc_cluster *c, uint64_t id)
{
    const struct peer *peer = id == c->node_id ? &c->self : vxc_cluster_peer(c, id);

    return peer != NULL ? peer->identity.expect : 0;
}

const struct vxc_error *vxc_cluster_own_refusal_error(const struct vxc_cluster *c)
{
    return c->refused.code != 0 ? &c->refused : NULL;
}

/* ---- creation and teardown ---- */

static void load_configured_addresses(struct vxc_cluster *c,
                                      const struct vxc_cluster_address_list *spec)
{
    if (spec == NULL) {
        return;
    }
    c->spec = *spec;
    for (uint32_t i = 0; i < spec->count; i++) {
        if (spec->members[i].id == 0) { /* a --join address has no id until its node responds */
            struct peer *peer = vxc_peer_create(c, 0);

            vxc_check(peer != NULL); /* PEERS_MAX allows for every --join address */
            vxc_peer_set_address(peer, ADDRESS_SEED, spec->members[i].address);
        }
    }
}

int vxc_cluster_create(const struct vxc_cluster_options *options, struct vxc_cluster **out,
                       struct vxc_error *err)
{
    struct vxc_cluster *c = vxc_calloc(1, sizeof *c);

    if (c == NULL || vxc_buffer_append(&c->secrets.slots[VXC_SECRET_OWN].bytes,
                                       options->secret.data, options->secret.size) != 0) {
        vxc_free(c);
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    c->node_id = options->node_id;
    c->incarnation = options->incarnation;
    c->run_id = options->run_id;
    c->ack_timeout_ms = VXC_PEER_ACK_TIMEOUT_FACTOR * options->election_timeout_ms;
    if (c->ack_timeout_ms < VXC_PEER_ACK_TIMEOUT_MS_MIN) {
        c->ack_timeout_ms = VXC_PEER_ACK_TIMEOUT_MS_MIN;
    }
    c->secrets.path = options->secret.size > 0 ? options->secret_file : NULL;
    c->refuses_anonymous = options->refuses_anonymous;
    c->held_format = options->held_format;
    c->listener = options->listener;
    c->clock = options->clock;
    c->logger = options->logger;
    c->data = options->data;
    c->on_snapshot_message = options->on_snapshot_message;
    c->on_addresses_changed = options->on_addresses_changed;
    c->read_founders = options->read_founders;
    c->cluster_id = options->cluster_id;
    c->is_pinned = options->pinned_id != NULL;
    if (c->is_pinned) {
        memcpy(c->pinned_id, options->pinned_id, sizeof c->pinned_id);
    }
    if (options->cached_addresses != NULL) {
        c->cached_addresses = *options->cached_addresses;
    }
    vxc_address_copy(c->address, vxc_slice_of_string(options->address));
    c->address_is_guess = options->address_is_guess;
    c->self.used = true;
    c->self.id = c->node_id;
    c->self.identity = (struct peer_identity){.id = c->node_id,
                                              .incarnation = c->incarnation,
                                              .run_id = c->run_id,
                                              .expect = options->expect};
    c->created_ms = vxc_cluster_now_ms(c);
    vxc_site_name_copy(c->self.identity.site,
                       vxc_slice_of_string(options->site != NULL ? options->site : ""));
    load_configured_addresses(c, options->spec);
    *out = c;
    return 0;
}

void vxc_cluster_free(struct vxc_cluster *c)
{
    if (c == NULL) {
        return;
    }
    c->replica = NULL; /* do not notify it of the disconnects */
    for (struct link *link = c->links; link != NULL; link = link->next) {
        vxc_link_close(link, VXC_ECLOSED, "the node is shutting down", false);
        link->cluster = NULL; /* on_close frees the link later */
    }
    vxc_secrets_free(&c->secrets);
    vxc_buffer_free(&c->compressed);
    vxc_buffer_free(&c->decompressed);
    vxc_free(c);
}

void vxc_cluster_set_provisional_until(struct vxc_cluster *c, uint64_t until_ms)
{
    c->alone_until_ms = until_ms;
}

void vxc_cluster_clear_replica(struct vxc_cluster *c, uint64_t last_index,
                               const struct vxc_configuration *members)
{
    c->replica = NULL;
    c->fsm = NULL;
    c->log_summary.last_index = last_index;
    c->log_summary.members = *members;
    c->refresh_due_ms = 0;
}

void vxc_cluster_set_replica(struct vxc_cluster *c, struct vxc_replica *replica,
                             struct vxc_fsm *fsm)
{
    c->replica = replica;
    c->fsm = fsm;
    c->refresh_due_ms = 0;
    for (int i = 0; i < PEERS_MAX; i++) {
        /* The new replica does not know what the previous one sent. */
        if (c->peers[i].used && c->peers[i].out != NULL && c->peers[i].out->state == LINK_OPEN) {
            vxc_replica_on_disconnect(replica, c->peers[i].id);
        }
    }
}
