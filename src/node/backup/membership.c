#include "node/backup/membership.h"

#include "node/node_internal.h"

void vxc_backup_membership_read_from_node(struct vxc_backup_membership *m,
                                          const struct vxc_node *node)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const struct vxc_failover *failover;

    if (!vxc_node_has_replica(node)) {
        return;
    }
    m->configuration.count = vxc_replica_members(node->replica, members);
    for (uint32_t i = 0; i < m->configuration.count; i++) {
        m->configuration.members[i].id = members[i].id;
        m->configuration.members[i].role = members[i].role;
    }
    failover = vxc_fsm_last_failover(node->fsm);
    m->failover_index = failover != NULL ? failover->index : 0;
}

bool vxc_backup_membership_equals(const struct vxc_backup_membership *a,
                                  const struct vxc_backup_membership *b)
{
    bool equals =
        a->failover_index == b->failover_index && a->configuration.count == b->configuration.count;

    for (uint32_t i = 0; equals && i < a->configuration.count; i++) {
        equals = a->configuration.members[i].id == b->configuration.members[i].id &&
                 a->configuration.members[i].role == b->configuration.members[i].role;
    }
    return equals;
}

bool vxc_backup_membership_has_voter(const struct vxc_backup_membership *m, uint64_t id)
{
    const int at = vxc_configuration_find(&m->configuration, id);

    return at >= 0 && m->configuration.members[at].role == VXC_MEMBER_VOTER;
}

/* The index alone does not decide: a node that the failover removed may have made a backup at a
 * higher index than the last one kept. */
bool vxc_backup_predates_failover(const struct vxc_backup_membership *m, uint64_t node_id,
                                  uint64_t index)
{
    return m->failover_index != 0 &&
           (index <= m->failover_index || vxc_configuration_find(&m->configuration, node_id) < 0);
}
