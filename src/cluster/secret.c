#include "cluster/secret.h"

#include "base/limits.h"
#include "base/text/unicode.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static bool has_group_of_setgid_directory(const char *path, const struct stat *file)
{
    const char *slash = strrchr(path, '/');
    char parent[PATH_MAX];
    struct stat s;

    (void)snprintf(parent, sizeof parent, "%.*s.", slash == NULL ? 0 : (int)(slash - path + 1),
                   path);
    return stat(parent, &s) == 0 && (s.st_mode & S_ISGID) != 0 && s.st_gid == file->st_gid;
}

/* Whether group access is acceptable. With fsGroup, Kubernetes mounts a secret as a read-only file
 * of root that the pod's group may read. On a writable volume, it gives that group access to every
 * file at each mount, and sets the setgid bit of every directory. Elsewhere, a user's own file
 * needs no group access. */
static bool is_group_access_allowed(const char *path, const struct stat *s)
{
    return (s->st_mode & 07) == 0 && (s->st_uid != geteuid() || (s->st_mode & 0222) == 0 ||
                                      has_group_of_setgid_directory(path, s));
}

[[nodiscard]] static int check_secret_file_type_and_mode(int fd, const char *path,
                                                         struct vxc_error *err)
{
    struct stat s;

    if (fstat(fd, &s) != 0) {
        return vxc_error_set(err, VXC_EIO, "cannot read the secret file %s: %s", path,
                             strerror(errno));
    }
    if (!S_ISREG(s.st_mode)) {
        return vxc_error_set(err, VXC_EINVAL, "the secret file %s is not a regular file", path);
    }
    if ((s.st_mode & 077) != 0 && !is_group_access_allowed(path, &s)) {
        return vxc_error_set(
            err, VXC_EINVAL,
            "the secret file %s is accessible to other users (mode %03o); run: chmod 600 %s", path,
            (unsigned)s.st_mode & 0777, path);
    }
    return 0;
}

/* The size without the trailing newlines that editors and `openssl rand -hex 32 >file` add. */
static size_t size_without_trailing_newlines(const uint8_t *bytes, size_t size)
{
    while (size > 0 && (bytes[size - 1] == '\n' || bytes[size - 1] == '\r')) {
        size--;
    }
    return size;
}

struct vxc_slice vxc_secret_trim(struct vxc_slice secret)
{
    return vxc_slice_trim(vxc_utf8_skip_bom(secret), " \t\n\v\f\r");
}

int vxc_secret_read(const char *path, struct vxc_buffer *secret, struct vxc_error *err)
{
    uint8_t raw[VXC_PEER_SECRET_SIZE_MAX + 3];
    ssize_t size = 0;
    size_t count;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* do not block on a FIFO */
    int rv;

    if (fd < 0) {
        return vxc_error_set(err, VXC_EINVAL, "cannot read the secret file %s: %s", path,
                             strerror(errno));
    }
    rv = check_secret_file_type_and_mode(fd, path, err);
    if (rv == 0 && (size = read(fd, raw, sizeof raw)) < 0) {
        rv = vxc_error_set(err, VXC_EIO, "cannot read the secret file %s: %s", path,
                           strerror(errno));
    }
    (void)close(fd);
    count = rv == 0 ? size_without_trailing_newlines(raw, (size_t)size) : 0;
    if (vxc_secret_trim(vxc_slice(raw, count)).size == 0) {
        count = 0; /* a blank file */
    }
    if (rv == 0 && (count < VXC_PEER_SECRET_SIZE_MIN || count > VXC_PEER_SECRET_SIZE_MAX)) {
        rv = vxc_error_set(
            err, VXC_EINVAL,
            "the secret file %s has %s than %u bytes; create one with: openssl rand -hex 32 >%s",
            path, count < VXC_PEER_SECRET_SIZE_MIN ? "fewer" : "more",
            count < VXC_PEER_SECRET_SIZE_MIN ? VXC_PEER_SECRET_SIZE_MIN : VXC_PEER_SECRET_SIZE_MAX,
            path);
    }
    if (rv == 0 && vxc_buffer_append(secret, raw, count) != 0) {
        rv = vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    OPENSSL_cleanse(raw, sizeof raw);
    return rv;
}

void vxc_secret_free(struct vxc_buffer *secret)
{
    if (secret->data != NULL) {
        OPENSSL_cleanse(secret->data, secret->capacity);
    }
    vxc_buffer_free(secret);
}

/* ---- reloading ---- */

static bool is_same_time(struct timespec a, struct timespec b)
{
    return a.tv_sec == b.tv_sec && a.tv_nsec == b.tv_nsec;
}

/* Whether the file is unchanged, including its permissions. */
static bool is_same_file(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_size == b->st_size &&
           is_same_time(a->st_mtim, b->st_mtim) && is_same_time(a->st_ctim, b->st_ctim);
}

/* Replaces the secret with the file's contents. */
[[nodiscard]] static int replace_secret(struct vxc_secret *secret, const char *path, bool *changed,
                                        struct vxc_error *err)
{
    struct vxc_buffer bytes = {0};
    int rv = vxc_secret_read(path, &bytes, err);

    if (rv != 0) {
        return rv;
    }
    *changed = !vxc_slice_equal(vxc_buffer_slice(&bytes), vxc_buffer_slice(&secret->bytes));
    vxc_secret_free(&secret->bytes);
    secret->bytes = bytes;
    return 0;
}

int vxc_secrets_reload(struct vxc_secrets *secrets, enum vxc_secret_slot which, bool *changed,
                       struct vxc_error *err)
{
    struct vxc_secret *secret = &secrets->slots[which];
    struct stat current = {0}; /* stays zero if the file is missing */
    char path[PATH_MAX];
    bool is_new;
    int size;
    int rv;

    *changed = false;
    if (secrets->path == NULL) {
        return 0;
    }
    size = snprintf(path, sizeof path, "%s%s", secrets->path,
                    which == VXC_SECRET_OTHER ? ".other" : "");
    if (size >= (int)sizeof path) { /* the path is too long for such a file to exist */
        return 0;
    }
    if (stat(path, &current) != 0 && which == VXC_SECRET_OTHER && errno == ENOENT) {
        *changed = secret->bytes.size > 0;
        vxc_secret_free(&secret->bytes);
        secret->last_stat = current;
        secret->failed = false;
        return 0;
    }
    is_new = !is_same_file(&current, &secret->last_stat);
    if (!is_new && !secret->failed) {
        return 0;
    }
    secret->last_stat = current;
    rv = replace_secret(secret, path, changed, err);
    secret->failed = rv != 0; /* retried, as the failure may be transient */
    return is_new ? rv : 0;
}

void vxc_secrets_free(struct vxc_secrets *secrets)
{
    for (int i = 0; i < VXC_SECRET_COUNT; i++) {
        vxc_secret_free(&secrets->slots[i].bytes);
    }
}
