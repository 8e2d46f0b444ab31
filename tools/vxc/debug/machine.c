/* vxc debug: versions, limits and memory of the host and the node's process, and its thread states.
 */
#include "tools/vxc/debug/debug.h"

#include "base/system/memory_limit.h"
#include "storage/state/store/store.h"

#include <dirent.h>
#include <gnu/libc-version.h>
#include <sys/utsname.h>
#include <unistd.h>

static void copy_file(const char *path, FILE *out)
{
    FILE *file = fopen(path, "re");
    char chunk[4096];
    size_t size;

    (void)fprintf(out, "\n== %s\n", path);
    while (file != NULL && (size = fread(chunk, 1, sizeof chunk, file)) > 0) {
        (void)fwrite(chunk, 1, size, out);
    }
    if (file != NULL) {
        (void)fclose(file); /* opened for reading */
    }
}

void vxc_debug_write_machine(void *data, FILE *out)
{
    static const char *const files[] = {
        "/etc/os-release",
        "/proc/loadavg",
        "/proc/uptime",
        "/proc/meminfo",
        "/proc/swaps",
        "/proc/pressure/cpu",
        "/proc/pressure/io",
        "/proc/pressure/memory",
        "/proc/self/limits",
        "/sys/kernel/mm/transparent_hugepage/enabled",
        "/sys/kernel/mm/transparent_hugepage/defrag",
        "/sys/devices/system/clocksource/clocksource0/current_clocksource",
        "/proc/sys/net/ipv4/tcp_available_congestion_control"};
    struct utsname name;
    const unsigned lmdb = vxc_store_lmdb_version();

    (void)data;
    (void)fprintf(out, "vxc %s, LMDB 0.%u.%u, glibc %s\n", VXC_VERSION, lmdb / 100, lmdb % 100,
                  gnu_get_libc_version());
    if (uname(&name) == 0) {
        (void)fprintf(out, "%s %s %s %s %s\n", name.nodename, name.sysname, name.release,
                      name.version, name.machine);
    }
    (void)fprintf(out, "%ld processors, %llu bytes of memory for this process\n",
                  sysconf(_SC_NPROCESSORS_ONLN), (unsigned long long)vxc_memory_limit_get().bytes);
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        copy_file(files[i], out);
    }
}

/* Writes a thread's name, state and wait channel, which shows where in the kernel it is blocked. */
static void write_thread(int pid, const char *id, FILE *out)
{
    char path[400], name[64] = "", state[64] = "", wait_channel[128] = "";

    (void)snprintf(path, sizeof path, "/proc/%d/task/%s/status", pid, id);
    (void)vxc_doctor_read_proc_value(path, "Name", name, sizeof name);
    (void)vxc_doctor_read_proc_value(path, "State", state, sizeof state);
    (void)snprintf(path, sizeof path, "/proc/%d/task/%s/wchan", pid, id);
    (void)vxc_doctor_read_proc_value(path, "", wait_channel, sizeof wait_channel);
    (void)fprintf(out, "%-8s %-16s %-16s %s\n", id, name, state, wait_channel);
}

void vxc_debug_write_process(void *data, FILE *out)
{
    static const char *const files[] = {"status", "limits", "cgroup", "io", "schedstat"};
    const struct vxc_doctor *d = data;
    const struct dirent *entry;
    char path[64];
    DIR *threads;

    if (d->pid == 0) {
        (void)fprintf(out, "No visible process holds the lock on %s.\n", d->data_dir);
        return;
    }
    (void)snprintf(path, sizeof path, "/proc/%d/task", d->pid);
    threads = opendir(path);
    (void)fprintf(out, "%-8s %-16s %-16s %s\n", "thread", "name", "state", "wait channel");
    while (threads != NULL && (entry = readdir(threads)) != NULL) {
        if (entry->d_name[0] != '.') {
            write_thread(d->pid, entry->d_name, out);
        }
    }
    if (threads != NULL) {
        (void)closedir(threads); /* opened for reading */
    }
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        (void)snprintf(path, sizeof path, "/proc/%d/%s", d->pid, files[i]);
        copy_file(path, out);
    }
}
