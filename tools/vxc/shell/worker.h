/* The worker process that runs the commands of `vxc shell` in sequence, over cached connections.
 *
 * Because it is a separate process, a command that exits, crashes or gets Ctrl-C cannot terminate
 * the shell. Any state that a command leaves behind (connection/cache.h) disappears with the
 * worker.
 */
#ifndef VXC_TOOLS_VXC_SHELL_WORKER_H
#define VXC_TOOLS_VXC_SHELL_WORKER_H

#include "base/bytes.h"

#include <sys/types.h>

struct vxc_worker {
    pid_t pid; /* 0 = not running; started on demand */
    int socket;
    int capture_fd;      /* a shared memfd for captured output */
    bool takes_input;    /* false if stdin is the script, which commands must not read */
    bool is_interactive; /* passed on to struct vxc_client_cache */
    int inherited_count; /* passed on to struct vxc_client_cache */
};

void vxc_worker_init(struct vxc_worker *worker, bool takes_input);
/* Runs a command and returns its exit status. */
[[nodiscard]] int vxc_worker_run(struct vxc_worker *worker, const char *const *words, size_t count);
/* Runs a command silently, and appends its standard output to `out` if it succeeds. */
[[nodiscard]] int vxc_worker_run_captured(struct vxc_worker *worker, const char *const *words,
                                          size_t count, struct vxc_buffer *out);
void vxc_worker_deinit(struct vxc_worker *worker);

/* Returns and clears the last signal that the shell itself received; 0 = none. */
int vxc_worker_take_signal(void);
bool vxc_worker_has_signal(void);

#endif
