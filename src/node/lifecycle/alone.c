/* A node that is told of no others and whose directory is empty begins a cluster of its own. It may
 * also be a member of one whose disk is not mounted; then clients would read from it that nothing
 * is there, and write what nobody else has.
 *
 * The members know: they look for it all the time. When one of them finds another data directory at
 * its address it says so by its proof of the secret (cluster_handshake.c), and this node ends. An
 * anonymous peer cannot stop it; the node reports a conflict instead.
 *
 *   with a secret, when it begins and at each start of its first hour: it listens for
 *     VXC_ALONE_WAIT_MS and serves nobody before that is over
 *   after that, until it is an hour old or has another member: it ends as soon as it is told
 *
 * Then it is old: a restored cluster, or one of years, is not ended by somebody who remembers
 * another one. DATA/alone has the moment when it began.
 */
#include "node/node_internal.h"

#include "base/limits.h"
#include "node/lifecycle/reopen.h"

#include <inttypes.h>

static uint64_t wall_s(const struct vxc_node *n)
{
    return n->clock->wall_us(n->clock->data) / 1000000;
}

bool vxc_node_is_empty(const struct vxc_node *n)
{
    return vxc_log_last_index(n->log) == 0 && vxc_store_meta(n->store)->applied_index == 0;
}

static bool expects_others(const struct vxc_node *n)
{
    const bool lists_only_itself =
        n->spec.count == 1 && n->spec.members[0].id == n->options.node_id;

    return (n->spec.count > 0 && !lists_only_itself) || n->options.discover[0] != '\0' ||
           n->discovered.has_cluster_id;
}

/* Seconds for which it is still new; 0 = it is not. */
static uint64_t new_for_s(const struct vxc_node *n)
{
    const uint64_t began_s = vxc_identity_read_alone(&n->identity);
    const uint64_t now_s = wall_s(n);
    char peers[16];

    vxc_identity_read_peers(&n->identity, peers, sizeof peers);
    if (expects_others(n) || n->options.host == NULL || peers[0] != '\0') {
        return 0;
    }
    if (vxc_node_is_empty(n) || now_s < began_s) { /* a clock that was put back makes nothing old */
        return VXC_ALONE_S;
    }
    return now_s - began_s < VXC_ALONE_S ? VXC_ALONE_S - (now_s - began_s) : 0;
}

bool vxc_node_may_be_missed(const struct vxc_node *n)
{
    uint64_t lo;
    uint64_t hi;

    vxc_vote_cluster_id(n->vote, &lo, &hi);
    return new_for_s(n) > 0 && n->secret.size > 0 && n->options.port != 0 &&
           (vxc_node_is_empty(n) || lo != 0 || hi != 0); /* it has to know its own from others */
}

/* A turn of a node that only listens. */
static uint64_t on_turn(void *data)
{
    struct vxc_node *n = data;
    const uint64_t now_ms = vxc_clock_ms(n->clock);
    uint64_t wait_ms = vxc_gateway_turn(n->gateway);
    const uint64_t cluster_ms = vxc_cluster_turn(n->cluster);

    vxc_gateway_end_turn(n->gateway);
    vxc_listener_flush(n->listener);
    if (now_ms >= n->alone_wait_ms || vxc_cluster_refused(n->cluster) != NULL ||
        atomic_load(&n->stops_asked) > 0) {
        vxc_loop_stop(n->loop);
    }
    wait_ms = wait_ms < cluster_ms ? wait_ms : cluster_ms;
    return now_ms + wait_ms < n->alone_wait_ms ? wait_ms : n->alone_wait_ms - now_ms + 1;
}

int vxc_node_await_the_others(struct vxc_node *n, struct vxc_error *err)
{
    struct vxc_pipe_guard guard;
    const struct vxc_error *refused;

    vxc_gateway_set_replica(n->gateway, NULL, NULL);
    vxc_node_stand_in(n);
    vxc_cluster_set_alone(n->cluster, UINT64_MAX);
    n->alone_wait_ms = vxc_clock_ms(n->clock) + VXC_ALONE_WAIT_MS;
    vxc_pipe_guard_begin(&guard);
    vxc_loop_on_turn(n->loop, on_turn, n);
    vxc_loop_run(n->loop);
    vxc_pipe_guard_end(&guard);
    refused = vxc_cluster_refused(n->cluster);
    return refused == NULL
               ? 0
               : vxc_error_set(err, refused->code, "%s: %s", n->options.data, refused->text);
}

void vxc_node_begin_alone(struct vxc_node *n, bool was_empty)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    uint64_t left_s;

    if (was_empty && !expects_others(n)) {
        vxc_identity_write_alone(&n->identity, wall_s(n));
    }
    left_s = new_for_s(n);
    if (left_s > 0 && vxc_replica_members(n->replica, members) > 1) {
        vxc_identity_write_alone(&n->identity, 0);
        left_s = 0;
    }
    vxc_cluster_set_alone(n->cluster, left_s > 0 ? vxc_clock_ms(n->clock) + left_s * 1000 : 0);
}
