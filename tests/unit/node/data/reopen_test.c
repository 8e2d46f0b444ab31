/* Snapshot installation in a real node. The test plays the primary, node 2, by passing its messages
 * directly to the replica. */
#include "unit/node/embedded_fixture.h"

#include "lib/environment.h"
#include "lib/port.h"
#include "lib/test_clock.h"
#include "node/node_internal.h"

#include <unistd.h>

enum { MEMBERS = 3, PRIMARY = 2, SNAPSHOT_INDEX = 2 };

static bool is_disk_full; /* for votes; the program is linked with --wrap */

int __real_vxc_vote_store(struct vxc_vote_file *file, const struct vxc_vote *vote);
int __wrap_vxc_vote_store(struct vxc_vote_file *file, const struct vxc_vote *vote);

int __wrap_vxc_vote_store(struct vxc_vote_file *file, const struct vxc_vote *vote)
{
    return is_disk_full ? VXC_ENOSPC : __real_vxc_vote_store(file, vote);
}

struct follower {
    struct place place;
    int reservations[MEMBERS];
    char members[80];
};

static int set_up(void **state)
{
    static struct follower f;
    uint16_t ports[MEMBERS];

    for (int i = 0; i < MEMBERS; i++) {
        f.reservations[i] = port_reserve(&ports[i]);
    }
    (void)snprintf(f.members, sizeof f.members, "1=127.0.0.1:%u,2=127.0.0.1:%u,3=127.0.0.1:%u",
                   ports[0], ports[1], ports[2]);
    make_place(&f.place);
    f.place.options.host = "127.0.0.1";
    f.place.options.port = ports[0];
    f.place.options.initial_cluster = f.members;
    f.place.clock = test_clock();
    start(&f.place);
    test_clock_pause(); /* a fetch never times out */
    *state = &f;
    return 0;
}

static int tear_down(void **state)
{
    struct follower *f = *state;

    test_clock_resume();
    remove_place(&f->place);
    for (int i = 0; i < MEMBERS; i++) {
        (void)close(f->reservations[i]);
    }
    return 0;
}

/* Delivers a message, and runs one turn of the node. */
static void deliver(struct vxc_node *node, struct vxc_engine_message engine)
{
    struct vxc_peer_message m = {.type = VXC_PEER_ENGINE, .peer = PRIMARY, .engine = engine};

    m.engine.peer = PRIMARY;
    assert_int_equal(vxc_replica_receive(node->replica, &m), 0);
    vxc_loop_wake(node->loop);
    drive(node);
}

static void offer_snapshot(struct vxc_node *node)
{
    const struct vxc_configuration voters = {
        .count = MEMBERS,
        .members = {{1, VXC_MEMBER_VOTER}, {2, VXC_MEMBER_VOTER}, {3, VXC_MEMBER_VOTER}}};
    struct vxc_engine_message offer = {
        .type = VXC_ENGINE_SNAPSHOT,
        .term = 2,
        .snapshot = {.index = SNAPSHOT_INDEX, .term = 2, .configuration_index = 1}};
    struct vxc_buffer encoded = {0};

    assert_int_equal(vxc_configuration_encode(&voters, &encoded), 0);
    offer.snapshot.configuration = vxc_buffer_slice(&encoded);
    deliver(node, offer);
    vxc_buffer_free(&encoded);
}

/* The restarted engine catches up from the log. Installing the older snapshot afterwards could
 * leave the state behind the start of the log, and the node could not start again. */
static void an_engine_restart_cancels_the_snapshot_fetch(void **state)
{
    static const uint8_t barrier[8];
    const struct vxc_engine_entry entries[] = {
        {2, VXC_LOG_BARRIER, vxc_slice(barrier, sizeof barrier)},
        {3, VXC_LOG_BARRIER, vxc_slice(barrier, sizeof barrier)}};
    const struct vxc_engine_message append = {
        .type = VXC_ENGINE_APPEND,
        .term = 3,
        .append = {.prev_index = 1, .prev_term = 1, .entries = entries, .count = 2}};
    struct vxc_node *node = ((struct follower *)*state)->place.node;

    offer_snapshot(node);
    assert_int_equal(vxc_fetch_state(node->fetch), VXC_FETCH_REQUESTING);
    assert_int_equal(node->state, VXC_STATE_INSTALLING);

    is_disk_full = true; /* the engine restarts because term 3 cannot be stored */
    deliver(node, append);
    is_disk_full = false;
    for (const time_t start_s = test_now_s(); vxc_log_last_index(node->log) <= SNAPSHOT_INDEX;) {
        test_check_hang(start_s);
        test_clock_advance(100); /* until the node retries the vote */
        deliver(node, append);
    }
    assert_int_equal(vxc_fetch_state(node->fetch), VXC_FETCH_NONE);
    drive(node);
    assert_int_equal(node->state, VXC_STATE_SERVING);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_engine_restart_cancels_the_snapshot_fetch, set_up,
                                        tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
