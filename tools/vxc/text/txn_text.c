#include "tools/vxc/text/txn_text.h"

#include "base/check.h"
#include "base/error.h"
#include "tools/vxc/text/encoding.h"
#include "tools/vxc/text/input_remedy.h"
#include "tools/vxc/text/json_position.h"
#include "tools/vxc/text/text.h"
#include "wire/message.h"

#include <stdlib.h>

/* Identifies an element of "if", "then" or "else" in error messages. */
struct element_ref {
    const char *list;
    size_t index;
};

constexpr unsigned FIELD_NAMES_MAX = 16; /* members that an object may have */

struct field_names {
    const char *list[FIELD_NAMES_MAX];
    size_t count;
};

/* Reports an error at the line of `member`, or of the whole element if that is NULL. `suggestion`
 * may be NULL. */
[[nodiscard]] static int fail_with_suggestion(struct vxc_txn *t, struct element_ref at,
                                              const char *member, const char *what,
                                              const char *name, const char *suggestion)
{
    const size_t line = vxc_json_line_of(t->text, at.list, at.index, member);
    struct vxc_buffer shown = {0};
    int status = VXC_EXIT_REFUSED;

    if (vxc_text_escape(&shown, vxc_slice_of_string(name)) == VXC_OK) {
        status = vxc_cli_fail(
            t->cli, VXC_EXIT_USAGE, "line %zu: %s[%zu]: %s \"%.*s\"%s%s%s", line, at.list, at.index,
            what, (int)shown.size, shown.data == NULL ? "" : (const char *)shown.data,
            suggestion != NULL ? "; did you mean \"" : "", suggestion != NULL ? suggestion : "",
            suggestion != NULL ? "\"?" : "");
    }
    vxc_buffer_free(&shown);
    return status;
}

[[nodiscard]] static int fail_at(struct vxc_txn *t, struct element_ref at, const char *member,
                                 const char *what, const char *name)
{
    return fail_with_suggestion(t, at, member, what, name, NULL);
}

/* ---- members ---- */

static void allow_field(struct field_names *field_names, const char *name)
{
    vxc_check(field_names->count < FIELD_NAMES_MAX);
    field_names->list[field_names->count++] = name;
}

/* Rejects unknown members, which would otherwise be silently ignored. */
[[nodiscard]] static int reject_unknown_fields(struct vxc_txn *t, struct element_ref at,
                                               const json_t *object,
                                               const struct field_names *field_names)
{
    const char *name;
    json_t *member;

    json_object_foreach((json_t *)(uintptr_t)object, name, member)
    {
        size_t i = 0;
        while (i < field_names->count && strcmp(name, field_names->list[i]) != 0) {
            i++;
        }
        if (i == field_names->count) {
            return fail_with_suggestion(
                t, at, name, "unknown field", name,
                vxc_text_suggest_spelling(name, field_names->list, field_names->count));
        }
    }
    return 0;
}

/* Reads the member `name`, or its base64 form. If neither exists, bytes->data is NULL. */
[[nodiscard]] static int get_bytes(struct vxc_txn *t, struct element_ref at, const json_t *object,
                                   const char *name, struct vxc_bytes *bytes)
{
    char name64[32];
    const json_t *text = json_object_get(object, name);
    const json_t *coded;

    (void)snprintf(name64, sizeof name64, "%s64", name);
    coded = json_object_get(object, name64);
    *bytes = vxc_bytes(NULL, 0);
    if (text != NULL) {
        if (!json_is_string(text) || coded != NULL) {
            return fail_at(t, at, name,
                           coded != NULL ? "both text and base64 are specified for"
                                         : "expected a string in field",
                           name);
        }
        *bytes = vxc_bytes(json_string_value(text), json_string_length(text));
    } else if (coded != NULL) {
        struct vxc_buffer *to = &t->decoded[t->decoded_count++];
        if (!json_is_string(coded) ||
            vxc_base64_decode(vxc_slice(json_string_value(coded), json_string_length(coded)), to) !=
                VXC_OK) {
            return fail_at(t, at, name64, "expected base64 in field", name64);
        }
        *bytes = vxc_bytes(to->data == NULL ? "" : (const void *)to->data, to->size);
    }
    return 0;
}

[[nodiscard]] static int require_bytes(struct vxc_txn *t, struct element_ref at,
                                       const json_t *object, const char *name,
                                       struct vxc_bytes *bytes)
{
    const int rv = get_bytes(t, at, object, name, bytes);
    return rv == 0 && bytes->data == NULL ? fail_at(t, at, NULL, "missing field", name) : rv;
}

[[nodiscard]] static int require_number(struct vxc_txn *t, struct element_ref at,
                                        const json_t *object, const char *name, int64_t *number)
{
    const json_t *member = json_object_get(object, name);

    if (!json_is_integer(member)) {
        return fail_at(t, at, name, "expected an integer in field", name);
    }
    *number = json_integer_value(member);
    return 0;
}

/* ---- conditions ---- */

static const struct relation {
    const char *name;
    int condition;
    bool for_maps, for_sets, for_counters;
} relations[] = {
    {"equal", VXC_IF_EQUAL, true, false, true},
    {"not_equal", VXC_IF_NOT_EQUAL, true, false, true},
    {"less", VXC_IF_LESS, false, false, true},
    {"greater", VXC_IF_GREATER, false, false, true},
    {"exists", VXC_IF_EXISTS, true, true, false},
    {"absent", VXC_IF_ABSENT, true, true, false},
};

#define RELATIONS_COUNT (sizeof relations / sizeof relations[0])

static bool relation_applies_to(const struct relation *relation, int target)
{
    return target == VXC_CALL_MAP_GET        ? relation->for_maps
           : target == VXC_CALL_SET_CONTAINS ? relation->for_sets
                                             : relation->for_counters;
}

static bool has_field(const json_t *object, const char *name)
{
    char name64[32];

    (void)snprintf(name64, sizeof name64, "%s64", name);
    return json_object_get(object, name) != NULL || json_object_get(object, name64) != NULL;
}

[[nodiscard]] static int read_relation(struct vxc_txn *t, struct element_ref at,
                                       const json_t *object, const struct relation *relation,
                                       struct vxc_condition_on *c)
{
    c->condition = relation->condition;
    if (c->condition == VXC_IF_EXISTS || c->condition == VXC_IF_ABSENT) {
        return json_is_true(json_object_get(object, relation->name))
                   ? 0
                   : fail_at(t, at, relation->name, "expected true in field", relation->name);
    }
    return c->target == VXC_CALL_COUNTER_GET
               ? require_number(t, at, object, relation->name, &c->number)
               : require_bytes(t, at, object, relation->name, &c->expected);
}

[[nodiscard]] static int add_condition(struct vxc_txn *t, const struct vxc_condition_on *condition)
{
    if (t->compares_count == VXC_TRANSACTION_OPS_MAX) {
        return vxc_cli_fail(t->cli, VXC_EXIT_USAGE, "too many conditions: the limit is %u",
                            VXC_TRANSACTION_OPS_MAX);
    }
    t->compares[t->compares_count++] = *condition;
    return 0;
}

/* Adds one condition for each relation in the object; all must hold. */
[[nodiscard]] static int read_relations(struct vxc_txn *t, struct element_ref at,
                                        const json_t *object,
                                        const struct vxc_condition_on *subject)
{
    const size_t before = t->compares_count;

    for (size_t i = 0; i < RELATIONS_COUNT; i++) {
        if (!relation_applies_to(&relations[i], subject->target) ||
            !has_field(object, relations[i].name)) {
            continue;
        }
        struct vxc_condition_on condition = *subject;
        int rv = read_relation(t, at, object, &relations[i], &condition);

        rv = rv != 0 ? rv : add_condition(t, &condition);
        if (rv != 0) {
            return rv;
        }
    }
    if (t->compares_count > before) {
        return 0;
    }
    return fail_at(t, at, NULL,
                   subject->target == VXC_CALL_MAP_GET
                       ? "missing comparison: expected \"equal\", \"not_equal\", \"exists\" or"
                   : subject->target == VXC_CALL_SET_CONTAINS
                       ? "missing comparison: expected \"exists\" or"
                       : "missing comparison: expected \"equal\", \"not_equal\", \"less\" or",
                   subject->target == VXC_CALL_COUNTER_GET ? "greater" : "absent");
}

[[nodiscard]] static int read_lock_condition(struct vxc_txn *t, struct element_ref at,
                                             const json_t *object)
{
    static const struct field_names field_names = {{"lock", "lock64", "token"}, 3};
    struct vxc_condition_on held = {.target = VXC_CALL_LOCK_GET, .condition = VXC_IF_EQUAL};
    int rv = reject_unknown_fields(t, at, object, &field_names);

    rv = rv != 0 ? rv : require_bytes(t, at, object, "lock", &held.name);
    rv = rv != 0 ? rv : require_number(t, at, object, "token", &held.number);
    if (rv == 0 && held.number <= 0) {
        return fail_at(t, at, "token", "expected a positive fencing token in field", "token");
    }
    return rv != 0 ? rv : add_condition(t, &held);
}

static int read_condition(struct vxc_txn *t, struct element_ref at, const json_t *object)
{
    struct vxc_condition_on subject = {.target = VXC_CALL_COUNTER_GET};
    struct field_names field_names = {0};
    int rv;

    if (has_field(object, "map")) {
        subject.target = VXC_CALL_MAP_GET;
        allow_field(&field_names, "map"), allow_field(&field_names, "map64");
        allow_field(&field_names, "key"), allow_field(&field_names, "key64");
    } else if (has_field(object, "set")) {
        subject.target = VXC_CALL_SET_CONTAINS;
        allow_field(&field_names, "set"), allow_field(&field_names, "set64");
        allow_field(&field_names, "value"), allow_field(&field_names, "value64");
    } else if (has_field(object, "counter")) {
        allow_field(&field_names, "counter"), allow_field(&field_names, "counter64");
    } else if (has_field(object, "lock")) {
        return read_lock_condition(t, at, object);
    } else {
        return fail_at(t, at, NULL, "missing field \"map\", \"set\", \"counter\" or", "lock");
    }
    for (size_t i = 0; i < RELATIONS_COUNT; i++) {
        if (relation_applies_to(&relations[i], subject.target)) {
            allow_field(&field_names, relations[i].name);
        }
    }
    if (subject.target == VXC_CALL_MAP_GET) {
        allow_field(&field_names, "equal64"), allow_field(&field_names, "not_equal64");
    }
    rv = reject_unknown_fields(t, at, object, &field_names);
    if (rv == 0) {
        rv = require_bytes(t, at, object, field_names.list[0], &subject.name);
    }
    if (rv == 0 && subject.target != VXC_CALL_COUNTER_GET) {
        rv = require_bytes(t, at, object, field_names.list[2], &subject.key);
    }
    return rv != 0 ? rv : read_relations(t, at, object, &subject);
}

/* ---- operations ---- */

/* Looks up a command such as "map put"; NULL if transactions do not allow it. */
static const struct vxc_cli_command *find_operation(const char *op,
                                                    const struct vxc_command_family **family)
{
    char name[16];
    const size_t size = strcspn(op, " ");
    const struct vxc_cli_command *found;

    if (size >= sizeof name || op[size] != ' ') {
        return NULL;
    }
    (void)snprintf(name, sizeof name, "%.*s", (int)size, op);
    if (strcmp(name, "map") != 0 && strcmp(name, "set") != 0 && strcmp(name, "counter") != 0) {
        return NULL;
    }
    *family = vxc_family_find(name);
    found = vxc_command_find(*family, op + size + 1);
    if (found == NULL) {
        return NULL;
    }
    return vxc_op_info(vxc_message_op((uint16_t)found->operation))->nest == VXC_NEST_ANY ? found
                                                                                         : NULL;
}

/* Gets the JSON member names for a command's argument: the plain one, and the base64 one (NULL for
 * numbers). */
static void get_member_names(char field, const struct vxc_command_family *family, int operation,
                             const char *names[2])
{
    static const char *const pairs[][2] = {
        {"map", "map64"}, {"set", "set64"}, {"counter", "counter64"}};

    names[1] = NULL;
    switch (field) {
    case 'n':
        for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
            if (strcmp(pairs[i][0], family->name) == 0) {
                names[0] = pairs[i][0], names[1] = pairs[i][1];
            }
        }
        break;
    case 'k':
        names[0] = "key", names[1] = "key64";
        break;
    case 'v':
        names[0] = "value", names[1] = "value64";
        break;
    case 'x':
        names[0] = "expected", names[1] = "expected64";
        break;
    case 'D':
        names[0] = "expected";
        break;
    default: /* field 'd': a number */
        names[0] = operation == VXC_CALL_COUNTER_ADD ? "delta" : "value";
        break;
    }
}

[[nodiscard]] static int read_field(struct vxc_txn *t, struct element_ref at, const json_t *object,
                                    char field, const char *name, struct vxc_request *call)
{
    switch (field) {
    case 'n':
        return require_bytes(t, at, object, name, &call->name);
    case 'k':
        return require_bytes(t, at, object, name, &call->key);
    case 'v':
        return require_bytes(t, at, object, name, &call->value);
    case 'x':
        return require_bytes(t, at, object, name, &call->expected);
    case 'D':
        return require_number(t, at, object, name, &call->expected_number);
    default: /* field 'd': a number */
        return require_number(t, at, object, name, &call->number);
    }
}

[[nodiscard]] static int read_ttl(struct vxc_txn *t, struct element_ref at, const json_t *object,
                                  struct vxc_request *call)
{
    const json_t *ttl = json_object_get(object, "ttl_ms");
    const json_t *keep = json_object_get(object, "keep_ttl");

    if (ttl != NULL) {
        if (!json_is_integer(ttl) || json_integer_value(ttl) < 0) {
            return fail_at(t, at, "ttl_ms", "expected a non-negative integer in field", "ttl_ms");
        }
        call->ttl_ms = (uint64_t)json_integer_value(ttl);
    }
    if (keep != NULL && !json_is_boolean(keep)) {
        return fail_at(t, at, "keep_ttl", "expected true or false in field", "keep_ttl");
    }
    if (json_is_true(keep) && ttl != NULL) {
        return fail_at(t, at, "keep_ttl", "\"ttl_ms\" conflicts with", "keep_ttl");
    }
    call->ttl_ms = json_is_true(keep) ? VXC_TTL_KEEP : call->ttl_ms;
    return 0;
}

[[nodiscard]] static int read_operation(struct vxc_txn *t, struct element_ref at,
                                        const json_t *object, struct vxc_request *call)
{
    const json_t *op = json_object_get(object, "op");
    const struct vxc_command_family *family;
    const struct vxc_cli_command *command;
    struct field_names field_names = {0};
    const char *names[2];
    int rv;

    if (!json_is_string(op)) {
        return fail_at(t, at, "op", "missing field", "op");
    }
    command = find_operation(json_string_value(op), &family);
    if (command == NULL) {
        return fail_at(t, at, "op",
                       "expected an operation on maps, sets or counters, such as \"map put\", not",
                       json_string_value(op));
    }
    allow_field(&field_names, "op");
    for (const char *field = command->fields; *field != '\0'; field++) {
        get_member_names(*field, family, command->operation, names);
        allow_field(&field_names, names[0]);
        if (names[1] != NULL) {
            allow_field(&field_names, names[1]);
        }
    }
    if ((command->options & VXC_OPTION_BIT(TTL)) != 0) {
        allow_field(&field_names, "ttl_ms");
    }
    if ((command->options & VXC_OPTION_BIT(KEEP_TTL)) != 0) {
        allow_field(&field_names, "keep_ttl");
    }
    *call = vxc_request(command->operation);
    call->flags = command->show == VXC_SHOW_REMOVED || command->show == VXC_SHOW_ABSENT
                      ? VXC_REQUEST_WANT_OLD
                      : 0;
    rv = reject_unknown_fields(t, at, object, &field_names);
    for (const char *field = command->fields; rv == 0 && *field != '\0'; field++) {
        get_member_names(*field, family, command->operation, names);
        rv = read_field(t, at, object, *field, names[0], call);
    }
    return rv != 0 ? rv : read_ttl(t, at, object, call);
}

/* ---- the transaction ---- */

[[nodiscard]] static int read_list(struct vxc_txn *t, const char *name,
                                   int (*read)(struct vxc_txn *t, struct element_ref at,
                                               const json_t *object))
{
    const json_t *list = json_object_get(t->root, name);
    size_t index;
    json_t *object;

    if (list == NULL) {
        return 0;
    }
    if (!json_is_array(list) || json_array_size(list) > VXC_TRANSACTION_OPS_MAX) {
        return vxc_cli_fail(t->cli, VXC_EXIT_USAGE,
                            "\"%s\" must be an array of at most %u elements", name,
                            VXC_TRANSACTION_OPS_MAX);
    }
    json_array_foreach(list, index, object)
    {
        const struct element_ref at = {name, index};
        const int rv = json_is_object(object) ? read(t, at, object)
                                              : fail_at(t, at, NULL, "expected an object in", name);
        if (rv != 0) {
            return rv;
        }
    }
    return 0;
}

static int read_then(struct vxc_txn *t, struct element_ref at, const json_t *object)
{
    t->counts[0] = at.index + 1;
    return read_operation(t, at, object, &t->calls[0][at.index]);
}

static int read_else(struct vxc_txn *t, struct element_ref at, const json_t *object)
{
    t->counts[1] = at.index + 1;
    return read_operation(t, at, object, &t->calls[1][at.index]);
}

[[nodiscard]] static int read_all(struct vxc_txn *t)
{
    static const char *const lists[] = {"if", "then", "else"};
    const char *name;
    json_t *member;
    int rv;

    json_object_foreach(t->root, name, member)
    {
        if (strcmp(name, "if") != 0 && strcmp(name, "then") != 0 && strcmp(name, "else") != 0) {
            const char *suggestion = vxc_text_suggest_spelling(name, lists, 3);
            return vxc_cli_fail(
                t->cli, VXC_EXIT_USAGE,
                "line %zu: unknown field \"%.40s\"; expected if, then or else%s%s%s",
                vxc_json_line_of(t->text, name, SIZE_MAX, NULL), name,
                suggestion != NULL ? "; did you mean \"" : "", suggestion != NULL ? suggestion : "",
                suggestion != NULL ? "\"?" : "");
        }
    }
    rv = read_list(t, "if", read_condition);
    rv = rv != 0 ? rv : read_list(t, "then", read_then);
    return rv != 0 ? rv : read_list(t, "else", read_else);
}

/* Counts the members of all elements, an upper bound on the number of base64 values. */
static size_t count_members(const json_t *value)
{
    size_t count = 0, index;
    const char *name;
    json_t *list, *object;

    json_object_foreach((json_t *)(uintptr_t)value, name, list)
    {
        json_array_foreach(list, index, object)
        {
            count += json_object_size(object);
        }
    }
    return count;
}

[[nodiscard]] static int fail_invalid_json(struct vxc_txn *t, const json_error_t *error,
                                           struct vxc_slice file, const char *path)
{
    struct vxc_buffer shown = {0};
    struct vxc_input_remedy remedy;
    int status = VXC_EXIT_REFUSED;

    if (vxc_text_escape(&shown, vxc_slice_of_string(error->text)) == VXC_OK) {
        status = vxc_cli_fail(t->cli, VXC_EXIT_USAGE, "line %d: %.*s", error->line, (int)shown.size,
                              shown.data == NULL ? "" : (const char *)shown.data);
        if (!t->cli->quiet && vxc_input_remedy_for_encoding(file, &remedy)) {
            vxc_input_remedy_print(&remedy, VXC_ENCODING_UTF8, path, t->cli);
        }
    }
    vxc_buffer_free(&shown);
    return status;
}

int vxc_txn_load(struct vxc_txn *t, struct vxc_cli *cli, const char *path)
{
    struct vxc_bytes file;
    json_error_t error;
    int rv;

    t->cli = cli;
    rv = vxc_cli_read_file(cli, path, &file);
    if (rv != 0) {
        return rv;
    }
    rv = vxc_encoding_to_utf8(vxc_slice(file.data, file.size), &t->converted, &t->text);
    if (rv != VXC_OK) {
        return rv == VXC_EINVAL
                   ? vxc_cli_fail(cli, VXC_EXIT_USAGE, "%s contains invalid UTF-16", path)
                   : vxc_cli_fail_code(cli, rv, "");
    }
    t->root = json_loadb((const char *)t->text.data, t->text.size,
                         JSON_ALLOW_NUL | JSON_REJECT_DUPLICATES, &error);
    if (t->root == NULL) {
        return fail_invalid_json(t, &error, vxc_slice(file.data, file.size), path);
    }
    if (!json_is_object(t->root)) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "line 1: expected a JSON object");
    }
    t->decoded = calloc(count_members(t->root) + 1, sizeof *t->decoded);
    return t->decoded == NULL ? vxc_cli_fail_code(cli, VXC_ENOMEM, "") : read_all(t);
}

void vxc_txn_free(struct vxc_txn *t)
{
    for (size_t i = 0; i < t->decoded_count; i++) {
        vxc_buffer_free(&t->decoded[i]);
    }
    free(t->decoded);
    json_decref(t->root);
    vxc_buffer_free(&t->converted);
}
