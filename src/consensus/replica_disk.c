/* A disk that hangs: what a node does that can store nothing, neither entries nor votes.
 *
 * As primary it hands over to whoever has all of the log, or else steps down, once a majority has
 * stored what it has not. Until its disk answers it drops what it could only take part in by
 * storing a term or a vote, and so is to the others as if it were not there: a vote would hold up
 * the whole node. A node whose disk has no space for a vote drops the same, for a while. */
#include "consensus/replica_internal.h"

#include "base/planted.h"

#include <inttypes.h>

void vxc_replica_begin_disk_watch(struct vxc_replica *replica)
{
    const uint64_t patience_ms =
        (uint64_t)VXC_DISK_PATIENCE_TIMES * replica->options.election_timeout_ms;

    vxc_disk_watch_init(&replica->disk, patience_ms > VXC_DISK_PATIENCE_MS_MIN
                                            ? patience_ms
                                            : VXC_DISK_PATIENCE_MS_MIN);
}

void vxc_replica_stood_still(const struct vxc_replica *replica, uint64_t duration_ms)
{
    if (duration_ms >= replica->disk.patience_ms) {
        vxc_logger_event(replica->options.logger, VXC_LOGGED_DISK_HELD_UP,
                         "for_ms=%" PRIu64 "; this node was blocked while writing its vote to disk",
                         duration_ms);
    }
}

static void tell(const struct vxc_replica *replica, enum vxc_disk_news news)
{
    if (news == VXC_DISK_HANGS) {
        vxc_logger_event(replica->options.logger, VXC_LOGGED_DISK_HANGS,
                         "since_ms=%" PRIu64 " entry=%" PRIu64
                         "; the entry is not on disk yet; until it is, this node does not vote, "
                         "and gives up the primary role if other members are healthy",
                         replica->disk.waiting_ms, replica->disk.durable_index + 1);
    } else if (news == VXC_DISK_ANSWERS) {
        vxc_logger_event(replica->options.logger, VXC_LOGGED_DISK_ANSWERS, "after_ms=%" PRIu64,
                         replica->disk.told_ms);
    }
}

uint64_t vxc_replica_leader(const struct vxc_replica *replica)
{
    return replica->later_leader != 0 ? replica->later_leader : vxc_engine_leader(replica->engine);
}

static void step_down(struct vxc_replica *replica)
{
    replica->give_up_ms = 0;
    vxc_engine_step_down(replica->engine, vxc_replica_now_ms(replica));
    vxc_replica_observe(replica);
}

/* Others have what we cannot store. The best of them is told to take over; if it cannot be, the
 * silence of a primary that stepped down has them elect one. */
static void give_up(struct vxc_replica *replica, uint64_t time_ms)
{
    if (replica->give_up_ms == 0) {
        const uint64_t heir = vxc_replica_best_heir(replica, 0);

        replica->give_up_ms = time_ms + replica->options.election_timeout_ms;
        if (heir != 0) {
            (void)vxc_engine_transfer(replica->engine, time_ms,
                                      heir); /* refused: one is under way */
        }
        vxc_logger_event(
            replica->options.logger, VXC_LOGGED_PRIMARY_GIVES_UP,
            "heir=%" PRIu64
            "; the disk of this node has stalled while other members are storing entries",
            heir);
    }
    if (vxc_engine_has_handed_over(replica->engine) || time_ms >= replica->give_up_ms) {
        step_down(replica);
    }
}

void vxc_replica_watch_disk(struct vxc_replica *replica, uint64_t time_ms)
{
    const struct vxc_log *log = replica->options.log;
    const struct vxc_disk_view view = {
        .now_ms = time_ms,
        .durable_index = vxc_log_durable_index(log),
        .commit_index = vxc_engine_commit_index(replica->engine),
        /* what waits for room is not on its way */
        .is_waiting = vxc_log_durable_index(log) < vxc_log_last_index(log) &&
                      !vxc_replica_log_is_blocked(replica),
    };
    const bool hung = replica->disk.hangs;

    tell(replica, vxc_disk_watch_look(&replica->disk, &view));
    if (hung && !replica->disk.hangs) {
        replica->give_up_ms = replica->later_leader = 0;
        vxc_engine_wait_anew(replica->engine, time_ms); /* the primary is given time to be heard */
    }
    if (replica->disk.hangs && replica->role == VXC_ENGINE_LEADER &&
        replica->disk.behind_ms >= replica->options.election_timeout_ms &&
        !VXC_PLANTED(hung_primary_stays)) {
        give_up(replica, time_ms);
    }
}

bool vxc_replica_needs_disk(struct vxc_replica *replica, const struct vxc_peer_message *message)
{
    const uint64_t term = vxc_engine_term(replica->engine);

    if (replica->state.watch.hangs && message->type == VXC_PEER_ENGINE &&
        message->engine.type == VXC_ENGINE_TIMEOUT_NOW) {
        return true;
    }
    if (!replica->disk.hangs && vxc_replica_now_ms(replica) >= replica->vote_retry_ms) {
        return false;
    }
    if (message->type == VXC_PEER_PROBE) {
        return message->probe.term > term; /* who cannot follow is not to be counted */
    }
    if (message->type != VXC_PEER_ENGINE) {
        return false;
    }
    if (message->engine.type == VXC_ENGINE_VOTE) {
        return true;
    }
    if (message->engine.term <= term) {
        return false;
    }
    if (message->engine.type == VXC_ENGINE_APPEND || message->engine.type == VXC_ENGINE_IMAGE) {
        replica->later_leader = message->peer; /* its term is stored when that is possible */
    }
    if (replica->role == VXC_ENGINE_LEADER) {
        step_down(replica);
    } else {
        vxc_replica_observe(replica);
    }
    return true;
}
