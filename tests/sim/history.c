#include "history.h"

#include "access/access.h"
#include "base/check.h"
#include "fsm/cluster/site.h"
#include "fsm/expiry/expiry.h"
#include "fsm/expiry/reclaim.h"
#include "fsm/tenants/limit.h"
#include "fsm/tenants/shortfall.h"
#include "queues.h"
#include "replay.h"
#include "sites/sites.h"
#include "unit/fsm/model.h"
#include "unit/fsm/recipients.h"
#include "versions.h"
#include "witness.h"
#include "world.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { MAP_SIZE = 256 * 1024 * 1024, CLEAN_BYTES = 64 * 1024 * 1024, COMMANDS_MAX = 4096 };

struct session_events {
    uint64_t session;
    struct event_seen *events;
    size_t count, room;
};

/* The list of an address just after a mark has hidden registrations. No event has it. */
struct marked_list {
    uint64_t index, address, list;
};

struct history {
    struct world *world;
    struct entry *last;
    uint64_t applied;
    uint64_t stamp_lag_ms; /* of cluster_time_check_stamp() */

    struct vxc_store *store;
    struct vxc_table *table;
    struct vxc_fsm *fsm;
    struct model *model;
    struct vxc_command commands[COMMANDS_MAX]; /* of the entry being replayed */
    uint32_t command_count;
    uint64_t owned; /* by all sessions, before the current command */

    struct outcome *outcomes; /* hash by session and sequence */
    size_t outcome_count, outcome_room;
    struct versions *versions;
    struct queues *queues;
    struct session_events *sessions; /* by session id, rising */
    size_t session_count, session_room;
    struct vxc_buffer addresses;    /* of the events so far, each as u32 length + bytes */
    struct vxc_buffer marked_lists; /* struct marked_list */
};

/* ---- outcomes ---- */

static struct outcome *outcome_place(const struct history *h, uint64_t session, uint64_t sequence)
{
    size_t at = (size_t)((session * 0x9e3779b97f4a7c15u + sequence * 0xc2b2ae3d27d4eb4fu) >> 20) &
                (h->outcome_room - 1);

    while (h->outcomes[at].session != 0 &&
           (h->outcomes[at].session != session || h->outcomes[at].sequence != sequence)) {
        at = (at + 1) & (h->outcome_room - 1);
    }
    return &h->outcomes[at];
}

static void outcomes_grow(struct history *h)
{
    struct outcome *old = h->outcomes;
    const size_t room = h->outcome_room;

    h->outcome_room = room == 0 ? 4096 : 2 * room;
    h->outcomes = sim_must(calloc(h->outcome_room, sizeof *h->outcomes));
    for (size_t i = 0; i < room; i++) {
        if (old[i].session != 0) {
            *outcome_place(h, old[i].session, old[i].sequence) = old[i];
        }
    }
    free(old);
}

const struct outcome *history_outcome(const struct history *h, uint64_t session, uint64_t sequence)
{
    const struct outcome *outcome = outcome_place(h, session, sequence);

    return outcome->session == 0 ? NULL : outcome;
}

static void take_token(struct history *h, uint64_t session, uint64_t token)
{
    queues_take_token(h->queues, session, token);
    epochs_take_token(h->world, h->last->term, token);
}

static void note_acquire(struct history *h, const struct vxc_command *c,
                         const struct vxc_result *result)
{
    if (result->code == 0 && result->found) {
        take_token(h, c->session, result->token);
    } else if (result->code == 0 && result->number > 0) {
        queues_wait(h->queues, witness_hash(c->name) ^ c->namespace_id, c->session, c->sequence);
    }
}

static void note_outcome(struct history *h, uint32_t position, const struct vxc_command *c,
                         const struct vxc_result *result)
{
    struct outcome *outcome;

    if (c->session == 0 || c->sequence == 0 || result->replayed || result->code == VXC_EBUSY) {
        return; /* the response cache refuses with VXC_EBUSY, and the client retries */
    }
    if (2 * h->outcome_count >= h->outcome_room) {
        outcomes_grow(h);
    }
    outcome = outcome_place(h, c->session, c->sequence);
    if (outcome->session != 0) {
        if (result->code != VXC_ESEQUENCE && result->code != VXC_ESESSION &&
            result->code != VXC_ECONFLICT) {
            sim_violation(h->world,
                          "exactly once: sequence %" PRIu64 " of session %" PRIu64
                          " took effect at %" PRIu64 " and again at %" PRIu64,
                          c->sequence, c->session, outcome->index, result->index);
        }
        return;
    }
    if (c->op == VXC_OP_LOCK_ACQUIRE) {
        note_acquire(h, c, result);
    }
    h->outcome_count++;
    *outcome = (struct outcome){
        .session = c->session,
        .sequence = c->sequence,
        .index = h->applied,
        .position = position,
        .op = c->op,
        .queued = c->op == VXC_OP_LOCK_ACQUIRE && result->code == 0 && !result->found &&
                  result->number > 0,
        .found = result->found,
        .has_value = result->value.data != NULL,
        .code = result->code,
        .number = result->number,
        .token = result->token,
        .value = result->value.data == NULL ? 0 : witness_hash(result->value),
    };
}

/* ---- events ---- */

static struct session_events *events_of(struct history *h, uint64_t session)
{
    size_t at = h->session_count;

    while (at > 0 && h->sessions[at - 1].session > session) {
        at--;
    }
    if (at > 0 && h->sessions[at - 1].session == session) {
        return &h->sessions[at - 1];
    }
    if (h->session_count == h->session_room) {
        h->session_room = h->session_room == 0 ? 64 : 2 * h->session_room;
        h->sessions = sim_must(realloc(h->sessions, h->session_room * sizeof *h->sessions));
    }
    memmove(&h->sessions[at + 1], &h->sessions[at],
            (h->session_count - at) * sizeof h->sessions[0]);
    h->session_count++;
    h->sessions[at] = (struct session_events){.session = session};
    return &h->sessions[at];
}

const struct event_seen *history_events(const struct history *h, uint64_t session, size_t *count)
{
    for (size_t i = h->session_count; i-- > 0;) {
        if (h->sessions[i].session == session) {
            *count = h->sessions[i].count;
            return h->sessions[i].events;
        }
    }
    *count = 0;
    return NULL;
}

static void note_lock_event(struct history *h, const struct received_event *e)
{
    struct outcome *outcome = outcome_place(h, e->session, e->ticket);

    if (outcome->session == 0 || !outcome->queued) {
        sim_violation(h->world,
                      "lock: session %" PRIu64 " is told of ticket %" PRIu64
                      ", which does not wait",
                      e->session, e->ticket);
    }
    if (e->type == VXC_EVENT_LOCK_GRANTED) {
        model_note_grant(h->model, e->session, e->ticket);
        queues_grant(h->queues, h->fsm, e->session, e->ticket);
        take_token(h, e->session, e->token);
    } else {
        queues_leave(h->queues, e->session, e->ticket);
    }
    outcome->queued = false;
    outcome->number = 0;
    outcome->found = e->type == VXC_EVENT_LOCK_GRANTED;
    outcome->token = e->token;
    outcome->code = e->type == VXC_EVENT_LOCK_CANCELED ? VXC_ECANCELED : 0;
}

static uint64_t hash_of_members(struct vxc_slice view)
{
    struct vxc_list list = {0};
    struct vxc_slice node_id;
    uint64_t hash = 0;

    (void)vxc_list_read_items(view, &list); /* stays empty for other events */
    while (vxc_list_next_item(&list, &node_id)) {
        hash = witness_hash_registration(hash, node_id, 0, vxc_slice(NULL, 0));
    }
    return hash;
}

static uint64_t hash_of_list(uint64_t hash, struct vxc_slice view)
{
    struct vxc_list list;
    struct vxc_slice node_id;
    struct vxc_slice second; /* seq u64, data */

    if (vxc_list_read_items(view, &list) != 0) {
        return 0;
    }
    while (vxc_list_next_item(&list, &node_id) && vxc_list_next_item(&list, &second)) {
        hash = witness_hash_registration(hash, node_id, vxc_load_u64(second.data),
                                         vxc_slice(second.data + 8, second.size - 8));
    }
    return hash;
}

static void note_address(struct history *h, struct vxc_slice name)
{
    struct vxc_slice rest = vxc_buffer_slice(&h->addresses);
    struct vxc_slice known;

    while (vxc_list_next(&rest, &known) == 0) {
        if (vxc_slice_equal(known, name)) {
            return;
        }
    }
    vxc_check(vxc_buffer_put_bytes(&h->addresses, name) == 0);
}

static void note_marked_lists(struct history *h, const struct vxc_command *c)
{
    struct vxc_slice rest = vxc_buffer_slice(&h->addresses);
    struct vxc_command get = {.op = VXC_OP_REGISTRATION_GET};
    struct vxc_result result;

    if (!history_marks_sessions(h->world) ||
        (c->op != VXC_OP_SESSION_CLOSE && c->op != VXC_OP_SESSION_EXPIRE &&
         c->op != VXC_OP_NODE_LEAVE && c->op != VXC_OP_REGISTRATION_RESYNC)) {
        return;
    }
    while (vxc_list_next(&rest, &get.name) == 0) {
        vxc_fsm_query(h->fsm, &get, &result);
        const struct marked_list marked = {.index = h->applied,
                                           .address = witness_hash(get.name),
                                           .list = hash_of_list(0, result.value)};

        vxc_check(vxc_buffer_append(&h->marked_lists, &marked, sizeof marked) == 0);
    }
}

bool history_had_marked_list(const struct history *h, const struct event_seen *event, uint64_t list)
{
    const struct marked_list *lists = (const void *)h->marked_lists.data;

    for (size_t i = h->marked_lists.size / sizeof *lists;
         i-- > 0 && lists[i].index >= event->index;) {
        if (lists[i].address == event->address && lists[i].list == list) {
            return true;
        }
    }
    return false;
}

static void on_received(void *data, const struct received_event *e)
{
    const bool of_address = e->type == VXC_EVENT_REGISTRATIONS;
    const struct vxc_slice none = {NULL, 0};
    struct history *h = data;
    struct session_events *s;

    if (e->type == VXC_EVENT_LOCK_GRANTED || e->type == VXC_EVENT_LOCK_TIMEOUT ||
        e->type == VXC_EVENT_LOCK_CANCELED) {
        note_lock_event(h, e);
        return;
    }
    if (e->kind == 0) {
        return;
    }
    if (of_address) {
        note_address(h, e->name);
    }
    s = events_of(h, e->session);
    if (s->count == s->room) {
        s->room = s->room == 0 ? 64 : 2 * s->room;
        s->events = sim_must(realloc(s->events, s->room * sizeof *s->events));
    }
    s->events[s->count++] = (struct event_seen){
        .index = e->index,
        .ordinal = e->ordinal,
        .watch = e->watch,
        .token = e->token,
        .number = e->number,
        .hash =
            witness_hash_event(e->name, of_address ? none : e->key, of_address ? none : e->value),
        .address = of_address ? witness_hash(e->name) : 0,
        .list = of_address ? hash_of_list(0, e->view) : hash_of_members(e->view),
        .delta = of_address && e->is_delta ? hash_of_list(hash_of_list(0, e->key), e->value) : 0,
        .type = (uint32_t)e->type,
    };
}

/* A due value can expire even in an entry that holds expiry: by a write to its
 * key, by an EXPIRE command, or because its map is not watched. It gets the entry's last position,
 * so that a read within the entry may still see it. */
static void expire_if_overdue(struct history *h, const struct vxc_command *target)
{
    if (versions_expire_if_overdue(h->versions, h->applied, h->command_count, target)) {
        model_expire_overdue(h->model, target);
    }
}

static void on_event(void *data, const struct vxc_event *event)
{
    struct history *h = data;

    if (event->type == VXC_EVENT_EXPIRE) {
        expire_if_overdue(h, &(struct vxc_command){.name = event->name, .key = event->key});
    }
    if (h->world->access != NULL) {
        access_on_event(h->world, event);
    } else if (event->kind == VXC_WATCH_MAP && !versions_note_event(h->versions, event)) {
        sim_violation(h->world,
                      "expiry: the event at entry %" PRIu64 " is early, repeated or out of order",
                      h->applied);
    } else {
        recipients_each(h->fsm, event, h, on_received);
    }
}

bool history_has_session(struct history *h, uint64_t session)
{
    struct vxc_session_view view;

    return vxc_fsm_session(h->fsm, session, &view) == 0;
}

bool history_is_spared(struct history *h, uint64_t session)
{
    struct vxc_session_view view;

    return vxc_fsm_session(h->fsm, session, &view) == 0 && view.locks_held > 0 &&
           view.registrations == 0;
}

struct vxc_slice history_node_info(struct history *h, uint64_t session)
{
    struct vxc_command query = {.op = VXC_OP_NODE_GET};
    struct vxc_session_view view;
    struct vxc_result result = {0};

    if (vxc_fsm_session(h->fsm, session, &view) == 0 && view.node_id.size > 0) {
        query.namespace_id = view.node_namespace;
        query.key = view.node_id;
        vxc_fsm_query(h->fsm, &query, &result);
    }
    return result.value;
}

uint64_t history_lock_token(struct history *h, uint64_t session, const char *name)
{
    struct vxc_command query = {
        .op = VXC_OP_LOCK_HELD, .session = session, .name = vxc_slice_of_string(name)};
    struct vxc_session_view view;
    struct vxc_result result;

    if (vxc_fsm_session(h->fsm, session, &view) != 0) {
        return 0;
    }
    query.namespace_id = view.namespace_id;
    vxc_fsm_query(h->fsm, &query, &result);
    return result.found ? result.token : 0;
}

/* ---- results ---- */

static void ask_model(struct history *h, const struct vxc_command *c, const struct vxc_result *real)
{
    struct model_result expected = {0};
    const struct vxc_result *model = &expected.result;

    model_apply(h->model, c, real, &expected);
    if (real->code != model->code || real->found != model->found ||
        real->replayed != model->replayed || real->number != model->number ||
        real->token != model->token || (real->value.data == NULL) != (model->value.data == NULL) ||
        !vxc_slice_equal(real->value, model->value)) {
        sim_violation(
            h->world,
            "state machine: %s at entry %" PRIu64 " (session %" PRIu64 ", sequence %" PRIu64
            "): code %d found %d replayed %d number %" PRId64 " token %" PRIu64
            ", the model says code %d found %d replayed %d number %" PRId64 " token %" PRIu64,
            vxc_op_name(c->op), h->applied, c->session, c->sequence, real->code, real->found,
            real->replayed, real->number, real->token, model->code, model->found, model->replayed,
            model->number, model->token);
    }
    vxc_buffer_free(&expected.value);
}

static void trace_result(const struct history *h, uint32_t position, const struct vxc_result *r)
{
    struct vxc_buffer line = {0};

    if (h->world->options.trace && h->last->history == h &&
        vxc_command_describe(&h->commands[position], &line) == 0) {
        printf("  %" PRIu64 ".%u %.*s -> code %d found %d number %" PRId64 " token %" PRIu64 "%s\n",
               h->applied, position, (int)line.size, (const char *)line.data, r->code, r->found,
               r->number, r->token, r->replayed ? " replayed" : "");
    }
    vxc_buffer_free(&line);
}

static void check_removal(struct history *h, const struct vxc_command *c)
{
    const uint64_t before = h->owned;
    struct vxc_fsm_stats stats;

    vxc_fsm_stats(h->fsm, &stats);
    h->owned = stats.registrations + stats.watches + stats.locks_held + stats.nodes;
    h->world->counts.reclaims += h->last->history == h && c->op == VXC_OP_RECLAIM;
    if (c->op != VXC_OP_RECLAIM && before > h->owned + history_removal_items(h->world) + 1) {
        sim_violation(h->world, "removal: %s at entry %" PRIu64 " removes %" PRIu64 " items",
                      vxc_op_name(c->op), h->applied, before - h->owned);
    }
}

/* The model accepts that a write waits for marked rows, because it has none. */
static void check_limit(struct history *h, const struct vxc_command *c, const struct vxc_result *r)
{
    struct vxc_limit_view limit;

    h->world->counts.limit_refusals += r->text == vxc_text_namespace_bytes && !r->replayed;
    if (r->text != vxc_text_removal_pending) {
        return;
    }
    h->world->counts.shortfalls++;
    if (!vxc_fsm_namespace_limit(h->fsm, c->namespace_id, &limit) ||
        (int64_t)limit.used + model_growth(h->model, c) <= (int64_t)limit.limit) {
        sim_violation(h->world, "limit: %s at entry %" PRIu64 " fits, but must wait",
                      vxc_op_name(c->op), h->applied);
    }
}

static void on_result(void *data, uint32_t position, const struct vxc_result *result)
{
    struct history *h = data;
    const struct vxc_command *c = &h->commands[position];

    vxc_check(position < h->command_count);
    trace_result(h, position, result);
    check_removal(h, c);
    if (vxc_fsm_format(h->fsm) < VXC_FORMAT_SERVED_MIN && c->op != VXC_OP_BOOTSTRAP &&
        c->op != VXC_OP_UPGRADE) {
        sim_violation(h->world, "format: %s at entry %" PRIu64 " is served in state format %u",
                      vxc_op_name(c->op), h->applied, vxc_fsm_format(h->fsm));
    }
    h->world->counts.upgrades +=
        h->last->history == h && c->op == VXC_OP_UPGRADE && position == 0 && result->found;
    if (h->world->access != NULL) {
        access_on_result(h->world, h->applied, c, result);
        return;
    }
    if (result->code == 0 && !result->replayed) {
        expire_if_overdue(h, c);
    }
    check_limit(h, c, result);
    ask_model(h, c, result);
    h->world->counts.withdrawals +=
        c->op == VXC_OP_SESSION_EXPIRE && c->flags == VXC_COMMAND_WITHDRAW;
    h->world->counts.node_marks += c->op == VXC_OP_NODE_SET_INFO && result->code == 0;
    h->world->counts.spared_holders += c->op == VXC_OP_SESSION_EXPIRE &&
                                       c->flags == VXC_COMMAND_WITHDRAW_IF_HOLDER && !result->found;
    h->world->counts.recalled_acquires +=
        c->op == VXC_OP_LOCK_ACQUIRE && result->replayed && result->index == h->applied;
    if (c->op == VXC_OP_SESSION_OPEN && result->code == 0) {
        (void)events_of(h, result->token);
    }
    note_outcome(h, position + 1, c, result);
    if (result->code == 0 && !result->replayed) {
        versions_note(h->versions, h->applied, position + 1, c, result);
    }
    note_marked_lists(h, c); /* last, because a query invalidates the result */
}

/* ---- replay ---- */

static void decode_commands(struct history *h, struct vxc_slice entry, uint64_t written_ms)
{
    struct vxc_entry_head head;
    struct vxc_fsm_stats stats;
    struct vxc_slice rest, bytes;

    vxc_check(vxc_entry_read_head(entry, &head, &rest) == 0);
    vxc_check(head.count <= COMMANDS_MAX);
    h->command_count = head.count;
    for (uint32_t i = 0; i < head.count; i++) {
        vxc_check(vxc_entry_next(&rest, &bytes) == 0);
        vxc_check(vxc_command_decode(bytes, &h->commands[i]) == 0);
    }
    cluster_time_check_stamp(h->world, h->applied, head.stamp_ms, written_ms, &h->stamp_lag_ms);
    vxc_fsm_stats(h->fsm, &stats);
    const bool holds_expiry = (head.flags & VXC_ENTRY_HOLDS_EXPIRY) != 0 && stats.watches > 0;

    model_begin_entry(h->model, h->applied, head.stamp_ms, holds_expiry);
    versions_begin_entry(h->versions, h->applied, head.stamp_ms, holds_expiry);
}

static void check_epoch_start(struct history *h)
{
    for (size_t i = 0; i < h->session_count; i++) {
        if (history_has_session(h, h->sessions[i].session)) {
            sim_violation(h->world, "failover: session %" PRIu64 " survives it",
                          h->sessions[i].session);
        }
    }
    sites_on_epoch(h->world, h->last, vxc_fsm_last_failover(h->fsm));
}

/* Expires the overdue values that the state no longer shows. Returns the number of the others. */
static uint64_t follow_overdue_values(struct history *h)
{
    struct vxc_command query = {.op = VXC_OP_MAP_CONTAINS};
    uint64_t visible = 0;

    for (unsigned cursor = 0; versions_next_overdue(h->versions, &cursor, &query);) {
        struct vxc_result result = {0};

        vxc_fsm_query(h->fsm, &query, &result);
        visible += result.found;
        if (!result.found) {
            expire_if_overdue(h, &query);
        }
    }
    return visible;
}

/* Every expired value has either been removed as such, with its event, or is in the backlog. The
 * backlog also counts the values that are due but still visible. */
static void check_expiries(struct history *h)
{
    const uint64_t overdue = follow_overdue_values(h);
    const uint64_t expected = versions_expiries(h->versions) + overdue;
    struct vxc_fsm_stats stats;
    uint64_t backlog;

    (void)vxc_fsm_count_reclaimable(h->fsm); /* completes, because it has no work limit */
    backlog = vxc_fsm_expired_rows(h->fsm);
    vxc_fsm_stats(h->fsm, &stats);
    h->world->counts.deferred_expiries += h->last->history == h && backlog > 0;
    if (h->world->access == NULL && stats.expired_rows_total + backlog != expected) {
        sim_violation(h->world,
                      "expiry: %" PRIu64 " values have expired at entry %" PRIu64 ", but %" PRIu64
                      " are removed and %" PRIu64 " wait",
                      expected, h->applied, stats.expired_rows_total, backlog);
    }
}

bool history_has_backlog(const struct history *h)
{
    return vxc_fsm_has_expired_rows(h->fsm) || vxc_fsm_rows_ready_to_reclaim(h->fsm) != 0;
}

bool history_marks_sessions(const struct world *world)
{
    return world->seed % 5 == 2 && (world->options.workload == SIM_WORKLOAD_DATA ||
                                    world->options.workload == SIM_WORKLOAD_SITES);
}

uint64_t history_removal_items(const struct world *world)
{
    if (world->options.workload == SIM_WORKLOAD_LIMITED) {
        return VXC_REAP_ROWS_PER_ENTRY / 2;
    }
    return history_marks_sessions(world) ? 2 : VXC_REMOVAL_ITEMS_PER_ENTRY;
}

__typeof__(vxc_fsm_create) __real_vxc_fsm_create, __wrap_vxc_fsm_create;

/* Every state machine needs the same limit, including the one that a replay creates. */
int __wrap_vxc_fsm_create(struct vxc_table *table, struct vxc_fsm **fsm, struct vxc_error *err)
{
    const int rv = __real_vxc_fsm_create(table, fsm, err);

    if (rv == 0) {
        vxc_fsm_set_removal_items_max(*fsm, history_removal_items(sim_world));
    }
    return rv;
}

static void apply_entry(struct history *h, struct entry *entry)
{
    const struct vxc_slice bytes = vxc_slice(entry->bytes, entry->size);
    const uint64_t index = entry->index;
    struct vxc_error err = {0};

    if (entry->type != VXC_LOG_COMMAND) {
        vxc_fsm_skip_entry(h->fsm, index, entry->term);
        return;
    }
    decode_commands(h, bytes, entry->written_ms);
    if (vxc_fsm_apply(h->fsm, index, entry->term, bytes, false, 0, NULL, NULL, &err) != 0) {
        sim_violation(h->world, "entry %" PRIu64 " cannot be applied: %s", index, err.text);
    }
    check_expiries(h);
    if (vxc_fsm_checkpoint_index(h->fsm) == index && !entry->is_checkpoint) {
        h->world->counts.checkpoints++;
        entry->is_checkpoint = true;
    }
    vxc_table_end_turn(h->table);
}

void history_append(struct history *h, struct entry *entry)
{
    vxc_check(entry->index == h->applied + 1);
    h->applied = entry->index;
    h->last = entry;
    model_skip_epochs(h->model, vxc_term_epoch(entry->term) - vxc_term_epoch(entry->parent_term));
    apply_entry(h, entry);
    entry->format = vxc_fsm_bootstrapped(h->fsm) ? vxc_fsm_format(h->fsm) : 0;
    if (!entry->has_digest &&
        (entry->is_checkpoint || replay_wants_digest(h->world, entry->index))) {
        entry->has_digest = true;
        entry->digest = history_digest(h);
    }
    if (entry->history == h && !vxc_terms_share_epoch(entry->term, entry->parent_term)) {
        check_epoch_start(h);
    }
}

static void replay_up_to(struct history *h, struct entry *last)
{
    struct entry **path = sim_must(calloc(last->index, sizeof(struct entry *)));

    for (struct entry *e = last; e != NULL; e = witness_parent(h->world->witness, e)) {
        path[e->index - 1] = e;
    }
    for (uint64_t i = 0; i < last->index; i++) {
        history_append(h, path[i]);
    }
    free((void *)path);
}

/* ---- all of it ---- */

struct history *history_create(struct world *world, struct entry *last)
{
    struct history *h = sim_must(calloc(1, sizeof *h));
    struct vxc_store_options options = {.map_size = MAP_SIZE, .synchronous = true};
    struct vxc_fsm_hooks hooks = {.data = h, .on_result = on_result, .on_event = on_event};
    struct vxc_error err = {0};
    char path[300];

    h->world = world;
    outcomes_grow(h);
    h->versions = versions_create();
    h->queues = queues_create(world);
    h->model = model_create();
    (void)snprintf(path, sizeof path, "%s/history-%" PRIu64, world->folder, world->counts.forks);
    if (vxc_store_open(path, &options, &h->store, &err) != 0 ||
        vxc_table_create(h->store, CLEAN_BYTES, &h->table) != 0 ||
        vxc_fsm_create(h->table, &h->fsm, &err) != 0) {
        sim_broken("a history: %s", err.text);
    }
    vxc_fsm_set_hooks(h->fsm, &hooks);
    if (history_marks_sessions(world)) {
        model_follow_grants(h->model);
    }
    if (last != NULL) {
        replay_up_to(h, last);
    }
    return h;
}

struct entry *history_last(const struct history *h)
{
    return h->last;
}

uint64_t history_applied(const struct history *h)
{
    return h->applied;
}

const struct version *history_versions(struct history *h, char what, const char *name,
                                       const char *key, size_t *count)
{
    return versions_of(h->versions, what, name, key, count);
}

uint64_t history_digest(struct history *h)
{
    struct vxc_store_meta meta = {0};

    vxc_fsm_flush(h->fsm, &meta);
    vxc_table_freeze(h->table, &meta);
    while (vxc_table_has_frozen_batch(h->table)) {
        if (vxc_store_collect_finished_commit(h->store)) {
            vxc_table_finish_commit(h->table);
        }
    }
    return vxc_store_digest(h->store);
}
