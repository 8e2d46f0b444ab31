/* Reads lines from a descriptor as they become available. Lines are returned as UTF-8 without byte
 * order marks, even from a UTF-16 file (encoding.h).
 */
#ifndef VXC_TOOLS_TEXT_LINES_H
#define VXC_TOOLS_TEXT_LINES_H

#include "base/bytes.h"
#include "tools/vxc/text/encoding.h"

#include <stdint.h>

struct vxc_lines {
    int fd;              /* owned unless it is standard input */
    size_t size_max;     /* of one line */
    bool at_end;         /* end of input; the buffer may still hold lines */
    uint64_t number;     /* of the line last returned, from 1 */
    uint64_t bytes_read; /* before conversion */
    enum vxc_encoding encoding;
    struct vxc_buffer raw; /* input that awaits encoding detection or UTF-16 conversion */
    struct vxc_buffer buffer;
    size_t begin;    /* offset of the first line not yet returned */
    size_t searched; /* offset at which the search for a newline resumes */
};

void vxc_lines_init(struct vxc_lines *lines, int fd, size_t size_max);
void vxc_lines_free(struct vxc_lines *lines);

/* Performs one read(), which blocks if no input is available. Errors: VXC_EIO with errno,
 * VXC_ETOOBIG, VXC_ENOMEM, VXC_EINVAL (invalid UTF-16). */
[[nodiscard]] int vxc_lines_read(struct vxc_lines *lines);

/* Gets the next complete, non-blank line, without its newline. It is valid until the next read. */
bool vxc_lines_next(struct vxc_lines *lines, struct vxc_slice *line);

/* Returns the incomplete last line, after vxc_lines_next() has returned false. */
struct vxc_slice vxc_lines_partial(const struct vxc_lines *lines);

#endif
