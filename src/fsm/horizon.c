/* The horizon is normally the stamp. An entry must not disappear before its event, so if a log
 * entry cannot send all events, the horizon stops at a deadline and the next one continues there.
 * The row 'x' of `cluster` then has the key of that deadline. No other row is written. */
#include "fsm/horizon.h"

#include "fsm/expiry.h"
#include "fsm/memory.h"
#include "fsm/objects/object.h"
#include "fsm/prefetch_step.h"

static struct vxc_slice row_key(void)
{
    return vxc_slice_of_string("x");
}

void vxc_horizon_load(struct vxc_fsm *fsm)
{
    struct vxc_deadline deadline;
    struct vxc_slice key;

    if (vxc_table_get(fsm->table, VXC_DB_CLUSTER, row_key(), &key) != 0) {
        return;
    }
    if (key.size > sizeof fsm->horizon.data || !vxc_deadline_decode(key, &deadline)) {
        vxc_fsm_damaged(fsm, VXC_DB_CLUSTER, "malformed expiry horizon");
        return;
    }
    vxc_row_key_set(&fsm->horizon, key);
    fsm->next_expiry_ms = deadline.due_ms;
}

bool vxc_horizon_covers(const struct vxc_fsm *fsm, uint64_t due_ms, struct vxc_slice row)
{
    struct vxc_deadline stop;

    if (fsm->horizon.size == 0 || !vxc_deadline_decode(vxc_row_key_slice(&fsm->horizon), &stop)) {
        return due_ms <= fsm->stamp_ms;
    }
    return due_ms != stop.due_ms ? due_ms < stop.due_ms : vxc_slice_compare(row, stop.row) < 0;
}

/* The latest map that was looked up; its deadlines are often adjacent. */
struct recent_map {
    uint64_t id;
    uint64_t watched_generation; /* 0: it has no watch */
};

static bool is_watched(struct vxc_fsm *fsm, struct recent_map *map, struct vxc_slice row)
{
    struct vxc_object_header header;

    if (map->id != vxc_load_be64(row.data)) {
        *map = (struct recent_map){.id = vxc_load_be64(row.data)};
        if (vxc_object_peek(fsm, VXC_WATCH_MAP, map->id, &header) &&
            vxc_watched(fsm, VXC_WATCH_MAP, header.namespace_id, header.name)) {
            map->watched_generation = header.generation;
        }
    }
    return map->watched_generation == vxc_load_be64(row.data + VXC_ROW_OBJECT_ID_SIZE);
}

/* Moves the horizon past up to `rows` deadlines of the scan, and closes it. */
static void pass(struct vxc_fsm *fsm, struct vxc_table_scan *scan, uint32_t rows, uint32_t events)
{
    const bool had_stopped = fsm->horizon.size != 0;
    struct recent_map map = {0};
    struct vxc_deadline deadline;
    struct vxc_slice key, body, watched;

    fsm->next_expiry_ms = UINT64_MAX;
    fsm->horizon.size = 0;
    fsm->is_counted_to_horizon = false;
    vxc_buffer_clear(&fsm->work);
    while (vxc_table_scan_next(scan, &key, &body) && vxc_deadline_read(fsm, key, &deadline)) {
        if (deadline.due_ms > fsm->stamp_ms || rows-- == 0 || events == 0) {
            fsm->next_expiry_ms = deadline.due_ms;
            if (deadline.due_ms <= fsm->stamp_ms) {
                vxc_row_key_set(&fsm->horizon, key);
            }
            break;
        }
        if (is_watched(fsm, &map, deadline.row)) {
            vxc_must(vxc_buffer_put_bytes(&fsm->work, deadline.row));
            events--;
        }
    }
    vxc_table_scan_close(scan);
    watched = vxc_buffer_slice(&fsm->work);
    while (vxc_list_next(&watched, &key) == 0) {
        vxc_map_entry_announce(fsm, key);
    }
    if (fsm->horizon.size != 0) {
        vxc_table_put(fsm->table, VXC_DB_CLUSTER, row_key(), vxc_row_key_slice(&fsm->horizon),
                      vxc_slice(NULL, 0));
    } else if (had_stopped) {
        vxc_table_del(fsm->table, VXC_DB_CLUSTER, row_key());
    }
}

void vxc_horizon_create(struct vxc_fsm *fsm)
{
    pass(fsm, vxc_deadlines_scan(fsm, 0), 0, 0);
}

bool vxc_fsm_expiry_is_behind(const struct vxc_fsm *fsm)
{
    return fsm->horizon.size != 0 || (!fsm->entry.paused && fsm->entry.prefetch.done > 0);
}

static bool must_advance(const struct vxc_fsm *fsm, uint64_t stamp_ms)
{
    return fsm->horizon.size != 0 ||
           (stamp_ms >= fsm->next_expiry_ms && fsm->next_expiry_ms != UINT64_MAX);
}

static struct vxc_table_scan *scan_from_horizon(struct vxc_fsm *fsm)
{
    return fsm->horizon.size == 0
               ? vxc_deadlines_scan(fsm, fsm->next_expiry_ms)
               : vxc_table_scan_open(fsm->table, VXC_DB_DEADLINES, vxc_slice(NULL, 0),
                                     vxc_row_key_slice(&fsm->horizon), false);
}

static uint32_t share_of(uint32_t limit, uint8_t entry_flags)
{
    if ((entry_flags & VXC_ENTRY_HOLDS_EXPIRY) != 0) {
        return 0;
    }
    return (entry_flags & VXC_ENTRY_SLOWS_EXPIRY) != 0 ? limit / VXC_EXPIRY_SLOW_DIVISOR : limit;
}

void vxc_horizon_advance(struct vxc_fsm *fsm, uint8_t entry_flags)
{
    if (must_advance(fsm, fsm->stamp_ms)) {
        pass(fsm,
             fsm->stats.watches == 0 ? vxc_deadlines_scan(fsm, fsm->stamp_ms + 1)
                                     : scan_from_horizon(fsm),
             share_of(VXC_EXPIRY_SCAN_ROWS_PER_ENTRY, entry_flags),
             share_of(VXC_REAP_ROWS_PER_ENTRY, entry_flags));
    }
}

void vxc_horizon_prefetch(struct vxc_prefetch_step *step, const struct vxc_entry_head *head)
{
    struct vxc_fsm *fsm = step->fsm;
    uint32_t rows = share_of(VXC_EXPIRY_SCAN_ROWS_PER_ENTRY, head->flags);
    uint32_t events = share_of(VXC_REAP_ROWS_PER_ENTRY, head->flags);
    struct recent_map map = {0};
    struct vxc_deadline deadline;
    struct vxc_table_scan *scan;
    struct vxc_slice key, body;

    if (fsm->stats.watches == 0 || !must_advance(fsm, head->stamp_ms)) {
        return;
    }
    scan = scan_from_horizon(fsm);
    while (!step->is_stopped && rows-- > 0 && events > 0 &&
           vxc_table_scan_next(scan, &key, &body) && vxc_deadline_decode(key, &deadline) &&
           deadline.due_ms <= head->stamp_ms) {
        const bool has_event = is_watched(fsm, &map, deadline.row);

        vxc_prefetch_deadline(step, &deadline, has_event);
        events -= has_event;
    }
    vxc_table_scan_close(scan);
}
