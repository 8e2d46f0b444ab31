#include "node/lifecycle/discover.h"

#include "base/limits.h"
#include "cluster/discovery/enrollment.h"
#include "node/node_internal.h"

#include <stdio.h>
#include <string.h>

int vxc_node_open_discovery(struct vxc_node *n, const struct vxc_discovery_options *hooks,
                            struct vxc_error *err)
{
    struct vxc_discovery_options options = *hooks;
    const char *host = n->options.host;

    options.names = &n->discover_names;
    if (host != NULL) {
        options.prefers_ipv6 = strchr(host, ':') != NULL;
        options.network_host =
            vxc_host_is_loopback(host) || vxc_host_is_wildcard(host) ? NULL : host;
    }
    options.secret = vxc_buffer_slice(&n->secret);
    options.secret_file = n->options.secret_file;
    options.refuses_anonymous = vxc_node_refuses_anonymous(n);
    options.listener = n->listener;
    options.clock = n->clock;
    return vxc_discovery_create(&options, &n->discovery, err);
}

static bool is_standby(const struct vxc_node *n)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_cluster_members(n->cluster, members);

    for (uint32_t i = 0; i < count; i++) {
        if (members[i].id == n->options.node_id) {
            return members[i].role == VXC_MEMBER_STANDBY;
        }
    }
    return true; /* it has not received its configuration yet */
}

static bool copy_cluster_id(const struct vxc_node *n, uint8_t out[VXC_CLUSTER_ID_SIZE])
{
    const uint8_t *id = vxc_node_cluster_id(n);

    if (id != NULL) {
        memcpy(out, id, VXC_CLUSTER_ID_SIZE);
    }
    return id != NULL;
}

static void request(void *data, struct vxc_discovery_request *out)
{
    const struct vxc_node *n = data;

    out->incarnation = n->identity.incarnation;
    out->node_id = n->options.node_id;
    out->has_cluster_id = copy_cluster_id(n, out->cluster_id);
    (void)snprintf(out->address, sizeof out->address, "%s",
                   vxc_cluster_address(n->cluster, n->options.node_id));
}

/* --discover may lack members. A standby needs the primary for its promotion, and an empty node at
 * the address of a member has to learn that this cluster exists. */
static void also_ask(void *data, struct vxc_cluster_spec *extra)
{
    const struct vxc_node *n = data;
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_cluster_members(n->cluster, members);
    const uint64_t primary_id = is_standby(n) ? vxc_cluster_primary(n->cluster) : 0;

    for (uint32_t i = 0; i < count; i++) {
        const uint64_t id = members[i].id;

        if (id != n->options.node_id &&
            (id == primary_id || !vxc_cluster_is_connected(n->cluster, id))) {
            (void)snprintf(extra->members[extra->count++].address, VXC_ADDRESS_TEXT_MAX, "%s",
                           vxc_cluster_address(n->cluster, id));
        }
    }
}

static void respond(void *data, const struct vxc_discovery_request *asked,
                    struct vxc_discovery_response *out)
{
    struct vxc_node *n = data;
    const struct vxc_enrollment enrollment = {
        .replica = n->replica,
        .fsm = n->fsm,
        .logger = &n->logger,
        .node_id = n->options.node_id,
        .expect = (uint32_t)n->options.expect,
        .silence_ms = VXC_PEER_PATIENCE_TIMES * (uint32_t)n->options.election_timeout_ms,
        .data = n,
        .address_of = vxc_node_address_of,
    };

    out->incarnation = n->identity.incarnation;
    out->life = n->life;
    out->node_id = n->options.node_id;
    out->has_cluster_id = copy_cluster_id(n, out->cluster_id);
    vxc_enroll(&enrollment, asked, out);
}

static uint64_t on_round(void *data, const struct vxc_discovery_answer *answers, size_t count)
{
    struct vxc_node *n = data;
    uint64_t members;
    uint64_t connected;
    bool lists_others = false; /* which may be empty nodes soon, and must not found a cluster */

    n->discover_misses_cluster = true;
    for (size_t i = 0; i < count; i++) {
        const struct vxc_discovery_response *r = &answers[i].response;

        if (answers[i].error.code != 0 || !r->has_cluster_id) {
            lists_others = true;
        } else if (!answers[i].is_referral || r->is_primary) {
            vxc_cluster_discovered(n->cluster, r->node_id, r->cluster_id, answers[i].address);
            n->discover_misses_cluster = n->discover_misses_cluster && answers[i].is_referral;
        }
    }
    vxc_cluster_count(n->cluster, &members, &connected);
    return lists_others || is_standby(n) || connected + 1 < members ? VXC_DISCOVERY_PAUSE_MS_MAX
                                                                    : VXC_DISCOVERY_IDLE_MS;
}

int vxc_node_open_member_discovery(struct vxc_node *n, struct vxc_error *err)
{
    const struct vxc_discovery_options hooks = {.data = n,
                                                .request = request,
                                                .respond = respond,
                                                .also_ask = also_ask,
                                                .on_round = on_round};

    return vxc_node_open_discovery(n, &hooks, err);
}
