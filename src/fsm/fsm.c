#include "fsm/fsm.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "fsm/expiry/deadline.h"
#include "fsm/expiry/expired_backlog.h"
#include "fsm/expiry/horizon.h"
#include "fsm/expiry/mark.h"
#include "fsm/inspect/dump.h"
#include "fsm/memory.h"
#include "fsm/meta.h"
#include "fsm/objects/element.h"
#include "fsm/objects/fencing.h"
#include "fsm/sessions/marked_sessions.h"
#include "fsm/state.h"
#include "fsm/task.h"
#include "fsm/tenants/usage.h"

/* ---- creation and teardown ---- */

int vxc_fsm_create(struct vxc_table *table, struct vxc_fsm **created, struct vxc_error *err)
{
    struct vxc_fsm *fsm = vxc_calloc(1, sizeof *fsm);
    int rv;

    if (fsm == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory for the state machine");
    }
    fsm->table = table;
    vxc_meta_init(fsm);
    rv = vxc_meta_load(fsm, err);
    if (rv == 0 && (vxc_objects_create(fsm) != 0 || vxc_address_edit_create(fsm) != 0 ||
                    vxc_expired_backlog_create(fsm) != 0)) {
        rv = vxc_error_set(err, VXC_ENOMEM, "out of memory for object headers");
    }
    if (rv == 0) {
        rv = vxc_marks_create(fsm, err);
    }
    if (rv == 0) {
        rv = vxc_limits_create(fsm, err);
    }
    if (rv == 0) {
        rv = vxc_sessions_create(fsm, err);
    }
    if (rv == 0) {
        rv = vxc_watches_create(fsm, err);
    }
    if (rv == 0) {
        vxc_sessions_load_marks(fsm);
        rv = vxc_cluster_members_create(fsm, err);
    }
    if (rv == 0) {
        rv = vxc_sites_create(fsm, err);
    }
    if (rv == 0) {
        rv = vxc_intended_topology_create(fsm, err);
    }
    if (rv == 0) {
        rv = vxc_state_syncs_create(fsm, err);
    }
    if (rv == 0) {
        rv = vxc_users_create(fsm, err);
    }
    if (rv == 0) {
        vxc_deadlines_load(fsm);
        rv = vxc_table_error(table, err);
    }
    if (rv != 0) {
        vxc_fsm_free(fsm);
        return rv;
    }
    *created = fsm;
    return 0;
}

void vxc_fsm_free(struct vxc_fsm *fsm)
{
    if (fsm == NULL) {
        return;
    }
    if (fsm->entry.task != NULL) {
        fsm->entry.task->free(fsm->entry.task);
    }
    vxc_buffer_free(&fsm->entry.copy);
    vxc_users_free(fsm);
    vxc_state_syncs_free(fsm);
    vxc_free(fsm->intended);
    vxc_sites_free(fsm);
    vxc_cluster_members_free(fsm);
    vxc_watches_free(fsm);
    vxc_sessions_free(fsm);
    vxc_limits_free(fsm);
    vxc_marks_free(fsm);
    vxc_expired_backlog_free(fsm);
    vxc_buffer_free(&fsm->map_horizons);
    vxc_free(fsm->skip_cache);
    vxc_free(fsm->value_search_cache);
    vxc_buffer_free(&fsm->entry.prefetch.last_key);
    vxc_buffer_free(&fsm->entry.verified);
    vxc_address_edit_free(fsm);
    vxc_objects_free(fsm);
    vxc_namespaces_free(fsm);
    vxc_buffer_free(&fsm->scratch);
    vxc_buffer_free(&fsm->row_head);
    vxc_buffer_free(&fsm->work);
    vxc_free(fsm);
}

void vxc_fsm_set_hooks(struct vxc_fsm *fsm, const struct vxc_fsm_hooks *hooks)
{
    fsm->hooks = *hooks;
}

/* Returns the first error that the table or a module has reported, or 0. */
[[nodiscard]] static int check_corruption(const struct vxc_fsm *fsm, struct vxc_error *err)
{
    /* Prefer the table's error: it names the file and position, and modules mistake failed reads
     * for corruption. */
    int rv = vxc_table_error(fsm->table, err);

    if (rv == 0 && fsm->corruption.code != 0) {
        rv = vxc_error_set(err, fsm->corruption.code, "%s", fsm->corruption.text);
    }
    return rv;
}

/* ---- commands ---- */

/* BOOTSTRAP: value = cluster id, a = wall clock in microseconds, used as the first fencing
 * token. */
static void bootstrap(struct vxc_fsm *fsm, const struct vxc_command *command,
                      struct vxc_result *result)
{
    if (fsm->bootstrapped) {
        vxc_result_fail(result, VXC_EEXISTS, "the cluster is already bootstrapped");
        return;
    }
    if (command->value.size != sizeof fsm->cluster_id || command->a < 0) {
        vxc_result_fail(result, VXC_EINVAL,
                        "invalid bootstrap command: expected a 16-byte cluster id and a timestamp");
        return;
    }
    memcpy(fsm->cluster_id, command->value.data, sizeof fsm->cluster_id);
    fsm->bootstrapped = true;
    fsm->meta_dirty = true;
    if ((uint64_t)command->a > fsm->next_token) {
        fsm->next_token = (uint64_t)command->a;
    }
}

static void apply_maintenance_command(struct vxc_fsm *fsm, const struct vxc_command *command,
                                      struct vxc_result *result)
{
    if (command->op == VXC_OP_BOOTSTRAP) {
        bootstrap(fsm, command, result);
    } else if (command->op == VXC_OP_CHECKPOINT) {
        /* no state change; members write their state and compare digests here */
        fsm->checkpoint_index = fsm->index;
    } else if (command->op == VXC_OP_EXPIRE) {
        vxc_deadlines_apply_expire(fsm, command, result);
    } else if (command->op == VXC_OP_RECLAIM) {
        vxc_reclaim_apply(fsm, command, result);
    } else {
        vxc_result_unimplemented(result);
    }
}

typedef void execute_cb(struct vxc_fsm *fsm, const struct vxc_command *command,
                        struct vxc_result *result);

static const struct {
    execute_cb *apply;
    execute_cb *query;
} modules[VXC_OBJECTS] = {
    [VXC_OBJECT_MAP] = {vxc_map_apply, vxc_map_query},
    [VXC_OBJECT_SET] = {vxc_set_apply, vxc_set_query},
    [VXC_OBJECT_MULTIMAP] = {vxc_multimap_apply, vxc_multimap_query},
    [VXC_OBJECT_COUNTER] = {vxc_counter_apply, vxc_counter_query},
    [VXC_OBJECT_LOCK] = {vxc_lock_apply, vxc_lock_query},
    [VXC_OBJECT_TRANSACTION] = {vxc_transaction_apply, NULL},
    [VXC_OBJECT_SYNC] = {vxc_state_sync_apply, NULL},
    [VXC_OBJECT_SESSION] = {vxc_session_apply, vxc_session_query},
    [VXC_OBJECT_NODE] = {vxc_node_registry_apply, vxc_node_registry_query},
    [VXC_OBJECT_REGISTRATION] = {vxc_registration_apply, vxc_registration_query},
    [VXC_OBJECT_WATCH] = {vxc_watch_apply, vxc_watch_query},
    [VXC_OBJECT_NAMESPACE] = {vxc_namespace_apply, vxc_namespace_query},
    [VXC_OBJECT_USER] = {vxc_user_apply, vxc_user_query},
    [VXC_OBJECT_LIMIT] = {vxc_limit_apply, vxc_limit_query},
    [VXC_OBJECT_CLUSTER] = {apply_maintenance_command, vxc_dump_query},
    [VXC_OBJECT_FORMAT] = {vxc_upgrade_apply, NULL},
    [VXC_OBJECT_MEMBER] = {vxc_cluster_member_apply, NULL},
    [VXC_OBJECT_SITE] = {vxc_site_apply, NULL},
    [VXC_OBJECT_TOPOLOGY] = {vxc_intended_topology_apply, NULL},
};

static inline void execute(struct vxc_fsm *fsm, const struct vxc_command *command,
                           struct vxc_result *result)
{
    const uint8_t object = vxc_op_info(command->op)->object;
    execute_cb *function =
        vxc_op_is_query(command->op) ? modules[object].query : modules[object].apply;

    if (function == NULL) {
        vxc_result_unimplemented(result);
    } else {
        function(fsm, command, result);
    }
}

void vxc_fsm_execute(struct vxc_fsm *fsm, const struct vxc_command *command,
                     struct vxc_result *result)
{
    execute(fsm, command, result);
}

/* Sets the result's index and, unless the command has paused or is to be retried, caches the
 * reply. */
static void complete_command(struct vxc_fsm *fsm, const struct vxc_command *command,
                             struct vxc_result *result)
{
    result->index = fsm->index;
    if (result->text == vxc_text_removal_pending) {
        vxc_shortfall_on_refusal(fsm, command);
        return;
    }
    fsm->entry.shortfall.is_open = false;
    if (fsm->entry.task == NULL && command->session != 0 && command->sequence != 0) {
        vxc_session_cache_reply(fsm, command, result);
    }
}

/* Rows added to a removed namespace could never be found or deleted. */
static bool adds_to_removed_namespace(struct vxc_fsm *fsm, const struct vxc_command *command)
{
    return vxc_op_info(command->op)->write_class != VXC_WRITE_REMOVAL &&
           command->op != VXC_OP_NAMESPACE_ENSURE &&
           !vxc_namespace_exists(fsm, command->namespace_id);
}

/* Applies one command, unless it is a retry with a cached reply. */
static void apply_command(struct vxc_fsm *fsm, const struct vxc_command *command,
                          struct vxc_result *result)
{
    int rv = 0;

    vxc_buffer_clear(&fsm->scratch);
    fsm->stats.commands_total++;
    fsm->extra_work++;
    if (command->session != 0) {
        if (command->sequence != 0) {
            rv = vxc_session_check_sequence(fsm, command, result);
        } else if (vxc_session_find_unmarked(fsm, command->session) == NULL) {
            rv = VXC_ESESSION;
        }
    }
    if (rv > 0) {
        fsm->stats.replayed_total++;
        return;
    }
    if (rv < 0) {
        vxc_result_fail(result, rv,
                        rv == VXC_ECONFLICT
                            ? "the write had no effect: its first attempt was rejected, and a "
                              "later write of the session has taken effect since"
                            : vxc_strerror(rv));
        result->index = fsm->index;
        return;
    }
    if (vxc_op_is_query(command->op)) {
        vxc_result_fail(result, VXC_EINVAL, "a query cannot be applied as a command");
    } else if (!vxc_fsm_has_operation(fsm, command->op)) {
        vxc_result_fail(result, VXC_EUNSUPPORTED, VXC_TEXT_OLD_FORMAT);
    } else if (fsm->namespaces_removed != 0 && adds_to_removed_namespace(fsm, command)) {
        vxc_result_fail(result, VXC_ENOTFOUND,
                        "the namespace of this connection was removed; connect again to create it");
    } else if (command->fence.token == 0 || vxc_lock_fence_check(fsm, command, result)) {
        execute(fsm, command, result);
    }
    complete_command(fsm, command, result);
}

/* ---- entries ---- */

/* Validates all commands first, so that an entry with an unknown operation is not partly
 * applied. */
[[nodiscard]] static int check_commands(struct vxc_slice rest, uint32_t count,
                                        struct vxc_error *err)
{
    for (uint32_t i = 0; i < count; i++) {
        struct vxc_slice bytes;
        struct vxc_command command;
        int rv = vxc_entry_next(&rest, &bytes);
        if (rv == 0) {
            rv = vxc_command_decode(bytes, &command);
        }
        if (rv == VXC_EVERSION) {
            return vxc_error_set(err, rv, "command %" PRIu32 " requires a newer release", i);
        }
        if (rv != 0) {
            return vxc_error_set(err, rv, "command %" PRIu32 " is malformed", i);
        }
    }
    if (rest.size != 0) {
        return vxc_error_set(err, VXC_ECORRUPT, "%zu unexpected bytes after the last command",
                             rest.size);
    }
    return 0;
}

static void finish_entry(struct vxc_fsm *fsm, uint64_t index, uint64_t term)
{
    fsm->applied_index = index;
    fsm->applied_term = term;
    fsm->applied_position = 0;
    fsm->ordinal = 0;
    fsm->removed_items = 0;
}

static void begin_entry(struct vxc_fsm *fsm, const struct vxc_entry_head *head)
{
    fsm->position = 0;
    fsm->ordinal = 0;
    if (head->stamp_ms > fsm->stamp_ms) { /* time never decreases */
        fsm->stamp_ms = head->stamp_ms;
    }
    vxc_deadlines_reap(fsm, head->flags);
}

/* Validates the entry before any of it is applied. */
[[nodiscard]] static int check_entry(struct vxc_slice entry, bool is_trusted, uint32_t skip,
                                     struct vxc_entry_head *head, struct vxc_slice *rest,
                                     struct vxc_error *err)
{
    int rv = vxc_entry_read_head(entry, head, rest);

    if (rv != 0) {
        return vxc_error_set(err, rv, "invalid or unsupported entry header");
    }
    if (skip != 0 && skip >= head->count) {
        return vxc_error_set(err, VXC_ECORRUPT,
                             "the state records %" PRIu32
                             " applied commands of a partly applied entry that has only %" PRIu32
                             "",
                             skip, head->count);
    }
    return is_trusted ? 0 : check_commands(*rest, head->count, err);
}

/* Decodes commands ahead of applying them, so that their memory can be prefetched. */
struct command_lookahead {
    struct vxc_slice rest; /* not yet decoded */
    uint32_t count;        /* total commands in the entry */
    uint32_t decoded;
    struct vxc_command ring[VXC_FSM_LOOKAHEAD];
    struct vxc_slice after[VXC_FSM_LOOKAHEAD]; /* the rest of the entry after each command */
};

static void decode_ahead(struct vxc_fsm *fsm, struct command_lookahead *p, uint32_t position)
{
    while (p->decoded < p->count && p->decoded < position + VXC_FSM_LOOKAHEAD) {
        const uint32_t slot = p->decoded++ % VXC_FSM_LOOKAHEAD;
        struct vxc_command *command = &p->ring[slot];
        struct vxc_slice bytes;

        /* Already validated by check_commands() or vxc_entry_add(). */
        vxc_check(vxc_entry_next(&p->rest, &bytes) == 0);
        vxc_check(vxc_command_decode(bytes, command) == 0);
        p->after[slot] = p->rest;
        vxc_fsm_prefetch_memory(fsm, command);
    }
}

/* Delivers the current command's result, unless it has paused or found corruption. */
[[nodiscard]] static int deliver_result(struct vxc_fsm *fsm, const struct vxc_result *result,
                                        struct vxc_error *err)
{
    const struct vxc_entry_progress *entry = &fsm->entry;
    const uint32_t done = fsm->position + 1;
    const int rv = check_corruption(fsm, err);

    if (rv != 0 || entry->task != NULL) {
        return rv;
    }
    if (fsm->hooks.on_result != NULL) {
        fsm->hooks.on_result(fsm->hooks.data, fsm->position, result);
    }
    fsm->applied_position = done;
    if (done == entry->count) { /* so that after_each commits a complete entry */
        finish_entry(fsm, fsm->index, entry->term);
    }
    if (entry->after_each != NULL) {
        entry->after_each(entry->data, done);
    }
    return 0;
}

static bool is_entry_finished(const struct vxc_fsm *fsm)
{
    return fsm->applied_index == fsm->index;
}

/* Preloads part of what the command needs but cannot pause to read: its rows, and the count of
 * expired entries. Returns true when the command can run. */
static bool preload_for_command(struct vxc_fsm *fsm, const struct vxc_command *command)
{
    const bool has_many_rows = command->op == VXC_OP_TRANSACTION ||
                               command->op == VXC_OP_STATE_SYNC || command->op == VXC_OP_EXPIRE;

    return (vxc_expired_backlog_is_counted(fsm) ||
            vxc_expired_backlog_count_for_command(fsm, command)) &&
           (!has_many_rows || fsm->work_limit == 0 || vxc_fsm_prefetch_for_apply(fsm, command));
}

/* Applies the commands of fsm->entry.rest until the entry is finished or must pause. */
[[nodiscard]] static int apply_remaining_commands(struct vxc_fsm *fsm, struct vxc_error *err)
{
    struct vxc_entry_progress *entry = &fsm->entry;
    VXC_UNINITIALIZED struct command_lookahead pipeline;
    int rv = 0;

    pipeline.rest = entry->rest;
    pipeline.count = entry->count;
    pipeline.decoded = fsm->applied_position;
    do {
        const uint32_t slot = fsm->applied_position % VXC_FSM_LOOKAHEAD;
        const struct vxc_command *command = &pipeline.ring[slot];
        struct vxc_result result = {0};

        fsm->position = fsm->applied_position;
        decode_ahead(fsm, &pipeline, fsm->position);
        if ((entry->shortfall.is_open && !vxc_shortfall_reclaim(fsm)) ||
            !preload_for_command(fsm, command)) {
            return check_corruption(fsm, err);
        }
        if (fsm->entry.verified.size == 0) {
            apply_command(fsm, command, &result);
        } else {
            vxc_table_remember_verified_rows(fsm->table, &fsm->entry.verified);
            apply_command(fsm, command, &result);
            vxc_table_remember_verified_rows(fsm->table, NULL);
            vxc_buffer_clear(&fsm->entry.verified);
        }
        if (entry->shortfall.is_open) {
            continue;
        }
        entry->rest = pipeline.after[slot];
        if (entry->task != NULL) {
            entry->command = (struct vxc_command){.op = command->op,
                                                  .is_ordered = command->is_ordered,
                                                  .session = command->session,
                                                  .sequence = command->sequence};
        }
        rv = deliver_result(fsm, &result, err);
    } while (rv == 0 && !is_entry_finished(fsm) && entry->task == NULL && !vxc_fsm_must_pause(fsm));
    return rv;
}

/* Epilogue of vxc_fsm_apply() and vxc_fsm_resume_entry(). On a pause, copies the remaining
 * commands. */
[[nodiscard]] static int pause_or_finish_entry(struct vxc_fsm *fsm, int rv, struct vxc_error *err)
{
    struct vxc_entry_progress *entry = &fsm->entry;

    entry->paused = rv == 0 && !is_entry_finished(fsm);
    if (!entry->paused) {
        vxc_buffer_free(&entry->copy);
    } else if (entry->copy.size == 0) {
        vxc_must(vxc_buffer_append(&entry->copy, entry->rest.data, entry->rest.size));
        entry->rest = vxc_buffer_slice(&entry->copy);
    }
    if (rv != 0) {
        (void)vxc_error_prefix(err, "entry %" PRIu64, fsm->index);
    }
    return rv;
}

int vxc_fsm_apply(struct vxc_fsm *fsm, uint64_t index, uint64_t term, struct vxc_slice entry,
                  bool is_trusted, uint32_t skip, void (*after_each)(void *data, uint32_t done),
                  void *data, struct vxc_error *err)
{
    struct vxc_entry_head head;
    int rv = check_entry(entry, is_trusted, skip, &head, &fsm->entry.rest, err);

    vxc_check(!fsm->entry.paused);
    vxc_check(index > fsm->applied_index);
    vxc_check(skip == fsm->applied_position);
    if (rv != 0) {
        (void)vxc_error_prefix(err, "entry %" PRIu64, index);
        return rv;
    }
    fsm->index = index;
    fsm->work_end = vxc_fsm_work_done(fsm) + fsm->work_limit;
    fsm->entry.term = term;
    fsm->entry.count = head.count;
    fsm->entry.after_each = after_each;
    fsm->entry.data = data;
    if (skip == 0) {
        begin_entry(fsm, &head);
    }
    for (uint32_t i = 0; i < skip; i++) {
        struct vxc_slice skipped;

        vxc_check(vxc_entry_next(&fsm->entry.rest, &skipped) == 0);
    }
    rv = check_corruption(fsm, err);
    if (rv == 0 && head.count == 0) {
        finish_entry(fsm, index, term);
    } else if (rv == 0) {
        rv = apply_remaining_commands(fsm, err);
    }
    return pause_or_finish_entry(fsm, rv, err);
}

int vxc_fsm_resume_entry(struct vxc_fsm *fsm, struct vxc_error *err)
{
    struct vxc_entry_progress *entry = &fsm->entry;
    int rv = 0;

    vxc_check(entry->paused);
    entry->paused = false;
    fsm->work_end = vxc_fsm_work_done(fsm) + fsm->work_limit;
    if (entry->task != NULL) {
        struct vxc_result result = {0};

        vxc_buffer_clear(&fsm->scratch);
        vxc_task_run(fsm, entry->task, &result);
        complete_command(fsm, &entry->command, &result);
        rv = deliver_result(fsm, &result, err);
    }
    if (rv == 0 && !is_entry_finished(fsm) && entry->task == NULL) {
        rv = apply_remaining_commands(fsm, err);
    }
    return pause_or_finish_entry(fsm, rv, err);
}

void vxc_fsm_limit_work(struct vxc_fsm *fsm, uint64_t work)
{
    fsm->work_limit = work;
}

uint64_t vxc_fsm_work_done(const struct vxc_fsm *fsm)
{
    return vxc_table_work_units_done(fsm->table) + fsm->extra_work;
}

uint64_t vxc_fsm_session_cleanup_bytes(const struct vxc_fsm *fsm)
{
    return fsm->released_bytes;
}

bool vxc_fsm_is_paused(const struct vxc_fsm *fsm)
{
    return fsm->entry.paused;
}

bool vxc_fsm_can_read(const struct vxc_fsm *fsm, bool data)
{
    const struct vxc_task *task = fsm->entry.task;

    return !fsm->entry.paused ||
           (data && fsm->applied_position == 0 && (task == NULL || !task->changes_data));
}

bool vxc_fsm_is_long_command(struct vxc_fsm *fsm, const struct vxc_command *command)
{
    enum { WORK_PER_ITEM = 8, BYTES_PER_ITEM = 64 }; /* estimates per registration or lock */
    const uint64_t session =
        command->op == VXC_OP_SESSION_EXPIRE ? (uint64_t)command->a : command->session;
    uint64_t items = command->value.size / BYTES_PER_ITEM;

    /* A batch of removals starts its own log entry, because the reserved disk space allows for only
     * one batch per entry. */
    if (command->op == VXC_OP_EXPIRE || command->op == VXC_OP_RECLAIM) {
        return command->value.size != 0;
    }
    if (command->op == VXC_OP_NAMESPACE_PRUNE) {
        return true;
    }
    if (command->op == VXC_OP_LIMIT_SET) { /* may have to measure a whole namespace */
        return fsm->work_limit != 0 && command->a == VXC_RESOURCE_NAMESPACE_BYTES;
    }
    if (command->op != VXC_OP_SESSION_CLOSE && command->op != VXC_OP_SESSION_EXPIRE &&
        command->op != VXC_OP_NODE_LEAVE && command->op != VXC_OP_REGISTRATION_RESYNC) {
        return false;
    }
    for (enum vxc_owned_item_kind kind = VXC_OWNED_REGISTRATION; kind <= VXC_OWNED_NODE; kind++) {
        items += vxc_session_owned_count(fsm, session, kind);
    }
    return fsm->work_limit != 0 && items * WORK_PER_ITEM > fsm->work_limit;
}

void vxc_fsm_skip_entry(struct vxc_fsm *fsm, uint64_t index, uint64_t term)
{
    vxc_check(index > fsm->applied_index);
    vxc_check(fsm->applied_position == 0);
    finish_entry(fsm, index, term);
}

/* ---- queries ---- */

void vxc_fsm_prefetch_memory(struct vxc_fsm *fsm, const struct vxc_command *command)
{
    const struct vxc_op_info *op = vxc_op_info(command->op);

    if ((op->effect & (VXC_EFFECT_GET | VXC_EFFECTS_ITEM)) == 0) {
        return; /* other operations are rare or touch little memory */
    }
    if (op->object == VXC_OBJECT_MAP || op->object == VXC_OBJECT_SET) {
        vxc_element_prefetch_memory(fsm, op->object, command);
    } else if (op->object == VXC_OBJECT_COUNTER) {
        vxc_counter_prefetch_memory(fsm, command);
    }
}

/* Clients get only one page of the application nodes and of a lock's waiters. These examine little
 * more than they return. */
static bool may_have_many_pages(uint16_t op)
{
    return op != VXC_OP_NODE_LIST && op != VXC_OP_LOCK_INFO;
}

void vxc_fsm_query(struct vxc_fsm *fsm, const struct vxc_command *query, struct vxc_result *result)
{
    vxc_buffer_clear(&fsm->scratch);
    *result = (struct vxc_result){0};
    if (vxc_op_is_query(query->op)) {
        fsm->may_shorten_page = may_have_many_pages(query->op);
        execute(fsm, query, result);
        fsm->may_shorten_page = false;
    } else {
        vxc_result_fail(result, VXC_EINVAL, "the operation is not a query");
    }
    if (check_corruption(fsm, NULL) != 0) {
        vxc_result_fail(result, VXC_ECORRUPT, "the state on this node is corrupt");
    }
    result->index = fsm->applied_index;
}

/* ---- write-back ---- */

void vxc_fsm_write_back(struct vxc_fsm *fsm)
{
    vxc_check(!fsm->entry.paused);
    vxc_watches_flush(fsm);
    vxc_objects_flush(fsm);
    vxc_sessions_flush(fsm);
    vxc_limits_flush(fsm);
    vxc_marks_flush(fsm);
    vxc_meta_flush(fsm);
}

void vxc_fsm_flush(struct vxc_fsm *fsm, struct vxc_store_meta *meta)
{
    vxc_fsm_write_back(fsm);
    meta->applied_index = fsm->applied_index;
    meta->applied_term = fsm->applied_term;
    meta->applied_position = fsm->applied_position;
    meta->cluster_time_ms = fsm->stamp_ms;
    if (VXC_PLANTED(freeze_inside_entry) && meta->applied_position != 0) {
        meta->applied_index = fsm->index;
        meta->applied_position = 0;
    }
}

/* ---- inspection ---- */

bool vxc_fsm_has_operation(const struct vxc_fsm *fsm, uint16_t op)
{
    return fsm->format >= vxc_op_info(op)->format || vxc_old_format_has_operation(fsm->format, op);
}

unsigned vxc_fsm_format(const struct vxc_fsm *fsm)
{
    return fsm->format;
}

uint64_t vxc_fsm_quota_used(const struct vxc_fsm *fsm)
{
    return fsm->quota_bytes_used;
}

uint64_t vxc_fsm_applied_index(const struct vxc_fsm *fsm)
{
    return fsm->applied_index;
}

uint64_t vxc_fsm_time_ms(const struct vxc_fsm *fsm)
{
    return fsm->time_ms;
}

uint64_t vxc_fsm_stamp_ms(const struct vxc_fsm *fsm)
{
    return fsm->stamp_ms;
}

uint64_t vxc_fsm_checkpoint_index(const struct vxc_fsm *fsm)
{
    return fsm->checkpoint_index;
}

uint64_t vxc_fsm_next_deadline_ms(struct vxc_fsm *fsm)
{
    return vxc_min_u64(fsm->next_due_ms, vxc_expiry_horizon_next_due_ms(fsm));
}

bool vxc_fsm_has_overdue_deadline(struct vxc_fsm *fsm, uint64_t time_ms)
{
    if (fsm->format >= VXC_FORMAT_MARKS && fsm->stamp_ms >= time_ms &&
        !VXC_PLANTED(late_events_delay_readiness)) {
        return fsm->next_due_ms <= time_ms;
    }
    return vxc_fsm_next_deadline_ms(fsm) <= time_ms;
}

bool vxc_fsm_bootstrapped(const struct vxc_fsm *fsm)
{
    static const uint8_t none[sizeof fsm->cluster_id];

    return fsm->bootstrapped || memcmp(fsm->cluster_id, none, sizeof none) != 0;
}

const uint8_t *vxc_fsm_cluster_id(const struct vxc_fsm *fsm)
{
    return fsm->cluster_id;
}

void vxc_fsm_stats(struct vxc_fsm *fsm, struct vxc_fsm_stats *stats)
{
    *stats = fsm->stats;
    stats->quota_bytes_used = fsm->quota_bytes_used;
}
