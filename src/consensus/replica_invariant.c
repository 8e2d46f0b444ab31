/* What holds for a replica between any two calls into it. */
#include "consensus/replica_internal.h"

#include "base/check.h"

void vxc_replica_invariant(const struct vxc_replica *replica)
{
    const struct vxc_log *log = replica->options.log;

    vxc_check(!replica->applying);
    vxc_check(vxc_log_base(log)->index <= replica->applied_index);
    vxc_check(replica->applied_index <= vxc_log_durable_index(log));
    vxc_check(vxc_log_durable_index(log) <= vxc_log_last_index(log));
}
