/* What `vxc top` shows: the members, findings, clients, contended locks and sessions. */
#ifndef VXC_TOOLS_VXC_TOP_VIEW_H
#define VXC_TOOLS_VXC_TOP_VIEW_H

#include "tools/vxc/top/frame.h"
#include "tools/vxc/top/lists.h"
#include "tools/vxc/top/poll.h"

struct vxc_top_view {
    const struct vxc_top_monitor *monitor;
    const struct vxc_top_lists *lists;
    enum vxc_top_session_order order; /* of the sessions */
    const struct vxc_top_client *clients;
    size_t client_count;
    enum vxc_top_client_order client_order;
    bool is_interactive; /* if false, the tables keep their stable piped format */
    bool paused;
};

/* Draws the view as text. */
void vxc_top_draw(const struct vxc_top_view *view, struct vxc_top_frame *frame);
/* Returns the view as one JSON object; NULL if out of memory. */
json_t *vxc_top_json(const struct vxc_top_view *view);

#endif
