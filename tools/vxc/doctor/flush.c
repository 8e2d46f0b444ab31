/* vxc doctor's test of fsync latency, which every write waits for.
 *
 * A temporary file in the data directory is written like the Raft log: whole blocks of a prewritten
 * range, bypassing the page cache, each flushed before the next. The test writes about 1 MiB in
 * total, at low I/O priority. The subprocess removes the file, even if canceled; if it is killed,
 * its parent does.
 */
#include "tools/vxc/doctor/doctor.h"

#include "base/limits.h"
#include "base/system/clock.h"
#include "storage/disk/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#define FILE_NAME "doctor.tmp"

enum {
    BLOCKS = 56,
    FILE_SIZE = BLOCKS * 4096,
    FLUSHES_MAX = 200,      /* maximum number of samples */
    TIMEOUT_DIVISOR = 4,    /* sampling stops after the timeout divided by this */
    PAUSE_MS = 2,           /* between flushes, for other users of the disk */
    IO_PRIORITY_LOWEST = 7, /* of the best-effort I/O class */
};
static_assert(BLOCKS * VXC_LOG_BLOCK_SIZE == FILE_SIZE, "whole blocks");

/* A hard disk takes about 15,000 us, which is acceptable. A slow median delays every write
 * noticeably; a slow p99 delays some writes, and votes in an election. */
constexpr unsigned P50_SLOW_US = 20000;
constexpr unsigned P99_SLOW_US = 100000;

struct flush_stats {
    int error; /* errno, or 0 */
    unsigned count;
    uint64_t p50_us;
    uint64_t p99_us;
    uint64_t max_us;
};

static int compare_u64(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

/* CPU priority stays unchanged, because scheduling delays would be measured as disk latency. */
static void lower_io_priority(void)
{
    enum { WHO_PROCESS = 1, CLASS_BEST_EFFORT = 2, CLASS_SHIFT = 13 };

    (void)syscall(SYS_ioprio_set, WHO_PROCESS, 0,
                  CLASS_BEST_EFFORT << CLASS_SHIFT | IO_PRIORITY_LOWEST);
}

[[nodiscard]] static int write_blocks(int fd, unsigned timeout_ms, struct flush_stats *f)
{
    const struct vxc_clock *clock = vxc_clock_system();
    const uint64_t until_ms = vxc_clock_ms(clock) + timeout_ms / TIMEOUT_DIVISOR;
    void *block = vxc_disk_buffer_alloc(VXC_LOG_BLOCK_SIZE);
    uint64_t took_us[FLUSHES_MAX];
    int rv = block == NULL ? -1 : 0;

    if (block != NULL) {
        memset(block, 'd', VXC_LOG_BLOCK_SIZE);
    }
    while (rv == 0 && f->count < FLUSHES_MAX && !vxc_subprocess_is_canceled() &&
           (f->count == 0 || vxc_clock_ms(clock) < until_ms)) {
        const uint64_t at = (uint64_t)(f->count % BLOCKS) * VXC_LOG_BLOCK_SIZE;
        const uint64_t began_ns = clock->monotonic_ns(clock->data);

        rv = vxc_disk_write(fd, at, block, VXC_LOG_BLOCK_SIZE);
        rv = rv != 0 ? rv : fdatasync(fd);
        took_us[f->count] = (clock->monotonic_ns(clock->data) - began_ns) / 1000;
        f->count += rv == 0;
        (void)poll(NULL, 0, PAUSE_MS);
    }
    f->error = rv == 0 ? 0 : errno;
    vxc_disk_buffer_free(block);
    if (f->count > 0) {
        qsort(took_us, f->count, sizeof took_us[0], compare_u64);
        f->p50_us = took_us[f->count / 2];
        f->p99_us = took_us[(f->count * 99 + 99) / 100 - 1];
        f->max_us = took_us[f->count - 1];
    }
    return rv;
}

static void measure_flush_latency(void *data, FILE *out)
{
    const struct vxc_doctor *d = data;
    struct flush_stats f = {0};
    bool reserved;
    int fd = -1;
    int dir_fd;
    int rv;

    lower_io_priority();
    dir_fd = open(d->data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    rv = dir_fd < 0 ? -1 : 0;
    if (rv == 0) {
        (void)unlinkat(dir_fd, FILE_NAME, 0); /* in case a killed run left it */
        rv = vxc_disk_open_direct(dir_fd, FILE_NAME, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW, &fd);
    }
    if (rv == 0) {
        rv = vxc_disk_allocate(fd, FILE_SIZE, &reserved);
        rv = rv != 0 ? rv : vxc_disk_zero(fd, 0, FILE_SIZE);
        rv = rv != 0 ? rv : fdatasync(fd);
        f.error = rv == 0 ? 0 : errno;
        if (rv == 0) {
            (void)write_blocks(fd, d->flush_timeout_ms, &f);
        }
        (void)unlinkat(dir_fd, FILE_NAME, 0); /* it exists */
        (void)close(fd);                      /* the contents are not needed */
    } else {
        f.error = errno;
    }
    (void)fwrite(&f, sizeof f, 1, out);
}

/* ---- evaluation ---- */

static void report_latency(struct vxc_doctor *d, const struct flush_stats *f)
{
    const double p50 = (double)f->p50_us / 1000, p99 = (double)f->p99_us / 1000;

    if (f->p50_us < P50_SLOW_US && f->p99_us < P99_SLOW_US) {
        vxc_doctor_add_passed(
            d, "flushes", "fsync p50 %.1f ms, p99 %.1f ms; wrote %s to %s", p50, p99,
            vxc_doctor_size_text(FILE_SIZE + f->count * VXC_LOG_BLOCK_SIZE).text, d->data_dir);
        return;
    }
    vxc_doctor_add_finding(
        d, f->p50_us < P50_SLOW_US ? VXC_NOTICE : VXC_WARNING, "flushes",
        "the disk of %s is slow: fsync p50 %.1f ms, p99 %.1f ms, max %.1f ms; every "
        "write waits for an fsync",
        d->data_dir, p50, p99, (double)f->max_us / 1000);
    vxc_doctor_advise(d, "check the I/O pressure, then measure another disk",
                      "cat /proc/pressure/io; vxc doctor --data /ANOTHER/DISK");
}

/* Fallback if the test could not run: reports the fsync times that the node has measured. */
static void report_node_latency(struct vxc_doctor *d, int error)
{
    const json_t *log = json_object_get(d->status, "log");

    if (log == NULL) {
        vxc_doctor_add_inconclusive(d, "flushes",
                                    "%s: %s; run as root or as the user that runs vxcd",
                                    d->data_dir, strerror(error));
        return;
    }
    vxc_doctor_add_inconclusive(
        d, "flushes",
        "%s: %s; the node reports %.1f ms for its last fsync and a maximum of %.1f "
        "ms since it started",
        d->data_dir, strerror(error), (double)vxc_status_number(log, "flush_us_last") / 1000,
        (double)vxc_status_number(log, "flush_us_max") / 1000);
}

void vxc_doctor_check_flushes(struct vxc_doctor *d)
{
    char path[PATH_MAX + 16];
    struct vxc_buffer output = {0};
    struct flush_stats f = {0};
    const enum vxc_subprocess_result result =
        vxc_subprocess_run(measure_flush_latency, d, d->flush_timeout_ms, &output);

    if (result == VXC_SUBPROCESS_FAILED) {
        (void)snprintf(path, sizeof path, "%s/" FILE_NAME, d->data_dir);
        (void)unlink(path); /* the failed subprocess may have left its test file behind */
    }
    if (result == VXC_SUBPROCESS_DONE && output.size == sizeof f) {
        memcpy(&f, output.data, sizeof f);
    }
    vxc_buffer_free(&output);
    if (result == VXC_SUBPROCESS_TIMED_OUT) {
        vxc_doctor_add_finding(
            d, VXC_CRITICAL, "flushes",
            "the disk of %s is unresponsive: fsync did not complete within %.1f s", d->data_dir,
            d->flush_timeout_ms / 1000.0);
        vxc_doctor_advise(d, "check the kernel log", "dmesg | tail -n 30");
    } else if (f.error == ENOSPC || f.error == EDQUOT || f.error == EROFS) {
        vxc_doctor_add_inconclusive(d, "flushes", "%s: %s", d->data_dir, strerror(f.error));
    } else if (f.error != 0 && f.error != EACCES && f.error != EPERM) {
        vxc_doctor_add_finding(d, VXC_CRITICAL, "flushes", "a test write to %s failed: %s",
                               d->data_dir, strerror(f.error));
        vxc_doctor_advise(d, "check the kernel log", "dmesg | tail -n 30");
    } else if (f.error != 0 || f.count == 0) {
        report_node_latency(d, f.error == 0 ? EAGAIN : f.error);
    } else {
        report_latency(d, &f);
    }
}
