#include "versions.h"

#include "fsm/fsm.h"

#include <stdlib.h>
#include <string.h>

enum { TIMELINES_MAX = 256, NAME_MAX_SIZE = 8 };

struct timeline {
    char what;
    char name[NAME_MAX_SIZE];
    char key[NAME_MAX_SIZE];
    uint64_t due_ms; /* of a map's value; 0 = lives for ever */
    bool awaits_expiry_event;
    struct version *versions;
    size_t count, room;
};

struct versions {
    struct timeline timelines[TIMELINES_MAX];
    unsigned count;
    uint64_t stamp_ms;
    uint64_t expiries;
};

struct versions *versions_create(void)
{
    struct versions *v = calloc(1, sizeof *v);

    if (v == NULL) {
        sim_broken("out of memory");
    }
    return v;
}

static bool is_text(const char *text, struct vxc_slice bytes)
{
    return strlen(text) == bytes.size &&
           (bytes.size == 0 || memcmp(text, bytes.data, bytes.size) == 0);
}

static struct timeline *find(struct versions *v, char what, struct vxc_slice name,
                             struct vxc_slice key)
{
    for (unsigned i = 0; i < v->count; i++) {
        if (v->timelines[i].what == what && is_text(v->timelines[i].name, name) &&
            is_text(v->timelines[i].key, key)) {
            return &v->timelines[i];
        }
    }
    return NULL;
}

static struct timeline *ensure(struct versions *v, char what, struct vxc_slice name,
                               struct vxc_slice key)
{
    struct timeline *h = find(v, what, name, key);

    if (h != NULL) {
        return h;
    }
    if (v->count == TIMELINES_MAX || name.size >= NAME_MAX_SIZE || key.size >= NAME_MAX_SIZE) {
        sim_broken("the load uses more keys than the versions hold");
    }
    h = &v->timelines[v->count++];
    h->what = what;
    memcpy(h->name, name.data, name.size);
    if (key.size > 0) {
        memcpy(h->key, key.data, key.size);
    }
    return h;
}

static void add(struct timeline *h, struct version version)
{
    if (h->count == h->room) {
        h->room = h->room == 0 ? 16 : 2 * h->room;
        h->versions = realloc(h->versions, h->room * sizeof *h->versions);
        if (h->versions == NULL) {
            sim_broken("out of memory");
        }
    }
    h->versions[h->count++] = version;
}

static bool is_due(const struct versions *v, const struct timeline *h)
{
    return h->due_ms != 0 && h->due_ms <= v->stamp_ms;
}

static void expire(struct versions *v, struct timeline *h, struct version at)
{
    h->due_ms = 0;
    h->awaits_expiry_event = true;
    v->expiries++;
    add(h, at);
}

void versions_begin_entry(struct versions *v, uint64_t index, uint64_t stamp_ms, bool holds_expiry)
{
    v->stamp_ms = stamp_ms;
    for (unsigned i = 0; i < v->count; i++) {
        if (is_due(v, &v->timelines[i]) && !holds_expiry) {
            expire(v, &v->timelines[i], (struct version){.index = index});
        }
    }
}

bool versions_next_overdue(const struct versions *v, unsigned *cursor, struct vxc_command *target)
{
    while (*cursor < v->count) {
        const struct timeline *h = &v->timelines[(*cursor)++];

        if (is_due(v, h)) {
            target->name = vxc_slice_of_string(h->name);
            target->key = vxc_slice_of_string(h->key);
            return true;
        }
    }
    return false;
}

bool versions_expire_if_overdue(struct versions *v, uint64_t index, uint32_t position,
                                const struct vxc_command *target)
{
    struct timeline *h = find(v, 'm', target->name, target->key);
    const bool is_overdue = h != NULL && is_due(v, h);

    if (is_overdue) {
        expire(v, h, (struct version){.index = index, .position = position});
    }
    return is_overdue;
}

uint64_t versions_expiries(const struct versions *v)
{
    return v->expiries;
}

bool versions_note_event(struct versions *v, const struct vxc_event *event)
{
    struct timeline *h = find(v, 'm', event->name, event->key);
    const bool is_awaited = h != NULL && h->awaits_expiry_event;

    if (is_awaited) {
        h->awaits_expiry_event = false;
    }
    return is_awaited || event->type != VXC_EVENT_EXPIRE;
}

static void put(struct versions *v, struct version at, const struct vxc_command *c)
{
    struct timeline *h = ensure(v, 'm', c->name, c->key);

    at.found = true;
    at.value = witness_hash(c->value);
    h->awaits_expiry_event = false;
    h->due_ms = c->a > 0 ? v->stamp_ms + (uint64_t)c->a : 0;
    add(h, at);
}

static void del(struct versions *v, struct version at, const struct vxc_command *c)
{
    struct timeline *h = ensure(v, 'm', c->name, c->key);

    h->due_ms = 0;
    add(h, at);
}

static void note_map(struct versions *v, struct version at, const struct vxc_command *c,
                     const struct vxc_result *r)
{
    switch (c->op) {
    case VXC_OP_MAP_PUT:
        put(v, at, c);
        break;
    case VXC_OP_MAP_PUT_IF_ABSENT:
        if (!r->found) {
            put(v, at, c);
        }
        break;
    case VXC_OP_MAP_REPLACE:
    case VXC_OP_MAP_REPLACE_IF:
        if (r->found) {
            put(v, at, c);
        }
        break;
    default: /* the removals */
        if (r->found) {
            del(v, at, c);
        }
        break;
    }
}

void versions_note(struct versions *v, uint64_t index, uint32_t position,
                   const struct vxc_command *c, const struct vxc_result *r)
{
    struct version at = {.index = index, .position = position};

    switch (c->op) {
    case VXC_OP_MAP_PUT:
    case VXC_OP_MAP_PUT_IF_ABSENT:
    case VXC_OP_MAP_REMOVE:
    case VXC_OP_MAP_REMOVE_IF:
    case VXC_OP_MAP_REPLACE:
    case VXC_OP_MAP_REPLACE_IF:
        note_map(v, at, c, r);
        break;
    case VXC_OP_SET_ADD:
    case VXC_OP_SET_REMOVE:
        at.found = c->op == VXC_OP_SET_ADD;
        at.value = at.found;
        if (r->found) {
            add(ensure(v, 's', c->name, c->key), at);
        }
        break;
    case VXC_OP_COUNTER_ADD:
        at.found = true;
        at.number = r->number + ((c->flags & VXC_COMMAND_WANT_OLD) != 0 ? c->a : 0);
        add(ensure(v, 'c', c->name, (struct vxc_slice){0}), at);
        break;
    case VXC_OP_COUNTER_CAS:
        at.found = true;
        at.number = (int64_t)c->b;
        if (r->found) {
            add(ensure(v, 'c', c->name, (struct vxc_slice){0}), at);
        }
        break;
    default:
        break;
    }
}

const struct version *versions_of(struct versions *v, char what, const char *name, const char *key,
                                  size_t *count)
{
    const struct timeline *h = find(v, what, vxc_slice_of_string(name), vxc_slice_of_string(key));

    *count = h == NULL ? 0 : h->count;
    return h == NULL ? NULL : h->versions;
}
