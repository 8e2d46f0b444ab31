#include "tools/vxc/debug/redact.h"

#include "base/error.h"
#include "storage/state/store/internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void the_row_key_in_a_corruption_error_is_tagged_so_that_it_can_be_redacted(void **state)
{
    uint8_t row[64] = {0};
    const size_t sizes[] = {1, sizeof row};

    (void)state;
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        const MDB_val value = {.mv_size = sizes[i], .mv_data = row};
        struct vxc_error err = {0};
        struct vxc_slice body;

        assert_int_equal(vxc_store_row_decode(VXC_DB_MAPS, vxc_slice_of_string("private \"key\""),
                                              value, &body, &err),
                         VXC_ECORRUPT);
        assert_non_null(strstr(err.text, "key " VXC_ERROR_KEY_FIELD "private\\20\\22key\\22"));
        err.text[vxc_redact_safe_prefix_size(err.text, strlen(err.text))] = '\0';
        assert_non_null(strstr(err.text, "maps"));
        assert_null(strstr(err.text, "private"));
    }
}

/* The status reports why the last backup failed, which can be a corrupt row. */
static void row_keys_are_redacted_from_error_texts_at_any_depth_of_a_json_document(void **state)
{
    json_t *status = json_pack("{s:[{s:{s:s}}, s, i]}", "members", "backup", "trouble",
                               "reworded " VXC_ERROR_KEY_FIELD "private", "intact", 7);

    (void)state;
    assert_true(vxc_redact_json(status));
    char *text = json_dumps(status, JSON_COMPACT);
    assert_string_equal(text,
                        "{\"members\":[{\"backup\":{\"trouble\":\"reworded raw=(left out)\"}},"
                        "\"intact\",7]}");
    free(text);
    json_decref(status);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_row_key_in_a_corruption_error_is_tagged_so_that_it_can_be_redacted),
        cmocka_unit_test(row_keys_are_redacted_from_error_texts_at_any_depth_of_a_json_document),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
