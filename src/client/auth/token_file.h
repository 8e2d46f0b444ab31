/* Token files. Every C program of this project reads them here, so that all accept the same files.
 *
 * The token is the first line that is not blank: a user name, a dot and the secret. A UTF-8 byte
 * order mark, CRLF and white space around it are ignored. Anything else is an error that names the
 * file and never quotes its contents. */
#ifndef VXC_CLIENT_AUTH_TOKEN_FILE_H
#define VXC_CLIENT_AUTH_TOKEN_FILE_H

#include "base/error.h"
#include "base/limits.h"

#include <stddef.h>

enum {
    VXC_TOKEN_SIZE_MAX = VXC_USER_NAME_SIZE_MAX + 1 + VXC_TOKEN_SECRET_SIZE,
    VXC_TOKEN_FILE_SIZE_MAX = 4096, /* bytes; a larger file is a different file given by mistake */
    VXC_TOKEN_PIPE_WAIT_MS = 2000,  /* wait for a pipe's writer, as in --token-file <(command) */
};

struct vxc_token_file {
    char text[VXC_TOKEN_SIZE_MAX + 1]; /* NUL-terminated */
    size_t size;
    size_t user_size; /* length of the user name at the start of `text` */
    bool from_pipe;   /* the token cannot be read again */
};

/* Reads the token. VXC_EINVAL with "PATH: reason": the file is missing, unreadable, empty or
 * malformed. Blocks only for a pipe, and at most VXC_TOKEN_PIPE_WAIT_MS. */
[[nodiscard]] int vxc_token_file_read(const char *path, struct vxc_token_file *token,
                                      struct vxc_error *err);
/* Validates the file like vxc_token_file_read(). A pipe is accepted without reading it. */
[[nodiscard]] int vxc_token_file_check(const char *path, struct vxc_error *err);
/* Erases the token from memory. */
void vxc_token_file_wipe(struct vxc_token_file *token);

#endif
