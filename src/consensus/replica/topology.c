/* The primary keeps the intended topology in memory and stores it asynchronously. */
#include "consensus/replica/internal.h"

#include "base/planted.h"
#include "consensus/policy/placement.h"

enum {
    RECONCILE_MS = 100, /* a pass over the members is too expensive for every turn */
    RETRY_MS = 1000,    /* between attempts of a proposal, which can fail for lack of disk space */
};

static void collect_members(const struct vxc_replica *replica,
                            struct vxc_placement_members *placement)
{
    const struct vxc_replica_options *o = &replica->options;
    struct vxc_configuration newest;

    vxc_engine_configuration(replica->engine, &newest);
    placement->count = newest.count;
    for (uint32_t i = 0; i < newest.count; i++) {
        const uint64_t id = newest.members[i].id;
        struct vxc_placed_member *m = &placement->members[i];

        *m = (struct vxc_placed_member){.id = id,
                                        .is_voter = newest.members[i].role == VXC_MEMBER_VOTER,
                                        .is_up = id == o->node_id ||
                                                 vxc_replica_member_is_up(replica, id),
                                        .site = vxc_fsm_member_site(o->fsm, id)};
        if (o->get_member_options != NULL) {
            o->get_member_options(o->data, id, &m->site, &m->expect);
        }
    }
}

/* Gathers the members, and updates the intended topology unless a membership change is pending. */
static struct vxc_intended_topology *reconcile(struct vxc_replica *replica,
                                               struct vxc_placement_members *placement)
{
    struct vxc_replica_topology *t = &replica->topology;

    if (t->term != replica->term) {
        *t = (struct vxc_replica_topology){
            .term = replica->term, .intended = *vxc_fsm_intended_topology(replica->options.fsm)};
    }
    collect_members(replica, placement);
    if (replica->change.index == 0 && vxc_engine_pending_config_index(replica->engine) == 0) {
        if (VXC_PLANTED(topology_from_present_voters)) {
            t->intended.site_count = 0;
        }
        vxc_placement_reconcile(placement, &t->intended);
    }
    return &t->intended;
}

int vxc_replica_write_topology(struct vxc_replica *replica, struct vxc_proposal *proposal)
{
    struct vxc_replica_topology *t = &replica->topology;
    struct vxc_command set = {.op = VXC_OP_TOPOLOGY_SET};
    struct vxc_buffer value = {0};
    int rv = vxc_intended_topology_encode(&t->intended, &value);

    set.value = vxc_buffer_slice(&value);
    rv = rv != 0 ? rv : vxc_replica_propose(replica, &set, proposal);
    vxc_buffer_free(&value);
    t->proposed = t->intended;
    t->retry_ms = vxc_replica_now_ms(replica) + RETRY_MS;
    return rv;
}

static void write_if_changed(struct vxc_replica *replica)
{
    const struct vxc_replica_topology *t = &replica->topology;
    const struct vxc_intended_topology *stored = vxc_fsm_intended_topology(replica->options.fsm);
    const bool is_in_flight = vxc_replica_now_ms(replica) < t->retry_ms;
    /* A single node has no topology to store. */
    const bool is_single = t->intended.voters == 1 && stored->voters + stored->site_count == 0 &&
                           t->intended.switchover_target[0] == '\0';

    if (!is_single &&
        !vxc_intended_topology_equal(&t->intended, is_in_flight ? &t->proposed : stored)) {
        (void)vxc_replica_write_topology(replica, NULL); /* a failure is retried after RETRY_MS */
    }
}

void vxc_replica_reconcile_topology(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_placement_members placement;

    if (replica->ready && !replica->stopping &&
        (replica->topology.term != replica->term || now_ms >= replica->topology.due_ms)) {
        (void)reconcile(replica, &placement);
        replica->topology.due_ms = now_ms + RECONCILE_MS;
        write_if_changed(replica);
    }
}

void vxc_replica_record_topology_change(struct vxc_replica *replica,
                                        enum vxc_membership_change change, uint64_t id,
                                        const char *target)
{
    struct vxc_placement_members placement;
    struct vxc_intended_topology *intended = reconcile(replica, &placement);

    vxc_placement_apply_member_change(&placement, change, id, target, intended);
    write_if_changed(replica);
}

bool vxc_replica_has_voter_vacancy_for(struct vxc_replica *replica, uint64_t id)
{
    struct vxc_placement_members placement;

    if (!replica->ready) {
        return false;
    }
    const struct vxc_intended_topology *intended = reconcile(replica, &placement);

    return vxc_placement_has_vacancy(&placement, intended, id);
}

const struct vxc_intended_topology *vxc_replica_intended_topology(const struct vxc_replica *replica)
{
    return replica->ready && replica->topology.term == replica->term
               ? &replica->topology.intended
               : vxc_fsm_intended_topology(replica->options.fsm);
}
