#include "tools/vxc/top/frame.h"

#include "base/check.h"
#include "base/error.h"
#include "tools/vxc/text/text.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

enum { TEXT_WIDTH_MIN = 8 }; /* a truncated text column keeps at least this width */

static void check_alloc(int rv)
{
    if (rv != VXC_OK) {
        vxc_fatal("out of memory");
    }
}

static void *check_pointer(void *memory)
{
    check_alloc(memory == NULL ? VXC_ENOMEM : VXC_OK);
    return memory;
}

static void put_text(struct vxc_buffer *buffer, const char *text)
{
    check_alloc(vxc_buffer_append(buffer, text, strlen(text)));
}

/* ---- lines ---- */

void vxc_top_frame_begin(struct vxc_top_frame *frame)
{
    vxc_buffer_clear(&frame->text);
    frame->used = 0;
}

size_t vxc_top_frame_lines_left(const struct vxc_top_frame *frame)
{
    return frame->lines == SIZE_MAX ? SIZE_MAX : frame->lines - frame->used;
}

/* Adds a line whose text is already escaped. */
static void put_line(struct vxc_top_frame *frame, enum vxc_top_style style, struct vxc_slice text)
{
    static const char *const styles[] = {"", "\033[1m", "\033[2m", "\033[31m"};

    if (vxc_top_frame_lines_left(frame) == 0) {
        return;
    }
    if (frame->screen && frame->used > 0) {
        put_text(&frame->text, "\r\n"); /* not after the last line, which would scroll the screen */
    }
    if (vxc_text_width(text) > frame->columns) {
        text = vxc_text_fit(text, frame->columns);
    }
    /* Erase before the text; erasing after a full line would clear its last column. */
    put_text(&frame->text, frame->screen ? "\033[K" : "");
    put_text(&frame->text, frame->color ? styles[style] : "");
    check_alloc(vxc_buffer_append(&frame->text, text.data, text.size));
    put_text(&frame->text, frame->color && style != VXC_TOP_PLAIN ? "\033[0m" : "");
    put_text(&frame->text, frame->screen ? "" : "\n");
    frame->used++;
}

void vxc_top_frame_line(struct vxc_top_frame *frame, enum vxc_top_style style, const char *text)
{
    struct vxc_buffer escaped = {0};

    check_alloc(vxc_text_escape(&escaped, vxc_slice_of_string(text)));
    put_line(frame, style, vxc_buffer_slice(&escaped));
    vxc_buffer_free(&escaped);
}

/* ---- filling a table ---- */

void vxc_top_table_begin(struct vxc_top_table *t, const struct vxc_top_column *columns,
                         size_t rows_max)
{
    *t = (struct vxc_top_table){.columns = columns, .rows_max = rows_max};
    while (columns[t->columns_count].heading != NULL) {
        t->columns_count++;
    }
    vxc_check(t->columns_count <= VXC_TOP_COLUMNS_MAX);
    t->cells = check_pointer(calloc(rows_max * t->columns_count + 1, sizeof *t->cells));
    t->styles = check_pointer(calloc(rows_max + 1, sizeof *t->styles));
}

bool vxc_top_table_row(struct vxc_top_table *t, enum vxc_top_style style)
{
    if (t->rows == t->rows_max) {
        return false;
    }
    t->styles[t->rows++] = style;
    t->column = 0;
    return true;
}

void vxc_top_table_bytes(struct vxc_top_table *t, struct vxc_slice bytes, bool is_truncated)
{
    struct vxc_buffer *cell = &t->cells[(t->rows - 1) * t->columns_count + t->column];

    vxc_check(t->rows > 0 && t->column < t->columns_count);
    t->column++;
    check_alloc(vxc_text_escape(cell, bytes));
    put_text(cell, is_truncated ? "…" : "");
    check_alloc(vxc_buffer_put_u8(cell, 0));
}

void vxc_top_table_cell(struct vxc_top_table *t, const char *format, ...)
{
    char text[400]; /* a host name, a colon and a port fit */
    va_list args;

    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    vxc_top_table_bytes(t, vxc_slice_of_string(text), false);
}

/* ---- drawing a table ---- */

struct table_layout {
    size_t widths[VXC_TOP_COLUMNS_MAX]; /* 0 = column omitted */
    size_t total_width;
};

static const char *cell_of(const struct vxc_top_table *t, size_t row, size_t column)
{
    const struct vxc_buffer *cell = &t->cells[row * t->columns_count + column];
    return cell->data == NULL ? "" : (const char *)cell->data;
}

static void measure_columns(const struct vxc_top_table *t, struct table_layout *l)
{
    l->total_width = 0;
    for (size_t c = 0; c < t->columns_count; c++) {
        l->widths[c] = vxc_text_width(vxc_slice_of_string(t->columns[c].heading));
        for (size_t r = 0; r < t->rows; r++) {
            const size_t width = vxc_text_width(vxc_slice_of_string(cell_of(t, r, c)));
            l->widths[c] = width > l->widths[c] ? width : l->widths[c];
        }
        l->total_width += l->widths[c] + (c > 0 && l->widths[c] > 0 ? 2 : 0);
    }
}

/* Omits the least important column. Returns false if none may be omitted. */
static bool drop_column(const struct vxc_top_table *t, struct table_layout *l)
{
    size_t dropped = SIZE_MAX;

    for (size_t c = 0; c < t->columns_count; c++) {
        if (l->widths[c] > 0 && t->columns[c].drop_order > 0 &&
            (dropped == SIZE_MAX || t->columns[c].drop_order > t->columns[dropped].drop_order)) {
            dropped = c;
        }
    }
    if (dropped == SIZE_MAX) {
        return false;
    }
    l->total_width -= l->widths[dropped] + 2;
    l->widths[dropped] = 0;
    return true;
}

/* Fits the table into `width_max`: first narrows long text columns, down to a quarter of it, then
 * omits columns. */
static void fit_columns(const struct vxc_top_table *t, struct table_layout *l, size_t width_max)
{
    for (size_t c = t->columns_count; c-- > 0 && l->total_width > width_max;) {
        const size_t excess = l->total_width - width_max;
        const size_t text_width_min =
            width_max / 4 > TEXT_WIDTH_MIN ? width_max / 4 : TEXT_WIDTH_MIN;
        if (t->columns[c].is_text && l->widths[c] > text_width_min) {
            const size_t reduction =
                l->widths[c] - text_width_min < excess ? l->widths[c] - text_width_min : excess;
            l->widths[c] -= reduction;
            l->total_width -= reduction;
        }
    }
    while (l->total_width > width_max && drop_column(t, l)) {
    }
}

static void put_spaces(struct vxc_buffer *line, size_t count)
{
    while (count-- > 0) {
        put_text(line, " ");
    }
}

static void put_cell(struct vxc_buffer *line, const char *text, size_t width, bool is_text)
{
    const struct vxc_slice whole = vxc_slice_of_string(text);
    const size_t text_width = vxc_text_width(whole);

    if (text_width > width) {
        const struct vxc_slice part = vxc_text_fit(whole, width - 1);
        check_alloc(vxc_buffer_append(line, part.data, part.size));
        put_text(line, "…");
        put_spaces(line, width - 1 - vxc_text_width(part));
        return;
    }
    put_spaces(line, is_text ? 0 : width - text_width);
    put_text(line, text);
    put_spaces(line, is_text ? width - text_width : 0);
}

/* Row SIZE_MAX is the heading. */
static void draw_row(const struct vxc_top_table *t, const struct table_layout *l, size_t row,
                     struct vxc_top_frame *frame)
{
    struct vxc_buffer line = {0};

    for (size_t c = 0; c < t->columns_count; c++) {
        if (l->widths[c] > 0) {
            put_text(&line, line.size > 0 ? "  " : "");
            put_cell(&line, row == SIZE_MAX ? t->columns[c].heading : cell_of(t, row, c),
                     l->widths[c], t->columns[c].is_text);
        }
    }
    while (line.size > 0 && line.data[line.size - 1] == ' ') {
        line.size--;
    }
    put_line(frame, row == SIZE_MAX ? VXC_TOP_DIM : t->styles[row], vxc_buffer_slice(&line));
    vxc_buffer_free(&line);
}

void vxc_top_table_end(struct vxc_top_table *t, struct vxc_top_frame *frame)
{
    struct table_layout layout;

    measure_columns(t, &layout);
    fit_columns(t, &layout, frame->columns);
    draw_row(t, &layout, SIZE_MAX, frame);
    for (size_t row = 0; row < t->rows; row++) {
        draw_row(t, &layout, row, frame);
    }
    for (size_t i = 0; i < t->rows * t->columns_count; i++) {
        vxc_buffer_free(&t->cells[i]);
    }
    free(t->cells);
    free(t->styles);
}
