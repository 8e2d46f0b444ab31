/* Progress of long file operations: a bar with the rate and remaining time, if stderr is a terminal
 * and --quiet is not set. Ctrl-C cancels the operation, which then cleans up.
 */
#ifndef VXC_TOOLS_TEXT_PROGRESS_H
#define VXC_TOOLS_TEXT_PROGRESS_H

#include "storage/snapshot/snapshot.h"
#include "tools/vxc/cli.h"

#include <signal.h>

/* A progress bar on stderr. */
struct vxc_bar {
    bool enabled; /* stderr is a terminal, and not --quiet */
    bool drawn;   /* currently on the screen */
};

void vxc_bar_init(struct vxc_bar *bar, const struct vxc_cli *cli);
/* `fraction` is from 0 to 1; `text` follows the bar. */
void vxc_bar_draw(struct vxc_bar *bar, const char *step, double fraction, const char *text);
/* Erases the bar, so that messages can follow. */
void vxc_bar_clear(struct vxc_bar *bar);

struct vxc_progress_bar {
    struct vxc_snapshot_progress hooks; /* pass these to the snapshot functions */
    sigset_t mask_before;
    int signal_fd;
    int signal_seen; /* 0 = none */
    struct vxc_bar bar;
    enum vxc_snapshot_step step;
    uint64_t began_ns; /* start of the current step */
    uint64_t drawn_ns;
};

/* Makes SIGINT, SIGTERM and SIGHUP cancel the work. Returns 0, or an exit status after a message.
 */
[[nodiscard]] int vxc_progress_begin(struct vxc_cli *cli, struct vxc_progress_bar *bar);
/* Whether SIGINT, SIGTERM or SIGHUP has arrived. */
bool vxc_progress_is_canceled(struct vxc_progress_bar *bar);
/* Erases the bar. The signals stay blocked. */
void vxc_progress_end(struct vxc_progress_bar *bar);
/* After vxc_progress_end(), for a command that continues and has nothing left to clean up. */
void vxc_progress_unblock_signals(const struct vxc_progress_bar *bar);

#endif
