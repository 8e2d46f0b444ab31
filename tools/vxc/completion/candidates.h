/* What may stand where the cursor is: commands, options, and names that the cluster knows now.
 *
 * All of it comes from the tables of commands and options. A word that stands for a name in the
 * arguments of a command ("MAP") says what the cluster is asked for. */
#ifndef VXC_TOOLS_COMPLETION_CANDIDATES_H
#define VXC_TOOLS_COMPLETION_CANDIDATES_H

#include "tools/vxc/cli.h"

/* What the shell knows better than vxc. */
enum vxc_candidate_kind {
    VXC_CANDIDATE_WORD,
    VXC_CANDIDATE_FILES,
    VXC_CANDIDATE_DIRECTORIES,
    VXC_CANDIDATE_COMMANDS, /* of the system */
};

/* `word` begins as the last one does, and has nothing that a terminal obeys; `help` may be "". Both
 * are "" for all other kinds. */
typedef void (*vxc_candidate_cb)(void *data, enum vxc_candidate_kind kind, const char *word,
                                 const char *help);

/* `words` are those behind "vxc", up to the cursor; the last one may be "". Options among them
 * count: -e, -n, --tls. Without a server, or when it takes longer than cli->timeout_ms, there are
 * no names. */
void vxc_candidates(struct vxc_cli *cli, char *const *words, int count, vxc_candidate_cb on_word,
                    void *data);

#endif
