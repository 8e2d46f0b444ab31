/* Which peers are authenticated, and what anonymous peers may do.
 *
 *   with a secret      the proof of the secret decides, on any address
 *   without a secret   only loopback, in both directions. A node certificate authenticates a peer.
 *                      A peer without TLS, or with another certificate of a trusted authority, is
 *                      anonymous: accepted only if a client without credentials would be, so
 *                      only from this node's account or root.
 *
 * Anonymous peers may be nodes of another cluster that reuses a port. They cannot stop this node by
 * dialing it, and once it has a cluster id, they must have the same id to stop it at all.
 */
#include "cluster/cluster_internal.h"
#include "tls/stream.h"

#include <string.h>

bool vxc_cluster_has_secret(const struct vxc_cluster *c)
{
    return c->secrets.slots[VXC_SECRET_OWN].bytes.size > 0;
}

/* Whether the certificate is missing or from an unknown CA, rather than just not a node
 * certificate. */
static bool has_untrusted_certificate(const struct vxc_tls_stream *tls, const char *problem)
{
    return !vxc_tls_stream_has_peer_certificate(tls) ||
           strcmp(problem, vxc_tls_stream_certificate_error(tls)) == 0;
}

[[nodiscard]] static int check_account(const struct vxc_conn *conn, struct vxc_error *err)
{
    const enum vxc_account account = vxc_conn_account(conn);

    if (account == VXC_ACCOUNT_GONE) {
        return vxc_error_set(err, VXC_ECLOSED, "the peer has closed the connection");
    }
    return account == VXC_ACCOUNT_TRUSTED
               ? 0
               : vxc_error_set(err, VXC_ESECRET, "%s: give all nodes the same --secret-file",
                               account == VXC_ACCOUNT_OTHER
                                   ? "the nodes run under different accounts"
                                   : "this system cannot tell under which account a peer runs");
}

int vxc_conn_check_peer_without_secret(const struct vxc_conn *conn, bool outgoing,
                                       bool refuses_anonymous, bool *is_anonymous,
                                       struct vxc_error *err)
{
    const struct vxc_tls_stream *tls = vxc_conn_tls(conn);
    const char *problem;

    /* An outgoing connection's address was checked before dialing. */
    if (!outgoing && !vxc_address_is_loopback(vxc_conn_address(conn))) {
        return vxc_error_set(err, VXC_ESECRET,
                             "a node without a secret accepts peers only on loopback: give all "
                             "nodes the same --secret-file");
    }
    problem = tls == NULL ? "it does not use TLS" : vxc_tls_stream_node_certificate_error(tls);
    if (problem != NULL &&
        (refuses_anonymous || (tls != NULL && has_untrusted_certificate(tls, problem)))) {
        return vxc_error_set(
            err, VXC_ESECRET,
            "the peer is not authenticated (%.300s): give all nodes the same "
            "--secret-file, or --tls with a valid certificate for " VXC_TLS_NODE_NAME,
            problem);
    }
    *is_anonymous = problem != NULL;
    return *is_anonymous ? check_account(conn, err) : 0;
}

int vxc_link_check_trust(struct link *link, struct vxc_error *err)
{
    return vxc_cluster_has_secret(link->cluster)
               ? 0
               : vxc_conn_check_peer_without_secret(link->conn, link->outgoing,
                                                    link->cluster->refuses_anonymous,
                                                    &link->other.is_anonymous, err);
}

bool vxc_link_is_trusted_to_stop_node(const struct link *link)
{
    /* proof_accepted implies that the cluster ids are equal if both sides have one. */
    return link->proof_accepted && (!link->other.is_anonymous || link->other.has_cluster_id ||
                                    vxc_cluster_id(link->cluster).size == 0);
}

void vxc_link_log_incomplete_handshake(const struct link *link, int code)
{
    struct vxc_cluster *c = link->cluster;

    if (link->outgoing || link->state != LINK_PROOF) {
        return;
    }
    if (code == VXC_ECLOSED && vxc_cluster_peer(c, link->other.id) != NULL &&
        vxc_cluster_check_peer_cluster_id(c, &link->other, NULL) == 0) {
        return; /* a known peer hung up; our outgoing link logs the cause */
    }
    vxc_cluster_log_refusal(c, NULL, VXC_LOGGED_PEER_REFUSED, code, vxc_conn_address(link->conn),
                            "the peer did not complete the handshake: it may belong to another "
                            "cluster, or have a different --secret-file");
}
