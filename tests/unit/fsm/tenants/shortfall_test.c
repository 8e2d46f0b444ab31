/* Writes at the limit of a namespace that still holds marked rows. */
#include "unit/fsm/harness.h"

#include "fsm/expiry/reclaim.h"
#include "fsm/tenants/limit.h"

enum { BUDGET = 20, VALUES = 400, VALUE_SIZE = 500, AMPLE = 1 << 30 };

static const uint8_t zeros[VALUES * VALUE_SIZE];

static void restart(struct harness *h)
{
    harness_restart(h);
    vxc_fsm_set_removal_items_max(h->f.fsm, BUDGET);
}

static int setup(void **state)
{
    (void)harness_setup(state);
    vxc_fsm_set_removal_items_max(((struct harness *)*state)->f.fsm, BUDGET);
    return 0;
}

/* Returns the usage of the default namespace. */
static uint64_t set_limit(struct harness *h, uint64_t bytes)
{
    const struct vxc_command command = {
        .op = VXC_OP_LIMIT_SET, .a = VXC_RESOURCE_NAMESPACE_BYTES, .b = bytes};

    return (uint64_t)harness_run(h, command)->number;
}

static void fill_key(struct harness *h, const char *key)
{
    unsigned value[VALUE_SIZE / sizeof(unsigned)] = {0};
    struct vxc_command put = fixture_command(VXC_OP_MULTIMAP_PUT, "mm", key, NULL);

    put.value = vxc_slice(value, sizeof value);
    for (value[0] = 0; value[0] < VALUES; value[0]++) {
        assert_int_equal(harness_run(h, put)->code, 0);
    }
}

static void remove_key(struct harness *h, const char *key)
{
    assert_true(
        harness_run(h, fixture_command(VXC_OP_MULTIMAP_REMOVE_KEY, "mm", key, NULL))->found);
}

/* The namespace is full, and then loses nearly all its data. */
static void fill_and_remove(struct harness *h)
{
    fill_key(h, "k");
    (void)set_limit(h, set_limit(h, AMPLE));
    remove_key(h, "k");
}

static struct vxc_command put_of(const char *key, size_t size)
{
    struct vxc_command put = fixture_command(VXC_OP_MAP_PUT, "m", key, NULL);

    put.value = vxc_slice(zeros, size);
    return put;
}

static int put_in_order(struct harness *h, uint64_t session, uint64_t sequence, size_t size)
{
    struct vxc_command put = put_of("ordered", size);

    put.is_ordered = true;
    put.sequence = sequence;
    return run_as(h, session, put)->code;
}

static void a_write_behind_a_large_removal_gets_the_freed_space(void **state)
{
    struct harness *h = *state;

    fill_and_remove(h);
    assert_int_equal(harness_run(h, put_of("a", sizeof zeros / 2))->code, 0);
    assert_in_range(vxc_fsm_reclaimable_rows(h->f.fsm), VALUES / 2, VALUES - BUDGET);
    assert_int_equal(harness_run(h, put_of("b", sizeof zeros / 2))->code, 0);
    assert_int_equal(harness_run(h, put_of("c", sizeof zeros / 2))->code, VXC_ELIMIT);
    assert_false(vxc_fsm_has_reclaimable(h->f.fsm));
}

static void a_write_that_fits_or_never_can_removes_nothing(void **state)
{
    struct harness *h = *state;

    fill_and_remove(h);
    assert_int_equal(harness_run(h, put_of("a", VALUE_SIZE))->code, 0);
    (void)set_limit(h, VALUE_SIZE);
    assert_int_equal(harness_run(h, put_of("b", VALUE_SIZE))->code, VXC_ELIMIT);
    assert_int_equal(vxc_fsm_reclaimable_rows(h->f.fsm), VALUES);
    assert_false(vxc_fsm_has_awaited_marks(h->f.fsm));
}

static void the_removal_for_a_write_pauses_between_turns(void **state)
{
    struct harness *h = *state;
    unsigned pauses = 0;

    fill_and_remove(h);
    vxc_fsm_limit_work(h->f.fsm, 50);
    (void)harness_run(h, put_of("a", sizeof zeros));
    for (; vxc_fsm_is_paused(h->f.fsm); pauses++) {
        vxc_table_end_turn(h->f.table);
        assert_int_equal(vxc_fsm_resume_entry(h->f.fsm, NULL), 0);
    }
    assert_true(pauses >= 3);
    assert_int_equal(h->f.result.code, 0);
    assert_true(harness_ask(h, fixture_command(VXC_OP_MAP_CONTAINS, "m", "a", NULL))->found);
}

static void a_write_that_needs_a_long_removal_is_retried_in_order(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_session(h, "app");

    fill_and_remove(h);
    (void)set_limit(h, 10 * VALUE_SIZE);
    assert_int_equal(put_in_order(h, session, 1, VALUE_SIZE), VXC_EBUSY);
    assert_true(vxc_fsm_has_awaited_marks(h->f.fsm));
    restart(h);
    fixture_reclaim(&h->f);
    assert_int_equal(put_in_order(h, session, 2, 1), VXC_EBUSY);
    assert_int_equal(put_in_order(h, session, 1, VALUE_SIZE), 0);
    assert_int_equal(put_in_order(h, session, 2, 1), 0);
}

/* Otherwise a restarted member would remove other rows than the rest. */
static void a_write_removes_the_oldest_mark_first_also_after_a_restart(void **state)
{
    static const char *const keys[] = {"b", "c", "a"};
    struct harness *h = *state;

    for (size_t i = 0; i < 3; i++) {
        fill_key(h, keys[i]);
    }
    (void)set_limit(h, set_limit(h, AMPLE) - 3 * VALUES * VXC_USAGE_ITEM_BYTES);
    for (size_t i = 0; i < 3; i++) {
        remove_key(h, keys[i]);
    }
    restart(h);
    assert_int_equal(harness_run(h, put_of("large", sizeof zeros))->code, 0);
    assert_int_equal(harness_run(h, put_of("small", VALUE_SIZE))->code, 0);
    restart(h);
    struct vxc_table_scan *scan =
        vxc_table_scan_open(h->f.table, VXC_DB_CLUSTER, text("r"), text("r"), false);
    struct vxc_slice key, body;

    for (const char *expected = "ac"; *expected != '\0'; expected++) {
        assert_true(vxc_table_scan_next(scan, &key, &body));
        assert_non_null(memchr(key.data + 2, *expected, key.size - 2));
    }
    assert_false(vxc_table_scan_next(scan, &key, &body));
    vxc_table_scan_close(scan);
}

static void state_format_7_rejects_the_write_as_its_release_does(void **state)
{
    struct harness h;

    (void)state;
    fixture_format = VXC_FORMAT_EXACT_LIMITS - 1;
    harness_open(&h);
    fixture_format = VXC_FORMAT_LATEST;
    vxc_fsm_set_removal_items_max(h.f.fsm, BUDGET);
    fill_and_remove(&h);
    assert_int_equal(harness_run(&h, put_of("a", sizeof zeros))->code, VXC_ELIMIT);
    assert_int_equal(vxc_fsm_reclaimable_rows(h.f.fsm), VALUES);
    (void)harness_run(&h, (struct vxc_command){.op = VXC_OP_UPGRADE, .a = VXC_FORMAT_EXACT_LIMITS});
    assert_int_equal(harness_run(&h, put_of("a", sizeof zeros))->code, 0);
    harness_close(&h);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, harness_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_write_behind_a_large_removal_gets_the_freed_space),
        TEST(a_write_that_fits_or_never_can_removes_nothing),
        TEST(the_removal_for_a_write_pauses_between_turns),
        TEST(a_write_that_needs_a_long_removal_is_retried_in_order),
        TEST(a_write_removes_the_oldest_mark_first_also_after_a_restart),
        cmocka_unit_test(state_format_7_rejects_the_write_as_its_release_does),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
