/* The keys of the table: they unpack to what was packed, and keep the order of the store. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "storage/state/table/packed_key.h"

/* Both sides of every change of a number's packed size. */
static const uint64_t numbers[] = {0,          1,         0xf0,    0xf1,       0xff,
                                   0x100,      0xffff,    0x10000, 1ull << 40, (1ull << 56) - 1,
                                   1ull << 56, UINT64_MAX};

static const size_t sizes[] = {0, 1, 7, 8, 9, 15, 16, 17, VXC_ROW_KEY_SIZE_MAX};

enum {
    NUMBERS = sizeof numbers / sizeof numbers[0],
    SIZES = sizeof sizes / sizeof sizes[0],
    KEYS = NUMBERS * NUMBERS * SIZES,
};

static struct vxc_slice key_at(size_t at, struct vxc_row_key *key)
{
    memset(key->data, 0xff, sizeof key->data);
    vxc_store_be64(key->data, numbers[at % NUMBERS]);
    vxc_store_be64(key->data + 8, numbers[at / NUMBERS % NUMBERS]);
    return vxc_slice(key->data, sizes[at / NUMBERS / NUMBERS]);
}

static void every_key_survives_packing_and_unpacking(void **state)
{
    (void)state;
    for (enum vxc_database db = 0; db < VXC_DB_COUNT; db++) {
        for (size_t at = 0; at < KEYS; at++) {
            struct vxc_row_key plain, unpacked;
            struct vxc_packed_key buffer;
            const struct vxc_slice key = key_at(at, &plain);
            const struct vxc_slice packed = vxc_key_pack(db, key, &buffer);

            assert_int_equal(vxc_packed_database(packed), db);
            assert_true(vxc_slice_equal(vxc_key_unpack(packed, &unpacked), key));
        }
    }
}

static void a_packed_key_compares_with_a_packed_scan_bound_as_the_unpacked_ones_do(void **state)
{
    (void)state;
    for (size_t a = 0; a < KEYS; a++) {
        struct vxc_row_key plain[2];
        struct vxc_packed_key buffers[2];
        const struct vxc_slice row = key_at(a, &plain[0]);
        const struct vxc_slice packed = vxc_key_pack(VXC_DB_SETS, row, &buffers[0]);

        if (row.size != VXC_ROW_OBJECT_ID_SIZE && row.size < VXC_ROW_ELEMENT_KEY_MIN) {
            continue;
        }
        for (size_t b = 0; b < KEYS; b++) {
            const struct vxc_slice from = key_at(b, &plain[1]);
            const struct vxc_slice bound = vxc_key_pack_bound(VXC_DB_SETS, from, &buffers[1]);

            assert_int_equal(vxc_slice_compare(packed, bound) < 0,
                             vxc_slice_compare(row, from) < 0);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_key_survives_packing_and_unpacking),
        cmocka_unit_test(a_packed_key_compares_with_a_packed_scan_bound_as_the_unpacked_ones_do),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
