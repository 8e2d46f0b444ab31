/* The table's hash seed decides which rows are evicted, and therefore which reads stall. A node
 * draws it from the system, which would make each run of a simulator seed different. */
#include "storage/state/table/internal.h"

__typeof__(vxc_index_init) __real_vxc_index_init, __wrap_vxc_index_init;

void __wrap_vxc_index_init(struct vxc_index *index)
{
    __real_vxc_index_init(index);
    index->seed = 1;
}
