#include "epochs.h"

#include "base/minmax.h"
#include "base/site.h"
#include "witness.h"
#include "world.h"

#include <inttypes.h>

/* epochs->count when it is not there. */
static unsigned search(const struct epochs *epochs, uint64_t term)
{
    unsigned at = 0;

    while (at < epochs->count && !vxc_terms_share_epoch(epochs->all[at].first->term, term)) {
        at++;
    }
    return at;
}

unsigned epochs_find(const struct world *world, uint64_t term)
{
    const unsigned at = search(&world->epochs, term);

    if (at == world->epochs.count && at > 0) {
        sim_broken("the epoch of term %" PRIu64 " has no applied entry", term);
    }
    return at;
}

void epochs_on_entry(struct world *world, const struct entry *entry)
{
    struct epochs *epochs = &world->epochs;
    const unsigned at = search(epochs, entry->term);

    if (at == EPOCHS_MAX) {
        sim_broken("more than %d epochs", EPOCHS_MAX);
    }
    if (at == epochs->count) {
        epochs->all[epochs->count++].first = entry;
    }
    if (entry == epochs->all[at].first || !entry->is_committed ||
        vxc_terms_share_epoch(entry->term, entry->parent_term)) {
        return;
    }
    if (epochs->all[at].first->is_committed) {
        sim_violation(world, "epoch %" PRIu64 " starts at entry %" PRIu64 " and again at %" PRIu64,
                      vxc_term_epoch(entry->term), epochs->all[at].first->index, entry->index);
    }
    epochs->all[at].first = entry;
}

bool epochs_have_newer(const struct world *world, uint64_t term)
{
    for (unsigned i = 0; i < world->epochs.count; i++) {
        if (vxc_term_epoch(world->epochs.all[i].first->term) > vxc_term_epoch(term)) {
            return true;
        }
    }
    return false;
}

void epochs_on_apply(const struct node *node, const struct entry *entry)
{
    uint64_t *reached = node->world->epochs.all[epochs_find(node->world, entry->term)].reached;

    reached[node->id] = vxc_max_u64(reached[node->id], entry->index);
}

static void check_order(struct world *world, const struct epoch *old, const struct epoch *new)
{
    if (vxc_term_epoch(old->first->term) < vxc_term_epoch(new->first->term) &&
        new->lowest_token != 0 && new->lowest_token <= old->highest_token) {
        sim_violation(world,
                      "fences: epoch %" PRIu64 " grants token %" PRIu64 ", and epoch %" PRIu64
                      " token %" PRIu64,
                      vxc_term_epoch(new->first->term), new->lowest_token,
                      vxc_term_epoch(old->first->term), old->highest_token);
    }
}

void epochs_take_token(struct world *world, uint64_t term, uint64_t token)
{
    struct epoch *epoch = &world->epochs.all[epochs_find(world, term)];

    world->counts.old_site_tokens += token > epoch->highest_token && epochs_have_newer(world, term);
    epoch->lowest_token =
        epoch->lowest_token == 0 ? token : vxc_min_u64(epoch->lowest_token, token);
    epoch->highest_token = vxc_max_u64(epoch->highest_token, token);
    for (unsigned i = 0; i < world->epochs.count; i++) {
        check_order(world, &world->epochs.all[i], epoch);
        check_order(world, epoch, &world->epochs.all[i]);
    }
}
