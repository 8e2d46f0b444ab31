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

/* statm counts pages: all, resident, and those of the resident ones that belong to files. */
uint64_t vxc_machine_memory_used(void)
{
    const int fd = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
    char text[128] = "";
    char *at = text;
    uint64_t resident;

    if (fd < 0) {
        return 0;
    }
    if (read(fd, text, sizeof text - 1) < 0) {
        text[0] = '\0';
    }
    (void)close(fd); /* opened for reading */
    (void)strtoull(at, &at, 10);
    resident = strtoull(at, &at, 10);
    return (resident - vxc_min_u64(resident, strtoull(at, NULL, 10))) *
           (uint64_t)sysconf(_SC_PAGESIZE);
}

bool vxc_machine_allow_huge_pages(bool allowed)
{
    const bool was_allowed = prctl(PR_GET_THP_DISABLE, 0UL, 0UL, 0UL, 0UL) == 0;

    return allowed != was_allowed &&
           prctl(PR_SET_THP_DISABLE, allowed ? 0UL : 1UL, 0UL, 0UL, 0UL) == 0;
}
