/* Loads the cluster secret from its file, and the second secret that is accepted during a rotation.
 */
#ifndef VXC_CLUSTER_SECRET_H
#define VXC_CLUSTER_SECRET_H

#include "base/bytes.h"
#include "base/error.h"

#include <sys/stat.h>

/* Appends the file's contents, without trailing newlines. VXC_EINVAL if the file is missing, not a
 * regular file, blank, outside VXC_PEER_SECRET_SIZE_MIN to VXC_PEER_SECRET_SIZE_MAX bytes, or
 * accessible to other users. Group access is allowed if the file is another user's, is read-only,
 * or has the group of its setgid directory. Also VXC_EIO, VXC_ENOMEM. */
[[nodiscard]] int vxc_secret_read(const char *path, struct vxc_buffer *secret,
                                  struct vxc_error *err);
/* Strips a UTF-8 byte order mark and surrounding white space. Never empty for a secret from
 * vxc_secret_read(). */
struct vxc_slice vxc_secret_trim(struct vxc_slice secret);
/* Wipes and frees the secret. */
void vxc_secret_free(struct vxc_buffer *secret);

/* OWN is from FILE, and is the one that this node proves. OTHER is from FILE.other, and is also
 * accepted from peers. */
enum vxc_secret_slot { VXC_SECRET_OWN, VXC_SECRET_OTHER, VXC_SECRET_COUNT };

struct vxc_secrets {
    const char *path; /* FILE, borrowed; NULL = never reloaded */
    struct vxc_secret {
        struct vxc_buffer bytes; /* size 0 = none */
        struct stat last_stat;   /* the file's status at the last read */
        bool failed;             /* the last read failed */
    } slots[VXC_SECRET_COUNT];
};

/* Rereads the file if it has changed, and sets *changed if the secret is now different or gone.
 * FILE.other may be absent. An unusable file leaves the old secret in place, and its
 * vxc_secret_read() error is returned only once. */
[[nodiscard]] int vxc_secrets_reload(struct vxc_secrets *secrets, enum vxc_secret_slot which,
                                     bool *changed, struct vxc_error *err);
void vxc_secrets_free(struct vxc_secrets *secrets);

#endif
