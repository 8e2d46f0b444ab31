/* The lines that `vxc status` prints on a terminal before and after the table of members. */
#ifndef VXC_TOOLS_STATUS_SUMMARY_H
#define VXC_TOOLS_STATUS_SUMMARY_H

#include "tools/vxc/status/poll_once.h"

enum { VXC_AGE_TEXT_SIZE = 32 }; /* bytes with NUL; fits any 64-bit age */

/* The time since `unix_ms`, such as "1h5m". Returns `text`. */
const char *vxc_summary_age(uint64_t unix_ms, char text[VXC_AGE_TEXT_SIZE]);

/* Whether the cluster is healthy, and otherwise its most severe finding. */
void vxc_summary_show_verdict(struct vxc_cli *cli, const struct vxc_diagnosis *diagnosis);

/* The size of the data, the newest backup of any member, and the cluster id. */
void vxc_summary_show_data(struct vxc_cli *cli, const struct vxc_diagnosis *diagnosis);

#endif
