/* A state file that hangs while the log works: commits to LMDB make no progress.
 *
 * Clients notice only when the changed rows have filled their memory, so there is time to find out
 * whether another node is better off. The primary proposes a checkpoint as a probe. A voter that
 * returns its digest has just completed a commit, and the primary hands over to it. If none does,
 * the primary stays: disks that are all slow cause no election.
 *
 * A follower whose state file hangs still stores entries and votes. It refuses a hand-over, and
 * stands for election only when nobody else has won one for a while: its log may be the only one
 * that a majority can vote for. */
#include "consensus/replica_internal.h"

#include "base/order.h"
#include "base/planted.h"

#include <inttypes.h>

void vxc_replica_begin_state_watch(struct vxc_replica *replica)
{
    vxc_disk_watch_init(&replica->state.watch,
                        vxc_max_u64(VXC_STATE_STALL_MS_MIN, replica->disk.patience_ms));
}

static void log_news(const struct vxc_replica *replica, enum vxc_disk_news news)
{
    const int holder = news == VXC_DISK_HANGS ? vxc_store_lock_holder(replica->options.store) : 0;

    if (holder != 0) {
        vxc_logger_event(replica->options.logger, VXC_LOGGED_STATE_STALLED,
                         "since_ms=%" PRIu64 " committed_index=%" PRIu64
                         " pid=%d; a commit is waiting for a process that holds state/lock.mdb; "
                         "resume or stop that process",
                         replica->state.watch.waiting_ms, replica->freeze.committed.index, holder);
    } else if (news == VXC_DISK_HANGS) {
        vxc_logger_event(replica->options.logger, VXC_LOGGED_STATE_STALLED,
                         "since_ms=%" PRIu64 " committed_index=%" PRIu64
                         "; a commit to the state file is making no progress; check the disk",
                         replica->state.watch.waiting_ms, replica->freeze.committed.index);
    } else if (news == VXC_DISK_ANSWERS) {
        vxc_logger_event(replica->options.logger, VXC_LOGGED_STATE_RESUMED, "after_ms=%" PRIu64,
                         replica->state.watch.told_ms);
    }
}

/* A probe counts for as long as this node's own patience. A follower that needs longer for a commit
 * is no better off, and its late digest is older than the next probe. */
static void find_heir(struct vxc_replica *replica, uint64_t time_ms)
{
    uint64_t heir;

    if (time_ms >= replica->state.next_probe_ms) {
        replica->state.probe_index = vxc_replica_submit_probe(replica);
        replica->state.next_probe_ms =
            time_ms + (replica->state.probe_index != 0 ? replica->state.watch.patience_ms
                                                       : replica->options.election_timeout_ms);
    }
    if (replica->state.probe_index == 0) {
        return;
    }
    heir = vxc_replica_best_heir(replica, replica->state.probe_index);
    if (heir != 0 && vxc_engine_transfer(replica->engine, time_ms, heir) == 0) {
        replica->state.probe_index = 0; /* one attempt per probe: writes pause during it */
        vxc_logger_event(replica->options.logger, VXC_LOGGED_PRIMARY_GIVES_UP,
                         "heir=%" PRIu64 "; the state file of this node is unresponsive", heir);
    }
}

void vxc_replica_watch_state(struct vxc_replica *replica, uint64_t time_ms)
{
    struct vxc_disk_watch *watch = &replica->state.watch;
    struct vxc_disk_view view = {.now_ms = time_ms,
                                 .is_waiting = vxc_freeze_awaits_disk(&replica->freeze)};

    if (view.is_waiting) {
        view.durable_index = vxc_store_progress(replica->options.store);
    }
    log_news(replica, vxc_disk_watch_look(watch, &view));
    if (watch->waiting_ms >= VXC_STATE_WATCH_MS) {
        vxc_store_watch(replica->options.store);
    }
    if (replica->leader != 0) {
        replica->state.abstentions = 0;
    }
    if (watch->hangs && replica->role == VXC_ENGINE_LEADER &&
        !vxc_engine_is_alone(replica->engine) && !VXC_PLANTED(stalled_primary_stays)) {
        find_heir(replica, time_ms);
    } else {
        replica->state.probe_index = replica->state.next_probe_ms = 0;
    }
}

bool vxc_replica_abstains(struct vxc_replica *replica, uint64_t time_ms)
{
    if (vxc_replica_is_between_epochs(replica)) {
        return vxc_engine_abstain(replica->engine, time_ms);
    }
    if (!replica->state.watch.hangs || replica->state.abstentions >= VXC_STATE_ABSTENTIONS_MAX ||
        !vxc_engine_abstain(replica->engine, time_ms)) {
        return false;
    }
    replica->state.abstentions++;
    return true;
}
