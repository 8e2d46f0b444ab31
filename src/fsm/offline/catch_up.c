#include "fsm/offline/catch_up.h"

#include "base/minmax.h"
#include "fsm/fsm.h"
#include "fsm/offline/sync_commit.h"

#include <inttypes.h>
#include <string.h>

struct log_catch_up {
    struct vxc_store *store; /* borrowed, as are the next three */
    struct vxc_log *log;
    const struct vxc_fsm_catch_up_options *options;
    struct vxc_error *err;
    int partial_rv; /* result of the commit in the middle of the last entry (commit_at_position) */
    struct vxc_table *table;
    struct vxc_fsm *fsm;
    struct vxc_store_meta meta;
    struct vxc_buffer configuration; /* the last Raft configuration seen */
};

[[nodiscard]] static int commit(struct log_catch_up *w, struct vxc_error *err)
{
    vxc_fsm_flush(w->fsm, &w->meta);
    return vxc_fsm_sync_commit(w->store, w->table, &w->meta, err);
}

[[nodiscard]] static int
save_configuration(struct log_catch_up *w, const struct vxc_log_entry *entry, struct vxc_error *err)
{
    vxc_buffer_clear(&w->configuration);
    if (vxc_buffer_append(&w->configuration, entry->payload.data, entry->payload.size) != 0) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    w->meta.configuration = vxc_buffer_slice(&w->configuration);
    w->meta.configuration_index = entry->index;
    return 0;
}

/* Commits at the requested position. The rest of the entry is applied only in memory. */
static void commit_at_position(void *data, uint32_t done)
{
    struct log_catch_up *w = data;

    if (done == w->options->position) {
        w->partial_rv = commit(w, w->err);
    }
}

/* `skip` commands of the entry are already in the state (`--apply each`). */
[[nodiscard]] static int apply(struct log_catch_up *w, const struct vxc_log_entry *entry,
                               uint32_t skip, struct vxc_error *err)
{
    int rv = 0;

    if (entry->type == VXC_LOG_COMMAND) {
        return vxc_fsm_apply(w->fsm, entry->index, entry->term, entry->payload, false, skip,
                             entry->index > w->options->index ? commit_at_position : NULL, w, err);
    }
    if (entry->type == VXC_LOG_CHANGE) {
        rv = save_configuration(w, entry, err);
    }
    if (rv == 0) {
        vxc_fsm_skip_entry(w->fsm, entry->index, entry->term);
    }
    return rv;
}

static bool is_past_time_limit(const struct log_catch_up *w, const struct vxc_log_entry *entry)
{
    struct vxc_entry_head head;
    struct vxc_slice rest;

    return entry->type == VXC_LOG_COMMAND &&
           vxc_entry_read_head(entry->payload, &head, &rest) == 0 &&
           head.stamp_ms > w->options->time_ms;
}

[[nodiscard]] static int replay(struct log_catch_up *w, struct vxc_error *err)
{
    const struct vxc_fsm_catch_up_options *o = w->options;
    const uint64_t last = vxc_min_u64(vxc_log_last_index(w->log), o->index + (o->position != 0));
    const uint64_t applied = vxc_fsm_applied_index(w->fsm);
    uint32_t skip = w->meta.applied_position;
    int rv = 0;

    if (last > applied && vxc_log_first_index(w->log) > applied + 1) {
        return vxc_error_set(err, VXC_ECORRUPT,
                             "the Raft log starts at entry %" PRIu64
                             ", but the state ends at entry %" PRIu64
                             ": the state is missing or is an outdated copy",
                             vxc_log_first_index(w->log), applied);
    }
    for (uint64_t i = applied + 1; rv == 0 && i <= last; i++) {
        struct vxc_log_entry entry;

        rv = o->is_canceled != NULL && o->is_canceled(o->data)
                 ? vxc_error_set(err, VXC_ECANCELED, "interrupted")
                 : vxc_log_get(w->log, i, &entry, err);
        if (rv != 0 || is_past_time_limit(w, &entry)) {
            break;
        }
        rv = apply(w, &entry, skip, err);
        rv = rv != 0 ? rv : vxc_table_error(w->table, err);
        if (i > o->index) {
            return rv != 0 ? rv : w->partial_rv;
        }
        if (rv == 0 && vxc_fsm_needs_commit(w->table)) {
            rv = commit(w, err);
        }
        vxc_table_end_turn(w->table); /* limits the cache while few rows change */
        skip = 0;
    }
    return rv != 0 || vxc_fsm_applied_index(w->fsm) == applied ? rv : commit(w, err);
}

int vxc_fsm_catch_up(struct vxc_store *store, struct vxc_log *log,
                     const struct vxc_fsm_catch_up_options *options,
                     struct vxc_fsm_catch_up_report *report, struct vxc_error *err)
{
    static const struct vxc_fsm_catch_up_options all = {.index = UINT64_MAX, .time_ms = UINT64_MAX};
    struct log_catch_up w = {.store = store,
                             .log = log,
                             .options = options != NULL ? options : &all,
                             .err = err,
                             .meta = *vxc_store_meta(store)};
    int rv = vxc_table_create(store, VXC_CLEAN_BYTES_DEFAULT, &w.table);

    *report = (struct vxc_fsm_catch_up_report){.state_index = w.meta.applied_index};
    rv = rv != 0 ? vxc_error_set(err, rv, "out of memory") : vxc_fsm_create(w.table, &w.fsm, err);
    if (rv == 0) {
        /* The store's next commit invalidates its copy of the configuration. */
        rv = vxc_buffer_append(&w.configuration, w.meta.configuration.data,
                               w.meta.configuration.size) != 0
                 ? vxc_error_set(err, VXC_ENOMEM, "out of memory")
                 : 0;
        w.meta.configuration = vxc_buffer_slice(&w.configuration);
    }
    rv = rv != 0 || log == NULL ? rv : replay(&w, err);
    if (rv == 0) {
        memcpy(report->cluster_id, vxc_fsm_cluster_id(w.fsm), sizeof report->cluster_id);
        report->index = vxc_store_meta(store)->applied_index;
        report->term = vxc_store_meta(store)->applied_term;
        report->position = vxc_store_meta(store)->applied_position;
        report->time_ms = vxc_store_meta(store)->cluster_time_ms;
        report->digest = vxc_store_digest(store);
    }
    vxc_fsm_free(w.fsm);
    vxc_table_free(w.table);
    vxc_buffer_free(&w.configuration);
    return rv;
}
