/* UPGRADE: migrates the state to a later format. From format 1 to 2, each address's list becomes a
 * header and one row per registration, in the same order. Readers see no change, so there is no
 * event. Event rows of format 1 remain valid and are dropped as usual.
 *
 * The migration to format 6 moves the deadlines of lock waits. The migration to format 7 marks the
 * deadlines that earlier formats left behind. The migration to format 8 records by how much each
 * namespace exceeds its limit.
 */
#include "fsm/old_formats/format1.h"

#include "fsm/expiry/horizon.h"
#include "fsm/memory.h"
#include "fsm/old_formats/deadlines.h"
#include "fsm/task.h"
#include "fsm/tenants/usage.h"

struct upgrade {
    struct vxc_task task;
    struct vxc_address list;   /* the list being converted; the next scan starts at its key */
    size_t next;               /* index in list.items */
    struct vxc_row_key waiter; /* the last waiter whose deadline was moved */
    uint8_t format;            /* the target; formats 3 to 5 change no existing row */
};

/* Loads the next format 1 row. Such keys start with a namespace id, whose first byte is 0. */
static bool open_next_list(struct vxc_fsm *fsm, struct upgrade *upgrade)
{
    static const uint8_t prefix[] = {0};
    struct vxc_address *list = &upgrade->list;
    struct vxc_table_scan *scan =
        vxc_table_scan_open(fsm->table, VXC_DB_REGISTRATIONS, vxc_slice(prefix, sizeof prefix),
                            vxc_row_key_slice(&list->key), true);
    struct vxc_slice key;
    struct vxc_slice body;
    const bool found = vxc_table_scan_next(scan, &key, &body);

    if (found) {
        vxc_row_key_set(&list->key, key);
    }
    vxc_table_scan_close(scan);
    if (found) {
        vxc_buffer_clear(&list->row);
        list->count = upgrade->next = 0;
        vxc_address_load_row(fsm, list);
        vxc_table_del(fsm->table, VXC_DB_REGISTRATIONS, vxc_row_key_slice(&list->key));
        vxc_address_edit_begin(fsm, list->namespace_id, list->name)->watched = false;
    }
    return found;
}

static void convert_registration(struct vxc_fsm *fsm, struct vxc_slice list_key,
                                 const struct vxc_address_registration *item)
{
    struct vxc_row_key key;

    if (vxc_session_registration_count(fsm, item->session) == 0) {
        vxc_fsm_report_corruption(fsm, VXC_DB_REGISTRATIONS, "registration without a session");
        return;
    }
    if (vxc_session_owns(fsm, item->session, VXC_OWNED_REGISTRATION, list_key)) {
        vxc_session_remove_owned_item(fsm, item->session, VXC_OWNED_REGISTRATION, list_key);
    }
    vxc_session_adjust_registration_count(fsm, item->session, -1);
    vxc_address_registration_key(fsm, &key, item->node_id, item->seq);
    vxc_address_put_registration(fsm, vxc_row_key_slice(&key), *item, NULL);
}

static bool upgrade_step(struct vxc_fsm *fsm, struct vxc_task *task, struct vxc_result *result)
{
    struct upgrade *upgrade = (struct upgrade *)task;
    const struct vxc_address *list = &upgrade->list;
    const bool moves_deadlines =
        fsm->format < VXC_FORMAT_EXPIRY && upgrade->format >= VXC_FORMAT_EXPIRY;

    if (upgrade->next < list->count) {
        convert_registration(fsm, vxc_row_key_slice(&list->key), &list->items[upgrade->next++]);
        return false;
    }
    vxc_address_edit_finish(fsm);
    if (open_next_list(fsm, upgrade)) {
        return false;
    }
    if (moves_deadlines && vxc_deadlines_migrate_next_waiter(fsm, &upgrade->waiter)) {
        return false;
    }
    const bool enables_marks =
        fsm->format < VXC_FORMAT_MARKS && upgrade->format >= VXC_FORMAT_MARKS;

    if (fsm->format < VXC_FORMAT_HEADROOM && upgrade->format >= VXC_FORMAT_HEADROOM) {
        vxc_limits_enable_headroom(fsm);
    }
    fsm->format = upgrade->format;
    if (moves_deadlines) {
        vxc_expiry_horizon_create(fsm);
        vxc_deadlines_load(fsm);
    }
    if (enables_marks) {
        fsm->first_flagged_id = fsm->next_id;
        vxc_deadlines_migrate_to_format_7(fsm);
    }
    fsm->meta_dirty = true;
    result->found = true;
    return true;
}

static void upgrade_free(struct vxc_task *task)
{
    struct upgrade *upgrade = (struct upgrade *)task;

    vxc_address_deinit(&upgrade->list);
    vxc_free(upgrade);
}

void vxc_upgrade_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                       struct vxc_result *result)
{
    struct upgrade *upgrade;

    if (command->a <= fsm->format) {
        return; /* proposed again, by another primary */
    }
    upgrade = vxc_must_calloc(1, sizeof *upgrade);
    upgrade->task = (struct vxc_task){.step = upgrade_step, .free = upgrade_free};
    upgrade->format = (uint8_t)command->a;
    vxc_task_run(fsm, &upgrade->task, result);
}
