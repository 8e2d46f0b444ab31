#include "cluster/discovery/enrollment.h"

#include "base/minmax.h"
#include "base/planted.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Until a candidate starts, the run id (`life`) in its row is a placeholder: the term that wrote
 * the row, modulo this value, or this value once the candidate is added. A real run id is always
 * higher. */
constexpr unsigned RUN_ID_ADDED = UINT32_MAX;

/* The membership, as it concerns the sender of one request. */
struct membership_scan {
    const struct vxc_discovery_request *request;
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    uint32_t count;
    uint32_t voters;
    uint64_t highest_id; /* ever used in this cluster */
    uint64_t id;         /* from the row with the sender's incarnation; 0 = none */
    uint64_t run_id;     /* from the row of `id` */
    const struct vxc_replica_member *member; /* the member with `id`; NULL = none */
};

static void scan_row(void *data, const struct vxc_member_view *row)
{
    struct membership_scan *s = data;

    s->highest_id = vxc_max_u64(s->highest_id, row->id);
    if (!row->is_removed && row->incarnation == s->request->incarnation) {
        s->id = row->id;
        s->run_id = row->life;
    }
}

static void scan_membership(const struct vxc_enrollment_context *e, struct membership_scan *s)
{
    /* Start above the founders' ids: a founder that was removed before it ever started has no
     * row. */
    s->highest_id = VXC_PLANTED(discovery_reuses_founder_id) ? 0 : e->expect;
    vxc_fsm_each_member(e->fsm, scan_row, s);
    s->count = vxc_replica_members(e->replica, s->members);
    for (uint32_t i = 0; i < s->count; i++) {
        s->highest_id = vxc_max_u64(s->highest_id, s->members[i].id);
        s->voters += s->members[i].role == VXC_MEMBER_VOTER;
        if (s->members[i].id == s->id) {
            s->member = &s->members[i];
        }
    }
}

/* Checks the member table first: while a member is down, address_of() alternates between its name
 * and its last IP address. */
static bool has_address(const struct vxc_enrollment_context *e, uint64_t id, const char *address)
{
    struct vxc_member_view row;

    return (vxc_fsm_member(e->fsm, id, &row) == 0 &&
            vxc_slice_equal(row.address, vxc_slice_of_string(address))) ||
           vxc_address_is_same(e->address_of(e->data, id), address);
}

/* Returns 0 if the candidate can be added, or the reason why it must wait. */
[[nodiscard]] static int check_candidate_can_be_added(const struct vxc_enrollment_context *e,
                                                      const struct membership_scan *s,
                                                      struct vxc_error *err)
{
    const char *wanted = s->request->address;
    const bool is_complete = s->voters >= vxc_replica_intended_topology(e->replica)->voters;

    if (wanted[0] == '\0') {
        return vxc_error_set(err, VXC_EADDRESS,
                             "this node has no address that the members can reach: set --host or "
                             "--advertise");
    }
    for (uint32_t i = 0; i < s->count; i++) {
        const struct vxc_replica_member *m = &s->members[i];
        const bool is_same = has_address(e, m->id, wanted);
        const char *address = is_same ? wanted : e->address_of(e->data, m->id);
        const bool is_up = m->id == e->node_id || m->since_contact_ms <= e->silence_ms;

        if (is_same && is_up) {
            return vxc_error_set(err, VXC_EEXISTS,
                                 "member %" PRIu64
                                 " had this node's address, %.100s, a moment ago: "
                                 "if it is still running, give each node its own --advertise",
                                 m->id, wanted);
        }
        if (!is_up && (is_same || (m->role == VXC_MEMBER_VOTER && is_complete))) {
            return vxc_error_set(err, VXC_EEXISTS,
                                 "member %" PRIu64 " (%.100s) is unreachable: restart it with its "
                                 "data, or if that is lost, remove it first with vxc member remove "
                                 "%" PRIu64,
                                 m->id, address, m->id);
        }
    }
    if (s->count == VXC_CONFIGURATION_MEMBERS_MAX) {
        return vxc_error_set(err, VXC_ELIMIT,
                             "the cluster has reached the limit of %d members; remove one first",
                             VXC_CONFIGURATION_MEMBERS_MAX);
    }
    return 0;
}

[[nodiscard]] static int propose_member_table_row(const struct vxc_enrollment_context *e,
                                                  const struct membership_scan *s, uint64_t run_id)
{
    uint8_t bytes[8];
    const struct vxc_command set = {.op = VXC_OP_MEMBER_SET,
                                    .a = (int64_t)(s->id != 0 ? s->id : s->highest_id + 1),
                                    .b = s->request->incarnation,
                                    .name = vxc_slice_of_string(s->request->address),
                                    .value = vxc_slice(bytes, sizeof bytes)};

    vxc_store_u64(bytes, run_id);
    return vxc_replica_propose(e->replica, &set, NULL);
}

/* A member table row whose id is not in the configuration may be about to be flagged as removed, by
 * a new primary or after vxc member remove. So its id joins the configuration only in the term that
 * wrote the row, and only once. */
[[nodiscard]] static int add_candidate(const struct vxc_enrollment_context *e,
                                       const struct membership_scan *s, uint64_t term,
                                       struct vxc_error *err)
{
    int rv = vxc_replica_is_changing_members(e->replica)
                 ? vxc_error_set(err, VXC_EBUSY, "another membership change is in progress")
                 : check_candidate_can_be_added(e, s, err);

    if (rv != 0) {
        return rv;
    }
    if (s->id == 0 ||
        (s->run_id != term && !(VXC_PLANTED(discovery_adds_old_row) && s->run_id < term))) {
        rv = propose_member_table_row(e, s, term);
        return rv == 0 ? 0
                       : vxc_error_set(err, rv, "the primary cannot add it: %s", vxc_strerror(rv));
    }
    rv = vxc_replica_add_standby(e->replica, s->id, NULL, err);
    if (rv != 0) {
        return rv;
    }
    if (!VXC_PLANTED(discovery_adds_removed_member)) {
        /* if this fails, a removed candidate may be added again */
        (void)propose_member_table_row(e, s, RUN_ID_ADDED);
    }
    vxc_logger_event(e->logger, VXC_LOGGED_MEMBER_DISCOVERED,
                     "member=%" PRIu64 " role=standby address=%s", s->id, s->request->address);
    return 0;
}

static void promote(const struct vxc_enrollment_context *e, const struct membership_scan *s)
{
    /* If this fails, the standby's next request retries it. */
    if (e->expect != 0 && (!e->awaits_majority || s->count > e->expect / 2) &&
        vxc_replica_has_voter_vacancy_for(e->replica, s->id) &&
        vxc_replica_promote(e->replica, s->id, NULL, NULL) == 0) {
        vxc_logger_event(e->logger, VXC_LOGGED_MEMBER_DISCOVERED,
                         "member=%" PRIu64 " role=voter address=%s", s->id,
                         e->address_of(e->data, s->id));
    }
}

void vxc_enroll_discovered_node(const struct vxc_enrollment_context *e,
                                const struct vxc_discovery_request *request,
                                struct vxc_discovery_response *response)
{
    struct membership_scan s = {.request = request};
    struct vxc_replica_status status;
    struct vxc_error err = {0};

    if (e->replica == NULL) {
        return;
    }
    vxc_replica_status(e->replica, &status);
    response->is_primary = vxc_replica_is_primary(e->replica);
    if (!response->is_primary && status.primary_id != 0) {
        (void)snprintf(response->primary, sizeof response->primary, "%s",
                       e->address_of(e->data, status.primary_id));
    }
    if (!vxc_replica_is_ready(e->replica) || !request->has_cluster_id ||
        memcmp(request->cluster_id, vxc_fsm_cluster_id(e->fsm), VXC_CLUSTER_ID_SIZE) != 0) {
        return;
    }
    scan_membership(e, &s);
    if (request->node_id != 0) {
        promote(e, &s);
    } else if (s.member != NULL) {
        /* A member that has started once may have voted, and must not start empty again. */
        if (s.run_id > RUN_ID_ADDED) {
            (void)vxc_error_set(&err, VXC_EFOREIGN,
                                "this directory is an early copy of that of member %" PRIu64
                                ": restart this node with an empty directory",
                                s.id);
        } else if (!vxc_replica_is_changing_members(e->replica) ||
                   VXC_PLANTED(discovery_admits_uncommitted)) {
            response->admitted_id = s.id;
        }
    } else if (e->expect == 0) {
        (void)vxc_error_set(&err, VXC_EINVAL,
                            "its primary runs without --discover and adds no members: set "
                            "--discover and --expect on all members, or use vxc member add and "
                            "--join");
    } else {
        (void)add_candidate(e, &s, status.term % RUN_ID_ADDED, &err); /* the sender gets err.text */
    }
    (void)snprintf(response->reason, sizeof response->reason, "%s", err.text);
}
