/* vxc txn: runs an atomic transaction on maps, sets and counters, described in JSON.
 *
 *   {"if":   [{"map":"m","key":"k","equal":"v"}, {"set":"s","value":"x","absent":true},
 *             {"counter":"c","less":10}],
 *    "then": [{"op":"map put","map":"m","key":"k","value":"w"},
 *             {"op":"counter add","counter":"c","delta":1}],
 *    "else": [{"op":"map get","map":"m","key":"k"}]}
 *
 * An operation is named after the equivalent command, and has one field per argument; binary data
 * uses key64, value64 and expected64. All comparisons in a condition must hold. Prints
 * {"succeeded":...,"replies":[...]}, and exits 4 if a condition failed and `else` ran.
 */
#include "base/error.h"

#include "tools/vxc/data/namespace.h"
#include "tools/vxc/text/text.h"
#include "tools/vxc/text/txn_text.h"
#include "tools/vxc/typed/guard.h"
#include "tools/vxc/typed/show.h"
#include "wire/message.h"

#include <inttypes.h>
#include <stdlib.h>

[[nodiscard]] static int put_reply(struct vxc_buffer *out, bool decodes,
                                   const struct vxc_request *call, const struct vxc_reply *reply)
{
    const struct vxc_slice value = vxc_slice(reply->value.data, reply->value.size);
    char text[64];
    int rv;

    if (reply->value.data != NULL) {
        rv = vxc_buffer_append(out, "{\"found\":true,", 14);
        if (rv == VXC_OK && decodes) {
            vxc_typed_append_json_fields(out, "value", value);
        } else if (rv == VXC_OK) {
            rv = vxc_text_json_member(out, "value", value);
        }
        return rv != VXC_OK ? rv : vxc_buffer_put_u8(out, '}');
    }
    const bool is_number =
        vxc_message_schema((uint16_t)call->operation)->reply == VXC_KIND_NUMBER_REPLY;
    const int size =
        is_number ? snprintf(text, sizeof text, "{\"number\":%" PRId64 "}", reply->number)
                  : snprintf(text, sizeof text, "{\"found\":%s}", reply->found ? "true" : "false");
    return vxc_buffer_append(out, text, (size_t)size);
}

/* With `namespace_missing`, prints the replies that an empty namespace would give. */
[[nodiscard]] static int show_replies(struct vxc_txn *t, struct vxc_reply *reply,
                                      bool namespace_missing)
{
    const size_t branch = reply->found ? 0 : 1;
    struct vxc_buffer out = {0};
    struct vxc_reply one = {0};
    int rv = vxc_buffer_append(&out, "{\"succeeded\":", 13);

    rv = rv != VXC_OK
             ? rv
             : vxc_buffer_append(&out, reply->found ? "true" : "false", reply->found ? 4 : 5);
    rv = rv != VXC_OK ? rv : vxc_buffer_append(&out, ",\"replies\":[", 12);
    for (size_t i = 0; rv == VXC_OK && (namespace_missing ? i < t->counts[branch]
                                                          : vxc_reply_next(&reply->rows, &one));
         i++) {
        rv = i > 0 ? vxc_buffer_put_u8(&out, ',') : VXC_OK;
        rv = rv != VXC_OK ? rv
                          : put_reply(&out, vxc_cli_has(t->cli, VXC_OPTION_TYPE),
                                      &t->calls[branch][i], &one);
    }
    rv = rv != VXC_OK ? rv : vxc_buffer_append(&out, "]}\n", 3);
    if (rv == VXC_OK) {
        vxc_out_plain(&t->cli->out, vxc_buffer_slice(&out));
    }
    vxc_buffer_free(&out);
    if (rv != VXC_OK) {
        return vxc_cli_fail_code(t->cli, rv, "");
    }
    return reply->found ? VXC_EXIT_DONE : VXC_EXIT_CONFLICT;
}

/* ---- a namespace that does not exist ---- */

/* A read-only transaction must not create the namespace (namespace.h). */
static bool is_read_only(const struct vxc_txn *t)
{
    for (size_t branch = 0; branch < 2; branch++) {
        for (size_t i = 0; i < t->counts[branch]; i++) {
            if (!vxc_message_is_read((uint16_t)t->calls[branch][i].operation)) {
                return false;
            }
        }
    }
    return true;
}

/* In an empty namespace, every counter is 0. */
static bool holds_in_empty_namespace(const struct vxc_condition_on *c)
{
    const bool equal = c->target == VXC_CALL_COUNTER_GET && c->number == 0;

    switch (c->condition) {
    case VXC_IF_EQUAL:
        return equal;
    case VXC_IF_NOT_EQUAL:
        return !equal;
    case VXC_IF_LESS:
        return 0 < c->number;
    case VXC_IF_GREATER:
        return 0 > c->number;
    default:
        return c->condition == VXC_IF_ABSENT;
    }
}

[[nodiscard]] static int show_empty_result(struct vxc_txn *t)
{
    struct vxc_reply reply = {.found = true};

    for (size_t i = 0; i < t->compares_count; i++) {
        reply.found = reply.found && holds_in_empty_namespace(&t->compares[i]);
    }
    return show_replies(t, &reply, true);
}

/* ---- the command ---- */

[[nodiscard]] static int encode_condition(struct vxc_typed *typed,
                                          struct vxc_condition_on *condition)
{
    struct vxc_request read = vxc_request(condition->target);
    struct vxc_bytes *key = condition->target == VXC_CALL_SET_CONTAINS ? &read.value : &read.key;

    read.name = condition->name;
    read.expected = condition->expected;
    *key = condition->key;
    const int rv = vxc_typed_encode(typed, &read, "if");

    condition->key = *key;
    condition->expected = read.expected;
    return rv;
}

/* Encodes the operations for --type. Without it, checks that Vert.x could read the writes. */
[[nodiscard]] static int
encode_and_check_operations(struct vxc_txn *t, struct vxc_typed *typed,
                            uint64_t lost_ttls_ms[2][VXC_TRANSACTION_OPS_MAX])
{
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < t->compares_count; i++) {
        rv = encode_condition(typed, &t->compares[i]);
    }
    for (size_t branch = 0; branch < 2; branch++) {
        for (size_t i = 0; rv == 0 && i < t->counts[branch]; i++) {
            char location[32];

            (void)snprintf(location, sizeof location, "%s[%zu]", branch == 0 ? "then" : "else", i);
            rv = vxc_namespace_check_removal(t->cli, t->calls[branch][i].operation);
            rv = rv != 0 ? rv : vxc_typed_encode(typed, &t->calls[branch][i], location);
            rv = rv != 0 ? rv
                         : vxc_typed_guard_check_txn_operation(typed, &t->calls[branch][i],
                                                               location, &lost_ttls_ms[branch][i]);
        }
    }
    return rv;
}

[[nodiscard]] static int execute(struct vxc_txn *t, struct vxc_typed *typed)
{
    struct vxc_request request = vxc_request(VXC_CALL_TRANSACTION);
    uint64_t lost_ttls_ms[2][VXC_TRANSACTION_OPS_MAX];
    struct vxc_reply reply;
    int rv;

    request.compares = t->compares;
    request.compares_count = t->compares_count;
    request.then_calls = t->calls[0];
    request.then_count = t->counts[0];
    request.else_calls = t->calls[1];
    request.else_count = t->counts[1];
    rv = encode_and_check_operations(t, typed, lost_ttls_ms);
    rv = rv != 0 ? rv : vxc_cli_call(t->cli, &request, &reply);
    if (rv != 0) {
        return rv;
    }
    const size_t branch = reply.found ? 0 : 1;

    for (size_t i = 0; i < t->counts[branch]; i++) {
        vxc_typed_guard_report_lost_ttl(typed, &t->calls[branch][i], lost_ttls_ms[branch][i],
                                        "\"keep_ttl\":true");
    }
    return show_replies(t, &reply, false);
}

static int run_txn(struct vxc_cli *cli)
{
    struct vxc_txn *t = calloc(1, sizeof *t);
    struct vxc_typed typed;
    bool namespace_missing = false;
    int rv;

    if (t == NULL) {
        return vxc_cli_fail_code(cli, VXC_ENOMEM, "");
    }
    rv = vxc_typed_init(&typed, cli, true, true);
    rv = rv != 0 ? rv : vxc_txn_load(t, cli, cli->argc > 0 ? cli->argv[0] : "-");
    if (rv == 0 && is_read_only(t)) {
        rv = vxc_namespace_check_exists(cli, &namespace_missing);
    }
    if (rv == 0) {
        rv = namespace_missing ? show_empty_result(t) : execute(t, &typed);
    }
    vxc_typed_deinit(&typed);
    vxc_txn_free(t);
    free(t);
    return rv;
}

const struct vxc_cli_command vxc_txn_commands[] = {
    {.name = "",
     .arguments = "[FILE|-]",
     .help = "run several operations as one atomic transaction",
     .details =
         "Reads a JSON object with the arrays \"if\", \"then\" and \"else\" from FILE or "
         "standard input. If every condition in \"if\" holds, the operations in \"then\" "
         "run. Otherwise those in \"else\" run, and the command exits 4.\n"
         "A condition looks like {\"map\":\"m\",\"key\":\"k\",\"equal\":\"v\"}, and an "
         "operation like {\"op\":\"map put\",\"map\":\"m\",\"key\":\"k\",\"value\":\"w\"}. "
         "Both work on maps, sets and counters. With \"keep_ttl\":true, a write keeps the expiry "
         "time of its entry. {\"lock\":\"l\",\"token\":N} is true while "
         "that lock is held with the fencing token N. "
         "docs/reference/cli.md lists all fields.",
     .example = "vxc txn transfer.json\n"
                "echo '{\"then\":[{\"op\":\"counter add\",\"counter\":\"orders\",\"delta\":1}]}' | "
                "vxc txn",
     .args_max = 1,
     .options = VXC_OPTION_BIT(TYPE),
     .run = run_txn},
    {0},
};
