#include "base/text/size.h"

#include "base/error.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void sizes_are_powers_of_1024(void **state)
{
    static const struct {
        const char *text;
        uint64_t bytes;
    } cases[] = {{"0", 0},
                 {"3", 3000},
                 {"7B", 7},
                 {"64k", 65536},
                 {"512Mi", 512ull << 20},
                 {"4G", 4ull << 30},
                 {"4Gi", 4ull << 30},
                 {"4gb", 4ull << 30},
                 {"4 GB", 4ull << 30},
                 {"4GiB", 4ull << 30},
                 {"1.5G", 3ull << 29},
                 {"0.25TiB", 1ull << 38},
                 {"1.1K", 1126},
                 {"1.500000000000000000000001K", 1536},
                 {"16777215T", 16777215ull << 40},
                 {"16777216T", UINT64_MAX}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        uint64_t bytes = 1;

        assert_int_equal(vxc_size_read(cases[i].text, 1000, &bytes), 0);
        assert_int_equal(bytes, cases[i].bytes);
    }
}

static void malformed_sizes_are_rejected(void **state)
{
    static const char *const wrong[] = {
        "",     "G",  "-4G",  "+4G",  "4 ", "1.5", "1.G",  ".5G",
        "1,5G", "4i", "4Gii", "4GBi", "4P", "1e3", "1G1M", "18446744073709551616"};
    uint64_t bytes;

    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_int_equal(vxc_size_read(wrong[i], 1, &bytes), VXC_EINVAL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(sizes_are_powers_of_1024),
                                       cmocka_unit_test(malformed_sizes_are_rejected)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
