/* The core and the router across sites: epochs, the round trips of a reconnect, and the staleness
 * limit. */
#include "unit/client/peer_session.h"

#include "client/connection/router.h"

enum { CLUSTER = 1, RESTORED = 2 };

struct fixture {
    struct peer peer; /* first: the data of the core's callbacks */
    struct vxc_router router;
    struct vxc_frame frame; /* the last one that the core sent */
    struct vxc_message message;
    struct session_done done;
    struct outcome outcomes[3];
    struct vxc_slice site; /* in hello replies */
};

struct node {
    uint64_t epoch;
    const char *primary; /* NULL: it is the primary itself */
    uint8_t cluster;
};

static void on_members(void *data, const struct vxc_slice *addresses, size_t count)
{
    vxc_router_replace_learned_endpoints(&((struct fixture *)data)->router, addresses, count);
}

static int setup(void **state)
{
    struct fixture *f = calloc(1, sizeof *f);
    const struct vxc_core_options options = {.client_name = "test",
                                             .namespace_name = vxc_slice_of_string("shop"),
                                             .ping_interval_ms = 20000,
                                             .data = f,
                                             .on_notice = peer_on_notice,
                                             .on_members = on_members,
                                             .router = &f->router};

    f->peer.now_ms = 1000;
    assert_int_equal(vxc_router_init(&f->router, "a:1,a:2", false, 7, NULL), 0);
    assert_int_equal(vxc_core_create(&options, &f->peer.core), 0);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    peer_deinit(*state);
    free(*state);
    return 0;
}

/* The kind of the next frame other than member_list, or 0. */
static uint16_t next(struct fixture *f)
{
    while (peer_next(&f->peer, &f->frame, &f->message)) {
        if (f->frame.kind != VXC_KIND_MEMBER_LIST) {
            return f->frame.kind;
        }
    }
    return 0;
}

static uint32_t expect(struct fixture *f, uint16_t kind)
{
    assert_int_equal(next(f), kind);
    return f->frame.request_id;
}

static int hello_reply(struct fixture *f, uint32_t request_id, struct node node)
{
    const uint8_t id[16] = {node.cluster};
    struct vxc_message m = {.kind = VXC_KIND_HELLO_REPLY};

    m.hello_reply = (struct vxc_msg_hello_reply){
        .version = 1,
        .features = PEER_FEATURE_ORDER,
        .node_id = (uint64_t)atoi(vxc_router_endpoint(&f->router)->port),
        .cluster_id = vxc_slice(id, sizeof id),
        .primary = node.primary == NULL,
        .primary_address = vxc_slice_of_string(node.primary == NULL ? "" : node.primary),
        .epoch = node.epoch,
        .site = f->site};
    return peer_reply(&f->peer, &m, request_id);
}

static void leave(struct fixture *f, int why)
{
    vxc_router_on_disconnect(&f->router, f->peer.now_ms, why,
                             vxc_core_primary_address(f->peer.core));
    vxc_core_on_disconnected(f->peer.core, "the test");
}

/* Connects to the router's place and responds to the first hello, which must be sent alone. */
static int greet(struct fixture *f, struct node node)
{
    vxc_core_on_connected(f->peer.core, f->peer.now_ms);
    f->peer.at = f->peer.taken.size = 0;
    const uint32_t request_id = expect(f, VXC_KIND_HELLO);
    assert_int_equal(next(f), 0);
    const int rv = hello_reply(f, request_id, node);
    if (rv != 0) {
        leave(f, rv);
    }
    return rv;
}

static void assert_at(const struct fixture *f, const char *address)
{
    char text[VXC_ENDPOINT_TEXT_SIZE];

    vxc_endpoint_format(vxc_router_endpoint(&f->router), text);
    assert_string_equal(text, address);
}

static void submit(struct fixture *f, int operation, size_t outcome)
{
    assert_int_equal(peer_submit(&f->peer, operation, f->peer.now_ms + 3000, &f->outcomes[outcome]),
                     0);
}

static void submit_stale(struct fixture *f)
{
    struct vxc_request get = vxc_request(VXC_CALL_MAP_GET);

    get.flags = VXC_REQUEST_STALE;
    f->outcomes[0] = (struct outcome){0};
    assert_int_equal(vxc_core_submit(f->peer.core, &get, f->peer.now_ms, f->peer.now_ms + 3000,
                                     &f->outcomes[0], on_outcome, NULL),
                     0);
}

static int tick(struct fixture *f, uint64_t after_ms)
{
    f->peer.now_ms += after_ms;
    return vxc_core_tick(f->peer.core, f->peer.now_ms, NULL);
}

/* Session 42 holds a lock on the primary a:1 in epoch 1. */
static void hold_lock(struct fixture *f)
{
    struct vxc_message granted = {.kind = VXC_KIND_LOCK_REPLY};

    assert_int_equal(vxc_core_establish_session(f->peer.core, 0, vxc_slice(NULL, 0), 1, 9000,
                                                vxc_slice(NULL, 0), &f->done, on_session_done),
                     0);
    assert_int_equal(greet(f, (struct node){1, NULL, CLUSTER}), 0);
    peer_grant_session(&f->peer, expect(f, VXC_KIND_SESSION_OPEN), 42, false, false);
    submit(f, VXC_CALL_LOCK_ACQUIRE, 0);
    granted.lock_reply = (struct vxc_msg_lock_reply){.index = 900, .acquired = true, .token = 7};
    assert_int_equal(peer_reply(&f->peer, &granted, expect(f, VXC_KIND_LOCK_ACQUIRE)), 0);
    assert_true(vxc_core_holds_lock(f->peer.core, vxc_slice_of_string("m"), f->peer.now_ms));
}

/* Pushes the members a:1, a:2, b:3 and b:4. */
static void push_members(struct fixture *f)
{
    static const char *const addresses[] = {"a:1", "a:2", "b:3", "b:4"};
    struct vxc_message page = {.kind = VXC_KIND_PAGE_REPLY};
    struct vxc_buffer rows = {0};

    for (uint64_t i = 0; i < 4; i++) {
        struct vxc_message m = {.kind = VXC_KIND_MEMBER_INFO};
        struct vxc_buffer record = {0};

        m.member_info = (struct vxc_msg_member_info){.id = i + 1,
                                                     .address = vxc_slice_of_string(addresses[i]),
                                                     .site = vxc_slice(addresses[i], 1)};
        assert_int_equal(vxc_message_encode(&m, &record), 0);
        assert_int_equal(vxc_buffer_put_bytes(&rows, vxc_slice(NULL, 0)), 0);
        assert_int_equal(vxc_buffer_put_bytes(&rows, vxc_buffer_slice(&record)), 0);
        vxc_buffer_free(&record);
    }
    page.page_reply.rows = (struct vxc_list){4, vxc_buffer_slice(&rows)};
    assert_int_equal(peer_send(&f->peer, &page, VXC_FRAME_EVENT, 0), 0);
    vxc_buffer_free(&rows);
}

/* ---- epochs ---- */

static void a_node_of_an_older_epoch_gets_no_request_and_its_redirect_is_ignored(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(greet(f, (struct node){2, NULL, CLUSTER}), 0);
    leave(f, VXC_ECLOSED);
    submit_stale(f);
    assert_int_equal(greet(f, (struct node){1, "old:9", CLUSTER}), VXC_ECONFLICT);
    assert_int_equal(greet(f, (struct node){1, NULL, CLUSTER}), VXC_ECONFLICT);
    assert_int_equal(greet(f, (struct node){1, "", 0}), VXC_ECONFLICT); /* it has no state */
    assert_int_equal(f->router.count, 2);
    assert_int_equal(tick(f, 3000), 0);
    assert_int_equal(f->outcomes[0].code, VXC_ENOTPRIMARY);
    assert_non_null(strstr(f->outcomes[0].message, "no usable node in epoch 2"));
    assert_int_equal(greet(f, (struct node){3, NULL, CLUSTER}), 0);
    assert_int_equal(vxc_router_epoch(&f->router), 3);
    assert_false(vxc_router_last_node_has_old_epoch(&f->router, NULL));
}

static void epochs_are_compared_within_a_cluster(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(greet(f, (struct node){2, NULL, CLUSTER}), 0);
    leave(f, VXC_ECLOSED);
    assert_int_equal(greet(f, (struct node){1, NULL, RESTORED}), 0);
    assert_int_equal(vxc_router_epoch(&f->router), 1);
    leave(f, VXC_ECLOSED);
    assert_int_equal(greet(f, (struct node){1, NULL, CLUSTER}), VXC_ECONFLICT);
    assert_int_equal(f->router.cluster_id[0], RESTORED);
}

static void the_least_recently_seen_cluster_is_forgotten(void **state)
{
    static const uint8_t first[16] = {1}, second[16] = {2};
    struct vxc_cluster_epoch_table epochs = {0};

    (void)state;
    for (uint8_t i = 2; i < 2 + VXC_CLIENT_CLUSTERS_MAX; i++) {
        vxc_epochs_note(&epochs, first, i == 2 ? 5 : 1);
        vxc_epochs_note(&epochs, (const uint8_t[16]){i}, 2);
    }
    assert_int_equal(vxc_epochs_highest(&epochs, first), 5);
    assert_int_equal(vxc_epochs_highest(&epochs, second), 0);
}

static void a_higher_epoch_closes_the_connection_and_puts_locks_in_doubt(void **state)
{
    struct fixture *f = *state;

    hold_lock(f);
    vxc_router_note_epoch(&f->router, 2); /* as a scout does */
    assert_false(vxc_core_holds_lock(f->peer.core, vxc_slice_of_string("m"), f->peer.now_ms));
    assert_int_equal(tick(f, 0), VXC_ECONFLICT);
    assert_int_equal(peer_notices(&f->peer, VXC_NOTICE_SESSION_DOUBTFUL), 1);
}

static void push_event(struct fixture *f, uint64_t index)
{
    struct vxc_message m = {.kind = VXC_KIND_EVENT_DATA};

    m.event_data = (struct vxc_msg_event_data){
        .index = index, .watch = 1, .kind = VXC_WATCHED_MAP, .type = VXC_NOTICE_PUT};
    assert_int_equal(peer_send(&f->peer, &m, VXC_FRAME_EVENT, 0), 0);
}

static void a_failover_loses_the_session_and_its_log_indexes(void **state)
{
    struct fixture *f = *state;

    hold_lock(f);
    push_event(f, 950);
    submit(f, VXC_CALL_COUNTER_ADD, 1);
    (void)expect(f, VXC_KIND_COUNTER_ADD);
    leave(f, VXC_ETIMEOUT);
    submit(f, VXC_CALL_COUNTER_ADD, 2);

    assert_int_equal(greet(f, (struct node){2, NULL, CLUSTER}), 0);
    const uint32_t resume = expect(f, VXC_KIND_SESSION_RESUME);
    const uint32_t sent = expect(f, VXC_KIND_COUNTER_ADD), unsent = expect(f, VXC_KIND_COUNTER_ADD);
    assert_int_equal(peer_fail_with(&f->peer, resume, VXC_ESESSION, "site b is active"), 0);
    assert_int_equal(peer_fail(&f->peer, sent, VXC_ESESSION), 0);
    assert_int_equal(peer_fail(&f->peer, unsent, VXC_ESESSION), 0);
    assert_int_equal(f->outcomes[1].code, VXC_EUNKNOWN);
    assert_int_equal(f->outcomes[2].code, VXC_ESESSION);
    assert_int_equal(f->outcomes[1].count + f->outcomes[2].count, 2);
    assert_string_equal(vxc_core_lost_reason(f->peer.core), "site b is active");
    assert_string_equal(f->peer.lost_names, "m ");

    assert_int_equal(vxc_core_establish_session(f->peer.core, 0, vxc_slice(NULL, 0), 1, 9000,
                                                vxc_slice(NULL, 0), &f->done, on_session_done),
                     0);
    peer_grant_session(&f->peer, expect(f, VXC_KIND_SESSION_OPEN), 43, false, false);
    assert_int_equal(next(f), 0); /* neither write is repeated in the new session */
    push_event(f, 800);
    assert_int_equal(peer_notices(&f->peer, VXC_NOTICE_PUT), 2);
    leave(f, VXC_ECLOSED);
    assert_int_equal(greet(f, (struct node){2, NULL, CLUSTER}), 0);
    (void)expect(f, VXC_KIND_SESSION_RESUME);
    assert_int_equal(f->message.session_resume.last_event_index, 799);
}

/* ---- switchover ---- */

static void after_a_redirect_the_hello_resume_and_write_are_pipelined_to_the_primary(void **state)
{
    struct fixture *f = *state;

    hold_lock(f);
    submit(f, VXC_CALL_MAP_PUT, 0);
    assert_int_equal(peer_fail_with(&f->peer, expect(f, VXC_KIND_MAP_PUT), VXC_ENOTPRIMARY, "b:3"),
                     VXC_ENOTPRIMARY);
    leave(f, VXC_ENOTPRIMARY);
    submit(f, VXC_CALL_MAP_GET, 1);
    submit(f, VXC_CALL_COUNTER_ADD, 2);

    assert_at(f, "b:3");
    assert_int_equal(greet(f, (struct node){1, "b:4", CLUSTER}), VXC_ENOTPRIMARY);
    assert_int_equal(greet(f, (struct node){1, NULL, CLUSTER}), 0);
    const uint32_t hello = expect(f, VXC_KIND_HELLO);
    assert_int_equal(f->message.hello.namespace_name.size, 4);
    const uint32_t resume = expect(f, VXC_KIND_SESSION_RESUME), put = expect(f, VXC_KIND_MAP_PUT);
    assert_int_equal(next(f), 0); /* the read waits for the session, and keeps its position */

    assert_int_equal(hello_reply(f, hello, (struct node){1, NULL, CLUSTER}), 0);
    peer_grant_session(&f->peer, resume, 42, true, false);
    assert_int_equal(peer_value(&f->peer, put, NULL), 0);
    assert_int_equal(f->outcomes[0].count, 1);
    assert_int_equal(f->outcomes[0].code, 0);
    (void)expect(f, VXC_KIND_MAP_GET);
    (void)expect(f, VXC_KIND_COUNTER_ADD);
    assert_int_equal(next(f), 0);
    assert_true(vxc_core_holds_lock(f->peer.core, vxc_slice_of_string("m"), f->peer.now_ms));
}

static void a_write_behind_an_unanswered_resume_may_have_been_applied(void **state)
{
    struct fixture *f = *state;

    hold_lock(f);
    leave(f, VXC_ECLOSED);
    submit(f, VXC_CALL_COUNTER_ADD, 0);
    assert_int_equal(greet(f, (struct node){1, NULL, CLUSTER}), 0);
    peer_take(&f->peer, SIZE_MAX);
    leave(f, VXC_ECLOSED);
    assert_int_equal(greet(f, (struct node){1, NULL, CLUSTER}), 0);
    assert_int_equal(peer_fail(&f->peer, expect(f, VXC_KIND_SESSION_RESUME), VXC_ESESSION), 0);
    assert_int_equal(f->outcomes[0].code, VXC_EUNKNOWN);
}

static void
a_non_default_site_in_the_hello_implies_multiple_sites_if_the_layout_is_unknown(void **state)
{
    const struct {
        const char *site;
        enum vxc_site_layout before, after;
    } cases[] = {{"", VXC_LAYOUT_UNKNOWN, VXC_LAYOUT_UNKNOWN},
                 {"default", VXC_LAYOUT_UNKNOWN, VXC_LAYOUT_UNKNOWN},
                 {"b", VXC_LAYOUT_UNKNOWN, VXC_LAYOUT_SITES},
                 {"b", VXC_LAYOUT_ONE_SITE, VXC_LAYOUT_ONE_SITE}};
    struct fixture *f = *state;

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        f->site = vxc_slice_of_string(cases[i].site);
        f->router.layout = cases[i].before;
        assert_int_equal(greet(f, (struct node){1, NULL, CLUSTER}), 0);
        assert_int_equal(f->router.layout, cases[i].after);
        leave(f, VXC_ECLOSED);
    }
}

static void the_search_for_a_new_primary_starts_in_the_same_site(void **state)
{
    struct fixture *f = *state;
    const uint64_t began_ms = f->peer.now_ms;
    uint64_t now_ms = began_ms;

    assert_int_equal(greet(f, (struct node){1, NULL, CLUSTER}), 0);
    push_members(f);
    assert_int_equal(f->router.layout, VXC_LAYOUT_SITES);
    vxc_router_on_node_usable(&f->router);
    leave(f, VXC_ECLOSED);

    struct vxc_router named = f->router;
    vxc_router_on_disconnect(&named, now_ms, VXC_ENOTPRIMARY, "b:4");
    assert_string_equal(vxc_router_endpoint(&named)->port, "4");
    assert_true(vxc_router_due_ms(&named) <= now_ms);

    while (vxc_router_endpoint(&f->router)->host[0] == 'a') {
        assert_true(now_ms <= began_ms + VXC_CLIENT_NEARBY_MS);
        now_ms = vxc_router_due_ms(&f->router) > now_ms ? vxc_router_due_ms(&f->router) : now_ms;
        vxc_router_on_disconnect(&f->router, now_ms, VXC_ENOTPRIMARY, "");
    }
    assert_int_equal(vxc_router_due_ms(&f->router), began_ms + VXC_CLIENT_NEARBY_MS);
}

static void a_failover_request_is_neither_redirected_nor_retried(void **state)
{
    static const int codes[] = {VXC_ENOTPRIMARY, VXC_EBUSY, VXC_EUNKNOWN};
    struct fixture *f = *state;

    submit(f, VXC_CALL_SITE_FAILOVER, 0);
    assert_int_equal(greet(f, (struct node){1, "a:2", CLUSTER}), 0);
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        assert_int_equal(peer_fail(&f->peer, expect(f, VXC_KIND_SITE_FAILOVER), codes[i]), 0);
        assert_int_equal(f->outcomes[0].code, codes[i]);
        submit(f, VXC_CALL_SITE_FAILOVER, 0);
    }
    submit(f, VXC_CALL_SITE_SWITCHOVER, 1);
    peer_take(&f->peer, SIZE_MAX);
    leave(f, VXC_ECLOSED);
    assert_int_equal(f->outcomes[0].code, VXC_EUNKNOWN);
    assert_int_equal(greet(f, (struct node){1, NULL, CLUSTER}), 0);
    (void)expect(f, VXC_KIND_SITE_SWITCHOVER);
}

/* ---- the staleness limit ---- */

static void fall_back(struct fixture *f, uint32_t staleness_ms)
{
    vxc_core_set_max_staleness(f->peer.core, staleness_ms);
    submit_stale(f);
    assert_int_equal(greet(f, (struct node){1, "a:2", CLUSTER}), 0);
    assert_int_equal(peer_fail_with(&f->peer, expect(f, VXC_KIND_MAP_GET), VXC_ENOTPRIMARY, "a:2"),
                     VXC_ENOTPRIMARY);
    leave(f, VXC_ENOTPRIMARY);
    assert_at(f, "a:2");
}

static void stale_reads_move_back_from_the_primary_to_the_first_endpoint_after_a_delay(void **state)
{
    struct fixture *f = *state;

    fall_back(f, 300);
    assert_int_equal(greet(f, (struct node){1, NULL, CLUSTER}), 0);
    assert_int_equal(peer_value(&f->peer, expect(f, VXC_KIND_MAP_GET), "v"), 0);
    f->peer.now_ms += VXC_CLIENT_RETURN_MS - 1;
    submit(f, VXC_CALL_MAP_PUT, 1); /* it postpones the return */
    assert_int_equal(peer_value(&f->peer, expect(f, VXC_KIND_MAP_PUT), NULL), 0);
    f->peer.now_ms += VXC_CLIENT_RETURN_MS - 1;
    submit_stale(f);
    assert_int_equal(peer_value(&f->peer, expect(f, VXC_KIND_MAP_GET), "v"), 0);

    f->peer.now_ms++;
    submit_stale(f);
    assert_int_equal(next(f), 0);
    assert_int_equal(tick(f, 0), VXC_ENOTPRIMARY);
    leave(f, VXC_ENOTPRIMARY);
    assert_at(f, "a:1");
    assert_int_equal(greet(f, (struct node){1, "a:2", CLUSTER}), 0);
    assert_int_equal(peer_value(&f->peer, expect(f, VXC_KIND_MAP_GET), "v"), 0);
    assert_false(vxc_core_is_searching_for_primary(f->peer.core));
    f->peer.now_ms += VXC_CLIENT_RETURN_MS;
    submit_stale(f);
    (void)expect(f, VXC_KIND_MAP_GET);
}

static void stale_reads_without_a_lag_limit_also_move_back_to_the_first_endpoint(void **state)
{
    struct fixture *f = *state;

    fall_back(f, 0);
    assert_int_equal(greet(f, (struct node){2, NULL, CLUSTER}), 0);
    assert_int_equal(peer_value(&f->peer, expect(f, VXC_KIND_MAP_GET), "v"), 0);
    f->peer.now_ms += VXC_CLIENT_RETURN_MS;
    submit_stale(f);
    assert_int_equal(tick(f, 0), VXC_ENOTPRIMARY);
    leave(f, VXC_ENOTPRIMARY);
    assert_at(f, "a:1");
}

static void a_client_with_a_session_stays_on_the_primary_for_stale_reads(void **state)
{
    struct fixture *f = *state;

    vxc_core_set_max_staleness(f->peer.core, 300);
    leave(f, VXC_ECLOSED);
    hold_lock(f);
    assert_at(f, "a:2");
    f->peer.now_ms += VXC_CLIENT_RETURN_MS;
    submit_stale(f);
    (void)expect(f, VXC_KIND_MAP_GET);
}

static void a_stale_read_that_no_node_can_serve_fails_with_a_replication_lag_error(void **state)
{
    struct fixture *f = *state;

    fall_back(f, 300);
    assert_int_equal(tick(f, 3000), 0);
    assert_int_equal(f->outcomes[0].code, VXC_ENOTPRIMARY);
    assert_non_null(strstr(f->outcomes[0].message, "replication lag"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_node_of_an_older_epoch_gets_no_request_and_its_redirect_is_ignored),
        TEST(epochs_are_compared_within_a_cluster),
        TEST(the_least_recently_seen_cluster_is_forgotten),
        TEST(a_higher_epoch_closes_the_connection_and_puts_locks_in_doubt),
        TEST(a_failover_loses_the_session_and_its_log_indexes),
        TEST(after_a_redirect_the_hello_resume_and_write_are_pipelined_to_the_primary),
        TEST(a_write_behind_an_unanswered_resume_may_have_been_applied),
        TEST(a_non_default_site_in_the_hello_implies_multiple_sites_if_the_layout_is_unknown),
        TEST(the_search_for_a_new_primary_starts_in_the_same_site),
        TEST(a_failover_request_is_neither_redirected_nor_retried),
        TEST(stale_reads_move_back_from_the_primary_to_the_first_endpoint_after_a_delay),
        TEST(stale_reads_without_a_lag_limit_also_move_back_to_the_first_endpoint),
        TEST(a_client_with_a_session_stays_on_the_primary_for_stale_reads),
        TEST(a_stale_read_that_no_node_can_serve_fails_with_a_replication_lag_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
