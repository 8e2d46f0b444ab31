/* Recognizes why an input file is not the expected JSON, and suggests a command that converts it.
 */
#ifndef VXC_TOOLS_VXC_TEXT_INPUT_REMEDY_H
#define VXC_TOOLS_VXC_TEXT_INPUT_REMEDY_H

#include "base/bytes.h"
#include "tools/vxc/text/encoding.h"

struct vxc_cli;

struct vxc_input_remedy {
    const char *diagnosis; /* "the input is compressed with gzip; decompress it:" */
    char command[320];     /* reads the file from standard input */
};

/* Recognizes input that is compressed or not UTF-8. */
bool vxc_input_remedy_for_encoding(struct vxc_slice text, struct vxc_input_remedy *remedy);

/* Recognizes other formats where JSON lines were expected. `text` is the input read so far, from
 * its first line; `encoding` is the file's. `pairs`: lines should have a key and a value. */
bool vxc_input_remedy_for_format(struct vxc_slice text, enum vxc_encoding encoding, bool pairs,
                                 struct vxc_input_remedy *remedy);

/* Prints the diagnosis and a pipeline that converts the file at `path` ("-" for standard input) and
 * feeds it to the current vxc command, with the same options. */
void vxc_input_remedy_print(const struct vxc_input_remedy *remedy, enum vxc_encoding encoding,
                            const char *path, const struct vxc_cli *cli);

#endif
