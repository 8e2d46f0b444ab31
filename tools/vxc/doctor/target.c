/* Finds what vxc doctor examines: the data directory, and the process of its node. */
#include "tools/vxc/doctor/doctor.h"

#include "base/error.h"
#include "base/memory.h"
#include "base/system/file_locks.h"
#include "tools/vxc/text/cmdline.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

/* vxcd's own default, then that of the packages. */
const char *const vxc_doctor_default_directories[] = {"vxc-data", "/var/lib/vertx-cluster", NULL};

/* ---- a data directory ---- */

bool vxc_doctor_read_line(const char *data, const char *name, char *line, size_t size)
{
    char path[PATH_MAX + 16];
    FILE *file;

    (void)snprintf(path, sizeof path, "%s/%s", data, name);
    file = fopen(path, "re");
    line[0] = '\0';
    if (file != NULL) {
        line[0] = fgets(line, (int)size, file) == NULL ? '\0' : line[0];
        (void)fclose(file); /* opened for reading */
    }
    line[strcspn(line, "\r\n")] = '\0';
    return line[0] != '\0';
}

/* Reads the address that the node has recorded in its data directory. */
static bool read_endpoint(const char *data, char address[VXC_MEMBER_ADDRESS_SIZE])
{
    return vxc_doctor_read_line(data, "endpoint", address, VXC_MEMBER_ADDRESS_SIZE);
}

/* An inaccessible directory counts unless its link count shows that it has no subdirectories, like
 * the unused volume of a client container. */
static bool is_data_directory(const char *path)
{
    char lock[PATH_MAX + 16];
    struct stat st;

    (void)snprintf(lock, sizeof lock, "%s/lock", path);
    return access(lock, F_OK) == 0 || (errno == EACCES && stat(path, &st) == 0 && st.st_nlink != 2);
}

/* False only if the process's descriptors can be inspected and none of them refers to the file. */
static bool process_may_have_file_open(int pid, const struct stat *file)
{
    char path[64];
    const struct dirent *entry;
    bool possible = false;
    DIR *descriptors;

    (void)snprintf(path, sizeof path, "/proc/%d/fd", pid);
    descriptors = opendir(path);
    if (descriptors == NULL) {
        return true;
    }
    while (!possible && (entry = readdir(descriptors)) != NULL) {
        struct statx st;

        /* Cached attributes suffice, and a dead file server cannot delay them. */
        possible = statx(dirfd(descriptors), entry->d_name, AT_STATX_DONT_SYNC, STATX_INO, &st) == 0
                       ? st.stx_ino == file->st_ino &&
                             makedev(st.stx_dev_major, st.stx_dev_minor) == file->st_dev
                       : errno == EACCES;
    }
    (void)closedir(descriptors); /* opened for reading */
    return possible;
}

/* Returns the pid that holds the directory's lock, as seen in this pid namespace, or 0. */
static int find_lock_holder(const char *data)
{
    char path[PATH_MAX + 16];
    struct vxc_file_lock_iterator locks;
    struct vxc_file_lock lock;
    int holder = 0;

    (void)snprintf(path, sizeof path, "%s/lock", data);
    vxc_file_locks_open(&locks, path);
    while (vxc_file_locks_next(&locks, &lock)) {
        if (lock.is_flock && lock.is_exclusive && lock.pid > 0 &&
            (lock.is_on_same_device ||
             (holder == 0 && process_may_have_file_open(lock.pid, &locks.file)))) {
            holder = lock.pid;
        }
    }
    vxc_file_locks_close(&locks);
    return holder;
}

/* Finds a process's systemd service from a cgroup line such as "0::/system.slice/x.service". */
static void find_systemd_unit(int pid, char *unit, size_t size)
{
    char path[64], line[512];
    FILE *file;

    (void)snprintf(path, sizeof path, "/proc/%d/cgroup", pid);
    file = fopen(path, "re");
    while (file != NULL && unit[0] == '\0' && fgets(line, sizeof line, file) != NULL) {
        const char *name = strrchr(line, '/');
        const size_t length = name == NULL ? 0 : strcspn(++name, "\n");

        if (length > 8 && length < size && strncmp(name + length - 8, ".service", 8) == 0) {
            (void)snprintf(unit, size, "%.*s", (int)length, name);
        }
    }
    if (file != NULL) {
        (void)fclose(file); /* opened for reading */
    }
}

/* ---- the local node ---- */

/* Whether directory `data` belongs to the node with this address. */
static bool has_endpoint(const char *data, const char *address)
{
    char written[VXC_MEMBER_ADDRESS_SIZE];

    return read_endpoint(data, written) && strcmp(written, address) == 0;
}

/* Calls on_process for each vxcd of this machine, until it returns true. */
static bool each_vxcd_process(void *data, bool (*on_process)(void *data, int pid))
{
    DIR *processes = opendir("/proc");
    const struct dirent *entry;
    bool found = false;

    while (processes != NULL && !found && (entry = readdir(processes)) != NULL) {
        const int pid = (int)strtol(entry->d_name, NULL, 10);
        char path[64], name[32];

        (void)snprintf(path, sizeof path, "/proc/%d/comm", pid);
        found = pid > 0 && vxc_doctor_read_proc_value(path, "", name, sizeof name) &&
                strcmp(name, "vxcd") == 0 && on_process(data, pid);
    }
    if (processes != NULL) {
        (void)closedir(processes); /* opened for reading */
    }
    return found;
}

struct data_directory_search {
    struct vxc_doctor *d;
    const char *data;
    const char *address;
};

static bool try_data_dir_in_process_cwd(void *data, int pid)
{
    const struct data_directory_search *s = data;
    char path[64], cwd[PATH_MAX / 2];
    ssize_t size;

    (void)snprintf(path, sizeof path, "/proc/%d/cwd", pid);
    size = readlink(path, cwd, sizeof cwd - 1);
    if (size <= 0) {
        return false;
    }
    cwd[size] = '\0';
    (void)snprintf(s->d->data_dir, sizeof s->d->data_dir, "%s/%.2000s", cwd, s->data);
    return has_endpoint(s->d->data_dir, s->address);
}

/* Sets d->data_dir from a member's status. Returns true if that member runs on this host. */
static bool find_member_directory(struct vxc_doctor *d, const json_t *status)
{
    const char *data = json_string_value(json_object_get(status, "data"));
    const char *address = json_string_value(json_object_get(status, "address"));

    if (data == NULL || address == NULL) {
        return false;
    }
    (void)snprintf(d->data_dir, sizeof d->data_dir, "%s", data);
    if (d->status_poll.count == 1 && data[0] == '/' && access(data, F_OK) == 0 &&
        access(data, X_OK) != 0) {
        return true; /* inaccessible, but it exists here, so assume that it is local */
    }
    /* A relative path is resolved against the node's working directory. */
    return has_endpoint(data, address) ||
           (data[0] != '/' && each_vxcd_process(&(struct data_directory_search){d, data, address},
                                                try_data_dir_in_process_cwd));
}

/* Finds a member on this host, preferring the one that the client is connected to. */
static bool find_local_member(struct vxc_doctor *d)
{
    const char *reached = d->cli->client == NULL ? "" : vxc_client_endpoint(d->cli->client);
    size_t first = 0;

    while (first < d->status_poll.count &&
           strcmp(d->status_poll.rows[first].address, reached) != 0) {
        first++;
    }
    if (first < d->status_poll.count &&
        find_member_directory(d, d->status_poll.rows[first].status)) {
        return true;
    }
    for (size_t i = 0; i < d->status_poll.count; i++) {
        if (find_member_directory(d, d->status_poll.rows[i].status)) {
            return true;
        }
    }
    return false;
}

[[nodiscard]] static int find_data_directory(struct vxc_doctor *d)
{
    const char *given = d->cli->value[VXC_OPTION_DATA];
    struct stat st;

    if (given != NULL) {
        if (strlen(given) >= sizeof d->data_dir || stat(given, &st) != 0 || !S_ISDIR(st.st_mode)) {
            return vxc_cli_fail(
                d->cli, VXC_EXIT_USAGE,
                "--data %s: %s; specify a data directory, or any directory on the disk to check",
                given, stat(given, &st) != 0 ? strerror(errno) : "not a directory");
        }
        (void)snprintf(d->data_dir, sizeof d->data_dir, "%s", given);
        return 0;
    }
    if (find_local_member(d)) {
        return 0;
    }
    for (size_t i = 0; vxc_doctor_default_directories[i] != NULL; i++) {
        if (is_data_directory(vxc_doctor_default_directories[i])) {
            (void)snprintf(d->data_dir, sizeof d->data_dir, "%s",
                           vxc_doctor_default_directories[i]);
            return 0;
        }
    }
    (void)snprintf(d->data_dir, sizeof d->data_dir, ".");
    return 0;
}

/* Finds the local node's status in the poll, by its address. If that is unreadable, a cluster of
 * one is matched by its data directory. */
static void find_local_node_status(struct vxc_doctor *d)
{
    const bool alone = d->status_poll.count == 1;
    char address[VXC_MEMBER_ADDRESS_SIZE];
    const bool known = read_endpoint(d->data_dir, address);

    for (size_t i = 0; i < d->status_poll.count; i++) {
        const json_t *status = d->status_poll.rows[i].status;
        const char *own = json_string_value(json_object_get(status, known ? "address" : "data"));

        if (own != NULL && strcmp(own, known ? address : d->data_dir) == 0 && (known || alone)) {
            d->status = status;
        }
        d->was_polled =
            d->was_polled || (known && strcmp(d->status_poll.rows[i].address, address) == 0);
    }
}

static bool record_pid_until_second(void *data, int pid)
{
    int *only = data;
    const bool another = *only != 0;

    *only = pid;
    return another;
}

/* Returns the pid of the only vxcd on this host, or 0. Used if the data directory is
 * inaccessible. */
static int find_only_process(void)
{
    int only = 0;

    return each_vxcd_process(&only, record_pid_until_second) ? 0 : only;
}

/* Makes the path absolute and quotes it, so that suggested commands work from any directory. */
[[nodiscard]] static int resolve_data_directory(struct vxc_doctor *d)
{
    char absolute[PATH_MAX];
    struct vxc_buffer word = {0};
    int rv;

    if (realpath(d->data_dir, absolute) != NULL) {
        (void)snprintf(d->data_dir, sizeof d->data_dir, "%s", absolute);
    }
    rv = vxc_cmdline_put_word(&word, d->data_dir);
    rv = rv != 0 ? rv : vxc_buffer_put_u8(&word, 0);
    d->quoted_data_dir = rv == 0 ? vxc_strdup((const char *)word.data) : NULL;
    vxc_buffer_free(&word);
    return d->quoted_data_dir != NULL ? 0 : vxc_cli_fail_code(d->cli, VXC_ENOMEM, "");
}

int vxc_doctor_find_node_and_cluster(struct vxc_doctor *d)
{
    int rv = 0;

    if (d->cli->value[VXC_OPTION_DATA] != NULL) {
        rv = find_data_directory(d); /* rejects a bad --data before any request */
    }
    rv = rv != 0 ? rv : vxc_doctor_poll_cluster(d);
    rv = rv != 0 ? rv : find_data_directory(d);
    rv = rv != 0 ? rv : resolve_data_directory(d);
    if (rv != 0) {
        return rv;
    }
    d->has_data = is_data_directory(d->data_dir);
    d->is_client = !d->has_data && d->cli->client != NULL && d->cli->value[VXC_OPTION_DATA] == NULL;
    if (d->has_data) {
        d->pid =
            access(d->data_dir, X_OK) == 0 ? find_lock_holder(d->data_dir) : find_only_process();
        find_local_node_status(d);
    }
    if (d->pid != 0) {
        find_systemd_unit(d->pid, d->unit, sizeof d->unit);
    }
    return 0;
}
