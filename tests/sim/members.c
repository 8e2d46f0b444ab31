#include "members.h"

#include "images.h"
#include "world.h"

enum {
    ADDED_MS_MAX = 300,
    SHUT_DOWN_MS = 1500,
    VOTERS_MIN = 3,          /* nobody who lives is removed from so few */
    INTERRUPTED_MS_MAX = 20, /* from a change that was asked for to a crash in the middle of it */
    UNHEARD_MS_MAX = 1000,
    PROMOTION_POLL_US = 50,     /* less than an entry needs to reach a member's disk */
    STATE_LOSS_PER_MILLE = 400, /* of the losses: only the state, which a peer replaces */
};

enum change_kind { CHANGE_ADD = 1, CHANGE_PROMOTE, CHANGE_REMOVE, CHANGE_TRANSFER };

struct wish {
    enum change_kind kind;
    uint64_t id;
    int code;
};

/* ---- within the primary ---- */

static struct node_change *new_change(struct node *node, const struct wish *wish)
{
    for (unsigned i = 0; i < NODE_CHANGES_MAX; i++) {
        if (!node->changes[i].busy) {
            node->changes[i] =
                (struct node_change){.busy = true, .kind = (unsigned)wish->kind, .id = wish->id};
            return &node->changes[i];
        }
    }
    return NULL;
}

static void ask(struct node *node, void *data)
{
    struct wish *wish = data;
    struct vxc_error err = {0};
    struct node_change *change;

    if (wish->kind == CHANGE_TRANSFER) {
        wish->code = vxc_replica_transfer(node->replica, wish->id, &err);
        return;
    }
    change = new_change(node, wish);
    if (change == NULL) {
        wish->code = VXC_EBUSY;
        return;
    }
    switch (wish->kind) {
    case CHANGE_ADD:
        wish->code = vxc_replica_add_standby(node->replica, wish->id, &change->proposal, &err);
        break;
    case CHANGE_PROMOTE:
        wish->code = vxc_replica_promote(node->replica, wish->id, &change->proposal, &err);
        break;
    default:
        wish->code = vxc_replica_remove(node->replica, wish->id, &change->proposal, &err);
        break;
    }
    change->busy = wish->code == 0;
}

bool members_on_result(struct node *node, const struct vxc_proposal *proposal,
                       const struct vxc_result *result)
{
    for (unsigned i = 0; i < NODE_CHANGES_MAX; i++) {
        struct node_change *change = &node->changes[i];

        if (&change->proposal == proposal) {
            change->busy = false;
            sim_trace(node->world, SIM_TRACE_CHANGE, change->kind, change->id,
                      (uint64_t)-result->code, result->index);
            return true;
        }
    }
    return false;
}

static void on_interruption(struct world *world, void *subject, uint64_t number)
{
    (void)world;
    node_crash(subject, (enum node_end)number);
}

static void on_heard(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    peers_cut(world, number / 16, number % 16, false);
}

/* The primary does not reach somebody for a while, and ends before the change is everywhere. */
static void interrupt(struct world *world, struct node *primary, uint64_t unheard)
{
    struct stream *s = &world->members;

    if (unheard != 0 && unheard != primary->id && sim_chance(s, 500)) {
        peers_cut(world, primary->id, unheard, true);
        sim_after(world, sim_draw(s, UNHEARD_MS_MAX) * SIM_MS, on_heard, NULL,
                  primary->id * 16 + unheard);
    }
    if (sim_chance(s, 500)) {
        sim_after(world, sim_draw(s, INTERRUPTED_MS_MAX * 1000) * SIM_US, on_interruption, primary,
                  sim_chance(s, 500) ? NODE_KILLED : NODE_CUT);
    }
}

static bool lists_as_voter(const struct node *node, uint64_t id)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_replica_members(node->replica, members);

    for (uint32_t i = 0; i < count; i++) {
        if (members[i].id == id) {
            return members[i].role == VXC_MEMBER_VOTER;
        }
    }
    return false;
}

static void on_loss(struct world *world, void *subject, uint64_t number)
{
    (void)number;
    if (!world->healed && node_primary(world) == subject) {
        members_lose(world, subject);
    }
}

/* The member answers the roll call but misses its promotion, and the next election needs its vote.
 */
static void hide_promotion(struct world *world, void *subject, uint64_t polls)
{
    struct node *member = subject;
    struct node *primary = node_primary(world);

    if (primary == NULL || world->healed || polls == 0) {
        return;
    }
    if (!lists_as_voter(primary, member->id)) {
        sim_after(world, PROMOTION_POLL_US * SIM_US, hide_promotion, member, polls - 1);
        return;
    }
    node_crash(member, NODE_KILLED);
    sim_after(world, INTERRUPTED_MS_MAX * SIM_MS, on_loss, primary, 0);
}

static void carry_out(struct world *world, struct node *primary, struct wish wish)
{
    if (world->restless && sim_chance(&world->members, 500)) {
        interrupt(world, primary, wish.id);
    } else if (world->restless && wish.kind == CHANGE_PROMOTE && sim_chance(&world->members, 300)) {
        hide_promotion(world, &world->nodes[wish.id],
                       INTERRUPTED_MS_MAX * 1000 / PROMOTION_POLL_US);
    }
    if (node_run(primary, ask, &wish)) {
        sim_trace(world, SIM_TRACE_CHANGE, (uint64_t)wish.kind, wish.id, (uint64_t)-wish.code, 0);
        node_wake(primary, NODE_WAKE_TIME);
    }
}

/* ---- what to ask for ---- */

void members_add(struct world *world, uint64_t id)
{
    struct node *primary = node_primary(world);

    if (primary != NULL && !world->healed) {
        carry_out(world, primary, (struct wish){.kind = CHANGE_ADD, .id = id});
    }
}

/* A new node begins empty and waits; the primary hears of it a moment later. */
static void on_add(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    members_add(world, number);
}

static void add(struct world *world)
{
    for (uint64_t id = world->options.nodes + 1; id <= SIM_NODES_MAX; id++) {
        struct node *node = &world->nodes[id];

        if (!node->born) {
            node->member = node->joins = true;
            node_boot(node);
            sim_after(world, sim_draw(&world->faults, ADDED_MS_MAX) * SIM_MS, on_add, NULL, id);
            return;
        }
    }
}

/* Somebody of that role, other than the primary; 0: nobody. */
static uint64_t pick(struct world *world, struct node *primary, bool voter)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_replica_members(primary->replica, members);
    const uint64_t at = sim_draw(&world->faults, count);

    for (uint32_t i = 0; i < count; i++) {
        const struct vxc_replica_member *m = &members[(at + i) % count];

        if (m->id != primary->id && (m->role == VXC_MEMBER_VOTER) == voter) {
            return m->id;
        }
    }
    return 0;
}

struct voters {
    uint32_t count;
    uint32_t well;
    uint64_t lost; /* one of them; 0: nobody */
};

/* As this node knows them, after the change unless that is NULL. */
static struct voters voters(const struct node *node, const struct node_change *change)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_replica_members(node->replica, members);
    struct voters found = {0};

    for (uint32_t i = 0; i < count; i++) {
        const struct node *other = &node->world->nodes[members[i].id];

        if (change != NULL && change->id == members[i].id ? change->kind != CHANGE_PROMOTE
                                                          : members[i].role != VXC_MEMBER_VOTER) {
            continue;
        }
        found.count++;
        found.well += !other->lost && !other->lacks_state && !node_is_hung(other);
        found.lost = other->lost ? other->id : found.lost;
    }
    return found;
}

void members_lose(struct world *world, struct node *node)
{
    const struct node *primary = node_primary(world);
    struct voters now;

    if (primary == NULL) {
        return;
    }
    now = voters(primary, NULL);
    if (now.well > now.count / 2 + 1) {
        if (node->voted && sim_chance(&world->members, STATE_LOSS_PER_MILLE)) {
            images_lose_state(node);
            return;
        }
        world->counts.losses++;
        node->lost = true;
        node_crash(node, NODE_KILLED);
    }
}

bool members_are_enough(const struct world *world)
{
    bool has_quorum = false;

    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        const struct node *node = &world->nodes[id];

        if (node->up && !node->removed) {
            const struct voters known = voters(node, NULL);

            if (known.count > 0 && known.well <= known.count / 2) {
                return false;
            }
            has_quorum = has_quorum || known.count > 0;
        }
    }
    return has_quorum;
}

bool members_will_be_enough(const struct world *world)
{
    for (const struct node *node = &world->nodes[1]; node <= &world->nodes[SIM_NODES_MAX]; node++) {
        for (unsigned i = 0; node->up && i < NODE_CHANGES_MAX; i++) {
            const struct voters next = voters(node, &node->changes[i]);

            if (node->changes[i].busy && next.well <= next.count / 2) {
                return false;
            }
        }
    }
    return true;
}

void members_change(struct world *world)
{
    struct node *primary = node_primary(world);
    const uint64_t what = sim_draw(&world->faults, 4);
    struct voters now;

    if (primary == NULL) {
        return;
    }
    now = voters(primary, NULL);
    if (what == 0) {
        carry_out(
            world, primary,
            (struct wish){.kind = CHANGE_TRANSFER,
                          .id = sim_chance(&world->faults, 500) ? 0 : pick(world, primary, true)});
    } else if (pick(world, primary, false) != 0 && sim_chance(&world->faults, 700)) {
        carry_out(world, primary,
                  (struct wish){.kind = CHANGE_PROMOTE, .id = pick(world, primary, false)});
    } else if (now.lost != 0 && sim_chance(&world->members, 500)) {
        carry_out(world, primary, (struct wish){.kind = CHANGE_REMOVE, .id = now.lost});
    } else if (now.count > VOTERS_MIN && sim_chance(&world->faults, 600)) {
        carry_out(world, primary,
                  (struct wish){.kind = CHANGE_REMOVE, .id = pick(world, primary, true)});
    } else {
        add(world);
    }
}

/* ---- what is committed ---- */

static void on_shut_down(struct world *world, void *subject, uint64_t number)
{
    (void)world, (void)number;
    node_crash(subject, NODE_KILLED);
}

void members_committed(struct world *world, const struct vxc_configuration *configuration)
{
    if (world->sites != NULL) {
        return; /* another epoch may still need the node: sites_recover() decides */
    }
    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        struct node *node = &world->nodes[id];
        bool is_in = false;

        for (uint32_t i = 0; i < configuration->count; i++) {
            is_in = is_in || configuration->members[i].id == id;
        }
        if (!is_in && node->voted && !node->removed) {
            node->removed = true;
            sim_after(world, SHUT_DOWN_MS * SIM_MS, on_shut_down, node, 0);
        }
        node->voted = node->voted || is_in;
    }
}
