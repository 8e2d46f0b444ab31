/* Users: who may do what, as rows of the replicated state.
 *
 * The state only keeps them. Whether a request is allowed is decided before it gets into the log
 * (src/gateway/auth/permission.c), never when it is applied: the members' states would differ otherwise.
 *
 * A user has three lists, each as u32 count, then items of u32 length + bytes:
 *   grants        level u8 (enum vxc_level) | namespace `bytes` | prefix `bytes`
 *   tokens        SHA-256 of a secret, the newest first
 *   certificates  names; one belongs to one user
 */
#ifndef VXC_FSM_TENANTS_USER_H
#define VXC_FSM_TENANTS_USER_H

#include "base/bytes.h"
#include "base/permission.h"
#include "fsm/format.h"

#include <stdbool.h>
#include <stdint.h>

struct vxc_command;
struct vxc_fsm;

enum { VXC_USER_HASH_SIZE = 32 };

/* In front of the SHA-256 of a certificate, in hex: a user of that name has no rights, and whoever
 * shows the certificate is refused. */
#define VXC_USER_REFUSED "refused:"
/* In front of the SHA-256 of a public key, in hex. As the certificate name of such a user, it
 * refuses every certificate for that key. */
#define VXC_USER_KEY "key:"

#define VXC_TEXT_NEEDS_FORMAT_3 "this feature needs state format 3" VXC_TEXT_FORMAT_REMEDY

/* Flags of USER_SET in `a`. */
enum vxc_user_set_flags {
    VXC_USER_NEW = 1,               /* VXC_EEXISTS when it is there */
    VXC_USER_KNOWN = 2,             /* VXC_ENOTFOUND when it is not */
    VXC_USER_KEEP_GRANTS = 4,       /* the given ones count for nothing */
    VXC_USER_KEEP_TOKENS = 8,       /* the given ones come before them; the oldest leave */
    VXC_USER_KEEP_CERTIFICATES = 16 /* the given ones count for nothing */
};

struct vxc_user_lists {
    struct vxc_slice grants, tokens, certificates; /* encoded lists; no bytes = an empty one */
};

struct vxc_user_view {
    uint64_t index;              /* log index of its last change */
    struct vxc_user_lists lists; /* borrowed until the next apply */
};

struct vxc_grant {
    enum vxc_level level;
    struct vxc_slice namespace_name; /* "*" = every one, "" = the default one */
    struct vxc_slice prefix;         /* of names of objects; size 0 = all that is in it */
};

/* A name of a user or certificate: 1 to VXC_USER_NAME_SIZE_MAX letters, digits and -_.@:/ */
bool vxc_user_name_is_valid(struct vxc_slice name);
/* The same, or a wildcard name ("*.shop.example"), which is compared literally. */
bool vxc_certificate_name_is_valid(struct vxc_slice name);
bool vxc_user_is_refusal(struct vxc_slice name);         /* it begins with VXC_USER_REFUSED */
bool vxc_grant_is_of_all(const struct vxc_grant *grant); /* its namespace is "*" */

int vxc_grant_encode(const struct vxc_grant *grant, struct vxc_buffer *out);
/* Slices borrow from item. VXC_EINVAL: not a grant. */
int vxc_grant_decode(struct vxc_slice item, struct vxc_grant *grant);

/* The value of a USER_SET. */
int vxc_user_lists_encode(const struct vxc_user_lists *lists, struct vxc_buffer *out);

/* True when a valid USER_SET has a guard, a monitor grant, a wildcard name or a refused key. */
bool vxc_user_set_needs_format_3(const struct vxc_command *command);

/* 0 or VXC_ENOTFOUND. */
int vxc_fsm_user(struct vxc_fsm *fsm, struct vxc_slice name, struct vxc_user_view *view);
struct vxc_name_owner {
    struct vxc_slice user; /* size 0 = none; borrowed until the next apply */
    bool is_retired;       /* that user was removed, or dropped the name */
};
/* The user to whom a certificate name was assigned. */
struct vxc_name_owner vxc_fsm_name_owner(struct vxc_fsm *fsm, struct vxc_slice certificate);
bool vxc_fsm_has_users(const struct vxc_fsm *fsm);
struct vxc_store;
/* The same for a stored state, even of a format that is newer than this release. */
int vxc_store_has_users(struct vxc_store *store, bool *has_users, struct vxc_error *err);
/* Rises with every change of any user, in this process. */
uint64_t vxc_fsm_user_changes(const struct vxc_fsm *fsm);

#endif
