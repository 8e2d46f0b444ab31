#include "fsm/prefetch.h"

#include "base/planted.h"
#include "fsm/expiry/expiry.h"
#include "fsm/memory.h"
#include "fsm/objects/element.h"
#include "fsm/objects/fencing.h"
#include "fsm/prefetch_step.h"
#include "fsm/task.h"

enum {
    /* While reads do not stall, only one row in this many is prefetched, as a sample. A prime,
     * because workloads are periodic. */
    SAMPLE_INTERVAL = 31,
    /* After a disk stall, this many rows are all prefetched; enough to outlast a burst of cached
     * rows. */
    COLD_ROWS = 16384,
    /* Smaller ranges usually span only a few pages. */
    RANGE_ROWS_MIN = 256,
    /* Bytes to prefetch per range. No response is larger, and more might not stay cached. */
    RANGE_SIZE_MAX = 2 * VXC_FRAME_SIZE_MAX,
    DEADLINES_PER_PAGE = VXC_EXPIRY_SCAN_ROWS_PER_ENTRY / VXC_REAP_ROWS_PER_ENTRY, /* lower bound */
};

uint64_t vxc_fsm_disk_stall_count(const struct vxc_fsm *fsm)
{
    struct vxc_table_stats stats;

    vxc_table_stats(fsm->table, &stats);
    return stats.stalls_total;
}

uint64_t vxc_fsm_disk_stall_us(const struct vxc_fsm *fsm)
{
    return vxc_table_stalled_us(fsm->table);
}

bool vxc_fsm_has_stalled_recently(const struct vxc_fsm *fsm)
{
    return fsm->sampling.rows < fsm->sampling.cold_until ||
           fsm->sampling.stalled_us != vxc_fsm_disk_stall_us(fsm);
}

static bool should_prefetch_next_row(struct vxc_fsm *fsm)
{
    struct vxc_prefetch_sampling *s = &fsm->sampling;
    const uint64_t stalled_us = vxc_fsm_disk_stall_us(fsm);

    if (s->stalled_us != stalled_us) {
        s->stalled_us = stalled_us;
        s->cold_until = s->rows + COLD_ROWS;
    }
    return s->rows++ % SAMPLE_INTERVAL == 0 || s->rows <= s->cold_until;
}

bool vxc_fsm_try_skip_prefetch(struct vxc_fsm *fsm)
{
    const bool skips =
        fsm->sampling.rows % SAMPLE_INTERVAL != 0 && !vxc_fsm_has_stalled_recently(fsm);

    fsm->sampling.rows += skips;
    return skips;
}

/* ---- steps ---- */

static bool is_prefetch_enabled(const struct vxc_fsm *fsm)
{
    return vxc_table_has_stall_meter(fsm->table) && !VXC_PLANTED(cold_rows_are_not_prefetched);
}

/* Whether this step handles the next item. It always handles at least one. */
static bool step_takes_next_item(struct vxc_prefetch_step *step)
{
    if (step->is_stopped || step->item++ < step->progress->done) {
        return false;
    }
    const uint64_t stalled_us = vxc_fsm_disk_stall_us(step->fsm);

    if (step->end_us == 0) {
        step->end_us = stalled_us + VXC_STALL_US_PER_STEP;
        return true;
    }
    step->is_stopped =
        stalled_us >= step->end_us ||
        (step->is_for_apply && step->fsm->entry.verified.size > 0 && vxc_fsm_must_pause(step->fsm));
    return !step->is_stopped;
}

static bool finish_step(const struct vxc_prefetch_step *step)
{
    step->progress->done = step->is_stopped ? step->item - 1 : 0;
    return !step->is_stopped;
}

/* ---- operations ---- */

static void prefetch_item(struct vxc_fsm *fsm, const struct vxc_command *command)
{
    const uint8_t kind = vxc_op_info(command->op)->object;
    struct vxc_result unused = {0};
    struct vxc_object *object;

    if (kind != VXC_OBJECT_LOCK && !vxc_op_is_on_collection_or_counter(command->op)) {
        return;
    }
    /* Only read the header: probing a whole map would count its expired entries. */
    if (vxc_op_has_effect(command->op, VXC_EFFECTS_OBJECT | VXC_EFFECT_SIZE)) {
        (void)vxc_object_find(fsm, kind, command->namespace_id, command->name, &object);
    } else {
        vxc_operation_look_up_target(fsm, command, &unused);
    }
}

static void prefetch_range(struct vxc_prefetch_step *step, const struct vxc_command *command)
{
    struct vxc_fsm *fsm = step->fsm;
    struct vxc_prefetch *p = step->progress;
    VXC_UNINITIALIZED struct vxc_row_key prefix;
    const uint64_t rows = vxc_multimap_get_row_prefix(fsm, command, &prefix);
    const uint64_t work_end = vxc_fsm_work_done(fsm) + VXC_WORK_PER_STEP;
    struct vxc_slice key = {0}, body;

    if (rows >= (vxc_fsm_has_stalled_recently(fsm) ? 1 : RANGE_ROWS_MIN)) {
        struct vxc_table_scan *scan =
            vxc_table_scan_open(fsm->table, VXC_DB_MULTIMAPS, vxc_row_key_slice(&prefix),
                                vxc_buffer_slice(&p->last_key), true);

        while (!step->is_stopped && p->range_size < RANGE_SIZE_MAX &&
               vxc_table_scan_next(scan, &key, &body)) {
            p->range_size += (uint32_t)body.size;
            step->is_stopped = vxc_fsm_work_done(fsm) >= work_end;
        }
        if (step->is_stopped) {
            vxc_buffer_clear(&p->last_key);
            vxc_must(vxc_buffer_append(&p->last_key, key.data, key.size));
        }
        vxc_table_scan_close(scan);
    }
    if (!step->is_stopped) {
        vxc_buffer_free(&p->last_key);
        p->range_size = 0;
    }
}

static void prefetch_list(struct vxc_prefetch_step *step, const struct vxc_command *command,
                          struct vxc_slice list)
{
    const bool may_have_range = command->op == VXC_OP_STATE_SYNC;
    struct vxc_slice rest, bytes;
    struct vxc_command nested;
    uint32_t count;

    if (vxc_list_read_head(list, &count, &rest) != 0 || count > VXC_TRANSACTION_OPS_MAX) {
        return; /* the command will be rejected */
    }
    while (!step->is_stopped && count-- > 0 && vxc_list_next(&rest, &bytes) == 0) {
        if (!step_takes_next_item(step)) {
            continue;
        }
        const bool may_be_cold = is_prefetch_enabled(step->fsm) &&
                                 (may_have_range || should_prefetch_next_row(step->fsm));

        if (!(may_be_cold || step->is_for_apply) || vxc_command_decode(bytes, &nested) != 0 ||
            !(may_be_cold || vxc_op_info(nested.op)->object == VXC_OBJECT_MAP)) {
            continue;
        }
        nested.namespace_id = command->namespace_id;
        if (nested.op == VXC_OP_MULTIMAP_REMOVE_KEY) {
            prefetch_range(step, &nested);
        } else {
            prefetch_item(step->fsm, &nested);
        }
    }
}

/* ---- expiry ---- */

void vxc_prefetch_deadline(struct vxc_prefetch_step *step, const struct vxc_deadline *deadline,
                           bool needs_row)
{
    struct vxc_fsm *fsm = step->fsm;
    struct vxc_object_header map;
    struct vxc_slice body;

    if (!step_takes_next_item(step)) {
        return;
    }
    fsm->reclaim.examined += needs_row || step->item % DEADLINES_PER_PAGE == 0;
    if (!needs_row || !should_prefetch_next_row(fsm)) {
        return;
    }
    if (deadline->kind == VXC_DEADLINE_LOCK_WAIT) {
        (void)vxc_table_get(fsm->table, VXC_DB_LOCKS, deadline->row, &body);
    } else if (vxc_object_peek(fsm, VXC_WATCH_MAP, vxc_load_be64(deadline->row.data), &map) &&
               map.generation == vxc_load_be64(deadline->row.data + VXC_ROW_OBJECT_ID_SIZE)) {
        (void)vxc_table_get(fsm->table, VXC_DB_MAPS, deadline->row, &body);
    }
}

static void prefetch_expired(struct vxc_prefetch_step *step, const struct vxc_command *command)
{
    const uint64_t start_us = vxc_fsm_disk_stall_us(step->fsm);

    vxc_deadlines_prefetch_command(step, command);
    step->fsm->reclaim.stalled_us += vxc_fsm_disk_stall_us(step->fsm) - start_us;
}

bool vxc_fsm_prefetch_entry(struct vxc_fsm *fsm, struct vxc_slice entry)
{
    struct vxc_prefetch_step step = {.fsm = fsm, .progress = &fsm->entry.prefetch};
    const uint64_t start_us = vxc_fsm_disk_stall_us(fsm);
    struct vxc_entry_head head;
    struct vxc_slice commands;

    if (fsm->deadline_count == 0 || !is_prefetch_enabled(fsm) ||
        vxc_entry_read_head(entry, &head, &commands) != 0) {
        return finish_step(&step);
    }
    vxc_deadlines_prefetch_entry(&step, &head);
    vxc_expiry_horizon_prefetch(&step, &head);
    fsm->reclaim.stalled_us += vxc_fsm_disk_stall_us(fsm) - start_us;
    return finish_step(&step);
}

/* ---- commands ---- */

static bool prefetch_command(struct vxc_prefetch_step step, const struct vxc_command *command)
{
    struct vxc_fsm *fsm = step.fsm;

    if (!is_prefetch_enabled(fsm) && !step.is_for_apply) {
        return true;
    }
    if (command->fence.token != 0 && step_takes_next_item(&step)) {
        /* prefetches the lock */
        (void)vxc_lock_fence_holds(fsm, command->namespace_id, command->fence);
    }
    switch (command->op) {
    case VXC_OP_TRANSACTION:
    case VXC_OP_STATE_SYNC:
        prefetch_list(&step, command, command->key);
        prefetch_list(&step, command, command->value);
        prefetch_list(&step, command, command->expect);
        break;
    case VXC_OP_EXPIRE:
        prefetch_expired(&step, command);
        break;
    case VXC_OP_MULTIMAP_REMOVE_KEY:
    case VXC_OP_MULTIMAP_GET:
    case VXC_OP_MULTIMAP_SCAN:
        if (step_takes_next_item(&step)) {
            prefetch_range(&step, command);
        }
        break;
    default:
        if (should_prefetch_next_row(fsm)) {
            prefetch_item(fsm, command);
        }
        break;
    }
    return finish_step(&step);
}

bool vxc_fsm_prefetch(struct vxc_fsm *fsm, const struct vxc_command *command,
                      struct vxc_prefetch *progress)
{
    return prefetch_command((struct vxc_prefetch_step){.fsm = fsm, .progress = progress}, command);
}

bool vxc_fsm_prefetch_for_apply(struct vxc_fsm *fsm, const struct vxc_command *command)
{
    const struct vxc_prefetch_step step = {
        .fsm = fsm, .progress = &fsm->entry.prefetch, .is_for_apply = true};

    if (command->op == VXC_OP_EXPIRE || VXC_PLANTED(transaction_reads_in_one_turn) ||
        VXC_PLANTED(cold_rows_are_not_prefetched)) {
        return vxc_fsm_prefetch(fsm, command, step.progress);
    }
    vxc_table_remember_verified_rows(fsm->table, &fsm->entry.verified);
    const bool is_complete = prefetch_command(step, command);

    vxc_table_remember_verified_rows(fsm->table, NULL);
    return is_complete;
}
