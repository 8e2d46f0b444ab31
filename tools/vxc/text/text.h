/* Text: how bytes, numbers and times stand on command lines, in JSON and in tables. Pure. */
#ifndef VXC_TOOLS_TEXT_TEXT_H
#define VXC_TOOLS_TEXT_TEXT_H

#include "base/bytes.h"
#include "base/text/base64.h"
#include "base/text/duration.h"
#include "base/text/json_string.h"
#include "base/text/unicode.h"

#include <stdbool.h>
#include <stdint.h>

/* UTF-8 without anything that a terminal obeys: may go there as it is. */
bool vxc_text_is_printable(struct vxc_slice bytes);

/* JSON as vxc prints it (base/text/json_string.h). */
static inline int vxc_text_json_string(struct vxc_buffer *out, struct vxc_slice bytes)
{
    return vxc_json_append_string(out, bytes, VXC_JSON_ESCAPES_SHORT);
}

static inline int vxc_text_json_member(struct vxc_buffer *out, const char *name,
                                       struct vxc_slice bytes)
{
    return vxc_json_append_member(out, name, bytes, VXC_JSON_ESCAPES_SHORT);
}

/* Appends the bytes with everything that is not printable as \NN, as mdb_dump -p does: for tables
 * and messages. */
int vxc_text_escape(struct vxc_buffer *out, struct vxc_slice bytes);

enum vxc_text_escapes {
    /* \NN; a backslash stands for itself, as in a text that is escaped already */
    VXC_TEXT_ESCAPES_SOME,
    VXC_TEXT_ESCAPES_ALL,  /* the same, and a backslash is \5c: the bytes can be told from it */
    VXC_TEXT_ESCAPES_JSON, /* \uNNNN: for JSON that is whole */
};

/* Appends a text of several lines so that a terminal obeys nothing but tabs and ends of lines. */
int vxc_text_visible(struct vxc_buffer *out, struct vxc_slice bytes, enum vxc_text_escapes escapes);

/* How many bytes at the end may belong to a character, or an end of line, that is not whole yet. */
size_t vxc_text_unfinished(struct vxc_slice bytes);

/* Columns that the text takes on a terminal, and as much of its beginning as fits into so many. */
size_t vxc_text_width(struct vxc_slice text);
struct vxc_slice vxc_text_fit(struct vxc_slice text, size_t columns);

/* "500ms", "1h30m", "1d" → milliseconds (base/text/duration.h). */
static inline int vxc_text_duration(const char *text, uint64_t *ms)
{
    return vxc_duration_read(text, ms);
}
/* RFC 3339, such as 2030-01-31T02:40:00.250Z or 2030-01-31 03:40:00+01:00. VXC_EINVAL. */
int vxc_text_timestamp(const char *text, int64_t *unix_ms);
enum { VXC_TEXT_TIMESTAMP_SIZE = 40 };
void vxc_text_format_timestamp(int64_t unix_ms, char text[VXC_TEXT_TIMESTAMP_SIZE]);
/* Decimal numbers, nothing around them. */
int vxc_text_u64(const char *text, uint64_t *number);
int vxc_text_i64(const char *text, int64_t *number);
/* Lower-case hex. */
int vxc_text_hex_decode(const char *text, uint8_t *out, size_t size);

/* The nearest of `count` words if it is near enough to be meant, else NULL. */
const char *vxc_text_suggest(const char *word, const char *const *words, size_t count);

#endif
