/* Completions and argument hints for the cursor position in vxc shell. */
#ifndef VXC_TOOLS_VXC_SHELL_COMPLETIONS_H
#define VXC_TOOLS_VXC_SHELL_COMPLETIONS_H

#include "tools/vxc/shell/words.h"
#include "tools/vxc/shell/worker.h"

struct vxc_completions {
    char **list; /* ends with NULL; owned */
    size_t count;
};

/* Finds the completions of the last word, or of a new word if the last is finished. The worker runs
 * `vxc completion`; file names are added here. `base_args` are the words that precede every
 * command. */
void vxc_completions_find(const struct vxc_words *words, struct vxc_worker *worker,
                          const struct vxc_words *base_args, struct vxc_completions *choices);
void vxc_completions_free(struct vxc_completions *choices);

/* Returns the arguments that remain to be typed, such as "KEY VALUE"; "" if unknown. */
const char *vxc_remaining_arguments_hint(const struct vxc_words *words);

#endif
