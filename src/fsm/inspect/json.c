/* A minimal JSON writer for describing rows and commands (describe.h). */
#include <inttypes.h>
#include <stdio.h>

#include "base/error.h"
#include "base/text/json_string.h"
#include "fsm/inspect/describe.h"

static void put(struct vxc_json *json, const void *data, size_t size)
{
    if (json->code == 0) {
        json->code = vxc_buffer_append(json->out, data, size);
    }
}

static void put_string(struct vxc_json *json, const char *string)
{
    put(json, string, strlen(string));
}

/* Writes "name": after a comma if needed. */
static void put_name(struct vxc_json *json, const char *name)
{
    put_string(json, json->comma ? ",\"" : "\"");
    put_string(json, name);
    put_string(json, "\":");
    json->comma = true;
}

void vxc_json_open(struct vxc_json *json, struct vxc_buffer *out)
{
    *json = (struct vxc_json){.out = out};
    put_string(json, "{");
}

void vxc_json_close(struct vxc_json *json)
{
    put_string(json, "}");
}

void vxc_json_u64(struct vxc_json *json, const char *name, uint64_t value)
{
    char text[24];

    (void)snprintf(text, sizeof text, "%" PRIu64, value);
    put_name(json, name);
    put_string(json, text);
}

void vxc_json_i64(struct vxc_json *json, const char *name, int64_t value)
{
    char text[24];

    (void)snprintf(text, sizeof text, "%" PRId64, value);
    put_name(json, name);
    put_string(json, text);
}

void vxc_json_bool(struct vxc_json *json, const char *name, bool value)
{
    put_name(json, name);
    put_string(json, value ? "true" : "false");
}

void vxc_json_string(struct vxc_json *json, const char *name, const char *value)
{
    put_name(json, name);
    put_string(json, "\"");
    put_string(json, value);
    put_string(json, "\"");
}

void vxc_json_bytes(struct vxc_json *json, const char *name, struct vxc_slice value)
{
    put_string(json, json->comma ? "," : "");
    json->comma = true;
    if (json->code == 0) {
        json->code = vxc_json_append_member(json->out, name, value, VXC_JSON_ESCAPES_NUMERIC);
    }
}

void vxc_json_hex(struct vxc_json *json, const char *name, struct vxc_slice value)
{
    put_name(json, name);
    put_string(json, "\"");
    for (size_t i = 0; i < value.size; i++) {
        char digits[4];
        (void)snprintf(digits, sizeof digits, "%02x", value.data[i]);
        put_string(json, digits);
    }
    put_string(json, "\"");
}

void vxc_json_array_open(struct vxc_json *json, const char *name)
{
    put_name(json, name);
    put_string(json, "[");
    json->comma = false;
}

void vxc_json_item_open(struct vxc_json *json)
{
    put_string(json, json->comma ? ",{" : "{");
    json->comma = false;
}

void vxc_json_item_close(struct vxc_json *json)
{
    put_string(json, "}");
    json->comma = true;
}

void vxc_json_array_close(struct vxc_json *json)
{
    put_string(json, "]");
    json->comma = true;
}

void vxc_json_member_ids(struct vxc_json *json, const char *name, const uint32_t *ids,
                         uint32_t count)
{
    vxc_json_array_open(json, name);
    for (uint32_t i = 0; i < count; i++) {
        vxc_json_item_open(json);
        vxc_json_u64(json, "member", ids[i]);
        vxc_json_item_close(json);
    }
    vxc_json_array_close(json);
}
