/* What is wrong with a member, for the tables of status and member list. */
#ifndef VXC_TOOLS_STATUS_TROUBLE_H
#define VXC_TOOLS_STATUS_TROUBLE_H

#include "tools/vxc/status/census.h"

#define VXC_TROUBLE_SIZE        256u /* bytes with NUL */
#define VXC_TROUBLE_DETAIL_SIZE (VXC_TROUBLE_SIZE + VXC_ERROR_TEXT_MAX)

/* A full disk, slow flushes, silence, in a few words that it says itself or that the primary says
 * of it; "" when nothing is wrong. These are released JSON values: do not reword them. */
void vxc_trouble_text(const struct vxc_census *census, const struct vxc_census_row *row,
                      char text[VXC_TROUBLE_SIZE]);
/* The same with the error of the failed request, if there is one. */
void vxc_trouble_detail(const struct vxc_census *census, const struct vxc_census_row *row,
                        char text[VXC_TROUBLE_DETAIL_SIZE]);

/* How long the primary has received nothing from this member; 0 if it is in contact or unknown. */
uint64_t vxc_trouble_silence_ms(const struct vxc_census *census, uint64_t id);

/* Can anything be written? One of the nodes is the primary, or a majority of the voters knows one
 * that we do not reach. */
bool vxc_trouble_has_primary(const struct vxc_census *census, const struct vxc_members *members);

#endif
