/* The restore entry: the only entry in the log of a restored node.
 *
 * It looks as if this node had briefly been the primary and had stopped before replicating it. The
 * entry bootstraps the new cluster and sets the first fencing token. It is an ordinary entry, so
 * every release applies it alike. The first primary's entry wins, and the other nodes discard
 * theirs. Each node's entry has a different term, and no node votes in any of these terms.
 *
 * The first token is the wall clock in microseconds plus VXC_RESTORE_TOKENS_AHEAD, so a later
 * restore gets higher tokens, whichever snapshot it uses. If the clock was set back, the state or a
 * restored sibling directory may show a higher token. The first token then exceeds that one by
 * VXC_RESTORE_TOKENS_STEP (19 hours' worth at a million tokens per second) plus the clock in
 * milliseconds, so that later restores of the same snapshot still get higher tokens.
 *
 * A restored directory may stay unused for a long time, so its first start chooses the token again.
 * DATA/restored records whether that has happened, and remains for sibling directories to read.
 *
 * All functions block. Call them before the node opens its log.
 */
#ifndef VXC_STORAGE_LOG_RESTORE_ENTRY_H
#define VXC_STORAGE_LOG_RESTORE_ENTRY_H

#include "base/bytes.h"
#include "base/error.h"
#include "storage/log/log.h"

#include <stdint.h>

#define VXC_RESTORE_ENTRY_FILE "restored"

enum {
    VXC_RESTORE_ENTRY_HEAD_SIZE = 72,
    VXC_RESTORE_ENTRY_PAYLOAD_MAX = 440, /* bytes; a bootstrap entry needs less than 100 */
    VXC_RESTORE_ENTRY_SIZE_MAX = VXC_RESTORE_ENTRY_HEAD_SIZE + VXC_RESTORE_ENTRY_PAYLOAD_MAX,
};

struct vxc_restore_entry {
    uint64_t index;        /* of the entry: the log's base + 1 */
    uint64_t term;         /* of the entry; unique to this node */
    uint64_t vote_term;    /* highest entry term of all nodes; no node votes in a term up to it */
    uint64_t known_token;  /* the state's next fencing token */
    uint64_t token;        /* the first fencing token, as stored in the entry; 0 = not chosen yet */
    bool started;          /* a node has started with this entry */
    uint32_t token_offset; /* offset of the token (u64) in the entry */
    struct vxc_slice entry; /* payload of a command entry */
};

/* Appends the record to `out`. VXC_EINVAL if the entry is too large or cannot hold the token;
 * VXC_ENOMEM. */
[[nodiscard]] int vxc_restore_entry_encode(const struct vxc_restore_entry *restore,
                                           struct vxc_buffer *out);
/* VXC_ECORRUPT, VXC_EVERSION. The entry points into `bytes`. */
[[nodiscard]] int vxc_restore_entry_decode(struct vxc_slice bytes,
                                           struct vxc_restore_entry *restore);

/* The first token for a restore at `wall_us`, given the highest known token. */
uint64_t vxc_restore_entry_first_token(uint64_t wall_us, uint64_t known_token);

/* Chooses the token and durably appends the entry, with the token at token_offset, to the log,
 * which must end just before it. Sets restore->token. VXC_ENOSPC, VXC_ENOMEM. */
[[nodiscard]] int vxc_restore_entry_append(const char *data_dir, struct vxc_log *log,
                                           struct vxc_restore_entry *restore,
                                           struct vxc_error *err);

/* Writes DATA/restored atomically. The caller must flush the directory. */
[[nodiscard]] int vxc_restore_entry_write(const char *data_dir,
                                          const struct vxc_restore_entry *restore,
                                          struct vxc_error *err);

/* Index of the restore entry if no node has started in this data directory yet; otherwise 0. */
uint64_t vxc_restore_entry_pending_index(const char *data_dir);

/* Called on each start. On the first start after a restore, chooses the token again; otherwise does
 * nothing. */
[[nodiscard]] int vxc_restore_entry_on_node_start(const char *data_dir, uint64_t node_id,
                                                  struct vxc_error *err);

#endif
