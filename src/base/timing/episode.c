#include "base/timing/episode.h"

enum vxc_news vxc_episode_follow(struct vxc_episode *episode, bool holds, uint64_t now_ms,
                                 uint64_t after_ms, uint64_t quiet_ms)
{
    if (holds) {
        episode->since_ms = episode->seen ? episode->since_ms : now_ms;
        episode->seen = true;
        episode->last_ms = now_ms;
        if (!episode->told && now_ms - episode->since_ms >= after_ms) {
            episode->told = true;
            return VXC_NEWS_BEGINS;
        }
    } else if (episode->seen && now_ms >= episode->last_ms + quiet_ms) {
        const bool was_reported = episode->told;

        episode->seen = false;
        episode->told = false;
        return was_reported ? VXC_NEWS_ENDS : VXC_NEWS_NONE;
    }
    return VXC_NEWS_NONE;
}
