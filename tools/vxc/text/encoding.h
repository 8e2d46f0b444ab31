/* Detects whether a text file is UTF-8 or UTF-16, as some Windows programs write, and converts it.
 * No I/O.
 */
#ifndef VXC_TOOLS_TEXT_ENCODING_H
#define VXC_TOOLS_TEXT_ENCODING_H

#include "base/bytes.h"

enum vxc_encoding {
    VXC_ENCODING_UNKNOWN, /* more bytes are needed */
    VXC_ENCODING_UTF8,    /* or any other encoding, passed through unchanged */
    VXC_ENCODING_UTF16LE,
    VXC_ENCODING_UTF16BE,
};

/* Detects the encoding of a JSON file from its first bytes: by the byte order mark, or else by zero
 * bytes, since JSON starts with ASCII and contains no NUL. `at_end`: no more bytes follow. */
enum vxc_encoding vxc_encoding_of(struct vxc_slice prefix, bool at_end);

/* Appends the complete UTF-16 characters of `text` as UTF-8, and sets *consumed to their size.
 * Returns 0, VXC_ENOMEM, or VXC_EINVAL for an unpaired surrogate at *consumed. */
[[nodiscard]] int vxc_encoding_convert(enum vxc_encoding from, struct vxc_slice text,
                                       size_t *consumed, struct vxc_buffer *out);

/* Skips leading byte order marks. */
struct vxc_slice vxc_encoding_skip_bom(struct vxc_slice text);

/* Sets *utf8 to the whole text without byte order marks. It points into `text`, or into *out after
 * a conversion. Returns 0, VXC_EINVAL (invalid UTF-16) or VXC_ENOMEM. */
[[nodiscard]] int vxc_encoding_to_utf8(struct vxc_slice text, struct vxc_buffer *out,
                                       struct vxc_slice *utf8);

#endif
