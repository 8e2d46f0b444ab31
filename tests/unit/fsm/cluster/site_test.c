/* SITE_SET and FAILOVER. */
#include "unit/fsm/harness.h"

#include "fsm/cluster/site.h"

static const struct vxc_result *set_site(struct harness *h, int64_t id, const char *site)
{
    return harness_run(h, (struct vxc_command){.op = VXC_OP_SITE_SET, .a = id, .name = text(site)});
}

/* To site b, without members 1 and 2. */
static int fail_over(struct harness *h, uint64_t epoch)
{
    const struct vxc_failover failover = {
        .site = "b", .lag_ms = 240, .voters = 1, .removed_count = 2, .removed = {1, 2}};
    struct vxc_buffer value = {0};
    int code;

    assert_int_equal(vxc_failover_encode(&failover, &value), 0);
    h->f.term = vxc_epoch_first_term(epoch, 7) + 1;
    code = harness_run(
               h, (struct vxc_command){.op = VXC_OP_FAILOVER, .value = vxc_buffer_slice(&value)})
               ->code;
    vxc_buffer_free(&value);
    return code;
}

static void a_members_site_is_stored_until_the_member_is_removed(void **state)
{
    struct harness *h = *state;

    assert_string_equal(vxc_fsm_member_site(h->f.fsm, 4), "default");
    assert_true(set_site(h, 4, "a")->found);
    assert_false(set_site(h, 4, "a")->found);
    assert_true(set_site(h, 4, "b")->found);
    assert_int_equal(set_site(h, 4, "b c")->code, VXC_EINVAL);
    harness_restart(h);
    assert_string_equal(vxc_fsm_member_site(h->f.fsm, 4), "b");
    assert_true(harness_run(h, (struct vxc_command){.op = VXC_OP_MEMBER_FORGET, .a = 4})->found);
    assert_int_equal(set_site(h, 4, "a")->code, VXC_ENOTFOUND);
    assert_int_equal(count_rows(h, VXC_DB_CLUSTER, "t"), 0);
}

static void site_assignments_are_limited_to_the_maximum_number_of_members(void **state)
{
    for (int64_t id = 1; id <= VXC_MEMBERS_MAX; id++) {
        assert_true(set_site(*state, id, "a")->found);
    }
    assert_int_equal(set_site(*state, VXC_MEMBERS_MAX + 1, "a")->code, VXC_EINVAL);
    assert_true(set_site(*state, 1, "b")->found);
}

static void a_failover_expires_all_sessions_without_granting_their_locks(void **state)
{
    struct harness *h = *state;
    const uint64_t holder = open_session(h, "holder");
    const uint64_t waiter = open_session(h, "waiter");
    const uint64_t token = acquire(h, holder, "l", 1, 0)->token;
    struct vxc_fsm_stats stats;

    assert_false(acquire(h, waiter, "l", 1, -1)->found);
    assert_int_equal(join(h, holder, "n", "")->code, 0);
    assert_int_equal(add_registration(h, holder, "address", "n", 1, "")->code, 0);
    (void)watch(h, waiter, VXC_WATCH_LOCK, "l", NULL);
    harness_forget(h);
    assert_int_equal(fail_over(h, 2), 0);
    for (size_t i = 0; i < h->event_count; i++) {
        assert_int_equal(h->events[i].type, VXC_EVENT_SESSION_EXPIRED);
    }
    harness_restart(h);
    vxc_fsm_stats(h->f.fsm, &stats);
    assert_int_equal(stats.sessions + stats.locks_held + stats.locks_waiting + stats.nodes +
                         stats.registrations + stats.watches,
                     0);

    const uint64_t next = open_session(h, "next");
    assert_true(next > waiter + VXC_FAILOVER_TOKEN_JUMP);
    assert_int_equal(acquire(h, next, "l", 1, 0)->token, token + 1 + VXC_FAILOVER_TOKEN_JUMP);
}

static void a_failover_is_recorded_once_per_epoch(void **state)
{
    struct harness *h = *state;
    const uint64_t kept = vxc_fsm_applied_index(h->f.fsm);
    const struct vxc_failover *last;
    struct vxc_member_view member;
    struct vxc_session_view view;
    uint64_t session;

    assert_int_equal(fail_over(h, 2), 0);
    session = open_session(h, "s");
    assert_int_equal(fail_over(h, 2), VXC_EINVAL);
    harness_restart(h);
    assert_int_equal(vxc_fsm_session(h->f.fsm, session, &view), 0);
    last = vxc_fsm_last_failover(h->f.fsm);
    assert_int_equal(last->epoch, 2);
    assert_int_equal(last->index, kept);
    assert_int_equal(last->lag_ms, 240);
    assert_ptr_equal(vxc_fsm_failover_that_removed(h->f.fsm, 2), last);
    assert_null(vxc_fsm_failover_that_removed(h->f.fsm, 3));
    assert_int_equal(vxc_fsm_member(h->f.fsm, 2, &member), 0);
    assert_true(member.is_removed);
}

static void fencing_tokens_jump_once_per_epoch_including_skipped_epochs(void **state)
{
    struct harness *h = *state;

    assert_int_equal(fail_over(h, 3), 0);
    assert_true(acquire(h, open_session(h, "s"), "l", 1, 0)->token > 2 * VXC_FAILOVER_TOKEN_JUMP);
}

static void an_older_format_has_no_sites(void **state)
{
    struct harness h;

    (void)state;
    fixture_format = VXC_FORMAT_ACCESS;
    harness_open(&h);
    fixture_format = VXC_FORMAT_LATEST;
    assert_int_equal(set_site(&h, 4, "a")->code, VXC_EUNSUPPORTED);
    assert_true(
        harness_run(&h, (struct vxc_command){.op = VXC_OP_UPGRADE, .a = VXC_FORMAT_SITES})->found);
    assert_true(set_site(&h, 4, "a")->found);
    harness_close(&h);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, harness_setup, harness_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_members_site_is_stored_until_the_member_is_removed),
        TEST(site_assignments_are_limited_to_the_maximum_number_of_members),
        TEST(a_failover_expires_all_sessions_without_granting_their_locks),
        TEST(a_failover_is_recorded_once_per_epoch),
        TEST(fencing_tokens_jump_once_per_epoch_including_skipped_epochs),
        cmocka_unit_test(an_older_format_has_no_sites),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
