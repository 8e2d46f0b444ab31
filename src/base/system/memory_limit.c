#include "base/system/memory_limit.h"

#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

constexpr uint64_t NONE = UINT64_MAX;

/* The file and keys under which a source reports its memory usage. */
struct usage_file_keys {
    const char *file;
    const char *anonymous, *shared, *mapped;
};

static const struct usage_file_keys machine_keys = {"meminfo", "AnonPages:", "Shmem:", "Mapped:"};
static const struct usage_file_keys v1_keys = {"memory.stat", "total_rss ", "total_shmem ",
                                               "total_mapped_file "};
static const struct usage_file_keys v2_keys = {"memory.stat", "anon ", "shmem ", "file_mapped "};

struct limit_search {
    const char *root;
    struct vxc_memory_limit lowest;
    char directory[PATH_MAX]; /* of the lowest limit */
    const struct usage_file_keys *statistics;
    bool hides_parents;
};

static _Atomic uint64_t assumed_bytes = NONE;

static FILE *open_file(const char *directory, const char *name)
{
    char path[PATH_MAX];
    const int size = snprintf(path, sizeof path, "%s/%s", directory, name);

    return size < 0 || (size_t)size >= sizeof path ? NULL : fopen(path, "re");
}

/* The bytes after `key` if the line begins with it. NONE for other lines, and for "max". */
static uint64_t parse_bytes(const char *line, const char *key)
{
    const char *text;
    uint64_t number;
    char *end;

    if (strncmp(line, key, strlen(key)) != 0) {
        return NONE;
    }
    text = line + strlen(key);
    number = strtoull(text, &end, 10);
    return end == text ? NONE : strncmp(end, " kB", 3) == 0 ? number * 1024 : number;
}

/* Lowers the limit to the value of `key` in a file. Returns false if the file does not exist. */
static bool read_limit(struct limit_search *s, const char *directory, const char *name,
                       const char *key, const struct usage_file_keys *statistics)
{
    FILE *file = open_file(directory, name);
    uint64_t bytes = NONE;
    char line[128];

    if (file == NULL) {
        return false;
    }
    while (bytes == NONE && fgets(line, sizeof line, file) != NULL) {
        bytes = parse_bytes(line, key);
    }
    (void)fclose(file); /* opened for reading */
    if (bytes != 0 && bytes < s->lowest.bytes) {
        s->lowest.bytes = bytes;
        s->statistics = statistics;
        (void)snprintf(s->directory, sizeof s->directory, "%s", directory);
        (void)snprintf(s->lowest.source, sizeof s->lowest.source, "%.400s/%s", directory, name);
    }
    return true;
}

/* Removes the last component of a path, if that leaves at least `size_min` bytes. */
static bool strip_last_path_component(char *directory, size_t size_min)
{
    char *slash = strrchr(directory + size_min, '/');

    if (slash != NULL) {
        *slash = '\0';
    }
    return slash != NULL;
}

/* Writes the cgroup's path to `directory`. Returns the length of its mount point prefix. */
static size_t build_cgroup_path(const struct limit_search *s, const char *hierarchy,
                                const char *group, char directory[PATH_MAX])
{
    size_t size;

    (void)snprintf(directory, PATH_MAX, "%s/sys/fs/cgroup%s", s->root, hierarchy);
    size = strlen(directory);
    (void)snprintf(directory + size, PATH_MAX - size, "%s", strcmp(group, "/") == 0 ? "" : group);
    return size;
}

/* A container may have its own group mounted as the root, so some directories do not exist. */
static void search_cgroup_v1_limits(struct limit_search *s, const char *group)
{
    char directory[PATH_MAX], nearest[PATH_MAX] = "";
    const size_t mount_size = build_cgroup_path(s, "/memory", group, directory);

    do {
        if (read_limit(s, directory, "memory.limit_in_bytes", "", &v1_keys) && nearest[0] == '\0') {
            memcpy(nearest, directory, sizeof nearest);
        }
    } while (strip_last_path_component(directory, mount_size));
    if (nearest[0] != '\0') {
        /* hierarchical_memory_limit also covers the parent cgroups that a container hides */
        (void)read_limit(s, nearest, "memory.stat", "hierarchical_memory_limit ", &v1_keys);
    }
}

static void search_cgroup_v2_limits(struct limit_search *s, const char *group)
{
    char directory[PATH_MAX];
    const size_t mount_size = build_cgroup_path(s, "", group, directory);
    FILE *type;

    do {
        (void)read_limit(s, directory, "memory.max", "", &v2_keys);
        /* Above this limit the kernel throttles the process, which is as bad as the OOM killer. */
        (void)read_limit(s, directory, "memory.high", "", &v2_keys);
    } while (strip_last_path_component(directory, mount_size));
    type = open_file(directory, "cgroup.type"); /* every group has it, except the true root */
    if (type != NULL) {
        s->hides_parents = true;
        (void)fclose(type); /* opened for reading */
    }
}

/* A line has a number, controllers and a group: "4:memory:/a/b", or "0::/a/b" in version 2. */
static void search_cgroup_of_proc_line(struct limit_search *s, char *line)
{
    char *controllers = strchr(line, ':');
    char *group = controllers == NULL ? NULL : strchr(controllers + 1, ':');
    char *rest;

    if (group == NULL) {
        return;
    }
    *controllers++ = *group++ = '\0';
    group[strcspn(group, "\n")] = '\0';
    if (controllers[0] == '\0') {
        search_cgroup_v2_limits(s, group);
    }
    for (const char *name = strtok_r(controllers, ",", &rest); name != NULL;
         name = strtok_r(NULL, ",", &rest)) {
        if (strcmp(name, "memory") == 0) {
            search_cgroup_v1_limits(s, group);
        }
    }
}

static void search_cgroups(struct limit_search *s, const char *proc, int pid)
{
    char name[32] = "self/cgroup", line[PATH_MAX];
    FILE *file;

    if (pid != 0) {
        (void)snprintf(name, sizeof name, "%d/cgroup", pid);
    }
    file = open_file(proc, name);
    if (file == NULL) {
        return;
    }
    while (fgets(line, sizeof line, file) != NULL) {
        search_cgroup_of_proc_line(s, line);
    }
    (void)fclose(file); /* opened for reading */
}

static uint64_t bytes_or_zero(const char *line, const char *key)
{
    const uint64_t bytes = parse_bytes(line, key);

    return bytes == NONE ? 0 : bytes;
}

static void read_usage(struct limit_search *s)
{
    const struct usage_file_keys *names = s->statistics;
    FILE *file = open_file(s->directory, names->file);
    char line[128];

    if (file == NULL) {
        return;
    }
    while (fgets(line, sizeof line, file) != NULL) {
        s->lowest.anonymous_bytes +=
            bytes_or_zero(line, names->anonymous) + bytes_or_zero(line, names->shared);
        s->lowest.mapped_bytes += bytes_or_zero(line, names->mapped);
    }
    (void)fclose(file); /* opened for reading */
}

static uint64_t physical_bytes(void)
{
    const long pages = sysconf(_SC_PHYS_PAGES);
    const long page_size = sysconf(_SC_PAGESIZE);

    return pages > 0 && page_size > 0 ? (uint64_t)pages * (uint64_t)page_size : NONE;
}

struct vxc_memory_limit vxc_memory_limit_read(const char *root, int pid)
{
    struct limit_search s = {.root = root,
                             .lowest = {.bytes = physical_bytes(), .source = "physical memory"},
                             .statistics = &machine_keys};
    char proc[PATH_MAX];

    (void)snprintf(proc, sizeof proc, "%s/proc", root);
    memcpy(s.directory, proc, sizeof proc);
    /* LXCFS reports a container's limit here, but does not change the system call. */
    (void)read_limit(&s, proc, machine_keys.file, "MemTotal:", &machine_keys);
    search_cgroups(&s, proc, pid);
    s.lowest.may_be_hidden = s.hides_parents && s.statistics == &machine_keys;
    read_usage(&s);
    return s.lowest;
}

struct vxc_memory_limit vxc_memory_limit_get(void)
{
    const struct vxc_memory_limit limit = vxc_memory_limit_read("", 0);
    const uint64_t assumed = atomic_load(&assumed_bytes);

    if (limit.may_be_hidden && assumed < limit.bytes) {
        return (struct vxc_memory_limit){
            .bytes = assumed, .source = "--memory", .may_be_hidden = true};
    }
    return limit;
}

void vxc_memory_limit_assume_if_hidden(uint64_t bytes)
{
    atomic_store(&assumed_bytes, bytes);
}
