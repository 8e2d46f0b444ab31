/* Formats names as fields of an audit line. */
#include "base/text/unicode.h"
#include "fsm/tenants/user.h"
#include "gateway/internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

void vxc_audit_escape(struct vxc_slice name, size_t size_max, char text[VXC_AUDIT_TEXT_SIZE])
{
    /* Truncate at a UTF-8 boundary, which is at most three bytes back. */
    size_t size = name.size < size_max ? name.size : size_max;
    bool is_text;

    for (int i = 0; i < 3 && size > 0 && size < name.size && (name.data[size] & 0xc0) == 0x80;
         i++) {
        size--;
    }
    is_text = vxc_utf8_is_valid(vxc_slice(name.data, size));
    for (size_t i = 0; i < size; i++) {
        const uint8_t byte = name.data[i];

        if (byte <= ' ' || byte == 0x7f || (byte > 0x7f && !is_text) ||
            strchr("\"\\=;", byte) != NULL) {
            text += snprintf(text, sizeof "\\x00", "\\x%02x", byte);
        } else {
            *text++ = (char)byte;
        }
    }
    (void)snprintf(text, sizeof "...", "%s", size < name.size ? "..." : "");
}

void vxc_audit_format_namespace(const struct vxc_gateway *g, uint64_t id,
                                char text[VXC_AUDIT_TEXT_SIZE])
{
    struct vxc_slice name;

    if (vxc_gateway_namespace_name(g, id, &name)) {
        vxc_audit_escape(name, VXC_AUDIT_NAME_SIZE_MAX, text);
    } else {
        (void)snprintf(text, VXC_AUDIT_TEXT_SIZE, "#%" PRIu64, id);
    }
}

/* Only these request fields are logged: any other may hold data or a secret. */
static bool is_object_field(const struct vxc_field_schema *field)
{
    static const char *const names[] = {
        "name",     "map",      "set",          "multimap",  "counter",       "lock",
        "map_name", "set_name", "counter_name", "lock_name", "multimap_name", "address",
        "node_id",  "session",  "id",           "site",
    };

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcmp(field->name, names[i]) == 0) {
            return field->type == VXC_TYPE_BYTES || field->type == VXC_TYPE_U64;
        }
    }
    return false;
}

static bool decode_first_operation(struct vxc_list list, struct vxc_message *operation)
{
    struct vxc_slice payload;
    uint16_t kind;

    return vxc_list_next_message(&list, &kind, &payload) &&
           vxc_message_decode(kind, payload, operation) == 0;
}

/* Returns false unless the request has nested operations. */
static bool find_first_nested_operation(const struct vxc_message *m, struct vxc_message *operation)
{
    if (m->kind == VXC_KIND_FENCED_WRITE) {
        return decode_first_operation(m->fenced_write.write, operation);
    }
    return m->kind == VXC_KIND_TRANSACTION &&
           (decode_first_operation(m->transaction.then_operations, operation) ||
            decode_first_operation(m->transaction.else_operations, operation) ||
            decode_first_operation(m->transaction.compares, operation));
}

static void format_message_field(const struct vxc_message *m, const struct vxc_field_schema *field,
                                 char text[VXC_AUDIT_TEXT_SIZE])
{
    const char *at = (const char *)&m->join + field->offset;
    struct vxc_slice name;
    uint64_t number;

    if (field->type == VXC_TYPE_U64) {
        memcpy(&number, at, sizeof number);
        if (number != 0) {
            (void)snprintf(text, VXC_AUDIT_TEXT_SIZE, "%" PRIu64, number);
        }
        return;
    }
    memcpy(&name, at, sizeof name);
    if (vxc_message_schema(m->kind)->permission == VXC_LEVEL_BIT(VXC_LEVEL_OPERATOR) &&
        vxc_user_name_is_valid(name)) { /* a user name is never truncated */
        (void)snprintf(text, VXC_AUDIT_TEXT_SIZE, "%.*s", (int)name.size, (const char *)name.data);
    } else if (name.size > 0) {
        vxc_audit_escape(name, VXC_AUDIT_NAME_SIZE_MAX, text);
    }
}

void vxc_audit_format_object(const struct vxc_message *m, char text[VXC_AUDIT_TEXT_SIZE])
{
    const struct vxc_message_schema *schema;
    struct vxc_message operation;

    if (find_first_nested_operation(m, &operation)) {
        m = &operation;
    }
    memcpy(text, "-", sizeof "-");
    schema = vxc_message_schema(m->kind);
    for (uint16_t i = 0; i < schema->fields_count; i++) {
        if (is_object_field(&schema->fields[i])) {
            format_message_field(m, &schema->fields[i], text);
            return;
        }
    }
}
