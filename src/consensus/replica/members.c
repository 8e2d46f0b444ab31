/* Membership changes.
 *
 * A member that has just failed still counts as reachable for an election timeout, and a quorum
 * that depends on it stops the cluster. A change of the voters therefore waits for a liveness
 * check: the primary probes all members, and checks the change again with those that have
 * responded. It is submitted as soon as they suffice, and refused after an election timeout unless
 * a member's response is merely delayed.
 */
#include "consensus/replica/internal.h"

#include "base/minmax.h"
#include "base/planted.h"

#include <inttypes.h>

/* ---- reachability ---- */

bool vxc_replica_member_is_up(const struct vxc_replica *replica, uint64_t id)
{
    const struct vxc_replica_peer *peer = vxc_replica_peer(replica, id);

    return peer != NULL && peer->has_contact &&
           vxc_replica_now_ms(replica) - peer->last_contact_ms <=
               replica->options.election_timeout_ms;
}

bool vxc_replica_member_is_confirmed_up(const struct vxc_replica *replica, uint64_t id)
{
    return vxc_replica_member_is_up(replica, id) &&
           vxc_replica_peer(replica, id)->answered_round >= replica->change.liveness_round;
}

bool vxc_replica_member_is_redundant(const struct vxc_replica *replica, uint64_t id)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_replica_members(replica, members);
    uint32_t voters = 0;

    for (const struct vxc_replica_member *m = members; m < members + count; m++) {
        if (m->role != VXC_MEMBER_VOTER) {
            continue;
        }
        if (m->id == id ||
            (m->id != replica->options.node_id && !vxc_replica_member_is_up(replica, m->id))) {
            return false;
        }
        voters++;
    }
    return replica->role == VXC_ENGINE_LEADER && voters >= 3;
}

/* Whether the member is responsive and stores entries, so that it can be part of a quorum. */
static bool is_healthy(void *data, uint64_t id)
{
    const struct vxc_replica *replica = data;
    const struct vxc_replica_peer *peer = vxc_replica_peer(replica, id);

    return vxc_replica_member_is_confirmed_up(replica, id) &&
           vxc_replica_now_ms(replica) - peer->stored_ms < replica->disk.timeout_ms;
}

static uint64_t match_index(void *data, uint64_t id)
{
    const struct vxc_replica *replica = data;

    return vxc_engine_match_index(replica->engine, id);
}

static uint64_t lag_ms(void *data, uint64_t id)
{
    return vxc_replica_member_lag_ms(data, id);
}

/* ---- changes ---- */

uint64_t vxc_replica_configuration_index(const struct vxc_replica *replica)
{
    return replica->write_behind.configuration_index;
}

bool vxc_replica_is_changing_members(const struct vxc_replica *replica)
{
    return replica->change.liveness_round != 0 || replica->change.index != 0 ||
           vxc_engine_pending_config_index(replica->engine) != 0;
}

int vxc_replica_check_can_change_members(const struct vxc_replica *replica, struct vxc_error *err)
{
    if (replica->stopping || replica->role != VXC_ENGINE_LEADER) {
        return vxc_error_set(err, VXC_ENOTPRIMARY, "only the primary can change the membership");
    }
    if (!replica->ready || !vxc_engine_can_submit(replica->engine)) {
        return vxc_error_set(err, VXC_EBUSY,
                             "the primary is not ready for a membership change; retry later");
    }
    if (vxc_replica_is_changing_members(replica)) {
        return vxc_error_set(err, VXC_EBUSY,
                             "another membership change is in progress; retry later");
    }
    return 0;
}

[[nodiscard]] static int plan_member_change(struct vxc_replica *replica,
                                            struct vxc_configuration *next, struct vxc_error *err)
{
    const struct vxc_replica_member_change *change = &replica->change;
    const bool is_switchover = change->target[0] != '\0';
    struct vxc_configuration newest;
    const struct vxc_membership_view view = {
        .configuration = &newest,
        .self = replica->options.node_id,
        .last_index = vxc_engine_last_index(replica->engine),
        .is_switchover = is_switchover,
        .data = replica,
        .is_up = is_healthy,
        .match_index = match_index,
        .lag_ms = lag_ms,
    };
    int rv = is_switchover ? vxc_replica_check_switchover(replica, change->target, err) : 0;

    vxc_engine_configuration(replica->engine, &newest);
    rv = rv != 0 ? rv : vxc_membership_plan(&view, change->kind, change->id, next, err);
    if (rv == VXC_EINVAL && is_switchover) { /* too few voters are reachable */
        err->code = rv = VXC_ELIMIT;
    }
    return rv;
}

/* The intended topology precedes the configuration in the log, so that no later primary
 * misinterprets the change. */
[[nodiscard]] static int submit_change(struct vxc_replica *replica,
                                       const struct vxc_configuration *next, struct vxc_error *err)
{
    struct vxc_replica_member_change *change = &replica->change;
    struct vxc_engine_next_entry position;
    struct vxc_buffer payload = {0};
    int rv = vxc_configuration_encode(next, &payload);

    rv = rv != 0 ? rv : vxc_engine_next_entry(replica->engine, &position);
    if (rv == 0 && change->liveness_round != 0) {
        vxc_replica_record_topology_change(replica, change->kind, change->id, change->target);
        vxc_replica_submit_proposed(replica);
        rv = vxc_engine_next_entry(replica->engine, &position);
    }
    if (rv == 0) {
        rv = vxc_replica_submit_entry(replica, &position, VXC_LOG_CHANGE,
                                      vxc_buffer_slice(&payload));
    }
    vxc_buffer_free(&payload);
    if (rv != 0) {
        return vxc_error_set(err, rv, "%s", vxc_strerror(rv));
    }
    change->liveness_round = 0;
    change->index = position.index;
    change->term = position.term;
    return 0;
}

static void probe_members(struct vxc_replica *replica)
{
    struct vxc_replica_member_change *change = &replica->change;

    change->probed_ms = vxc_replica_now_ms(replica);
    vxc_replica_broadcast(replica,
                          &(struct vxc_peer_message){
                              .type = VXC_PEER_PROBE,
                              .probe = {.round = change->liveness_round, .term = replica->term}});
}

/* Adding or removing a standby needs no liveness check, because the quorum is unchanged. */
[[nodiscard]] static int begin_change(struct vxc_replica *replica, struct vxc_error *err)
{
    struct vxc_replica_member_change *change = &replica->change;
    struct vxc_configuration next;
    const int rv = plan_member_change(replica, &next, err);

    if (rv != 0) {
        return rv;
    }
    if (vxc_configuration_voters(&next) == vxc_configuration_voters(&replica->committed)) {
        return submit_change(replica, &next, err);
    }
    change->liveness_round = vxc_read_index_reserve_round(&replica->reads);
    change->deadline_ms = vxc_replica_now_ms(replica) + replica->options.election_timeout_ms;
    if (VXC_PLANTED(change_without_roll_call)) {
        return submit_change(replica, &next, err);
    }
    probe_members(replica);
    return 0;
}

int vxc_replica_change_members(struct vxc_replica *replica, enum vxc_membership_change kind,
                               uint64_t id, const char *target, struct vxc_proposal *proposal,
                               struct vxc_error *err)
{
    struct vxc_error refusal = {0};
    int rv = vxc_replica_check_can_change_members(replica, err);

    if (rv != 0) {
        return rv;
    }
    replica->change =
        (struct vxc_replica_member_change){.kind = kind, .id = id, .proposal = proposal};
    vxc_site_name_copy(replica->change.target, vxc_slice_of_string(target));
    rv = begin_change(replica, &refusal);
    if (rv != 0) {
        replica->change = (struct vxc_replica_member_change){0};
        return vxc_error_set(err, rv, "%s", refusal.text);
    }
    return 0;
}

static void finish_change(struct vxc_replica *replica, const struct vxc_result *result)
{
    struct vxc_proposal *proposal = replica->change.proposal;

    replica->change = (struct vxc_replica_member_change){0};
    if (proposal != NULL) {
        replica->options.on_result(replica->options.data, proposal, result);
    }
}

/* A member that still sends messages but has not answered the probe gets VXC_PROMOTION_LAG_MS_MAX
 * more: on a lossy link, the probe waits behind retransmitted entries. */
static uint64_t liveness_check_deadline_ms(const struct vxc_replica *replica)
{
    struct vxc_configuration newest;

    vxc_engine_configuration(replica->engine, &newest);
    for (uint32_t i = 0; i < newest.count && !VXC_PLANTED(roll_call_ignores_delay); i++) {
        const uint64_t id = newest.members[i].id;

        if (vxc_replica_member_is_up(replica, id) &&
            !vxc_replica_member_is_confirmed_up(replica, id)) {
            return replica->change.deadline_ms + VXC_PROMOTION_LAG_MS_MAX;
        }
    }
    return replica->change.deadline_ms;
}

uint64_t vxc_replica_continue_liveness_check(struct vxc_replica *replica, uint64_t now_ms)
{
    const struct vxc_replica_member_change *change = &replica->change;
    struct vxc_configuration next;
    struct vxc_error err = {0};
    int rv;

    if (change->liveness_round == 0 || replica->restart_engine) {
        return UINT64_MAX;
    }
    const uint64_t deadline_ms = liveness_check_deadline_ms(replica);

    rv = plan_member_change(replica, &next, &err);
    if (rv != 0 && now_ms < deadline_ms) {
        if (now_ms >= change->probed_ms + replica->options.heartbeat_ms) {
            probe_members(replica);
        }
        return vxc_min_u64(deadline_ms - now_ms, replica->options.heartbeat_ms);
    }
    rv = rv != 0 ? rv : submit_change(replica, &next, &err);
    if (rv != 0) {
        finish_change(replica, &(struct vxc_result){.code = rv, .text = err.text});
    }
    return UINT64_MAX;
}

void vxc_replica_on_configuration_applied(struct vxc_replica *replica,
                                          const struct vxc_log_entry *entry)
{
    if (replica->change.index == entry->index && replica->change.term == entry->term) {
        finish_change(replica, &(struct vxc_result){.index = entry->index});
        replica->topology.due_ms = 0;
    }
}

void vxc_replica_abort_member_change(struct vxc_replica *replica)
{
    const int code = replica->change.index != 0 ? VXC_EUNKNOWN : VXC_ENOTPRIMARY;

    finish_change(replica, &(struct vxc_result){.code = code, .text = vxc_strerror(code)});
}

int vxc_replica_add_standby(struct vxc_replica *replica, uint64_t id, struct vxc_proposal *proposal,
                            struct vxc_error *err)
{
    return vxc_replica_change_members(replica, VXC_MEMBER_ADD, id, "", proposal, err);
}

int vxc_replica_promote(struct vxc_replica *replica, uint64_t id, struct vxc_proposal *proposal,
                        struct vxc_error *err)
{
    return vxc_replica_change_members(replica, VXC_MEMBER_PROMOTE, id, "", proposal, err);
}

int vxc_replica_demote(struct vxc_replica *replica, uint64_t id, struct vxc_proposal *proposal,
                       struct vxc_error *err)
{
    const int at = vxc_configuration_find(&replica->committed, id);
    int rv = vxc_replica_check_can_change_members(replica, err);

    if (rv != 0 || at < 0 || replica->committed.members[at].role == VXC_MEMBER_VOTER) {
        return vxc_replica_change_members(replica, VXC_MEMBER_DEMOTE, id, "", proposal, err);
    }
    vxc_replica_record_topology_change(replica, VXC_MEMBER_DEMOTE, id, "");
    rv = vxc_replica_write_topology(replica, proposal);
    return rv == 0 ? 0 : vxc_error_set(err, rv, "%s", vxc_strerror(rv));
}

int vxc_replica_remove(struct vxc_replica *replica, uint64_t id, struct vxc_proposal *proposal,
                       struct vxc_error *err)
{
    return vxc_replica_change_members(replica, VXC_MEMBER_REMOVE, id, "", proposal, err);
}
