/* Whatever the shortcut accepts, jansson must parse to the same object. */
#include "tools/vxc/text/flat_json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "lib/environment.h"

enum { ROUNDS = 200000, LINE_SIZE_MAX = 256 };

static const char *const usual[] = {
    "{\"key\":\"a\",\"value\":\"{\\\"b\\\":\\\"\\\\\\/\\b\\f\\n\\r\\t\\\"}\"}",
    " { \"key64\" : \"/w==\" ,\t\"value\" : \"\" , \"ttl_ms\" : 0 }\r",
    "{\"map\":\"m\",\"key\":\"\\u0000\\u00e4\\u20ac\",\"value\":\"\",\"ttl_ms\":5000}",
    "{\"value\":\"\xc3\xa4\xf0\x9f\x98\x80\x7f\"}",
    "{\"name\":\"c\",\"value\":922337203685477580}",
    "{\"a\":1,\"ab\":10,\"b\":\"\\ud7ff\\ue000\"}",
};

/* Returns whether the shortcut has accepted the text. */
static bool compare(const char *text, size_t size)
{
    char *exact = malloc(size + (size == 0)); /* so that a sanitizer sees a read past the end */

    assert_non_null(exact);
    memcpy(exact, text, size);
    json_t *flat = vxc_flat_json_parse(vxc_slice(exact, size));

    free(exact);
    if (flat == NULL) {
        return false;
    }
    json_t *full = json_loadb(text, size, JSON_ALLOW_NUL | JSON_REJECT_DUPLICATES, NULL);

    if (!json_equal(flat, full)) {
        fail_msg("jansson disagrees on %.*s", (int)size, text);
    }
    char *ours = json_dumps(flat, 0), *theirs = json_dumps(full, 0);

    assert_string_equal(ours, theirs); /* the order decides which error is reported */
    free(ours);
    free(theirs);
    json_decref(flat);
    json_decref(full);
    return true;
}

static void typical_lines_take_the_fast_path(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof usual / sizeof usual[0]; i++) {
        assert_true(compare(usual[i], strlen(usual[i])));
        for (size_t size = 0; size + 2 < strlen(usual[i]); size++) {
            assert_false(compare(usual[i], size));
        }
    }
}

static void mutated_lines_are_declined_or_match_the_full_parser(void **state)
{
    static const char *const pieces[] = {"",
                                         "\"",
                                         "\\",
                                         "\\u",
                                         "\\u0000",
                                         "\\ud83d",
                                         "\\ude00",
                                         "\\u00E4",
                                         "{",
                                         "}",
                                         "[",
                                         ",",
                                         ":",
                                         " ",
                                         "\n",
                                         "\f",
                                         "0",
                                         "9",
                                         "-",
                                         ".",
                                         "e",
                                         "a",
                                         "b",
                                         "d8",
                                         "null",
                                         "\x80",
                                         "\xc3",
                                         "\xff",
                                         "\xc0\x80",
                                         "\xed\xa0\x80",
                                         "\xf4\x90\x80\x80"};
    unsigned seed = (unsigned)test_seed(1);
    unsigned accepted = 0;

    (void)state;
    for (int round = 0; round < ROUNDS; round++) {
        char line[LINE_SIZE_MAX];
        size_t size = strlen(usual[(size_t)round % (sizeof usual / sizeof usual[0])]);

        memcpy(line, usual[(size_t)round % (sizeof usual / sizeof usual[0])], size);
        for (int edits = 1 + rand_r(&seed) % 3; edits > 0; edits--) {
            const char byte = (char)rand_r(&seed);
            const size_t choice = (size_t)rand_r(&seed) % (sizeof pieces / sizeof pieces[0] + 4);
            const bool is_piece = choice < sizeof pieces / sizeof pieces[0];
            const size_t added = is_piece ? strlen(pieces[choice]) : 1;
            const size_t at = (size_t)rand_r(&seed) % (size + 1);
            const size_t removed = at < size && rand_r(&seed) % 2 == 0;

            memmove(line + at + added, line + at + removed, size - at - removed);
            memcpy(line + at, is_piece ? pieces[choice] : &byte, added);
            size += added - removed;
        }
        accepted += compare(line, size);
    }
    assert_in_range(accepted, ROUNDS / 20, ROUNDS / 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(typical_lines_take_the_fast_path),
        cmocka_unit_test(mutated_lines_are_declined_or_match_the_full_parser),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
