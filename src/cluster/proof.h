/* Proofs that a node knows the cluster secret: an HMAC-SHA-256 of the handshake so far, keyed by
 * the secret. Its input is:
 *
 *   a label for the prover's role, with its NUL
 *   the 32-byte TLS channel binding
 *   the payload sizes of peer_hello, peer_challenge and peer_proof, u32 each; 0 = not sent yet
 *   these payloads as sent, with their proofs zeroed
 */
#ifndef VXC_CLUSTER_PROOF_H
#define VXC_CLUSTER_PROOF_H

#include "base/bytes.h"
#include "cluster/secret.h"
#include "wire/frame.h"
#include "wire/message.h"

enum {
    VXC_PROOF_SIZE = 32,
    VXC_BINDING_SIZE = 32,
    VXC_PROOF_MESSAGES = 3, /* hello, challenge, proof */
};

/* REQUESTER and RESPONDER are for discovery, whose request and response use the transcript's first
 * two slots. */
enum vxc_handshake_role {
    VXC_PROVER_DIALER,
    VXC_PROVER_ACCEPTOR,
    VXC_PROVER_REQUESTER,
    VXC_PROVER_RESPONDER
};

/* The handshake messages of a connection. Zero-initialize it, and free `bytes`. */
struct vxc_handshake_transcript {
    uint8_t binding[VXC_BINDING_SIZE]; /* TLS channel binding; zero in plaintext; set first */
    uint32_t sizes[VXC_PROOF_MESSAGES];
    uint32_t count;
    struct vxc_buffer bytes;
};

/* Adds the payload of peer_hello, peer_challenge or peer_proof, in this order, or of
 * peer_discover and its reply. VXC_EPROTO: it is none of these; VXC_ENOMEM. */
[[nodiscard]] int vxc_transcript_add(struct vxc_handshake_transcript *transcript, uint16_t kind,
                                     struct vxc_slice payload);

/* Computes the proof of the transcript so far. VXC_ENOMEM. */
[[nodiscard]] int vxc_transcript_compute_proof(const struct vxc_handshake_transcript *transcript,
                                               enum vxc_handshake_role prover,
                                               struct vxc_slice secret,
                                               uint8_t proof[VXC_PROOF_SIZE]);

/* Adds a message that is about to be sent, and computes the proof of the transcript. `proof` is the
 * message's field; it is set to `out`, or is empty without a secret. VXC_ENOMEM. */
[[nodiscard]] int vxc_transcript_sign(struct vxc_handshake_transcript *transcript,
                                      enum vxc_handshake_role prover, struct vxc_slice secret,
                                      const struct vxc_message *message, struct vxc_slice *proof,
                                      uint8_t out[VXC_PROOF_SIZE]);
/* Adds a received frame and verifies its `proof` field. *which is the secret that matched. If this
 * node has no secret, the proof must be empty. VXC_ESECRET, VXC_ENOMEM. */
[[nodiscard]] int vxc_transcript_verify(struct vxc_handshake_transcript *transcript,
                                        enum vxc_handshake_role prover,
                                        const struct vxc_slice secrets[VXC_SECRET_COUNT],
                                        const struct vxc_frame *frame, struct vxc_slice proof,
                                        enum vxc_secret_slot *which);

#endif
