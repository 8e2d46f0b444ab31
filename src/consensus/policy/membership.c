#include "consensus/policy/membership.h"

#include "base/limits.h"

#include <inttypes.h>
#include <stdio.h>

enum { LIST_SIZE = VXC_CONFIGURATION_MEMBERS_MAX * 24 }; /* a number has 20 digits at most */

static void list_ids(const struct vxc_configuration *configuration, char *out, size_t capacity)
{
    size_t size = 0;

    out[0] = '\0';
    for (uint32_t i = 0; i < configuration->count; i++) {
        size += (size_t)snprintf(out + size, capacity - size, "%s%" PRIu64, i == 0 ? "" : ", ",
                                 configuration->members[i].id);
    }
}

int vxc_membership_not_found_error(const struct vxc_configuration *configuration, uint64_t id,
                                   struct vxc_error *err)
{
    char list[LIST_SIZE];

    list_ids(configuration, list, sizeof list);
    return vxc_error_set(err, VXC_ENOTFOUND, "node %" PRIu64 " is not a member; the members are %s",
                         id, list);
}

/* Requires a reachable majority of these voters. Otherwise the change would stay pending until a
 * voter returns, and could be neither undone nor followed by another. */
[[nodiscard]] static int require_majority_up(const struct vxc_membership_view *view,
                                             const struct vxc_configuration *configuration,
                                             const char *tense, struct vxc_error *err)
{
    const uint32_t voters = vxc_configuration_voters(configuration);
    struct vxc_configuration unreachable_voters = {0};
    char list[LIST_SIZE];

    for (uint32_t i = 0; i < configuration->count; i++) {
        const uint64_t id = configuration->members[i].id;

        if (configuration->members[i].role == VXC_MEMBER_VOTER && id != view->self &&
            !view->is_up(view->data, id)) {
            unreachable_voters.members[unreachable_voters.count++] = configuration->members[i];
        }
    }
    if (voters - unreachable_voters.count > voters / 2) {
        return 0;
    }
    list_ids(&unreachable_voters, list, sizeof list);
    return vxc_error_set(err, VXC_EINVAL,
                         "only %" PRIu32 " of %" PRIu32
                         " voters %s reachable, but a quorum requires %" PRIu32
                         ": first start or remove an unreachable voter (%s)",
                         voters - unreachable_voters.count, voters, tense, voters / 2 + 1, list);
}

/* Requires majorities of the old voters, which may have to elect a primary before the change
 * reaches them, and of the new voters, which commit it. */
[[nodiscard]] static int require_majorities_up(const struct vxc_membership_view *view,
                                               const struct vxc_configuration *next,
                                               struct vxc_error *err)
{
    int rv = require_majority_up(view, view->configuration, "are", err);

    return rv != 0 ? rv : require_majority_up(view, next, "would be", err);
}

[[nodiscard]] static int plan_add(const struct vxc_membership_view *view, uint64_t id,
                                  struct vxc_configuration *next, struct vxc_error *err)
{
    if (vxc_configuration_find(next, id) >= 0) {
        return vxc_error_set(err, VXC_EEXISTS, "node %" PRIu64 " is already a member", id);
    }
    if (id == 0 || id > UINT32_MAX) {
        return vxc_error_set(err, VXC_EINVAL, "invalid node id %" PRIu64 ": expected 1 to %" PRIu32,
                             id, UINT32_MAX);
    }
    if (next->count == VXC_CONFIGURATION_MEMBERS_MAX) {
        return vxc_error_set(err, VXC_ELIMIT,
                             "the cluster has reached the limit of %d members; remove one first",
                             VXC_CONFIGURATION_MEMBERS_MAX);
    }
    next->members[next->count].id = id;
    next->members[next->count].role = VXC_MEMBER_STANDBY;
    next->count++;
    return require_majorities_up(view, next, err);
}

[[nodiscard]] static int plan_promote(const struct vxc_membership_view *view, uint64_t id,
                                      struct vxc_configuration *next, struct vxc_error *err)
{
    int at = vxc_configuration_find(next, id);
    uint64_t match_index;

    if (at < 0) {
        return vxc_membership_not_found_error(next, id, err);
    }
    if (next->members[at].role == VXC_MEMBER_VOTER) {
        return vxc_error_set(err, VXC_EEXISTS, "member %" PRIu64 " is already a voter", id);
    }
    if (!view->is_up(view->data, id)) {
        return vxc_error_set(err, VXC_EBUSY,
                             "member %" PRIu64 " has not caught up: it is unreachable or stores no "
                             "entries; start it and retry",
                             id);
    }
    match_index = view->match_index(view->data, id);
    if (match_index + VXC_MEMBER_LAG_MAX < view->last_index &&
        (view->lag_ms == NULL || view->lag_ms(view->data, id) > VXC_PROMOTION_LAG_MS_MAX)) {
        return vxc_error_set(err, VXC_EBUSY,
                             "member %" PRIu64 " has not caught up: it is at entry %" PRIu64
                             " of %" PRIu64 "; retry later",
                             id, match_index, view->last_index);
    }
    next->members[at].role = VXC_MEMBER_VOTER;
    return require_majorities_up(view, next, err);
}

[[nodiscard]] static int plan_demote_or_remove(const struct vxc_membership_view *view,
                                               bool is_demotion, uint64_t id,
                                               struct vxc_configuration *next,
                                               struct vxc_error *err)
{
    const int at = vxc_configuration_find(next, id);
    bool voter;

    if (at < 0) {
        return vxc_membership_not_found_error(next, id, err);
    }
    if (id == view->self) {
        return vxc_error_set(
            err, VXC_EINVAL,
            "member %" PRIu64 " is the primary: transfer the role first (vxc member transfer)", id);
    }
    voter = next->members[at].role == VXC_MEMBER_VOTER;
    if (voter && vxc_configuration_voters(next) <= 2 && !view->is_switchover) {
        return vxc_error_set(err, VXC_EINVAL,
                             "a cluster cannot shrink to one voter; to continue with one node, "
                             "restore a snapshot as a new cluster");
    }
    next->members[at].role = VXC_MEMBER_STANDBY;
    if (!is_demotion) {
        next->count--;
        for (uint32_t i = (uint32_t)at; i < next->count; i++) {
            next->members[i] = next->members[i + 1];
        }
    }
    return voter ? require_majorities_up(view, next, err) : 0;
}

int vxc_membership_plan(const struct vxc_membership_view *view, enum vxc_membership_change change,
                        uint64_t id, struct vxc_configuration *next, struct vxc_error *err)
{
    *next = *view->configuration;
    switch (change) {
    case VXC_MEMBER_ADD:
        return plan_add(view, id, next, err);
    case VXC_MEMBER_PROMOTE:
        return plan_promote(view, id, next, err);
    default:
        return plan_demote_or_remove(view, change == VXC_MEMBER_DEMOTE, id, next, err);
    }
}
