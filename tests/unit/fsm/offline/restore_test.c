/* A state from a snapshot begins a new life: what ends, what stays, what is never given twice. */
#include "unit/fsm/harness.h"

#include <stdio.h>

#include "fsm/cluster/intended_topology.h"
#include "fsm/offline/restore.h"

static const uint8_t NEW_ID[16] = {9, 8, 7, 6, 5, 4, 3, 2, 1};

static struct vxc_fsm_restore_report restore(struct harness *h, uint64_t wall_us)
{
    static const uint64_t voters[] = {1, 2, 3};
    struct vxc_fsm_restore_options options = {.wall_us = wall_us,
                                              .former_voters = voters,
                                              .former_voter_count = 3,
                                              .configuration = text("alone"),
                                              .reason = text("restored by a test")};
    struct vxc_fsm_restore_report report;
    struct vxc_error err = {0};

    memcpy(options.cluster_id, NEW_ID, sizeof NEW_ID);
    fixture_commit(&h->f);
    vxc_fsm_free(h->f.fsm);
    vxc_table_free(h->f.table);
    if (vxc_fsm_restore(h->f.store, &options, &report, &err) != 0) {
        fail_msg("%s", err.text);
    }
    assert_slice_is(vxc_store_meta(h->f.store)->configuration, "alone");
    assert_int_equal(vxc_store_meta(h->f.store)->configuration_index, report.restored_index);
    assert_int_equal(vxc_store_meta(h->f.store)->applied_index, report.restored_index);
    assert_int_equal(vxc_table_create(h->f.store, 1u << 20, &h->f.table), 0);
    assert_int_equal(vxc_fsm_create(h->f.table, &h->f.fsm, &err), 0);
    h->f.index = report.restored_index + 1;
    fixture_restart(&h->f); /* and all of it is in LMDB */
    harness_listen(h);
    return report;
}

static void put(struct harness *h, const char *key, const char *value)
{
    assert_int_equal(harness_run(h, fixture_command(VXC_OP_MAP_PUT, "map", key, value))->code, 0);
}

static void bootstrap(struct harness *h)
{
    struct vxc_command command = {
        .op = VXC_OP_BOOTSTRAP, .value = text("0123456789abcdef"), .a = 1000};

    assert_int_equal(harness_run(h, command)->code, 0);
}

static void restore_keeps_the_data_and_changes_the_cluster_id(void **state)
{
    struct harness *h = *state;
    struct vxc_fsm_restore_report report;

    bootstrap(h);
    put(h, "a", "1");
    report = restore(h, 0);
    assert_memory_equal(report.cluster_id, "0123456789abcdef", 16);
    assert_int_equal(report.restored_index, report.index + 1);
    assert_int_equal(report.sessions, 0);
    assert_slice_is(harness_ask(h, fixture_command(VXC_OP_MAP_GET, "map", "a", NULL))->value, "1");
    assert_true(vxc_fsm_bootstrapped(h->f.fsm));
    assert_memory_equal(vxc_fsm_cluster_id(h->f.fsm), NEW_ID, 16);
}

static void restore_removes_all_sessions_and_everything_they_own(void **state)
{
    struct harness *h = *state;
    struct vxc_fsm_restore_report report;
    uint64_t holder, waiter, node;
    struct vxc_fsm_stats stats;

    bootstrap(h);
    holder = open_session(h, "holder");
    waiter = open_session(h, "waiter");
    node = open_session(h, "node");
    assert_int_equal(acquire(h, holder, "lock", 1, -1)->code, 0);
    (void)acquire(h, waiter, "lock", 2, -1);
    (void)acquire(h, node, "lock", 3, 100000);
    assert_int_equal(join(h, node, "n1", "info")->code, 0);
    assert_int_equal(add_registration(h, node, "address", "n1", 1, "data")->code, 0);
    (void)watch(h, waiter, VXC_WATCH_MAP, "map", NULL);
    report = restore(h, 0);
    assert_int_equal(report.sessions, 3);
    assert_int_equal(report.locks_held, 1);
    assert_int_equal(report.locks_waiting, 2);
    assert_int_equal(report.nodes, 1);
    assert_int_equal(report.registrations, 1);
    assert_int_equal(report.watches, 1);
    vxc_fsm_stats(h->f.fsm, &stats);
    assert_int_equal(stats.sessions + stats.nodes + stats.registrations + stats.watches, 0);
    assert_int_equal(stats.locks_held + stats.locks_waiting, 0);
    assert_int_equal(count_rows(h, VXC_DB_SESSIONS, ""), 0);
    assert_int_equal(count_rows(h, VXC_DB_WATCHES, ""), 0);
    assert_int_equal(count_rows(h, VXC_DB_LOCKS, "w"), 0);
    assert_int_equal(count_rows(h, VXC_DB_DEADLINES, ""), 0);
    assert_int_equal(count_rows(h, VXC_DB_REGISTRATIONS, ""), 0);
    assert_int_equal(run_as(h, holder, fixture_command(VXC_OP_MAP_PUT, "map", "k", "v"))->code,
                     VXC_ESESSION);
}

static uint64_t token_of_next_grant(struct harness *h)
{
    uint64_t session = open_session(h, "next");
    const struct vxc_result *r = acquire(h, session, "lock", 1, -1);

    assert_int_equal(r->code, 0);
    return r->token;
}

/* The entry that a restored node has in its log, as every release applies it. */
static void the_restore_entry_sets_the_next_token_but_never_lowers_it(void **state)
{
    struct harness *h = *state;
    struct vxc_command begin = {
        .op = VXC_OP_BOOTSTRAP, .value = vxc_slice(NEW_ID, sizeof NEW_ID), .a = 1700000000000000};
    uint64_t before;

    bootstrap(h);
    before = token_of_next_grant(h);
    assert_int_equal(restore(h, 1700000000000001).next_token, before + 1);
    assert_int_equal(harness_run(h, begin)->code, 0);
    assert_int_equal(token_of_next_grant(h), 1700000000000000);
    assert_memory_equal(vxc_fsm_cluster_id(h->f.fsm), NEW_ID, 16);
    assert_int_equal(harness_run(h, begin)->code, VXC_EEXISTS);
    (void)restore(h, 5);
    begin.a = 5; /* a clock that was set back: no token comes again */
    assert_int_equal(harness_run(h, begin)->code, 0);
    assert_int_equal(token_of_next_grant(h), 1700000000000001);
}

static void restore_records_its_origin_and_reason(void **state)
{
    struct harness *h = *state;
    struct vxc_fsm_restore_report report;
    struct vxc_slice body;
    static const char reason[] = "restored by a test";

    bootstrap(h);
    (void)open_session(h, "one");
    report = restore(h, 77);
    assert_int_equal(vxc_table_get(h->f.table, VXC_DB_META, text("restored"), &body), 0);
    assert_int_equal(body.size, 1 + 16 + 11 * 8 + sizeof reason - 1);
    assert_memory_equal(body.data + 1, "0123456789abcdef", 16);
    assert_int_equal(vxc_load_u64(body.data + 17), report.index);
    assert_int_equal(vxc_load_u64(body.data + 33), 77);
    assert_int_equal(vxc_load_u64(body.data + 41), 1);
    assert_memory_equal(body.data + body.size - (sizeof reason - 1), reason, sizeof reason - 1);
}

static void restore_removes_a_hundred_thousand_registrations(void **state)
{
    struct harness *h = *state;
    struct vxc_fsm_restore_report report;
    char address[32];

    bootstrap(h);
    for (int s = 0; s < 6; s++) {
        uint64_t session = open_session(h, "many");
        char node[16];

        (void)snprintf(node, sizeof node, "n%d", s);
        assert_int_equal(join(h, session, node, "")->code, 0);
        for (int i = 0; i < 18000; i++) {
            (void)snprintf(address, sizeof address, "address-%d-%d", s, i);
            assert_int_equal(add_registration(h, session, address, node, 1, "")->code, 0);
        }
        harness_forget(h);
    }
    report = restore(h, 0);
    assert_int_equal(report.registrations, 6 * 18000);
    assert_int_equal(count_rows(h, VXC_DB_REGISTRATIONS, ""), 0);
    assert_int_equal(count_rows(h, VXC_DB_SESSIONS, ""), 0);
}

static void an_empty_state_can_be_restored(void **state)
{
    struct harness *h = *state;
    struct vxc_fsm_restore_report report = restore(h, 12);

    assert_int_equal(report.restored_index, 1);
    assert_int_equal(vxc_store_meta(h->f.store)->applied_term, 1);
    assert_true(vxc_fsm_bootstrapped(h->f.fsm));
}

/* Also from a snapshot of format 4, which has no record of them. */
static void restore_remembers_the_voting_sites(void **state)
{
    struct harness *h = *state;
    const struct vxc_intended_topology *intended;

    for (int64_t id = 1; id <= 4; id++) {
        (void)harness_run(h, (struct vxc_command){.op = VXC_OP_SITE_SET,
                                                  .a = id,
                                                  .name = vxc_slice(&"-abbc"[id], 1)});
    }
    (void)restore(h, 12);
    intended = vxc_fsm_intended_topology(h->f.fsm);
    assert_int_equal(intended->voters, 0);
    assert_int_equal(intended->site_count, vxc_fsm_format(h->f.fsm) >= VXC_FORMAT_SITES ? 2 : 0);
    if (intended->site_count > 0) {
        assert_int_equal(intended->sites[vxc_intended_topology_find_site(intended, "b")].voters, 2);
    }
}

/* The snapshot has three voters, and a record from before the third was promoted. */
static void restore_discards_an_intended_topology_with_fewer_voters_than_the_snapshot(void **state)
{
    struct harness *h = *state;
    struct vxc_intended_topology stale = {.voters = 2};
    struct vxc_buffer value = {0};

    vxc_intended_topology_add_voter(&stale, "x");
    vxc_intended_topology_add_voter(&stale, "y");
    assert_int_equal(vxc_intended_topology_encode(&stale, &value), 0);
    (void)harness_run(
        h, (struct vxc_command){.op = VXC_OP_TOPOLOGY_SET, .value = vxc_buffer_slice(&value)});
    vxc_buffer_free(&value);
    (void)restore(h, 12);
    assert_int_equal(vxc_fsm_intended_topology(h->f.fsm)->site_count, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, harness_setup, harness_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(restore_keeps_the_data_and_changes_the_cluster_id),
        TEST(restore_removes_all_sessions_and_everything_they_own),
        TEST(the_restore_entry_sets_the_next_token_but_never_lowers_it),
        TEST(restore_records_its_origin_and_reason),
        TEST(restore_removes_a_hundred_thousand_registrations),
        TEST(an_empty_state_can_be_restored),
        TEST(restore_remembers_the_voting_sites),
        TEST(restore_discards_an_intended_topology_with_fewer_voters_than_the_snapshot),
    };

    return fixture_run_in_all_formats(tests);
}
