#include "fsm/tenants/shortfall.h"

#include "base/planted.h"
#include "fsm/expiry/mark.h"
#include "fsm/task.h"
#include "fsm/tenants/usage.h"

const char vxc_text_removal_pending[] =
    "busy: the namespace is at its byte limit until a large removal has finished; retry later";

int vxc_shortfall_refuse(struct vxc_fsm *fsm, struct vxc_usage_growth growth, const char **text)
{
    if (fsm->format < VXC_FORMAT_EXACT_LIMITS || !vxc_limit_fits_when_empty(fsm, growth) ||
        vxc_mark_oldest_with_usage(fsm, growth.namespace_id) == NULL ||
        VXC_PLANTED(limit_ignores_marks)) {
        *text = vxc_text_namespace_bytes;
        return VXC_ELIMIT;
    }
    fsm->entry.shortfall.growth = growth;
    *text = vxc_text_removal_pending;
    return VXC_EBUSY;
}

void vxc_shortfall_on_refusal(struct vxc_fsm *fsm, const struct vxc_command *command)
{
    struct vxc_shortfall *shortfall = &fsm->entry.shortfall;

    /* A resync may have paused, and the entry does not keep a command that has. */
    shortfall->is_open = !shortfall->is_open && command->op != VXC_OP_REGISTRATION_RESYNC;
    shortfall->items = 0;
    if (shortfall->is_open) {
        return;
    }
    vxc_mark_await(fsm, vxc_mark_oldest_with_usage(fsm, shortfall->growth.namespace_id));
    if (command->is_ordered && !VXC_PLANTED(write_passes_shortfall)) {
        vxc_session_refuse_later_writes(fsm, command->session);
    }
}

/* Beyond the entry's budget, a write removes as many items as its own bytes could have added. */
static bool may_remove_more(const struct vxc_fsm *fsm, const struct vxc_shortfall *shortfall)
{
    return fsm->removed_items < fsm->removal_items_max ||
           shortfall->items * VXC_USAGE_ITEM_BYTES < (uint64_t)shortfall->growth.bytes;
}

bool vxc_shortfall_reclaim(struct vxc_fsm *fsm)
{
    struct vxc_shortfall *shortfall = &fsm->entry.shortfall;
    struct vxc_mark *mark;

    while (fsm->corruption.code == 0 && may_remove_more(fsm, shortfall) &&
           (mark = vxc_mark_oldest_with_usage(fsm, shortfall->growth.namespace_id)) != NULL &&
           !vxc_usage_fits(fsm, shortfall->growth)) {
        uint64_t items = 0;

        vxc_buffer_clear(&fsm->scratch);
        (void)vxc_mark_reclaim_step(fsm, mark, &items);
        shortfall->items += items;
        fsm->removed_items += items;
        fsm->extra_work++;
        if (vxc_fsm_must_pause(fsm)) {
            return false;
        }
    }
    return true;
}
