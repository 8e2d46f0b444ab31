/* Which files hold a token, and what the error says about the others. */
#include "client/auth/token_file.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "lib/environment.h"

#define SECRET "0123456789abcdefghijklmnopqrstuvwxyzABCDE-_"
#define TOKEN  "shop.example." SECRET
#define BOM    "\xef\xbb\xbf"

static char directory[192], path[224];

static int set_up(void **state)
{
    (void)state;
    test_directory(directory, sizeof directory, "token");
    (void)snprintf(path, sizeof path, "%s/token", directory);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    (void)remove(path);
    return rmdir(directory);
}

static void put(const char *bytes, size_t size)
{
    FILE *file = fopen(path, "we");

    assert_non_null(file);
    assert_int_equal(fwrite(bytes, 1, size, file), size);
    assert_int_equal(fclose(file), 0);
}

static void expect_token(const char *file, const char *text)
{
    struct vxc_token_file token;

    assert_int_equal(vxc_token_file_check(file, NULL), 0);
    assert_int_equal(vxc_token_file_read(file, &token, NULL), 0);
    assert_string_equal(token.text, text);
    assert_int_equal(token.size, strlen(text));
    assert_int_equal(token.user_size, strrchr(text, '.') - text);
}

static void expect_error(const char *file, const char *reason)
{
    struct vxc_token_file token;
    struct vxc_error err = {0};

    assert_int_equal(vxc_token_file_read(file, &token, &err), VXC_EINVAL);
    assert_memory_equal(err.text, file, strlen(file));
    assert_non_null(strstr(err.text, reason));
    assert_null(strstr(err.text, "0123456789"));
}

static void byte_order_mark_and_white_space_are_ignored(void **state)
{
    static const char *const files[] = {TOKEN,
                                        TOKEN "\n",
                                        BOM TOKEN "\r\n",
                                        TOKEN " \n",
                                        BOM "\r\n \t" TOKEN "\t\r\n\r\n",
                                        TOKEN "\n# comment\n"};

    (void)state;
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        put(files[i], strlen(files[i]));
        expect_token(path, TOKEN);
    }
}

static void unusable_contents_are_an_error(void **state)
{
    static const char *const cases[][2] = {
        {"", "is empty"},
        {BOM, "is empty"},
        {BOM " \r\n\t\n", "is empty"},
        {"{{ .token }}\n", "not a token"},
        {"." SECRET, "not a token"},
        {TOKEN "x", "not a token"},
        {"Bearer " TOKEN, "not a token"},
        {"\"" TOKEN "\"", "not a token"},
        {"\xff\xfe" TOKEN, "UTF-16"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        put(cases[i][0], strlen(cases[i][0]));
        expect_error(path, cases[i][1]);
        assert_int_equal(vxc_token_file_check(path, NULL), VXC_EINVAL);
    }
    put("\0s\0h\0o\0p", 8);
    expect_error(path, "UTF-16");
    put(TOKEN, strlen(TOKEN) - 1); /* still being written */
    expect_error(path, "not a token");
}

static void size_limits_are_exact(void **state)
{
    char text[VXC_TOKEN_FILE_SIZE_MAX + 2];

    (void)state;
    (void)snprintf(text, sizeof text, "%*s", VXC_TOKEN_FILE_SIZE_MAX + 1, TOKEN);
    put(text + 1, VXC_TOKEN_FILE_SIZE_MAX);
    expect_token(path, TOKEN);
    put(text, VXC_TOKEN_FILE_SIZE_MAX + 1);
    expect_error(path, "larger than 4096 bytes");

    (void)snprintf(text, sizeof text, "%0*d." SECRET, (int)VXC_USER_NAME_SIZE_MAX + 1, 0);
    put(text + 1, VXC_TOKEN_SIZE_MAX);
    expect_token(path, text + 1);
    put(text, VXC_TOKEN_SIZE_MAX + 1);
    expect_error(path, "not a token");
}

static void a_missing_file_directory_device_or_fifo_is_an_error(void **state)
{
    (void)state;
    expect_error(path, "No such file");
    expect_error(directory, "Is a directory");
    expect_error("/dev/null", "is empty");
    expect_error("/dev/zero", "larger than");
    assert_int_equal(mkfifo(path, 0600), 0);
    expect_error(path, "a pipe");
}

static void a_pipe_is_not_consumed_by_the_check(void **state)
{
    char name[32];
    int ends[2];

    (void)state;
    assert_int_equal(pipe(ends), 0);
    assert_int_equal(write(ends[1], TOKEN, strlen(TOKEN)), strlen(TOKEN));
    assert_int_equal(close(ends[1]), 0);
    (void)snprintf(name, sizeof name, "/dev/fd/%d", ends[0]);
    expect_token(name, TOKEN);
    expect_error(name, "is empty");
    assert_int_equal(close(ends[0]), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(byte_order_mark_and_white_space_are_ignored, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(unusable_contents_are_an_error, set_up, tear_down),
        cmocka_unit_test_setup_teardown(size_limits_are_exact, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_missing_file_directory_device_or_fifo_is_an_error, set_up,
                                        tear_down),
        cmocka_unit_test(a_pipe_is_not_consumed_by_the_check),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
