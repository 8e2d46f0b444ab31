#include "base/timing/episode.h"

enum vxc_episode_change vxc_episode_update(struct vxc_episode *episode, bool holds, uint64_t now_ms,
                                           uint64_t after_ms, uint64_t quiet_ms)
{
    if (holds) {
        episode->since_ms = episode->seen ? episode->since_ms : now_ms;
        episode->seen = true;
        episode->last_ms = now_ms;
        if (!episode->reported && now_ms - episode->since_ms >= after_ms) {
            episode->reported = true;
            return VXC_EPISODE_BEGAN;
        }
    } else if (episode->seen && now_ms >= episode->last_ms + quiet_ms) {
        const bool was_reported = episode->reported;

        episode->seen = false;
        episode->reported = false;
        return was_reported ? VXC_EPISODE_ENDED : VXC_EPISODE_UNCHANGED;
    }
    return VXC_EPISODE_UNCHANGED;
}
