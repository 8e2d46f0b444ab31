#include "tools/vxc/shell/words.h"

#include "base/error.h"
#include "tools/vxc/shell/completions.h"
#include "tools/vxc/shell/history.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "lib/environment.h"

/* The words between bars: "|a|b|". */
static void check_words(const char *line, enum vxc_words_result end, const char *expected)
{
    struct vxc_words words;
    char text[256] = "|";

    assert_int_equal(vxc_words_split(line, &words), end);
    for (size_t i = 0; i < words.count; i++) {
        strcat(text, words.list[i]);
        strcat(text, "|");
    }
    assert_string_equal(text, expected);
    vxc_words_free(&words);
}

static void a_line_is_split_into_words_as_in_sh(void **state)
{
    (void)state;
    check_words("", VXC_WORDS_COMPLETE, "|");
    check_words("  a  b\tc ", VXC_WORDS_COMPLETE, "|a|b|c|");
    check_words("a'b c'\"d \\\" e\"f '' # g", VXC_WORDS_COMPLETE, "|ab cd \" ef||");
    check_words("a#b \\# c\\ d \"\\e\" $ \"$\"", VXC_WORDS_COMPLETE, "|a#b|#|c d|\\e|$|$|");
    check_words("a\\\nb \"c\\\nd\"", VXC_WORDS_COMPLETE, "|ab|cd|");
    check_words("a 'b", VXC_WORDS_INCOMPLETE, "|a|b|");
    check_words("a \"b\\\"", VXC_WORDS_INCOMPLETE, "|a|b\"|");
    check_words("a \\", VXC_WORDS_INCOMPLETE, "|a||");
}

static void shell_operators_and_expansions_are_rejected(void **state)
{
    static const char *const lines[] = {"a | b",    "a > b", "a; b",    "a &",   "$a",
                                        "\"${a}\"", "`a`",   "\"`a`\"", "a$(b)", "$'a'"};

    (void)state;
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        struct vxc_words words;
        assert_int_equal(vxc_words_split(lines[i], &words), VXC_WORDS_REJECTED);
        assert_true(strlen(words.why) > 0);
        vxc_words_free(&words);
    }
}

static void any_text_that_is_quoted_is_one_word(void **state)
{
    static const char characters[] = "ab #'\"\\$`{(|&;<>)\t*~-\xc3\xa4";
    uint32_t random = test_seed(12345);

    (void)state;
    for (int round = 0; round < 20000; round++) {
        struct vxc_buffer quoted = {0};
        struct vxc_words words;
        char text[12];
        size_t size = 0;
        while (size < 1 + random % 10) {
            random = random * 1664525 + 1013904223;
            text[size++] = characters[(random >> 16) % (sizeof characters - 1)];
        }
        text[size] = '\0';
        assert_int_equal(vxc_words_quote(&quoted, text), VXC_OK);
        assert_int_equal(vxc_buffer_put_u8(&quoted, 0), VXC_OK);
        assert_int_equal(vxc_words_split((const char *)quoted.data, &words), VXC_WORDS_COMPLETE);
        assert_int_equal(words.count, 1);
        assert_string_equal(words.list[0], text);
        vxc_words_free(&words);
        vxc_buffer_free(&quoted);
    }
}

static void check_hint(const char *line, const char *expected)
{
    struct vxc_words words;

    (void)vxc_words_split(line, &words);
    assert_string_equal(vxc_remaining_arguments_hint(&words), expected);
    vxc_words_free(&words);
}

static void the_hint_shows_the_remaining_arguments(void **state)
{
    (void)state;
    check_hint("", "");
    check_hint("map ", "");
    check_hint("map get ", "MAP KEY");
    check_hint("map get m", "");
    check_hint("map get m ", "KEY");
    check_hint("-o json map -n other get m ", "KEY");
    check_hint("map get m --namespace ", "NAME");
    check_hint("map get m k ", "");
    check_hint("nothing get ", "");
}

static void lines_that_may_hold_secrets_are_excluded_from_the_history(void **state)
{
    (void)state;
    assert_false(vxc_history_is_secret("map put config timeout 5"));
    assert_true(vxc_history_is_secret(" map put config timeout 5"));
    assert_true(vxc_history_is_secret("map put config db.Password hunter2"));
    assert_true(vxc_history_is_secret("lock release deploy 1.2.3.abcd"));
    assert_true(vxc_history_is_secret("map put config key 'a\nb'"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_line_is_split_into_words_as_in_sh),
        cmocka_unit_test(shell_operators_and_expansions_are_rejected),
        cmocka_unit_test(any_text_that_is_quoted_is_one_word),
        cmocka_unit_test(the_hint_shows_the_remaining_arguments),
        cmocka_unit_test(lines_that_may_hold_secrets_are_excluded_from_the_history),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
