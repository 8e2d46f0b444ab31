/* A node that began alone, until its cluster has a second voter (founding.h, "Growth"). */
#ifndef VXC_NODE_LIFECYCLE_GROWTH_H
#define VXC_NODE_LIFECYCLE_GROWTH_H

struct vxc_node;

struct vxc_growth {
    bool is_alone;      /* DIR/alone exists */
    char withheld[320]; /* why applications are not served; "" = they are */
};

/* Call it with a replica, before the first request is read. */
void vxc_growth_start(struct vxc_node *node);
void vxc_growth_turn(struct vxc_node *node);

static inline bool vxc_growth_awaits_majority(const struct vxc_growth *growth)
{
    return growth->withheld[0] != '\0';
}

#endif
