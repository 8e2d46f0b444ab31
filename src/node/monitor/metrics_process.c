#include "node/monitor/metrics_process.h"

#include "node/monitor/metrics_text.h"

#include <dirent.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

static void put(struct vxc_buffer *out, const char *name, const char *type, const char *help,
                double value)
{
    vxc_buffer_format(out, "# HELP process_%s %s\n# TYPE process_%s %s\nprocess_%s %.15g\n", name,
                      help, name, type, name, value);
}

/* Parses field `index` (from 0) of a /proc file, counting from the last `after` character if there
 * is one. */
static double read_proc_field(const char *path, char after, int index)
{
    FILE *file = fopen(path, "re");
    char text[1024];
    const char *at;
    size_t size = 0;

    if (file != NULL) {
        size = fread(text, 1, sizeof text - 1, file);
        (void)fclose(file); /* read-only */
    }
    text[size] = '\0';
    at = strrchr(text, after);
    at = at == NULL ? text : at + 2;
    while (index-- > 0 && at != NULL) {
        at = strchr(at + 1, ' ');
    }
    return at == NULL ? 0 : strtod(at, NULL);
}

static void put_memory(struct vxc_buffer *out)
{
    put(out, "resident_memory_bytes", "gauge", "Resident memory size in bytes.",
        read_proc_field("/proc/self/statm", ')', 1) * (double)sysconf(_SC_PAGESIZE));
}

static void put_descriptors(struct vxc_buffer *out)
{
    DIR *directory = opendir("/proc/self/fd");
    struct rlimit limit;
    int count = -3; /* excludes ".", ".." and the directory's own descriptor */

    if (directory == NULL) {
        return;
    }
    while (readdir(directory) != NULL) {
        count++;
    }
    (void)closedir(directory); /* read-only */
    put(out, "open_fds", "gauge", "Number of open file descriptors.", count);
    (void)getrlimit(RLIMIT_NOFILE, &limit); /* cannot fail for this limit */
    put(out, "max_fds", "gauge", "Maximum number of open file descriptors.",
        (double)limit.rlim_cur);
}

static double boot_s; /* Unix time */

/* Runs once: the two clocks are not read at the same instant and the wall clock can be set, but
 * alerts count every change of the start time as a restart. */
static void find_boot_time(void)
{
    struct timespec now, up;

    (void)clock_gettime(CLOCK_REALTIME, &now); /* neither can fail */
    (void)clock_gettime(CLOCK_BOOTTIME, &up);
    boot_s = (double)(now.tv_sec - up.tv_sec) + (double)(now.tv_nsec - up.tv_nsec) * 1e-9;
}

/* /proc has the start time in ticks since boot. The process name before it may contain spaces. */
static void put_start_time(struct vxc_buffer *out)
{
    enum { START_TIME_FIELD = 19 };
    const double ticks = read_proc_field("/proc/self/stat", ')', START_TIME_FIELD);
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    (void)pthread_once(&once, find_boot_time);
    put(out, "start_time_seconds", "gauge",
        "Start time of the process since unix epoch in seconds.",
        boot_s + ticks / (double)sysconf(_SC_CLK_TCK));
}

void vxc_metrics_put_process(struct vxc_buffer *out)
{
    struct timespec cpu = {0};

    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &cpu); /* cannot fail for this clock */
    put(out, "cpu_seconds_total", "counter", "Total user and system CPU time spent in seconds.",
        (double)cpu.tv_sec + (double)cpu.tv_nsec * 1e-9);
    put_memory(out);
    put_descriptors(out);
    put_start_time(out);
}
