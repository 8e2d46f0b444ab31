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
    return true; /* the node has no configuration yet */
}

static bool copy_cluster_id(const struct vxc_node *n, uint8_t out[VXC_CLUSTER_ID_SIZE])
{
    const uint8_t *id = vxc_node_cluster_id(n);

    if (id != NULL) {
        memcpy(out, id, VXC_CLUSTER_ID_SIZE);
    }
    return id != NULL;
}

static void fill_request(void *data, struct vxc_discovery_request *out)
{
    const struct vxc_node *n = data;

    out->incarnation = n->identity.incarnation;
    out->node_id = n->options.node_id;
    out->has_cluster_id = copy_cluster_id(n, out->cluster_id);
    (void)snprintf(out->address, sizeof out->address, "%s",
                   vxc_cluster_address(n->cluster, n->options.node_id));
}

/* ---- reusing earlier responses ---- */

/* An idle connection stays open for a while after the other machine fails. The primary notices that
 * within an election timeout, so a follower trusts its connections only while it has a primary. */
static void track_primary(struct vxc_node *n)
{
    struct vxc_discovery_response_cache_state *reuse = &n->discovery_reuse;
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_cluster_members(n->cluster, members);
    const uint64_t id = vxc_cluster_primary(n->cluster);
    uint64_t live_id = 0;

    for (uint32_t i = 0; i < count; i++) {
        if (members[i].id == id &&
            (id == n->options.node_id ||
             members[i].since_contact_ms <= n->options.election_timeout_ms)) {
            live_id = id;
        }
    }
    if (live_id == 0 || live_id != reuse->primary_id) {
        reuse->since_ms = vxc_clock_ms(n->clock);
    }
    reuse->primary_id = live_id;
}

/* Whether this node is a standby that the primary may promote. Only the primary knows the intended
 * topology before it is stored. */
static bool may_be_promoted_to_voter(const struct vxc_node *n)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_cluster_members(n->cluster, members);
    const uint32_t intended = vxc_replica_intended_topology(n->replica)->voters;
    uint32_t voters = 0;

    for (uint32_t i = 0; i < count; i++) {
        voters += members[i].role == VXC_MEMBER_VOTER;
    }
    return is_standby(n) && (intended == 0 || voters < intended);
}

/* The member that responded; 0 = none. */
static uint64_t responding_member_id(const struct vxc_node *n,
                                     const struct vxc_discovery_query_result *answer)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_cluster_members(n->cluster, members);
    const struct vxc_discovery_response *r = &answer->response;
    const uint8_t *cluster_id = vxc_node_cluster_id(n);
    const bool is_ours = answer->error.code == 0 && r->has_cluster_id && cluster_id != NULL &&
                         memcmp(r->cluster_id, cluster_id, VXC_CLUSTER_ID_SIZE) == 0;

    for (uint32_t i = 0; i < count; i++) {
        if (is_ours && members[i].id == r->node_id) {
            return members[i].id;
        }
    }
    return 0;
}

/* Whether a response is reusable: while a member stays connected, its process is the same. */
static bool is_response_reusable(void *data, const struct vxc_discovery_query_result *answer)
{
    const struct vxc_node *n = data;
    const struct vxc_discovery_response_cache_state *reuse = &n->discovery_reuse;
    const uint64_t id = responding_member_id(n, answer);

    if (id == 0 || !vxc_node_has_replica(n) || answer->queried_ms < reuse->since_ms ||
        reuse->primary_id == 0 || strcmp(answer->address, reuse->recheck_address) == 0) {
        return false;
    }
    if (id == n->options.node_id) {
        return answer->response.run_id == n->run_id;
    }
    return vxc_cluster_connected_since_ms(n->cluster, id) < answer->queried_ms &&
           !(id == reuse->primary_id && may_be_promoted_to_voter(n));
}

/* A member's second address, such as a proxy's, can move to another node unnoticed. So the
 * addresses are polled again in rotation, in a different order on each member. */
static void schedule_address_recheck(struct vxc_node *n,
                                     const struct vxc_discovery_query_result *answers, size_t count,
                                     uint64_t members)
{
    struct vxc_discovery_response_cache_state *reuse = &n->discovery_reuse;
    const uint64_t now_ms = vxc_clock_ms(n->clock);

    reuse->recheck_address[0] = '\0';
    if (now_ms < reuse->recheck_ms || count == 0) {
        return;
    }
    if (reuse->recheck_ms != 0) {
        memcpy(reuse->recheck_address,
               answers[(n->options.node_id + reuse->rechecks++) % count].address,
               VXC_ADDRESS_TEXT_MAX);
    }
    reuse->recheck_ms = now_ms + members * VXC_DISCOVERY_RECHECK_MS;
}

/* ---- rounds ---- */

/* --discover may lack members. A standby needs the primary for its promotion, and an empty node at
 * the address of a member has to learn that this cluster exists. */
static void add_extra_addresses(void *data, struct vxc_cluster_address_list *extra)
{
    struct vxc_node *n = data;
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_cluster_members(n->cluster, members);
    const uint64_t primary_id = is_standby(n) ? vxc_cluster_primary(n->cluster) : 0;

    track_primary(n);
    for (uint32_t i = 0; i < count; i++) {
        const uint64_t id = members[i].id;

        if (id != n->options.node_id &&
            (id == primary_id || !vxc_cluster_is_connected(n->cluster, id))) {
            (void)snprintf(extra->members[extra->count++].address, VXC_ADDRESS_TEXT_MAX, "%s",
                           vxc_cluster_address(n->cluster, id));
        }
    }
}

static void respond(void *data, const struct vxc_discovery_request *request,
                    struct vxc_discovery_response *out)
{
    struct vxc_node *n = data;
    const struct vxc_enrollment_context enrollment = {
        .replica = n->replica,
        .fsm = n->fsm,
        .logger = &n->logger,
        .node_id = n->options.node_id,
        .expect = (uint32_t)n->options.expect,
        .awaits_majority = vxc_growth_awaits_majority(&n->growth),
        .silence_ms = VXC_PEER_ACK_TIMEOUT_FACTOR * (uint32_t)n->options.election_timeout_ms,
        .data = n,
        .address_of = vxc_node_address_of,
    };

    out->incarnation = n->identity.incarnation;
    out->run_id = n->run_id;
    out->node_id = n->options.node_id;
    out->has_cluster_id = copy_cluster_id(n, out->cluster_id);
    vxc_enroll_discovered_node(&enrollment, request, out);
}

static uint64_t on_discovery_round(void *data, const struct vxc_discovery_query_result *answers,
                                   size_t count)
{
    struct vxc_node *n = data;
    uint64_t members;
    uint64_t connected;
    /* Addresses without a member are polled often, so that an empty node that starts there does not
     * found another cluster. */
    bool lists_non_members = false;

    n->discover_misses_cluster = true;
    for (size_t i = 0; i < count; i++) {
        const struct vxc_discovery_response *r = &answers[i].response;

        if (answers[i].error.code != 0 || !r->has_cluster_id) {
            lists_non_members = true;
        } else if (!answers[i].is_referral || r->is_primary) {
            vxc_cluster_on_node_discovered(n->cluster, r->node_id, r->cluster_id,
                                           answers[i].address);
            n->discover_misses_cluster = n->discover_misses_cluster && answers[i].is_referral;
        }
    }
    vxc_cluster_count_members_and_links(n->cluster, &members, &connected);
    schedule_address_recheck(n, answers, count, members);
    return lists_non_members || is_standby(n) || connected + 1 < members
               ? VXC_DISCOVERY_PAUSE_MS_MAX
               : VXC_DISCOVERY_IDLE_MS;
}

int vxc_node_open_member_discovery(struct vxc_node *n, struct vxc_error *err)
{
    const struct vxc_discovery_options hooks = {.data = n,
                                                .request = fill_request,
                                                .respond = respond,
                                                .add_addresses = add_extra_addresses,
                                                .is_current = is_response_reusable,
                                                .on_round = on_discovery_round};

    return vxc_node_open_discovery(n, &hooks, err);
}
