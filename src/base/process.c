#include "base/process.h"

int vxc_process_encode(struct vxc_process process, struct vxc_buffer *out)
{
    int rv = vxc_buffer_put_u32(out, process.pid);

    rv = rv != 0 ? rv : vxc_buffer_put_bytes(out, process.program);
    return rv != 0 ? rv : vxc_buffer_put_bytes(out, process.host);
}

struct vxc_process vxc_process_decode(struct vxc_slice bytes)
{
    struct vxc_reader reader = vxc_reader(bytes);
    struct vxc_process process;

    process.pid = vxc_reader_u32(&reader);
    process.program = vxc_reader_bytes(&reader);
    process.host = vxc_reader_bytes(&reader);
    return vxc_reader_ok(&reader) ? process : (struct vxc_process){0};
}
