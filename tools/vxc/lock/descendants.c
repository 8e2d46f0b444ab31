#include "tools/vxc/lock/descendants.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct process {
    pid_t id, parent;
    char name[32];
    bool stopped;
};

struct processes {
    struct process *list;
    size_t count, capacity;
};

/* Parses /proc/PID/stat: "PID (NAME) STATE PARENT …". NAME may contain spaces and parentheses. */
static bool read_process(const char *directory, struct process *process)
{
    char path[300], text[512];
    FILE *file;
    size_t size;

    (void)snprintf(path, sizeof path, "/proc/%s/stat", directory);
    file = fopen(path, "re");
    if (file == NULL) {
        return false; /* the process has exited */
    }
    size = fread(text, 1, sizeof text - 1, file);
    (void)fclose(file); /* opened for reading */
    text[size] = '\0';
    const char *name = strchr(text, '(');
    char *end = strrchr(text, ')');
    if (name == NULL || end == NULL || end < name || strlen(end) < 5 || end[2] == 'Z' ||
        end[2] == 'X') {
        return false; /* malformed, or the process is already dead */
    }
    *end = '\0';
    *process = (struct process){.id = (pid_t)strtol(text, NULL, 10),
                                .parent = (pid_t)strtol(end + 4, NULL, 10),
                                .stopped = end[2] == 'T'};
    (void)snprintf(process->name, sizeof process->name, "%s", name + 1);
    return true;
}

static bool list_processes(struct processes *all)
{
    DIR *proc = opendir("/proc");
    const struct dirent *entry;
    bool done = proc != NULL;

    while (done && (entry = readdir(proc)) != NULL) {
        if (!isdigit((unsigned char)entry->d_name[0])) {
            continue;
        }
        if (all->count == all->capacity) {
            const size_t capacity = all->capacity == 0 ? 256 : 2 * all->capacity;
            struct process *list = realloc(all->list, capacity * sizeof *list);
            if (list == NULL) {
                done = false;
                break;
            }
            all->list = list;
            all->capacity = capacity;
        }
        all->count += read_process(entry->d_name, &all->list[all->count]);
    }
    if (proc != NULL) {
        (void)closedir(proc); /* opened for reading */
    }
    return done;
}

static void signal_process(const struct process *process, int number,
                           struct vxc_descendants_result *result)
{
    if (kill(process->id, number) == 0) {
        result->signaled++;
        if (number != 0 && process->stopped) {
            (void)kill(process->id, SIGCONT); /* fails only if it has just exited */
        }
    } else if (errno == EPERM) {
        result->denied_pid = process->id;
        (void)snprintf(result->denied_name, sizeof result->denied_name, "%s", process->name);
    }
}

static bool is_spared(const struct vxc_descendants_spared *spared, pid_t id)
{
    for (size_t i = 0; spared != NULL && i < spared->count; i++) {
        if (spared->list[i] == id) {
            return true;
        }
    }
    return false;
}

/* Breadth-first traversal, which uses the front of the list as its queue. */
static void signal_descendants(struct processes *all, pid_t root, int number,
                               const struct vxc_descendants_spared *spared,
                               struct vxc_descendants_result *result)
{
    size_t found = 0;

    for (size_t next = 0; next <= found; next++) {
        const pid_t parent = next == 0 ? root : all->list[next - 1].id;
        for (size_t i = found; i < all->count; i++) {
            const struct process child = all->list[i];
            if (child.parent == parent && !is_spared(spared, child.id)) {
                all->list[i] = all->list[found];
                all->list[found++] = child;
                signal_process(&child, number, result);
            }
        }
    }
}

bool vxc_descendants_signal(pid_t root, int number, const struct vxc_descendants_spared *spared,
                            struct vxc_descendants_result *result)
{
    struct processes all = {0};
    const bool listed = list_processes(&all);

    *result = (struct vxc_descendants_result){0};
    if (listed) {
        signal_descendants(&all, root, number, spared, result);
    }
    free(all.list);
    return listed;
}

bool vxc_descendants_spare_current_children(pid_t root, struct vxc_descendants_spared *spared)
{
    struct processes all = {0};
    bool done = list_processes(&all);

    spared->count = 0;
    for (size_t i = 0; done && i < all.count; i++) {
        if (all.list[i].parent == root) {
            done = spared->count < VXC_DESCENDANTS_SPARED_MAX;
            if (done) {
                spared->list[spared->count++] = all.list[i].id;
            }
        }
    }
    free(all.list);
    return done;
}
