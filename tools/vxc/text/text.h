/* Parses and formats bytes, numbers and times for command lines, JSON and tables. No I/O. */
#ifndef VXC_TOOLS_TEXT_TEXT_H
#define VXC_TOOLS_TEXT_TEXT_H

#include "base/bytes.h"
#include "base/text/base64.h"
#include "base/text/duration.h"
#include "base/text/json_string.h"
#include "base/text/unicode.h"

#include <stdint.h>

/* Whether the bytes are UTF-8 without control characters, and so safe for a terminal. */
bool vxc_text_is_printable(struct vxc_slice bytes);

/* JSON as vxc prints it (base/text/json_string.h). */
[[nodiscard]] static inline int vxc_text_json_string(struct vxc_buffer *out, struct vxc_slice bytes)
{
    return vxc_json_append_string(out, bytes, VXC_JSON_ESCAPES_SHORT);
}

[[nodiscard]] static inline int vxc_text_json_member(struct vxc_buffer *out, const char *name,
                                                     struct vxc_slice bytes)
{
    return vxc_json_append_member(out, name, bytes, VXC_JSON_ESCAPES_SHORT);
}

/* Appends the bytes, escaping unprintable ones as \NN like mdb_dump -p. For tables and messages. */
[[nodiscard]] int vxc_text_escape(struct vxc_buffer *out, struct vxc_slice bytes);

enum vxc_text_escapes {
    /* \NN; backslashes are kept, for text that is already escaped */
    VXC_TEXT_ESCAPES_CONTROLS,
    VXC_TEXT_ESCAPES_ALL,  /* \NN; a backslash becomes \5c, so it is reversible */
    VXC_TEXT_ESCAPES_JSON, /* \uNNNN, for complete JSON text */
};

/* Appends multi-line text, escaping all control characters except tabs and line endings. */
[[nodiscard]] int vxc_text_escape_lines(struct vxc_buffer *out, struct vxc_slice bytes,
                                        enum vxc_text_escapes escapes);

/* Returns the number of trailing bytes that may start an incomplete character or CRLF. */
size_t vxc_text_incomplete_suffix_size(struct vxc_slice bytes);

/* The text's width in terminal columns, and its longest prefix that fits into `columns`. */
size_t vxc_text_width(struct vxc_slice text);
struct vxc_slice vxc_text_fit(struct vxc_slice text, size_t columns);

/* Parses "500ms", "1h30m" or "1d" into milliseconds (base/text/duration.h). */
[[nodiscard]] static inline int vxc_text_duration(const char *text, uint64_t *ms)
{
    return vxc_duration_read(text, ms);
}
/* Parses RFC 3339, such as 2030-01-31T02:40:00.250Z or 2030-01-31 03:40:00+01:00; else
 * VXC_EINVAL. */
[[nodiscard]] int vxc_text_timestamp(const char *text, int64_t *unix_ms);
enum { VXC_TEXT_TIMESTAMP_SIZE = 40 };
void vxc_text_format_timestamp(int64_t unix_ms, char text[VXC_TEXT_TIMESTAMP_SIZE]);
/* Parse a decimal number, with no surrounding text. */
[[nodiscard]] int vxc_text_u64(const char *text, uint64_t *number);
[[nodiscard]] int vxc_text_i64(const char *text, int64_t *number);
/* Decodes exactly `size` bytes of lowercase hex. */
[[nodiscard]] int vxc_text_hex_decode(const char *text, uint8_t *out, size_t size);

/* Returns the entry of `words` that `word` is most likely a typo of, or NULL. */
const char *vxc_text_suggest_spelling(const char *word, const char *const *words, size_t count);

#endif
