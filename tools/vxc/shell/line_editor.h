/* The interactive prompt of `vxc shell`: line editing with libedit, tab completion, hints and
 * history.
 */
#ifndef VXC_TOOLS_VXC_SHELL_LINE_EDITOR_H
#define VXC_TOOLS_VXC_SHELL_LINE_EDITOR_H

#include "tools/vxc/cli.h"
#include "tools/vxc/shell/words.h"
#include "tools/vxc/shell/worker.h"

struct vxc_line_editor;

enum vxc_line_result {
    VXC_LINE_ENTERED,
    VXC_LINE_CANCELED, /* Ctrl-C, or a signal that vxc_worker_take_signal() returns */
    VXC_LINE_EOF,      /* Ctrl-D, or the terminal is gone */
};

/* Returns NULL if the terminal does not support editing. The arguments are borrowed. */
struct vxc_line_editor *vxc_line_editor_new(const struct vxc_cli *cli, struct vxc_worker *worker,
                                            const struct vxc_words *base_args);
/* *text has no newline, and is valid until the next call. */
enum vxc_line_result vxc_line_editor_read(struct vxc_line_editor *line, const char *prompt,
                                          const char **text);
/* Adds a command to the history, in memory and in the file. */
void vxc_line_editor_add_history(struct vxc_line_editor *line, const char *text);
void vxc_line_editor_free(struct vxc_line_editor *line);

#endif
