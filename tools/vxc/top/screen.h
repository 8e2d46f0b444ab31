/* A terminal that is drawn on as a whole, and left as it was however the program ends (but for
 * SIGKILL, which nobody sees). */
#ifndef VXC_TOOLS_VXC_TOP_SCREEN_H
#define VXC_TOOLS_VXC_TOP_SCREEN_H

#include "base/bytes.h"

#include <stdbool.h>

/* Can stdout be drawn on? Not a pipe, nor a terminal that says it is dumb. */
bool vxc_top_screen_can(void);
/* Takes the terminal. 0 or an errno. */
int vxc_top_screen_open(void);
void vxc_top_screen_close(void);
void vxc_top_screen_size(size_t *columns, size_t *lines);
void vxc_top_screen_show(struct vxc_slice text);
/* Readable when there is something for vxc_top_screen_signal(); and whence keys come, -1 = none. */
int vxc_top_screen_signals(void);
int vxc_top_screen_keys(void);
/* Ctrl-Z stops here, and goes on here. Returns the signal that the program is to end with, else
 * 0: then the screen is to be drawn again. */
int vxc_top_screen_signal(void);

#endif
