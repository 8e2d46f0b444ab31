/* The coordinator of a failover, which is any member of the target site.
 *
 *   poll     For two election timeouts it polls all members. If one has a more recent log than the
 *            site, it copies that (log_copy.c). Every refusal is decided here.
 *   promise  A majority of the new voters stores a term of the new epoch, as in an election.
 *   start    Among those, the member with the most recent log appends the failover command and the
 *            new configuration in that term (promise.c). An ordinary election follows.
 *
 * After a crash the failover is repeated in a higher term.
 */
#include "consensus/replica/internal.h"

#include "base/crc.h"
#include "base/minmax.h"
#include "base/planted.h"

#include <inttypes.h>

#define INCOMPLETE_FORMAT                                                                          \
    "the failover has started but is not complete: %s; check vxc site status, and repeat the "     \
    "failover unless the site is active"

enum { SCAN_BYTES_PER_TURN = 1024 * 1024 }; /* a few milliseconds of reading the log */

struct poll_summary {
    uint32_t members;                            /* members of the target site */
    uint32_t count;                              /* participating members of the site */
    uint32_t ids[VXC_CONFIGURATION_MEMBERS_MAX]; /* the participants */
    /* the participant with the most recent log; NULL = none */
    const struct vxc_failover_polled_member *best;
    uint64_t silent_ms; /* the shortest time since any member had contact with the active site */
    uint64_t term;      /* the highest term of any member */
    uint64_t configured_epoch; /* the newest epoch whose configuration any member has */
    uint64_t site_epoch;       /* the highest epoch of any participant's term */
    uint64_t rival;            /* another coordinator; 0 = none */
};

static uint64_t polling_duration_ms(const struct vxc_replica *replica)
{
    return (uint64_t)VXC_FAILOVER_SILENCE_FACTOR * replica->options.election_timeout_ms;
}

static const char *own_site(const struct vxc_replica *replica)
{
    return vxc_replica_site(replica, replica->options.node_id);
}

static void finish_failover(struct vxc_replica *replica, const struct vxc_error *err,
                            const struct vxc_failover *failover)
{
    replica->failover.phase = VXC_FAILOVER_IDLE;
    if (replica->options.on_failover != NULL) {
        replica->options.on_failover(replica->options.data, err, failover);
    }
}

static void report_incomplete_failover(struct vxc_replica *replica, const char *why)
{
    struct vxc_error err;

    (void)vxc_error_set(&err, VXC_EUNKNOWN, INCOMPLETE_FORMAT, why);
    finish_failover(replica, &err, NULL);
}

static void enter_phase(struct vxc_replica *replica, enum vxc_failover_phase phase)
{
    replica->failover.phase = phase;
    replica->failover.phase_ms = vxc_replica_now_ms(replica);
    replica->failover.due_ms = 0;
}

/* Whether the member follows the primary of a completed failover. This node may know that epoch's
 * term, but lacks its entries, and so cannot tell which site is active. */
static bool follows_newer_epoch(const struct vxc_replica *replica,
                                const struct vxc_peer_failover_poll_result *r)
{
    const uint64_t epoch = vxc_term_epoch(r->last_term);
    const uint64_t promised = vxc_term_epoch(replica->vote.term);
    const uint64_t known = VXC_PLANTED(failover_knows_only_term)
                               ? promised
                               : vxc_replica_newest_epoch_with_primary(replica);

    return (r->flags & VXC_POLLED_CONFIGURED) != 0 && r->silent_ms < polling_duration_ms(replica) &&
           epoch >= promised && epoch > known;
}

void vxc_replica_on_failover_poll_result(struct vxc_replica *replica, uint64_t id,
                                         const struct vxc_peer_failover_poll_result *result)
{
    struct vxc_replica_failover *f = &replica->failover;
    const uint64_t sent_ms = result->attempt - f->nonce;
    uint32_t i = 0;

    while (i < f->response_count && f->responses[i].id != id) {
        i++;
    }
    if (f->phase == VXC_FAILOVER_IDLE || sent_ms < f->phase_ms ||
        sent_ms > vxc_replica_now_ms(replica) || i == VXC_CONFIGURATION_MEMBERS_MAX) {
        return;
    }
    if (i == f->response_count) {
        f->responses[f->response_count++] =
            (struct vxc_failover_polled_member){.id = id, .first = *result};
    } else if (vxc_term_epoch(result->term) > vxc_term_epoch(f->responses[i].result.term) &&
               (id != replica->options.node_id || result->term != f->log_copy.raised_term)) {
        f->overtaken = true; /* matters only during the polling phase */
    }
    if (vxc_replica_members_share_site(replica, id, replica->options.node_id) &&
        follows_newer_epoch(replica, result)) {
        f->overtaken = true;
    }
    f->responses[i].sent_ms = sent_ms;
    f->responses[i].result = *result;
}

static void poll_members(struct vxc_replica *replica, uint64_t now_ms)
{
    const struct vxc_replica_failover *f = &replica->failover;
    const uint64_t self = replica->options.node_id;
    struct vxc_configuration newest;

    vxc_engine_configuration(replica->engine, &newest);
    for (uint32_t i = 0; i < newest.count; i++) {
        const uint64_t id = newest.members[i].id;
        /* Only future voters are asked to store the new term: another member could be chosen to
         * write the epoch's first entries, but never be elected. */
        const bool promises =
            f->phase == VXC_FAILOVER_PROMISE && vxc_replica_members_share_site(replica, id, self) &&
            (vxc_failover_has_voter(&f->request, id) || VXC_PLANTED(failover_standby_promises));
        const struct vxc_peer_failover_poll request = {
            .attempt = f->nonce + now_ms,
            .promise_term = promises ? f->request.term : 0,
            .dry_run = (f->flags & VXC_FAILOVER_DRY_RUN) != 0};

        if (id == self) {
            const struct vxc_peer_failover_poll_result own =
                vxc_replica_on_failover_poll(replica, id, &request);

            vxc_replica_on_failover_poll_result(replica, id, &own);
        } else {
            vxc_replica_push_message(replica, id,
                                     (struct vxc_peer_message){.type = VXC_PEER_FAILOVER_POLL,
                                                               .failover_poll = request});
        }
    }
}

bool vxc_failover_log_is_more_recent(const struct vxc_peer_failover_poll_result *a,
                                     const struct vxc_peer_failover_poll_result *b)
{
    if (VXC_PLANTED(sites_failover_from_any_log)) {
        return false;
    }
    return a->last_term != b->last_term ? a->last_term > b->last_term
                                        : a->last_index > b->last_index;
}

static void count_participant(struct poll_summary *t, const struct vxc_failover_polled_member *a)
{
    t->ids[t->count++] = (uint32_t)a->id;
    t->site_epoch = vxc_max_u64(t->site_epoch, vxc_term_epoch(a->result.term));
    if (t->best == NULL || vxc_failover_log_is_more_recent(&a->result, &t->best->result)) {
        t->best = a;
    }
}

static bool is_reachable(const struct vxc_replica *replica,
                         const struct vxc_failover_polled_member *a, uint64_t now_ms)
{
    return now_ms - a->sent_ms <= replica->options.election_timeout_ms;
}

static struct poll_summary summarize_poll_responses(const struct vxc_replica *replica,
                                                    uint64_t now_ms)
{
    const struct vxc_replica_failover *f = &replica->failover;
    const uint64_t self = replica->options.node_id;
    struct poll_summary t = {.silent_ms = UINT64_MAX};

    t.members = vxc_replica_site_members(replica, self, t.ids);
    for (uint32_t i = 0; i < f->response_count; i++) {
        const struct vxc_failover_polled_member *a = &f->responses[i];
        const struct vxc_peer_failover_poll_result *r = &a->result;

        t.term = vxc_max_u64(t.term, r->term);
        if ((r->flags & VXC_POLLED_CONFIGURED) != 0) {
            t.configured_epoch = vxc_max_u64(t.configured_epoch, vxc_term_epoch(r->last_term));
        }
        if (f->phase == VXC_FAILOVER_POLLING && !is_reachable(replica, a, now_ms)) {
            continue;
        }
        t.silent_ms = vxc_min_u64(t.silent_ms, r->silent_ms);
        t.rival = r->coordinator != 0 && r->coordinator != self ? r->coordinator : t.rival;
        /* The primary of a newer epoch has reached this node since it last polled itself. */
        if (a->id == self && vxc_term_epoch(replica->vote.term) > vxc_term_epoch(r->term)) {
            t.rival = self;
        }
        if (vxc_replica_members_share_site(replica, a->id, self) &&
            (f->phase == VXC_FAILOVER_POLLING ? (r->flags & VXC_POLLED_CANNOT_STORE) == 0
                                              : (r->flags & VXC_POLLED_PROMISED) != 0)) {
            count_participant(&t, a);
        }
    }
    if (t.best != NULL && t.best->result.site_members > t.members) {
        t.members = t.best->result.site_members;
    }
    return t;
}

static bool has_majority(const struct vxc_replica *replica, const struct poll_summary *t)
{
    return t->count > t->members / 2 || VXC_PLANTED(sites_failover_of_minority) ||
           (t->count > 0 && (replica->failover.flags & VXC_FAILOVER_WITHOUT_MAJORITY) != 0);
}

/* Whether another member of this site has a newer log, with voters in another site. */
static bool has_missed_switchover_to_other_site(const struct vxc_replica *replica,
                                                const struct poll_summary *t)
{
    const struct vxc_peer_failover_poll_result own = {.last_index =
                                                          vxc_log_last_index(replica->options.log),
                                                      .last_term = vxc_replica_last_term(replica)};

    return t->best != NULL && (t->best->result.flags & VXC_POLLED_OTHER_VOTERS) != 0 &&
           vxc_failover_log_is_more_recent(&t->best->result, &own) &&
           !VXC_PLANTED(failover_missed_switchover);
}

/* Whether members of this site have voted for a later epoch that has not begun, and so no longer
 * vote in this node's epoch. */
static bool site_has_voted_for_unstarted_epoch(const struct vxc_replica *replica,
                                               const struct poll_summary *t)
{
    return replica->leader == 0 && t->site_epoch > vxc_term_epoch(replica->vote.term) &&
           t->site_epoch > t->configured_epoch;
}

[[nodiscard]] static int check_own_site_is_not_active(const struct vxc_replica *replica,
                                                      struct vxc_error *err)
{
    /* After an incomplete failover, the configuration is outdated or may never elect a primary. */
    if (vxc_replica_failover_is_incomplete(replica) ||
        vxc_replica_has_voter_in_other_site(replica, replica->options.node_id)) {
        return 0;
    }
    return vxc_error_set(err, VXC_EEXISTS, "site %s is already the active site", own_site(replica));
}

/* Returns VXC_EBUSY while polling continues. Polling is extended if the active site has only just
 * fallen silent. */
[[nodiscard]] static int check_poll_allows_failover(const struct vxc_replica *replica,
                                                    const struct poll_summary *t, uint64_t now_ms,
                                                    struct vxc_error *err)
{
    const struct vxc_replica_failover *f = &replica->failover;
    const uint64_t window = polling_duration_ms(replica);
    const uint64_t elapsed_ms = now_ms - f->phase_ms;

    if (elapsed_ms < window) {
        return VXC_EBUSY;
    }
    if (f->overtaken || t->rival != 0) {
        return vxc_error_set(err, VXC_ELOCKED,
                             "another failover was started at the same time; see vxc site status");
    }
    if (!has_missed_switchover_to_other_site(replica, t) &&
        !site_has_voted_for_unstarted_epoch(replica, t) &&
        check_own_site_is_not_active(replica, err) != 0) {
        return VXC_EEXISTS;
    }
    if (replica->leader != 0 && t->silent_ms < window &&
        (f->flags & VXC_FAILOVER_IGNORE_ACTIVE) == 0 &&
        vxc_replica_members_share_site(replica, replica->leader, replica->options.node_id)) {
        return vxc_error_set(err, VXC_ECONFLICT,
                             "site %s already has the primary: run vxc site switchover %s, which "
                             "makes its members the only voters and loses nothing",
                             own_site(replica), own_site(replica));
    }
    if (t->silent_ms < window && (f->flags & VXC_FAILOVER_IGNORE_ACTIVE) == 0) {
        return elapsed_ms <= window + t->silent_ms
                   ? VXC_EBUSY
                   : vxc_error_set(err, VXC_ECONFLICT,
                                   "the active site is reachable (last contact %" PRIu64
                                   " ms ago): if it has a primary, use vxc site switchover %s, "
                                   "which loses nothing; otherwise restore its quorum or stop its "
                                   "nodes; --ignore-active overrides this check",
                                   t->silent_ms, own_site(replica));
    }
    if (t->count > t->members / 2 || (elapsed_ms >= 2 * window && has_majority(replica, t))) {
        return 0;
    }
    return elapsed_ms < 2 * window
               ? VXC_EBUSY
               : vxc_error_set(err, VXC_ELIMIT,
                               "only %" PRIu32 " of the %" PRIu32
                               " members of site %s are reachable and can write to disk, and a "
                               "failover requires a majority: start the others, or use "
                               "--without-majority if they are lost for good",
                               t->count, t->members, own_site(replica));
}

/* A dry run counts a log that it could have copied. */
static const struct vxc_peer_failover_poll_result *
newest_log_kept_by_failover(const struct vxc_replica *replica, const struct poll_summary *t)
{
    const struct vxc_replica_failover *f = &replica->failover;
    const struct vxc_peer_failover_poll_result *kept = &t->best->result;

    for (uint32_t i = 0; (f->flags & VXC_FAILOVER_DRY_RUN) != 0 && i < f->response_count; i++) {
        const struct vxc_failover_polled_member *a = &f->responses[i];

        if (a->was_source && a->failure == NULL &&
            vxc_failover_log_is_more_recent(&a->result, kept)) {
            kept = &a->result;
        }
    }
    return kept;
}

/* The reachable member with the most recent log that would be lost, and was not tried yet. */
static struct vxc_failover_polled_member *
choose_member_to_copy_from(struct vxc_replica *replica,
                           const struct vxc_peer_failover_poll_result *kept, uint64_t now_ms)
{
    struct vxc_replica_failover *f = &replica->failover;
    struct vxc_failover_polled_member *source = NULL;

    for (struct vxc_failover_polled_member *a = f->responses; a < f->responses + f->response_count;
         a++) {
        if (!a->was_source && is_reachable(replica, a, now_ms) &&
            vxc_failover_log_is_more_recent(&a->result, source != NULL ? &source->result : kept)) {
            source = a;
        }
    }
    return VXC_PLANTED(sites_newer_log_ignored) ? NULL : source;
}

/* Fails if a more recent log could not be copied and its member stays in the cluster, where it
 * would lose that log. A removed member keeps its log. */
[[nodiscard]] static int
check_no_newer_log_is_lost(const struct vxc_replica *replica,
                           const struct vxc_peer_failover_poll_result *kept, uint64_t now_ms,
                           struct vxc_error *err)
{
    const struct vxc_replica_failover *f = &replica->failover;

    for (const struct vxc_failover_polled_member *a = f->responses;
         a < f->responses + f->response_count; a++) {
        if (a->failure != NULL && is_reachable(replica, a, now_ms) &&
            vxc_failover_log_is_more_recent(&a->first, kept) &&
            !vxc_replica_failover_removes_member(replica, a->id)) {
            return vxc_error_set(err, VXC_ECONFLICT,
                                 "member %" PRIu64
                                 " in site %s has a more recent log (index %" PRIu64
                                 "), which node %" PRIu64
                                 " cannot copy (%s): send the failover to that member, and then "
                                 "switch over; or stop that member, keep its data directory for "
                                 "vxc site lost-writes, and repeat the failover",
                                 a->id, vxc_replica_site(replica, a->id), a->result.last_index,
                                 replica->options.node_id, a->failure);
        }
    }
    return 0;
}

/* Returns VXC_EBUSY while copying; the polling phase then evaluates the members and the
 * configuration again. */
[[nodiscard]] static int copy_newer_logs(struct vxc_replica *replica, const struct poll_summary *t,
                                         uint64_t now_ms, struct vxc_error *err)
{
    struct vxc_replica_failover *f = &replica->failover;
    struct vxc_failover_log_copy *adoption = &f->log_copy;
    struct vxc_failover_polled_member *source;

    if (adoption->source != 0 && vxc_replica_continue_log_copy(replica, now_ms) == VXC_EBUSY) {
        return VXC_EBUSY;
    }
    for (source = f->responses; source < f->responses + f->response_count; source++) {
        source->failure = source->id == adoption->source ? adoption->failure : source->failure;
    }
    adoption->source = 0;
    source = choose_member_to_copy_from(replica, newest_log_kept_by_failover(replica, t), now_ms);
    if (source == NULL) {
        return check_no_newer_log_is_lost(replica, newest_log_kept_by_failover(replica, t), now_ms,
                                          err);
    }
    source->was_source = true;
    vxc_replica_begin_log_copy(replica, source);
    return VXC_EBUSY;
}

/* Failover attempts with the same voters share an epoch until one has written its configuration. A
 * member that voted for the losing attempt can then still follow the winner. */
static uint64_t choose_term(const struct vxc_peer_failover *request, const struct poll_summary *t)
{
    const uint64_t epoch = vxc_term_epoch(t->term);
    uint16_t tag = 0;

    for (uint32_t i = 0; i < request->voter_count; i++) {
        uint8_t id[4];

        vxc_store_u32(id, request->voters[i]);
        tag = (uint16_t)(tag + vxc_crc32(0, id, sizeof id) % 65521);
    }
    if (epoch > 1 && t->configured_epoch < epoch &&
        vxc_terms_share_epoch(t->term, vxc_epoch_first_term(epoch, tag))) {
        return t->term + 1;
    }
    return vxc_epoch_first_term(epoch + 1, tag) + 1;
}

/* The lost writes are bounded by the replication lag of any member of the same epoch whose log is
 * no newer than `kept`. */
static void record_max_data_loss(struct vxc_replica *replica,
                                 const struct vxc_peer_failover_poll_result *kept)
{
    struct vxc_replica_failover *f = &replica->failover;
    const struct vxc_clock *clock = replica->options.clock;
    const uint64_t now_ms = vxc_replica_now_ms(replica);

    f->request.unix_ms = clock->wall_us(clock->data) / 1000;
    f->request.lag_ms = UINT64_MAX;
    for (const struct vxc_failover_polled_member *a = f->responses;
         a < f->responses + f->response_count; a++) {
        if (a->result.lag_ms != UINT64_MAX && !vxc_failover_log_is_more_recent(&a->result, kept) &&
            (vxc_terms_share_epoch(a->result.last_term, kept->last_term) ||
             VXC_PLANTED(failover_lag_of_any_epoch))) {
            f->request.lag_ms =
                vxc_min_u64(f->request.lag_ms, a->result.lag_ms + (now_ms - a->sent_ms) + 1);
        }
    }
}

static void report_dry_run(struct vxc_replica *replica, const struct poll_summary *t)
{
    const struct vxc_peer_failover_poll_result *kept = newest_log_kept_by_failover(replica, t);
    struct vxc_configuration next;
    struct vxc_failover failover;

    record_max_data_loss(replica, kept);
    vxc_replica_plan_failover_entries(replica, &replica->failover.request, &failover, &next);
    failover.epoch = vxc_term_epoch(replica->failover.request.term);
    failover.index = kept->last_index;
    failover.term = kept->last_term;
    finish_failover(replica, NULL, &failover);
}

static void run_polling_phase(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_replica_failover *f = &replica->failover;
    const struct poll_summary t = summarize_poll_responses(replica, now_ms);
    struct vxc_error err = {0};
    int rv = check_poll_allows_failover(replica, &t, now_ms, &err);

    rv = rv != 0 ? rv : copy_newer_logs(replica, &t, now_ms, &err);
    if (rv != 0) {
        if (rv != VXC_EBUSY) {
            finish_failover(replica, &err, NULL);
        }
        return;
    }
    f->request = (struct vxc_peer_failover){.silent_ms = t.silent_ms, .voter_count = t.count};
    memcpy(f->request.voters, t.ids, sizeof t.ids);
    if (t.count > t.members / 2) {
        f->request.voter_count =
            vxc_replica_site_members(replica, replica->options.node_id, f->request.voters);
    }
    f->request.term = choose_term(&f->request, &t);
    if ((f->flags & VXC_FAILOVER_DRY_RUN) != 0) {
        report_dry_run(replica, &t);
        return;
    }
    f->expected_promises = t.count;
    f->response_count = 0;
    enter_phase(replica, VXC_FAILOVER_PROMISE);
}

/* Waits for all expected members, since any may have the most recent log. After an election
 * timeout, a majority suffices. */
static void run_epoch_voting_phase(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_replica_failover *f = &replica->failover;
    const struct poll_summary t = summarize_poll_responses(replica, now_ms);
    const uint64_t elapsed_ms = now_ms - f->phase_ms;

    if (t.count > f->request.voter_count / 2 && has_majority(replica, &t) &&
        (t.count >= f->expected_promises || elapsed_ms >= replica->options.election_timeout_ms)) {
        record_max_data_loss(replica, &t.best->result);
        f->first_writer = t.best->id;
        enter_phase(replica, VXC_FAILOVER_START);
    } else if (elapsed_ms >= polling_duration_ms(replica)) {
        report_incomplete_failover(replica, "too few members of the site have accepted it");
    }
}

/* Checks the epoch too: a coordinator that could not store the new term may still follow the old
 * primary. */
static bool knows_new_primary(const struct vxc_replica *replica)
{
    return replica->leader != 0 &&
           vxc_term_epoch(replica->vote.term) >= vxc_term_epoch(replica->failover.request.term);
}

static void run_epoch_start_phase(struct vxc_replica *replica, uint64_t now_ms)
{
    const struct vxc_replica_failover *f = &replica->failover;
    const struct vxc_failover *last = vxc_fsm_last_failover(replica->options.fsm);
    const uint64_t epoch = vxc_term_epoch(f->request.term);

    if (last != NULL && last->epoch == epoch && vxc_fsm_epoch(replica->options.fsm) == epoch &&
        replica->leader != 0 && replica->role != VXC_ENGINE_CANDIDATE &&
        (replica->role != VXC_ENGINE_LEADER || replica->ready)) {
        finish_failover(replica, NULL, last);
    } else if (vxc_term_epoch(replica->vote.term) > epoch) {
        report_incomplete_failover(replica, "another failover has overtaken it");
    } else if (knows_new_primary(replica)) {
        if (now_ms - f->phase_ms >= VXC_FAILOVER_APPLY_MS_MAX) {
            report_incomplete_failover(replica, "this node is still applying the Raft log");
        }
    } else if (now_ms - f->phase_ms >= 2 * polling_duration_ms(replica)) {
        report_incomplete_failover(replica, vxc_term_epoch(replica->vote.term) < epoch
                                                ? "this node could not store the new term"
                                                : "the site has not elected a primary");
    }
}

static void send_failover_request(struct vxc_replica *replica)
{
    const struct vxc_replica_failover *f = &replica->failover;

    if (f->first_writer == replica->options.node_id) {
        vxc_replica_on_failover(replica, f->first_writer, &f->request);
    } else if (!knows_new_primary(replica)) {
        vxc_replica_push_message(
            replica, f->first_writer,
            (struct vxc_peer_message){.type = VXC_PEER_FAILOVER, .failover = f->request});
    }
}

uint64_t vxc_replica_coordinate_failover(struct vxc_replica *replica)
{
    struct vxc_replica_failover *f = &replica->failover;
    const enum vxc_failover_phase phase = f->phase;
    uint64_t now_ms;

    if (phase == VXC_FAILOVER_IDLE) {
        /* Without a primary, the status must show the sites that a failover would use. */
        return replica->leader == 0 && vxc_replica_scan_log_for_sites(replica, SCAN_BYTES_PER_TURN)
                   ? 0
                   : UINT64_MAX;
    }
    now_ms = vxc_replica_now_ms(replica);
    if (now_ms >= f->due_ms) {
        f->due_ms = now_ms + VXC_FAILOVER_POLL_MS;
        if (phase == VXC_FAILOVER_START) {
            send_failover_request(replica);
        } else {
            poll_members(replica, now_ms);
        }
        return 0; /* the engine may have restarted */
    }
    if (phase == VXC_FAILOVER_POLLING) {
        run_polling_phase(replica, now_ms);
    } else if (phase == VXC_FAILOVER_PROMISE) {
        run_epoch_voting_phase(replica, now_ms);
    } else {
        run_epoch_start_phase(replica, now_ms);
    }
    return f->phase != phase ? 0 : f->due_ms - now_ms;
}

int vxc_replica_failover(struct vxc_replica *replica, const char *site, uint32_t flags,
                         struct vxc_error *err)
{
    struct vxc_replica_failover *f = &replica->failover;
    const struct vxc_clock *clock = replica->options.clock;
    int rv;

    (void)vxc_replica_scan_log_for_sites(replica, UINT64_MAX); /* scans to the end */
    if (!vxc_replica_has_sites(replica)) {
        return vxc_error_set(
            err, VXC_EUNSUPPORTED,
            "the state of node %" PRIu64
            " has no sites: it was written by a release without them, or this node "
            "never caught up; try another member of the site, or restore a "
            "snapshot (docs/operators/recovery.md)",
            replica->options.node_id);
    }
    rv = vxc_replica_check_site_exists(replica, site, err);
    if (rv == 0 && strcmp(site, own_site(replica)) != 0) {
        rv = vxc_error_set(err, VXC_EINVAL,
                           "node %" PRIu64 " is in site %s: send the failover to a node of site %s",
                           replica->options.node_id, own_site(replica), site);
    }
    if (rv == 0 && f->phase != VXC_FAILOVER_IDLE) {
        rv =
            vxc_error_set(err, VXC_ELOCKED, "another failover is in progress; see vxc site status");
    }
    /* Only a primary can check this now; another node's configuration may be outdated until it has
     * polled the members. */
    if (rv == 0 && replica->role == VXC_ENGINE_LEADER) {
        rv = check_own_site_is_not_active(replica, err);
    }
    if (rv == 0) {
        clock->random(clock->data, &f->nonce, sizeof f->nonce);
        f->flags = flags;
        f->response_count = 0;
        f->overtaken = false;
        f->log_copy = (struct vxc_failover_log_copy){0};
        enter_phase(replica, VXC_FAILOVER_POLLING);
    }
    return rv;
}

void vxc_replica_abort_failover(struct vxc_replica *replica)
{
    struct vxc_error err;

    if (replica->failover.phase == VXC_FAILOVER_POLLING) {
        (void)vxc_error_set(&err, VXC_ELIMIT,
                            "this node is stopping or installing a snapshot; repeat the failover");
        finish_failover(replica, &err, NULL);
    } else if (replica->failover.phase != VXC_FAILOVER_IDLE) {
        report_incomplete_failover(replica, "this node is stopping or installing a snapshot");
    }
}
