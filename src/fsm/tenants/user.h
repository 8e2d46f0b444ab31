/* Users and their permissions, as rows of the replicated state.
 *
 * Requests are authorized before they enter the log (src/gateway/auth/permission.c), never when
 * applied, or the members' states would diverge.
 *
 * A user has three lists, each as u32 count, then items of u32 length + bytes:
 *   grants        level u8 (enum vxc_level) | namespace `bytes` | prefix `bytes`
 *   tokens        SHA-256 of a secret, the newest first
 *   certificates  names, each owned by one user
 */
#ifndef VXC_FSM_TENANTS_USER_H
#define VXC_FSM_TENANTS_USER_H

#include "base/bytes.h"
#include "base/permission.h"
#include "fsm/command.h"

#include <stdint.h>

struct vxc_command;
struct vxc_fsm;

enum { VXC_USER_HASH_SIZE = 32 };

/* User name prefix that revokes a certificate, followed by its SHA-256 in hex. Such a user has no
 * permissions. */
#define VXC_USER_REVOKED_PREFIX "refused:"
/* Prefix of a revocation's certificate name, followed by a public key's SHA-256 in hex. It revokes
 * every certificate for that key. */
#define VXC_USER_KEY_PREFIX "key:"

/* Flags of USER_SET in `a`. */
enum vxc_user_set_flags : uint32_t {
    VXC_USER_MUST_BE_NEW = 1,       /* VXC_EEXISTS if the user exists */
    VXC_USER_MUST_EXIST = 2,        /* VXC_ENOTFOUND if the user does not exist */
    VXC_USER_KEEP_GRANTS = 4,       /* ignore the given grants */
    VXC_USER_KEEP_TOKENS = 8,       /* prepend the given tokens, dropping the oldest */
    VXC_USER_KEEP_CERTIFICATES = 16 /* ignore the given certificates */
};

struct vxc_user_lists {
    struct vxc_slice grants, tokens, certificates; /* encoded lists; size 0 = empty */
};

struct vxc_user_view {
    uint64_t index;              /* log index of its last change */
    struct vxc_user_lists lists; /* borrowed until the next apply */
};

struct vxc_grant {
    enum vxc_level level;
    struct vxc_slice namespace_name; /* "*" = all namespaces, "" = the default */
    struct vxc_slice prefix;         /* object name prefix; size 0 = all objects */
};

/* A user name has 1 to VXC_USER_NAME_SIZE_MAX letters, digits and -_.@:/ */
bool vxc_user_name_is_valid(struct vxc_slice name);
/* Accepts a user name, or a wildcard name ("*.shop.example"), which is compared literally. */
bool vxc_certificate_name_is_valid(struct vxc_slice name);
bool vxc_user_name_denotes_revocation(
    struct vxc_slice name); /* starts with VXC_USER_REVOKED_PREFIX */
bool vxc_grant_covers_all_namespaces(const struct vxc_grant *grant);

[[nodiscard]] int vxc_grant_encode(const struct vxc_grant *grant, struct vxc_buffer *out);
/* Slices borrow from `item`. VXC_EINVAL if it is malformed. */
[[nodiscard]] int vxc_grant_decode(struct vxc_slice item, struct vxc_grant *grant);

/* Appends the `value` of a USER_SET. */
[[nodiscard]] int vxc_user_lists_encode(const struct vxc_user_lists *lists, struct vxc_buffer *out);

/* Returns 0 or VXC_ENOTFOUND. */
[[nodiscard]] int vxc_fsm_user(struct vxc_fsm *fsm, struct vxc_slice name,
                               struct vxc_user_view *view);
struct vxc_certificate_owner {
    struct vxc_slice user; /* size 0 = none; borrowed until the next apply */
    bool is_retired;       /* that user was removed, or dropped the name */
};
/* The user to whom a certificate name was assigned. */
struct vxc_certificate_owner vxc_fsm_certificate_owner(struct vxc_fsm *fsm,
                                                       struct vxc_slice certificate);
bool vxc_fsm_has_users(const struct vxc_fsm *fsm);
struct vxc_store;
/* Checks whether a stored state has users, even if its format is newer than this release. */
[[nodiscard]] int vxc_store_has_users(struct vxc_store *store, bool *has_users,
                                      struct vxc_error *err);
/* Counts the user changes that this process has applied. */
uint64_t vxc_fsm_user_change_count(const struct vxc_fsm *fsm);

#endif
