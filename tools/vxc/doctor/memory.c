/* vxc doctor's memory checks: the node's budget, swapping and huge pages. */
#include "tools/vxc/doctor/doctor.h"

#include "base/limits.h"
#include "base/system/memory_limit.h"

#include <stdlib.h>

enum {
    BUDGET_PERCENT_MAX = 80, /* of available memory; the rest is for connections and LMDB's files */
};

/* smaller amounts may be just idle pages */
constexpr uint64_t SWAP_WARNING_BYTES = 16ull * VXC_MIB;
/* table size from which huge pages matter */
constexpr uint64_t HUGE_PAGES_MIN_BYTES = 1024ull * VXC_MIB;

/* Compares the node's memory budget, twice its limit for cached rows, with the available memory. */
static void check_budget(struct vxc_doctor *d)
{
    const json_t *rows = json_object_get(json_object_get(d->status, "bounds"), "clean_rows");
    const uint64_t budget = 2 * vxc_status_number(rows, "limit");
    const uint64_t available = vxc_memory_limit_read("", d->pid).bytes;

    if (d->pid != 0 && budget > available / 100 * BUDGET_PERCENT_MAX && budget > 2ull * VXC_MIB) {
        vxc_doctor_add_finding(
            d, VXC_CRITICAL, "memory",
            "the node may use %s, but only %s is available; it risks being killed by "
            "the OOM killer",
            vxc_doctor_size_text(budget).text, vxc_doctor_size_text(available).text);
        if (d->unit[0] != '\0') {
            vxc_doctor_advise(
                d, "remove --memory from the unit; the default is half of the available memory",
                "systemctl edit --full %s", d->unit);
        } else {
            vxc_doctor_advise(
                d,
                "restart it without --memory (default: half of the available memory); to "
                "see its command line",
                "tr '\\0' ' ' </proc/%d/cmdline; echo", d->pid);
        }
        return;
    }
    if (budget > 0) {
        vxc_doctor_add_passed(d, "memory", "the node uses up to %s of %s",
                              vxc_doctor_size_text(budget).text,
                              vxc_doctor_size_text(available).text);
    } else {
        vxc_doctor_add_passed(d, "memory", "%s", vxc_doctor_size_text(available).text);
    }
}

static void check_swap(struct vxc_doctor *d)
{
    char path[64], value[64];
    uint64_t swapped;

    (void)snprintf(path, sizeof path, "/proc/%d/status", d->pid);
    if (d->pid == 0 || !vxc_doctor_read_proc_value(path, "VmSwap", value, sizeof value)) {
        return;
    }
    swapped = strtoull(value, NULL, 10) * 1024; /* the value is in kB */
    if (swapped >= SWAP_WARNING_BYTES) {
        vxc_doctor_add_finding(
            d, VXC_WARNING, "swap",
            "%s of the node's memory is swapped out; it stalls while paging in, and "
            "other members may consider it failed",
            vxc_doctor_size_text(swapped).text);
        if (d->unit[0] != '\0') {
            vxc_doctor_advise(d, "disable swap for the service",
                              "systemctl set-property %s MemorySwapMax=0", d->unit);
        } else {
            vxc_doctor_advise(d, "make the kernel swap only as a last resort",
                              "sysctl -w vm.swappiness=1");
        }
    }
}

static void check_huge_pages(struct vxc_doctor *d)
{
    const json_t *bounds = json_object_get(d->status, "bounds");
    const uint64_t used = vxc_status_number(json_object_get(bounds, "clean_rows"), "used");
    char value[64];

    if (used >= HUGE_PAGES_MIN_BYTES &&
        vxc_doctor_read_proc_value("/sys/kernel/mm/transparent_hugepage/enabled", "", value,
                                   sizeof value) &&
        strstr(value, "[never]") != NULL) {
        vxc_doctor_add_finding(
            d, VXC_NOTICE, "huge pages",
            "transparent huge pages are disabled; they would speed up reads of the "
            "node's %s of cached rows by about a third",
            vxc_doctor_size_text(used).text);
        vxc_doctor_advise(d, "enable them in madvise mode and restart the node",
                          "echo madvise >/sys/kernel/mm/transparent_hugepage/enabled");
    }
}

void vxc_doctor_check_memory(struct vxc_doctor *d)
{
    check_budget(d);
    check_swap(d);
    check_huge_pages(d);
}
