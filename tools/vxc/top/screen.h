/* The full-screen mode of `vxc top`. The terminal is restored on exit, even after a crash, but not
 * after SIGKILL.
 */
#ifndef VXC_TOOLS_VXC_TOP_SCREEN_H
#define VXC_TOOLS_VXC_TOP_SCREEN_H

#include "base/bytes.h"

/* Whether stdout is a terminal, and not a dumb one. */
bool vxc_top_screen_is_supported(void);
/* Enters full-screen mode. Returns 0 or an errno. */
[[nodiscard]] int vxc_top_screen_open(void);
void vxc_top_screen_close(void);
void vxc_top_screen_size(size_t *columns, size_t *lines);
void vxc_top_screen_show(struct vxc_slice text);
/* The descriptors to poll for signals and for keys (-1 = no keyboard). */
int vxc_top_screen_signal_fd(void);
int vxc_top_screen_key_fd(void);
/* Handles pending signals, including suspension by Ctrl-Z. Returns a signal that should terminate
 * the program, or 0 if the screen should be redrawn. */
int vxc_top_screen_handle_signals(void);

#endif
