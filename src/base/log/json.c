#include "json.h"

#include "base/check.h"
#include "base/text/json_string.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* ---- the object ---- */

static const char END[] = "}";
static const char END_CUT[] = ",\"cut\":true}";

struct json_writer {
    char *out;
    size_t size; /* bytes available for members; the buffer has extra space to close the object */
    size_t used;
    bool cut; /* truncated: no further member is added */
};

static bool put(struct json_writer *o, const char *bytes, size_t size)
{
    if (o->used + size > o->size) {
        o->cut = true;
        return false;
    }
    memcpy(o->out + o->used, bytes, size);
    o->used += size;
    return true;
}

/* The closing quote is written beyond o->size. */
static void put_string(struct json_writer *o, const char *text, size_t size)
{
    size_t at = 0;

    if (!put(o, "\"", 1)) {
        return;
    }
    while (at < size && !o->cut) {
        const struct vxc_json_character c =
            vxc_json_encode_character(vxc_slice(text + at, size - at), VXC_JSON_ESCAPES_NUMERIC);

        (void)put(o, c.text, c.size);
        at += c.consumed;
    }
    o->out[o->used++] = '"';
}

static void put_member(struct json_writer *o, const char *name, size_t name_size, const char *value,
                       size_t size, bool is_number)
{
    const struct json_writer before = *o;

    if (o->cut || name_size == 0) {
        return;
    }
    o->size -= 2; /* a truncated string still needs both quotes */
    if (!put(o, o->used == 1 ? "\"" : ",\"", o->used == 1 ? 1 : 2) || !put(o, name, name_size) ||
        !put(o, "\":", 2) || (is_number && !put(o, value, size))) {
        o->used = before.used;
    } else if (!is_number && o->used == o->size) {
        o->used = before.used;
        o->cut = true;
    } else if (!is_number) {
        put_string(o, value, size);
    }
    o->size = before.size;
}

static void put_text(struct json_writer *o, const char *name, const char *value)
{
    put_member(o, name, strlen(name), value, strlen(value), false);
}

static void put_header_members(struct json_writer *o, const struct vxc_log_line_header *head)
{
    char text[64];

    (void)put(o, "{", 1);
    put_text(o, "time", head->time);
    put_text(o, "level", head->level);
    (void)snprintf(text, sizeof text, "%s", head->event);
    for (char *c = text; *c != '\0'; c++) {
        *c = *c == ' ' || *c == '-' ? '_' : *c;
    }
    put_text(o, "event", text);
    (void)snprintf(text, sizeof text, "%" PRIu64, head->node_id);
    put_member(o, "node", 4, text, strlen(text), true);
}

/* ---- parsing the format into members ---- */

enum parse_state { BETWEEN, IN_KEY, IN_WORD, IN_QUOTES, IN_MESSAGE };

struct format_parser {
    struct json_writer *object;
    enum parse_state state;
    char key[32];
    size_t key_size;
    char value[2048]; /* the size of the longest text line */
    size_t value_size;
    unsigned pieces; /* fragments appended to the value */
    bool is_text;    /* an argument was not a decimal integer, so the value is a string */
};

static bool is_number(const struct format_parser *m)
{
    const size_t sign = m->value_size > 0 && m->value[0] == '-';
    const size_t digits = m->value_size - sign;

    if (m->state != IN_WORD || m->is_text || digits == 0 || digits > 20 ||
        (digits > 1 && m->value[sign] == '0')) {
        return false;
    }
    for (size_t i = sign; i < m->value_size; i++) {
        if (m->value[i] < '0' || m->value[i] > '9') {
            return false;
        }
    }
    return true;
}

static void end_member(struct format_parser *m)
{
    if (m->state == IN_MESSAGE) {
        put_member(m->object, "message", 7, m->value, m->value_size, false);
    } else if (m->state != BETWEEN) {
        put_member(m->object, m->key, m->key_size, m->value, m->value_size, is_number(m));
    }
    m->state = BETWEEN;
    m->key_size = m->value_size = 0;
    m->pieces = 0;
    m->is_text = false;
}

static void append_to_value(struct format_parser *m, const char *bytes, size_t size, bool is_text)
{
    const size_t capacity = sizeof m->value - m->value_size;
    const size_t taken = size < capacity ? size : capacity;

    memcpy(m->value + m->value_size, bytes, taken);
    m->value_size += taken;
    m->pieces++;
    m->is_text = m->is_text || is_text;
}

/* Consumes one literal character of the format. */
static void consume_literal(struct format_parser *m, char c)
{
    switch (m->state) {
    case BETWEEN:
        if (c == ' ' || c == ';') {
            m->state = c == ';' ? IN_MESSAGE : BETWEEN;
            break;
        }
        m->state = IN_KEY;
        [[fallthrough]];
    case IN_KEY:
        if (c == '=') {
            m->state = IN_WORD;
        } else if (m->key_size < sizeof m->key && (isalnum((unsigned char)c) || c == '_')) {
            m->key[m->key_size++] = c;
        }
        break;
    case IN_WORD:
        if (c == '"' && m->pieces == 0) {
            m->state = IN_QUOTES;
        } else if (c == ';') {
            end_member(m);
            m->state = IN_MESSAGE;
        } else if (c == ' ') {
            end_member(m);
        } else {
            append_to_value(m, &c, 1, false);
        }
        break;
    case IN_QUOTES:
        if (c == '"') {
            end_member(m);
        } else {
            append_to_value(m, &c, 1, false);
        }
        break;
    case IN_MESSAGE:
        if (c != ' ' || m->value_size > 0) {
            append_to_value(m, &c, 1, false);
        }
        break;
    }
}

/* ---- the arguments ---- */

struct printf_conversion {
    char spec[32]; /* with the "%"; each "*" is replaced by its argument */
    size_t size;
    unsigned longs; /* number of "l" modifiers; 3 = size_t */
    char kind;
};

/* Parses the conversion after a "%". Returns the rest of the format. */
static const char *read_conversion(const char *at, struct printf_conversion *c, va_list *args)
{
    *c = (struct printf_conversion){.spec = "%", .size = 1};
    while (*at != '\0' && strchr("diuxXoscpfg%", *at) == NULL) {
        if (*at == '*') {
            c->size += (size_t)snprintf(c->spec + c->size, 12, "%d", va_arg(*args, int));
        } else {
            c->spec[c->size++] = *at;
        }
        c->longs += *at == 'l' ? 1 : *at == 'z' ? 3 : 0;
        vxc_check(c->size < sizeof c->spec - 13); /* formats are never user input */
        at++;
    }
    c->kind = *at;
    c->spec[c->size] = *at;
    return *at == '\0' ? at : at + 1;
}

#pragma GCC diagnostic push
/* part of a format that the compiler has checked */
#pragma GCC diagnostic ignored "-Wformat-nonliteral"

/* Like snprintf(), returns the untruncated size. */
static int format_argument(char *out, size_t size, const struct printf_conversion *c, va_list *args)
{
    switch (c->kind) {
    case 's':
        return snprintf(out, size, c->spec, va_arg(*args, const char *));
    case 'p':
        return snprintf(out, size, c->spec, va_arg(*args, const void *));
    case 'f':
    case 'g':
        return snprintf(out, size, c->spec, va_arg(*args, double));
    case '%':
        return snprintf(out, size, "%%");
    default:
        break;
    }
    switch (c->longs) { /* signedness does not affect how va_arg reads */
    case 0:
        return snprintf(out, size, c->spec, va_arg(*args, int));
    case 1:
        return snprintf(out, size, c->spec, va_arg(*args, long));
    case 2:
        return snprintf(out, size, c->spec, va_arg(*args, long long));
    default:
        return snprintf(out, size, c->spec, va_arg(*args, size_t));
    }
}

#pragma GCC diagnostic pop

static void consume_argument(struct format_parser *m, const struct printf_conversion *c,
                             va_list *args)
{
    char text[sizeof m->value];
    const int size = format_argument(text, sizeof text, c, args);
    const size_t used = size < 0 ? 0 : (size_t)size < sizeof text ? (size_t)size : sizeof text - 1;

    if (m->state == BETWEEN || m->state == IN_KEY) { /* the argument holds preformatted members */
        for (size_t i = 0; i < used; i++) {
            consume_literal(m, text[i]);
        }
    } else {
        append_to_value(m, text, used, strchr("diu", c->kind) == NULL);
    }
}

size_t vxc_log_json(char *out, size_t size, const struct vxc_log_line_header *head,
                    const char *format, va_list list)
{
    struct json_writer object = {.out = out, .size = size - sizeof END_CUT};
    struct format_parser members = {.object = &object};
    va_list args; /* va_list may be an array; only a copy has a portable address type */

    vxc_check(size >= VXC_LOG_JSON_SIZE_MIN);
    va_copy(args, list);
    put_header_members(&object, head);
    while (*format != '\0') {
        struct printf_conversion c;

        if (*format != '%') {
            consume_literal(&members, *format++);
            continue;
        }
        format = read_conversion(format + 1, &c, &args);
        consume_argument(&members, &c, &args);
    }
    va_end(args);
    end_member(&members);
    (void)snprintf(out + object.used, size - object.used, "%s", object.cut ? END_CUT : END);
    return object.used + (object.cut ? sizeof END_CUT : sizeof END) - 1;
}
