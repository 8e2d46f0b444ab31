/* vxc debug: the names, sizes and times of the files in the data directory, and LMDB statistics. */
#include "tools/vxc/debug/debug.h"

#include "base/system/clock.h"
#include "storage/state/store/stats.h"
#include "tools/vxc/offline/state_view.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum { DEPTH_MAX = 3, FILES_MAX = 5000 };

/* The names that a node or vxc creates, with N for a number. Any of them may have the suffix
 * ".part". Other names are private. tests/cli/debug.bats compares this list with the source. */
static const char *const known_names[] = {
    /* the data directory */
    "alone", "before-migration.snap", "clean", "clock", "corruption", "discarded", "discovery",
    "doctor.tmp", "endpoint", "fenced", "incoming", "install", "lock", "log", "lost-writes", "node",
    "outgoing", "peers", "port", "restored", "restoring", "snapshots", "spare", "state",
    "state.damaged-N", "state.new", "token", "vote",
    /* its subdirectories */
    "N-N.log", "base-a", "base-b", "compact", "data.mdb", "epoch-N-after-N-last-N", "image",
    "image.source", "lock.mdb", "old", "part", "vote-a", "vote-b"};

static bool matches_name_pattern(const char *pattern, const char *name)
{
    for (; *pattern != '\0'; pattern++) {
        const size_t size = *pattern == 'N' ? strspn(name, "0123456789") : *pattern == *name;

        if (size == 0) {
            return false;
        }
        name += size;
    }
    return *name == '\0' || strcmp(name, ".part") == 0;
}

static bool is_known_file_name(const char *name)
{
    for (size_t i = 0; i < sizeof known_names / sizeof known_names[0]; i++) {
        if (matches_name_pattern(known_names[i], name)) {
            return true;
        }
    }
    return false;
}

static void write_entry(const char *parent, const char *name, const struct stat *st, FILE *out)
{
    char time[VXC_UTC_TEXT_SIZE];

    vxc_utc_text(st->st_mtim.tv_sec, time);
    (void)fprintf(out, "%06o %5u %14lld %14lld %s %s%s\n", (unsigned)st->st_mode,
                  (unsigned)st->st_uid, (long long)st->st_size, (long long)st->st_blocks * 512,
                  time, parent, name);
}

static void write_directory(int dir_fd, const char *path, int depth, unsigned *files, FILE *out)
{
    DIR *stream = fdopendir(dir_fd);
    const struct dirent *entry;

    if (stream == NULL) {
        (void)fprintf(out, "%s: %s\n", path, strerror(errno));
        (void)close(dir_fd); /* nothing was read */
        return;
    }
    while ((entry = readdir(stream)) != NULL && *files < FILES_MAX) {
        const char *name = entry->d_name;
        struct stat st;
        const bool shown = is_known_file_name(name);

        if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0 ||
            fstatat(dirfd(stream), name, &st, AT_SYMLINK_NOFOLLOW) != 0) {
            continue;
        }
        ++*files;
        write_entry(path, shown ? name : "(another name)", &st, out);
        if (S_ISDIR(st.st_mode) && shown && depth < DEPTH_MAX) {
            char child_path[PATH_MAX];
            const int fd = openat(dirfd(stream), name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

            (void)snprintf(child_path, sizeof child_path, "%.1000s%s/", path, name);
            if (fd >= 0) {
                write_directory(fd, child_path, depth + 1, files, out);
            }
        }
    }
    (void)closedir(stream); /* was only read */
}

void vxc_debug_write_files(void *data, FILE *out)
{
    const struct vxc_doctor *d = data;
    const int dir_fd = open(d->data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    unsigned files = 0;

    (void)fprintf(out, "%s\n%6s %5s %14s %14s %-20s %s\n", d->data_dir, "mode", "owner", "bytes",
                  "allocated", "modified", "name");
    if (dir_fd < 0) {
        (void)fprintf(out, "%s\n", strerror(errno));
    } else if (d->has_data) {
        write_directory(dir_fd, "", 0, &files, out);
    } else {
        (void)fprintf(out, "not a data directory\n");
        (void)close(dir_fd); /* nothing was read */
    }
}

void vxc_debug_write_state(void *data, FILE *out)
{
    const struct vxc_doctor *d = data;
    struct vxc_inspection *view = NULL;
    struct vxc_error err = {0};
    const int rv = vxc_state_view_open(d->data_dir, &view, &err);

    if (rv == 0) {
        vxc_store_print_statistics(vxc_inspection_env(view), out);
    }
    if (vxc_state_view_check_valid(view, rv, &err) != 0) {
        (void)fprintf(out, "cannot access the state: %s\n", err.text);
    }
    (void)fflush(out);
    vxc_state_view_close(view);
}
