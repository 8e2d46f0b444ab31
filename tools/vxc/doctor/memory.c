/* vxc doctor's memory checks: the node's budget, swapping and huge pages. */
#include "tools/vxc/doctor/doctor.h"

#include "base/limits.h"
#include "base/system/memory_limit.h"

#include <stdlib.h>

enum {
    SHARE_PERCENT = 80, /* of available memory; the rest is for connections and LMDB's files */
};

#define SWAPPED_BYTES (16ull * VXC_MIB)   /* less may be only idle pages */
#define ROWS_BYTES    (1024ull * VXC_MIB) /* table size from which huge pages matter */

/* Compares the node's memory budget, twice its limit for cached rows, with the available memory. */
static void check_share(struct vxc_doctor *d)
{
    const json_t *rows = json_object_get(json_object_get(d->status, "bounds"), "clean_rows");
    const uint64_t takes = 2 * vxc_status_number(rows, "limit");
    const uint64_t there_is = vxc_memory_limit_read("", d->pid).bytes;

    if (d->pid != 0 && takes > there_is / 100 * SHARE_PERCENT && takes > 2ull * VXC_MIB) {
        vxc_doctor_find(d, VXC_CRITICAL, "memory",
                        "the node may use %s, but only %s is available; it risks being killed by "
                        "the OOM killer",
                        vxc_doctor_size(takes).text, vxc_doctor_size(there_is).text);
        if (d->unit[0] != '\0') {
            vxc_doctor_do(
                d, "remove --memory from the unit; the default is half of the available memory",
                "systemctl edit --full %s", d->unit);
        } else {
            vxc_doctor_do(d,
                          "restart it without --memory (default: half of the available memory); to "
                          "see its command line",
                          "tr '\\0' ' ' </proc/%d/cmdline; echo", d->pid);
        }
        return;
    }
    if (takes > 0) {
        vxc_doctor_well(d, "memory", "the node uses up to %s of %s", vxc_doctor_size(takes).text,
                        vxc_doctor_size(there_is).text);
    } else {
        vxc_doctor_well(d, "memory", "%s", vxc_doctor_size(there_is).text);
    }
}

static void check_swap(struct vxc_doctor *d)
{
    char path[64], value[64];
    uint64_t swapped;

    (void)snprintf(path, sizeof path, "/proc/%d/status", d->pid);
    if (d->pid == 0 || !vxc_apart_line(path, "VmSwap", value, sizeof value)) {
        return;
    }
    swapped = strtoull(value, NULL, 10) * 1024; /* the value is in kB */
    if (swapped >= SWAPPED_BYTES) {
        vxc_doctor_find(d, VXC_WARNING, "swap",
                        "%s of the node's memory is swapped out; it stalls while paging in, and "
                        "other members may consider it failed",
                        vxc_doctor_size(swapped).text);
        if (d->unit[0] != '\0') {
            vxc_doctor_do(d, "disable swap for the service",
                          "systemctl set-property %s MemorySwapMax=0", d->unit);
        } else {
            vxc_doctor_do(d, "make the kernel swap only as a last resort",
                          "sysctl -w vm.swappiness=1");
        }
    }
}

static void check_pages(struct vxc_doctor *d)
{
    const json_t *bounds = json_object_get(d->status, "bounds");
    const uint64_t used = vxc_status_number(json_object_get(bounds, "clean_rows"), "used");
    char value[64];

    if (used >= ROWS_BYTES &&
        vxc_apart_line("/sys/kernel/mm/transparent_hugepage/enabled", "", value, sizeof value) &&
        strstr(value, "[never]") != NULL) {
        vxc_doctor_find(d, VXC_NOTICE, "huge pages",
                        "transparent huge pages are disabled; they would speed up reads of the "
                        "node's %s of cached rows by about a third",
                        vxc_doctor_size(used).text);
        vxc_doctor_do(d, "enable them in madvise mode and restart the node",
                      "echo madvise >/sys/kernel/mm/transparent_hugepage/enabled");
    }
}

void vxc_doctor_check_memory(struct vxc_doctor *d)
{
    check_share(d);
    check_swap(d);
    check_pages(d);
}
