/* vxc doctor's checks of resource limits: open files, address space, file size and CPU quota. If no
 * node runs, it checks the limits that one would inherit from this shell.
 */
#include "tools/vxc/doctor/doctor.h"

#include "base/limits.h"

#include <stdlib.h>
#include <sys/resource.h>

enum {
    /* share of CPU scheduling periods that were throttled; at this level about one heartbeat in 20
     * is delayed */
    THROTTLED_PERCENT = 5,
    /* scheduling periods (one minute) needed for a verdict, because startup may use the whole CPU
     * quota */
    PERIODS_MIN = 600,
};

constexpr uint64_t FILES_NEEDED = (uint64_t)VXC_CONNECTIONS_MAX + VXC_DESCRIPTORS_RESERVED;

static const char *proc_path(const struct vxc_doctor *d, const char *name, char path[64])
{
    if (d->pid == 0) {
        (void)snprintf(path, 64, "/proc/self/%s", name);
    } else {
        (void)snprintf(path, 64, "/proc/%d/%s", d->pid, name);
    }
    return path;
}

/* Parses a row of /proc/PID/limits: "Max open files 1024 20000 files". */
static bool read_limit(const struct vxc_doctor *d, const char *name, uint64_t *soft, uint64_t *hard)
{
    char path[64], value[128], low[32], high[32];

    if (!vxc_doctor_read_proc_value(proc_path(d, "limits", path), name, value, sizeof value) ||
        sscanf(value, "%31s %31s", low, high) != 2) {
        return false;
    }
    *soft = strcmp(low, "unlimited") == 0 ? UINT64_MAX : strtoull(low, NULL, 10);
    *hard = strcmp(high, "unlimited") == 0 ? UINT64_MAX : strtoull(high, NULL, 10);
    return true;
}

/* Suggests the command that raises a limit, in the node's service or in the shell that starts
 * it. */
static void advise_raising_limit(struct vxc_doctor *d, const char *directive, const char *letter,
                                 const char *value)
{
    if (d->unit[0] == '\0') {
        vxc_doctor_advise(d,
                          "raise the limit in the shell that starts vxcd (this may require root)",
                          "ulimit -%s %s", letter, value);
        return;
    }
    vxc_doctor_advise(d, "raise the limit in the systemd unit",
                      "mkdir -p /etc/systemd/system/%s.d && printf '[Service]\\n%s=%s\\n' "
                      ">/etc/systemd/system/%s.d/%s.conf && systemctl daemon-reload && systemctl "
                      "restart %s",
                      d->unit, directive, strcmp(value, "unlimited") == 0 ? "infinity" : value,
                      d->unit, directive, d->unit);
}

/* vxcd raises its soft limit to the hard limit, and caps its connections accordingly. A node
 * configured for fewer connections needs fewer descriptors. */
static void check_open_files(struct vxc_doctor *d)
{
    const json_t *connections =
        json_object_get(json_object_get(d->status, "bounds"), "connections");
    const uint64_t connections_max = vxc_status_number(connections, "limit");
    uint64_t soft, hard;
    char value[32];

    if (!read_limit(d, "Max open files", &soft, &hard)) {
        return;
    }
    if (d->pid == 0) {
        soft = hard;
    }
    if (soft >= FILES_NEEDED ||
        (connections_max > 0 && connections_max + VXC_DESCRIPTORS_RESERVED < soft)) {
        vxc_doctor_add_passed(d, "open files", "the limit is %llu", (unsigned long long)soft);
        return;
    }
    vxc_doctor_add_finding(
        d, VXC_WARNING, "open files",
        "the limit is only %llu, so the node accepts at most %llu connections instead of %u",
        (unsigned long long)soft,
        (unsigned long long)(soft > VXC_DESCRIPTORS_RESERVED ? soft - VXC_DESCRIPTORS_RESERVED : 0),
        VXC_CONNECTIONS_MAX);
    (void)snprintf(value, sizeof value, "%llu", (unsigned long long)FILES_NEEDED);
    advise_raising_limit(d, "LimitNOFILE", "n", value);
}

static void check_size_limits(struct vxc_doctor *d)
{
    uint64_t soft, hard;

    if (read_limit(d, "Max address space", &soft, &hard) && soft < VXC_LMDB_MAP_SIZE) {
        vxc_doctor_add_finding(
            d, VXC_WARNING, "address space",
            "the limit is %s; the whole state is memory-mapped, so it can grow to only "
            "a part of that",
            vxc_doctor_size_text(soft).text);
        advise_raising_limit(d, "LimitAS", "v", "unlimited");
    }
    if (read_limit(d, "Max file size", &soft, &hard) && soft != UINT64_MAX) {
        vxc_doctor_add_finding(
            d, VXC_WARNING, "file size",
            "the limit is %s; the node exits when its state file reaches that size",
            vxc_doctor_size_text(soft).text);
        advise_raising_limit(d, "LimitFSIZE", "f", "unlimited");
    }
}

/* Checks how often the node was throttled by its cgroup's CPU quota. */
static void check_cpu_throttling(struct vxc_doctor *d)
{
    char path[PATH_MAX], line[512], group[400] = "", value[64];
    unsigned long long periods = 0, throttled = 0;

    (void)proc_path(d, "cgroup", line);
    if (!vxc_doctor_read_proc_value(line, "0::", group, sizeof group)) {
        return;
    }
    (void)snprintf(path, sizeof path, "/sys/fs/cgroup%s/cpu.stat", group);
    periods = vxc_doctor_read_proc_value(path, "nr_periods", value, sizeof value)
                  ? strtoull(value, NULL, 10)
                  : 0;
    throttled = vxc_doctor_read_proc_value(path, "nr_throttled", value, sizeof value)
                    ? strtoull(value, NULL, 10)
                    : 0;
    if (d->pid != 0 && periods >= PERIODS_MIN && throttled * 100 > periods * THROTTLED_PERCENT) {
        vxc_doctor_add_finding(
            d, VXC_WARNING, "processor",
            "the node was throttled by its CPU quota in %llu%% of the scheduling "
            "periods; other members may consider it failed",
            throttled * 100 / periods);
        if (d->unit[0] != '\0') {
            vxc_doctor_advise(d, "remove the CPU quota",
                              "systemctl set-property %s CPUQuota=", d->unit);
        } else {
            vxc_doctor_advise(d, "raise or remove the container's CPU limit, then check again",
                              "cat %s", path);
        }
    }
}

void vxc_doctor_check_limits(struct vxc_doctor *d)
{
    check_open_files(d);
    check_size_limits(d);
    check_cpu_throttling(d);
}
