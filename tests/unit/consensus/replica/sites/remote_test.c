/* The log that is retained for members and backups, and what is sent to a standby in another
 * site. */
#include "unit/consensus/cluster.h"

#include "base/site.h"
#include "consensus/policy/retention.h"
#include "consensus/replica/sites/remote.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

enum { VOTERS = 3, STANDBY = 4, SEGMENT = 128 * 1024, VALUE_SIZE = 16000 };

/* The disk's free space: this program is linked with --wrap=vxc_store_space. */
static uint64_t disk_free;

bool __wrap_vxc_store_space(struct vxc_store *store, struct vxc_store_space *space);

bool __wrap_vxc_store_space(struct vxc_store *store, struct vxc_store_space *space)
{
    (void)store;
    *space = (struct vxc_store_space){.disk_free = disk_free};
    return true;
}

static unsigned images_wanted;

static void count_image(void *data, uint64_t peer)
{
    (void)data;
    images_wanted += peer == STANDBY;
}

static void command(struct cluster *c, struct vxc_command command)
{
    struct write write = {.proposal = {.data = &write}};

    assert_int_equal(vxc_replica_propose(c->worlds[primary(c)].replica, &command, &write.proposal),
                     0);
    wait_for(c, &write, 0);
}

static void begin(struct cluster *c, uint64_t retention_bytes, const char *site)
{
    struct write write = {.proposal = {.data = &write}};
    struct vxc_error err;

    disk_free = 1ull << 40;
    images_wanted = 0;
    cluster_create_of(c, 0);
    c->count = STANDBY;
    c->initial.count = VOTERS;
    for (uint32_t i = 0; i < VOTERS; i++) {
        c->initial.members[i].id = i + 1;
        c->initial.members[i].role = VXC_MEMBER_VOTER;
    }
    for (uint64_t id = 1; id <= STANDBY; id++) {
        world_create(&c->worlds[id], &(struct world_options){.seed = id,
                                                             .node_id = id,
                                                             .synchronous = true,
                                                             .lockstep = true,
                                                             .sites = true,
                                                             .segment_size = SEGMENT,
                                                             .sync_log_bytes = SEGMENT / 2,
                                                             .retention_bytes = retention_bytes,
                                                             .initial = &c->initial,
                                                             .joins = id == STANDBY});
        c->worlds[id].on_image_wanted = count_image;
        start_node(c, id);
    }
    assert_int_equal(
        vxc_replica_add_standby(c->worlds[primary(c)].replica, STANDBY, &write.proposal, &err), 0);
    wait_for(c, &write, 0);
    command(c, (struct vxc_command){
                   .op = VXC_OP_SITE_SET, .a = STANDBY, .name = vxc_slice_of_string(site)});
    settle(c);
    turns(c, 100);
}

static void write_segments(struct cluster *c, int count)
{
    static char value[VALUE_SIZE + 1];

    memset(value, 'v', VALUE_SIZE);
    for (int i = 0; i < count * SEGMENT / VALUE_SIZE; i++) {
        put(c, primary(c), "k", value);
    }
    turns(c, 100);
}

static void assert_retained(struct cluster *c, uint64_t low, uint64_t high)
{
    for (uint64_t id = 1; id <= VOTERS; id++) {
        assert_in_range(vxc_replica_retained_bytes(c->worlds[id].replica), low, high);
    }
}

static void assert_needs_image(struct cluster *c)
{
    start_node(c, STANDBY);
    for (int i = 0; images_wanted == 0; i++) {
        assert_true(i < TURNS_MAX);
        cluster_turn(c);
    }
}

static void the_log_is_retained_across_restarts_and_terms(void **state)
{
    struct cluster c;

    (void)state;
    begin(&c, 100 * SEGMENT, "b");
    crash(&c, STANDBY);
    for (int round = 0; round < 8; round++) {
        write_segments(&c, 1);
        for (uint64_t id = 1; id <= VOTERS; id++) {
            crash(&c, id);
            start_node(&c, id);
        }
    }
    write_segments(&c, 1);
    assert_retained(&c, 5 * SEGMENT, 100 * SEGMENT);
    start_node(&c, STANDBY);
    settle(&c);
    turns(&c, 100);
    assert_int_equal(images_wanted, 0);
    assert_int_equal(world_digest(&c.worlds[STANDBY]), world_digest(&c.worlds[1]));
    assert_retained(&c, 0, 0);
    cluster_destroy(&c);
}

static void a_standby_beyond_the_retention_limit_needs_a_snapshot(void **state)
{
    struct cluster c;

    (void)state;
    begin(&c, 3 * SEGMENT, "b");
    crash(&c, STANDBY);
    write_segments(&c, 6);
    assert_retained(&c, 2 * SEGMENT, 2 * SEGMENT); /* and the usual trailing segment */
    assert_needs_image(&c);
    cluster_destroy(&c);
}

static void no_log_is_retained_for_an_absent_same_site_member_if_a_snapshot_is_smaller(void **state)
{
    struct cluster c;

    (void)state;
    begin(&c, 100 * SEGMENT, "default");
    crash(&c, STANDBY);
    write_segments(&c, 4);
    assert_retained(&c, 0, 0);
    cluster_destroy(&c);
}

/* Each write takes a block of log for a few bytes. */
static void write_small_entries(struct cluster *c, int segments)
{
    for (int i = 0; i < segments * SEGMENT / (int)VXC_LOG_BLOCK_SIZE; i++) {
        put(c, primary(c), "small", "v");
    }
    turns(c, 100);
}

/* The log takes much more disk space than the state, but less traffic. */
static void an_absent_member_catches_up_from_the_log_across_elections(void **state)
{
    struct cluster c;

    (void)state;
    begin(&c, 100 * SEGMENT, "default");
    write_segments(&c, 3); /* the member's position is not the start of the log */
    crash(&c, STANDBY);
    for (int round = 0; round < 3; round++) {
        const uint64_t id = primary(&c);

        write_small_entries(&c, 3);
        crash(&c, id);
        write_small_entries(&c, 1);
        start_node(&c, id);
    }
    turns(&c, 100);
    assert_retained(&c, 8 * SEGMENT, 100 * SEGMENT);
    assert_true(vxc_store_size(c.worlds[1].store) < 8 * SEGMENT);
    assert_int_equal(vxc_replica_remote_retained_bytes(c.worlds[1].replica), 0);
    start_node(&c, STANDBY);
    settle(&c);
    turns(&c, 100);
    assert_int_equal(images_wanted, 0);
    assert_retained(&c, 0, 0);
    cluster_destroy(&c);
}

static void restart_voters(struct cluster *c)
{
    for (uint64_t id = 1; id <= VOTERS; id++) {
        crash(c, id);
        start_node(c, id);
    }
}

static void the_byte_count_of_log_entries_used_for_retention_survives_a_restart(void **state)
{
    struct cluster c;

    (void)state;
    begin(&c, 100 * SEGMENT, "default");
    crash(&c, STANDBY);
    write_small_entries(&c, 5);
    restart_voters(&c);
    write_small_entries(&c, 1);
    assert_retained(&c, 3 * SEGMENT, 100 * SEGMENT);
    write_segments(&c, 4);
    assert_retained(&c, 0, 0);
    const uint64_t bytes = vxc_log_entry_bytes_after(c.worlds[1].log, 0);

    restart_voters(&c);
    assert_true(bytes > SEGMENT / 2);
    assert_int_equal(vxc_log_entry_bytes_after(c.worlds[1].log, 0), bytes);
    cluster_destroy(&c);
}

static void set_backups(struct cluster *c, bool has_backups)
{
    for (uint64_t id = 1; id <= VOTERS; id++) {
        c->worlds[id].options.has_backups = has_backups;
    }
    restart_voters(c);
}

static void every_member_retains_the_log_since_the_last_backup(void **state)
{
    struct cluster c;
    uint64_t index;

    (void)state;
    begin(&c, 10 * SEGMENT, "default");
    set_backups(&c, true);
    write_segments(&c, 4);
    index = vxc_log_last_index(c.worlds[primary(&c)].log);
    write_segments(&c, 4);
    for (uint64_t id = 1; id <= VOTERS; id++) {
        assert_int_equal(vxc_log_first_index(c.worlds[id].log), 1); /* no backup is known yet */
        vxc_replica_set_last_backup(c.worlds[id].replica, index, 0);
    }
    turns(&c, 100);
    restart_voters(&c);
    write_segments(&c, 1);
    for (uint64_t id = 1; id <= VOTERS; id++) {
        assert_in_range(vxc_log_first_index(c.worlds[id].log), index / 2, index);
    }
    write_segments(&c, 8); /* backups fail */
    assert_retained(&c, 9 * SEGMENT, 9 * SEGMENT);
    set_backups(&c, false);
    write_segments(&c, 1);
    assert_retained(&c, 0, 0);
    cluster_destroy(&c);
}

static void retained_log_is_released_if_a_backup_or_snapshot_needs_space(void **state)
{
    struct cluster c;
    struct vxc_replica_status status;

    (void)state;
    begin(&c, 100 * SEGMENT, "default");
    set_backups(&c, true);
    write_segments(&c, 5);
    assert_retained(&c, 3 * SEGMENT, 100 * SEGMENT);
    vxc_replica_status(c.worlds[1].replica, &status);
    assert_true(status.headroom_bytes + VXC_DISK_FLOOR_BYTES + VXC_DISK_HYSTERESIS_BYTES >
                disk_free + 2 * SEGMENT); /* it counts as free */
    vxc_replica_set_last_backup(c.worlds[1].replica, 0, 2 * disk_free);
    vxc_replica_set_snapshot_shortage(c.worlds[2].replica, VXC_ENOSPC);
    turns(&c, 100);
    assert_int_equal(vxc_replica_retained_bytes(c.worlds[1].replica), 0);
    assert_int_equal(vxc_replica_retained_bytes(c.worlds[2].replica), 0);
    assert_true(vxc_replica_retained_bytes(c.worlds[3].replica) > 0);
    cluster_destroy(&c);
}

/* The base does not move meanwhile, so the engine has to learn of the loss without a snapshot. */
static void retention_yields_to_a_full_disk_before_a_write_is_refused(void **state)
{
    struct cluster c;
    struct write write;
    uint64_t id;

    (void)state;
    begin(&c, 100 * SEGMENT, "b");
    crash(&c, STANDBY);
    write_segments(&c, 14);
    assert_retained(&c, 12 * SEGMENT, 100 * SEGMENT);
    id = primary(&c);
    disk_free = VXC_DISK_FLOOR_BYTES;
    world_turn(&c.worlds[id], 50);
    world_turn(&c.worlds[id], 0);
    assert_int_equal(world_put(&c.worlds[id], &write, "k", vxc_slice("v", 1)), VXC_EBUSY);
    turns(&c, 20);
    for (id = 1; id <= VOTERS; id++) {
        assert_true(vxc_replica_retained_bytes(c.worlds[id].replica) < 5 * SEGMENT);
    }
    disk_free = 1ull << 40;
    assert_needs_image(&c);
    cluster_destroy(&c);
}

static void the_log_held_for_a_snapshot_counts_toward_the_retention_limit(void **state)
{
    struct cluster c;
    struct vxc_replica *replica;
    uint64_t id;

    (void)state;
    begin(&c, 4 * SEGMENT, "b");
    id = primary(&c);
    replica = c.worlds[id].replica;
    crash(&c, STANDBY);
    write_segments(&c, 5);
    assert_int_equal(vxc_replica_retained_bytes(replica), 3 * SEGMENT);
    vxc_replica_keep_log_after(replica, vxc_log_last_index(c.worlds[id].log));
    write_segments(&c, 3);
    assert_int_equal(vxc_replica_retained_bytes(replica), 0);
    cluster_destroy(&c);
}

struct traffic {
    uint64_t batches, entries;
};

/* Turns of the voters, with a write in each. Nothing reaches the standby. */
static struct traffic observe(struct cluster *c, int count, bool writes)
{
    const uint64_t id = primary(c);
    struct traffic sent = {0};
    struct vxc_peer_message m;

    c->count = VOTERS;
    for (int i = 0; i < count; i++) {
        const struct vxc_command noop = {.op = VXC_OP_UPGRADE, .a = VXC_FORMAT_LATEST};
        const uint64_t before = sent.entries;

        assert_true(!writes || vxc_replica_propose(c->worlds[id].replica, &noop, NULL) == 0);
        cluster_turn(c);
        while (vxc_replica_next_message(c->worlds[id].replica, STANDBY, SIZE_MAX, &m)) {
            if (m.type == VXC_PEER_ENGINE && m.engine.type == VXC_ENGINE_APPEND) {
                sent.entries += m.engine.append.count;
            }
        }
        sent.batches += sent.entries > before;
    }
    c->count = STANDBY;
    return sent;
}

static void appends_to_a_remote_site_are_batched(void **state)
{
    struct cluster c;
    struct traffic sent;

    (void)state;
    begin(&c, 0, "b");
    sent = observe(&c, 20, true);
    assert_in_range(sent.entries, 18, 20);
    assert_in_range(sent.batches, 9, 10); /* a turn takes 5 ms */
    cluster_destroy(&c);
    begin(&c, 0, "default");
    assert_int_equal(observe(&c, 20, true).batches, 20);
    cluster_destroy(&c);
}

static void lost_entries_are_sent_again_once(void **state)
{
    struct cluster c;
    uint64_t id;

    (void)state;
    begin(&c, 100 * SEGMENT, "b");
    id = primary(&c);
    assert_true(observe(&c, 4, true).entries > 0);
    (void)observe(&c, 4, false);
    for (int i = 0; i < 30; i++) { /* a heartbeat, which the standby rejects */
        world_turn(&c.worlds[id], 5);
    }
    carry(&c, id, STANDBY);
    carry(&c, STANDBY, id);
    for (int i = 0; observe(&c, 1, false).entries == 0; i++) { /* they are read in the background */
        assert_true(i < TURNS_MAX);
    }
    assert_int_equal(observe(&c, 200, false).entries, 0);
    settle(&c);
    cluster_destroy(&c);
}

static void a_new_primary_probes_without_entries(void **state)
{
    struct cluster c;
    uint64_t id;

    (void)state;
    begin(&c, 100 * SEGMENT, "b");
    crash(&c, STANDBY);
    id = primary(&c);
    crash(&c, id);
    (void)primary(&c);
    assert_int_equal(observe(&c, 60, true).entries, 0);
    start_node(&c, STANDBY);
    settle(&c);
    cluster_destroy(&c);
}

static void a_standby_without_space_gets_only_heartbeats(void **state)
{
    const struct vxc_peer_message lack = {
        .type = VXC_PEER_LACK, .peer = STANDBY, .lack = {.code = VXC_ENOSPC}};
    struct cluster c;

    (void)state;
    begin(&c, 100 * SEGMENT, "b");
    assert_int_equal(vxc_replica_receive(c.worlds[primary(&c)].replica, &lack), 0);
    assert_int_equal(observe(&c, 20, true).entries, 0);
    settle(&c);
    cluster_destroy(&c);
}

/* Starts a transfer to a voter of that site, which lacks the last entry. */
static struct vxc_replica *begin_transfer(struct cluster *c, const char *site, uint64_t *heir)
{
    const struct vxc_command checkpoint = {.op = VXC_OP_CHECKPOINT};
    struct vxc_replica *replica;

    begin(c, 0, "b");
    *heir = primary(c) % VOTERS + 1;
    command(c, (struct vxc_command){
                   .op = VXC_OP_SITE_SET, .a = (int64_t)*heir, .name = vxc_slice_of_string(site)});
    replica = c->worlds[primary(c)].replica;
    assert_int_equal(vxc_replica_propose(replica, &checkpoint, NULL), 0);
    (void)vxc_replica_turn(replica);
    assert_int_equal(vxc_replica_transfer(replica, *heir, NULL), 0);
    return replica;
}

static void
clients_are_redirected_to_a_remote_transfer_target_once_it_has_the_whole_log(void **state)
{
    const struct vxc_command checkpoint = {.op = VXC_OP_CHECKPOINT};
    struct cluster c;
    uint64_t heir;
    struct vxc_replica *replica = begin_transfer(&c, "b", &heir);

    (void)state;
    assert_true(vxc_replica_is_preparing_site_transfer(replica));
    assert_int_equal(vxc_replica_remote_transferee(replica), 0);
    for (int i = 0; vxc_replica_is_preparing_site_transfer(replica); i++) {
        assert_true(i < TURNS_MAX);
        cluster_turn(&c);
    }
    assert_true(vxc_replica_is_primary(replica));
    assert_int_equal(vxc_replica_remote_transferee(replica), heir);
    assert_int_equal(vxc_replica_propose(replica, &checkpoint, NULL), VXC_ENOTPRIMARY);
    turns(&c, 100);
    assert_int_equal(primary(&c), heir);
    assert_int_equal(vxc_replica_remote_transferee(replica), 0);
    cluster_destroy(&c);
}

static void clients_are_not_redirected_early_to_a_transfer_target_in_the_same_site(void **state)
{
    struct cluster c;
    uint64_t heir;
    struct vxc_replica *replica = begin_transfer(&c, VXC_SITE_DEFAULT, &heir);

    (void)state;
    for (int i = 0; vxc_replica_is_primary(replica); i++) {
        assert_true(i < TURNS_MAX);
        assert_false(vxc_replica_is_preparing_site_transfer(replica));
        assert_int_equal(vxc_replica_remote_transferee(replica), 0);
        cluster_turn(&c);
    }
    cluster_destroy(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_log_is_retained_across_restarts_and_terms),
        cmocka_unit_test(a_standby_beyond_the_retention_limit_needs_a_snapshot),
        cmocka_unit_test(
            no_log_is_retained_for_an_absent_same_site_member_if_a_snapshot_is_smaller),
        cmocka_unit_test(an_absent_member_catches_up_from_the_log_across_elections),
        cmocka_unit_test(the_byte_count_of_log_entries_used_for_retention_survives_a_restart),
        cmocka_unit_test(every_member_retains_the_log_since_the_last_backup),
        cmocka_unit_test(retained_log_is_released_if_a_backup_or_snapshot_needs_space),
        cmocka_unit_test(retention_yields_to_a_full_disk_before_a_write_is_refused),
        cmocka_unit_test(the_log_held_for_a_snapshot_counts_toward_the_retention_limit),
        cmocka_unit_test(appends_to_a_remote_site_are_batched),
        cmocka_unit_test(lost_entries_are_sent_again_once),
        cmocka_unit_test(a_new_primary_probes_without_entries),
        cmocka_unit_test(a_standby_without_space_gets_only_heartbeats),
        cmocka_unit_test(
            clients_are_redirected_to_a_remote_transfer_target_once_it_has_the_whole_log),
        cmocka_unit_test(clients_are_not_redirected_early_to_a_transfer_target_in_the_same_site),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
