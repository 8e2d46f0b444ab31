/* Where in a command the cursor stands, and what may follow there. */
#ifndef VXC_TOOLS_VXC_SHELL_CURSOR_H
#define VXC_TOOLS_VXC_SHELL_CURSOR_H

#include "tools/vxc/shell/words.h"
#include "tools/vxc/shell/worker.h"

struct vxc_choices {
    char **list; /* ends with NULL; owned */
    size_t count;
};

/* All that may stand in place of the last word (behind them, when `words` say that it ends), and
 * begins as that does: what `vxc completion` says, of which the worker is asked, and files.
 * `before` are words that each command gets. */
void vxc_choices_find(const struct vxc_words *words, struct vxc_worker *worker,
                      const struct vxc_words *before, struct vxc_choices *choices);
void vxc_choices_free(struct vxc_choices *choices);

/* What is still to be typed behind these words: "KEY VALUE"; "" = nothing that is known. */
const char *vxc_hint_find(const struct vxc_words *words);

#endif
