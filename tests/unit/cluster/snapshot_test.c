/* Snapshots with several readers, on a running node. Time passes only when a test advances it. */
#include "unit/node/embedded_fixture.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "base/limits.h"
#include "node/node_internal.h"

struct fixture {
    struct place place;
    struct vxc_clock clock;
    uint64_t now_ms;
    struct vxc_snapshots *snapshots;
    uint64_t ids[VXC_SNAPSHOTS_MAX + 1]; /* by reader; the address of each is its owner */
    struct vxc_error err;
};

static uint64_t monotonic_ns(void *data)
{
    return ((const struct fixture *)data)->now_ms * 1000000;
}

static uint64_t wall_us(void *data)
{
    return ((const struct fixture *)data)->now_ms * 1000;
}

static void init(struct fixture *f)
{
    char path[230];
    struct vxc_snapshots_options options = {.folder = path, .clock = &f->clock, .node_id = 1};

    memset(f, 0, sizeof *f);
    make_place(&f->place);
    start(&f->place);
    f->clock = (struct vxc_clock){.data = f, .monotonic_ns = monotonic_ns, .wall_us = wall_us};
    (void)snprintf(path, sizeof path, "%s/images", f->place.root);
    options.store = f->place.node->store;
    options.logger = &f->place.node->logger;
    assert_int_equal(vxc_snapshots_create(&options, &f->snapshots, &f->err), 0);
}

static void deinit(struct fixture *f)
{
    vxc_snapshots_free(f->snapshots);
    remove_place(&f->place);
}

/* Returns the result of the begin; after a success the snapshot is ready. */
static int make(struct fixture *f, size_t reader)
{
    struct vxc_node *n = f->place.node;
    struct vxc_snapshot_view view = {0};
    uint64_t *id = &f->ids[reader];
    const int rv = vxc_snapshots_begin(f->snapshots, id, VXC_IMAGE_LZ4, vxc_fsm_cluster_id(n->fsm),
                                       id, &f->err);

    if (rv != 0) {
        return rv;
    }
    vxc_snapshots_await(f->snapshots, vxc_replica_ask_commit(n->replica));
    vxc_loop_wake(n->loop);
    while (view.image == NULL) {
        (void)poll(NULL, 0, 1);
        assert_true(vxc_node_dispatch(n));
        (void)vxc_snapshots_turn(f->snapshots, n->replica);
        assert_int_equal(vxc_snapshots_look(f->snapshots, id, *id, &view, &f->err), 0);
    }
    return 0;
}

static int read_start(struct fixture *f, size_t reader)
{
    struct vxc_buffer out = {0};
    const int rv =
        vxc_snapshots_read(f->snapshots, &f->ids[reader], f->ids[reader], 0, 8, &out, &f->err);

    if (rv == 0) {
        assert_memory_equal(out.data, "VXCIMAGE", 8);
    }
    vxc_buffer_free(&out);
    return rv;
}

static void a_slow_reader_delays_the_next_snapshot_and_keeps_its_own(void **state)
{
    struct fixture f;

    (void)state;
    init(&f);
    assert_int_equal(make(&f, 0), 0);
    f.now_ms += VXC_SNAPSHOT_EXCLUSIVE_MS - 1;
    assert_int_equal(read_start(&f, 0), 0);
    assert_int_equal(make(&f, 1), VXC_EBUSY);
    f.now_ms += 1;
    assert_int_equal(make(&f, 0), VXC_EBUSY); /* one per owner */
    assert_int_equal(make(&f, 1), 0);
    assert_int_equal(read_start(&f, 0), 0);
    vxc_snapshots_forget(f.snapshots, &f.ids[0]);
    assert_int_equal(read_start(&f, 0), VXC_ENOTFOUND);
    assert_int_equal(read_start(&f, 1), 0);
    deinit(&f);
}

static void only_a_stalled_reader_loses_its_slot(void **state)
{
    enum { STALLED = 1, LAST = VXC_SNAPSHOTS_MAX };
    struct fixture f;

    (void)state;
    init(&f);
    for (size_t i = 0; i < VXC_SNAPSHOTS_MAX; i++) {
        assert_int_equal(make(&f, i), 0);
        f.now_ms += VXC_SNAPSHOT_EXCLUSIVE_MS;
    }
    assert_int_equal(read_start(&f, STALLED), 0);
    f.now_ms += VXC_SNAPSHOT_STALLED_MS - 1;
    for (size_t i = 0; i < VXC_SNAPSHOTS_MAX; i++) {
        assert_int_equal(i == STALLED ? 0 : read_start(&f, i), 0);
    }
    assert_int_equal(make(&f, LAST), VXC_EBUSY);
    f.now_ms += 1;
    assert_int_equal(make(&f, LAST), 0);
    for (size_t i = 0; i <= LAST; i++) {
        assert_int_equal(read_start(&f, i), i == STALLED ? VXC_ENOTFOUND : 0);
    }
    deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_slow_reader_delays_the_next_snapshot_and_keeps_its_own),
        cmocka_unit_test(only_a_stalled_reader_loses_its_slot),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
