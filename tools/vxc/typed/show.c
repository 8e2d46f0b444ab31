#include "tools/vxc/typed/show.h"

#include "base/limits.h"
#include "base/text/json_view.h"
#include "tools/inspect/value_json.h"
#include "tools/vxc/text/text.h"

#define NUMBER_TAGS "lihydf"
/* bytes of a table cell; exceeds any terminal's width */
constexpr unsigned CELL_SIZE_MAX = 4u * VXC_KIB;
constexpr unsigned FIELD_NAME_SIZE = 32;

static void append(struct vxc_buffer *out, struct vxc_slice bytes)
{
    (void)vxc_typed_ok_or_exit_on_oom(vxc_buffer_append(out, bytes.data, bytes.size));
}

static void put(struct vxc_buffer *out, const char *text)
{
    append(out, vxc_slice_of_string(text));
}

/* Appends "NAMESUFFIX": with its colon. */
static void put_name(struct vxc_buffer *out, const char *name, const char *suffix)
{
    char text[FIELD_NAME_SIZE];

    (void)snprintf(text, sizeof text, "\"%s%s\":", name, suffix);
    put(out, text);
}

static void put_base64(struct vxc_buffer *out, const char *name, struct vxc_slice bytes)
{
    put_name(out, name, "64");
    put(out, "\"");
    (void)vxc_typed_ok_or_exit_on_oom(vxc_base64_encode(out, bytes));
    put(out, "\"");
}

static bool is_one_of(char tag, const char *tags)
{
    return tag != 0 && strchr(tags, tag) != NULL;
}

/* For example, the JSON member "key64" belongs to "key". */
static const char *key_or_value_field_of(struct vxc_slice name)
{
    return vxc_slice_has_prefix(name, vxc_slice_of_string("key")) ? "key" : "value";
}

static bool is_field_with_suffix(struct vxc_slice name, const char *field, const char *suffix)
{
    char text[FIELD_NAME_SIZE];

    (void)snprintf(text, sizeof text, "%s%s", field, suffix);
    return vxc_slice_equal(name, vxc_slice_of_string(text));
}

/* Appends a member from vxc_json_next() unchanged. */
static void copy_member(struct vxc_buffer *out, struct vxc_slice name, struct vxc_slice json)
{
    put(out, "\"");
    append(out, name);
    put(out, "\":");
    append(out, json);
}

/* ---- text ---- */

static void put_text(struct vxc_buffer *out, struct vxc_slice stored, size_t size_max)
{
    const struct vxc_value value = vxc_value_parse(stored);

    if (value.problem != NULL && !vxc_value_is_json(&value)) {
        append(out, stored);
    } else {
        (void)vxc_typed_ok_or_exit_on_oom(vxc_value_text(&value, size_max, out));
    }
}

void vxc_typed_append_text(struct vxc_buffer *out, struct vxc_slice stored)
{
    put_text(out, stored, SIZE_MAX);
}

void vxc_typed_append_key(struct vxc_buffer *out, struct vxc_slice stored, const char *option)
{
    const struct vxc_value key = vxc_value_parse(stored);

    if (key.tag == VXC_VALUE_UUID) {
        vxc_typed_append_text(out, stored);
        return;
    }
    if (vxc_text_is_printable(stored) || key.problem != NULL) {
        (void)vxc_typed_ok_or_exit_on_oom(vxc_text_escape(out, stored));
        return;
    }
    put(out, option);
    put(out, " ");
    (void)vxc_typed_ok_or_exit_on_oom(vxc_base64_encode(out, stored));
}

const char *vxc_typed_type_name(struct vxc_slice stored, char name[VXC_VALUE_TYPE_SIZE])
{
    const struct vxc_value value = vxc_value_parse(stored);

    name[0] = '\0';
    return value.tag != 0 || vxc_value_is_json(&value) ? vxc_value_type(&value, name) : name;
}

/* ---- JSON ---- */

static void put_readable_json_value(struct vxc_buffer *out, const struct vxc_value *value,
                                    struct vxc_slice text)
{
    const bool is_token = value->problem == NULL && is_one_of(value->tag, NUMBER_TAGS "t");

    if ((is_token || vxc_value_is_json(value)) && vxc_value_json_kind(text) != 0) {
        (void)vxc_typed_ok_or_exit_on_oom(vxc_value_json_write(text, false, out));
    } else {
        (void)vxc_typed_ok_or_exit_on_oom(vxc_text_json_string(out, text));
    }
}

static void put_type(struct vxc_buffer *out, const char *name, const struct vxc_value *value)
{
    char type[VXC_VALUE_TYPE_SIZE];

    put_name(out, name, "_type");
    (void)vxc_typed_ok_or_exit_on_oom(
        vxc_text_json_string(out, vxc_slice_of_string(vxc_value_type(value, type))));
}

static void put_type_and_display_fields(struct vxc_buffer *out, const char *name,
                                        const struct vxc_value *value)
{
    struct vxc_buffer text = {0};

    (void)vxc_typed_ok_or_exit_on_oom(vxc_value_text(value, SIZE_MAX, &text));
    put_type(out, name, value);
    put(out, ",");
    put_name(out, name, "_display");
    put_readable_json_value(out, value, vxc_buffer_slice(&text));
    vxc_buffer_free(&text);
}

void vxc_typed_append_json_fields(struct vxc_buffer *out, const char *name, struct vxc_slice stored)
{
    const struct vxc_value value = vxc_value_parse(stored);
    struct vxc_buffer text = {0};
    struct vxc_buffer reencoded = {0};

    (void)vxc_typed_ok_or_exit_on_oom(vxc_value_text(&value, SIZE_MAX, &text));
    const bool is_reversible = vxc_typed_ok_or_exit_on_oom(vxc_value_encode(
                                   value.tag, vxc_buffer_slice(&text), false, &reencoded)) &&
                               vxc_slice_equal(vxc_buffer_slice(&reencoded), stored);

    if (is_reversible) {
        put_name(out, name, "");
        put_readable_json_value(out, &value, vxc_buffer_slice(&text));
        put(out, ",");
        put_type(out, name, &value);
    } else {
        put_base64(out, name, stored);
        put(out, ",");
        put_type_and_display_fields(out, name, &value);
    }
    vxc_buffer_free(&text);
    vxc_buffer_free(&reencoded);
}

bool vxc_typed_is_serialized_object(struct vxc_slice stored)
{
    const struct vxc_value value = vxc_value_parse(stored);

    return value.problem == NULL ? is_one_of(value.tag, "koU") : vxc_value_is_json(&value);
}

void vxc_typed_append_dump_row(struct vxc_buffer *out, struct vxc_slice row)
{
    struct vxc_buffer stored = {0};
    struct vxc_slice name, json;

    for (const char *separator = "{"; vxc_json_next(&row, &name, &json); separator = ",") {
        const char *field = key_or_value_field_of(name);
        int rv = VXC_EINVAL;

        vxc_buffer_clear(&stored);
        if (vxc_value_json_kind(json) == '"' && is_field_with_suffix(name, field, "64")) {
            rv = vxc_base64_decode(vxc_slice_trim(json, "\""), &stored);
        } else if (vxc_value_json_kind(json) == '"' && is_field_with_suffix(name, field, "")) {
            rv = vxc_value_json_unquote(json, &stored);
        }
        put(out, separator);
        if (rv == VXC_OK && vxc_typed_is_serialized_object(vxc_buffer_slice(&stored))) {
            const struct vxc_value value = vxc_value_parse(vxc_buffer_slice(&stored));

            put_type_and_display_fields(out, field, &value);
        } else {
            copy_member(out, name, json);
        }
    }
    put(out, "}");
    vxc_buffer_free(&stored);
}

void vxc_typed_show_column(struct vxc_out *out, struct vxc_slice stored)
{
    struct vxc_buffer text = {0};

    if (vxc_out_is_json(out)) {
        vxc_typed_append_json_fields(&text, out->columns[out->column], stored);
        vxc_out_members(out, vxc_buffer_slice(&text));
    } else {
        const struct vxc_value value = vxc_value_parse(stored);

        put_text(&text, stored,
                 out->terminal && out->truncates_last_column ? CELL_SIZE_MAX : SIZE_MAX);
        (vxc_value_is_json(&value) ? vxc_out_json : vxc_out_bytes)(out, vxc_buffer_slice(&text));
    }
    vxc_buffer_free(&text);
}

/* ---- the lines of an import ---- */

/* The type that the syntax of a JSON value implies. */
static char implied_tag(struct vxc_slice json)
{
    switch (json.data[0]) {
    case '"':
        return 's';
    case '{':
        return 'j';
    case '[':
        return 'a';
    case 't':
    case 'f':
        return 't';
    default:
        for (size_t i = 0; i < json.size; i++) {
            if (is_one_of((char)json.data[i], ".eE")) {
                return 'd';
            }
        }
        return 'l';
    }
}

/* Appends the field "key" or "value" of the object `line` in its stored form. */
static bool encode_field(struct vxc_typed *t, struct vxc_slice line, const char *field,
                         struct vxc_slice json, bool is_element, struct vxc_buffer *out)
{
    const bool is_key = field[0] == 'k';
    const struct vxc_slice named = vxc_json_member(line, is_key ? "key_type" : "value_type");
    const char implied = implied_tag(json);
    const char shared = vxc_collection_sample_tag(&t->sample, is_key);
    char tag = (char)(is_key ? t->key_tag : t->value_tag);
    struct vxc_buffer string = {0};
    struct vxc_buffer stored = {0};
    bool is_encoded =
        json.data[0] != 'n' &&
        (implied != 's' || vxc_typed_ok_or_exit_on_oom(vxc_value_json_unquote(json, &string)));
    const struct vxc_slice text = implied == 's' ? vxc_buffer_slice(&string) : json;

    if (named.size > 0) {
        tag = vxc_value_tag_of(vxc_slice_trim(named, "\""));
    } else if (tag == 0) {
        /* A key or a JSON string takes the type that the collection's entries share, and a number
         * takes their numeric type. Any other JSON value keeps the type that its syntax implies. */
        const bool may_convert =
            is_key || implied == 's' ||
            (is_one_of(implied, NUMBER_TAGS) && is_one_of(shared, NUMBER_TAGS));

        tag = (char)(may_convert && shared != 0 ? shared : implied);
    }
    is_encoded =
        is_encoded && vxc_typed_ok_or_exit_on_oom(vxc_value_encode(tag, text, is_element, &stored));
    if (is_encoded) {
        (void)vxc_typed_ok_or_exit_on_oom(
            vxc_text_json_member(out, field, vxc_buffer_slice(&stored)));
    } else if (json.data[0] == 'n') {
        (void)snprintf(t->problem, sizeof t->problem, "\"%s\" is null, which Vert.x cannot store",
                       field);
    } else if (tag == 0) {
        (void)snprintf(t->problem, sizeof t->problem,
                       "\"%s_type\" must be a type that --type accepts, such as \"String\"", field);
    } else {
        (void)snprintf(t->problem, sizeof t->problem,
                       "\"%s\" is not a valid %s; to store another type, name it in \"%s_type\"",
                       field, vxc_value_tag_name(tag), field);
    }
    vxc_buffer_free(&string);
    vxc_buffer_free(&stored);
    return is_encoded;
}

static bool has_member(struct vxc_slice object, const char *name, const char *name64)
{
    return vxc_json_member(object, name).size > 0 || vxc_json_member(object, name64).size > 0;
}

bool vxc_typed_encode_import_line(struct vxc_typed *t, bool is_map, struct vxc_slice line,
                                  struct vxc_buffer *out)
{
    struct vxc_buffer compact = {0};
    struct vxc_slice name, json;
    bool is_encoded = true;

    vxc_buffer_clear(out);
    if (vxc_value_json_kind(line) != '{' || has_member(line, "counter", "counter64")) {
        append(out, line);
        return true;
    }
    (void)vxc_typed_ok_or_exit_on_oom(vxc_value_json_write(line, false, &compact));
    line = vxc_buffer_slice(&compact);
    is_map = is_map || has_member(line, "map", "map64");
    put(out, "{");
    for (struct vxc_slice rest = line; is_encoded && vxc_json_next(&rest, &name, &json);) {
        const char *field = key_or_value_field_of(name);

        if (is_field_with_suffix(name, field, "_type") ||
            is_field_with_suffix(name, field, "_display")) {
            continue;
        }
        put(out, out->size > 1 ? "," : "");
        if (is_field_with_suffix(name, field, "")) {
            is_encoded = encode_field(t, line, field, json, !is_map, out);
        } else {
            copy_member(out, name, json);
        }
    }
    put(out, "}");
    vxc_buffer_free(&compact);
    return is_encoded;
}
