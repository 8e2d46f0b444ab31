/* A frame of text lines: one screen of `vxc top`, or one report into a pipe.
 *
 * All content is escaped and truncated to the frame's width, so that names and addresses cannot
 * control the terminal or wrap.
 */
#ifndef VXC_TOOLS_VXC_TOP_FRAME_H
#define VXC_TOOLS_VXC_TOP_FRAME_H

#include "base/bytes.h"

enum vxc_top_style { VXC_TOP_PLAIN, VXC_TOP_BOLD, VXC_TOP_DIM, VXC_TOP_RED };

struct vxc_top_frame {
    struct vxc_buffer text;
    size_t columns, lines; /* the frame's size; SIZE_MAX = unlimited */
    size_t used;           /* lines so far */
    bool color;
    bool screen; /* raw mode: each line also erases the old content */
};

void vxc_top_frame_begin(struct vxc_top_frame *frame);
size_t vxc_top_frame_lines_left(const struct vxc_top_frame *frame);
void vxc_top_frame_line(struct vxc_top_frame *frame, enum vxc_top_style style, const char *text);

/* ---- tables ---- */

constexpr unsigned VXC_TOP_COLUMNS_MAX = 16;

struct vxc_top_column {
    const char *heading; /* "" hides a column whose cells are empty */
    bool is_text;        /* left-aligned; numbers are right-aligned */
    int drop_order;      /* if too wide, the highest is dropped first; 0 = never */
};

struct vxc_top_table {
    const struct vxc_top_column *columns; /* ends with heading NULL */
    size_t columns_count, rows, rows_max;
    struct vxc_buffer *cells; /* escaped and NUL-terminated */
    enum vxc_top_style *styles;
    size_t column; /* next cell of the last row */
};

/* Rows beyond `rows_max` are ignored. */
void vxc_top_table_begin(struct vxc_top_table *table, const struct vxc_top_column *columns,
                         size_t rows_max);
/* Starts a row; false if the table is full. */
bool vxc_top_table_row(struct vxc_top_table *table, enum vxc_top_style style);
void vxc_top_table_bytes(struct vxc_top_table *table, struct vxc_slice bytes, bool is_truncated);
void vxc_top_table_cell(struct vxc_top_table *table, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Draws the table and frees what it holds. */
void vxc_top_table_end(struct vxc_top_table *table, struct vxc_top_frame *frame);

#endif
