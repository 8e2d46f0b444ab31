/* A new token: random, written to a file that only its owner reads, and known to the cluster by its
 * SHA-256 alone.
 *
 * It is flushed to FILE.part before the cluster learns of it, and renamed to FILE afterwards. So
 * FILE is never partly written, and a token that the cluster may accept is always in one of the
 * two. FILE.part also excludes a second command. Symbolic links are followed. */
#ifndef VXC_TOOLS_USER_TOKEN_H
#define VXC_TOOLS_USER_TOKEN_H

#include "base/error.h"
#include "fsm/tenants/user.h"

#include <limits.h>
#include <stdint.h>

/* What a path holds, from the point of view of one user. */
enum vxc_token_content {
    VXC_TOKEN_ABSENT,
    VXC_TOKEN_EMPTY,
    VXC_TOKEN_OWN,     /* a token of that user, and nothing else */
    VXC_TOKEN_FOREIGN, /* another user's token, or a pipe, which cannot be inspected */
    VXC_TOKEN_UNKNOWN, /* anything else, or it cannot be read */
};

struct vxc_token {
    const char *user;    /* borrowed */
    char path[PATH_MAX]; /* with symbolic links followed */
    char part_path[PATH_MAX];
    uint8_t hash[VXC_USER_HASH_SIZE];
};

enum vxc_token_content vxc_token_inspect(const char *path, const char *user);

/* Checks that `path` may receive a token of this user; writes nothing. VXC_EEXISTS: that would
 * destroy something. VXC_EINVAL: it is not a regular file. */
int vxc_token_init(struct vxc_token *token, const char *user, const char *path,
                   struct vxc_error *err);
/* Generates the token and writes the part. After a failure there is no part. */
int vxc_token_write(struct vxc_token *token, struct vxc_error *err);
/* The cluster has accepted the token. After a failure the message says where it is. */
int vxc_token_publish(const struct vxc_token *token, struct vxc_error *err);
/* The cluster has certainly not accepted it. */
void vxc_token_discard(const struct vxc_token *token);

#endif
