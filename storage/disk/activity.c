#include "storage/disk/activity.h"

#include "base/limits.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    CPU_MS_MIN = 20,           /* CPU time per second; a thread that only retries uses less */
    WRITEBACK_BYTES = VXC_MIB, /* range covered by each wait */
};

static uint64_t number_after(const char *text, const char *name)
{
    const char *at = strstr(text, name);

    return at == NULL ? 0 : strtoull(at + strlen(name), NULL, 10);
}

/* Page faults count only in read_bytes, and io_uring only in write_bytes. */
static uint64_t io_bytes(const char *path)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    char text[512];
    ssize_t size;

    if (fd < 0) {
        return 0;
    }
    size = read(fd, text, sizeof text - 1);
    (void)close(fd); /* opened for reading */
    text[size < 0 ? 0 : size] = '\0';
    return number_after(text, "wchar:") + number_after(text, "read_bytes:") +
           number_after(text, "write_bytes:");
}

struct vxc_activity vxc_activity_measure(const char *io_path, const clockid_t *cpu_clock)
{
    struct vxc_activity activity = {.io_bytes = io_bytes(io_path)};
    struct timespec used;

    if (cpu_clock != NULL && clock_gettime(*cpu_clock, &used) == 0) {
        activity.cpu_ms = (uint64_t)used.tv_sec * 1000 + (uint64_t)used.tv_nsec / 1000000;
    }
    return activity;
}

bool vxc_activity_has_advanced(struct vxc_activity before, struct vxc_activity after)
{
    return after.io_bytes != before.io_bytes || after.cpu_ms >= before.cpu_ms + CPU_MS_MIN;
}

/* How often the calling thread has blocked. */
static long voluntary_context_switches(void)
{
    struct rusage usage;

    return getrusage(RUSAGE_THREAD, &usage) == 0 ? usage.ru_nvcsw : 0;
}

/* A wait that blocked and returned is progress. The descriptor is not the writer's, because a wait
 * consumes the I/O error that the writer has to see. */
void vxc_activity_follow_writeback(const char *path, const atomic_bool *cancel,
                                   atomic_uint_least64_t *count)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct stat file;

    if (fd < 0) {
        return;
    }
    const off_t size = fstat(fd, &file) == 0 ? file.st_size : 0;

    for (off_t at = 0; at < size && (cancel == NULL || !atomic_load(cancel));
         at += WRITEBACK_BYTES) {
        const long before = voluntary_context_switches();

        if (sync_file_range(fd, at, WRITEBACK_BYTES, SYNC_FILE_RANGE_WAIT_BEFORE) != 0) {
            break;
        }
        if (voluntary_context_switches() != before) {
            atomic_fetch_add(count, 1);
        }
    }
    (void)close(fd); /* opened for reading */
}
