#include "cluster/discovery/formation.h"

#include "base/planted.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The answers of one round. */
struct round_results {
    const struct vxc_discovery_query_result *answers;
    size_t count;
};

/* The distinct candidates of a round, in the order of their future ids. */
struct candidate_list {
    uint32_t count; /* may exceed the capacity of `list`, which then holds the first ones */
    const struct vxc_discovery_response *list[VXC_CONFIGURATION_MEMBERS_MAX];
};

static enum vxc_formation_step set_wait_reason(struct vxc_formation *f, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
static enum vxc_formation_step set_wait_reason(struct vxc_formation *f, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    (void)vsnprintf(f->reason, sizeof f->reason, format, args);
    va_end(args);
    return VXC_FORMATION_WAIT;
}

void vxc_formation_fill_request(const struct vxc_formation *f,
                                struct vxc_discovery_request *request)
{
    *request = (struct vxc_discovery_request){.incarnation = f->record.incarnation,
                                              .has_cluster_id = f->wants_cluster};
    memcpy(request->cluster_id, f->seen_id, sizeof request->cluster_id);
    memcpy(request->address, f->address, sizeof request->address);
}

void vxc_formation_fill_response(const struct vxc_formation *f,
                                 struct vxc_discovery_response *response)
{
    *response =
        (struct vxc_discovery_response){.incarnation = f->record.incarnation,
                                        .run_id = f->run_id,
                                        .expect = f->expect,
                                        .attempt = f->record.attempt,
                                        .promised = f->record.promised,
                                        .choice = f->record.promised.count > 0 ? 0 : f->choice};
    for (uint32_t i = 0; i < f->record.promised.count; i++) {
        /* recomputed from the stored founder list, because `choice` is lost at a restart */
        response->choice += f->record.promised.list[i].incarnation;
    }
    memcpy(response->address, f->address, sizeof response->address);
    memcpy(response->site, f->site, sizeof response->site);
}

static const struct vxc_discovery_response *response_at(struct round_results round, size_t i)
{
    return round.answers[i].error.code == 0 ? &round.answers[i].response : NULL;
}

static bool is_same_id(const uint8_t *a, const uint8_t *b)
{
    return memcmp(a, b, VXC_CLUSTER_ID_SIZE) == 0;
}

void vxc_formation_on_request(struct vxc_formation *f, const struct vxc_discovery_request *request)
{
    const bool is_wanted = f->pinned_id == NULL || !request->has_cluster_id ||
                           is_same_id(f->pinned_id, request->cluster_id);

    if (request->node_id != 0 && !request->is_anonymous && is_wanted &&
        !VXC_PLANTED(discovery_ignores_contact)) {
        f->contact = *request;
    }
}

static bool is_same_list(const struct vxc_founders *a, const struct vxc_founders *b)
{
    return a->count == b->count && memcmp(a->list, b->list, a->count * sizeof a->list[0]) == 0;
}

/* The id that the list gives this candidate in its current attempt; 0 = none. */
static uint64_t own_id_in(const struct vxc_formation *f, const struct vxc_founders *founders)
{
    for (uint32_t i = 0; i < founders->count; i++) {
        if (founders->list[i].incarnation == f->record.incarnation &&
            founders->list[i].attempt == f->record.attempt) {
            return i + 1;
        }
    }
    return 0;
}

/* Two processes on copies of one data directory could agree to two founder lists at once, or share
 * an id. */
static bool has_duplicate_data_directories(struct vxc_formation *f, struct round_results round)
{
    for (size_t i = 0; i < round.count; i++) {
        const struct vxc_discovery_response *a = response_at(round, i);
        bool is_copy =
            a != NULL && a->incarnation == f->record.incarnation && a->run_id != f->run_id;

        for (size_t j = 0; a != NULL && a->node_id == 0 && j < i; j++) {
            const struct vxc_discovery_response *b = response_at(round, j);

            is_copy = is_copy ||
                      (b != NULL && b->incarnation == a->incarnation && b->run_id != a->run_id);
        }
        if (is_copy) {
            (void)set_wait_reason(f,
                                  "the node at %.100s and another one run on copies of one data "
                                  "directory: stop the copy and restart it with an empty directory",
                                  round.answers[i].address);
            return true;
        }
    }
    return false;
}

/* ---- a cluster exists ---- */

static enum vxc_formation_step become_founder(struct vxc_formation *f)
{
    f->record.node_id = own_id_in(f, &f->record.promised);
    vxc_founders_cluster_id(&f->record.promised, f->record.cluster_id);
    return VXC_FORMATION_DONE;
}

static bool is_id_of_agreed_cluster(const struct vxc_formation *f, const uint8_t *cluster_id)
{
    uint8_t promised_id[VXC_CLUSTER_ID_SIZE];

    if (f->record.promised.count == 0) {
        return false;
    }
    vxc_founders_cluster_id(&f->record.promised, promised_id);
    return is_same_id(promised_id, cluster_id);
}

/* Returns the answer of a member, preferably the primary; NULL if no acceptable cluster responded.
 * *other is a member of a second cluster, or NULL. The cluster that --discover leads to takes
 * precedence over one that made contact, such as the standby site from before a restore. */
static const struct vxc_discovery_query_result *
find_existing_cluster_member(const struct vxc_formation *f, struct round_results round,
                             const struct vxc_discovery_query_result **other)
{
    const struct vxc_discovery_query_result *member = NULL;
    const struct vxc_discovery_query_result *listed = NULL;

    *other = NULL;
    for (size_t i = 0; i < round.count; i++) {
        if (response_at(round, i) != NULL && response_at(round, i)->has_cluster_id &&
            !round.answers[i].is_referral) {
            listed = &round.answers[i];
        }
    }
    for (size_t i = 0; i < round.count; i++) {
        const struct vxc_discovery_response *r = response_at(round, i);
        const uint8_t *wanted = f->pinned_id != NULL ? f->pinned_id
                                : member != NULL     ? member->response.cluster_id
                                                     : NULL;

        if (r == NULL || !r->has_cluster_id ||
            (f->pinned_id == NULL && listed != NULL && round.answers[i].is_referral &&
             !is_same_id(listed->response.cluster_id, r->cluster_id))) {
            continue;
        }
        if (wanted != NULL && !is_same_id(wanted, r->cluster_id)) {
            *other = &round.answers[i];
        } else if (member == NULL || r->admitted_id != 0 ||
                   (r->is_primary && !member->response.is_primary)) {
            member = &round.answers[i];
        }
    }
    return member;
}

static enum vxc_formation_step
join(struct vxc_formation *f, const struct vxc_discovery_query_result *member, bool has_requested)
{
    const struct vxc_discovery_response *r = &member->response;
    char id[VXC_CLUSTER_ID_TEXT_SIZE];

    if (r->admitted_id != 0) {
        f->record = (struct vxc_formation_record){.incarnation = f->record.incarnation,
                                                  .attempt = f->record.attempt + 1,
                                                  .node_id = r->admitted_id};
        memcpy(f->record.cluster_id, r->cluster_id, VXC_CLUSTER_ID_SIZE);
        return VXC_FORMATION_DONE;
    }
    f->wants_cluster = true;
    vxc_cluster_id_text(r->cluster_id, id);
    if (r->is_primary) {
        return set_wait_reason(f, "joining cluster %s: %.400s", id,
                               has_requested && r->reason[0] != '\0' ? r->reason
                                                                     : "requesting a node id");
    }
    if (r->primary[0] != '\0') {
        return set_wait_reason(
            f, "joining cluster %s: waiting for its primary at %.100s to respond", id, r->primary);
    }
    return set_wait_reason(f,
                           "cluster %s (node %" PRIu64
                           " at %.100s) has no primary: start its other "
                           "members, or see docs/operators/recovery.md, Quorum loss",
                           id, r->node_id, member->address);
}

/* ---- this candidate has agreed to a founder list ---- */

static enum vxc_formation_step restart_founding_attempt(struct vxc_formation *f)
{
    f->record = (struct vxc_formation_record){.incarnation = f->record.incarnation,
                                              .attempt = f->record.attempt + 1};
    (void)set_wait_reason(f, "the nodes saw different founders and are trying again");
    return VXC_FORMATION_SAVE;
}

static const struct vxc_discovery_response *find_candidate(struct round_results round,
                                                           uint64_t incarnation)
{
    for (size_t i = 0; i < round.count; i++) {
        const struct vxc_discovery_response *r = response_at(round, i);

        if (r != NULL && r->node_id == 0 && r->incarnation == incarnation) {
            return r;
        }
    }
    return NULL;
}

static enum vxc_formation_step await_founders_agreement(struct vxc_formation *f,
                                                        struct round_results round)
{
    const struct vxc_founders *ours = &f->record.promised;
    const char *absent = NULL;
    const char *undecided = NULL;

    for (uint32_t i = 0; i < ours->count; i++) {
        const struct vxc_founder *founder = &ours->list[i];
        const struct vxc_discovery_response *r = find_candidate(round, founder->incarnation);
        const char *address = f->record.addresses.members[i].address;

        if (founder->incarnation == f->record.incarnation) {
            continue;
        }
        if (r == NULL) {
            absent = address;
        } else if (r->attempt > founder->attempt ||
                   (r->promised.count > 0 && !is_same_list(&r->promised, ours) &&
                    r->attempt == founder->attempt)) {
            return restart_founding_attempt(f);
        } else if (!is_same_list(&r->promised, ours)) {
            undecided = address;
        }
    }
    if (absent != NULL && VXC_PLANTED(discovery_promise_released)) {
        return restart_founding_attempt(f);
    }
    if (absent != NULL) {
        return set_wait_reason(
            f,
            "the founder at %.100s does not respond: start it and check that "
            "--discover leads to it; if it has lost its data directory and no cluster "
            "is running, stop all nodes and restart them with empty data directories",
            absent);
    }
    if (undecided != NULL && !VXC_PLANTED(discovery_without_all_promises)) {
        return set_wait_reason(
            f, "the founder at %.100s has not agreed yet; its log has the reason", undecided);
    }
    return become_founder(f);
}

/* ---- choosing a founder list ---- */

/* Orders by address first, so that node-0 gets id 1. */
static int compare_by_address(const void *a, const void *b)
{
    const struct vxc_discovery_response *x = *(const struct vxc_discovery_response *const *)a;
    const struct vxc_discovery_response *y = *(const struct vxc_discovery_response *const *)b;
    const int order = strverscmp(x->address, y->address);

    return order != 0 ? order
                      : (x->incarnation > y->incarnation) - (x->incarnation < y->incarnation);
}

static void collect_candidates(struct round_results round, struct candidate_list *view)
{
    view->count = 0;
    for (size_t i = 0; i < round.count; i++) {
        const struct vxc_discovery_response *r = response_at(round, i);

        if (r != NULL && find_candidate(round, r->incarnation) == r) {
            if (view->count < VXC_CONFIGURATION_MEMBERS_MAX) {
                view->list[view->count] = r;
            }
            view->count++;
        }
    }
}

/* The first position in --discover that leads to this candidate. */
static uint32_t position_in_discover_list(struct round_results round,
                                          const struct vxc_discovery_response *candidate)
{
    uint32_t position = UINT32_MAX;

    for (size_t i = 0; i < round.count; i++) {
        if (round.answers[i].response.incarnation == candidate->incarnation &&
            round.answers[i].position < position) {
            position = round.answers[i].position;
        }
    }
    return position;
}

/* Picks the `expect` candidates that come first in --discover. Returns false if no prefix of the
 * list yields exactly that many, or if a later candidate is in one of their sites, which makes the
 * choice ambiguous. */
static bool pick_first_listed_candidates(const struct vxc_formation *f, struct round_results round,
                                         const struct candidate_list *view,
                                         struct candidate_list *first)
{
    first->count = 0;
    for (uint32_t position = 0;
         first->count < f->expect && position < VXC_CONFIGURATION_MEMBERS_MAX; position++) {
        for (uint32_t i = 0; i < view->count; i++) {
            if (position_in_discover_list(round, view->list[i]) == position) {
                first->list[first->count++] = view->list[i];
            }
        }
    }
    for (uint32_t i = 0; first->count == f->expect && i < view->count; i++) {
        const bool is_rest = position_in_discover_list(round, view->list[i]) >
                             position_in_discover_list(round, first->list[first->count - 1]);

        for (uint32_t j = 0; is_rest && j < first->count; j++) {
            if (strcmp(view->list[i]->site, first->list[j]->site) == 0) {
                return false;
            }
        }
    }
    return first->count == f->expect;
}

/* Reduces `view` to the founders, or sets the wait reason. All candidates must choose the same
 * founders; otherwise each site could found its own cluster. */
static bool choose_founders(struct vxc_formation *f, struct round_results round,
                            struct candidate_list *view)
{
    struct candidate_list first;
    bool is_founder = false;

    f->choice = 0;
    if (view->count == f->expect) {
        return true;
    }
    if (view->count < f->expect || view->count > VXC_CONFIGURATION_MEMBERS_MAX ||
        !pick_first_listed_candidates(f, round, view, &first)) {
        (void)set_wait_reason(
            f, "--discover leads to %" PRIu32 " empty nodes, but --expect is %" PRIu32 ": %s",
            view->count, f->expect,
            view->count < f->expect ? "start the others"
                                    : "start only that many, or list only the founders, until the "
                                      "cluster exists; standby sites may follow them in the list");
        return false;
    }
    for (uint32_t i = 0; i < first.count; i++) {
        f->choice += first.list[i]->incarnation;
        is_founder = is_founder || first.list[i]->incarnation == f->record.incarnation;
    }
    for (uint32_t i = 0; i < view->count; i++) {
        if (view->list[i]->choice != f->choice && !VXC_PLANTED(discovery_choice_is_local)) {
            (void)set_wait_reason(
                f,
                "the node at %.100s has not chosen the same founders: if that lasts, "
                "give all nodes the same --discover, in the same order",
                view->list[i]->address);
            return false;
        }
    }
    if (!is_founder) {
        (void)set_wait_reason(f,
                              "the first %" PRIu32
                              " nodes of --discover have not created the cluster "
                              "yet; their logs have the reason",
                              f->expect);
    }
    *view = first;
    return is_founder;
}

/* Whether the round shows only candidates, this one among them; if not, sets the reason. */
static bool all_results_are_candidates(struct vxc_formation *f, struct round_results round,
                                       const struct candidate_list *view)
{
    for (size_t i = 0; i < round.count; i++) {
        const struct vxc_discovery_query_result *a = &round.answers[i];

        if (a->error.code != 0 && !VXC_PLANTED(discovery_ignores_unreachable)) {
            (void)set_wait_reason(
                f,
                "found %" PRIu32 " of %" PRIu32 " nodes; %.100s: %.250s; start all listed "
                "nodes, or to join a running cluster, add its members to --discover",
                view->count, f->expect, a->address, a->error.text);
            return false;
        }
        if (a->error.code == 0 && a->response.node_id != 0) {
            (void)set_wait_reason(f,
                                  "node %" PRIu64
                                  " at %.100s was started with --initial-cluster or "
                                  "--join, and has no cluster yet",
                                  a->response.node_id, a->address);
            return false;
        }
        if (a->error.code == 0 && a->response.expect != f->expect) {
            (void)set_wait_reason(f,
                                  "the node at %.100s has --expect %" PRIu32
                                  ", but this node has %" PRIu32
                                  ": use the same value on all nodes",
                                  a->address, a->response.expect, f->expect);
            return false;
        }
    }
    if (find_candidate(round, f->record.incarnation) == NULL) {
        (void)set_wait_reason(
            f, "no cluster exists yet, and no address of --discover leads to this node, so "
               "it is not a founder; if it should be, check --discover, --host and --port");
        return false;
    }
    return true;
}

/* Whether every founder has a distinct address; if not, sets the reason. */
static bool founders_have_distinct_addresses(struct vxc_formation *f, struct round_results round,
                                             const struct candidate_list *view)
{
    for (size_t i = 0; i < round.count; i++) {
        if (response_at(round, i) != NULL && response_at(round, i)->address[0] == '\0') {
            (void)set_wait_reason(
                f,
                "the founder at %.100s has not found its own address: if that lasts, "
                "set its --advertise",
                round.answers[i].address);
            return false;
        }
    }
    for (uint32_t i = 0; i < view->count; i++) {
        const char *address = view->list[i]->address;

        for (uint32_t j = 0; j < i; j++) {
            if (vxc_address_is_same(address, view->list[j]->address)) {
                (void)set_wait_reason(
                    f, "two nodes advertise %.100s: give each its own --advertise", address);
                return false;
            }
        }
    }
    return true;
}

static enum vxc_formation_step consider_founding(struct vxc_formation *f,
                                                 struct round_results round)
{
    struct vxc_founders founders = {0};
    struct candidate_list view;
    bool others_differ = false;

    collect_candidates(round, &view);
    if (!all_results_are_candidates(f, round, &view) || !choose_founders(f, round, &view) ||
        !founders_have_distinct_addresses(f, round, &view)) {
        return VXC_FORMATION_WAIT;
    }
    if (f->is_listening) {
        return set_wait_reason(f, "checking that no existing cluster contacts this node");
    }
    qsort((void *)view.list, view.count, sizeof(const struct vxc_discovery_response *),
          compare_by_address);
    for (; founders.count < view.count; founders.count++) {
        const struct vxc_discovery_response *r = view.list[founders.count];

        founders.list[founders.count] = (struct vxc_founder){r->incarnation, r->attempt};
    }
    for (uint32_t i = 0; i < view.count; i++) {
        const struct vxc_founders *theirs = &view.list[i]->promised;

        if (theirs->count > 0 && !is_same_list(theirs, &founders)) {
            if (own_id_in(f, theirs) != 0) {
                /* a new attempt number invalidates that list, so its author can choose again */
                return restart_founding_attempt(f);
            }
            others_differ = true;
        }
    }
    /* This node is missing from the list if its own answer is from an earlier attempt. */
    if (others_differ || own_id_in(f, &founders) == 0) {
        return set_wait_reason(
            f, "another node has agreed to different founders; its log has the reason");
    }
    f->record.promised = founders;
    f->record.addresses.count = view.count;
    for (uint32_t i = 0; i < view.count; i++) {
        f->record.addresses.members[i].id = i + 1;
        memcpy(f->record.addresses.members[i].address, view.list[i]->address, VXC_ADDRESS_TEXT_MAX);
    }
    (void)set_wait_reason(f, "waiting for the other founders to agree");
    return VXC_FORMATION_SAVE;
}

/* ---- a round ---- */

static bool agreed_cluster_is_running(const struct vxc_formation *f, struct round_results round)
{
    for (size_t i = 0; i < round.count; i++) {
        const struct vxc_discovery_response *r = response_at(round, i);

        if (r != NULL && r->has_cluster_id && is_id_of_agreed_cluster(f, r->cluster_id)) {
            return f->pinned_id == NULL || is_same_id(f->pinned_id, r->cluster_id);
        }
    }
    return false;
}

enum vxc_formation_step vxc_formation_decide(struct vxc_formation *f,
                                             const struct vxc_discovery_query_result *answers,
                                             size_t count)
{
    const struct round_results round = {answers, count};
    const struct vxc_discovery_query_result *other;
    const struct vxc_discovery_query_result *member =
        find_existing_cluster_member(f, round, &other);
    const bool has_requested = f->wants_cluster;
    char id[VXC_CLUSTER_ID_TEXT_SIZE];

    f->wants_cluster = false;
    if (has_duplicate_data_directories(f, round)) {
        return VXC_FORMATION_WAIT;
    }
    if (agreed_cluster_is_running(f, round)) {
        return become_founder(f);
    }
    if (member != NULL) {
        f->has_seen_cluster = true;
        memcpy(f->seen_id, member->response.cluster_id, sizeof f->seen_id);
        if (other == NULL || f->pinned_id != NULL) {
            return join(f, member, has_requested);
        }
        return set_wait_reason(
            f,
            "the nodes at %.100s and %.100s belong to different clusters: stop the "
            "wrong one (docs/operators/recovery.md, Split brain), or choose with --cluster-id",
            member->address, other->address);
    }
    if (f->pinned_id != NULL) {
        vxc_cluster_id_text(f->pinned_id, id);
        return set_wait_reason(
            f,
            "no member of cluster %s responds%s, and --cluster-id prevents creating a "
            "new cluster",
            id, other != NULL ? " (only another cluster does)" : "");
    }
    if (f->has_seen_cluster && !VXC_PLANTED(discovery_forgets_cluster)) {
        vxc_cluster_id_text(f->seen_id, id);
        return set_wait_reason(
            f,
            "the members of cluster %s no longer respond: start them, or restart this "
            "node if that cluster was deleted on purpose",
            id);
    }
    if (f->contact.node_id != 0) {
        return set_wait_reason(
            f,
            "member %" PRIu64 " of an existing cluster has contacted this node, which "
            "cannot reach it (%.100s): add the running members to --discover, or "
            "if that cluster is obsolete, stop it and restart this node",
            f->contact.node_id,
            f->contact.address[0] != '\0' ? f->contact.address : "address unknown");
    }
    return f->record.promised.count > 0 ? await_founders_agreement(f, round)
                                        : consider_founding(f, round);
}
