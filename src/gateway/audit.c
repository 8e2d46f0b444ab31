/* Audit lines: who did what to users, members, snapshots and others' sessions, who cleared or
 * destroyed an object, and who was refused.
 *
 *     audit node=1 user=shop-ops address=10.0.0.7:51234 what=user_set name=shop-app result=ok
 *
 * Other reads and writes are not among them. Refusals come by the thousand when an application
 * has a wrong token: one a second is logged, and the others are counted. */
#include "base/memory.h"
#include "base/unicode.h"
#include "fsm/user.h"
#include "gateway/gateway_internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static const char *address_of(const struct vxc_caller *caller)
{
    return caller->conn != NULL ? vxc_conn_address(caller->conn) : "-"; /* gone meanwhile */
}

static const char *name_of(const struct vxc_caller *caller)
{
    return caller->user != NULL ? caller->user : caller->is_admin ? "(admin)" : "(local)";
}

void vxc_audit(const struct vxc_caller *caller, uint16_t kind, struct vxc_slice name, int code)
{
    const bool shown = vxc_user_name_is_valid(name); /* else it could feign another field */

    vxc_logger_event(caller->gateway->options.logger, VXC_LOGGED_AUDIT,
                     "user=%s address=%s what=%s name=%.*s result=%s", name_of(caller),
                     address_of(caller), vxc_message_schema(kind)->name, shown ? (int)name.size : 1,
                     shown ? (const char *)name.data : "-",
                     code == 0 ? "ok" : vxc_error_name(code));
}

void vxc_audit_denied(struct vxc_caller *caller, uint16_t kind)
{
    struct vxc_gateway *g = caller->gateway;
    uint64_t left_out = 0;

    if (vxc_logger_pace_take(&g->denied, vxc_gateway_now_ms(g), &left_out)) {
        vxc_logger_event_at(g->options.logger, VXC_LOG_WARN, VXC_LOGGED_AUDIT,
                            "user=%s address=%s what=%s name=- result=EDENIED left_out=%llu",
                            name_of(caller), address_of(caller), vxc_message_schema(kind)->name,
                            (unsigned long long)left_out);
    }
}

/* ---- clears and destroys ----
 *
 * The line is written when the result is known. By then the command is gone, and the connection may
 * be closed, so everything else is recorded when the command is proposed. */

enum {
    SHOWN_SIZE_MAX = 160, /* bytes of a name: two escaped ones and a user's fit into a log line */
    SHOWN_TEXT_SIZE = 4 * SHOWN_SIZE_MAX + sizeof "...",
};

enum branch { ALWAYS, THEN, ELSE };

struct removal {
    struct removal *next;
    enum branch branch;
    const char *what;
    char name[];
};

struct vxc_audit_record {
    struct removal *first, **end;
    char *user;
    char *address;
    char space[SHOWN_TEXT_SIZE];
};

/* NULL for an operation that is not audited. */
static const char *removal_name(uint16_t op)
{
    switch (op) {
    case VXC_OP_MAP_CLEAR:
        return "map_clear";
    case VXC_OP_MAP_DESTROY:
        return "map_destroy";
    case VXC_OP_SET_CLEAR:
        return "set_clear";
    case VXC_OP_SET_DESTROY:
        return "set_destroy";
    case VXC_OP_MULTIMAP_CLEAR:
        return "multimap_clear";
    case VXC_OP_MULTIMAP_DESTROY:
        return "multimap_destroy";
    case VXC_OP_COUNTER_DESTROY:
        return "counter_destroy";
    case VXC_OP_LOCK_DESTROY:
        return "lock_destroy";
    default:
        return NULL;
    }
}

/* Writes the name as one word that cannot be mistaken for another field. */
static void escape(struct vxc_slice name, char text[SHOWN_TEXT_SIZE])
{
    const bool is_text = vxc_utf8_is_valid(name);
    size_t size = name.size < SHOWN_SIZE_MAX ? name.size : SHOWN_SIZE_MAX;

    while (is_text && size < name.size && (name.data[size] & 0xc0) == 0x80) {
        size--; /* not within a character */
    }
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

static int begin_record(struct vxc_pending *r, uint64_t namespace_id)
{
    struct vxc_audit_record *record = vxc_calloc(1, sizeof *record);
    struct vxc_slice space;

    if (record == NULL) {
        return VXC_ENOMEM;
    }
    r->audit = record;
    record->end = &record->first;
    if (vxc_gateway_namespace_name(r->caller->gateway, namespace_id, &space)) {
        escape(space, record->space);
    } else {
        (void)snprintf(record->space, sizeof record->space, "#%" PRIu64, namespace_id);
    }
    record->user = vxc_strdup(name_of(r->caller));
    record->address = vxc_strdup(address_of(r->caller));
    return record->user == NULL || record->address == NULL ? VXC_ENOMEM : 0;
}

static int add_removal(struct vxc_pending *r, uint64_t namespace_id,
                       const struct vxc_command *command, enum branch branch)
{
    const char *what = removal_name(command->op);
    struct removal *removal;

    if (what == NULL) {
        return 0;
    }
    if (r->audit == NULL && begin_record(r, namespace_id) != 0) {
        return VXC_ENOMEM;
    }
    char name[SHOWN_TEXT_SIZE];

    escape(command->name, name);
    removal = vxc_malloc(sizeof *removal + strlen(name) + 1);
    if (removal == NULL) {
        return VXC_ENOMEM;
    }
    *removal = (struct removal){.branch = branch, .what = what};
    memcpy(removal->name, name, strlen(name) + 1);
    *r->audit->end = removal;
    r->audit->end = &removal->next;
    return 0;
}

static bool next_command(struct vxc_slice *rest, struct vxc_command *command)
{
    struct vxc_slice item;

    return vxc_list_next(rest, &item) == 0 && vxc_command_decode(item, command) == 0;
}

/* A state sync sets a counter by destroying it and adding to it (sync.c). */
static bool sets_counter(const struct vxc_command *command, struct vxc_slice rest)
{
    struct vxc_command next;

    return command->op == VXC_OP_COUNTER_DESTROY && next_command(&rest, &next) &&
           next.op == VXC_OP_COUNTER_ADD && vxc_slice_equal(next.name, command->name);
}

/* A malformed list is refused when it is proposed. */
static int add_list(struct vxc_pending *r, uint64_t namespace_id, struct vxc_slice list,
                    enum branch branch)
{
    struct vxc_command command;
    struct vxc_slice rest;
    uint32_t count;
    int rv = 0;

    if (vxc_list_read_head(list, &count, &rest) != 0) {
        return 0;
    }
    while (rv == 0 && next_command(&rest, &command)) {
        rv = sets_counter(&command, rest) ? 0 : add_removal(r, namespace_id, &command, branch);
    }
    return rv;
}

int vxc_audit_prepare(struct vxc_pending *r, const struct vxc_command *command)
{
    const uint64_t space = command->namespace_id;
    int rv;

    switch (command->op) {
    case VXC_OP_TRANSACTION:
        rv = add_list(r, space, command->value, THEN);
        return rv != 0 ? rv : add_list(r, space, command->expect, ELSE);
    case VXC_OP_STATE_SYNC:
        return add_list(r, space, command->value, ALWAYS);
    default:
        return add_removal(r, space, command, ALWAYS);
    }
}

void vxc_audit_result(const struct vxc_pending *r, const struct vxc_result *result)
{
    const struct vxc_audit_record *record = r->audit;
    const enum branch skipped = result->found ? ELSE : THEN;

    for (const struct removal *x = record->first; x != NULL; x = x->next) {
        if (result->code != 0 || x->branch != skipped) {
            vxc_logger_event(r->caller->gateway->options.logger, VXC_LOGGED_AUDIT,
                             "user=%s address=%s what=%s name=%s result=%s namespace=\"%s\" "
                             "index=%" PRIu64,
                             record->user, record->address, x->what, x->name,
                             result->code == 0 ? "ok" : vxc_error_name(result->code), record->space,
                             result->code == 0 ? result->index : 0);
        }
    }
}

void vxc_audit_free(struct vxc_audit_record *record)
{
    while (record->first != NULL) {
        struct removal *next = record->first->next;

        vxc_free(record->first);
        record->first = next;
    }
    vxc_free(record->user);
    vxc_free(record->address);
    vxc_free(record);
}
