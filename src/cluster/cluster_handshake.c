/* The peer handshake: mutual authentication, and refusals on both sides.
 *
 * Each side proves that it knows the secret (proof.h). Both contribute a nonce, so a proof cannot
 * be replayed, and a label for the direction prevents reflecting it. Without a secret, a proof is
 * empty.
 *
 * During a secret rotation a node knows two secrets. The acceptor proves its own, and the dialer
 * responds with the same one.
 *
 * A node's data directory and membership are checked only after its proof. An outsider therefore
 * cannot learn who the members are, and only an authenticated peer can evict a node.
 */
#include "base/check.h"
#include "base/text/endpoint.h"
#include "cluster/cluster_internal.h"

#include <stdio.h>
#include <string.h>

#define TEXT_VERSION_REMEDY                                                                        \
    "upgrade the older member, and remove a --state-format below 7; but from a release before "    \
    "0.5.0, save a snapshot and stop all members first (docs/operators/upgrade.md)"

/* ---- proofs ---- */

static struct vxc_slice secret_of(const struct link *link, enum vxc_secret_slot which)
{
    return vxc_secret_trim(vxc_buffer_slice(&link->cluster->secrets.slots[which].bytes));
}

[[nodiscard]] static int sign_handshake_message(struct link *link, enum vxc_handshake_role prover,
                                                const struct vxc_message *m,
                                                struct vxc_slice *proof,
                                                uint8_t out[VXC_PROOF_SIZE])
{
    return vxc_transcript_sign(&link->transcript, prover, secret_of(link, link->secret), m, proof,
                               out);
}

[[nodiscard]] static int check_proof(struct link *link, enum vxc_handshake_role prover,
                                     const struct vxc_frame *frame, struct vxc_slice proof)
{
    struct vxc_slice secrets[VXC_SECRET_COUNT];

    vxc_cluster_reload_secrets(link->cluster);
    for (enum vxc_secret_slot i = 0; i < VXC_SECRET_COUNT; i++) {
        secrets[i] = secret_of(link, i);
    }
    return vxc_transcript_verify(&link->transcript, prover, secrets, frame, proof, &link->secret);
}

/* ---- refusals ---- */

static void refuse(struct link *link, int code, const char *text)
{
    vxc_cluster_log_refusal(link->cluster, vxc_cluster_peer(link->cluster, link->other.id),
                            VXC_LOGGED_PEER_REFUSED, code, vxc_conn_address(link->conn), text);
    vxc_peer_send_error(link->conn, 0, code, text);
    vxc_link_close(link, code, text, true);
}

/* Logs the error and closes the link without sending a response. */
static void abort_handshake(struct link *link, int code, const char *text)
{
    vxc_cluster_log_refusal(link->cluster, link->peer, VXC_LOGGED_PEER_CONNECTION_ENDED, code,
                            vxc_conn_address(link->conn), text);
    vxc_link_close(link, code, text, false);
}

void vxc_peer_copy_sanitized_text(struct vxc_slice from, char *to, size_t size)
{
    size_t count = from.size < size - 1 ? from.size : size - 1;

    for (size_t i = 0; i < count; i++) {
        const uint8_t byte = from.data[i];

        /* A quote would end the field of the log line. */
        to[i] = (char)(byte == '"' ? '\'' : byte >= 0x20 && byte != 0x7f ? byte : '?');
    }
    to[count] = '\0';
}

static void on_refused(struct link *link, const struct vxc_msg_error_reply *m)
{
    struct vxc_cluster *c = link->cluster;
    char text[VXC_ERROR_TEXT_MAX];
    int code = m->code < 0 && m->code >= INT16_MIN ? (int)m->code : VXC_EPROTO;

    vxc_peer_copy_sanitized_text(m->message, text, sizeof text);
    if (code == VXC_EVERSION) { /* only the newer of two releases knows the remedy */
        (void)snprintf(text, sizeof text,
                       "the peer supports none of the peer protocol versions %u to %u: %s",
                       VXC_PEER_VERSION_MIN, vxc_cluster_version_max(c), TEXT_VERSION_REMEDY);
    }
    vxc_cluster_log_refusal(c, link->peer, VXC_LOGGED_REFUSED_BY_PEER, code,
                            vxc_conn_address(link->conn), text);
    /* Only a trusted peer's refusal can stop this node. */
    if (code == VXC_EFOREIGN && vxc_link_is_trusted_to_stop_node(link)) {
        vxc_cluster_set_refused(c, code, vxc_conn_address(link->conn), text);
    } else if (code == VXC_ECONFLICT && vxc_link_is_trusted_to_stop_node(link)) {
        vxc_cluster_on_duplicate_restore_error(c, &link->other, text);
    } else if (code == VXC_EINVAL && link->proof_accepted) {
        vxc_cluster_on_founding_conflict(c, &link->other, text);
    }
    vxc_link_close(link, code, text, false);
}

/* ---- hellos ---- */

static bool same_cluster(const struct vxc_cluster *c, struct vxc_slice id)
{
    struct vxc_slice ours = vxc_cluster_id(c);

    return id.size == 0 || ours.size == 0 || vxc_slice_equal(id, ours);
}

void vxc_link_send_hello(struct link *link)
{
    struct vxc_cluster *c = link->cluster;
    struct vxc_message m = {.kind = VXC_KIND_PEER_HELLO};
    struct vxc_replica_status status = {.last_index = c->log_summary.last_index};
    struct vxc_buffer payload = {0};
    struct vxc_error err = {0};
    uint8_t nonce[NONCE_SIZE];
    int rv = vxc_link_check_trust(link, &err);

    if (rv != 0) {
        abort_handshake(link, rv, err.text);
        return;
    }
    if (vxc_cluster_has_replica(c)) {
        vxc_replica_status(c->replica, &status);
    }
    c->clock->random(c->clock->data, nonce, sizeof nonce);
    m.peer_hello.version_min = VXC_PEER_VERSION_MIN;
    m.peer_hello.version_max = vxc_cluster_version_max(c);
    m.peer_hello.cluster_id = vxc_cluster_id(c);
    link->sent_id = m.peer_hello.cluster_id.size != 0;
    m.peer_hello.node_id = c->node_id;
    m.peer_hello.target_id = link->peer->id;
    m.peer_hello.incarnation = c->incarnation;
    m.peer_hello.life = c->run_id;
    m.peer_hello.last_index = status.last_index;
    m.peer_hello.address = vxc_slice_of_string(c->address_is_guess ? c->self.address : c->address);
    m.peer_hello.nonce = vxc_slice(nonce, sizeof nonce);
    rv = vxc_message_encode(&m, &payload);
    rv = rv != 0 ? rv : vxc_transcript_add(&link->transcript, m.kind, vxc_buffer_slice(&payload));
    rv = rv != 0 ? rv : vxc_link_send(link, &m, VXC_FRAME_REQUEST);
    vxc_buffer_free(&payload);
    if (rv != 0) {
        vxc_link_close(link, VXC_ENOMEM, "out of memory", false);
        return;
    }
    link->state = LINK_HELLO;
}

void vxc_peer_read_address(struct vxc_slice advertised, const char *from,
                           char address[VXC_ADDRESS_TEXT_MAX])
{
    struct vxc_endpoint endpoint;

    vxc_peer_copy_sanitized_text(advertised, address, VXC_ADDRESS_TEXT_MAX);
    if (vxc_endpoint_parse(address, strlen(address), &endpoint) != 0 ||
        vxc_host_is_wildcard(endpoint.host) ||
        (vxc_host_is_loopback(endpoint.host) && !vxc_address_is_loopback(from))) {
        address[0] = '\0';
    }
}

/* Validates a hello, as far as possible before the proof, and stores the peer's identity. */
[[nodiscard]] static int read_hello(struct link *link, const struct vxc_msg_peer_hello *m,
                                    struct vxc_error *err)
{
    struct vxc_cluster *c = link->cluster;
    struct peer_identity *identity = &link->other;

    if (m->node_id == 0 || m->incarnation == 0 || m->life == 0 || m->nonce.size != NONCE_SIZE ||
        m->address.size >= sizeof identity->address ||
        (m->cluster_id.size != 0 && m->cluster_id.size != VXC_CLUSTER_ID_SIZE)) {
        return vxc_error_set(err, VXC_EPROTO, "malformed peer hello");
    }
    identity->id = m->node_id;
    identity->incarnation = m->incarnation;
    identity->run_id = m->life;
    identity->last_index = m->last_index;
    vxc_peer_identity_set_cluster_id(identity, m->cluster_id);
    identity->cluster_id_matches = m->cluster_id.size != 0 && same_cluster(c, m->cluster_id);
    vxc_peer_read_address(m->address, vxc_conn_address(link->conn), identity->address);
    if (m->version_min > vxc_cluster_version_max(c) || m->version_max < VXC_PEER_VERSION_MIN ||
        m->version_min > m->version_max) {
        return vxc_error_set(err, VXC_EVERSION,
                             "node %llu supports peer protocol versions %u to %u, but node %llu "
                             "supports %u to %u: " TEXT_VERSION_REMEDY,
                             (unsigned long long)m->node_id, m->version_min, m->version_max,
                             (unsigned long long)c->node_id, VXC_PEER_VERSION_MIN,
                             vxc_cluster_version_max(c));
    }
    identity->version =
        m->version_max < vxc_cluster_version_max(c) ? m->version_max : vxc_cluster_version_max(c);
    if (m->target_id != 0 && m->target_id != c->node_id) {
        return vxc_error_set(err, VXC_EADDRESS,
                             "the peer expected node %llu at this address, but this is node %llu: "
                             "the cluster has a wrong address for one of them",
                             (unsigned long long)m->target_id, (unsigned long long)c->node_id);
    }
    if (m->node_id == c->node_id) {
        return vxc_error_set(err, VXC_EEXISTS,
                             "another node has the id %llu: give each node a unique --node-id",
                             (unsigned long long)c->node_id);
    }
    link->expects_us = m->target_id == c->node_id && m->cluster_id.size != 0 &&
                       !vxc_slice_equal(m->cluster_id, vxc_cluster_id(c));
    /* Continue even if the dialer expects this node in another cluster; that conflict is reported
     * only after it has authenticated. */
    return link->expects_us || same_cluster(c, m->cluster_id)
               ? 0
               : vxc_cluster_check_peer_cluster_id(c, identity, err);
}

void vxc_link_on_hello(struct link *link, const struct vxc_frame *frame)
{
    struct vxc_cluster *c = link->cluster;
    struct vxc_message m;
    struct vxc_message challenge = {.kind = VXC_KIND_PEER_CHALLENGE};
    struct vxc_error err = {0};
    uint8_t nonce[NONCE_SIZE];
    uint8_t proof[VXC_PROOF_SIZE];
    int rv = vxc_link_check_trust(link, &err);

    if (rv == 0) {
        rv = vxc_message_decode(VXC_KIND_PEER_HELLO, frame->payload, &m);
        rv = rv != 0 ? vxc_error_set(&err, rv, "malformed peer hello")
                     : read_hello(link, &m.peer_hello, &err);
    }
    if (rv != 0) {
        refuse(link, rv, err.text);
        return;
    }
    c->clock->random(c->clock->data, nonce, sizeof nonce);
    challenge.peer_challenge.version = link->other.version;
    challenge.peer_challenge.cluster_id = vxc_cluster_id(c);
    link->sent_id = challenge.peer_challenge.cluster_id.size != 0;
    challenge.peer_challenge.node_id = c->node_id;
    challenge.peer_challenge.incarnation = c->incarnation;
    challenge.peer_challenge.life = c->run_id;
    challenge.peer_challenge.nonce = vxc_slice(nonce, sizeof nonce);
    vxc_cluster_reload_secrets(c);
    rv = vxc_transcript_add(&link->transcript, frame->kind, frame->payload);
    rv = rv != 0 ? rv
                 : sign_handshake_message(link, VXC_PROVER_ACCEPTOR, &challenge,
                                          &challenge.peer_challenge.proof, proof);
    rv = rv != 0 ? rv : vxc_link_send(link, &challenge, VXC_FRAME_RESPONSE);
    if (rv != 0) {
        vxc_link_close(link, rv, "out of memory", false);
    }
}

/* ---- the dialer's side ---- */

[[nodiscard]] static int read_challenge(struct link *link, const struct vxc_msg_peer_challenge *m,
                                        struct vxc_error *err)
{
    struct vxc_cluster *c = link->cluster;

    if (m->node_id == 0 || m->incarnation == 0 || m->nonce.size != NONCE_SIZE ||
        (m->cluster_id.size != 0 && m->cluster_id.size != VXC_CLUSTER_ID_SIZE)) {
        return vxc_error_set(err, VXC_EPROTO, "malformed peer challenge");
    }
    if (m->version < VXC_PEER_VERSION_MIN || m->version > vxc_cluster_version_max(c)) {
        return vxc_error_set(err, VXC_EVERSION,
                             "node %llu responded with unsupported peer protocol version %u",
                             (unsigned long long)m->node_id, m->version);
    }
    if (m->node_id == c->node_id || (link->peer->id != 0 && m->node_id != link->peer->id)) {
        return vxc_error_set(err, VXC_EADDRESS,
                             "expected node %llu at this address, but node %llu responded",
                             (unsigned long long)link->peer->id, (unsigned long long)m->node_id);
    }
    link->other.id = m->node_id;
    link->other.incarnation = m->incarnation;
    link->other.run_id = m->life;
    link->other.version = m->version;
    vxc_peer_identity_set_cluster_id(&link->other, m->cluster_id);
    return 0;
}

/* Gives a --join address the id of the node that responded. Returns false if a peer with that id
 * already exists. */
static bool assign_peer_id(struct link *link)
{
    struct vxc_cluster *c = link->cluster;
    struct peer *peer = link->peer;
    struct peer *existing;

    if (peer->id != 0) {
        return true;
    }
    existing = vxc_cluster_peer(c, link->other.id);
    if (existing == NULL) {
        peer->id = link->other.id;
        return true;
    }
    if (existing->addresses[ADDRESS_SEED].address[0] == '\0') {
        vxc_peer_set_address(existing, ADDRESS_SEED, peer->addresses[ADDRESS_SEED].address);
    }
    return false;
}

/* Fails only with VXC_ENOMEM. */
[[nodiscard]] static int send_proof(struct link *link)
{
    const struct vxc_configuration *founders = vxc_cluster_founders(link->cluster);
    struct vxc_message m = {.kind = VXC_KIND_PEER_PROOF};
    struct vxc_buffer encoded = {0};
    uint8_t proof[VXC_PROOF_SIZE];
    int rv = founders->count == 0 ? 0 : vxc_configuration_encode(founders, &encoded);

    m.peer_proof.founders = vxc_buffer_slice(&encoded);
    m.peer_proof.site = vxc_slice_of_string(link->cluster->self.identity.site);
    m.peer_proof.expect = link->cluster->self.identity.expect;
    m.peer_proof.knows_other_directory =
        vxc_cluster_peer_has_other_data_dir(link->cluster, &link->other);
    rv = rv != 0 ? rv
                 : sign_handshake_message(link, VXC_PROVER_DIALER, &m, &m.peer_proof.proof, proof);
    rv = rv != 0 ? rv : vxc_link_send(link, &m, VXC_FRAME_REQUEST);
    vxc_buffer_free(&encoded);
    return rv;
}

/* Rejects the expected node because it has a different data directory. Our proof is still sent, so
 * that it learns that a cluster expects it (stop_node_started_without_data). */
static void reject_wiped_peer(struct link *link, const char *text)
{
    vxc_cluster_log_refusal(link->cluster, link->peer, VXC_LOGGED_PEER_CONNECTION_ENDED,
                            VXC_EFOREIGN, vxc_conn_address(link->conn), text);
    (void)send_proof(link); /* if this fails, the next attempt sends it */
    vxc_link_close(link, VXC_EFOREIGN, text, true);
}

/* Handles an acceptor that knows the secret but belongs to another cluster. If this node has a
 * cluster id, it still sends its proof, so that both report the conflict. proof_accepted stays
 * false, so the peer cannot stop this node. */
static void on_acceptor_of_other_cluster(struct link *link, const char *text)
{
    vxc_cluster_report_conflict(link->cluster, link->other.id, text);
    if (link->sent_id && send_proof(link) == 0) {
        link->state = LINK_PROOF;
    } else {
        abort_handshake(link, VXC_EFOREIGN, text);
    }
}

static void on_challenge(struct link *link, const struct vxc_frame *frame)
{
    struct vxc_cluster *c = link->cluster;
    struct vxc_message m;
    struct vxc_error err = {0};
    int rv = vxc_message_decode(VXC_KIND_PEER_CHALLENGE, frame->payload, &m);

    rv = rv != 0 ? vxc_error_set(&err, VXC_EPROTO, "malformed peer challenge")
                 : read_challenge(link, &m.peer_challenge, &err);
    rv = rv != 0 ? rv : check_proof(link, VXC_PROVER_ACCEPTOR, frame, m.peer_challenge.proof);
    if (rv == 0 && vxc_cluster_check_peer_cluster_id(c, &link->other, &err) != 0) {
        on_acceptor_of_other_cluster(link, err.text);
        return;
    }
    if (rv == VXC_ESECRET && vxc_cluster_check_peer_cluster_id(c, &link->other, &err) != 0) {
        rv = VXC_EFOREIGN; /* report the different cluster rather than the different secret */
    } else if (rv == VXC_ESECRET) {
        (void)vxc_error_set(
            &err, rv, "node %llu has a different cluster secret than this node (--secret-file)",
            (unsigned long long)link->other.id);
    }
    if (rv == 0 &&
        (rv = vxc_cluster_check_membership(c, &link->other, false, &err)) == VXC_EFOREIGN &&
        !link->other.has_cluster_id && vxc_cluster_peer_has_other_data_dir(c, &link->other)) {
        reject_wiped_peer(link, err.text);
        return;
    }
    if (rv == 0 && !assign_peer_id(link)) {
        rv =
            vxc_error_set(&err, VXC_EEXISTS, "node %llu is already known under a different address",
                          (unsigned long long)link->other.id);
    }
    if (rv != 0) {
        abort_handshake(link, rv, err.code != 0 ? err.text : vxc_strerror(rv));
        return;
    }
    link->proof_accepted = true;
    rv = send_proof(link);
    if (rv != 0) {
        vxc_link_close(link, rv, "out of memory", false);
        return;
    }
    link->state = LINK_PROOF;
}

/* ---- the acceptor's side ---- */

/* Stops this node, which has founded or is about to found its own cluster although an existing one
 * expects it here. Either its disk is missing, or the operator omitted --join. */
static void stop_node_started_without_data(struct link *link)
{
    struct vxc_cluster *c = link->cluster;
    struct vxc_replica_status status = {0};
    char by[VXC_ADDRESS_TEXT_MAX];
    char log_note[64] = "";
    char text[VXC_ERROR_TEXT_MAX];

    if (vxc_cluster_has_replica(c)) {
        vxc_replica_status(c->replica, &status);
        (void)snprintf(log_note, sizeof log_note, " (its %llu log entries are kept)",
                       (unsigned long long)status.last_index);
    }
    (void)snprintf(
        text, sizeof text,
        "node %llu is a member of an existing cluster but started with an empty data directory%s: "
        "check that its disk is mounted; if the disk is lost, remove the member and add it with a "
        "new --node-id; for a new member, use an empty --data and --join %.100s",
        (unsigned long long)c->node_id, log_note,
        link->other.address[0] != '\0' ? link->other.address : "HOST:PORT");
    (void)snprintf(by, sizeof by, "node %llu at %s", (unsigned long long)link->other.id,
                   vxc_conn_address(link->conn));
    vxc_cluster_set_refused(c, VXC_EFOREIGN, by, text);
    vxc_link_close(link, VXC_EBUSY, "this node is shutting down", false);
}

/* Checks the cluster id, data directory, membership and founders of an authenticated dialer. */
[[nodiscard]] static int check_dialer(struct link *link, struct vxc_slice founders,
                                      struct vxc_error *err)
{
    struct vxc_cluster *c = link->cluster;
    int rv;

    if (vxc_cluster_check_peer_cluster_id(c, &link->other, err) != 0) {
        vxc_cluster_report_dialer_conflict(c, &link->other, err->text);
        /* VXC_EFOREIGN would stop a dialer that has not seen our cluster id, so send a milder error
         * then. */
        return link->sent_id ? VXC_EFOREIGN : VXC_EADDRESS;
    }
    rv = vxc_cluster_check_duplicate_restore(c, &link->other, err);
    rv = rv != 0 ? rv : vxc_cluster_check_membership(c, &link->other, true, err);
    if (rv == 0 || rv == VXC_ENOTFOUND) {
        const int mismatch = vxc_cluster_check_founders(c, &link->other, founders, err);

        rv = mismatch != 0 ? mismatch : rv;
    }
    return rv;
}

static void on_proof(struct link *link, const struct vxc_frame *frame)
{
    struct vxc_cluster *c = link->cluster;
    struct vxc_message m;
    struct vxc_message welcome = {.kind = VXC_KIND_PEER_WELCOME};
    struct vxc_error err = {0};
    int rv = vxc_message_decode(VXC_KIND_PEER_PROOF, frame->payload, &m);

    rv = rv != 0 ? VXC_EPROTO : check_proof(link, VXC_PROVER_DIALER, frame, m.peer_proof.proof);
    if (rv == VXC_ESECRET) {
        (void)vxc_error_set(&err, rv,
                            "node %llu has a different cluster secret than node %llu: give all "
                            "nodes of a cluster the same --secret-file",
                            (unsigned long long)link->other.id, (unsigned long long)c->node_id);
    }
    if (rv == 0 && link->expects_us && !link->other.is_anonymous &&
        vxc_cluster_is_provisional_single_node(c)) {
        stop_node_started_without_data(link);
        return;
    }
    if (rv == 0 && vxc_link_reject_if_removed_by_failover(link)) {
        return;
    }
    rv = rv != 0 ? rv : check_dialer(link, m.peer_proof.founders, &err);
    if (rv == 0 && m.peer_proof.knows_other_directory && !link->other.is_anonymous &&
        vxc_cluster_is_founding_without_peer(c, link->other.id)) {
        stop_node_started_without_data(link);
        return;
    }
    if (rv == 0 && vxc_cluster_add_peer(c, link->other.id) == NULL) {
        rv = VXC_ELIMIT;
    }
    if (rv != 0) {
        refuse(link, rv, err.code != 0 ? err.text : vxc_strerror(rv));
        return;
    }
    link->proof_accepted = true;
    vxc_site_name_copy(link->other.site, m.peer_proof.site);
    link->other.expect = m.peer_proof.expect;
    rv = vxc_link_send(link, &welcome, VXC_FRAME_RESPONSE);
    if (rv != 0) {
        vxc_link_close(link, rv, "out of memory", false);
        return;
    }
    vxc_link_on_handshake_complete(link);
}

void vxc_link_on_handshake(struct link *link, const struct vxc_frame *frame)
{
    struct vxc_message m;

    if (link->outgoing && frame->kind == VXC_KIND_ERROR_REPLY &&
        vxc_message_decode(frame->kind, frame->payload, &m) == 0) {
        on_refused(link, &m.error_reply);
    } else if (link->state == LINK_HELLO && frame->kind == VXC_KIND_PEER_CHALLENGE) {
        on_challenge(link, frame);
    } else if (link->state == LINK_PROOF && link->outgoing && link->proof_accepted &&
               frame->kind == VXC_KIND_PEER_WELCOME) {
        vxc_link_on_handshake_complete(link);
    } else if (link->outgoing && link->proof_accepted && frame->kind == VXC_KIND_PEER_FENCE) {
        vxc_link_on_failover_removal(link, frame->payload);
        vxc_link_close(link, VXC_EFOREIGN, "a failover has removed this node", false);
    } else if (link->state == LINK_PROOF && !link->outgoing && frame->kind == VXC_KIND_PEER_PROOF) {
        on_proof(link, frame);
    } else {
        abort_handshake(link, VXC_EPROTO, "unexpected message during the peer handshake");
    }
}
