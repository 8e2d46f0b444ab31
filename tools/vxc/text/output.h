/* Output: rows of named fields on stdout, as a table, JSON, JSON lines or raw text.
 *
 *     static const char *const columns[] = {"key", "value", NULL};
 *     vxc_out_begin(out, columns);
 *     … vxc_out_bytes(out, key); vxc_out_bytes(out, value); vxc_out_end_row(out); …
 *     vxc_out_end(out);
 *
 *   table  a heading and aligned columns; unprintable bytes are escaped as \NN; on a terminal
 *          a long value in the last column may be truncated with "…"
 *   json   [{"key":"a","value":"b"},…]; bytes that are not UTF-8 as "key64": base64
 *   jsonl  one such object per line
 *   raw    unescaped bytes, with a tab between fields and a newline after each row
 *
 * Rows are streamed; only a table buffers them, up to VXC_OUT_TABLE_ROWS.
 */
#ifndef VXC_TOOLS_TEXT_OUTPUT_H
#define VXC_TOOLS_TEXT_OUTPUT_H

#include "base/bytes.h"

#include <stdint.h>
#include <stdio.h>

constexpr unsigned VXC_OUT_COLUMNS_MAX = 20;
constexpr unsigned VXC_OUT_TABLE_ROWS = 1000; /* rows aligned together */

enum vxc_out_mode { VXC_OUT_AUTO, VXC_OUT_TABLE, VXC_OUT_JSON, VXC_OUT_JSONL, VXC_OUT_RAW };

struct vxc_out {
    FILE *file; /* borrowed */
    enum vxc_out_mode mode;
    bool color;
    bool terminal;   /* the output is a terminal (terminal.h) */
    bool flush_rows; /* flush after each row, for event streams */

    const char *const *columns; /* borrowed; ends with NULL */
    bool single;                /* one object, not a list */
    unsigned column;            /* next field of the row */
    uint64_t rows;
    bool heading_printed;
    /* Set after begin if the last column is free text that may be truncated. Other columns never
     * are, because the next command may need their names, ids or addresses. */
    bool truncates_last_column;
    /* Set after begin: a bit for each column that a table omits until it has a cell with text. */
    unsigned hidden_columns;
    int error; /* errno of the first plain write that failed */
    struct vxc_buffer line;
    struct vxc_buffer cells; /* of the table rows that are not printed yet */
    unsigned table_rows;
};

/* Accepts "table", "json", "jsonl" or "raw"; otherwise returns VXC_EINVAL. */
[[nodiscard]] int vxc_out_mode_parse(const char *text, enum vxc_out_mode *mode);

/* AUTO becomes a table on a terminal, raw elsewhere. */
void vxc_out_init(struct vxc_out *out, FILE *file, enum vxc_out_mode mode, bool color);

/* Whether a table goes to a terminal. Only then may its columns differ from the stable, piped
 * ones. */
static inline bool vxc_out_is_interactive(const struct vxc_out *out)
{
    return out->terminal && out->mode == VXC_OUT_TABLE;
}

/* JSON output may gain fields, but piped rows may not. */
static inline bool vxc_out_is_json(const struct vxc_out *out)
{
    return out->mode == VXC_OUT_JSON || out->mode == VXC_OUT_JSONL;
}

void vxc_out_begin(struct vxc_out *out, const char *const *columns);
/* Like vxc_out_begin(), for a single row: json prints an object, not an array. */
void vxc_out_begin_single(struct vxc_out *out, const char *const *columns);
void vxc_out_bytes(struct vxc_out *out, struct vxc_slice bytes);
void vxc_out_text(struct vxc_out *out, const char *text);
void vxc_out_u64(struct vxc_out *out, uint64_t number);
void vxc_out_i64(struct vxc_out *out, int64_t number);
void vxc_out_bool(struct vxc_out *out, bool value);
void vxc_out_null(struct vxc_out *out);
/* Adds a field of already formatted JSON, which must have no newline. */
void vxc_out_json(struct vxc_out *out, struct vxc_slice json);
/* In JSON output: complete members, such as "a":1,"b":2, in place of the next column. */
void vxc_out_members(struct vxc_out *out, struct vxc_slice members);
void vxc_out_end_row(struct vxc_out *out);
void vxc_out_end(struct vxc_out *out);

/* Writes the bytes unchanged, in every mode. */
void vxc_out_plain(struct vxc_out *out, struct vxc_slice bytes);

/* Call before a diagnostic: both streams may be one file. vxc_out_finish() reports a failure. */
void vxc_out_flush_stdout(void);

/* Flushes all output. Returns 0, or the errno of the first failed write. */
[[nodiscard]] int vxc_out_finish(struct vxc_out *out);

#endif
