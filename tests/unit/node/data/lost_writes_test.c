/* The index after which a standby saves its log before a snapshot of a newer epoch replaces it. */
#include "unit/fsm/harness.h"

#include "fsm/cluster/site.h"
#include "node/data/lost_writes.h"
#include "storage/log/log.h"

#include <stdio.h>

/* The entries up to `last` that follow the previous run. A list ends with last = 0. */
struct run {
    uint64_t last, term;
};

#define RUNS(...) ((const struct run[]){__VA_ARGS__, {0, 0}})

static uint64_t term_of(uint64_t epoch, uint64_t elections)
{
    return vxc_epoch_first_term(epoch, 7) + elections;
}

/* Adds to the snapshot's history a failover that keeps the log up to this entry. */
static void fail_over(struct fixture *f, uint64_t epoch, struct run kept)
{
    const struct vxc_failover failover = {.site = "b", .voters = 1};
    struct vxc_command command = {.op = VXC_OP_FAILOVER};
    struct vxc_buffer value = {0};

    f->term = kept.term;
    while (f->index <= kept.last) {
        fixture_pass_time(f, 1);
    }
    assert_int_equal(vxc_failover_encode(&failover, &value), 0);
    command.value = vxc_buffer_slice(&value);
    f->term = term_of(epoch, 1);
    assert_int_equal(fixture_run(f, &command)->code, 0);
    assert_int_equal(vxc_fsm_last_failover(f->fsm)->index, kept.last);
    vxc_buffer_free(&value);
}

/* For a log that is compacted up to the end of the first run. */
static uint64_t fork_of(const struct fixture *f, const struct run *runs)
{
    static unsigned count;
    const struct vxc_log_options options = {
        .io = VXC_LOG_IO_THREAD, .node_id = 1, .segment_size = 256 * 1024};
    const struct vxc_log_base base = {.index = runs->last, .term = runs->term};
    struct vxc_error err = {0};
    struct vxc_log *log;
    char path[256];
    uint64_t index;

    (void)snprintf(path, sizeof path, "%s/log-%u", f->folder, count++);
    assert_int_equal(vxc_log_open(path, &options, &log, &err), 0);
    assert_int_equal(vxc_log_reset(log, &base, &err), 0);
    for (index = base.index + 1; (++runs)->last != 0;) {
        for (; index <= runs->last; index++) {
            assert_int_equal(vxc_log_append(log, index, runs->term, VXC_LOG_COMMAND, text("x")), 0);
        }
    }
    index = vxc_lost_writes_last_shared_index(log, f->fsm, f->term);
    vxc_log_close(log);
    return index;
}

static void
lost_writes_begin_after_the_last_entry_shared_with_the_log_kept_by_a_failover(void **state)
{
    struct fixture *f = *state;

    fail_over(f, 2, (struct run){20, 5});
    assert_int_equal(fork_of(f, RUNS({10, 4}, {30, 5})), 20);
    assert_int_equal(fork_of(f, RUNS({10, 4}, {15, 5}, {30, 6})), 15);
    assert_int_equal(fork_of(f, RUNS({15, 5}, {30, 6})), 15);
    assert_int_equal(fork_of(f, RUNS({25, 5}, {30, 6})), 20);
}

static void a_log_that_is_only_behind_has_no_lost_writes(void **state)
{
    struct fixture *f = *state;

    fail_over(f, 2, (struct run){20, 5});
    assert_int_equal(fork_of(f, RUNS({10, 4}, {15, 4})), 15);
    assert_int_equal(fork_of(f, RUNS({10, 4}, {20, 5})), 20);
    assert_int_equal(fork_of(f, RUNS({10, 4}, {20, 5}, {30, term_of(2, 3)})), 30);
}

/* The primary of term 5 may have overwritten entries of term 4, which term 6 then committed. */
static void a_whole_log_counts_as_lost_if_it_lacks_the_last_term_that_a_failover_kept(void **state)
{
    struct fixture *f = *state;

    fail_over(f, 2, (struct run){20, 5});
    assert_true(fork_of(f, RUNS({10, 4}, {19, 4}, {30, 6})) < 10);
    assert_true(fork_of(f, RUNS({10, 4}, {30, 4})) < 10);
    assert_true(fork_of(f, RUNS({10, 4}, {19, 4}, {30, vxc_epoch_first_term(2, 8) + 1})) < 10);
}

/* Two attempts started epoch 2 after different entries, and epoch 3 continues the abandoned one. */
static void if_two_failovers_began_the_same_epoch_lost_writes_start_before_that_epoch(void **state)
{
    struct fixture *f = *state;

    fail_over(f, 2, (struct run){20, 5});
    fail_over(f, 3, (struct run){24, term_of(2, 4)});
    assert_int_equal(fork_of(f, RUNS({10, 5}, {23, 5}, {30, term_of(2, 5)})), 20);
    assert_int_equal(fork_of(f, RUNS({10, 5}, {17, 5}, {30, term_of(2, 5)})), 17);
    assert_int_equal(fork_of(f, RUNS({10, 5}, {17, 5}, {19, term_of(2, 2)}, {30, term_of(2, 5)})),
                     17);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(lost_writes_begin_after_the_last_entry_shared_with_the_log_kept_by_a_failover),
        TEST(a_log_that_is_only_behind_has_no_lost_writes),
        TEST(a_whole_log_counts_as_lost_if_it_lacks_the_last_term_that_a_failover_kept),
        TEST(if_two_failovers_began_the_same_epoch_lost_writes_start_before_that_epoch),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
