/* Log copy: the coordinator of a failover copies the end of another member's more recent log.
 *
 * Entries keep their index and term, so the result is a log that a primary could have sent. Copying
 * is therefore safe before any member has voted for the new epoch, and the failover can still be
 * refused afterwards. The source stores nothing.
 */
#include "consensus/replica/internal.h"

#include "base/minmax.h"

#include <inttypes.h>

#define REASON_CONFLICT "it conflicts with this node's log"
#define REASON_NO_SPACE "this node cannot write to its disk"

/* ---- the source ---- */

void vxc_replica_fill_log_copy_message(struct vxc_replica *replica,
                                       struct vxc_peer_message *message)
{
    const struct vxc_log *log = replica->options.log;
    struct vxc_engine_message *m = &message->engine;
    const uint64_t prev = m->append.prev_index;

    m->type = VXC_ENGINE_APPEND;
    m->term = vxc_replica_last_term(replica);
    m->append.prev_term = vxc_log_term(log, prev);
    m->append.entries = replica->outgoing_entries;
    if (prev < vxc_log_last_index(log) && prev + 1 >= vxc_log_first_index(log) &&
        m->append.prev_term != 0) {
        m->append.count =
            (uint32_t)vxc_min_u64(vxc_log_last_index(log) - prev, VXC_PEER_ENTRIES_MAX);
        m->append.count =
            vxc_replica_read_entries_to_send(replica, m, VXC_FAILOVER_COPY_BYTES, true);
    }
    m->peer = message->peer;
}

/* ---- the coordinator ---- */

/* Entries up to this index must not be truncated. */
static uint64_t committed_index(const struct vxc_replica *replica)
{
    const uint64_t applied = vxc_replica_applied_or_paused_index(replica);

    return vxc_engine_is_installing_snapshot(replica->engine)
               ? applied
               : vxc_max_u64(applied, vxc_engine_commit_index(replica->engine));
}

/* Whether this node may store entries of `term`, by the rules of vxc_replica_check_epoch(). */
static bool may_enter_epoch(const struct vxc_replica *replica, uint64_t term)
{
    const uint64_t ours = replica->vote.term;

    if (vxc_term_epoch(term) == vxc_term_epoch(ours)) {
        return vxc_terms_share_epoch(term, ours);
    }
    return term < ours || !vxc_engine_is_voter(replica->engine);
}

/* Whether the source's entries may replace ours from `index` on. Not if this node has seen a later
 * term of that epoch, whose primary may rely on them. */
static bool may_truncate(const struct vxc_replica *replica, uint64_t index, uint64_t last_term)
{
    return index > committed_index(replica) && vxc_replica_last_term(replica) < last_term &&
           (replica->vote.term <= last_term ||
            vxc_term_epoch(replica->vote.term) > vxc_term_epoch(last_term));
}

/* Checks the entries from position `first` on; NULL if they can be copied. */
static const char *find_reason_not_to_copy(const struct vxc_replica *replica,
                                           const struct vxc_engine_message *m, uint32_t first)
{
    const uint64_t index = m->append.prev_index + 1 + first;
    uint64_t term = first == 0 ? m->append.prev_term : m->append.entries[first - 1].term;

    if (!may_enter_epoch(replica, m->term) || (index <= vxc_log_last_index(replica->options.log) &&
                                               !may_truncate(replica, index, m->term))) {
        return REASON_CONFLICT;
    }
    for (uint32_t i = first; i < m->append.count; i++) {
        const struct vxc_engine_entry *entry = &m->append.entries[i];
        struct vxc_configuration configuration;

        if (entry->term < term || entry->term > m->term || !may_enter_epoch(replica, entry->term)) {
            return REASON_CONFLICT;
        }
        if (entry->type == VXC_LOG_CHANGE &&
            (vxc_configuration_decode(entry->payload, &configuration) != 0 ||
             vxc_configuration_find(&configuration, replica->options.node_id) < 0)) {
            return "it has removed this node";
        }
        term = entry->term;
    }
    return vxc_replica_can_write_log_and_vote(replica) && !vxc_replica_is_sole_voter(replica)
               ? NULL
               : REASON_NO_SPACE;
}

/* The stored term must never be lower than that of the log's last entry. */
[[nodiscard]] static int raise_term(struct vxc_replica *replica, uint64_t term)
{
    if (term <= replica->vote.term) {
        return 0;
    }
    vxc_replica_discard_lag_of_old_epoch(replica, term);
    replica->failover.log_copy.raised_term = term;
    return vxc_replica_store_vote(replica, term, 0);
}

[[nodiscard]] static int store_entries(struct vxc_replica *replica,
                                       const struct vxc_engine_message *m, uint32_t first)
{
    struct vxc_log *log = replica->options.log;
    uint64_t index = m->append.prev_index + 1 + first;
    int rv = raise_term(replica, m->append.entries[m->append.count - 1].term);

    if (rv == 0 && index <= vxc_log_last_index(log)) {
        rv = vxc_replica_truncate(replica, index, m->term);
    }
    for (uint32_t i = first; rv == 0 && i < m->append.count; i++, index++) {
        const struct vxc_engine_entry *entry = &m->append.entries[i];

        if (entry->type == VXC_LOG_COMMAND) {
            vxc_replica_set_time_from_entry(replica, index, entry->term, entry->payload);
        }
        rv = vxc_log_append(log, index, entry->term, entry->type, entry->payload);
        replica->unflushed_bytes += rv == 0 ? entry->payload.size + 1 : 0;
    }
    vxc_replica_restart_engine(replica);
    vxc_replica_update_role(replica);
    return rv;
}

/* The command that starts an epoch is copied only together with its configuration, which may
 * exclude this node. */
static void omit_trailing_failover_command(struct vxc_engine_message *m)
{
    const uint32_t count = m->append.count;
    const uint64_t before = count > 1 ? m->append.entries[count - 2].term : m->append.prev_term;

    m->append.count -= !vxc_terms_share_epoch(before, m->append.entries[count - 1].term);
}

/* Returns why the copy has failed, or NULL. */
static const char *copy_received_entries(struct vxc_replica *replica, struct vxc_engine_message m)
{
    const struct vxc_log *log = replica->options.log;
    struct vxc_failover_log_copy *a = &replica->failover.log_copy;
    const char *failure;
    uint32_t first = 0;

    omit_trailing_failover_command(&m);
    while (first < m.append.count &&
           vxc_log_term(log, a->index + 1 + first) == m.append.entries[first].term) {
        first++;
    }
    a->index += m.append.count;
    if (first == m.append.count) {
        /* nothing was left to copy but the first entry of an incomplete failover */
        a->is_done = m.append.count == 0;
        return a->is_done && a->goal.last_index > a->index + 1 ? REASON_CONFLICT : NULL;
    }
    failure = find_reason_not_to_copy(replica, &m, first);
    if (failure != NULL || (replica->failover.flags & VXC_FAILOVER_DRY_RUN) != 0) {
        a->is_done = failure == NULL;
        return failure;
    }
    return store_entries(replica, &m, first) == 0 ? NULL : REASON_NO_SPACE;
}

void vxc_replica_on_log_copy_entries(struct vxc_replica *replica, uint64_t id,
                                     const struct vxc_engine_message *m)
{
    struct vxc_replica_failover *f = &replica->failover;
    struct vxc_failover_log_copy *a = &f->log_copy;

    if (f->phase != VXC_FAILOVER_POLLING || id != a->source || m->append.prev_index != a->index ||
        a->is_done || a->failure != NULL) {
        return;
    }
    a->progress_ms = vxc_replica_now_ms(replica);
    a->due_ms = f->due_ms = 0; /* poll again now, because this node's log is changing */
    if (m->append.count == 0) {
        a->failure = "the entries that this node lacks were compacted";
    } else if (m->append.prev_term == vxc_log_term(replica->options.log, a->index)) {
        a->failure = copy_received_entries(replica, *m);
    } else if (a->index > committed_index(replica)) {
        a->index = committed_index(replica); /* this node's last entries were superseded */
    } else {
        a->failure = REASON_CONFLICT;
    }
}

void vxc_replica_begin_log_copy(struct vxc_replica *replica,
                                const struct vxc_failover_polled_member *source)
{
    struct vxc_failover_log_copy *a = &replica->failover.log_copy;
    const struct vxc_peer_failover_poll_result *r = &source->result;

    *a = (struct vxc_failover_log_copy){
        .source = source->id,
        .goal = *r,
        .index = vxc_min_u64(vxc_log_last_index(replica->options.log), r->last_index - 1),
        .progress_ms = vxc_replica_now_ms(replica),
        .raised_term = a->raised_term,
    };
    if (source->id == replica->options.node_id) {
        /* this node is chosen as the source only if it cannot write to its disk */
        a->failure = REASON_NO_SPACE;
    } else if ((replica->failover.flags & VXC_FAILOVER_DRY_RUN) == 0) {
        vxc_logger_event(replica->options.logger, VXC_LOGGED_FAILOVER_COPIES_LOG,
                         "source=%" PRIu64 " after=%" PRIu64 " last_index=%" PRIu64, source->id,
                         a->index, r->last_index);
    }
}

int vxc_replica_continue_log_copy(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_failover_log_copy *a = &replica->failover.log_copy;
    const uint64_t timeout_ms = replica->options.election_timeout_ms;
    const struct vxc_peer_failover_poll_result own = {.last_index =
                                                          vxc_log_last_index(replica->options.log),
                                                      .last_term = vxc_replica_last_term(replica)};

    if (a->failure != NULL) {
        return VXC_ECONFLICT;
    }
    if (a->is_done || !vxc_failover_log_is_more_recent(&a->goal, &own)) {
        return 0;
    }
    if (now_ms - a->progress_ms >= VXC_FAILOVER_COPY_STALL_FACTOR * timeout_ms) {
        a->failure = "the transfer has stalled";
        return VXC_ECONFLICT;
    }
    if (now_ms >= a->due_ms) {
        a->due_ms = now_ms + timeout_ms;
        vxc_replica_push_message(replica, a->source,
                                 (struct vxc_peer_message){.type = VXC_PEER_LOG_WANT,
                                                           .log_want = {.prev_index = a->index}});
    }
    return VXC_EBUSY;
}
