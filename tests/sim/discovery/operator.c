/* An operator who follows the advice in the log, and the check that this is enough. The operator
 * knows which directories are lost, and never removes a member that has data. */
#include "state.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum {
    REMOVAL_MS_MAX = 2500, /* between two looks for lost members */
    HASTY_MS_MAX = 500,
    PATIENCE_MS = 3000, /* between two repairs */
    FORMATION_MS_MAX = 60000,
    LOOK_MS = 100,
};

/* ---- vxc member remove ---- */

static void remove_member(struct node *node, void *data)
{
    struct removal *removal = data;

    if (vxc_replica_remove(node->replica, removal->id, &removal->proposal, NULL) != 0) {
        removal->id = 0;
    }
}

/* The second step, as in src/gateway/requests/membership.c. */
bool operator_on_result(struct discovery *d, struct node *node, const struct vxc_proposal *proposal,
                        const struct vxc_result *result)
{
    struct removal *removal = &d->removals[node->id];
    const struct vxc_command forget = {.op = VXC_OP_MEMBER_FORGET, .a = (int64_t)removal->id};

    if (proposal != &removal->proposal) {
        return false;
    }
    if (result->code == 0) {
        d->world->counts.removals++;
        (void)vxc_replica_propose(node->replica, &forget, NULL); /* else the next primary does */
    }
    removal->id = 0;
    return true;
}

static void remove_lost_member(struct discovery *d, struct host *primary)
{
    struct cluster *cluster = primary->directory->cluster;
    struct removal *removal = &d->removals[primary->node->id];
    const uint64_t first = sim_draw(&d->world->members, cluster->committed.count);

    for (uint32_t i = 0; removal->id == 0 && i < cluster->committed.count; i++) {
        const uint64_t id = cluster->committed.members[(first + i) % cluster->committed.count].id;

        if (ledger_is_lost(cluster, id) || (d->is_hasty && cluster->owners[id]->cluster == NULL &&
                                            cluster->owners[id]->founded == NULL)) {
            cluster->is_removed[id] = true;
            removal->id = id;
            if (!node_run(primary->node, remove_member, removal)) {
                return;
            }
            node_wake(primary->node, NODE_WAKE_TIME);
        }
    }
}

/* A refused candidate names the member. Others are noticed only later, by their alert. */
static void on_look(struct world *world, void *subject, uint64_t number)
{
    struct discovery *d = world->discovery;
    bool is_told = sim_chance(&world->members, 300);

    (void)subject, (void)number;
    for (uint64_t id = 1; id <= d->node_count; id++) {
        const struct directory *directory = d->hosts[id].directory;

        is_told = is_told || d->is_hasty || d->hosts[id].is_refused;
        if (directory->cluster != NULL &&
            vxc_configuration_find(&directory->cluster->committed, directory->member_id) < 0) {
            host_wipe(&d->hosts[id], false); /* removed just as it was admitted */
        }
    }
    for (uint64_t id = 1; is_told && id <= d->node_count; id++) {
        if (node_is_ready(d->hosts[id].node)) {
            remove_lost_member(d, &d->hosts[id]);
        }
    }
    operator_begin(d);
}

void operator_begin(struct discovery *d)
{
    const uint64_t ms = sim_draw(&d->world->members, d->is_hasty ? HASTY_MS_MAX : REMOVAL_MS_MAX);

    sim_after(d->world, ms * SIM_MS, on_look, NULL, 0);
}

/* ---- repairs ---- */

static bool lacks_quorum(const struct cluster *cluster, const struct vxc_configuration *members)
{
    uint32_t lost = 0;

    for (uint32_t i = 0; i < members->count; i++) {
        lost += members->members[i].role == VXC_MEMBER_VOTER &&
                ledger_is_lost(cluster, members->members[i].id);
    }
    /* Of two voters, neither can be removed. */
    return 2 * lost >= vxc_configuration_voters(members);
}

/* Also if a change that it can neither commit nor undo needs the lost voters. */
static bool has_lost_quorum(struct discovery *d, const struct cluster *cluster)
{
    for (uint64_t id = 1; ledger_primary(d, cluster) == NULL && id <= d->node_count; id++) {
        const struct host *host = &d->hosts[id];
        struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
        struct vxc_configuration newest = {0};

        if (host->directory->cluster == cluster && host->node->up) {
            newest.count = vxc_replica_members(host->node->replica, members);
        }
        for (uint32_t i = 0; i < newest.count; i++) {
            newest.members[i].id = members[i].id;
            newest.members[i].role = members[i].role;
        }
        if (newest.count > 0 && lacks_quorum(cluster, &newest)) {
            return true;
        }
    }
    return lacks_quorum(cluster, &cluster->committed);
}

static void discard(struct discovery *d, const struct cluster *cluster)
{
    for (uint64_t id = 1; id <= d->node_count; id++) {
        if (d->hosts[id].directory->cluster == cluster) {
            host_wipe(&d->hosts[id], false);
        }
    }
}

/* Keeps the oldest cluster that has a quorum. NULL if there is none. */
static struct cluster *choose_cluster(struct discovery *d)
{
    struct cluster *chosen = NULL;

    for (struct cluster *c = d->clusters; c < d->clusters + d->cluster_count; c++) {
        if (!ledger_is_alive(d, c)) {
            continue;
        }
        if (chosen == NULL && !has_lost_quorum(d, c)) {
            chosen = c;
        } else {
            d->world->counts.lost_quorums += chosen == NULL;
            discard(d, c);
        }
    }
    return chosen;
}

/* The nodes that still have the directories of this list. */
static unsigned nodes_of(const struct discovery *d, const struct vxc_founders *founders)
{
    unsigned nodes = 0;

    for (uint64_t id = 1; id <= d->node_count; id++) {
        for (uint32_t i = 0; i < founders->count; i++) {
            nodes |= d->hosts[id].directory->incarnation == founders->list[i].incarnation
                         ? NODE_BIT(id)
                         : 0;
        }
    }
    return nodes;
}

/* No cluster exists: lists only the founders, or starts over if one of them was lost halfway. */
static void help_founders(struct discovery *d)
{
    unsigned founders = FIRST_NODES(d->expect);

    for (uint64_t id = 1; id <= d->node_count; id++) {
        if (d->hosts[id].directory->promised.count > 0) {
            founders = nodes_of(d, &d->hosts[id].directory->promised);
            break;
        }
    }
    if ((uint32_t)__builtin_popcount(founders) < d->expect) {
        d->world->counts.lost_founders++;
        discard(d, NULL);
        founders = FIRST_NODES(d->expect);
    }
    hosts_set_view(d, founders);
    for (uint64_t id = 1; id <= d->node_count; id++) {
        if (d->hosts[id].heard_of != 0) {
            host_crash(&d->hosts[id], NODE_KILLED); /* that cluster was deleted on purpose */
        }
    }
}

static void repair(struct discovery *d)
{
    if (choose_cluster(d) == NULL) {
        help_founders(d);
    } else {
        hosts_set_view(d, FIRST_NODES(d->node_count));
    }
}

/* ---- liveness ---- */

static bool is_formed(struct discovery *d, const struct cluster *cluster)
{
    if (cluster == NULL || ledger_primary(d, cluster) == NULL ||
        cluster->committed.count != d->node_count ||
        vxc_configuration_voters(&cluster->committed) != d->expect) {
        return false;
    }
    for (uint64_t id = 1; id <= d->node_count; id++) {
        const struct host *host = &d->hosts[id];

        if (host->directory->cluster != cluster || !host->node->up ||
            vxc_fsm_is_paused(host->node->fsm) ||
            vxc_fsm_applied_index(host->node->fsm) != cluster->applied_index) {
            return false;
        }
    }
    return true;
}

static _Noreturn void give_up(struct discovery *d)
{
    for (uint64_t id = 1; id <= d->node_count; id++) {
        const struct host *host = &d->hosts[id];

        printf("node %" PRIu64 ": member %" PRIu64 "; %s\n", id, host->directory->member_id,
               host->directory->cluster == NULL ? host->formation.reason : "has started");
    }
    sim_violation(d->world, "liveness: no cluster of %u members and %u voters after %d ms",
                  d->node_count, d->expect, FORMATION_MS_MAX);
}

struct cluster *operator_await_cluster(struct discovery *d, bool may_repair)
{
    for (uint64_t ms = 0; !is_formed(d, d->hosts[1].directory->cluster); ms += LOOK_MS) {
        if (ms == FORMATION_MS_MAX) {
            give_up(d);
        }
        if (may_repair && ms % PATIENCE_MS == 0) {
            repair(d);
        }
        sim_run_for(d->world, LOOK_MS);
    }
    for (uint64_t id = 1; id <= d->node_count; id++) {
        ledger_check_writes(d, &d->hosts[id]);
    }
    return d->hosts[1].directory->cluster;
}
