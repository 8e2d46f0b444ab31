#include "tools/vxc/text/entry_line.h"

#include "client/payload.h"

#include "base/error.h"
#include "tools/vxc/text/text.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define WHOLE_REAL_MAX 9007199254740992.0 /* 2^53: up to there a double is exact */

/* The members that a line may have, and must have. */
static const struct form {
    const char *members[6]; /* ends with NULL */
    const char *example;
} forms[] = {
    [VXC_ENTRY_OF_MAP] = {{"key", "key64", "value", "value64", "ttl_ms", NULL},
                          "{\"key\":\"a\",\"value\":\"b\"}"},
    [VXC_ENTRY_OF_SET] = {{"value", "value64", NULL}, "{\"value\":\"a\"}"},
    [VXC_ENTRY_OF_MULTIMAP] = {{"key", "key64", "value", "value64", NULL},
                               "{\"key\":\"a\",\"value\":\"b\"}"},
    [VXC_ENTRY_OF_COUNTERS] = {{"name", "name64", "value", NULL}, "{\"name\":\"a\",\"value\":5}"},
};

static int complain(struct vxc_entry_line *entry, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static int complain(struct vxc_entry_line *entry, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    (void)vsnprintf(entry->wrong, sizeof entry->wrong, format, args);
    va_end(args);
    return VXC_EINVAL;
}

/* `name` is one of the form's, with 64 behind it when the bytes are given as base64. */
static int take_bytes(struct vxc_entry_line *entry, const json_t *member, const char *name,
                      struct vxc_buffer *decoded, struct vxc_bytes *bytes)
{
    const size_t size = strcspn(name, "6");

    if (bytes->data != NULL) {
        return complain(entry, "the %.*s is given twice", (int)size, name);
    }
    if (!json_is_string(member)) {
        return complain(entry, "\"%s\" must be a string; jq -c '.%s |= tostring' makes it one",
                        name, name);
    }
    *bytes = vxc_bytes(json_string_value(member), json_string_length(member));
    if (name[size] != '\0') {
        if (vxc_base64_decode(vxc_slice_of(*bytes), decoded) != VXC_OK) {
            return complain(entry, "\"%s\" is not base64", name);
        }
        *bytes = vxc_bytes(decoded->data == NULL ? "" : (const void *)decoded->data, decoded->size);
    }
    return VXC_OK;
}

/* Programs for tables write 5000.0 when other rows have no number, and null there. */
static int take_ttl(struct vxc_entry_line *entry, const json_t *member)
{
    const double real = json_real_value(member);

    if (json_is_null(member)) {
        entry->ttl_ms = 0;
    } else if (json_is_integer(member) && json_integer_value(member) >= 0) {
        entry->ttl_ms = (uint64_t)json_integer_value(member);
    } else if (json_is_real(member) && real >= 0 && real <= WHOLE_REAL_MAX &&
               (double)(uint64_t)real == real) {
        entry->ttl_ms = (uint64_t)real;
    } else {
        return complain(entry, "\"ttl_ms\" must be a number of milliseconds");
    }
    return VXC_OK;
}

static int take_number(struct vxc_entry_line *entry, const json_t *member)
{
    if (!json_is_integer(member)) {
        return complain(entry, "\"value\" must be a whole number");
    }
    entry->number = json_integer_value(member);
    entry->value = vxc_text(""); /* there is one */
    return VXC_OK;
}

static int refuse_member(struct vxc_entry_line *entry, const struct form *form, const char *name)
{
    struct vxc_buffer shown = {0};
    const char *meant;
    size_t count = 0;
    int rv = VXC_ENOMEM;

    while (form->members[count] != NULL) {
        count++;
    }
    meant = vxc_text_suggest(name, form->members, count);
    if (vxc_text_escape(&shown, vxc_text_fit(vxc_slice_of_string(name), 40)) == VXC_OK) {
        rv = complain(entry, "unknown member \"%.*s\"; %s%s", (int)shown.size,
                      shown.data == NULL ? "" : (const char *)shown.data,
                      meant != NULL ? "did you mean " : "expected a line such as ",
                      meant != NULL ? meant : form->example);
    }
    vxc_buffer_free(&shown);
    return rv;
}

static int take_member(enum vxc_entry_of of, struct vxc_entry_line *entry, const char *name,
                       const json_t *member)
{
    const struct form *form = &forms[of];
    size_t i = 0;

    while (form->members[i] != NULL && strcmp(form->members[i], name) != 0) {
        i++;
    }
    if (form->members[i] == NULL) {
        return refuse_member(entry, form, name);
    }
    if (strcmp(name, "ttl_ms") == 0) {
        return take_ttl(entry, member);
    }
    if (i < 2) { /* the first two say what it is called */
        entry->key64 = i == 1;
        return take_bytes(entry, member, name, &entry->decoded[0], &entry->key);
    }
    return of == VXC_ENTRY_OF_COUNTERS
               ? take_number(entry, member)
               : take_bytes(entry, member, name, &entry->decoded[1], &entry->value);
}

/* What jansson says may quote the line, whatever stands there. */
static int refuse_text(struct vxc_entry_line *entry, const json_error_t *error)
{
    struct vxc_buffer shown = {0};
    int rv = VXC_ENOMEM;

    if (vxc_text_escape(&shown, vxc_slice_of_string(error->text)) == VXC_OK) {
        rv = complain(entry, "not JSON: %.*s (column %d)", (int)shown.size,
                      shown.data == NULL ? "" : (const char *)shown.data, error->column);
    }
    vxc_buffer_free(&shown);
    return rv;
}

int vxc_entry_line_read(enum vxc_entry_of of, struct vxc_slice line, struct vxc_entry_line *entry)
{
    const char *const *members = forms[of].members;
    json_error_t error;
    const char *name;
    json_t *member;

    *entry = (struct vxc_entry_line){.object = json_loadb((const char *)line.data, line.size,
                                                          JSON_ALLOW_NUL | JSON_REJECT_DUPLICATES,
                                                          &error)};
    if (entry->object == NULL) {
        return refuse_text(entry, &error);
    }
    if (!json_is_object(entry->object)) {
        return complain(entry, "not an object such as %s", forms[of].example);
    }
    json_object_foreach(entry->object, name, member)
    {
        const int rv = take_member(of, entry, name, member);
        if (rv != VXC_OK) {
            return rv;
        }
    }
    if (entry->key.data == NULL) {
        return complain(entry, "there is no %s (%s or %s)", members[0], members[0], members[1]);
    }
    if (entry->value.data == NULL && of != VXC_ENTRY_OF_SET) {
        return complain(entry, "there is no value%s",
                        of == VXC_ENTRY_OF_COUNTERS ? "" : " (value or value64)");
    }
    return VXC_OK;
}

void vxc_entry_line_free(struct vxc_entry_line *entry)
{
    json_decref(entry->object);
    vxc_buffer_free(&entry->decoded[0]);
    vxc_buffer_free(&entry->decoded[1]);
    *entry = (struct vxc_entry_line){0};
}

int vxc_entry_line_write(struct vxc_buffer *out, struct vxc_slice key, struct vxc_slice value,
                         uint64_t ttl_ms)
{
    char ttl[40] = "}\n";
    int size = 2;
    int rv = vxc_buffer_put_u8(out, '{');

    rv = rv != VXC_OK ? rv : vxc_text_json_member(out, "key", key);
    rv = rv != VXC_OK ? rv : vxc_buffer_put_u8(out, ',');
    rv = rv != VXC_OK ? rv : vxc_text_json_member(out, "value", value);
    if (ttl_ms != 0) {
        size = snprintf(ttl, sizeof ttl, ",\"ttl_ms\":%" PRIu64 "}\n", ttl_ms);
    }
    return rv != VXC_OK ? rv : vxc_buffer_append(out, ttl, (size_t)size);
}
