#include "fsm/old_formats/deadlines.h"

#include "fsm/expiry/deadline.h"
#include "fsm/objects/lock_row.h"
#include "fsm/tenants/usage.h"

enum {
    /* Each sweep checks twice as many deadlines as these writes add, which keeps the obsolete ones
     * at about the number of live ones. */
    TTL_WRITES_PER_SWEEP = 128,
    DEADLINES_PER_SWEEP = 2 * TTL_WRITES_PER_SWEEP,
};

/* Key of the `cluster` row that stores the sweep position; an empty body means the start. */
static struct vxc_slice sweep_position_key(void)
{
    return vxc_slice_of_string("d");
}

void vxc_deadlines_sweep_after_ttl_write(struct vxc_fsm *fsm, uint64_t namespace_id)
{
    const uint64_t writes = vxc_limit_count_ttl_write(fsm, namespace_id);
    struct vxc_slice body;

    if (writes == 0 || writes % TTL_WRITES_PER_SWEEP != 0) {
        return;
    }
    struct vxc_row_key last = {0};

    if (vxc_table_get(fsm->table, VXC_DB_CLUSTER, sweep_position_key(), &body) == 0 &&
        body.size != 0 && body.size <= sizeof last.data) {
        vxc_row_key_set(&last, body);
    }
    (void)vxc_deadlines_sweep(fsm, &last, DEADLINES_PER_SWEEP, UINT32_MAX);
    vxc_table_put(fsm->table, VXC_DB_CLUSTER, sweep_position_key(), vxc_row_key_slice(&last),
                  vxc_slice(NULL, 0));
}

bool vxc_deadlines_migrate_next_waiter(struct vxc_fsm *fsm, struct vxc_row_key *waiter)
{
    struct vxc_table_scan *scan = vxc_table_scan_open(
        fsm->table, VXC_DB_LOCKS, vxc_slice_of_string("w"), vxc_row_key_slice(waiter), true);
    struct vxc_waiter decoded = {.due_ms = VXC_WAIT_NEVER};
    struct vxc_slice key, body;
    const bool found = vxc_table_scan_next(scan, &key, &body);

    if (found) {
        vxc_row_key_set(waiter, key);
        if (vxc_waiter_decode(key, body, &decoded) != 0) {
            vxc_fsm_report_corruption(fsm, VXC_DB_LOCKS, "malformed waiter");
        }
    }
    vxc_table_scan_close(scan);
    if (decoded.due_ms != VXC_WAIT_NEVER) {
        const struct vxc_deadline deadline = {decoded.due_ms, VXC_DEADLINE_LOCK_WAIT,
                                              vxc_row_key_slice(waiter)};
        struct vxc_row_key row;

        vxc_deadline_row_key(fsm->format, deadline, &row);
        vxc_table_del(fsm->table, VXC_DB_DEADLINES, vxc_row_key_slice(&row));
        vxc_deadline_row_key(VXC_FORMAT_EXPIRY, deadline, &row);
        vxc_table_put(fsm->table, VXC_DB_DEADLINES, vxc_row_key_slice(&row), vxc_slice(NULL, 0),
                      vxc_slice(NULL, 0));
    }
    return found;
}

void vxc_deadlines_migrate_to_format_7(struct vxc_fsm *fsm)
{
    struct vxc_slice body;

    if (vxc_table_get(fsm->table, VXC_DB_CLUSTER, sweep_position_key(), &body) == 0) {
        vxc_table_del(fsm->table, VXC_DB_CLUSTER, sweep_position_key());
    }
    fsm->is_counted_to_horizon = false;
    vxc_deadlines_mark_obsolete(fsm, fsm->deadline_count);
}
