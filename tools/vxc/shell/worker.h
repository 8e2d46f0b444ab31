/* The process that runs the commands of `vxc shell`, one after the other, over kept connections.
 *
 * A command ends by an exit status, by Ctrl-C, or by a crash. In a process of its own none of these
 * ends the shell, and whatever a command leaves behind in its process (connection/cache.h) goes with it. */
#ifndef VXC_TOOLS_VXC_SHELL_WORKER_H
#define VXC_TOOLS_VXC_SHELL_WORKER_H

#include "base/bytes.h"

#include <stdbool.h>
#include <sys/types.h>

struct vxc_worker {
    pid_t pid; /* 0 = none; one is made when there is something to do */
    int socket;
    int capture;         /* a file in memory, which it shares */
    bool takes_input;    /* false: standard input is the shell's script, and not for commands */
    bool is_typed;       /* as in struct vxc_keep */
    int inherited_count; /* as in struct vxc_keep */
};

void vxc_worker_begin(struct vxc_worker *worker, bool takes_input);
/* Runs a command and returns its exit status. */
int vxc_worker_run(struct vxc_worker *worker, const char *const *words, size_t count);
/* The same, without a word to anybody: what it prints is appended to `out`. */
int vxc_worker_ask(struct vxc_worker *worker, const char *const *words, size_t count,
                   struct vxc_buffer *out);
void vxc_worker_end(struct vxc_worker *worker);

/* The last signal that the shell itself got while it waited, 0 = none; asking forgets it. */
int vxc_worker_signal(void);
bool vxc_worker_has_signal(void);

#endif
