/* Words of a line, quoted as in sh: '…', "…", \ and # mean what they mean there. What sh would do
 * and the shell of vxc does not (variables, pipes, redirections) is refused, never taken as text.
 */
#ifndef VXC_TOOLS_VXC_SHELL_WORDS_H
#define VXC_TOOLS_VXC_SHELL_WORDS_H

#include "base/bytes.h"
#include "base/limits.h"

#include <stdbool.h>

/* Bytes of one command with all its lines: the largest key and value fit, also as base64. */
#define VXC_COMMAND_TEXT_SIZE_MAX (2u * VXC_FRAME_SIZE_MAX)
/* Words of one command: more than Linux passes to a program by default. Each is an allocation. */
#define VXC_COMMAND_WORDS_MAX 262144u

enum vxc_words_end {
    VXC_WORDS_WHOLE,
    VXC_WORDS_OPEN,    /* a quote is not closed, or the line ends with a backslash */
    VXC_WORDS_REFUSED, /* `why` says so */
    VXC_WORDS_NO_MEMORY,
};

struct vxc_words {
    char **list; /* ends with NULL; owned */
    size_t count;
    size_t last_at;  /* where the last word begins in the line */
    bool last_ends;  /* something stands behind it, if only a space */
    char open_quote; /* that was not closed; 0 = none */
    char why[128];
};

enum vxc_words_end vxc_words_split(const char *line, struct vxc_words *words);
/* Whether a command that is open, inside *quote or after a backslash (0), is still open after one
 * more line; if so, *quote is updated. Unlike a new split, this only costs as much as the line. */
bool vxc_words_stay_open(const char *line, char *quote);
/* Puts a word in front of all others; false = out of memory. */
bool vxc_words_prepend(struct vxc_words *words, const char *word);
void vxc_words_free(struct vxc_words *words);

/* Appends the text so that it is one word, or the beginning of one. 0 or VXC_ENOMEM. */
int vxc_words_quote(struct vxc_buffer *out, const char *text);

#endif
