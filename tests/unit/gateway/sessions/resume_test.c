/* Clients that wait for a new primary: their connections, and the expiry of their sessions. */
#include "gateway/internal.h"
#include "unit/gateway/gateway_fixture.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { TIMEOUT_MS = 10000, STEP_MS = 100 };

static struct client current, released; /* the teardown of a failed test still uses them */

static void pass(struct world *w, uint64_t ms)
{
    for (uint64_t i = 0; i < ms; i += STEP_MS) {
        w->now_ms += STEP_MS;
        (void)vxc_gateway_turn(w->gateway);
        world_commit(w);
    }
}

static void bootstrap(struct world *w)
{
    (void)fixture_run(&w->state,
                      &(struct vxc_command){.op = VXC_OP_BOOTSTRAP,
                                            .value = vxc_slice_of_string("0123456789abcdef")});
}

/* Returns whether the node responds as the primary. */
static bool hello(struct client *c, uint64_t features)
{
    struct vxc_message m = message_of(VXC_KIND_HELLO);

    m.hello = (struct vxc_msg_hello){
        .version_min = 1, .version_max = 1, .features = features | VXC_FEATURE_PARKING};
    client_expect(c, client_send(c, &m), VXC_KIND_HELLO_REPLY, &m);
    return m.hello_reply.primary;
}

/* Opens sessions, and leaves the node as a follower. */
static void inherit(struct world *w, uint64_t *sessions, size_t count)
{
    bootstrap(w);
    for (size_t i = 0; i < count; i++) {
        struct vxc_message m = message_of(VXC_KIND_SESSION_OPEN);
        struct client c;

        client_open(w, &c);
        m.session_open.timeout_ms = TIMEOUT_MS;
        (void)client_send(&c, &m);
        world_commit(w);
        client_expect(&c, c.request_id, VXC_KIND_SESSION_REPLY, &m);
        sessions[i] = m.session_reply.session;
        client_close(&c);
    }
    world_follow(w, 2);
}

static int resume_on(struct client *c, uint64_t session, bool has_secret)
{
    struct vxc_message m = message_of(VXC_KIND_SESSION_RESUME);
    uint8_t secret[16];

    c->world->clock.random(NULL, secret, sizeof secret); /* always the same bytes */
    secret[0] ^= !has_secret;
    m.session_resume.session = session;
    m.session_resume.secret = vxc_slice(secret, sizeof secret);
    (void)client_send(c, &m);
    world_commit(c->world);
    do { /* a resync may precede the response */
        assert_true(client_next(c, &m));
    } while (c->frame.request_id != c->request_id);
    return m.kind == VXC_KIND_SESSION_REPLY ? 0 : (int)m.error_reply.code;
}

static int resume(struct world *w, uint64_t session, bool has_secret)
{
    struct client c;

    client_open(w, &c);
    const int rv = resume_on(&c, session, has_secret);

    client_close(&c);
    return rv;
}

static void expect_expiry_in(struct world *w, uint64_t session, uint64_t ms)
{
    struct vxc_session_view view;

    pass(w, ms);
    assert_int_equal(vxc_fsm_session(w->state.fsm, session, &view), 0);
    pass(w, STEP_MS);
    assert_int_not_equal(vxc_fsm_session(w->state.fsm, session, &view), 0);
}

/* ---- kept connections ---- */

static void
a_connection_opened_before_the_election_can_resume_a_session_after_a_new_hello(void **state)
{
    struct world *w = *state;
    uint64_t session;

    inherit(w, &session, 1);
    client_open(w, &current);
    assert_false(hello(&current, VXC_FEATURE_SESSION));
    w->replica.primary = true; /* but not ready */
    assert_false(hello(&current, VXC_FEATURE_SESSION));
    world_lead(w);
    assert_true(hello(&current, VXC_FEATURE_SESSION));
    assert_int_equal(resume_on(&current, session, true), 0);
    client_close(&current);
}

static void a_connection_from_an_earlier_primary_term_cannot_resume_even_after_a_hello(void **state)
{
    struct world *w = *state;
    uint64_t session;

    inherit(w, &session, 1);
    world_lead(w);
    client_open(w, &current);
    assert_true(hello(&current, VXC_FEATURE_PROBE));
    world_follow(w, 2);
    world_lead(w);
    assert_true(hello(&current, 0));
    assert_int_equal(resume_on(&current, session, true), VXC_EBUSY);
    client_close(&current);
}

static void after_bootstrap_a_client_is_sent_the_cluster_id_before_the_member_list(void **state)
{
    struct world *w = *state;
    struct vxc_message m;

    client_open(w, &current);
    client_open(w, &released);
    assert_false(hello(&current, VXC_FEATURE_MEMBERS | VXC_FEATURE_CLUSTER_ID));
    assert_false(hello(&released, VXC_FEATURE_MEMBERS));
    pass(w, 500);
    bootstrap(w);
    pass(w, 500);
    client_expect(&current, 0, VXC_KIND_HELLO_REPLY, &m);
    assert_memory_equal(m.hello_reply.cluster_id.data, "0123456789abcdef", 16);
    client_expect(&current, 0, VXC_KIND_PAGE_REPLY, &m);
    client_expect_nothing(&current);
    client_expect_nothing(&released);
    client_close(&current);
    client_close(&released);
}

/* ---- expiry ---- */

static void a_new_primary_postpones_session_expiry_while_other_sessions_keep_resuming(void **state)
{
    struct world *w = *state;
    uint64_t sessions[4];

    inherit(w, sessions, 4);
    world_lead(w);
    for (size_t i = 1; i < 4; i++) {
        pass(w, TIMEOUT_MS / 2);
        assert_int_equal(resume(w, sessions[i], true), 0);
    }
    expect_expiry_in(w, sessions[1], 0); /* it was resumed, so its own timeout applies */
    expect_expiry_in(w, sessions[0], TIMEOUT_MS / 2 - STEP_MS);
}

static void resumes_postpone_session_expiry_only_up_to_a_limit(void **state)
{
    struct world *w = *state;
    enum { COUNT = (TIMEOUT_MS + VXC_LEASE_POSTPONE_MS_MAX) / (TIMEOUT_MS / 2) + 1 };
    uint64_t sessions[COUNT];

    inherit(w, sessions, COUNT);
    world_lead(w);
    for (size_t i = 1; i < COUNT; i++) {
        pass(w, TIMEOUT_MS / 2);
        assert_int_equal(resume(w, sessions[i], true), 0);
    }
    expect_expiry_in(w, sessions[0], 0);
}

static void failed_and_repeated_resumes_do_not_postpone_expiry(void **state)
{
    struct world *w = *state;
    uint64_t sessions[2];

    inherit(w, sessions, 2);
    world_lead(w);
    assert_int_equal(resume(w, sessions[1], true), 0);
    pass(w, TIMEOUT_MS - 1000);
    assert_int_equal(resume(w, sessions[1], true), 0);
    assert_int_equal(resume(w, sessions[0], false), VXC_ESECRET);
    expect_expiry_in(w, sessions[0], 1000);
}

static void announce(struct world *w, const char *token)
{
    struct vxc_message m = message_of(VXC_KIND_HELLO);

    m.hello = (struct vxc_msg_hello){.version_min = 1,
                                     .version_max = 1,
                                     .features = VXC_FEATURE_RESUME,
                                     .token = vxc_slice_of_string(token)};
    client_open(w, &current);
    client_expect(&current, client_send(&current, &m), VXC_KIND_HELLO_REPLY, &m);
    client_close(&current);
}

static void only_one_authenticated_hello_per_session_postpones_expiry(void **state)
{
    struct world *w = *state;
    uint64_t session;

    inherit(w, &session, 1);
    world_lead(w);
    announce(w, "wrong");
    pass(w, TIMEOUT_MS);
    announce(w, "");
    pass(w, 1000);
    announce(w, "");
    expect_expiry_in(w, session, TIMEOUT_MS / 2 - 1000);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_connection_opened_before_the_election_can_resume_a_session_after_a_new_hello),
        TEST(a_connection_from_an_earlier_primary_term_cannot_resume_even_after_a_hello),
        TEST(after_bootstrap_a_client_is_sent_the_cluster_id_before_the_member_list),
        TEST(a_new_primary_postpones_session_expiry_while_other_sessions_keep_resuming),
        TEST(only_one_authenticated_hello_per_session_postpones_expiry),
        TEST(resumes_postpone_session_expiry_only_up_to_a_limit),
        TEST(failed_and_repeated_resumes_do_not_postpone_expiry),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
