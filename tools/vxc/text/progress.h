/* Progress of long work on files: a bar with rate and time left on stderr when that is a terminal
 * (and not --quiet), and Ctrl-C as a clean end: the work is given up and tidies up behind
 * itself. */
#ifndef VXC_TOOLS_TEXT_PROGRESS_H
#define VXC_TOOLS_TEXT_PROGRESS_H

#include "storage/snapshot/snapshot.h"
#include "tools/vxc/cli.h"

#include <signal.h>

/* A bar on stderr; does nothing where nobody sees it. */
struct vxc_bar {
    bool shown; /* is stderr a terminal that wants it? */
    bool drawn; /* a bar stands on the line */
};

void vxc_bar_init(struct vxc_bar *bar, const struct vxc_cli *cli);
/* part: 0 to 1; `text` stands behind it. */
void vxc_bar_draw(struct vxc_bar *bar, const char *step, double part, const char *text);
/* Takes it from the line; messages may follow. */
void vxc_bar_clear(struct vxc_bar *bar);

struct vxc_progress_bar {
    struct vxc_snapshot_progress hooks; /* to be given to vxc_image_… */
    sigset_t mask_before;
    int signal_fd;
    int signal_seen; /* 0 = none */
    struct vxc_bar bar;
    enum vxc_snapshot_step step;
    uint64_t began_ns; /* of the step */
    uint64_t drawn_ns;
};

/* Makes SIGINT, SIGTERM and SIGHUP cancel the work. Returns 0, or an exit status after a message.
 */
int vxc_progress_begin(struct vxc_cli *cli, struct vxc_progress_bar *bar);
/* Whether one of those signals has arrived. */
bool vxc_progress_is_canceled(struct vxc_progress_bar *bar);
/* Takes the bar from the line; messages may follow. */
void vxc_progress_end(struct vxc_progress_bar *bar);
/* After vxc_progress_end(), for a command that continues and has nothing left to clean up. */
void vxc_progress_unblock_signals(const struct vxc_progress_bar *bar);

#endif
