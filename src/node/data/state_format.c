#include "node/data/state_format.h"

#include "fsm/format.h"
#include "node/node_internal.h"

unsigned vxc_node_state_format_limit(const struct vxc_node *n)
{
    return n->options.state_format < VXC_FORMAT_LATEST ? (unsigned)n->options.state_format : 0;
}

/* A new node that was killed may still have its initial state on disk. */
static bool has_initial_state(const struct vxc_node *n)
{
    return n->fsm == NULL || (vxc_fsm_format(n->fsm) == VXC_FORMAT_INITIAL && !n->identity.clean &&
                              vxc_fsm_quota_used(n->fsm) == 0);
}

unsigned vxc_node_member_format(void *node, uint64_t id)
{
    const struct vxc_node *n = node;

    if (id == n->options.node_id) {
        return n->options.state_format != 0 ? (unsigned)n->options.state_format : VXC_FORMAT_LATEST;
    }
    const uint8_t version =
        n->cluster != NULL ? vxc_cluster_member_protocol_version(n->cluster, id) : 0;

    return version != 0 ? vxc_format_of_peer_version(version) : 0;
}

int vxc_node_check_format(struct vxc_node *n, struct vxc_error *err)
{
    const unsigned held = vxc_node_state_format_limit(n);

    n->logged_format = n->fsm != NULL ? vxc_fsm_format(n->fsm) : VXC_FORMAT_INITIAL;
    n->awaits_first_format = has_initial_state(n);
    if (held == 0) {
        return 0;
    }
    if (n->logged_format > held) {
        return vxc_error_set(err, VXC_EINVAL,
                             "state-format is %u, but %.200s already has state format %u, and a "
                             "migration cannot be undone: remove the option, or restore a snapshot "
                             "from before the migration (docs/operators/upgrade.md)",
                             held, n->identity.path, n->logged_format);
    }
    vxc_logger_event(&n->logger, VXC_LOGGED_STATE_FORMAT_HELD, "held=%u latest=%d", held,
                     VXC_FORMAT_LATEST);
    return 0;
}

void vxc_node_log_format_migration(struct vxc_node *n)
{
    const unsigned format = vxc_fsm_format(n->fsm);
    const unsigned held = vxc_node_state_format_limit(n);

    if (format <= n->logged_format) {
        return;
    }
    if (!n->awaits_first_format) {
        vxc_logger_event(&n->logger, VXC_LOGGED_STATE_FORMAT_MIGRATED,
                         "from=%u to=%u oldest_release=%s", n->logged_format, format,
                         vxc_format_oldest_release(format));
    }
    n->awaits_first_format = false;
    /* The cluster has migrated beyond this node's limit. Only warn, because the quorum may already
     * depend on this node. */
    if (held != 0 && format > held) {
        vxc_logger_event(&n->logger, VXC_LOGGED_STATE_FORMAT_NOT_HELD,
                         "held=%u format=%u; the cluster had already migrated: remove the option "
                         "state-format before the next start",
                         held, format);
    }
    n->logged_format = format;
}
