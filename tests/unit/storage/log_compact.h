/* A complete compaction of the log, for tests that do not run an event loop. */
#ifndef VXC_TESTS_LOG_COMPACT_H
#define VXC_TESTS_LOG_COMPACT_H

#include "storage/log/log.h"

static inline int compact_and_wait(struct vxc_log *log, const struct vxc_log_base *base,
                                   uint64_t trailing_bytes, struct vxc_error *err)
{
    const int rv = vxc_log_begin_compaction(log, base, trailing_bytes, err);

    return rv != 0 ? rv : vxc_log_finish_compaction(log, true, err);
}

#endif
