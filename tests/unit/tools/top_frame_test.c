#include "tools/vxc/top/frame.h"

#include "tools/vxc/text/text.h"

#include <locale.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

static const struct vxc_top_column columns[] = {
    {"ID", false, 0}, {"NAME", true, 2}, {"COUNT", false, 1}, {"PLACE", true, 3}, {NULL, false, 0}};

static void fill(struct vxc_top_frame *frame)
{
    /* NOLINTNEXTLINE(misc-misleading-bidirectional): it is about these characters */
    static const char hostile[] = "\033[2Jname\n\xc2\x9b"
                                  "1m\xe2\x80\xae and more of it";
    struct vxc_top_table table;

    vxc_top_frame_begin(frame);
    vxc_top_frame_line(frame, VXC_TOP_RED, hostile);
    vxc_top_table_begin(&table, columns, 2);
    for (int row = 0; vxc_top_table_row(&table, VXC_TOP_PLAIN); row++) {
        vxc_top_table_cell(&table, "%d", row);
        vxc_top_table_bytes(&table, vxc_slice(hostile, sizeof hostile - 1), true);
        vxc_top_table_cell(&table, "%d", 1000 * row);
        vxc_top_table_cell(&table, "\xe4\xb8\xad\xe6\x96\x87"); /* two columns each */
    }
    vxc_top_table_end(&table, frame);
}

/* Whatever is in it and however narrow it is: lines that fit, and text. */
static void every_line_is_printable_and_fits_the_terminal_width(void **state)
{
    (void)state;
    for (size_t width = 2; width < 120; width++) {
        struct vxc_top_frame frame = {.columns = width, .lines = 4};
        size_t lines = 0;
        fill(&frame);
        for (size_t at = 0; at < frame.text.size; lines++) {
            const uint8_t *line = frame.text.data + at;
            const uint8_t *end = memchr(line, '\n', frame.text.size - at);
            assert_non_null(end);
            const struct vxc_slice text = vxc_slice(line, (size_t)(end - line));
            assert_true(text.size == 0 || vxc_text_is_printable(text));
            assert_true(vxc_text_width(text) <= width);
            at += text.size + 1;
        }
        assert_int_equal(lines, 4);
        vxc_buffer_free(&frame.text);
    }
}

static void columns_are_dropped_by_priority_as_the_terminal_narrows(void **state)
{
    struct vxc_top_frame frame = {.columns = 120, .lines = SIZE_MAX};

    (void)state;
    fill(&frame);
    assert_non_null(memmem(frame.text.data, frame.text.size, "PLACE", 5));
    frame.columns = 19;
    fill(&frame);
    assert_null(memmem(frame.text.data, frame.text.size, "PLACE", 5));
    assert_non_null(memmem(frame.text.data, frame.text.size, "NAME", 4));
    frame.columns = 9;
    fill(&frame);
    assert_null(memmem(frame.text.data, frame.text.size, "NAME", 4));
    assert_non_null(memmem(frame.text.data, frame.text.size, "COUNT", 5));
    vxc_buffer_free(&frame.text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_line_is_printable_and_fits_the_terminal_width),
        cmocka_unit_test(columns_are_dropped_by_priority_as_the_terminal_narrows),
    };
    (void)setlocale(LC_CTYPE, "C.UTF-8");
    return cmocka_run_group_tests(tests, NULL, NULL);
}
