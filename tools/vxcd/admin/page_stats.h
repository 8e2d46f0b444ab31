/* What the page shows of one member, and of the health of the cluster. */
#ifndef VXC_TOOLS_VXCD_ADMIN_PAGE_STATS_H
#define VXC_TOOLS_VXCD_ADMIN_PAGE_STATS_H

#include "node/diagnosis/diagnosis.h"

#include <jansson.h>

/* Takes it out of the member's status, which is ten times as long. */
json_t *page_figures(const json_t *status, const struct vxc_status *parsed);

/* Adds the findings to the page's data, and the conclusions that its tables show to the members and
 * sites in it. */
void page_add_diagnosis(json_t *data, const struct vxc_diagnosis *diagnosis);

#endif
