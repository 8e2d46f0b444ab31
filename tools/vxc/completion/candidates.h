/* Computes the completions at the cursor: commands, options, and names fetched from the cluster.
 *
 * The tables of commands and options drive it. A placeholder in a command's arguments ("MAP")
 * determines which names are fetched.
 */
#ifndef VXC_TOOLS_COMPLETION_CANDIDATES_H
#define VXC_TOOLS_COMPLETION_CANDIDATES_H

#include "tools/vxc/cli.h"

/* Either a word, or a class of candidates that the shell must complete itself. */
enum vxc_candidate_kind {
    VXC_CANDIDATE_WORD,
    VXC_CANDIDATE_FILES,
    VXC_CANDIDATE_DIRECTORIES,
    VXC_CANDIDATE_COMMANDS, /* executable programs */
};

/* `word` starts with the word being completed and has no control characters; `help` may be "". Both
 * are "" unless `kind` is VXC_CANDIDATE_WORD. */
typedef void (*vxc_candidate_cb)(void *data, enum vxc_candidate_kind kind, const char *word,
                                 const char *help);

/* `words` are the words after "vxc", up to the cursor; the last may be "". Options among them (-e,
 * -n, --tls) take effect. No names are offered unless a server responds within cli->timeout_ms. */
void vxc_candidates_for_each(struct vxc_cli *cli, char *const *words, int count,
                             vxc_candidate_cb on_candidate, void *data);

#endif
