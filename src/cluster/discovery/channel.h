/* Authentication and encoding of the two messages of an exchange.
 *
 * The request proves the cluster secret over its payload and the TLS channel binding. The response
 * proves it over both payloads, and so over the request's nonce: an old response is useless.
 * Without a secret, the rules for peers apply (cluster_trust.c). */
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
    bool is_anonymous;         /* the other side is, once the exchange has begun */
    enum vxc_secret_of secret; /* that both sides have */
    struct vxc_transcript transcript;
};

/* The side that dialed. An error reply of the other side becomes *err. */
int vxc_discovery_send_request(struct vxc_discovery_channel *channel, const struct vxc_clock *clock,
                               const struct vxc_discovery_request *request, struct vxc_error *err);
int vxc_discovery_read_response(struct vxc_discovery_channel *channel,
                                const struct vxc_frame *frame,
                                struct vxc_discovery_response *response, struct vxc_error *err);

/* The side that accepted. */
int vxc_discovery_read_request(struct vxc_discovery_channel *channel, const struct vxc_frame *frame,
                               struct vxc_discovery_request *request, struct vxc_error *err);
int vxc_discovery_send_response(struct vxc_discovery_channel *channel,
                                const struct vxc_discovery_response *response,
                                struct vxc_error *err);

#endif
