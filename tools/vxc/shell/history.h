/* The persistent history of `vxc shell`: $XDG_STATE_HOME/vxc/history, readable only by its owner.
 * Each line is appended as it is entered, so that several shells can share the file and a crash
 * loses nothing.
 */
#ifndef VXC_TOOLS_VXC_SHELL_HISTORY_H
#define VXC_TOOLS_VXC_SHELL_HISTORY_H

constexpr unsigned VXC_HISTORY_LINES_MAX = 2000; /* older lines are dropped */

/* Opens or creates the file, and calls `each` for its lines, oldest first. Returns its descriptor,
 * or -1 with an errno in *error (0 = no home directory). */
[[nodiscard]] int vxc_history_open(void (*each)(void *data, const char *line), void *data,
                                   int *error);
/* Adds a line unless it may hold a secret. */
void vxc_history_add(int fd, const char *line);
/* Whether the line must not be saved: it begins with a space, contains a newline or mentions a
 * secret. */
bool vxc_history_is_secret(const char *line);

#endif
