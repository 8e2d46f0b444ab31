#include "node/backup/retention.h"

#include "base/error.h"
#include "base/memory.h"
#include "base/minmax.h"

#include <stdlib.h>
#include <string.h>

enum {
    DAY_MS = 24 * 3600 * 1000,
    EPOCH_WEEKDAY = 3, /* days from the Monday before 1970-01-01 */
    /* Backups that are read completely before an older one is removed: the newest, and one to fall
     * back on. Checking all of them would read the whole directory at each backup. */
    VERIFIED_COUNT = 2,
};

struct retention_candidate {
    struct vxc_backup_file *file;
    enum vxc_backup_file_status kind;
    bool is_new;
    bool is_verified;
    bool is_future; /* dated in the future: its date or the clock is wrong */
    bool is_expired;
};

/* The days, or the weeks, for which a backup is kept. */
struct covered_periods {
    uint64_t *numbers;
    size_t count;
    size_t limit;
};

struct retention_plan {
    const struct vxc_backup_retention *retention;
    struct vxc_backup_list list;
    struct retention_candidate *entries; /* the newest first */
    size_t count;
    struct covered_periods days, weeks;
    uint64_t removed;
    uint64_t needed_bytes; /* free space that the next backup needs */
};

/* Of `periods` days or weeks, the number that need a file of their own, because the backups kept by
 * a more frequent rule cover only `covered` of them (at least one). */
static uint64_t count_uncovered_periods(uint64_t periods, uint64_t covered)
{
    return periods - vxc_min_u64(periods, vxc_max_u64(covered, 1));
}

uint64_t vxc_backup_policy_files_max(const struct vxc_backup_policy *policy, uint64_t every_ms)
{
    const uint64_t days = policy->keep * every_ms / DAY_MS;

    return policy->keep + count_uncovered_periods(policy->daily, days) +
           count_uncovered_periods(policy->weekly, vxc_max_u64(days, policy->daily) / 7) + 1;
}

/* ---- selection ---- */

static int compare_newest_first(const void *a, const void *b)
{
    const struct retention_candidate *left = a;
    const struct retention_candidate *right = b;

    if (left->file->index != right->file->index) {
        return left->file->index < right->file->index ? 1 : -1;
    }
    if (left->is_new != right->is_new) {
        return left->is_new ? -1 : 1;
    }
    if (left->is_future != right->is_future) {
        return left->is_future ? 1 : -1;
    }
    return strcmp(right->file->name, left->file->name);
}

/* Assigns a backup to day or week `number`. False if that already has one, or if enough periods are
 * covered. */
static bool try_cover_period(struct covered_periods *periods, uint64_t number)
{
    if (periods->count == periods->limit) {
        return false;
    }
    for (size_t i = periods->count; i > 0; i--) {
        if (periods->numbers[i - 1] == number) {
            return false;
        }
    }
    periods->numbers[periods->count++] = number;
    return true;
}

static bool try_cover_day_or_week(struct retention_plan *plan, uint64_t unix_ms)
{
    const uint64_t day = unix_ms / DAY_MS;
    const bool is_daily = try_cover_period(&plan->days, day);
    const bool is_weekly = try_cover_period(&plan->weeks, (day + EPOCH_WEEKDAY) / 7);

    return is_daily || is_weekly;
}

/* Whether the next backup would fit without the expired files. */
static bool would_next_backup_fit(const struct retention_plan *plan)
{
    uint64_t bytes = 0;

    for (size_t i = 0; i < plan->count; i++) {
        bytes += plan->entries[i].is_expired ? plan->entries[i].file->bytes : 0;
    }
    return bytes >= plan->needed_bytes ||
           vxc_backup_dir_check_space(plan->retention->dir->path, plan->needed_bytes - bytes, 0,
                                      "a backup", NULL) == 0;
}

/* Returns how many files it expired. Spares the newest keep_min good backups that the policy
 * keeps. */
static size_t expire_oldest_until_next_fits(struct retention_plan *plan)
{
    const uint64_t keep_min = plan->retention->policy.keep_min;
    size_t staying = 0;
    size_t expired = 0;

    for (uint64_t good = 0; good < keep_min && staying < plan->count; staying++) {
        good +=
            plan->entries[staying].kind == VXC_BACKUP_GOOD && !plan->entries[staying].is_expired;
    }
    for (size_t i = plan->count; keep_min != 0 && i > staying && !would_next_backup_fit(plan);
         i--) {
        expired += !plan->entries[i - 1].is_expired;
        plan->entries[i - 1].is_expired = true;
    }
    return expired;
}

/* Marks what has expired and returns how many. `with_next`: as if the next backup existed, and had
 * to fit. */
static size_t select_expired(struct retention_plan *plan, bool with_next)
{
    const uint64_t keep = plan->retention->policy.keep;
    uint64_t good = 0;
    size_t expired = 0;

    plan->days.count = plan->weeks.count = 0;
    if (with_next) {
        (void)try_cover_day_or_week(plan, plan->retention->now_unix_ms);
    }
    for (size_t i = 0; i < plan->count; i++) {
        struct retention_candidate *entry = &plan->entries[i];

        entry->is_expired = good > 0 && good + with_next >= keep;
        if (entry->kind == VXC_BACKUP_GOOD) {
            good++;
            if (try_cover_day_or_week(plan, entry->file->unix_ms)) {
                entry->is_expired = false;
            }
        }
        expired += entry->is_expired;
    }
    return expired + (with_next ? expire_oldest_until_next_fits(plan) : 0);
}

/* VXC_ECORRUPT: a file selected to be kept has been marked as corrupt. */
[[nodiscard]] static int verify_newest(struct retention_plan *plan, struct vxc_error *err)
{
    const struct vxc_backup_retention *r = plan->retention;
    struct vxc_error why = {0};
    size_t verified = 0;
    int rv = 0;

    for (size_t i = 0; rv == 0 && verified < VERIFIED_COUNT && i < plan->count; i++) {
        struct retention_candidate *entry = &plan->entries[i];

        if (entry->kind != VXC_BACKUP_GOOD || entry->is_expired) {
            continue;
        }
        rv = entry->is_verified ? 0 : vxc_backup_dir_verify(r->dir, entry->file, r->progress, &why);
        if (rv == VXC_ECORRUPT && r->on_corrupt != NULL) {
            r->on_corrupt(r->data, &why);
        }
        entry->is_verified = rv == 0;
        entry->kind = rv == VXC_ECORRUPT ? VXC_BACKUP_CORRUPT : entry->kind;
        verified++;
    }
    return rv == 0 ? 0 : vxc_error_set(err, rv, "%s", why.text);
}

/* Repeats the selection until the newest kept files pass verification. */
[[nodiscard]] static int select_and_verify(struct retention_plan *plan, bool with_next,
                                           struct vxc_error *err)
{
    int rv;

    do {
        rv = select_expired(plan, with_next) == 0 ? 0 : verify_newest(plan, err);
    } while (rv == VXC_ECORRUPT);
    return rv;
}

/* ---- the directory ---- */

static void add_candidate(struct retention_plan *plan, struct vxc_backup_file *file)
{
    const struct vxc_backup_retention *r = plan->retention;
    const bool is_new = r->made != NULL && strcmp(file->name, r->made) == 0;
    const enum vxc_backup_file_status kind =
        file->index > r->index ? VXC_BACKUP_FOREIGN : vxc_backup_dir_classify(r->dir, file);

    if (kind != VXC_BACKUP_FOREIGN) {
        plan->entries[plan->count++] =
            (struct retention_candidate){.file = file,
                                         .kind = kind,
                                         .is_new = is_new,
                                         .is_verified = is_new,
                                         .is_future = file->unix_ms > r->now_unix_ms};
    }
}

/* The caller closes the plan even after a failure. */
[[nodiscard]] static int open_plan(struct retention_plan *plan,
                                   const struct vxc_backup_retention *r, struct vxc_error *err)
{
    const struct vxc_snapshot_progress *progress = r->progress;
    int rv;

    *plan = (struct retention_plan){
        .retention = r, .days.limit = r->policy.daily, .weeks.limit = r->policy.weekly};
    rv = vxc_backup_dir_list(r->dir, &plan->list, err);
    if (rv != 0) {
        return rv;
    }
    plan->entries = vxc_calloc(plan->list.count + 1, sizeof *plan->entries);
    plan->days.numbers = vxc_calloc(plan->days.limit + 1, sizeof *plan->days.numbers);
    plan->weeks.numbers = vxc_calloc(plan->weeks.limit + 1, sizeof *plan->weeks.numbers);
    if (plan->entries == NULL || plan->days.numbers == NULL || plan->weeks.numbers == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    for (size_t i = 0; i < plan->list.count; i++) {
        if (progress != NULL &&
            !progress->on_progress(progress->data, VXC_SNAPSHOT_CHECKING, i, plan->list.count)) {
            return vxc_error_set(err, VXC_ECANCELED, "the node is stopping");
        }
        add_candidate(plan, &plan->list.files[i]);
    }
    qsort(plan->entries, plan->count, sizeof *plan->entries, compare_newest_first);
    return 0;
}

static void close_plan(struct retention_plan *plan)
{
    vxc_free(plan->list.files);
    vxc_free(plan->entries);
    vxc_free(plan->days.numbers);
    vxc_free(plan->weeks.numbers);
}

/* Takes the expired files out of the directory and the plan. */
[[nodiscard]] static int remove_expired(struct retention_plan *plan, struct vxc_error *err)
{
    size_t kept = 0;
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < plan->count; i++) {
        if (plan->entries[i].is_expired) {
            rv = vxc_backup_dir_remove(plan->retention->dir, plan->entries[i].file, err);
            plan->removed += rv == 0;
        } else {
            plan->entries[kept++] = plan->entries[i];
        }
    }
    plan->count = kept;
    return rv;
}

[[nodiscard]] static int apply_policy(struct retention_plan *plan,
                                      const struct vxc_backup_retention *r, struct vxc_error *err)
{
    int rv = open_plan(plan, r, err);

    rv = rv != 0 ? rv : select_and_verify(plan, false, err);
    return rv != 0 ? rv : remove_expired(plan, err);
}

int vxc_backup_retention_apply(const struct vxc_backup_retention *r, struct vxc_error *err)
{
    struct retention_plan plan;
    const int rv = apply_policy(&plan, r, err);

    close_plan(&plan);
    return rv;
}

int vxc_backup_retention_free_space(const struct vxc_backup_retention *r, uint64_t needed_bytes,
                                    uint64_t *removed, struct vxc_error *err)
{
    struct retention_plan plan;
    int rv = apply_policy(&plan, r, err);

    plan.needed_bytes = needed_bytes;
    /* Backups that the policy still keeps are removed only as a last resort, and only if the next
     * one then fits. */
    if (rv == 0 && plan.removed == 0 && select_expired(&plan, true) > 0 &&
        would_next_backup_fit(&plan)) {
        rv = select_and_verify(&plan, true, err);
        if (rv == 0 && would_next_backup_fit(&plan)) {
            rv = remove_expired(&plan, err);
        }
    }
    *removed = plan.removed;
    close_plan(&plan);
    return rv;
}
