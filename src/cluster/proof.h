/* Proofs that a node knows the secret of its cluster: HMAC-SHA-256, keyed by the secret, of what
 * both sides of a connection have said until then.
 *
 *   version 2   a word for who proves, with its zero byte
 *               32 bytes of the connection (binding)
 *               the sizes of the payloads of peer_hello, peer_challenge and peer_proof, u32 each;
 *                 0: not said yet
 *               these payloads as they were sent, with zeros for the bytes of their proofs
 *   version 1   another word for who proves, with its zero byte
 *               the payloads of peer_hello and peer_challenge, up to the length of a proof
 *
 * No message of one version is one of the other, because their words differ. */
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

/* The last two belong to discovery, whose request and response take the first two places. */
enum vxc_prover {
    VXC_PROVER_DIALER,
    VXC_PROVER_ACCEPTOR,
    VXC_PROVER_REQUESTER,
    VXC_PROVER_RESPONDER
};

/* What was said on a connection. Zero-initialise; free `bytes`. */
struct vxc_transcript {
    uint8_t version; /* of the protocol between nodes; set when it is chosen, behind peer_hello */
    uint8_t binding[VXC_BINDING_SIZE]; /* of this connection alone; zero in the clear; set first */
    uint32_t sizes[VXC_PROOF_MESSAGES];
    uint32_t count;
    struct vxc_buffer bytes;
};

/* Adds the payload of peer_hello, peer_challenge or peer_proof, in this order, or of
 * peer_discover and its reply. VXC_EPROTO: it is none of these; VXC_ENOMEM. */
int vxc_transcript_add(struct vxc_transcript *transcript, uint16_t kind, struct vxc_slice payload);

/* The proof of all that was added. VXC_ENOMEM. */
int vxc_transcript_prove(const struct vxc_transcript *transcript, enum vxc_prover prover,
                         struct vxc_slice secret, uint8_t proof[VXC_PROOF_SIZE]);

/* Adds a message that is about to be sent, and proves it and all before it. `proof` is its field,
 * which then points to `out`; it is empty without a secret. VXC_ENOMEM. */
int vxc_transcript_sign(struct vxc_transcript *transcript, enum vxc_prover prover,
                        struct vxc_slice secret, const struct vxc_message *message,
                        struct vxc_slice *proof, uint8_t out[VXC_PROOF_SIZE]);
/* Adds a received frame, whose field `proof` must prove one of the secrets: *which. Without an own
 * secret it must be empty. VXC_ESECRET, VXC_ENOMEM. */
int vxc_transcript_verify(struct vxc_transcript *transcript, enum vxc_prover prover,
                          const struct vxc_slice secrets[VXC_SECRET_COUNT],
                          const struct vxc_frame *frame, struct vxc_slice proof,
                          enum vxc_secret_of *which);

#endif
