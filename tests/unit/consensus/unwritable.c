#include "unwritable.h"

const struct vxc_log *unwritable_log;

int __real_vxc_log_flush(struct vxc_log *log);
int __wrap_vxc_log_flush(struct vxc_log *log);
void __real_vxc_log_sync(struct vxc_log *log);
void __wrap_vxc_log_sync(struct vxc_log *log);

int __wrap_vxc_log_flush(struct vxc_log *log)
{
    return log == unwritable_log ? 0 : __real_vxc_log_flush(log);
}

void __wrap_vxc_log_sync(struct vxc_log *log)
{
    if (log != unwritable_log) {
        __real_vxc_log_sync(log);
    }
}
