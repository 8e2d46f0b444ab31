/* The lines of `vxc shell` from one time to the next: $XDG_STATE_HOME/vxc/history, which only its
 * owner can read. Each line is appended when it was entered, so that several shells share the file
 * and a crash loses nothing. */
#ifndef VXC_TOOLS_VXC_SHELL_HISTORY_H
#define VXC_TOOLS_VXC_SHELL_HISTORY_H

#include <stdbool.h>

#define VXC_HISTORY_LINES 2000u /* older ones are forgotten */

/* Opens the file and passes on its lines, the oldest first. Returns its descriptor, -1 = there is
 * no such file and none can be made: an errno is in *failed (0 = there is no home). */
int vxc_history_open(void (*each)(void *data, const char *line), void *data, int *failed);
/* Adds a line unless it may hold a secret. */
void vxc_history_add(int fd, const char *line);
/* Is this line kept off the disk? It begins with a space, or names something secret. */
bool vxc_history_is_secret(const char *line);

#endif
