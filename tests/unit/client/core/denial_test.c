/* Whose refusal is final, and what a denial does to requests and to the session. */
#include "unit/client/peer_session.h"

#define REASON "shop: revoked"

static struct peer p;
static struct session_done done;
static struct vxc_frame frame;
static struct vxc_message m;

static int set_up(void **state)
{
    (void)state;
    peer_init(&p);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    peer_deinit(&p);
    return 0;
}

/* Connects, is refused in the hello reply, and disconnects. Returns the core's verdict. */
static int refuse_hello(bool primary)
{
    int rv;

    vxc_core_on_connected(p.core, p.now_ms);
    p.at = p.taken.size = 0;
    assert_true(peer_next(&p, &frame, &m));
    m = (struct vxc_message){.kind = VXC_KIND_HELLO_REPLY};
    m.hello_reply.features = PEER_FEATURE_ORDER;
    m.hello_reply.primary = primary;
    m.hello_reply.primary_address = vxc_slice_of_string("127.0.0.1:1");
    m.hello_reply.refusal = vxc_slice_of_string(REASON);
    rv = peer_reply(&p, &m, frame.request_id);
    assert_false(peer_next(&p, &frame, &m));
    vxc_core_on_disconnected(p.core, REASON);
    return rv;
}

static void with_a_pending_write_only_a_denial_by_the_primary_is_final(void **state)
{
    static struct outcome put;

    (void)state;
    assert_int_equal(peer_submit(&p, VXC_CALL_MAP_PUT, UINT64_MAX, &put), 0);
    assert_int_equal(refuse_hello(false), VXC_ENOTPRIMARY);
    assert_string_equal(vxc_core_primary_address(p.core), "127.0.0.1:1");
    p.now_ms += 100 * VXC_CLIENT_FOLLOWER_LAG_MS;
    assert_int_equal(refuse_hello(false), VXC_ENOTPRIMARY);
    assert_int_equal(refuse_hello(true), VXC_EDENIED);
    assert_false(vxc_core_is_searching_for_primary(p.core));
    vxc_core_fail_all_as_denied(p.core, REASON, p.now_ms);
    assert_int_equal(put.code, VXC_EDENIED);
    assert_string_equal(put.message, REASON);
}

static void a_denial_by_a_follower_is_final_only_after_it_has_had_time_to_catch_up(void **state)
{
    (void)state;
    assert_int_equal(refuse_hello(false), VXC_ENOTPRIMARY);
    p.now_ms += VXC_CLIENT_FOLLOWER_LAG_MS - 1;
    assert_int_equal(refuse_hello(false), VXC_ENOTPRIMARY);
    p.now_ms++;
    assert_int_equal(refuse_hello(false), VXC_EDENIED);
    vxc_core_on_credentials_changed(p.core, p.now_ms);
    assert_int_equal(refuse_hello(false), VXC_ENOTPRIMARY);
}

static void a_request_that_a_follower_denies_goes_to_the_primary(void **state)
{
    struct outcome put;

    (void)state;
    assert_int_equal(peer_hello_of(&p, 2, false, "127.0.0.1:1"), 0);
    assert_int_equal(peer_submit(&p, VXC_CALL_MAP_PUT, UINT64_MAX, &put), 0);
    assert_true(peer_next(&p, &frame, &m));
    assert_int_equal(peer_fail(&p, frame.request_id, VXC_EDENIED), VXC_ENOTPRIMARY);
    vxc_core_on_disconnected(p.core, "");
    assert_int_equal(put.count, 0);
    peer_hello(&p);
    assert_true(peer_next(&p, &frame, &m));
    assert_int_equal(peer_fail(&p, frame.request_id, VXC_EDENIED), 0);
    assert_int_equal(put.code, VXC_EDENIED);
}

static void
a_denial_fails_a_sent_acquire_with_eunknown_and_the_resume_cancels_the_acquire(void **state)
{
    struct outcome acquire, get, unsent;

    (void)state;
    open_session(&p, &done);
    assert_int_equal(peer_submit(&p, VXC_CALL_LOCK_ACQUIRE, UINT64_MAX, &acquire), 0);
    assert_int_equal(peer_submit(&p, VXC_CALL_MAP_GET, UINT64_MAX, &get), 0);
    peer_take(&p, SIZE_MAX);
    vxc_core_on_disconnected(p.core, "");
    assert_int_equal(peer_submit(&p, VXC_CALL_MAP_PUT, UINT64_MAX, &unsent), 0);
    assert_true(vxc_core_has_application_requests(p.core));
    vxc_core_fail_all_as_denied(p.core, REASON, p.now_ms);
    assert_int_equal(acquire.code, VXC_EUNKNOWN);
    assert_int_equal(get.code, VXC_EDENIED);
    assert_int_equal(unsent.code, VXC_EDENIED);
    assert_false(vxc_core_has_application_requests(p.core));

    vxc_core_fail_all_as_denied(p.core, REASON, p.now_ms);
    resume_session(&p, NULL);
    assert_true(peer_next(&p, &frame, &m));
    assert_int_equal(frame.kind, VXC_KIND_LOCK_CANCEL);
    assert_int_equal(m.lock_cancel.acquire_sequence, acquire.sequence);
}

static int refuse_resume(int code)
{
    vxc_core_on_disconnected(p.core, "");
    peer_hello(&p);
    assert_true(peer_next(&p, &frame, &m));
    assert_int_equal(frame.kind, VXC_KIND_SESSION_RESUME);
    return peer_fail_with(&p, frame.request_id, code, REASON);
}

static void a_session_expires_only_after_its_resume_has_been_denied_for_a_whole_lease(void **state)
{
    (void)state;
    open_session(&p, &done);
    for (int round = 0; round < 2; round++) {
        resume_session(&p, NULL);
        assert_int_equal(refuse_resume(VXC_EDENIED), VXC_EDENIED);
        vxc_core_on_disconnected(p.core, REASON);
        vxc_core_fail_all_as_denied(p.core, REASON, p.now_ms);
        p.now_ms += vxc_core_lease_ms(p.core) - 1;
        vxc_core_fail_all_as_denied(p.core, REASON, p.now_ms);
        assert_int_equal(vxc_core_session(p.core, NULL), 42);
    }
    vxc_core_fail_all_as_denied(p.core, REASON, p.now_ms + 1);
    assert_int_equal(peer_notices(&p, VXC_NOTICE_SESSION_EXPIRED), 1);
    assert_non_null(strstr(vxc_core_lost_reason(p.core), REASON));
}

static void a_session_that_the_server_refuses_is_lost_with_its_reason(void **state)
{
    struct vxc_request put = vxc_request(VXC_CALL_MAP_PUT);
    struct vxc_error err = {0};

    (void)state;
    open_session(&p, &done);
    assert_int_equal(refuse_resume(VXC_ESESSION), 0);
    assert_int_equal(peer_notices(&p, VXC_NOTICE_SESSION_EXPIRED), 1);
    assert_int_equal(vxc_core_submit(p.core, &put, p.now_ms, UINT64_MAX, NULL, on_outcome, &err),
                     VXC_ESESSION);
    assert_non_null(strstr(err.text, REASON));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(with_a_pending_write_only_a_denial_by_the_primary_is_final),
        TEST(a_denial_by_a_follower_is_final_only_after_it_has_had_time_to_catch_up),
        TEST(a_request_that_a_follower_denies_goes_to_the_primary),
        TEST(a_denial_fails_a_sent_acquire_with_eunknown_and_the_resume_cancels_the_acquire),
        TEST(a_session_expires_only_after_its_resume_has_been_denied_for_a_whole_lease),
        TEST(a_session_that_the_server_refuses_is_lost_with_its_reason),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
