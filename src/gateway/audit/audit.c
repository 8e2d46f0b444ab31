/* Audit lines for operator requests, clears and destroys. */
#include "base/check.h"
#include "base/memory.h"
#include "fsm/tenants/user.h"
#include "gateway/internal.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum {
    WHAT_SIZE = 32,      /* bytes; fits any request name */
    DETAILS_SIZE = 1150, /* bytes left in a log line after two user names */
    /* bytes logged of a namespace or prefix, so that a grant fits in a line */
    GRANT_NAME_SIZE_MAX = 128
};

enum line_condition {
    ALWAYS,
    THEN,
    ELSE,
    DESTROYED /* only if a join destroyed ephemeral objects */
};

struct audit_line {
    struct audit_line *next;
    enum line_condition branch;
    char what[WHAT_SIZE];
    const char *details; /* more fields, each after a space; shares `name`'s allocation */
    char name[];
};

struct vxc_audit_record {
    struct audit_line *first, **end;
    char *user;
    char *address;
    const char *source; /* static; NULL = a client */
    uint64_t member;    /* if nonzero, logged instead of the name */
    bool has_namespace;
    bool has_cursor; /* the namespace_prune request continues an earlier one */
    char namespace_text[VXC_AUDIT_TEXT_SIZE];
};

/* ---- records ---- */

static void free_record(struct vxc_pending_request *r)
{
    struct vxc_audit_record *record = r->audit;

    while (record->first != NULL) {
        struct audit_line *next = record->first->next;

        vxc_free(record->first);
        record->first = next;
    }
    vxc_free(record->user);
    vxc_free(record->address);
    vxc_free(record);
    r->audit = NULL;
}

[[nodiscard]] static int begin_record(struct vxc_pending_request *r)
{
    const struct vxc_caller *caller = r->caller;
    struct vxc_audit_record *record = vxc_calloc(1, sizeof *record);

    if (record == NULL) {
        return VXC_ENOMEM;
    }
    r->audit = record;
    record->end = &record->first;
    record->user = vxc_strdup(vxc_identity_name(caller));
    record->address = vxc_strdup(caller->conn != NULL ? vxc_conn_address(caller->conn) : "-");
    record->source = caller->conn != NULL ? vxc_conn_source(caller->conn) : NULL;
    if (record->user == NULL || record->address == NULL) {
        free_record(r);
        return VXC_ENOMEM;
    }
    return 0;
}

static void set_namespace(struct vxc_pending_request *r, uint64_t id)
{
    r->audit->has_namespace = true;
    vxc_audit_format_namespace(r->caller->gateway, id, r->audit->namespace_text);
}

[[nodiscard]] static int add_line(struct vxc_audit_record *record, enum line_condition branch,
                                  const char *what, const char *name, const char *details)
{
    const size_t name_size = strlen(name) + 1;
    const size_t details_size = strlen(details) + 1;
    struct audit_line *line = vxc_malloc(sizeof *line + name_size + details_size);

    if (line == NULL) {
        return VXC_ENOMEM;
    }
    *line = (struct audit_line){.branch = branch};
    for (size_t i = 0; what[i] != '\0' && i < WHAT_SIZE - 1; i++) {
        /* "map clear" becomes map_clear */
        line->what[i] = what[i] == ' ' || what[i] == '-' ? '_' : what[i];
    }
    memcpy(line->name, name, name_size);
    line->details = memcpy(line->name + name_size, details, details_size);
    *record->end = line;
    record->end = &line->next;
    return 0;
}

/* ---- operator requests ---- */

/* Builds a request's extra fields, on several lines if necessary. */
struct details_builder {
    struct vxc_audit_record *record;
    const char *what;
    char name[VXC_AUDIT_TEXT_SIZE];
    char text[DETAILS_SIZE];
    size_t used;
    unsigned lines;
    int rv;
};

static void append_details(struct details_builder *d, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
static void append_details(struct details_builder *d, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    (void)vsnprintf(d->text + d->used, sizeof d->text - d->used, format, args);
    va_end(args);
    d->used += strlen(d->text + d->used);
}

static void end_line(struct details_builder *d)
{
    d->rv = d->rv != 0 ? d->rv : add_line(d->record, ALWAYS, d->what, d->name, d->text);
    d->used = 0;
    d->lines++;
}

/* Uses the syntax of `vxc user set --grant`. */
static void format_grant(struct vxc_slice item, char text[DETAILS_SIZE])
{
    static const char *const levels[] = {
#define X(NAME, number, name) [number] = (name),
        VXC_LEVEL_MAP(X)
#undef X
    };
    char namespace_text[VXC_AUDIT_TEXT_SIZE];
    char prefix[VXC_AUDIT_TEXT_SIZE];
    struct vxc_grant grant;
    size_t used;

    if (vxc_grant_decode(item, &grant) != 0) {
        (void)snprintf(text, DETAILS_SIZE, "?");
        return;
    }
    used = (size_t)snprintf(text, DETAILS_SIZE, "%s", levels[grant.level]);
    if (grant.level == VXC_LEVEL_OPERATOR || grant.level == VXC_LEVEL_MONITOR) {
        return;
    }
    vxc_audit_escape(grant.namespace_name, GRANT_NAME_SIZE_MAX, namespace_text);
    vxc_audit_escape(grant.prefix, GRANT_NAME_SIZE_MAX, prefix);
    text[used++] = ':';
    for (const char *c = namespace_text; *c != '\0'; c++) {
        if (*c == '/') {
            text[used++] = '\\';
        }
        text[used++] = *c;
    }
    (void)snprintf(text + used, DETAILS_SIZE - used, "%s%s", prefix[0] != '\0' ? "/" : "", prefix);
}

static void format_certificate(struct vxc_slice item, char text[DETAILS_SIZE])
{
    if (vxc_certificate_name_is_valid(item)) {
        (void)snprintf(text, DETAILS_SIZE, "%.*s", (int)item.size, (const char *)item.data);
    } else {
        vxc_audit_escape(item, VXC_AUDIT_NAME_SIZE_MAX, text);
    }
}

/* Appends key="first second". */
static void append_list_field(struct details_builder *d, const char *key, struct vxc_list list,
                              void (*format)(struct vxc_slice item, char text[DETAILS_SIZE]))
{
    enum {
        LIST_OVERHEAD_SIZE = 48
    }; /* bytes for this key, its quotes and a following empty list */
    struct vxc_slice item;
    bool is_open = false;

    if (list.raw.size > VXC_USER_SIZE_MAX) {
        return; /* the request will fail */
    }
    if (list.count == 0) {
        append_details(d, " %s=\"\"", key);
    }
    while (vxc_list_next_item(&list, &item)) {
        char text[DETAILS_SIZE];

        format(item, text);
        if (d->used + strlen(text) + LIST_OVERHEAD_SIZE > sizeof d->text) {
            append_details(d, "%s", is_open ? "\"" : "");
            end_line(d);
            append_details(d, " part=%u", d->lines + 1);
            is_open = false;
        }
        if (is_open) {
            append_details(d, " %s", text);
        } else {
            append_details(d, " %s=\"%s", key, text);
        }
        is_open = true;
    }
    append_details(d, "%s", is_open ? "\"" : "");
}

/* A list that the request leaves unchanged has no field. */
static void append_user_fields(struct details_builder *d, const struct vxc_msg_user_set *set)
{
    append_details(d, " tokens_issued=%u", (unsigned)set->tokens.count);
    if ((set->flags & VXC_USER_MUST_BE_NEW) == 0) {
        append_details(d, " old_tokens=%s",
                       (set->flags & VXC_USER_KEEP_TOKENS) != 0 ? "kept" : "revoked");
    }
    if (!vxc_user_name_is_valid(set->name)) {
        return; /* the request will fail, and its escaped name may fill the line */
    }
    if ((set->flags & VXC_USER_KEEP_GRANTS) == 0) {
        append_list_field(d, "grants", set->grants, format_grant);
    }
    if ((set->flags & VXC_USER_KEEP_CERTIFICATES) == 0) {
        append_list_field(d, "certificates", set->certificates, format_certificate);
    }
}

static void append_name_field(struct details_builder *d, const char *key, struct vxc_slice name)
{
    char text[VXC_AUDIT_TEXT_SIZE];

    vxc_audit_escape(name, GRANT_NAME_SIZE_MAX, text);
    if (name.size > 0) {
        append_details(d, " %s=\"%s\"", key, text);
    }
}

static void append_session_fields(struct details_builder *d, struct vxc_pending_request *r,
                                  uint64_t session)
{
    struct vxc_fsm *fsm = r->caller->gateway->options.fsm;
    struct vxc_session_view view;

    if (vxc_fsm_session(fsm, session, &view) == 0) {
        append_name_field(d, "node_id", view.node_id);
        set_namespace(r, view.namespace_id);
    }
}

int vxc_audit_request(struct vxc_pending_request *r, const struct vxc_message *m)
{
    VXC_UNINITIALIZED struct details_builder d;

    if (vxc_op_info(vxc_message_op(m->kind))->audit != VXC_AUDIT_REQUEST) {
        return 0;
    }
    if (begin_record(r) != 0) {
        return VXC_ENOMEM;
    }
    d = (struct details_builder){.record = r->audit, .what = vxc_message_schema(m->kind)->name};
    vxc_audit_format_object(m, d.name);
    switch (m->kind) {
    case VXC_KIND_USER_SET:
        append_user_fields(&d, &m->user_set);
        break;
    case VXC_KIND_SESSION_EXPIRE:
        append_session_fields(&d, r, m->session_expire.session);
        break;
    case VXC_KIND_NAMESPACE_PRUNE:
        set_namespace(r, r->caller->namespace_id);
        r->audit->has_cursor = m->namespace_prune.cursor.present;
        break;
    case VXC_KIND_LIMIT_SET:
        append_details(&d, " resource=%s limit=%" PRIu64,
                       vxc_resource_name(m->limit_set.resource) != NULL
                           ? vxc_resource_name(m->limit_set.resource)
                           : "-",
                       m->limit_set.limit);
        break;
    case VXC_KIND_SITE_FAILOVER:
        append_details(&d, " flags=%" PRIu64, (uint64_t)m->site_failover.flags);
        break;
    case VXC_KIND_MEMBER_ADD:
        append_name_field(&d, "member_address", m->member_add.address);
        break;
    default:
        break;
    }
    end_line(&d);
    return d.rv;
}

void vxc_audit_set_member(struct vxc_pending_request *r, uint64_t id)
{
    r->audit->member = id;
}

/* ---- clears and destroys ---- */

[[nodiscard]] static int add_line_if_clear_or_destroy(struct vxc_pending_request *r,
                                                      uint64_t namespace_id,
                                                      const struct vxc_command *command,
                                                      enum line_condition branch)
{
    const struct vxc_op_info *op = vxc_op_info(command->op);

    if (branch != DESTROYED && op->audit != VXC_AUDIT_OBJECT) {
        return 0;
    }
    if (r->audit == NULL) {
        if (begin_record(r) != 0) {
            return VXC_ENOMEM;
        }
        set_namespace(r, namespace_id);
    }
    char name[VXC_AUDIT_TEXT_SIZE];

    vxc_audit_escape(command->name, VXC_AUDIT_NAME_SIZE_MAX, name);
    return add_line(r->audit, branch, branch == DESTROYED ? "ephemeral_destroy" : op->name, name,
                    "");
}

static bool next_command(struct vxc_slice *rest, struct vxc_command *command)
{
    struct vxc_slice item;

    return vxc_list_next(rest, &item) == 0 && vxc_command_decode(item, command) == 0;
}

/* A state sync sets a counter by destroying it and adding to it (requests/state_sync.c). */
static bool is_destroy_then_add_of_counter(const struct vxc_command *command, struct vxc_slice rest)
{
    struct vxc_command next;

    return command->op == VXC_OP_COUNTER_DESTROY && next_command(&rest, &next) &&
           next.op == VXC_OP_COUNTER_ADD && vxc_slice_equal(next.name, command->name);
}

/* Ignores a malformed list, which is refused when it is proposed. */
[[nodiscard]] static int add_lines_for_command_list(struct vxc_pending_request *r,
                                                    uint64_t namespace_id, struct vxc_slice list,
                                                    enum line_condition branch)
{
    struct vxc_command command;
    struct vxc_slice rest;
    uint32_t count;
    int rv = 0;

    if (vxc_list_read_head(list, &count, &rest) != 0) {
        return 0;
    }
    while (rv == 0 && next_command(&rest, &command)) {
        if (branch != ALWAYS || !is_destroy_then_add_of_counter(&command, rest)) {
            rv = add_line_if_clear_or_destroy(r, namespace_id, &command, branch);
        }
    }
    return rv;
}

/* Adds one line per name pattern. Ignores an overlong list, which is rejected when applied. */
[[nodiscard]] static int add_ephemeral_destroy_lines(struct vxc_pending_request *r,
                                                     const struct vxc_command *join)
{
    struct vxc_command pattern = {0};
    struct vxc_slice rest;
    uint32_t count;
    int rv = 0;

    if (vxc_list_read_head(join->expect, &count, &rest) != 0 ||
        count > VXC_EPHEMERAL_PATTERNS_MAX) {
        return 0;
    }
    while (rv == 0 && vxc_list_next(&rest, &pattern.name) == 0) {
        rv = add_line_if_clear_or_destroy(r, join->namespace_id, &pattern, DESTROYED);
    }
    return rv;
}

int vxc_audit_command(struct vxc_pending_request *r, const struct vxc_command *command)
{
    const uint64_t namespace_id = command->namespace_id;
    int rv;

    switch (command->op) {
    case VXC_OP_TRANSACTION:
        rv = add_lines_for_command_list(r, namespace_id, command->value, THEN);
        return rv != 0 ? rv : add_lines_for_command_list(r, namespace_id, command->expect, ELSE);
    case VXC_OP_STATE_SYNC:
        return add_lines_for_command_list(r, namespace_id, command->value, ALWAYS);
    case VXC_OP_NODE_JOIN:
        return add_ephemeral_destroy_lines(r, command);
    default:
        return add_line_if_clear_or_destroy(r, namespace_id, command, ALWAYS);
    }
}

/* ---- outcomes ---- */

static const char *result_name(int code)
{
    return code == 0 ? "ok" : vxc_error_name(code);
}

/* Whether the user, session or namespace existed before the request. */
static const char *format_found_field(uint16_t kind, const struct vxc_result *result)
{
    if (result->code != 0 ||
        (kind != VXC_KIND_USER_SET && kind != VXC_KIND_USER_REMOVE &&
         kind != VXC_KIND_SESSION_EXPIRE && kind != VXC_KIND_NAMESPACE_REMOVE)) {
        return "";
    }
    /* For user_set, `found` means that the user was created. */
    return result->found != (kind == VXC_KIND_USER_SET) ? " found=yes" : " found=no";
}

static void log_line(const struct vxc_pending_request *r, const struct audit_line *line,
                     const struct vxc_result *result)
{
    const struct vxc_audit_record *record = r->audit;
    char namespace_text[VXC_AUDIT_TEXT_SIZE + sizeof "namespace=\"\" "] = "";
    char rest[sizeof namespace_text + DETAILS_SIZE + 96];
    char member[24];

    if (record->has_namespace) {
        (void)snprintf(namespace_text, sizeof namespace_text, "namespace=\"%s\" ",
                       record->namespace_text);
    }
    (void)snprintf(member, sizeof member, "%" PRIu64, record->member);
    (void)snprintf(rest, sizeof rest, "%sindex=%" PRIu64 "%s%s%s%s", namespace_text,
                   result->code == 0 ? result->index : 0, format_found_field(r->kind, result),
                   line->details, record->source != NULL ? " source=" : "",
                   record->source != NULL ? record->source : "");
    vxc_logger_audit(r->caller->gateway->options.logger,
                     vxc_message_schema(r->kind)->permission == VXC_LEVEL_BIT(VXC_LEVEL_OPERATOR),
                     "user=%s address=%s what=%s name=%s result=%s %s", record->user,
                     record->address, line->what, record->member != 0 ? member : line->name,
                     result_name(result->code), rest);
}

/* Only a namespace prune's first request is logged. Clients can forge cursors, so a connection's
 * first one in a namespace is always logged. */
static bool note_prune_step_is_first(struct vxc_caller *caller, bool has_cursor)
{
    const bool begins = !has_cursor || caller->pruned_namespace_id != caller->namespace_id;

    caller->pruned_namespace_id = caller->namespace_id;
    return begins;
}

void vxc_audit_result(struct vxc_pending_request *r, const struct vxc_result *result)
{
    const enum line_condition skipped = result->found ? ELSE : THEN;

    if (r->audit == NULL) {
        return;
    }
    if (r->kind == VXC_KIND_NAMESPACE_PRUNE && result->code == 0 &&
        !note_prune_step_is_first(r->caller, r->audit->has_cursor)) {
        free_record(r);
        return;
    }
    for (const struct audit_line *line = r->audit->first; line != NULL; line = line->next) {
        if (line->branch == DESTROYED ? result->token != 0 || result->code == VXC_EUNKNOWN
                                      : result->code != 0 || line->branch != skipped) {
            log_line(r, line, result);
        }
    }
    free_record(r);
}

void vxc_audit_abandoned_request(struct vxc_pending_request *r)
{
    const struct vxc_result result = {.code =
                                          r->state == VXC_PENDING_REFUSED ? r->code : VXC_EUNKNOWN};

    vxc_audit_result(r, &result);
}

/* ---- reads ---- */

/* A listing is logged once, not per page. Clients can forge cursors, so a connection's first page
 * is always logged. */
static bool note_page_is_first(bool *has_listed, bool has_cursor)
{
    const bool begins = !*has_listed || !has_cursor;

    *has_listed = true;
    return begins;
}

static bool is_audited(struct vxc_caller *caller, const struct vxc_message *m, int code)
{
    switch (m->kind) {
    case VXC_KIND_DUMP:
        return code != 0 || note_page_is_first(&caller->has_dumped, m->dump.cursor.present);
    case VXC_KIND_USER_LIST:
        return code != 0 ||
               note_page_is_first(&caller->has_listed_users, m->user_list.cursor.present);
    case VXC_KIND_SNAPSHOT_GET:
    case VXC_KIND_SNAPSHOT_READ: /* the same connection's snapshot_begin was logged */
        return code != 0 && code != VXC_EBUSY;
    default:
        return vxc_op_info(vxc_message_op(m->kind))->audit != VXC_AUDIT_NO;
    }
}

void vxc_audit_read(struct vxc_caller *caller, const struct vxc_message *m, uint64_t snapshot,
                    int code)
{
    const char *source;

    if (!is_audited(caller, m, code)) {
        return;
    }
    char name[24] = "-";
    char rest[64];

    if (snapshot != 0) {
        (void)snprintf(name, sizeof name, "%" PRIu64, snapshot);
    }
    source = vxc_conn_source(caller->conn);
    (void)snprintf(rest, sizeof rest, "index=%" PRIu64 "%s%s",
                   code == 0 ? vxc_gateway_applied_index(caller->gateway) : 0,
                   source != NULL ? " source=" : "", source != NULL ? source : "");
    vxc_logger_audit(caller->gateway->options.logger, true,
                     "user=%s address=%s what=%s name=%s result=%s %s", vxc_identity_name(caller),
                     vxc_conn_address(caller->conn), vxc_message_schema(m->kind)->name, name,
                     result_name(code), rest);
}
