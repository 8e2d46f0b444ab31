#include "tools/vxc/user/token.h"

#include "base/limits.h"
#include "base/text/base64.h"
#include "client/auth/token_file.h"
#include "storage/disk/disk.h"
#include "storage/snapshot/destination.h"
#include "storage/state/row.h"
#include "tools/vxc/text/text.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PADDING_SIZE_MAX = 16 }; /* bytes around a token: a byte order mark and white space */

/* ---- the existing file ---- */

enum vxc_token_content vxc_token_inspect(const char *path, const char *user)
{
    enum vxc_token_content content = VXC_TOKEN_UNKNOWN;
    struct vxc_token_file token;
    struct stat status;

    if (stat(path, &status) != 0) {
        return errno == ENOENT ? VXC_TOKEN_ABSENT : VXC_TOKEN_UNKNOWN;
    }
    if (!S_ISREG(status.st_mode)) {
        return S_ISFIFO(status.st_mode) ? VXC_TOKEN_FOREIGN : VXC_TOKEN_UNKNOWN;
    }
    if (status.st_size == 0) {
        return VXC_TOKEN_EMPTY;
    }
    if (vxc_token_file_read(path, &token, NULL) != 0) {
        return VXC_TOKEN_UNKNOWN;
    }
    if (token.user_size != strlen(user) || memcmp(token.text, user, token.user_size) != 0) {
        content = VXC_TOKEN_FOREIGN;
    } else if ((size_t)status.st_size <= token.size + PADDING_SIZE_MAX) {
        content = VXC_TOKEN_OWN;
    }
    vxc_token_file_wipe(&token);
    return content;
}

[[nodiscard]] static int check_replaceable(const struct vxc_token *token, struct vxc_error *err)
{
    switch (vxc_token_inspect(token->path, token->user)) {
    case VXC_TOKEN_FOREIGN:
        return vxc_error_set(err, VXC_EEXISTS,
                             "refusing to overwrite %s: it may contain another user's token",
                             token->path);
    case VXC_TOKEN_UNKNOWN:
        return vxc_error_set(err, VXC_EEXISTS,
                             "refusing to overwrite %s: it is unreadable, or contains something "
                             "other than this user's token",
                             token->path);
    default:
        return 0;
    }
}

int vxc_token_init(struct vxc_token *token, const char *user, const char *path,
                   struct vxc_error *err)
{
    struct vxc_destination destination;
    const int rv = vxc_destination_resolve(path, &destination, err);

    if (rv != 0) {
        return rv;
    }
    if (destination.kind != VXC_DESTINATION_FILE) {
        return vxc_error_set(err, VXC_EINVAL,
                             "%s is a pipe, a device or a mount point, and cannot be replaced "
                             "atomically; specify a regular file",
                             path);
    }
    if (strlen(destination.path) + sizeof ".part" > sizeof token->path) {
        return vxc_error_set(err, VXC_EINVAL, "the path of the token file is too long");
    }
    token->user = user;
    (void)stpcpy(token->path, destination.path);
    (void)stpcpy(stpcpy(token->part_path, destination.path), ".part");
    return check_replaceable(token, err);
}

/* ---- writing FILE.part ---- */

/* Returns 0 or an errno value, as does write_and_sync_token(). */
[[nodiscard]] static int sync_directory(const struct vxc_token *token)
{
    char copy[PATH_MAX];
    int fd, errnum;

    (void)stpcpy(copy, token->path);
    fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return errno == EACCES ? 0 : errno; /* a write-only directory cannot be opened */
    }
    errnum = vxc_disk_sync_directory(fd) == 0 ? 0 : errno;
    (void)close(fd); /* read-only */
    return errnum;
}

/* The application that read the old token must be able to read the new one. */
static void copy_owner_and_group_access(const struct vxc_token *token, int fd)
{
    struct stat old;

    if (stat(token->path, &old) == 0 && fchown(fd, old.st_uid, old.st_gid) == 0 &&
        (old.st_mode & (S_IRGRP | S_IROTH)) == S_IRGRP) {
        (void)fchmod(fd, 0640); /* on failure the file stays private */
    }
}

[[nodiscard]] static int write_and_sync_token(const struct vxc_token *token, int fd,
                                              struct vxc_slice secret)
{
    char line[VXC_TOKEN_SIZE_MAX + 2];
    const int size = snprintf(line, sizeof line, "%s.%.*s\n", token->user, (int)secret.size,
                              (const char *)secret.data);
    int errnum;

    copy_owner_and_group_access(token, fd);
    errnum = vxc_disk_write(fd, 0, line, (size_t)size) == 0 && fsync(fd) == 0 ? 0 : errno;
    OPENSSL_cleanse(line, sizeof line);
    if (close(fd) != 0 && errnum == 0) {
        errnum = errno;
    }
    return errnum != 0 ? errnum : sync_directory(token);
}

[[nodiscard]] static int create_part_file(const struct vxc_token *token, struct vxc_slice secret,
                                          struct vxc_error *err)
{
    const int fd = open(token->part_path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    const int errnum = fd < 0 ? errno : write_and_sync_token(token, fd, secret);

    if (errnum == 0) {
        return 0;
    }
    if (fd >= 0) {
        vxc_token_discard(token);
    } else if (errnum == EEXIST) {
        return vxc_error_set(err, VXC_EEXISTS,
                             "%s belongs to a running or interrupted command: rename it if vxc "
                             "--token-file FILE ping accepts it, and remove it otherwise",
                             token->part_path);
    }
    /* Not VXC_ENOSPC, which refers to the server's disk. */
    return vxc_error_set(err, errnum == ENOENT ? VXC_EINVAL : VXC_EIO, "%s: %s", token->part_path,
                         strerror(errnum));
}

int vxc_token_write(struct vxc_token *token, struct vxc_error *err)
{
    char secret[VXC_TOKEN_SECRET_SIZE];
    int rv;

    if (getrandom(secret, sizeof secret, 0) != (ssize_t)sizeof secret) {
        return vxc_error_set(err, VXC_EIO, "cannot generate a random token: %s", strerror(errno));
    }
    vxc_base64_spell_random(secret, sizeof secret);
    vxc_sha256(vxc_slice(secret, sizeof secret), token->hash);
    rv = create_part_file(token, vxc_slice(secret, sizeof secret), err);
    OPENSSL_cleanse(secret, sizeof secret);
    return rv;
}

/* ---- publishing and discarding ---- */

int vxc_token_publish(const struct vxc_token *token, struct vxc_error *err)
{
    int errnum;

    if (check_replaceable(token, err) != 0) { /* the file changed in the meantime */
        return vxc_error_set(err, err->code, "%s; the new token is in %s", err->text,
                             token->part_path);
    }
    if (rename(token->part_path, token->path) != 0) {
        return vxc_error_set(err, VXC_EIO, "%s: %s; the new token is in %s", token->path,
                             strerror(errno), token->part_path);
    }
    errnum = sync_directory(token);
    return errnum == 0
               ? 0
               : vxc_error_set(
                     err, VXC_EIO,
                     "fsync failed on the directory of %s, which contains the new token: %s",
                     token->path, strerror(errnum));
}

void vxc_token_discard(const struct vxc_token *token)
{
    (void)unlink(token->part_path); /* a leftover holds only an invalid token */
}
