/* Commits to the state file that are slow or never finish, while the log works. */
#include "cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

enum { TURNS_S = 200 }; /* a turn is 5 ms */

/* By node id: the store whose commit does not finish. */
static const struct vxc_store *stalled[NODES_MAX + 1];

__typeof__(vxc_store_collect) __real_vxc_store_collect, __wrap_vxc_store_collect;

bool __wrap_vxc_store_collect(struct vxc_store *store)
{
    for (int id = 1; id <= NODES_MAX; id++) {
        if (stalled[id] == store) {
            return false;
        }
    }
    return __real_vxc_store_collect(store);
}

static void stall(const struct cluster *c, uint64_t id)
{
    stalled[id] = c->worlds[id].store;
}

static void resume(uint64_t id)
{
    stalled[id] = NULL;
}

static struct vxc_replica_status status_of(struct cluster *c, uint64_t id)
{
    struct vxc_replica_status status;

    vxc_replica_status(c->worlds[id].replica, &status);
    return status;
}

/* Returns the id of the primary. The nodes in the bit mask are left in a commit that stalls. */
static uint64_t start_stalled(struct cluster *c, uint32_t voters, unsigned from_primary)
{
    uint64_t id;

    cluster_create_of(c, voters);
    id = primary(c);
    settle(c);
    turns(c, TURNS_S);
    for (uint64_t i = 0, node = id; i < voters; i++, node = another(c, node)) {
        if ((from_primary & 1u << i) != 0) {
            stall(c, node);
        }
    }
    put(c, id, "a", "1");
    turns(c, TURNS_S);
    return id;
}

static void finish(struct cluster *c)
{
    for (uint64_t id = 1; id <= c->count; id++) {
        assert_int_equal(c->worlds[id].damages, 0);
        resume(id);
    }
    cluster_destroy(c);
}

enum { PRIMARY = 1, FOLLOWER = 2, ALL = 7 }; /* masks for start_stalled() */

/* ---- checkpoints ---- */

static uint64_t checkpoint(struct cluster *c, uint64_t id)
{
    struct write write = {.proposal = {.data = &write}};

    assert_int_equal(vxc_replica_checkpoint(c->worlds[id].replica, &write.proposal), 0);
    wait_for(c, &write, 0);
    return write.index;
}

static void writes_do_not_wait_for_the_commit_of_a_checkpoint(void **state)
{
    struct cluster c;
    const uint64_t id = start_stalled(&c, 3, PRIMARY | FOLLOWER);
    const uint64_t follower = another(&c, id);
    const uint64_t healthy = another(&c, follower);
    uint64_t index;

    (void)state;
    put(&c, id, "a", "2");
    index = checkpoint(&c, id);
    put(&c, id, "a", "3");
    settle(&c);
    has(&c, id, "a", "3");
    has(&c, follower, "a", "3");
    assert_int_equal(status_of(&c, id).checkpoint_index, 0);

    resume(id);
    resume(follower);
    turns(&c, TURNS_S);
    for (uint64_t i = 1; i <= 3; i++) {
        assert_int_equal(status_of(&c, i).checkpoint_index, index);
        assert_int_equal(status_of(&c, i).checkpoint_digest,
                         status_of(&c, healthy).checkpoint_digest);
        assert_int_not_equal(status_of(&c, i).state_digest, status_of(&c, i).checkpoint_digest);
    }
    finish(&c);
}

static void a_checkpoint_is_skipped_when_the_queue_is_full(void **state)
{
    struct cluster c;
    const uint64_t id = start_stalled(&c, 3, PRIMARY);
    uint64_t index = 0, digest = 0;

    (void)state;
    for (int i = 1; i <= VXC_TABLE_FROZEN_MAX; i++) {
        char value[16];

        index = status_of(&c, another(&c, id)).checkpoint_index;
        digest = status_of(&c, another(&c, id)).checkpoint_digest;
        (void)snprintf(value, sizeof value, "value-%d", i);
        put(&c, id, "a", value);
        (void)checkpoint(&c, id);
        settle(&c);
    }
    put(&c, id, "b", "1");
    resume(id);
    turns(&c, TURNS_S);
    assert_int_equal(status_of(&c, id).checkpoint_index, index); /* the last but one */
    assert_int_equal(status_of(&c, id).checkpoint_digest, digest);
    assert_int_equal(status_of(&c, id).state_digest, status_of(&c, another(&c, id)).state_digest);
    finish(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(writes_do_not_wait_for_the_commit_of_a_checkpoint),
        cmocka_unit_test(a_checkpoint_is_skipped_when_the_queue_is_full),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
