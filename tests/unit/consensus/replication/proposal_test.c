/* Open entry, bounds, first in first out. */
#include "consensus/policy/write_class.h"
#include "consensus/replication/proposal.h"

#include "base/error.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

static struct vxc_command put(const void *value, size_t size)
{
    return (struct vxc_command){.op = VXC_OP_MAP_PUT,
                                .name = vxc_slice_of_string("m"),
                                .key = vxc_slice_of_string("k"),
                                .value = vxc_slice(value, size)};
}

static uint32_t commands_in(struct vxc_slice entry)
{
    struct vxc_entry_head head;
    struct vxc_slice rest, bytes;

    assert_int_equal(vxc_entry_read_head(entry, &head, &rest), 0);
    for (uint32_t i = 0; i < head.count; i++) {
        struct vxc_command command;

        assert_int_equal(vxc_entry_next(&rest, &bytes), 0);
        assert_int_equal(vxc_command_decode(bytes, &command), 0);
    }
    assert_int_equal(rest.size, 0);
    return head.count;
}

struct failures {
    struct vxc_proposal *proposals[16];
    int codes[16];
    int count;
};

static void remember(void *data, struct vxc_proposal *proposal, int code)
{
    struct failures *failures = data;

    failures->proposals[failures->count] = proposal;
    failures->codes[failures->count++] = code;
}

/* ---- proposals ---- */

static void proposals_are_looked_up_by_index_term_and_position(void **state)
{
    struct vxc_proposals proposals;
    struct vxc_proposal a, b, c;
    struct vxc_command command = put("v", 1);

    (void)state;
    assert_int_equal(vxc_proposals_init(&proposals), 0);
    assert_int_equal(vxc_proposals_add(&proposals, &command, &a), 0);
    assert_int_equal(vxc_proposals_add(&proposals, &command, NULL), 0);
    assert_int_equal(vxc_proposals_add(&proposals, &command, &b), 0);
    assert_int_equal(commands_in(vxc_proposals_close_entry(&proposals, 7)), 3);
    vxc_proposals_on_submitted(&proposals, 10, 2);
    assert_int_equal(vxc_proposals_add(&proposals, &command, &c), 0);
    assert_int_equal(commands_in(vxc_proposals_close_entry(&proposals, 8)), 1);
    vxc_proposals_on_submitted(&proposals, 11, 2);
    assert_int_equal(vxc_proposals_in_flight(&proposals), 2);

    assert_false(vxc_proposals_is_oldest_entry(&proposals, 9, 2));
    assert_false(vxc_proposals_is_oldest_entry(&proposals, 10, 1)); /* another primary's entry */
    assert_true(vxc_proposals_is_oldest_entry(&proposals, 10, 2));
    assert_ptr_equal(vxc_proposals_take_waiter(&proposals, 0), &a);
    assert_null(vxc_proposals_take_waiter(&proposals, 1));
    assert_ptr_equal(vxc_proposals_take_waiter(&proposals, 2), &b);
    vxc_proposals_pop_applied(&proposals);
    assert_true(vxc_proposals_is_oldest_entry(&proposals, 11, 2));
    assert_ptr_equal(vxc_proposals_take_waiter(&proposals, 0), &c);
    vxc_proposals_pop_applied(&proposals);
    assert_int_equal(vxc_proposals_bytes(&proposals), 0);
    vxc_proposals_deinit(&proposals);
}

static void an_entry_without_commands_carries_only_its_timestamp(void **state)
{
    struct vxc_proposals proposals;
    struct vxc_entry_head head;
    struct vxc_slice rest;

    (void)state;
    assert_int_equal(vxc_proposals_init(&proposals), 0);
    assert_int_equal(vxc_entry_read_head(vxc_proposals_close_entry(&proposals, 99), &head, &rest),
                     0);
    assert_int_equal(head.count, 0);
    assert_int_equal(head.stamp_ms, 99);
    assert_int_equal(rest.size, 0);
    vxc_proposals_on_submitted(&proposals, 2, 2);
    assert_true(vxc_proposals_is_oldest_entry(&proposals, 2, 2));
    vxc_proposals_pop_applied(&proposals);
    vxc_proposals_deinit(&proposals);
}

static void step_down_fails_submitted_as_unknown_and_unsent_as_not_primary(void **state)
{
    struct vxc_proposals proposals;
    struct vxc_proposal a, b, c;
    struct vxc_command command = put("v", 1);
    struct failures failures = {0};

    (void)state;
    assert_int_equal(vxc_proposals_init(&proposals), 0);
    assert_int_equal(vxc_proposals_add(&proposals, &command, &a), 0);
    (void)vxc_proposals_close_entry(&proposals, 1);
    vxc_proposals_on_submitted(&proposals, 5, 2);
    assert_int_equal(vxc_proposals_add(&proposals, &command, &b), 0);
    assert_int_equal(vxc_proposals_add(&proposals, &command, NULL), 0);
    assert_int_equal(vxc_proposals_add(&proposals, &command, &c), 0);
    vxc_proposals_fail(&proposals, VXC_ENOTPRIMARY, &failures, remember);
    assert_int_equal(failures.count, 3);
    assert_ptr_equal(failures.proposals[0], &a);
    assert_int_equal(failures.codes[0], VXC_EUNKNOWN);
    assert_ptr_equal(failures.proposals[1], &b);
    assert_int_equal(failures.codes[1], VXC_ENOTPRIMARY);
    assert_ptr_equal(failures.proposals[2], &c);
    assert_int_equal(vxc_proposals_bytes(&proposals), 0);
    assert_int_equal(vxc_proposals_in_flight(&proposals), 0);
    assert_int_equal(vxc_proposals_add(&proposals, &command, &a), 0); /* usable afterwards */
    assert_int_equal(commands_in(vxc_proposals_close_entry(&proposals, 1)), 1);
    vxc_proposals_deinit(&proposals);
}

static void entry_closes_at_its_target_size(void **state)
{
    enum { VALUE = 10000 };
    static uint8_t value[VALUE];
    struct vxc_proposals proposals;
    struct vxc_command command = put(value, VALUE);
    int count = 0;

    (void)state;
    assert_int_equal(vxc_proposals_init(&proposals), 0);
    while (!vxc_proposals_would_overflow(&proposals, &command)) {
        assert_int_equal(vxc_proposals_add(&proposals, &command, NULL), 0);
        count++;
    }
    assert_true(proposals.open.size <= VXC_ENTRY_SIZE_TARGET);
    assert_true(proposals.open.size > VXC_ENTRY_SIZE_TARGET - 2 * VALUE);
    assert_int_equal(vxc_proposals_add(&proposals, &command, NULL), VXC_EBUSY);
    assert_int_equal(commands_in(vxc_proposals_close_entry(&proposals, 1)), (uint32_t)count);
    vxc_proposals_deinit(&proposals);
}

static void an_oversized_command_gets_its_own_entry(void **state)
{
    struct vxc_proposals proposals;
    uint8_t *value = calloc(1, VXC_VALUE_SIZE_MAX);
    struct vxc_command large = put(value, VXC_VALUE_SIZE_MAX);
    struct vxc_command small = put("v", 1);

    (void)state;
    assert_non_null(value);
    assert_int_equal(vxc_proposals_init(&proposals), 0);
    assert_false(vxc_proposals_would_overflow(&proposals, &large));
    assert_int_equal(vxc_proposals_add(&proposals, &large, NULL), 0);
    assert_true(vxc_proposals_would_overflow(&proposals, &small));
    assert_true(vxc_proposals_close_entry(&proposals, 1).size <= VXC_ENTRY_SIZE_MAX);
    vxc_proposals_on_submitted(&proposals, 2, 2);
    assert_true(proposals.open.capacity < VXC_ENTRY_SIZE_TARGET); /* given back */
    vxc_proposals_deinit(&proposals);
    free(value);
}

static void the_number_of_commands_per_entry_is_limited(void **state)
{
    struct vxc_proposals proposals;
    struct vxc_command command = {.op = VXC_OP_CHECKPOINT};

    (void)state;
    assert_int_equal(vxc_proposals_init(&proposals), 0);
    for (uint32_t i = 0; i < VXC_ENTRY_OPS_TARGET; i++) {
        assert_false(vxc_proposals_would_overflow(&proposals, &command));
        assert_int_equal(vxc_proposals_add(&proposals, &command, NULL), 0);
    }
    assert_true(vxc_proposals_would_overflow(&proposals, &command));
    assert_int_equal(commands_in(vxc_proposals_close_entry(&proposals, 1)), VXC_ENTRY_OPS_TARGET);
    vxc_proposals_deinit(&proposals);
}

static void the_number_of_pending_tiny_commands_is_limited(void **state)
{
    struct vxc_proposals proposals;
    struct vxc_command command = {.op = VXC_OP_CHECKPOINT};
    uint64_t index = 2;
    uint64_t count = 0;
    int rv;

    (void)state;
    assert_int_equal(vxc_proposals_init(&proposals), 0);
    while ((rv = vxc_proposals_add(&proposals, &command, NULL)) == 0) {
        count++;
        if (vxc_proposals_would_overflow(&proposals, &command)) {
            (void)vxc_proposals_close_entry(&proposals, 1);
            vxc_proposals_on_submitted(&proposals, index++, 2);
        }
    }
    assert_int_equal(rv, VXC_EBUSY);
    assert_true(count <= VXC_PROPOSALS_MAX);
    assert_true(count > VXC_PROPOSALS_MAX / 2);
    assert_true(vxc_proposals_bytes(&proposals) <= VXC_LOG_UNCOMMITTED_MAX);
    for (uint64_t i = 2; i < index; i++) {
        assert_true(vxc_proposals_is_oldest_entry(&proposals, i, 2));
        vxc_proposals_pop_applied(&proposals);
    }
    assert_int_equal(vxc_proposals_add(&proposals, &command, NULL), 0);
    vxc_proposals_deinit(&proposals);
}

static void a_rejected_command_leaves_the_open_entry_unchanged(void **state)
{
    struct vxc_proposals proposals;
    struct vxc_command good = put("v", 1);
    struct vxc_command bad = {.op = 9999};
    uint64_t bytes;

    (void)state;
    assert_int_equal(vxc_proposals_init(&proposals), 0);
    assert_int_equal(vxc_proposals_add(&proposals, &good, NULL), 0);
    bytes = vxc_proposals_bytes(&proposals);
    assert_int_not_equal(vxc_proposals_add(&proposals, &bad, NULL), 0);
    assert_int_equal(vxc_proposals_bytes(&proposals), bytes);
    assert_int_equal(commands_in(vxc_proposals_close_entry(&proposals, 1)), 1);
    vxc_proposals_deinit(&proposals);
}

/* ---- admission ---- */

static void only_commands_that_free_space_are_classified_as_removals(void **state)
{
    static const uint16_t shrinking[] = {VXC_OP_MAP_REMOVE, VXC_OP_SESSION_EXPIRE,
                                         VXC_OP_LOCK_RELEASE, VXC_OP_SET_DESTROY};
    static const uint16_t growing[] = {VXC_OP_MAP_PUT, VXC_OP_TRANSACTION, VXC_OP_SESSION_OPEN,
                                       VXC_OP_LOCK_ACQUIRE, 9999};

    (void)state;
    for (size_t i = 0; i < sizeof shrinking / sizeof shrinking[0]; i++) {
        assert_int_equal(vxc_write_class_of(&(struct vxc_command){.op = shrinking[i]}),
                         VXC_WRITE_REMOVAL);
    }
    for (size_t i = 0; i < sizeof growing / sizeof growing[0]; i++) {
        assert_int_not_equal(vxc_write_class_of(&(struct vxc_command){.op = growing[i]}),
                             VXC_WRITE_REMOVAL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(proposals_are_looked_up_by_index_term_and_position),
        cmocka_unit_test(an_entry_without_commands_carries_only_its_timestamp),
        cmocka_unit_test(step_down_fails_submitted_as_unknown_and_unsent_as_not_primary),
        cmocka_unit_test(entry_closes_at_its_target_size),
        cmocka_unit_test(an_oversized_command_gets_its_own_entry),
        cmocka_unit_test(the_number_of_commands_per_entry_is_limited),
        cmocka_unit_test(the_number_of_pending_tiny_commands_is_limited),
        cmocka_unit_test(a_rejected_command_leaves_the_open_entry_unchanged),
        cmocka_unit_test(only_commands_that_free_space_are_classified_as_removals),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
