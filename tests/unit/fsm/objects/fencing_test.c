/* model_test.c checks fences and lock comparisons among random commands. */
#include "unit/fsm/harness.h"

static struct vxc_command fenced_add(const char *lock, uint64_t token)
{
    return (struct vxc_command){
        .op = VXC_OP_COUNTER_ADD, .name = text("c"), .a = 1, .fence = {token, text(lock)}};
}

static int64_t count(struct harness *h)
{
    return harness_ask(h, fixture_command(VXC_OP_COUNTER_GET, "c", NULL, NULL))->number;
}

static struct vxc_slice list_of(struct vxc_command command, struct vxc_buffer *list)
{
    assert_int_equal(vxc_buffer_put_u32(list, 1), 0);
    assert_int_equal(vxc_entry_add(list, &command), 0);
    return vxc_buffer_slice(list);
}

static const struct vxc_result *compare(struct harness *h, const char *lock, uint64_t token)
{
    const struct vxc_command held = {
        .op = VXC_OP_LOCK_INFO, .flags = VXC_COMPARE_EQUAL, .name = text(lock), .b = token};
    struct vxc_buffer list = {0};
    const struct vxc_result *result =
        harness_run(h, (struct vxc_command){.op = VXC_OP_TRANSACTION, .key = list_of(held, &list)});

    vxc_buffer_free(&list);
    return result;
}

static void assert_held(struct harness *h, const char *lock, uint64_t token, bool held)
{
    const int64_t before = count(h);

    assert_int_equal(compare(h, lock, token)->code, 0);
    assert_int_equal(h->f.result.found, held);
    assert_int_equal(harness_run(h, fenced_add(lock, token))->code, held ? 0 : VXC_ENOTHELD);
    assert_int_equal(count(h), before + held);
}

static void a_token_is_valid_for_one_grant_of_one_lock(void **state)
{
    struct harness *h = *state;
    const uint64_t first = open_session(h, "a"), second = open_session(h, "b");
    const uint64_t token = acquire(h, first, "l", 1, 0)->token;

    assert_false(acquire(h, second, "l", 1, -1)->found);
    harness_restart(h);
    assert_held(h, "l", token, true);
    assert_held(h, "l", token + 1, false);
    assert_held(h, "", token, false);
    assert_true(expire_session(h, first)->found);
    assert_held(h, "l", token, false);
    assert_held(h, "l", token + 1, true);
}

static void comparing_a_free_lock_with_fencing_token_zero_fails(void **state)
{
    struct harness *h = *state;

    assert_int_equal(harness_run(h, fixture_command(VXC_OP_LOCK_CREATE, "l", NULL, NULL))->code, 0);
    assert_false(compare(h, "l", 0)->found);
}

static void a_retried_fenced_write_gets_its_result_after_the_lock_is_lost(void **state)
{
    struct harness *h = *state;
    const uint64_t holder = open_session(h, "a");
    struct vxc_command add = fenced_add("l", acquire(h, holder, "l", 1, 0)->token);

    add.session = open_session(h, "b");
    add.sequence = 1;
    assert_int_equal(harness_run(h, add)->number, 1);
    assert_true(expire_session(h, holder)->found);
    assert_int_equal(harness_run(h, add)->code, 0);
    assert_int_equal(h->f.result.number, 1);
    assert_int_equal(count(h), 1);
}

static void the_codec_rejects_a_fence_inside_a_transaction_or_with_token_zero(void **state)
{
    const struct vxc_command add = fenced_add("", 1);
    struct vxc_buffer list = {0}, bytes = {0};
    struct vxc_command c = {.op = VXC_OP_TRANSACTION, .value = list_of(add, &list)};

    (void)state;
    assert_int_equal(vxc_command_encode(&c, &bytes), VXC_EINVAL);
    assert_int_equal(vxc_command_encode(&add, &bytes), 0);
    vxc_store_u64(bytes.data + bytes.size - 4 - 8, 0); /* the token precedes the empty name */
    assert_int_equal(vxc_command_decode(vxc_buffer_slice(&bytes), &c), VXC_ECORRUPT);
    vxc_buffer_free(&list);
    vxc_buffer_free(&bytes);
}

static int setup_older_format(void **state)
{
    fixture_format = VXC_FORMAT_FENCES - 1;
    const int rv = harness_setup(state);

    fixture_format = VXC_FORMAT_LATEST;
    return rv;
}

static void an_older_format_rejects_lock_compares_and_fenced_writes(void **state)
{
    struct harness *h = *state;
    const uint64_t token = acquire(h, open_session(h, "a"), "l", 1, 0)->token;

    assert_int_equal(compare(h, "l", token)->code, VXC_EINVAL); /* as in release 0.3.0 */
    assert_int_equal(harness_run(h, fenced_add("l", token))->code, VXC_EUNSUPPORTED);
    assert_int_equal(count(h), 0);
}

int main(void)
{
#define test(name) cmocka_unit_test_setup_teardown(name, harness_setup, harness_teardown)
    const struct CMUnitTest tests[] = {
        test(a_token_is_valid_for_one_grant_of_one_lock),
        test(comparing_a_free_lock_with_fencing_token_zero_fails),
        test(a_retried_fenced_write_gets_its_result_after_the_lock_is_lost),
        cmocka_unit_test(the_codec_rejects_a_fence_inside_a_transaction_or_with_token_zero),
        cmocka_unit_test_setup_teardown(an_older_format_rejects_lock_compares_and_fenced_writes,
                                        setup_older_format, harness_teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
