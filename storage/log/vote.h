/* Durable storage of Raft's current term and this node's vote in it.
 *
 * A node that forgets its vote may vote twice in a term, which can elect two primaries. The record
 * (magic, format, cluster id, node id, sequence, term, vote, CRC) is therefore stored twice, in
 * vote-a and vote-b. A store writes and flushes A, then B, before it returns. A load takes the
 * valid copy with the higher sequence, and repairs the other from it. If one copy is corrupt and
 * the other is corrupt or missing, it fails with VXC_ECORRUPT, and the node can only rejoin under a
 * new id.
 */
#ifndef VXC_STORAGE_LOG_VOTE_H
#define VXC_STORAGE_LOG_VOTE_H

#include "base/error.h"

#include <stdint.h>

struct vxc_vote {
    uint64_t term;
    uint64_t voted_for; /* node id; 0 = no vote */
};

struct vxc_vote_file;

/* Opens the two files in directory `path`, or creates them if neither exists and `create` is set.
 * VXC_ENOTFOUND without create, VXC_ECORRUPT naming file and offset, VXC_EFOREIGN, VXC_EVERSION,
 * VXC_ENOSPC and VXC_EREADONLY while creating, VXC_EIO. */
[[nodiscard]] int vxc_vote_open(const char *path, int create, uint64_t node_id,
                                struct vxc_vote_file **file, struct vxc_vote *vote,
                                struct vxc_error *err);

/* Durable on return. An I/O error aborts the process. Some file systems need space even to
 * overwrite: after VXC_ENOSPC the old vote applies, though the next open may find the new one. */
[[nodiscard]] int vxc_vote_store(struct vxc_vote_file *file, const struct vxc_vote *vote);

/* Durably binds the vote to a cluster id. The first call stores the id, and later ones compare it
 * (VXC_EFOREIGN). VXC_ENOSPC: not bound yet. */
[[nodiscard]] int vxc_vote_bind_cluster_id(struct vxc_vote_file *file, uint64_t cluster_id_lo,
                                           uint64_t cluster_id_hi, struct vxc_error *err);

/* The cluster id set by vxc_vote_bind_cluster_id(); 0, 0 = not bound yet. */
void vxc_vote_cluster_id(const struct vxc_vote_file *file, uint64_t *cluster_id_lo,
                         uint64_t *cluster_id_hi);

/* Whether open found one copy corrupt and rewrote it. */
bool vxc_vote_was_repaired(const struct vxc_vote_file *file);

void vxc_vote_close(struct vxc_vote_file *file); /* accepts NULL */

/* Decodes one file's bytes; for fuzzing and offline tools. */
[[nodiscard]] int vxc_vote_decode(const void *bytes, uint64_t size, struct vxc_vote *vote,
                                  uint64_t *sequence, uint64_t *node_id, struct vxc_error *err);

#endif
