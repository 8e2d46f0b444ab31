/* How much memory the node takes. */
#include "node/node_internal.h"

void vxc_node_share_memory(struct vxc_node *n)
{
    n->budget = vxc_budget_of(n->options.memory_mib << 20);
    if (n->options.clean_cache_mib != 0) {
        n->budget.clean = n->options.clean_cache_mib << 20;
    }
}
