/* Audit lines for refused requests.
 *
 * A client with a revoked token is refused thousands of times a second, so each client gets one
 * line a second, whose field "left_out" counts the denials since its previous line. When the client
 * stops, its last denial is logged late with the remaining count. Every denial is thus a line or
 * part of a count.
 *
 * A client is a user at a host. An unauthenticated one chooses its name, and a user may have many
 * hosts, so both are limited: no client can take all counters or fill the log.
 */
#include "base/memory.h"
#include "gateway/internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum {
    ADDRESS_SIZE = 64,    /* bytes of "[IPv6]:port" */
    CAUSE_SIZE_MAX = 200, /* bytes left in a log line after a user and two escaped names */
};

struct denial {
    char user[VXC_USER_NAME_SIZE_MAX + 1];
    char address[ADDRESS_SIZE];
    const char *what;   /* static */
    const char *source; /* static; NULL = a client */
    int code;
    char name[VXC_AUDIT_TEXT_SIZE];
    bool has_namespace;
    char namespace_text[VXC_AUDIT_TEXT_SIZE];
    char cause[CAUSE_SIZE_MAX + 1];
};

/* A client's denial counter. Clients beyond the limits share one whose group or variant is "*". */
struct vxc_denial_counter {
    struct vxc_denial_counter *next;
    bool is_authenticated;
    char group[VXC_USER_NAME_SIZE_MAX + 1];   /* the user if authenticated, else the host */
    char variant[VXC_USER_NAME_SIZE_MAX + 1]; /* the host if authenticated, else the user */
    struct vxc_logger_rate_limit rate_limit;
    struct denial last;
};

static void log_denial(const struct vxc_gateway *g, const struct denial *d, uint64_t suppressed)
{
    char rest[sizeof d->namespace_text + sizeof d->cause + 128];
    size_t used = (size_t)snprintf(rest, sizeof rest, "left_out=%" PRIu64, suppressed);

    if (d->has_namespace) {
        used += (size_t)snprintf(rest + used, sizeof rest - used, " namespace=\"%s\"",
                                 d->namespace_text);
    }
    if (d->source != NULL) {
        used += (size_t)snprintf(rest + used, sizeof rest - used, " source=%s", d->source);
    }
    if (d->cause[0] != '\0') {
        (void)snprintf(rest + used, sizeof rest - used, " cause=\"%s\"", d->cause);
    }
    vxc_logger_event_at(g->options.logger, VXC_LOG_WARN, VXC_LOGGED_AUDIT,
                        "user=%s address=%s what=%s name=%s result=%s %s", d->user, d->address,
                        d->what, d->name, vxc_error_name(d->code), rest);
}

/* ---- counters ---- */

struct denial_counter_usage {
    unsigned clients;  /* counters with the same is_authenticated */
    unsigned variants; /* counters in the same group */
};

static struct vxc_denial_counter *find_counter(const struct vxc_gateway *g, bool is_authenticated,
                                               const char *group, const char *variant,
                                               struct denial_counter_usage *totals)
{
    *totals = (struct denial_counter_usage){0};
    for (struct vxc_denial_counter *c = g->denied; c != NULL; c = c->next) {
        if (c->is_authenticated != is_authenticated) {
            continue;
        }
        totals->clients++;
        if (strcmp(c->group, group) == 0) {
            totals->variants++;
            if (strcmp(c->variant, variant) == 0) {
                return c;
            }
        }
    }
    return NULL;
}

/* Returns NULL if out of memory. */
static struct vxc_denial_counter *find_or_add_counter(struct vxc_gateway *g, bool is_authenticated,
                                                      const char *user, const char *address)
{
    const char *port = strrchr(address, ':');
    char host[ADDRESS_SIZE];
    const char *group = is_authenticated ? user : host;
    const char *variant = is_authenticated ? host : user;
    struct vxc_denial_counter *c;
    struct denial_counter_usage totals;

    (void)snprintf(host, sizeof host, "%.*s",
                   (int)(port != NULL ? (size_t)(port - address) : strlen(address)), address);
    c = find_counter(g, is_authenticated, group, variant, &totals);
    if (c == NULL && totals.variants >= VXC_AUDIT_VARIANTS_MAX) {
        variant = "*";
        c = find_counter(g, is_authenticated, group, variant, &totals);
    }
    if (c == NULL && totals.clients >= VXC_AUDIT_CLIENTS_MAX) {
        group = variant = "*";
        c = find_counter(g, is_authenticated, group, variant, &totals);
    }
    if (c == NULL && (c = vxc_calloc(1, sizeof *c)) != NULL) {
        c->is_authenticated = is_authenticated;
        (void)snprintf(c->group, sizeof c->group, "%s", group);
        (void)snprintf(c->variant, sizeof c->variant, "%s", variant);
        c->next = g->denied;
        g->denied = c;
    }
    return c;
}

/* Logs the suppressed denials of clients whose last line is `quiet_ms` old, and frees idle
 * counters. */
static void flush_counters(struct vxc_gateway *g, uint64_t now_ms, uint64_t quiet_ms)
{
    struct vxc_denial_counter **at = &g->denied;

    while (*at != NULL) {
        struct vxc_denial_counter *c = *at;

        if (now_ms - c->rate_limit.logged_ms < quiet_ms) {
            at = &c->next;
        } else if (c->rate_limit.suppressed > 0) {
            log_denial(g, &c->last, c->rate_limit.suppressed - 1);
            c->rate_limit = (struct vxc_logger_rate_limit){.logged_ms = now_ms};
        } else {
            *at = c->next;
            vxc_free(c);
        }
    }
}

void vxc_audit_turn(struct vxc_gateway *g, uint64_t now_ms)
{
    flush_counters(g, now_ms, VXC_LOGGER_RATE_LIMIT_MS);
}

void vxc_audit_flush(struct vxc_gateway *g)
{
    flush_counters(g, 0, 0);
}

/* ---- denials ---- */

/* The fields of a denial other than its object. All borrowed. */
struct denial_context {
    const char *user, *address, *source, *what, *cause;
    bool is_authenticated;
    int code;
    bool has_namespace;
    uint64_t namespace_id; /* VXC_NAMESPACE_NONE = use namespace_name */
    struct vxc_slice namespace_name;
};

static void fill_denial(const struct vxc_gateway *g, const struct denial_context *x,
                        const char *name, struct denial *d)
{
    (void)snprintf(d->user, sizeof d->user, "%s", x->user);
    (void)snprintf(d->address, sizeof d->address, "%s", x->address);
    (void)snprintf(d->name, sizeof d->name, "%s", name);
    (void)snprintf(d->cause, sizeof d->cause, "%s", x->cause != NULL ? x->cause : "");
    for (char *at = d->cause; (at = strpbrk(at, "\"\\")) != NULL; at++) {
        *at = '\''; /* the cause may quote a certificate */
    }
    d->what = x->what;
    d->source = x->source;
    d->code = x->code;
    d->has_namespace = x->has_namespace;
    if (!x->has_namespace) {
        return;
    }
    if (x->namespace_id == VXC_NAMESPACE_NONE) {
        vxc_audit_escape(x->namespace_name, VXC_AUDIT_NAME_SIZE_MAX, d->namespace_text);
    } else {
        vxc_audit_format_namespace(g, x->namespace_id, d->namespace_text);
    }
}

static void record_denial(struct vxc_gateway *g, const struct denial_context *x, const char *name)
{
    struct vxc_denial_counter *c = find_or_add_counter(g, x->is_authenticated, x->user, x->address);
    struct vxc_denial_counter uncounted = {0};
    uint64_t suppressed = 0;

    c = c != NULL ? c : &uncounted;
    fill_denial(g, x, name, &c->last);
    if (vxc_logger_rate_limit_take(&c->rate_limit, vxc_gateway_now_ms(g), &suppressed)) {
        log_denial(g, &c->last, suppressed);
    }
}

static struct denial_context denial_context_of(const struct vxc_caller *caller, uint16_t kind,
                                               int code)
{
    return (struct denial_context){
        .user = vxc_identity_name(caller),
        .address = caller->conn != NULL ? vxc_conn_address(caller->conn) : "-",
        .source = caller->conn != NULL ? vxc_conn_source(caller->conn) : NULL,
        .what = vxc_message_schema(kind)->name,
        .cause = caller->refusal,
        .is_authenticated = caller->refusal == NULL,
        .code = code,
        .has_namespace = vxc_message_schema(kind)->permission != VXC_LEVEL_BIT(VXC_LEVEL_OPERATOR),
        .namespace_id = kind < VXC_KIND_ERROR_REPLY ? 0 : caller->namespace_id,
        .namespace_name = vxc_slice(caller->namespace_name, caller->namespace_name_size),
    };
}

void vxc_audit_denied(struct vxc_caller *caller, const struct vxc_message *m,
                      struct vxc_slice object)
{
    struct denial_context x = denial_context_of(caller, m->kind, VXC_EDENIED);
    char name[VXC_AUDIT_TEXT_SIZE];

    if (m->kind == VXC_KIND_HELLO || m->kind == VXC_KIND_USE_NAMESPACE) {
        x.namespace_id = VXC_NAMESPACE_NONE;
        x.namespace_name =
            m->kind == VXC_KIND_HELLO ? m->hello.namespace_name : m->use_namespace.namespace_name;
    }
    if (object.size > 0) {
        vxc_audit_escape(object, VXC_AUDIT_NAME_SIZE_MAX, name);
    } else {
        vxc_audit_format_object(m, name);
    }
    record_denial(caller->gateway, &x, name);
}

/* Before disclosing its token to a learned address, a client checks the cluster id with an
 * anonymous hello. A client need not flag that probe, so only the primary audits an anonymous
 * hello, and only if no other follows. */
void vxc_audit_hello(struct vxc_caller *caller, const struct vxc_message *m)
{
    const bool is_anonymous = m->hello.token.size == 0 && m->hello.namespace_name.size == 0 &&
                              !caller->is_certificate_revoked;

    caller->may_be_probe = caller->refusal != NULL && is_anonymous &&
                           (m->hello.features & VXC_FEATURE_PROBE) == 0 &&
                           vxc_gateway_check_primary(caller->gateway) == 0;
    if (caller->refusal != NULL && !is_anonymous) {
        vxc_audit_denied(caller, m, vxc_slice(NULL, 0));
    }
}

void vxc_audit_disconnect(struct vxc_caller *caller)
{
    if (caller->may_be_probe) {
        const struct vxc_message hello = vxc_message_of(VXC_KIND_HELLO);

        vxc_audit_denied(caller, &hello, vxc_slice(NULL, 0));
    }
}

void vxc_audit_resume_or_limit_refusal(struct vxc_caller *caller, uint16_t kind, uint64_t session,
                                       int code, const char *cause)
{
    struct vxc_gateway *g = caller->gateway;
    struct denial_context x = denial_context_of(caller, kind, code);
    struct vxc_session_view view;
    char name[24] = "-";

    x.cause = cause;
    if (session != 0) {
        (void)snprintf(name, sizeof name, "%" PRIu64, session);
        if (vxc_gateway_has_state(g) && vxc_fsm_session(g->options.fsm, session, &view) == 0) {
            x.namespace_id = view.namespace_id;
        }
    }
    record_denial(g, &x, name);
}

void vxc_gateway_audit_http(struct vxc_gateway *g, const struct vxc_http_denial *denial)
{
    const struct denial_context x = {.user = denial->user != NULL ? denial->user : "?",
                                     .address = denial->address,
                                     .source = VXC_SOURCE_ADMIN_PORT,
                                     .what = "http_get",
                                     .cause = denial->cause,
                                     .is_authenticated = denial->user != NULL,
                                     .code = VXC_EDENIED};
    char name[VXC_AUDIT_TEXT_SIZE];

    vxc_audit_escape(vxc_slice_of_string(denial->path), VXC_AUDIT_NAME_SIZE_MAX, name);
    record_denial(g, &x, name);
}
