/* Authentication and encoding of discovery requests and responses.
 *
 * The request's proof covers its payload and the TLS channel binding. The response's proof covers
 * both payloads, including the request's nonce, so it cannot be replayed. Without a secret, the
 * rules for peers apply (cluster_trust.c).
 */
#ifndef VXC_CLUSTER_DISCOVERY_CHANNEL_H
#define VXC_CLUSTER_DISCOVERY_CHANNEL_H

#include "cluster/discovery/exchange.h"
#include "cluster/proof.h"
#include "cluster/secret.h"

/* One side of one connection. Set the first three fields, and free transcript.bytes. */
struct vxc_discovery_channel {
    struct vxc_conn *conn;
    const struct vxc_secrets *secrets;
    bool refuses_anonymous;
    bool is_anonymous;           /* of the other side; set when the exchange begins */
    enum vxc_secret_slot secret; /* the secret that both sides have */
    struct vxc_handshake_transcript transcript;
};

/* For the dialer. An error reply is returned in *err. */
[[nodiscard]] int vxc_discovery_send_request(struct vxc_discovery_channel *channel,
                                             const struct vxc_clock *clock,
                                             const struct vxc_discovery_request *request,
                                             struct vxc_error *err);
[[nodiscard]] int vxc_discovery_read_response(struct vxc_discovery_channel *channel,
                                              const struct vxc_frame *frame,
                                              struct vxc_discovery_response *response,
                                              struct vxc_error *err);

/* For the acceptor. */
[[nodiscard]] int vxc_discovery_read_request(struct vxc_discovery_channel *channel,
                                             const struct vxc_frame *frame,
                                             struct vxc_discovery_request *request,
                                             struct vxc_error *err);
[[nodiscard]] int vxc_discovery_send_response(struct vxc_discovery_channel *channel,
                                              const struct vxc_discovery_response *response,
                                              struct vxc_error *err);

#endif
