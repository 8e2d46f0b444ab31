/* The line that is typed at the prompt of `vxc shell`: editing by libedit, Tab, hints, history. */
#ifndef VXC_TOOLS_VXC_SHELL_LINE_H
#define VXC_TOOLS_VXC_SHELL_LINE_H

#include "tools/vxc/cli.h"
#include "tools/vxc/shell/words.h"
#include "tools/vxc/shell/worker.h"

struct vxc_line;

enum vxc_line_end {
    VXC_LINE_TYPED,
    VXC_LINE_DROPPED, /* Ctrl-C, or a signal that vxc_worker_signal() tells */
    VXC_LINE_OVER,    /* Ctrl-D, or the terminal is gone */
};

/* NULL = this terminal cannot be used for it. Both are borrowed. */
struct vxc_line *vxc_line_new(const struct vxc_cli *cli, struct vxc_worker *worker,
                              const struct vxc_words *before);
/* *text is without its newline, and lives until the next call. */
enum vxc_line_end vxc_line_read(struct vxc_line *line, const char *prompt, const char **text);
/* What was entered is offered again, now and another time. */
void vxc_line_remember(struct vxc_line *line, const char *text);
void vxc_line_free(struct vxc_line *line);

#endif
