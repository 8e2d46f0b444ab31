#include "witness.h"

#include "base/check.h"
#include "base/site.h"
#include "beliefs.h"
#include "members.h"
#include "world.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

struct witness {
    struct world *world;
    struct entry **entries; /* by index */
    size_t room;
    struct history *first;
};

uint64_t witness_hash(struct vxc_slice bytes)
{
    uint64_t h = 0xcbf29ce484222325u; /* FNV-1a, by words first, for large values */
    size_t i = 0;

    for (; i + 8 <= bytes.size; i += 8) {
        h = (h ^ vxc_load_u64(bytes.data + i)) * 0x100000001b3u;
        h ^= h >> 32;
    }
    for (; i < bytes.size; i++) {
        h = (h ^ bytes.data[i]) * 0x100000001b3u;
    }
    return h;
}

uint64_t witness_hash_event(struct vxc_slice name, struct vxc_slice key, struct vxc_slice value)
{
    return witness_hash(name) * 31 + witness_hash(key) * 7 + witness_hash(value);
}

uint64_t witness_hash_registration(uint64_t before, struct vxc_slice node_id, uint64_t seq,
                                   struct vxc_slice data)
{
    return before * 0x9e3779b97f4a7c15u + witness_hash(node_id) * 31 + seq * 7 +
           witness_hash(data) + 1;
}

/* ---- entries ---- */

static void make_room(struct witness *w, uint64_t index)
{
    const size_t room = w->room;

    if (index < room) {
        return;
    }
    w->room = 2 * index + 1;
    w->entries = sim_must(realloc(w->entries, w->room * sizeof *w->entries));
    memset(w->entries + room, 0, (w->room - room) * sizeof *w->entries);
}

struct entry *witness_entry(const struct witness *w, uint64_t index, uint64_t term)
{
    struct entry *e = index < w->room ? w->entries[index] : NULL;

    while (e != NULL && e->term != term) {
        e = e->next;
    }
    return e;
}

struct entry *witness_parent(const struct witness *w, const struct entry *entry)
{
    return witness_entry(w, entry->index - 1, entry->parent_term);
}

struct entry *witness_committed(const struct witness *w, uint64_t index, uint64_t term)
{
    struct entry *e = index < w->room ? w->entries[index] : NULL;

    while (e != NULL && !(e->is_committed && vxc_terms_share_epoch(e->term, term))) {
        e = e->next;
    }
    return e;
}

/* ---- what nodes have logged ---- */

static void take_parent(struct witness *w, const struct node *node, struct entry *entry)
{
    const uint64_t term = vxc_log_term(node->log, entry->index - 1);

    if (term == 0) {
        return; /* trimmed */
    }
    if (entry->parent_term != 0 && entry->parent_term != term) {
        sim_violation(w->world,
                      "log matching: entry %" PRIu64 " of term %" PRIu64
                      " has another predecessor on node %" PRIu64,
                      entry->index, entry->term, node->id);
    }
    entry->parent_term = term;
}

/* Log matching: an index and a term mean one entry, wherever it is. */
static void compare_entry(struct witness *w, struct node *node, uint64_t index)
{
    struct vxc_error err = {0};
    struct vxc_log_entry entry;
    struct entry *v;

    if (vxc_log_get(node->log, index, &entry, &err) != 0) {
        sim_violation(w->world, "node %" PRIu64 " cannot read entry %" PRIu64 ": %s", node->id,
                      index, err.text);
    }
    v = witness_entry(w, index, entry.term);
    if (v == NULL) {
        make_room(w, index);
        v = sim_must(malloc(sizeof *v + entry.payload.size));
        *v = (struct entry){.next = w->entries[index],
                            .index = index,
                            .term = entry.term,
                            .written_ms = node->interrupted_ms != 0
                                              ? node->interrupted_ms
                                              : cluster_time_fastest_ms(w->world),
                            .type = entry.type,
                            .size = entry.payload.size};
        memcpy(v->bytes, entry.payload.data, entry.payload.size);
        w->entries[index] = v;
    } else if (v->type != entry.type || v->size != entry.payload.size ||
               memcmp(v->bytes, entry.payload.data, v->size) != 0) {
        sim_violation(w->world,
                      "log matching: entry %" PRIu64 " of term %" PRIu64
                      " has other bytes on node %" PRIu64,
                      index, entry.term, node->id);
    }
    take_parent(w, node, v);
}

static void look_at_log(struct witness *w, struct node *node)
{
    const uint64_t last = vxc_log_last_index(node->log);
    const uint64_t first = vxc_log_first_index(node->log);

    /* a tail was replaced: back to where the old entries still stand */
    while (node->seen_index >= first &&
           (node->seen_index > last ||
            vxc_log_term(node->log, node->seen_index) != node->seen_terms[node->seen_index])) {
        node->seen_index--;
    }
    if (node->seen_index + 1 < first) {
        node->seen_index = first - 1; /* after an image */
    }
    while (node->seen_index < last) {
        const uint64_t index = ++node->seen_index;

        if (index >= node->seen_room) {
            node->seen_room = 2 * index; /* a snapshot skips any number of indexes */
            node->seen_terms =
                sim_must(realloc(node->seen_terms, node->seen_room * sizeof *node->seen_terms));
        }
        node->seen_terms[index] = vxc_log_term(node->log, index);
        compare_entry(w, node, index);
    }
}

/* ---- what nodes have applied ---- */

static void commit(struct witness *w, const struct node *node, struct entry *entry)
{
    const struct entry *other = witness_committed(w, entry->index, entry->term);

    if (other != NULL) {
        sim_violation(w->world,
                      "state machine safety: node %" PRIu64 " applies entry %" PRIu64
                      " of term %" PRIu64 ", where that of term %" PRIu64 " was applied",
                      node->id, entry->index, entry->term, other->term);
    }
    entry->is_committed = true;
}

static void acknowledge(struct witness *w, struct entry *entry)
{
    const uint64_t term = entry->term;

    while (entry != NULL && entry->acknowledged.ns == 0 &&
           vxc_terms_share_epoch(entry->term, term)) {
        entry->acknowledged = nodes_now(w->world);
        entry = witness_parent(w, entry);
    }
}

static void replay(struct witness *w, const struct node *node, struct entry *entry)
{
    const struct vxc_slice bytes = vxc_slice(entry->bytes, entry->size);
    struct entry *parent = witness_parent(w, entry);
    struct world *world = w->world;

    vxc_check(entry->index == 1 || (parent != NULL && parent->history != NULL));
    entry->history = parent == NULL ? w->first : parent->history;
    if (history_last(entry->history) != parent) {
        world->counts.forks++;
        entry->history = history_create(world, parent);
    }
    world->counts.entries++;
    if (entry->type == VXC_LOG_CHANGE) {
        struct vxc_configuration configuration;

        vxc_check(vxc_configuration_decode(bytes, &configuration) == 0);
        members_committed(world, &configuration);
        world->counts.changes += entry->index > 1;
    }
    history_append(entry->history, entry);
    sim_trace(world, SIM_TRACE_APPLY, node->id, entry->index, entry->term, witness_hash(bytes));
    for (unsigned i = 0; i < world->client_count; i++) {
        beliefs_check_locks(&world->clients_of[i]);
    }
}

static void apply(struct witness *w, struct node *node, struct entry *entry)
{
    if (node->applied != NULL && node->applied != witness_parent(w, entry)) {
        sim_violation(w->world,
                      "state machine safety: node %" PRIu64 " applies entry %" PRIu64
                      " of term %" PRIu64 " to the state of another history",
                      node->id, entry->index, entry->term);
    }
    if (!entry->is_committed && vxc_terms_share_epoch(entry->term, node_term(node))) {
        commit(w, node, entry);
    }
    if (entry->term == node_term(node) && vxc_replica_is_primary(node->replica)) {
        acknowledge(w, entry);
    }
    epochs_on_entry(w->world, entry);
    if (entry->history == NULL) {
        replay(w, node, entry);
    }
    epochs_on_apply(node, entry);
}

static void look_at_applied(struct witness *w, struct node *node)
{
    /* Results and events of a paused entry may have left already. */
    const uint64_t applied = vxc_fsm_applied_index(node->fsm) + vxc_fsm_is_paused(node->fsm);

    if (applied < node->applied_index) {
        sim_violation(w->world, "node %" PRIu64 " went back from applied %" PRIu64 " to %" PRIu64,
                      node->id, node->applied_index, applied);
    }
    while (node->applied_index < applied) {
        const uint64_t index = ++node->applied_index;
        const uint64_t term = vxc_log_term(node->log, index);
        struct entry *entry;

        if (term != 0 && witness_entry(w, index, term) == NULL) {
            compare_entry(w, node, index); /* written and applied in an interrupted turn */
        }
        entry = witness_entry(w, index, term);
        if (term != 0) { /* else it was trimmed while the node started */
            apply(w, node, entry);
        }
        node->applied = entry;
    }
}

void witness_look(struct world *world, struct node *node)
{
    look_at_log(world->witness, node);
    look_at_applied(world->witness, node);
}

void witness_interrupted(struct world *world, struct node *node)
{
    look_at_applied(world->witness, node);
    node->interrupted_ms = cluster_time_fastest_ms(world);
}

void witness_begin_life(struct world *world, struct node *node)
{
    const uint64_t first = vxc_log_first_index(node->log);
    const struct vxc_store_meta *meta = vxc_store_meta(node->store);

    /* what was compared in an earlier life is told apart by its terms, which the log checks */
    if (node->seen_index + 1 < first) {
        node->seen_index = first - 1;
    }
    node->applied_index = meta->applied_index;
    node->applied = witness_entry(world->witness, meta->applied_index, meta->applied_term);
    if (meta->applied_index > 0 && (node->applied == NULL || node->applied->history == NULL)) {
        sim_violation(world,
                      "node %" PRIu64 " comes back with entry %" PRIu64 " of term %" PRIu64
                      ", which was never applied",
                      node->id, meta->applied_index, meta->applied_term);
    }
    if (node->applied != NULL) {
        epochs_on_apply(node, node->applied);
    }
    witness_look(world, node);
    node->interrupted_ms = 0;
}

/* ---- all of it ---- */

struct witness *witness_create(struct world *world)
{
    struct witness *w = sim_must(calloc(1, sizeof *w));

    w->world = world;
    make_room(w, 0);
    w->first = history_create(world, NULL);
    return w;
}

struct history *witness_history(const struct witness *w, uint64_t index, uint64_t term)
{
    const struct entry *entry = witness_entry(w, index, term);

    return entry != NULL && entry->history != NULL ? entry->history : w->first;
}

struct history *witness_current(const struct witness *w)
{
    const struct entry *newest = NULL;

    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        const struct node *node = &w->world->nodes[id];
        const struct entry *entry = node->applied;

        if (entry != NULL && !node->removed && !node->lost &&
            (newest == NULL || entry->term > newest->term ||
             (entry->term == newest->term && entry->index > newest->index))) {
            newest = entry;
        }
    }
    return newest != NULL ? newest->history : w->first;
}
