#include "cluster/discovery/channel.h"

#include "cluster/cluster_internal.h"
#include "cluster/discovery/formation.h"
#include "tls/stream.h"

#include <string.h>

static struct vxc_slice secret_of(const struct vxc_discovery_channel *channel,
                                  enum vxc_secret_slot which)
{
    const struct vxc_slice bytes = vxc_buffer_slice(&channel->secrets->slots[which].bytes);

    return bytes.size == 0 ? bytes : vxc_secret_trim(bytes);
}

[[nodiscard]] static int begin_exchange(struct vxc_discovery_channel *channel, bool outgoing,
                                        struct vxc_error *err)
{
    const struct vxc_tls_stream *tls = vxc_conn_tls(channel->conn);

    if (tls != NULL && !vxc_tls_stream_channel_binding(tls, channel->transcript.binding)) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    return secret_of(channel, VXC_SECRET_OWN).size > 0
               ? 0
               : vxc_conn_check_peer_without_secret(channel->conn, outgoing,
                                                    channel->refuses_anonymous,
                                                    &channel->is_anonymous, err);
}

/* Signs and sends `m`. `proof` points to its proof field. */
[[nodiscard]] static int send_signed(struct vxc_discovery_channel *channel,
                                     enum vxc_handshake_role prover, struct vxc_message *m,
                                     struct vxc_slice *proof, struct vxc_error *err)
{
    uint8_t bytes[VXC_PROOF_SIZE];
    int rv = vxc_transcript_sign(&channel->transcript, prover, secret_of(channel, channel->secret),
                                 m, proof, bytes);

    if (rv == 0) {
        rv = vxc_peer_send(channel->conn, m,
                           prover == VXC_PROVER_REQUESTER ? VXC_FRAME_REQUEST : VXC_FRAME_RESPONSE);
    }
    *proof = vxc_slice(NULL, 0);
    return rv == 0 ? 0 : vxc_error_set(err, rv, "%s", vxc_strerror(rv));
}

[[nodiscard]] static int verify(struct vxc_discovery_channel *channel,
                                enum vxc_handshake_role prover, const struct vxc_frame *frame,
                                struct vxc_slice proof, struct vxc_error *err)
{
    const struct vxc_slice secrets[VXC_SECRET_COUNT] = {secret_of(channel, VXC_SECRET_OWN),
                                                        secret_of(channel, VXC_SECRET_OTHER)};
    const int rv = vxc_transcript_verify(&channel->transcript, prover, secrets, frame, proof,
                                         &channel->secret);

    return rv == 0 ? 0
                   : vxc_error_set(err, rv, "%s",
                                   rv == VXC_ESECRET ? "the cluster secrets differ: give all nodes "
                                                       "the same --secret-file"
                                                     : vxc_strerror(rv));
}

static struct vxc_slice id_slice(bool has_id, const uint8_t *id)
{
    return vxc_slice(id, has_id ? VXC_CLUSTER_ID_SIZE : 0);
}

static bool read_id(struct vxc_slice bytes, bool *has_id, uint8_t *id)
{
    *has_id = bytes.size == VXC_CLUSTER_ID_SIZE;
    if (*has_id) {
        memcpy(id, bytes.data, bytes.size);
    }
    return *has_id || bytes.size == 0;
}

int vxc_discovery_send_request(struct vxc_discovery_channel *channel, const struct vxc_clock *clock,
                               const struct vxc_discovery_request *request, struct vxc_error *err)
{
    struct vxc_message m = {.kind = VXC_KIND_PEER_DISCOVER};
    uint8_t nonce[NONCE_SIZE];
    const int rv = begin_exchange(channel, true, err);

    clock->random(clock->data, nonce, sizeof nonce);
    m.peer_discover.nonce = vxc_slice(nonce, sizeof nonce);
    m.peer_discover.incarnation = request->incarnation;
    m.peer_discover.node_id = request->node_id;
    m.peer_discover.cluster_id = id_slice(request->has_cluster_id, request->cluster_id);
    m.peer_discover.address = vxc_slice_of_string(request->address);
    return rv != 0 ? rv
                   : send_signed(channel, VXC_PROVER_REQUESTER, &m, &m.peer_discover.proof, err);
}

int vxc_discovery_read_request(struct vxc_discovery_channel *channel, const struct vxc_frame *frame,
                               struct vxc_discovery_request *request, struct vxc_error *err)
{
    struct vxc_message m;
    const struct vxc_msg_peer_discover *r = &m.peer_discover;
    const int rv = begin_exchange(channel, false, err);

    if (rv != 0) {
        return rv;
    }
    *request = (struct vxc_discovery_request){0};
    if (vxc_message_decode(VXC_KIND_PEER_DISCOVER, frame->payload, &m) != 0 ||
        r->nonce.size != NONCE_SIZE || r->incarnation == 0 ||
        !read_id(r->cluster_id, &request->has_cluster_id, request->cluster_id)) {
        return vxc_error_set(err, VXC_EPROTO, "malformed discovery request");
    }
    request->incarnation = r->incarnation;
    request->node_id = r->node_id;
    request->is_anonymous = channel->is_anonymous;
    vxc_peer_read_address(r->address, vxc_conn_address(channel->conn), request->address);
    return verify(channel, VXC_PROVER_REQUESTER, frame, r->proof, err);
}

int vxc_discovery_send_response(struct vxc_discovery_channel *channel,
                                const struct vxc_discovery_response *response,
                                struct vxc_error *err)
{
    struct vxc_message m = {.kind = VXC_KIND_PEER_DISCOVER_REPLY};
    struct vxc_msg_peer_discover_reply *r = &m.peer_discover_reply;
    struct vxc_buffer founders = {0};
    int rv = vxc_founders_encode(&response->promised, &founders);

    r->incarnation = response->incarnation;
    r->life = response->run_id;
    r->node_id = response->node_id;
    r->expect = response->expect;
    r->attempt = response->attempt;
    r->founders = vxc_buffer_slice(&founders);
    r->address = vxc_slice_of_string(response->address);
    r->cluster_id = id_slice(response->has_cluster_id, response->cluster_id);
    r->is_primary = response->is_primary;
    r->primary = vxc_slice_of_string(response->primary);
    r->admitted_id = response->admitted_id;
    r->reason = vxc_slice_of_string(response->reason);
    r->site = vxc_slice_of_string(response->site);
    r->choice = response->choice;
    rv = rv != 0 ? vxc_error_set(err, rv, "out of memory")
                 : send_signed(channel, VXC_PROVER_RESPONDER, &m, &r->proof, err);
    vxc_buffer_free(&founders);
    return rv;
}

int vxc_discovery_read_response(struct vxc_discovery_channel *channel,
                                const struct vxc_frame *frame,
                                struct vxc_discovery_response *response, struct vxc_error *err)
{
    const char *from = vxc_conn_address(channel->conn);
    struct vxc_message m;
    const struct vxc_msg_peer_discover_reply *r = &m.peer_discover_reply;
    const bool is_decoded = vxc_message_decode(frame->kind, frame->payload, &m) == 0;

    *response = (struct vxc_discovery_response){0};
    if (is_decoded && frame->kind == VXC_KIND_ERROR_REPLY) {
        vxc_peer_copy_sanitized_text(m.error_reply.message, response->reason,
                                     sizeof response->reason);
        return vxc_error_set(err, VXC_EDENIED, "%s", response->reason);
    }
    if (!is_decoded || frame->kind != VXC_KIND_PEER_DISCOVER_REPLY || r->incarnation == 0 ||
        r->admitted_id > UINT32_MAX || vxc_founders_decode(r->founders, &response->promised) != 0 ||
        !read_id(r->cluster_id, &response->has_cluster_id, response->cluster_id)) {
        return vxc_error_set(err, VXC_EPROTO,
                             "unexpected response: check that the address belongs to a vxcd of "
                             "release 0.5.0 or later");
    }
    response->incarnation = r->incarnation;
    response->run_id = r->life;
    response->node_id = r->node_id;
    response->expect = r->expect;
    response->attempt = r->attempt;
    response->is_primary = r->is_primary;
    response->admitted_id = r->admitted_id;
    response->choice = r->choice;
    vxc_site_name_copy(response->site, r->site);
    vxc_peer_read_address(r->address, from, response->address);
    vxc_peer_read_address(r->primary, from, response->primary);
    vxc_peer_copy_sanitized_text(r->reason, response->reason, sizeof response->reason);
    return verify(channel, VXC_PROVER_RESPONDER, frame, r->proof, err);
}
