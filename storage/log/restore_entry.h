/* How the log of a restored node begins: with one entry that nobody else has yet, as if this node
 * had been primary for a moment and had ended before it could send it. The entry begins the new
 * cluster and says which fencing token is given first. It is an ordinary entry, so every release
 * applies it alike, and of the nodes of one cluster the first primary's counts: the others give
 * theirs up. Each node has another term for it, and none of them votes in any of these terms.
 *
 * The first token is the clock in microseconds, and somewhat ahead of it
 * (VXC_RESTORE_TOKENS_AHEAD). Whatever is restored later gets higher ones, then, be the snapshot
 * older or newer. A clock that was set back does not matter as long as others know better: the
 * state, and the restored data directories beside this one. Then the token is as much above theirs
 * as no cluster gives in a day (VXC_RESTORE_TOKENS_STEP), and by the milliseconds of the clock, so
 * that whatever is restored later from the same snapshot gets higher ones here, too.
 *
 * A directory may lie for long until it is used. So its first start takes the token anew, and
 * DATA/restored says whether that has happened. The file stays, for the neighbours.
 *
 * Blocks; before a node opens its log.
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
    VXC_RESTORE_ENTRY_ENTRY_MAX = 440, /* bytes; a bootstrap takes less than 100 */
    VXC_RESTORE_ENTRY_SIZE_MAX = VXC_RESTORE_ENTRY_HEAD_SIZE + VXC_RESTORE_ENTRY_ENTRY_MAX,
};

struct vxc_restore_entry {
    uint64_t index;         /* of the entry: the first one behind the log's base */
    uint64_t term;          /* of the entry; no other node has one of this term */
    uint64_t vote_term;     /* the highest of all nodes: in none up to it anybody votes */
    uint64_t known;         /* the state gives no token below this one */
    uint64_t token;         /* the first one, as the entry says; 0 = not taken yet */
    bool started;           /* a node has begun with it */
    uint32_t token_at;      /* where it stands in the entry, as u64 */
    struct vxc_slice entry; /* payload of a command entry */
};

/* Appends; VXC_EINVAL for an entry that is too large or has no room for the token, VXC_ENOMEM. */
int vxc_restore_entry_encode(const struct vxc_restore_entry *beginning, struct vxc_buffer *out);
/* VXC_ECORRUPT, VXC_EVERSION. The entry points into `bytes`. */
int vxc_restore_entry_decode(struct vxc_slice bytes, struct vxc_restore_entry *beginning);

/* The token that a node restored at `wall_us` begins with, when others know of `known`. */
uint64_t vxc_restore_entry_token(uint64_t wall_us, uint64_t known);

/* Takes the token for the data directory `data` and appends the entry to its log, which ends in
 * front of it; durable on return. beginning->token is set, and what the entry says at token_at.
 * VXC_ENOSPC, VXC_ENOMEM. */
int vxc_restore_entry_append(const char *data, struct vxc_log *log,
                             struct vxc_restore_entry *beginning, struct vxc_error *err);

/* Writes DATA/restored whole, or not at all; durable but for its name. */
int vxc_restore_entry_write(const char *data, const struct vxc_restore_entry *beginning,
                            struct vxc_error *err);

/* Index of the entry in a data directory that no node has begun with yet; 0 = there is none. */
uint64_t vxc_restore_entry_waiting(const char *data);

/* Part of each start: takes the token anew if this is the first one. Anything else is left
 * alone. */
int vxc_restore_entry_start(const char *data, uint64_t node_id, struct vxc_error *err);

#endif
