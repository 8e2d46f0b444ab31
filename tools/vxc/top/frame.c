#include "tools/vxc/top/frame.h"

#include "base/check.h"
#include "base/error.h"
#include "tools/vxc/text/text.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

enum { TEXT_WIDTH_MIN = 8 }; /* a truncated text column keeps at least this width */

static void keep(int rv)
{
    if (rv != VXC_OK) {
        vxc_fatal("out of memory");
    }
}

static void *keep_memory(void *memory)
{
    keep(memory == NULL ? VXC_ENOMEM : VXC_OK);
    return memory;
}

static void put(struct vxc_buffer *buffer, const char *text)
{
    keep(vxc_buffer_append(buffer, text, strlen(text)));
}

/* ---- lines ---- */

void vxc_top_frame_begin(struct vxc_top_frame *frame)
{
    vxc_buffer_clear(&frame->text);
    frame->used = 0;
}

size_t vxc_top_frame_left(const struct vxc_top_frame *frame)
{
    return frame->lines == SIZE_MAX ? SIZE_MAX : frame->lines - frame->used;
}

/* Adds a line whose text is already escaped. */
static void put_line(struct vxc_top_frame *frame, enum vxc_top_style style, struct vxc_slice text)
{
    static const char *const styles[] = {"", "\033[1m", "\033[2m", "\033[31m"};

    if (vxc_top_frame_left(frame) == 0) {
        return;
    }
    if (frame->screen && frame->used > 0) {
        put(&frame->text, "\r\n"); /* not after the last line, which would scroll the screen */
    }
    if (vxc_text_width(text) > frame->columns) {
        text = vxc_text_fit(text, frame->columns);
    }
    /* Erase before the text; erasing after a full line would clear its last column. */
    put(&frame->text, frame->screen ? "\033[K" : "");
    put(&frame->text, frame->color ? styles[style] : "");
    keep(vxc_buffer_append(&frame->text, text.data, text.size));
    put(&frame->text, frame->color && style != VXC_TOP_PLAIN ? "\033[0m" : "");
    put(&frame->text, frame->screen ? "" : "\n");
    frame->used++;
}

void vxc_top_frame_line(struct vxc_top_frame *frame, enum vxc_top_style style, const char *text)
{
    struct vxc_buffer escaped = {0};

    keep(vxc_text_escape(&escaped, vxc_slice_of_string(text)));
    put_line(frame, style, vxc_buffer_slice(&escaped));
    vxc_buffer_free(&escaped);
}

/* ---- filling a table ---- */

void vxc_top_table_begin(struct vxc_top_table *t, const struct vxc_top_column *columns, size_t room)
{
    *t = (struct vxc_top_table){.columns = columns, .room = room};
    while (columns[t->columns_count].heading != NULL) {
        t->columns_count++;
    }
    vxc_check(t->columns_count <= VXC_TOP_COLUMNS_MAX);
    t->cells = keep_memory(calloc(room * t->columns_count + 1, sizeof *t->cells));
    t->styles = keep_memory(calloc(room + 1, sizeof *t->styles));
}

bool vxc_top_table_row(struct vxc_top_table *t, enum vxc_top_style style)
{
    if (t->rows == t->room) {
        return false;
    }
    t->styles[t->rows++] = style;
    t->column = 0;
    return true;
}

void vxc_top_table_bytes(struct vxc_top_table *t, struct vxc_slice bytes, bool cut)
{
    struct vxc_buffer *cell = &t->cells[(t->rows - 1) * t->columns_count + t->column];

    vxc_check(t->rows > 0 && t->column < t->columns_count);
    t->column++;
    keep(vxc_text_escape(cell, bytes));
    put(cell, cut ? "…" : "");
    keep(vxc_buffer_put_u8(cell, 0));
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

struct layout {
    size_t widths[VXC_TOP_COLUMNS_MAX]; /* 0 = column omitted */
    size_t all;
};

static const char *cell_of(const struct vxc_top_table *t, size_t row, size_t column)
{
    const struct vxc_buffer *cell = &t->cells[row * t->columns_count + column];
    return cell->data == NULL ? "" : (const char *)cell->data;
}

static void measure(const struct vxc_top_table *t, struct layout *l)
{
    l->all = 0;
    for (size_t c = 0; c < t->columns_count; c++) {
        l->widths[c] = vxc_text_width(vxc_slice_of_string(t->columns[c].heading));
        for (size_t r = 0; r < t->rows; r++) {
            const size_t width = vxc_text_width(vxc_slice_of_string(cell_of(t, r, c)));
            l->widths[c] = width > l->widths[c] ? width : l->widths[c];
        }
        l->all += l->widths[c] + (c > 0 && l->widths[c] > 0 ? 2 : 0);
    }
}

/* Omits the least important column. Returns false if none may be omitted. */
static bool drop_one(const struct vxc_top_table *t, struct layout *l)
{
    size_t dropped = SIZE_MAX;

    for (size_t c = 0; c < t->columns_count; c++) {
        if (l->widths[c] > 0 && t->columns[c].drop > 0 &&
            (dropped == SIZE_MAX || t->columns[c].drop > t->columns[dropped].drop)) {
            dropped = c;
        }
    }
    if (dropped == SIZE_MAX) {
        return false;
    }
    l->all -= l->widths[dropped] + 2;
    l->widths[dropped] = 0;
    return true;
}

/* Fits the table into `width_max`: first narrows long text columns, down to a quarter of it, then
 * omits columns. */
static void fit(const struct vxc_top_table *t, struct layout *l, size_t room)
{
    for (size_t c = t->columns_count; c-- > 0 && l->all > room;) {
        const size_t over = l->all - room;
        const size_t fair = room / 4 > TEXT_WIDTH_MIN ? room / 4 : TEXT_WIDTH_MIN;
        if (t->columns[c].is_text && l->widths[c] > fair) {
            const size_t less = l->widths[c] - fair < over ? l->widths[c] - fair : over;
            l->widths[c] -= less;
            l->all -= less;
        }
    }
    while (l->all > room && drop_one(t, l)) {
    }
}

static void put_spaces(struct vxc_buffer *line, size_t count)
{
    while (count-- > 0) {
        put(line, " ");
    }
}

static void put_cell(struct vxc_buffer *line, const char *text, size_t width, bool is_text)
{
    const struct vxc_slice whole = vxc_slice_of_string(text);
    const size_t own = vxc_text_width(whole);

    if (own > width) {
        const struct vxc_slice part = vxc_text_fit(whole, width - 1);
        keep(vxc_buffer_append(line, part.data, part.size));
        put(line, "…");
        put_spaces(line, width - 1 - vxc_text_width(part));
        return;
    }
    put_spaces(line, is_text ? 0 : width - own);
    put(line, text);
    put_spaces(line, is_text ? width - own : 0);
}

/* Row SIZE_MAX is the heading. */
static void draw_row(const struct vxc_top_table *t, const struct layout *l, size_t row,
                     struct vxc_top_frame *frame)
{
    struct vxc_buffer line = {0};

    for (size_t c = 0; c < t->columns_count; c++) {
        if (l->widths[c] > 0) {
            put(&line, line.size > 0 ? "  " : "");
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
    struct layout layout;

    measure(t, &layout);
    fit(t, &layout, frame->columns);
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
