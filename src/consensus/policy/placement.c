#include "consensus/policy/placement.h"

#include "base/minmax.h"

#include <string.h>

static_assert((int)VXC_INTENDED_TOPOLOGY_MEMBERS_MAX == (int)VXC_CONFIGURATION_MEMBERS_MAX,
              "one for each member");

/* The number of voters in `site`, or in all sites if it is NULL. */
static uint32_t count_voters(const struct vxc_placement_members *p, const char *site)
{
    uint32_t count = 0;

    for (const struct vxc_placed_member *m = p->members; m < p->members + p->count; m++) {
        count += m->is_voter && (site == NULL || strcmp(m->site, site) == 0);
    }
    return count;
}

static const struct vxc_placed_member *find_member(const struct vxc_placement_members *p,
                                                   uint64_t id)
{
    for (const struct vxc_placed_member *m = p->members; m < p->members + p->count; m++) {
        if (m->id == id) {
            return m;
        }
    }
    return NULL;
}

/* The --expect of the reachable voters; 0 if none has one. *agree: all their values are equal. */
static uint32_t expected_voters(const struct vxc_placement_members *p, bool *agree)
{
    uint32_t expect = 0;

    *agree = true;
    for (const struct vxc_placed_member *m = p->members; m < p->members + p->count; m++) {
        if (m->is_voter && m->is_up && m->expect != 0 &&
            m->expect <= VXC_INTENDED_TOPOLOGY_MEMBERS_MAX) {
            *agree = *agree && (expect == 0 || expect == m->expect);
            expect = m->expect;
        }
    }
    return expect;
}

static bool is_demoted(const struct vxc_intended_topology *t, uint64_t id)
{
    for (uint32_t i = 0; i < t->demoted_count; i++) {
        if (t->demoted[i] == id) {
            return true;
        }
    }
    return false;
}

static void drop_site(struct vxc_intended_topology *t, uint32_t at)
{
    t->site_count--;
    memmove(&t->sites[at], &t->sites[at + 1], (t->site_count - at) * sizeof t->sites[0]);
}

/* ---- reconciling with the current members ---- */

static void prune_demoted_list(const struct vxc_placement_members *p,
                               struct vxc_intended_topology *t)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < t->demoted_count; i++) {
        const struct vxc_placed_member *m = find_member(p, t->demoted[i]);

        if (m != NULL && !m->is_voter) {
            t->demoted[kept++] = t->demoted[i];
        }
    }
    t->demoted_count = kept;
}

static bool has_voter_in_voting_site(const struct vxc_placement_members *p,
                                     const struct vxc_intended_topology *t)
{
    for (uint32_t i = 0; i < t->site_count; i++) {
        if (count_voters(p, t->sites[i].name) > 0) {
            return true;
        }
    }
    return false;
}

/* Recounts the voters per site in `t`, and keeps as many of its earlier vacancies as fit. */
static void assign_voters_to_sites(const struct vxc_placement_members *p,
                                   struct vxc_intended_topology *t)
{
    const struct vxc_intended_topology before = *t;
    const uint32_t voters = count_voters(p, NULL);
    uint32_t vacancies = t->voters > voters ? t->voters - voters : 0;
    const bool keeps_sites = vacancies > 0 && has_voter_in_voting_site(p, t);

    t->site_count = 0;
    for (const struct vxc_placed_member *m = p->members; m < p->members + p->count; m++) {
        if (m->is_voter && m->site[0] != '\0') {
            vxc_intended_topology_add_voter(t, m->site);
        }
    }
    for (uint32_t i = 0; keeps_sites && i < before.site_count; i++) {
        const struct vxc_voting_site *site = &before.sites[i];
        const uint32_t at = vxc_intended_topology_find_site(t, site->name);

        if (at == VXC_INTENDED_TOPOLOGY_MEMBERS_MAX) {
            continue;
        }
        if (at == t->site_count) {
            t->sites[t->site_count] = *site;
            t->sites[t->site_count++].voters = 0;
        }
        for (; vacancies > 0 && t->sites[at].voters < site->voters; vacancies--) {
            t->sites[at].voters++;
        }
    }
}

void vxc_placement_reconcile(const struct vxc_placement_members *p, struct vxc_intended_topology *t)
{
    const uint32_t voters = count_voters(p, NULL);
    const uint32_t in_target =
        t->switchover_target[0] == '\0' ? 0 : count_voters(p, t->switchover_target);
    bool agree;
    const uint32_t expect = expected_voters(p, &agree);

    if (t->voters == 0 && t->site_count > 0 && p->count == 1 && expect == 0) {
        /* keep the topology: a restored node may run alone only until it is restarted with
         * --expect */
        return;
    }
    if (expect != 0 && agree) {
        t->voters = expect;
    }
    if (in_target > 0 && in_target < voters) {
        return; /* the voters during an incomplete switchover do not reflect the intent */
    }
    if (in_target > 0) {
        t->site_count = 0;
    }
    t->switchover_target[0] = '\0';
    if (expect == 0 || t->voters == 0) {
        t->voters = (uint32_t)vxc_max_u64(t->voters, voters);
    }
    prune_demoted_list(p, t);
    assign_voters_to_sites(p, t);
}

/* ---- an operator's change ---- */

static void demote(const struct vxc_placement_members *p, const struct vxc_placed_member *m,
                   struct vxc_intended_topology *t)
{
    const uint32_t at = vxc_intended_topology_find_site(t, m->site);
    const uint32_t remaining = count_voters(p, m->site) - m->is_voter;

    prune_demoted_list(p, t);
    if (!is_demoted(t, m->id)) {
        t->demoted[t->demoted_count++] = (uint32_t)m->id;
    }
    if (m->is_voter && at < t->site_count) {
        t->sites[at].voters = remaining;
        if (remaining == 0) {
            drop_site(t, at);
        }
    }
}

void vxc_placement_apply_member_change(const struct vxc_placement_members *p,
                                       enum vxc_membership_change change, uint64_t id,
                                       const char *target, struct vxc_intended_topology *t)
{
    const struct vxc_placed_member *m = find_member(p, id);
    const uint32_t others = count_voters(p, NULL) - 1;
    bool agree;

    if (target[0] != '\0') {
        vxc_site_name_copy(t->switchover_target, vxc_slice_of_string(target));
        return;
    }
    if (m == NULL) {
        return;
    }
    if (change == VXC_MEMBER_DEMOTE) {
        demote(p, m, t);
    }
    /* A change against the direction of an incomplete switchover abandons it. */
    if (strcmp(m->site, t->switchover_target) == 0 ? change == VXC_MEMBER_DEMOTE
                                                   : change == VXC_MEMBER_PROMOTE) {
        t->switchover_target[0] = '\0';
    }
    if (m->is_voter && t->switchover_target[0] == '\0' && expected_voters(p, &agree) == 0 &&
        (change == VXC_MEMBER_DEMOTE || others % 2 == 1)) {
        t->voters = others;
    }
}

/* ---- vacancies ---- */

/* Whether a voting site with fewer than `voters` voters has a standby that discovery can
 * promote. */
static bool has_standby_in_smaller_site(const struct vxc_placement_members *p,
                                        const struct vxc_intended_topology *t, uint32_t voters)
{
    for (const struct vxc_placed_member *m = p->members; m < p->members + p->count; m++) {
        if (!m->is_voter && m->is_up && m->expect != 0 && !is_demoted(t, m->id) &&
            vxc_intended_topology_find_site(t, m->site) < t->site_count &&
            count_voters(p, m->site) < voters) {
            return true;
        }
    }
    return false;
}

bool vxc_placement_has_vacancy(const struct vxc_placement_members *p,
                               const struct vxc_intended_topology *t, uint64_t id)
{
    const struct vxc_placed_member *m = find_member(p, id);
    uint32_t taken = count_voters(p, "");
    uint32_t at;

    if (m == NULL || m->is_voter || is_demoted(t, id) || count_voters(p, NULL) >= t->voters) {
        return false;
    }
    if (t->switchover_target[0] != '\0') {
        return strcmp(m->site, t->switchover_target) == 0;
    }
    at = vxc_intended_topology_find_site(t, m->site);
    if (at == t->site_count) {
        return false;
    }
    for (uint32_t i = 0; i < t->site_count; i++) {
        taken += t->sites[i].voters;
    }
    return count_voters(p, m->site) < t->sites[at].voters ||
           (taken < t->voters && !has_standby_in_smaller_site(p, t, t->sites[at].voters));
}
