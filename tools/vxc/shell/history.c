#include "tools/vxc/shell/history.h"

#include "base/bytes.h"
#include "base/error.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PATH_SIZE = 4096, FILE_SIZE_MAX = 8 * 1024 * 1024 };

/* ---- secrets ---- */

bool vxc_history_is_secret(const char *line)
{
    /* "lock release" is followed by a handle, which contains the session's secret. */
    static const char *const words[] = {"passw",   "secret", "credential", "token",       "api-key",
                                        "api_key", "apikey", "private",    "lock release"};

    if (line[0] == ' ' || strchr(line, '\n') != NULL) {
        return true;
    }
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strcasestr(line, words[i]) != NULL) {
            return true;
        }
    }
    return false;
}

/* ---- the file ---- */

/* Creates the parent directories with mode 0700, as the XDG specification requires. */
[[nodiscard]] static int make_parent_directories(char *path)
{
    for (char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        const int rv = mkdir(path, 0700);
        const int error = errno;
        *slash = '/';
        if (rv != 0 && error != EEXIST) {
            return error;
        }
    }
    return 0;
}

/* Returns false if there is no home directory or the path is too long. */
static bool find_path(char path[PATH_SIZE])
{
    const char *state = getenv("XDG_STATE_HOME"), *home = getenv("HOME");
    int size;

    if (state != NULL && state[0] == '/') {
        size = snprintf(path, PATH_SIZE, "%s/vxc/history", state);
    } else if (home != NULL && home[0] == '/') {
        size = snprintf(path, PATH_SIZE, "%s/.local/state/vxc/history", home);
    } else {
        return false;
    }
    return size < PATH_SIZE;
}

[[nodiscard]] static int read_from(int fd, off_t start, struct vxc_buffer *text)
{
    ssize_t size = 1;

    while (size > 0 && text->size < FILE_SIZE_MAX) {
        if (vxc_buffer_reserve(text, 65536) != VXC_OK) {
            return VXC_ENOMEM;
        }
        size = pread(fd, text->data + text->size, 65536, start + (off_t)text->size);
        text->size += size > 0 ? (size_t)size : 0;
    }
    return vxc_buffer_put_u8(text, 0);
}

/* Returns the start of the last VXC_HISTORY_LINES_MAX lines. */
static char *last_lines(char *text)
{
    char *at = text + strlen(text);
    size_t lines = 0;

    while (at > text && lines <= VXC_HISTORY_LINES_MAX) {
        at--;
        lines += *at == '\n';
    }
    return at > text ? at + 1 : text;
}

/* Rewrites the file once most of it is old lines. The caller holds the file lock. */
static void trim_file(int fd, off_t file_size, const char *kept)
{
    const size_t size = strlen(kept);

    if (file_size > 2 * (off_t)size && ftruncate(fd, 0) == 0) {
        (void)!write(fd, kept, size); /* a failure loses only history */
    }
}

int vxc_history_open(void (*each)(void *data, const char *line), void *data, int *error)
{
    struct vxc_buffer text = {0};
    char path[PATH_SIZE];
    int fd;

    *error = 0;
    if (!find_path(path)) {
        return -1;
    }
    *error = make_parent_directories(path);
    fd = *error != 0 ? -1 : open(path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        *error = *error != 0 ? *error : errno;
        return -1;
    }
    (void)fchmod(fd, 0600); /* the user may have created it */
    (void)flock(fd, LOCK_EX);
    const off_t file_size = lseek(fd, 0, SEEK_END);
    const off_t start = file_size > FILE_SIZE_MAX ? file_size - FILE_SIZE_MAX : 0;
    if (read_from(fd, start, &text) == VXC_OK) {
        char *kept = (char *)text.data;
        if (start > 0) { /* the first line may be incomplete */
            kept += strcspn(kept, "\n");
            kept += *kept == '\n';
        }
        kept = last_lines(kept);
        trim_file(fd, file_size, kept);
        for (char *line = strtok(kept, "\n"); line != NULL; line = strtok(NULL, "\n")) {
            each(data, line);
        }
    }
    (void)flock(fd, LOCK_UN);
    vxc_buffer_free(&text);
    return fd;
}

void vxc_history_add(int fd, const char *line)
{
    struct vxc_buffer text = {0};

    if (fd < 0 || vxc_history_is_secret(line)) {
        return;
    }
    /* A single write, so that lines of concurrent shells do not interleave. */
    if (vxc_buffer_append(&text, line, strlen(line)) == VXC_OK &&
        vxc_buffer_put_u8(&text, '\n') == VXC_OK) {
        (void)flock(fd, LOCK_EX);               /* another shell may be trimming the file */
        (void)!write(fd, text.data, text.size); /* a failure loses only this line */
        (void)flock(fd, LOCK_UN);
    }
    vxc_buffer_free(&text);
}
