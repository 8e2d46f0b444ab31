/* When a snapshot pauses for clients. */
#include "cluster/snapshot/throttle.h"

#include "base/limits.h"
#include "storage/disk/cache_advice.h"
#include "storage/disk/disk.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

__typeof__(nanosleep) __wrap_nanosleep;
__typeof__(clock_gettime) __wrap_clock_gettime;
uint64_t __wrap_vxc_stall_major_fault_count(void);

enum {
    BUSY = VXC_SNAPSHOT_THROTTLE_BUSY_WORK_PER_S * VXC_SNAPSHOT_THROTTLE_UPDATE_MS / 1000,
    FULL = VXC_SNAPSHOT_THROTTLE_FULL_WORK_PER_S * VXC_SNAPSHOT_THROTTLE_UPDATE_MS / 1000,
    PLENTY = 1000000,
    STEP_NS = 10 * 1000 * 1000, /* of CPU time between two pauses */
};

static int sleeps;
static struct vxc_snapshot_throttle pace;
static struct vxc_store_stats store;
static struct vxc_snapshot_throttle_load load;
static uint64_t now_ms, log_bytes, faults, cpu_ns, slept_ns;

int __wrap_clock_gettime(clockid_t clock, struct timespec *time)
{
    (void)clock;
    *time = (struct timespec){(time_t)(cpu_ns / 1000000000), (long)(cpu_ns % 1000000000)};
    return 0;
}

uint64_t __wrap_vxc_stall_major_fault_count(void)
{
    return faults;
}

int __wrap_nanosleep(const struct timespec *duration, struct timespec *left)
{
    (void)left;
    assert_int_equal(duration->tv_sec, 0);
    sleeps++;
    slept_ns += (uint64_t)duration->tv_nsec;
    return 0;
}

/* Whether the thread pauses after an interval with so much work. */
static bool pauses_after(uint64_t work, uint64_t disk_free)
{
    now_ms += VXC_SNAPSHOT_THROTTLE_UPDATE_MS;
    load.work += work;
    if (vxc_snapshot_throttle_needs_update(&pace, now_ms)) {
        vxc_snapshot_throttle_update(&pace, now_ms, load, &store, log_bytes, disk_free);
    }
    sleeps = 0;
    slept_ns = 0;
    cpu_ns += STEP_NS;
    vxc_snapshot_throttle_pause(&pace);
    return sleeps > 0;
}

static void begin(uint64_t disk_free)
{
    store = (struct vxc_store_stats){.file_bytes = 3000, .live_bytes = 2000};
    log_bytes = 0;
    vxc_snapshot_throttle_init(&pace);
    assert_false(pauses_after(BUSY, disk_free));
}

static void a_snapshot_pauses_only_while_the_node_is_busy(void **state)
{
    (void)state;
    begin(PLENTY);
    assert_true(pauses_after(BUSY, PLENTY));
    assert_false(pauses_after(BUSY - 1, PLENTY));
    assert_true(pauses_after(BUSY, PLENTY));
    vxc_snapshot_throttle_end(&pace);
    assert_false(pauses_after(BUSY, PLENTY));
}

static void the_pauses_are_proportional_to_the_load(void **state)
{
    (void)state;
    begin(PLENTY);
    for (uint64_t work = BUSY; work < 4ull * FULL; work *= 2) {
        assert_true(pauses_after(work, PLENTY));
        assert_int_equal(slept_ns, (uint64_t)STEP_NS * VXC_SNAPSHOT_THROTTLE_PAUSE_FACTOR *
                                       (work < FULL ? work : FULL) / FULL);
    }
}

static void
disk_usage_decides_if_a_slowly_read_snapshot_waits_spills_to_a_file_or_aborts(void **state)
{
    static const struct {
        uint64_t growth;
        struct vxc_snapshot_slow_reader_disk_usage
            cost; /* pinned, spilled, remaining, headroom, reserve */
        enum vxc_snapshot_throttle_verdict verdict;
    } cases[] = {
        {1000, {1000, 0, 500, PLENTY, 40}, VXC_SNAPSHOT_THROTTLE_WAIT},
        {1001, {1001, 0, 500, PLENTY, 40}, VXC_SNAPSHOT_THROTTLE_SPILL},
        {1001, {1001, 0, 500, UINT64_MAX, 0}, VXC_SNAPSHOT_THROTTLE_SPILL},
        {1001, {1000, 0, 1000, 2000, 40}, VXC_SNAPSHOT_THROTTLE_SPILL},
        {1001, {1000, 0, 1001, 2000, 40}, VXC_SNAPSHOT_THROTTLE_WAIT},
        {1001, {1500, 1500, 9, 1000, 40}, VXC_SNAPSHOT_THROTTLE_WAIT},
        {1001, {1500, 1503, 9, 1000, 40}, VXC_SNAPSHOT_THROTTLE_ABORT},
        {0, {10, 0, 500, 0, 40}, VXC_SNAPSHOT_THROTTLE_WAIT},
        {0, {11, 0, 500, 0, 40}, VXC_SNAPSHOT_THROTTLE_ABORT},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        begin(PLENTY);
        vxc_snapshot_throttle_end(&pace); /* an urgent snapshot is judged too */
        store.file_bytes += cases[i].growth;
        (void)pauses_after(BUSY, PLENTY);
        assert_int_equal(vxc_snapshot_throttle_slow_reader_action(&pace, &cases[i].cost),
                         cases[i].verdict);
    }
}

static void state_file_growth_suspends_throttling_until_the_snapshot_is_written(void **state)
{
    static const struct {
        uint64_t disk_free, growth;
    } cases[] = {{PLENTY, 1000}, {400, 100}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        begin(cases[i].disk_free);
        store.file_bytes += cases[i].growth;
        assert_true(pauses_after(BUSY, cases[i].disk_free));
        store.file_bytes++;
        assert_false(pauses_after(BUSY, cases[i].disk_free));
        assert_false(pauses_after(BUSY, PLENTY));
        vxc_snapshot_throttle_on_fully_written(&pace);
        assert_true(pauses_after(BUSY, PLENTY));
    }
}

static void throttling_stops_when_the_retained_log_exceeds_twice_the_state_size(void **state)
{
    (void)state;
    begin(PLENTY);
    store.file_bytes += 1000;
    log_bytes = 2 * store.live_bytes;
    assert_true(pauses_after(BUSY, PLENTY));
    log_bytes++;
    assert_false(pauses_after(BUSY, PLENTY));
}

static void throttling_stops_when_a_state_commit_lacks_disk_space(void **state)
{
    (void)state;
    begin(PLENTY);
    store.no_space = true;
    assert_false(pauses_after(BUSY, PLENTY));
}

/* Whether the thread waits after 100 disk reads, while the event loop had these stalls. */
static bool waits_for_reads(uint64_t stalls, uint64_t stalled_ms)
{
    faults += 100;
    load.stalls += stalls;
    load.stalled_us += stalled_ms * 1000;
    return pauses_after(BUSY, PLENTY) && sleeps > 1;
}

static void snapshot_reads_yield_to_requests_that_wait_for_the_disk(void **state)
{
    (void)state;
    begin(PLENTY);
    assert_false(waits_for_reads(10, VXC_SNAPSHOT_THROTTLE_UPDATE_MS / 10));
    assert_true(waits_for_reads(399, VXC_SNAPSHOT_THROTTLE_UPDATE_MS));
    assert_false(waits_for_reads(790, VXC_SNAPSHOT_THROTTLE_UPDATE_MS));
    assert_false(waits_for_reads(10, VXC_SNAPSHOT_THROTTLE_UPDATE_MS));
    store.file_bytes += 2 * store.live_bytes;
    assert_true(waits_for_reads(10, VXC_SNAPSHOT_THROTTLE_UPDATE_MS));
    store.file_bytes++;
    assert_false(waits_for_reads(10, VXC_SNAPSHOT_THROTTLE_UPDATE_MS));
}

static void sharing_reads_continues_while_it_shortens_the_waits_of_requests(void **state)
{
    (void)state;
    begin(PLENTY);
    assert_false(waits_for_reads(10, VXC_SNAPSHOT_THROTTLE_UPDATE_MS / 5));
    assert_true(waits_for_reads(10, VXC_SNAPSHOT_THROTTLE_UPDATE_MS / 2));
    assert_true(waits_for_reads(10, VXC_SNAPSHOT_THROTTLE_UPDATE_MS / 5));
    assert_false(waits_for_reads(10, VXC_SNAPSHOT_THROTTLE_UPDATE_MS / 10));
    assert_false(waits_for_reads(10, VXC_SNAPSHOT_THROTTLE_UPDATE_MS / 5));
}

static void prefetches_count_as_reads_of_the_snapshot(void **state)
{
    const size_t size = (size_t)sysconf(_SC_PAGESIZE);
    const int fd = memfd_create("state", MFD_CLOEXEC);
    void *hole; /* never cached */

    (void)state;
    assert_int_equal(ftruncate(fd, (off_t)size), 0);
    hole = mmap(NULL, size, PROT_READ, MAP_SHARED, fd, 0);
    assert_ptr_not_equal(hole, MAP_FAILED);
    begin(PLENTY);
    assert_false(waits_for_reads(PLENTY, 0));
    for (uint64_t i = 0; i < 1000; i++) {
        vxc_cache_advice_will_need_mapped(hole, size);
    }
    assert_true(waits_for_reads(400, VXC_SNAPSHOT_THROTTLE_UPDATE_MS));
    assert_false(waits_for_reads(400, VXC_SNAPSHOT_THROTTLE_UPDATE_MS));
    assert_int_equal(munmap(hole, size), 0);
    assert_int_equal(close(fd), 0);
}

static int pauses_of_release(bool is_paced)
{
    const atomic_bool flag = is_paced;
    const int fd = memfd_create("snapshot", MFD_CLOEXEC);

    assert_int_equal(ftruncate(fd, 32 << 20), 0);
    sleeps = 0;
    vxc_disk_close_gradually(fd, &flag);
    return sleeps;
}

static void a_throttled_snapshot_file_is_freed_with_pauses(void **state)
{
    (void)state;
    assert_int_equal(pauses_of_release(true), 3);
    assert_int_equal(pauses_of_release(false), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_snapshot_pauses_only_while_the_node_is_busy),
        cmocka_unit_test(the_pauses_are_proportional_to_the_load),
        cmocka_unit_test(
            disk_usage_decides_if_a_slowly_read_snapshot_waits_spills_to_a_file_or_aborts),
        cmocka_unit_test(snapshot_reads_yield_to_requests_that_wait_for_the_disk),
        cmocka_unit_test(sharing_reads_continues_while_it_shortens_the_waits_of_requests),
        cmocka_unit_test(prefetches_count_as_reads_of_the_snapshot),
        cmocka_unit_test(state_file_growth_suspends_throttling_until_the_snapshot_is_written),
        cmocka_unit_test(throttling_stops_when_the_retained_log_exceeds_twice_the_state_size),
        cmocka_unit_test(throttling_stops_when_a_state_commit_lacks_disk_space),
        cmocka_unit_test(a_throttled_snapshot_file_is_freed_with_pauses),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
