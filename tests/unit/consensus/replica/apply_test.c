/* Applying entries that are read back from disk. */
#include "unit/consensus/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

/* This log exceeds the memory budget. The program is linked with --wrap. */
static const struct vxc_log *oversized_log;

uint64_t __real_vxc_log_memory_bytes(const struct vxc_log *log);
uint64_t __wrap_vxc_log_memory_bytes(const struct vxc_log *log);

uint64_t __wrap_vxc_log_memory_bytes(const struct vxc_log *log)
{
    return log == oversized_log ? UINT64_MAX / 2 : __real_vxc_log_memory_bytes(log);
}

/* A result starts the connection's next request, and a failover request reads the log. */
static void read_last_entry(void *data, struct vxc_proposal *proposal,
                            const struct vxc_result *result)
{
    struct vxc_log *log = data;
    struct vxc_log_entry entry;

    (void)proposal;
    (void)result;
    assert_int_equal(vxc_log_get(log, vxc_log_last_index(log), &entry, NULL), 0);
}

static void await_durable(struct cluster *c, const struct world *world)
{
    cluster_turn(c);
    for (int i = 0; vxc_log_durable_index(world->log) < vxc_log_last_index(world->log); i++) {
        assert_true(i < TURNS_MAX);
        vxc_log_sync(world->log);
        cluster_turn(c);
    }
}

static void a_result_callback_may_read_the_log(void **state)
{
    static uint8_t large[1000 * 1000];
    struct write first, second, later;
    struct cluster c;
    struct world *world;
    uint64_t id;

    (void)state;
    memset(large, 'x', sizeof large);
    cluster_create_of(&c, 3);
    id = primary(&c);
    world = &c.worlds[id];
    settle(&c);
    isolate(&c, id, true);
    assert_int_equal(world_put(world, &first, "a", vxc_slice_of_string("1")), 0);
    assert_int_equal(world_put(world, &second, "b", vxc_slice_of_string("2")), 0);
    await_durable(&c, world);
    assert_int_equal(world_put(world, &later, "c", vxc_slice(large, sizeof large)), 0);
    await_durable(&c, world);
    oversized_log = world->log;
    cluster_turn(&c);
    oversized_log = NULL;

    world->data = world->log;
    world->on_result = read_last_entry;
    isolate(&c, id, false);
    wait_for(&c, &later, 0);
    assert_int_equal(first.index, second.index);
    has(&c, id, "b", "2");
    cluster_destroy(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_result_callback_may_read_the_log),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
