#include "tools/vxc/text/lines.h"

#include "base/error.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

static void write_all(int fd, const char *text)
{
    assert_int_equal(write(fd, text, strlen(text)), (ssize_t)strlen(text));
}

static void expect_line(struct vxc_lines *lines, const char *text, uint64_t number)
{
    struct vxc_slice line;
    assert_true(vxc_lines_next(lines, &line));
    assert_true(vxc_slice_equal(line, vxc_slice_of_string(text)));
    assert_int_equal(lines->number, number);
}

static void only_complete_lines_are_returned_and_blank_lines_are_counted(void **state)
{
    struct vxc_lines lines;
    struct vxc_slice line;
    int fds[2];

    (void)state;
    assert_int_equal(pipe(fds), 0);
    vxc_lines_init(&lines, fds[0], 100);
    assert_false(vxc_lines_next(&lines, &line));
    write_all(fds[1], "one\n\n  \ntwo\nthr");
    assert_int_equal(vxc_lines_read(&lines), 0);
    expect_line(&lines, "one", 1);
    expect_line(&lines, "two", 4);
    assert_false(vxc_lines_next(&lines, &line));
    assert_false(lines.at_end);
    write_all(fds[1], "ee\nlast");
    assert_int_equal(vxc_lines_read(&lines), 0);
    expect_line(&lines, "three", 5);
    assert_false(vxc_lines_next(&lines, &line));
    (void)close(fds[1]);
    assert_int_equal(vxc_lines_read(&lines), 0);
    assert_true(lines.at_end);
    expect_line(&lines, "last", 6);
    assert_false(vxc_lines_next(&lines, &line));
    vxc_lines_free(&lines);
}

static void a_line_over_the_size_limit_is_rejected(void **state)
{
    struct vxc_lines lines;
    char text[201];
    int fds[2];

    (void)state;
    assert_int_equal(pipe(fds), 0);
    memset(text, 'x', 200);
    text[200] = '\0';
    vxc_lines_init(&lines, fds[0], 100);
    write_all(fds[1], text);
    assert_int_equal(vxc_lines_read(&lines), 0);
    assert_int_equal(vxc_lines_read(&lines), VXC_ETOOBIG);
    assert_true(lines.at_end);
    (void)close(fds[1]);
    vxc_lines_free(&lines);
}

/* One word after the other, cut anywhere: the text that comes out is the same. */
static void expect_converted(const char *bytes, size_t size, const char *first, const char *second)
{
    for (size_t cut = 0; cut <= size; cut++) {
        struct vxc_lines lines;
        struct vxc_slice line;
        int fds[2];
        assert_int_equal(pipe(fds), 0);
        vxc_lines_init(&lines, fds[0], 1000);
        if (cut > 0) {
            assert_int_equal(write(fds[1], bytes, cut), (ssize_t)cut);
            assert_int_equal(vxc_lines_read(&lines), 0);
        }
        if (cut < size) {
            assert_int_equal(write(fds[1], bytes + cut, size - cut), (ssize_t)(size - cut));
            assert_int_equal(vxc_lines_read(&lines), 0);
        }
        (void)close(fds[1]);
        assert_int_equal(vxc_lines_read(&lines), 0);
        expect_line(&lines, first, 1);
        expect_line(&lines, second, 2);
        assert_false(vxc_lines_next(&lines, &line));
        assert_int_equal(lines.bytes_read, size);
        vxc_lines_free(&lines);
    }
}

static void byte_order_marks_and_utf16_are_decoded(void **state)
{
    static const char mark[] = "\xef\xbb\xbf{\"a\"\n\xef\xbb\xbf}";
    static const char little[] = "\xff\xfe{\0\xeb\0\n\0\x3d\xd8\x00\xde";
    static const char big[] = "\xfe\xff\0{\0\xeb\0\n\xd8\x3d\xde\x00";
    static const char bare[] = "{\0a\0\n\0}";

    (void)state;
    expect_converted(mark, sizeof mark - 1, "{\"a\"", "}");
    expect_converted(little, sizeof little - 1, "{\xc3\xab", "\xf0\x9f\x98\x80");
    expect_converted(big, sizeof big - 1, "{\xc3\xab", "\xf0\x9f\x98\x80");
    expect_converted(bare, sizeof bare, "{a", "}");
}

static void broken_utf_16_is_refused(void **state)
{
    static const struct {
        const char *bytes;
        size_t size;
    } broken[] = {{"\xff\xfe{\0\x00\xd8x\0", 8}, {"\xff\xfe{\0\x00\xdc", 6}, {"\xff\xfe{\0}", 5}};

    (void)state;
    for (size_t i = 0; i < sizeof broken / sizeof broken[0]; i++) {
        struct vxc_lines lines;
        int fds[2];
        int rc;
        assert_int_equal(pipe(fds), 0);
        assert_int_equal(write(fds[1], broken[i].bytes, broken[i].size), (ssize_t)broken[i].size);
        (void)close(fds[1]);
        vxc_lines_init(&lines, fds[0], 100);
        do {
            rc = vxc_lines_read(&lines);
        } while (rc == 0 && !lines.at_end);
        assert_int_equal(rc, VXC_EINVAL);
        vxc_lines_free(&lines);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_complete_lines_are_returned_and_blank_lines_are_counted),
        cmocka_unit_test(a_line_over_the_size_limit_is_rejected),
        cmocka_unit_test(byte_order_marks_and_utf16_are_decoded),
        cmocka_unit_test(broken_utf_16_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
