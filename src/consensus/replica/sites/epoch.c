/* Separates the epochs (base/site.h). Raft's guarantees hold only within an epoch: a failover may
 * drop committed entries, and the previous site may still have a primary.
 */
#include "consensus/replica/internal.h"

#include "base/check.h"
#include "base/minmax.h"
#include "base/planted.h"

#include <inttypes.h>

bool vxc_replica_members_share_site(const struct vxc_replica *replica, uint64_t a, uint64_t b)
{
    return strcmp(vxc_replica_site(replica, a), vxc_replica_site(replica, b)) == 0;
}

bool vxc_replica_has_voter_in_other_site(const struct vxc_replica *replica, uint64_t member)
{
    struct vxc_configuration newest;

    vxc_engine_configuration(replica->engine, &newest);
    for (uint32_t i = 0; i < newest.count; i++) {
        if (newest.members[i].role == VXC_MEMBER_VOTER &&
            !vxc_replica_members_share_site(replica, newest.members[i].id, member)) {
            return true;
        }
    }
    return false;
}

uint64_t vxc_replica_last_term(const struct vxc_replica *replica)
{
    return vxc_log_term(replica->options.log, vxc_log_last_index(replica->options.log));
}

/* An epoch's first entry is the failover command, and the second is its configuration. */
uint64_t vxc_replica_newest_config_epoch(const struct vxc_replica *replica)
{
    const uint64_t last = vxc_log_last_index(replica->options.log);
    const uint64_t term = last > 1 ? vxc_log_term(replica->options.log, last - 1) : 0;

    return vxc_term_epoch(term != 0 ? term : vxc_replica_last_term(replica));
}

bool vxc_replica_awaits_epoch_config(const struct vxc_replica *replica)
{
    return vxc_term_epoch(replica->vote.term) > vxc_replica_newest_config_epoch(replica);
}

/* Trailing configuration entries prove no election, because a primary's first entry is never
 * one. */
uint64_t vxc_replica_newest_epoch_with_primary(const struct vxc_replica *replica)
{
    const struct vxc_log *log = replica->options.log;
    const uint64_t configured = vxc_replica_newest_config_epoch(replica);
    uint64_t index = vxc_log_last_index(log);

    if (configured <= vxc_fsm_epoch(replica->options.fsm) ||
        VXC_PLANTED(failover_active_unelected)) {
        return configured;
    }
    while (index > replica->applied_index && vxc_log_type(log, index) == VXC_LOG_CHANGE) {
        index--;
    }
    return vxc_term_epoch(vxc_log_term(log, index - 1)) < configured ? configured - 1 : configured;
}

bool vxc_replica_failover_is_incomplete(const struct vxc_replica *replica)
{
    return vxc_term_epoch(replica->vote.term) > vxc_replica_newest_epoch_with_primary(replica);
}

uint64_t vxc_replica_epoch(const struct vxc_replica *replica)
{
    return vxc_replica_is_primary(replica) ? vxc_term_epoch(replica->vote.term)
                                           : vxc_fsm_epoch(replica->options.fsm);
}

bool vxc_replica_is_sole_voter(const struct vxc_replica *replica)
{
    struct vxc_configuration newest;

    vxc_engine_configuration(replica->engine, &newest);
    return vxc_configuration_sole_voter(&newest, replica->options.node_id);
}

bool vxc_replica_has_diverged(const struct vxc_replica *replica)
{
    return replica->diverged;
}

int vxc_replica_truncate(struct vxc_replica *replica, uint64_t index, uint64_t term)
{
    const struct vxc_replica_options *options = &replica->options;
    struct vxc_error err = {0};
    int rv;

    if (!vxc_terms_share_epoch(vxc_log_term(options->log, index), term) &&
        options->on_discard != NULL && !VXC_PLANTED(sites_tail_not_saved) &&
        options->on_discard(options->data, index, vxc_term_epoch(term)) != 0) {
        return VXC_ENOSPC;
    }
    rv = vxc_log_truncate(options->log, index, &err);
    if (rv != 0 && !vxc_is_resource_error(rv)) {
        vxc_fatal("cannot truncate the Raft log at entry %" PRIu64 ": %s", index, err.text);
    }
    if (rv == 0) {
        replica->flushes = 0; /* no flush is in flight after a truncation */
    }
    return rv;
}

/* A compacted entry cannot be compared, and counts as different. */
static bool conflicts_with_committed_entry(const struct vxc_replica *replica, uint64_t index,
                                           uint64_t term)
{
    /* During an install, the commit index is the snapshot's, whose term is not in the log yet. */
    const bool is_pending = vxc_engine_is_installing_snapshot(replica->engine) &&
                            index == replica->install.index && !VXC_PLANTED(installing_diverges);
    const uint64_t ours =
        is_pending ? replica->install.term : vxc_log_term(replica->options.log, index);

    return index != 0 && index <= vxc_engine_commit_index(replica->engine) && ours != term;
}

/* Only checks messages from an epoch newer than the state's. */
static bool primary_lacks_committed_entry(const struct vxc_replica *replica,
                                          const struct vxc_engine_message *m)
{
    bool differs;

    if (vxc_term_epoch(m->term) <= vxc_fsm_epoch(replica->options.fsm)) {
        return false;
    }
    if (m->type == VXC_ENGINE_SNAPSHOT) {
        return conflicts_with_committed_entry(replica, m->snapshot.index, m->snapshot.term);
    }
    differs = conflicts_with_committed_entry(replica, m->append.prev_index, m->append.prev_term);
    for (uint32_t i = 0; !differs && m->append.entries != NULL && i < m->append.count; i++) {
        differs = conflicts_with_committed_entry(replica, m->append.prev_index + 1 + i,
                                                 m->append.entries[i].term);
    }
    return differs;
}

/* The divergence is not stored: after a crash, the next message reveals it again. */
static void request_snapshot_after_divergence(struct vxc_replica *replica,
                                              const struct vxc_engine_message *m)
{
    const struct vxc_log_base wanted = {.index = m->type == VXC_ENGINE_SNAPSHOT
                                                     ? m->snapshot.index
                                                     : vxc_max_u64(m->append.commit_index, 1)};

    replica->diverged = true;
    vxc_logger_event(replica->options.logger, VXC_LOGGED_EPOCH_DIVERGED,
                     "epoch=%" PRIu64 " applied_index=%" PRIu64 " primary=%" PRIu64,
                     vxc_term_epoch(m->term), replica->applied_index, m->peer);
    if (replica->options.on_install != NULL) {
        replica->options.on_install(replica->options.data, m->peer, &wanted);
    }
}

int vxc_replica_check_epoch(struct vxc_replica *replica, const struct vxc_engine_message *m)
{
    const bool from_primary = m->type == VXC_ENGINE_APPEND || m->type == VXC_ENGINE_SNAPSHOT;
    const uint64_t ours = replica->vote.term;

    if (!vxc_terms_share_epoch(m->term, ours)) {
        if (vxc_term_epoch(m->term) == vxc_term_epoch(ours)) {
            return VXC_ECONFLICT;
        }
        /* Only a primary or a candidate proves that a newer epoch has begun. */
        if (m->term < ours || (!from_primary && m->type != VXC_ENGINE_VOTE)) {
            return VXC_ECANCELED;
        }
        /* A voter in another site than the new primary must stop, not follow it: its log may hold
         * the only copies of acknowledged writes. */
        if (vxc_engine_is_voter(replica->engine) &&
            (!vxc_replica_members_share_site(replica, replica->options.node_id, m->peer) ||
             (vxc_replica_is_sole_voter(replica) && !VXC_PLANTED(sole_voter_follows)))) {
            return VXC_EFOREIGN;
        }
    }
    if (!from_primary) {
        return 0;
    }
    vxc_replica_discard_lag_of_old_epoch(replica, m->term);
    replica->failover.has_primary_contact = true;
    replica->failover.primary_contact_ms = vxc_replica_now_ms(replica);
    if (!replica->diverged && primary_lacks_committed_entry(replica, m) &&
        !VXC_PLANTED(sites_diverged_state_kept)) {
        request_snapshot_after_divergence(replica, m);
    }
    return replica->diverged ? VXC_ECANCELED : 0;
}
