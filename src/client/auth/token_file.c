#include "client/auth/token_file.h"

#include "base/bytes.h"
#include "base/system/clock.h"
#include "base/text/unicode.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/crypto.h>
#include <poll.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define WHITE_SPACE  " \t\r\n\v\f"
#define ALPHANUMERIC "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define REMEDY       "an operator can issue a token with vxc user set NAME --token-out FILE"

struct token_file_contents {
    char text[VXC_TOKEN_FILE_SIZE_MAX + 2]; /* one extra byte to detect excess, and a NUL */
    size_t size;
    bool from_pipe;
};

/* ---- reading ---- */

static bool await_input(int fd, uint64_t deadline_ms)
{
    struct pollfd poller = {.fd = fd, .events = POLLIN};
    uint64_t now_ms;

    while ((now_ms = vxc_clock_ms(vxc_clock_system())) < deadline_ms) {
        if (poll(&poller, 1, (int)(deadline_ms - now_ms)) > 0) {
            return true;
        }
    }
    return false;
}

[[nodiscard]] static int read_contents(int fd, struct token_file_contents *contents,
                                       struct vxc_error *err)
{
    const uint64_t deadline_ms = vxc_clock_ms(vxc_clock_system()) + VXC_TOKEN_PIPE_WAIT_MS;

    while (contents->size <= VXC_TOKEN_FILE_SIZE_MAX) {
        ssize_t got;

        if (contents->from_pipe && !await_input(fd, deadline_ms)) {
            return vxc_error_set(err, VXC_EINVAL,
                                 "the token file is a pipe that was not written and closed within "
                                 "%d ms; use a regular file",
                                 VXC_TOKEN_PIPE_WAIT_MS);
        }
        got =
            read(fd, contents->text + contents->size, VXC_TOKEN_FILE_SIZE_MAX + 1 - contents->size);
        if (got == 0) {
            return 0;
        }
        if (got < 0 && errno != EINTR && !(errno == EAGAIN && contents->from_pipe)) {
            return vxc_error_set(err, VXC_EINVAL, "%s", strerror(errno));
        }
        contents->size += got < 0 ? 0 : (size_t)got;
    }
    return vxc_error_set(err, VXC_EINVAL, "not a token file: it is larger than %d bytes",
                         VXC_TOKEN_FILE_SIZE_MAX);
}

static bool is_pipe(const struct stat *status)
{
    return S_ISFIFO(status->st_mode) || S_ISCHR(status->st_mode);
}

[[nodiscard]] static int read_file(const char *path, struct token_file_contents *contents,
                                   struct vxc_error *err)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    struct stat status;
    int rv;

    if (fd < 0) {
        return vxc_error_set(err, VXC_EINVAL, "%s", strerror(errno));
    }
    contents->from_pipe = fstat(fd, &status) == 0 && is_pipe(&status);
    rv = read_contents(fd, contents, err);
    (void)close(fd);
    return rv;
}

/* ---- parsing ---- */

static bool is_token(const char *text, size_t size)
{
    return size > VXC_TOKEN_SECRET_SIZE + 1 && size <= VXC_TOKEN_SIZE_MAX &&
           strspn(text, ALPHANUMERIC "-_.@:/") == size &&
           text[size - VXC_TOKEN_SECRET_SIZE - 1] == '.';
}

[[nodiscard]] static int parse(const struct token_file_contents *contents,
                               struct vxc_token_file *token, struct vxc_error *err)
{
    const char *text = contents->text;
    size_t size;

    if (strncmp(text, "\xff\xfe", 2) == 0 || strncmp(text, "\xfe\xff", 2) == 0 ||
        strlen(text) != contents->size) {
        return vxc_error_set(err, VXC_EINVAL,
                             "the token file is UTF-16 or binary; save it as UTF-8");
    }
    text = (const char *)vxc_utf8_skip_bom(vxc_slice(text, contents->size)).data;
    text += strspn(text, WHITE_SPACE);
    size = strcspn(text, "\r\n");
    while (size > 0 && strchr(WHITE_SPACE, text[size - 1]) != NULL) {
        size--;
    }
    if (size == 0) {
        return vxc_error_set(err, VXC_EINVAL, "the token file is empty; " REMEDY);
    }
    if (!is_token(text, size)) {
        return vxc_error_set(err, VXC_EINVAL,
                             "not a token: expected a user name, a dot and %u characters; " REMEDY,
                             VXC_TOKEN_SECRET_SIZE);
    }
    *token = (struct vxc_token_file){.size = size,
                                     .user_size = size - VXC_TOKEN_SECRET_SIZE - 1,
                                     .from_pipe = contents->from_pipe};
    memcpy(token->text, text, size);
    return 0;
}

int vxc_token_file_read(const char *path, struct vxc_token_file *token, struct vxc_error *err)
{
    struct token_file_contents contents = {.size = 0};
    int rv = read_file(path, &contents, err);

    rv = rv != 0 ? rv : parse(&contents, token, err);
    OPENSSL_cleanse(&contents, sizeof contents);
    if (rv != 0 && err != NULL) {
        (void)vxc_error_prefix(err, "%s", path);
    }
    return rv;
}

int vxc_token_file_check(const char *path, struct vxc_error *err)
{
    struct vxc_token_file token;
    struct stat status;
    int rv;

    if (stat(path, &status) == 0 && S_ISFIFO(status.st_mode)) {
        return 0;
    }
    rv = vxc_token_file_read(path, &token, err);
    vxc_token_file_wipe(&token);
    return rv;
}

void vxc_token_file_wipe(struct vxc_token_file *token)
{
    OPENSSL_cleanse(token, sizeof *token);
}
