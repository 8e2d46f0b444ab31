/* Filters all output that goes to a terminal.
 *
 * Values, names and messages are untrusted, and escape sequences in them could change a terminal's
 * title, colors or even its input. So if stdout or stderr is a terminal, it is replaced by a stream
 * that escapes everything but text, tabs and newlines as \NN. Files and pipes get the bytes
 * unchanged.
 */
#ifndef VXC_TOOLS_TEXT_TERMINAL_H
#define VXC_TOOLS_TEXT_TERMINAL_H

#include <stdio.h>

/* Reserves any closed standard descriptors, so that no later file or socket receives their output;
 * I/O on them still fails. Then wraps stdout and stderr if they are terminals. Call once, before
 * anything else. */
void vxc_terminal_init(void);

/* Whether the stream is a terminal, or the wrapper of one. */
bool vxc_is_terminal(FILE *file);

/* Makes stdout escape control characters as \uNNNN instead of \NN, so that JSON stays valid. */
void vxc_terminal_expect_json(void);

/* Draws a status line on stderr, replacing the previous one; the next output erases it. Does
 * nothing unless stderr is a terminal. */
void vxc_terminal_draw_status(const char *line);
void vxc_terminal_erase_status(void);

/* The width of the terminal of stderr or stdout; 80 if unknown. */
int vxc_terminal_columns(FILE *file);

#endif
