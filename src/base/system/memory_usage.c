#include "base/system/memory_usage.h"

#include "base/minmax.h"

#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

static _Atomic uint64_t budget_bytes = UINT64_MAX;

/* The text is empty if the file cannot be read. */
static void read_text(const char *path, char *text, size_t size)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t length = 0;

    if (fd >= 0) {
        length = read(fd, text, size - 1);
        (void)close(fd); /* opened for reading */
    }
    text[length < 0 ? 0 : length] = '\0';
}

/* Parses the space-separated field at `index`; 0 if it is missing or the text is NULL. */
static uint64_t parse_numeric_field(const char *text, unsigned index)
{
    for (; text != NULL && index > 0; index--) {
        text = strchr(text, ' ');
        text = text == NULL ? NULL : text + 1;
    }
    return text == NULL ? 0 : strtoull(text, NULL, 10);
}

/* The fields of statm, in pages: total, resident, and file-backed resident. */
enum { STATM_RESIDENT = 1, STATM_FILES };

uint64_t vxc_process_anonymous_bytes(void)
{
    char text[128];
    uint64_t resident;

    read_text("/proc/self/statm", text, sizeof text);
    resident = parse_numeric_field(text, STATM_RESIDENT);
    return (resident - vxc_min_u64(resident, parse_numeric_field(text, STATM_FILES))) *
           (uint64_t)sysconf(_SC_PAGESIZE);
}

void vxc_process_set_memory_budget(uint64_t bytes)
{
    atomic_store(&budget_bytes, bytes);
}

uint64_t vxc_process_memory_headroom(void)
{
    const uint64_t budget = atomic_load(&budget_bytes);

    return budget == UINT64_MAX ? budget
                                : budget - vxc_min_u64(budget, vxc_process_anonymous_bytes());
}

uint64_t vxc_process_mapped_file_bytes(void)
{
    char text[128];

    read_text("/proc/self/statm", text, sizeof text);
    return parse_numeric_field(text, STATM_FILES) * (uint64_t)sysconf(_SC_PAGESIZE);
}

uint64_t vxc_process_thread_major_faults(int thread_id)
{
    enum { MAJOR_FAULTS = 10 }; /* fields after the thread's name, which may contain spaces */
    char path[64], text[512];

    (void)snprintf(path, sizeof path, "/proc/self/task/%d/stat", thread_id);
    read_text(path, text, sizeof text);
    return parse_numeric_field(strrchr(text, ')'), MAJOR_FAULTS);
}

bool vxc_process_allow_huge_pages(bool allowed)
{
    const bool was_allowed = prctl(PR_GET_THP_DISABLE, 0UL, 0UL, 0UL, 0UL) == 0;

    return allowed != was_allowed &&
           prctl(PR_SET_THP_DISABLE, allowed ? 0UL : 1UL, 0UL, 0UL, 0UL) == 0;
}
