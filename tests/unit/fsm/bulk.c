#include "bulk.h"

#include "base/minmax.h"
#include "fsm/cluster/site.h"
#include "fsm/expiry/reclaim.h"
#include "fsm/tenants/limit.h"
#include "fsm/tenants/user.h"

#include <stdio.h>

enum {
    PLAN_ROWS = 64,           /* the primary's budget: small, so that small states exhaust it */
    IDLE_TICK_MS = 1000,      /* while something is reclaimable, but nothing is planned */
    IDLE_TICKS_MAX = 3600,    /* far below BULK_LONG_TTL_MS */
    DRAIN_PLANS_MAX = 100000, /* detects plans that make no progress */
};

/* ---- creation and teardown ---- */

static void on_result(void *data, uint32_t position, const struct vxc_result *result)
{
    struct bulk *b = data;

    if (result->code != 0) {
        fail_msg("command %u of entry %llu: %s", position, (unsigned long long)b->f.index - 1,
                 result->text);
    }
    b->last_result = *result;
    b->last_result.value = vxc_slice(NULL, 0);
    if (result->next.data != NULL) {
        vxc_buffer_clear(&b->next);
        assert_int_equal(vxc_buffer_append(&b->next, result->next.data, result->next.size), 0);
        b->last_result.next = vxc_buffer_slice(&b->next);
    }
}

static void on_event(void *data, const struct vxc_event *event)
{
    (void)data;
    (void)event;
}

static void configure(struct bulk *b)
{
    vxc_fsm_set_hooks(b->f.fsm, &(struct vxc_fsm_hooks){b, on_result, on_event});
    vxc_fsm_set_removal_items_max(b->f.fsm, b->allowance);
}

void bulk_open(struct bulk *b, unsigned format, uint64_t allowance)
{
    *b = (struct bulk){.allowance = allowance};
    fixture_format = format;
    fixture_open(&b->f);
    fixture_format = VXC_FORMAT_LATEST;
    configure(b);
    b->namespace_id = bulk_ensure_namespace(b, BULK_NAMESPACE);
}

void bulk_close(struct bulk *b)
{
    vxc_buffer_free(&b->list);
    vxc_buffer_free(&b->next);
    fixture_close(&b->f);
}

void bulk_restart(struct bulk *b)
{
    fixture_restart(&b->f);
    configure(b);
}

/* ---- names and lists ---- */

const char *bulk_name(struct bulk *b, const char *prefix, unsigned number)
{
    char *name = b->names[b->name_count++ % BULK_NAMES];

    (void)snprintf(name, sizeof b->names[0], "%s%06u", prefix, number);
    return name;
}

void bulk_list_add(struct bulk *b, struct vxc_slice item)
{
    if (b->list.size == 0) {
        assert_int_equal(vxc_buffer_put_u32(&b->list, 0), 0);
    }
    assert_int_equal(vxc_buffer_put_bytes(&b->list, item), 0);
    vxc_store_u32(b->list.data, vxc_load_u32(b->list.data) + 1);
}

void bulk_list_add_command(struct bulk *b, struct vxc_command command)
{
    struct vxc_buffer item = {0};

    assert_int_equal(vxc_command_encode(&command, &item), 0);
    bulk_list_add(b, vxc_buffer_slice(&item));
    vxc_buffer_free(&item);
}

struct vxc_slice bulk_list(struct bulk *b)
{
    const struct vxc_slice list = vxc_buffer_slice(&b->list);

    b->list.size = 0;
    return list;
}

/* ---- commands ---- */

static void queue(struct bulk *b, const struct vxc_command *command)
{
    if (b->queued == 0) {
        assert_int_equal(vxc_entry_begin(&b->f.entry), 0);
    }
    assert_int_equal(vxc_entry_add(&b->f.entry, command), 0);
    b->applied[command->op] = true;
    if (++b->queued == VXC_ENTRY_OPS_TARGET) {
        bulk_apply(b);
    }
}

void bulk_add(struct bulk *b, struct vxc_command command)
{
    command.namespace_id = b->namespace_id;
    queue(b, &command);
}

void bulk_write(struct bulk *b, uint16_t op, const char *name, const char *key, const char *value)
{
    bulk_add(b, fixture_command(op, name, key, value));
}

void bulk_put(struct bulk *b, const char *map, const char *key, int64_t ttl_ms)
{
    struct vxc_command command = fixture_command(VXC_OP_MAP_PUT, map, key, "v");

    command.a = ttl_ms;
    bulk_add(b, command);
}

void bulk_add_as(struct bulk *b, uint64_t session, uint16_t op, const char *name, const char *key)
{
    struct vxc_command command = fixture_command(op, name, key, NULL);

    command.session = session;
    bulk_add(b, command);
}

void bulk_register(struct bulk *b, uint64_t session, const char *address, unsigned seq)
{
    struct vxc_command command = fixture_command(VXC_OP_REGISTRATION_ADD, address, "node", "v");

    command.session = session;
    command.a = seq;
    bulk_add(b, command);
}

void bulk_acquire(struct bulk *b, uint64_t session, const char *lock, int64_t wait_ms)
{
    bulk_add(b, (struct vxc_command){.op = VXC_OP_LOCK_ACQUIRE,
                                     .session = session,
                                     .name = text(lock),
                                     .a = wait_ms,
                                     .b = ++b->last_ticket});
}

void bulk_watch(struct bulk *b, uint64_t session, enum vxc_watch_kind kind, const char *name)
{
    bulk_add(b, (struct vxc_command){
                    .op = VXC_OP_WATCH_ADD, .session = session, .name = text(name), .a = kind});
}

void bulk_join_ephemeral(struct bulk *b, uint64_t session, const char *pattern)
{
    bulk_list_add(b, text(pattern));
    bulk_add(b, (struct vxc_command){.op = VXC_OP_NODE_JOIN,
                                     .session = session,
                                     .key = text("node"),
                                     .expect = bulk_list(b)});
}

void bulk_expire_session(struct bulk *b, uint64_t session, uint64_t flags)
{
    bulk_add(b, (struct vxc_command){
                    .op = VXC_OP_SESSION_EXPIRE, .flags = flags, .a = (int64_t)session});
}

void bulk_limit_namespace(struct bulk *b, const char *name, uint64_t bytes)
{
    bulk_add(b, (struct vxc_command){.op = VXC_OP_LIMIT_SET,
                                     .name = text(name),
                                     .a = VXC_RESOURCE_NAMESPACE_BYTES,
                                     .b = bytes});
}

void bulk_set_user(struct bulk *b, const char *name, const char *certificate)
{
    struct vxc_user_lists lists = {0};
    struct vxc_buffer value = {0};

    if (certificate != NULL) {
        bulk_list_add(b, text(certificate));
        lists.certificates = bulk_list(b);
    }
    assert_int_equal(vxc_user_lists_encode(&lists, &value), 0);
    bulk_add(b, (struct vxc_command){
                    .op = VXC_OP_USER_SET, .name = text(name), .value = vxc_buffer_slice(&value)});
    vxc_buffer_free(&value);
}

void bulk_fail_over(struct bulk *b)
{
    const struct vxc_failover failover = {.site = "b", .voters = 1};
    struct vxc_buffer value = {0};

    assert_int_equal(b->queued, 0);
    assert_int_equal(vxc_failover_encode(&failover, &value), 0);
    b->f.term = vxc_epoch_first_term(vxc_fsm_epoch(b->f.fsm) + 1, 7) + 1;
    bulk_add(b, (struct vxc_command){.op = VXC_OP_FAILOVER, .value = vxc_buffer_slice(&value)});
    vxc_buffer_free(&value);
}

/* ---- entries ---- */

const struct vxc_result *bulk_apply(struct bulk *b)
{
    struct fixture *f = &b->f;
    struct vxc_error err = {0};

    if (b->queued == 0) {
        assert_int_equal(vxc_entry_begin(&f->entry), 0);
    }
    vxc_entry_finish(&f->entry, f->stamp_ms, b->queued);
    b->queued = 0;
    if (vxc_fsm_apply(f->fsm, f->index++, f->term != 0 ? f->term : 1, vxc_buffer_slice(&f->entry),
                      false, 0, NULL, NULL, &err) != 0) {
        fail_msg("%s", err.text);
    }
    return &b->last_result;
}

uint64_t bulk_open_session(struct bulk *b)
{
    bulk_add(b, (struct vxc_command){.op = VXC_OP_SESSION_OPEN,
                                     .name = text("client"),
                                     .value = text("0123456789abcdef"),
                                     .a = VXC_SESSION_TIMEOUT_MS_DEFAULT});
    return bulk_apply(b)->token;
}

uint64_t bulk_ensure_namespace(struct bulk *b, const char *name)
{
    bulk_write(b, VXC_OP_NAMESPACE_ENSURE, name, NULL, NULL);
    return (uint64_t)bulk_apply(b)->number;
}

struct bulk_changes bulk_commit(struct bulk *b)
{
    struct vxc_store_meta meta = {0};
    struct vxc_table_stats stats;

    assert_int_equal(b->queued, 0);
    vxc_fsm_flush(b->f.fsm, &meta);
    vxc_table_stats(b->f.table, &stats);
    fixture_commit(&b->f);
    return (struct bulk_changes){stats.dirty_rows, stats.dirty_bytes};
}

/* The state must not change during a plan, so its commands are collected first. */
static void on_proposal(void *data, const struct vxc_command *command)
{
    bulk_list_add_command(data, *command);
}

static void apply_and_measure(struct bulk *b, struct bulk_changes *most)
{
    struct bulk_changes changes;

    bulk_apply(b);
    changes = bulk_commit(b);
    most->rows = vxc_max_u64(most->rows, changes.rows);
    most->bytes = vxc_max_u64(most->bytes, changes.bytes);
}

static bool has_reclaimable(struct bulk *b)
{
    while (vxc_fsm_count_reclaimable(b->f.fsm)) {
    }
    return vxc_fsm_has_reclaimable(b->f.fsm);
}

struct bulk_changes bulk_drain(struct bulk *b)
{
    struct bulk_changes most = {0};
    unsigned idle_ticks = 0;

    for (unsigned plans = 0; has_reclaimable(b); plans++) {
        struct vxc_slice planned;

        if (plans == DRAIN_PLANS_MAX || idle_ticks == IDLE_TICKS_MAX) {
            fail_msg("rows are still reclaimable after %u plans, of which %u were empty", plans,
                     idle_ticks);
        }
        vxc_fsm_plan_reclaim(b->f.fsm, PLAN_ROWS, b, on_proposal);
        planned = bulk_list(b);
        if (planned.size == 0) {
            idle_ticks++;
            b->f.stamp_ms += IDLE_TICK_MS;
            apply_and_measure(b, &most);
        }
        for (uint32_t i = 0; i < fixture_count(planned); i++) {
            struct vxc_command command;

            assert_int_equal(vxc_command_decode(fixture_item(planned, i), &command), 0);
            queue(b, &command);
            apply_and_measure(b, &most);
        }
    }
    vxc_sessions_invariant(b->f.fsm, 0);
    return most;
}
