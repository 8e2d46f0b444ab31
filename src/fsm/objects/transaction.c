/* Transactions: comparisons, then one of two lists of operations, as one command.
 *
 *   TRANSACTION  key = comparisons, value = then, expect = else   (lists of encoded commands)
 *                found = all comparisons held
 *                value = encoded results of the list that ran
 *
 * Comparisons see the state before the transaction; each operation sees the earlier ones. The NEST
 * column of operation.def defines which commands may be nested. Their own namespace, session and
 * sequence are ignored.
 *
 * For atomicity, every possible failure is checked before the first write: operation kinds, TTLs,
 * the quota, the namespace limit, the result size, and hash collisions of long keys with rows or
 * each other.
 *
 * A state sync (state_sync.c) runs the same way, but allows more kinds of writes.
 */
#include "base/check.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "fsm/expiry/horizon.h"
#include "fsm/objects/element.h"
#include "fsm/objects/fencing.h"
#include "fsm/objects/net_growth.h"

enum {
    HASH_SIZE = 16,
    RESULT_SIZE_FIXED = 64, /* upper bound on an encoded result without its value */
};

/* Upper bounds on the resources that a list of operations needs. */
struct preflight {
    uint64_t growth;          /* bytes of quota */
    uint64_t result_size;     /* bytes of results */
    size_t value_size_max;    /* largest value put so far */
    bool limited;             /* the namespace has a limit */
    struct vxc_buffer writes; /* input for vxc_net_growth(), if limited */
};

struct long_key {
    struct vxc_slice bytes;
    uint8_t hash[HASH_SIZE];
};

/* ---- iterating over the lists, which the command codec has validated ---- */

struct command_iterator {
    struct vxc_slice rest;
    uint32_t left;
    uint64_t namespace_id;
};

static struct command_iterator iterate_commands(const struct vxc_command *transaction,
                                                struct vxc_slice list)
{
    struct command_iterator iterator = {.namespace_id = transaction->namespace_id};

    if (vxc_list_read_head(list, &iterator.left, &iterator.rest) != 0) {
        iterator.left = 0;
    }
    return iterator;
}

static bool next_command(struct command_iterator *iterator, struct vxc_command *command)
{
    struct vxc_slice bytes;

    if (iterator->left == 0 || vxc_list_next(&iterator->rest, &bytes) != 0 ||
        vxc_command_decode(bytes, command) != 0) {
        return false;
    }
    iterator->left--;
    command->namespace_id = iterator->namespace_id;
    command->session = 0;
    command->sequence = 0;
    command->floor = 0;
    return true;
}

/* ---- validating the nested commands ---- */

static bool is_allowed_in_transaction(uint16_t op)
{
    return vxc_op_info(op)->nest == VXC_NEST_ANY;
}

static bool is_allowed_in_sync(uint16_t op)
{
    return vxc_op_info(op)->nest != VXC_NEST_NO && !vxc_op_is_query(op);
}

static bool is_valid_comparison(const struct vxc_command *compare, unsigned format)
{
    uint64_t comparison = compare->flags;

    switch (compare->op) {
    case VXC_OP_MAP_GET:
        return comparison == VXC_COMPARE_EQUAL || comparison == VXC_COMPARE_NOT_EQUAL ||
               comparison == VXC_COMPARE_EXISTS || comparison == VXC_COMPARE_ABSENT;
    case VXC_OP_SET_CONTAINS:
        return comparison == VXC_COMPARE_EXISTS || comparison == VXC_COMPARE_ABSENT;
    case VXC_OP_COUNTER_GET:
        return comparison >= VXC_COMPARE_EQUAL && comparison <= VXC_COMPARE_GREATER;
    case VXC_OP_LOCK_INFO:
        return comparison == VXC_COMPARE_EQUAL && format >= VXC_FORMAT_FENCES;
    default:
        return false;
    }
}

static bool check_operation_count(uint64_t count, struct vxc_result *result)
{
    if (count > VXC_TRANSACTION_OPS_MAX) {
        vxc_result_fail(result, VXC_ELIMIT, "a transaction can have at most 1024 operations");
        return false;
    }
    return true;
}

static bool check_operations(struct command_iterator list, bool (*is_allowed)(uint16_t op),
                             const char *text, struct vxc_result *result)
{
    struct vxc_command command;

    while (next_command(&list, &command)) {
        if (!is_allowed(command.op)) {
            vxc_result_fail(result, VXC_EINVAL, text);
            return false;
        }
    }
    return true;
}

static bool check_nested_commands(const struct vxc_command *transaction, unsigned format,
                                  struct vxc_result *result)
{
    static const char text[] = "a transaction can contain only map, set and counter operations";
    struct command_iterator compares = iterate_commands(transaction, transaction->key);
    struct command_iterator then = iterate_commands(transaction, transaction->value);
    struct command_iterator otherwise = iterate_commands(transaction, transaction->expect);
    struct vxc_command command;

    if (!check_operation_count((uint64_t)compares.left + then.left + otherwise.left, result)) {
        return false;
    }
    while (next_command(&compares, &command)) {
        if (!is_valid_comparison(&command, format)) {
            vxc_result_fail(result, VXC_EINVAL, "the transaction contains an unknown comparison");
            return false;
        }
    }
    return check_operations(then, is_allowed_in_transaction, text, result) &&
           check_operations(otherwise, is_allowed_in_transaction, text, result);
}

/* Map entries that are due but await their expiry events must not expire between the comparisons
 * and the writes. */
static void expire_overdue_entries(struct vxc_fsm *fsm, const struct vxc_command *transaction,
                                   struct vxc_slice list)
{
    struct command_iterator iterator = iterate_commands(transaction, list);
    struct vxc_command command;

    while (vxc_expiry_horizon_lags(fsm) && next_command(&iterator, &command)) {
        if (vxc_op_info(command.op)->object == VXC_OBJECT_MAP &&
            vxc_op_has_effect(command.op, VXC_EFFECT_GET | VXC_EFFECTS_ITEM)) {
            vxc_map_entry_expire_if_overdue(fsm, &command);
        }
    }
}

/* ---- comparisons ---- */

static bool compare_holds(struct vxc_fsm *fsm, const struct vxc_command *compare)
{
    struct vxc_result actual = {0};
    bool equal;

    if (compare->op == VXC_OP_LOCK_INFO) {
        return vxc_lock_fence_holds(
            fsm, compare->namespace_id,
            (struct vxc_lock_fence){.token = compare->b, .lock = compare->name});
    }
    vxc_fsm_execute(fsm, compare, &actual); /* a colliding key counts as absent */
    equal = compare->op == VXC_OP_COUNTER_GET
                ? actual.number == (int64_t)compare->b
                : actual.found && vxc_slice_equal(actual.value, compare->expect);
    switch (compare->flags) {
    case VXC_COMPARE_EQUAL:
        return equal;
    case VXC_COMPARE_NOT_EQUAL:
        return !equal;
    case VXC_COMPARE_LESS:
        return actual.number < (int64_t)compare->b;
    case VXC_COMPARE_GREATER:
        return actual.number > (int64_t)compare->b;
    case VXC_COMPARE_EXISTS:
        return actual.found;
    default:
        return !actual.found;
    }
}

static bool compares_hold(struct vxc_fsm *fsm, const struct vxc_command *transaction)
{
    struct command_iterator iterator = iterate_commands(transaction, transaction->key);
    struct vxc_command compare;

    while (next_command(&iterator, &compare)) {
        if (!compare_holds(fsm, &compare)) {
            return false;
        }
    }
    return true;
}

/* ---- preflight checks before the first write ---- */

void vxc_operation_look_up_target(struct vxc_fsm *fsm, const struct vxc_command *command,
                                  struct vxc_result *before)
{
    const bool is_whole = vxc_op_has_effect(command->op, VXC_EFFECTS_OBJECT | VXC_EFFECT_SIZE);
    struct vxc_command query = *command;

    switch (vxc_op_info(command->op)->object) {
    case VXC_OBJECT_MAP:
        query.op = is_whole ? VXC_OP_MAP_SIZE : VXC_OP_MAP_GET;
        break;
    case VXC_OBJECT_SET:
        query.op = is_whole ? VXC_OP_SET_SIZE : VXC_OP_SET_CONTAINS;
        break;
    case VXC_OBJECT_MULTIMAP:
        if (!is_whole) {
            vxc_multimap_look_up_target(fsm, command, before);
            return;
        }
        query.op = VXC_OP_MULTIMAP_SIZE;
        break;
    case VXC_OBJECT_COUNTER:
        query.op = VXC_OP_COUNTER_GET;
        break;
    case VXC_OBJECT_LOCK:
        vxc_lock_look_up_target(fsm, command, before);
        return;
    default:
        vxc_result_unimplemented(before);
        return;
    }
    vxc_fsm_execute(fsm, &query, before);
}

static uint64_t quota_cost_if_object_is_new(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                                            const struct vxc_command *command)
{
    struct vxc_object *object;

    if (vxc_object_find(fsm, kind, command->namespace_id, command->name, &object) == 0 &&
        object != NULL) {
        return 0;
    }
    return vxc_object_cost(command->name);
}

static bool may_use_quota(uint16_t op)
{
    return vxc_op_has_effect(op, VXC_EFFECTS_STORE | VXC_EFFECT_CREATE);
}

/* Upper bound on the quota bytes that an operation adds. Removals are not subtracted, so the sum
 * also bounds every intermediate state. */
static uint64_t quota_growth_of_operation(struct vxc_fsm *fsm, const struct vxc_command *command,
                                          const struct vxc_result *before)
{
    const uint8_t object = vxc_op_info(command->op)->object;

    if (!may_use_quota(command->op)) {
        return 0;
    }
    if (vxc_op_stores_map_entry(command->op)) {
        uint64_t old_size = before->found ? before->value.size : 0;
        uint64_t growth = command->value.size > old_size ? command->value.size - old_size : 0;
        return growth + (before->found ? 0 : command->key.size) +
               quota_cost_if_object_is_new(fsm, VXC_WATCH_MAP, command);
    }
    if (object == VXC_OBJECT_LOCK) {
        return (uint64_t)before->number;
    }
    if (before->found) {
        return 0;
    }
    if (object == VXC_OBJECT_COUNTER) {
        return command->name.size + sizeof(uint64_t);
    }
    if (vxc_op_has_effect(command->op, VXC_EFFECT_CREATE)) {
        return vxc_object_cost(command->name);
    }
    return command->key.size + (object == VXC_OBJECT_MULTIMAP ? command->value.size : 0) +
           quota_cost_if_object_is_new(fsm, object, command);
}

/* Whether the command would replace a map entry with a smaller one. This is decided without reading
 * the entry, so that the work of an estimate depends only on the size of the command. */
static bool shrinks_map_entry(struct vxc_fsm *fsm, const struct vxc_command *command)
{
    return vxc_op_stores_map_entry(command->op) &&
           !VXC_PLANTED(quota_estimate_reads_large_values) &&
           vxc_fsm_map_row_size(fsm, command) >
               VXC_ELEMENT_HEAD_SIZE_MAX + command->key.size + command->value.size;
}

/* Only data and explicitly created locks count toward the quota here. */
static uint64_t quota_growth_of_command(struct vxc_fsm *fsm, const struct vxc_command *command)
{
    struct vxc_result before = {0};

    if ((!vxc_op_is_on_collection_or_counter(command->op) && !is_allowed_in_sync(command->op)) ||
        !may_use_quota(command->op) || shrinks_map_entry(fsm, command)) {
        return 0;
    }
    vxc_buffer_clear(&fsm->scratch);
    vxc_operation_look_up_target(fsm, command, &before);
    if (before.code != 0 || vxc_op_has_effect(command->op, before.found ? VXC_EFFECT_PUT_IF_ABSENT
                                                                        : VXC_EFFECTS_REPLACE)) {
        return 0;
    }
    return quota_growth_of_operation(fsm, command, &before);
}

static uint64_t quota_growth_of_list(struct vxc_fsm *fsm, const struct vxc_command *command,
                                     struct vxc_slice list)
{
    struct command_iterator iterator = iterate_commands(command, list);
    struct vxc_command nested;
    uint64_t growth = 0;

    while (next_command(&iterator, &nested)) {
        /* An earlier operation of the list may have created or removed the entry. */
        nested.op = vxc_op_stores_map_entry(nested.op) ? VXC_OP_MAP_PUT : nested.op;
        growth += quota_growth_of_command(fsm, &nested);
    }
    return growth;
}

uint64_t vxc_fsm_quota_growth(struct vxc_fsm *fsm, const struct vxc_command *command)
{
    switch (command->op) {
    case VXC_OP_TRANSACTION:
        return vxc_max_u64(quota_growth_of_list(fsm, command, command->value),
                           quota_growth_of_list(fsm, command, command->expect));
    case VXC_OP_STATE_SYNC:
        return quota_growth_of_list(fsm, command, command->value);
    case VXC_OP_NAMESPACE_ENSURE:
        return command->name.size + sizeof(uint64_t);
    default:
        return quota_growth_of_command(fsm, command);
    }
}

static bool preflight_operation(struct vxc_fsm *fsm, const struct vxc_command *command,
                                struct preflight *preflight, struct vxc_result *result)
{
    struct vxc_result before = {0};
    bool returns_value =
        command->op == VXC_OP_MAP_GET ||
        (!vxc_op_is_query(command->op) && (command->flags & VXC_COMMAND_WANT_OLD) != 0);

    vxc_operation_look_up_target(fsm, command, &before);
    if (before.code != 0) {
        *result = before; /* a hash collision, or LOCK_DESTROY of a lock in use */
        return false;
    }
    if (vxc_op_stores_map_entry(command->op) && !vxc_map_check_ttl(fsm, command->a, result)) {
        return false;
    }
    preflight->growth += quota_growth_of_operation(fsm, command, &before);
    if (preflight->limited) {
        vxc_net_growth_add(&preflight->writes, command, &before);
    }
    preflight->result_size += RESULT_SIZE_FIXED;
    if (returns_value) {
        preflight->result_size += before.value.size > preflight->value_size_max
                                      ? before.value.size
                                      : preflight->value_size_max;
    }
    if (vxc_op_stores_map_entry(command->op) && command->value.size > preflight->value_size_max) {
        preflight->value_size_max = command->value.size;
    }
    return true;
}

/* Records `bytes` in fsm->work if it exceeds `plain_max` and may thus be hashed in a row key. */
static void collect_long_key(struct vxc_fsm *fsm, struct vxc_slice bytes, size_t plain_max)
{
    struct long_key key = {.bytes = bytes};
    uint8_t digest[32];

    if (bytes.size > plain_max) {
        vxc_sha256(bytes, digest);
        memcpy(key.hash, digest, HASH_SIZE);
        if (vxc_buffer_append(&fsm->work, &key, sizeof key) != 0) {
            vxc_fatal("out of memory for the long keys of a transaction");
        }
    }
}

/* Whether two different long keys in fsm->work have the same hash. */
static bool long_keys_collide(const struct vxc_fsm *fsm)
{
    size_t count = fsm->work.size / sizeof(struct long_key);
    struct long_key a, b;

    for (size_t i = 0; i < count; i++) {
        memcpy(&a, fsm->work.data + i * sizeof a, sizeof a);
        for (size_t j = i + 1; j < count; j++) {
            memcpy(&b, fsm->work.data + j * sizeof b, sizeof b);
            if (memcmp(a.hash, b.hash, HASH_SIZE) == 0 && !vxc_slice_equal(a.bytes, b.bytes)) {
                return true;
            }
        }
    }
    return false;
}

static bool preflight_operations(struct vxc_fsm *fsm, struct command_iterator iterator,
                                 struct preflight *preflight, struct vxc_result *result)
{
    struct vxc_command command;

    vxc_buffer_clear(&fsm->work);
    while (next_command(&iterator, &command)) {
        if (!preflight_operation(fsm, &command, preflight, result)) {
            return false;
        }
        collect_long_key(fsm, command.name, VXC_ROW_KEY_PLAIN_MAX);
        collect_long_key(fsm, command.key, VXC_ROW_KEY_PLAIN_MAX);
        if (vxc_op_info(command.op)->object == VXC_OBJECT_MULTIMAP) {
            /* after a long key, a row key has only about HASH_SIZE bytes left for the value */
            collect_long_key(fsm, command.value, HASH_SIZE);
        }
    }
    return !preflight->limited ||
           vxc_usage_check_growth(
               fsm,
               vxc_data_growth(iterator.namespace_id,
                               vxc_net_growth(fsm, iterator.namespace_id, &preflight->writes)),
               result);
}

static bool preflight_list(struct vxc_fsm *fsm, const struct vxc_command *transaction,
                           struct vxc_slice list, struct vxc_result *result)
{
    struct vxc_limit_view limit;
    struct preflight preflight = {
        .limited = vxc_fsm_namespace_limit(fsm, transaction->namespace_id, &limit)};
    const bool passed =
        preflight_operations(fsm, iterate_commands(transaction, list), &preflight, result);

    vxc_buffer_free(&preflight.writes);
    if (!passed) {
        return false;
    }
    if (preflight.growth != 0 && !vxc_quota_has_space(fsm, preflight.growth)) {
        vxc_result_fail(result, VXC_ENOSPC, VXC_TEXT_QUOTA);
        return false;
    }
    if (preflight.result_size > VXC_VALUE_SIZE_MAX) {
        vxc_result_fail(result, VXC_ETOOBIG,
                        "the results of the transaction could exceed the maximum response size; "
                        "split the transaction");
        return false;
    }
    if (long_keys_collide(fsm)) {
        vxc_result_fail(result, VXC_ECONFLICT, VXC_TEXT_KEY_COLLISION);
        return false;
    }
    return true;
}

/* ---- writes ---- */

/* Runs the list; its results, encoded, go into fsm->work. */
static void run_operations(struct vxc_fsm *fsm, const struct vxc_command *transaction,
                           struct vxc_slice list, struct vxc_result *result)
{
    struct command_iterator iterator = iterate_commands(transaction, list);
    struct vxc_buffer *out = &fsm->work;
    struct vxc_command command;

    vxc_buffer_clear(out);
    if (vxc_buffer_put_u32(out, iterator.left) != 0) {
        vxc_fatal("out of memory for the results of a transaction");
    }
    fsm->usage_admitted = true;
    while (next_command(&iterator, &command)) {
        struct vxc_result outcome = {0};
        size_t start = out->size;

        vxc_buffer_clear(&fsm->scratch);
        command.flags |= transaction->flags & VXC_COMMAND_TRANSIENT;
        vxc_fsm_execute(fsm, &command, &outcome);
        vxc_check(outcome.code == 0); /* the preflight has ruled out all failures */
        if (vxc_buffer_put_u32(out, 0) != 0 || vxc_result_encode(&outcome, out) != 0) {
            vxc_fatal("out of memory for the results of a transaction");
        }
        vxc_store_u32(out->data + start, (uint32_t)(out->size - start - 4));
    }
    fsm->usage_admitted = false;
    result->value = vxc_buffer_slice(out);
}

void vxc_transaction_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                           struct vxc_result *result)
{
    struct vxc_slice list;
    bool holds;

    if (!check_nested_commands(command, fsm->format, result)) {
        return;
    }
    expire_overdue_entries(fsm, command, command->key);
    expire_overdue_entries(fsm, command, command->value);
    expire_overdue_entries(fsm, command, command->expect);
    holds = compares_hold(fsm, command);
    list = holds ? command->value : command->expect;
    if (preflight_list(fsm, command, list, result)) {
        run_operations(fsm, command, list, result);
        result->found = holds;
    }
}

bool vxc_transaction_run_state_sync(struct vxc_fsm *fsm, const struct vxc_command *sync,
                                    struct vxc_result *result)
{
    struct command_iterator iterator = iterate_commands(sync, sync->value);

    if (!check_operation_count(iterator.left, result) ||
        !check_operations(iterator, is_allowed_in_sync,
                          "a state sync can only write to maps, sets, multimaps and counters, and "
                          "create or destroy locks",
                          result)) {
        return false;
    }
    expire_overdue_entries(fsm, sync, sync->value);
    if (!preflight_list(fsm, sync, sync->value, result)) {
        return false;
    }
    run_operations(fsm, sync, sync->value, result);
    return true;
}
