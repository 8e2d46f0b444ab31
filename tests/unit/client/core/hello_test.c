/* The client refuses a cluster that does not keep writes in order. */
#include "unit/client/peer_session.h"

struct node {
    uint64_t features;
    bool is_primary, has_cluster_id;
};

static const struct node old_primary = {0, true, true}, old_follower = {0, false, true},
                         stateless = {0, false, false}, primary = {PEER_FEATURE_ORDER, true, true};

static struct peer p;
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

static struct vxc_message hello_of(struct node node)
{
    return (struct vxc_message){.kind = VXC_KIND_HELLO_REPLY,
                                .hello_reply = {.features = node.features,
                                                .node_id = 5,
                                                .cluster_id = vxc_slice_of_string(
                                                    node.has_cluster_id ? "0123456789abcdef" : ""),
                                                .server_version = vxc_slice_of_string("0.4.0"),
                                                .primary = node.is_primary}};
}

static int greet(struct node node)
{
    const struct vxc_message reply = hello_of(node);

    vxc_core_on_connected(p.core, p.now_ms);
    p.at = p.taken.size = 0;
    assert_true(peer_next(&p, &frame, &m));
    return peer_reply(&p, &reply, frame.request_id);
}

static void assert_refused(struct node node)
{
    assert_int_equal(greet(node), VXC_ENOTPRIMARY);
    assert_false(peer_next(&p, &frame, &m));
    vxc_core_on_disconnected(p.core, "refused");
}

static void requests_are_not_sent_and_fail_with_the_remedy(void **state)
{
    static struct outcome outcomes[2];

    (void)state;
    assert_int_equal(peer_submit(&p, VXC_CALL_STATUS, p.now_ms + 3000, &outcomes[0]), 0);
    assert_refused(old_follower);
    assert_int_equal(peer_submit(&p, VXC_CALL_MAP_PUT, p.now_ms + 3000, &outcomes[1]), 0);
    assert_refused(old_primary);
    assert_int_equal(greet(stateless), VXC_ENOTPRIMARY); /* this does not hide the cause */
    vxc_core_on_disconnected(p.core, "not the primary");
    assert_int_equal(vxc_core_tick(p.core, p.now_ms + 3000, NULL), 0);
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(outcomes[i].code, VXC_ENOTPRIMARY);
        assert_non_null(strstr(outcomes[i].message, "node 5 (release 0.4.0) is not supported"));
        assert_non_null(strstr(outcomes[i].message, "upgrade all servers"));
    }
}

static void a_session_opens_only_after_the_cluster_has_migrated(void **state)
{
    static struct session_done done;

    (void)state;
    assert_int_equal(vxc_core_establish_session(p.core, 0, vxc_slice(NULL, 0), 1, 9000,
                                                vxc_slice(NULL, 0), &done, on_session_done),
                     0);
    assert_refused(old_primary);
    assert_int_equal(done.count, 0);
    assert_int_equal(greet(primary), 0);
    assert_true(peer_next(&p, &frame, &m));
    assert_int_equal(frame.kind, VXC_KIND_SESSION_OPEN);
    assert_false(vxc_core_found_unsupported_server(p.core));
}

static void a_node_without_state_is_used_until_it_joins_an_unsupported_cluster(void **state)
{
    static struct outcome status;
    const struct vxc_message joined = hello_of(old_follower);

    (void)state;
    assert_int_equal(peer_submit(&p, VXC_CALL_STATUS, UINT64_MAX, &status), 0);
    assert_int_equal(greet(stateless), 0);
    assert_true(peer_next(&p, &frame, &m));
    assert_int_equal(frame.kind, VXC_KIND_STATUS);
    assert_int_equal(peer_send(&p, &joined, VXC_FRAME_EVENT, 0), VXC_ENOTPRIMARY);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(requests_are_not_sent_and_fail_with_the_remedy),
        TEST(a_session_opens_only_after_the_cluster_has_migrated),
        TEST(a_node_without_state_is_used_until_it_joins_an_unsupported_cluster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
