/* A ring of the process's latest log lines at level info or more severe. Thread-safe. */
#ifndef VXC_BASE_LOG_RECENT_LOG_H
#define VXC_BASE_LOG_RECENT_LOG_H

#include "vxc.h"

enum { VXC_RECENT_EVENTS_MAX = 128 }; /* lines; about one web page */

void vxc_recent_log_add(enum vxc_log_level level, const char *line); /* truncates a long line */

/* Calls on_event for each line, newest first. The callback must not log. */
void vxc_recent_log_for_each(void *data, void (*on_event)(void *data, enum vxc_log_level level,
                                                          const char *line));

#endif
