/* The cluster as a whole: can it lose a member, do its members agree, what is about to be full. */
#include "tools/vxc/doctor/doctor.h"

#include "base/clock.h"
#include "tools/vxc/site/diagnosis.h"
#include "tools/vxc/status/trouble.h"

#include <inttypes.h>
#include <sys/timex.h>

enum {
    FULL_PERCENT = 80,     /* of a bound beyond which requests are refused */
    CLOCKS_MS = 2000,      /* apart: more than NTP leaves, and than a slow answer … */
    CLOCKS_BAD_MS = 60000, /* … and by this people search in the wrong place of a log */
};

/* ---- voters ---- */

/* Voters of which the primary has heard nothing for long. */
static size_t count_silent(const struct vxc_doctor *d)
{
    size_t silent = 0;

    for (size_t i = 0; i < d->census.count; i++) {
        const struct vxc_member *member = vxc_members_find(&d->members, d->census.rows[i].id);

        silent += member != NULL && member->rank != VXC_RANK_STANDBY &&
                  vxc_trouble_silence_ms(&d->census, member->id) > 0;
    }
    return silent;
}

static void check_voters(struct vxc_doctor *d)
{
    const struct vxc_site *survivor = vxc_site_find_survivor(&d->topology);
    size_t voters = 0;

    for (size_t i = 0; i < d->members.count; i++) {
        voters += d->members.list[i].rank != VXC_RANK_STANDBY;
    }
    if (!vxc_trouble_has_primary(&d->census, &d->members) || 2 * count_silent(d) >= voters) {
        vxc_doctor_find(
            d, VXC_DOCTOR_CRITICAL, "primary",
            "no quorum: a majority of the voters cannot reach each other, so writes are rejected");
        if (survivor != NULL) {
            vxc_doctor_do(d,
                          "restart the unreachable voters; if their site is lost, check what a "
                          "failover would lose",
                          "%s site failover %s --dry-run", d->vxc, survivor->name);
        } else {
            vxc_doctor_do(d, "restart the unreachable members until a majority is running",
                          "%s status", d->vxc);
        }
        return;
    }
    if (d->topology.voting_sites == 2) {
        return; /* the number of voters is transient; doctor_sites.c reports the cause */
    }
    if (voters == 2) {
        vxc_doctor_find(d, VXC_DOCTOR_WARNING, "voters",
                        "the cluster has two voters: if either fails, writes stop");
        vxc_doctor_do(d, "add a third voter", "%s member add HOST:7400", d->vxc);
    } else if (voters > 0 && voters % 2 == 0) {
        vxc_doctor_find(d, VXC_DOCTOR_NOTICE, "voters",
                        "%zu voters tolerate the loss of %zu, no more than %zu would, and each "
                        "write needs one more acknowledgment",
                        voters, voters / 2 - 1, voters - 1);
        vxc_doctor_do(d, "add or remove a voter to get an odd number", "%s member list", d->vxc);
    } else if (voters > 1) {
        vxc_doctor_well(d, "voters", "%zu, of which %zu may fail", voters, voters / 2);
    }
}

/* ---- what has to be equal ---- */

static const char *text_of(const struct vxc_census_row *row, const char *name)
{
    const char *text = json_string_value(json_object_get(row->status, name));
    return text == NULL ? "" : text;
}

/* The first member that answers, and another one that says something else; false: all agree. */
static bool differ(const struct vxc_census *census, const char *name,
                   const struct vxc_census_row **one, const struct vxc_census_row **other)
{
    *one = NULL;
    for (size_t i = 0; i < census->count; i++) {
        const struct vxc_census_row *row = &census->rows[i];
        if (row->status == NULL) {
            continue;
        }
        if (*one == NULL) {
            *one = row;
        } else if (strcmp(text_of(*one, name), text_of(row, name)) != 0) {
            *other = row;
            return true;
        }
    }
    return false;
}

static void check_versions(struct vxc_doctor *d)
{
    const struct vxc_census_row *one, *other;

    if (differ(&d->census, "version", &one, &other)) {
        vxc_doctor_find(d, VXC_DOCTOR_NOTICE, "versions",
                        "member %" PRIu64 " runs %s and member %" PRIu64
                        " runs %s; mixed versions are intended only for rolling upgrades",
                        one->id, text_of(one, "version"), other->id, text_of(other, "version"));
        vxc_doctor_do(d, "list the versions and finish the upgrade", "%s status", d->vxc);
    } else if (one != NULL) {
        vxc_doctor_well(d, "versions", "%s%s", text_of(one, "version"),
                        d->census.count > 1 ? " on all members" : "");
    }
}

/* Members that have written their state at the same entry have the same digest there. */
static void check_digests(struct vxc_doctor *d)
{
    for (size_t i = 0; i < d->census.count; i++) {
        for (size_t k = 0; k < i; k++) {
            const struct vxc_census_row *a = &d->census.rows[i], *b = &d->census.rows[k];
            const uint64_t index = vxc_census_number(a->status, "checkpoint_index");

            if (index > 0 && index == vxc_census_number(b->status, "checkpoint_index") &&
                strcmp(text_of(a, "checkpoint_digest"), text_of(b, "checkpoint_digest")) != 0) {
                vxc_doctor_find(d, VXC_DOCTOR_CRITICAL, "states",
                                "members %" PRIu64 " and %" PRIu64
                                " have different state digests at index %" PRIu64
                                ": one of them is corrupt",
                                b->id, a->id, index);
                vxc_doctor_do(d, "compare the digests again, then see docs/recovery.md, Corruption",
                              "%s status --checkpoint", d->vxc);
                return;
            }
        }
    }
}

/* ---- clocks ---- */

/* They were read within asked_ms of each other: only what is beyond that is a difference. */
static void check_clocks(struct vxc_doctor *d)
{
    const struct vxc_census_row *early = NULL, *late = NULL;
    struct timex kernel = {0};
    size_t clocks = 0;

    for (size_t i = 0; i < d->census.count; i++) {
        const struct vxc_census_row *row = &d->census.rows[i];
        const uint64_t ms = vxc_census_number(row->status, "clock_ms");

        if (ms > 0) {
            clocks++;
            early =
                early == NULL || ms < vxc_census_number(early->status, "clock_ms") ? row : early;
            late = late == NULL || ms > vxc_census_number(late->status, "clock_ms") ? row : late;
        }
    }
    if (clocks > 1) {
        const uint64_t apart_ms = vxc_census_number(late->status, "clock_ms") -
                                  vxc_census_number(early->status, "clock_ms");

        if (apart_ms > CLOCKS_MS + d->asked_ms) {
            vxc_doctor_find(
                d, apart_ms > CLOCKS_BAD_MS ? VXC_DOCTOR_WARNING : VXC_DOCTOR_NOTICE, "clocks",
                "the clock of member %" PRIu64 " is %.1f s behind that of member %" PRIu64
                "; this affects log timestamps, certificate validation and fencing tokens after a "
                "restore",
                early->id, (double)apart_ms / 1000, late->id);
            vxc_doctor_do(d, "check NTP synchronization on both hosts", "timedatectl");
            return;
        }
        vxc_doctor_well(d, "clocks", "less than %.1f s apart",
                        (double)(apart_ms + d->asked_ms) / 1000 + 0.1);
    } else if (adjtimex(&kernel) >= 0 && (kernel.status & STA_UNSYNC) == 0) {
        vxc_doctor_well(d, "clock", "synchronized");
    } else {
        vxc_doctor_unknown(d, "clock", "the kernel does not report it as synchronized (NTP)");
    }
}

/* ---- bounds ---- */

/* Those beyond which people are refused. Buffers and caches are there to be full. */
static void check_bounds(struct vxc_doctor *d)
{
    static const char *const names[] = {"connections", "sessions", "quota"};

    for (size_t i = 0; i < d->census.count * 3; i++) {
        const struct vxc_census_row *row = &d->census.rows[i / 3];
        const json_t *bounds = json_object_get(row->status, "bounds");
        const json_t *bound = json_object_get(bounds, names[i % 3]);
        const uint64_t used = vxc_census_number(bound, "used"),
                       limit = vxc_census_number(bound, "limit");

        if (limit > 0 && used >= limit / 100 * FULL_PERCENT && used > 0) {
            vxc_doctor_find(d, VXC_DOCTOR_WARNING, "bounds",
                            "member %" PRIu64 " uses %" PRIu64 " of %" PRIu64
                            " %s; requests above the limit are rejected",
                            row->id, used, limit,
                            i % 3 == 2 ? "bytes of keys and values" : names[i % 3]);
            vxc_doctor_do(d, "find out what uses them", "%s %s list", d->vxc,
                          i % 3 == 2 ? "map" : "session");
        }
    }
}

void vxc_doctor_check_cluster(struct vxc_doctor *d)
{
    if (d->members.count > 0) {
        check_voters(d);
    }
    check_digests(d);
    check_versions(d);
    check_clocks(d);
    check_bounds(d);
}
