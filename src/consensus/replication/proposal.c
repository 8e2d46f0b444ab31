#include "consensus/replication/proposal.h"

#include "base/check.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/minmax.h"

enum {
    /* upper bound on a command's bytes other than its variable-length fields */
    COMMAND_HEAD_MAX = 128,
    OPEN_CAPACITY_MAX = 2 * (int)VXC_ENTRY_SIZE_TARGET, /* a larger buffer is freed after use */
    WAITING_MASK = (int)VXC_PROPOSALS_MAX - 1,
    ENTRIES_MASK = VXC_PROPOSAL_ENTRIES_MAX - 1,
};

static_assert((VXC_PROPOSALS_MAX & WAITING_MASK) == 0, "a ring's size is a power of two");
static_assert((VXC_PROPOSAL_ENTRIES_MAX & ENTRIES_MASK) == 0, "a ring's size is a power of two");
static_assert(VXC_ENTRY_SIZE_MAX + VXC_PROPOSAL_OVERHEAD < VXC_LOG_UNCOMMITTED_MAX,
              "one largest command is always admitted when nothing else is on its way");

int vxc_proposals_init(struct vxc_proposals *proposals)
{
    *proposals = (struct vxc_proposals){0};
    /* 8 MiB, but mostly only the first page is touched. A slot is written before it is read. */
    proposals->waiting = vxc_malloc(VXC_PROPOSALS_MAX * sizeof(struct vxc_proposal *));
    proposals->entries = vxc_malloc(VXC_PROPOSAL_ENTRIES_MAX * sizeof *proposals->entries);
    if (proposals->waiting == NULL || proposals->entries == NULL ||
        vxc_entry_begin(&proposals->open) != 0) {
        vxc_proposals_deinit(proposals);
        return VXC_ENOMEM;
    }
    return 0;
}

void vxc_proposals_deinit(struct vxc_proposals *proposals)
{
    vxc_free(proposals->waiting);
    vxc_free(proposals->entries);
    vxc_buffer_free(&proposals->open);
    *proposals = (struct vxc_proposals){0};
}

static uint64_t command_size_max(const struct vxc_command *command)
{
    return COMMAND_HEAD_MAX + (uint64_t)command->name.size + command->key.size +
           command->value.size + command->expect.size + command->fence.lock.size;
}

static uint32_t list_count(struct vxc_slice list)
{
    struct vxc_slice rest;
    uint32_t count;

    return vxc_list_read_head(list, &count, &rest) == 0 ? count : 0;
}

/* A transaction runs one of its two branches. */
static uint64_t operation_count(const struct vxc_command *command)
{
    return command->op != VXC_OP_TRANSACTION
               ? 1
               : 1 + vxc_max_u64(list_count(command->value), list_count(command->expect));
}

static uint64_t open_entry_bytes(const struct vxc_proposals *proposals)
{
    return proposals->open.size + proposals->open_charged +
           (uint64_t)proposals->open_count * VXC_PROPOSAL_OVERHEAD;
}

uint64_t vxc_proposals_bytes(const struct vxc_proposals *proposals)
{
    return proposals->submitted_bytes +
           (proposals->open_count == 0 ? 0 : open_entry_bytes(proposals));
}

bool vxc_proposals_would_overflow(const struct vxc_proposals *proposals,
                                  const struct vxc_command *command)
{
    return proposals->open_count > 0 &&
           (proposals->open_ops + operation_count(command) > VXC_ENTRY_OPS_TARGET ||
            proposals->open.size + proposals->open_charged + command_size_max(command) >
                VXC_ENTRY_SIZE_TARGET);
}

int vxc_proposals_add(struct vxc_proposals *proposals, const struct vxc_command *command,
                      struct vxc_proposal *proposal)
{
    int rv;

    if (vxc_proposals_bytes(proposals) + command_size_max(command) + VXC_PROPOSAL_OVERHEAD >
            VXC_LOG_UNCOMMITTED_MAX &&
        vxc_proposals_bytes(proposals) > 0) {
        return VXC_EBUSY;
    }
    if (vxc_proposals_would_overflow(proposals, command)) {
        return VXC_EBUSY; /* the open entry is full and could not be submitted */
    }
    rv = vxc_entry_add(&proposals->open, command);
    if (rv != 0) {
        return rv;
    }
    vxc_check(proposals->waiting_tail - proposals->waiting_head < VXC_PROPOSALS_MAX);
    proposals->waiting[proposals->waiting_tail & WAITING_MASK] = proposal;
    proposals->waiting_tail++;
    proposals->open_count++;
    proposals->open_ops += operation_count(command);
    return 0;
}

bool vxc_proposals_can_submit(const struct vxc_proposals *proposals)
{
    return vxc_proposals_in_flight(proposals) < VXC_PROPOSAL_ENTRIES_MAX;
}

struct vxc_slice vxc_proposals_close_entry(struct vxc_proposals *proposals, uint64_t stamp_ms)
{
    vxc_check(vxc_proposals_can_submit(proposals));
    vxc_entry_finish(&proposals->open, stamp_ms, proposals->open_count);
    return vxc_buffer_slice(&proposals->open);
}

static void begin_open_entry(struct vxc_proposals *proposals)
{
    if (proposals->open.capacity > OPEN_CAPACITY_MAX) {
        vxc_buffer_free(&proposals->open);
    }
    vxc_exit_unless_allocated(
        vxc_entry_begin(&proposals->open) == 0,
        "the next Raft log entry"); /* allocates only the 14-byte entry header */
    proposals->open_count = 0;
    proposals->open_ops = 0;
    proposals->open_charged = 0;
}

void vxc_proposals_on_submitted(struct vxc_proposals *proposals, uint64_t index, uint64_t term)
{
    uint64_t slot = proposals->entries_tail & ENTRIES_MASK;
    uint64_t bytes = open_entry_bytes(proposals);

    proposals->entries[slot].index = index;
    proposals->entries[slot].term = term;
    proposals->entries[slot].count = proposals->open_count;
    proposals->entries[slot].bytes = bytes;
    proposals->entries[slot].ops = proposals->open_ops;
    proposals->entries_tail++;
    proposals->submitted_ops += proposals->open_ops;
    proposals->submitted_bytes += bytes;
    begin_open_entry(proposals);
}

bool vxc_proposals_is_oldest_entry(const struct vxc_proposals *proposals, uint64_t index,
                                   uint64_t term)
{
    uint64_t slot = proposals->entries_head & ENTRIES_MASK;

    return vxc_proposals_in_flight(proposals) > 0 && proposals->entries[slot].index == index &&
           proposals->entries[slot].term == term;
}

struct vxc_proposal *vxc_proposals_take_waiter(struct vxc_proposals *proposals, uint32_t position)
{
    struct vxc_proposal **slot =
        &proposals->waiting[(proposals->waiting_head + position) & WAITING_MASK];
    struct vxc_proposal *proposal = *slot;

    vxc_check(vxc_proposals_in_flight(proposals) > 0);
    vxc_check(position < proposals->entries[proposals->entries_head & ENTRIES_MASK].count);
    *slot = NULL;
    return proposal;
}

void vxc_proposals_pop_applied(struct vxc_proposals *proposals)
{
    uint64_t slot = proposals->entries_head & ENTRIES_MASK;

    vxc_check(vxc_proposals_in_flight(proposals) > 0);
    proposals->waiting_head += proposals->entries[slot].count;
    proposals->submitted_bytes -= proposals->entries[slot].bytes;
    proposals->submitted_ops -= proposals->entries[slot].ops;
    proposals->applied_bytes += proposals->entries[slot].bytes;
    proposals->entries_head++;
    if (proposals->waiting_head == proposals->waiting_tail) {
        /* Restart at the ring's first pages, which are already resident and cached. */
        proposals->waiting_head = 0;
        proposals->waiting_tail = 0;
    }
}

void vxc_proposals_fail_unsubmitted(struct vxc_proposals *proposals, int open_code, void *data,
                                    vxc_proposal_fail_cb fail)
{
    uint64_t count = proposals->open_count;

    begin_open_entry(proposals);
    for (uint64_t i = count; i > 0; i--) {
        struct vxc_proposal *proposal =
            proposals->waiting[(proposals->waiting_tail - i) & WAITING_MASK];
        if (proposal != NULL) {
            fail(data, proposal, open_code);
        }
    }
    proposals->waiting_tail -= count;
}

void vxc_proposals_fail(struct vxc_proposals *proposals, int open_code, void *data,
                        vxc_proposal_fail_cb fail)
{
    while (vxc_proposals_in_flight(proposals) > 0) {
        uint32_t count = proposals->entries[proposals->entries_head & ENTRIES_MASK].count;

        for (uint32_t i = 0; i < count; i++) {
            struct vxc_proposal *proposal = vxc_proposals_take_waiter(proposals, i);
            if (proposal != NULL) {
                fail(data, proposal, VXC_EUNKNOWN);
            }
        }
        vxc_proposals_pop_applied(proposals);
    }
    vxc_proposals_fail_unsubmitted(proposals, open_code, data, fail);
}
