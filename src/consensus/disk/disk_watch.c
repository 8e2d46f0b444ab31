#include "consensus/disk/disk_watch.h"

#include "base/limits.h"
#include "base/timing/loop_gap.h"

void vxc_disk_watch_init(struct vxc_disk_watch *watch, uint64_t patience_ms)
{
    *watch = (struct vxc_disk_watch){.patience_ms = patience_ms};
}

static void measure(struct vxc_disk_watch *watch, const struct vxc_disk_view *view,
                    uint64_t step_ms)
{
    if (!view->is_waiting || view->durable_index != watch->durable_index) {
        watch->waiting_ms = watch->behind_ms = 0;
    } else {
        watch->waiting_ms += step_ms;
        watch->behind_ms =
            view->commit_index > view->durable_index ? watch->behind_ms + step_ms : 0;
    }
    watch->durable_index = view->durable_index;
    watch->hangs = watch->waiting_ms >= watch->patience_ms;
}

enum vxc_news vxc_disk_watch_look(struct vxc_disk_watch *watch, const struct vxc_disk_view *view)
{
    const uint64_t step_ms =
        watch->looked_ms == 0
            ? 0
            : vxc_loop_gap_step(watch->looked_ms, view->now_ms, VXC_DISK_WATCH_STEP_MS_MAX);
    enum vxc_news news;

    watch->looked_ms = view->now_ms;
    measure(watch, view, step_ms);
    watch->clock_ms += step_ms;
    news = vxc_episode_follow(&watch->episode, watch->hangs, watch->clock_ms, 0,
                              VXC_DISK_RECOVERY_TIMES * watch->patience_ms);
    if (news == VXC_NEWS_BEGINS) {
        watch->first_wait_ms = watch->waiting_ms;
    }
    return news;
}

uint64_t vxc_disk_watch_episode_ms(const struct vxc_disk_watch *watch)
{
    return watch->first_wait_ms + vxc_episode_ms(&watch->episode, watch->episode.last_ms);
}
