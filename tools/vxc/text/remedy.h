/* What a file is that is no JSON as we read it, and the command that makes it so. */
#ifndef VXC_TOOLS_TEXT_REMEDY_H
#define VXC_TOOLS_TEXT_REMEDY_H

#include "base/bytes.h"
#include "tools/vxc/text/encoding.h"

#include <stdbool.h>

struct vxc_cli;

struct vxc_remedy {
    const char *what;  /* "it is compressed by gzip" */
    char command[320]; /* reads the file from standard input */
};

/* Recognises a text that cannot be read, whatever was expected: compressed, or saved in an older
 * encoding. */
bool vxc_remedy_of_text(struct vxc_slice text, struct vxc_remedy *remedy);

/* Recognises a file that should have a JSON object per line. `pairs`: with a key and a value.
 * `rest` is what is known of it from its first line on, and `encoding` how it was saved. */
bool vxc_remedy_of_lines(struct vxc_slice rest, enum vxc_encoding encoding, bool pairs,
                         struct vxc_remedy *remedy);

/* Prints what the file is, and the whole command that brings it from the file at `path` ("-" for
 * standard input) to the running command, with its options. */
void vxc_remedy_say(const struct vxc_remedy *remedy, enum vxc_encoding encoding, const char *path,
                    const struct vxc_cli *cli);

#endif
