/* Deadline rows:
 *
 *   row key  due_ms u64 (big-endian) | kind u8 | row key of the map entry or waiter
 *   body     empty; for a map entry written in format 6, the size of its key and value, u32
 *
 * A log entry first removes at most VXC_REAP_ROWS_PER_ENTRY rows that are due by its stamp. If more
 * remain, fsm->time_ms stops at the first of them and the next entry continues. From format 6 on
 * this applies only to lock waits, whose keys get a u64 0 prefix so that they never queue behind
 * map entries. For those, see expiry.h.
 *
 *   EXPIRE  value = runs (due_ms u64 | map id u64 | generation u64 | rows u32); removes the first
 *           rows of each, VXC_REAP_ROWS_PER_ENTRY at most. With a = 1, it is also a checkpoint.
 */
#include "fsm/expiry/deadline.h"

#include "base/minmax.h"
#include "base/planted.h"
#include "fsm/expiry/expired_backlog.h"
#include "fsm/expiry/expiry.h"
#include "fsm/expiry/horizon.h"
#include "fsm/expiry/mark.h"
#include "fsm/memory.h"
#include "fsm/prefetch_step.h"

enum {
    DUE_SIZE = 8,
    HEAD_SIZE = DUE_SIZE + 1,
    RUN_SIZE = 3 * 8 + 4,
    /* Checking this many deadlines costs about as much as removing one. Part of state format 7. */
    SWEEP_ROWS_PER_ITEM = 16,
    /* Average rate of sweeps that find little; about 1 % of a core. */
    SWEEP_ROWS_PER_MS = 20,
};

/* ---- rows ---- */

void vxc_deadline_row_key(unsigned format, struct vxc_deadline deadline, struct vxc_row_key *key)
{
    vxc_row_key_begin(key);
    if (format >= VXC_FORMAT_EXPIRY && deadline.kind == VXC_DEADLINE_LOCK_WAIT) {
        vxc_row_key_append_u64(key, 0);
    }
    vxc_row_key_append_u64(key, deadline.due_ms);
    vxc_row_key_append_u8(key, (uint8_t)deadline.kind);
    vxc_check(deadline.row.size <= sizeof key->data - key->size);
    if (deadline.row.size != 0) {
        memcpy(key->data + key->size, deadline.row.data, deadline.row.size);
    }
    key->size = (uint16_t)(key->size + deadline.row.size);
}

bool vxc_deadline_decode(struct vxc_slice key, struct vxc_deadline *deadline)
{
    if (key.size >= DUE_SIZE && vxc_load_be64(key.data) == 0) {
        key = vxc_slice(key.data + DUE_SIZE, key.size - DUE_SIZE);
    }
    if (key.size < HEAD_SIZE + VXC_ROW_ELEMENT_KEY_MIN ||
        (key.data[DUE_SIZE] != VXC_DEADLINE_MAP_ENTRY &&
         key.data[DUE_SIZE] != VXC_DEADLINE_LOCK_WAIT)) {
        return false;
    }
    *deadline = (struct vxc_deadline){vxc_load_be64(key.data), key.data[DUE_SIZE],
                                      vxc_slice(key.data + HEAD_SIZE, key.size - HEAD_SIZE)};
    return true;
}

bool vxc_deadline_read(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_deadline *deadline)
{
    if (!vxc_deadline_decode(key, deadline)) {
        vxc_fsm_report_corruption(fsm, VXC_DB_DEADLINES, "invalid row id");
        return false;
    }
    return true;
}

void vxc_deadline_add(struct vxc_fsm *fsm, uint64_t due_ms, enum vxc_deadline_kind kind,
                      struct vxc_slice key, uint64_t size)
{
    const bool is_deferrable = fsm->format >= VXC_FORMAT_EXPIRY && kind == VXC_DEADLINE_MAP_ENTRY;
    uint8_t body[sizeof(uint32_t)];
    struct vxc_row_key row;

    vxc_deadline_row_key(fsm->format, (struct vxc_deadline){due_ms, kind, key}, &row);
    vxc_store_u32(body, (uint32_t)size);
    vxc_table_put(fsm->table, VXC_DB_DEADLINES, vxc_row_key_slice(&row),
                  vxc_slice(body, is_deferrable ? sizeof body : 0), vxc_slice(NULL, 0));
    fsm->deadline_count++;
    fsm->meta_dirty = true;
    if (is_deferrable) {
        fsm->next_expiry_ms = vxc_min_u64(fsm->next_expiry_ms, due_ms);
        fsm->uncounted_ms = vxc_min_u64(fsm->uncounted_ms, due_ms);
    } else {
        fsm->next_due_ms = vxc_min_u64(fsm->next_due_ms, due_ms);
    }
}

static void remove_row(struct vxc_fsm *fsm, struct vxc_slice key, uint64_t size)
{
    vxc_check(fsm->deadline_count > 0);
    vxc_expired_backlog_on_deadline_removed(fsm, key, size);
    vxc_table_del(fsm->table, VXC_DB_DEADLINES, key);
    fsm->deadline_count--;
    fsm->meta_dirty = true;
    if (fsm->deadline_count == 0) {
        fsm->next_due_ms = fsm->next_expiry_ms = fsm->uncounted_ms = UINT64_MAX;
    } /* while deadlines remain, the old times are still valid lower bounds, so no scan is needed */
}

void vxc_deadline_remove(struct vxc_fsm *fsm, uint64_t due_ms, enum vxc_deadline_kind kind,
                         struct vxc_slice key, uint64_t size)
{
    struct vxc_row_key row;

    vxc_deadline_row_key(fsm->format, (struct vxc_deadline){due_ms, kind, key}, &row);
    remove_row(fsm, vxc_row_key_slice(&row), size);
}

/* ---- scans ---- */

static struct vxc_table_scan *scan_deadlines_that_hold_back_time(struct vxc_fsm *fsm)
{
    static const uint8_t zero[DUE_SIZE];
    const struct vxc_slice prefix =
        vxc_slice(zero, fsm->format >= VXC_FORMAT_EXPIRY ? sizeof zero : 0);

    return vxc_table_scan_open(fsm->table, VXC_DB_DEADLINES, prefix, prefix, false);
}

struct vxc_table_scan *vxc_deadlines_scan(struct vxc_fsm *fsm, uint64_t from_ms)
{
    struct vxc_row_key from;

    vxc_row_key_begin(&from);
    vxc_row_key_append_u64(&from, vxc_max_u64(from_ms, 1));
    return vxc_table_scan_open(fsm->table, VXC_DB_DEADLINES, vxc_slice(NULL, 0),
                               vxc_row_key_slice(&from), false);
}

struct vxc_table_scan *vxc_deadlines_scan_map_at_time(struct vxc_fsm *fsm, uint64_t due_ms,
                                                      uint64_t map, uint64_t generation)
{
    struct vxc_row_key prefix;

    vxc_deadline_row_key(fsm->format,
                         (struct vxc_deadline){.due_ms = due_ms, .kind = VXC_DEADLINE_MAP_ENTRY},
                         &prefix);
    vxc_row_key_append_u64(&prefix, map);
    vxc_row_key_append_u64(&prefix, generation);
    return vxc_table_scan_open(fsm->table, VXC_DB_DEADLINES, vxc_row_key_slice(&prefix),
                               vxc_row_key_slice(&prefix), false);
}

/* Opens a scan of the next (time, map, generation) that an EXPIRE command lists; *rows is how many
 * to remove. */
static struct vxc_table_scan *scan_next_expire_batch(struct vxc_fsm *fsm, struct vxc_reader *runs,
                                                     uint64_t *rows)
{
    const uint64_t due_ms = vxc_reader_u64(runs);
    const uint64_t map = vxc_reader_u64(runs);
    const uint64_t generation = vxc_reader_u64(runs);

    *rows = vxc_reader_u32(runs);
    return vxc_deadlines_scan_map_at_time(fsm, due_ms, map, generation);
}

static bool is_ready_to_reap(struct vxc_fsm *fsm, const struct vxc_deadline *deadline)
{
    /* From format 7 on, removing an entry sends its expiry event if still unsent. */
    return deadline->kind == VXC_DEADLINE_MAP_ENTRY && fsm->format < VXC_FORMAT_MARKS
               ? vxc_expiry_horizon_has_passed(fsm, deadline->due_ms, deadline->row)
               : deadline->due_ms <= fsm->stamp_ms;
}

/* Copies up to `rows` keys that are due into fsm->work, because reaping changes rows and cannot run
 * within the scan. Closes the scan, and returns the time of its next row or UINT64_MAX. */
static uint64_t collect_due_deadlines(struct vxc_fsm *fsm, struct vxc_table_scan *scan,
                                      uint64_t rows)
{
    struct vxc_deadline deadline;
    struct vxc_slice key, body;
    uint64_t next_ms = UINT64_MAX;

    vxc_buffer_clear(&fsm->work);
    while (vxc_table_scan_next(scan, &key, &body) && vxc_deadline_read(fsm, key, &deadline)) {
        if (!is_ready_to_reap(fsm, &deadline) || rows-- == 0) {
            next_ms = deadline.due_ms;
            break;
        }
        vxc_must(vxc_buffer_put_bytes(&fsm->work, key));
    }
    vxc_table_scan_close(scan);
    return next_ms;
}

static uint64_t first_due_ms(struct vxc_fsm *fsm, struct vxc_table_scan *scan)
{
    return collect_due_deadlines(fsm, scan, 0);
}

void vxc_deadlines_load(struct vxc_fsm *fsm)
{
    fsm->next_expiry_ms = fsm->uncounted_ms = UINT64_MAX;
    fsm->next_due_ms = first_due_ms(fsm, scan_deadlines_that_hold_back_time(fsm));
    if (fsm->format >= VXC_FORMAT_EXPIRY) {
        fsm->uncounted_ms = first_due_ms(fsm, vxc_deadlines_scan(fsm, 0));
        fsm->next_expiry_ms = first_due_ms(fsm, vxc_deadlines_scan(fsm, fsm->stamp_ms + 1));
        vxc_expiry_horizon_load(fsm);
    }
}

/* ---- reaping ---- */

static void reap_collected_deadlines(struct vxc_fsm *fsm)
{
    struct vxc_slice rest = vxc_buffer_slice(&fsm->work);
    struct vxc_deadline deadline;
    struct vxc_slice key, body;

    while (vxc_list_next(&rest, &key) == 0 && vxc_deadline_decode(key, &deadline)) {
        vxc_buffer_clear(&fsm->scratch);
        if (deadline.kind == VXC_DEADLINE_LOCK_WAIT) {
            vxc_lock_release_marked_holder(fsm, deadline.row);
        }
        if (vxc_table_get(fsm->table, VXC_DB_DEADLINES, key, &body) != 0) {
            continue; /* already removed by a grant or an earlier deadline */
        }
        fsm->time_ms = vxc_max_u64(fsm->time_ms, deadline.due_ms);
        if (deadline.kind == VXC_DEADLINE_LOCK_WAIT) {
            remove_row(fsm, key, 0);
            vxc_lock_wait_time_out(fsm, deadline.row, deadline.due_ms);
            continue;
        }
        if (!vxc_map_entry_remove_expired(fsm, deadline.row, deadline.due_ms)) {
            remove_row(fsm, key, 0);
        }
        fsm->reclaim.removed++;
    }
}

static void reap_map_entries(struct vxc_fsm *fsm)
{
    const uint64_t next_ms =
        collect_due_deadlines(fsm, vxc_deadlines_scan(fsm, 0), VXC_EXPIRY_ROWS_PER_ENTRY);

    reap_collected_deadlines(fsm);
    if (next_ms > fsm->stamp_ms) {
        fsm->uncounted_ms = next_ms;
    }
}

void vxc_deadlines_reap(struct vxc_fsm *fsm, uint8_t entry_flags)
{
    if (fsm->stamp_ms >= fsm->next_due_ms) {
        fsm->next_due_ms = collect_due_deadlines(fsm, scan_deadlines_that_hold_back_time(fsm),
                                                 VXC_REAP_ROWS_PER_ENTRY);
        reap_collected_deadlines(fsm);
    }
    fsm->time_ms = vxc_max_u64(fsm->time_ms, vxc_min_u64(fsm->next_due_ms, fsm->stamp_ms));
    vxc_expiry_horizon_advance(fsm, entry_flags);
    if ((entry_flags & VXC_ENTRY_DEFERS_EXPIRY) == 0 && vxc_fsm_has_expired_rows(fsm)) {
        reap_map_entries(fsm);
    }
}

void vxc_deadlines_apply_expire(struct vxc_fsm *fsm, const struct vxc_command *command,
                                struct vxc_result *result)
{
    struct vxc_reader runs = vxc_reader(command->value);
    uint64_t left = VXC_REAP_ROWS_PER_ENTRY;

    if (command->value.size % RUN_SIZE != 0) {
        vxc_result_fail(result, VXC_EINVAL, "invalid list of expired rows");
        return;
    }
    while (left > 0 && vxc_reader_left(&runs) > 0) {
        uint64_t rows;
        struct vxc_table_scan *scan = scan_next_expire_batch(fsm, &runs, &rows);

        rows = vxc_min_u64(left, rows);
        /* the next due time is not needed: the backlog has counted those rows */
        (void)collect_due_deadlines(fsm, scan, rows);
        reap_collected_deadlines(fsm);
        left -= rows;
    }
    if (command->a == 1) {
        fsm->checkpoint_index = fsm->index;
    }
}

/* ---- obsolete deadlines ---- */

uint32_t vxc_deadlines_sweep(struct vxc_fsm *fsm, struct vxc_row_key *last, uint32_t count,
                             uint32_t removals_max)
{
    struct vxc_table_scan *scan = vxc_table_scan_open(
        fsm->table, VXC_DB_DEADLINES, vxc_slice(NULL, 0), vxc_row_key_slice(last), last->size != 0);
    struct vxc_deadline deadline;
    struct vxc_slice key, body;
    uint32_t removed = 0;

    for (; count > 0 && removed < removals_max; count--) {
        if (!vxc_table_scan_next(scan, &key, &body)) {
            last->size = 0;
            break;
        }
        vxc_row_key_set(last, key);
        if (vxc_deadline_decode(vxc_row_key_slice(last), &deadline) &&
            deadline.kind == VXC_DEADLINE_MAP_ENTRY &&
            !vxc_map_entry_is_in_live_generation(fsm, deadline.row)) {
            remove_row(fsm, vxc_row_key_slice(last), 0);
            removed++;
        }
    }
    vxc_table_scan_close(scan);
    return removed;
}

/* The DEADLINES mark reuses two fields. `version` is the cluster time since which it has waited for
 * a sweep. `id` counts the rows that became obsolete during the running sweep, which may miss
 * them. */
void vxc_deadlines_mark_obsolete(struct vxc_fsm *fsm, uint64_t rows)
{
    struct vxc_mark *mark = vxc_mark_find(fsm, VXC_MARK_DEADLINES, vxc_slice(NULL, 0));

    if (rows == 0 || fsm->deadline_count == 0 || fsm->format < VXC_FORMAT_MARKS ||
        VXC_PLANTED(obsolete_deadlines_stay)) {
        return;
    }
    if (mark == NULL) {
        mark = vxc_mark_add(fsm, VXC_MARK_DEADLINES, vxc_slice(NULL, 0), 0);
        mark->version = fsm->stamp_ms;
        mark->id = 0;
    }
    mark->rows = vxc_min_u64(mark->rows + rows, fsm->deadline_count);
    mark->id = mark->cursor.size != 0 ? vxc_min_u64(mark->id + rows, fsm->deadline_count) : 0;
    vxc_mark_changed(fsm, mark);
}

bool vxc_deadlines_sweep_is_due(const struct vxc_fsm *fsm, const struct vxc_mark *mark)
{
    return mark->cursor.size != 0 || mark->rows * SWEEP_ROWS_PER_ITEM >= fsm->deadline_count ||
           fsm->stamp_ms - mark->version >= fsm->deadline_count / SWEEP_ROWS_PER_MS;
}

bool vxc_deadlines_reclaim(struct vxc_fsm *fsm, struct vxc_mark *mark, uint64_t *items)
{
    struct vxc_row_key last;

    vxc_row_key_set(&last, mark->cursor);
    const uint64_t removed = vxc_deadlines_sweep(
        fsm, &last, VXC_MARK_STEP_ITEMS * SWEEP_ROWS_PER_ITEM, VXC_MARK_STEP_ITEMS);

    *items += VXC_MARK_STEP_ITEMS;
    mark->rows = vxc_max_u64(mark->rows - vxc_min_u64(mark->rows, removed), mark->id);
    vxc_mark_set_cursor(fsm, mark, vxc_row_key_slice(&last));
    if (last.size != 0) {
        return false;
    }
    mark->rows = mark->id;
    mark->id = 0;
    mark->version = fsm->stamp_ms;
    return mark->rows == 0;
}

/* ---- prefetching ---- */

/* Prefetches up to `rows` deadlines that are due by `stamp_ms`. Closes the scan. */
static void prefetch_due(struct vxc_prefetch_step *step, struct vxc_table_scan *scan, uint64_t rows,
                         uint64_t stamp_ms)
{
    struct vxc_deadline deadline;
    struct vxc_slice key, body;

    while (!step->is_stopped && rows-- > 0 && vxc_table_scan_next(scan, &key, &body) &&
           vxc_deadline_decode(key, &deadline) && deadline.due_ms <= stamp_ms) {
        vxc_prefetch_deadline(step, &deadline, true);
    }
    vxc_table_scan_close(scan);
}

void vxc_deadlines_prefetch_entry(struct vxc_prefetch_step *step, const struct vxc_entry_head *head)
{
    struct vxc_fsm *fsm = step->fsm;

    if (head->stamp_ms >= fsm->next_due_ms) {
        prefetch_due(step, scan_deadlines_that_hold_back_time(fsm), VXC_REAP_ROWS_PER_ENTRY,
                     head->stamp_ms);
    }
    if ((head->flags & VXC_ENTRY_DEFERS_EXPIRY) == 0 && vxc_fsm_has_stalled_recently(fsm) &&
        (head->stamp_ms >= fsm->next_expiry_ms || vxc_fsm_has_expired_rows(fsm))) {
        prefetch_due(step, vxc_deadlines_scan(fsm, 0), VXC_EXPIRY_ROWS_PER_ENTRY, head->stamp_ms);
    }
}

void vxc_deadlines_prefetch_command(struct vxc_prefetch_step *step,
                                    const struct vxc_command *command)
{
    struct vxc_reader runs = vxc_reader(command->value);

    while (!step->is_stopped && step->item < VXC_REAP_ROWS_PER_ENTRY &&
           vxc_reader_left(&runs) >= RUN_SIZE) {
        uint64_t rows;
        struct vxc_table_scan *scan = scan_next_expire_batch(step->fsm, &runs, &rows);

        prefetch_due(step, scan, rows, step->fsm->stamp_ms);
    }
}
