#include "tools/inspect/value_session.h"

#include "base/error.h"
#include "base/system/clock.h"
#include "base/text/json_string.h"
#include "base/text/unicode.h"
#include "tools/inspect/value_json.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>

#define LATEST_TIME_S 253402300799 /* the end of the year 9999 */

/* The byte that precedes each value of a session. */
enum session_value_tag {
    SESSION_LONG = 1,
    SESSION_INTEGER,
    SESSION_SHORT,
    SESSION_BYTE,
    SESSION_DOUBLE,
    SESSION_FLOAT,
    SESSION_CHARACTER,
    SESSION_BOOLEAN,
    SESSION_STRING,
    SESSION_BUFFER,
    SESSION_BYTES,
    SESSION_OBJECT = 13,
};

struct writer {
    struct vxc_buffer *out;
    int rv; /* the first failure */
};

struct web_session_header {
    struct vxc_slice id;
    int64_t timeout_ms;
    int64_t accessed_ms;
    int64_t version;
    int64_t count; /* number of values */
};

/* A signed big-endian number of `size` bytes. */
static int64_t take_number(struct vxc_reader *r, unsigned size)
{
    uint64_t number = vxc_reader_left(r) > 0 && *r->cursor >= 0x80 ? UINT64_MAX : 0;

    for (unsigned i = 0; i < size; i++) {
        number = number << 8 | vxc_reader_u8(r);
    }
    return (int64_t)number;
}

static struct vxc_slice take_bytes(struct vxc_reader *r)
{
    return vxc_reader_raw(r, (uint32_t)take_number(r, 4));
}

static struct web_session_header take_header(struct vxc_reader *r)
{
    struct web_session_header header;

    header.id = take_bytes(r);
    header.timeout_ms = take_number(r, 8);
    header.accessed_ms = take_number(r, 8);
    header.version = take_number(r, 4);
    header.count = take_number(r, 4);
    return header;
}

static bool is_named(struct vxc_slice name, const char *expected)
{
    return vxc_slice_equal(name, vxc_slice_of_string(expected));
}

static void put(struct writer *w, const char *text)
{
    w->rv = w->rv != VXC_OK ? w->rv : vxc_buffer_append(w->out, text, strlen(text));
}

static void put_string(struct writer *w, struct vxc_slice bytes)
{
    w->rv = w->rv != VXC_OK ? w->rv : vxc_json_append_string(w->out, bytes, VXC_JSON_ESCAPES_SHORT);
}

static void put_json(struct writer *w, struct vxc_slice json)
{
    if (vxc_value_json_kind(json) == 0) {
        put_string(w, json);
    } else if (w->rv == VXC_OK) {
        w->rv = vxc_value_json_write(json, false, w->out);
    }
}

static void put_integer(struct writer *w, const char *before, int64_t number)
{
    char text[24];

    (void)snprintf(text, sizeof text, "%" PRId64, number);
    put(w, before);
    put(w, text);
}

static void put_size(struct writer *w, size_t size)
{
    put_integer(w, "\"(", (int64_t)size);
    put(w, " bytes)\"");
}

static void put_real(struct writer *w, struct vxc_reader *r, bool single)
{
    const uint64_t bits = (uint64_t)take_number(r, single ? 4 : 8);
    const uint32_t single_bits = (uint32_t)bits;
    char text[VXC_VALUE_REAL_SIZE];
    double number;
    float single_number;

    memcpy(&number, &bits, sizeof number);
    memcpy(&single_number, &single_bits, sizeof single_number);
    number = single ? (double)single_number : number;
    put_json(w, vxc_slice_of_string(vxc_value_format_real(number, single, text)));
}

/* False if the size of the object is unknown. */
static bool put_object(struct writer *w, struct vxc_reader *r)
{
    struct vxc_slice name = take_bytes(r);

    if (is_named(name, "io.vertx.ext.web.handler.impl.UserHolder")) {
        if (vxc_reader_u8(r) == 0) {
            put(w, "null");
            return true;
        }
        name = take_bytes(r);
    }
    if (is_named(name, "io.vertx.core.json.JsonObject") ||
        is_named(name, "io.vertx.core.json.JsonArray") ||
        is_named(name, "io.vertx.ext.auth.impl.UserImpl")) {
        put_json(w, take_bytes(r));
        return true;
    }
    put_string(w, name);
    return false;
}

/* False if the position of the next value is unknown. */
static bool put_value(struct writer *w, struct vxc_reader *r)
{
    const uint8_t type = vxc_reader_u8(r);
    uint8_t character[VXC_UTF8_SIZE_MAX];
    uint32_t unit;

    switch (type) {
    case SESSION_LONG:
    case SESSION_INTEGER:
    case SESSION_SHORT:
    case SESSION_BYTE:
        put_integer(w, "", take_number(r, 8u >> (type - SESSION_LONG)));
        return true;
    case SESSION_DOUBLE:
    case SESSION_FLOAT:
        put_real(w, r, type == SESSION_FLOAT);
        return true;
    case SESSION_CHARACTER:
        unit = (uint16_t)take_number(r, 2);
        unit = vxc_unicode_is_surrogate(unit) ? VXC_UNICODE_REPLACEMENT : unit;
        put_string(w, vxc_slice(character, vxc_utf8_encode(unit, character)));
        return true;
    case SESSION_BOOLEAN:
        put(w, vxc_reader_u8(r) == 1 ? "true" : "false");
        return true;
    case SESSION_STRING:
        put_string(w, take_bytes(r));
        return true;
    case SESSION_BUFFER:
    case SESSION_BYTES:
        put_size(w, take_bytes(r).size);
        return true;
    case SESSION_OBJECT:
        return put_object(w, r);
    default:
        put(w, "\"(unknown type)\"");
        return false;
    }
}

bool vxc_value_is_web_session(const struct vxc_value *value)
{
    struct vxc_reader r = vxc_reader(value->payload);

    return value->tag == 'k' &&
           is_named(value->class_name, "io.vertx.ext.web.sstore.impl.SharedDataSessionImpl") &&
           take_header(&r).count >= 0 && vxc_reader_ok(&r);
}

int vxc_value_web_session_text(const struct vxc_value *value, size_t size_max,
                               struct vxc_buffer *out)
{
    struct vxc_reader r = vxc_reader(value->payload);
    const struct web_session_header header = take_header(&r);
    struct writer w = {out, VXC_OK};
    char accessed[VXC_UTC_TEXT_SIZE] = "";
    bool complete = true;

    if (header.accessed_ms >= 0 && header.accessed_ms / 1000 <= LATEST_TIME_S) {
        vxc_utc_text(header.accessed_ms / 1000, accessed);
    }
    /* the session's data comes first, because a table cell shows only the beginning */
    put(&w, "{\"data\":{");
    for (int64_t i = 0; i < header.count && complete && out->size <= size_max; i++) {
        put(&w, i == 0 ? "" : ",");
        put_string(&w, take_bytes(&r));
        put(&w, ":");
        complete = put_value(&w, &r) && vxc_reader_ok(&r);
    }
    put(&w, "}");
    if (!complete) {
        put_integer(&w, ",\"undecoded_bytes\":", (int64_t)vxc_reader_left(&r));
    }
    put(&w, ",\"id\":");
    put_string(&w, header.id);
    put(&w, ",\"last_accessed\":");
    put_string(&w, vxc_slice_of_string(accessed));
    put_integer(&w, ",\"timeout_ms\":", header.timeout_ms);
    put_integer(&w, ",\"version\":", header.version);
    put(&w, "}");
    return w.rv;
}

bool vxc_value_is_retired_session_id(const struct vxc_value *value)
{
    struct vxc_reader r = vxc_reader(value->payload);

    if (value->tag != 0 || vxc_reader_u8(&r) > 1) {
        return false;
    }
    const struct vxc_slice successors = take_bytes(&r);

    return vxc_value_json_kind(successors) == '[' && vxc_value_json_kind(take_bytes(&r)) == '[';
}

int vxc_value_retired_session_id_text(const struct vxc_value *value, struct vxc_buffer *out)
{
    struct vxc_reader r = vxc_reader(value->payload);
    struct writer w = {out, VXC_OK};

    put(&w, vxc_reader_u8(&r) == 1 ? "{\"deleted\":true" : "{\"deleted\":false");
    put(&w, ",\"successors\":");
    put_json(&w, take_bytes(&r));
    put(&w, ",\"siblings\":");
    put_json(&w, take_bytes(&r));
    put(&w, "}");
    return w.rv;
}
