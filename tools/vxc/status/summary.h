/* The lines that `vxc status` prints on a terminal before and after the table of members. */
#ifndef VXC_TOOLS_STATUS_SUMMARY_H
#define VXC_TOOLS_STATUS_SUMMARY_H

#include "tools/vxc/status/poll_once.h"

enum { VXC_AGE_TEXT_SIZE = 32 }; /* bytes with NUL; fits any 64-bit age */

/* The time since `unix_ms`, such as "1h5m". Returns `text`. */
const char *vxc_summary_age(uint64_t unix_ms, char text[VXC_AGE_TEXT_SIZE]);

/* Prints whether the cluster is healthy, or else its most severe findings. */
void vxc_summary_show_health(struct vxc_cli *cli, const struct vxc_diagnosis *diagnosis);

/* Prints the data size, the newest backup of any member, and the cluster id. */
void vxc_summary_show_data(struct vxc_cli *cli, const struct vxc_diagnosis *diagnosis);

#endif
