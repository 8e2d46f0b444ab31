/* When a snapshot pauses for clients. */
#include "cluster/pace.h"

#include "storage/disk/disk.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

__typeof__(nanosleep) __wrap_nanosleep;
uint64_t __wrap_vxc_stall_faults(void);

enum { BUSY = VXC_PACE_BUSY_WORK_PER_S * VXC_PACE_LOOK_MS / 1000, PLENTY = 1000000 };

static int sleeps;
static struct vxc_pace pace;
static struct vxc_store_stats store;
static struct vxc_pace_load load;
static uint64_t now_ms, log_bytes, faults;

uint64_t __wrap_vxc_stall_faults(void)
{
    return faults;
}

int __wrap_nanosleep(const struct timespec *duration, struct timespec *left)
{
    (void)left;
    assert_int_equal(duration->tv_sec, 0);
    sleeps++;
    return 0;
}

/* Whether the thread pauses after an interval with so much work. */
static bool pauses_after(uint64_t work, uint64_t disk_free)
{
    now_ms += VXC_PACE_LOOK_MS;
    load.work += work;
    if (vxc_pace_is_due(&pace, now_ms)) {
        vxc_pace_look(&pace, now_ms, load, &store, log_bytes, disk_free);
    }
    sleeps = 0;
    vxc_pace_pause(&pace);
    return sleeps > 0;
}

static void begin(uint64_t disk_free)
{
    store = (struct vxc_store_stats){.file_bytes = 3000, .live_bytes = 2000};
    log_bytes = 0;
    vxc_pace_init(&pace);
    assert_false(pauses_after(BUSY, disk_free));
}

static void it_pauses_only_while_the_node_is_busy(void **state)
{
    (void)state;
    begin(PLENTY);
    assert_true(pauses_after(BUSY, PLENTY));
    assert_false(pauses_after(BUSY - 1, PLENTY));
    assert_true(pauses_after(BUSY, PLENTY));
    vxc_pace_end(&pace);
    assert_false(pauses_after(BUSY, PLENTY));
}

static void growth_of_the_state_file_hurries_only_the_writing(void **state)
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
        vxc_pace_note_written(&pace);
        assert_true(pauses_after(BUSY, PLENTY));
    }
}

static void growth_of_the_held_log_ends_the_pauses(void **state)
{
    (void)state;
    begin(PLENTY);
    store.file_bytes += 1000;
    log_bytes = 2 * store.live_bytes;
    assert_true(pauses_after(BUSY, PLENTY));
    log_bytes++;
    assert_false(pauses_after(BUSY, PLENTY));
}

static void a_commit_without_disk_space_ends_the_pauses(void **state)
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

static void it_leaves_most_reads_to_requests_that_wait_for_the_disk(void **state)
{
    (void)state;
    begin(PLENTY);
    assert_false(waits_for_reads(10, VXC_PACE_LOOK_MS / 10));
    assert_true(waits_for_reads(399, VXC_PACE_LOOK_MS));
    assert_false(waits_for_reads(790, VXC_PACE_LOOK_MS));
    assert_false(waits_for_reads(10, VXC_PACE_LOOK_MS));
    store.file_bytes += 2 * store.live_bytes;
    assert_true(waits_for_reads(10, VXC_PACE_LOOK_MS));
    store.file_bytes++;
    assert_false(waits_for_reads(10, VXC_PACE_LOOK_MS));
}

static int pauses_of_release(bool is_paced)
{
    const atomic_bool flag = is_paced;
    const int fd = memfd_create("snapshot", MFD_CLOEXEC);

    assert_int_equal(ftruncate(fd, 32 << 20), 0);
    sleeps = 0;
    vxc_disk_release(fd, &flag);
    return sleeps;
}

static void a_paced_file_is_freed_with_pauses(void **state)
{
    (void)state;
    assert_int_equal(pauses_of_release(true), 3);
    assert_int_equal(pauses_of_release(false), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_pauses_only_while_the_node_is_busy),
        cmocka_unit_test(it_leaves_most_reads_to_requests_that_wait_for_the_disk),
        cmocka_unit_test(growth_of_the_state_file_hurries_only_the_writing),
        cmocka_unit_test(growth_of_the_held_log_ends_the_pauses),
        cmocka_unit_test(a_commit_without_disk_space_ends_the_pauses),
        cmocka_unit_test(a_paced_file_is_freed_with_pauses),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
