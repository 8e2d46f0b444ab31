/* Requests that list or change the members, transfer the primary role or make a checkpoint. */
#include "unit/gateway/request_fixture.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static uint32_t member_add(struct client *c, uint64_t id, const char *address)
{
    struct vxc_message m = message_of(VXC_KIND_MEMBER_ADD);

    m.member_add.id = id;
    m.member_add.address = text(address);
    return client_send(c, &m);
}

static uint32_t member_remove(struct client *c, uint64_t id)
{
    struct vxc_message m = message_of(VXC_KIND_MEMBER_REMOVE);

    m.member_remove.id = id;
    return client_send(c, &m);
}

static uint32_t member_transfer(struct client *c, uint64_t id)
{
    struct vxc_message m = message_of(VXC_KIND_MEMBER_TRANSFER);

    m.member_transfer.id = id;
    return client_send(c, &m);
}

static uint64_t add_member(struct world *w, struct client *c, uint64_t id, const char *address)
{
    uint32_t request = member_add(c, id, address);
    struct vxc_message m;

    world_commit(w);
    client_expect(c, request, VXC_KIND_NUMBER_REPLY, &m);
    assert_true(m.number_reply.found);
    return (uint64_t)m.number_reply.number;
}

static void have_members(struct world *w, uint32_t count)
{
    w->replica.member_count = count;
    for (uint32_t i = 0; i < count; i++) {
        w->replica.members[i] = (struct vxc_replica_member){
            .id = i + 1, .role = VXC_MEMBER_VOTER, .match_index = 10 + i, .since_contact_ms = i};
    }
}

static void members_are_listed_with_role_and_address(void **state)
{
    struct world *w = *state;
    struct vxc_message m = message_of(VXC_KIND_MEMBER_LIST);
    struct vxc_message info;
    struct vxc_slice key;
    struct vxc_slice value;
    struct client c;

    client_open(w, &c);
    have_members(w, 2);
    w->replica.members[2] = w->replica.members[0]; /* in no order */
    w->replica.members[0] = (struct vxc_replica_member){
        .id = 9, .role = VXC_MEMBER_STANDBY, .since_contact_ms = UINT64_MAX};
    w->replica.member_count = 3;
    client_expect(&c, client_send(&c, &m), VXC_KIND_PAGE_REPLY, &m);
    assert_int_equal(m.page_reply.rows.count, 3);

    assert_true(vxc_list_next_pair(&m.page_reply.rows, &key, &value));
    assert_int_equal(vxc_load_be64(key.data), 1);
    assert_int_equal(vxc_message_decode(VXC_KIND_MEMBER_INFO, value, &info), 0);
    assert_int_equal(info.member_info.role, 2);
    assert_slice_is(info.member_info.address, "10.0.0.1:7400");
    assert_false(info.member_info.silent_ms.present); /* of itself */

    assert_true(vxc_list_next_pair(&m.page_reply.rows, &key, &value));
    assert_int_equal(vxc_message_decode(VXC_KIND_MEMBER_INFO, value, &info), 0);
    assert_int_equal(info.member_info.id, 2);
    assert_int_equal(info.member_info.role, 1);
    assert_int_equal(info.member_info.match_index, 11);
    assert_slice_is(info.member_info.address, "10.0.0.2:7400");
    assert_true(info.member_info.silent_ms.present);
    assert_int_equal(info.member_info.silent_ms.number, 1);

    assert_true(vxc_list_next_pair(&m.page_reply.rows, &key, &value));
    assert_int_equal(vxc_message_decode(VXC_KIND_MEMBER_INFO, value, &info), 0);
    assert_int_equal(info.member_info.id, 9);
    assert_int_equal(info.member_info.role, 0);
    assert_int_equal(info.member_info.address.size, 0);
    assert_false(info.member_info.silent_ms.present); /* never heard */
    client_close(&c);
}

static void a_member_row_is_committed_before_the_configuration_change(void **state)
{
    struct world *w = *state;
    struct vxc_member_view view;
    struct client c;
    struct vxc_message m;
    uint32_t id;

    client_open(w, &c);
    have_members(w, 1);
    id = member_add(&c, 0, "10.0.0.7:7400");
    assert_int_equal(w->replica.added, UINT64_MAX); /* its row is not committed yet */
    world_commit(w);
    assert_int_equal(w->replica.added, 2);
    client_expect(&c, id, VXC_KIND_NUMBER_REPLY, &m);
    assert_int_equal(m.number_reply.number, 2);
    assert_int_equal(vxc_fsm_member(w->state.fsm, 2, &view), 0);
    assert_slice_is(view.address, "10.0.0.7:7400");
    assert_int_equal(view.incarnation, 0);
    client_close(&c);
}

static void ids_of_members_are_never_used_again(void **state)
{
    struct world *w = *state;
    struct vxc_message m;
    struct client c;
    uint32_t id;

    client_open(w, &c);
    have_members(w, 3);
    assert_int_equal(add_member(w, &c, 0, "10.0.0.4:7400"), 4);
    id = member_remove(&c, 4);
    world_commit(w);
    client_expect(&c, id, VXC_KIND_DONE_REPLY, &m);
    assert_int_equal(add_member(w, &c, 0, "10.0.0.4:7400"), 5);
    client_expect_error(&c, member_add(&c, 4, "10.0.0.4:7400"), VXC_EEXISTS, "cannot be reused");
    client_expect_error(&c, member_add(&c, 3, "10.0.0.3:7400"), VXC_EEXISTS, "already exists");
    client_expect_error(&c, member_add(&c, 0, "nowhere"), VXC_EINVAL, "HOST:PORT");
    client_expect_error(&c, member_add(&c, 0, "localhost:7409"), VXC_EINVAL, "loopback address");
    client_close(&c);
}

static void a_retried_member_add_reuses_the_id_of_the_failed_attempt(void **state)
{
    struct world *w = *state;
    struct client c;
    uint32_t id;

    client_open(w, &c);
    have_members(w, 3);
    w->replica.change_code = VXC_EBUSY;
    w->replica.change_text = "a change is under way";
    id = member_add(&c, 0, "10.0.0.4:7400");
    world_commit(w);
    client_expect_error(&c, id, VXC_EBUSY, "a change is under way");
    w->replica.change_code = 0;
    assert_int_equal(add_member(w, &c, 0, "10.0.0.5:7400"), 5); /* another node */
    assert_int_equal(add_member(w, &c, 0, "10.0.0.4:7400"), 4);
    client_close(&c);
}

static void a_retry_completes_an_interrupted_member_removal(void **state)
{
    struct world *w = *state;
    struct vxc_member_view view;
    struct vxc_message m;
    struct client c;
    uint32_t id;

    client_open(w, &c);
    have_members(w, 3);
    assert_int_equal(add_member(w, &c, 0, "10.0.0.4:7400"), 4);
    w->replica.member_count--; /* the primary before came so far */
    w->replica.removed = UINT64_MAX;
    id = member_remove(&c, 4);
    world_commit(w);
    client_expect(&c, id, VXC_KIND_DONE_REPLY, &m);
    assert_int_equal(w->replica.removed, UINT64_MAX);
    assert_int_equal(vxc_fsm_member(w->state.fsm, 4, &view), 0);
    assert_true(view.is_removed);
    client_close(&c);
}

static void a_new_primary_marks_members_outside_the_configuration_as_removed(void **state)
{
    struct world *w = *state;
    uint8_t life[8] = {1};
    struct vxc_member_view view;

    have_members(w, 2);
    for (int64_t id = 1; id <= 3; id++) {
        (void)fixture_run(&w->state, &(struct vxc_command){.op = VXC_OP_MEMBER_SET,
                                                           .a = id,
                                                           .b = 77,
                                                           .name = text("10.0.0.9:7400"),
                                                           .value = vxc_slice(life, 8)});
    }
    world_follow(w, 2);
    world_lead(w);
    world_commit(w);
    assert_int_equal(vxc_fsm_member(w->state.fsm, 2, &view), 0);
    assert_false(view.is_removed);
    assert_int_equal(vxc_fsm_member(w->state.fsm, 3, &view), 0);
    assert_true(view.is_removed);
}

static void a_concurrent_membership_change_is_rejected_as_busy(void **state)
{
    struct world *w = *state;
    struct vxc_message m;
    struct client a;
    struct client b;
    uint32_t id;

    client_open(w, &a);
    client_open(w, &b);
    have_members(w, 3);
    id = member_add(&a, 0, "10.0.0.4:7400");
    client_expect_error(&b, member_remove(&b, 3), VXC_EBUSY, "another membership change");
    world_commit(w);
    client_expect(&a, id, VXC_KIND_NUMBER_REPLY, &m);
    id = member_remove(&b, 3);
    world_commit(w);
    client_expect(&b, id, VXC_KIND_DONE_REPLY, &m);
    client_close(&a);
    client_close(&b);
}

static void a_membership_change_is_serialized_with_pipelined_requests(void **state)
{
    struct world *w = *state;
    struct vxc_message m = put_of("k", "v");
    struct client c;
    uint32_t ids[3];

    client_open(w, &c);
    have_members(w, 3);
    ids[0] = client_send(&c, &m);
    ids[1] = member_add(&c, 0, "10.0.0.4:7400");
    ids[2] = client_send(&c, &m);
    assert_int_equal(w->replica.proposal_count, 1);
    world_commit(w);
    client_expect(&c, ids[0], VXC_KIND_VALUE_REPLY, &m);
    client_expect(&c, ids[1], VXC_KIND_NUMBER_REPLY, &m);
    world_settle(w);
    client_send(&c, &(struct vxc_message){.kind = VXC_KIND_PING}); /* feeds what waited */
    world_commit(w);
    client_expect(&c, ids[2], VXC_KIND_VALUE_REPLY, &m);
    client_close(&c);
}

static void a_rejected_membership_change_reports_the_reason(void **state)
{
    struct world *w = *state;
    struct client c;

    client_open(w, &c);
    have_members(w, 2);
    w->replica.change_code = VXC_EINVAL;
    w->replica.change_text = "the cluster would shrink to one voter";
    client_expect_error(&c, member_remove(&c, 2), VXC_EINVAL, "shrink to one voter");
    client_expect_error(&c, member_transfer(&c, 2), VXC_EINVAL, "shrink to one voter");
    client_close(&c);
}

static void a_primary_transfer_request_is_answered_once_the_node_has_stepped_down(void **state)
{
    struct world *w = *state;
    struct vxc_message m;
    struct client c;
    uint32_t id;

    client_open(w, &c);
    have_members(w, 3);
    id = member_transfer(&c, 2);
    assert_int_equal(w->replica.transferred, 2);
    client_expect_nothing(&c);
    world_follow(w, 2);
    client_expect(&c, id, VXC_KIND_DONE_REPLY, &m);
    client_close(&c);
}

static void a_transfer_that_does_not_complete_times_out(void **state)
{
    struct world *w = *state;
    struct client c;
    uint32_t id;

    client_open(w, &c);
    have_members(w, 3);
    id = member_transfer(&c, 0);
    w->now_ms += 999;
    assert_true(vxc_gateway_turn(w->gateway) <= 1);
    client_expect_nothing(&c);
    w->now_ms += 1;
    (void)vxc_gateway_turn(w->gateway);
    world_settle(w);
    client_expect_error(&c, id, VXC_ETIMEOUT, "remains the primary; check the target");
    expect_read(&c, get(&c, "k"), NULL); /* its connection is served on */
    client_close(&c);
}

static void a_write_during_a_primary_transfer_waits_and_is_then_redirected_or_proposed(void **state)
{
    struct world *w = *state;
    struct client c;
    uint32_t id;

    client_open(w, &c);
    have_members(w, 3);
    (void)fixture_run(&w->state,
                      &(struct vxc_command){
                          .op = VXC_OP_MEMBER_SET, .a = 3, .b = 5, .name = text("10.0.0.3:7400")});
    w->replica.prepares_successor = true;
    id = put(&c, "k", "v");
    client_expect_nothing(&c);
    assert_int_equal(w->replica.proposal_count, 0);
    w->replica.prepares_successor = false;
    w->replica.successor = 3;
    world_settle(w);
    client_expect_error(&c, id, VXC_ENOTPRIMARY, "the primary is node 3 at 10.0.0.3:7400");

    w->replica.successor = 0;
    w->replica.prepares_successor = true;
    (void)put(&c, "k", "v");
    w->replica.prepares_successor = false; /* this transfer is abandoned */
    world_settle(w);
    assert_int_equal(w->replica.proposal_count, 1);
    world_commit(w);
    client_close(&c);
}

static void a_membership_change_completes_after_its_client_disconnects(void **state)
{
    struct world *w = *state;
    struct vxc_member_view view;
    struct client c;
    struct client other;
    struct vxc_message m;
    uint32_t id;

    client_open(w, &c);
    have_members(w, 3);
    (void)fixture_run(&w->state,
                      &(struct vxc_command){
                          .op = VXC_OP_MEMBER_SET, .a = 3, .b = 5, .name = text("10.0.0.3:7400")});
    (void)member_remove(&c, 3);
    client_close(&c);
    world_commit(w);
    assert_int_equal(vxc_fsm_member(w->state.fsm, 3, &view), 0);
    assert_true(view.is_removed);
    client_open(w, &other);
    (void)member_transfer(&other, 2);
    client_close(&other);
    client_open(w, &other);
    id = member_transfer(&other, 2); /* nobody holds the place */
    world_follow(w, 2);
    client_expect(&other, id, VXC_KIND_DONE_REPLY, &m);
    client_close(&other);
}

static void a_checkpoint_reply_contains_its_log_index(void **state)
{
    struct world *w = *state;
    struct vxc_message m = message_of(VXC_KIND_CHECKPOINT);
    struct client c;
    uint32_t id;

    client_open(w, &c);
    id = client_send(&c, &m);
    world_commit(w);
    client_expect(&c, id, VXC_KIND_DONE_REPLY, &m);
    assert_int_equal(m.done_reply.index, w->state.index - 1);
    world_follow(w, 2);
    m = message_of(VXC_KIND_CHECKPOINT);
    client_expect_error(&c, client_send(&c, &m), VXC_ENOTPRIMARY, "node 2");
    client_close(&c);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(members_are_listed_with_role_and_address),
        TEST(a_member_row_is_committed_before_the_configuration_change),
        TEST(ids_of_members_are_never_used_again),
        TEST(a_retried_member_add_reuses_the_id_of_the_failed_attempt),
        TEST(a_retry_completes_an_interrupted_member_removal),
        TEST(a_new_primary_marks_members_outside_the_configuration_as_removed),
        TEST(a_concurrent_membership_change_is_rejected_as_busy),
        TEST(a_membership_change_is_serialized_with_pipelined_requests),
        TEST(a_rejected_membership_change_reports_the_reason),
        TEST(a_primary_transfer_request_is_answered_once_the_node_has_stepped_down),
        TEST(a_transfer_that_does_not_complete_times_out),
        TEST(a_write_during_a_primary_transfer_waits_and_is_then_redirected_or_proposed),
        TEST(a_membership_change_completes_after_its_client_disconnects),
        TEST(a_checkpoint_reply_contains_its_log_index),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
