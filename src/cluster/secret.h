/* The secret that the nodes of a cluster share, from its file, and the one that takes its place. */
#ifndef VXC_CLUSTER_SECRET_H
#define VXC_CLUSTER_SECRET_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdbool.h>
#include <sys/stat.h>

/* Appends what the file holds, less the line's end behind it. VXC_EINVAL: it is not there, or not a
 * file, or others may read it (its group may when the file is somebody else's, or nobody may write
 * it), or it is shorter than VXC_PEER_SECRET_SIZE_MIN or longer than VXC_PEER_SECRET_SIZE_MAX;
 * or it is blank; VXC_EIO, VXC_ENOMEM. */
int vxc_secret_read(const char *path, struct vxc_buffer *secret, struct vxc_error *err);
/* What was read, without a UTF-8 byte order mark and surrounding white space. Never empty. */
struct vxc_slice vxc_secret_trim(struct vxc_slice secret);
/* Frees it and leaves no copy in memory. */
void vxc_secret_free(struct vxc_buffer *secret);

/* Of FILE, by which a node proves itself, and of FILE.other, which others may prove as well. */
enum vxc_secret_of { VXC_SECRET_OWN, VXC_SECRET_OTHER, VXC_SECRET_COUNT };

struct vxc_secrets {
    const char *path; /* FILE, borrowed; NULL: the secrets stay as they are */
    struct vxc_secret {
        struct vxc_buffer bytes; /* size 0 = none */
        struct stat seen;        /* the file, as it was when it was read last … */
        bool failed;             /* … or could not be */
    } of[VXC_SECRET_COUNT];
};

/* Reads the file when it is another one than last time. `changed`: its secret is another one now,
 * or gone. FILE.other may be absent. A file that cannot be used leaves the secret that was there,
 * and is told once: as vxc_secret_read(). */
int vxc_secrets_look(struct vxc_secrets *secrets, enum vxc_secret_of which, bool *changed,
                     struct vxc_error *err);
void vxc_secrets_free(struct vxc_secrets *secrets);

#endif
