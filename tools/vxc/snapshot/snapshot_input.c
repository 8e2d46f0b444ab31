/* "-" or a pipe in place of a snapshot file: what a store gives is checked or restored from
 * there. Snapshots are read from both ends, so it is kept in a file without a name,
 * which is gone with this run. */
#include "base/error.h"
#include "base/memory.h"

#include "storage/disk/disk.h"
#include "storage/image/unnamed.h"
#include "tools/vxc/snapshot/snapshot.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum { COPY_SIZE = 1024 * 1024 }; /* bytes at a time */

static int copy(struct vxc_cli *cli, const char *name, int from, int to)
{
    void *piece = vxc_malloc(COPY_SIZE);
    struct vxc_disk_trickle trickle = {0};
    uint64_t at = 0;
    ssize_t size = 1;
    int error;

    if (piece == NULL) {
        return vxc_cli_fail_code(cli, VXC_ENOMEM, "");
    }
    while (size > 0) {
        size = read(from, piece, COPY_SIZE);
        if (size < 0 && errno == EINTR) {
            size = 1;
            continue;
        }
        if (size > 0 && (vxc_disk_write(to, at, piece, (size_t)size) != 0 ||
                         vxc_disk_trickle(&trickle, to, at + (uint64_t)size) != 0)) {
            break;
        }
        at += size > 0 ? (uint64_t)size : 0;
    }
    error = errno;
    vxc_free(piece);
    if (size == 0) {
        return 0;
    }
    return size < 0 ? vxc_cli_fail(cli, VXC_EXIT_REFUSED, "%s: %s", name, strerror(error))
                    : vxc_cli_fail(cli, VXC_EXIT_REFUSED,
                                   "cannot copy %s to a temporary file: %s; set TMPDIR to a "
                                   "directory with more free space",
                                   name, strerror(error));
}

static int spool(struct vxc_cli *cli, int from, struct vxc_snapshot_input *input)
{
    int fd;

    if (isatty(from) == 1) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "%s is a terminal: redirect the snapshot with \"< FILE\", or pipe it "
                            "from another command",
                            input->name);
    }
    fd = vxc_unnamed_open_temporary();
    if (fd < 0) {
        return vxc_cli_fail(cli, VXC_EXIT_REFUSED, "cannot create a temporary file in %s: %s",
                            vxc_temporary_directory(), strerror(errno));
    }
    (void)snprintf(input->own, sizeof input->own, "/proc/self/fd/%d", fd); /* open until the end */
    input->path = input->own;
    return copy(cli, input->name, from, fd);
}

int vxc_snapshot_input(struct vxc_cli *cli, const char *argument, struct vxc_snapshot_input *input)
{
    struct stat status;
    int from;
    int rv;

    *input = (struct vxc_snapshot_input){.path = argument, .name = argument};
    if (strcmp(argument, "-") == 0) {
        input->name = "standard input";
        return spool(cli, STDIN_FILENO, input);
    }
    if (stat(argument, &status) != 0 || !S_ISFIFO(status.st_mode)) {
        return 0;
    }
    from = open(argument, O_RDONLY | O_CLOEXEC);
    if (from < 0) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "%s: %s", argument, strerror(errno));
    }
    rv = spool(cli, from, input);
    (void)close(from); /* read-only */
    return rv;
}

void vxc_snapshot_name_input(const struct vxc_snapshot_input *input, struct vxc_error *err)
{
    const char *path = input->own[0] != '\0' ? strstr(err->text, input->path) : NULL;
    const char *rest = path != NULL ? path + strlen(input->path) : NULL;

    /* A digit would make it the path of another descriptor. */
    if (rest != NULL && !isdigit((unsigned char)*rest)) {
        (void)vxc_error_set(err, err->code, "%.*s%s%s", (int)(path - err->text), err->text,
                            input->name, rest);
    }
}
