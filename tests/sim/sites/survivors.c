/* A failover destroys no write that has survived on a member that stays in the cluster. It keeps
 * the log of every member that was reachable, and any other member saves what it discards. */
#include "state.h"

#include "../witness.h"

#include <inttypes.h>
#include <string.h>

/* The coordinator counts a response for an election timeout; these leave a margin. */
enum { GAP_MS = 150, SURVEY_MS_MAX = 60000 };

static bool is_more_recent(struct log_end a, struct log_end b)
{
    return a.term != b.term ? a.term > b.term : a.index > b.index;
}

static struct log_end end_of(const struct node *node)
{
    const uint64_t index = vxc_log_last_index(node->log);

    return (struct log_end){.term = vxc_log_term(node->log, index), .index = index};
}

/* ---- reachable members ---- */

void sites_on_send(const struct node *node, const struct vxc_peer_message *message)
{
    struct survey *survey = &node->world->sites->surveys[node->id];

    if (message->type != VXC_PEER_FAILOVER_POLL) {
        return;
    }
    /* Each request counts from a new random number. */
    if (message->failover_poll.attempt - survey->first_attempt + GAP_MS > SURVEY_MS_MAX) {
        *survey = (struct survey){.first_attempt = message->failover_poll.attempt};
    }
    survey->attempt = message->failover_poll.attempt;
    survey->sent_ns = node->world->now_ns;
}

void sites_on_receive(const struct node *node, const struct vxc_peer_message *message)
{
    struct survey *survey = &node->world->sites->surveys[node->id];
    const struct vxc_peer_failover_poll_result *r = &message->failover_poll_result;
    struct responses *responses = &survey->of[message->peer];

    node->world->counts.adoptions +=
        message->type == VXC_PEER_LOG && message->engine.append.count > 0;
    if (message->type != VXC_PEER_FAILOVER_POLL_RESULT ||
        r->attempt - survey->first_attempt > SURVEY_MS_MAX) {
        return;
    }
    responses->last = (struct log_end){.term = r->last_term, .index = r->last_index};
    if (responses->attempt == 0) {
        *responses = (struct responses){.is_steady = true,
                                        .attempt = survey->first_attempt,
                                        .first = responses->last,
                                        .last = responses->last};
    }
    responses->is_steady = responses->is_steady && r->attempt - responses->attempt <= GAP_MS &&
                           !is_more_recent(responses->first, responses->last);
    responses->attempt = r->attempt;
}

static bool is_removed(const struct node *coordinator, uint64_t id)
{
    const struct sites *sites = coordinator->world->sites;
    const node_set voters = members_of(coordinator, true);
    bool has_voter = false;

    for (uint64_t other = 1; other <= SIM_NODES_MAX; other++) {
        has_voter = has_voter || ((voters >> other & 1) != 0 &&
                                  strcmp(vxc_replica_site(coordinator->replica, other),
                                         vxc_replica_site(coordinator->replica, id)) == 0);
    }
    return has_voter && sites->site_of[id] != sites->site_of[coordinator->id];
}

void survivors_on_promise(const struct node *coordinator)
{
    struct world *world = coordinator->world;
    const struct survey *survey = &world->sites->surveys[coordinator->id];
    struct log_end best = end_of(coordinator);

    if (world->now_ns - survey->sent_ns > GAP_MS * (uint64_t)SIM_MS) {
        return; /* that was an earlier request: this one has reached no member */
    }
    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        if (world->sites->site_of[id] == world->sites->site_of[coordinator->id] &&
            is_more_recent(survey->of[id].last, best)) {
            best = survey->of[id].last;
        }
    }
    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        const struct responses *r = &survey->of[id];
        const struct entry *last = witness_entry(world->witness, r->first.index, r->first.term);
        /* The first entry of an incomplete failover is not a write. */
        const bool is_write = last != NULL && vxc_terms_share_epoch(last->term, last->parent_term);

        if (r->is_steady && survey->attempt - r->attempt <= 2 * GAP_MS && is_write &&
            is_more_recent(r->first, best) && !is_removed(coordinator, id)) {
            sim_violation(world,
                          "failover: node %" PRIu64 " starts one without entry %" PRIu64
                          " of term %" PRIu64 ", which the reachable member %" PRIu64 " has",
                          coordinator->id, r->first.index, r->first.term, id);
        }
    }
}

/* ---- the others ---- */

int sites_on_discard(void *data, uint64_t index, uint64_t epoch)
{
    struct node *node = data;
    struct tail *tail = &node->world->sites->tails[node->id];

    (void)epoch;
    if (node->disk.full) {
        return VXC_ENOSPC;
    }
    node->world->counts.saved_tails++;
    tail->saved_from = index;
    return 0;
}

/* Before a snapshot, vxcd saves the entries, and not the replica. */
void survivors_on_turn(const struct node *node)
{
    struct tail *tail = &node->world->sites->tails[node->id];
    const struct log_end before = tail->end;

    if (tail->life == node->life && before.index >= vxc_log_first_index(node->log) &&
        vxc_log_term(node->log, before.index) != before.term &&
        vxc_term_epoch(end_of(node).term) > vxc_term_epoch(before.term) &&
        (tail->saved_from == 0 || tail->saved_from > before.index)) {
        sim_violation(node->world,
                      "failover: node %" PRIu64 " discards entry %" PRIu64 " of term %" PRIu64
                      " for a newer epoch without saving it",
                      node->id, before.index, before.term);
    }
    *tail = (struct tail){.life = node->life};
    if (!vxc_replica_awaits_snapshot(node->replica)) {
        tail->end = end_of(node);
    }
}
