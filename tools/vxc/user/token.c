#include "tools/vxc/user/token.h"

#include "base/limits.h"
#include "storage/state/row.h"
#include "tools/vxc/text/text.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

enum { SECRET_SIZE = 32 };

/* Base64 as it may stand in addresses, without the sign that fills it up. */
static int make_secret(struct vxc_buffer *text)
{
    uint8_t secret[SECRET_SIZE];
    int rv;

    if (getrandom(secret, sizeof secret, 0) != (ssize_t)sizeof secret) {
        return VXC_EIO;
    }
    rv = vxc_base64_encode(text, vxc_slice(secret, sizeof secret));
    OPENSSL_cleanse(secret, sizeof secret);
    if (rv != 0) {
        return rv;
    }
    text->size = VXC_TOKEN_SECRET_SIZE;
    for (size_t i = 0; i < text->size; i++) {
        text->data[i] = text->data[i] == '+' ? '-' : text->data[i] == '/' ? '_' : text->data[i];
    }
    return 0;
}

static int fail(struct vxc_error *err, const char *path, int errnum)
{
    return vxc_error_set(err, vxc_error_from_errno(errnum), "%s: %s", path, strerror(errnum));
}

static int write_aside(const struct vxc_token *token, const char *user, struct vxc_slice secret,
                       struct vxc_error *err)
{
    const int fd = open(token->part_path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    bool good;

    if (fd < 0) {
        return fail(err, token->part_path, errno);
    }
    good = dprintf(fd, "%s.%.*s\n", user, (int)secret.size, (const char *)secret.data) > 0 &&
           fsync(fd) == 0;
    const int errnum = errno;
    good = close(fd) == 0 && good;
    if (!good) {
        (void)unlink(token->part_path); /* it was ours */
        return fail(err, token->part_path, errnum);
    }
    return 0;
}

int vxc_token_make(struct vxc_token *token, const char *user, const char *path,
                   struct vxc_error *err)
{
    struct vxc_buffer secret = {0};
    int rv;

    if (strlen(path) + sizeof ".part" > sizeof token->path) {
        return vxc_error_set(err, VXC_EINVAL, "the name of the file is too long");
    }
    (void)snprintf(token->path, sizeof token->path, "%s", path);
    (void)stpcpy(stpcpy(token->part_path, path), ".part");
    rv = make_secret(&secret);
    if (rv != 0) {
        rv = vxc_error_set(err, rv, "no random bytes: %s", vxc_strerror(rv));
    } else {
        vxc_sha256(vxc_buffer_slice(&secret), token->hash);
        rv = write_aside(token, user, vxc_buffer_slice(&secret), err);
    }
    if (secret.data != NULL) {
        OPENSSL_cleanse(secret.data, secret.size);
    }
    vxc_buffer_free(&secret);
    if (rv != 0) {
        token->path[0] = '\0';
    }
    return rv;
}

int vxc_token_finish(struct vxc_token *token, bool known, struct vxc_error *err)
{
    int rv = 0;

    if (token->path[0] == '\0') {
        return 0;
    }
    if (!known) {
        (void)unlink(token->part_path); /* it was ours */
    } else if (rename(token->part_path, token->path) != 0) {
        rv = fail(err, token->path, errno);
    }
    token->path[0] = '\0';
    return rv;
}
