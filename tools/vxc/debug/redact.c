#include "tools/vxc/debug/redact.h"

#include "base/error.h"

#include <string.h>

size_t vxc_redact_safe_prefix_size(const char *text, size_t size)
{
    const size_t field_size = strlen(VXC_ERROR_KEY_FIELD);
    const char *at = memmem(text, size, VXC_ERROR_KEY_FIELD, field_size);

    return at == NULL ? size : (size_t)(at - text) + field_size;
}

static bool redact_string(json_t *string)
{
    const char *text = json_string_value(string);
    const size_t kept = vxc_redact_safe_prefix_size(text, json_string_length(string));

    if (kept == json_string_length(string)) {
        return true;
    }
    json_t *redacted = json_sprintf("%.*s" VXC_DEBUG_LEFT_OUT, (int)kept, text);
    const bool is_set = json_string_set(string, json_string_value(redacted)) == 0;

    json_decref(redacted);
    return is_set;
}

/* NOLINTNEXTLINE(misc-no-recursion): jansson limits the depth of what it parses */
bool vxc_redact_json(json_t *document)
{
    bool is_redacted = !json_is_string(document) || redact_string(document);
    const char *name;
    json_t *member;
    size_t index;

    json_array_foreach(document, index, member)
    {
        is_redacted = is_redacted && vxc_redact_json(member);
    }
    json_object_foreach(document, name, member)
    {
        is_redacted = is_redacted && vxc_redact_json(member);
    }
    return is_redacted;
}
