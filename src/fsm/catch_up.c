#include "fsm/catch_up.h"

#include "fsm/fsm.h"
#include "fsm/settle.h"

#include <inttypes.h>
#include <string.h>

struct work {
    struct vxc_store *store; /* borrowed, as is the next one */
    struct vxc_log *log;
    struct vxc_table *table;
    struct vxc_fsm *fsm;
    struct vxc_store_meta meta;
    struct vxc_buffer configuration; /* the last one that was met */
};

static int commit(struct work *w, struct vxc_error *err)
{
    vxc_fsm_flush(w->fsm, &w->meta);
    return vxc_fsm_settle(w->store, w->table, &w->meta, err);
}

static int note_configuration(struct work *w, const struct vxc_log_entry *entry,
                              struct vxc_error *err)
{
    vxc_buffer_clear(&w->configuration);
    if (vxc_buffer_append(&w->configuration, entry->payload.data, entry->payload.size) != 0) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    w->meta.configuration = vxc_buffer_slice(&w->configuration);
    w->meta.configuration_index = entry->index;
    return 0;
}

/* skip: commands of the entry that are in the state already (`--apply each`). */
static int apply(struct work *w, const struct vxc_log_entry *entry, uint32_t skip,
                 struct vxc_error *err)
{
    int rv = 0;

    if (entry->type == VXC_LOG_COMMAND) {
        return vxc_fsm_apply(w->fsm, entry->index, entry->term, entry->payload, false, skip, NULL,
                             NULL, err);
    }
    if (entry->type == VXC_LOG_CHANGE) {
        rv = note_configuration(w, entry, err);
    }
    if (rv == 0) {
        vxc_fsm_pass(w->fsm, entry->index, entry->term);
    }
    return rv;
}

static int replay(struct work *w, struct vxc_error *err)
{
    const uint64_t last = vxc_log_last_index(w->log);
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

        rv = vxc_log_get(w->log, i, &entry, err);
        rv = rv != 0 ? rv : apply(w, &entry, skip, err);
        rv = rv != 0 ? rv : vxc_table_error(w->table, err);
        if (rv == 0 && vxc_fsm_is_laden(w->table)) {
            rv = commit(w, err);
        }
        skip = 0;
    }
    return rv != 0 || last <= applied ? rv : commit(w, err);
}

int vxc_fsm_catch_up(struct vxc_store *store, struct vxc_log *log,
                     struct vxc_fsm_catch_up_report *report, struct vxc_error *err)
{
    struct work w = {.store = store, .log = log, .meta = *vxc_store_meta(store)};
    int rv = vxc_table_create(store, VXC_CLEAN_BYTES_USUAL, &w.table);

    *report = (struct vxc_fsm_catch_up_report){.state_index = w.meta.applied_index};
    rv = rv != 0 ? vxc_error_set(err, rv, "out of memory") : vxc_fsm_create(w.table, &w.fsm, err);
    if (rv == 0) {
        /* the store's own copy of the configuration goes with its next commit */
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
    }
    vxc_fsm_free(w.fsm);
    vxc_table_free(w.table);
    vxc_buffer_free(&w.configuration);
    return rv;
}
