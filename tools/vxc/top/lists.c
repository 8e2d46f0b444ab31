#include "tools/vxc/top/lists.h"

#include "base/error.h"
#include "base/permission.h"
#include "client/auth/levels.h"
#include "client/payload/payload.h"

#include <stdio.h>
#include <stdlib.h>

enum { REQUEST_TIMEOUT_MS = 2000, PAGE_ROWS = 1000 };

enum refresh_step {
    STEP_NONE,
    STEP_FIND_NAMESPACE, /* check that the namespace exists; connecting to it would create it */
    STEP_SESSIONS,       /* also shows whether any lock has waiters */
    STEP_LOCKS,
    STEP_CONNECTIONS,
};

struct vxc_top_lists {
    char *endpoints;
    const char *namespace_filter; /* NULL = all namespaces */
    bool namespace_found, namespace_entered;
    struct vxc_client *client; /* switches to the filtered namespace once it is found */
    uint64_t response_count;

    enum refresh_step step;
    enum vxc_top_session_order order;
    enum vxc_top_client_order client_order;
    bool has_lock_waiters;
    size_t rows_read; /* in this step */
    bool replied;
    int code;
    char error_text[160];
    struct vxc_top_list_results next, shown;
    struct vxc_buffer connections;
};

/* ---- names ---- */

static void copy_name(struct vxc_top_name *name, struct vxc_slice bytes)
{
    name->is_truncated = bytes.size > sizeof name->data;
    name->size = name->is_truncated ? sizeof name->data : bytes.size;
    if (name->size > 0) {
        memcpy(name->data, bytes.data, name->size);
    }
}

static void copy_process(struct vxc_top_process *to, struct vxc_process process)
{
    copy_name(&to->program, process.program);
    copy_name(&to->host, process.host);
    to->pid = process.pid;
}

static int compare_names(const struct vxc_top_name *a, const struct vxc_top_name *b)
{
    const size_t size = a->size < b->size ? a->size : b->size;
    const int order = memcmp(a->data, b->data, size);

    return order != 0 ? order : (a->size > b->size) - (a->size < b->size);
}

/* ---- sorted insertion ---- */

static int descending(uint64_t a, uint64_t b)
{
    return (a < b) - (a > b);
}

[[nodiscard]] static int compare_sessions(const struct vxc_top_session *a,
                                          const struct vxc_top_session *b,
                                          enum vxc_top_session_order order)
{
    int rv = 0;

    if (order == VXC_TOP_BY_NAME) {
        rv = compare_names(&a->name, &b->name);
    } else if (order == VXC_TOP_BY_IDLE) {
        rv = descending(a->idle_ms, b->idle_ms);
    } else {
        rv = descending(a->locks_waiting, b->locks_waiting);
        rv = rv != 0 ? rv : descending(a->locks_held, b->locks_held);
    }
    return rv != 0 ? rv : (a->id > b->id) - (a->id < b->id);
}

static void insert_session(struct vxc_top_list_results *page, const struct vxc_top_session *s,
                           enum vxc_top_session_order order)
{
    size_t at = page->sessions_count;

    page->is_partial = page->is_partial || at == VXC_TOP_ROWS_MAX;
    while (at > 0 && compare_sessions(s, &page->sessions[at - 1], order) < 0) {
        at--;
    }
    if (at == VXC_TOP_ROWS_MAX) {
        return;
    }
    page->sessions_count += page->sessions_count < VXC_TOP_ROWS_MAX;
    memmove(&page->sessions[at + 1], &page->sessions[at],
            (page->sessions_count - at - 1) * sizeof page->sessions[0]);
    page->sessions[at] = *s;
}

static void insert_lock(struct vxc_top_list_results *page, const struct vxc_top_lock *l)
{
    size_t at = page->locks_count;

    page->is_partial = page->is_partial || at == VXC_TOP_ROWS_MAX;
    while (at > 0 && l->waiting > page->locks[at - 1].waiting) {
        at--;
    }
    if (at == VXC_TOP_ROWS_MAX) {
        return;
    }
    page->locks_count += page->locks_count < VXC_TOP_ROWS_MAX;
    memmove(&page->locks[at + 1], &page->locks[at],
            (page->locks_count - at - 1) * sizeof page->locks[0]);
    page->locks[at] = *l;
}

/* ---- rows ---- */

static bool matches_filter(const struct vxc_top_lists *l, struct vxc_slice name)
{
    return vxc_slice_equal(name, vxc_slice_of_string(l->namespace_filter));
}

static void on_session_row(struct vxc_top_lists *l, struct vxc_bytes record)
{
    struct vxc_message m;
    const struct vxc_msg_session_info *r = &m.session_info;
    struct vxc_top_session s;

    if (vxc_message_decode(VXC_KIND_SESSION_INFO, vxc_slice_of(record), &m) != VXC_OK ||
        (l->namespace_filter != NULL && !matches_filter(l, r->namespace_name))) {
        return;
    }
    s = (struct vxc_top_session){.id = r->session,
                                 .idle_ms = r->idle_ms,
                                 .locks_held = r->locks_held,
                                 .locks_waiting = r->locks_waiting,
                                 .connected = r->connected};
    copy_name(&s.name, r->name.size > 0 ? r->name : r->node_id);
    copy_name(&s.address, r->address);
    copy_process(&s.process, VXC_PROCESS_OF_FIELDS(r));
    insert_session(&l->next, &s, l->order);
    l->has_lock_waiters = l->has_lock_waiters || s.locks_waiting > 0;
}

static void on_lock_row(struct vxc_top_lists *l, struct vxc_bytes name, struct vxc_bytes record)
{
    struct vxc_message m;
    const struct vxc_msg_lock_info *r = &m.lock_info;
    struct vxc_top_lock lock;

    if (vxc_message_decode(VXC_KIND_LOCK_INFO, vxc_slice_of(record), &m) != VXC_OK ||
        r->waiting == 0) {
        return;
    }
    if (l->namespace_filter != NULL && !matches_filter(l, r->namespace_name)) {
        return;
    }
    lock = (struct vxc_top_lock){
        .session = r->session, .token = r->token, .waiting = r->waiting, .held = r->held};
    copy_name(&lock.name, vxc_slice_of(name));
    copy_name(&lock.namespace_name, r->namespace_name);
    copy_name(&lock.owner, r->owner);
    copy_process(&lock.process, VXC_PROCESS_OF_FIELDS(r));
    insert_lock(&l->next, &lock);
}

/* ---- requests ---- */

static void on_page(void *data, const struct vxc_reply *reply);

static void submit(struct vxc_top_lists *l, struct vxc_bytes cursor)
{
    static const int operations[] = {[STEP_FIND_NAMESPACE] = VXC_CALL_NAMESPACE_LIST,
                                     [STEP_SESSIONS] = VXC_CALL_SESSION_LIST,
                                     [STEP_LOCKS] = VXC_CALL_LOCK_SEARCH};
    struct vxc_request request = l->step == STEP_CONNECTIONS
                                     ? vxc_top_clients_request(l->client_order)
                                     : vxc_request(operations[l->step]);

    request.what = l->step == STEP_LOCKS ? VXC_LOCKS_AWAITED : request.what;
    request.cursor = cursor;
    request.limit_rows = PAGE_ROWS;
    request.timeout_ms = REQUEST_TIMEOUT_MS;
    l->replied = false;
    l->code = vxc_client_submit(l->client, &request, l, on_page);
    if (l->code != VXC_OK) {
        (void)snprintf(l->error_text, sizeof l->error_text, "%s", vxc_strerror(l->code));
        l->replied = true;
    }
}

static void on_page(void *data, const struct vxc_reply *reply)
{
    struct vxc_top_lists *l = data;
    struct vxc_rows rows = reply->rows;
    struct vxc_bytes first, second;

    l->replied = true;
    l->response_count++;
    if (l->step == STEP_CONNECTIONS) { /* an error here does not fail the other lists */
        vxc_top_clients_store(&l->connections, reply);
        return;
    }
    l->code = reply->code;
    if (reply->code != VXC_OK) {
        (void)snprintf(l->error_text, sizeof l->error_text, "%s", reply->message);
        return;
    }
    while (vxc_rows_next(&rows, &first, &second)) {
        l->rows_read++;
        if (l->step == STEP_FIND_NAMESPACE) {
            l->namespace_found = l->namespace_found || matches_filter(l, vxc_slice_of(first));
        } else if (l->step == STEP_SESSIONS) {
            on_session_row(l, second.size > 0 ? second : first);
        } else {
            on_lock_row(l, first, second);
        }
    }
    if (reply->next.data != NULL) {
        if (l->rows_read < VXC_TOP_READ_MAX || l->step == STEP_FIND_NAMESPACE) {
            submit(l, reply->next);
        } else {
            l->next.is_partial = true;
        }
    }
}

static void on_notice(void *data, const struct vxc_notice *notice)
{
    struct vxc_top_lists *l = data;

    l->response_count +=
        /* connecting takes two responses: hello and member list */
        notice->type == VXC_NOTICE_CONNECTED ? 2 : 0;
}

[[nodiscard]] static int create_client(struct vxc_top_lists *l, struct vxc_bytes name,
                                       struct vxc_client **client)
{
    struct vxc_client_options options = vxc_client_options();

    options.endpoints = l->endpoints;
    options.client_name = "vxc top";
    options.timeout_ms = REQUEST_TIMEOUT_MS;
    options.data = l;
    options.on_notice = on_notice;
    options.namespace_name = name;
    return vxc_client_create(&options, client);
}

/* ---- steps of a refresh ---- */

static void enter_namespace(struct vxc_top_lists *l)
{
    struct vxc_client *client = NULL;

    l->code = l->namespace_found ? create_client(l, vxc_text(l->namespace_filter), &client)
                                 : VXC_ENOTFOUND;
    if (l->code == VXC_OK) {
        vxc_client_free(l->client);
        l->client = client;
        l->namespace_entered = true;
        return;
    }
    (void)snprintf(l->error_text, sizeof l->error_text, "%s",
                   l->namespace_found
                       ? vxc_strerror(l->code)
                       : "the namespace does not exist, or this user has no permission for it");
}

static enum refresh_step next_step(struct vxc_top_lists *l)
{
    const bool is_tenant = (vxc_client_levels(l->client) & VXC_LEVEL_BIT(VXC_LEVEL_OPERATOR)) == 0;

    if (l->step == STEP_FIND_NAMESPACE && l->code == VXC_OK) {
        enter_namespace(l);
    }
    if (l->code != VXC_OK || l->step == STEP_CONNECTIONS) {
        return STEP_NONE;
    }
    if (l->step == STEP_FIND_NAMESPACE) {
        return STEP_SESSIONS;
    }
    if (l->step == STEP_SESSIONS && l->has_lock_waiters) {
        return STEP_LOCKS;
    }
    return is_tenant && l->namespace_filter != NULL && l->namespace_filter[0] != '\0'
               ? STEP_CONNECTIONS
               : STEP_NONE;
}

static void advance_step(struct vxc_top_lists *l)
{
    l->rows_read = 0;
    l->step = next_step(l);
    if (l->step != STEP_NONE) {
        submit(l, vxc_bytes(NULL, 0));
    } else if (l->code == VXC_OK) {
        l->error_text[0] = '\0';
        l->shown = l->next;
    }
}

/* ---- public interface ---- */

struct vxc_top_lists *vxc_top_lists_new(const char *endpoints, const char *namespace_filter)
{
    struct vxc_top_lists *l = calloc(1, sizeof *l);

    if (l != NULL) {
        l->namespace_filter = namespace_filter;
        l->endpoints = strdup(endpoints);
        if (l->endpoints == NULL || create_client(l, vxc_text(""), &l->client) != VXC_OK) {
            vxc_top_lists_free(l);
            l = NULL;
        }
    }
    return l;
}

void vxc_top_lists_free(struct vxc_top_lists *l)
{
    if (l != NULL) {
        vxc_client_free(l->client); /* calls on_page() for a request in flight */
        vxc_buffer_free(&l->connections);
        free(l->endpoints);
        free(l);
    }
}

void vxc_top_lists_refresh(struct vxc_top_lists *l, enum vxc_top_session_order order,
                           enum vxc_top_client_order client_order)
{
    if (l->step != STEP_NONE) {
        return;
    }
    memset(&l->next, 0, sizeof l->next);
    l->order = order;
    l->rows_read = 0;
    l->has_lock_waiters = false;
    l->client_order = client_order;
    l->step =
        l->namespace_filter != NULL && !l->namespace_entered ? STEP_FIND_NAMESPACE : STEP_SESSIONS;
    submit(l, vxc_bytes(NULL, 0));
}

bool vxc_top_lists_dispatch(struct vxc_top_lists *l)
{
    (void)vxc_client_dispatch(l->client);
    while (l->step != STEP_NONE && l->replied) {
        advance_step(l);
    }
    return l->step == STEP_NONE;
}

struct pollfd vxc_top_lists_poll(const struct vxc_top_lists *l, int64_t *timeout_ms)
{
    const int64_t own_ms = vxc_client_timeout_ms(l->client);

    *timeout_ms = own_ms >= 0 && (*timeout_ms < 0 || own_ms < *timeout_ms) ? own_ms : *timeout_ms;
    return (struct pollfd){.fd = vxc_client_fd(l->client),
                           .events = vxc_client_poll_events(l->client)};
}

const struct vxc_buffer *vxc_top_lists_connections(const struct vxc_top_lists *l)
{
    return &l->connections;
}

uint64_t vxc_top_lists_response_count(const struct vxc_top_lists *l)
{
    return l->response_count;
}

const struct vxc_top_list_results *vxc_top_lists_results(const struct vxc_top_lists *l)
{
    return &l->shown;
}

const char *vxc_top_lists_error(const struct vxc_top_lists *l)
{
    return l->error_text;
}
