#include "base/machine.h"

#include "base/order.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

/* UINT64_MAX: there is no such file, or it names no limit. */
static uint64_t read_limit(const char *path)
{
    char text[64] = "";
    FILE *file = fopen(path, "re");
    uint64_t limit;
    char *end;

    if (file == NULL) {
        return UINT64_MAX;
    }
    if (fgets(text, sizeof text, file) == NULL) {
        text[0] = '\0';
    }
    (void)fclose(file); /* opened for reading */
    limit = strtoull(text, &end, 10);
    return end == text || limit == 0 ? UINT64_MAX : limit; /* "max" */
}

/* The lowest limit of a group and of those around it. */
static uint64_t limit_of_group(const char *root, const char *group, const char *name)
{
    uint64_t lowest = UINT64_MAX;
    char path[PATH_MAX];
    size_t size = strlen(group);

    for (;;) {
        uint64_t limit;

        (void)snprintf(path, sizeof path, "%s%.*s/%s", root, (int)size, group, name);
        limit = read_limit(path);
        lowest = limit < lowest ? limit : lowest;
        if (size == 0) {
            return lowest;
        }
        while (size > 0 && group[--size] != '/') {
            /* up to the group around it */
        }
    }
}

/* A line of /proc/self/cgroup: number, controllers, group. "0::/a/b" is of version 2,
 * "4:memory:/a/b" of version 1. */
static uint64_t limit_of_line(char *line, const char *cgroups)
{
    char root[PATH_MAX];
    char *controllers = strchr(line, ':');
    char *group = controllers == NULL ? NULL : strchr(controllers + 1, ':');

    if (group == NULL) {
        return UINT64_MAX;
    }
    *controllers++ = *group++ = '\0';
    group[strcspn(group, "\n")] = '\0';
    group += strcmp(group, "/") == 0; /* the root */
    if (controllers[0] == '\0') {
        /* above memory.high the kernel throttles the process, which is as bad as the OOM killer */
        return vxc_min_u64(limit_of_group(cgroups, group, "memory.max"),
                           limit_of_group(cgroups, group, "memory.high"));
    }
    if (strcmp(controllers, "memory") != 0) {
        return UINT64_MAX;
    }
    (void)snprintf(root, sizeof root, "%s/memory", cgroups);
    return limit_of_group(root, group, "memory.limit_in_bytes");
}

uint64_t vxc_machine_memory_limit(const char *proc, const char *cgroups)
{
    uint64_t lowest = UINT64_MAX;
    char path[PATH_MAX];
    char line[PATH_MAX];
    FILE *file;

    (void)snprintf(path, sizeof path, "%s/cgroup", proc);
    file = fopen(path, "re");
    while (file != NULL && fgets(line, sizeof line, file) != NULL) {
        const uint64_t limit = limit_of_line(line, cgroups);

        lowest = limit < lowest ? limit : lowest;
    }
    if (file != NULL) {
        (void)fclose(file); /* opened for reading */
    }
    return lowest;
}

uint64_t vxc_machine_memory(void)
{
    const long pages = sysconf(_SC_PHYS_PAGES);
    const long page = sysconf(_SC_PAGESIZE);
    const uint64_t all = pages > 0 && page > 0 ? (uint64_t)pages * (uint64_t)page : UINT64_MAX;
    const uint64_t limit = vxc_machine_memory_limit("/proc/self", "/sys/fs/cgroup");

    return limit < all ? limit : all;
}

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

/* The number after so many spaces; 0 if there is none, or if the text is NULL. */
static uint64_t field(const char *text, unsigned index)
{
    for (; text != NULL && index > 0; index--) {
        text = strchr(text, ' ');
        text = text == NULL ? NULL : text + 1;
    }
    return text == NULL ? 0 : strtoull(text, NULL, 10);
}

/* statm counts pages: all, resident, and those of the resident ones that belong to files. */
enum { STATM_RESIDENT = 1, STATM_FILES };

uint64_t vxc_machine_memory_used(void)
{
    char text[128];
    uint64_t resident;

    read_text("/proc/self/statm", text, sizeof text);
    resident = field(text, STATM_RESIDENT);
    return (resident - vxc_min_u64(resident, field(text, STATM_FILES))) *
           (uint64_t)sysconf(_SC_PAGESIZE);
}

uint64_t vxc_machine_memory_mapped(void)
{
    char text[128];

    read_text("/proc/self/statm", text, sizeof text);
    return field(text, STATM_FILES) * (uint64_t)sysconf(_SC_PAGESIZE);
}

uint64_t vxc_machine_major_faults(int thread_id)
{
    enum { MAJOR_FAULTS = 10 }; /* fields after the thread's name, which may contain spaces */
    char path[64], text[512];

    (void)snprintf(path, sizeof path, "/proc/self/task/%d/stat", thread_id);
    read_text(path, text, sizeof text);
    return field(strrchr(text, ')'), MAJOR_FAULTS);
}

bool vxc_machine_allow_huge_pages(bool allowed)
{
    const bool was_allowed = prctl(PR_GET_THP_DISABLE, 0UL, 0UL, 0UL, 0UL) == 0;

    return allowed != was_allowed &&
           prctl(PR_SET_THP_DISABLE, allowed ? 0UL : 1UL, 0UL, 0UL, 0UL) == 0;
}
