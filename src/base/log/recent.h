/* The newest events of the log, for people who look later: the lines of warnings, errors and infos
 * that this process has logged. Any thread may call. */
#ifndef VXC_BASE_LOG_RECENT_H
#define VXC_BASE_LOG_RECENT_H

#include "vxc.h"

enum { VXC_RECENT_EVENTS_MAX = 128 }; /* lines: what a page shows without scrolling for long */

void vxc_recent_add(enum vxc_log_level level, const char *line); /* cut off where it is too long */

/* Calls on_event for each, the newest first. It must not log. */
void vxc_recent_each(void *data,
                     void (*on_event)(void *data, enum vxc_log_level level, const char *line));

#endif
