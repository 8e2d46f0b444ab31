#include "tools/vxc/text/entry_line.h"

#include "client/payload/payload.h"

#include "base/error.h"
#include "tools/vxc/text/flat_json.h"
#include "tools/vxc/text/text.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

/* 2^53: doubles represent all integers up to this */
constexpr double EXACT_DOUBLE_MAX = 9007199254740992.0;

/* The JSON members that each kind of line may have. */
static const struct line_schema {
    const char *members[6]; /* ends with NULL */
    const char *example;
} schemas[] = {
    [VXC_ENTRY_OF_MAP] = {{"key", "key64", "value", "value64", "ttl_ms", NULL},
                          "{\"key\":\"a\",\"value\":\"b\"}"},
    [VXC_ENTRY_OF_SET] = {{"value", "value64", NULL}, "{\"value\":\"a\"}"},
    [VXC_ENTRY_OF_MULTIMAP] = {{"key", "key64", "value", "value64", NULL},
                               "{\"key\":\"a\",\"value\":\"b\"}"},
    [VXC_ENTRY_OF_COUNTERS] = {{"name", "name64", "value", NULL}, "{\"name\":\"a\",\"value\":5}"},
    [VXC_ENTRY_OF_NAMESPACE] = {{NULL}, "{\"map\":\"m\",\"key\":\"a\",\"value\":\"b\"}"},
};

/* The member that names a line's object in a namespace export. */
static const char *const type_members[VXC_ENTRY_OF_NAMESPACE][2] = {
    {"map", "map64"}, {"set", "set64"}, {"multimap", "multimap64"}, {"counter", "counter64"}};

const char *vxc_entry_type_name(enum vxc_entry_kind kind)
{
    return type_members[kind][0];
}

[[nodiscard]] static int fail_line(struct vxc_entry_line *entry, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static int fail_line(struct vxc_entry_line *entry, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    (void)vsnprintf(entry->error_text, sizeof entry->error_text, format, args);
    va_end(args);
    return VXC_EINVAL;
}

/* Reads a string member, and decodes it from base64 if `name` ends in 64. */
[[nodiscard]] static int read_bytes(struct vxc_entry_line *entry, const json_t *member,
                                    const char *name, struct vxc_buffer *decoded,
                                    struct vxc_bytes *bytes)
{
    const size_t size = strcspn(name, "6");

    if (bytes->data != NULL) {
        return fail_line(entry, "the %.*s is specified twice", (int)size, name);
    }
    if (!json_is_string(member)) {
        return fail_line(entry, "\"%s\" must be a string; convert it with jq -c '.%s |= tostring'",
                         name, name);
    }
    *bytes = vxc_bytes(json_string_value(member), json_string_length(member));
    if (name[size] != '\0') {
        if (vxc_base64_decode(vxc_slice_of(*bytes), decoded) != VXC_OK) {
            return fail_line(entry, "\"%s\" is not valid base64", name);
        }
        *bytes = vxc_bytes(decoded->data == NULL ? "" : (const void *)decoded->data, decoded->size);
    }
    return VXC_OK;
}

/* Accepts 5000.0 and null, which data frame tools write for a column with missing numbers. */
[[nodiscard]] static int read_ttl(struct vxc_entry_line *entry, const json_t *member)
{
    const double real = json_real_value(member);

    if (json_is_null(member)) {
        entry->ttl_ms = 0;
    } else if (json_is_integer(member) && json_integer_value(member) >= 0) {
        entry->ttl_ms = (uint64_t)json_integer_value(member);
    } else if (json_is_real(member) && real >= 0 && real <= EXACT_DOUBLE_MAX &&
               (double)(uint64_t)real == real) {
        entry->ttl_ms = (uint64_t)real;
    } else {
        return fail_line(entry, "\"ttl_ms\" must be a number of milliseconds");
    }
    return VXC_OK;
}

[[nodiscard]] static int read_number(struct vxc_entry_line *entry, const json_t *member)
{
    if (!json_is_integer(member)) {
        return fail_line(entry, "\"value\" must be an integer");
    }
    entry->number = json_integer_value(member);
    entry->value = vxc_text(""); /* marks the value as present */
    return VXC_OK;
}

[[nodiscard]] static int fail_unknown_member(struct vxc_entry_line *entry,
                                             const struct line_schema *schema, const char *name)
{
    struct vxc_buffer shown = {0};
    const char *suggestion;
    size_t count = 0;
    int rv = VXC_ENOMEM;

    while (schema->members[count] != NULL) {
        count++;
    }
    suggestion = vxc_text_suggest_spelling(name, schema->members, count);
    if (vxc_text_escape(&shown, vxc_text_fit(vxc_slice_of_string(name), 40)) == VXC_OK) {
        rv = fail_line(entry, "unknown field \"%.*s\"; %s%s", (int)shown.size,
                       shown.data == NULL ? "" : (const char *)shown.data,
                       suggestion != NULL ? "did you mean " : "expected a line such as ",
                       suggestion != NULL ? suggestion : schema->example);
    }
    vxc_buffer_free(&shown);
    return rv;
}

[[nodiscard]] static int read_member(enum vxc_entry_kind kind, struct vxc_entry_line *entry,
                                     const char *name, const json_t *member)
{
    const struct line_schema *schema = &schemas[kind];
    size_t i = 0;

    while (schema->members[i] != NULL && strcmp(schema->members[i], name) != 0) {
        i++;
    }
    if (schema->members[i] == NULL) {
        return fail_unknown_member(entry, schema, name);
    }
    if (strcmp(name, "ttl_ms") == 0) {
        return read_ttl(entry, member);
    }
    if (i < 2) { /* the first two members are the key and its base64 form */
        entry->key64 = i == 1;
        return read_bytes(entry, member, name, &entry->decoded[0], &entry->key);
    }
    return kind == VXC_ENTRY_OF_COUNTERS
               ? read_number(entry, member)
               : read_bytes(entry, member, name, &entry->decoded[1], &entry->value);
}

/* Escapes jansson's message, because it may quote arbitrary bytes of the line. */
[[nodiscard]] static int fail_invalid_json(struct vxc_entry_line *entry, const json_error_t *error)
{
    struct vxc_buffer shown = {0};
    int rv = VXC_ENOMEM;

    if (vxc_text_escape(&shown, vxc_slice_of_string(error->text)) == VXC_OK) {
        rv = fail_line(entry, "invalid JSON: %.*s (column %d)", (int)shown.size,
                       shown.data == NULL ? "" : (const char *)shown.data, error->column);
    }
    vxc_buffer_free(&shown);
    return rv;
}

bool vxc_entry_line_is_too_complex(struct vxc_slice prefix)
{
    bool in_string = false;
    size_t count = 0;

    for (size_t i = 0; i < prefix.size && count <= VXC_ENTRY_LINE_PUNCTUATION_MAX; i++) {
        const uint8_t byte = prefix.data[i];

        if (byte == '"') {
            in_string = !in_string;
        } else if (in_string) {
            i += byte == '\\';
        } else {
            count += byte == ',' || byte == '[' || byte == '{';
        }
    }
    return count > VXC_ENTRY_LINE_PUNCTUATION_MAX;
}

/* Finds and reads the member that names the object. */
[[nodiscard]] static int read_object_type_and_name(struct vxc_entry_line *entry, const char **type)
{
    for (int kind = 0; kind < VXC_ENTRY_OF_NAMESPACE; kind++) {
        for (size_t i = 0; i < 2; i++) {
            const json_t *member = json_object_get(entry->object, type_members[kind][i]);

            if (member != NULL) {
                *type = type_members[kind][i];
                entry->kind = (enum vxc_entry_kind)kind;
                entry->is_object =
                    kind != VXC_ENTRY_OF_COUNTERS && json_object_size(entry->object) == 1;
                return read_bytes(entry, member, *type, &entry->decoded[2],
                                  kind == VXC_ENTRY_OF_COUNTERS ? &entry->key : &entry->name);
            }
        }
    }
    if (json_object_size(entry->object) == 1 &&
        json_is_true(json_object_get(entry->object, "end"))) {
        return VXC_OK;
    }
    return fail_line(entry,
                     "missing field map, set, multimap or counter; expected a line from namespace "
                     "export, such as %s",
                     schemas[VXC_ENTRY_OF_NAMESPACE].example);
}

/* Reads all members except `type`, which has already been read. */
[[nodiscard]] static int read_members(struct vxc_entry_line *entry, const char *type)
{
    const enum vxc_entry_kind kind = entry->kind;
    const char *const *members = schemas[kind].members;
    const char *name;
    json_t *member;

    json_object_foreach(entry->object, name, member)
    {
        const int rv = type != NULL && strcmp(name, type) == 0
                           ? VXC_OK
                           : read_member(kind, entry, name, member);
        if (rv != VXC_OK) {
            return rv;
        }
    }
    if (entry->key.data == NULL) {
        return fail_line(entry, "missing %s (field %s or %s)", members[0], members[0], members[1]);
    }
    if (entry->value.data == NULL && kind != VXC_ENTRY_OF_SET) {
        return fail_line(entry, "missing value%s",
                         kind == VXC_ENTRY_OF_COUNTERS ? "" : " (field value or value64)");
    }
    return VXC_OK;
}

int vxc_entry_line_read(enum vxc_entry_kind kind, struct vxc_slice line,
                        struct vxc_entry_line *entry)
{
    const char *type = NULL;
    json_error_t error;

    *entry = (struct vxc_entry_line){.kind = kind};
    entry->object = vxc_flat_json_parse(line);
    if (entry->object == NULL && line.size > VXC_ENTRY_LINE_PUNCTUATION_MAX &&
        vxc_entry_line_is_too_complex(line)) {
        return fail_line(entry, "expected a JSON object such as %s", schemas[kind].example);
    }
    if (entry->object == NULL) {
        entry->object = json_loadb((const char *)line.data, line.size,
                                   JSON_ALLOW_NUL | JSON_REJECT_DUPLICATES, &error);
    }
    if (entry->object == NULL) {
        return fail_invalid_json(entry, &error);
    }
    if (!json_is_object(entry->object)) {
        return fail_line(entry, "expected a JSON object such as %s", schemas[kind].example);
    }
    if (kind == VXC_ENTRY_OF_NAMESPACE) {
        const int rv = read_object_type_and_name(entry, &type);

        if (rv != VXC_OK || entry->is_object || entry->kind == VXC_ENTRY_OF_NAMESPACE) {
            return rv;
        }
    }
    return read_members(entry, type);
}

void vxc_entry_line_free(struct vxc_entry_line *entry)
{
    json_decref(entry->object);
    vxc_buffer_free(&entry->decoded[0]);
    vxc_buffer_free(&entry->decoded[1]);
    vxc_buffer_free(&entry->decoded[2]);
    *entry = (struct vxc_entry_line){0};
}

[[nodiscard]] static int put_member(struct vxc_buffer *out, bool is_first, const char *name,
                                    struct vxc_slice bytes)
{
    const int rv = vxc_buffer_put_u8(out, is_first ? '{' : ',');

    return rv != VXC_OK ? rv : vxc_text_json_member(out, name, bytes);
}

[[nodiscard]] static int put_key_or_value(struct vxc_buffer *out,
                                          const struct vxc_entry_to_write *e, bool is_first,
                                          const char *name, struct vxc_slice bytes)
{
    if (e->put_decoded == NULL || e->kind == VXC_ENTRY_OF_COUNTERS) {
        return put_member(out, is_first, name, bytes);
    }
    const int rv = vxc_buffer_put_u8(out, is_first ? '{' : ',');

    e->put_decoded(out, name, bytes);
    return rv;
}

int vxc_entry_line_write(struct vxc_buffer *out, const struct vxc_entry_to_write *e)
{
    const bool is_counter = e->kind == VXC_ENTRY_OF_COUNTERS;
    const bool names_object = e->in_namespace && !is_counter;
    const char *key =
        is_counter && e->in_namespace ? type_members[e->kind][0] : schemas[e->kind].members[0];
    char end[40] = "}\n";
    int rv = names_object ? put_member(out, true, type_members[e->kind][0], e->name) : VXC_OK;

    rv = rv != VXC_OK ? rv : put_key_or_value(out, e, !names_object, key, e->key);
    if (is_counter) {
        (void)snprintf(end, sizeof end, ",\"value\":%" PRId64 "}\n", e->number);
    } else if (rv == VXC_OK && e->kind != VXC_ENTRY_OF_SET) {
        rv = put_key_or_value(out, e, false, "value", e->value);
    }
    if (e->ttl_ms != 0) {
        (void)snprintf(end, sizeof end, ",\"ttl_ms\":%" PRIu64 "}\n", e->ttl_ms);
    }
    return rv != VXC_OK ? rv : vxc_buffer_append(out, end, strlen(end));
}

int vxc_entry_line_write_object(struct vxc_buffer *out, enum vxc_entry_kind kind,
                                struct vxc_slice name)
{
    const int rv = put_member(out, true, type_members[kind][0], name);

    return rv != VXC_OK ? rv : vxc_buffer_append(out, "}\n", 2);
}
