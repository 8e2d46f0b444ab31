#include "cluster/proof.h"

#include "base/check.h"
#include "base/error.h"
#include "wire/message.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

static const char *const LABELS[] = {
    [VXC_PROVER_DIALER] = "vxc peer 2: the one that dialed",
    [VXC_PROVER_ACCEPTOR] = "vxc peer 2: the one that was dialed",
    [VXC_PROVER_REQUESTER] = "vxc discovery: request",
    [VXC_PROVER_RESPONDER] = "vxc discovery: response",
};

/* Finds the proof within the payload; size 0 if it has none. VXC_EPROTO. */
[[nodiscard]] static int find_proof(uint16_t kind, struct vxc_slice payload,
                                    struct vxc_slice *proof)
{
    struct vxc_message m;

    *proof = vxc_slice(NULL, 0);
    if (vxc_message_decode(kind, payload, &m) != 0) {
        return VXC_EPROTO;
    }
    switch (kind) {
    case VXC_KIND_PEER_HELLO:
        return 0;
    case VXC_KIND_PEER_CHALLENGE:
        *proof = m.peer_challenge.proof;
        return 0;
    case VXC_KIND_PEER_PROOF:
        *proof = m.peer_proof.proof;
        return 0;
    case VXC_KIND_PEER_DISCOVER:
        *proof = m.peer_discover.proof;
        return 0;
    case VXC_KIND_PEER_DISCOVER_REPLY:
        *proof = m.peer_discover_reply.proof;
        return 0;
    default:
        return VXC_EPROTO;
    }
}

int vxc_transcript_add(struct vxc_handshake_transcript *t, uint16_t kind, struct vxc_slice payload)
{
    struct vxc_slice proof;
    size_t at;
    int rv = find_proof(kind, payload, &proof);

    if (rv != 0 || t->count == VXC_PROOF_MESSAGES) {
        return VXC_EPROTO;
    }
    at = proof.size == 0 ? payload.size : (size_t)(proof.data - payload.data);
    rv = vxc_buffer_append(&t->bytes, payload.data, payload.size);
    if (rv == 0) {
        if (proof.size > 0) {
            memset(t->bytes.data + t->bytes.size - payload.size + at, 0, proof.size);
        }
        t->sizes[t->count++] = (uint32_t)payload.size;
    }
    return rv;
}

/* Builds the input of the HMAC. VXC_ENOMEM. */
[[nodiscard]] static int build_hmac_input(const struct vxc_handshake_transcript *t,
                                          enum vxc_handshake_role prover, struct vxc_buffer *out)
{
    int rv = vxc_buffer_append(out, LABELS[prover], strlen(LABELS[prover]) + 1);

    rv = rv != 0 ? rv : vxc_buffer_append(out, t->binding, sizeof t->binding);
    for (int i = 0; i < VXC_PROOF_MESSAGES; i++) {
        rv = rv != 0 ? rv : vxc_buffer_put_u32(out, t->sizes[i]);
    }
    return rv != 0 ? rv : vxc_buffer_append(out, t->bytes.data, t->bytes.size);
}

int vxc_transcript_compute_proof(const struct vxc_handshake_transcript *t,
                                 enum vxc_handshake_role prover, struct vxc_slice secret,
                                 uint8_t proof[VXC_PROOF_SIZE])
{
    struct vxc_buffer input = {0};
    unsigned size = 0;
    int rv = build_hmac_input(t, prover, &input);

    if (rv == 0 && HMAC(EVP_sha256(), secret.data, (int)secret.size, input.data, input.size, proof,
                        &size) == NULL) {
        rv = VXC_ENOMEM; /* any other failure would be a bug here */
    }
    vxc_buffer_free(&input);
    vxc_check(rv != 0 || size == VXC_PROOF_SIZE);
    return rv;
}

int vxc_transcript_sign(struct vxc_handshake_transcript *t, enum vxc_handshake_role prover,
                        struct vxc_slice secret, const struct vxc_message *m,
                        struct vxc_slice *proof, uint8_t out[VXC_PROOF_SIZE])
{
    struct vxc_buffer payload = {0};
    int rv;

    *proof = vxc_slice(out, secret.size > 0 ? VXC_PROOF_SIZE : 0);
    if (secret.size == 0) {
        return 0;
    }
    memset(out, 0, VXC_PROOF_SIZE); /* the transcript has zeros for the proof */
    rv = vxc_message_encode(m, &payload);
    rv = rv != 0 ? rv : vxc_transcript_add(t, m->kind, vxc_buffer_slice(&payload));
    vxc_buffer_free(&payload);
    return rv != 0 ? rv : vxc_transcript_compute_proof(t, prover, secret, out);
}

int vxc_transcript_verify(struct vxc_handshake_transcript *t, enum vxc_handshake_role prover,
                          const struct vxc_slice secrets[VXC_SECRET_COUNT],
                          const struct vxc_frame *frame, struct vxc_slice proof,
                          enum vxc_secret_slot *which)
{
    uint8_t ours[VXC_PROOF_SIZE];
    int rv;

    if (secrets[VXC_SECRET_OWN].size == 0) {
        return proof.size == 0 ? 0 : VXC_ESECRET;
    }
    if (proof.size != sizeof ours) {
        return VXC_ESECRET;
    }
    rv = vxc_transcript_add(t, frame->kind, frame->payload);
    for (enum vxc_secret_slot i = 0; rv == 0 && i < VXC_SECRET_COUNT; i++) {
        if (secrets[i].size > 0) {
            rv = vxc_transcript_compute_proof(t, prover, secrets[i], ours);
            if (rv == 0 && CRYPTO_memcmp(proof.data, ours, sizeof ours) == 0) {
                *which = i;
                return 0;
            }
        }
    }
    return rv != 0 ? rv : VXC_ESECRET;
}
