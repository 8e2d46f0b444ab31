#include "tools/vxc/text/output.h"

#include "base/check.h"
#include "base/error.h"
#include "tools/vxc/text/terminal.h"
#include "tools/vxc/text/text.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <wchar.h>

constexpr unsigned TEXT_COLUMNS_MIN = 16; /* a truncated cell keeps at least this width */

int vxc_out_mode_parse(const char *text, enum vxc_out_mode *mode)
{
    static const struct {
        const char *name;
        enum vxc_out_mode mode;
    } modes[] = {{"table", VXC_OUT_TABLE},
                 {"json", VXC_OUT_JSON},
                 {"jsonl", VXC_OUT_JSONL},
                 {"raw", VXC_OUT_RAW}};

    for (size_t i = 0; i < sizeof modes / sizeof modes[0]; i++) {
        if (strcmp(text, modes[i].name) == 0) {
            *mode = modes[i].mode;
            return VXC_OK;
        }
    }
    return VXC_EINVAL;
}

void vxc_out_init(struct vxc_out *out, FILE *file, enum vxc_out_mode mode, bool color)
{
    const bool terminal = vxc_is_terminal(file);

    *out = (struct vxc_out){
        .file = file, .mode = mode, .color = color && terminal, .terminal = terminal};
    if (terminal && (mode == VXC_OUT_JSON || mode == VXC_OUT_JSONL)) {
        vxc_terminal_expect_json();
    }
    if (mode == VXC_OUT_AUTO) {
        out->mode = terminal ? VXC_OUT_TABLE : VXC_OUT_RAW;
    }
}

static void check_alloc(int rv)
{
    if (rv != VXC_OK) {
        vxc_fatal("out of memory while formatting the output");
    }
}

/* ---- tables ---- */

/* out->cells holds the table's cells row by row, each NUL-terminated. */
static struct vxc_slice next_cell(const struct vxc_out *out, size_t *at)
{
    const struct vxc_slice cell = vxc_slice_of_string((const char *)out->cells.data + *at);

    *at += cell.size + 1;
    return cell;
}

static void put_cell(struct vxc_out *out, const char *text)
{
    check_alloc(vxc_buffer_append(&out->cells, text, strlen(text) + 1));
}

static void put_headings(struct vxc_out *out)
{
    for (size_t c = 0; out->columns[c] != NULL; c++) {
        for (const char *p = out->columns[c]; *p != '\0'; p++) {
            check_alloc(vxc_buffer_put_u8(&out->cells, *p == '_' ? ' ' : (uint8_t)toupper(*p)));
        }
        check_alloc(vxc_buffer_put_u8(&out->cells, 0));
    }
}

/* Appends a cell and returns its width. Characters without a defined width (an unassigned code
 * point, or a tab within JSON) are shown as \xNN. */
static size_t append_cell(struct vxc_buffer *line, struct vxc_slice cell)
{
    size_t width = 0;

    for (size_t at = 0; at < cell.size;) {
        uint32_t point = 0;
        const size_t size = vxc_utf8_decode(cell.data + at, cell.size - at, &point);
        const int columns = size == 0 ? -1 : wcwidth((wchar_t)point);
        char escape[sizeof "\\xNN"];

        if (columns >= 0) {
            check_alloc(vxc_buffer_append(line, cell.data + at, size));
            width += (size_t)columns;
            at += size;
        } else {
            (void)snprintf(escape, sizeof escape, "\\x%02x", cell.data[at++]);
            check_alloc(vxc_buffer_append(line, escape, strlen(escape)));
            width += strlen(escape);
        }
    }
    return width;
}

static bool is_hidden(const struct vxc_out *out, size_t column)
{
    return (out->hidden_columns >> column & 1) != 0;
}

/* Computes the column widths, and returns the number of columns. Headings count even if already
 * printed. Cells wider than the terminal do not, or every row would wrap. */
static unsigned measure_columns(struct vxc_out *out, size_t widths[VXC_OUT_COLUMNS_MAX])
{
    const size_t width_max = out->terminal ? (size_t)vxc_terminal_columns(out->file) : SIZE_MAX;
    unsigned count = 0;

    while (out->columns[count] != NULL) {
        count++;
    }
    vxc_check(count > 0 && count <= VXC_OUT_COLUMNS_MAX);
    for (size_t at = 0, i = 0; at < out->cells.size; i++) {
        const size_t width = append_cell(&out->line, next_cell(out, &at));

        if (width > widths[i % count] && width <= width_max) {
            widths[i % count] = width;
        }
        vxc_buffer_clear(&out->line);
        if (i >= count && width > 0 && is_hidden(out, i % count)) {
            out->hidden_columns &= ~(1u << i % count);
            out->heading_printed = false; /* the earlier heading lacks this column */
        }
    }
    return count;
}

/* The maximum width of the last column, which is limited only on a terminal. */
static size_t last_column_width_max(const struct vxc_out *out, const size_t *widths, unsigned last)
{
    size_t taken = 0;

    if (!out->terminal || !out->truncates_last_column) {
        return SIZE_MAX;
    }
    for (unsigned c = 0; c < last; c++) {
        taken += is_hidden(out, c) ? 0 : widths[c] + 1;
    }
    const size_t terminal_width = (size_t)vxc_terminal_columns(out->file);
    return terminal_width > taken + TEXT_COLUMNS_MIN ? terminal_width - taken : TEXT_COLUMNS_MIN;
}

/* Formats the row at *at into out->line. The last cell is not padded, and may end with "…". */
static void format_row(struct vxc_out *out, size_t *at, const size_t *widths, unsigned last,
                       size_t width_max)
{
    size_t end = 0; /* of the last cell, without its padding */

    vxc_buffer_clear(&out->line);
    for (unsigned c = 0; c < last; c++) {
        const struct vxc_slice cell = next_cell(out, at);

        if (is_hidden(out, c)) {
            continue;
        }
        const size_t width = append_cell(&out->line, cell);

        end = out->line.size;
        for (size_t n = width < widths[c] ? width : widths[c]; n <= widths[c]; n++) {
            check_alloc(vxc_buffer_put_u8(&out->line, ' '));
        }
    }
    const struct vxc_slice cell = next_cell(out, at);
    if (is_hidden(out, last)) {
        out->line.size = end;
    } else if (vxc_text_width(cell) > width_max) {
        (void)append_cell(&out->line, vxc_text_fit(cell, width_max - 1));
        check_alloc(vxc_buffer_append(&out->line, "…", strlen("…")));
    } else {
        (void)append_cell(&out->line, cell);
    }
    check_alloc(vxc_buffer_put_u8(&out->line, '\n'));
}

static void print_table(struct vxc_out *out)
{
    size_t widths[VXC_OUT_COLUMNS_MAX] = {0};
    size_t at = 0;

    if (out->table_rows == 0) {
        return;
    }
    const unsigned last = measure_columns(out, widths) - 1;
    const size_t width_max = last_column_width_max(out, widths, last);

    for (unsigned row = 0; row <= out->table_rows; row++) { /* row 0 has the headings */
        format_row(out, &at, widths, last, row == 0 ? SIZE_MAX : width_max);
        if (row > 0 || !out->heading_printed) {
            /* vxc_out_finish() reports errors */
            (void)fwrite(out->line.data, 1, out->line.size, out->file);
        }
    }
    out->heading_printed = true;
    out->table_rows = 0;
    vxc_buffer_clear(&out->cells);
}

/* ---- rows ---- */

static void begin_output(struct vxc_out *out, const char *const *columns, bool single)
{
    out->columns = columns;
    out->single = single;
    out->rows = 0;
    out->heading_printed = false;
    out->truncates_last_column = false;
    out->hidden_columns = 0;
}

void vxc_out_begin(struct vxc_out *out, const char *const *columns)
{
    begin_output(out, columns, false);
}

void vxc_out_begin_single(struct vxc_out *out, const char *const *columns)
{
    begin_output(out, columns, true);
}

/* Starts a field: opens the row, or writes a separator. */
static void begin_field(struct vxc_out *out)
{
    vxc_check(out->columns[out->column] != NULL);
    if (out->column == 0) {
        vxc_buffer_clear(&out->line);
        if (vxc_out_is_json(out)) {
            check_alloc(vxc_buffer_put_u8(&out->line, '{'));
        } else if (out->mode == VXC_OUT_TABLE && out->table_rows == 0) {
            put_headings(out);
        }
    } else if (vxc_out_is_json(out)) {
        check_alloc(vxc_buffer_put_u8(&out->line, ','));
    } else if (out->mode == VXC_OUT_RAW) {
        check_alloc(vxc_buffer_put_u8(&out->line, '\t'));
    }
}

static void put_string(struct vxc_buffer *buffer, const char *text)
{
    check_alloc(vxc_buffer_append(buffer, text, strlen(text)));
}

/* Adds a field that needs no quoting or escaping. */
static void put_literal(struct vxc_out *out, const char *text)
{
    begin_field(out);
    if (out->mode == VXC_OUT_TABLE) {
        put_cell(out, text);
    } else {
        if (vxc_out_is_json(out)) {
            check_alloc(
                vxc_text_json_string(&out->line, vxc_slice_of_string(out->columns[out->column])));
            check_alloc(vxc_buffer_put_u8(&out->line, ':'));
        }
        put_string(&out->line, text);
    }
    out->column++;
}

void vxc_out_bytes(struct vxc_out *out, struct vxc_slice bytes)
{
    begin_field(out);
    if (vxc_out_is_json(out)) {
        check_alloc(vxc_text_json_member(&out->line, out->columns[out->column], bytes));
    } else if (out->mode == VXC_OUT_RAW) {
        check_alloc(vxc_buffer_append(&out->line, bytes.data, bytes.size));
    } else {
        struct vxc_buffer escaped = {0};
        check_alloc(vxc_text_escape(&escaped, bytes));
        check_alloc(vxc_buffer_put_u8(&escaped, 0));
        put_cell(out, (const char *)escaped.data);
        vxc_buffer_free(&escaped);
    }
    out->column++;
}

void vxc_out_text(struct vxc_out *out, const char *text)
{
    vxc_out_bytes(out, vxc_slice_of_string(text));
}

void vxc_out_u64(struct vxc_out *out, uint64_t number)
{
    char text[24];
    (void)snprintf(text, sizeof text, "%" PRIu64, number);
    put_literal(out, text);
}

void vxc_out_i64(struct vxc_out *out, int64_t number)
{
    char text[24];
    (void)snprintf(text, sizeof text, "%" PRId64, number);
    put_literal(out, text);
}

void vxc_out_bool(struct vxc_out *out, bool value)
{
    put_literal(out, vxc_out_is_json(out) ? (value ? "true" : "false") : (value ? "yes" : "no"));
}

void vxc_out_null(struct vxc_out *out)
{
    put_literal(out, vxc_out_is_json(out) ? "null" : "");
}

void vxc_out_json(struct vxc_out *out, struct vxc_slice json)
{
    begin_field(out);
    if (vxc_out_is_json(out)) {
        check_alloc(
            vxc_text_json_string(&out->line, vxc_slice_of_string(out->columns[out->column])));
        check_alloc(vxc_buffer_put_u8(&out->line, ':'));
    }
    if (out->mode == VXC_OUT_TABLE) {
        struct vxc_buffer cell = {0};
        check_alloc(vxc_text_escape_lines(&cell, json, VXC_TEXT_ESCAPES_JSON));
        check_alloc(vxc_buffer_put_u8(&cell, 0));
        put_cell(out, (const char *)cell.data);
        vxc_buffer_free(&cell);
    } else {
        check_alloc(vxc_buffer_append(&out->line, json.data, json.size));
    }
    out->column++;
}

void vxc_out_members(struct vxc_out *out, struct vxc_slice members)
{
    vxc_check(vxc_out_is_json(out));
    begin_field(out);
    check_alloc(vxc_buffer_append(&out->line, members.data, members.size));
    out->column++;
}

void vxc_out_end_row(struct vxc_out *out)
{
    vxc_check(out->columns[out->column] == NULL);
    out->column = 0;
    if (out->mode == VXC_OUT_TABLE) {
        out->table_rows++;
        if (out->table_rows == VXC_OUT_TABLE_ROWS || out->flush_rows) {
            print_table(out);
        }
    } else {
        if (vxc_out_is_json(out)) {
            check_alloc(vxc_buffer_put_u8(&out->line, '}'));
        }
        if (out->mode == VXC_OUT_JSON && !out->single) {
            (void)fputs(out->rows > 0 ? ",\n " : "[", out->file);
        } else {
            check_alloc(vxc_buffer_put_u8(&out->line, '\n'));
        }
        /* vxc_out_finish() reports errors */
        (void)fwrite(out->line.data, 1, out->line.size, out->file);
    }
    if (out->flush_rows) {
        (void)fflush(out->file);
    }
    out->rows++;
}

void vxc_out_end(struct vxc_out *out)
{
    if (out->mode == VXC_OUT_TABLE) {
        print_table(out);
    } else if (out->mode == VXC_OUT_JSON && !out->single) {
        (void)fputs(out->rows > 0 ? "]\n" : "[]\n", out->file);
    }
}

void vxc_out_plain(struct vxc_out *out, struct vxc_slice bytes)
{
    if (fwrite(bytes.data, 1, bytes.size, out->file) != bytes.size && out->error == 0) {
        out->error = errno; /* reported by vxc_out_finish() */
    }
}

static _Atomic int stdout_error; /* errno of the last failed vxc_out_flush_stdout() */

void vxc_out_flush_stdout(void)
{
    const int saved = errno;

    if (fflush(stdout) != 0) {
        stdout_error = errno;
    }
    errno = saved;
}

int vxc_out_finish(struct vxc_out *out)
{
    int error = 0;

    errno = out->file == stdout ? stdout_error : 0;
    if (fflush(out->file) != 0 || ferror(out->file)) {
        error = out->error != 0 ? out->error : errno != 0 ? errno : EIO;
    }
    vxc_buffer_free(&out->line);
    vxc_buffer_free(&out->cells);
    return error;
}
