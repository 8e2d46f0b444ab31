#include "check.h"

#include "base/check.h"
#include "base/site.h"
#include "beliefs.h"
#include "client/core/internal.h"
#include "deltas.h"
#include "lag.h"
#include "node/lifecycle/invariant.h"
#include "pipeline.h"
#include "witness.h"
#include "world.h"

#include <inttypes.h>
#include <stdlib.h>

enum { ELECTIONS_MAX = 65536, LIVE_S = 10 };

struct follower { /* of a session's events */
    uint64_t session;
    size_t at;      /* events that came */
    bool resyncing; /* the next one may be any later one */
    bool *covered;  /* by event: the client has received a list that contains it */
    size_t covered_count;
};

struct check {
    struct {
        uint64_t term, primary;
    } elections[ELECTIONS_MAX]; /* a ring */
    size_t election_count;
    struct follower followers[SIM_CLIENTS_MAX];
    uint64_t healed_ns;
    uint64_t live_index; /* of a write that succeeded after healing */
};

struct check *check_create(struct world *world)
{
    struct check *check = calloc(1, sizeof *check);

    (void)world;
    if (check == NULL) {
        sim_broken("out of memory");
    }
    return check;
}

/* Other planted bugs must be found from the outside, to prove that those checks work. */
static bool has_other_planted_bug(void)
{
    static const char *bug;

    if (bug == NULL) {
        bug = getenv("VXC_PLANTED");
        bug = bug == NULL || strstr(bug, "invariant_") == bug ? "" : bug;
    }
    return bug[0] != '\0';
}

void check_invariants(const struct node *node)
{
    if (node->replica != NULL && !has_other_planted_bug()) {
        vxc_lifecycle_invariant(&(struct vxc_lifecycle_view){.state = node->state,
                                                             .founding = &node->founding,
                                                             .installer = &node->installer,
                                                             .fetch = node->fetch.state,
                                                             .log = node->log,
                                                             .vote = node->vote,
                                                             .fsm = node->fsm,
                                                             .replica = node->replica,
                                                             .is_vote_bound = node->bound});
        vxc_gateway_invariant(node->gateway);
    }
}

void check_client_invariants(const struct client *client)
{
    if (!has_other_planted_bug()) {
        vxc_core_invariant(client->core, 0); /* small enough to be scanned every time */
    }
}

void check_elected(struct world *world, uint64_t term, uint64_t id)
{
    struct check *check = world->check;
    const size_t at = check->election_count++ % ELECTIONS_MAX;

    check->elections[at].term = term;
    check->elections[at].primary = id;
    for (size_t i = 0; i < check->election_count && i < ELECTIONS_MAX; i++) {
        if (check->elections[i].term == term && check->elections[i].primary != id) {
            sim_violation(world,
                          "election safety: node %" PRIu64 " and node %" PRIu64
                          " are primaries of term %" PRIu64,
                          check->elections[i].primary, id, term);
        }
    }
}

/* ---- replies ---- */

/* That of the node that the client has heard from last. */
static struct history *history_of(const struct client *client)
{
    return witness_history(client->world->witness, client->progress.begun, client->progress.term);
}

static unsigned epoch_of(const struct client *client)
{
    return epochs_find(client->world, client->progress.term);
}

static uint64_t floor_of(const struct op *op)
{
    return op->floors.index[epoch_of(op->client)];
}

static bool is_unknown(int code)
{
    switch (code) {
    case VXC_EUNKNOWN:
    case VXC_ETIMEOUT:
    case VXC_ECANCELED:
    case VXC_ENOSPC:
    case VXC_EBUSY:
    case VXC_ESESSION:
    case VXC_ENOTPRIMARY:
    case VXC_ENOQUORUM:
        return true;
    default:
        return false;
    }
}

static bool same_value(const struct op *op, const struct outcome *outcome,
                       const struct vxc_reply *reply)
{
    if (op->kind < VXC_CALL_MAP_GET || op->kind > VXC_CALL_MAP_CREATE) {
        return true; /* lists have another form in a reply */
    }
    if (reply->value.data == NULL) {
        return !outcome->has_value;
    }
    return outcome->has_value &&
           outcome->value == witness_hash(vxc_slice(reply->value.data, reply->value.size));
}

/* Whether something was there is told with the old value, to who wants that. */
static bool same_found(const struct op *op, const struct outcome *outcome,
                       const struct vxc_reply *reply)
{
    if ((op->kind == VXC_CALL_MAP_PUT || op->kind == VXC_CALL_MAP_REMOVE) &&
        (op->flags & VXC_REQUEST_WANT_OLD) == 0) {
        return true;
    }
    if (op->kind == VXC_CALL_REGISTRATION_ADD || op->kind == VXC_CALL_NODE_JOIN) {
        return true; /* yes to all: it is there now */
    }
    return reply->found == outcome->found;
}

/* The retry of an acquire below the floor shows only that it neither waits nor holds the lock. A
 * client that has canceled it reports that, even if it had timed out first. */
static bool has_left_no_trace(const struct op *op, const struct outcome *outcome,
                              const struct vxc_reply *reply)
{
    if (outcome->found) {
        return !reply->found && (reply->code == 0 || reply->code == VXC_ECANCELED) &&
               history_lock_token(history_of(op->client), op->session, op->name) != outcome->token;
    }
    return reply->code == VXC_ECANCELED && outcome->code == 0 && outcome->number == 0;
}

/* A write's answer is what its place in the history gave. */
static void check_write(struct world *world, const struct op *op, const struct vxc_reply *reply)
{
    const struct outcome *outcome =
        history_outcome(history_of(op->client), op->session, reply->sequence);
    const bool acquire = op->kind == VXC_CALL_LOCK_ACQUIRE;

    if (outcome == NULL) {
        sim_violation(world,
                      "client %u was told that request %d (session %" PRIu64 ", sequence %" PRIu64
                      ") took effect at %" PRIu64 ", but no applied entry has it",
                      op->client->number, op->kind, op->session, reply->sequence, reply->index);
    }
    if (acquire && has_left_no_trace(op, outcome, reply)) {
        return;
    }
    if (reply->code != outcome->code || (reply->code == 0 && !same_found(op, outcome, reply)) ||
        (!acquire && reply->code == 0 && reply->index != outcome->index) ||
        (acquire && reply->token != outcome->token) ||
        (!acquire && reply->code == 0 && !same_value(op, outcome, reply)) ||
        (op->kind >= VXC_CALL_COUNTER_GET && op->kind <= VXC_CALL_COUNTER_COMPARE_AND_SET &&
         op->kind != VXC_CALL_COUNTER_COMPARE_AND_SET && reply->number != outcome->number)) {
        sim_violation(world,
                      "client %u: request %d (session %" PRIu64 ", sequence %" PRIu64
                      ") was answered code %d index %" PRIu64 " found %d number %" PRId64
                      " token %" PRIu64 "; the history has code %d index %" PRIu64
                      " found %d number %" PRId64 " token %" PRIu64,
                      op->client->number, op->kind, op->session, reply->sequence, reply->code,
                      reply->index, reply->found, reply->number, reply->token, outcome->code,
                      outcome->index, outcome->found, outcome->number, outcome->token);
    }
    if (reply->code == 0 && !acquire && floor_of(op) >= outcome->index) {
        sim_violation(world,
                      "real time: client %u's write took effect at %" PRIu64 ", though %" PRIu64
                      " was acknowledged before it was asked for",
                      op->client->number, outcome->index, floor_of(op));
    }
}

static bool is_version(const struct version *version, const struct op *op,
                       const struct vxc_reply *reply)
{
    const struct version none = {0};

    version = version == NULL ? &none : version;
    if (op->kind == VXC_CALL_COUNTER_GET) {
        return reply->number == version->number;
    }
    if (reply->found != version->found) {
        return false;
    }
    return op->kind != VXC_CALL_MAP_GET || !reply->found ||
           version->value == witness_hash(vxc_slice(reply->value.data, reply->value.size));
}

/* Whether the read must observe `version` or a later one. */
static bool was_acknowledged(const struct op *op, const struct version *version)
{
    return (op->flags & VXC_REQUEST_STALE) == 0 && version->index == floor_of(op) &&
           version->position <= op->floors.position[epoch_of(op->client)];
}

/* A read is what stood there at the index that it names, or within the entry behind it, for it may
 * be answered between two commands of that entry. */
static bool was_there(const struct op *op, const struct vxc_reply *reply)
{
    const char what = op->kind == VXC_CALL_MAP_GET       ? 'm'
                      : op->kind == VXC_CALL_COUNTER_GET ? 'c'
                                                         : 's';
    size_t count;
    const struct version *versions =
        history_versions(history_of(op->client), what, op->name, op->key, &count);
    size_t at = count;

    while (at > 0 && versions[at - 1].index > reply->index + 1) {
        at--;
    }
    while (at > 0 && versions[at - 1].index == reply->index + 1) {
        if (is_version(&versions[--at], op, reply)) {
            return true;
        }
        if (was_acknowledged(op, &versions[at])) {
            return false;
        }
    }
    return is_version(at == 0 ? NULL : &versions[at - 1], op, reply);
}

uint64_t check_paused_index(struct world *world)
{
    const struct node *primary = node_primary(world);

    return primary != NULL && vxc_fsm_is_paused(primary->fsm)
               ? vxc_fsm_applied_index(primary->fsm) + 1
               : 0;
}

static void check_read(struct world *world, const struct op *op, const struct vxc_reply *reply)
{
    const bool stale = (op->flags & VXC_REQUEST_STALE) != 0;

    if (reply->index > history_applied(history_of(op->client))) {
        sim_violation(world, "client %u read at index %" PRIu64 ", which nobody has applied",
                      op->client->number, reply->index);
    }
    /* A read within an entry sees its acknowledged commands, but names the last complete entry. */
    if (!stale && reply->index + (op->paused_index == reply->index + 1) < floor_of(op)) {
        sim_violation(world,
                      "stale read: client %u saw the state of entry %" PRIu64 ", though %" PRIu64
                      " was acknowledged before it asked",
                      op->client->number, reply->index, floor_of(op));
    }
    if (op->client->max_staleness_ms != 0) {
        lag_check_read(op, reply->index);
    }
    if (!was_there(op, reply)) {
        sim_violation(world,
                      "wrong read: client %u read %s %s: found %d number %" PRId64
                      " at index %" PRIu64 ", which is not what stood there",
                      op->client->number, op->name, op->key, reply->found, reply->number,
                      reply->index);
    }
}

/* After a request has succeeded. */
static void check_epoch(struct world *world, const struct op *op, uint64_t index)
{
    struct client *client = op->client;
    const struct entry *first = world->epochs.all[epoch_of(client)].first;
    const uint64_t epoch = client->progress.epoch;

    if (epoch < client->epoch) {
        sim_violation(world,
                      "epochs: client %u has used epoch %" PRIu64 ", and goes back to node %" PRIu64
                      " in epoch %" PRIu64,
                      client->number, client->epoch, client->endpoint, epoch);
    }
    world->counts.old_site_writes +=
        !op->is_read && epochs_have_newer(world, client->progress.term);
    /* The node may have entered its epoch after it answered, in the same turn. */
    if (first != NULL && index >= first->index && vxc_term_epoch(first->term) > client->epoch) {
        world->counts.client_moves += client->epoch != 0;
        client->epoch = vxc_term_epoch(first->term);
    }
}

/* How much of its entry a successful reply proves to be applied. */
static uint32_t position_of(const struct op *op, const struct vxc_reply *reply)
{
    const struct outcome *outcome;

    if (op->is_read) {
        return UINT32_MAX;
    }
    outcome = history_outcome(history_of(op->client), op->session, reply->sequence);
    return outcome->index == reply->index ? outcome->position : 0; /* 0: a later lock grant */
}

static void raise_floor(struct floors *floors, const struct op *op, const struct vxc_reply *reply)
{
    const unsigned epoch = epoch_of(op->client);
    const uint32_t position = position_of(op, reply);

    if (reply->index > floors->index[epoch] ||
        (reply->index == floors->index[epoch] && position > floors->position[epoch])) {
        floors->index[epoch] = reply->index;
        floors->position[epoch] = position;
    }
}

void check_reply(struct world *world, const struct op *op, const struct vxc_reply *reply)
{
    struct check *check = world->check;

    if (reply->code == 0) {
        check_epoch(world, op, reply->index);
    }
    if (op->is_read) {
        if (reply->code == 0) {
            check_read(world, op, reply);
        }
    } else if (!is_unknown(reply->code) || (reply->code == VXC_ECANCELED && reply->index != 0)) {
        check_write(world, op, reply);
    }
    if (reply->code == 0 && (op->flags & VXC_REQUEST_STALE) == 0) {
        raise_floor(&world->epochs.floors, op, reply);
    }
    if (reply->code == 0 && op->is_probe && reply->index > check->live_index) {
        check->live_index = reply->index;
    }
}

/* ---- events ---- */

static void follow(struct follower *follower, uint64_t session)
{
    free(follower->covered);
    *follower = (struct follower){.session = session};
}

void check_session_open(struct world *world, unsigned client, uint64_t session)
{
    follow(&world->check->followers[client], session);
}

void check_session_lost(struct world *world, unsigned client, uint64_t session)
{
    (void)session;
    follow(&world->check->followers[client], 0);
}

void check_resync(struct world *world, unsigned client)
{
    world->check->followers[client].resyncing = true;
}

static struct vxc_slice slice_of(struct vxc_bytes bytes)
{
    return vxc_slice(bytes.data, bytes.size);
}

static uint64_t hash_of_list(struct vxc_rows rows)
{
    struct vxc_bytes node_id;
    struct vxc_bytes info; /* seq u64, data with its length */
    uint64_t hash = 0;

    while (vxc_rows_next(&rows, &node_id, &info)) {
        hash =
            witness_hash_registration(hash, slice_of(node_id), vxc_load_u64(info.data),
                                      vxc_slice((const uint8_t *)info.data + 12, info.size - 12));
    }
    return hash;
}

static uint64_t hash_of_members(struct vxc_rows rows)
{
    struct vxc_bytes node_id;
    struct vxc_bytes none;
    uint64_t hash = 0;

    while (vxc_rows_next(&rows, &node_id, &none)) {
        hash = witness_hash_registration(hash, slice_of(node_id), 0, vxc_slice(NULL, 0));
    }
    return hash;
}

/* `ordinal` is the notice's, which callers are not told. */
static bool is_same_event(const struct event_seen *event, const struct vxc_notice *notice,
                          uint64_t ordinal)
{
    return event->index == notice->index && event->ordinal == ordinal &&
           event->type == (uint32_t)notice->type && event->watch == notice->id &&
           event->hash == witness_hash_event(slice_of(notice->name), slice_of(notice->key),
                                             slice_of(notice->value));
}

static bool is_same_list(const struct event_seen *a, const struct event_seen *b)
{
    return a->type == b->type && a->watch == b->watch && a->address == b->address;
}

static bool is_covered(const struct follower *follower, size_t at)
{
    return at < follower->covered_count && follower->covered[at];
}

/* A list of registrations is that of its event or of a later one, and then covers all up to it. */
static bool cover(struct follower *follower, const struct event_seen *events, size_t count,
                  uint64_t list)
{
    bool found = false;

    if (follower->covered_count < count) {
        follower->covered = sim_must(realloc(follower->covered, count * sizeof(bool)));
    }
    while (follower->covered_count < count) {
        follower->covered[follower->covered_count++] = false;
    }
    for (size_t i = count; i-- > follower->at;) {
        if (is_same_list(&events[i], &events[follower->at])) {
            found = found || events[i].list == list;
            follower->covered[i] = follower->covered[i] || found;
        }
    }
    return found;
}

static bool has_right_view(struct world *world, unsigned client, const struct event_seen *events,
                           size_t count, const struct vxc_notice *notice)
{
    struct follower *follower = &world->check->followers[client];
    const struct event_seen *event = &events[follower->at];
    struct history *history = history_of(&world->clients_of[client]);

    if (event->address == 0) {
        return hash_of_members(notice->view) == (deltas_wanted(client) ? 0 : event->list);
    }
    if (event->delta == 0 || deltas_wanted(client)) {
        return hash_of_list(notice->view) == (event->delta != 0 ? event->delta : event->list);
    }
    /* The history has no changes from after the end of the session. */
    return cover(follower, events, count, hash_of_list(notice->view)) ||
           history_had_marked_list(history, event, hash_of_list(notice->view)) ||
           !history_has_session(history, follower->session);
}

/* Does a later list of the same address follow? It has all that this one tells, and may be told
 * alone. */
static bool is_outdated(const struct follower *follower, unsigned client,
                        const struct event_seen *events, size_t count)
{
    const struct event_seen *event = &events[follower->at];

    if (event->type != VXC_EVENT_REGISTRATIONS || (event->delta != 0 && deltas_wanted(client))) {
        return false;
    }
    for (size_t at = follower->at + 1; at < count; at++) {
        if (is_same_list(&events[at], event)) {
            return true;
        }
    }
    return is_covered(follower, follower->at);
}

/* Every event of the session's watches, once and in order, but for outdated lists; after a resync
 * from some later one on. */
void check_notice(struct world *world, unsigned client, uint64_t session,
                  const struct vxc_notice *notice)
{
    struct follower *follower = &world->check->followers[client];
    const uint64_t ordinal = world->clients_of[client].core->session.event_ordinal;
    struct history *history = history_of(&world->clients_of[client]);
    const struct event_seen *events;
    size_t count;

    if (notice->watched == 0 || session == 0) {
        return;
    }
    events = history_events(history, session, &count);
    while (follower->at < count && !is_same_event(&events[follower->at], notice, ordinal) &&
           (follower->resyncing || is_outdated(follower, client, events, count) ||
            (events[follower->at].address != 0 && !history_has_session(history, session)))) {
        follower->at++;
    }
    follower->resyncing = false;
    if (follower->at >= count || !is_same_event(&events[follower->at], notice, ordinal) ||
        !has_right_view(world, client, events, count, notice)) {
        const struct event_seen none = {0};
        const struct event_seen *next = follower->at < count ? &events[follower->at] : &none;

        sim_violation(world,
                      "events: client %u (session %" PRIu64 ") got type %d of index %" PRIu64
                      " for watch %" PRIu64 " as its event %zu; the history has type %u of index "
                      "%" PRIu64 " for watch %" PRIu64,
                      client, session, notice->type, notice->index, notice->id, follower->at,
                      next->type, next->index, next->watch);
    }
    follower->at++;
}

/* ---- the end ---- */

void check_liveness_begin(struct world *world)
{
    world->check->healed_ns = world->now_ns;
    world->check->live_index = 0;
}

/* A node that has not applied `index`, 0 = there is none. */
static uint64_t who_lags(const struct world *world, uint64_t index)
{
    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        const struct node *node = &world->nodes[id];

        if (node->voted && !node->removed && !node->lost && !node_is_hung(node) &&
            (!node->up || vxc_fsm_applied_index(node->fsm) < index)) {
            return id;
        }
    }
    return 0;
}

bool check_is_live(struct world *world)
{
    const struct check *check = world->check;
    const uint64_t laggard = who_lags(world, check->live_index);

    if (check->live_index != 0 && laggard == 0) {
        return true;
    }
    if (world->now_ns - check->healed_ns > LIVE_S * (uint64_t)SIM_S) {
        if (check->live_index == 0) {
            sim_violation(world, "liveness: no write has succeeded in %d s after healing", LIVE_S);
        }
        sim_violation(world,
                      "liveness: %d s after healing node %" PRIu64 " has applied %" PRIu64
                      " of %" PRIu64 " entries",
                      LIVE_S, laggard,
                      world->nodes[laggard].up ? vxc_fsm_applied_index(world->nodes[laggard].fsm)
                                               : 0,
                      check->live_index);
    }
    for (unsigned i = 0; i < world->client_count; i++) {
        load_probe(&world->clients_of[i]);
    }
    return false;
}

static bool has_all_events(const struct world *world, unsigned client)
{
    const struct follower *follower = &world->check->followers[client];
    size_t count;

    if (follower->session == 0 || vxc_core_session(world->clients_of[client].core, NULL) == 0) {
        return true;
    }
    (void)history_events(witness_current(world->witness), follower->session, &count);
    while (count > follower->at && is_covered(follower, count - 1)) {
        count--;
    }
    return follower->at == count || follower->resyncing;
}

bool check_is_quiet(struct world *world)
{
    for (unsigned i = 0; i < world->client_count; i++) {
        if (load_pending(&world->clients_of[i]) > 0 || !has_all_events(world, i)) {
            return false;
        }
    }
    return pipeline_is_idle(world) && !history_has_backlog(witness_current(world->witness)) &&
           who_lags(world, history_applied(witness_current(world->witness))) == 0;
}

struct digest {
    uint64_t index, value;
};

static void take_digest(struct node *node, void *data)
{
    struct digest *digest = data;

    vxc_replica_commit_and_wait(node->replica);
    digest->index = vxc_store_meta(node->store)->applied_index;
    digest->value = vxc_store_digest(node->store);
}

void check_end(struct world *world)
{
    const uint64_t applied = history_applied(witness_current(world->witness));
    const uint64_t expected = history_digest(witness_current(world->witness));

    for (unsigned i = 0; i < world->client_count; i++) {
        beliefs_check_errors(&world->clients_of[i]);
        if (!has_all_events(world, i)) {
            size_t count;

            (void)history_events(witness_current(world->witness),
                                 world->check->followers[i].session, &count);
            sim_violation(world, "events: client %u got %zu of %zu events of its session", i,
                          world->check->followers[i].at, count);
        }
    }
    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        struct node *node = &world->nodes[id];
        struct digest digest = {0};

        if (!node->voted || node->removed || node->lost || !node_run(node, take_digest, &digest)) {
            continue;
        }
        if (digest.index == applied && digest.value != expected) {
            sim_violation(world,
                          "digest: node %" PRIu64 " has %016" PRIx64 " at entry %" PRIu64
                          ", the history gives %016" PRIx64,
                          id, digest.value, applied, expected);
        }
    }
}
