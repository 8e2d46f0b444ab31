#include "tools/vxc/text/json_position.h"

struct scanner {
    const char *at, *end;
};

static void skip_space(struct scanner *w)
{
    while (w->at < w->end &&
           (*w->at == ' ' || *w->at == '\t' || *w->at == '\r' || *w->at == '\n')) {
        w->at++;
    }
}

/* Advances from the opening quote past the closing one. */
static void skip_string(struct scanner *w)
{
    for (w->at++; w->at < w->end && *w->at != '"'; w->at++) {
        if (*w->at == '\\') {
            w->at++;
        }
    }
    w->at = w->at < w->end ? w->at + 1 : w->end;
}

static void skip_value(struct scanner *w)
{
    size_t depth = 0;

    skip_space(w);
    while (w->at < w->end) {
        const char c = *w->at;
        if (c == '"') {
            skip_string(w);
        } else if (depth == 0 && (c == ',' || c == '}' || c == ']')) {
            return; /* end of a number or literal */
        } else {
            depth += c == '{' || c == '[';
            depth -= c == '}' || c == ']';
            w->at++;
        }
        if (depth == 0 && (c == '"' || c == '}' || c == ']')) {
            return;
        }
    }
}

/* Skips an opening bracket or a comma. Returns false at the end of the array or object. */
static bool next_item(struct scanner *w)
{
    skip_space(w);
    if (w->at == w->end || (*w->at != '{' && *w->at != '[' && *w->at != ',')) {
        return false;
    }
    w->at++;
    skip_space(w);
    return w->at < w->end && *w->at != '}' && *w->at != ']';
}

/* Advances from the start of an object to a member's name. Leaves *w unchanged if it is missing. */
static bool find_member(struct scanner *w, const char *name)
{
    const size_t size = strlen(name);
    struct scanner member = *w;

    while (next_item(&member)) {
        const char *begin = member.at;
        skip_string(&member);
        if ((size_t)(member.at - begin) == size + 2 && memcmp(begin + 1, name, size) == 0) {
            w->at = begin;
            return true;
        }
        skip_space(&member);
        member.at += member.at < member.end; /* the colon */
        skip_value(&member);
    }
    return false;
}

static bool find_element(struct scanner *w, size_t index)
{
    struct scanner element = *w;

    while (next_item(&element)) {
        if (index-- == 0) {
            *w = element;
            return true;
        }
        skip_value(&element);
    }
    return false;
}

size_t vxc_json_line_of(struct vxc_slice text, const char *list, size_t index, const char *name)
{
    const char *begin = (const char *)text.data;
    struct scanner w = {begin, begin + text.size};
    size_t line = 1;

    skip_space(&w);
    if (find_member(&w, list)) {
        skip_string(&w);
        skip_space(&w);
        w.at += w.at < w.end;
        skip_space(&w);
        if (find_element(&w, index) && name != NULL) {
            (void)find_member(&w, name); /* if missing, use the object's line */
        }
    }
    for (const char *at = begin; at < w.at; at++) {
        line += *at == '\n';
    }
    return line;
}
