/* Proposals: commands on their way, from the open entry to their results.
 *
 *   add()        encodes a command into the open entry, which collects while earlier ones are
 *                written
 *   close()      finishes the entry with a stamp
 *   submitted()  files it under its index and term
 *   take()       gives back who waits for each of its commands, when it is applied
 *   done()       forgets it
 *
 * All of that is first in, first out.
 *
 * Bounds: an entry closes at VXC_ENTRY_SIZE_TARGET or holds one larger command, and at
 * VXC_ENTRY_OPS_TARGET. What is not yet applied takes at most VXC_LOG_UNCOMMITTED_MAX bytes. Each
 * command counts with VXC_PROPOSAL_OVERHEAD beside its own size, which bounds their number too.
 * Beyond that the answer is VXC_EBUSY.
 *
 * When the node loses its place as primary, the next one may still commit submitted commands, so
 * their outcome is VXC_EUNKNOWN. Those of the open entry never left, and get the code they are
 * failed with.
 */
#ifndef VXC_CONSENSUS_REPLICATION_PROPOSAL_H
#define VXC_CONSENSUS_REPLICATION_PROPOSAL_H

#include "base/bytes.h"
#include "base/limits.h"
#include "fsm/command.h"

#include <stdbool.h>
#include <stdint.h>

/* A command waiting for its commit; embedded by the owner, who keeps it alive until on_result. */
struct vxc_proposal {
    void *data;                /* owner's */
    struct vxc_proposal *next; /* owner's, for lists of its own; not touched here */
    const char *refusal;       /* static text when vxc_replica_propose() refused it, or NULL */
};

enum {
    VXC_PROPOSAL_OVERHEAD = 64, /* bytes: pointer, reply in the making, share of bookkeeping */
    VXC_PROPOSALS_MAX = VXC_LOG_UNCOMMITTED_MAX / VXC_PROPOSAL_OVERHEAD,
    VXC_PROPOSAL_ENTRIES_MAX = 4096, /* entries submitted and not yet applied */
};

struct vxc_proposals {
    struct vxc_buffer open; /* the open entry */
    uint32_t open_count;    /* its commands */
    uint64_t open_ops;      /* the same with the operations inside transactions */

    /* ring of VXC_PROPOSALS_MAX, one per command, NULL: nobody waits */
    struct vxc_proposal **waiting;
    uint64_t waiting_head, waiting_tail; /* ever taken, ever added; the open entry's are the last */
    struct {
        uint64_t index, term, bytes, ops;
        uint32_t count;
    } * entries; /* ring of VXC_PROPOSAL_ENTRIES_MAX */
    uint64_t entries_head, entries_tail;
    uint64_t submitted_bytes, submitted_ops;
    uint64_t done_bytes; /* of all entries that were applied */
};

int vxc_proposals_init(struct vxc_proposals *proposals); /* VXC_ENOMEM */
void vxc_proposals_deinit(struct vxc_proposals *proposals);

/* Would this command go beyond the target of the open entry, so that it is to be closed first? */
bool vxc_proposals_overflow(const struct vxc_proposals *proposals,
                            const struct vxc_command *command);

/* VXC_EBUSY, VXC_ETOOBIG, VXC_EINVAL, VXC_ENOMEM: nothing was added. */
int vxc_proposals_add(struct vxc_proposals *proposals, const struct vxc_command *command,
                      struct vxc_proposal *proposal);

/* May another entry be submitted? */
bool vxc_proposals_have_room(const struct vxc_proposals *proposals);

/* The finished open entry (of no commands: a no-op or a tick); borrowed until submitted() or add().
 */
struct vxc_slice vxc_proposals_close(struct vxc_proposals *proposals, uint64_t stamp_ms);

/* What close() gave is in the log at (index, term): a new open entry begins. */
void vxc_proposals_submitted(struct vxc_proposals *proposals, uint64_t index, uint64_t term);

/* Is the entry (index, term), about to be applied, the oldest of ours? */
bool vxc_proposals_take(const struct vxc_proposals *proposals, uint64_t index, uint64_t term);
/* Removes and returns who waits for command `position` of the oldest entry; NULL: nobody. */
struct vxc_proposal *vxc_proposals_answer(struct vxc_proposals *proposals, uint32_t position);
/* The oldest entry is applied. */
void vxc_proposals_done(struct vxc_proposals *proposals);

/* Forgets all, giving each waiting proposal to `fail`: the submitted ones with VXC_EUNKNOWN, those
 * of the open entry with open_code. `fail` must not add. */
typedef void (*vxc_proposal_fail_cb)(void *data, struct vxc_proposal *proposal, int code);
void vxc_proposals_fail(struct vxc_proposals *proposals, int open_code, void *data,
                        vxc_proposal_fail_cb fail);
/* The same for the open entry alone. */
void vxc_proposals_fail_open(struct vxc_proposals *proposals, int open_code, void *data,
                             vxc_proposal_fail_cb fail);

static inline uint64_t vxc_proposals_in_flight(const struct vxc_proposals *proposals)
{
    return proposals->entries_tail - proposals->entries_head;
}

/* Fill of VXC_LOG_UNCOMMITTED_MAX. */
uint64_t vxc_proposals_bytes(const struct vxc_proposals *proposals);

#endif
