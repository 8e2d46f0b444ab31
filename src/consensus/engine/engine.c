#include "consensus/engine/internal.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/planted.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>

static const char *const event_names[] = {
    [RAFT_START] = "start",
    [RAFT_RECEIVE] = "receive",
    [RAFT_PERSISTED_ENTRIES] = "persisted entries",
    [RAFT_PERSISTED_SNAPSHOT] = "persisted snapshot",
    [RAFT_CONFIGURATION] = "configuration",
    [RAFT_SNAPSHOT] = "trimmed",
    [RAFT_TIMEOUT] = "timeout",
    [RAFT_SUBMIT] = "submit",
    [RAFT_TRANSFER] = "transfer",
};

static struct vxc_engine *mutable_engine(const struct vxc_engine *engine)
{
    /* Some libraft getters take a non-const struct although they only read it. */
    return (struct vxc_engine *)(uintptr_t)engine;
}

static bool has_flag(const struct raft_update *update, unsigned flag)
{
    return (update->flags & flag) != 0;
}

/* ---- carrying out libraft's updates ---- */

static struct vxc_engine_entry convert_entry(const struct raft_entry *entry)
{
    return (struct vxc_engine_entry){
        .term = entry->term,
        .type = (uint16_t)entry->type,
        .payload = vxc_slice(entry->buf.base, entry->buf.len),
    };
}

static void call_append_hook(struct vxc_engine *engine, const struct raft_update *update)
{
    uint32_t count = update->entries.n;
    struct vxc_engine_entry *entries = vxc_calloc((size_t)count, sizeof *entries);

    vxc_exit_unless_allocated(entries != NULL, "accepted Raft log entries");
    for (uint32_t i = 0; i < count; i++) {
        entries[i] = convert_entry(&update->entries.batch[i]);
    }
    engine->options.append(engine->options.data, update->entries.index, entries, count);
    vxc_free(entries);
    raft_free(update->entries.batch[0].batch);
}

static void call_install_hook(struct vxc_engine *engine, const struct raft_update *update,
                              struct vxc_slice configuration)
{
    engine->installing = true;
    engine->snapshot = update->snapshot.metadata;
    raft_free(update->snapshot.chunk.base);
    engine->options.install(engine->options.data,
                            &(struct vxc_log_base){
                                .index = engine->snapshot.index,
                                .term = engine->snapshot.term,
                                .configuration_index = engine->snapshot.configuration_index,
                                .configuration = configuration,
                            });
}

static void forget_leader(struct raft *raft)
{
    raft_free(raft->follower_state.current_leader.address);
    raft->follower_state.current_leader.address = NULL;
    raft->follower_state.current_leader.id = 0;
}

int vxc_engine_step(struct vxc_engine *engine, uint64_t now_ms, struct raft_event *event,
                    struct vxc_slice configuration)
{
    const bool is_vote_request =
        event->type == RAFT_RECEIVE && event->receive.message->type == RAFT_REQUEST_VOTE;
    const uint64_t term = vxc_engine_term(engine);
    struct raft_update update = {0};
    int rv;

    engine->now_ms = now_ms > engine->now_ms ? now_ms : engine->now_ms;
    event->time = engine->now_ms;
    event->capacity = CAPACITY;
    rv = raft_step(&engine->raft, event, &update);
    if (rv != 0) {
        if ((event->type == RAFT_SUBMIT &&
             (rv == RAFT_NOTLEADER || rv == RAFT_NOSPACE || rv == RAFT_CANTCHANGE)) ||
            (event->type == RAFT_TRANSFER &&
             (rv == RAFT_NOTLEADER || rv == RAFT_NOTFOUND || rv == RAFT_BADID))) {
            return rv;
        }
        vxc_fatal("Raft engine of node %" PRIu64 ": event \"%s\" failed: %s (term %" PRIu64
                  ", last index %" PRIu64 "); stopping to protect the data",
                  engine->options.node_id, event_names[event->type], raft_strerror(rv),
                  vxc_engine_term(engine), vxc_engine_last_index(engine));
    }
    /* G16: after a vote request with a newer term, libraft would keep reporting the old term's
     * leader. */
    if (is_vote_request && vxc_engine_term(engine) > term &&
        !VXC_PLANTED(g16_leader_outlives_term)) {
        forget_leader(&engine->raft);
    }
    if (has_flag(&update, RAFT_UPDATE_CURRENT_TERM) || has_flag(&update, RAFT_UPDATE_VOTED_FOR)) {
        (void)engine->options.store_vote(engine->options.data, raft_current_term(&engine->raft),
                                         raft_voted_for(&engine->raft));
    }
    if (has_flag(&update, RAFT_UPDATE_ENTRIES) && event->type != RAFT_SUBMIT) {
        call_append_hook(engine, &update);
    }
    if (has_flag(&update, RAFT_UPDATE_SNAPSHOT)) {
        call_install_hook(engine, &update, configuration);
    }
    if (has_flag(&update, RAFT_UPDATE_MESSAGES) || update.messages.n > 0) {
        vxc_engine_send(engine, &update);
    }
    return 0;
}

/* vxc_engine_step() for an event without a snapshot. */
[[nodiscard]] static int step(struct vxc_engine *engine, uint64_t now_ms, struct raft_event *event)
{
    return vxc_engine_step(engine, now_ms, event, vxc_slice(NULL, 0));
}

/* ---- configurations ---- */

void vxc_engine_decode_configuration(struct vxc_slice bytes, struct raft_configuration *out)
{
    struct raft_buffer buffer = {(void *)(uintptr_t)bytes.data, bytes.size};

    /* The bytes were checked by vxc_configuration_decode(): only memory can fail. */
    vxc_exit_unless_allocated(raft_configuration_decode(&buffer, out) == 0, "a Raft configuration");
}

static bool is_sole_voter_in(const struct raft_configuration *configuration, uint64_t id)
{
    bool self = false;

    for (unsigned i = 0; i < configuration->n; i++) {
        if (configuration->servers[i].role == RAFT_VOTER) {
            if (configuration->servers[i].id != id) {
                return false;
            }
            self = true;
        }
    }
    return self;
}

bool vxc_engine_would_elect_itself(const struct vxc_engine *engine)
{
    const struct raft *raft = &engine->raft;

    return raft->state == RAFT_FOLLOWER &&
           is_sole_voter_in(&raft->configuration, engine->options.node_id);
}

/* ---- creation and teardown ---- */

static void *heap_malloc(void *data, size_t size)
{
    (void)data;
    return vxc_malloc(size);
}

static void heap_free(void *data, void *memory)
{
    (void)data;
    vxc_free(memory);
}

static void *heap_calloc(void *data, size_t count, size_t size)
{
    (void)data;
    return vxc_calloc(count, size);
}

static void *heap_realloc(void *data, void *memory, size_t size)
{
    (void)data;
    return vxc_realloc(memory, size);
}

static void *heap_aligned_alloc(void *data, size_t alignment, size_t size)
{
    (void)data;
    return vxc_aligned_malloc(alignment, size);
}

static void heap_aligned_free(void *data, size_t alignment, void *memory)
{
    (void)data;
    (void)alignment;
    vxc_aligned_free(memory);
}

static pthread_once_t allocator_once = PTHREAD_ONCE_INIT;

/* Makes libraft use our allocator. The setting is process-wide, so this runs once. */
static void install_allocator(void)
{
    static struct raft_heap heap = {.malloc = heap_malloc,
                                    .free = heap_free,
                                    .calloc = heap_calloc,
                                    .realloc = heap_realloc,
                                    .aligned_alloc = heap_aligned_alloc,
                                    .aligned_free = heap_aligned_free};

    raft_heap_set(&heap);
}

int vxc_engine_create(const struct vxc_engine_options *options, struct vxc_engine **engine,
                      struct vxc_error *err)
{
    struct vxc_engine *created = vxc_calloc(1, sizeof *created);

    if (created == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory for the Raft engine");
    }
    (void)pthread_once(&allocator_once, install_allocator); /* cannot fail */
    created->options = *options;
    (void)snprintf(created->address, sizeof created->address, "%" PRIu64, options->node_id);
    if (raft_init(&created->raft, NULL, NULL, options->node_id, created->address) != 0) {
        vxc_free(created);
        return vxc_error_set(err, VXC_ENOMEM, "out of memory for the Raft engine");
    }
    created->raft.tracer = NULL; /* the default tracer formats into a static buffer on every step */
    raft_seed(&created->raft, options->seed);
    raft_set_election_timeout(&created->raft, options->election_timeout_ms);
    raft_set_heartbeat_timeout(&created->raft, options->heartbeat_ms);
    raft_set_pre_vote(&created->raft, true);
    raft_set_install_snapshot_timeout(&created->raft, SNAPSHOT_RESEND_MS);
    raft_set_max_inflight_entries(&created->raft, VXC_PEER_INFLIGHT_ENTRIES);
    *engine = created;
    return 0;
}

void vxc_engine_free(struct vxc_engine *engine)
{
    if (engine == NULL) {
        return;
    }
    if (engine->installing) {
        raft_configuration_close(&engine->snapshot.configuration);
    }
    raft_close(&engine->raft, NULL);
    vxc_free(engine);
}

/* Collects the terms and types of the entries. Configuration payloads are copied, because the log
 * may lend only one at a time. *newest receives the last configuration after the base. */
[[nodiscard]] static int load_entries(const struct vxc_engine_start *start,
                                      struct raft_entry *entries, uint64_t count,
                                      struct vxc_configuration *newest, struct vxc_error *err)
{
    uint64_t known = start->base == NULL ? 0 : start->base->configuration_index;

    for (uint64_t i = 0; i < count; i++) {
        uint64_t index = start->first_index + i;
        struct vxc_engine_entry entry = {0};
        int rv = start->entry(start->data, index, &entry, err);

        if (rv != 0) {
            return rv;
        }
        entries[i].term = entry.term;
        entries[i].type = (enum raft_entry_type)entry.type;
        if (entry.type != VXC_LOG_CHANGE) {
            continue;
        }
        struct vxc_configuration configuration;
        if (vxc_configuration_decode(entry.payload, &configuration) != 0 &&
            !VXC_PLANTED(input_log_configuration)) {
            return vxc_error_set(err, VXC_ECORRUPT,
                                 "Raft log entry %" PRIu64 " is not a valid configuration", index);
        }
        entries[i].buf.base = raft_malloc(entry.payload.size);
        if (entries[i].buf.base == NULL) {
            return vxc_error_set(err, VXC_ENOMEM,
                                 "out of memory for the Raft configuration of entry %" PRIu64,
                                 index);
        }
        memcpy(entries[i].buf.base, entry.payload.data, entry.payload.size);
        entries[i].buf.len = entry.payload.size;
        if (index > known) {
            *newest = configuration;
        }
    }
    return 0;
}

static void free_entries(struct raft_entry *entries, uint64_t count)
{
    for (uint64_t i = 0; entries != NULL && i < count; i++) {
        raft_free(entries[i].buf.base);
    }
    vxc_free(entries);
}

/* G3: a sole voter elects itself without incrementing the term, so after a restart two histories
 * could share a term. This increments it durably, before the event that elects the node. */
static int increment_term(const struct vxc_engine *engine, uint64_t *term, uint64_t *voted_for)
{
    *term += 1;
    *voted_for = engine->options.node_id;
    return engine->options.store_vote(engine->options.data, *term, *voted_for);
}

[[nodiscard]] static int validate_start_state(const struct vxc_engine_start *start, uint64_t count,
                                              struct vxc_configuration *newest,
                                              struct vxc_error *err)
{
    if (count > UINT32_MAX) {
        return vxc_error_set(err, VXC_ELIMIT, "the Raft log has too many entries (%" PRIu64 ")",
                             count);
    }
    if (start->base != NULL) {
        vxc_check(start->base->index > 0);
        vxc_check(start->first_index <= start->base->index + 1);
        vxc_check(count == 0 || start->last_index >= start->base->index);
        if (vxc_configuration_decode(start->base->configuration, newest) != 0 &&
            !VXC_PLANTED(input_state_configuration)) {
            return vxc_error_set(err, VXC_ECORRUPT,
                                 "the Raft configuration in the state (index %" PRIu64
                                 ") is corrupt",
                                 start->base->configuration_index);
        }
    } else {
        vxc_check(count == 0 || start->first_index == 1);
    }
    return 0;
}

int vxc_engine_start(struct vxc_engine *engine, uint64_t now_ms,
                     const struct vxc_engine_start *start, struct vxc_error *err)
{
    uint64_t count =
        start->last_index < start->first_index ? 0 : start->last_index - start->first_index + 1;
    struct vxc_configuration newest = {0};
    struct raft_snapshot_metadata metadata;
    struct raft_entry *entries = NULL;
    uint64_t term = start->term;
    uint64_t voted_for = start->voted_for;
    int rv;

    vxc_check(!engine->started);
    rv = validate_start_state(start, count, &newest, err);
    if (rv != 0) {
        return rv;
    }
    if (count > 0) {
        entries = vxc_calloc((size_t)count, sizeof *entries);
        rv = entries == NULL
                 ? vxc_error_set(err, VXC_ENOMEM,
                                 "out of memory for the terms of %" PRIu64 " Raft log entries",
                                 count)
                 : load_entries(start, entries, count, &newest, err);
        if (rv == 0 && start->base == NULL && entries[0].type != RAFT_CHANGE) {
            rv = vxc_error_set(err, VXC_ECORRUPT, "Raft log entry 1 is not a configuration");
        }
        if (rv != 0) {
            free_entries(entries, count);
            return rv;
        }
    }
    if (vxc_configuration_sole_voter(&newest, engine->options.node_id) &&
        !VXC_PLANTED(g3_start_keeps_term)) {
        rv = increment_term(engine, &term, &voted_for);
        if (rv != 0) {
            free_entries(entries, count);
            return vxc_error_set(err, rv, "cannot store the vote: %s", vxc_strerror(rv));
        }
    }
    if (start->base != NULL) {
        metadata.index = start->base->index;
        metadata.term = start->base->term;
        metadata.configuration_index = start->base->configuration_index;
        vxc_engine_decode_configuration(start->base->configuration, &metadata.configuration);
    }
    (void)step(
        engine, now_ms, /* cannot fail: not a submit */
        &(struct raft_event){
            .type = RAFT_START,
            .start = {.term = term,
                      .voted_for = voted_for,
                      .metadata = start->base == NULL ? NULL : &metadata,
                      .start_index = count == 0 && start->base != NULL ? start->base->index + 1
                                                                       : start->first_index,
                      .entries = entries,
                      .n_entries = (unsigned)count},
        });
    if (start->retained_index != 0) {
        vxc_engine_load_retained_terms(engine, start);
    }
    engine->started = true;
    free_entries(entries, count);
    return 0;
}

/* ---- events ---- */

int vxc_engine_submit(struct vxc_engine *engine, uint64_t now_ms,
                      const struct vxc_engine_entry *entry)
{
    uint64_t index = vxc_engine_last_index(engine) + 1;
    void *bytes = (void *)(uintptr_t)entry->payload.data;
    struct raft_entry submitted = {
        .term = entry->term,
        .type = (enum raft_entry_type)entry->type,
        .buf = {bytes, entry->payload.size},
        .batch = bytes,
    };

    vxc_check(bytes != NULL);
    if (entry->type == VXC_LOG_CHANGE) {
        struct vxc_configuration configuration;

        if (vxc_configuration_decode(entry->payload, &configuration) != 0 &&
            !VXC_PLANTED(input_proposed_configuration)) {
            return VXC_ECORRUPT;
        }
        /* G4: until an entry of this term is applied, a change could build on a configuration that
         * will be rolled back. */
        if (vxc_engine_can_submit(engine) && engine->confirmed_term != vxc_engine_term(engine) &&
            !VXC_PLANTED(g4_early_change)) {
            return VXC_EBUSY;
        }
    }
    vxc_check(!vxc_engine_can_submit(engine) || entry->term == vxc_engine_term(engine));
    switch (step(
        engine, now_ms,
        &(struct raft_event){.type = RAFT_SUBMIT, .submit = {.entries = &submitted, .n = 1}})) {
    case 0:
        vxc_check(vxc_engine_last_index(engine) == index);
        return 0;
    case RAFT_NOTLEADER:
        return VXC_ENOTPRIMARY;
    case RAFT_CANTCHANGE:
        return VXC_EBUSY;
    default:
        return VXC_ENOSPC;
    }
}

void vxc_engine_on_persisted(struct vxc_engine *engine, uint64_t now_ms, uint64_t index)
{
    if (engine->installing || index <= engine->raft.last_stored) {
        return;
    }
    vxc_check(index <= vxc_engine_last_index(engine));
    (void)step(engine, now_ms,
               &(struct raft_event){.type = RAFT_PERSISTED_ENTRIES,
                                    .persisted_entries = {.index = index}});
}

void vxc_engine_on_configuration_applied(struct vxc_engine *engine, uint64_t now_ms, uint64_t index,
                                         struct vxc_slice configuration)
{
    struct raft_event event = {.type = RAFT_CONFIGURATION, .configuration = {.index = index}};

    vxc_engine_decode_configuration(configuration, &event.configuration.conf);
    (void)step(engine, now_ms, &event);
}

void vxc_engine_on_own_term_entry_applied(struct vxc_engine *engine)
{
    engine->confirmed_term = vxc_engine_term(engine);
}

uint64_t vxc_engine_base_index(const struct vxc_engine *engine)
{
    return engine->raft.trail.snapshot.index;
}

void vxc_engine_on_log_trimmed(struct vxc_engine *engine, uint64_t now_ms,
                               const struct vxc_log_base *base, uint64_t first_index)
{
    struct raft_event event = {.type = RAFT_SNAPSHOT};
    uint64_t trailing = base->index + 1 - first_index;

    vxc_check(first_index <= base->index + 1);
    if (engine->installing) {
        return;
    }
    if (base->index <= engine->raft.trail.snapshot.index) {
        vxc_engine_on_entries_dropped(
            engine, first_index); /* libraft rejects a second snapshot event with the same index */
        return;
    }
    event.snapshot.metadata.index = base->index;
    event.snapshot.metadata.term = base->term;
    event.snapshot.metadata.configuration_index = base->configuration_index;
    vxc_engine_decode_configuration(base->configuration, &event.snapshot.metadata.configuration);
    event.snapshot.trailing = trailing > UINT32_MAX ? UINT32_MAX : (unsigned)trailing;
    (void)step(engine, now_ms, &event);
}

/* The delay before this voter campaigns after the leader has exited. All followers notice the exit,
 * and two simultaneous candidates would split the vote and lose a whole election timeout. So each
 * gets its own slot within one heartbeat, in the order of the ids after the leader's. The first
 * tenth of the heartbeat lets the others notice. */
static uint64_t campaign_delay_ms(const struct vxc_engine *engine, uint64_t leader)
{
    const struct raft_configuration *members = &engine->raft.configuration;
    const uint64_t own = engine->options.node_id, heartbeat_ms = engine->options.heartbeat_ms;
    uint64_t before = 0, others = 1;

    for (unsigned i = 0; i < members->n; i++) {
        const uint64_t id = members->servers[i].id;

        if (members->servers[i].role == RAFT_VOTER && id != leader && id != own) {
            others++;
            /* unsigned wraparound sorts lower ids after the highest */
            before += id - leader < own - leader;
        }
    }
    return 1 + heartbeat_ms / 10 + before * (heartbeat_ms - heartbeat_ms / 10) / others;
}

/* Makes the election timer expire after `delay_ms` by moving its start, which the next message from
 * a leader resets. */
static void set_election_timer(struct vxc_engine *engine, uint64_t now_ms, uint64_t delay_ms)
{
    const uint64_t timeout_ms = engine->raft.follower_state.randomized_election_timeout;

    engine->now_ms = now_ms > engine->now_ms ? now_ms : engine->now_ms;
    engine->raft.election_timer_start =
        engine->now_ms + delay_ms > timeout_ms ? engine->now_ms + delay_ms - timeout_ms : 0;
}

void vxc_engine_on_peer_closed(struct vxc_engine *engine, uint64_t now_ms, uint64_t peer)
{
    struct raft *raft = &engine->raft;

    if (raft->state != RAFT_FOLLOWER || raft->follower_state.current_leader.id != peer ||
        engine->installing) {
        return;
    }
    forget_leader(raft);
    set_election_timer(engine, now_ms, campaign_delay_ms(engine, peer));
}

void vxc_engine_campaign(struct vxc_engine *engine, uint64_t now_ms)
{
    if (engine->raft.state == RAFT_FOLLOWER) {
        set_election_timer(engine, now_ms, 0);
    }
}

void vxc_engine_extend_election_timeout(struct vxc_engine *engine, uint64_t timeout_ms)
{
    const uint64_t configured_ms = engine->options.election_timeout_ms;
    const uint64_t extension_ms = timeout_ms > configured_ms ? timeout_ms - configured_ms : 0;

    if (extension_ms != engine->extension_ms) { /* libraft draws a new random timeout each time */
        engine->extension_ms = extension_ms;
        raft_set_election_timeout(&engine->raft, (unsigned)(configured_ms + extension_ms));
    }
}

bool vxc_engine_is_past_pre_vote(const struct vxc_engine *engine)
{
    return vxc_engine_role(engine) == VXC_ENGINE_CANDIDATE && engine->requested_votes;
}

/* A follower campaigns only when all its entries are durable. An earlier timeout event would make
 * libraft restart the whole timeout. */
static bool campaign_awaits_log_flush(const struct vxc_engine *engine)
{
    const struct raft *raft = &engine->raft;

    return raft->state == RAFT_FOLLOWER && !engine->installing &&
           raft->last_stored < vxc_engine_last_index(engine);
}

void vxc_engine_timeout(struct vxc_engine *engine, uint64_t now_ms)
{
    struct raft *raft = &engine->raft;

    vxc_engine_advance_pending_transfer(engine, now_ms);
    vxc_engine_keep_standbys_pipelined(engine, now_ms);
    if (campaign_awaits_log_flush(engine)) {
        engine->now_ms = now_ms > engine->now_ms ? now_ms : engine->now_ms;
        return;
    }
    /* G8: a node that has a leader rejects vote requests. A voter forgets a silent leader when it
     * campaigns, but a node that does not know it is a voter would never do so. */
    if (raft->state == RAFT_FOLLOWER && !vxc_engine_is_voter(engine) && !engine->installing &&
        now_ms >= raft_timeout(raft) && !VXC_PLANTED(g8_leader_not_forgotten)) {
        forget_leader(raft);
    }

    /* G3: a follower that has become the only voter elects itself at its timeout, and libraft does
     * not increment the term. */
    if (vxc_engine_would_elect_itself(engine) && !engine->installing &&
        now_ms >= raft_timeout(raft) && raft->last_stored == raft_last_index(raft) &&
        !VXC_PLANTED(g3_timeout_keeps_term)) {
        uint64_t term = raft->current_term;
        uint64_t voted_for;

        increment_term(engine, &term, &voted_for);
        raft->current_term = term;
        raft->voted_for = voted_for;
    }
    (void)step(engine, now_ms, &(struct raft_event){.type = RAFT_TIMEOUT});
}

[[nodiscard]] static int start_transfer(struct vxc_engine *engine, uint64_t now_ms, uint64_t id)
{
    struct raft_event event = {.type = RAFT_TRANSFER, .transfer = {.server_id = id}};

    switch (step(engine, now_ms, &event)) {
    case 0:
        return 0;
    case RAFT_NOTLEADER:
        return VXC_ENOTPRIMARY;
    default:
        return VXC_EINVAL;
    }
}

static bool is_other_voter(const struct vxc_engine *engine, uint64_t id)
{
    const struct raft_configuration *from = &engine->raft.configuration;

    for (unsigned i = 0; i < from->n; i++) {
        if (from->servers[i].id == id) {
            return id != engine->options.node_id && from->servers[i].role == RAFT_VOTER;
        }
    }
    return false;
}

/* G7: libraft takes any response from the transferee to mean that it has caught up. It then sends
 * its only TimeoutNow too early, and the follower ignores it. So the transfer is passed to libraft
 * only once the follower has the whole log. */
int vxc_engine_transfer(struct vxc_engine *engine, uint64_t now_ms, uint64_t id)
{
    if (VXC_PLANTED(g7_early_transfer) || !vxc_engine_can_submit(engine) ||
        !is_other_voter(engine, id) ||
        (vxc_engine_match_index(engine, id) == vxc_engine_last_index(engine) &&
         vxc_engine_commit_index(engine) == vxc_engine_last_index(engine))) {
        return start_transfer(engine, now_ms, id);
    }
    engine->transferee_id = id;
    engine->transfer_deadline_ms = now_ms + engine->options.election_timeout_ms;
    return 0;
}

void vxc_engine_advance_pending_transfer(struct vxc_engine *engine, uint64_t now_ms)
{
    const uint64_t id = engine->transferee_id;

    if (id == 0) {
        return;
    }
    if (engine->raft.state != RAFT_LEADER || now_ms >= engine->transfer_deadline_ms) {
        engine->transferee_id = 0;
    } else if (vxc_engine_match_index(engine, id) == vxc_engine_last_index(engine) &&
               vxc_engine_commit_index(engine) == vxc_engine_last_index(engine)) {
        engine->transferee_id = 0;
        (void)start_transfer(engine, now_ms, id); /* fails if the target is no longer a voter */
    }
}

uint64_t vxc_engine_transferee(const struct vxc_engine *engine)
{
    if (engine->raft.state != RAFT_LEADER) {
        return 0;
    }
    return engine->transferee_id != 0 ? engine->transferee_id : raft_transferee(&engine->raft);
}

bool vxc_engine_has_sent_timeout_now(const struct vxc_engine *engine)
{
    return engine->raft.state == RAFT_LEADER && engine->raft.leader_state.transferee != 0 &&
           engine->raft.leader_state.transferring;
}

/* libraft has no event for this. But it steps down if an election timeout has passed since its
 * timer started, without contact with a majority. Setting the start in the future makes both true,
 * because libraft takes the unsigned difference. */
void vxc_engine_step_down(struct vxc_engine *engine, uint64_t now_ms)
{
    struct raft *raft = &engine->raft;

    if (raft->state != RAFT_LEADER ||
        is_sole_voter_in(&raft->configuration, engine->options.node_id)) {
        return;
    }
    engine->transferee_id = 0;
    engine->now_ms = now_ms > engine->now_ms ? now_ms : engine->now_ms;
    raft->election_timer_start = engine->now_ms + 1;
    (void)step(engine, now_ms, &(struct raft_event){.type = RAFT_TIMEOUT});
    vxc_check(raft->state == RAFT_FOLLOWER);
}

bool vxc_engine_skip_campaign(struct vxc_engine *engine, uint64_t now_ms)
{
    if (engine->raft.state != RAFT_FOLLOWER || engine->installing) {
        return false;
    }
    forget_leader(&engine->raft);
    vxc_engine_reset_election_timer(engine, now_ms);
    return true;
}

void vxc_engine_reset_election_timer(struct vxc_engine *engine, uint64_t now_ms)
{
    engine->now_ms = now_ms > engine->now_ms ? now_ms : engine->now_ms;
    if (engine->raft.state == RAFT_FOLLOWER) {
        engine->raft.election_timer_start = engine->now_ms;
    }
}

/* ---- inspection ---- */

unsigned vxc_engine_version(void)
{
    return (unsigned)raft_version_number();
}

enum vxc_engine_role vxc_engine_role(const struct vxc_engine *engine)
{
    return (enum vxc_engine_role)engine->raft.state;
}

uint64_t vxc_engine_term(const struct vxc_engine *engine)
{
    return raft_current_term(&engine->raft);
}

uint64_t vxc_engine_voted_for(const struct vxc_engine *engine)
{
    return raft_voted_for(&engine->raft);
}

uint64_t vxc_engine_leader(const struct vxc_engine *engine)
{
    raft_id id = 0;
    const char *address;

    raft_leader(&mutable_engine(engine)->raft, &id, &address);
    return id;
}

uint64_t vxc_engine_commit_index(const struct vxc_engine *engine)
{
    return raft_commit_index(&engine->raft);
}

uint64_t vxc_engine_last_index(const struct vxc_engine *engine)
{
    return raft_last_index(&mutable_engine(engine)->raft);
}

uint64_t vxc_engine_timeout_ms(const struct vxc_engine *engine)
{
    const uint64_t timeout_ms = raft_timeout(&engine->raft);

    /* A completed disk write wakes the loop, so there is no need to poll. */
    return campaign_awaits_log_flush(engine) && timeout_ms <= engine->now_ms
               ? engine->now_ms + engine->options.heartbeat_ms
               : timeout_ms;
}

bool vxc_engine_is_installing_snapshot(const struct vxc_engine *engine)
{
    return engine->installing;
}

bool vxc_engine_can_submit(const struct vxc_engine *engine)
{
    return engine->raft.state == RAFT_LEADER && raft_transferee(&engine->raft) == 0 &&
           (engine->transferee_id == 0 || VXC_PLANTED(g7_proposals_not_held));
}

int vxc_engine_next_entry(const struct vxc_engine *engine, struct vxc_engine_next_entry *next)
{
    *next = (struct vxc_engine_next_entry){.index = vxc_engine_last_index(engine) + 1,
                                           .term = vxc_engine_term(engine)};
    return vxc_engine_can_submit(engine)       ? 0
           : engine->raft.state == RAFT_LEADER ? VXC_EBUSY
                                               : VXC_ENOTPRIMARY;
}

void vxc_engine_configuration(const struct vxc_engine *engine,
                              struct vxc_configuration *configuration)
{
    const struct raft_configuration *from = &engine->raft.configuration;

    vxc_check(from->n <= VXC_CONFIGURATION_MEMBERS_MAX);
    *configuration = (struct vxc_configuration){.count = from->n};
    for (unsigned i = 0; i < from->n; i++) {
        configuration->members[i].id = from->servers[i].id;
        configuration->members[i].role = (enum vxc_member_role)from->servers[i].role;
    }
}

uint64_t vxc_engine_match_index(const struct vxc_engine *engine, uint64_t id)
{
    raft_index index = 0;

    return raft_match_index(&engine->raft, id, &index) == 0 ? index : 0;
}

bool vxc_engine_is_voter(const struct vxc_engine *engine)
{
    return raft_role(&mutable_engine(engine)->raft) == RAFT_VOTER;
}

bool vxc_engine_is_sole_voter(const struct vxc_engine *engine)
{
    const struct raft *raft = &engine->raft;

    return is_sole_voter_in(&raft->configuration, engine->options.node_id) &&
           is_sole_voter_in(&raft->configuration_committed, engine->options.node_id);
}

uint64_t vxc_engine_committed_config_index(const struct vxc_engine *engine)
{
    return engine->raft.configuration_committed_index;
}

uint64_t vxc_engine_pending_config_index(const struct vxc_engine *engine)
{
    return engine->raft.configuration_uncommitted_index;
}
