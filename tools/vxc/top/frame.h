/* A picture made of lines of text: one screen of `vxc top`, or what it prints into a pipe.
 *
 * All that is put there is escaped and cut to the width of the frame, so that names and addresses
 * stay text, and a line stays one line. */
#ifndef VXC_TOOLS_VXC_TOP_FRAME_H
#define VXC_TOOLS_VXC_TOP_FRAME_H

#include "base/bytes.h"

#include <stdbool.h>

enum vxc_top_style { VXC_TOP_PLAIN, VXC_TOP_BOLD, VXC_TOP_DIM, VXC_TOP_RED };

struct vxc_top_frame {
    struct vxc_buffer text;
    size_t columns, lines; /* room; SIZE_MAX = without limit */
    size_t used;           /* lines */
    bool color;
    bool screen; /* lines end as a terminal in raw mode needs it, and wipe what stood there */
};

void vxc_top_frame_begin(struct vxc_top_frame *frame);
size_t vxc_top_frame_left(const struct vxc_top_frame *frame);
void vxc_top_frame_line(struct vxc_top_frame *frame, enum vxc_top_style style, const char *text);

/* ---- tables ---- */

#define VXC_TOP_COLUMNS_MAX 16u

struct vxc_top_column {
    const char *heading; /* "" hides a column whose cells are empty */
    bool is_text;        /* to the left; numbers go to the right */
    int drop;            /* where there is no room, the highest one goes first; 0 = stays */
};

struct vxc_top_table {
    const struct vxc_top_column *columns; /* ends with heading NULL */
    size_t columns_count, rows, room;
    struct vxc_buffer *cells; /* escaped, with their zero */
    enum vxc_top_style *styles;
    size_t column; /* next cell of the last row */
};

/* At most `room` rows; more are ignored. */
void vxc_top_table_begin(struct vxc_top_table *table, const struct vxc_top_column *columns,
                         size_t room);
/* False: there is no room left. */
bool vxc_top_table_row(struct vxc_top_table *table, enum vxc_top_style style);
void vxc_top_table_bytes(struct vxc_top_table *table, struct vxc_slice bytes, bool cut);
void vxc_top_table_cell(struct vxc_top_table *table, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Draws the table and frees what it holds. */
void vxc_top_table_end(struct vxc_top_table *table, struct vxc_top_frame *frame);

#endif
