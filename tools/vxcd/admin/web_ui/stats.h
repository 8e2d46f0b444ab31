/* The web UI's JSON for member statistics and cluster health. */
#ifndef VXC_TOOLS_VXCD_ADMIN_WEB_UI_STATS_H
#define VXC_TOOLS_VXCD_ADMIN_WEB_UI_STATS_H

#include "node/diagnosis/diagnosis.h"

#include <jansson.h>

/* Extracts the fields that the web UI shows, about a tenth of the member's status. */
json_t *web_ui_member_stats(const json_t *status, const struct vxc_status *parsed);

/* Adds the findings to `data`, and the derived table columns to its members and sites. */
void web_ui_add_diagnosis(json_t *data, const struct vxc_diagnosis *diagnosis);

#endif
