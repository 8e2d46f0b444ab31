/* The hash index of the table, and the size of rows. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>

#include "storage/state/table/internal.h"

enum { ROWS = 300000, BUCKET_BYTES = 64 };

static struct vxc_index index_;

static int set_up(void **state)
{
    (void)state;
    vxc_index_init(&index_);
    index_.seed = 1;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    vxc_index_deinit(&index_);
    return 0;
}

static uint64_t hash_of(uint64_t number)
{
    return vxc_index_hash(&index_, VXC_DB_META, vxc_slice(&number, sizeof number));
}

static struct vxc_slice key_of(uint64_t number, struct vxc_packed_key *buffer)
{
    return vxc_key_pack(VXC_DB_META, vxc_slice(&number, sizeof number), buffer);
}

static struct vxc_row *find(uint64_t number)
{
    struct vxc_packed_key buffer;

    return vxc_index_find(&index_, key_of(number, &buffer), hash_of(number));
}

static struct vxc_row *create(uint64_t number)
{
    struct vxc_packed_key buffer;

    return vxc_row_create(key_of(number, &buffer), 0);
}

static void remove_number(uint64_t number)
{
    struct vxc_row *row = find(number);

    assert_non_null(row);
    vxc_index_remove(&index_, row);
    vxc_row_free(row);
}

static uint64_t index_bytes(void)
{
    uint64_t bytes = 0;

    for (unsigned i = 0; i < VXC_INDEX_SHARDS; i++) {
        bytes += (uint64_t)index_.shards[i].bucket_count * BUCKET_BYTES;
    }
    return bytes;
}

static void rows_are_found_while_the_index_grows_and_shrinks(void **state)
{
    (void)state;
    for (uint64_t n = 0; n < ROWS; n++) {
        assert_null(find(n));
        vxc_index_insert(&index_, create(n), hash_of(n));
    }
    assert_in_range(index_bytes() / ROWS, 11, 13);
    for (uint64_t n = 0; n < ROWS; n++) {
        struct vxc_row *old = find(n);

        if (n % 10 != 0) {
            remove_number(n);
        } else {
            vxc_index_replace(&index_, old, create(n), hash_of(n));
            assert_ptr_not_equal(find(n), old);
            vxc_row_free(old);
        }
    }
    for (uint64_t n = 0; n < ROWS; n++) {
        assert_int_equal(find(n) != NULL, n % 10 == 0);
    }
    assert_int_equal(index_.row_count, ROWS / 10);
    assert_true(index_bytes() < ROWS * 5);
}

/* Removals must not leave marks that make lookups longer or end them too early. */
static void the_index_does_not_grow_when_old_keys_are_removed_as_new_ones_are_inserted(void **state)
{
    enum { WINDOW = 40000 };

    (void)state;
    for (uint64_t n = 0; n < ROWS; n++) {
        vxc_index_insert(&index_, create(n), hash_of(n));
        if (n >= WINDOW) {
            remove_number(n - WINDOW);
        }
    }
    for (uint64_t n = 0; n < ROWS; n++) {
        assert_int_equal(find(n) != NULL, n >= ROWS - WINDOW);
    }
    assert_true(index_bytes() < WINDOW * 30);
}

static bool evicts_odd(void *data, struct vxc_row *row)
{
    struct vxc_row_key buffer;
    uint64_t number;

    memcpy(&number, vxc_key_unpack(vxc_row_key_of(row), &buffer).data, sizeof number);
    ++*(uint64_t *)data;
    return number % 2 == 1;
}

static void a_cycle_of_sweeps_visits_every_row_once(void **state)
{
    uint64_t calls = 0, visited = 0;

    (void)state;
    vxc_index_reserve(&index_, ROWS);
    for (uint64_t n = 0; n < ROWS; n++) {
        vxc_index_insert(&index_, create(n), hash_of(n));
    }
    do {
        visited += vxc_index_evict_from_next_bucket(&index_, evicts_odd, &calls);
    } while (index_.hand.shard != 0 || index_.hand.bucket != 0);
    assert_int_equal(calls, ROWS);
    assert_int_equal(visited, ROWS);
    for (uint64_t n = 0; n < ROWS; n++) {
        assert_int_equal(find(n) != NULL, n % 2 == 0);
    }
}

static void a_row_allocation_is_only_slightly_larger_than_its_key_and_value(void **state)
{
    const uint8_t plain[32] = {[7] = 1, [15] = 1};
    struct vxc_packed_key buffer;
    const struct vxc_slice key = vxc_key_pack(VXC_DB_MAPS, vxc_slice(plain, sizeof plain), &buffer);

    (void)state;
    for (size_t size = 0; size <= VXC_VALUE_SIZE_MAX; size += 1 + size / 128) {
        struct vxc_row *row = vxc_row_create(key, size);

        assert_true(vxc_row_fits(row, size));
        assert_true(vxc_row_bytes(row) <= (key.size + size) * 9 / 8 + 56);
        if (size == 9 + 64) { /* a map entry with a 16-byte key and a 64-byte value */
            assert_int_equal(vxc_row_bytes(row), 125);
        }
        vxc_row_free(row);
    }
}

int main(void)
{
#define test(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        test(rows_are_found_while_the_index_grows_and_shrinks),
        test(the_index_does_not_grow_when_old_keys_are_removed_as_new_ones_are_inserted),
        test(a_cycle_of_sweeps_visits_every_row_once),
        test(a_row_allocation_is_only_slightly_larger_than_its_key_and_value),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
