/* Creates a random token in a file that only its owner can read. The cluster stores only its
 * SHA-256.
 *
 * The token is flushed to FILE.part before the cluster receives the hash, and renamed to FILE
 * afterward. So FILE is never partly written, and a token that the cluster may accept is always in
 * one of the two files. FILE.part also locks out a concurrent command. Symbolic links are followed.
 */
#ifndef VXC_TOOLS_USER_TOKEN_H
#define VXC_TOOLS_USER_TOKEN_H

#include "base/error.h"
#include "fsm/tenants/user.h"

#include <limits.h>
#include <stdint.h>

/* What a file contains, relative to one user. */
enum vxc_token_content {
    VXC_TOKEN_ABSENT,
    VXC_TOKEN_EMPTY,
    VXC_TOKEN_OWN,     /* a token of that user, and nothing else */
    VXC_TOKEN_FOREIGN, /* another user's token, or a pipe, which cannot be inspected */
    VXC_TOKEN_UNKNOWN, /* anything else, or unreadable */
};

struct vxc_token {
    const char *user;    /* borrowed */
    char path[PATH_MAX]; /* with symbolic links followed */
    char part_path[PATH_MAX];
    uint8_t hash[VXC_USER_HASH_SIZE];
};

enum vxc_token_content vxc_token_inspect(const char *path, const char *user);

/* Checks that `path` may receive this user's token; writes nothing. Returns VXC_EEXISTS if that
 * would overwrite other data, or VXC_EINVAL if it is not a regular file. */
[[nodiscard]] int vxc_token_init(struct vxc_token *token, const char *user, const char *path,
                                 struct vxc_error *err);
/* Generates the token and writes FILE.part. A failure leaves no new file. */
[[nodiscard]] int vxc_token_write(struct vxc_token *token, struct vxc_error *err);
/* Renames FILE.part once the cluster has accepted the token. An error message names the token's
 * location. */
[[nodiscard]] int vxc_token_publish(const struct vxc_token *token, struct vxc_error *err);
/* Removes FILE.part. Call it only if the cluster has certainly not accepted the token. */
void vxc_token_discard(const struct vxc_token *token);

#endif
