/* Splits a command line into words, with the quoting and comments of sh: '…', "…", \ and #. Other
 * sh syntax (variables, pipes, redirections) is rejected, never taken literally.
 */
#ifndef VXC_TOOLS_VXC_SHELL_WORDS_H
#define VXC_TOOLS_VXC_SHELL_WORDS_H

#include "base/bytes.h"
#include "base/limits.h"

/* Limit on a command, including all its lines. The largest key and value fit, even as base64. */
constexpr unsigned VXC_COMMAND_TEXT_SIZE_MAX = 2u * VXC_FRAME_SIZE_MAX;
/* More words than Linux passes to a program by default. Each word is a separate allocation. */
constexpr unsigned VXC_COMMAND_WORDS_MAX = 262144;

enum vxc_words_result {
    VXC_WORDS_COMPLETE,
    VXC_WORDS_INCOMPLETE, /* a quote is not closed, or the line ends with a backslash */
    VXC_WORDS_REJECTED,   /* `why` has the message */
    VXC_WORDS_NO_MEMORY,
};

struct vxc_words {
    char **list; /* ends with NULL; owned */
    size_t count;
    size_t last_offset;    /* offset of the last word in the line */
    bool last_is_finished; /* the last word is followed by whitespace or a comment */
    char open_quote;       /* the unclosed quote; 0 = none */
    char why[128];
};

enum vxc_words_result vxc_words_split(const char *line, struct vxc_words *words);
/* Whether an incomplete command (inside *quote, or after a backslash if that is 0) is still
 * incomplete after `line`; if so, updates *quote. Avoids splitting the whole command again. */
bool vxc_words_still_incomplete(const char *line, char *quote);
/* Puts a word in front of all others; false = out of memory. */
bool vxc_words_prepend(struct vxc_words *words, const char *word);
void vxc_words_free(struct vxc_words *words);

/* Appends the text, escaped so that it parses as one word. Returns 0 or VXC_ENOMEM. */
[[nodiscard]] int vxc_words_quote(struct vxc_buffer *out, const char *text);

#endif
