/* RECLAIM: value = list of mark row keys, b = item limit (at most VXC_REAP_ROWS_PER_ENTRY).
 * Continues removing each mark in turn until that many items are examined.
 */
#include "fsm/expiry/reclaim.h"

#include "base/minmax.h"
#include "base/planted.h"
#include "fsm/expiry/expired_backlog.h"
#include "fsm/expiry/expiry.h"
#include "fsm/expiry/mark.h"
#include "fsm/memory.h"
#include "fsm/sessions/marked_sessions.h"
#include "fsm/task.h"

enum { MARKS_PER_COMMAND = 64 }; /* enough small marks to reach the item limit */

/* ---- applying ---- */

bool vxc_mark_reclaim_step(struct vxc_fsm *fsm, struct vxc_mark *mark, uint64_t *items)
{
    static vxc_mark_reclaim_step_cb *const steps[VXC_MARK_KINDS_END] = {
        [VXC_MARK_NAMES] = vxc_marked_names_reclaim,
        [VXC_MARK_VALUES] = vxc_multimap_reclaim_marked_values,
        [VXC_MARK_SESSIONS] = vxc_sessions_reclaim,
        [VXC_MARK_REGISTRATIONS] = vxc_registrations_reclaim,
        [VXC_MARK_DEADLINES] = vxc_deadlines_reclaim,
        [VXC_MARK_EVENTS] = vxc_events_reclaim,
    };
    uint64_t examined = 0;
    const bool is_done = steps[mark->kind](fsm, mark, &examined);

    *items += vxc_max_u64(examined, 1);
    if (is_done) {
        vxc_mark_remove(fsm, mark);
    }
    return is_done;
}

struct reclaim_task {
    struct vxc_task task;
    struct vxc_slice keys; /* owned; the listed mark keys */
    struct vxc_slice rest; /* unfinished part of `keys` */
    uint64_t items, items_max;
};

static bool reclaim_step(struct vxc_fsm *fsm, struct vxc_task *task, struct vxc_result *result)
{
    struct reclaim_task *r = (struct reclaim_task *)task;
    const uint64_t stalled_us = vxc_fsm_disk_stall_us(fsm);
    const uint64_t items = r->items;
    struct vxc_slice rest = r->rest;
    struct vxc_slice key;

    (void)result;
    if (r->items >= r->items_max || vxc_list_next(&rest, &key) != 0) {
        return true;
    }
    struct vxc_mark *mark = vxc_mark_find_by_key(fsm, key);

    vxc_buffer_clear(&fsm->scratch);
    if (mark == NULL || vxc_mark_reclaim_step(fsm, mark, &r->items)) {
        r->rest = rest;
    }
    fsm->reclaim.removed += r->items - items;
    fsm->reclaim.examined += r->items - items;
    fsm->reclaim.stalled_us += vxc_fsm_disk_stall_us(fsm) - stalled_us;
    return false;
}

static void reclaim_free(struct vxc_task *task)
{
    vxc_slice_free(&((struct reclaim_task *)task)->keys);
    vxc_free(task);
}

void vxc_reclaim_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                       struct vxc_result *result)
{
    struct vxc_slice keys;
    struct reclaim_task *r;
    uint32_t count;

    if (vxc_list_read_head(command->value, &count, &keys) != 0) {
        vxc_result_fail(result, VXC_EINVAL, "invalid list of marks");
        return;
    }
    r = vxc_must_calloc(1, sizeof *r);
    r->task = (struct vxc_task){.step = reclaim_step, .free = reclaim_free};
    r->rest = r->keys = vxc_must_copy(keys);
    r->items_max = vxc_min_u64(command->b, VXC_REAP_ROWS_PER_ENTRY);
    vxc_task_run(fsm, &r->task, result);
}

/* ---- plans ---- */

static bool mark_is_ready_to_reclaim(const struct vxc_fsm *fsm, const struct vxc_mark *mark)
{
    return mark->kind != VXC_MARK_DEADLINES || vxc_deadlines_sweep_is_due(fsm, mark);
}

static struct vxc_mark *next_mark_to_reclaim(const struct vxc_fsm *fsm, struct vxc_mark *mark)
{
    return mark == NULL || mark_is_ready_to_reclaim(fsm, mark) ? mark : TAILQ_NEXT(mark, of_queue);
}

static struct vxc_mark *first_mark_to_reclaim(const struct vxc_fsm *fsm)
{
    struct vxc_mark *mark = NULL;

    for (enum vxc_mark_queue queue = 0; mark == NULL && queue < VXC_MARK_QUEUES; queue++) {
        mark = next_mark_to_reclaim(fsm, TAILQ_FIRST(&fsm->marks->queues[queue]));
    }
    return mark;
}

bool vxc_fsm_has_awaited_marks(const struct vxc_fsm *fsm)
{
    return !TAILQ_EMPTY(&fsm->marks->queues[VXC_MARKS_WITH_LOCKS]) ||
           !TAILQ_EMPTY(&fsm->marks->queues[VXC_MARKS_AWAITED]);
}

/* Makes the first queue begin with a session that still has locks. */
static void requeue_sessions_without_locks(struct vxc_fsm *fsm)
{
    struct vxc_mark *mark;

    while ((mark = TAILQ_FIRST(&fsm->marks->queues[VXC_MARKS_WITH_LOCKS])) != NULL &&
           !vxc_marked_session_has_locks(fsm, mark)) {
        vxc_mark_requeue(fsm, mark, VXC_MARKS_AWAITED);
    }
}

uint64_t vxc_fsm_rows_ready_to_reclaim(const struct vxc_fsm *fsm)
{
    return first_mark_to_reclaim(fsm) != NULL ? UINT64_MAX : vxc_fsm_expired_rows(fsm);
}

/* Rotates which mark comes first. */
static void encode_marks_to_reclaim(struct vxc_fsm *fsm, struct vxc_buffer *list)
{
    struct vxc_mark *first = first_mark_to_reclaim(fsm);
    uint32_t count = 0;

    vxc_buffer_clear(list);
    vxc_must(vxc_buffer_put_u32(list, 0));
    for (struct vxc_mark *mark = first; mark != NULL && count < MARKS_PER_COMMAND;
         mark = next_mark_to_reclaim(fsm, TAILQ_NEXT(mark, of_queue)), count++) {
        vxc_must(vxc_buffer_put_bytes(list, mark->key));
    }
    vxc_store_u32(list->data, count);
    if (!VXC_PLANTED(marks_in_one_queue)) {
        vxc_mark_requeue(fsm, first, first->queue);
    }
}

void vxc_fsm_plan_reclaim(struct vxc_fsm *fsm, uint64_t rows, void *data,
                          void (*propose)(void *data, const struct vxc_command *command))
{
    const uint64_t awaited =
        vxc_fsm_has_awaited_marks(fsm) ? vxc_min_u64(rows, VXC_REAP_ROWS_PER_ENTRY) : 0;
    const uint64_t expired = first_mark_to_reclaim(fsm) == NULL
                                 ? rows
                                 : vxc_min_u64((rows - awaited) / 2, vxc_fsm_expired_rows(fsm));
    struct vxc_buffer list = {0};

    vxc_expired_backlog_plan_removal(fsm, expired, data, propose);
    for (uint64_t left = rows - expired; left > 0;) {
        const uint64_t items = vxc_min_u64(left, VXC_REAP_ROWS_PER_ENTRY);

        requeue_sessions_without_locks(fsm);
        encode_marks_to_reclaim(fsm, &list);
        propose(data, &(struct vxc_command){
                          .op = VXC_OP_RECLAIM, .b = items, .value = vxc_buffer_slice(&list)});
        left -= items;
    }
    vxc_buffer_free(&list);
}

/* ---- inspection ---- */

struct vxc_reclaim_stats vxc_fsm_reclaim_stats(const struct vxc_fsm *fsm)
{
    return fsm->reclaim;
}

bool vxc_fsm_has_reclaimable(const struct vxc_fsm *fsm)
{
    return vxc_fsm_has_expired_rows(fsm) || fsm->marks->by_key != NULL;
}

uint64_t vxc_fsm_reclaimable_rows(const struct vxc_fsm *fsm)
{
    uint64_t rows = vxc_fsm_expired_rows(fsm);

    if (vxc_marks_exist(fsm, VXC_MARK_NAMES)) { /* an exact count would cost as much as removal */
        rows += fsm->stats.objects + fsm->stats.counters;
    }
    for (const struct vxc_mark *mark = fsm->marks->by_key; mark != NULL; mark = mark->by_key.next) {
        rows += mark->rows;
    }
    return rows;
}

uint64_t vxc_fsm_reclaimable_bytes(const struct vxc_fsm *fsm)
{
    return vxc_marks_exist(fsm, VXC_MARK_NAMES) || vxc_marks_exist(fsm, VXC_MARK_VALUES) ||
                   !vxc_expired_backlog_is_counted(fsm)
               ? vxc_fsm_quota_used(fsm)
               : vxc_expired_backlog_bytes(fsm);
}
