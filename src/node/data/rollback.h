/* The snapshot that a primary saves before it migrates the state, because an older release cannot
 * open the migrated one. It is skipped if it may not fit, and a failure does not stop the
 * migration: a node with a full disk must become ready to serve deletes.
 */
#ifndef VXC_NODE_DATA_ROLLBACK_H
#define VXC_NODE_DATA_ROLLBACK_H

struct vxc_node;

enum vxc_rollback_step {
    VXC_ROLLBACK_IDLE,
    VXC_ROLLBACK_WANTED, /* a migration is due */
    VXC_ROLLBACK_SAVING,
    VXC_ROLLBACK_DONE, /* saved, skipped or failed */
};

/* The replica's hook may_migrate. */
bool vxc_rollback_permits_migration(void *node);
/* Call it in each turn of a node that has a replica. */
void vxc_rollback_turn(struct vxc_node *node);

#endif
