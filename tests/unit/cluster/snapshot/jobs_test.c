/* Snapshots with several readers, on a running node. Time passes only when a test advances it. */
#include "unit/node/embedded_fixture.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/limits.h"
#include "cluster/snapshot/throttle.h"
#include "lib/environment.h"
#include "node/node_internal.h"

struct fixture {
    struct place place;
    struct vxc_clock clock;
    uint64_t now_ms;
    struct vxc_snapshot_jobs *snapshots;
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
    struct vxc_snapshot_jobs_options options = {
        .directory = path, .clock = &f->clock, .node_id = 1};

    memset(f, 0, sizeof *f);
    make_place(&f->place);
    start(&f->place);
    f->clock = (struct vxc_clock){.data = f, .monotonic_ns = monotonic_ns, .wall_us = wall_us};
    (void)snprintf(path, sizeof path, "%s/images", f->place.root);
    options.logger = &f->place.node->logger;
    assert_int_equal(vxc_snapshot_jobs_create(&options, &f->snapshots, &f->err), 0);
    vxc_snapshot_jobs_set_state(f->snapshots, f->place.node->replica, f->place.node->fsm,
                                f->place.node->store);
}

static void deinit(struct fixture *f)
{
    vxc_snapshot_jobs_free(f->snapshots);
    remove_place(&f->place);
}

static int begin(struct fixture *f, size_t reader, bool is_streamed)
{
    const struct vxc_snapshot_job_request request = {.owner = &f->ids[reader],
                                                     .compression = VXC_SNAPSHOT_CODEC_PLAIN,
                                                     .is_streamed = is_streamed};

    vxc_loop_wake(f->place.node->loop);
    return vxc_snapshot_jobs_begin(f->snapshots, &request, &f->ids[reader], &f->err);
}

static struct vxc_snapshot_job_status turn(struct fixture *f, size_t reader)
{
    struct vxc_snapshot_job_status view;

    (void)poll(NULL, 0, 1);
    assert_true(vxc_node_dispatch(f->place.node));
    (void)vxc_snapshot_jobs_turn(f->snapshots, 0);
    assert_int_equal(
        vxc_snapshot_jobs_poll(f->snapshots, &f->ids[reader], f->ids[reader], &view, &f->err), 0);
    return view;
}

/* Returns the result of the begin; after a success the snapshot is staged and ready. */
static int make(struct fixture *f, size_t reader)
{
    const int rv = begin(f, reader, false);

    for (const time_t start_s = test_now_s(); rv == 0 && !turn(f, reader).is_ready;) {
        test_check_hang(start_s);
    }
    return rv;
}

static void await_full_buffer(struct fixture *f, size_t reader)
{
    for (const time_t start_s = test_now_s();
         turn(f, reader).file_bytes < VXC_SNAPSHOT_BUFFER_BYTES;) {
        test_check_hang(start_s);
    }
}

/* Three times the buffer. */
static void fill(struct fixture *f)
{
    static char value[256 * 1024];
    struct end end;

    memset(value, 'v', sizeof value - 1);
    dial(&end, f->place.node, true);
    for (size_t i = 0; i < 3 * VXC_SNAPSHOT_BUFFER_BYTES / sizeof value; i++) {
        char key[20];

        (void)snprintf(key, sizeof key, "%zu", i);
        put(&end, key, value);
    }
    hang_up(&end);
}

static int read_start(struct fixture *f, size_t reader)
{
    struct vxc_buffer out = {0};
    const int rv =
        vxc_snapshot_jobs_read(f->snapshots, &f->ids[reader], f->ids[reader], 0, 8, &out, &f->err);

    if (rv == 0) {
        assert_memory_equal(out.data, "VXCIMAGE", 8);
    }
    vxc_buffer_free(&out);
    return rv;
}

static void a_slow_reader_delays_the_next_snapshot_but_is_not_evicted(void **state)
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
    vxc_snapshot_jobs_drop_for_owner(f.snapshots, &f.ids[0]);
    assert_int_equal(read_start(&f, 0), VXC_ENOTFOUND);
    assert_int_equal(read_start(&f, 1), 0);
    deinit(&f);
}

static void at_the_snapshot_limit_only_a_snapshot_with_a_stalled_reader_is_evicted(void **state)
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

static void a_stream_stays_within_its_buffer_and_uses_no_file(void **state)
{
    struct vxc_buffer out = {0};
    struct vxc_snapshot_job_status view = {0};
    struct fixture f;
    char path[230];
    uint64_t at = 0;

    (void)state;
    init(&f);
    fill(&f);
    assert_int_equal(begin(&f, 0, true), 0);
    await_full_buffer(&f, 0);
    for (const time_t start_s = test_now_s(); !view.is_ready || at < view.file_bytes;
         test_check_hang(start_s)) {
        view = turn(&f, 0);
        assert_true(view.file_bytes <= at + VXC_SNAPSHOT_BUFFER_BYTES);
        if (vxc_snapshot_jobs_read(f.snapshots, &f.ids[0], f.ids[0], at, VXC_MIB, &out, &f.err) ==
            0) {
            at += out.size;
            vxc_snapshot_jobs_discard_bytes_before(f.snapshots, &f.ids[0], at);
        }
    }
    assert_int_equal(at, view.metadata->file_bytes);
    assert_true(at > 3 * VXC_SNAPSHOT_BUFFER_BYTES);
    assert_int_equal(read_start(&f, 0), VXC_EINVAL);
    (void)snprintf(path, sizeof path, "%s/images", f.place.root);
    assert_int_not_equal(access(path, F_OK), 0);
    vxc_buffer_free(&out);
    deinit(&f);
}

static void a_snapshot_staged_in_a_file_completes_without_a_reader_and_stays_readable(void **state)
{
    struct fixture f;

    (void)state;
    init(&f);
    fill(&f);
    assert_int_equal(make(&f, 0), 0);
    vxc_snapshot_jobs_discard_bytes_before(f.snapshots, &f.ids[0], VXC_MIB);
    assert_int_equal(read_start(&f, 0), 0);
    deinit(&f);
}

static void streams_wait_in_order_but_not_for_a_stalled_reader(void **state)
{
    struct fixture f;

    (void)state;
    init(&f);
    fill(&f);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(begin(&f, i, true), 0);
    }
    assert_int_equal(begin(&f, 3, false), VXC_EBUSY);
    await_full_buffer(&f, 0);
    for (uint64_t ms = 0; ms < VXC_SNAPSHOT_EXCLUSIVE_MS; ms += VXC_SNAPSHOT_THROTTLE_UPDATE_MS) {
        assert_int_equal(turn(&f, 1).file_bytes, 0);
        f.now_ms += VXC_SNAPSHOT_THROTTLE_UPDATE_MS;
    }
    await_full_buffer(&f, 1);
    assert_int_equal(turn(&f, 2).file_bytes, 0);
    vxc_snapshot_jobs_drop_for_owner(f.snapshots, &f.ids[1]);
    await_full_buffer(&f, 2);
    assert_int_equal(read_start(&f, 0), 0);
    deinit(&f); /* with writers that wait */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_slow_reader_delays_the_next_snapshot_but_is_not_evicted),
        cmocka_unit_test(a_stream_stays_within_its_buffer_and_uses_no_file),
        cmocka_unit_test(a_snapshot_staged_in_a_file_completes_without_a_reader_and_stays_readable),
        cmocka_unit_test(streams_wait_in_order_but_not_for_a_stalled_reader),
        cmocka_unit_test(at_the_snapshot_limit_only_a_snapshot_with_a_stalled_reader_is_evicted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
