/* What `vxc top` shows: the members, findings, clients, contended locks and sessions. */
#ifndef VXC_TOOLS_VXC_TOP_VIEW_H
#define VXC_TOOLS_VXC_TOP_VIEW_H

#include "tools/vxc/top/frame.h"
#include "tools/vxc/top/lists.h"
#include "tools/vxc/top/poll.h"

struct vxc_top_view {
    const struct vxc_top_look *look;
    const struct vxc_top_lists *lists;
    enum vxc_top_order order; /* of the sessions */
    const struct vxc_top_client *clients;
    size_t client_count;
    enum vxc_top_client_order client_order;
    bool is_interactive; /* a pipe gets the released tables */
    bool paused;
};

/* For people. */
void vxc_top_draw(const struct vxc_top_view *view, struct vxc_top_frame *frame);
/* For programs: one object; NULL = out of memory. */
json_t *vxc_top_json(const struct vxc_top_view *view);

#endif
