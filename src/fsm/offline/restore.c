#include "fsm/offline/restore.h"

#include "base/check.h"
#include "base/memory.h"
#include "fsm/expiry/mark.h"
#include "fsm/memory.h"
#include "fsm/offline/sync_commit.h"
#include "fsm/state.h"
#include "fsm/tenants/user.h"

#include <inttypes.h>

#define RESTORED_KEY "restored"
enum { RESTORED_FORMAT = 1 };

struct restore {
    struct vxc_store *store; /* borrowed, as are the next two */
    const struct vxc_fsm_restore_options *options;
    struct vxc_fsm_restore_report *report;
    struct vxc_table *table;
    struct vxc_fsm *fsm;
    uint64_t *sessions; /* ids, ascending */
    size_t session_count;
    size_t session_capacity;
};

[[nodiscard]] static int commit_if_needed(struct restore *r, struct vxc_error *err)
{
    struct vxc_store_meta meta = *vxc_store_meta(r->store);

    vxc_buffer_clear(&r->fsm->scratch);
    if (!vxc_fsm_needs_commit(r->table)) {
        return 0;
    }
    vxc_fsm_flush(r->fsm, &meta);
    return vxc_fsm_sync_commit(r->store, r->table, &meta, err);
}

/* ---- sessions ---- */

static void collect_session(void *data, const struct vxc_session_view *view)
{
    struct restore *r = data;

    if (r->session_count == r->session_capacity) {
        r->session_capacity = r->session_capacity * 2 + 64;
        r->sessions = vxc_realloc(r->sessions, r->session_capacity * sizeof *r->sessions);
        if (r->sessions == NULL) {
            vxc_fatal("out of memory while restoring sessions");
        }
    }
    r->sessions[r->session_count++] = view->id;
    r->report->locks_held += view->locks_held;
    r->report->locks_waiting += view->locks_waiting;
    r->report->registrations += view->registrations;
    r->report->watches += view->watches;
    r->report->nodes += view->node_id.size > 0 ? 1 : 0;
}

/* Returns the first error that the table or a module has reported, or 0. */
[[nodiscard]] static int check_corruption(struct restore *r, struct vxc_error *err)
{
    int rv = vxc_table_error(r->table, err);

    return rv == 0 && r->fsm->corruption.code != 0
               ? vxc_error_set(err, r->fsm->corruption.code, "%s", r->fsm->corruption.text)
               : rv;
}

/* Releases `kind` in all sessions, so that later removals grant no locks and notify no watches. */
[[nodiscard]] static int release_items_of_all_sessions(struct restore *r,
                                                       enum vxc_owned_item_kind kind,
                                                       struct vxc_error *err)
{
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < r->session_count; i++) {
        vxc_session_release_items(r->fsm, r->sessions[i], 1u << kind, 0, NULL, NULL);
        rv = check_corruption(r, err);
        rv = rv != 0 ? rv : commit_if_needed(r, err);
    }
    return rv;
}

static bool is_session_mark(const struct vxc_mark *mark)
{
    return mark->kind == VXC_MARK_SESSIONS || mark->kind == VXC_MARK_REGISTRATIONS ||
           mark->kind == VXC_MARK_EVENTS;
}

/* The new cluster must not inherit locks, nodes or events, even for a moment, so their marks are
 * finished now. A step may append another mark. */
[[nodiscard]] static int reclaim_sessions(struct restore *r, struct vxc_error *err)
{
    struct vxc_mark *kept = NULL;
    struct vxc_mark *mark = r->fsm->marks->by_key;
    uint64_t items = 0;
    int rv = 0;

    while (rv == 0 && mark != NULL) {
        if (is_session_mark(mark)) {
            (void)vxc_mark_reclaim_step(r->fsm, mark, &items);
        } else {
            kept = mark;
        }
        mark = kept != NULL ? kept->by_key.next : r->fsm->marks->by_key;
        rv = check_corruption(r, err);
        rv = rv != 0 ? rv : commit_if_needed(r, err);
    }
    return rv;
}

[[nodiscard]] static int end_sessions(struct restore *r, struct vxc_error *err)
{
    int rv;

    vxc_fsm_each_session(r->fsm, collect_session, r);
    r->report->sessions = r->session_count;
    rv = release_items_of_all_sessions(r, VXC_OWNED_WATCH, err);
    rv = rv != 0 ? rv : release_items_of_all_sessions(r, VXC_OWNED_WAIT, err);
    for (size_t i = 0; rv == 0 && i < r->session_count; i++) {
        const struct vxc_command expire = {.op = VXC_OP_SESSION_EXPIRE,
                                           .a = (int64_t)r->sessions[i]};
        struct vxc_result result = {0};

        vxc_session_apply(r->fsm, &expire, &result);
        rv = check_corruption(r, err);
        rv = rv != 0 ? rv : commit_if_needed(r, err);
    }
    vxc_check(rv != 0 || r->fsm->stats.sessions == 0);
    return rv != 0 ? rv : reclaim_sessions(r, err);
}

/* ---- the "restored" row ---- */

bool vxc_fsm_is_restored(struct vxc_fsm *fsm)
{
    struct vxc_slice body;

    return vxc_table_get(fsm->table, VXC_DB_META, vxc_slice_of_string(RESTORED_KEY), &body) !=
           VXC_ENOTFOUND;
}

static void write_restored_row(struct restore *r)
{
    const struct vxc_fsm_restore_report *report = r->report;
    const uint64_t words[] = {
        report->index,      report->term,          r->options->wall_us,    report->sessions,
        report->locks_held, report->locks_waiting, report->nodes,          report->registrations,
        report->watches,    report->next_token,    report->restored_index,
    };
    struct vxc_buffer body = {0};

    vxc_must(vxc_buffer_put_u8(&body, RESTORED_FORMAT));
    vxc_must(vxc_buffer_append(&body, report->cluster_id, sizeof report->cluster_id));
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        vxc_must(vxc_buffer_put_u64(&body, words[i]));
    }
    vxc_table_put(r->table, VXC_DB_META, vxc_slice_of_string(RESTORED_KEY), vxc_buffer_slice(&body),
                  r->options->reason);
    vxc_buffer_free(&body);
}

/* ---- restoring ---- */

static void set_members(struct restore *r)
{
    vxc_intended_topology_on_restore(r->fsm, r->options->former_voters,
                                     r->options->former_voter_count);
    vxc_cluster_members_drop(r->fsm);
    for (size_t i = 0; i < r->options->member_count; i++) {
        const struct vxc_member_view *member = &r->options->members[i];
        const struct vxc_command set = {
            .op = VXC_OP_MEMBER_SET, .a = (int64_t)member->id, .name = member->address};
        struct vxc_result result = {0};

        vxc_cluster_member_apply(r->fsm, &set, &result);
        vxc_check(result.code == 0); /* the caller has validated the member list */
    }
}

static void init_new_cluster(struct restore *r)
{
    struct vxc_fsm *fsm = r->fsm;

    set_members(r);
    memcpy(fsm->cluster_id, r->options->cluster_id, sizeof fsm->cluster_id);
    fsm->bootstrapped = false; /* the log's BOOTSTRAP sets it */
    fsm->meta_dirty = true;
    r->report->next_token = fsm->next_token;
    r->report->format = fsm->format;
    r->report->has_users = vxc_fsm_has_users(fsm);
}

[[nodiscard]] static int rewrite_state(struct restore *r, struct vxc_error *err)
{
    struct vxc_fsm *fsm = r->fsm;
    struct vxc_store_meta meta = *vxc_store_meta(r->store);
    struct vxc_fsm_restore_report *report = r->report;
    int rv;

    if (fsm->applied_index != meta.applied_index) {
        return vxc_error_set(err, VXC_ECORRUPT,
                             "row \"fsm\" in database meta is at entry %" PRIu64
                             ", but the state is at entry %" PRIu64,
                             fsm->applied_index, meta.applied_index);
    }
    if (fsm->next_token > VXC_FENCING_TOKEN_MAX) {
        return vxc_error_set(err, VXC_ECORRUPT,
                             "row \"fsm\" in database meta has an out-of-range fencing token");
    }
    memcpy(report->cluster_id, fsm->cluster_id, sizeof report->cluster_id);
    report->index = fsm->applied_index;
    report->term = fsm->applied_term;
    /* If the next entry is partly applied (`--apply each`), its index is already used. */
    report->restored_index = fsm->applied_index + (fsm->applied_position != 0 ? 2 : 1);
    fsm->index = report->restored_index;
    fsm->position = 0;
    fsm->ordinal = 0;
    rv = end_sessions(r, err);
    if (rv != 0) {
        return rv;
    }
    init_new_cluster(r);
    write_restored_row(r);
    fsm->applied_position = 0;
    vxc_fsm_skip_entry(fsm, report->restored_index, report->term == 0 ? 1 : report->term);
    vxc_fsm_flush(fsm, &meta);
    meta.configuration = r->options->configuration;
    meta.configuration_index = report->restored_index;
    rv = vxc_fsm_sync_commit(r->store, r->table, &meta, err);
    return rv != 0 ? rv : check_corruption(r, err);
}

int vxc_fsm_restore(struct vxc_store *store, const struct vxc_fsm_restore_options *options,
                    struct vxc_fsm_restore_report *report, struct vxc_error *err)
{
    struct restore r = {.store = store, .options = options, .report = report};
    int rv;

    *report = (struct vxc_fsm_restore_report){0};
    rv = vxc_table_create(store, VXC_CLEAN_BYTES_DEFAULT, &r.table);
    rv = rv != 0 ? vxc_error_set(err, rv, "out of memory") : vxc_fsm_create(r.table, &r.fsm, err);
    rv = rv != 0 ? rv : rewrite_state(&r, err);
    vxc_free(r.sessions);
    vxc_fsm_free(r.fsm);
    vxc_table_free(r.table);
    return rv;
}
