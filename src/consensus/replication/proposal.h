/* The queue of proposed commands, from the open entry to their results. It is first in, first out:
 *
 *   add()           encodes a command into the open entry, which collects commands while
 *                   earlier entries are written
 *   close()         finishes the entry with a stamp
 *   on_submitted()  records its index and term
 *   take_waiter()   returns the proposal of each command as the entry is applied
 *   pop_applied()   removes the entry
 *
 * An entry closes at VXC_ENTRY_SIZE_TARGET (or holds one larger command) or at
 * VXC_ENTRY_OPS_TARGET. Unapplied commands are limited to VXC_LOG_UNCOMMITTED_MAX bytes; further
 * ones get VXC_EBUSY. Each counts VXC_PROPOSAL_OVERHEAD extra bytes, which also limits their
 * number.
 *
 * When the node loses the primary role, the next primary may still commit submitted commands, so
 * their outcome is VXC_EUNKNOWN. Commands in the open entry were never sent, and get a definite
 * error.
 */
#ifndef VXC_CONSENSUS_REPLICATION_PROPOSAL_H
#define VXC_CONSENSUS_REPLICATION_PROPOSAL_H

#include "base/bytes.h"
#include "base/limits.h"
#include "fsm/command.h"

#include <stdint.h>

/* A command that awaits its result. The owner embeds it and keeps it alive until on_result. */
struct vxc_proposal {
    void *data;                /* for the owner */
    struct vxc_proposal *next; /* for the owner's lists; unused here */
    const char *refusal;       /* static text when vxc_replica_propose() refused it, or NULL */
};

enum {
    VXC_PROPOSAL_OVERHEAD = 64, /* bytes for the pointer, the pending response and bookkeeping */
    VXC_PROPOSALS_MAX = VXC_LOG_UNCOMMITTED_MAX / VXC_PROPOSAL_OVERHEAD,
    VXC_PROPOSAL_ENTRIES_MAX = 4096, /* entries submitted and not yet applied */
};

struct vxc_proposals {
    struct vxc_buffer open; /* the open entry */
    uint32_t open_count;    /* commands in the open entry */
    uint64_t open_ops;      /* open_count plus the operations inside transactions */
    uint64_t open_charged;  /* bytes from vxc_proposals_charge() */

    /* ring of VXC_PROPOSALS_MAX, one slot per command; NULL = no waiter */
    struct vxc_proposal **waiting;
    uint64_t waiting_head, waiting_tail; /* ring counters; the open entry's commands are last */
    struct {
        uint64_t index, term, bytes, ops;
        uint32_t count;
    } *entries; /* ring of VXC_PROPOSAL_ENTRIES_MAX */
    uint64_t entries_head, entries_tail;
    uint64_t submitted_bytes, submitted_ops;
    uint64_t applied_bytes; /* total bytes of applied entries */
};

[[nodiscard]] int
vxc_proposals_init(struct vxc_proposals *proposals); /* can fail with VXC_ENOMEM */
void vxc_proposals_deinit(struct vxc_proposals *proposals);

/* Whether this command would exceed the open entry's target size, so that the entry must be closed
 * first. */
bool vxc_proposals_would_overflow(const struct vxc_proposals *proposals,
                                  const struct vxc_command *command);

/* Nothing is added on error: VXC_EBUSY, VXC_ETOOBIG, VXC_EINVAL or VXC_ENOMEM. */
[[nodiscard]] int vxc_proposals_add(struct vxc_proposals *proposals,
                                    const struct vxc_command *command,
                                    struct vxc_proposal *proposal);

/* Counts the command just added as `bytes` larger in the limits above, so that small commands
 * cannot make one entry write an unbounded amount of state. */
static inline void vxc_proposals_charge(struct vxc_proposals *proposals, uint64_t bytes)
{
    proposals->open_charged += bytes;
}

bool vxc_proposals_can_submit(const struct vxc_proposals *proposals);

/* Finishes the open entry, which is empty for a no-op or a tick. The result is borrowed until
 * on_submitted() or add(). */
struct vxc_slice vxc_proposals_close_entry(struct vxc_proposals *proposals, uint64_t stamp_ms);

/* Records that the closed entry is in the log at (index, term), and begins a new open entry. */
void vxc_proposals_on_submitted(struct vxc_proposals *proposals, uint64_t index, uint64_t term);

/* Whether (index, term) is the oldest submitted entry. */
bool vxc_proposals_is_oldest_entry(const struct vxc_proposals *proposals, uint64_t index,
                                   uint64_t term);
/* Removes and returns the proposal for command `position` of the oldest entry; NULL if it has
 * none. */
struct vxc_proposal *vxc_proposals_take_waiter(struct vxc_proposals *proposals, uint32_t position);
/* Removes the oldest entry once it is applied. */
void vxc_proposals_pop_applied(struct vxc_proposals *proposals);

/* vxc_proposals_fail() empties the queue and passes each waiting proposal to `fail`: submitted ones
 * with VXC_EUNKNOWN, those of the open entry with open_code. `fail` must not add proposals. */
typedef void (*vxc_proposal_fail_cb)(void *data, struct vxc_proposal *proposal, int code);
void vxc_proposals_fail(struct vxc_proposals *proposals, int open_code, void *data,
                        vxc_proposal_fail_cb fail);
void vxc_proposals_fail_unsubmitted(struct vxc_proposals *proposals, int open_code, void *data,
                                    vxc_proposal_fail_cb fail);

static inline uint64_t vxc_proposals_in_flight(const struct vxc_proposals *proposals)
{
    return proposals->entries_tail - proposals->entries_head;
}

/* Bytes counted against VXC_LOG_UNCOMMITTED_MAX. */
uint64_t vxc_proposals_bytes(const struct vxc_proposals *proposals);

#endif
